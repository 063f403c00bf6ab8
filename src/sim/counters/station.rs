//! Measures server utilization and queueing at a station.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use edgelag_base::Time;
use edgelag_model::case::{Case, TimeGrid};
use edgelag_stats::{Histogram, Resolution};

use super::stretch::Stretch;
use super::{Merge, Segmentable, Segmented, merge_fields, weighted};

/// A station's load and queue counters after the warm-up. Segments hold only the queue counters.
///
/// Load is recorded as if every machine were as loaded as the busiest one.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct StationCounters {
    /// Busy nanoseconds across all servers, including background work.
    pub busy: u128,
    /// The sum of squared service times in µs², used to estimate the variance of `busy`. If a
    /// sampled request represents `n` simultaneous requests in each of `w` time windows, its term
    /// is scaled by `n² · w`.
    pub busy_squares: u128,
    /// Maximum queue length on any machine.
    pub most_queued: u64,
    /// Queueing delays in nanoseconds, including zeros.
    pub waits: Histogram,
    /// Requests rejected because the queue was full.
    pub refused: u64,
    /// Load per [`TimeGrid`] bin, including the warm-up.
    pub bins: Vec<LoadBin>,
    /// Load keyed by `(machines, bin)`, buffered until the trial ends and the busiest machine is
    /// known.
    #[serde(skip)]
    by_machine: BTreeMap<(MachineRange, usize), LoadBin>,
    #[serde(skip)]
    measured: Range<Time>,
}

/// How to record a request's load: the factor to scale it by and the machine to charge.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LoadWeight {
    pub(crate) factor: u64,
    /// The machines that incur the load, or `None` if the busiest machine is known up front.
    pub(crate) machines: Option<MachineRange>,
}

/// Consecutive machines that are expected to be equally busy, so that their loads can be averaged.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct MachineRange {
    first: u32,
    count: u32,
}

impl MachineRange {
    pub(crate) fn single(machine: u32) -> MachineRange {
        MachineRange::from(machine..machine + 1)
    }

    fn mean_of(self, total: LoadBin) -> LoadBin {
        let count = u128::from(self.count);
        LoadBin {
            busy: total.busy / count,
            background: total.background / count,
            demand: total.demand / count,
            queued: total.queued / count,
        }
    }
}

impl From<Range<u32>> for MachineRange {
    fn from(machines: Range<u32>) -> MachineRange {
        MachineRange {
            first: machines.start,
            count: machines.end - machines.start,
        }
    }
}

/// A station's load during one bin, in nanoseconds summed over servers or requests.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct LoadBin {
    /// Time spent serving requests.
    pub busy: u128,
    /// Time spent on background catch-up work while no request was waiting.
    pub background: u128,
    /// Offered load: the value `busy` would have with no queueing or rejections.
    pub demand: u128,
    /// Time that requests spent in the queue.
    pub queued: u128,
}

merge_fields!(LoadBin {
    busy,
    background,
    demand,
    queued
});

impl StationCounters {
    pub fn empty(case: &Case, grid: &Arc<TimeGrid>) -> Segmented<StationCounters> {
        let total = StationCounters {
            bins: vec![LoadBin::default(); grid.bin_count()],
            measured: case.plan.warmup..case.plan.duration,
            ..StationCounters::default()
        };
        Segmented::new(total, grid)
    }

    fn measured_nanos(&self, times: &Range<Time>) -> u64 {
        times
            .end
            .min(self.measured.end)
            .since(times.start.max(self.measured.start))
            .as_nanos()
    }

    pub(super) fn stretch_series(&mut self, stretch: &Stretch) {
        let bins = stretch.bins.iter().map(|source| {
            let load = self.bins[source.short_bin];
            LoadBin {
                busy: source.amount(load.busy),
                background: source.amount(load.background),
                demand: source.amount(load.demand),
                queued: source.amount(load.queued),
            }
        });
        self.bins = bins.collect();
    }

    pub(super) fn is_compatible_with(&self, other: &StationCounters) -> bool {
        self.bins.len() == other.bins.len() && self.waits.is_valid_for(Resolution::Fine)
    }
}

impl Segmented<StationCounters> {
    /// Records a service interval that represents `weight.factor` requests, of which `simultaneous`
    /// occur at the same instant.
    pub(crate) fn count_service(
        &mut self,
        times: Range<Time>,
        weight: LoadWeight,
        simultaneous: u64,
        is_background: bool,
    ) {
        const NANOS_PER_MICRO: u64 = 1_000;

        let nanos = self.measured_nanos(&times);
        let squares = u128::from(nanos / NANOS_PER_MICRO)
            .pow(2)
            .saturating_mul(weighted(simultaneous, weight.factor));
        self.total.busy += weighted(nanos, weight.factor);
        self.total.busy_squares = self.busy_squares.saturating_add(squares);

        self.add_to_bins(times, weight, |bin| {
            if is_background {
                &mut bin.background
            } else {
                &mut bin.busy
            }
        });
    }

