//! Sampling plans for cases that are too large to simulate in full.
//!
//! The case keeps its real rates, keys, and duration, but each trial simulates only a weighted
//! subset of the traffic. Three techniques cut the work without changing how a simulated key
//! behaves:
//!
//! - **Stratified key sampling.** Keys are grouped into *strata* by popularity rank, and one random
//!   key represents each stratum.
//! - **Time sampling.** The trial is divided into periods, and one *sampling window* represents
//!   each period.
//! - **Thinning.** Hot-key reads with no side effects arrive at 1/n of their rate and carry weight
//!   n.
//!
//! For rarely written keys, windows that contain a write are oversampled; see [`RareWrites`].
//!
//! Each operation is weighted by its inverse inclusion probability: with 1 key in 100 and 1 window
//! in 10, a read counts 1,000 times. Weighted counts are therefore unbiased (D. G. Horvitz, D. J.
//! Thompson, A generalization of sampling without replacement from a finite universe, JASA 47,
//! 1952).

mod queues;
mod rare_writes;
mod typical_weights;

use std::ops::Range;

use edgelag_base::{ClientGroupIx, Duration, FlowIx, KeyId, Time};

use super::{Case, Item};
use crate::workload::OpKind;

pub use queues::{
    Load, QueueBias, QueueImpact, QueueModel, QueueRules, QueueSize, Resource, UnmodeledQueue,
};
pub use rare_writes::{LossyPurge, RareWrites, occurrence_probability};
pub use typical_weights::{TypicalWeights, WeightMeans};

/// Describes how to sample a case. All trials share the plan, but each draws its own keys and
/// windows.
#[derive(Clone, Debug)]
pub struct SamplingPlan {
    /// One set of strata per group of namespaces linked by flows or change streams.
    pub items: Vec<ItemStrata>,
    /// Per-namespace settings, parallel to `Case::namespaces`.
    pub namespaces: Vec<SampledNamespace>,
    /// Consecutive periods from time zero to the end of the trial.
    pub periods: Vec<SampledPeriod>,
    /// How long unmeasured traffic runs on either side of a window, so that caches, replicas, and
    /// flows are in steady state during the window.
    pub margin: Duration,
    /// How long caches warm up, with queueing disabled, at the start of `margin`.
    pub cache_fill_time: Duration,
    /// When sampling starts. Earlier traffic is simulated in full, because a cold-start backlog
    /// drains too quickly for a sample to capture. [`Time::MIN`] if there is no such backlog.
    pub unsampled_until: Time,
    /// Oversampling settings for rare writes, or `None` if every window uses the real write rates.
    pub rare_writes: Option<RareWrites>,
    /// Sorted, disjoint intervals just before faults. A write issued in one of them is still in
    /// flight when the fault starts. Each stratum samples one key that isn't written during these
    /// intervals, and may add a second key that is.
    pub writes_in_flight: Vec<Range<Time>>,
    /// Flows too rare to show up on randomly drawn keys. Each stratum may add a key on which one of
    /// these flows starts inside a measured window. Empty if `rare_writes` is set.
    pub rare_flows: Vec<FlowIx>,
    /// Whether hot-key reads may be thinned, indexed by [`ClientGroupIx`].
    pub may_thin_reads: Vec<bool>,
    /// Whether bounded caches fill as much as they would without time sampling. If false, hit
    /// ratios are still valid, but evictions and cache contents are unknown.
    pub fills_caches: bool,
    /// Estimated work per trial, in operations.
    pub operations: f64,
    /// The mean sample weights under this plan, indexed by namespace.
    pub weights: Vec<TypicalWeights>,
}

impl SamplingPlan {
    /// The maximum number of writes simulated per key in a gap between windows. Only the latest
    /// writes are kept. Two are enough, because a key that is written less than once per `margin`
    /// rarely has three concurrent writes.
    pub const MAX_WRITES_PER_GAP: u64 = 2;

    /// Returns the total length of a trial's sampling windows, including warm-up.
    pub fn measured_span(&self) -> Duration {
        let mut span = Duration::ZERO;
        for period in &self.periods {
            span += period.window_length();
        }
        span
    }
}

/// Key sampling and read thinning settings for one namespace.
#[derive(Clone, Copy, Debug)]
pub struct SampledNamespace {
    /// Index of this namespace's strata in [`SamplingPlan::items`].
    pub strata_index: usize,
    /// The size of an *item*, a run of consecutive keys that are sampled together. At least 1.
    pub keys_per_item: u32,
    /// The target rate for thinning, in reads per second per key and client group, summed over the
    /// group's locations. A key counts as hot at twice this rate.
    pub thinned_read_rate: f64,
    /// The cap on the thinning factor, at least 1. Larger weights would add too much variance to a
    /// busy queue.
    pub max_thinning: u32,
    /// The floor for thinning, in reads per second per key and cache. The floor keeps hot entries
    /// from going idle or being evicted.
    pub min_cache_read_rate: f64,
}

impl SampledNamespace {
    /// Returns the consecutive keys that make up `item`.
    pub fn item_keys(&self, item: Item) -> impl Iterator<Item = KeyId> + use<> {
        let first = item.0 * self.keys_per_item;
        (first..first + self.keys_per_item).map(KeyId)
    }
}

