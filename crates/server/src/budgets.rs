//! Budgets, which keep one client from using up what all clients need. Both ports share them.
//!
//! A *visitor* is the user of a JWT, or all clients of one address that have a guest's JWT, an anonymous token or
//! none. Anyone can become one, so visitors get only a part of the node:
//!
//! | module | bounds |
//! |---|---|
//! | [`pool`] | what clients hold at a time: bytes of bodies and unread responses, requests, streams |
//! | [`visitor`], with [`bucket`] | what one visitor uses over time: changes, the node's working time, anonymous ids |
//! | [`new_posts`] | the memory of the posts that one visitor creates, which counts as further changes |
//! | [`kinds`] | the kinds that one visitor adds to a post |
//!
//! [`accounts`] finds the budgets of a visitor. Each node counts separately, and forgets the counts when it stops.

use std::sync::Arc;
use std::time::Duration;

use likewise_access::permission::Caller;

use crate::budgets::accounts::{Accounts, Owner};
use crate::budgets::pool::{Lease, Pools, Resource};
use crate::budgets::visitor::Visitor;
use crate::client_key::ClientKey;
use crate::limits::{ServeLimits, VisitorLimits};
use crate::metrics::budgets::BudgetMetrics;

pub(crate) mod pool;
pub(crate) mod visitor;
mod bucket;
mod new_posts;
pub(crate) mod kinds;
mod accounts;

/// The budgets of a node. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Budgets(Arc<Shared>);

struct Shared {
    limits: VisitorLimits,
    bytes_per_change: u64,
    pools: Pools,
    accounts: Accounts,
    metrics: BudgetMetrics,
}

impl Budgets {
    pub(crate) fn new(limits: &ServeLimits, metrics: BudgetMetrics) -> Self {
        let pools = Pools::new(limits);
        Self(Arc::new(Shared {
            limits: limits.visitor,
            bytes_per_change: new_posts::bytes_per_change(limits),
            pools,
            accounts: Accounts::default(),
            metrics,
        }))
    }

    /// The visitor that a caller is. `None` for a token, which the operator trusts.
    pub(crate) fn visitor(&self, caller: &Caller, client: ClientKey) -> Option<Visitor> {
        match caller {
            Caller::Token { .. } => None,
            Caller::User(user) => Some(self.visitor_of(Owner::User(&user.id))),
            // Anyone gets such tokens. With an account for each, a client could collect tokens and add up their budgets.
            Caller::Guest(_) | Caller::Anonymous(_) | Caller::Public => {
                Some(self.visitor_at(client))
            }
        }
    }

    /// The visitor that all clients of an address are who have no account.
    pub(crate) fn visitor_at(&self, client: ClientKey) -> Visitor {
        self.visitor_of(Owner::Address(client))
    }

    /// The visitor that all Redis clients are until they authenticate.
    pub(crate) fn unauthenticated(&self) -> Visitor {
        self.visitor_of(Owner::Unauthenticated)
    }

    fn visitor_of(&self, owner: Owner<'_>) -> Visitor {
        Visitor { budgets: self.clone(), account: self.0.accounts.of(owner) }
    }

    /// Takes an amount of a resource, for a visitor or for another client.
    pub(crate) fn lease(
        &self,
        resource: Resource,
        visitor: Option<&Visitor>,
        amount: usize,
    ) -> Result<Lease, Exceeded> {
        let mut lease = Lease::empty(self, resource, visitor);
        lease.resize(amount)?;
        Ok(lease)
    }

    /// Counts a refusal.
    pub(crate) fn refuse(&self, exceeded: Exceeded) -> Exceeded {
        self.0.metrics.count_refusal(exceeded.budget());
        exceeded
    }
}

/// The budget that a request exceeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Exceeded {
    #[error("the node is at its limit of {max} {resource}; retry later, or use another node")]
    Pool { resource: Resource, max: usize },
    #[error(
        "the node is at its limit of {max} {resource} for all visitors; retry later, or use another node"
    )]
    ShareOfVisitors { resource: Resource, max: usize },
    #[error(
        "the node has {open} open streams, and keeps the rest of its {lacking} for likes; retry later, use \
         another node, or ask the operator to {remedy}"
    )]
    Streams { resource: Resource, open: usize, lacking: &'static str, remedy: &'static str },
    #[error(
        "one user can have {max} {resource}; finish others first, ask for less, or ask the operator to raise --{}",
        resource.setting()
    )]
    ShareOfVisitor { resource: Resource, max: usize },
    #[error(
        "one user can make {max} changes a day, and a change of a post without likes can count as several; send \
         fewer in {seconds} s, or ask the operator to raise --visitor-changes-per-day"
    )]
    Changes { max: u32, seconds: u32 },
    #[error(
        "the requests of one user can take {max:?} of the node's time a minute; retry in {seconds} s, or ask the \
         operator to raise --visitor-work-per-minute"
    )]
    Work { max: Duration, seconds: u32 },
    #[error(
        "a user with {max} kinds on a post can't add a new kind to it; use a kind that the post has, or ask the \
         operator to raise --visitor-kinds-max"
    )]
    Kinds { max: u32 },
    #[error(
        "one address can create {max} anonymous visitors a day; keep the token that you have, retry in {seconds} s, or \
         ask the operator to raise --anonymous-per-day"
    )]
    AnonymousIds { max: u32, seconds: u32 },
}

impl Exceeded {
    /// The label `budget` of the metric. `metrics/budgets.rs` lists all values.
    const fn budget(self) -> &'static str {
        match self {
            Self::Pool { resource, .. }
            | Self::ShareOfVisitors { resource, .. }
            | Self::ShareOfVisitor { resource, .. } => match resource {
                Resource::Bytes => "bytes",
                Resource::Requests => "requests",
                Resource::RedisConnections => "connections",
                Resource::ChangeStreams | Resource::CountStreams | Resource::MemberStreams => {
                    "streams"
                }
            },
            Self::Streams { .. } => "streams",
            Self::Changes { .. } => "changes",
            Self::Work { .. } => "work",
            Self::Kinds { .. } => "kinds",
            Self::AnonymousIds { .. } => "anonymous",
        }
    }
}

#[cfg(test)]
mod tests;
