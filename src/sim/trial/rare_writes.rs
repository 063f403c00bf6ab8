//! Draws in which windows the items of a sample have their rare writes and lost purges, and what
//! their windows weigh then. [`RareWrites`] explains the method.

use std::ops::Range;

use rand::RngExt;
use rustc_hash::{FxHashMap, FxHashSet};

use edgelag_base::{NamespaceIx, Rng, RngStream, Time};
use edgelag_model::case::{CacheGroup, Case, LossyPurge, RareWrites, Sample, chance_of_any};

use crate::trial::arrival::NextArrival;
use crate::trial::item_writes::{GroupItem, Windows, draw_positive_count, round_randomly};
use crate::trial::writers::draw_position;

/// The items of one trial that are rarely written, or rarely lose a purge.
#[derive(Default)]
pub(super) struct RareItems {
    items: FxHashSet<GroupItem>,
    /// All their writes outside of the gaps.
    pub(super) writes: Vec<NextArrival>,
    /// Their weights where those are not the usual ones, by the position of the period.
    weights: FxHashMap<(GroupItem, usize), u64>,
    /// For the items that rarely lose a [`LossyPurge`]: all that they lose.
    losses: FxHashMap<GroupItem, Vec<Loss>>,
}

/// A purge that is lost for the commits of an item in some time. That lasts from one of its writes
/// to the next, so it usually has one commit, and each commit has the true probability of a loss.
struct Loss {
    purge: LossyPurge,
    times: Range<Time>,
}

impl RareItems {
    #[inline]
    pub(super) fn contains(&self, item: GroupItem) -> bool {
        self.items.contains(&item)
    }

    /// The weight of an item in the window of a period, unless it is the usual one.
    #[inline]
    pub(super) fn weight(&self, item: GroupItem, period: usize) -> Option<u64> {
        self.weights.get(&(item, period)).copied()
    }

    /// Whether a [`LossyPurge`] for a commit `at` some time is lost; `None` if that is left to
    /// chance.
    pub(super) fn is_lost(
        &self,
        item: GroupItem,
        namespace: NamespaceIx,
        caches: CacheGroup,
        at: Time,
    ) -> Option<bool> {
        let mut losses = self.losses.get(&item)?.iter();
        Some(losses.any(|Loss { purge, times }| {
            times.contains(&at) && purge.namespace == namespace && purge.caches == caches
        }))
    }
}

/// Draws the [`RareItems`] of a trial, one item after the other.
pub(super) struct Splitter<'a> {
    plan: &'a Sample,
    rule: RareWrites,
    /// The time of traffic in each period.
    times: &'a [Range<Time>],
    windows: Windows<'a>,
    /// By group.
    purges: Vec<Vec<LossyPurge>>,
    rng_stream: RngStream,
    drawn: RareItems,
}

/// What an item does in the window of one period.
struct Visit {
    period: usize,
    writes: Vec<NextArrival>,
    /// The factor on the weight of its window.
    factor: f64,
}

impl<'a> Splitter<'a> {
    /// `times` has the padded window of each period, which are also those of `windows`.
    pub(super) fn new(
        case: &Case,
        plan: &'a Sample,
        rule: RareWrites,
        times: &'a [Range<Time>],
        windows: Windows<'a>,
        rng_stream: RngStream,
    ) -> Splitter<'a> {
        let mut purges = vec![Vec::new(); plan.items.len()];
        for index in case.namespace_indices() {
            purges[plan.namespaces[index].items].extend(case.lossy_purges(index));
        }

