//! The HTTP API of a cluster as the source of a follower.

use std::time::Duration;

use likewise_access::tokens::TokenHash;
use likewise_archive::error::{ArchiveError, SourceFailure};
use likewise_archive::parallel;
use likewise_archive::series::Series;
use likewise_archive::source::{Members, Page, Source};
use likewise_args::backup::BackupArgs;
use ureq::http::StatusCode;

use super::comparison::{Comparison, SAMPLED_BLOCKS_MAX, spread};
use crate::bulk::pages;
use crate::client::{Client, encoded};
use crate::error::ClientError;

/// The entries that a request asks for, which is the most that a node allows.
const PAGE_ENTRIES: usize = 10_000;

pub(super) struct HttpSource {
    client: Client,
    patience: Duration,
}

impl HttpSource {
    pub(super) fn boxed(args: &BackupArgs) -> Result<Box<dyn Source>, ClientError> {
        let client = Client::of(&args.node)?;
        Ok(Box::new(Self { client, patience: args.settings.patience }))
    }
}

impl Source for HttpSource {
    fn members(&self) -> Result<Members, ArchiveError> {
        pages::members(&self.client).map_err(failed)
    }

    fn token(&self) -> Option<TokenHash> {
        self.client.token_hash()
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

    fn compare(&self, series: &Series<'_>, is_thorough: bool) -> Result<(), ArchiveError> {
        let compared = Comparison::run(&self.client, is_thorough, |comparison| {
            // The latest changes are the likeliest to be lost.
            let mut pieces =
                Vec::from_iter(series.pieces.iter().rev().filter(|piece| piece.entries > 0));
            if !comparison.is_exact {
                pieces = spread(pieces, SAMPLED_BLOCKS_MAX);
            }
            for bytes in parallel::map(&pieces, &|piece| series.read(piece)) {
                match bytes {
                    // A damaged series needs its successor all the more.
                    Err(ArchiveError::Broken { .. }) => {}
                    bytes => comparison.add(&series.to_string(), &bytes?[..])?,
                }
                if comparison.lacking > 0 {
                    break;
                }
            }
            Ok(())
        });
        match compared.map_err(failed)? {
            (0, _) => Ok(()),
            (lacking, compared) => {
                Err(ArchiveError::Lacking { series: series.to_string(), lacking, compared })
            }
        }
    }
}

fn failed(error: ClientError) -> ArchiveError {
    let failure = match error {
        ClientError::Refused { status: StatusCode::BAD_REQUEST, .. } => SourceFailure::Invalid,
        ClientError::Refused { .. } if !error.is_transient() => SourceFailure::Lasting,
        _ => SourceFailure::Passing,
    };
    ArchiveError::Source(error.to_string(), failure)
}
