//! Thins hot-key reads in a sampled trial, where simulating every read would be too expensive.
//!
//! Most hot reads are *passive*: they hit the cache, join an in-flight fetch, or use no cache, so
//! they change no state. While that holds, we apply Poisson thinning: 10,000 reads/s might become
//! 100 reads/s with weight 100. Once a read would trigger a fetch, arrivals return to the full
//! rate. This preserves fetch timing and keeps weighted counts unbiased.
//!
//! Poisson arrivals are memoryless, so we can redraw the next read whenever an entry changes.

use std::ops::Range;

use rustc_hash::FxHashMap;

use edgelag_base::{ClientGroupIx, Duration, KeyId, LocationIx, NamespaceIx, RngStream, Time};
use edgelag_model::cache::{CacheAction, ExpiryState, LookupMode};
use edgelag_model::case::{ClientGroup, SampledNamespace, TrafficStream};
use edgelag_model::workload::OpKind;

use super::ClientHandler;
use crate::client::arrivals::arrival_rng_stream;
use crate::client::selection::OpFilter;
use crate::event::priority;
use crate::event::{CacheId, ClientEvent, HotReadId};
use crate::trial::Trial;
use crate::trial::arrival::{Arrival, NextArrival};

/// The quantile of client-to-location delay used as a safety margin. A cache hit is thinned only if
/// the entry would still be fresh after that delay.
const ACCESS_DELAY_QUANTILE: f64 = 0.9999;

/// A trial's hot read sources. Empty if the trial isn't sampled.
#[derive(Default)]
pub(crate) struct HotReads {
    sources: Vec<Source>,
    /// Indices into `sources`, grouped by the entry they read.
    by_entry: FxHashMap<Entry, Vec<u32>>,
    /// Each client group's access delay at `ACCESS_DELAY_QUANTILE`.
    access_delays: Vec<Duration>,
}

/// Identifies a key in a first-tier cache, or at a location if the namespace has no caches.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Entry {
    namespace: NamespaceIx,
    location: LocationIx,
    sub_cache: u16,
    key: KeyId,
}

/// Generates one traffic stream's reads of one cache entry.
struct Source {
    entry: Entry,
    client_group: ClientGroupIx,
    /// Index into the client group's traffic streams.
    stream: u32,
    /// The fraction of the stream's operations that read this entry.
    fraction: f64,
    /// The target rate after thinning, in reads per second.
    thinned_rate: f64,
    rng_stream: RngStream,
    /// Incremented each time the next read is sampled, to invalidate reads already scheduled.
    generation: u32,
    /// The scheduled reads assume that no read changes cache state before this time.
    passive_until: Time,
    /// The number of real reads that the next simulated read represents.
    thinning: u64,
}

/// A read's arrival time and the number of real reads it represents.
struct NextRead {
    at: Time,
    thinning: u64,
}

impl HotReads {
    /// Creates sources for the hot reads that match `filter`.
    pub(crate) fn new(trial: &Trial, filter: OpFilter) -> HotReads {
        let mut hot_reads = HotReads::default();
        let Some(sample) = &trial.sample else {
            return hot_reads;
        };

        for (index, clients) in trial.case.client_groups.iter().enumerate() {
            let delay = clients.access_delay.as_ref();
            let margin = delay.map_or(Duration::ZERO, |delay| {
                delay.quantile(ACCESS_DELAY_QUANTILE)
            });
            hot_reads.access_delays.push(margin);

            if sample.plan.may_thin_reads[index] {
                let client_group = ClientGroupIx::from_position(index);
                let plan = &sample.plan.namespaces[clients.namespace];
                hot_reads.add_client_group(trial, client_group, plan, filter);
            }
        }
        hot_reads
    }

