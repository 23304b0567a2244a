//! Bulk writes that a test sends itself. They go into a [`Record`], as the requests of a [load](crate::load) do.

use std::ops::Range;

use serde_json::Value;

use crate::client::{agent, send};
use crate::node::Node;
use crate::record::{Ids, Record};
use crate::wait::TIMEOUT;

/// The number of likes in a [`Ballast`].
const BALLAST_LIKES: usize = 1_000;

/// The likes of a ballast in one request: few enough that a node reads a refused request completely, so that the response
/// arrives.
const BALLAST_LIKES_PER_REQUEST: usize = 250;

/// The reason why a write was refused.
#[derive(Debug)]
pub struct Refusal {
    /// The status of the response.
    pub status: u16,
    /// The type of the problem.
    pub problem: String,
    /// The explanation.
    pub detail: String,
}

impl Refusal {
    /// Parses a problem response.
    pub fn parse(status: u16, body: &str) -> Self {
        let document: Value = serde_json::from_str(body).unwrap_or_default();
        let text = |name: &str| document[name].as_str().unwrap_or(body).to_owned();
        Self { status, problem: text("type"), detail: text("detail") }
    }
}

/// Writes likes of `count` new users, starting with user `first`, in one request that must succeed.
pub fn write_all(node: &Node, first: usize, count: usize, record: &mut Record) {
    raise(&agent(TIMEOUT), &node.url, first..first + count, record).unwrap();
}

/// Raises each of these likes by one version, in one request.
fn raise(
    agent: &ureq::Agent,
    url: &str,
    likes: Range<usize>,
    record: &mut Record,
) -> Result<(), Refusal> {
    let mut lines = String::new();
    for like in likes.clone() {
        let (post, user) = record.ids.of(like);
        let seen = record.of(like).acknowledged;
        let liked = seen.is_multiple_of(2);
        lines += &format!(r#"{{"post":"{post}","user":"{user}","liked":{liked},"seen":{seen}}}"#);
        lines.push('\n');
        record.attempted(like, seen + 1);
    }
    let (status, body) = send(agent, "POST", &format!("{url}/v1/likes"), &lines).unwrap();
    if status != 200 {
        return Err(Refusal::parse(status, &body));
    }
    let answer: Value = serde_json::from_str(&body).unwrap();
    assert_eq!(answer["accepted"], likes.len(), "{answer}");
    for like in likes {
        record.acknowledged(like, record.of(like).attempted);
    }
    Ok(())
}

/// Likes that fill a disk: users with long ids like and unlike repeatedly.
#[derive(Debug)]
pub struct Ballast {
    /// The versions of the likes.
    pub record: Record,
    /// It keeps its connection, so it can write while a node accepts no new ones.
    agent: ureq::Agent,
}

impl Default for Ballast {
    fn default() -> Self {
        Self { record: Record::new(Ids::Long), agent: agent(TIMEOUT) }
    }
}

impl Ballast {
    /// Raises every like by one version, which adds half a megabyte to the journal.
    ///
    /// # Errors
    /// If the node refuses a request.
    pub fn grow(&mut self, url: &str) -> Result<(), Refusal> {
        for first in (0..BALLAST_LIKES).step_by(BALLAST_LIKES_PER_REQUEST) {
            raise(&self.agent, url, first..first + BALLAST_LIKES_PER_REQUEST, &mut self.record)?;
        }
        Ok(())
    }
}
