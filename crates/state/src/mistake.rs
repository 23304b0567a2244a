//! Points where the simulator plants a mistake, to show that it finds errors. A reader can skip them.
//!
//! A shipped build never compiles the wrong code. The name of a mistake describes the error, not the code around it.
//!
//! | written | in a shipped build |
//! |---|---|
//! | `mistake!("name" => wrong code);` | nothing |
//! | `condition && !mistake!("name")` | `condition`, because the macro is `false` |
//!
//! Only the simulator can switch a mistake on. It has its own version of this macro, in `verify/mistakes`.

/// Nothing, or `false` in a condition.
#[doc(hidden)]
#[macro_export]
macro_rules! mistake {
    ($name:literal) => {
        false
    };
    ($name:literal => $($wrong:tt)+) => {};
}
