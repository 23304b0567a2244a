//! Answers that carry many likes: backups, exports and pages of the change feed. They come from a current node if the
//! client has one.

use std::io::{self, BufRead, BufReader, Read};
use std::time::Duration;

use likewise_api::export::{END_MARK, WITH_END_MARK};
use likewise_api::headers::{STALE, TEMPORARY};
use ureq::http::{HeaderMap, Response};
use ureq::{Body, BodyReader};

use super::marks::may_be_old;
use super::{
    ANSWER_TIMEOUT, Client, NO_MAJORITY, accepted, encoded, read_of_all_shards, unreachable,
};
use crate::error::ClientError;
use crate::output::note;

/// How long a further node may take to start a long answer. The answer of the first node waits meanwhile.
const OTHER_NODE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a node may take for a whole page, beyond the time that the request lets it wait. Then the next node is asked.
const PAGE_TIMEOUT: Duration = Duration::from_secs(15);

/// The largest page in bytes. A page of 10,000 changes with the longest ids, all of them escaped, has half as many.
const PAGE_BYTES_MAX: u64 = 128 << 20;

/// The buffer for an export, in bytes.
const BUFFER_BYTES: usize = 256 << 10;

/// The entries of a temporary page. For larger ones, a node takes fresh memory from the kernel each time.
const PAGE_ENTRIES: u32 = 2_500;

/// The name and the value of a request header.
type Header = (&'static str, &'static str);

const ANY_MEDIA_TYPE: Header = ("accept", "*/*");
const NOT_KEPT: Header = (TEMPORARY, "true");
const STORED: Header = (TEMPORARY, "false");

/// An empty page of a continuous backup that has caught up. Every node that answers `likewise check` counts this page as
/// a backup, unless the request has [`NOT_KEPT`]. With [`STORED`], a read-only node answers too.
const EMPTY_PAGE: &str = "/v1/backup?after=now";

/// A download is not repeated after this problem.
const NOT_READY: &str = "/problems/not-ready";

/// A successful response.
pub struct Fetched {
    /// The URL of the node that has answered.
    pub url: String,
    /// The headers.
    pub headers: HeaderMap,
    /// The body.
    pub body: Vec<u8>,
}

impl Fetched {
    /// Whether the node has said that its answer may be old.
    pub(crate) fn is_stale(&self) -> bool {
        self.headers.contains_key(STALE)
    }
}

impl Client {
    /// GET for a command that runs for a long time, and has its own retries. `wait` is how long the request lets the node
    /// wait.
    ///
    /// # Errors
    /// If no node can be reached, or all refuse the request.
    pub fn fetch(&self, path: &str, wait: Duration) -> Result<Fetched, ClientError> {
        self.fetch_with(path, wait, ANY_MEDIA_TYPE)
    }

    /// Like [`Self::fetch`], for a page of a backup that `likewise check` must not count.
    pub(crate) fn fetch_temporary(&self, path: &str) -> Result<Fetched, ClientError> {
        self.fetch_with(path, Duration::ZERO, NOT_KEPT)
    }

    fn fetch_with(
        &self,
        path: &str,
        wait: Duration,
        header: Header,
    ) -> Result<Fetched, ClientError> {
        let ask = |url: &str| self.fetch_from(url, path, wait, header);
        Ok(self.prefer_current(self.ask_in_turn(ask)?, |fetched| &fetched.headers, ask))
    }

    /// A page of a continuous backup that the command will not keep.
    pub(crate) fn temporary_page(&self, cursor: &str) -> Result<Fetched, ClientError> {
        let path = format!("/v1/backup?after={}&limit={PAGE_ENTRIES}", encoded(cursor));
        self.ask_patiently(NO_MAJORITY, |url| self.fetch_from(url, &path, Duration::ZERO, NOT_KEPT))
    }

    fn fetch_from(
        &self,
        url: &str,
        path: &str,
        wait: Duration,
        (name, value): Header,
    ) -> Result<Fetched, ClientError> {
        let request = self.reading(url, path).header(name, value).config();
        let sent = request.timeout_global(Some(wait + PAGE_TIMEOUT)).build().call();
        let (head, body) = accepted(url, sent)?.into_parts();
        let body = body.into_with_config().limit(PAGE_BYTES_MAX).read_to_vec();
        let body = body.map_err(unreachable(url))?;
        Ok(Fetched { url: url.to_owned(), headers: head.headers, body })
    }

    /// Tells a node that a backup is stored, so that `likewise check` counts the backup.
    pub(crate) fn confirm_backup(&self) -> Result<(), ClientError> {
        let ask = |url: &str| self.fetch_from(url, EMPTY_PAGE, Duration::ZERO, STORED);
        self.ask_patiently(NOT_READY, ask)?;
        Ok(())
    }

