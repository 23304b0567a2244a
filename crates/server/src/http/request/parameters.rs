//! Path segments and query parameters.
//!
//! Both are parsed directly from the URI. There are few routes, all fixed, so this needs no
//! allocation for ids without a percent sign.

use std::borrow::Cow;
use std::fmt::Display;

use axum::http::Uri;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use likewise_access::visitors::Disclosure;
use likewise_api::length::Length;
use likewise_api::time::At;
use likewise_state::id::{Kind, Kinds, Like, PostId, UserId};
use likewise_state::length::CausalLength;
use memchr::{memchr, memchr_iter};
use percent_encoding::{percent_decode, percent_decode_str};

use crate::http::limits::PAGE_MAX;
use crate::http::request::parameter::{Form, KIND, LIMIT, POST, Parameter, Place, SEEN, USER};
use crate::http::request::requester::Requester;
use crate::http::response::error::{ApiError, excerpt};
use crate::timestamp::now;

impl Parameter {
    /// The value of a parameter in the path, percent-decoded.
    pub(crate) fn segment<'a>(&self, uri: &'a Uri) -> Result<Option<Cow<'a, str>>, ApiError> {
        let Place::Path(index) = self.place else { return Ok(None) };
        let path = uri.path();
        let mut slashes = memchr_iter(b'/', path.as_bytes());
        let start = slashes.nth(index).map_or(path.len(), |slash| slash + 1);
        let raw = &path[start..slashes.next().unwrap_or(path.len())];
        // Fast path: most ids need no decoding.
        if memchr(b'%', raw.as_bytes()).is_none() {
            return Ok(Some(Cow::Borrowed(raw)));
        }
        let decoded = String::from_utf8(decode_segment(raw.as_bytes())).map(|id| Some(id.into()));
        decoded.map_err(|_| ApiError::IdEncoding { field: self.name, value: raw.to_owned() })
    }

    /// The error for a value of this parameter.
    pub(crate) fn error(&self, problem: impl Into<String>) -> ApiError {
        ApiError::Parameter { name: self.name, problem: problem.into() }
    }

    /// The error for a value of the wrong form.
    pub(crate) fn invalid(&self, text: &str, valid: impl Display) -> ApiError {
        self.error(format!("is {text:?}; use {valid}"))
    }
}

/// The parameters of a request; the route has `N` parameters.
#[derive(Debug)]
pub(crate) struct Parameters<'a, const N: usize> {
    declared: &'static [Parameter; N],
    values: [Option<Cow<'a, str>>; N],
    /// The values of the parameter that may be repeated.
    pub(crate) list: Vec<Cow<'a, str>>,
}

impl<'a, const N: usize> Parameters<'a, N> {
    /// Parses a URI. Unknown and repeated parameters are errors: a typo in `seen` must
    /// not silently turn a safe retry into a second change.
    pub(crate) fn parse(uri: &'a Uri, declared: &'static [Parameter; N]) -> Result<Self, ApiError> {
        let mut list = Vec::new();
        let mut values = [const { None }; N];
        let in_query = || declared.iter().enumerate().filter(|(_, known)| known.is_in_query());
        let query = uri.query().unwrap_or_default();
        for pair in query.split('&').filter(|pair| !pair.is_empty()) {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            let name = decode(name).unwrap_or(Cow::Borrowed(name));
            let Some((index, parameter)) = in_query().find(|(_, known)| known.name == name) else {
                let known = in_query().map(|(_, known)| known.name).collect();
                return Err(ApiError::UnknownParameter { name: excerpt(&name), known });
            };
            let Some(decoded) = decode(value) else {
                return Err(parameter.error(format!(
                    "is not valid UTF-8: {value:?}; encode the value as UTF-8, then percent-encode it"
                )));
            };
            if matches!(parameter.form, Form::Kind) && has_lost_plus(&decoded, value) {
                return Err(parameter.error(format!(
                    "is {value:?}, and a plus sign in a query stands for a space; write %2B for a plus sign, or %20 for a space"
                )));
            }
            if matches!(parameter.form, Form::List) {
                list.push(decoded);
            } else if values[index].replace(decoded).is_some() {
                let problem =
                    format!("is given twice, the second time as {value:?}; remove one of them");
                return Err(parameter.error(problem));
            }
        }
        for (parameter, value) in declared.iter().zip(&mut values) {
            if !parameter.is_in_query() {
                *value = parameter.segment(uri)?;
            }
        }
        Ok(Self { declared, values, list })
    }

