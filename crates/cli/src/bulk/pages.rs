//! Reads the pages of a continuous backup, and the members of the cluster that gives those pages.

use std::time::Duration;

use jiff::fmt::rfc2822;
use likewise_api::cluster::ClusterAnswer;
use likewise_api::headers::{MORE, NEXT, REPLAYING, UNAVAILABLE};
use likewise_api::wording::sanitized;
use likewise_archive::reading::for_each_part;
use likewise_archive::source::{Members, Page, PageEnd};
use likewise_backup::format::Header;
use likewise_backup::reader::{Content, Reader};

use crate::client::downloads::{Fetched, stale_warning};
use crate::client::{Client, header_text};
use crate::error::ClientError;

/// The longest cursor in bytes. A response with a longer one is not that of a node.
const CURSOR_BYTES_MAX: usize = 64 << 10;

/// Fails if a header is missing, because the page could then pass for the last one.
pub(crate) fn parse(fetched: Fetched) -> Result<Page, ClientError> {
    let header = |name| header_text(&fetched.headers, name);
    let flag = |name| header(name).and_then(|value| value.parse().ok());
    let cursor = header(NEXT).filter(|cursor| cursor.len() <= CURSOR_BYTES_MAX);
    let (Some(cursor), Some(has_more), Some(is_replaying)) = (cursor, flag(MORE), flag(REPLAYING))
    else {
        let answer = "a backup without the headers of the change feed".to_owned();
        return Err(ClientError::Answer { url: fetched.url, answer });
    };
    let end = PageEnd {
        cursor: cursor.to_owned(),
        has_more,
        is_replaying,
        unavailable: sanitized(header(UNAVAILABLE).unwrap_or_default()),
        stale: fetched.is_stale().then(|| stale_warning(&fetched.url)),
    };
    let mut page = Page { url: fetched.url, header: Header::default(), blocks: Vec::new(), end };
    let name = format!("from {}", page.url);
    for_each_part::<ClientError>(Reader::default(), &name, &fetched.body[..], |part| {
        match part.content {
            Content::Header(header) => page.header = header,
            Content::Block(block) => page.blocks.push(block),
            Content::Footer(_) => {}
        }
        Ok(())
    })?;
    Ok(page)
}

pub(crate) fn members(nodes: &Client) -> Result<Members, ClientError> {
    let fetched = nodes.fetch("/v1/cluster", Duration::ZERO)?;
    let answer = serde_json::from_slice::<ClusterAnswer<'_>>(&fetched.body);
    let members = answer.map(|answer| answer.members).unwrap_or_default();
    let ids = members.iter().filter_map(|member| u64::from_str_radix(&member.id, 16).ok());
    let ids = Vec::from_iter(ids);
    if ids.is_empty() {
        let answer = String::from_utf8_lossy(&fetched.body).into_owned();
        return Err(ClientError::Answer { url: fetched.url, answer });
    }
    let names = members.into_iter().filter_map(|member| member.name).collect();
    let date = header_text(&fetched.headers, "date").and_then(|date| rfc2822::parse(date).ok());
    Ok(Members {
        url: fetched.url,
        clock: date.map(|date| date.timestamp()),
        ids,
        names,
        cluster: None,
    })
}
