//! `likewise shard`: lists, opens and closes shards, and follows a move.

use std::collections::BTreeSet;
use std::thread::sleep;
use std::time::{Duration, Instant};

use indicatif::{HumanBytes, ProgressBar, ProgressStyle};
use likewise_api::shards::{MoveAnswer, ShardNode, ShardState, ShardsAnswer};
use likewise_api::wording::{count, counted, sanitized};
use likewise_args::shards::{ChangeArgs, ShardCommand};

use crate::client::answer::Answer;
use crate::client::{Client, encoded};
use crate::error::ClientError;
use crate::output::{note, print, table};

const PATH: &str = "/v1/cluster/shards";

/// The time between two polls of a move: a tenth of its age, within these bounds. Each poll asks all nodes.
const POLL_INTERVAL_MIN: Duration = Duration::from_millis(250);
const POLL_INTERVAL_MAX: Duration = Duration::from_secs(3);

/// How long a node that has answered before may be unreachable. It may be restarting, or busy.
const UNREACHABLE_TIME_MAX: Duration = Duration::from_secs(60);

pub(super) fn run(command: &ShardCommand) -> Result<(), ClientError> {
    match command {
        ShardCommand::List(args) => {
            let answer = Client::of(&args.node)?.get(PATH)?;
            print(if args.json { format!("{answer}\n") } else { listing(&answer.read()?) })
        }
        ShardCommand::Open(args) => {
            let copies = args.copies.map(|copies| format!("&copies={copies}")).unwrap_or_default();
            let empty = if args.empty { "&empty=true" } else { "" };
            change(&args.change, "open", |client, path| client.put(&(path + &copies + empty)))
        }
        ShardCommand::Close(args) => change(args, "closed", |client, path| client.delete(&path)),
        ShardCommand::Check(args) => {
            let client = Client::of(&args.node)?;
            // A node that has not caught up may not know the map yet.
            client.get("/readyz/reads")?;
            check(&client.get(PATH)?.read()?, &args.names)
        }
    }
}

/// Fails unless the nodes of all other shards can be removed.
fn check(shards: &ShardsAnswer, staying: &[String]) -> Result<(), ClientError> {
    let is_needed = |shard: &&ShardState| {
        shard.slots > 0 || shard.nodes.iter().any(|node| node.outgoing + node.orphaned > 0)
    };
    let mut leaving = shards.shards.iter().filter(|shard| !staying.contains(&shard.name));
    match (leaving.find(is_needed), shards.unreachable.first()) {
        (Some(shard), _) => Err(ClientError::ShardInUse(sanitized(&shard.name))),
        (None, Some(member)) => Err(ClientError::MemberSilent(sanitized(member))),
        (None, None) => print("No other shard has posts.\n"),
    }
}

fn change(
    args: &ChangeArgs,
    state: &str,
    send: impl FnOnce(&Client, String) -> Result<Answer, ClientError>,
) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let name = sanitized(&args.name);
    let (dry_run, ignore_memory) = (args.dry_run, args.ignore_memory);
    let path =
        format!("{PATH}/{}?dry_run={dry_run}&ignore_memory={ignore_memory}", encoded(&args.name));
    let shards: ShardsAnswer = send(&client, path)?.read()?;
    if args.dry_run {
        return print(format!(
            "If shard {name} were {state}:\n\n{}\nNothing was changed.\n",
            listing(&shards)
        ));
    }
    print(format!("Shard {name} is {state}.\n{}", moves(&shards.moves)))?;
    match args.wait {
        true => print(listing(&wait(&client, shards)?)),
        false if shards.settled => Ok(()),
        false => print("`likewise shard list` shows how far that has come.\n"),
    }
}

