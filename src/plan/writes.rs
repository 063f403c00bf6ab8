//! Estimates how much evidence a namespace's writes provide about its stale-read rate.
//!
//! The raw write count can overstate that evidence. If stale reads come from lost purges and 1
//! write in 1,000 loses a purge, then 10,000 writes have an effective sample size of only about 10.

use edgelag_base::dist::{Dist, PointMass};
use edgelag_base::{Duration, KeyId, NamespaceIx, Time};
use edgelag_model::case::{Case, ClientGroup, Namespace, SamplingPlan, TrafficStream, WRITE_KINDS};
use edgelag_model::network::Leg;
use edgelag_model::replication::ReplicaLags;
use edgelag_model::workload::OpKind;

/// The growth factor for popularity rank buckets. Keys in a bucket are treated as equally popular.
const RANK_STEP: f64 = 1.25;

/// Returns true if plain writes, deletes, or expiry can reset the counters that updates
/// increment. If so, the fraction of increments that survive shrinks as the trial gets longer.
pub fn resets_counters(case: &Case, index: NamespaceIx) -> bool {
    let resets = |clients: &ClientGroup| {
        clients.expires.is_some()
            || clients.mix.fraction(OpKind::Write) + clients.mix.fraction(OpKind::Delete) > 0.0
    };
    !case.namespaces[index].conflicts.merges() && case.writers(index).any(resets)
}

/// Returns the effective sample size per second for the stale-read rate: the rate of equally
/// weighted writes that would yield the same relative variance as the actual writes.
///
/// The formula is Kish's, (Σ w a)² / Σ w a², where `w` is a key's write rate and `a` is its
/// stale reads per write. The result is far below the raw write rate if a few hot keys get most
/// reads, or if only lost purges matter. Under sampling, the rate applies to the measured
/// windows, which oversample rare writes.
///
/// Returns `None` unless the namespace has both reads and randomly timed writes.
pub fn effective_write_rate(case: &Case, index: NamespaceIx) -> Option<f64> {
    effective_write_rate_with(case, index, case.plan.sample.as_deref())
}

/// Returns the factor by which importance sampling raises the effective write rate. The factor
/// is at least 1.
pub fn write_enrichment(case: &Case, index: NamespaceIx) -> f64 {
    let rates = effective_write_rate(case, index).zip(effective_write_rate_with(case, index, None));
    rates.map_or(1.0, |(sampled_rate, base_rate)| sampled_rate / base_rate)
}

fn effective_write_rate_with(
    case: &Case,
    index: NamespaceIx,
    plan: Option<&SamplingPlan>,
) -> Option<f64> {
    let namespace = &case.namespaces[index];
    // Even periodic writes count as random, because their phase is randomized.
    let is_random = |clients: &ClientGroup| case.arrival_source(clients).trace.is_none();
    if !case.writers(index).any(is_random) {
        return None;
    }

    let exposure = Exposure::new(case, namespace);
    let caches = namespace.visibility.readers.len().max(1) as f64;
    let hazard: f64 = case
        .lossy_purges(index)
        .iter()
        .map(|purge| purge.hazard)
        .sum();
    let loss_variance = exposure.relative_variance(caches);

    // The second moment of the stale reads per write, scaled so that their mean is 1.
    // Oversampling rare writes and purge losses reduces this moment.
    let mean_square = |writes: f64| {
        let write_moment = 1.0 + exposure.rare_lag_variance(writes);
        let Some((plan, rare_writes)) = plan.zip(plan.and_then(|plan| plan.rare_writes)) else {
            return write_moment + loss_variance;
        };
        let item_write_rate = writes * f64::from(plan.namespaces[index].keys_per_item);
        write_moment / rare_writes.boost(item_write_rate, 1.0)
            + loss_variance / rare_writes.loss_boost(item_write_rate, hazard)
    };

    let mut mean = 0.0;
    let mut variance = 0.0;
    for (key, count) in rank_buckets(namespace.catalog.count() as u32) {
        let reads = key_rate(case, case.clients(index), &[OpKind::Read], key);
        let writes = key_rate(case, case.writers(index), &WRITE_KINDS, key);

        // Discount cold keys, which are rarely cached, and writes to keys that are already
        // stale.
        let hit_ratio = exposure.hit_ratio(reads / caches);
        let fresh_probability = 1.0 / (1.0 + writes * exposure.mean());
        let stale_reads = reads * hit_ratio * fresh_probability;
        mean += count * writes * stale_reads;
        variance +=
            count * writes * (stale_reads * fresh_probability).powi(2) * mean_square(writes);
    }
    (variance > 0.0).then(|| mean * mean / variance)
}

/// Returns true if writes arrive one at a time, as a Poisson process. They then see the same
/// queue lengths as any other random arrival (the PASTA property), whereas the writes in a batch
/// also queue behind each other.
pub fn has_independent_writes(case: &Case, index: NamespaceIx) -> bool {
    case.writers(index).all(|clients| {
        let streams = &case.arrival_source(clients).streams;
        streams.iter().all(|stream| stream.process.is_poisson())
            && case.step_for(clients).is_none_or(|step| step.keys == 1)
    })
}

