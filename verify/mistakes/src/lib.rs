//! Planted mistakes, which show that the simulator finds errors.
//!
//! The sources of the state, the replica and the journal have named `mistake!` points. In the shipped crates that macro
//! discards the wrong code. The packages next to this one compile the same sources with the macro below, and only the
//! simulator depends on them. They are packages and not features, because cargo would unify a feature into the binary.
//!
//! One build contains all mistakes, and a process enables at most one.
//!
//! Source: R. H. Untch, A. J. Offutt and M. J. Harrold, "Mutation analysis using mutant schemata", ISSTA 1993.

use std::sync::OnceLock;

/// A point where the named mistake happens if it is enabled. A mistake may have several points.
///
/// | form | with the mistake |
/// |---|---|
/// | `mistake!("name" => let variable = wrong);` | shadows a variable with a wrong value |
/// | `mistake!("name" => statements);` | runs the statements, such as an early `return` |
/// | `mistake!("name")` | is true |
///
/// Prefer the first two forms, which leave the correct code as it is.
#[macro_export]
macro_rules! mistake {
    ($name:literal) => {
        $crate::enabled() == Some($name)
    };
    ($name:literal => let $variable:ident = $wrong:expr) => {
        let $variable = if $crate::mistake!($name) { $wrong } else { $variable };
    };
    ($name:literal => $($wrong:tt)+) => {
        if $crate::mistake!($name) {
            $($wrong)+
        }
    };
}

/// Enables a mistake for the rest of the process.
///
/// # Panics
/// If a mistake is enabled already.
pub fn enable(name: &str) {
    ENABLED.set(name.to_owned()).expect("a process enables one mistake");
}

/// The name of the enabled mistake.
#[inline]
pub fn enabled() -> Option<&'static str> {
    ENABLED.get().map(String::as_str)
}

static ENABLED: OnceLock<String> = OnceLock::new();
