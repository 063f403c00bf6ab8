//! Removes the timeline spikes caused by time-window sampling.
//!
//! If a trial measures one minute in ten, that minute's slices receive all ten minutes' counts.
//! This module spreads those counts back over the full period.

use edgelag_stats::EvenSplit;

use super::Merge;

/// Counters that can be split across several timeline slices.
pub(super) trait Divisible: Merge + Clone {
    /// Returns one slice's share of each counter, as determined by `split`. Merging all the shares
    /// must reproduce `self`.
    fn portion(&self, split: EvenSplit) -> Self;
}

/// Sums the counters in `slices` and redistributes the sum evenly. The remainder goes to
/// consecutive slices starting at `offset`, wrapping around.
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
