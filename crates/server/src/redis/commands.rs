//! The table of commands, and their implementations.

use likewise_access::permission::RequiredPermission;

pub(crate) mod writes;
pub(crate) mod short_reads;
pub(crate) mod sets;
pub(crate) mod combined_sets;
pub(crate) mod random_members;
pub(crate) mod sorted_sets;
pub(crate) mod scans;
pub(crate) mod transaction;
pub(crate) mod greeting;
pub(crate) mod client;
pub(crate) mod info;
pub(crate) mod unsupported;

/// A supported command.
#[derive(Debug)]
pub(crate) struct Command {
    /// The name, in lower case.
    pub(crate) name: &'static str,
    /// The number of arguments, including the name. If negative, the minimum number.
    pub(crate) arity: i64,
    /// Who may run it.
    pub(crate) acl: Acl,
    /// Which arguments are keys: the first, the last and the step, as in `COMMAND`.
    pub(crate) keys: [i64; 3],
    /// A summary for `COMMAND DOCS`.
    pub(crate) summary: &'static str,
    /// Selects the implementation.
    pub(crate) run: Run,
}

/// What a command requires, if access control is on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Acl {
    /// Nothing: the command authenticates the client or closes the connection.
    NoAuth,
    /// A valid token.
    Auth,
    /// Permission to read the likes of a post.
    Read,
    /// Permission to list all posts.
    ReadAll,
    /// Permission to write likes.
    Write,
    /// Permission to write the likes of all users.
    WriteAll,
    /// Permission to administer the node.
    Admin,
}

/// The implementations, in the order of [`COMMANDS`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Run {
    Sadd,
    Srem,
    Sismember,
    Smismember,
    Scard,
    Smembers,
    Sscan,
    Srandmember,
    Sinter,
    Sintercard,
    Sunion,
    Sdiff,
    Zadd,
    Zrem,
    Zscore,
    Zmscore,
    Zcard,
    Zcount,
    Zrank,
    Zrevrank,
    Zrange,
    Zrevrange,
    Zrangebyscore,
    Zrevrangebyscore,
    Zscan,
    Multi,
    Exec,
    Discard,
    Del,
    Unlink,
    Type,
    Exists,
    Ttl,
    Pttl,
    Scan,
    Dbsize,
    Ping,
    Echo,
    Hello,
    Auth,
    Select,
    Client,
    Command,
    Info,
    Time,
    Role,
    Readonly,
    Readwrite,
    Reset,
    Quit,
}

/// A group of commands in the documentation of Redis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Group {
    Connection,
    Generic,
    Set,
    SortedSet,
    Transactions,
}

impl Group {
    /// The name for `COMMAND DOCS`.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Connection => "connection",
            Self::Generic => "generic",
            Self::Set => "set",
            Self::SortedSet => "sorted-set",
            Self::Transactions => "transactions",
        }
    }

    /// The category for `COMMAND`.
    pub(crate) const fn category(self) -> &'static str {
        match self {
            Self::Connection => "@connection",
            Self::Generic => "@keyspace",
            Self::Set => "@set",
            Self::SortedSet => "@sortedset",
            Self::Transactions => "@transaction",
        }
    }
}

impl Acl {
    /// The equivalent in the table of HTTP routes.
    pub(crate) const fn required(self) -> RequiredPermission {
        match self {
            Self::NoAuth | Self::Auth => RequiredPermission::Public,
            Self::Read => RequiredPermission::ReadPosts,
            Self::ReadAll => RequiredPermission::Read,
            Self::Write => RequiredPermission::WriteAsUser,
            Self::WriteAll => RequiredPermission::Write,
            Self::Admin => RequiredPermission::Admin,
        }
    }

    /// The flags for `COMMAND`.
    pub(crate) const fn flags(self) -> &'static [&'static str] {
        match self {
            Self::NoAuth => &["fast", "no_auth"],
            Self::Auth => &["fast"],
            Self::Read | Self::ReadAll => &["readonly"],
            Self::Write | Self::WriteAll => &["write"],
            Self::Admin => &["admin"],
        }
    }
}

const NO_KEYS: [i64; 3] = [0, 0, 0];
const ONE_KEY: [i64; 3] = [1, 1, 1];
const ALL_KEYS: [i64; 3] = [1, -1, 1];