    /// Records offered load. `times` is the service interval an arriving request would get on an
    /// idle server.
    pub(crate) fn count_demand(&mut self, times: Range<Time>, weight: LoadWeight) {
        self.add_to_bins(times, weight, |bin| &mut bin.demand);
    }

    /// Records an interval spent in the queue. `weight` is the waiting requests' combined weight.
    pub(crate) fn count_queued(&mut self, times: Range<Time>, weight: LoadWeight) {
        self.add_to_bins(times, weight, |bin| &mut bin.queued);
    }

    pub(crate) fn count_queue_length(&mut self, times: Range<Time>, length: u64) {
        if self.measured_nanos(&times) > 0 {
            self.record(times.start, |counters| {
                counters.most_queued = counters.most_queued.max(length);
            });
        }
    }

    pub(crate) fn count_wait(&mut self, arrived_at: Time, starts_at: Time, weight: u64) {
        if self.measured.contains(&arrived_at) {
            self.record(arrived_at, |counters| {
                counters
                    .waits
                    .record_times(starts_at.since(arrived_at).as_nanos(), weight);
            });
        }
    }

    pub(crate) fn count_rejection(&mut self, now: Time, weight: u64) {
        if self.measured.contains(&now) {
            self.record(now, |counters| counters.refused += weight);
        }
    }

    #[inline]
    fn add_to_bins(
        &mut self,
        times: Range<Time>,
        weight: LoadWeight,
        counter: impl Fn(&mut LoadBin) -> &mut u128,
    ) {
        self.grid.for_each_overlap(times, |bin, nanos| {
            let load = match weight.machines {
                Some(machines) => self.total.by_machine.entry((machines, bin)).or_default(),
                None => &mut self.total.bins[bin],
            };
            *counter(load) += weighted(nanos, weight.factor);
        });
    }

    /// Fills each segment's load bins with the load on that segment's busiest machine. Does nothing
    /// unless load was tracked per machine.
    pub(crate) fn keep_busiest_machines(&mut self) {
        let mut by_machine = std::mem::take(&mut self.total.by_machine);
        let mut demands: BTreeMap<Option<usize>, BTreeMap<MachineRange, u128>> = BTreeMap::new();
        for (&(machine, bin), load) in &mut by_machine {
            *load = machine.mean_of(*load);
            let segment = demands.entry(self.grid.bin_segment(bin)).or_default();
            *segment.entry(machine).or_default() += load.demand + load.queued;
        }

        for (bin, load) in self.total.bins.iter_mut().enumerate() {
            let machines = demands
                .get(&self.grid.bin_segment(bin))
                .into_iter()
                .flatten();
            if let Some((&busiest, _)) = machines.max_by_key(|&(_, demand)| demand) {
                load.merge(&by_machine.get(&(busiest, bin)).copied().unwrap_or_default());
            }
        }
    }

    /// Spreads a sampling window's load evenly over the `period` it represents.
    pub(super) fn even_out(&mut self, period: Range<Time>) {
        let bins = self.grid.bins_in(period.clone());
        let mut sum = LoadBin::default();
        for bin in &self.bins[bins.clone()] {
            sum.merge(bin);
        }

        for bin in bins {
            let fraction = self.grid.bin_width(bin).as_secs_f64()
                / period.end.since(period.start).as_secs_f64();
            let prorate = |nanos: u128| (nanos as f64 * fraction).round() as u128;
            self.total.bins[bin] = LoadBin {
                busy: prorate(sum.busy),
                background: prorate(sum.background),
                demand: prorate(sum.demand),
                queued: prorate(sum.queued),
            };
        }
    }
}

impl Segmentable for StationCounters {
    fn blank(&self) -> StationCounters {
        StationCounters::default()
    }
}

impl Merge for StationCounters {
    fn merge(&mut self, other: &StationCounters) {
        let StationCounters {
            busy,
            busy_squares,
            most_queued,
            waits,
            refused,
            bins,
            by_machine: _,
            measured: _,
        } = other;
        self.busy += busy;
        self.busy_squares += busy_squares;
        self.most_queued = self.most_queued.max(*most_queued);
        self.waits.merge(waits);
        self.refused += refused;
        self.bins.merge(bins);
    }
}
