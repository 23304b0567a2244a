//! Users who switch between exclusive kinds at any node, and what docs/building/kinds.md promises them.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_journal::journal::Durability;
use likewise_replica::input::Input;
use likewise_replica::request::answer::Answer;
use likewise_replica::request::id::RequestId;
use likewise_replica::request::majority::{Consistency, Level, Operation};
use likewise_replica::request::write::Writes;
use likewise_state::exclusive;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Like};
use likewise_state::length::{Action, CausalLength};
use likewise_state::state::State;

use super::copies::names;
use super::deletions::{Versions, raise};
use super::{Event, World};
use crate::clock::wall_clock;
use crate::model::POLL;
use crate::options::Options;
use crate::rng::Rng;

const CHOICES: [&str; 3] = ["vote:down", "vote:up", "vote:🤷"];

/// The first one only switches, and never unlikes.
const USERS: [&str; 2] = ["loyal", "fickle"];

const TIMEOUT: Duration = Duration::from_secs(1);

/// A request of these users.
pub(crate) enum Request {
    Write {
        like: Like<'static>,
        by_majority: bool,
    },
    /// The unlike of the whole group, without `seen`. A majority had confirmed this version of some choice before.
    Withdrawal {
        group: Like<'static>,
        confirmed: CausalLength,
    },
    /// A read by majority, with the version that a majority had confirmed before it.
    Read {
        like: Like<'static>,
        confirmed: CausalLength,
    },
    /// A clear of the group, with the likes that its node showed.
    Clear {
        shown: Versions,
    },
}

/// What these users were told.
pub(super) struct Choices {
    rng: Rng,
    has_clears: bool,
    /// The last version of each choice in any answer.
    seen: Versions,
    /// The highest versions that are on a disk, and those that a majority has confirmed.
    durable: Versions,
    confirmed: Versions,
    /// The highest versions that a durable clear has removed.
    removed: Versions,
    /// What each machine showed last, by its number and epoch.
    shown: BTreeMap<(usize, u64), Versions>,
}

impl Choices {
    pub(super) fn of(options: &Options) -> Option<Self> {
        let mut rng = Rng::new(options.seed, "choices");
        options.has_choices().then(|| Self {
            has_clears: rng.chance(0.3),
            rng,
            seen: Versions::new(),
            durable: Versions::new(),
            confirmed: Versions::new(),
            removed: Versions::new(),
            shown: BTreeMap::new(),
        })
    }

    /// A machine has dropped a slot, which may be that of the poll.
    pub(super) fn forget_shown(&mut self, machine: usize) {
        self.shown.retain(|&(shown_at, _), _| shown_at != machine);
    }

    fn next_write(
        &mut self,
        state: &State,
        like: Like<'static>,
        by_majority: bool,
    ) -> (Writes, Request) {
        if self.has_clears && self.rng.chance(0.1) {
            let shown = all_likes().map(|like| (like, state.length(like)));
            let shown = shown.filter(|(_, version)| version.liked()).collect();
            let mut writes = Writes::default();
            writes.push_floor(Floor::Kind(like.post, group()), FloorChange::Clear, Writes::NOW);
            return (writes, Request::Clear { shown });
        }
        let unlikes = like.user.as_str() != USERS[0] && self.rng.chance(0.3);
        let action = if unlikes { Action::Unlike } else { Action::Like };
        let seen = self.rng.chance(0.4).then(|| self.seen.get(&like).copied().unwrap_or_default());
        if unlikes && seen.is_none() && like.kind.as_str() != CHOICES[0] {
            let confirmed =
                choices_of(like).filter_map(|choice| self.confirmed.get(&choice).copied());
            let confirmed = confirmed.filter(|_| by_majority).max().unwrap_or_default();
            let group = Like { kind: group(), ..like };
            return (Writes::one(group, action, None), Request::Withdrawal { group, confirmed });
        }
        (Writes::one(like, action, seen), Request::Write { like, by_majority })
    }

    /// A majority has confirmed the version of a like. If it is liked, that also decides the other choices.
    fn confirm(&mut self, like: Like<'static>, version: CausalLength) {
        for other in choices_of(like).filter(|&other| other == like || version.liked()) {
            let implied = exclusive::value(other.kind, like.kind, version.into());
            raise(&mut self.confirmed, other, implied.length());
        }
    }
}

impl World {
    /// Sends a request to a node.
    pub(super) fn choose(&mut self) {
        let (Some(choices), false) = (&mut self.choices, self.is_recovering) else { return };
        let rng = &mut choices.rng;
        let machine = rng.below(self.machines.len());
        let wait = rng.duration(Duration::from_millis(1)..Duration::from_millis(120));
        let by_majority = self.options.quorum.is_some() && rng.chance(0.7);
        let level = *rng.choose(&[Level::Quorum, Level::Linearizable]);
        let like = *rng.choose(&all_likes().collect::<Vec<_>>());
        let is_read = by_majority && rng.chance(0.6);
        if self.machines[machine].is_ready() {
            let node = self.machines[machine].node.as_mut().expect("the node is ready");
            let request = node.next_request();
            if is_read {
                let confirmed = choices.confirmed.get(&like).copied().unwrap_or_default();
                node.choices.insert(request.0, Request::Read { like, confirmed });
                self.record(machine, "ask", request.0, || format!("{level:?} {like:?}"));
                let operation = Operation::length(level, like);
                self.enqueue(machine, Input::Coordinate { request, operation, timeout: TIMEOUT });
            } else {
                let (mut writes, asked) = choices.next_write(&node.state, like, by_majority);
                if by_majority {
                    writes = writes.with_consistency(Consistency::Majority(level, TIMEOUT));
                }
                node.choices.insert(request.0, asked);
                self.record(machine, "request", request.0, || format!("{like:?}"));
                let time = wall_clock(self.options.seed, machine, self.now);
                let micros = time.map_or(0, |time| u64::from(time.seconds()) * 1_000_000);
                self.write(machine, request, writes.made_at_micros(micros));
            }
        }
        self.after(wait, Event::Choice);
    }

