//! Sends an unlike for each line of the saved file, and then keeps only the lines of the likes that this has removed.
//!
//! A user may take a like back while the command runs. The file must not bring that like back.

use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::Path;

use likewise_api::wording::{counted, sanitized};
use likewise_archive::file::PendingFile;
use likewise_import::like::Line;

use crate::bulk::writer::is_full;
use crate::client::Client;
use crate::error::ClientError;

/// What has become of the saved likes.
#[derive(Default)]
struct Progress {
    removed: u64,
    /// The likes that a request without an answer may have removed. The file keeps their lines.
    unknown: u64,
}

/// The lines of one request.
#[derive(Default)]
struct Request {
    unlikes: Vec<u8>,
    /// For each unlike, the line that brings its like back.
    saved: Vec<String>,
}

/// Removes the likes in the file `name`, which is open as `saved`. Returns the text that says how many were removed.
///
/// If the process is killed, the file still has all its lines.
pub(super) fn run(client: &Client, name: &str, saved: File) -> Result<String, ClientError> {
    let mut kept = PendingFile::begin(Path::new(name), true)?;
    let mut progress = Progress::default();
    let mut lines = BufReader::new(saved).lines();
    let mut failure = None;
    while failure.is_none() {
        let request = Request::read(name, &mut lines)?;
        if request.saved.is_empty() {
            break;
        }
        let (kept_lines, sent) = request.send(client, &mut progress);
        kept.write(kept_lines.as_bytes())?;
        failure = sent.err();
    }
    kept.publish()?;
    let text = progress.text(name);
    match failure {
        Some(cause) => Err(cause.after(text)),
        None => Ok(text),
    }
}

impl Request {
    /// Takes as many lines as fit into a request.
    fn read(
        name: &str,
        lines: &mut impl Iterator<Item = std::io::Result<String>>,
    ) -> Result<Self, ClientError> {
        let unread = || ClientError::file(format!("read {name}"));
        let mut request = Self::default();
        for text in lines {
            let text = text.map_err(unread())?;
            let like: Line<'_> =
                serde_json::from_str(&text).map_err(|error| unread()(error.into()))?;
            let seen = Some(like.version().saturating_sub(2));
            Line { liked: false, seen, at: None, replace: None, ..like }
                .write(&mut request.unlikes);
            request.saved.push(text + "\n");
            if is_full(&request.unlikes) {
                break;
            }
        }
        Ok(request)
    }

    /// Sends the unlikes. Returns the lines to keep, also after a failure.
    fn send(self, client: &Client, progress: &mut Progress) -> (String, Result<(), ClientError>) {
        let Self { unlikes, mut saved } = self;
        let lines = saved.len() as u64;
        let (answer, attempts) = client.write_lines_counted("/v1/likes?list=unchanged", &unlikes);
        let answer = match answer {
            Ok(answer) => answer,
            // With such a status, a node refuses a request before its first line.
            Err(cause @ ClientError::Refused { status, .. })
                if attempts == 1 && matches!(status.as_u16(), 400 | 401 | 403) =>
            {
                return (String::new(), Err(cause));
            }
            Err(cause) => {
                progress.unknown += lines;
                return (saved.concat(), Err(cause));
            }
        };
        // After a retry, an earlier attempt may have removed the likes that the last one has found unchanged.
        let unchanged = answer.unchanged.iter().flatten().filter(|_| attempts == 1);
        for index in unchanged.filter_map(|&line| usize::try_from(line).ok()?.checked_sub(1)) {
            if let Some(line) = saved.get_mut(index) {
                line.clear();
            }
        }
        let kept = saved.iter().filter(|line| !line.is_empty()).count() as u64;
        progress.removed += answer.changed.min(kept);
        progress.unknown += kept.saturating_sub(answer.changed);
        let rejection = answer.errors.first().map(|error| {
            let rejected = counted(answer.rejected, "unlike");
            let cause = sanitized(&error.detail);
            ClientError::Refusal(format!("the node has rejected {rejected}: {cause}"))
        });
        (saved.concat(), rejection.map_or(Ok(()), Err))
    }
}

impl Progress {
    fn text(&self, name: &str) -> String {
        let removed = counted(self.removed, "like");
        if self.unknown == 0 {
            return format!("removed {removed}");
        }
        let unknown = counted(self.unknown, "further like");
        format!(
            "removed at least {removed}; {name} also keeps {unknown} that a request without an answer may have removed"
        )
    }
}
