//! The minimal HTTP/1.1 that a load generator needs: answers are delimited by their Content-Length.

use super::Talk;

/// The longest body of an answer, in bytes. Nodes send shorter ones; a longer one ends the measurement.
const BODY_BYTES_MAX: usize = 16 << 20;

/// The longest excerpt of a failed answer in an error, in bytes.
const EXCERPT_BYTES_MAX: usize = 300;

/// An HTTP connection that takes its requests from a function.
pub struct Http<F> {
    ask: F,
    is_closing: bool,
}

impl<F: FnMut(&mut Vec<u8>) -> bool + Send + 'static> Http<F> {
    /// `ask` appends the next request with [`request`], or returns `false` to end the connection.
    pub const fn new(ask: F) -> Self {
        Self { ask, is_closing: false }
    }
}

impl<F: FnMut(&mut Vec<u8>) -> bool + Send + 'static> Talk for Http<F> {
    fn ask(&mut self, request: &mut Vec<u8>) -> bool {
        (self.ask)(request)
    }

    fn answer(&mut self, received: &[u8]) -> Result<Option<usize>, String> {
        let Some((head, body)) = head_and_body(received) else { return Ok(None) };
        self.is_closing = says_close(&received[..head]);
        if body > BODY_BYTES_MAX {
            return Err(format!("the answer has {body} bytes, more than a node sends"));
        }
        let bytes = head + body;
        if received.len() < bytes {
            return Ok(None);
        }
        if received.get(9) == Some(&b'2') {
            return Ok(Some(bytes));
        }
        let excerpt = &received[..bytes.min(EXCERPT_BYTES_MAX)];
        Err(format!("the node answered {}", String::from_utf8_lossy(excerpt)))
    }

    fn is_closing(&self) -> bool {
        self.is_closing
    }
}

/// Appends a request. The JSON body may be empty.
pub fn request(to: &mut Vec<u8>, method: &str, path: &str, body: &[u8]) {
    request_with("", to, method, path, body);
}

/// Like [`request`], with additional header lines, each with its line break.
pub fn request_with(lines: &str, to: &mut Vec<u8>, method: &str, path: &str, body: &[u8]) {
    let head = format!(
        "{method} {path} HTTP/1.1\r\nhost: localhost\r\n{lines}content-type: application/json\r\ncontent-length: {}\r\n\r\n",
        body.len()
    );
    to.extend_from_slice(head.as_bytes());
    to.extend_from_slice(body);
}

/// Whether the head of an answer announces the end of the connection.
fn says_close(head: &[u8]) -> bool {
    head.split(|&byte| byte == b'\n').any(|line| line.eq_ignore_ascii_case(b"connection: close\r"))
}

/// The lengths of head and body, once the head is complete.
fn head_and_body(received: &[u8]) -> Option<(usize, usize)> {
    let mut head = 0;
    let mut body = 0;
    for line in received.split_inclusive(|&byte| byte == b'\n') {
        head += line.len();
        if line == b"\r\n" {
            return Some((head, body));
        }
        let Some((name, value)) = line.split_at_checked(16) else { continue };
        if name[..15].eq_ignore_ascii_case(b"content-length:") {
            let digits = name[15..].iter().chain(value).filter(|byte| byte.is_ascii_digit());
            body = digits.fold(0usize, |number, digit| {
                number.saturating_mul(10).saturating_add(usize::from(digit - b'0'))
            });
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(text: &str) -> Result<Option<usize>, String> {
        Http::new(|_: &mut Vec<u8>| true).answer(text.as_bytes())
    }

    #[test]
    fn an_answer_ends_after_its_content_length() {
        let whole = "HTTP/1.1 200 OK\r\nContent-Length: 12\r\nx: y\r\n\r\n0123456789ab";
        assert_eq!(answer(whole), Ok(Some(whole.len())));
        assert_eq!(answer(&format!("{whole}HTTP/1.1 ")), Ok(Some(whole.len())));
        for cut in 0..whole.len() {
            assert_eq!(answer(&whole[..cut]), Ok(None), "{cut} bytes");
        }
        assert_eq!(answer("HTTP/1.1 204 No Content\r\n\r\n"), Ok(Some(27)));
    }

    #[test]
    fn an_answer_can_be_the_last_one_of_its_connection() {
        let mut http = Http::new(|_: &mut Vec<u8>| true);
        for (header, is_closing) in [("Connection: close", true), ("connection: keep-alive", false)]
        {
            http.answer(format!("HTTP/1.1 200 OK\r\n{header}\r\n\r\n").as_bytes()).unwrap();
            assert_eq!(http.is_closing(), is_closing);
        }
    }

    #[test]
    fn an_answer_over_the_limit_is_an_error() {
        for length in ["16777217", "18446744073709551615", "99999999999999999999999"] {
            let error = answer(&format!("HTTP/1.1 200 OK\r\ncontent-length: {length}\r\n\r\n"));
            assert!(error.unwrap_err().contains("more than a node sends"));
        }
    }

    #[test]
    fn an_error_shows_the_failed_answer() {
        let error = answer("HTTP/1.1 503 x\r\ncontent-length:4\r\n\r\nbusy").unwrap_err();
        assert!(error.ends_with("busy"), "{error}");
    }
}
