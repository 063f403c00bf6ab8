//! The reads of the hot keys of a sample.
//!
//! Most of them are *passive*: they hit an entry, join a fetch or meet no cache, and so change
//! nothing. While that is certain, reads arrive n times less often, and each counts n times. As
//! soon as a read would start a fetch, they arrive at their true rate. So each cache fetches when
//! it would with all reads, and weighted counts have the expectation of the full ones.
//!
//! A Poisson process has no memory, so the next read can be drawn anew whenever an entry changes.

use std::ops::Range;

use rustc_hash::FxHashMap;

use edgelag_base::{ClientGroupIx, Duration, KeyId, LocationIx, NamespaceIx, RngStream, Time};
use edgelag_model::cache::{CacheAction, Freshness, LookupMode};
use edgelag_model::case::{ClientGroup, SampledNamespace, TrafficStream};
use edgelag_model::workload::OpKind;

use super::ClientHandler;
use crate::client::arrivals::arrival_rng_stream;
use crate::client::selection::OpFilter;
use crate::event::{CacheId, ClientEvent, HotReadId};
use crate::priority;
use crate::trial::Trial;
use crate::trial::arrival::{Arrival, NextArrival};

/// A read counts as passive only if this share of the access delays would let it arrive in time.
const ACCESS_DELAY_QUANTILE: f64 = 0.9999;

/// All sources of hot reads in a trial; none without a sample.
#[derive(Default)]
pub(crate) struct HotReads {
    sources: Vec<Source>,
    /// The positions of the sources that read an entry.
    by_entry: FxHashMap<Entry, Vec<u32>>,
    /// For each population, how long its reads may take to their location.
    access_delays: Vec<Duration>,
}

/// A key in a cache of the first tier; without caches, at a location.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Entry {
    namespace: NamespaceIx,
    location: LocationIx,
    sub_cache: u16,
    key: KeyId,
}

/// The reads of one entry by one stream of arrivals.
struct Source {
    entry: Entry,
    client_group: ClientGroupIx,
    /// The position among the streams of the population.
    stream: u32,
    /// Its share of the operations of the stream.
    fraction: f64,
    /// The rate per second to which it is thinned.
    thinned_rate: f64,
    rng_stream: RngStream,
    /// How often its next read has been drawn. The events of earlier draws are void.
    generation: u32,
    /// Until when the last draw has assumed that reads are passive.
    passive_until: Time,
    /// For how many reads the next one stands.
    thinning: u64,
}

/// The time of a read, and for how many it stands.
struct NextRead {
    at: Time,
    thinning: u64,
}

impl HotReads {
    /// The sources of the selected reads of a trial.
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

            if trial.case.may_thin_reads(clients) {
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

            // All sources of a key are thinned alike, because equal weights give the least
            // variance.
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

    /// The positions of the sources that read a key through this cache of the first tier.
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

/// A stream that reads a hot key.
struct KeyStream {
    index: usize,
    /// The share of its operations that read the key.
    fraction: f64,
}

/// The hot keys of a population, each with streams that are active at the same times. So a key
/// appears once for the usual arrivals, and once for all that incidents add.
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

/// Returns the fraction of a population's reads that must be drawn here. For a later step of a
/// flow, that excludes the reads that the sampled flows send themselves.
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

/// The Poisson streams of a population for which `share_of_key` gives the share of a key among
/// their reads.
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
    /// Draws the first read from `now` on, if reads are passive until `self.passive_until`.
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

            // `as` turns NaN into 0, and saturates at the most that a `Request` can stand for.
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
    /// Draws the first read of each source.
    pub(super) fn start_hot_reads(&mut self) {
        for source in 0..self.clients.hot_reads.sources.len() as u32 {
            self.draw_hot_read(source, Time::MIN);
        }
    }

    /// Begins a read, unless its source has drawn another one since.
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

        // The true rate is never wrong, so it does not matter if this read makes the next passive.
        self.draw_hot_read(id.source, now);
        self.submit_thinned(next, thinning);
    }

    /// Reviews the reads of a changed entry at the end of this instant, if its key is hot.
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

    /// Draws the next reads of an entry anew, after it has changed.
    pub(super) fn redraw_hot_reads(&mut self, cache: CacheId, key: KeyId) {
        // By position, because drawing borrows all clients.
        for index in 0..self.clients.hot_reads.sources_for(cache, key).len() {
            self.redraw_if_passive(self.clients.hot_reads.sources_for(cache, key)[index]);
        }
    }

    /// Draws all next reads anew, after a fault has begun or ended.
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

    /// Until when the reads of a source are passive, unless its entry changes or a fault begins.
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
        // The retry of a read that has waited in vain can start a fetch.
        let clients = &self.context.trial.case.client_groups[source.client_group];
        let may_retry = clients.retries.is_some() && self.groups[namespace].spec.may_fail;
        let decide = |at| tiers.get(cache).decide(key, LookupMode::Any, at);
        let first = decide(now);
        match first.action {
            _ if !first.is_passive => return now,
            CacheAction::Serve(hit) if hit.freshness == Freshness::Fresh => {
                let version = hit.response.version;
                let until = match clients.miss_writers {
                    None => first.holds_until,
                    Some(_) if version.is_absent() => now,
                    Some(_) => first
                        .holds_until
                        .min(self.groups[namespace].expiry(key, version)),
                };
                return until.earlier_by(access_delay);
            }
            _ if clients.miss_writers.is_some() => return now,
            // The other reads rely on a fetch, which could fail while they are on their way.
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