        Splitter {
            plan,
            rule,
            times,
            windows,
            purges,
            rng_stream,
            drawn: RareItems::default(),
        }
    }

    /// Decides about an item that stands for `stratum` items.
    pub(super) fn add(&mut self, item: GroupItem, stratum: u64) {
        let rate = self.windows.rate_of(item);
        let hazard = self.purges[item.group].iter().map(|it| it.hazard).sum();
        let has_rare_losses = self.rule.has_rare_losses(rate, hazard);
        if !self.rule.is_rare(rate) && !has_rare_losses {
            return;
        }

        let mut rng = item.stream(self.rng_stream).rng();
        let split_chance = self.rule.split_chance(rate, stratum as f64);
        let mut losses = Vec::new();
        for first in (0..self.times.len()).step_by(2) {
            let mut pair = self.draw_writes(item, split_chance, first, &mut rng);
            if has_rare_losses {
                // At most one of the two loses a purge, so that their weights still add up.
                let luck: f64 = rng.random();
                for (visit, luck) in pair.iter_mut().zip([luck, 1.0 - luck]) {
                    losses.extend(self.draw_losses(item, visit, luck, &mut rng));
                }
            }

            for Visit {
                period,
                writes,
                factor,
            } in pair
            {
                self.drawn.writes.extend(writes);
                if factor != 1.0 {
                    let usual = (self.plan.periods[period].weight * stratum) as f64;
                    let weight = round_randomly(factor * usual, &mut rng);
                    self.drawn.weights.insert((item, period), weight);
                }
            }
        }

        self.drawn.items.insert(item);
        if has_rare_losses {
            self.drawn.losses.insert(item, losses);
        }
    }

    pub(super) fn finish(self) -> RareItems {
        self.drawn
    }

    /// Draws the writes of an item in the pair that begins with the period `first`. Without a
    /// chance of a split, they are not rare.
    fn draw_writes(
        &self,
        item: GroupItem,
        split_chance: f64,
        first: usize,
        rng: &mut Rng,
    ) -> [Visit; 2] {
        let periods = if rng.random() {
            [first, first + 1]
        } else {
            [first + 1, first]
        };
        let mut pair = periods.map(|period| Visit {
            period,
            writes: Vec::new(),
            factor: 1.0,
        });

        let in_window = |period| self.windows.of(item, period..period + 1);
        let stream_of = |period| item.stream(self.rng_stream).substream(period as u64);
        if split_chance == 0.0 {
            for visit in &mut pair {
                visit.writes = in_window(visit.period).draw(stream_of(visit.period));
            }
            return pair;
        }

        // At the peak of a day, a write can be likelier than the mean rate suggests.
        let chances = periods.map(|period| in_window(period).chance());
        let split_chance = split_chance.max(chances[0]).max(chances[1]);
        if rng.random::<f64>() < split_chance {
            // Each period has the write in only half of the splits.
            let [written, quiet] = &mut pair;
            written.writes = in_window(written.period).draw_some(stream_of(written.period));
            written.factor = 2.0 * chances[0] / split_chance;
            quiet.factor = 2.0 * (1.0 - chances[1] / split_chance);
        }
        pair
    }

    /// Draws the lost purges of a visit, and corrects its weight. `luck` is uniform from 0 to 1.
    fn draw_losses(
        &self,
        item: GroupItem,
        visit: &mut Visit,
        luck: f64,
        rng: &mut Rng,
    ) -> Vec<Loss> {
        let purges = &self.purges[item.group];
        let hazards = purges.iter().map(|purge| purge.hazard);
        let expected = visit.writes.len() as f64 * hazards.clone().sum::<f64>();

        // As with writes, a loss is at most so likely that it counts once.
        let true_chance = chance_of_any(expected);
        let windows = visit.factor * self.rule.windows;
        let chance = (windows * true_chance).min(0.5).max(true_chance);
        if luck >= chance {
            visit.factor *= (1.0 - true_chance) / (1.0 - chance);
            return Vec::new();
        }
        visit.factor *= true_chance / chance;

        let window = &self.times[visit.period];
        let start_of = |nth: usize| match visit.writes.get(nth) {
            _ if nth == 0 => window.start,
            Some(write) => write.arrival.at,
            None => window.end,
        };
        let mut losses = Vec::new();
        for _ in 0..draw_positive_count(expected, rng) {
            let nth = rng.random_range(0..visit.writes.len());
            losses.push(Loss {
                purge: purges[draw_position(hazards.clone(), rng)],
                times: start_of(nth)..start_of(nth + 1),
            });
        }
        losses
    }
}
