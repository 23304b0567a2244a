//! Keeps a path or an address from the command line plain text in a shell, in TOML and in a Caddyfile.

use likewise_api::wording::is_hidden;

/// Caddy reads these characters in the path of an `import` as variables, patterns or escapes, even between quotes.
pub(super) const SPECIAL_FOR_CADDY: [char; 8] = ['{', '}', '*', '?', '[', ']', '\\', '"'];

/// Whether a terminal shows all of the text, on one line.
pub(super) fn is_visible(text: &str) -> bool {
    !text.contains(is_hidden)
}

/// One word of a shell command.
pub(super) fn for_shell(text: &str) -> String {
    shlex::try_quote(text).expect("an argument has no zero byte").into_owned()
}

/// One value of a TOML file.
pub(super) fn for_toml(value: impl Into<toml::Value>) -> String {
    value.into().to_string()
}

/// The path of an `import` in a Caddyfile.
pub(super) fn for_caddy(path: &str) -> String {
    assert!(!path.contains(SPECIAL_FOR_CADDY), "the plan has refused such a folder");
    if is_plain(path) { path.to_owned() } else { format!("\"{path}\"") }
}

fn is_plain(text: &str) -> bool {
    text.chars().all(|c| c.is_ascii_alphanumeric() || "/._-".contains(c))
}
