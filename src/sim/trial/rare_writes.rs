//! Oversamples rare writes and lost purges, which most sampling windows would otherwise miss.
//!
//! A trial is divided into periods, each with one sampling window. A *split* takes two consecutive
//! windows, forces a write into one, and suppresses writes in the other. Reweighting removes the
//! bias: if 1% of windows really contain a write and every pair is split, the weights are scaled by
//! 0.02 and 1.98. See [`RareWrites`] for the method.

use std::ops::Range;

use rand::RngExt;
use rustc_hash::{FxHashMap, FxHashSet};

use edgelag_base::{NamespaceIx, Rng, RngStream, Time};
use edgelag_model::case::{
    CacheGroup, Case, LossyPurge, RareWrites, SamplingPlan, occurrence_probability,
};

use crate::trial::arrival::NextArrival;
use crate::trial::item_writes::{GroupItem, WriteWindows, draw_positive_count, round_randomly};
use crate::trial::writers::draw_weighted_index;

/// A trial's pre-drawn writes and purge losses, for items where either is rare. An item is a run of
/// keys that are sampled together.
#[derive(Default)]
pub(super) struct RareItems {
    items: FxHashSet<GroupItem>,
    /// The pre-drawn writes to these items, covering the sampling windows and their margins.
    pub(super) writes: Vec<NextArrival>,
    /// Weight overrides, keyed by item and period index.
    weights: FxHashMap<(GroupItem, usize), u64>,
    /// Lost purges (see [`LossyPurge`]) by item. Covers only items that rarely lose one.
    losses: FxHashMap<GroupItem, Vec<PurgeLoss>>,
}

/// A time range in which `purge` is lost for every commit to an item.
///
/// The range runs from one write to the next, so it usually covers a single commit, and every
/// commit keeps its true loss probability.
struct PurgeLoss {
    purge: LossyPurge,
    times: Range<Time>,
}

impl RareItems {
    #[inline]
    pub(super) fn contains(&self, item: GroupItem) -> bool {
        self.items.contains(&item)
    }

    /// Returns the item's weight override for `period`, or `None` if the default weight applies.
    #[inline]
    pub(super) fn weight(&self, item: GroupItem, period: usize) -> Option<u64> {
        self.weights.get(&(item, period)).copied()
    }

    /// Returns whether the [`LossyPurge`] for a commit at time `at` is lost, or `None` if the
    /// item's losses weren't pre-drawn.
    pub(super) fn is_lost(
        &self,
        item: GroupItem,
        namespace: NamespaceIx,
        caches: CacheGroup,
        at: Time,
    ) -> Option<bool> {
        let mut losses = self.losses.get(&item)?.iter();
        Some(losses.any(|PurgeLoss { purge, times }| {
            times.contains(&at) && purge.namespace == namespace && purge.caches == caches
        }))
    }
}

/// Builds a trial's [`RareItems`] one item at a time.
pub(super) struct Splitter<'a> {
    plan: &'a SamplingPlan,
    rule: RareWrites,
    /// Each period's sampling window, including margins.
    times: &'a [Range<Time>],
    windows: WriteWindows<'a>,
    /// Lossy purges, indexed by namespace group.
    purges: Vec<Vec<LossyPurge>>,
    rng_stream: RngStream,
    rare_items: RareItems,
}

/// The writes drawn for one item in one sampling window.
struct WindowDraw {
    period: usize,
    writes: Vec<NextArrival>,
    /// Multiplier for the window's default weight.
    factor: f64,
}

impl<'a> Splitter<'a> {
    /// Creates a splitter. `times` holds each period's padded window, and `windows` must be built
    /// from the same ranges.
    pub(super) fn new(
        case: &Case,
        plan: &'a SamplingPlan,
        rule: RareWrites,
        times: &'a [Range<Time>],
        windows: WriteWindows<'a>,
        rng_stream: RngStream,
    ) -> Splitter<'a> {
        let mut purges = vec![Vec::new(); plan.items.len()];
        for index in case.namespace_indices() {
            purges[plan.namespaces[index].strata_index].extend(case.lossy_purges(index));
        }