/// Shows a move until it is over, and tells once of each thing that it waits for. Returns the shards at the end.
fn wait(client: &Client, mut shards: ShardsAnswer) -> Result<ShardsAnswer, ClientError> {
    let style = ProgressStyle::with_template("{msg} {wide_bar} {percent}%");
    let bar = ProgressBar::new(1).with_style(style.expect("the template is valid"));
    let start = Instant::now();
    let mut told = BTreeSet::new();
    let mut answered = start;
    let mut all_answered = start;
    let absent = shards.unreachable.clone();
    loop {
        // `settled` says nothing of a node that has fallen silent.
        let is_complete = shards.unreachable.iter().all(|name| absent.contains(name));
        if is_complete {
            all_answered = answered;
        }
        if shards.settled && (is_complete || all_answered.elapsed() >= UNREACHABLE_TIME_MAX) {
            break;
        }
        let left = shards.to_copy + shards.to_drop;
        bar.set_length(left.max(bar.length().unwrap_or(1)));
        bar.set_position(bar.length().unwrap_or(1) - left);
        bar.set_message(if shards.to_copy > 0 { "copying" } else { "dropping" });
        for warning in warnings(&shards).into_iter().filter(|line| told.insert(line.clone())) {
            bar.suspend(|| note(&warning));
        }
        sleep((start.elapsed() / 10).clamp(POLL_INTERVAL_MIN, POLL_INTERVAL_MAX));
        match client.get(PATH) {
            Err(error) if error.is_transient() && answered.elapsed() < UNREACHABLE_TIME_MAX => {}
            answer => (shards, answered) = (answer?.read()?, Instant::now()),
        }
    }
    bar.finish_and_clear();
    Ok(shards)
}

/// The nodes by shard, and then what moves and what is in its way.
fn listing(shards: &ShardsAnswer) -> String {
    let headings = ["SHARD", "SLOTS", "NODE", "ENTRIES", "MEMORY", "AFTERWARDS", "MOVING"];
    let mut rows = vec![headings.map(str::to_owned).to_vec()];
    rows.extend(shards.shards.iter().flat_map(rows_of));
    if shards.settled {
        rows.iter_mut().for_each(|row| row.truncate(headings.len() - 2));
    }
    let notes = moves(&shards.moves) + &warnings(shards).concat();
    table(&rows) + if notes.is_empty() { "" } else { "\n" } + &notes
}

fn rows_of(shard: &ShardState) -> Vec<Vec<String>> {
    let slots = if shard.slots > 0 { shard.slots.to_string() } else { "closed".to_owned() };
    let bytes =
        |bytes: Option<u64>| bytes.map_or_else(|| "?".to_owned(), |n| HumanBytes(n).to_string());
    let row = |cells: [String; 5]| {
        [sanitized(&shard.name), slots.clone()].into_iter().chain(cells).collect()
    };
    let of_node = |node: &ShardNode| {
        let states =
            [(node.incoming, "to come"), (node.outgoing, "to go"), (node.orphaned, "to drop")];
        let states = states.into_iter().filter(|&(slots, _)| slots > 0);
        let moving =
            states.map(|(slots, state)| format!("{slots} {state}")).collect::<Vec<_>>().join(", ");
        row([
            sanitized(&node.name),
            count(node.entries),
            bytes(node.memory_bytes),
            bytes(node.memory_after_bytes),
            moving,
        ])
    };
    match shard.nodes.is_empty() {
        true => vec![row(["none answers", "", "", "", ""].map(str::to_owned))],
        false => shard.nodes.iter().map(of_node).collect(),
    }
}

fn moves(moves: &[MoveAnswer]) -> String {
    let line = |MoveAnswer { from, to, slots, entries }: &MoveAnswer| {
        let from = sanitized(from);
        let to = sanitized(to);
        let slots = counted(*slots as u64, "slot");
        format!("From {from} to {to}: {slots}, with {} likes and unlikes.\n", count(*entries))
    };
    moves.iter().map(line).collect()
}

/// A line for each node that is stuck or does not answer.
fn warnings(shards: &ShardsAnswer) -> Vec<String> {
    let nodes = shards.shards.iter().flat_map(|shard| &shard.nodes);
    let stuck =
        nodes.filter_map(|node| Some(format!("{} is stuck: {}.", node.name, node.stuck.as_ref()?)));
    let silent = shards.unreachable.iter().map(|name| {
        format!("{name} does not answer, and may have likes to hand over: start it before you delete its data.")
    });
    stuck.chain(silent).map(|line| sanitized(&line) + "\n").collect()
}
