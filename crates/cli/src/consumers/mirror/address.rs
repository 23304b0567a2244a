//! The three forms of an address that psql takes: a URL, a list of `name=value`, and the name of a database.
//!
//! The driver's parser refuses many settings of libpq, and does not tell which ones an address leaves to the variables.

use percent_encoding::percent_decode_str;

/// The error for an address that can't be parsed. It does not quote the address, whose password may be in any part of it.
pub(super) const INVALID: &str = "the address can't be parsed; write it like \
    postgres://user:password@host:5432/name, with %40 for @, %2F for /, %3F for ?, %26 for & and %25 for % in a \
    password, or like \"host=db dbname=name password='a b'\"";

/// Names and values of settings. A later one overrides an earlier one.
pub(super) type Pairs = Vec<(String, String)>;

/// The settings in an address; `None` if it is invalid.
pub(super) fn parse(address: &str) -> Option<Pairs> {
    match ["postgres://", "postgresql://"].iter().find_map(|scheme| address.strip_prefix(scheme)) {
        Some(url) => parse_url(url),
        // This is a URL of another sort, and messages would show its password as the name of the database.
        None if address.split('=').next()?.contains([':', '@']) => None,
        None if address.contains('=') => parse_list(address),
        None => Some(vec![("dbname".to_owned(), address.to_owned())]),
    }
}

/// Parses `user:password@host:port,host:port/name?setting=value`. All parts are optional.
fn parse_url(url: &str) -> Option<Pairs> {
    let first_at = url.find(['@', '/']).filter(|&index| url[index..].starts_with('@')).unwrap_or(0);
    let end = url[first_at..].find(['/', '?']).map_or(url.len(), |index| first_at + index);
    let (authority, rest) = url.split_at(end);
    let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
    let (login, servers) = authority.rsplit_once('@').unwrap_or(("", authority));
    let (user, password) = login.split_once(':').unwrap_or((login, ""));
    let (hosts, ports): (Vec<_>, Vec<_>) = servers.split(',').map(host_and_port).unzip();
    // In these cases, a password without escapes has probably spilled into a part that messages show.
    if (path.contains('@') && url.split('@').next()?.contains(':'))
        || user.contains('?')
        || ports.iter().any(|port| !port.is_empty() && port.parse::<u16>().is_err())
    {
        return None;
    }
    let has_port = ports.iter().any(|port| !port.is_empty());
    let (hosts, ports) = (hosts.join(","), if has_port { ports.join(",") } else { String::new() });
    let mut pairs = vec![
        ("user", user),
        ("password", password),
        ("host", &hosts),
        ("port", &ports),
        ("dbname", path.trim_start_matches('/')),
    ];
    for parameter in query.split('&').filter(|parameter| !parameter.is_empty()) {
        pairs.push(match parameter.split_once('=')? {
            ("ssl", "true") => ("sslmode", "require"),
            pair => pair,
        });
    }
    let decoded = |text: &str| Some(percent_decode_str(text).decode_utf8().ok()?.into_owned());
    pairs.into_iter().map(|(name, value)| decoded(name).zip(decoded(value))).collect()
}

/// Splits `host:port` or `[::1]:port`. The port may be missing.
fn host_and_port(server: &str) -> (&str, &str) {
    match server.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some((host, port)) => (host, port.trim_start_matches(':')),
        None => server.split_once(':').unwrap_or((server, "")),
    }
}

/// Parses `host=db password = 'a b'`. A backslash escapes the next character.
fn parse_list(mut list: &str) -> Option<Pairs> {
    let mut pairs = Pairs::new();
    while !list.is_empty() {
        let (name, rest) = list.split_once('=')?;
        let quoted = rest.trim_start().strip_prefix('\'');
        let mut characters = quoted.unwrap_or_else(|| rest.trim_start()).chars();
        let mut value = String::new();
        loop {
            match (characters.next(), quoted.is_some()) {
                (None, true) => return None,
                (None, false) | (Some('\''), true) => break,
                (Some(space), false) if space.is_ascii_whitespace() => break,
                (Some('\\'), _) => value.extend(characters.next()),
                (Some(other), _) => value.push(other),
            }
        }
        pairs.push((name.trim().to_owned(), value));
        list = characters.as_str().trim_start();
    }
    Some(pairs)
}
