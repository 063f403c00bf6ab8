//! Picks the keys and time windows that a trial simulates when the full workload is too expensive.
//!
//! Each trial draws a stratified sample from its case's plan and weights events to compensate. If a
//! key represents 500 keys and a window covers a tenth of its period, each read counts 5,000 times.

use std::ops::Range;

use rand::RngExt;
use rustc_hash::FxHashMap;

use edgelag_base::{Duration, FlowIx, KeyId, NamespaceIx, Rng, RngStream, Time};
use edgelag_model::case::{
    Band, CacheGroup, Case, ClientGroup, GroupLayout, Item, Plan, Plateau, Ranking,
    SampledNamespace, SamplingPlan,
};
use edgelag_model::workload::OpKind;

use crate::counters::{Segmented, weighted};
use crate::trial::Trial;
use crate::trial::arrival::{Arrival, NextArrival};
use crate::trial::item_writes::{GroupItem, ItemWrites, WriteWindows, round_randomly};
use crate::trial::key_choice::{ClientKeys, KeyChoice};
use crate::trial::rare_writes::{RareItems, Splitter};
use crate::trial::writers::{Writers, may_predraw_arrival};

/// The items (runs of keys sampled together) and time windows that one trial simulates, with their
/// weights.
pub(crate) struct DrawnSample<'a> {
    pub(crate) plan: &'a SamplingPlan,
    /// Parallel to [`SamplingPlan::items`].
    items: Vec<DrawnItems>,
    /// One window per period.
    windows: Vec<SamplingWindow>,
    /// The spans during which operations arrive, in time order.
    pub(crate) traffic: Vec<ArrivalSpan>,
    rare: RareItems,
    rare_events: Vec<RareEvent<'a>>,
}

/// The sampled items for one namespace group.
#[derive(Default)]
struct DrawnItems {
    in_order: Vec<Item>,
    by_item: FxHashMap<Item, DrawnItem>,
    /// Arrivals injected to trigger [`RareEvent`]s.
    forced_arrivals: Vec<NextArrival>,
}

#[derive(Clone, Copy)]
struct DrawnItem {
    /// The number of real items that this sampled item represents. Can be below 1 if sampling
    /// forced a rare flow onto the item.
    weight: f64,
    /// A random offset in [0, 1) for unbiased rounding of `weight`.
    dither: f64,
    /// The first `decided_events` [`RareEvent`]s are forced or suppressed for this item. The rest
    /// occur naturally.
    decided_events: usize,
    stratum: Stratum,
}

/// The set of items that one sampled item represents.
#[derive(Clone, Copy)]
struct Stratum {
    /// The first item, or `None` if shuffling makes the stratum noncontiguous.
    first: Option<u32>,
    width: u32,
    /// How many of these items it covers: those on failed machines, or else all the others.
    members: u32,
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

/// A class of arrivals that affects the results but that a plain random sample would almost always
/// miss.
///
/// We stratify on the event: each stratum contributes one item with it and one without, weighted by
/// probability. If 1% of 500 keys see a signup, the two items get weights 5 and 495.
struct RareEvent<'a> {
    /// The flow to oversample. If `None`, the event is a write that is in flight when a fault
    /// starts and isn't part of an oversampled flow.
    flow: Option<FlowIx>,
    times: Vec<Range<Time>>,
    arrivals: WriteWindows<'a>,
    /// The maximum weight among the sampling windows that contain `times`.
    time_weight: f64,
}

impl<'a> RareEvent<'a> {
    fn list(
        case: &Case,
        plan: &'a SamplingPlan,
        writers: &[Writers<'a>],
        windows: &[SamplingWindow],
    ) -> Vec<RareEvent<'a>> {
        let event = |flow, times: Vec<Range<Time>>, time_weight| {
            let mut event_writers = writers.to_vec();
            event_writers.retain(|writers| rare_flow_for(case, writers.clients) == flow);
            RareEvent {
                flow,
                arrivals: WriteWindows::new(plan, &event_writers, &times),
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
            let max_weight = windows.iter().map(|window| window.weight).fold(1, u64::max);
            events.push(event(Some(flow), times, max_weight as f64));
        }
        events
    }

    fn arrivals_for(&self, item: GroupItem) -> ItemWrites<'_> {
        self.arrivals.item_writes(item, 0..self.times.len())
    }
}

fn rare_flow_for(case: &Case, clients: &ClientGroup) -> Option<FlowIx> {
    clients
        .step
        .map(|step| step.flow)
        .filter(|&flow| case.oversamples(flow))
}

