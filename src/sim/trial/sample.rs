//! The items and the windows of time that one trial draws from the plan of its case, and their
//! weights.

use std::ops::Range;

use rand::RngExt;
use rustc_hash::FxHashMap;

use edgelag_base::{Duration, FlowIx, KeyId, NamespaceIx, Rng, RngStream, Time};
use edgelag_model::case::{Band, CacheGroup, Case, Item, Population, Ranking, Sample};
use edgelag_model::workload::OpKind;

use crate::counters::{Segmented, weighted};
use crate::trial::Trial;
use crate::trial::arrival::NextArrival;
use crate::trial::item_writes::{GroupItem, ItemWrites, Windows, round_randomly};
use crate::trial::key_choice::{ClientKeys, KeyChoice};
use crate::trial::rare_writes::{RareItems, Splitter};
use crate::trial::writers::{Writers, is_notable_arrival};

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
    rare_events: Vec<RareEvent<'a>>,
}

/// The drawn items of namespaces that share them.
#[derive(Default)]
struct DrawnItems {
    in_order: Vec<Item>,
    by_item: FxHashMap<Item, DrawnItem>,
    /// The arrivals that make the [`RareEvent`]s happen.
    forced_arrivals: Vec<NextArrival>,
}

#[derive(Clone, Copy)]
struct DrawnItem {
    /// How many items it represents. That's less than one if few windows have its rare flow.
    weight: f64,
    /// A random offset below one, which makes rounding the weight unbiased.
    dither: f64,
    /// How many of the leading [`RareEvent`]s were decided in advance. The rest is left to chance.
    decided_events: usize,
    stratum: Stratum,
}

/// The items that a drawn item represents.
#[derive(Clone, Copy)]
struct Stratum {
    /// The first item, or `None` if a shuffle scatters them.
    first: Option<u32>,
    width: u32,
}

impl DrawnItem {
    fn weight_in(self, window: &SamplingWindow) -> u64 {
        if self.weight.fract() == 0.0 {
            return self.weight as u64 * window.weight;
        }
        (self.weight * window.weight as f64 + self.dither) as u64
    }

    fn stratum_size(self) -> u64 {
        ((self.weight + self.dither) as u64).max(1)
    }
}

/// Arrivals that matter, but that hardly any randomly drawn item would have.
///
/// Each stratum gets one item with the event and one without, weighted by their probabilities
/// (stratified sampling). If 1% of 500 keys see a signup, they count as 5 keys and as 495.
struct RareEvent<'a> {
    /// The rare flow, or `None` for all other writes that are in flight when a fault starts.
    flow: Option<FlowIx>,
    times: Vec<Range<Time>>,
    arrivals: Windows<'a>,
    /// The largest weight of the windows that contain `times`.
    time_weight: f64,
}

impl<'a> RareEvent<'a> {
    fn list(
        case: &Case,
        plan: &'a Sample,
        writers: &[Writers<'a>],
        windows: &[SamplingWindow],
    ) -> Vec<RareEvent<'a>> {
        let event = |flow, times: Vec<Range<Time>>, time_weight| {
            let mut own = writers.to_vec();
            own.retain(|writers| rare_flow_of(case, writers.clients) == flow);
            RareEvent {
                flow,
                arrivals: Windows::new(plan, &own, &times),
                times,
                time_weight,
            }
        };

        let mut events = Vec::new();
        if !plan.writes_in_flight.is_empty() {
            events.push(event(None, plan.writes_in_flight.clone(), 1.0));
        }
        for &flow in &plan.rare_flows {
            let times = windows.iter().map(|window| window.times.clone()).collect();
            let heaviest = windows.iter().map(|window| window.weight).fold(1, u64::max);
            events.push(event(Some(flow), times, heaviest as f64));
        }
        events
    }

    fn arrivals_of(&self, item: GroupItem) -> ItemWrites<'_> {
        self.arrivals.of(item, 0..self.times.len())
    }
}

