//! The items and the windows of time that one trial draws from the plan of its case, and their
//! weights.

use std::ops::Range;

use rand::RngExt;
use rustc_hash::{FxHashMap, FxHashSet};

use edgelag_base::{Duration, KeyId, NamespaceIx, RngStream, Time};
use edgelag_model::case::{Band, CacheGroup, Case, Item, Ranking, Sample};

use crate::counters::{Segmented, weighted};
use crate::trial::Trial;
use crate::trial::arrival::NextArrival;
use crate::trial::item_writes::{GroupItem, Windows, round_randomly};
use crate::trial::key_choice::{ClientKeys, KeyChoice};
use crate::trial::rare_writes::{RareItems, Splitter};
use crate::trial::writers::Writers;

/// The sample of one trial.
pub(crate) struct DrawnSample<'a> {
    pub(crate) plan: &'a Sample,
    /// In the order of [`Sample::items`].
    items: Vec<DrawnItems>,
    /// One for each period.
    windows: Vec<SamplingWindow>,
    /// When operations arrive, in order of time.
    pub(crate) traffic: Vec<Traffic>,
    rare: RareItems,
}

/// The drawn items of namespaces that share them.
#[derive(Default)]
struct DrawnItems {
    in_order: Vec<Item>,
    /// For each, the number of items for which it stands.
    weights: FxHashMap<Item, u64>,
    /// Those for which it is decided in advance whether they have writes in flight at a fault.
    decided: FxHashSet<Item>,
    /// These writes.
    writes_in_flight: Vec<NextArrival>,
}

/// The measured part of a period.
struct SamplingWindow {
    times: Range<Time>,
    weight: u64,
}

/// A time without a gap in the arrivals: one or more windows with their margins.
pub(crate) struct Traffic {
    /// It can begin before the clients of a namespace do; see [`Traffic::times_from`].
    times: Range<Time>,
    /// The start of its first window. Until then, caches fill.
    measured_from: Time,
}

impl Traffic {
    /// Its time for clients that begin at `begins`.
    pub(crate) fn times_from(&self, begins: Time) -> Range<Time> {
        self.times.start.max(begins)..self.times.end
    }
}

impl<'a> DrawnSample<'a> {
    /// Draws the sample of a trial; `None` if the case is simulated in full. `keys` has the choices
    /// of all populations, and `trial` is the root of all random streams of the trial.
    pub(super) fn draw(
        case: &'a Case,
        keys: &[ClientKeys<'a>],
        trial: RngStream,
    ) -> Option<DrawnSample<'a>> {
        let plan = case.sample.as_deref()?;
        let rng_stream = trial.named("sample");

        let mut writers = Writers::poisson(case, keys);
        let in_flight = Windows::new(plan, &writers, &plan.writes_in_flight);
        let draw_items = |group| DrawnItems::draw(plan, group, keys, &in_flight, rng_stream);
        let items = (0..plan.items.len()).map(draw_items).collect();

        let windows = draw_windows(plan, rng_stream.named("time"));
        let mut sample = DrawnSample {
            plan,
            items,
            traffic: with_margins(&windows, plan.margin, case.duration),
            windows,
            rare: RareItems::default(),
        };

        if let Some(rule) = plan.rare_writes {
            let times: Vec<_> = sample.traffic.iter().map(|it| it.times.clone()).collect();
            writers.extend(Writers::periodic(case, keys));
            let windows = Windows::new(plan, &writers, &times);
            let mut splitter =
                Splitter::new(case, plan, rule, &times, windows, rng_stream.named("rare"));
            for (group, drawn) in sample.items.iter().enumerate() {
                for &item in &drawn.in_order {
                    splitter.add(GroupItem { group, item }, drawn.weights[&item]);
                }
            }
            sample.rare = splitter.finish();
        }
        Some(sample)
    }

    /// The measured writes that are drawn in advance: rare ones, and those in flight at faults.
    pub(crate) fn drawn_writes(&self) -> impl Iterator<Item = &NextArrival> {
        let in_flight = self.items.iter().flat_map(|it| &it.writes_in_flight);
        self.rare.writes.iter().chain(in_flight)
    }