    /// Begins to download a backup. Its footer shows whether the backup is complete. `likewise check` does not count the
    /// download, unless the command stores the backup and [confirms](Self::confirm_backup) that.
    pub(crate) fn temporary_backup(&self) -> Result<BodyReader<'static>, ClientError> {
        Ok(self.download("/v1/backup", NOT_KEPT)?.into_body().into_reader())
    }

    /// Begins to download an export. Reading fails if the export is cut off.
    ///
    /// # Errors
    /// If no node can be reached, or all refuse the request.
    pub fn export(&self) -> Result<impl Read + use<>, ClientError> {
        let response = self.download("/v1/export", ("accept", WITH_END_MARK))?;
        Ok(Export::new(response.into_body().into_reader()))
    }

    /// Why the node may have missed a deletion or a like, if the node knows that it is not current.
    ///
    /// This is for a mere warning, so the request is not repeated, and its failure is ignored.
    pub(crate) fn why_stale(&self) -> Option<String> {
        let fetched = self.fetch(&read_of_all_shards(), Duration::ZERO).ok()?;
        fetched.is_stale().then(|| may_be_old(&fetched.url))
    }

    /// GET of a long answer, which is read as it arrives. It does not wait for a node that is not ready: such a node may give
    /// up on its peers, and would then answer without their likes.
    fn download(&self, path: &str, (name, value): Header) -> Result<Response<Body>, ClientError> {
        let ask = |url: &str, timeout| {
            let request = self.reading(url, path).header(name, value).config();
            accepted(url, request.timeout_recv_response(Some(timeout)).build().call())
        };
        let first = self.ask_patiently(NOT_READY, |url| ask(url, ANSWER_TIMEOUT))?;
        let response =
            self.prefer_current(first, Response::headers, |url| ask(url, OTHER_NODE_TIMEOUT));
        if response.headers().contains_key(STALE) {
            note(&stale_warning(self.url()));
        }
        Ok(response)
    }
}

/// The warning of a command that goes on with the answers of a node although they may be old.
pub(crate) fn stale_warning(url: &str) -> String {
    format!("warning: recent likes may be missing, because {}", may_be_old(url))
}

/// The lines of an export without the [end mark](likewise_api::export). It passes on only whole lines.
struct Export<R> {
    response: BufReader<R>,
    /// Whether the mark has not arrived yet.
    awaits_mark: bool,
    /// The line that is being passed on.
    line: io::Cursor<Vec<u8>>,
}

impl<R: Read> Export<R> {
    fn new(response: R) -> Self {
        let response = BufReader::with_capacity(BUFFER_BYTES, response);
        Self { response, awaits_mark: true, line: io::Cursor::default() }
    }

    /// Reads the next line of a like. The line is empty at the end of a complete export.
    fn read_line(&mut self) -> io::Result<()> {
        self.line.set_position(0);
        let line = self.line.get_mut();
        line.clear();
        self.response.by_ref().take(BUFFER_BYTES as u64).read_until(b'\n', line)?;
        if line == END_MARK.as_bytes() {
            self.awaits_mark = false;
            line.clear();
        }
        let is_cut_off = if line.is_empty() { self.awaits_mark } else { !line.ends_with(b"\n") };
        if is_cut_off {
            let cause = "the export was cut off, or a proxy has removed the header Accept";
            return Err(io::Error::new(io::ErrorKind::UnexpectedEof, cause));
        }
        Ok(())
    }
}

impl<R: Read> Read for Export<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut filled = self.line.read(buffer)?;
        // Lines that have arrived are passed on together, and without waiting for further ones.
        while filled < buffer.len() && (filled == 0 || self.response.buffer().contains(&b'\n')) {
            self.read_line()?;
            match self.line.read(&mut buffer[filled..])? {
                0 => break,
                bytes => filled += bytes,
            }
        }
        Ok(filled)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LINES: &str = "{\"post\":\"a\"}\n{\"post\":\"b\"}\n";

    fn read(response: &str) -> Option<String> {
        io::read_to_string(Export::new(response.as_bytes())).ok()
    }

    #[test]
    fn an_export_is_complete_only_with_its_mark() {
        let whole = format!("{LINES}{END_MARK}");
        assert_eq!(read(&whole).as_deref(), Some(LINES));
        assert_eq!(read(END_MARK).as_deref(), Some(""));
        for cut in 0..whole.len() {
            assert_eq!(read(&whole[..cut]), None, "{cut} bytes");
        }
    }
}
