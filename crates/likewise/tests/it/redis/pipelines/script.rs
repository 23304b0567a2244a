//! Makes random pipelines, whose replies depend only on their commands and not on the clock.

use likewise_harness::random::Random;

use crate::redis::client::binary_command;

/// Posts that get their likes from `ZADD` with fixed times. Only these posts are asked for times.
const TIMED_POSTS: [&str; 9] =
    ["p0", "p1", "p2", "p3", "blog/p0", "blog/p1", "blog/2026/p0", "blog/", DELETED_POST];

/// Posts that also get likes from `SADD`, which stores the present time.
const UNTIMED_POSTS: [&str; 4] = ["s0", "s1", "blog/s0", "news/s0"];

/// The user "-" could be mistaken for the absent user of a count.
const USERS: [&str; 7] = ["ann", "bob", "eve", "zoë", "7", "-", ERASED_USER];

pub(super) const DELETED_POST: &str = "deleted";
pub(super) const ERASED_USER: &str = "erased";

/// The lengths of valid ids: those at which a length gets another digit, and the maximum.
const ID_LENGTHS: [usize; 5] = [9, 10, 99, 100, 512];

/// The lengths of arguments that are too short or too long for an id.
const OTHER_LENGTHS: [usize; 5] = [0, 513, 999, 1_000, 10_000];

/// Ids that no write has, or that are invalid. Some of them look like a part of the protocol.
const ODD_IDS: [&[u8]; 8] =
    [b"unknown", b"blog/unknown", b"nowhere/p0", b"a b", b"$3", b"a\r\n*1\r\n", b"\xff", b"p0\xc3"];

/// More than twice the short reads that a node answers together (`PENDING_READS_MAX`).
const LONG_RUN: usize = 600;

// In a template, `fill` replaces each word in angle brackets.
const SHORT_READS: &[&str] =
    &["SCARD <post>", "ZCARD <post>", "SISMEMBER <post> <user>", "ZSCORE <timed> <user>"];

const WRITES: &[&str] = &[
    "SADD <untimed> <user>",
    "SADD <untimed> <user> <user>",
    "SREM <post> <user>",
    "ZADD <timed> <time> <user>",
    "ZADD <timed> <time> <user> <time> <user> <time> <user>",
    "ZADD <timed> NX <time> <user>",
    "ZREM <timed> <user>",
];

const OTHERS: &[&str] = &[
    "DEL <post>",
    "ZREVRANGE <timed> 0 49",
    "ZREVRANGE <timed> 0 49 WITHSCORES",
    "ZRANGE <timed> 0 -1",
    "ZRANGE <timed> 1 3 WITHSCORES",
    "ZRANGEBYSCORE <timed> 10 +inf WITHSCORES",
    "SMISMEMBER <post> <user> <user>",
    "ZMSCORE <timed> <user> <user>",
    "ECHO <odd>",
    "ECHO <user>",
    "PING",
];

const MISTAKES: &[&str] = &[
    "SCARD",
    "ZCARD <post> <user>",
    "SISMEMBER <post>",
    "ZSCORE <timed> <user> <user>",
    "SADD <untimed>",
    "SCARDS <post>",
    "ZSCOR <timed> <user>",
    "<odd> <post>",
    "SCARD <odd>",
    "ZCARD <odd>",
    "SISMEMBER <odd> <user>",
    "SISMEMBER <post> <odd>",
    "ZSCORE <odd> <odd>",
    "ZSCORE <timed> <odd>",
    "SREM <post> <user> <odd>",
    "ZADD <timed> never <user>",
    "AUTH default wrong",
];

/// What a command adds to the replies of its pipeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// Its reply.
    Reply,
    /// Its reply, which is a list in any order.
    UnorderedReply,
    /// Nothing, because `CLIENT REPLY` has turned the reply off.
    Silenced,
    /// Nothing, because the command itself turns replies off.
    Silences,
}

/// A command of a pipeline.
pub(super) struct Step {
    pub(super) arguments: Vec<Vec<u8>>,
    /// The command as an array or as an inline command.
    pub(super) bytes: Vec<u8>,
    pub(super) outcome: Outcome,
}

