//! Validates the settings for access control.

use std::path::Path;

use likewise_access::AccessSettings;
use likewise_access::jwks_url::JwksUrl;
use likewise_access::jwt::ClaimRules;
use likewise_access::tokens::Tokens;

use crate::error::{ConfigError, invalid};
use crate::settings::Settings;
use crate::{Config, visitors};

/// The files for access control. They are read when the node starts.
pub(super) fn access(settings: &Settings) -> Result<AccessSettings, ConfigError> {
    let Settings { tokens_file, jwks_file, jwks_url, jwks_ca_file, anonymous_secret_file, .. } =
        settings;
    for (setting, file) in [
        ("tokens-file", tokens_file),
        ("jwks-file", jwks_file),
        ("jwks-ca-file", jwks_ca_file),
        ("anonymous-secret-file", anonymous_secret_file),
    ] {
        if file.as_deref() == Some(Path::new("")) {
            return Err(invalid(setting, "", "set a file, or unset it"));
        }
    }
    let is_https = jwks_url.as_ref().is_some_and(|url| url.starts_with("https://"));
    if let Some(url) = jwks_url {
        let shown = JwksUrl::new(url);
        if !is_https && !url.starts_with("http://") {
            return Err(invalid("jwks-url", shown, "start it with https:// or http://"));
        }
        if jwks_file.is_some() {
            return Err(invalid("jwks-url", shown, "set either this or jwks-file"));
        }
    }
    if let Some(file) = jwks_ca_file
        && !is_https
    {
        return Err(invalid("jwks-ca-file", file.display(), "set jwks-url to an https:// URL too"));
    }
    let access = AccessSettings {
        tokens_file: tokens_file.clone(),
        tokens: tokens(settings)?,
        jwks_file: jwks_file.clone(),
        jwks_url: jwks_url.as_deref().map(JwksUrl::new),
        jwks_ca_file: jwks_ca_file.clone(),
        claims: claim_rules(settings)?,
        anonymous: settings.anonymous == Some(true),
        anonymous_secret_file: anonymous_secret_file.clone(),
        visitors: visitors::rules(settings)?,
    };
    visitors::check(settings, &access)?;
    Ok(access)
}

/// Refuses to let other machines reach a node without access control, unless the operator has asked for that.
pub(super) fn check_addresses(config: &Config) -> Result<(), ConfigError> {
    if !config.access.is_open() || config.middleware.open {
        return Ok(());
    }
    for (setting, address) in [("http", Some(config.http)), ("redis", config.redis)] {
        if let Some(address) = address.filter(|address| !address.ip().to_canonical().is_loopback())
        {
            let remedy = "other machines can reach this address, so the node needs access control: create a token with \
                 `likewise token admin --add-to FILE` and set --tokens-file FILE, or put the line of that file into \
                 LIKEWISE_TOKENS; or set --open (LIKEWISE_OPEN=true) to let every client change and delete all likes";
            return Err(invalid(setting, address, remedy));
        }
    }
    Ok(())
}

/// The tokens of the setting `tokens`. No error quotes the value, because a mistake may have put a token itself there.
fn tokens(settings: &Settings) -> Result<Option<Tokens>, ConfigError> {
    let Some(lines) = &settings.tokens else { return Ok(None) };
    if let Some(file) = &settings.tokens_file {
        let remedy = "set either this or tokens (LIKEWISE_TOKENS)";
        return Err(invalid("tokens-file", file.display(), remedy));
    }
    Tokens::from_setting(lines).map(Some).map_err(ConfigError::Tokens)
}

fn claim_rules(settings: &Settings) -> Result<ClaimRules, ConfigError> {
    let mut rules = ClaimRules {
        issuer: settings.jwt_issuer.clone(),
        audiences: settings.jwt_audience.clone().unwrap_or_default(),
        audience_claim: settings.jwt_audience_claim.clone(),
        user_claim: settings.jwt_user_claim.clone(),
        limits_posts: settings.jwt_posts == Some(true),
    };
    let limit = rules.limits_posts.then(|| true.to_string());
    for (setting, texts) in [
        ("jwt-issuer", rules.issuer.as_slice()),
        ("jwt-audience", rules.audiences.as_slice()),
        ("jwt-audience-claim", rules.audience_claim.as_slice()),
        ("jwt-user-claim", rules.user_claim.as_slice()),
        ("jwt-posts", limit.as_slice()),
    ] {
        let Some(text) = texts.first() else { continue };
        if settings.jwks_file.is_none() && settings.jwks_url.is_none() {
            return Err(invalid(setting, text, "set jwks-file or jwks-url too, the issuer's keys"));
        }
        if texts.iter().any(String::is_empty) {
            return Err(invalid(setting, "", "set the value that the JWTs have, or unset it"));
        }
    }
    if let Some(claim) = &rules.audience_claim
        && rules.audiences.is_empty()
    {
        return Err(invalid("jwt-audience-claim", claim, "set jwt-audience too"));
    }
    // The flag and the variable split their value at commas, even if it is one audience that contains commas. So the
    // whole value is accepted as an audience too.
    if rules.audiences.len() > 1 {
        let whole = rules.audiences.join(",");
        rules.audiences =
            rules.audiences.iter().map(|it| it.trim().to_owned()).chain([whole]).collect();
    }
    Ok(rules)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_keys(line: &str) -> Result<AccessSettings, ConfigError> {
        access(&Settings::parse(Path::new("FILE"), &format!("jwks-file = 'k'\n{line}"))?)
    }

    #[test]
    fn the_audience_is_a_string_or_a_list() {
        let audiences = |line| with_keys(line).unwrap().claims.audiences;
        assert_eq!(audiences("jwt-audience = 'a,b'"), ["a,b"]);
        assert_eq!(audiences("jwt-audience = ['a', 'b']"), ["a", "b", "a,b"]);
        assert_eq!(audiences("jwt-audience = ['a', ' b']"), ["a", "b", "a, b"]);
    }

    #[test]
    fn incomplete_settings_for_jwts_are_refused() {
        for (line, remedy) in [
            ("jwt-audience-claim = 'client_id'", "set jwt-audience too"),
            ("jwt-audience = ['a', '']", "or unset it"),
            ("jwt-user-claim = ''", "or unset it"),
            ("jwks-ca-file = 'ca.crt'", "set jwks-url to an https:// URL"),
        ] {
            let error = with_keys(line).unwrap_err().to_string();
            assert!(error.contains(remedy), "{error}");
        }
    }
}
