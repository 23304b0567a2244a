//! The verdict while a voter does not vote. The other nodes may be in sync then, but the cluster is not well.

use likewise_replica::membership::MemberState;
use likewise_replica::quorum::status::QuorumStatus;
use likewise_replica::request::majority::ReplyStatus;

use super::{MemberView, SyncState, Verdict, describe_lag, listed};
use crate::cluster::ShardView;

/// Why a voter does not vote.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Absence {
    Stopped,
    /// No member has its name.
    Missing,
    /// It runs, and is in sync.
    Inactive,
}

/// What a sentence says of one voter, and of several.
const PREDICATES: [(Absence, &str, &str); 3] = [
    (Absence::Stopped, "has stopped", "have stopped"),
    (Absence::Missing, "is missing", "are missing"),
    (Absence::Inactive, "is not active", "are not active"),
];

impl Verdict {
    /// Like [`Self::of`], with a sentence that also names the voters of this node's shard that don't vote.
    #[must_use]
    pub fn with_voters(
        members: &[MemberView],
        shards: &[ShardView],
        quorum: Option<&QuorumStatus>,
    ) -> Self {
        let mut verdict = Self::of(members, shards);
        let Some(quorum) = quorum else { return verdict };
        let absent = quorum.voters.iter().filter(|(_, status)| *status != ReplyStatus::Replied);
        let absent: Vec<&String> = absent.map(|(name, _)| name).collect();
        let clauses = describe_absences(&absent, members);
        let effect = effect(quorum.voters.len() - absent.len(), quorum.majority, &members[0]);
        let troubled: Vec<&MemberView> = members.iter().filter(|member| !is_well(member)).collect();
        let reaches_all_shards = shards.iter().all(|shard| shard.is_reachable);
        match troubled[..] {
            [] if reaches_all_shards && !clauses.is_empty() => {
                verdict.sentence = format!("The {clauses}{effect}.");
            }
            _ if !clauses.is_empty() => verdict.sentence += &format!(" The {clauses}."),
            [member] if reaches_all_shards && member.sync == Some(SyncState::Unreachable) => {
                if let [voter] = absent[..]
                    && member.name.as_ref() == Some(voter)
                {
                    let lag = describe_lag(&troubled, " (", ")");
                    verdict.sentence = format!("Can't reach {voter}{lag}{effect}.");
                }
            }
            _ => {}
        }
        verdict
    }
}

/// Whether [`Verdict::of`] reports no problem of this member.
fn is_well(member: &MemberView) -> bool {
    let is_in_sync = matches!(member.sync, None | Some(SyncState::InSync | SyncState::Reachable));
    is_in_sync && member.cause.is_none()
}

/// Why these voters don't vote, as in "voter b has stopped, and the voter c is missing". The text leaves out the voters
/// whose problem [`Verdict::of`] reports.
fn describe_absences(voters: &[&String], members: &[MemberView]) -> String {
    let mut clauses = Vec::new();
    for (absence, of_one, of_several) in PREDICATES {
        let names = voters.iter().filter(|voter| absence_of(voter, members) == Some(absence));
        let names: Vec<String> = names.map(ToString::to_string).collect();
        match &names[..] {
            [] => {}
            [name] => clauses.push(format!("voter {name} {of_one}")),
            _ => clauses.push(format!("voters {} {of_several}", listed(names.into_iter()))),
        }
    }
    clauses.join(", and the ")
}

/// `None` if [`Verdict::of`] reports a problem of this voter.
fn absence_of(voter: &String, members: &[MemberView]) -> Option<Absence> {
    // The shard of a member is unknown until there has been a link to it.
    let may_be_of_this_shard =
        |member: &&MemberView| member.shard.is_none() || member.shard == members[0].shard;
    let named = members.iter().filter(|member| member.name.as_ref() == Some(voter));
    let named: Vec<&MemberView> = named.filter(may_be_of_this_shard).collect();
    if named.is_empty() {
        Some(Absence::Missing)
    } else if named.iter().all(|member| member.state == MemberState::Left) {
        Some(Absence::Stopped)
    } else {
        named.into_iter().all(is_well).then_some(Absence::Inactive)
    }
}

/// The end of the sentence, which says what this number of votes means for the writes of this node.
fn effect(votes: usize, majority: usize, me: &MemberView) -> &'static str {
    let waits_for_voters = me.copies.as_ref().is_some_and(|copies| copies.min_copies > 1);
    if !waits_for_voters || votes > majority {
        ""
    } else if votes == majority {
        ", so the loss of one more voter would stop writes"
    } else {
        ", so writes are refused"
    }
}

#[cfg(test)]
mod tests {
    use likewise_replica::cluster::copies::CopySettings;
    use likewise_replica::quorum::status::QuorumMetrics;

    use super::super::tests::member;
    use super::*;
    use SyncState::{CatchingUp, InSync, Unreachable};

    /// The sentence of n0. The other members are n1 and so on, and have left if they have no state. The voters are n0
    /// and so on, and `votes` says which of them vote.
    fn sentence(others: &[Option<SyncState>], votes: &[bool]) -> String {
        let copies = Some(CopySettings { min_copies: 2, ..CopySettings::default() });
        let mut members = vec![MemberView { copies, ..member(0, Some(InSync), None) }];
        for (number, &sync) in (1..).zip(others) {
            let state = if sync.is_some() { MemberState::Alive } else { MemberState::Left };
            members.push(MemberView { state, ..member(number, sync, None) });
        }
        let voters = votes.iter().enumerate().map(|(number, &has_vote)| {
            let status = if has_vote { ReplyStatus::Replied } else { ReplyStatus::Unreachable };
            (format!("n{number}"), status)
        });
        let quorum = QuorumStatus {
            majority: votes.len() / 2 + 1,
            voters: voters.collect(),
            status: None,
            operations: 0,
            metrics: QuorumMetrics::default(),
        };
        Verdict::with_voters(&members, &[], Some(&quorum)).sentence
    }

    #[test]
    fn one_voter_that_does_not_vote_gives_one_sentence() {
        for (others, cause) in [
            (&[Some(InSync), None][..], "The voter n2 has stopped"),
            (&[Some(InSync), None, Some(InSync)], "The voter n2 has stopped"),
            (&[Some(InSync)], "The voter n2 is missing"),
            (&[Some(InSync), Some(InSync)], "The voter n2 is not active"),
            (&[Some(InSync), Some(Unreachable)], "Can't reach n2"),
        ] {
            let expected = format!("{cause}, so the loss of one more voter would stop writes.");
            assert_eq!(sentence(others, &[true, true, false]), expected);
        }
    }

    #[test]
    fn the_effect_depends_on_the_votes_that_are_left() {
        let well = Some(InSync);
        assert_eq!(sentence(&[well, well, None], &[true; 3]), "All 3 nodes are in sync.");
        assert_eq!(
            sentence(&[well, well, well, None], &[true, true, true, true, false]),
            "The voter n4 has stopped."
        );
        assert_eq!(
            sentence(&[None], &[true, false, false]),
            "The voter n1 has stopped, and the voter n2 is missing, so writes are refused."
        );
    }

    #[test]
    fn a_voter_hides_no_other_problem_and_is_named_once() {
        let votes = [true, true, false];
        assert_eq!(
            sentence(&[Some(CatchingUp), None], &votes),
            "n1 is catching up. The voter n2 has stopped."
        );
        assert_eq!(
            sentence(&[Some(InSync), Some(CatchingUp)], &votes),
            "n2 is catching up. The other 2 nodes are in sync."
        );
    }
}
