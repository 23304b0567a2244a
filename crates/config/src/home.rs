//! Expands `~` in the paths of settings. A shell does so only for some flags, and never in a settings file.

use std::path::Path;

use crate::error::ConfigError;
use crate::settings::Settings;

/// The same settings with the home folder in place of a leading `~`.
pub(super) fn expanded(settings: &Settings) -> Result<Settings, ConfigError> {
    let mut table = settings.table();
    for (setting, value) in &mut table {
        let toml::Value::String(path) = value else { continue };
        let is_path = setting == "data" || setting == "backup" || setting.ends_with("-file");
        // Earlier releases created a folder named `~`, and the likes in it must stay in use.
        if !is_path || !path.starts_with('~') || Path::new(path).exists() {
            continue;
        }
        let (Ok(rest), Some(home)) = (Path::new(path).strip_prefix("~"), std::env::home_dir())
        else {
            return Err(ConfigError::Home { setting: setting.clone(), path: path.clone() });
        };
        *path = home.join(rest).to_string_lossy().into_owned();
    }
    Ok(table.try_into().expect("the table was made from settings"))
}
