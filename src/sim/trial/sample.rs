//! The items and the stretches of time that one trial draws from the plan of its case, and their
//! weights.

use std::ops::Range;

use rand::RngExt;
use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, NamespaceIx, RngStream, Span, Time};
use edgelag_model::case::{Band, Case, Item, ItemStrata, Ranking, Sample, SampledPeriod};

use crate::trial::Trial;
use crate::trial::key_choice::{ClientKeys, KeyChoice};

/// The sample of one trial.
pub(crate) struct DrawnSample<'a> {
    pub(crate) plan: &'a Sample,
    /// In the order of [`Sample::items`].
    items: Vec<DrawnItems>,
    /// One for each period.
    stretches: Vec<Stretch>,
    /// When operations arrive, in order of time.
    pub(crate) traffic: Vec<Traffic>,
}

/// The drawn items of namespaces that share them.
#[derive(Default)]
struct DrawnItems {
    in_order: Vec<Item>,
    /// For each, the number of items in its stratum.
    weights: FxHashMap<Item, u32>,
}

/// The measured part of a period.
struct Stretch {
    times: Range<Time>,
    weight: u64,
}

/// A time without a gap in the arrivals: one or more stretches with their margins.
pub(crate) struct Traffic {
    /// It can begin before the clients of a namespace do; see [`Traffic::times_from`].
    times: Range<Time>,
    /// The start of its first stretch. Until then, caches fill.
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
        keys: &[ClientKeys],
        trial: RngStream,
    ) -> Option<DrawnSample<'a>> {
        let plan = case.sample.as_deref()?;
        let rng_stream = trial.named("sample");

        let mut items = Vec::new();
        for (group, strata) in (0..).zip(&plan.items) {
            items.push(DrawnItems::draw(strata, keys, rng_stream.substream(group)));
        }

        let stretches = draw_stretches(plan, rng_stream.named("time"));
        Some(DrawnSample {
            plan,
            items,
            traffic: with_margins(&stretches, plan.margin, case.duration),
            stretches,
        })
    }

    /// The drawn keys of a namespace.
    pub(crate) fn keys(&self, namespace: NamespaceIx) -> impl Iterator<Item = KeyId> {
        let sampled = self.plan.namespaces[namespace];
        self.items[sampled.items]
            .in_order
            .iter()
            .flat_map(move |item| {
                let first = item.0 * sampled.keys_per_item;
                (first..first + sampled.keys_per_item).map(KeyId)
            })
    }

    /// The periods, each with its stretch.
    pub(super) fn periods(&self) -> impl Iterator<Item = (&SampledPeriod, Range<Time>)> {
        let stretches = self.stretches.iter().map(|stretch| stretch.times.clone());
        self.plan.periods.iter().zip(stretches)
    }

    /// The time that a simulated time stands for: a stretch is spread over its whole period, and so
    /// is each further length of a stretch in its margins.
    pub(super) fn represented(&self, at: Time) -> Time {
        let begun = self.plan.periods.partition_point(|it| it.times.start <= at);
        let position = begun.saturating_sub(1);
        let period = &self.plan.periods[position];
        if period.weight == 1 {
            return at;
        }

        let since = at.signed_nanos() - self.stretches[position].times.start.signed_nanos();
        let length = period.stretch_length().as_nanos().max(1);
        let offset = since.rem_euclid(length.cast_signed()).cast_unsigned();
        period.times.start + Span::from_nanos(offset * period.weight)
    }

    /// The share of the time with traffic that has passed at `now`, if clients start at `begins`.
    pub(crate) fn share_of_traffic(&self, begins: Time, now: Time) -> f64 {
        let mut passed = Span::ZERO;
        let mut all = Span::ZERO;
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

    /// The starts and ends of the stretches that stand for a longer time.
    pub(crate) fn cuts(&self) -> Vec<Time> {
        let weighted = self.stretches.iter().filter(|stretch| stretch.weight > 1);
        weighted
            .flat_map(|it| [it.times.start, it.times.end])
            .collect()
    }

    fn key_weight(&self, namespace: NamespaceIx, key: KeyId) -> u64 {
        let sampled = &self.plan.namespaces[namespace];
        let item = Item(key.0 / sampled.keys_per_item);
        let weight = self.items[sampled.items].weights.get(&item);
        weight.map_or(0, |&weight| u64::from(weight))
    }

    fn time_weight(&self, at: Time) -> u64 {
        let begun = self.stretches.partition_point(|it| it.times.start <= at);
        let stretch = &self.stretches[begun.saturating_sub(1)];

        // If all of the first or last period is measured, so is what precedes or follows it, as far
        // as a full trial would.
        let is_outside = begun == 0 || (begun == self.stretches.len() && at >= stretch.times.end);
        if stretch.times.contains(&at) || (is_outside && stretch.weight == 1) {
            stretch.weight
        } else {
            0
        }
    }

    /// The last traffic that has begun at `at`, or else the first.
    fn traffic_at(&self, at: Time) -> &Traffic {
        let begun = self.traffic.partition_point(|it| it.times.start <= at);
        &self.traffic[begun.saturating_sub(1)]
    }
}

