//! The trait of everything that replicas merge, and the tests of its laws.
//!
//! A state-based CRDT is a join-semilattice: a set of states with a merge that is associative, commutative and
//! idempotent. Each type that implements [`Lattice`] gets property tests of these laws from one macro,
//! [`lattice_laws`](crate::lattice_laws). A type without them fails a test in `verify/tidy`.
//!
//! Source: M. Shapiro and others, "Conflict-free replicated data types", SSS 2011.

/// Whether a merge changed anything. Digests, replication and event streams depend on it, so the laws include that
/// it is correct.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct Changed(pub bool);

/// A state that can be merged with another one.
pub trait Lattice {
    /// Raises `self` to the least upper bound of `self` and `other`.
    fn merge(&mut self, other: &Self) -> Changed;
}

/// Defines the law tests of a [`Lattice`] type. `lattice_laws!(causal_length, any_length());` defines a module
/// `causal_length` with one property test for each law, over values from the given proptest strategy. The type must
/// be `Clone + PartialEq + Debug`.
#[macro_export]
macro_rules! lattice_laws {
    ($name:ident, $values:expr) => {
        mod $name {
            use $crate::lattice::{Changed, Lattice};

            use super::*;

            fn merged<T: Lattice + Clone>(a: &T, b: &T) -> T {
                let mut merged = a.clone();
                let _ = merged.merge(b);
                merged
            }

            proptest::proptest! {
                #[test]
                fn merge_is_commutative(a in $values, b in $values) {
                    proptest::prop_assert_eq!(merged(&a, &b), merged(&b, &a));
                }

                #[test]
                fn merge_is_associative(a in $values, b in $values, c in $values) {
                    proptest::prop_assert_eq!(
                        merged(&merged(&a, &b), &c),
                        merged(&a, &merged(&b, &c))
                    );
                }

                #[test]
                fn merge_is_idempotent(a in $values, b in $values) {
                    proptest::prop_assert_eq!(&merged(&a, &a), &a);
                    let both = merged(&a, &b);
                    proptest::prop_assert_eq!(&merged(&both, &b), &both);
                }

                #[test]
                fn merge_is_monotone(a in $values, b in $values) {
                    let mut both = merged(&a, &b);
                    proptest::prop_assert_eq!(both.merge(&a), Changed(false));
                    proptest::prop_assert_eq!(both.merge(&b), Changed(false));
                }

                #[test]
                fn changed_is_correct(a in $values, b in $values) {
                    let mut both = a.clone();
                    let changed = both.merge(&b);
                    proptest::prop_assert_eq!(changed, Changed(both != a));
                }
            }
        }
    };
}
