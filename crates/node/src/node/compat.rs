//! What this node needs for reads in a cluster that still has nodes of release 0.3.0. Delete this module together with
//! [`likewise_replica::shards::query::compat`] when 0.3.0 can no longer be a peer.
//!
//! Such a node replies that it does not know the requests that are newer than it, and this node then asks again in the old way.
//! It also sends and expects the rounds of streams as text. The text is converted here, so that everything else, including
//! the check of private kinds, sees only events.

use std::fmt::Display;

use likewise_api::events::{ChangeData, CountData, GapData};
use likewise_replica::request::answer::Lookup;
use likewise_replica::shards::forwarding::Question;
use likewise_replica::shards::query::compat::{AllReactions, TextRound};
use likewise_replica::shards::query::node_request::NodeRequest;
use likewise_replica::shards::query::streams::{
    Cursor, Event, EventData, NextRound, Position, Round,
};
use likewise_state::id::Kind;
use likewise_state::length::CausalLength;
use likewise_state::query::kinds::{Reactions, ReactionsPage};
use likewise_state::slot::Slots;
use likewise_state::value::Value;
use serde::Deserialize;

use super::streams::round::ROUND_CHANGES_MAX;
use super::{Node, RequestError, write_event};

/// Like [`Node::read`], but a shard of release 0.3.0 answers too. It sends all kinds as one page.
///
/// # Errors
/// If the shard that holds the post does not answer.
pub async fn read_reactions(
    node: &Node,
    query: &Reactions<'_>,
) -> Result<ReactionsPage, RequestError> {
    match node.read(query).await {
        Err(RequestError::Unanswerable(_)) => {}
        page => return page,
    }
    let slots = Slots::one(node.state().slot(query.post));
    let mut counts = node.read_at(slots, &AllReactions(query.post)).await?;
    counts.retain(|(kind, _)| Kind::new(kind).is_ok_and(|kind| query.kinds.contains(kind)));
    Ok(ReactionsPage { counts, has_more: false })
}

/// Asks a node of release 0.3.0 for a round. Returns `None` if the slots have come to this node meanwhile.
pub(super) async fn ask_for_text(
    node: &Node,
    next: NextRound<'_>,
    slots: Slots,
) -> Result<Option<Round>, RequestError> {
    let is_catching_up = next.is_catching_up;
    let question = Question::request(&NodeRequest::TextRound(next), slots);
    let Lookup::Answered(read) = node.forward_waiting(question).await? else { return Ok(None) };
    let text: Option<TextRound> = node.decode_answer(&read.answer, slots)?;
    match text.and_then(|text| from_text(&text, is_catching_up)) {
        Some(round) => Ok(Some(round)),
        None => Err(RequestError::ShardUnreachable(node.shard_name(slots))),
    }
}

/// The round that was read at a position, as release 0.3.0 expects it.
///
/// That release passes the text on to its client. It finds the changes of private kinds by their first line, which must be
/// exactly `event: change`.
pub(super) fn to_text(round: &Round, mut position: Position) -> TextRound {
    let mut text = String::new();
    for Event { data, cursor } in &round.events {
        write_event(&mut text, data, cursor.as_ref().map(|cursor| cursor as &dyn Display));
    }
    position.advance(round);
    TextRound { text, position, is_leaving: round.is_leaving }
}

/// The events in a round of release 0.3.0. `None` if any of them is invalid, so no unchecked text reaches a client.
fn from_text(round: &TextRound, is_catching_up: bool) -> Option<Round> {
    let events = round.text.split_terminator("\n\n").map(parse_event);
    let events: Vec<Event> = events.collect::<Option<_>>()?;
    let changes = events.iter().filter(|event| matches!(event.data, EventData::Change { .. }));
    let has_more = is_catching_up && changes.count() >= ROUND_CHANGES_MAX;
    let end = match round.position {
        Position::Log(cursor) => Some(cursor),
        Position::Now | Position::Counts(_) => None,
    };
    Some(Round { events, end, has_more, is_leaving: round.is_leaving })
}

fn parse_event(text: &str) -> Option<Event> {
    let field = |name| text.lines().find_map(|line| line.strip_prefix(name));
    // The data borrows its strings, and so it needs them without the escapes of JSON.
    let json: serde_json::Value = serde_json::from_str(field("data: ")?).ok()?;
    let kind_or_default = |kind: Option<&str>| kind.unwrap_or(Kind::LIKE.as_str()).to_owned();
    let data = match field("event: ")? {
        "change" => {
            let ChangeData { post, kind, user, version, at, .. } =
                ChangeData::deserialize(&json).ok()?;
            let (post, kind, user) = (post.to_owned(), kind_or_default(kind), user.to_owned());
            let value = Value::new(CausalLength::new(version)?, at.map(|at| at.0));
            EventData::Change { post, kind, user, value }
        }
        "count" => {
            let CountData { post, kind, likes, changes, version, .. } =
                CountData::deserialize(&json).ok()?;
            let (post, kind) = (post.to_owned(), kind_or_default(kind));
            let length = match version {
                Some(version) => Some(CausalLength::new(version)?),
                None => None,
            };
            EventData::Count { post, kind, likes, length, changes: changes.unwrap_or(0) }
        }
        "gap" => {
            let GapData { missed, reason } = GapData::deserialize(&json).ok()?;
            EventData::Gap { missed, reason: reason.to_owned() }
        }
        _ => return None,
    };
    Some(Event { data, cursor: field("id: ").and_then(Cursor::parse) })
}

