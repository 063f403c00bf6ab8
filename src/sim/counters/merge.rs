//! Combines counters across a trial's locations, or across partitions that ran on different
//! threads.

use edgelag_stats::Histogram;

/// Counters that can be combined. The result must not depend on merge order.
pub trait Merge {
    /// Merges `other` into `self`.
    fn merge(&mut self, other: &Self);
}

/// Implements [`Merge`] for a struct, field by field.
///
/// Omitting a field is a compile error. List configuration fields, such as a slice width, in a
/// trailing `keep { ... }` to leave them unchanged.
macro_rules! merge_fields {
    ($Type:ident { $($field:ident),+ $(,)? } $(, keep { $($kept:ident),+ $(,)? })?) => {
        impl $crate::counters::Merge for $Type {
            fn merge(&mut self, other: &$Type) {
                let $Type { $($field,)+ $($($kept: _,)+)? } = other;
                $($crate::counters::Merge::merge(&mut self.$field, $field);)+
            }
        }
    };
}

pub(super) use merge_fields;

impl Merge for u64 {
    fn merge(&mut self, other: &u64) {
        *self += other;
    }
}

impl Merge for u128 {
    fn merge(&mut self, other: &u128) {
        *self += other;
    }
}

impl Merge for Histogram {
    fn merge(&mut self, other: &Histogram) {
        // This resolves to the inherent method, so it doesn't recurse.
        Histogram::merge(self, other);
    }
}

impl<T: Merge, const N: usize> Merge for [T; N] {
    fn merge(&mut self, other: &[T; N]) {
        for (element, other) in self.iter_mut().zip(other) {
            element.merge(other);
        }
    }
}

/// Merges element-wise, growing `self` if `other` is longer.
impl<T: Merge + Clone> Merge for Vec<T> {
    fn merge(&mut self, other: &Vec<T>) {
        for (element, other) in self.iter_mut().zip(other) {
            element.merge(other);
        }

        if other.len() > self.len() {
            self.extend_from_slice(&other[self.len()..]);
        }
    }
}

/// Treats `None` as empty.
impl<T: Merge + Clone> Merge for Option<Box<T>> {
    fn merge(&mut self, other: &Option<Box<T>>) {
        let Some(other) = other else {
            return;
        };

        match self {
            Some(value) => value.merge(other),
            None => *self = Some(other.clone()),
        }
    }
}