    fn add_client_group(
        &mut self,
        trial: &Trial,
        client_group: ClientGroupIx,
        plan: &SampledNamespace,
        filter: OpFilter,
    ) {
        let clients = &trial.case.client_groups[client_group];
        let rules = trial.case.namespaces[clients.namespace].first_tier_spec();
        let sub_caches = rules.map_or(1, |rules| rules.sub_caches);

        for (key, streams) in streams_by_key(trial, client_group) {
            if !filter.includes(clients.namespace, OpKind::Read, key) {
                continue;
            }

            // Split the key's thinned read rate across streams in proportion to their real rates.
            // Every read then has the same weight, which minimizes variance.
            let read_rate = |key_stream: &KeyStream| {
                clients.streams[key_stream.index].per_second * key_stream.fraction
            };
            let total_rate: f64 = streams.iter().map(read_rate).sum();
            for key_stream in streams
                .iter()
                .filter(|key_stream| read_rate(key_stream) > 0.0)
            {
                let stream = &clients.streams[key_stream.index];
                let rng_stream = arrival_rng_stream(trial, client_group, stream).named("hot");
                let stream_rate = plan.thinned_read_rate * read_rate(key_stream) / total_rate;
                let cache_rate = stream_rate / f64::from(sub_caches);

                for sub_cache in 0..sub_caches {
                    self.add(Source {
                        entry: Entry {
                            namespace: clients.namespace,
                            location: stream.location,
                            sub_cache,
                            key,
                        },
                        client_group,
                        stream: key_stream.index as u32,
                        fraction: key_stream.fraction / f64::from(sub_caches),
                        thinned_rate: cache_rate.max(plan.min_cache_read_rate),
                        rng_stream: rng_stream
                            .substream(u64::from(key.0))
                            .substream(sub_cache.into()),
                        generation: 0,
                        passive_until: Time::MIN,
                        thinning: 1,
                    });
                }
            }
        }
    }

    fn add(&mut self, source: Source) {
        let index = self.sources.len() as u32;
        self.by_entry.entry(source.entry).or_default().push(index);
        self.sources.push(source);
    }

    /// Returns the indices of the sources that read `key` through the first-tier `cache`.
    fn sources_for(&self, cache: CacheId, key: KeyId) -> &[u32] {
        let entry = Entry {
            namespace: cache.namespace,
            location: cache.location,
            sub_cache: cache.sub_cache,
            key,
        };
        self.by_entry.get(&entry).map_or(&[], Vec::as_slice)
    }
}

/// A traffic stream that reads a given hot key.
struct KeyStream {
    index: usize,
    /// The fraction of the stream's operations that read the key.
    fraction: f64,
}

/// Pairs each of a client group's hot keys with the streams that read it.
///
/// Baseline traffic, peaks, and flash crowds are active at different times, so a key appears once
/// for each of these traffic types.
fn streams_by_key(trial: &Trial, client_group: ClientGroupIx) -> Vec<(KeyId, Vec<KeyStream>)> {
    let clients = &trial.case.client_groups[client_group];

    let mut by_key = Vec::new();
    for hot in &trial.sampled_keys[client_group].hot {
        for is_regular in [true, false] {
            let streams = key_streams(clients, |stream| {
                let is_match = stream.key().is_none() && stream.is_regular() == is_regular;
                is_match.then(|| {
                    hot.fraction.at(stream.location)
                        * generated_fraction(trial, clients, stream.location)
                })
            });
            by_key.push((hot.key, streams));
        }
    }
    for key in crowd_keys(clients) {
        let crowd_fraction = |stream: &TrafficStream| (stream.key() == Some(key)).then_some(1.0);
        by_key.push((key, key_streams(clients, crowd_fraction)));
    }
    by_key
}

/// Returns the fraction of a client group's reads that this module must generate. If the group runs
/// a flow step other than the first, this excludes the reads that sampled flows already send.
fn generated_fraction(trial: &Trial, clients: &ClientGroup, location: LocationIx) -> f64 {
    match clients.step {
        Some(step) if step.index > 0 => {
            let first = &trial.case.flows[step.flow].steps[0];
            (1.0 - trial.sampled_keys[first.client_group].fraction_at(first.kind, location))
                .max(0.0)
        }
        _ => 1.0,
    }
}

