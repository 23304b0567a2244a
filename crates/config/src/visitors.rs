//! Validates the settings for public pages: what visitors see and like, anonymous visitors, and the list of kinds.

use std::collections::BTreeSet;
use std::net::IpAddr;

use likewise_access::AccessSettings;
use likewise_access::kinds::{KindList, KindListError, PrivateKinds};
use likewise_access::visitors::{PublicReads, VisitorRules};
use likewise_server::http::middleware::cors::CorsOrigins;

use crate::error::{ConfigError, invalid};
use crate::settings::Settings;

/// What visitors may see and like.
pub(super) fn rules(settings: &Settings) -> Result<VisitorRules, ConfigError> {
    let level = |value: &String| {
        PublicReads::from_name(value)
            .ok_or_else(|| invalid("public", value, "use counts or likers"))
    };
    Ok(VisitorRules {
        limits_posts: settings.jwt_posts == Some(true),
        public: settings.public.as_ref().map(level).transpose()?,
        private: list("private-kinds", settings.private_kinds.as_deref(), PrivateKinds::new)?,
        prefixes: prefixes(settings.visitor_prefixes.as_deref())?,
    })
}

/// The kinds that clients may write.
pub(super) fn kinds(settings: &Settings) -> Result<KindList, ConfigError> {
    list("kinds", settings.kinds.as_deref(), KindList::new)
}

/// Refuses settings that would not give the protection that they promise.
pub(super) fn check(settings: &Settings, access: &AccessSettings) -> Result<(), ConfigError> {
    for (setting, entries) in [
        ("private-kinds", &settings.private_kinds),
        ("visitor-prefixes", &settings.visitor_prefixes),
    ] {
        if let Some(entries) = entries.as_ref().filter(|_| access.is_open()) {
            let remedy = "this limits only visitors, and without access control every client can do everything; set \
                          public, anonymous, jwks-file or jwks-url too";
            return Err(invalid(setting, entries.join(","), remedy));
        }
    }
    let lacks_shared_key = settings.cluster.is_some() && settings.cluster_key_file.is_none();
    match &access.anonymous_secret_file {
        Some(file) if !access.anonymous => {
            Err(invalid("anonymous-secret-file", file.display(), "set anonymous too"))
        }
        None if access.anonymous && lacks_shared_key => {
            let remedy = "all nodes need the same secret to sign the tokens: create one with `likewise keygen FILE`, \
                          copy it to all nodes and set cluster-key-file or anonymous-secret-file";
            Err(invalid("anonymous", true, remedy))
        }
        _ => Ok(()),
    }
}

/// Warns if several sites may use one prefix. The id of a page contains no host name, so such sites would share their likes.
pub(super) fn shared_prefix(access: &AccessSettings, cors: Option<&CorsOrigins>) -> Option<String> {
    let Some(CorsOrigins::Listed(origins)) = cors else { return None };
    let sites: BTreeSet<_> =
        origins.iter().filter_map(|origin| site(origin.to_str().ok()?)).collect();
    let prefixes = access.visitors.prefixes.iter().collect::<BTreeSet<_>>().len();
    (access.anonymous && (1..sites.len()).contains(&prefixes)).then(|| {
        format!(
            "visitor-prefixes has fewer prefixes than there are sites in cors-origins ({}), and pages with the same prefix \
             and path share their likes; if the sites are different blogs, give each its own prefix, there and in the \
             attribute `page`",
            sites.into_iter().collect::<Vec<_>>().join(", ")
        )
    })
}

/// The host of an origin without `www.`, unless the origin is that of a preview on the author's computer.
fn site(origin: &str) -> Option<&str> {
    let host = origin.split_once("://")?.1.split(':').next()?;
    let is_public = host.contains('.') && host.parse::<IpAddr>().is_err();
    is_public.then(|| host.strip_prefix("www.").unwrap_or(host))
}

fn list<T: Default>(
    setting: &'static str,
    entries: Option<&[String]>,
    parse: fn(&[String]) -> Result<T, KindListError>,
) -> Result<T, ConfigError> {
    match entries {
        None => Ok(T::default()),
        Some([]) => Err(invalid(setting, "", "list the kinds, or unset it")),
        Some(entries) => {
            parse(entries).map_err(|error| invalid(setting, entries.join(","), &error.to_string()))
        }
    }
}

fn prefixes(entries: Option<&[String]>) -> Result<Vec<String>, ConfigError> {
    let Some(entries) = entries else { return Ok(Vec::new()) };
    let prefixes = entries.to_vec();
    if prefixes.is_empty() || prefixes.iter().any(String::is_empty) {
        let remedy =
            "an empty prefix would allow all posts; list prefixes such as blog/, or unset it";
        return Err(invalid("visitor-prefixes", entries.join(","), remedy));
    }
    Ok(prefixes)
}
