//! Adds up measurements.

use crate::stats::Histogram;

/// Measurements to which others of the same kind can be added, in any order.
pub trait Merge {
    /// Adds the measurements of `other`.
    fn merge(&mut self, other: &Self);
}

/// Implements [`Merge`] for a struct by merging these fields. Without `..`, a field that is missing
/// is an error.
macro_rules! merge_fields {
    ($Type:ident { $($fields:tt)* }) => { merge_fields!(@ $Type [$($fields)*] $($fields)*); };
    (@ $Type:ident [$($pattern:tt)*] $($field:ident),* $(, ..)? $(,)?) => {
        impl $crate::observe::Merge for $Type {
            fn merge(&mut self, other: &$Type) {
                let $Type { $($pattern)* } = other;
                $($crate::observe::Merge::merge(&mut self.$field, $field);)*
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

impl Merge for (u64, u64) {
    fn merge(&mut self, other: &(u64, u64)) {
        *self = (self.0 + other.0, self.1 + other.1);
    }
}

impl Merge for Histogram {
    fn merge(&mut self, other: &Histogram) {
        Histogram::merge(self, other);
    }
}

impl<T: Merge, const N: usize> Merge for [T; N] {
    fn merge(&mut self, other: &[T; N]) {
        self.iter_mut()
            .zip(other)
            .for_each(|(own, other)| own.merge(other));
    }
}

/// Missing elements count as empty.
impl<T: Merge + Clone> Merge for Vec<T> {
    fn merge(&mut self, other: &Vec<T>) {
        self.iter_mut()
            .zip(other)
            .for_each(|(own, other)| own.merge(other));
        self.extend_from_slice(other.get(self.len()..).unwrap_or_default());
    }
}

impl<T: Merge + Clone> Merge for Option<Box<T>> {
    fn merge(&mut self, other: &Option<Box<T>>) {
        match (self, other) {
            (Some(own), Some(other)) => own.merge(other),
            (own, other) => *own = own.take().or_else(|| other.clone()),
        }
    }
}