#[cfg(test)]
mod tests {
    use likewise_replica::limits::{FORWARDED_ANSWER_BYTES_MAX, FORWARDED_MESSAGE_BYTES};
    use likewise_replica::shards::query::encode_answer;
    use likewise_state::id::{ID_BYTES_MAX, KIND_BYTES_MAX};
    use likewise_state::value::Time;

    use super::super::streams::round::{ROUND_POSTS_MAX, SHORT_KIND_BYTES_MAX};
    use super::*;
    use crate::cluster::stream::FRAME_BYTES_MAX;

    /// Each sort of event, as release 0.3.0 writes it.
    const TEXT: &str = r#"event: gap
data: {"missed":null,"reason":"why"}

event: change
id: 0000001a-6
data: {"post":"p\n\nid: 0000001a-9","kind":"vote:up","user":"ann","liked":true,"version":1,"at":"2026-03-01T08:15:00Z"}

event: change
id: 0000001a-7
data: {"post":"p","user":"bob","liked":false,"version":2}

event: count
data: {"post":"p","likes":0}

event: count
id: 0000001a-8
data: {"post":"p","kind":"vote:up","likes":3,"changes":2,"liked":false,"version":2}

"#;

    fn cursor(offset: u64) -> Cursor {
        Cursor { log: 0x1a, offset }
    }

    fn change(post: &str, kind: &str, user: &str, value: Value) -> EventData {
        EventData::Change { post: post.into(), kind: kind.into(), user: user.into(), value }
    }

    fn count(post: &str, kind: &str, likes: u64, version: Option<u64>, changes: u64) -> EventData {
        let length = version.map(|version| CausalLength::new(version).unwrap());
        EventData::Count { post: post.into(), kind: kind.into(), likes, length, changes }
    }

    fn text_round(text: String) -> TextRound {
        TextRound { text, position: Position::Log(cursor(8)), is_leaving: false }
    }

    #[test]
    fn events_are_converted_to_the_text_of_the_previous_release_and_back() {
        let liked = Value::new(CausalLength::LIKED_ONCE, Time::new(1_772_352_900));
        let unliked = CausalLength::new(2).unwrap().into();
        let events = [
            (EventData::Gap { missed: None, reason: "why".into() }, None),
            (change("p\n\nid: 0000001a-9", "vote:up", "ann", liked), Some(6)),
            (change("p", "like", "bob", unliked), Some(7)),
            (count("p", "like", 0, None, 0), None),
            (count("p", "vote:up", 3, Some(2), 2), Some(8)),
        ];
        let events = events.map(|(data, offset)| Event { data, cursor: offset.map(cursor) }).into();
        let round = Round { events, end: Some(cursor(8)), has_more: false, is_leaving: false };
        assert_eq!(to_text(&round, Position::Now), text_round(TEXT.into()));
        assert_eq!(from_text(&text_round(TEXT.into()), true).as_ref(), Some(&round));

        let sent = [("like", (0, None)), ("vote:up", (3, CausalLength::new(2)))];
        let sent = sent.map(|(kind, count)| (("p".to_owned(), kind.to_owned()), count));
        let position = to_text(&round, Position::Counts([].into())).position;
        assert_eq!(position, Position::Counts(sent.into()));
    }

    #[test]
    fn a_full_round_has_more_only_while_the_stream_catches_up() {
        let has_more = |rounds, is_catching_up| {
            from_text(&text_round(TEXT.repeat(rounds)), is_catching_up).unwrap().has_more
        };
        let full = ROUND_CHANGES_MAX / 2;
        assert!(has_more(full, true) && !has_more(full - 1, true) && !has_more(full, false));
    }

    #[test]
    fn a_round_with_an_invalid_event_is_refused_as_a_whole() {
        for (valid, invalid) in [("\"user\":\"ann\",", ""), ("event: count", "event: other")] {
            assert_eq!(from_text(&text_round(TEXT.replace(valid, invalid)), false), None);
        }
    }

    #[test]
    fn the_longest_round_fits_an_answer_as_events_and_as_text() {
        // JSON escapes these characters with six and with two.
        let (id, kind) = ("\u{1}".repeat(ID_BYTES_MAX), "\"".repeat(KIND_BYTES_MAX));
        let (max, version) = (u64::MAX, (1 << 53) - 1);
        let value = Value::new(CausalLength::new(version).unwrap(), Time::new(u32::MAX));
        let event = |data| Event { data, cursor: Some(Cursor { log: u32::MAX, offset: max }) };
        let changes = vec![event(change(&id, &kind, &id, value)); ROUND_CHANGES_MAX];
        let longest_count = count(&id, &kind[..SHORT_KIND_BYTES_MAX], max, Some(version), max);
        let events = [changes, vec![event(longest_count); ROUND_POSTS_MAX]].concat();
        let round = Round { events, end: None, has_more: false, is_leaving: false };
        assert!(encode_answer(&round).len() < FORWARDED_ANSWER_BYTES_MAX);
        let text = to_text(&round, Position::Now).text;
        assert!(text.len() + 2 * FORWARDED_MESSAGE_BYTES < FRAME_BYTES_MAX, "{}", text.len());
    }
}
