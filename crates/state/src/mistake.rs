//! Points where the simulator plants a mistake, to show that it finds errors. A reader can skip them.
//!
//! This is the macro of all other builds: the wrong code is not compiled. The simulator's macro is in `verify/mistakes`.

/// Nothing, or `false` in a condition.
#[doc(hidden)]
#[macro_export]
macro_rules! mistake {
    ($name:literal) => {
        false
    };
    ($name:literal => $($wrong:tt)+) => {};
}