/// All commands, the most frequent ones first.
pub(crate) static COMMANDS: [Command; 50] = [
    command("sadd", -3, Acl::Write, ONE_KEY, Run::Sadd, "Likes a post as one or more users."),
    command("srem", -3, Acl::Write, ONE_KEY, Run::Srem, "Unlikes a post as one or more users."),
    command(
        "sismember",
        3,
        Acl::Read,
        ONE_KEY,
        Run::Sismember,
        "Returns whether a user likes a post.",
    ),
    command(
        "smismember",
        -3,
        Acl::Read,
        ONE_KEY,
        Run::Smismember,
        "Returns whether each of several users likes a post.",
    ),
    command("scard", 2, Acl::Read, ONE_KEY, Run::Scard, "Counts the likes of a post."),
    command("smembers", 2, Acl::Read, ONE_KEY, Run::Smembers, "Lists the users who like a post."),
    command(
        "sscan",
        -3,
        Acl::Read,
        ONE_KEY,
        Run::Sscan,
        "Lists the users who like a post, page by page.",
    ),
    command(
        "srandmember",
        -2,
        Acl::Read,
        ONE_KEY,
        Run::Srandmember,
        "Returns random users who like a post.",
    ),
    command("sinter", -2, Acl::Read, ALL_KEYS, Run::Sinter, "Lists the users who like all posts."),
    command(
        "sintercard",
        -3,
        Acl::Read,
        NO_KEYS,
        Run::Sintercard,
        "Counts the users who like all posts.",
    ),
    command("sunion", -2, Acl::Read, ALL_KEYS, Run::Sunion, "Lists the users who like any post."),
    command(
        "sdiff",
        -2,
        Acl::Read,
        ALL_KEYS,
        Run::Sdiff,
        "Lists the users who like the first post, but none of the others.",
    ),
    command(
        "zadd",
        -4,
        Acl::Write,
        ONE_KEY,
        Run::Zadd,
        "Likes a post as one or more users, each at a given time.",
    ),
    command("zrem", -3, Acl::Write, ONE_KEY, Run::Zrem, "Unlikes a post as one or more users."),
    command("zscore", 3, Acl::Read, ONE_KEY, Run::Zscore, "Returns when a user liked a post."),
    command(
        "zmscore",
        -3,
        Acl::Read,
        ONE_KEY,
        Run::Zmscore,
        "Returns when each of several users liked a post.",
    ),
    command("zcard", 2, Acl::Read, ONE_KEY, Run::Zcard, "Counts the likes of a post."),
    command("zcount", 4, Acl::Read, ONE_KEY, Run::Zcount, "Counts the likes of a period."),
    command(
        "zrank",
        -3,
        Acl::Read,
        ONE_KEY,
        Run::Zrank,
        "Returns how many users liked a post before this one.",
    ),
    command(
        "zrevrank",
        -3,
        Acl::Read,
        ONE_KEY,
        Run::Zrevrank,
        "Returns how many users liked a post after this one.",
    ),
    command(
        "zrange",
        -4,
        Acl::Read,
        ONE_KEY,
        Run::Zrange,
        "Lists the users who like a post by time, within a range of ranks or times.",
    ),
    command(
        "zrevrange",
        -4,
        Acl::Read,
        ONE_KEY,
        Run::Zrevrange,
        "Lists the users who like a post by time, the newest like first.",
    ),
    command(
        "zrangebyscore",
        -4,
        Acl::Read,
        ONE_KEY,
        Run::Zrangebyscore,
        "Lists the users who liked a post within a period.",
    ),
    command(
        "zrevrangebyscore",
        -4,
        Acl::Read,
        ONE_KEY,
        Run::Zrevrangebyscore,
        "Lists the users who liked a post within a period, the newest like first.",
    ),
    command(
        "zscan",
        -3,
        Acl::Read,
        ONE_KEY,
        Run::Zscan,
        "Lists the users who like a post with the times of their likes, page by page.",
    ),
    command("multi", 1, Acl::Auth, NO_KEYS, Run::Multi, "Queues the next commands until EXEC."),
    command("exec", 1, Acl::Auth, NO_KEYS, Run::Exec, "Runs queued commands, without isolation."),
    command("discard", 1, Acl::Auth, NO_KEYS, Run::Discard, "Drops the queued commands."),
    command("del", -2, Acl::WriteAll, ALL_KEYS, Run::Del, "Removes all likes of posts."),
    command("unlink", -2, Acl::WriteAll, ALL_KEYS, Run::Unlink, "Removes all likes of posts."),
    command(
        "type",
        2,
        Acl::Read,
        ONE_KEY,
        Run::Type,
        "Returns set if the post has likes, else none.",
    ),
    command(
        "exists",
        -2,
        Acl::Read,
        ALL_KEYS,
        Run::Exists,
        "Counts the given posts that have likes.",
    ),
    command("ttl", 2, Acl::Read, ONE_KEY, Run::Ttl, "Returns -1 if the post has likes, else -2."),
    command("pttl", 2, Acl::Read, ONE_KEY, Run::Pttl, "Returns -1 if the post has likes, else -2."),
    command(
        "scan",
        -2,
        Acl::ReadAll,
        NO_KEYS,
        Run::Scan,
        "Lists the posts that have likes, page by page.",
    ),
    command("dbsize", 1, Acl::ReadAll, NO_KEYS, Run::Dbsize, "Counts the posts that have likes."),
    command("ping", -1, Acl::Auth, NO_KEYS, Run::Ping, "Returns PONG, or its argument."),
    command("echo", 2, Acl::Auth, NO_KEYS, Run::Echo, "Returns its argument."),
    command("hello", -1, Acl::NoAuth, NO_KEYS, Run::Hello, "Selects the protocol version."),
    command("auth", -2, Acl::NoAuth, NO_KEYS, Run::Auth, "Authenticates with a token or a JWT."),
    command("select", 2, Acl::Auth, NO_KEYS, Run::Select, "Selects database 0, the only one."),
    command("client", -2, Acl::Auth, NO_KEYS, Run::Client, "Names or describes the connection."),
    command("command", -1, Acl::Auth, NO_KEYS, Run::Command, "Describes the commands."),
    command("info", -1, Acl::Auth, NO_KEYS, Run::Info, "Describes the node."),
    command("time", 1, Acl::Auth, NO_KEYS, Run::Time, "Returns the time of the node."),
    command("role", 1, Acl::Auth, NO_KEYS, Run::Role, "Returns master: every node accepts writes."),
    command("readonly", 1, Acl::Auth, NO_KEYS, Run::Readonly, "Has no effect."),
    command("readwrite", 1, Acl::Auth, NO_KEYS, Run::Readwrite, "Has no effect."),
    command("reset", 1, Acl::NoAuth, NO_KEYS, Run::Reset, "Resets the connection."),
    command("quit", -1, Acl::NoAuth, NO_KEYS, Run::Quit, "Closes the connection."),
];

