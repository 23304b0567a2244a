//! A like as a line of `POST /v1/likes`.

use std::borrow::Cow;

use likewise_api::time::{At, TimeWriter};
use likewise_state::exclusive;
use likewise_state::id::{Kind, Like};
use likewise_state::value::Value;
use serde::{Deserialize, Serialize};

/// More than the longest line, in bytes: valid ids and a kind of which every character is escaped.
pub const LINE_BYTES_MAX: usize = 16 << 10;

/// A line of `POST /v1/likes`, and of an export.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Line<'a> {
    /// The post.
    #[serde(borrow)]
    pub post: Cow<'a, str>,
    /// The user.
    #[serde(borrow)]
    pub user: Cow<'a, str>,
    /// `None` is the default kind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<Cow<'a, str>>,
    /// Whether the user likes the post.
    pub liked: bool,
    /// The version that the line builds on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seen: Option<u64>,
    /// The time of the like.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at: Option<At>,
    /// `Some(false)` if the line must not replace the user's other choice.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replace: Option<bool>,
}

impl<'a> Line<'a> {
    /// The line for a like or an unlike with exactly this version and time.
    #[must_use]
    pub fn of(like: Like<'a>, value: Value) -> Self {
        Self {
            post: like.post.as_str().into(),
            user: like.user.as_str().into(),
            kind: (!like.kind.is_like()).then(|| like.kind.as_str().into()),
            liked: value.liked(),
            seen: Some(value.length().value()),
            at: value.at().map(At),
            replace: None,
        }
    }

    /// The name of the kind.
    #[must_use]
    pub fn kind(&self) -> &str {
        self.kind.as_deref().unwrap_or("like")
    }

    /// The version that the line gives a like: `seen`, or the next one if the line changes the like. Odd versions are liked.
    #[must_use]
    pub fn version(&self) -> u64 {
        let seen = self.seen.unwrap_or_default();
        seen.saturating_add(u64::from((seen % 2 == 1) != self.liked))
    }

    /// The same line with the `seen` that raises its like to a version.
    ///
    /// A node gives the present time to a like that a line changes. So a like without a time names its own version, as in
    /// an export, and its time stays unknown.
    #[must_use]
    pub fn raising_to(self, version: u64) -> Self {
        let is_undated = self.liked && self.at.is_none();
        Self { seen: Some(version - u64::from(!is_undated)), ..self }
    }

    /// The same line, which leaves any other choice of its user alone. A line outside a group needs no such mark.
    ///
    /// The line of a choice names its own version as `seen`. A node then takes it for the repeat of an earlier like, which may
    /// have any kind.
    #[must_use]
    pub fn yielding(self) -> Self {
        if self.group() == self.kind() {
            return self;
        }
        Self { seen: Some(self.version()), replace: Some(false), ..self }
    }

    /// Of the lines for one post, group and user, a node keeps the one with the highest rank.
    #[must_use]
    pub fn rank(&self) -> exclusive::Rank<'_> {
        exclusive::rank(self.kind(), self.version())
    }

    /// Names the like in a message.
    #[must_use]
    pub fn describe(&self) -> String {
        let [post, user] = [&*self.post, &*self.user].map(serde_json::Value::from);
        format!("{} of post {post} by user {user}", self.kind())
    }

    /// Appends the line as `serde_json` would write it, and a line feed. Only the values are searched for characters to
    /// escape.
    ///
    /// Keep the order of the fields, and add no white space: a node has a faster parser for exactly this form.
    pub fn write(&self, to: &mut Vec<u8>) {
        fn field(to: &mut Vec<u8>, start: &str, value: &impl Serialize) {
            to.extend_from_slice(start.as_bytes());
            serde_json::to_writer(to, value).expect("texts and numbers serialize to JSON");
        }
        field(to, "{\"post\":", &self.post);
        field(to, ",\"user\":", &self.user);
        if let Some(kind) = &self.kind {
            field(to, ",\"kind\":", kind);
        }
        field(to, ",\"liked\":", &self.liked);
        if let Some(seen) = &self.seen {
            field(to, ",\"seen\":", seen);
        }
        if let Some(at) = self.at {
            to.extend_from_slice(b",\"at\":\"");
            TimeWriter::default().append(at, to);
            to.push(b'"');
        }
        if let Some(replace) = &self.replace {
            field(to, ",\"replace\":", replace);
        }
        to.extend_from_slice(b"}\n");
    }

    /// Whether the line says that the user has no choice in a group. No node takes such a line.
    pub(crate) fn is_abstention(&self) -> bool {
        self.kind.as_deref().is_some_and(|kind| Kind::new_or_group(kind).is_ok_and(Kind::is_group))
    }

    /// The group of a choice, and else the kind: a user has one entry for it.
    #[must_use]
    pub fn group(&self) -> &str {
        let kind = self.kind.as_deref().and_then(|kind| Kind::new_or_group(kind).ok());
        kind.and_then(Kind::group).map_or_else(|| self.kind(), Kind::as_str)
    }
}
