//! Breaks a trial's counters down by [`TimeGrid`] segment, so that phases can be reported
//! separately.

use std::ops::Deref;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use edgelag_base::Time;
use edgelag_model::case::TimeGrid;

use super::Merge;

/// Counters that support a per-segment breakdown.
pub trait Segmentable: Merge + Clone {
    /// Returns empty counters with the same shape but no time series.
    #[must_use]
    fn blank(&self) -> Self;
}

impl Segmentable for u128 {
    fn blank(&self) -> u128 {
        0
    }
}

/// Trial-wide counters with a per-segment breakdown. Dereferences to the total.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Segmented<T> {
    pub total: T,
    /// Per-segment counters, allocated on first use. Empty if the case has no phases.
    pub segments: Vec<Option<Box<T>>>,
    #[serde(skip)]
    pub(super) grid: Arc<TimeGrid>,
}

impl<T: Segmentable> Segmented<T> {
    pub fn new(total: T, grid: &Arc<TimeGrid>) -> Self {
        Segmented {
            total,
            segments: vec![None; grid.segment_count()],
            grid: Arc::clone(grid),
        }
    }

    /// Applies `update` to the total and to the segment that contains `time`.
    #[inline(always)]
    pub(crate) fn record(&mut self, time: Time, update: impl Fn(&mut T)) {
        update(&mut self.total);
        if !self.segments.is_empty() {
            self.record_in_segment(time, update);
        }
    }

    #[inline(never)]
    pub(super) fn record_in_segment(&mut self, time: Time, update: impl Fn(&mut T)) {
        if let Some(index) = self.grid.bin_segment(self.grid.bin_at(time)) {
            update(self.segments[index].get_or_insert_with(|| Box::new(self.total.blank())));
        }
    }

    /// Merges the given segments into a new total, as if they made up the whole trial.
    pub(super) fn restricted_to(&self, segments: &[usize]) -> Self {
        let mut total = self.total.blank();
        for segment in segments
            .iter()
            .filter_map(|&index| self.segments[index].as_ref())
        {
            total.merge(segment);
        }
        Segmented {
            total,
            segments: Vec::new(),
            grid: Arc::clone(&self.grid),
        }
    }

    /// Returns true if `self` has the same layout as `expected`: the segment counts are equal, and
    /// the total and every allocated segment pass `is_compatible`.
    pub(super) fn matches(&self, expected: &Self, is_compatible: impl Fn(&T, &T) -> bool) -> bool {
        let blank = expected.total.blank();
        self.segments.len() == expected.segments.len()
            && is_compatible(&self.total, &expected.total)
            && self
                .segments
                .iter()
                .flatten()
                .all(|segment| is_compatible(segment, &blank))
    }
}

impl<T> Deref for Segmented<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.total
    }
}

impl<T: Segmentable> Merge for Segmented<T> {
    fn merge(&mut self, other: &Self) {
        self.total.merge(&other.total);
        self.segments.merge(&other.segments);
    }
}