/// Returns the client group's Poisson streams that read a key. `key_fraction` gives the fraction of
/// a stream's reads that target the key, or `None` to skip the stream.
fn key_streams(
    clients: &ClientGroup,
    key_fraction: impl Fn(&TrafficStream) -> Option<f64>,
) -> Vec<KeyStream> {
    let mut streams = Vec::new();
    for (index, stream) in clients.streams.iter().enumerate() {
        if stream.process.is_poisson()
            && let Some(fraction) = key_fraction(stream)
        {
            let fraction = fraction * stream.mix.fraction(OpKind::Read);
            streams.push(KeyStream { index, fraction });
        }
    }
    streams
}

fn crowd_keys(clients: &ClientGroup) -> Vec<KeyId> {
    let mut keys: Vec<KeyId> = clients
        .streams
        .iter()
        .filter_map(TrafficStream::key)
        .collect();
    keys.sort_unstable();
    keys.dedup();
    keys
}

impl Source {
    /// Draws the first read at or after `now`, thinning arrivals until `self.passive_until`.
    fn draw(&self, trial: &Trial, now: Time) -> Option<NextRead> {
        let clients = &trial.case.client_groups[self.client_group];
        let process = &clients.streams[self.stream as usize].process;
        let active = trial.case.traffic_times(self.entry.namespace);
        let mut rng_stream = self.generation_stream();

        let sample = trial.sample.as_ref()?;
        let max_thinning = sample.plan.namespaces[self.entry.namespace].max_thinning;
        for traffic in &sample.traffic {
            let Range { start, end } = traffic.within(&active);
            if end <= now {
                continue;
            }
            let start = start.max(now).max(sample.plan.unsampled_until);
            let passive_until = self.passive_until.clamp(start, end.max(start));

            // The cast maps NaN to 0 and saturates at the largest thinning factor a `Request` can
            // hold.
            let thinning = (process.rate_at(start) * self.fraction / self.thinned_rate) as u32;
            for (times, thinning) in [
                (
                    start..passive_until,
                    u64::from(thinning.clamp(1, max_thinning)),
                ),
                (passive_until..end, 1),
            ] {
                rng_stream = rng_stream.substream(0);
                let thinned = process.scaled_by(self.fraction / thinning as f64);
                if let Some(at) = thinned.first_arrival(times, rng_stream) {
                    return Some(NextRead { at, thinning });
                }
            }
        }
        None
    }

    fn generation_stream(&self) -> RngStream {
        self.rng_stream.substream(u64::from(self.generation))
    }
}

impl ClientHandler<'_, '_> {
    /// Schedules the first read from each hot-key source.
    pub(super) fn start_hot_reads(&mut self) {
        for source in 0..self.clients.hot_reads.sources.len() as u32 {
            self.draw_hot_read(source, Time::MIN);
        }
    }

    /// Starts a scheduled hot-key read, unless it has been rescheduled.
    pub(super) fn issue_hot_read(&mut self, id: HotReadId) {
        let source = &self.clients.hot_reads.sources[id.source as usize];
        if source.generation != id.draw {
            return;
        }

        let now = self.context.now();
        let thinning = source.thinning;
        let next = NextArrival {
            arrival: Arrival {
                at: now,
                rng_stream: source.generation_stream().named("read"),
                key: source.entry.key,
                sub_cache: source.entry.sub_cache,
                kind: OpKind::Read,
            },
            client_group: source.client_group,
            location: source.entry.location,
        };

        // Draw the next read before submitting this one. If this read starts a fetch, we miss a
        // chance to thin the next one, but an unthinned read never biases the results.
        self.draw_hot_read(id.source, now);
        self.submit_thinned(next, thinning);
    }

