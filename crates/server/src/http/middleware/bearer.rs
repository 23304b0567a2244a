//! The bearer token of a request: `Authorization: Bearer TOKEN`.
//!
//! Source: RFC 6750. It also allows tokens in the query string and the body. Only the header is
//! accepted here, because query strings end up in logs and browser histories.

use axum::http::HeaderMap;
use axum::http::header::AUTHORIZATION;

use likewise_access::denial::Denial;
use likewise_access::is_token;

/// Returns the token of a request.
pub(crate) fn token(headers: &HeaderMap) -> Result<&str, Denial> {
    let mut values = headers.get_all(AUTHORIZATION).iter();
    let value = values.next().ok_or(Denial::Missing)?;
    // With two headers, a proxy may have checked the other one.
    if values.next().is_some() {
        return Err(Denial::Malformed);
    }
    let text = value.to_str().map_err(|_| Denial::Malformed)?;
    let (scheme, token) = text.split_once(' ').unwrap_or((text, ""));
    if !scheme.eq_ignore_ascii_case("bearer") {
        return Err(Denial::Missing);
    }
    let token = token.trim_matches(' ');
    if is_token(token) { Ok(token) } else { Err(Denial::Malformed) }
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    fn shown(values: &[&str]) -> Result<String, Denial> {
        let mut headers = HeaderMap::new();
        for value in values {
            headers.append(AUTHORIZATION, HeaderValue::from_bytes(value.as_bytes()).unwrap());
        }
        token(&headers).map(str::to_owned)
    }

    #[test]
    fn the_scheme_may_be_written_in_any_case() {
        for scheme in ["Bearer ", "bearer ", "BEARER   "] {
            assert_eq!(shown(&[&format!("{scheme}a.b-c_d~e+f/g= ")]).unwrap(), "a.b-c_d~e+f/g=");
        }
    }

    #[test]
    fn other_schemes_count_as_no_token() {
        assert_eq!(shown(&[]), Err(Denial::Missing));
        for value in ["", "Basic dTpw", "Bearera", " Bearer a", "Token a"] {
            assert_eq!(shown(&[value]), Err(Denial::Missing), "{value}");
        }
    }

    #[test]
    fn malformed_tokens_are_refused() {
        for values in [
            &["Bearer"][..],
            &["Bearer "],
            &["Bearer a b"],
            &["Bearer a, Bearer b"],
            &["Bearer \"a\""],
            &["Bearer \u{e9}"],
            &["Bearer a\tb"],
            &["Bearer a", "Bearer a"],
            &["Basic dTpw", "Bearer a"],
        ] {
            assert_eq!(shown(values), Err(Denial::Malformed), "{values:?}");
        }
    }
}