    /// Whether [`DrawnSample::drawn_writes`] takes the place of the periodic writes of a key.
    pub(crate) fn draws_periodic_writes_of(&self, namespace: NamespaceIx, key: KeyId) -> bool {
        self.rare.contains(self.item_of(namespace, key))
    }

    /// Whether [`DrawnSample::drawn_writes`] takes the place of the Poisson writes of a key at a
    /// time.
    pub(crate) fn draws_writes_of(&self, namespace: NamespaceIx, key: KeyId, at: Time) -> bool {
        let item = self.item_of(namespace, key);
        let is_in_flight = self.plan.writes_in_flight.iter().any(|it| it.contains(&at));
        self.rare.contains(item)
            || (is_in_flight && self.items[item.group].decided.contains(&item.item))
    }

    /// Whether the [`LossyPurge`](edgelag_model::case::LossyPurge) for a commit is lost; `None` if
    /// that is left to chance.
    pub(crate) fn loses_purge(
        &self,
        namespace: NamespaceIx,
        key: KeyId,
        caches: CacheGroup,
        at: Time,
    ) -> Option<bool> {
        self.rare
            .is_lost(self.item_of(namespace, key), namespace, caches, at)
    }

    /// The drawn keys of a namespace.
    pub(crate) fn keys(&self, namespace: NamespaceIx) -> impl Iterator<Item = KeyId> {
        let sampled = self.plan.namespaces[namespace];
        self.items[sampled.items]
            .in_order
            .iter()
            .flat_map(move |&item| sampled.keys_of(item))
    }

    /// The share of the time with traffic that has passed at `now`, if clients start at `begins`.
    pub(crate) fn share_of_traffic(&self, begins: Time, now: Time) -> f64 {
        let mut passed = Duration::ZERO;
        let mut all = Duration::ZERO;
        for traffic in &self.traffic {
            let Range { start, end } = traffic.times_from(begins);
            passed += now.min(end).since(start);
            all += end.since(start);
        }
        passed.as_secs_f64() / all.as_secs_f64()
    }

    /// The times without arrivals before each traffic, if clients start at `begins`.
    pub(crate) fn gaps(&self, begins: Time) -> Vec<Range<Time>> {
        let mut gaps = Vec::new();
        let mut paused = begins;
        for traffic in &self.traffic {
            let times = traffic.times_from(begins);
            if paused < times.start {
                gaps.push(paused..times.start);
            }
            paused = times.end;
        }
        gaps
    }

    fn item_of(&self, namespace: NamespaceIx, key: KeyId) -> GroupItem {
        let sampled = &self.plan.namespaces[namespace];
        GroupItem {
            group: sampled.items,
            item: Item(key.0 / sampled.keys_per_item),
        }
    }

    fn key_weight(&self, namespace: NamespaceIx, key: KeyId) -> u64 {
        let GroupItem { group, item } = self.item_of(namespace, key);
        let weight = self.items[group].weights.get(&item);
        weight.copied().unwrap_or(0)
    }

    fn weight(&self, namespace: NamespaceIx, key: KeyId, at: Time) -> u64 {
        let Some(period) = self.measuring_period(at) else {
            return 0;
        };
        let of_split = self.rare.weight(self.item_of(namespace, key), period);
        of_split.unwrap_or_else(|| self.windows[period].weight * self.key_weight(namespace, key))
    }

    /// The position of the period in whose window an instant is measured, if any.
    fn measuring_period(&self, at: Time) -> Option<usize> {
        let begun = self.windows.partition_point(|it| it.times.start <= at);
        let period = begun.saturating_sub(1);
        let window = &self.windows[period];

        // If all of the first or last period is measured, so is what precedes or follows it, as far
        // as a full trial would.
        let is_outside = begun == 0 || (begun == self.windows.len() && at >= window.times.end);
        let is_measured = window.times.contains(&at) || (is_outside && window.weight == 1);
        is_measured.then_some(period)
    }

    /// The start of the first window of the traffic that runs at `at`.
    pub(super) fn start_of_window(&self, at: Time) -> Time {
        self.traffic_at(at).measured_from
    }