    /// Schedules `redraw_hot_reads` for the end of the current instant if `key` is hot and `cache`
    /// is in the first tier.
    #[inline]
    pub(crate) fn entry_changed(&mut self, cache: CacheId, key: KeyId) {
        if self.context.trial.thins_reads(cache.namespace, key)
            && cache.tier == self.groups[cache.namespace].spec.first_tier()
        {
            let event = ClientEvent::EntryChanged(cache, key);
            self.context
                .schedule_after(Duration::ZERO, priority::OBSERVER, event);
        }
    }

    /// Redraws an entry's thinned reads after the entry changes.
    pub(super) fn redraw_hot_reads(&mut self, cache: CacheId, key: KeyId) {
        // Iterate by index, because redrawing needs `&mut self`.
        for index in 0..self.clients.hot_reads.sources_for(cache, key).len() {
            self.redraw_if_passive(self.clients.hot_reads.sources_for(cache, key)[index]);
        }
    }

    /// Redraws all thinned reads after a fault starts or ends.
    pub(crate) fn redraw_all_hot_reads(&mut self) {
        for source in 0..self.clients.hot_reads.sources.len() as u32 {
            self.redraw_if_passive(source);
        }
    }

    fn redraw_if_passive(&mut self, source: u32) {
        let now = self.context.now();
        if now < self.clients.hot_reads.sources[source as usize].passive_until {
            self.draw_hot_read(source, now);
        }
    }

    fn draw_hot_read(&mut self, index: u32, now: Time) {
        let passive_until =
            self.passive_until(&self.clients.hot_reads.sources[index as usize], now);

        let source = &mut self.clients.hot_reads.sources[index as usize];
        source.generation += 1;
        source.passive_until = passive_until;
        let Some(next) = source.draw(self.context.trial, now) else {
            return;
        };

        source.thinning = next.thinning;
        let id = HotReadId {
            source: index,
            draw: source.generation,
        };
        self.context
            .schedule_at(next.at, priority::READ_STARTS, ClientEvent::HotRead(id));
    }

    /// Returns the earliest time that a read from `source` could change cache state, assuming that
    /// its entry doesn't change and no fault starts.
    fn passive_until(&self, source: &Source, now: Time) -> Time {
        let Entry {
            namespace,
            location,
            sub_cache,
            key,
        } = source.entry;
        let tiers = &self.caches.tiers[namespace];
        let Some(cache) = tiers.first(location, sub_cache) else {
            return Time::NEVER;
        };
        if self.context.is_impaired(namespace, location) {
            return now;
        }

        let access_delay = self.clients.hot_reads.access_delays[source.client_group];
        // A read that joins a failing fetch may retry and trigger a new fetch.
        let clients = &self.context.trial.case.client_groups[source.client_group];
        let may_retry = clients.retries.is_some() && self.groups[namespace].spec.may_fail;
        let decide = |at| tiers.get(cache).decide(key, LookupMode::Any, at);
        let first = decide(now);
        match first.action {
            _ if !first.is_passive => return now,
            CacheAction::Serve(hit) if hit.freshness == ExpiryState::Fresh => {
                let version = hit.response.version;
                let until = match clients.miss_writers {
                    None => first.holds_until,
                    Some(_) if version.is_absent() => now,
                    Some(_) => first
                        .holds_until
                        .min(self.groups[namespace].for_key(key).expiry(key, version)),
                };
                return until.earlier_by(access_delay);
            }
            _ if clients.miss_writers.is_some() => return now,
            // The remaining cases depend on a fetch, which could fail while the read is in transit.
            _ if access_delay > Duration::ZERO => return now,
            CacheAction::Join(_) if may_retry => return now,
            _ => {}
        }

        let mut until = first.holds_until;
        while until != Time::NEVER {
            let next = decide(until);
            if !next.is_passive || next.action.hit().is_some() != first.action.hit().is_some() {
                break;
            }
            until = next.holds_until;
        }
        until
    }
}
