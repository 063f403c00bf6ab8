//! Stretches the result of a shortened trial to its true length, by repeating each window's counts.
//!
//! The copies aren't evidence. [`Case::typical_weights`] says how many there are, and the sums of
//! squared weights grow to match.

use std::ops::Range;
use std::sync::Arc;

use edgelag_base::{Duration, Time};
use edgelag_model::case::{Case, FastForward, Incident, Plateau, SLICES, TimeGrid, slice_width};
use edgelag_stats::EvenSplit;

use super::smoothing::Divisible;
use super::{Merge, Segmentable, Segmented, TrialResult};

impl TrialResult {
    /// Converts a result for `fast_forward.case`, on its `short_grid`, into a result for `case`.
    pub(crate) fn stretch(
        &mut self,
        case: &Case,
        fast_forward: &FastForward,
        short_grid: &TimeGrid,
    ) {
        let stretch = Stretch::new(case, fast_forward, short_grid);
        let TrialResult {
            namespaces,
            flows,
            stations,
            egress,
            exposure,
            faults,
            // Only incidents are fast-forwarded, and daily limits rule them out.
            blocked_nanos: _,
            // These describe the simulation itself.
            fingerprint: _,
            events: _,
            stopped_by: _,
            unknown_queue: _,
            transients: _,
        } = self;

        for namespace in namespaces {
            stretch.segments(namespace, |window, repeats| {
                window.tracked_weights.discount(repeats);
                window.probe_weights.discount(repeats);
            });
            namespace.total.stretch_series(&stretch);
        }
        for flow in flows {
            stretch.segments(flow, |window, repeats| window.weights.discount(repeats));
        }
        for station in stations {
            stretch.segments(station, |_, _| {});
            station.total.stretch_series(&stretch);
        }
        for counts in egress.iter_mut().chain([exposure]) {
            stretch.segments(counts, |_, _| {});
        }

        for period in faults {
            for nanos in [&mut period.from, &mut period.until] {
                *nanos = stretch
                    .time(Time::ZERO + Duration::from_nanos(*nanos))
                    .as_nanos();
            }
        }
    }
}

/// Maps the times, bins, segments, and slices of a shortened trial to the true ones.
pub(super) struct Stretch<'a> {
    fast_forward: &'a FastForward,
    grid: Arc<TimeGrid>,
    pub(super) duration: Time,
    /// The origin of each true bin.
    pub(super) bins: Vec<BinSource>,
    /// For each true slice, the shortened slices that fill it, and how many times each does.
    slices: Vec<Vec<(usize, f64)>>,
}

/// The part of the shortened trial that a true bin repeats.
pub(super) struct BinSource {
    pub(super) short_bin: usize,
    short_times: Range<Time>,
    times: Range<Time>,
    /// How far into its plateau the true bin lies, or zero outside a plateau.
    offset: Duration,
    /// How many times `short_bin` is repeated in all.
    pub(super) repeats: u64,
}

impl BinSource {
    /// Returns the true bin's part of a count in `short_bin`. A plateau's parts add up exactly.
    pub(super) fn amount(&self, amount: u128) -> u128 {
        let width = self.short_times.end.since(self.short_times.start);
        let up_to = |offset: Duration| {
            amount.saturating_mul(offset.as_nanos().into()) / u128::from(width.as_nanos())
        };
        up_to(self.offset + self.times.end.since(self.times.start)) - up_to(self.offset)
    }

    pub(super) fn count(&self, count: u64) -> u64 {
        self.amount(count.into()) as u64
    }

    /// Converts the time of the first of some events in `short_bin`. In a plateau, they recur
    /// throughout the true bin.
    pub(super) fn first(&self, time: Time) -> Time {
        if self.repeats > 1 {
            return self.times.start;
        }
        self.times.start + time.since(self.short_times.start)
    }

    /// Converts the time of the last of some events, which may be after the end of `short_bin`.
    pub(super) fn last(&self, time: Time) -> Time {
        if self.repeats > 1 {
            return self.times.end + time.since(self.short_times.end);
        }
        self.first(time)
    }
}

