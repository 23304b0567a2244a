//! Validates the settings for access control.

use std::net::SocketAddr;
use std::path::Path;

use likewise_access::AccessSettings;

use crate::config::error::{ConfigError, invalid};
use crate::config::settings::Settings;

/// The files for access control. They are read when the node starts.
pub(super) fn access(settings: &Settings) -> Result<AccessSettings, ConfigError> {
    let (tokens_file, jwks_file) = (&settings.tokens_file, &settings.jwks_file);
    for (setting, file) in [("tokens-file", tokens_file), ("jwks-file", jwks_file)] {
        if file.as_deref() == Some(Path::new("")) {
            return Err(invalid(setting, "", "set a file, or unset it"));
        }
    }
    let jwks_url = &settings.jwks_url;
    if let Some(url) = jwks_url {
        if !["https://", "http://"].iter().any(|scheme| url.starts_with(scheme)) {
            return Err(invalid("jwks-url", url, "start it with https:// or http://"));
        }
        if jwks_file.is_some() {
            return Err(invalid("jwks-url", url, "set either this or jwks-file"));
        }
    }
    let jwt_issuer = &settings.jwt_issuer;
    let jwt_audience = &settings.jwt_audience.as_ref().map(|all| all.join(","));
    for (setting, text) in [("jwt-issuer", jwt_issuer), ("jwt-audience", jwt_audience)] {
        let Some(text) = text else { continue };
        if jwks_file.is_none() && jwks_url.is_none() {
            return Err(invalid(setting, text, "set jwks-file or jwks-url too, the issuer's keys"));
        }
        if text.is_empty() {
            return Err(invalid(setting, "", "set the value that the JWTs have, or unset it"));
        }
    }
    Ok(AccessSettings {
        tokens_file: tokens_file.clone(),
        jwks_file: jwks_file.clone(),
        jwks_url: jwks_url.clone(),
        jwt_issuer: jwt_issuer.clone(),
        jwt_audience: jwt_audience.clone(),
    })
}

/// Reads a setting that is a string, or a list of strings.
pub(super) fn one_or_many<'de, D: serde::Deserializer<'de>>(
    from: D,
) -> Result<Option<Vec<String>>, D::Error> {
    #[derive(serde::Deserialize)]
    #[serde(untagged, expecting = "expected a string or a list of strings")]
    enum Texts {
        One(String),
        Many(Vec<String>),
    }
    Ok(Some(match serde::Deserialize::deserialize(from)? {
        Texts::One(text) => vec![text],
        Texts::Many(texts) => texts,
    }))
}

/// The warning for an address that other machines can reach and that needs no token.
pub(super) fn open_access(http: SocketAddr, access: &AccessSettings) -> Option<String> {
    let is_near = http.ip().to_canonical().is_loopback();
    (!is_near && access.is_open()).then(|| {
        format!(
            "{http} needs no token, so anyone who reaches it can change all likes and stop this node; set tokens-file, \
             jwks-file or jwks-url, or restrict access to trusted machines"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn open_access_is_a_warning_only_on_addresses_that_other_machines_reach() {
        let open = AccessSettings::default();
        let file = Some("file".into());
        let with_tokens = AccessSettings { tokens_file: file.clone(), ..open.clone() };
        let with_keys = AccessSettings { jwks_file: file, ..open.clone() };
        for (address, is_far) in [
            ("127.0.0.1:80", false),
            ("127.1.2.3:80", false),
            ("[::1]:80", false),
            ("[::ffff:127.0.0.1]:80", false),
            ("0.0.0.0:80", true),
            ("[::]:80", true),
            ("10.0.0.1:80", true),
        ] {
            let http = address.parse().unwrap();
            let warning = open_access(http, &open);
            assert_eq!(warning.is_some(), is_far, "{address}");
            assert!(warning.is_none_or(|it| it.contains(address) && it.contains("tokens-file")));
            assert_eq!(open_access(http, &with_tokens), None);
            assert_eq!(open_access(http, &with_keys), None);
        }
    }
}
