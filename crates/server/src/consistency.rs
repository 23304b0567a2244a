//! The consistency levels that clients and operators choose from.

use std::fmt;

use likewise_replica::request::majority::Level;

/// The consistency of a request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Consistency {
    /// Only the node that receives the request takes part. Reads return what it knows.
    #[default]
    Local,
    /// A majority of the voters takes part. Each like is linearizable by itself.
    Quorum,
    /// A majority of the voters takes part. All likes of a post are linearizable together.
    Linearizable,
}

impl Consistency {
    /// The valid names, for error messages.
    pub const NAMES: &str = "local, quorum or linearizable";

    /// Parses a name.
    #[must_use]
    pub fn parse(name: &str) -> Option<Self> {
        let all = [Self::Local, Self::Quorum, Self::Linearizable];
        all.into_iter().find(|level| level.as_str() == name)
    }

    /// The name.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Local => "local",
            Self::Quorum => "quorum",
            Self::Linearizable => "linearizable",
        }
    }

    /// The level for requests to the voters; `None` for [`Self::Local`].
    #[must_use]
    pub const fn level(self) -> Option<Level> {
        match self {
            Self::Local => None,
            Self::Quorum => Some(Level::Quorum),
            Self::Linearizable => Some(Level::Linearizable),
        }
    }
}

impl fmt::Display for Consistency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
