//! Redis commands that Likewise does not support, with the reason and the alternative.

use crate::redis::protocol::request::Arguments;
use crate::redis::session::CommandError;

/// Bytes of a command that are quoted in its error, as in Redis.
const QUOTED_BYTES_MAX: usize = 128;

/// Why there are no ranges by member.
pub(crate) const LEX: &str = "members are sorted by the times of their likes; list the members with SSCAN, or sorted \
                              by id over HTTP: GET /v1/posts/{post}/likes";

/// The reason why a command is not supported; `name` is in capitals. `None` if there is no specific one.
pub(crate) fn reason(name: &str) -> Option<&'static str> {
    Some(match name {
        "FLUSHDB" | "FLUSHALL" => "likes can only be removed per post; name the posts in DEL",
        "SPOP" => "likes can only be removed per user; name the users in SREM",
        "EXPIRE" | "PEXPIRE" | "EXPIREAT" | "PEXPIREAT" | "PERSIST" => {
            "likes do not expire; remove them with SREM"
        }
        "SMOVE" | "SINTERSTORE" | "SUNIONSTORE" | "SDIFFSTORE" | "ZINTERSTORE" | "ZUNIONSTORE"
        | "ZDIFFSTORE" | "ZRANGESTORE" | "RENAME" | "RENAMENX" | "COPY" | "MIGRATE" | "RESTORE" => {
            "likes can't be moved or derived; use SADD for the new post and DEL for the old one"
        }
        "ZPOPMIN" | "ZPOPMAX" | "ZMPOP" | "BZPOPMIN" | "BZPOPMAX" | "BZMPOP"
        | "ZREMRANGEBYRANK" | "ZREMRANGEBYSCORE" | "ZREMRANGEBYLEX" => {
            "likes can only be removed per user; name the users in ZREM"
        }
        "ZINCRBY" => "a score is the time of a like; set it with ZADD",
        "ZRANDMEMBER" => "use SRANDMEMBER, and ZMSCORE for the times of these likes",
        "ZRANGEBYLEX" | "ZREVRANGEBYLEX" | "ZLEXCOUNT" => LEX,
        "ZINTER" | "ZUNION" | "ZDIFF" | "ZINTERCARD" => {
            "posts are combined without times; use SINTER, SUNION, SDIFF or SINTERCARD"
        }
        "WATCH" | "UNWATCH" => {
            "transactions have no isolation; for a conditional write use ZADD with NX, XX, GT or LT"
        }
        "CLUSTER" | "ASKING" | "SENTINEL" => {
            "every node answers for all posts; connect with a client for a single server"
        }
        "EVAL" | "EVALSHA" | "FCALL" | "SCRIPT" | "FUNCTION" => "there are no scripts",
        "SUBSCRIBE" | "PSUBSCRIBE" | "SSUBSCRIBE" | "PUBLISH" => {
            "subscribe to changes over HTTP: GET /v1/events"
        }
        "KEYS" | "RANDOMKEY" => {
            "list posts with SCAN, or the most liked ones over HTTP: GET /v1/top"
        }
        "SAVE" | "BGSAVE" | "BGREWRITEAOF" | "LASTSAVE" | "DUMP" => {
            "acknowledged likes are on disk already; for a copy use `likewise backup`"
        }
        "CONFIG" | "ACL" | "SHUTDOWN" | "REPLICAOF" | "SLAVEOF" | "FAILOVER" => {
            "configure the node with `likewise serve`, and see `likewise members`"
        }
        "MONITOR" | "SLOWLOG" | "LATENCY" | "MEMORY" | "OBJECT" | "DEBUG" => {
            "see /metrics over HTTP"
        }
        "GET" | "SET" | "MGET" | "MSET" | "INCR" | "DECR" | "INCRBY" | "DECRBY" | "APPEND"
        | "GETDEL" | "SETEX" | "SETNX" | "HSET" | "HGET" | "HGETALL" | "HDEL" | "HINCRBY"
        | "LPUSH" | "RPUSH" | "LPOP" | "RPOP" | "LRANGE" | "PFADD" | "PFCOUNT" | "SETBIT"
        | "GETBIT" | "BITCOUNT" | "XADD" | "XREAD" => {
            "a node stores only sets of likes; use SADD, SREM, SISMEMBER and SCARD"
        }
        _ => return None,
    })
}

/// The error for HTTP requests, which a malicious web page can make a browser send to this port.
pub(crate) const CROSS_PROTOCOL: &str =
    "ERR this port speaks the Redis protocol, not HTTP; use the port set with `--http`";

/// The error for an unsupported command.
pub(crate) fn unknown(arguments: Arguments<'_>) -> CommandError {
    let name = arguments.at(0);
    if name == b"POST" || name.eq_ignore_ascii_case(b"host:") {
        return CROSS_PROTOCOL.into();
    }
    let name = String::from_utf8_lossy(&name[..name.len().min(QUOTED_BYTES_MAX)]).into_owned();
    if let Some(reason) = reason(&name.to_ascii_uppercase()) {
        return format!("ERR {} is not supported: {reason}", name.to_ascii_uppercase()).into();
    }
    let mut text = format!("ERR unknown command '{name}', with args beginning with: ");
    for argument in arguments.from(1) {
        let room = QUOTED_BYTES_MAX.saturating_sub(text.len());
        if room == 0 {
            break;
        }
        let quoted = String::from_utf8_lossy(&argument[..argument.len().min(room)]);
        text.push_str(&format!("'{quoted}' "));
    }
    text.into()
}