/// The slice of a period in which metrics are recorded.
struct SamplingWindow {
    times: Range<Time>,
    weight: u64,
}

/// A stretch of uninterrupted traffic, covering one or more sampling windows plus their margins.
pub(crate) struct ArrivalSpan {
    /// The full span, which may extend beyond a namespace's active time. Clip it with
    /// [`ArrivalSpan::within`].
    times: Range<Time>,
    /// The time when cache warm-up ends and the first window starts.
    measured_from: Time,
}

impl ArrivalSpan {
    /// Clips the span to the range in which clients are `active`.
    pub(crate) fn within(&self, active: &Range<Time>) -> Range<Time> {
        self.times.start.max(active.start)..self.times.end.min(active.end)
    }
}

impl<'a> DrawnSample<'a> {
    /// Draws a trial's sample, or returns `None` if the case doesn't use sampling.
    ///
    /// `keys` is indexed by client group, and `trial` is the trial's root RNG stream.
    pub(super) fn draw(
        case: &'a Case,
        keys: &[ClientKeys<'a>],
        trial: RngStream,
    ) -> Option<DrawnSample<'a>> {
        let plan = case.plan.sample.as_deref()?;
        let rng_stream = trial.named("sample");

        let mut writers = Writers::poisson(case, keys);
        let (periodic_flows, periodic_writers): (Vec<_>, Vec<_>) = Writers::periodic(case, keys)
            .into_iter()
            .partition(|writers| rare_flow_for(case, writers.clients).is_some());
        writers.extend(periodic_flows);

        let windows = draw_windows(plan, rng_stream.named("time"));
        let rare_events = RareEvent::list(case, plan, &writers, &windows);
        let draw_items =
            |group| DrawnItems::draw(case, plan, group, keys, &rare_events, rng_stream);
        let items = (0..plan.items.len()).map(draw_items).collect();

        let mut sample = DrawnSample {
            plan,
            items,
            traffic: arrival_spans(&windows, plan.margin),
            windows,
            rare: RareItems::default(),
            rare_events,
        };

        if let Some(rule) = plan.rare_writes {
            let times: Vec<_> = sample
                .traffic
                .iter()
                .map(|span| span.times.clone())
                .collect();
            writers.extend(periodic_writers);
            let windows = WriteWindows::new(plan, &writers, &times);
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

    /// Returns the pre-drawn arrivals for the measured traffic: rare writes and forced events.
    pub(crate) fn drawn_writes(&self) -> impl Iterator<Item = &NextArrival> {
        let forced = self.items.iter().flat_map(|items| &items.forced_arrivals);
        self.rare.writes.iter().chain(forced)
    }

    /// Returns true if [`DrawnSample::drawn_writes`] replaces this periodic arrival.
    pub(crate) fn replaces_periodic_arrival(
        &self,
        case: &Case,
        clients: &ClientGroup,
        arrival: &Arrival,
    ) -> bool {
        let Arrival { key, kind, at, .. } = *arrival;
        if rare_flow_for(case, clients).is_some() {
            return self.replaces_arrival(case, clients, kind, key, at);
        }
        may_predraw_arrival(case, clients, kind)
            && self.rare.contains(self.item_for(clients.namespace, key))
    }

    /// Returns true if [`DrawnSample::drawn_writes`] replaces this Poisson arrival.
    pub(crate) fn replaces_arrival(
        &self,
        case: &Case,
        clients: &ClientGroup,
        kind: OpKind,
        key: KeyId,
        at: Time,
    ) -> bool {
        if !may_predraw_arrival(case, clients, kind) {
            return false;
        }

        let flow = rare_flow_for(case, clients);
        let covers = |event: &RareEvent| {
            event.flow == flow && event.times.iter().any(|times| times.contains(&at))
        };
        let decided_events = self
            .drawn_item(clients.namespace, key)
            .map_or(0, |item| item.decided_events);
        self.rare.contains(self.item_for(clients.namespace, key))
            || self.rare_events[..decided_events].iter().any(covers)
    }

    /// Returns whether the [`LossyPurge`](edgelag_model::case::LossyPurge) for a commit at time
    /// `at` is lost, or `None` if the outcome wasn't pre-drawn.
    pub(crate) fn loses_purge(
        &self,
        namespace: NamespaceIx,
        key: KeyId,
        caches: CacheGroup,
        at: Time,
    ) -> Option<bool> {
        self.rare
            .is_lost(self.item_for(namespace, key), namespace, caches, at)
    }

    /// Returns the sampled keys in `namespace`.
    pub(crate) fn keys(&self, namespace: NamespaceIx) -> impl Iterator<Item = KeyId> {
        let namespace_plan = self.plan.namespaces[namespace];
        self.items[namespace_plan.strata_index]
            .in_order
            .iter()
            .flat_map(move |&item| namespace_plan.item_keys(item))
    }

    /// Returns the fraction of `active` that has elapsed by `now`, excluding gaps with no simulated
    /// traffic.
    pub(crate) fn elapsed_fraction(&self, active: &Range<Time>, now: Time) -> f64 {
        let mut elapsed = Duration::ZERO;
        let mut total = Duration::ZERO;
        for span in &self.traffic {
            let Range { start, end } = span.within(active);
            elapsed += now.min(end).since(start);
            total += end.since(start);
        }
        elapsed.as_secs_f64() / total.as_secs_f64()
    }

    /// Returns the idle gaps that precede the arrival spans, starting from `active.start`.
    pub(crate) fn gaps(&self, active: &Range<Time>) -> Vec<Range<Time>> {
        let mut gaps = Vec::new();
        let mut gap_start = active.start;
        for span in &self.traffic {
            let times = span.within(active);
            if gap_start < times.start {
                gaps.push(gap_start..times.start);
            }
            gap_start = times.end;
        }
        gaps
    }

    fn item_for(&self, namespace: NamespaceIx, key: KeyId) -> GroupItem {
        let namespace_plan = &self.plan.namespaces[namespace];
        GroupItem {
            group: namespace_plan.strata_index,
            item: Item(key.0 / namespace_plan.keys_per_item),
        }
    }

    fn drawn_item(&self, namespace: NamespaceIx, key: KeyId) -> Option<DrawnItem> {
        let GroupItem { group, item } = self.item_for(namespace, key);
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
        let split_weight = self.rare.weight(self.item_for(namespace, key), period);
        split_weight.unwrap_or_else(|| {
            self.drawn_item(namespace, key)
                .map_or(0, |item| item.weight_in(&self.windows[period]))
        })
    }

    /// Returns the index of the period whose window covers `at`, or `None` if `at` isn't measured.
    fn measuring_period(&self, at: Time) -> Option<usize> {
        let started_count = self
            .windows
            .partition_point(|window| window.times.start <= at);
        let period = started_count.saturating_sub(1);
        let window = &self.windows[period];

        // Times before the first period or after the last count as measured if that period is fully
        // measured. This matches an unsampled trial.
        let is_outside =
            started_count == 0 || (started_count == self.windows.len() && at >= window.times.end);
        let is_measured = window.times.contains(&at) || (is_outside && window.weight == 1);
        is_measured.then_some(period)
    }

    /// Returns when measurement starts in the last arrival span to begin by time `at`.
    pub(super) fn measurement_start(&self, at: Time) -> Time {
        self.span_at(at).measured_from
    }

    /// Returns the latest span to have started by `at`, falling back to the first span.
    fn span_at(&self, at: Time) -> &ArrivalSpan {
        &self.traffic[self.span_index(at)]
    }

    fn span_index(&self, at: Time) -> usize {
        let started_count = self.traffic.partition_point(|span| span.times.start <= at);
        started_count.saturating_sub(1)
    }

    /// Returns how many keys `key` represents at time `at`, or `None` if rare-write oversampling
    /// hasn't reweighted it.
    fn split_key_weight(&self, namespace: NamespaceIx, key: KeyId, at: Time) -> Option<f64> {
        // Rare-write plans have one span per period, so the span index is also the period index.
        self.plan.rare_writes?;
        let period = self.span_index(at);
        let weight = self.rare.weight(self.item_for(namespace, key), period)?;
        Some(weight as f64 / self.windows[period].weight as f64)
    }
}

impl Trial<'_> {
    /// Returns how many real events a simulated event on `key` represents at time `at`. The weight
    /// is 1 without sampling and 0 outside the measured windows.
    #[inline]
    pub(crate) fn weight(&self, namespace: NamespaceIx, key: KeyId, at: Time) -> u64 {
        match &self.sample {
            Some(sample) => sample.weight(namespace, key, at),
            None => self.default_weight,
        }
    }

    /// Returns the weighted measurement time per segment, in nanoseconds.
    ///
    /// Windows are placed at random, so a short segment is overrepresented in some trials and
    /// missed in others.
    pub(crate) fn exposure(&self) -> Segmented<u128> {
        let Plan {
            warmup, duration, ..
        } = self.case.plan;
        let full_window = [SamplingWindow {
            times: warmup..duration,
            weight: 1,
        }];
        let windows = self
            .sample
            .as_ref()
            .map_or(&full_window[..], |sample| &sample.windows);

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

    /// Returns how many keys `key` represents, or 0 if it wasn't sampled.
    #[inline]
    pub(crate) fn key_weight(&self, namespace: NamespaceIx, key: KeyId) -> u64 {
        match &self.sample {
            Some(sample) => sample.key_weight(namespace, key),
            None => self.default_weight,
        }
    }

    /// Returns the factor that scales a key's resource usage, such as cache space or transfer time,
    /// to account for unsampled keys.
    ///
    /// Unlike `key_weight`, this ignores the weight override used in tests, which must affect only
    /// metrics.
    #[inline]
    pub(crate) fn stratum_size(&self, namespace: NamespaceIx, key: KeyId) -> u64 {
        match &self.sample {
            Some(sample) => sample.key_weight(namespace, key),
            None => 1,
        }
    }

    /// Returns how many real requests a request for `key` at `at` stands for, in state that builds up
    /// over the whole trial. That includes the time that a sample or a plateau skips.
    pub(crate) fn history_weight(&self, namespace: NamespaceIx, key: KeyId, at: Time) -> u64 {
        let repeats = match &self.sample {
            Some(sample) => sample
                .measuring_period(at)
                .map(|period| sample.windows[period].weight),
            None => Plateau::with_window_at(self.plateaus, at)
                .map(|position| self.plateaus[position].repeats()),
        };
        self.stratum_size(namespace, key) * repeats.unwrap_or(1)
    }

    /// Returns when the current stretch of simulated traffic ends, excluding cooldown. Between
    /// stretches, the result is in the past.
    pub(crate) fn traffic_until(&self, at: Time) -> Time {
        match &self.sample {
            Some(sample) => sample.span_at(at).times.end.min(self.case.plan.duration),
            None => self.case.plan.duration,
        }
    }

    /// Returns the time when sampling takes over from full simulation. See
    /// [`SamplingPlan::unsampled_until`].
    #[inline]
    pub(crate) fn unsampled_until(&self) -> Time {
        self.sample
            .as_ref()
            .map_or(Time::MIN, |sample| sample.plan.unsampled_until)
    }

    /// Returns the queue warm-up interval for the current sampling window.
    ///
    /// Returns `None` without sampling, between windows, and early in a window, when cold caches
    /// would flood the queues.
    pub(crate) fn queue_warm_up(&self, now: Time) -> Option<Range<Time>> {
        let sample = self.sample.as_ref()?;
        let ArrivalSpan {
            times,
            measured_from,
        } = sample.span_at(now);
        let start = if times.start <= self.starts_at {
            self.case.plan.queues_start_at.max(self.starts_at)
        } else {
            (times.start + sample.plan.cache_fill_time).min(*measured_from)
        };

        let is_open = start <= now && (now < times.end || times.end >= self.case.plan.duration);
        is_open.then_some(start..*measured_from)
    }

    /// Returns when the namespace's final stretch of traffic ends.
    pub(crate) fn last_arrival_time(&self, namespace: NamespaceIx) -> Time {
        let end = self.case.traffic_times(namespace).end;
        self.sample
            .as_ref()
            .map_or(end, |sample| sample.span_at(end).times.end.min(end))
    }

    /// Returns when the namespace's current cache warm-up started, or `None` if it's over. Caches
    /// warm up before time zero or before a sampling window.
    #[inline]
    pub(super) fn filling_since(&self, namespace: NamespaceIx, now: Time) -> Option<Time> {
        let Some(sample) = &self.sample else {
            return (now < Time::ZERO).then(|| self.case.plan.namespaces[namespace].starts_at);
        };

        let span = sample.span_at(now);
        let times = span.within(&self.case.traffic_times(namespace));
        (now < span.measured_from).then_some(times.start)
    }
}

/// The inputs needed to look up how many real requests a simulated request represents.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SampleWeightKey {
    pub(crate) namespace: NamespaceIx,
    pub(crate) key: KeyId,
    /// The number of same-key requests that this request represents. At least 1.
    pub(crate) thinning: u64,
}

impl SampleWeightKey {
    /// Returns how many concurrent requests this one represents (key weight × thinning), ignoring
    /// time sampling. Returns 1 if unsampled.
    #[inline]
    pub(crate) fn concurrent_weight(self, trial: &Trial, at: Time) -> u64 {
        if at < trial.unsampled_until() {
            return 1;
        }
        trial.key_weight(self.namespace, self.key) * self.thinning
    }

