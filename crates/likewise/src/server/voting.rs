//! What a node makes of its list of voters at a start: it settles the defaults, and refuses a list that could lose writes.

use std::path::Path;

use likewise_journal::recovery::Recovery;
use likewise_journal::voter_state::VOTER_STATE_NAME;
use likewise_node::cluster::joining;
use likewise_replica::cluster::identities::PersistedIdentities;
use likewise_replica::cluster::voters::Voters;
use likewise_replica::voters::VotersConfig;
use likewise_replica::voters::lists::{DroppedMajority, NotedLists};
use likewise_state::digest::Digest;
use likewise_state::state::State;

use super::error::StartError;
use super::voters_file;
use crate::config::Config;

/// How this node takes part in votes. `None` if it has no list of voters.
pub(super) fn settle(
    config: &mut Config,
    recovery: Option<&Recovery>,
    state: &State,
) -> Result<Option<VotersConfig>, StartError> {
    let Some((folder, recovery)) = config.data.clone().zip(recovery) else {
        // The settings of a node without a data folder are settled already.
        let name = config.name.clone();
        return Ok(config.voters.clone().map(|voters| VotersConfig::first(voters, name)));
    };
    let name = recovery.node.clone();
    let members = joining::remembered(&folder);
    let has_all_likes = state.root_digest() != Digest::default() && !joining::is_marked(&folder);
    let is_single = has_all_likes && members.is_empty();
    let peers = members.into_iter().filter(|it| it.shard.as_ref() == Some(&config.own_shard.shard));
    let peers = Vec::from_iter(peers.filter_map(|member| member.name));
    config.settle_voters(&name, &peers, is_single).map_err(StartError::Voters)?;

    let failed = |source| StartError::VotersFile { file: folder.join(voters_file::NAME), source };
    let forget = || voters_file::remove(&folder).map(|()| None).map_err(failed);
    // An operator who chooses one copy without voters gives up the promise of the earlier lists.
    if config.voters.is_none() && config.has_min_copies {
        return forget();
    }
    let found = voters_file::read(&folder).map_err(failed)?;
    // A node that has never joined is as good as an empty one, so a wrong list can be corrected there.
    let noted = found.clone().filter(|_| !joining::is_marked(&folder));
    let only_itself = Voters::new([name.clone()]).ok();
    let Some(voters) = config.voters.clone() else {
        // A single node takes writes by itself, as a sole voter does.
        if let Some((noted, itself)) = noted.zip(only_itself) {
            let persisted = identities(&folder, recovery)?;
            NotedLists::for_start(Some(noted), persisted.as_ref(), &itself, &name)
                .map_err(|DroppedMajority { last, .. }| StartError::LeftVoters { last })?;
        }
        return forget();
    };
    let persisted = identities(&folder, recovery)?;
    let alone = || only_itself.filter(|_| is_single && persisted.is_none());
    let noted = noted.or_else(|| alone().map(NotedLists::of_single_node));
    let noted = NotedLists::for_start(noted, persisted.as_ref(), &voters, &name).map_err(
        |DroppedMajority { earlier, last }| StartError::DroppedVoters {
            voters: voters.clone(),
            earlier,
            last,
        },
    )?;
    // A node must start on a full disk, if its list has not changed.
    if found.as_ref().is_none_or(|found| found.last != voters) {
        voters_file::write(&folder, &noted).map_err(failed)?;
    }
    let start_tag = getrandom::u32().map_err(StartError::Random)?;
    Ok(Some(VotersConfig { voters, name, restarts: recovery.incarnation, start_tag, persisted }))
}

fn identities(
    folder: &Path,
    recovery: &Recovery,
) -> Result<Option<PersistedIdentities>, StartError> {
    let decoded = recovery.voter_state.as_deref().map(PersistedIdentities::decode).transpose();
    decoded.map_err(|source| StartError::VoterState { file: folder.join(VOTER_STATE_NAME), source })
}
