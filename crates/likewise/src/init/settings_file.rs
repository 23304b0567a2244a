//! The text of `likewise.toml`, and whether it may replace an existing file.

use std::io::ErrorKind;
use std::path::Path;

use super::error::InitError;
use super::origin::Origin;
use super::plan::{Form, Plan, SETTINGS, TOKENS};
use super::quoting::for_toml;
use super::service;
use crate::Config;
use crate::config::error::ConfigError;
use crate::config::settings::Settings;

/// What must be written.
pub(super) enum Needed {
    /// The file already has the settings of the plan.
    Nothing,
    /// The file is missing, or sets nothing but the data folder. A node accepts this text.
    Text(String),
}

/// Compares the plan with the existing file, and refuses to replace settings that an operator has chosen.
pub(super) fn needed(plan: &Plan) -> Result<Needed, InitError> {
    let file = plan.file(SETTINGS);
    let existing = match Settings::from_file(Path::new(&file)) {
        Ok(settings) => settings,
        Err(ConfigError::Read { source, .. }) if source.kind() == ErrorKind::NotFound => {
            Settings::default()
        }
        Err(ConfigError::Read { source, .. }) => {
            return Err(InitError::Refused(format!(
                "can't read {file}: {source}; correct that, or choose another folder with --dir"
            )));
        }
        Err(error) => {
            return Err(InitError::Refused(format!("{error}; correct the file, or move it away")));
        }
    };
    let data = match (&existing.data, &plan.service) {
        (Some(data), _) => data.to_string_lossy().into_owned(),
        (None, Some(_)) => service::DATA.to_owned(),
        (None, None) => plan.file("data"),
    };
    let text = text(plan, &data);
    let invalid = |error: ConfigError| InitError::Usage(error.to_string());
    let wanted = Settings::parse(Path::new(&file), &text).map_err(invalid)?;
    Config::new(wanted.clone()).map_err(invalid)?;
    let defaults = Settings::defaults();
    // A site changes these settings once its route signs the JWTs for them, and can give its dashboard an address before that.
    let mut but_for_posts = Settings { jwt_posts: wanted.jwt_posts, ..existing.clone() };
    but_for_posts.public.take_if(|public| wanted.public.is_none() && public == "counts");
    if defaults.overlaid(&but_for_posts) == defaults.overlaid(&wanted) {
        return Ok(Needed::Nothing);
    }
    let defaults = defaults.table();
    let mut chosen = existing.table();
    chosen.retain(|name, value| name != "data" && defaults.get(name) != Some(value));
    if chosen.is_empty() {
        check_place_of_backup(plan, &data)?;
        return Ok(Needed::Text(text));
    }
    Err(InitError::Refused(format!(
        "{file} already has other settings, and `likewise init` never replaces them; to change a setting or to add a \
         site, edit that file and restart the node"
    )))
}

/// The node and `init` write files of their own into these places.
fn check_place_of_backup(plan: &Plan, data: &str) -> Result<(), InitError> {
    let Some(backup) = plan.backup_folder() else { return Ok(()) };
    let mut places = Vec::from_iter(plan.file_names().into_iter().map(|name| plan.file(name)));
    places.push(data.to_owned());
    match places.iter().find(|place| backup.starts_with(place)) {
        Some(place) => Err(InitError::Usage(format!(
            "--backup is {:?}: the node needs {place} for other files; give the backup a folder of its own, on another disk",
            plan.backup
        ))),
        None => Ok(()),
    }
}

fn text(plan: &Plan, data: &str) -> String {
    let data = for_toml(data);
    let http = for_toml(plan.http());
    let tokens = for_toml(plan.file(TOKENS));
    let backup = for_toml(plan.backup.as_str());
    let visitors = match plan.form {
        Form::Blog { .. } => readers(plan),
        Form::Logins { .. } => users(plan),
    };
    format!(
        r#"# The settings of a Likewise node. Restart the node after each change.
# `likewise serve --help` explains all settings.
data = {data}
tokens-file = {tokens}

# The node keeps its backup here, and restores lost likes from it.
backup = {backup}

# Only this machine reaches the node. The proxy names the address of each visitor.
http = {http}
trusted-proxies = ["127.0.0.1"]

# The only kinds of likes. To offer another emoji, add it here.
kinds = ["like", "👍", "❤️", "🎉"]

{visitors}"#
    )
}

fn readers(plan: &Plan) -> String {
    let origins = for_toml(Vec::from_iter(plan.site.with_twin().iter().map(Origin::to_string)));
    let key = for_toml(plan.file(plan.key_name()));
    format!(
        r#"# The origins whose pages may show buttons. A local preview has an origin of its own.
cors-origins = {origins}

# Everyone sees the counts, and can like under an anonymous id.
public = "counts"
anonymous = true
anonymous-secret-file = {key}

# Readers can like only posts whose ids begin like this.
visitor-prefixes = ["blog/"]

# The requests a second that each reader's address can send.
rate-limit = 50
"#
    )
}

fn users(plan: &Plan) -> String {
    let issuer = for_toml(plan.site.to_string());
    let key = for_toml(plan.file(plan.key_name()));
    format!(
        r#"# Each browser needs a JWT from your site.
jwks-file = {key}
jwt-issuer = {issuer}
jwt-audience = ["likes"]

# A JWT is only for the posts that your site puts into it. The JWT of a guest shows only their counts.
jwt-posts = true
"#
    )
}
