//! The client commands, one function each.

use likewise_api::wording::{counted, sanitized};
use likewise_api::writes::WrittenAnswer;
use likewise_args::{Command, ConsistencyArgs, NodeArgs, WriteArgs};

use crate::client::answer::Answer;
use crate::client::trust::{Trust, is_loopback};
use crate::client::{Client, check_one_node, encoded};
use crate::error::ClientError;
use crate::output::{note, one_line, print, wants_remarks};
use crate::{backup, consumers, export, import, load, merge, remove, restore, top, undo};

pub(crate) mod reads;
mod delete;
mod erase;
mod watch;
pub(crate) mod members;
mod check;
mod shards;

/// Runs a client command.
///
/// # Errors
/// If the command fails.
pub fn run(command: &Command) -> Result<(), ClientError> {
    match command {
        Command::Like(args) => write(args, true),
        Command::Unlike(args) => write(args, false),
        Command::Count(args) => reads::count(args),
        Command::Users(args) => reads::users(args),
        Command::Likes(args) => reads::likes(args),
        Command::Received(args) => reads::received(args),
        Command::Total(args) => reads::total(args),
        Command::History(args) => reads::history(args),
        Command::Delete(args) => delete::run(args),
        Command::Erase(args) => erase::run(args),
        Command::Remove(args) => remove::run(args),
        Command::Merge(args) => merge::run(args),
        Command::Top(args) if top::is_live(args) => top::run(args),
        Command::Top(args) => reads::top(args),
        Command::Watch(args) => watch::run(args),
        Command::Changes(args) => consumers::changes::run(args),
        Command::Mirror(args) => consumers::mirror::run(args),
        Command::Import(args) => import::run(args),
        Command::Export(args) => export::run(args),
        Command::Backup(args) => backup::run(args),
        Command::Restore(args) => restore::run(args),
        Command::Undo(command) => undo::run(command),
        Command::Bench(args) => load::bench::run(args),
        Command::Check(args) => check::run(args),
        Command::Health(args) => health(args),
        Command::Members(args) => members::show(args),
        Command::Leave(args) => members::leave(args),
        Command::Forget(args) => members::forget(args),
        Command::Shard(command) => shards::run(command),
    }
}

fn write(args: &WriteArgs, like: bool) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let post = encoded(&args.post);
    let user = encoded(&args.user);
    let kind = encoded(&args.kind);
    let seen = args.seen.map_or_else(String::new, |seen| format!("&seen={seen}"));
    let level = consistency(&args.consistency);
    let path = format!("/v1/posts/{post}/likes/{user}?kind={kind}{seen}{level}");
    let answer = if like { client.put(&path) } else { client.delete(&path) }?;
    if args.json {
        return print(format!("{answer}\n"));
    }
    let written: WrittenAnswer<'_> = answer.read()?;
    let WrittenAnswer { post, user, liked, version, changed, likes, .. } = written;
    // With an old `seen` the write has no effect if the like has changed since.
    let does = if liked { "likes" } else { "does not like" };
    let unchanged = if changed == Some(false) { " (unchanged)" } else { "" };
    // A write on a majority of the voters returns no count.
    let count = likes.map(|likes| counted(likes, "like") + ", ").unwrap_or_default();
    print(one_line(format!("{user} {does} {post}{unchanged}: {count}version {version}")))?;
    if wants_remarks(args.json) {
        note(&sanitized(&written.detail.unwrap_or_default()));
    }
    Ok(())
}

/// The query parameters for consistency. The node validates them.
fn consistency(args: &ConsistencyArgs) -> String {
    parameters([("consistency", &args.consistency), ("timeout", &args.timeout)])
}

/// The query parameters that have a value, each after a `&`.
fn parameters<const N: usize>(all: [(&str, &Option<String>); N]) -> String {
    let given = all.into_iter().filter_map(|(name, value)| Some((name, value.as_ref()?)));
    given.map(|(name, value)| format!("&{name}={}", encoded(value))).collect()
}

/// Deletes a post or a user, clears its likes only, or reopens it. Each of the `parameters` begins with `&`.
fn delete_or_reopen(
    client: &Client,
    path: &str,
    parameters: &str,
    likes: bool,
    reopen: bool,
) -> Result<Answer, ClientError> {
    let query = parameters.replacen('&', "?", 1);
    match (likes, reopen) {
        (true, _) => client.delete(&format!("{path}/likes{query}")),
        (_, true) => client.put(&format!("{path}{query}")),
        _ => client.delete(&format!("{path}{query}")),
    }
}

fn health(node: &NodeArgs) -> Result<(), ClientError> {
    check_one_node(node)?;
    let client = match Trust::of(node) {
        // On this machine, the check accepts any certificate, because the node's own one is for the name that its clients use.
        // So the check must send nothing secret.
        Trust::PublicCas if node.url.starts_with("https://") && is_loopback(&node.url) => {
            Client::trusting(&node.url, &Trust::Any)?
        }
        // A token only adds the node's reasons, so a token file that can't be read must not make a node look ill.
        trust => Client::of(node).or_else(|_| Client::trusting(&node.url, &trust))?,
    };
    let answer = client.once("/readyz")?;
    print(format!("{}\n", answer.trim_end()))
}