fn rare_flow_of(case: &Case, clients: &Population) -> Option<FlowIx> {
    clients
        .step
        .map(|step| step.flow)
        .filter(|&flow| case.oversamples(flow))
}

/// The measured part of a period.
struct SamplingWindow {
    times: Range<Time>,
    weight: u64,
}

/// A time without a gap in the arrivals: one or more windows with their margins.
pub(crate) struct Traffic {
    /// It can exceed the time in which a namespace's clients are active; see [`Traffic::within`].
    times: Range<Time>,
    /// The start of its first window. Until then, caches fill.
    measured_from: Time,
}

impl Traffic {
    /// Returns the part of its time in which clients are `active`.
    pub(crate) fn within(&self, active: &Range<Time>) -> Range<Time> {
        self.times.start.max(active.start)..self.times.end.min(active.end)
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
        let windows = draw_windows(plan, rng_stream.named("time"));
        let rare_events = RareEvent::list(case, plan, &writers, &windows);
        let draw_items = |group| DrawnItems::draw(plan, group, keys, &rare_events, rng_stream);
        let items = (0..plan.items.len()).map(draw_items).collect();

        let mut sample = DrawnSample {
            plan,
            items,
            traffic: with_margins(&windows, plan.margin),
            windows,
            rare: RareItems::default(),
            rare_events,
        };

        if let Some(rule) = plan.rare_writes {
            let times: Vec<_> = sample.traffic.iter().map(|it| it.times.clone()).collect();
            writers.extend(Writers::periodic(case, keys));
            let windows = Windows::new(plan, &writers, &times);
            let mut splitter =
                Splitter::new(case, plan, rule, &times, windows, rng_stream.named("rare"));
            for (group, drawn) in sample.items.iter().enumerate() {
                for &item in &drawn.in_order {
                    splitter.add(
                        GroupItem { group, item },
                        drawn.by_item[&item].stratum_size(),
                    );
                }
            }
            sample.rare = splitter.finish();
        }
        Some(sample)
    }

    /// Returns the measured arrivals that are drawn in advance.
    pub(crate) fn drawn_writes(&self) -> impl Iterator<Item = &NextArrival> {
        let forced = self.items.iter().flat_map(|items| &items.forced_arrivals);
        self.rare.writes.iter().chain(forced)
    }

    /// Whether [`DrawnSample::drawn_writes`] takes the place of the periodic writes of a key.
    pub(crate) fn draws_periodic_writes_of(&self, namespace: NamespaceIx, key: KeyId) -> bool {
        self.rare.contains(self.item_of(namespace, key))
    }