/// All posts that can have likes.
pub(super) fn posts() -> Vec<String> {
    let mut posts = timed_posts();
    posts.extend(UNTIMED_POSTS.map(str::to_owned));
    posts
}

fn timed_posts() -> Vec<String> {
    with_long_ids(&TIMED_POSTS)
}

/// All users that can have likes.
pub(super) fn users() -> Vec<String> {
    with_long_ids(&USERS)
}

fn with_long_ids(ids: &[&str]) -> Vec<String> {
    let long_ids = ID_LENGTHS.map(|length| "x".repeat(length));
    ids.iter().map(|&id| id.to_owned()).chain(long_ids).collect()
}

/// A pipeline that is being made. It consists of blocks. After each block, the client is authenticated, gets replies,
/// and is in no transaction.
pub(super) struct Script<'a> {
    random: &'a mut Random,
    /// The tokens that the node accepts. The first one is the usual one.
    tokens: &'a [String],
    /// The user of all commands of this block, as on the page of a visitor.
    only_user: Option<&'static str>,
    steps: Vec<Step>,
}

impl<'a> Script<'a> {
    /// A pipeline for a new connection.
    pub(super) fn random(random: &'a mut Random, tokens: &'a [String]) -> Vec<Step> {
        let mut script = Self { random, tokens, only_user: None, steps: Vec::new() };
        script.log_in();
        let long_run_at = script.random.below(60);
        for block in 0..60 {
            script.only_user = script.pick(&[None, None, Some("ann"), Some("ann"), Some("bob")]);
            if block == long_run_at {
                script.long_run();
            }
            script.block();
        }
        script.steps
    }

    fn block(&mut self) {
        match self.random.below(20) {
            0..3 => self.run_of(SHORT_READS, 20),
            3..5 => self.feed(),
            5..8 => self.run_of(WRITES, 6),
            8..13 => self.mixture(),
            13 => {
                self.push("SMEMBERS <post>");
                self.set_last_outcome(Outcome::UnorderedReply);
            }
            14 => self.push_one_of(&["HELLO 2", "HELLO 3"]),
            15 => self.transaction(),
            16 => self.without_replies(),
            17 => {
                self.push("RESET");
                self.mixture();
                self.log_in();
            }
            _ => self.log_in(),
        }
    }

    fn log_in(&mut self) {
        let token = match self.random.below(2) {
            _ if self.tokens.is_empty() => "anything",
            0 => &self.tokens[0],
            _ => &self.tokens[self.random.below(self.tokens.len())],
        };
        let command = self.pick(&["AUTH", "AUTH default", "HELLO 3 AUTH default"]);
        self.push(&format!("{command} {token}"));
    }

    /// Adds at least one command, and at most `commands_max`.
    fn run_of(&mut self, templates: &[&str], commands_max: usize) {
        for _ in 0..=self.random.below(commands_max) {
            self.push_one_of(templates);
        }
    }

    /// The ids are short, so that the node receives more than a batch of reads at once.
    fn long_run(&mut self) {
        for _ in 0..self.pick(&[255, 256, 257, LONG_RUN]) {
            let template = self.pick(SHORT_READS);
            let post = self.pick(&TIMED_POSTS);
            let user = self.only_user.unwrap_or_else(|| self.pick(&USERS));
            let line = template.replace("<post>", post).replace("<timed>", post);
            self.push(&line.replace("<user>", user));
        }
    }

    /// The count of each post, and whether one user likes it. Now and then the user clicks between the two reads.
    fn feed(&mut self) {
        let user = self.only_user.unwrap_or_else(|| self.pick(&USERS));
        for _ in 0..=self.random.below(50) {
            let post = self.pick(&TIMED_POSTS);
            self.push(&format!("ZCARD {post}"));
            match self.random.below(40) {
                0 => self.push(&format!("ZADD {post} <time> {user}")),
                1 => self.push(&format!("ZREM {post} {user}")),
                _ => {}
            }
            self.push(&format!("ZSCORE {post} {user}"));
        }
    }

