//! Adds up measurements, either over the locations of a trial or over the parts of a trial that ran
//! on different threads.

use edgelag_stats::Histogram;

/// Measurements that can be added up. The order of the additions does not matter.
pub trait Merge {
    /// Adds the measurements of `other`.
    fn merge(&mut self, other: &Self);
}

/// Implements [`Merge`] for a struct by merging the named fields.
///
/// Every field must be listed, or the code doesn't compile. Fields that are not measurements, such
/// as the width of a slice, go in a second list, `keep { ... }`, and stay unchanged.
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
        // The inherent method, not this one.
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

/// Missing elements count as empty.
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

/// `None` counts as empty.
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