const fn command(
    name: &'static str,
    arity: i64,
    acl: Acl,
    keys: [i64; 3],
    run: Run,
    summary: &'static str,
) -> Command {
    Command { name, arity, acl, keys, summary, run }
}

impl Command {
    /// Finds a command by name, ignoring case.
    pub(crate) fn from_name(name: &[u8]) -> Option<&'static Self> {
        COMMANDS.iter().find(|command| name.eq_ignore_ascii_case(command.name.as_bytes()))
    }

    /// The group of the command in the documentation of Redis.
    pub(crate) fn group(&self) -> Group {
        match self.run {
            Run::Scan | Run::Dbsize | Run::Ttl | Run::Pttl => Group::Generic,
            Run::Multi | Run::Exec | Run::Discard => Group::Transactions,
            Run::Sintercard => Group::Set,
            _ if self.keys == NO_KEYS => Group::Connection,
            _ if self.name.starts_with('z') => Group::SortedSet,
            _ => Group::Set,
        }
    }

    /// Whether the command is exempt from temporary errors. After a failed `MULTI`, the next commands of the pipeline
    /// would run at once. After a failed `DISCARD`, they would be queued.
    pub(crate) const fn must_not_fail(&self) -> bool {
        matches!(self.run, Run::Multi | Run::Discard)
    }

    /// Whether the command accepts this number of arguments.
    pub(crate) const fn takes(&self, arguments: usize) -> bool {
        is_arity(self.arity, arguments)
    }
}

/// Whether a command with this [arity](Command::arity) accepts this number of arguments.
pub(crate) const fn is_arity(arity: i64, arguments: usize) -> bool {
    let arguments = arguments as i64;
    if arity < 0 { arguments >= -arity } else { arguments == arity }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_commands_are_in_the_order_of_their_implementations() {
        for (at, command) in COMMANDS.iter().enumerate() {
            assert_eq!(command.run as usize, at, "{}", command.name);
            assert!(format!("{:?}", command.run).eq_ignore_ascii_case(command.name));
        }
    }
}