    /// Returns true if [`DrawnSample::drawn_writes`] takes the place of this Poisson arrival.
    pub(crate) fn replaces_arrival(
        &self,
        case: &Case,
        clients: &Population,
        kind: OpKind,
        key: KeyId,
        at: Time,
    ) -> bool {
        if !is_notable_arrival(case, clients, kind) {
            return false;
        }

        let flow = rare_flow_of(case, clients);
        let covers = |event: &RareEvent| {
            event.flow == flow && event.times.iter().any(|times| times.contains(&at))
        };
        let decided = self
            .drawn_item(clients.namespace, key)
            .map_or(0, |item| item.decided_events);
        self.rare.contains(self.item_of(clients.namespace, key))
            || self.rare_events[..decided].iter().any(covers)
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

    /// The share of the time with traffic that has passed at `now`.
    pub(crate) fn share_of_traffic(&self, active: &Range<Time>, now: Time) -> f64 {
        let mut passed = Duration::ZERO;
        let mut all = Duration::ZERO;
        for traffic in &self.traffic {
            let Range { start, end } = traffic.within(active);
            passed += now.min(end).since(start);
            all += end.since(start);
        }
        passed.as_secs_f64() / all.as_secs_f64()
    }

    /// The times without arrivals before each traffic.
    pub(crate) fn gaps(&self, active: &Range<Time>) -> Vec<Range<Time>> {
        let mut gaps = Vec::new();
        let mut paused = active.start;
        for traffic in &self.traffic {
            let times = traffic.within(active);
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

    fn drawn_item(&self, namespace: NamespaceIx, key: KeyId) -> Option<DrawnItem> {
        let GroupItem { group, item } = self.item_of(namespace, key);
        self.items[group].by_item.get(&item).copied()
    }

    fn key_weight(&self, namespace: NamespaceIx, key: KeyId) -> u64 {
        self.drawn_item(namespace, key)
            .map_or(0, DrawnItem::stratum_size)
    }

    fn weight(&self, namespace: NamespaceIx, key: KeyId, at: Time) -> u64 {
        if at < self.plan.unsampled_until {
            return 1;
        }
        let Some(period) = self.measuring_period(at) else {
            return 0;
        };
        let of_split = self.rare.weight(self.item_of(namespace, key), period);
        of_split.unwrap_or_else(|| {
            self.drawn_item(namespace, key)
                .map_or(0, |item| item.weight_in(&self.windows[period]))
        })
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
        &self.traffic[self.traffic_position(at)]
    }

    fn traffic_position(&self, at: Time) -> usize {
        let begun = self
            .traffic
            .partition_point(|traffic| traffic.times.start <= at);
        begun.saturating_sub(1)
    }

    /// Returns how many keys a key represents around this time, if its rare writes are oversampled.
    fn split_key_weight(&self, namespace: NamespaceIx, key: KeyId, at: Time) -> Option<f64> {
        // With rare writes, each period has its own stretch of traffic.
        self.plan.rare_writes?;
        let period = self.traffic_position(at);
        let weight = self.rare.weight(self.item_of(namespace, key), period)?;
        Some(weight as f64 / self.windows[period].weight as f64)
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

    /// The end of the traffic that runs at `at`, without the cooldown. In a gap, that lies in the past.
    pub(crate) fn traffic_until(&self, at: Time) -> Time {
        match &self.sample {
            Some(sample) => sample.traffic_at(at).times.end.min(self.case.duration),
            None => self.case.duration,
        }
    }

    /// See [`Sample::unsampled_until`].
    #[inline]
    pub(crate) fn unsampled_until(&self) -> Time {
        self.sample
            .as_ref()
            .map_or(Time::MIN, |sample| sample.plan.unsampled_until)
    }

    /// Returns the time in which queues settled before the current window. Returns `None` in a gap,
    /// and while empty caches would flood the queues after one.
    pub(crate) fn queue_warm_up(&self, now: Time) -> Option<Range<Time>> {
        let sample = self.sample.as_ref()?;
        let Traffic {
            times,
            measured_from,
        } = sample.traffic_at(now);
        let start = if times.start <= self.begins {
            self.case.queues_begin.max(self.begins)
        } else {
            (times.start + sample.plan.cache_fill_time).min(*measured_from)
        };

        let is_open = start <= now && (now < times.end || times.end >= self.case.duration);
        is_open.then_some(start..*measured_from)
    }

    /// Returns when a namespace's traffic stops for good.
    pub(crate) fn last_arrival_time(&self, namespace: NamespaceIx) -> Time {
        let end = self.case.traffic_times(namespace).end;
        self.sample
            .as_ref()
            .map_or(end, |sample| sample.traffic_at(end).times.end.min(end))
    }

    /// If the caches of a namespace are still filling at `now`, before time zero or before a
    /// window: when that began.
    #[inline]
    pub(super) fn filling_since(&self, namespace: NamespaceIx, now: Time) -> Option<Time> {
        let Some(sample) = &self.sample else {
            return (now < Time::ZERO).then(|| self.case.namespaces[namespace].begins);
        };

        let traffic = sample.traffic_at(now);
        let times = traffic.within(&self.case.traffic_times(namespace));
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
    /// Returns how many of them happen at the same instant, which is 1 without a sample.
    #[inline]
    pub(crate) fn at_once(self, trial: &Trial, at: Time) -> u64 {
        if at < trial.unsampled_until() {
            return 1;
        }
        trial.key_weight(self.namespace, self.key) * self.thinning
    }

    /// Returns how many of them load a queue, which discounts oversampled writes and their effects.
    ///
    /// Reads of a key that represents only itself keep their weight. Such a key may be hot, and
    /// reweighting would double its load in every other window.
    pub(crate) fn queue_weight(self, trial: &Trial, at: Time, is_write: bool) -> f64 {
        if let Some(sample) = &trial.sample
            && let Some(keys) = sample.split_key_weight(self.namespace, self.key, at)
            && (is_write || sample.key_weight(self.namespace, self.key) > 1)
        {
            return keys * self.thinning as f64;
        }
        self.at_once(trial, at) as f64
    }

    /// Returns the keys of these requests if those are consecutive, and otherwise the simulated key.
    pub(crate) fn stratum(self, trial: &Trial, at: Time) -> Range<u32> {
        if let Some(sample) = &trial.sample
            && at >= sample.plan.unsampled_until
            && let Some(item) = sample.drawn_item(self.namespace, self.key)
            && let Some(first) = item.stratum.first
        {
            return first..first + item.stratum.width;
        }
        self.key.0..self.key.0 + 1
    }

    /// How often the request counts if it happens at this time.
    #[inline]
    pub(crate) fn weight(self, trial: &Trial, at: Time) -> u64 {
        trial.weight(self.namespace, self.key, at) * self.thinning
    }
}

impl DrawnItems {
    /// Draws the items of a group.
    fn draw(
        plan: &Sample,
        group: usize,
        keys: &[ClientKeys],
        events: &[RareEvent],
        parent: RngStream,
    ) -> DrawnItems {
        let rankings = plan.items[group].rankings.iter();
        let orders: Vec<Order> = rankings.map(|ranking| Order::new(ranking, keys)).collect();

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
                let first = rng.random_range(0..width);
                let represented = Stratum {
                    first: order.shuffled_by.is_none().then_some(stratum.start),
                    width,
                };

                // Each event needs an item of its own, and one more item has none of them.
                let events = &events[..events.len().min(width as usize - 1)];
                for nth in 0..=events.len() {
                    if let Some(item) = owned_at(stratum.start + (first + nth as u32) % width) {
                        drawn.add(
                            item,
                            represented,
                            &events[..nth],
                            events.get(nth),
                            parent,
                            &mut rng,
                        );
                    }
                }
            }
        }
        drawn
    }

    /// Adds an item that has none of the `absent` events, but has the `forced` one. It represents
    /// all such items in its `stratum`.
    fn add(
        &mut self,
        item: GroupItem,
        stratum: Stratum,
        absent: &[RareEvent],
        forced: Option<&RareEvent>,
        parent: RngStream,
        rng: &mut Rng,
    ) {
        let chance = |event: &RareEvent| event.arrivals_of(item).chance();
        let mut drawn = DrawnItem {
            stratum,
            weight: stratum.width.into(),
            dither: 0.0,
            decided_events: absent.len() + usize::from(forced.is_some()),
        };

        // Rounding drops the items that would count for less than one operation.
        if drawn.decided_events > 0 {
            let probability = forced.map_or(1.0, chance)
                * absent
                    .iter()
                    .map(|event| 1.0 - chance(event))
                    .product::<f64>();
            let scale = forced.map_or(1.0, |event| event.time_weight);
            drawn.weight = round_randomly(probability * drawn.weight * scale, rng) as f64 / scale;
            drawn.dither = rng.random();
        }
        if drawn.weight == 0.0 {
            return;
        }

        self.in_order.push(item.item);
        self.by_item.insert(item.item, drawn);
        if let Some(event) = forced {
            let rng_stream = item.stream(parent.named("forced"));
            self.forced_arrivals
                .extend(event.arrivals_of(item).draw_some(rng_stream));
        }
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
fn with_margins(windows: &[SamplingWindow], margin: Duration) -> Vec<Traffic> {
    let mut traffic: Vec<Traffic> = Vec::new();
    for window in windows {
        let start = window.times.start.earlier_by(margin);
        let end = window.times.end + margin;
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