impl Trial<'_> {
    /// For how many events of the full traffic an event of this key at this time counts: 1 without
    /// a sample, and 0 outside of the measured stretches.
    #[inline]
    pub(crate) fn weight(&self, namespace: NamespaceIx, key: KeyId, at: Time) -> u64 {
        match self.time_weight(at) {
            0 => 0,
            of_time => of_time * self.key_weight(namespace, key),
        }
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

    /// For how many instants an instant stands; 0 if it is not measured.
    #[inline]
    pub(crate) fn time_weight(&self, at: Time) -> u64 {
        match &self.sample {
            Some(sample) => sample.time_weight(at),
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
    /// stretch: when that began.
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

impl DrawnItems {
    fn draw(strata: &ItemStrata, keys: &[ClientKeys], rng_stream: RngStream) -> DrawnItems {
        let orders: Vec<Order> = strata
            .rankings
            .iter()
            .map(|ranking| Order::new(ranking, keys))
            .collect();

        let mut rng = rng_stream.rng();
        let mut drawn = DrawnItems::default();
        for (position, order) in orders.iter().enumerate() {
            for stratum in order.ranking.bands.iter().flat_map(Band::strata) {
                let weight = stratum.end - stratum.start;
                let item = order.item_at(rng.random_range(stratum));

                // Each item must have exactly one chance to be drawn.
                let owner = (0..orders.len()).min_by_key(|&other| orders[other].width_at(item));
                if owner == Some(position) {
                    drawn.in_order.push(item);
                    drawn.weights.insert(item, weight);
                }
            }
        }
        drawn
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

fn draw_stretches(plan: &Sample, rng_stream: RngStream) -> Vec<Stretch> {
    let mut rng = rng_stream.rng();
    let mut stretches = Vec::new();
    for period in &plan.periods {
        let length = period.stretch_length();
        let earlier = rng.random_range(0..period.weight);
        let start = period.times.start + Span::from_nanos(earlier * length.as_nanos());
        stretches.push(Stretch {
            times: start..start + length,
            weight: period.weight,
        });
    }
    stretches
}

/// The traffic that the stretches need. It has no gap that is shorter than the margin, because old
/// entries would survive it.
fn with_margins(stretches: &[Stretch], margin: Span, duration: Time) -> Vec<Traffic> {
    let mut traffic: Vec<Traffic> = Vec::new();
    for stretch in stretches {
        let start = stretch.times.start.earlier_by(margin);
        let end = (stretch.times.end + margin).min(duration);
        match traffic.last_mut() {
            Some(last) if start <= last.times.end + margin => last.times.end = end,
            _ => traffic.push(Traffic {
                times: start..end,
                measured_from: stretch.times.start,
            }),
        }
    }
    traffic
}