    /// Returns the request's weight for queue load, corrected for rare-write oversampling.
    ///
    /// Reads skip the correction if their key represents only itself (weight 1). Such a key may be
    /// hot, and the correction could nearly double its load in half of the sampling windows.
    pub(crate) fn queue_weight(self, trial: &Trial, at: Time, is_write: bool) -> f64 {
        if let Some(sample) = &trial.sample
            && let Some(keys) = sample.split_key_weight(self.namespace, self.key, at)
            && (is_write || sample.key_weight(self.namespace, self.key) > 1)
        {
            return keys * self.thinning as f64;
        }
        self.concurrent_weight(trial, at) as f64
    }

    /// Returns the key range that this request represents, or just its own key if the stratum isn't
    /// contiguous.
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

    /// Returns the request's weight in metrics recorded at time `at`.
    #[inline]
    pub(crate) fn weight(self, trial: &Trial, at: Time) -> u64 {
        trial.weight(self.namespace, self.key, at) * self.thinning
    }
}

impl DrawnItems {
    /// Draws a stratified sample of items for one namespace group.
    fn draw(
        case: &Case,
        plan: &SamplingPlan,
        group: usize,
        keys: &[ClientKeys],
        events: &[RareEvent],
        parent: RngStream,
    ) -> DrawnItems {
        let rankings = plan.items[group].rankings.iter();
        let orders: Vec<ItemOrder> = rankings
            .map(|ranking| ItemOrder::new(ranking, keys))
            .collect();

        let failed_machines = FailedMachines::new(case, plan, group);
        let mut rng = parent.substream(group as u64).rng();
        let mut drawn = DrawnItems::default();
        let mut ranks = Vec::new();
        for (position, order) in orders.iter().enumerate() {
            // Every ranking contains every item. To avoid drawing an item twice, draw it only from
            // the ranking where its stratum is narrowest.
            let owned_at = |rank| {
                let item = order.item_at(rank);
                let owner = (0..orders.len()).min_by_key(|&other| orders[other].width_at(item));
                (owner == Some(position)).then_some(GroupItem { group, item })
            };

            for stratum in order.ranking.bands.iter().flat_map(Band::strata) {
                let width = stratum.end - stratum.start;
                let offset = rng.random_range(0..width);
                let extent = Stratum {
                    first: order.shuffled_by.is_none().then_some(stratum.start),
                    width,
                    members: width,
                };
                let rank_at = |nth: u32| {
                    stratum.start + ((u64::from(offset) + u64::from(nth)) % u64::from(width)) as u32
                };

                // The keys of failed machines are few and differ from the rest, so they get their own
                // representatives.
                let is_hit = |rank| failed_machines.hold(order.item_at(rank));
                let hit_count =
                    failed_machines.count_in(width, |nth| is_hit(rank_at(nth)), &mut rng);

                for (are_hit, count) in [(false, width - hit_count), (true, hit_count)] {
                    // Each rare event needs its own item, and one more item must have no events. Drop
                    // the events that don't fit in this stratum.
                    let members = (0..width)
                        .map(rank_at)
                        .filter(|&rank| is_hit(rank) == are_hit);
                    ranks.clear();
                    ranks.extend(members.take((events.len() + 1).min(count as usize)));
                    let events = &events[..ranks.len().saturating_sub(1)];

                    for (nth, &rank) in ranks.iter().enumerate() {
                        if let Some(item) = owned_at(rank) {
                            let extent = Stratum {
                                members: count,
                                ..extent
                            };
                            drawn.add(
                                item,
                                extent,
                                &events[..nth],
                                events.get(nth),
                                parent,
                                &mut rng,
                            );
                        }
                    }
                }
            }
        }
        drawn
    }

