//! Path segments and query parameters.
//!
//! Both are parsed directly from the URI. There are few routes, all fixed, so this needs no
//! allocation for ids without a percent sign.

use std::borrow::Cow;

use axum::http::Uri;
use likewise_state::id::Kind;
use likewise_state::length::CausalLength;
use percent_encoding::percent_decode_str;

use crate::http::limits::PAGE_MAX;
use crate::http::response::error::{ApiError, excerpt};
use crate::timestamp::{At, now};

/// Returns segment `index` of the path, counted from 0, percent-decoded.
pub(crate) fn segment<'a>(
    uri: &'a Uri,
    index: usize,
    field: &'static str,
) -> Result<Cow<'a, str>, ApiError> {
    // The path starts with a slash, so the first part is empty.
    let raw = uri.path().split('/').nth(index + 1).unwrap_or_default();
    // Fast path: most ids need no decoding.
    if !raw.contains('%') {
        return Ok(Cow::Borrowed(raw));
    }
    percent_decode_str(raw)
        .decode_utf8()
        .map_err(|_| ApiError::IdEncoding { field, value: raw.to_owned() })
}

/// The query parameters of a request; the route accepts `N` of them.
#[derive(Debug)]
pub(crate) struct Parameters<'a, const N: usize> {
    names: &'static [&'static str; N],
    values: [Option<Cow<'a, str>>; N],
}

impl<'a, const N: usize> Parameters<'a, N> {
    /// Parses the query string. Unknown and repeated parameters are errors: a typo in `seen` must
    /// not silently turn a safe retry into a second change.
    pub(crate) fn parse(uri: &'a Uri, names: &'static [&'static str; N]) -> Result<Self, ApiError> {
        let (parameters, _) = Self::parse_with_list(uri, names, None)?;
        Ok(parameters)
    }

    /// Like [`Self::parse`], but the parameter `list` may be repeated. Its values are returned separately.
    pub(crate) fn parse_with_list(
        uri: &'a Uri,
        names: &'static [&'static str; N],
        list: Option<&'static str>,
    ) -> Result<(Self, Vec<Cow<'a, str>>), ApiError> {
        let mut listed = Vec::new();
        let mut values = [const { None }; N];
        let query = uri.query().unwrap_or_default();
        for pair in query.split('&').filter(|pair| !pair.is_empty()) {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            let name = decode(name).unwrap_or(Cow::Borrowed(name));
            let Some(index) = names.iter().position(|&known| known == name) else {
                return Err(ApiError::UnknownParameter { name: excerpt(&name), known: names });
            };
            let Some(decoded) = decode(value) else {
                let problem = format!(
                    "is not valid UTF-8: {value:?}; encode the value as UTF-8, then percent-encode it"
                );
                return Err(ApiError::Parameter { name: names[index], problem });
            };
            if list == Some(names[index]) {
                listed.push(decoded);
            } else if values[index].replace(decoded).is_some() {
                let problem =
                    format!("is given twice, the second time as {value:?}; remove one of them");
                return Err(ApiError::Parameter { name: names[index], problem });
            }
        }
        Ok((Self { names, values }, listed))
    }

    /// The value of `name`.
    pub(crate) fn text(&self, name: &'static str) -> Option<&str> {
        let index = self.names.iter().position(|&known| known == name);
        self.values[index.expect("handlers only read parameters that they accept")].as_deref()
    }