/// Returns the lag distributions that cause head-of-line blocking, because they delay writes
/// delivered in order.
pub fn ordered_lags(case: &Case, index: NamespaceIx) -> Vec<&Dist<Duration>> {
    let policy = &case.namespaces[index].policy;
    let mut lags = Vec::new();
    if let Some(replica_lags) = policy.lags()
        && policy.keeps_message_order()
    {
        lags.extend(replica_lags.distributions());
    }

    let ordered_streams = case.streams_into(index).filter(|stream| !stream.unordered);
    lags.extend(ordered_streams.filter_map(|stream| stream.lag.as_ref()));
    lags
}

/// Returns the per-second rate of rare lag spikes in ordered replication. Returns infinity if
/// such spikes aren't the main cause of stale reads.
///
/// For example, if the lag is one hour 0.05% of the time, a spike occurs once every 2,000
/// hours. Even a million writes between spikes reveal nothing about the spikes.
pub fn lag_spike_rate(case: &Case, index: NamespaceIx) -> f64 {
    const MAX_PROBABILITY: f64 = 0.005;

    let ttl_tiers = case.namespaces[index]
        .tiers()
        .filter(|tier| tier.purge.is_none());
    let cache_nanos: f64 = ttl_tiers
        .map(|tier| tier.lifetimes().mean_until_renewal().as_nanos() as f64)
        .sum();

    let spike_rate = |lag: &Dist<Duration>| {
        let (mut probability, mut tail_mean) = (0.0, 0.0);
        let spike = lag.discretized().into_iter().find(|point| {
            probability += point.probability;
            tail_mean += point.probability * point.value;
            2.0 * tail_mean > lag.mean() + cache_nanos
        })?;
        (probability <= MAX_PROBABILITY).then(|| 1e9 * probability / spike.value)
    };
    ordered_lags(case, index)
        .into_iter()
        .filter_map(spike_rate)
        .fold(f64::INFINITY, f64::min)
}

/// Returns an approximate upper bound on the fraction of reads whose key was written within the
/// preceding `window`. Returns 1 if reads may be correlated with writes, as in a flow.
pub fn recently_written_fraction(case: &Case, index: NamespaceIx, window: Duration) -> f64 {
    let readers = case
        .clients(index)
        .filter(|clients| clients.reads_per_second() > 0.0);
    let popularity = case.namespaces[index].catalog.popularity();
    let source = &case.namespaces[case.ultimate_source(index)];
    if popularity.is_time_varying()
        || source.catalog.popularity().is_time_varying()
        || !readers.chain(case.writers(index)).all(acts_independently)
    {
        return 1.0;
    }

    let seconds = window.as_secs_f64() * case.max_peak_factor();
    let mut fraction = 0.0;
    for (key, count) in rank_buckets(popularity.count()) {
        let writes = key_rate(case, case.writers(index), &WRITE_KINDS, key);
        fraction += count * popularity.fraction(key, Time::ZERO) * (writes * seconds).min(1.0);
    }
    fraction.min(1.0)
}

/// Returns the per-second rate at which `clients` issue operations of the given `kinds` on
/// `key`.
fn key_rate<'a>(
    case: &Case,
    clients: impl Iterator<Item = &'a ClientGroup>,
    kinds: &[OpKind],
    key: KeyId,
) -> f64 {
    let mut rate = 0.0;
    for clients in clients {
        let default_popularity = case.namespaces[clients.namespace].catalog.popularity();
        for &kind in kinds {
            let popularity = clients
                .keys_for(kind)
                .map_or(default_popularity, |keys| &keys.popularity);
            let streams = clients.streams.iter();
            let total: f64 = streams
                .map(|stream| stream.per_second * stream.mix.fraction(kind))
                .sum();
            if key.index() < popularity.count() as usize {
                rate += total * popularity.fraction(key, Time::ZERO);
            }
        }
    }
    rate
}

/// Returns true if the group has independent arrivals and uses the namespace's key distribution.
fn acts_independently(clients: &ClientGroup) -> bool {
    let is_smooth = |stream: &TrafficStream| {
        stream.process.is_steady() || stream.process.has_daily_cycle() || stream.peak.is_some()
    };
    clients.step.is_none()
        && clients.fills_misses_for.is_none()
        && clients.read_keys.is_none()
        && clients.write_keys.is_none()
        && clients.streams.iter().all(is_smooth)
}