    /// Adds `item` to represent the members of `stratum` that have the `forced` event and none of
    /// the `absent` events.
    fn add(
        &mut self,
        item: GroupItem,
        stratum: Stratum,
        absent: &[RareEvent],
        forced: Option<&RareEvent>,
        parent: RngStream,
        rng: &mut Rng,
    ) {
        let event_probability = |event: &RareEvent| event.arrivals_for(item).probability();
        let mut drawn = DrawnItem {
            stratum,
            weight: stratum.members.into(),
            dither: 0.0,
            decided_events: absent.len() + usize::from(forced.is_some()),
        };

        // Scale the weight by this outcome's probability and round it randomly. Items that round to
        // zero are dropped (Russian roulette).
        if drawn.decided_events > 0 {
            let probability = forced.map_or(1.0, event_probability)
                * absent
                    .iter()
                    .map(|event| 1.0 - event_probability(event))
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
                .extend(event.arrivals_for(item).draw_nonempty(rng_stream));
        }
    }
}

/// Finds the items of one namespace group that are on a machine that a fault singles out.
struct FailedMachines<'a> {
    /// The namespaces that have such machines.
    namespaces: Vec<(&'a GroupLayout, &'a SampledNamespace)>,
    /// The most items to look at in one stratum.
    max_examined: u32,
}