    /// The kind of like.
    pub(crate) fn kind(&self) -> Result<Kind<'_>, ApiError> {
        match self.text("kind") {
            None => Ok(Kind::LIKE),
            Some(text) => Ok(Kind::new(text)?),
        }
    }

    /// The last version that the client has seen.
    pub(crate) fn seen(&self) -> Result<Option<CausalLength>, ApiError> {
        let Some(text) = self.text("seen") else { return Ok(None) };
        match digits(text).and_then(CausalLength::new) {
            Some(seen) => Ok(Some(seen)),
            None => Err(ApiError::Parameter {
                name: "seen",
                problem: format!(
                    "is {text:?}; use the version from an earlier response, an integer from 0 to {}",
                    CausalLength::MAX
                ),
            }),
        }
    }

    /// Since when to count, in seconds since 1970: a time, or how long ago.
    pub(crate) fn since(&self) -> Result<Option<u32>, ApiError> {
        let Some(text) = self.text("since") else { return Ok(None) };
        let ago =
            humantime::parse_duration(text).ok().and_then(|ago| u32::try_from(ago.as_secs()).ok());
        if let Some(ago) = ago {
            return Ok(Some(now().saturating_sub(ago)));
        }
        At::parse(text).map(|At(time)| Some(time.seconds())).map_err(|_| ApiError::Parameter {
            name: "since",
            problem: format!(
                "is {text:?}; use how long ago, such as 24h or 30d, or a time such as 2026-03-01T08:15:00Z"
            ),
        })
    }

    /// The length of a step of a history, in seconds.
    pub(crate) fn step(&self) -> Result<u32, ApiError> {
        let text = self.text("step").unwrap_or("1d");
        let step = humantime::parse_duration(text).ok().filter(|step| step.subsec_nanos() == 0);
        let step =
            step.and_then(|step| u32::try_from(step.as_secs()).ok()).filter(|&step| step > 0);
        step.ok_or_else(|| ApiError::Parameter {
            name: "step",
            problem: format!(
                "is {text:?}; use a whole number of seconds or more, such as 1h or 1d"
            ),
        })
    }

    /// Whether to list the newest likes first. Voters agree on who likes a post, and not on the times.
    pub(crate) fn newest(&self, asks_voters: bool) -> Result<bool, ApiError> {
        let problem = match self.text("order") {
            None => return Ok(false),
            Some("newest") if !asks_voters => return Ok(true),
            Some("newest") => {
                "is not offered with consistency linearizable; add consistency=local".to_owned()
            }
            Some(text) => format!("is {text:?}; use newest, or omit it to sort by id"),
        };
        Err(ApiError::Parameter { name: "order", problem })
    }

    /// The page size.
    pub(crate) fn limit(&self, default: usize) -> Result<usize, ApiError> {
        let Some(text) = self.text("limit") else { return Ok(default) };
        match digits(text) {
            Some(limit @ 1..=1_000) => Ok(limit as usize),
            _ => Err(ApiError::Parameter {
                name: "limit",
                problem: format!("is {text:?}; use an integer from 1 to {PAGE_MAX}"),
            }),
        }
    }
}

const _: () = assert!(PAGE_MAX == 1_000, "Parameters::limit has this range too");

/// Parses plain digits: a sign or a space is more likely a mistake than intended.
fn digits(text: &str) -> Option<u64> {
    if text.bytes().all(|byte| byte.is_ascii_digit()) { text.parse().ok() } else { None }
}

/// Decodes a name or value of the query string, in which a plus sign is a space.
fn decode(raw: &str) -> Option<Cow<'_, str>> {
    if raw.contains('+') {
        let spaced = raw.replace('+', " ");
        return Some(percent_decode_str(&spaced).decode_utf8().ok()?.into_owned().into());
    }
    percent_decode_str(raw).decode_utf8().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn uri(text: &str) -> Uri {
        text.parse().unwrap()
    }

    #[test]
    fn ids_in_a_path_are_percent_decoded_utf_8() {
        let uri = uri("/v1/posts/https%3A%2F%2Fa.b%2Fc/likes/%F0%9F%98%80");
        assert_eq!(segment(&uri, 2, "post").unwrap(), "https://a.b/c");
        assert_eq!(segment(&uri, 4, "user").unwrap(), "\u{1f600}");
    }

    #[test]
    fn invalid_utf_8_in_a_path_names_the_field() {
        let error = segment(&uri("/v1/posts/%ff"), 2, "post").unwrap_err();
        assert!(error.to_string().starts_with("post \"%ff\" is not valid UTF-8"), "{error}");
    }

    #[test]
    fn unknown_repeated_and_invalid_parameters_are_refused() {
        let parse = |query: &str| {
            let uri = uri(&format!("/x?{query}"));
            let parameters = Parameters::parse(&uri, &["kind", "seen", "limit"])?;
            parameters.kind()?;
            parameters.seen()?;
            parameters.limit(1)?;
            Ok::<_, ApiError>(())
        };
        for query in ["", "&", "seen=0", "seen=2147483647&kind=heart&limit=1000"] {
            parse(query).unwrap();
        }
        for query in [
            "sen=1",
            "seen",
            "seen=",
            "seen=-1",
            "seen=%2B1",
            "seen=9007199254740992",
            "seen=1&seen=1",
            "limit=0",
            "limit=1001",
            "kind=",
            "kind=H",
            "kind=%ff",
        ] {
            let error = parse(query).unwrap_err();
            assert_eq!(error.problem().status.as_u16(), 400, "{query}: {error}");
        }
    }
}
