//! Converts an address, as an operator types it, into the origin that browsers send. `cors-origins` and `likewise init`
//! both use this conversion.

use url::{Position, Url};

/// An address with a scheme and a host. The scheme may be that of an app, as in `capacitor://localhost`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WebAddress(Url);

impl WebAddress {
    /// Returns `None` if no page can have this address, or if the address names a user.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        // The parser of URLs drops line breaks, and allows quotes, braces and `$` in a host.
        let url = Url::parse(text).ok()?;
        let is_label = |label: &str| {
            !label.is_empty()
                && label.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
        };
        let is_name = |name: &str| name.strip_suffix('.').unwrap_or(name).split('.').all(is_label);
        let is_valid = !text.contains(char::is_control)
            && url.has_host()
            && url.domain().is_none_or(is_name)
            && url.port() != Some(0)
            && !url.authority().contains('@');
        is_valid.then_some(Self(url))
    }

    /// The origin: in lower case and in ASCII, and without a default port.
    #[must_use]
    pub fn origin(&self) -> String {
        // `Url::origin` would return `null` for the scheme of an app.
        self.0[..Position::BeforePath].to_ascii_lowercase()
    }

    /// Whether more than a slash follows the origin.
    #[must_use]
    pub fn has_path(&self) -> bool {
        !matches!(&self.0[Position::BeforePath..], "" | "/")
    }
}