        Splitter {
            plan,
            rule,
            times,
            windows,
            purges,
            rng_stream,
            rare_items: RareItems::default(),
        }
    }

    /// Pre-draws the writes and lost purges for `item`, which represents `stratum_size` items. Does
    /// nothing if neither is rare.
    pub(super) fn add(&mut self, item: GroupItem, stratum_size: u64) {
        let rate = self.windows.write_rate(item);
        let hazard = self.purges[item.group]
            .iter()
            .map(|purge| purge.hazard)
            .sum();
        let has_rare_losses = self.rule.has_rare_losses(rate, hazard);
        if !self.rule.is_rare(rate) && !has_rare_losses {
            return;
        }

        let mut rng = item.stream(self.rng_stream).rng();
        let split_probability = self.rule.split_probability(rate, stratum_size as f64);
        let mut losses = Vec::new();
        for first in (0..self.times.len()).step_by(2) {
            let mut pair = self.draw_writes(item, split_probability, first, &mut rng);
            if has_rare_losses {
                // Use antithetic variates so that oversampling forces a lost purge in at most one
                // window per pair. This keeps the pair's total weight stable.
                let variate: f64 = rng.random();
                for (draw, variate) in pair.iter_mut().zip([variate, 1.0 - variate]) {
                    losses.extend(self.draw_losses(item, draw, variate, &mut rng));
                }
            }

            for WindowDraw {
                period,
                writes,
                factor,
            } in pair
            {
                self.rare_items.writes.extend(writes);
                if factor != 1.0 {
                    let default_weight = (self.plan.periods[period].weight * stratum_size) as f64;
                    let weight = round_randomly(factor * default_weight, &mut rng);
                    self.rare_items.weights.insert((item, period), weight);
                }
            }
        }

        self.rare_items.items.insert(item);
        if has_rare_losses {
            self.rare_items.losses.insert(item, losses);
        }
    }

    pub(super) fn finish(self) -> RareItems {
        self.rare_items
    }

    /// Draws the item's writes for periods `first` and `first + 1`. A `split_probability` of zero
    /// means that writes aren't rare, so they're drawn at their natural rate.
    fn draw_writes(
        &self,
        item: GroupItem,
        split_probability: f64,
        first: usize,
        rng: &mut Rng,
    ) -> [WindowDraw; 2] {
        let periods = if rng.random() {
            [first, first + 1]
        } else {
            [first + 1, first]
        };
        let mut pair = periods.map(|period| WindowDraw {
            period,
            writes: Vec::new(),
            factor: 1.0,
        });

        let writes_in = |period| self.windows.item_writes(item, period..period + 1);
        let stream_for = |period| item.stream(self.rng_stream).substream(period as u64);
        if split_probability == 0.0 {
            for draw in &mut pair {
                draw.writes = writes_in(draw.period).draw(stream_for(draw.period));
            }
            return pair;
        }

        // `split_probability` must be at least each window's write probability, but is based on the
        // mean rate and can fall short during the daily peak.
        let write_probabilities = periods.map(|period| writes_in(period).probability());
        let split_probability = split_probability
            .max(write_probabilities[0])
            .max(write_probabilities[1]);
        if rng.random::<f64>() < split_probability {
            // Scale by 2 because each period in the pair gets the write only half the time.
            let [written, quiet] = &mut pair;
            written.writes = writes_in(written.period).draw_nonempty(stream_for(written.period));
            written.factor = 2.0 * write_probabilities[0] / split_probability;
            quiet.factor = 2.0 * (1.0 - write_probabilities[1] / split_probability);
        }
        pair
    }

    /// Draws a window's lost purges by importance sampling and reweights `draw` to match. `variate`
    /// must be uniform on [0, 1].
    fn draw_losses(
        &self,
        item: GroupItem,
        draw: &mut WindowDraw,
        variate: f64,
        rng: &mut Rng,
    ) -> Vec<PurgeLoss> {
        let purges = &self.purges[item.group];
        let hazards = purges.iter().map(|purge| purge.hazard);
        let expected_losses = draw.writes.len() as f64 * hazards.clone().sum::<f64>();

        // Oversample losses just enough to cancel the window's time-sampling weight. Cap the
        // boosted probability at 0.5, but never go below the true probability.
        let true_probability = occurrence_probability(expected_losses);
        let windows = draw.factor * self.rule.windows;
        let boosted_probability = (windows * true_probability).min(0.5).max(true_probability);
        if variate >= boosted_probability {
            draw.factor *= (1.0 - true_probability) / (1.0 - boosted_probability);
            return Vec::new();
        }
        draw.factor *= true_probability / boosted_probability;

        let window = &self.times[draw.period];
        let interval_start = |nth: usize| match draw.writes.get(nth) {
            _ if nth == 0 => window.start,
            Some(write) => write.arrival.at,
            None => window.end,
        };
        let mut losses = Vec::new();
        for _ in 0..draw_positive_count(expected_losses, rng) {
            let nth = rng.random_range(0..draw.writes.len());
            losses.push(PurgeLoss {
                purge: purges[draw_weighted_index(hazards.clone(), rng)],
                times: interval_start(nth)..interval_start(nth + 1),
            });
        }
        losses
    }
}