/// Sampling strata for the items shared by a group of linked namespaces.
#[derive(Clone, Debug)]
pub struct ItemStrata {
    /// The total item count before sampling.
    pub count: u32,
    /// One ranking per distinct popularity order among the clients. Each item belongs to the
    /// ranking that samples it most densely, with ties going to the first.
    pub rankings: Vec<Ranking>,
}

impl ItemStrata {
    /// Returns the number of items sampled per trial, or an upper bound if clients rank item
    /// popularity differently.
    pub fn drawn_count(&self) -> u64 {
        let bands = self.rankings.iter().flat_map(|ranking| &ranking.bands);
        let strata: u64 = bands.map(|band| u64::from(band.strata_count())).sum();
        strata.min(u64::from(self.count))
    }
}

/// A popularity order over the items, partitioned into bands.
#[derive(Clone, Debug)]
pub struct Ranking {
    /// The key distribution whose shuffle ranks the items, or `None` to rank them by index.
    pub shuffled_by: Option<KeyChooser>,
    /// Consecutive bands that cover every rank.
    pub bands: Vec<Band>,
}

impl Ranking {
    /// Returns the maximum stratum size in the band that contains `rank`.
    pub fn width_at(&self, rank: u32) -> u32 {
        let position = self.bands.partition_point(|band| band.ranks.end <= rank);
        self.bands[position].width
    }
}

/// Identifies the key distribution that a client group uses for its reads or its writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct KeyChooser {
    /// The group that picks the keys. Each trial reshuffles the group's key order.
    pub client_group: ClientGroupIx,
    /// Either `Read` or `Write`, where `Write` also covers updates and deletes.
    pub kind: OpKind,
}

/// A contiguous range of ranks with nearly equal popularity.
#[derive(Clone, Debug)]
pub struct Band {
    /// The zero-based popularity ranks in this band.
    pub ranks: Range<u32>,
    /// The maximum number of ranks per stratum, at least 1.
    pub width: u32,
}

impl Band {
    /// Returns how many strata this band splits into.
    pub fn strata_count(&self) -> u32 {
        (self.ranks.end - self.ranks.start).div_ceil(self.width)
    }

    /// Splits the band into one rank range per stratum. The range lengths differ by at most 1.
    pub fn strata(&self) -> impl Iterator<Item = Range<u32>> {
        let ranks = u64::from(self.ranks.end - self.ranks.start);
        let count = u64::from(self.strata_count());
        let first_rank = move |stratum: u64| self.ranks.start + (stratum * ranks / count) as u32;
        (0..count).map(move |stratum| first_rank(stratum)..first_rank(stratum + 1))
    }
}

/// Consecutive timeline slices with roughly constant traffic, represented by one sampling window.
#[derive(Clone, Debug)]
pub struct SampledPeriod {
    /// Zero-based indices of the slices in this period.
    pub slices: Range<usize>,
    /// The period's time span. The last period stops at the end of the trial.
    pub times: Range<Time>,
    /// How many equal windows the period splits into, at least 1. Each trial measures one of them.
    pub weight: u64,
}

impl SampledPeriod {
    /// Returns the length of this period's sampling window.
    pub fn window_length(&self) -> Duration {
        let length = self.times.end.since(self.times.start);
        Duration::from_nanos(length.as_nanos() / self.weight)
    }
}

impl Case {
    /// Returns true if `flow` is listed in [`SamplingPlan::rare_flows`].
    pub fn oversamples(&self, flow: FlowIx) -> bool {
        self.plan
            .sample
            .as_ref()
            .is_some_and(|sample| sample.rare_flows.contains(&flow))
    }

    /// Returns true if evictions can be measured, which is the case unless sampling underfills the
    /// bounded caches.
    pub fn measures_evictions(&self) -> bool {
        let sample = self.plan.sample.as_ref();
        sample.is_none_or(|sample| sample.fills_caches)
    }

    /// Estimates the work per trial, in operations. If a trial simulates all traffic at all
    /// times, this equals [`Case::operations`].
    pub fn simulated_operations(&self) -> f64 {
        match &self.plan.sample {
            Some(sample) => sample.operations,
            None => self.simulated().operations(),
        }
    }

    /// Counts the keys across all namespaces. Namespaces fed by a change stream are skipped, since
    /// they share their source's keys.
    pub fn declared_keys(&self) -> u64 {
        let mut keys = 0;
        for namespace in &self.namespaces {
            if namespace.change_stream.is_none() {
                keys += namespace.catalog.count() as u64;
            }
        }
        keys
    }

    /// Estimates how many of the [`Case::declared_keys`] each trial simulates.
    pub fn simulated_keys(&self) -> u64 {
        let Some(sample) = &self.plan.sample else {
            return self.declared_keys();
        };

        let mut keys = 0;
        for (namespace, sampled) in self.namespaces.iter().zip(&sample.namespaces) {
            if namespace.change_stream.is_none() {
                let items = sample.items[sampled.strata_index].drawn_count();
                keys += items * u64::from(sampled.keys_per_item);
            }
        }
        keys
    }
}
