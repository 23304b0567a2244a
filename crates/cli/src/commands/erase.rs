//! `likewise erase`: clears, erases and opens users, and waits until no member has the id on disk.

use std::collections::{BTreeMap, BTreeSet};
use std::thread::sleep;
use std::time::Duration;

use likewise_api::cluster::{ClusterAnswer, VoterAnswer};
use likewise_api::users::UserAnswer;
use likewise_api::wording::counted;
use likewise_api::writes::ClearedUserAnswer;
use likewise_args::{EraseArgs, NodeArgs};

use crate::client::answer::Answer;
use crate::client::failover::Backoff;
use crate::client::{Client, encoded};
use crate::error::ClientError;
use crate::output::{note, one_line, print_and_go_on, wants_remarks};

/// The time between two rounds of requests to all members.
const BACKOFF: Backoff = Backoff::between(Duration::from_secs(1), Duration::from_secs(60));

/// `likewise erase`
pub(super) fn run(args: &EraseArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let path = format!("/v1/users/{}", encoded(&args.user));
    let parameters = super::consistency(&args.consistency);
    let answer = super::delete_or_reopen(&client, &path, &parameters, args.likes, args.reopen)?;
    // The response to an erasure has these fields too.
    let ClearedUserAnswer { user, removed } = answer.read()?;
    let removed = counted(removed, "like");
    let result = match (args.json, args.reopen, args.likes) {
        (true, ..) => answer.to_string(),
        (_, true, _) => format!("{user} can like posts"),
        (_, _, true) => format!("{user}: removed {removed}"),
        _ => format!("{user} is erased, with {removed}"),
    };
    print_and_go_on(one_line(result))?;
    if args.reopen && wants_remarks(args.json) {
        note(
            "the user's earlier likes stay removed; `likewise restore BACKUP --anew --user USER` brings them back",
        );
    }
    if args.wait { wait(&client, &args.node, &path) } else { Ok(()) }
}

/// Waits until every member confirms, in the same round, that the id is not on its disk. Says which members have not,
/// whenever that changes.
fn wait(client: &Client, node: &NodeArgs, path: &str) -> Result<(), ClientError> {
    let mut erasure = Erasure { client, node, path, members: BTreeMap::new() };
    let mut backoff = BACKOFF;
    let mut waiting_for = String::new();
    loop {
        let left = match erasure.unconfirmed() {
            Ok(left) if left.is_empty() => break,
            Ok(left) => left.join(", "),
            // The wait can take a day, in which the node may restart.
            Err(error) if error.is_transient() => format!("the node ({error})"),
            Err(error) => return Err(error),
        };
        if left != waiting_for {
            note(&format!("waiting for {left}"));
            backoff = BACKOFF;
            waiting_for = left;
        }
        sleep(backoff.next_wait());
    }
    print_and_go_on("no member has the id any more\n")?;
    let names: BTreeSet<&str> =
        erasure.members.values().map(|member| member.name.as_str()).collect();
    note(&format!("confirmed by {}", names.into_iter().collect::<Vec<_>>().join(", ")));
    Ok(())
}

/// An erasure that the members have to confirm.
struct Erasure<'a> {
    client: &'a Client,
    node: &'a NodeArgs,
    path: &'a str,
    /// Every member that any node has listed, by id. Nodes forget a member that is down, but its disk still has the id.
    members: BTreeMap<String, Member>,
}

#[derive(Clone)]
struct Member {
    name: String,
    http: Option<String>,
}

impl Erasure<'_> {
    /// Asks all members, and describes those that may still have the id.
    fn unconfirmed(&mut self) -> Result<Vec<String>, ClientError> {
        let view = self.view(self.client)?;
        let listed: ClusterAnswer<'_> = view.read()?;
        // A node that has just started may not know the other members yet.
        self.client.once("/readyz")?;
        let answer = self.client.get(self.path)?;
        let user: UserAnswer<'_> = answer.read()?;
        if !user.erased || user.likes != 0 {
            // The node that took the erasure had missed a reopening, which wins.
            note("the erasure was superseded; erasing the user again");
            self.client.delete(self.path)?;
        }
        let mut asked = BTreeSet::new();
        let mut left = Vec::new();
        // Each answer can add members.
        while let Some((id, member)) = self.members.iter().find(|(id, _)| !asked.contains(*id)) {
            let id = id.clone();
            let member = member.clone();
            asked.insert(id.clone());
            let mut reason = match self.ask(&id, &member, id == listed.id) {
                Ok(None) => continue,
                Ok(Some(reason)) => reason.to_owned(),
                Err(error) => error.to_string(),
            };
            if listed.members.iter().all(|listed| listed.id != id) {
                reason += "; no longer listed as a member: if its data is destroyed, start this command again";
            }
            left.push(format!("{} ({reason})", member.name));
        }
        // Nodes that have restarted know a voter that is down only from their settings.
        for VoterAnswer { name, .. } in &listed.voters {
            if self.members.values().all(|member| member.name != *name) {
                left.push(format!("{name} (a voter that no node can reach)"));
            }
        }
        Ok(left)
    }

    /// Why a member may still have the id.
    fn ask(
        &mut self,
        id: &str,
        member: &Member,
        is_at_url: bool,
    ) -> Result<Option<&'static str>, ClientError> {
        let scheme = self.node.url.split_once("://").map_or("http", |(scheme, _)| scheme);
        let client = match &member.http {
            _ if is_at_url => self.client,
            Some(address) => &Client::of(&NodeArgs {
                url: format!("{scheme}://{address}"),
                ..self.node.clone()
            })?,
            None => return Ok(Some("its address is unknown")),
        };
        let answer = client.get(self.path)?;
        let user: UserAnswer<'_> = answer.read()?;
        // The id is compared after the answer, because only the member itself can confirm what its disk has.
        Ok(if self.view(client)?.read::<ClusterAnswer<'_>>()?.id != id {
            Some("another node answers at its address")
        } else if !user.erased {
            Some("not told yet")
        } else if user.on_disk != Some(false) {
            Some("on its disk")
        } else {
            None
        })
    }

    /// Reads which members a node knows, and remembers them.
    fn view(&mut self, client: &Client) -> Result<Answer, ClientError> {
        let view = client.get("/v1/cluster")?;
        for member in view.read::<ClusterAnswer<'_>>()?.members {
            if member.http.is_some() || !self.members.contains_key(&member.id) {
                let name = member.label().to_owned();
                self.members.insert(member.id, Member { name, http: member.http });
            }
        }
        Ok(view)
    }
}
