//! How a sampled trial measures the full load of its servers, links and quotas: weighted requests,
//! by their kind and by bins of time.

use std::ops::Range;

use edgelag_base::{Span, Time};
use edgelag_model::station::ServiceKind;

use crate::trial::sample::DrawnSample;

/// The number of kinds of requests: those of servers. Links and quotas use the first ones.
pub(crate) const KINDS: usize = ServiceKind::ALL.len();

/// A value for each kind of request.
pub(crate) type ByKind<T> = [T; KINDS];

/// The time that is simulated without gaps is cut into this many equal bins.
const EVEN_BINS: u64 = 1_024;
/// After this many starts and ends of incidents, shorter bins follow the first burst.
const FOLLOWED_CHANGES: usize = 16;
/// The length of the first of them. Each further one ends half as much later again.
const FIRST_BIN: Span = Span::from_nanos(10_000_000);

/// The bins of a trial. They cover the time from zero to the end of the trial, in order.
pub(crate) struct Grid {
    pub(crate) bins: Vec<Bin>,
}

/// A time whose requests are counted together.
#[derive(Clone, Debug)]
pub(crate) struct Bin {
    pub(crate) time: Range<Time>,
    /// The part of it in which they are counted: all, or the stretch of a period.
    pub(crate) measured: Range<Time>,
    /// Whether an incident begins or ends at its start.
    pub(crate) follows_change: bool,
}

impl Bin {
    pub(crate) fn measured_seconds(&self) -> f64 {
        self.measured.end.since(self.measured.start).as_secs_f64()
    }

    /// Whether only a stretch of it is measured.
    pub(crate) fn has_gaps(&self) -> bool {
        self.measured != self.time
    }
}

impl Grid {
    /// `changes` are the times at which incidents begin and end, in order.
    pub(super) fn new(sample: &DrawnSample, changes: &[Time]) -> Grid {
        let unbroken = sample.plan.periods.iter().filter(|it| it.weight == 1);
        let nanos: u64 = unbroken.map(|it| it.stretch_length().as_nanos()).sum();
        let width = Span::from_nanos(nanos.div_ceil(EVEN_BINS).max(1));

        let mut cuts = changes.to_vec();
        for &change in changes.iter().take(FOLLOWED_CHANGES) {
            let mut later = FIRST_BIN;
            while later.half() < width {
                cuts.push(change + later);
                later += later.half();
            }
        }
        cuts.sort_unstable();

        let mut bins = Vec::new();
        let mut push = |time: Range<Time>, measured: Range<Time>| {
            bins.push(Bin {
                follows_change: changes.binary_search(&time.start).is_ok(),
                time,
                measured,
            });
        };
        for (period, stretch) in sample.periods() {
            if period.weight > 1 {
                push(period.times.clone(), stretch);
                continue;
            }

            let Range { mut start, end } = period.times;
            while start < end {
                let cut = cuts.get(cuts.partition_point(|&cut| cut <= start));
                let next = end.min(start + width).min(cut.copied().unwrap_or(end));
                push(start..next, start..next);
                start = next;
            }
        }
        Grid { bins }
    }

    /// The position of the bin in which a request at this time is counted, if any.
    fn position(&self, at: Time) -> Option<usize> {
        let ended = self.bins.partition_point(|bin| bin.measured.end <= at);
        let bin = self.bins.get(ended)?;
        (bin.measured.start <= at).then_some(ended)
    }
}

/// The requests to one resource. Only bins that have any take memory.
#[derive(Clone, Debug, Default)]
pub(crate) struct Requests {
    /// By the position of the bin, in ascending order.
    pub(crate) bins: Vec<(usize, BinCounts)>,
}

/// The requests in one bin.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct BinCounts {
    /// The sum of their amounts.
    pub(crate) amounts: ByKind<u64>,
    /// The sum of the squares of their amounts, which is the variance of that sum.
    pub(crate) squares: ByKind<u128>,
}

impl Requests {
    /// Counts a simulated request that stands for this amount of requests, or of bits.
    pub(crate) fn count(&mut self, grid: &Grid, at: Time, kind: usize, amount: u64) {
        let Some(bin) = grid.position(at) else {
            return;
        };

        let position = self.bins.partition_point(|&(other, _)| other < bin);
        if self.bins.get(position).is_none_or(|it| it.0 != bin) {
            self.bins.insert(position, (bin, BinCounts::default()));
        }

        let (_, BinCounts { amounts, squares }) = &mut self.bins[position];
        amounts[kind] = amounts[kind].saturating_add(amount);
        squares[kind] = squares[kind].saturating_add(u128::from(amount).pow(2));
    }
}