    /// The value of the route's parameter that has the name of `parameter`.
    pub(crate) fn text(&self, parameter: &Parameter) -> Option<&str> {
        let index = self.declared.iter().position(|known| known.name == parameter.name);
        self.values[index.expect("handlers only read parameters that they declare")].as_deref()
    }

    /// A parameter that is false unless it is given.
    pub(crate) fn is_set(&self, parameter: &Parameter) -> Result<bool, ApiError> {
        match self.text(parameter) {
            None | Some("false") => Ok(false),
            Some("true") => Ok(true),
            Some(other) => Err(parameter.invalid(other, "true or false")),
        }
    }

    pub(crate) fn post(&self) -> Result<PostId<'_>, ApiError> {
        Ok(PostId::new(self.text(&POST).unwrap_or_default())?)
    }

    pub(crate) fn user(&self) -> Result<UserId<'_>, ApiError> {
        Ok(UserId::new(self.text(&USER).unwrap_or_default())?)
    }

    pub(crate) fn like(&self) -> Result<Like<'_>, ApiError> {
        Ok(Like { post: self.post()?, kind: self.kind_to_write()?, user: self.user()? })
    }

    /// Like [`Self::like`], and the kind may also be a group.
    pub(crate) fn like_or_group(&self) -> Result<Like<'_>, ApiError> {
        let post = self.post()?;
        let kind = self.text(&KIND).map_or(Ok(Kind::LIKE), Kind::new_or_group)?;
        Ok(Like { post, kind, user: self.user()? })
    }

    /// The kind of a like that is yet to pass [`Requester::permit`].
    pub(crate) fn kind_to_write(&self) -> Result<Kind<'_>, ApiError> {
        Ok(self.text(&KIND).map_or(Ok(Kind::LIKE), Kind::new)?)
    }

    /// The kinds to read, if the requester may learn this much about them.
    pub(crate) fn kinds<'s>(
        &'s self,
        requester: &'s Requester,
        disclosure: Disclosure<'_>,
    ) -> Result<Kinds<'s>, ApiError> {
        requester.read(self.only_post(), self.unchecked_kinds()?, disclosure)
    }

    /// The kinds for [`Requester::read_list`].
    pub(crate) fn unchecked_kinds(&self) -> Result<Kinds<'_>, ApiError> {
        let kinds = self.text(&KIND).map(Kinds::new).transpose()?;
        Ok(kinds.unwrap_or_else(|| Kind::LIKE.into()))
    }

    /// The post of a route that is about one post.
    fn only_post(&self) -> Option<&str> {
        let index = self.declared.iter().position(|known| known.name == POST.name)?;
        self.values[index].as_deref()
    }

    /// Like [`Self::kinds`], for a route that takes one kind or a group.
    pub(crate) fn kind_or_group<'s>(
        &'s self,
        requester: &'s Requester,
        disclosure: Disclosure<'_>,
    ) -> Result<Kind<'s>, ApiError> {
        let kind = self.text(&KIND).map_or(Ok(Kind::LIKE), Kind::new_or_group)?;
        let kinds = requester.read(self.only_post(), kind.into(), disclosure)?;
        Ok(kinds.named().expect("it is still a kind or a group"))
    }

    /// The last version that the client has seen.
    pub(crate) fn seen(&self) -> Result<Option<CausalLength>, ApiError> {
        let Some(text) = self.text(&SEEN) else { return Ok(None) };
        let Some(seen) = digits(text).and_then(CausalLength::new) else {
            let max = CausalLength::MAX;
            let valid = format!("the version from an earlier response, an integer from 0 to {max}");
            return Err(SEEN.invalid(text, valid));
        };
        Ok(Some(seen))
    }

    /// A time, which the client gives as such or as how long ago.
    pub(crate) fn time(&self, parameter: &Parameter) -> Result<Option<Timestamp>, ApiError> {
        let Some(text) = self.text(parameter) else { return Ok(None) };
        let now = Timestamp::from_second(now().into()).expect("32 bits of seconds fit");
        if let Some(time) = Length::parse(text).and_then(|ago| ago.before(now, &TimeZone::UTC)) {
            return Ok(Some(time));
        }
        let valid = "how long ago, such as 24h or 30d, or a time after 1970-01-01T00:00:00Z and before 2106, such as 2026-03-01T08:15:00Z";
        // A query turns a plus sign into a space.
        let hint =
            if text.contains(' ') { ", with %2B for the plus sign of an offset" } else { "" };
        let invalid = |_| parameter.invalid(text, format_args!("{valid}{hint}"));
        At::parse(text).map_err(invalid)?;
        Ok(text.parse().ok())
    }

    /// The page size.
    pub(crate) fn limit(&self, default: usize) -> Result<usize, ApiError> {
        self.limit_up_to(default, PAGE_MAX)
    }

    /// The page size of a route that has another maximum than lists.
    pub(crate) fn limit_up_to(&self, default: usize, max: usize) -> Result<usize, ApiError> {
        let Some(text) = self.text(&LIMIT) else { return Ok(default) };
        match digits(text) {
            Some(limit @ 1..) if limit <= max as u64 => Ok(limit as usize),
            _ => Err(LIMIT.invalid(text, format!("an integer from 1 to {max}"))),
        }
    }
}

