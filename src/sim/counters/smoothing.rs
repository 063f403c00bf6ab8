//! Evens out successive slices of a timeline. A sampled trial measures only a window of each
//! period, so the counts that stand for the whole period land in the slices of that window.

use edgelag_stats::EvenSplit;

use super::Merge;

/// The counts of a slice of time, which can be divided among several slices.
pub(super) trait Divisible: Merge + Clone {
    /// A portion of all counts. Merging all portions gives the whole.
    fn portion(&self, split: EvenSplit) -> Self;
}

/// Gives each of the slices an equal portion of their sum. What cannot be divided goes to the
/// slices from the position `first` on, modulo their number.
pub(super) fn even_out<T: Divisible>(slices: &mut [T], offset: u64) {
    let Some((sum, rest)) = slices.split_first() else {
        return;
    };
    let mut sum = sum.clone();
    for slice in rest {
        sum.merge(slice);
    }

    let portions = EvenSplit::all(slices.len(), offset);
    for (slice, portion) in slices.iter_mut().zip(portions) {
        *slice = sum.portion(portion);
    }
}
