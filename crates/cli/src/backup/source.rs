//! The HTTP API of a cluster as the source of a follower.

use std::time::Duration;

use likewise_api::query::QueryAnswer;
use likewise_archive::error::{ArchiveError, SourceFailure};
use likewise_archive::source::{Members, Page, Source};
use likewise_args::NodeArgs;
use likewise_args::backup::BackupArgs;
use likewise_state::id::Like;
use serde_json::json;
use ureq::http::StatusCode;

use crate::bulk::pages;
use crate::client::{Client, encoded};
use crate::error::ClientError;

/// The entries that a request asks for, which is the most that a node allows.
const PAGE_ENTRIES: usize = 10_000;

pub(super) struct HttpSource {
    client: Client,
    node: NodeArgs,
    patience: Duration,
}

impl HttpSource {
    pub(super) fn boxed(args: &BackupArgs) -> Result<Box<dyn Source>, ClientError> {
        let client = Client::of(&args.node)?;
        Ok(Box::new(Self { client, node: args.node.clone(), patience: args.settings.patience }))
    }
}

impl Source for HttpSource {
    fn members(&self) -> Result<Members, ArchiveError> {
        pages::members(&self.client).map_err(failed)
    }

    fn page(&self, cursor: &str, is_storing: bool) -> Result<Page, ArchiveError> {
        let after = encoded(cursor);
        let patience = self.patience.as_millis();
        let path = format!("/v1/backup?after={after}&limit={PAGE_ENTRIES}&patience={patience}ms");
        let fetched = if is_storing {
            self.client.fetch(&path, Duration::ZERO)
        } else {
            self.client.fetch_temporary(&path)
        };
        fetched.and_then(pages::parse).map_err(failed)
    }

    fn confirm(&self) {
        let _ = self.client.confirm_backup();
    }

    fn versions(&self, likes: &[Like<'_>]) -> Result<Vec<Option<u64>>, ArchiveError> {
        // A node that is not ready would answer without its likes.
        let url = self.client.fetch("/readyz/reads", Duration::ZERO).map_err(failed)?.url;
        let ready = Client::of(&NodeArgs { url, ..self.node.clone() }).map_err(failed)?;
        likes.iter().map(|&like| version(&ready, like).map_err(failed)).collect()
    }
}

/// The version of a like in the cluster. `None` if the node answers for another spelling of the kind, which `--kinds` lists.
fn version(client: &Client, like: Like<'_>) -> Result<Option<u64>, ClientError> {
    let Like { post, kind, user } = like;
    // The user may be erased, so the id must not be in a path, which access logs have.
    let query = json!({ "posts": [post.as_str()], "kind": kind.as_str(), "user": user.as_str() });
    let path = "/v1/query?consistency=local";
    let answer = client.post(path, "application/json", query.to_string().as_bytes())?;
    let QueryAnswer { kind: answered, posts } = answer.read()?;
    let version = posts.first().and_then(|post| post.version).unwrap_or_default();
    Ok(answered.is_none_or(|answered| answered == kind.as_str()).then_some(version))
}

fn failed(error: ClientError) -> ArchiveError {
    let failure = match error {
        ClientError::Refused { status: StatusCode::BAD_REQUEST, .. } => SourceFailure::Invalid,
        ClientError::Refused { .. } if !error.is_transient() => SourceFailure::Lasting,
        _ => SourceFailure::Passing,
    };
    ArchiveError::Source(error.to_string(), failure)
}