impl<'a> FailedMachines<'a> {
    fn new(case: &'a Case, plan: &'a SamplingPlan, group: usize) -> FailedMachines<'a> {
        /// Enough to find the share of one machine in 100 to within 1%.
        const MAX_EXAMINED: u64 = 1 << 20;

        let layouts = case.namespaces.iter().map(|namespace| &namespace.groups);
        let namespaces = layouts.zip(&plan.namespaces).filter(|(groups, sampled)| {
            sampled.strata_index == group && groups.has_machine_faults()
        });
        FailedMachines {
            namespaces: namespaces.collect(),
            max_examined: MAX_EXAMINED.div_ceil(plan.items[group].drawn_count().max(1)) as u32,
        }
    }

    fn hold(&self, item: Item) -> bool {
        self.namespaces.iter().any(|(groups, sampled)| {
            sampled
                .item_keys(item)
                .any(|key| groups.is_singled_out(key))
        })
    }

    /// Estimates, without bias, how many of a stratum's `width` items they hold. `holds` tests the
    /// item at a position, counting from a random one.
    fn count_in(&self, width: u32, holds: impl Fn(u32) -> bool, rng: &mut Rng) -> u32 {
        if self.namespaces.is_empty() {
            return 0;
        }

        let examined = width.min(self.max_examined);
        let held = (0..examined).filter(|&nth| holds(nth)).count();
        let estimate = held as f64 * f64::from(width) / f64::from(examined);
        (round_randomly(estimate, rng) as u32).min(width)
    }
}