    /// The last traffic that has begun at `at`, or else the first.
    fn traffic_at(&self, at: Time) -> &Traffic {
        let begun = self.traffic.partition_point(|it| it.times.start <= at);
        &self.traffic[begun.saturating_sub(1)]
    }
}

impl Trial<'_> {
    /// For how many events of the full traffic an event of this key at this time counts: 1 without
    /// a sample, and 0 outside of the measured windows.
    #[inline]
    pub(crate) fn weight(&self, namespace: NamespaceIx, key: KeyId, at: Time) -> u64 {
        match &self.sample {
            Some(sample) => sample.weight(namespace, key, at),
            None => self.weight_without_sample,
        }
    }

    /// Returns the measured nanoseconds. Sampling windows land at random, so a short segment gets
    /// more than its length in some trials and nothing in others.
    pub(crate) fn exposure(&self) -> Segmented<u128> {
        let Case {
            warmup, duration, ..
        } = *self.case;
        let everything = [SamplingWindow {
            times: warmup..duration,
            weight: 1,
        }];
        let windows = self
            .sample
            .as_ref()
            .map_or(&everything[..], |sample| &sample.windows);

        let mut exposure = Segmented::new(0, &self.grid);
        for window in windows {
            self.grid
                .for_each_overlap(window.times.clone(), |bin, nanos| {
                    exposure.record(self.grid.bin_times(bin).start, |sum| {
                        *sum += weighted(nanos, window.weight);
                    });
                });
        }
        exposure.total = duration.since(warmup).as_nanos().into();
        exposure
    }

    /// For how many keys a key stands; 0 if it is not in the sample.
    #[inline]
    pub(crate) fn key_weight(&self, namespace: NamespaceIx, key: KeyId) -> u64 {
        match &self.sample {
            Some(sample) => sample.key_weight(namespace, key),
            None => self.weight_without_sample,
        }
    }

    /// For how many keys a key takes room or time, where a model makes up for the absent ones. It
    /// is its weight, except that a weight which a test forces changes only counts.
    #[inline]
    pub(crate) fn stratum_size(&self, namespace: NamespaceIx, key: KeyId) -> u64 {
        match &self.sample {
            Some(sample) => sample.key_weight(namespace, key),
            None => 1,
        }
    }

    /// The end of the traffic that runs at `at`. In a gap, that lies in the past.
    pub(crate) fn traffic_until(&self, at: Time) -> Time {
        match &self.sample {
            Some(sample) => sample.traffic_at(at).times.end,
            None => self.case.duration,
        }
    }

    /// If the caches of a namespace are still filling at `now`, before time zero or before a
    /// window: when that began.
    #[inline]
    pub(super) fn filling_since(&self, namespace: NamespaceIx, now: Time) -> Option<Time> {
        let Some(sample) = &self.sample else {
            return (now < Time::ZERO).then(|| self.case.namespaces[namespace].begins);
        };

        let traffic = sample.traffic_at(now);
        let times = traffic.times_from(self.case.namespaces[namespace].begins);
        (now < traffic.measured_from).then_some(times.start)
    }
}

/// The requests of the full traffic for which a simulated one stands.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Copies {
    pub(crate) namespace: NamespaceIx,
    pub(crate) key: KeyId,
    /// For how many requests of the same key it stands; at least 1.
    pub(crate) thinning: u64,
}

impl Copies {
    /// How many of them happen at the same instant; 1 without a sample.
    #[inline]
    pub(crate) fn at_once(self, trial: &Trial) -> u64 {
        trial.key_weight(self.namespace, self.key) * self.thinning
    }

    /// How often the request counts if it happens at this time.
    #[inline]
    pub(crate) fn weight(self, trial: &Trial, at: Time) -> u64 {
        trial.weight(self.namespace, self.key, at) * self.thinning
    }
}

