//! The plan by which each trial of a large case simulates only a weighted sample of its traffic.
//!
//! The case keeps its true rates, keys and duration. A sample leaves out operations in three ways,
//! none of which changes what happens to a simulated key:
//!
//! - **Keys.** The ranks are cut into *strata*. One key is drawn from each, and counts for all.
//! - **Time.** The duration is cut into periods. One *sampling window* of each is measured, and
//!   counts for the whole period.
//! - **Hot reads.** Reads of popular keys that would change nothing are *thinned*: they arrive n
//!   times less often, and count n times.
//!
//! Keys that hardly ever change get more than their share of windows with a write; see
//! [`RareWrites`].
//!
//! The weight of an operation is the inverse of its chance to be measured, so weighted counts have
//! the expectation of the full counts (D. G. Horvitz, D. J. Thompson, A generalization of sampling
//! without replacement from a finite universe, JASA 47, 1952).

mod eligibility;
mod hedge_storm;
mod queues;
mod rare_writes;
mod typical_weights;

use std::ops::Range;

use edgelag_base::{ClientGroupIx, Duration, FlowIx, KeyId, Time};

use super::{Case, Item};
use crate::workload::OpKind;

pub use eligibility::SamplingObstacle;
pub use queues::{
    Load, QueueBias, QueueImpact, QueueModel, QueueRules, QueueSize, Resource, UnmodeledQueue,
};
pub use rare_writes::{LossyPurge, RareWrites, occurrence_probability};
pub use typical_weights::{TypicalWeights, WeightMeans};

/// What each trial of a case simulates. The trials draw their keys and windows themselves.
#[derive(Clone, Debug)]
pub struct SamplingPlan {
    /// The strata of each group of namespaces that flows or streams of changes link.
    pub items: Vec<ItemStrata>,
    /// In the order of the namespaces of the case.
    pub namespaces: Vec<SampledNamespace>,
    /// They cover the time from zero to the end of the trial, in order.
    pub periods: Vec<SampledPeriod>,
    /// How long traffic runs before and after each window without being counted, so that caches,
    /// replicas and flows are as in a long run.
    pub margin: Duration,
    /// The first part of a margin, in which caches fill and no request queues.
    pub cache_fill_time: Duration,
    /// All traffic is simulated until this time, because the backlog after a cold start is over too
    /// quickly for a sample to resolve. [`Time::MIN`] in other cases.
    pub unsampled_until: Time,
    /// `None` if all keys are written at their true rates in every window.
    pub rare_writes: Option<RareWrites>,
    /// The times in which a write is caught by the start of a fault; ascending and disjoint. Each
    /// stratum has one key that is not written then, and can have a second one that is.
    pub writes_in_flight: Vec<Range<Time>>,
    /// The flows that hardly any randomly drawn key would have. Likewise, each stratum can have an
    /// extra key on which such a flow starts in a measured window. Empty with `rare_writes`.
    pub rare_flows: Vec<FlowIx>,
    /// Whether limited caches become as full as with all the time. If not, their hits are still
    /// true, but their evictions and their contents are not known.
    pub fills_caches: bool,
    /// The approximate work of a trial, in operations.
    pub operations: f64,
    /// The weights that follow from all this, in the order of the namespaces.
    pub weights: Vec<TypicalWeights>,
}

impl SamplingPlan {
    /// Each key gets this many last writes in each gap. Three writes that are all concurrent are
    /// rare for a key that has none in a margin.
    pub const MAX_WRITES_PER_GAP: u64 = 2;

    /// The time that is measured in a trial, including the warm-up.
    pub fn measured_span(&self) -> Duration {
        let mut span = Duration::ZERO;
        for period in &self.periods {
            span += period.window_length();
        }
        span
    }
}

/// How the keys of one namespace are sampled.
#[derive(Clone, Copy, Debug)]
pub struct SampledNamespace {
    /// The position of its strata in [`SamplingPlan::items`].
    pub strata_index: usize,
    /// The number of neighboring keys that form an item, and are drawn together; at least 1.
    pub keys_per_item: u32,
    /// The rate per second to which the reads of a hot key by one population are thinned, over all
    /// its locations. A key is hot if it has twice this rate.
    pub thinned_read_rate: f64,
    /// The most reads that one thinned read represents, at least 1. Heavier reads would add too
    /// much noise to a busy queue.
    pub max_thinning: u32,
    /// Thinning leaves a cache at least this many reads of a key per second, so that its entry
    /// neither becomes idle nor is evicted.
    pub min_cache_read_rate: f64,
}