/// A popularity ranking combined with this trial's shuffle. In a shuffled ranking, every item is a
/// single key.
struct ItemOrder<'a> {
    ranking: &'a Ranking,
    shuffled_by: Option<&'a KeyChoice<'a>>,
}

impl<'a> ItemOrder<'a> {
    fn new(ranking: &'a Ranking, keys: &'a [ClientKeys<'a>]) -> ItemOrder<'a> {
        let chooser = ranking.shuffled_by;
        ItemOrder {
            ranking,
            shuffled_by: chooser.map(|chooser| keys[chooser.client_group].for_kind(chooser.kind)),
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
            Some(choice) => choice.rank(KeyId(item.0)),
            None => item.0,
        };
        self.ranking.width_at(rank)
    }
}

fn draw_windows(plan: &SamplingPlan, rng_stream: RngStream) -> Vec<SamplingWindow> {
    let mut rng = rng_stream.rng();
    let mut windows = Vec::new();
    for period in &plan.periods {
        let length = period.window_length();
        // With rare writes, skip the first and last slots so that the padded window stays inside
        // its period.
        let reserved_slots = u64::from(plan.rare_writes.is_some());
        let slot = rng.random_range(reserved_slots..period.weight - reserved_slots);
        let start = period.times.start + Duration::from_nanos(slot * length.as_nanos());
        windows.push(SamplingWindow {
            times: start..start + length,
            weight: period.weight,
        });
    }
    windows
}

/// Pads each window by `margin` to form the arrival spans. Merges spans at most `margin` apart,
/// because old cache entries would outlive such a short gap.
fn arrival_spans(windows: &[SamplingWindow], margin: Duration) -> Vec<ArrivalSpan> {
    let mut spans: Vec<ArrivalSpan> = Vec::new();
    for window in windows {
        let start = window.times.start.earlier_by(margin);
        let end = window.times.end + margin;
        match spans.last_mut() {
            Some(last) if start <= last.times.end + margin => last.times.end = end,
            _ => spans.push(ArrivalSpan {
                times: start..end,
                measured_from: window.times.start,
            }),
        }
    }
    spans
}