/// Splits `count` popularity ranks into geometric buckets, yielding each bucket's middle key and
/// size.
fn rank_buckets(count: u32) -> impl Iterator<Item = (KeyId, f64)> {
    let next = move |&first: &u32| {
        let next = (f64::from(first) * RANK_STEP) as u32;
        (first < count).then(|| next.clamp(first + 1, count))
    };
    let starts = std::iter::successors(Some(0), next);
    starts
        .clone()
        .zip(starts.skip(1))
        .map(|(first, end)| (KeyId(first.midpoint(end - 1)), f64::from(end - first)))
}

/// Models a write's *exposure*: how long a namespace's caches keep serving the old value.
struct Exposure {
    /// How long caches stay stale if no purge arrives, in seconds. Zero without caches.
    ttl: f64,
    /// How long caches stay stale if a purge arrives, in seconds.
    until_purge: f64,
    /// The probability that no purge arrives.
    loss_probability: f64,
    /// One discretized lag distribution per replication or change stream hop between a write and
    /// its readers.
    lags: Vec<Vec<PointMass>>,
}

impl Exposure {
    fn new(case: &Case, namespace: &Namespace) -> Exposure {
        /// A minimum transit time, so that a write's mean stale period is positive even with zero
        /// latency.
        const MIN_TRANSIT: Duration = Duration::from_nanos(1);

        let origin = namespace.placement.at[0];
        let readers = namespace.visibility.readers.iter();
        let transits =
            readers.map(|&reader| case.network.median_delay(Leg::Request, origin, reader));

        let mut exposure = Exposure {
            ttl: 0.0,
            until_purge: transits.fold(MIN_TRANSIT, Duration::max).as_secs_f64(),
            loss_probability: 0.0,
            lags: Vec::new(),
        };

        let policy = &namespace.policy;
        let replica_lags = if policy.reads_are_fresh() {
            None
        } else {
            policy.lags()
        };
        let stream_lag = namespace
            .change_stream
            .iter()
            .filter_map(|stream| stream.lag.as_ref());
        let lags = replica_lags
            .into_iter()
            .flat_map(ReplicaLags::distributions)
            .chain(stream_lag);
        exposure.lags.extend(lags.map(Dist::discretized));

        for tier in namespace.tiers() {
            exposure.ttl += tier.lifetimes().mean_until_renewal().as_secs_f64();
            let Some(purge) = &tier.purge else {
                exposure.loss_probability = 1.0;
                continue;
            };
            let delay = purge.delay.as_ref().map_or(Duration::ZERO, Dist::median);
            exposure.until_purge += (purge.batch.half() + delay).as_secs_f64();
            exposure.loss_probability = exposure.loss_probability.max(purge.loss.as_f64());
        }
        exposure
    }

    /// Estimates the hit ratio for a key that gets `read_rate` reads per second at one cache.
    /// Returns 1 without caches.
    fn hit_ratio(&self, read_rate: f64) -> f64 {
        if self.ttl == 0.0 {
            return 1.0;
        }
        read_rate * self.ttl / (1.0 + read_rate * self.ttl)
    }

    /// Returns the mean time in seconds that a cache stays stale after a write.
    fn mean(&self) -> f64 {
        self.until_purge + self.loss_probability * self.ttl
    }

    /// Returns the relative variance that rare, long lags add to a write's exposure, for a key with
    /// `write_rate` writes per second.
    ///
    /// The between-trial variance can miss this term: if no trial samples a long lag, they all
    /// underestimate the stale-read rate and still agree.
    fn rare_lag_variance(&self, write_rate: f64) -> f64 {
        /// Lags more likely than this already show up in the between-trial variance.
        const MAX_PROBABILITY: f64 = 0.01;
        /// Rare lags are ignored unless they cause more than this fraction of stale reads.
        const MIN_EFFECT: f64 = 0.15;

        // If the purge outruns the write, the cache can refetch the stale value and keep it for a
        // full TTL.
        let exposure = |lag: f64| {
            let cache_time = if lag > self.until_purge {
                self.until_purge + self.ttl
            } else {
                self.mean()
            };
            (lag + cache_time).min(1.0 / write_rate)
        };

        let tail_variance = |points: &Vec<PointMass>| {
            let (mut tail, mut mean, mut rare_mean, mut rare_square) = (0.0, 0.0, 0.0, 0.0);
            for &PointMass { value, probability } in points {
                let seconds = exposure(value / 1e9);
                tail += probability;
                mean += probability * seconds;
                if tail <= MAX_PROBABILITY {
                    rare_mean += probability * seconds;
                    rare_square += probability * seconds * seconds;
                }
            }
            if rare_mean > MIN_EFFECT * mean {
                rare_square / (mean * mean)
            } else {
                0.0
            }
        };
        self.lags.iter().map(tail_variance).fold(0.0, f64::max)
    }

    /// Returns the squared coefficient of variation of one write's exposure, assuming that each of
    /// the `caches` loses purges independently.
    fn relative_variance(&self, caches: f64) -> f64 {
        let variance =
            self.loss_probability * (1.0 - self.loss_probability) * self.ttl * self.ttl / caches;
        variance / self.mean().powi(2)
    }
}