impl DrawnItems {
    /// Draws the items of a group. `in_flight` has the times of [`Sample::writes_in_flight`].
    fn draw(
        plan: &Sample,
        group: usize,
        keys: &[ClientKeys],
        in_flight: &Windows,
        parent: RngStream,
    ) -> DrawnItems {
        let rankings = plan.items[group].rankings.iter();
        let orders: Vec<Order> = rankings.map(|ranking| Order::new(ranking, keys)).collect();
        let fault_count = plan.writes_in_flight.len();

        let mut rng = parent.substream(group as u64).rng();
        let mut drawn = DrawnItems::default();
        for (position, order) in orders.iter().enumerate() {
            // Each item must have exactly one chance to be drawn.
            let owned_at = |rank| {
                let item = order.item_at(rank);
                let owner = (0..orders.len()).min_by_key(|&other| orders[other].width_at(item));
                (owner == Some(position)).then_some(GroupItem { group, item })
            };

            for stratum in order.ranking.bands.iter().flat_map(Band::strata) {
                let width = stratum.end - stratum.start;
                let rank = rng.random_range(stratum.clone());
                if width == 1 || fault_count == 0 {
                    if let Some(GroupItem { item, .. }) = owned_at(rank) {
                        drawn.add(item, width.into());
                    }
                    continue;
                }

                // One item stands for those that have no write in flight, and another for the rest.
                let other =
                    stratum.start + (rank - stratum.start + rng.random_range(1..width)) % width;
                for (rank, is_written) in [(rank, false), (other, true)] {
                    let Some(item) = owned_at(rank) else { continue };
                    let writes = in_flight.of(item, 0..fault_count);
                    let share = if is_written {
                        writes.chance()
                    } else {
                        1.0 - writes.chance()
                    };

                    let weight = round_randomly(share * f64::from(width), &mut rng);
                    if weight == 0 {
                        continue;
                    }
                    drawn.add(item.item, weight);
                    drawn.decided.insert(item.item);
                    if is_written {
                        let rng_stream = item.stream(parent.named("in flight"));
                        drawn.writes_in_flight.extend(writes.draw_some(rng_stream));
                    }
                }
            }
        }
        drawn
    }

    fn add(&mut self, item: Item, weight: u64) {
        self.in_order.push(item);
        self.weights.insert(item, weight);
    }
}

/// A ranking with the shuffle that it has in this trial. Shuffled items have one key each.
struct Order<'a> {
    ranking: &'a Ranking,
    shuffled_by: Option<&'a KeyChoice<'a>>,
}

impl<'a> Order<'a> {
    fn new(ranking: &'a Ranking, keys: &'a [ClientKeys<'a>]) -> Order<'a> {
        let chooser = ranking.shuffled_by;
        Order {
            ranking,
            shuffled_by: chooser.map(|chooser| keys[chooser.population].of(chooser.kind)),
        }
    }

    fn item_at(&self, rank: u32) -> Item {
        match self.shuffled_by {
            Some(choice) => Item(choice.key_at(rank).0),
            None => Item(rank),
        }
    }

    fn width_at(&self, item: Item) -> u32 {
        let rank = match self.shuffled_by {
            Some(choice) => choice.rank_of(KeyId(item.0)),
            None => item.0,
        };
        self.ranking.width_at(rank)
    }
}

fn draw_windows(plan: &Sample, rng_stream: RngStream) -> Vec<SamplingWindow> {
    let mut rng = rng_stream.rng();
    let mut windows = Vec::new();
    for period in &plan.periods {
        let length = period.window_length();
        // The padded windows of rare writes must not reach into other periods.
        let spared = u64::from(plan.rare_writes.is_some());
        let earlier = rng.random_range(spared..period.weight - spared);
        let start = period.times.start + Duration::from_nanos(earlier * length.as_nanos());
        windows.push(SamplingWindow {
            times: start..start + length,
            weight: period.weight,
        });
    }
    windows
}

/// The traffic that the windows need. It has no gap that is shorter than the margin, because old
/// entries would survive it.
fn with_margins(windows: &[SamplingWindow], margin: Duration, duration: Time) -> Vec<Traffic> {
    let mut traffic: Vec<Traffic> = Vec::new();
    for window in windows {
        let start = window.times.start.earlier_by(margin);
        let end = (window.times.end + margin).min(duration);
        match traffic.last_mut() {
            Some(last) if start <= last.times.end + margin => last.times.end = end,
            _ => traffic.push(Traffic {
                times: start..end,
                measured_from: window.times.start,
            }),
        }
    }
    traffic
}