impl<'a> Stretch<'a> {
    fn new(case: &Case, fast_forward: &'a FastForward, short_grid: &TimeGrid) -> Stretch<'a> {
        let grid = TimeGrid::new(case);
        let plateaus = &fast_forward.plateaus;

        let mut bins = Vec::new();
        for times in (0..grid.bin_count()).map(|bin| grid.bin_times(bin)) {
            let plateau = fast_forward.plateau_at(times.start).map(|at| &plateaus[at]);
            let start = plateau.map_or(times.start, |plateau| plateau.times.start);
            let short_bin = short_grid.bin_at(Plateau::short_time(plateaus, start));
            bins.push(BinSource {
                short_bin,
                short_times: short_grid.bin_times(short_bin),
                offset: times.start.since(start),
                repeats: plateau.map_or(1, Plateau::repeats),
                times,
            });
        }

        Stretch {
            fast_forward,
            slices: slice_sources(case, fast_forward, &bins),
            grid: Arc::new(grid),
            duration: case.plan.duration,
            bins,
        }
    }

    pub(super) fn time(&self, time: Time) -> Time {
        self.fast_forward.true_time(time)
    }

    /// Repeats each window's counters in the segments of its plateau, and in the total. `discount`
    /// gets a window's counters first, with the weight that each of its observations will have.
    fn segments<T: Segmentable>(
        &self,
        counters: &mut Segmented<T>,
        discount: impl Fn(&mut T, u64),
    ) {
        let windows = counters.segments.split_off(self.grid.window_segment(0));
        counters.grid = Arc::clone(&self.grid);

        for (plateau, window) in self.fast_forward.plateaus.iter().zip(windows) {
            let Some(mut window) = window else {
                continue;
            };
            discount(&mut window, plateau.repeats());
            add_copies(&mut counters.total, &window, plateau.repeats() - 1);

            let mut copies = vec![0; counters.segments.len()];
            for bin in self.grid.bins_in(plateau.times.clone()) {
                if let Some(segment) = self.grid.bin_segment(bin) {
                    copies[segment] += plateau.copies_in(self.grid.bin_times(bin));
                }
            }
            for (segment, copies) in counters.segments.iter_mut().zip(copies) {
                if copies > 0 {
                    let segment = segment.get_or_insert_with(|| Box::new(window.blank()));
                    add_copies(&mut **segment, &window, copies);
                }
            }
        }
    }

    /// Converts a timeline's slices. `empty` is a slice without any counts.
    pub(super) fn slices<T: Divisible>(&self, short: &[T], empty: &T) -> Vec<T> {
        /// The precision to which a slice is divided.
        const PARTS: usize = 1024;

        let one_part = EvenSplit::all(PARTS, 1).next().expect("there is a part");
        let fill = |sources: &Vec<(usize, f64)>| {
            let mut sum = empty.clone();
            for &(slice, repeats) in sources {
                add_copies(
                    &mut sum,
                    &short[slice],
                    (repeats * PARTS as f64).round() as u64,
                );
            }
            sum.portion(one_part)
        };
        self.slices.iter().map(fill).collect()
    }
}

/// Returns the value for [`Stretch::slices`].
fn slice_sources(
    case: &Case,
    fast_forward: &FastForward,
    bins: &[BinSource],
) -> Vec<Vec<(usize, f64)>> {
    let width = slice_width(case.plan.duration);
    let short_width = slice_width(fast_forward.case.plan.duration);
    let index = |time: Time, width: Duration| (time.as_nanos() / width.as_nanos()) as usize;
    let incidents = fast_forward.case.timed_incidents();
    let periods = incidents.iter().flat_map(Incident::periods);
    let changes: Vec<Time> = periods
        .flat_map(|period| [period.start, period.end])
        .collect();

    let mut slices = vec![vec![0.0; SLICES]; SLICES];
    for bin in bins {
        let Range { start, end } = bin.short_times;
        let repeats =
            bin.times.end.since(bin.times.start).as_secs_f64() / end.since(start).as_secs_f64();

        for short in index(start, short_width)..SLICES {
            let from = Time::ZERO + short_width * short as u32;
            let until = from + short_width;
            let overlap = until.min(end).since(from.max(start));

            // A slice that a change falls into can't fill the time before it, or an incident's effects
            // would show too early.
            let is_early = changes
                .iter()
                .any(|&change| end <= change && change < until);
            let source = if is_early {
                short.saturating_sub(1)
            } else {
                short
            };
            slices[index(bin.times.start, width)][source] +=
                repeats * overlap.as_secs_f64() / short_width.as_secs_f64();
        }
    }

    let nonzero = |row: Vec<f64>| {
        row.into_iter()
            .enumerate()
            .filter(|&(_, repeats)| repeats > 0.0)
            .collect()
    };
    slices.into_iter().map(nonzero).collect()
}

/// Merges `count` copies of `counters` into `sum`, by repeated doubling.
fn add_copies<T: Merge + Clone>(sum: &mut T, counters: &T, mut count: u64) {
    let mut doubled = counters.clone();
    while count > 0 {
        if count % 2 == 1 {
            sum.merge(&doubled);
        }
        count /= 2;
        if count > 0 {
            doubled.merge(&doubled.clone());
        }
    }
}