/// Parses plain digits: a sign or a space is more likely a mistake than intended.
fn digits(text: &str) -> Option<u64> {
    if text.bytes().all(|byte| byte.is_ascii_digit()) { text.parse().ok() } else { None }
}

/// Whether a kind such as `+1`, `c++` or `vote:+1` was not encoded, and so would silently become another one.
fn has_lost_plus(kind: &str, raw: &str) -> bool {
    raw.contains('+') && (kind.starts_with(' ') || kind.ends_with(' ') || kind.contains(": "))
}

/// Decodes a segment of the path. The library takes a step for each byte, so it gets only the escapes.
fn decode_segment(mut raw: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(raw.len());
    while let Some(percent) = memchr(b'%', raw) {
        let digits = raw[percent + 1..].iter().take(2).take_while(|byte| byte.is_ascii_hexdigit());
        let end = percent + 1 + digits.count();
        bytes.extend_from_slice(&raw[..percent]);
        bytes.extend(percent_decode(&raw[percent..end]));
        raw = &raw[end..];
    }
    bytes.extend_from_slice(raw);
    bytes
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
    use crate::http::request::parameter::LIKER;

    fn uri(text: &str) -> Uri {
        text.parse().unwrap()
    }

    #[test]
    fn ids_in_a_path_are_percent_decoded_utf_8() {
        let uri = uri("/v1/posts/https%3A%2F%2Fa.b%2Fc/likes/%F0%9F%98%80");
        assert_eq!(POST.segment(&uri).unwrap().unwrap(), "https://a.b/c");
        assert_eq!(LIKER.segment(&uri).unwrap().unwrap(), "\u{1f600}");
    }

    #[test]
    fn a_segment_is_decoded_as_the_library_does_it() {
        for number in 0..1 << 12 {
            let raw = [0, 2, 4, 6, 8, 10].map(|shift| b"%4Fx"[(number >> shift) & 3]);
            assert_eq!(decode_segment(&raw), Vec::from_iter(percent_decode(&raw)), "{raw:?}");
        }
    }

    #[test]
    fn invalid_utf_8_in_a_path_names_the_field() {
        let error = POST.segment(&uri("/v1/posts/%ff")).unwrap_err();
        assert!(error.to_string().starts_with("post \"%ff\" is not valid UTF-8"), "{error}");
    }

    #[test]
    fn unknown_repeated_and_invalid_parameters_are_refused() {
        let parse = |query: &str| {
            let uri = uri(&format!("/x?{query}"));
            let parameters = Parameters::parse(&uri, &[KIND, SEEN, LIMIT])?;
            parameters.kind_to_write()?;
            parameters.seen()?;
            parameters.limit(1)?;
            Ok::<_, ApiError>(())
        };
        for query in
            ["", "&", "seen=0", "seen=2147483647&kind=heart&limit=1000", "kind=%2B1", "kind=a+b"]
        {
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
            "kind=Like",
            "kind=+1",
            "kind=vote:+1",
            "kind=vote:",
            "kind=%ff",
        ] {
            let error = parse(query).unwrap_err();
            assert_eq!(error.problem().status.as_u16(), 400, "{query}: {error}");
        }
    }
}