impl SampledNamespace {
    /// The keys that form an item.
    pub fn item_keys(&self, item: Item) -> impl Iterator<Item = KeyId> + use<> {
        let first = item.0 * self.keys_per_item;
        (first..first + self.keys_per_item).map(KeyId)
    }
}

/// The strata of the items that some namespaces share.
#[derive(Clone, Debug)]
pub struct ItemStrata {
    /// The number of all items.
    pub count: u32,
    /// One for each order in which clients find the items popular. An item belongs to the ranking
    /// that samples it most densely; of several, to the first.
    pub rankings: Vec<Ranking>,
}

impl ItemStrata {
    /// The number of items that a trial draws; at most this many if there are several rankings.
    pub fn drawn_count(&self) -> u64 {
        let bands = self.rankings.iter().flat_map(|ranking| &ranking.bands);
        let strata: u64 = bands.map(|band| u64::from(band.strata_count())).sum();
        strata.min(u64::from(self.count))
    }
}

/// An order of the items, cut into bands.
#[derive(Clone, Debug)]
pub struct Ranking {
    /// Whose shuffle gives the order; `None` for the order of their numbers.
    pub shuffled_by: Option<KeyChooser>,
    /// They cover all ranks, in order.
    pub bands: Vec<Band>,
}

impl Ranking {
    /// The width of the strata at a rank.
    pub fn width_at(&self, rank: u32) -> u32 {
        let position = self.bands.partition_point(|band| band.ranks.end <= rank);
        self.bands[position].width
    }
}

/// A population, as it chooses the keys for one kind of operations.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct KeyChooser {
    /// Its shuffle is drawn anew in each trial.
    pub client_group: ClientGroupIx,
    /// `Read`, or `Write` for all kinds that write.
    pub kind: OpKind,
}

/// Successive ranks of nearly equal popularity.
#[derive(Clone, Debug)]
pub struct Band {
    /// Counted from 0.
    pub ranks: Range<u32>,
    /// The greatest number of ranks in one of its strata, at least 1.
    pub width: u32,
}

impl Band {
    /// The number of its strata.
    pub fn strata_count(&self) -> u32 {
        (self.ranks.end - self.ranks.start).div_ceil(self.width)
    }

    /// The ranks of each stratum. Their numbers differ by at most 1.
    pub fn strata(&self) -> impl Iterator<Item = Range<u32>> {
        let ranks = u64::from(self.ranks.end - self.ranks.start);
        let count = u64::from(self.strata_count());
        let first_rank = move |stratum: u64| self.ranks.start + (stratum * ranks / count) as u32;
        (0..count).map(move |stratum| first_rank(stratum)..first_rank(stratum + 1))
    }
}

/// A run of whole slices of the timeline, in which the traffic is about the same.
#[derive(Clone, Debug)]
pub struct SampledPeriod {
    /// The numbers of its slices, from 0.
    pub slices: Range<usize>,
    /// Its time. The last period ends with the trial.
    pub times: Range<Time>,
    /// The number of equal windows, of which a trial measures one; at least 1.
    pub weight: u64,
}

impl SampledPeriod {
    /// The length of the window that is measured.
    pub fn window_length(&self) -> Duration {
        let length = self.times.end.since(self.times.start);
        Duration::from_nanos(length.as_nanos() / self.weight)
    }
}

impl Case {
    /// Returns true if a flow is one of [`SamplingPlan::rare_flows`].
    pub fn oversamples(&self, flow: FlowIx) -> bool {
        self.sample
            .as_ref()
            .is_some_and(|sample| sample.rare_flows.contains(&flow))
    }

    /// Whether trials measure the evictions of limited caches.
    pub fn measures_evictions(&self) -> bool {
        let sample = self.sample.as_ref();
        sample.is_none_or(|sample| sample.fills_caches)
    }

    /// The approximate work of a trial, in operations: [`Case::operations`], or fewer if it is
    /// sampled.
    pub fn simulated_operations(&self) -> f64 {
        match &self.sample {
            Some(sample) => sample.operations,
            None => self.operations(),
        }
    }

    /// The number of keys in all namespaces. One with a source has the keys of that source.
    pub fn declared_keys(&self) -> u64 {
        let mut keys = 0;
        for namespace in &self.namespaces {
            if namespace.change_stream.is_none() {
                keys += namespace.catalog.count() as u64;
            }
        }
        keys
    }

    /// About how many of [`Case::declared_keys`] a trial simulates.
    pub fn simulated_keys(&self) -> u64 {
        let Some(sample) = &self.sample else {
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
