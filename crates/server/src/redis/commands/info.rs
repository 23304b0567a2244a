//! Commands that describe the node: `COMMAND`, `INFO`, `TIME` and `ROLE`.

use crate::redis::arguments::subcommands::{self, Subcommand};
use crate::redis::commands::{Acl, COMMANDS, Command, Run};
use crate::redis::protocol::reply::Replies;
use crate::redis::protocol::request::{Arguments, unsigned};
use crate::redis::session::{CommandError, Session};

/// The version of Redis that the replies are compatible with. Clients use it to detect features.
const AS_REDIS: &str = "7.2.0";

pub(crate) const SUBCOMMANDS: [Subcommand; 5] =
    [("COUNT", 2), ("DOCS", -2), ("GETKEYS", -4), ("INFO", -2), ("LIST", 2)];

impl Session {
    pub(crate) fn command(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        let subcommand = match arguments.len() {
            1 => "INFO",
            _ => subcommands::find("command", &SUBCOMMANDS, arguments)?,
        };
        let replies = &mut self.replies;
        match (subcommand, arguments.len()) {
            ("INFO", ..=2) => {
                replies.list(COMMANDS.len());
                COMMANDS.iter().for_each(|command| describe(replies, command));
            }
            ("COUNT", _) => replies.count(COMMANDS.len() as u64),
            ("LIST", _) => {
                replies.list(COMMANDS.len());
                COMMANDS.iter().for_each(|command| replies.text(command.name));
            }
            ("INFO", len) => {
                replies.list(len - 2);
                for name in arguments.from(2) {
                    match Command::from_name(name) {
                        Some(command) => describe(replies, command),
                        None => replies.nothing(),
                    }
                }
            }
            ("GETKEYS", _) => {
                let keys = keys(arguments)?;
                replies.list(keys.len());
                keys.iter().for_each(|key| replies.text(key));
            }
            // DOCS
            (_, len) => {
                let named = |command: &&Command| {
                    let name = command.name.as_bytes();
                    len == 2
                        || arguments.from(2).any(|requested| requested.eq_ignore_ascii_case(name))
                };
                let found: Vec<&Command> = COMMANDS.iter().filter(named).collect();
                replies.map(found.len());
                found.iter().for_each(|command| document(replies, command));
            }
        }
        Ok(())
    }

    /// Seconds since 1970, and microseconds within the second.
    pub(crate) fn time(&mut self) {
        let now = crate::timestamp::since_1970();
        self.replies.list(2);
        self.replies.text(now.as_secs().to_string());
        self.replies.text(now.subsec_micros().to_string());
    }

    /// Every node accepts writes, so it answers like a master without replicas.
    pub(crate) fn role(&mut self) {
        self.replies.list(3);
        self.replies.text("master");
        self.replies.integer(0);
        self.replies.list(0);
    }

    /// The fields that clients and tools expect. All other metrics are at `/metrics`.
    pub(crate) async fn info(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        let requested = |section: &str| {
            let selects_section = |name: &[u8]| {
                [section, "all", "everything", "default"]
                    .iter()
                    .any(|known| name.eq_ignore_ascii_case(known.as_bytes()))
            };
            arguments.len() == 1 || arguments.from(1).any(selects_section)
        };
        let mut sections = Vec::new();
        if requested("server") {
            sections.push(format!(
                "# Server\r\nredis_version:{AS_REDIS}\r\nserver_name:likewise\r\nlikewise_version:{}\r\n\
                 redis_mode:standalone\r\nnode:{}\r\nprocess_id:{}\r\n",
                env!("CARGO_PKG_VERSION"),
                self.api.node.name(),
                std::process::id(),
            ));
        }
        if requested("clients") {
            let clients = self.api.metrics.redis.connections.get();
            sections.push(format!("# Clients\r\nconnected_clients:{clients}\r\n"));
        }
        if requested("replication") {
            // Every node accepts writes.
            sections.push("# Replication\r\nrole:master\r\n".to_owned());
        }
        if requested("keyspace") && self.is_permitted(Acl::ReadAll) {
            let is_named = arguments.from(1).any(|name| name.eq_ignore_ascii_case(b"keyspace"));
            sections.push(match self.count_posts().await {
                Ok(0) => "# Keyspace\r\n".to_owned(),
                Ok(posts) => format!("# Keyspace\r\ndb0:keys={posts},expires=0,avg_ttl=0\r\n"),
                Err(error) if is_named => return Err(error),
                // Some clients connect only if INFO succeeds, and may need no post of a missing shard.
                Err(error) => format!("# Keyspace unknown: {error}\r\n"),
            });
        }
        self.replies.page(&sections.join("\r\n"));
        Ok(())
    }
}

/// The keys among the arguments of the command that follows `COMMAND GETKEYS`.
fn keys(arguments: Arguments<'_>) -> Result<Vec<&[u8]>, CommandError> {
    let command = Command::from_name(arguments.at(2)).ok_or("ERR Invalid command specified")?;
    let len = arguments.len() - 2;
    let [first, last, _] = command.keys;
    if first == 0 && command.run != Run::Sintercard {
        return Err("ERR The command has no key arguments".into());
    }
    if !command.takes(len) {
        return Err("ERR Invalid number of arguments specified for command".into());
    }
    if command.run == Run::Sintercard {
        let many = unsigned(arguments.at(3)).filter(|many| (1..=len - 2).contains(many));
        let many = many.ok_or("ERR Invalid arguments specified for command")?;
        return Ok(arguments.from(4).take(many).collect());
    }
    Ok(arguments.from(3).take(if last < 0 { len - 1 } else { 1 }).collect())
}

/// The description of a command for `COMMAND`: name, arity, flags, keys and categories, then three
/// sets that are always empty.
fn describe(replies: &mut Replies, command: &Command) {
    replies.list(10);
    replies.text(command.name);
    replies.integer(command.arity);
    replies.set(command.acl.flags().len());
    command.acl.flags().iter().for_each(|flag| replies.word(flag));
    command.keys.iter().for_each(|&key| replies.integer(key));
    replies.set(1);
    replies.word(command.group().category);
    for _ in 0..3 {
        replies.set(0);
    }
}

/// The description of a command for `COMMAND DOCS`.
fn document(replies: &mut Replies, command: &Command) {
    replies.text(command.name);
    replies.map(2);
    replies.text("summary");
    replies.text(command.summary);
    replies.text("group");
    replies.text(command.group().name);
}
