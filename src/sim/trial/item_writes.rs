//! Draws the writes of one item in some windows of time, in place of the arrivals of its clients.

use std::mem;
use std::ops::Range;

use rand::RngExt;

use edgelag_base::dist::standard_exponential;
use edgelag_base::math::ln_1p;
use edgelag_base::{KeyId, Rng, RngStream, Time};
use edgelag_model::case::{Item, SamplingPlan, occurrence_probability};

use crate::trial::arrival::NextArrival;
use crate::trial::writers::{ExpectedArrivals, Writers, draw_weighted_index};

/// An item of a group of namespaces.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct GroupItem {
    /// The position in [`SamplingPlan::strata_index`].
    pub(super) group: usize,
    pub(super) item: Item,
}

impl GroupItem {
    /// A random stream of its own.
    pub(super) fn stream(self, parent: RngStream) -> RngStream {
        parent
            .substream(self.group as u64)
            .substream(u64::from(self.item.0))
    }
}

/// The arrivals that all writers expect in each of some windows.
pub(super) struct WriteWindows<'a> {
    plan: &'a SamplingPlan,
    writers: Vec<WindowedWriters<'a>>,
}

struct WindowedWriters<'a> {
    writers: Writers<'a>,
    expected: Vec<ExpectedArrivals>,
}

/// The writes of one item in one or more windows, as a Poisson process. A periodic writer has at most
/// one write in a window, so only the first of its events counts.
pub(super) struct ItemWrites<'a> {
    sources: Vec<Source<'a>>,
}

/// The writes of one key by one population in one window.
struct Source<'a> {
    writers: &'a Writers<'a>,
    expected: &'a ExpectedArrivals,
    key: KeyId,
    mean: f64,
}

impl<'a> WriteWindows<'a> {
    /// Leaves out the writers whose keys shift during the day; their arrivals are drawn as usual.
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

    /// The mean writes of an item per second.
    pub(super) fn write_rate(&self, item: GroupItem) -> f64 {
        let rates = self
            .writer_key_pairs(item)
            .map(|(entry, key)| entry.writers.key_write_fraction(key) * entry.writers.per_second());
        rates.sum()
    }

    /// The writes of an item in the windows at these positions.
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

    /// Each key of an item, with each population that writes to its namespace.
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
    /// The probability that there is any.
    pub(super) fn probability(&self) -> f64 {
        occurrence_probability(self.mean())
    }

    /// Draws them, in order of time.
    pub(super) fn draw(&self, rng_stream: RngStream) -> Vec<NextArrival> {
        let mut rng = rng_stream.named("count").rng();
        let first = standard_exponential(&mut rng);
        self.draw_arrivals(count_from(first, self.mean(), &mut rng), rng_stream)
    }

    /// Draws them, given that there is at least one.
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

/// The mean of a [`Source`] that expects these writes. For a periodic one, they are the probability of
/// any event.
fn poisson_mean(writers: &Writers, writes: f64) -> f64 {
    if writers.is_periodic() {
        -ln_1p(-writes)
    } else {
        writes
    }
}

/// Draws a Poisson count with this mean, given that it is not zero.
pub(super) fn draw_positive_count(mean: f64, rng: &mut Rng) -> u64 {
    let first = -ln_1p(-rng.random::<f64>() * occurrence_probability(mean));
    count_from(first, mean, rng)
}

/// Counts the events from `first` until `end`, in a Poisson process with one event per unit.
fn count_from(first: f64, end: f64, rng: &mut Rng) -> u64 {
    let mut position = first;
    let mut count = 0;
    while position < end {
        count += 1;
        position += standard_exponential(rng);
    }
    count
}

/// Rounds a weight up or down at random, so that its mean stays the same.
pub(super) fn round_randomly(weight: f64, rng: &mut Rng) -> u64 {
    (weight + rng.random::<f64>()) as u64
}