    /// Takes the answer if it is to one of these requests.
    pub(super) fn choice_answered(
        &mut self,
        machine: usize,
        request: RequestId,
        answer: &Answer,
    ) -> bool {
        let node = self.machines[machine].node.as_mut().expect("the node has just answered");
        let Some(asked) = node.choices.remove(&request.0) else { return false };
        let (version, changed, removed) = match answer {
            Answer::Write(Ok(durable)) => match &durable.outcomes[0] {
                Ok(written) => {
                    (written.value.length(), written.changed, written.replaced.as_deref())
                }
                Err(_) => return true,
            },
            Answer::Quorum(Ok(agreed)) => (agreed.length, false, None),
            _ => return true,
        };
        // A withdrawal that has removed a choice promises the same as an unlike of that choice.
        let removed_choice =
            |group| choices_of(group).find(|choice| Some(choice.kind.as_str()) == removed);
        let asked = match asked {
            Request::Withdrawal { group, .. } if let Some(like) = removed_choice(group) => {
                Request::Write { like, by_majority: false }
            }
            asked => asked,
        };
        if let Request::Write { like, .. } = asked {
            self.click_acknowledged(machine, names(like), version);
        }
        let (is_durable, keeps_data) = (self.is_durable(machine), self.keeps_data());
        let told = self.choices.as_mut().expect("the run has choices");
        match asked {
            Request::Write { like, by_majority } => {
                told.seen.insert(like, version);
                if by_majority {
                    told.confirm(like, version);
                } else if is_durable && changed {
                    raise(&mut told.durable, like, version);
                }
            }
            Request::Read { like, confirmed } => {
                told.confirm(like, version);
                if version < confirmed && keeps_data {
                    let detail = format!("{like:?} was read at {version}, after {confirmed}");
                    self.fail("a choice is linearizable", detail);
                }
            }
            Request::Withdrawal { group, confirmed } => {
                if version.liked() || version < confirmed && keeps_data {
                    let detail = format!("{group:?} is at {version}, after {confirmed}");
                    self.fail("the unlike of a group leaves no choice", detail);
                }
            }
            Request::Clear { shown } if is_durable => {
                shown.into_iter().for_each(|(like, length)| raise(&mut told.removed, like, length));
            }
            Request::Clear { .. } => {}
        }
        true
    }

    fn keeps_data(&self) -> bool {
        let is_durable = self.machines.iter().all(|it| it.durability == Some(Durability::Always));
        is_durable && !self.model.has_lost_disk
    }

    /// Checks what holds on every node at every moment.
    pub(super) fn check_choices(&mut self, machine: usize, state: &State) {
        let Some(told) = &mut self.choices else { return };
        let versions: Versions = all_likes().map(|like| (like, state.length(like))).collect();
        let before = told.shown.insert((machine, self.machines[machine].epoch), versions.clone());
        let has_clears = told.has_clears;
        let mut broken = None;
        for like in all_likes() {
            let listed = |like: Like<'_>| {
                state
                    .likers(like.post, like.kind, None, USERS.len())
                    .contains(&like.user.as_str().to_owned())
            };
            let chosen = choices_of(like).filter(|&choice| listed(choice)).count();
            let must_have_choice =
                like.user.as_str() == USERS[0] && !has_clears && versions[&like].value() > 0;
            if chosen > 1 || listed(like) != versions[&like].liked() {
                broken = Some(("a user has at most one choice", like));
            } else if chosen == 0 && must_have_choice {
                broken = Some(("a switch leaves a choice", like));
            } else if before.as_ref().is_some_and(|before| before[&like] > versions[&like]) {
                broken = Some(("versions only grow", like));
            }
        }
        if let Some((promise, like)) = broken {
            self.fail(promise, format!("n{machine}: {like:?} in {versions:?}"));
        }
    }

    /// Checks what holds when all nodes agree.
    pub(super) fn check_choices_stand(&mut self, machine: usize, state: &State) {
        let (Some(told), false) = (&self.choices, self.model.has_lost_disk) else { return };
        let slot = all_likes().map(|like| state.slot(like.post)).next().expect("there are likes");
        if !self.owns(machine, slot) {
            return;
        }
        let lost = told.durable.iter().find(|&(&like, &version)| state.length(like) < version);
        let back = told.removed.iter().find(|&(&like, &version)| state.length(like) <= version);
        let broken =
            [("no acknowledged write is lost", lost), ("removed likes stay removed", back)];
        let broken = broken
            .into_iter()
            .find_map(|(promise, breach)| Some((promise, format!("{:?}", breach?))));
        if let Some((promise, detail)) = broken {
            self.check(promise, machine, Err(detail));
        }
    }
}

fn group() -> Kind<'static> {
    Kind::new_or_group("vote:").expect("it is a group")
}

fn all_likes() -> impl Iterator<Item = Like<'static>> {
    let of_user = |user| CHOICES.map(|kind| Like::new(POLL, kind, user).expect("these are ids"));
    USERS.into_iter().flat_map(of_user)
}

/// All choices of the user of a like.
fn choices_of(like: Like<'static>) -> impl Iterator<Item = Like<'static>> {
    all_likes().filter(move |other| other.user == like.user)
}