    fn mixture(&mut self) {
        for _ in 0..=self.random.below(12) {
            let templates = self.pick(&[SHORT_READS, SHORT_READS, WRITES, OTHERS, MISTAKES]);
            self.push_one_of(templates);
        }
    }

    fn transaction(&mut self) {
        self.push("MULTI");
        for _ in 0..self.random.below(6) {
            match self.random.below(12) {
                0 => self.push_one_of(MISTAKES),
                1 => self.log_in(),
                2..4 => self.push_one_of(OTHERS),
                4..7 => self.run_of(WRITES, 2),
                _ => self.run_of(SHORT_READS, 5),
            }
        }
        self.push_one_of(&["EXEC", "EXEC", "EXEC", "DISCARD"]);
    }

    fn without_replies(&mut self) {
        let is_for_one_command = self.random.below(2) == 0;
        self.push(if is_for_one_command { "CLIENT REPLY SKIP" } else { "CLIENT REPLY OFF" });
        self.set_last_outcome(Outcome::Silences);
        let first = self.steps.len();
        self.mixture();
        let end = if is_for_one_command { first + 1 } else { self.steps.len() };
        for step in &mut self.steps[first..end] {
            step.outcome = Outcome::Silenced;
        }
        if !is_for_one_command {
            self.push("CLIENT REPLY ON");
        }
    }

    fn set_last_outcome(&mut self, outcome: Outcome) {
        self.steps.last_mut().unwrap().outcome = outcome;
    }

    fn push_one_of(&mut self, templates: &[&str]) {
        let template = self.pick(templates);
        self.push(template);
    }

    fn push(&mut self, template: &str) {
        let mut arguments: Vec<Vec<u8>> = template.split(' ').map(|word| self.fill(word)).collect();
        // With a JWT, `ZADD` stores the present time too.
        let has_jwts = self.tokens.iter().any(|token| token.contains('.'));
        if has_jwts && arguments[0] == b"ZADD" && arguments[1] != DELETED_POST.as_bytes() {
            arguments[1] = UNTIMED_POSTS[0].into();
        }
        match self.random.below(4) {
            0 => arguments[0].make_ascii_lowercase(),
            1 => arguments[0].iter_mut().step_by(2).for_each(u8::make_ascii_lowercase),
            _ => {}
        }
        let bytes = match self.random.below(30) {
            0 => inline_command(&arguments, "\r\n"),
            1 => inline_command(&arguments, "\n"),
            // An empty command has no reply.
            2 => [self.pick(&["\r\n", "*0\r\n"]).as_bytes(), &binary_command(&arguments)].concat(),
            _ => binary_command(&arguments),
        };
        self.steps.push(Step { arguments, bytes, outcome: Outcome::Reply });
    }

    fn fill(&mut self, word: &str) -> Vec<u8> {
        let choices = match (word, self.only_user) {
            ("<post>", _) => posts(),
            ("<timed>", _) => timed_posts(),
            ("<untimed>", _) => return self.pick(&UNTIMED_POSTS).into(),
            ("<user>", Some(user)) => return user.into(),
            ("<user>", None) => users(),
            ("<time>", _) => return self.pick(&["1", "9", "10", "12345", "1700000000"]).into(),
            ("<odd>", _) if self.random.below(2) == 0 => return self.pick(&ODD_IDS).into(),
            ("<odd>", _) => return vec![b'x'; self.pick(&OTHER_LENGTHS)],
            _ => return word.into(),
        };
        self.pick(&choices).into_bytes()
    }

    fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        choices[self.random.below(choices.len())].clone()
    }
}

/// A command as a person types it.
fn inline_command(arguments: &[Vec<u8>], line_end: &str) -> Vec<u8> {
    let typed = |argument: &Vec<u8>| {
        let escaped = argument.escape_ascii();
        let is_plain = !argument.is_empty() && argument.iter().all(u8::is_ascii_graphic);
        if is_plain { escaped.to_string() } else { format!("\"{escaped}\"") }
    };
    let words: Vec<String> = arguments.iter().map(typed).collect();
    (words.join(" ") + line_end).into_bytes()
}
