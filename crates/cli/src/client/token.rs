//! The client token of the command line. It comes from a file or a variable, never from an argument, because other
//! users of the machine can see those.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use likewise_access::is_token;
use likewise_access::text::as_utf8;
use likewise_access::tokens::{self, TokenHash};
use ureq::http::{HeaderValue, Request, Response, header};
use ureq::middleware::{Middleware, MiddlewareNext};
use ureq::{Body, SendBody};

use crate::error::ClientError;

/// The variable with the token, for use without a file.
const VARIABLE: &str = "LIKEWISE_TOKEN";

/// The largest token file, in bytes. A longer token would not fit into a header.
const FILE_BYTES_MAX: u64 = 8 << 10;

/// What precedes the token in the header.
const SCHEME: &str = "Bearer ";

/// The value of the `Authorization` header. It has no `Debug`, so that nothing can print it.
#[derive(Clone)]
pub(crate) struct Token(HeaderValue);

impl Token {
    /// The token from `file`, or else from the variable; `None` if neither is given.
    ///
    /// # Errors
    /// If the file can't be read, or the token is invalid. The messages never contain the text that was found.
    pub(crate) fn find(file: Option<&Path>) -> Result<Option<Self>, ClientError> {
        let invalid = |rest: String| ClientError::Usage(format!("invalid token in {rest}"));
        if let Some(file) = file {
            let mut text = Vec::new();
            let read = File::open(file)
                .and_then(|opened| opened.take(FILE_BYTES_MAX + 1).read_to_end(&mut text));
            let file = file.display();
            let bytes = read.map_err(|source| {
                ClientError::Usage(format!(
                    "can't read the token file {file}: {source}; check --token-file or LIKEWISE_TOKEN_FILE"
                ))
            })?;
            let text = String::from_utf8(as_utf8(text)).unwrap_or_default();
            let token = Self::of_text(&text).filter(|_| bytes as u64 <= FILE_BYTES_MAX);
            let remedy = "the file must contain a token from `likewise token` and nothing else";
            return token.map(Some).ok_or_else(|| invalid(format!("{file}: {remedy}")));
        }
        let Some(text) = std::env::var_os(VARIABLE) else { return Ok(None) };
        let remedy = "set it to a token from `likewise token`, or unset it";
        let token = text.to_str().and_then(Self::of_text);
        token.map(Some).ok_or_else(|| invalid(format!("{VARIABLE}; {remedy}")))
    }

    fn of_text(text: &str) -> Option<Self> {
        // Some editors write a byte order mark.
        let text = text.trim_start_matches('\u{feff}');
        let token = Some(text.trim()).filter(|token| is_token(token))?;
        let mut value = HeaderValue::try_from(format!("{SCHEME}{token}")).ok()?;
        value.set_sensitive(true);
        Some(Self(value))
    }

    /// The hash by which a node knows the token.
    pub(crate) fn hash(&self) -> TokenHash {
        tokens::hash(&self.0.as_bytes()[SCHEME.len()..])
    }

    /// The header as a line of a request.
    pub(crate) fn header_line(&self) -> String {
        let value = self.0.to_str().expect("tokens are printable ASCII");
        format!("{}: {value}\r\n", header::AUTHORIZATION)
    }
}

/// Adds the token to each request, but not to redirected ones.
impl Middleware for Token {
    fn handle(
        &self,
        mut request: Request<SendBody<'_>>,
        next: MiddlewareNext<'_>,
    ) -> Result<Response<Body>, ureq::Error> {
        request.headers_mut().insert(header::AUTHORIZATION, self.0.clone());
        next.handle(request)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_file(bytes: &[u8]) -> Result<String, String> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), bytes).unwrap();
        let token = Token::find(Some(file.path())).map_err(|error| error.to_string())?;
        Ok(token.expect("there is a file").header_line())
    }

    #[test]
    fn a_token_file_may_have_white_space_around_the_token() {
        for text in ["a.b-c", "a.b-c\n", "\r\n a.b-c \r\n"] {
            assert_eq!(of_file(text.as_bytes()).unwrap(), "authorization: Bearer a.b-c\r\n");
        }
    }

    #[test]
    fn errors_about_invalid_tokens_do_not_show_them() {
        let long = vec![b'a'; FILE_BYTES_MAX as usize];
        assert!(of_file(&long).is_ok());
        assert!(of_file(&[&long[..], b"a"].concat()).is_err());
        for bytes in
            [&b""[..], b"\n", b"secret secret", b"secret\nsecret", b"secret\r\nx: y", b"\xff"]
        {
            let error = of_file(bytes).unwrap_err();
            assert!(error.contains("token") && !error.contains("secret"), "{error}");
        }
        let error = Token::find(Some(Path::new("/not/there"))).err().unwrap().to_string();
        assert!(error.contains("/not/there") && error.contains("--token-file"), "{error}");
    }
}
