//! Generates the writes to an item (a range of keys sampled together) in advance, for a set of time
//! windows.
//!
//! Oversampling has to control whether a window contains a write, so these writes replace the ones
//! that clients would generate.

use std::mem;
use std::ops::Range;

use rand::RngExt;

use edgelag_base::dist::standard_exponential;
use edgelag_base::math::ln_1p;
use edgelag_base::{KeyId, Rng, RngStream, Time};
use edgelag_model::case::{Item, SamplingPlan, occurrence_probability};

use crate::trial::arrival::NextArrival;
use crate::trial::writers::{ExpectedArrivals, Writers, draw_weighted_index};

/// Identifies an item within a namespace group (namespaces linked by flows or change streams).
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct GroupItem {
    /// The namespace group's index into `SamplingPlan::items`.
    pub(super) group: usize,
    pub(super) item: Item,
}

impl GroupItem {
    /// Derives this item's RNG substream from `parent`.
    pub(super) fn stream(self, parent: RngStream) -> RngStream {
        parent
            .substream(self.group as u64)
            .substream(u64::from(self.item.0))
    }
}

/// Expected arrival counts per writer and time window.
pub(super) struct WriteWindows<'a> {
    plan: &'a SamplingPlan,
    writers: Vec<WindowedWriters<'a>>,
}

struct WindowedWriters<'a> {
    writers: Writers<'a>,
    expected: Vec<ExpectedArrivals>,
}

/// A Poisson process that generates one item's writes over one or more windows.
///
/// A periodic writer writes each key at most once per window, so any extra events are discarded.
pub(super) struct ItemWrites<'a> {
    sources: Vec<Source<'a>>,
}

/// One component of an item's Poisson write process: a client group writing a single key in a
/// single window.
struct Source<'a> {
    writers: &'a Writers<'a>,
    expected: &'a ExpectedArrivals,
    key: KeyId,
    mean: f64,
}

impl<'a> WriteWindows<'a> {
    /// Computes each writer's expected arrival count for every window in `times`. Skips writers
    /// whose key popularity shifts during the day, since they generate their own arrivals.
    pub(super) fn new(
        plan: &'a SamplingPlan,
        all_writers: &[Writers<'a>],
        times: &[Range<Time>],
    ) -> WriteWindows<'a> {
        let stationary_writers = all_writers
            .iter()
            .filter(|writers| !writers.clients.has_shifting_keys());
        let writers = stationary_writers.map(|writers| WindowedWriters {
            writers: writers.clone(),
            expected: times
                .iter()
                .map(|window| writers.expected_in(window.clone()))
                .collect(),
        });
        WriteWindows {
            plan,
            writers: writers.collect(),
        }
    }

    /// Returns the item's mean write rate, in writes per second.
    pub(super) fn write_rate(&self, item: GroupItem) -> f64 {
        let rates = self
            .writer_key_pairs(item)
            .map(|(entry, key)| entry.writers.key_write_fraction(key) * entry.writers.per_second());
        rates.sum()
    }

    /// Returns the item's write process over a range of window indices.
    pub(super) fn item_writes(&self, item: GroupItem, windows: Range<usize>) -> ItemWrites<'_> {
        let mut sources = Vec::new();
        for (WindowedWriters { writers, expected }, key) in self.writer_key_pairs(item) {
            let fraction = writers.key_write_fraction(key);
            sources.extend(expected[windows.clone()].iter().map(|expected| Source {
                writers,
                expected,
                key,
                mean: poisson_mean(writers, fraction * expected.total()),
            }));
        }
        ItemWrites { sources }
    }

    /// Pairs each of the item's keys with every writer in that key's namespace.
    fn writer_key_pairs(
        &self,
        item: GroupItem,
    ) -> impl Iterator<Item = (&WindowedWriters<'a>, KeyId)> {
        let namespace_plan =
            |entry: &WindowedWriters| &self.plan.namespaces[entry.writers.clients.namespace];
        let group_writers = self
            .writers
            .iter()
            .filter(move |entry| namespace_plan(entry).strata_index == item.group);
        group_writers.flat_map(move |entry| {
            namespace_plan(entry)
                .item_keys(item.item)
                .map(move |key| (entry, key))
        })
    }
}

impl ItemWrites<'_> {
    /// Returns the probability that the item gets at least one write.
    pub(super) fn probability(&self) -> f64 {
        occurrence_probability(self.mean())
    }

    /// Draws the writes and returns them in time order.
    pub(super) fn draw(&self, rng_stream: RngStream) -> Vec<NextArrival> {
        let mut rng = rng_stream.named("count").rng();
        let first = standard_exponential(&mut rng);
        self.draw_arrivals(count_from(first, self.mean(), &mut rng), rng_stream)
    }

    /// Draws the writes, conditioned on at least one occurring.
    pub(super) fn draw_nonempty(&self, rng_stream: RngStream) -> Vec<NextArrival> {
        let mut rng = rng_stream.named("count").rng();
        self.draw_arrivals(draw_positive_count(self.mean(), &mut rng), rng_stream)
    }

    fn mean(&self) -> f64 {
        self.sources.iter().map(|source| source.mean).sum()
    }

    fn draw_arrivals(&self, count: u64, parent: RngStream) -> Vec<NextArrival> {
        let mut rng = parent.named("places").rng();
        let mut writes = Vec::new();
        let mut has_written = vec![false; self.sources.len()];
        for nth in 0..count {
            let index =
                draw_weighted_index(self.sources.iter().map(|source| source.mean), &mut rng);
            let Source {
                writers,
                expected,
                key,
                ..
            } = self.sources[index];
            if writers.is_periodic() && mem::replace(&mut has_written[index], true) {
                continue;
            }

            if let Some(at) = expected.time_before(rng.random::<f64>() * expected.total()) {
                writes.push(writers.draw(key, at, parent.substream(nth), &mut rng));
            }
        }
        writes.sort_by_key(|write| write.arrival.at);
        writes
    }
}

/// Converts an expected write count to a [`Source`]'s Poisson mean.
///
/// For a periodic writer, the mean is chosen so that P(at least one event) equals `writes`.
fn poisson_mean(writers: &Writers, writes: f64) -> f64 {
    if writers.is_periodic() {
        -ln_1p(-writes)
    } else {
        writes
    }
}

/// Samples a zero-truncated Poisson distribution. `mean` is the mean before truncation.
pub(super) fn draw_positive_count(mean: f64, rng: &mut Rng) -> u64 {
    let first = -ln_1p(-rng.random::<f64>() * occurrence_probability(mean));
    count_from(first, mean, rng)
}

/// Counts the events before `end` in a unit-rate Poisson process whose first event is at `first`.
fn count_from(first: f64, end: f64, rng: &mut Rng) -> u64 {
    let mut position = first;
    let mut count = 0;
    while position < end {
        count += 1;
        position += standard_exponential(rng);
    }
    count
}

/// Converts `weight` to an integer by stochastic rounding, which preserves its expected value.
pub(super) fn round_randomly(weight: f64, rng: &mut Rng) -> u64 {
    (weight + rng.random::<f64>()) as u64
}
