//! Serves consecutive reads of a key together if nothing else happens to the key in between: hits
//! of one cache entry, or a miss and the reads that join its fetch. The results are the same as if
//! each read were simulated alone. Each fetch is routed on its own.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Span, Time};
use edgelag_model::cache::{Lookup, Snapshot, Tier, TierSpec};
use edgelag_model::case::Case;
use edgelag_model::workload::OpKind;

use crate::client::arrivals::ArrivalStream;
use crate::counters::HitTally;
use crate::direct::access::AccessDelay;
use crate::direct::by_location::GroupReads;
use crate::direct::by_location::drawn_reads::DrawnRead;
use crate::event::CacheId;
use crate::group::Truth;
use crate::group::blame::ServedEntry;
use crate::oracle::{AnswerSource, cause};
use crate::requests::{JudgedRead, Request};

/// Sampled trials are never simulated by location, so each read stands only for itself.
const WEIGHT: u64 = 1;

/// The clients of one arrival stream.
#[derive(Clone, Copy, Debug)]
struct Readers<'a> {
    namespace: NamespaceIx,
    location: LocationIx,
    first_tier: Tier,
    access: AccessDelay<'a>,
}

impl<'a> Readers<'a> {
    #[inline]
    fn of(case: &'a Case, arrivals: &ArrivalStream) -> Readers<'a> {
        let clients = &case.populations[arrivals.population];

        Readers {
            namespace: clients.namespace,
            location: arrivals.location,
            first_tier: case.namespaces[clients.namespace].first_tier(),
            access: AccessDelay::of(clients),
        }
    }

    #[inline]
    fn first_cache(self, sub_cache: u16) -> CacheId {
        CacheId {
            namespace: self.namespace,
            tier: self.first_tier,
            location: self.location,
            sub_cache,
        }
    }
}

/// The cache that serves all reads of a group.
#[derive(Clone, Copy, Debug)]
pub(super) struct OnlyCache<'a> {
    readers: Readers<'a>,
    rules: &'a TierSpec,
}

impl OnlyCache<'_> {
    pub(super) fn namespace(self) -> NamespaceIx {
        self.readers.namespace
    }
}

/// A fetch of a cache from the replicas.
#[derive(Clone, Copy, Debug)]
struct ComputedFetch {
    coordinator: LocationIx,
    sent: Time,
    answered: Time,
    snapshot: Snapshot,
}

impl ComputedFetch {
    /// The number of reads that wait for it: the first one, and those that arrive before the
    /// answer.
    fn count_joining(self, reads: &[DrawnRead]) -> usize {
        let early = reads.iter().take_while(|read| read.at < self.answered);
        early.count().max(1)
    }
}

/// What a location sends to a client.
#[derive(Clone, Copy, Debug)]
struct Response {
    snapshot: Snapshot,
    source: AnswerSource,
    sent: Time,
}

impl<'a> GroupReads<'a> {
    /// The cache that serves all reads of a group, if there is only one, and if it serves only
    /// entries within their TTL. Reads of a key without events are then a series of misses, each
    /// followed by the hits of its entry.
    pub(super) fn only_cache(&self, arrival_streams: &[ArrivalStream]) -> Option<OnlyCache<'a>> {
        let [arrivals] = arrival_streams else {
            return None;
        };
        let case = self.world.context.trial.case;
        let readers = Readers::of(case, arrivals);
        let spec = &case.namespaces[readers.namespace];
        let rules = spec
            .first_rules()
            .filter(|rules| rules.has_passive_entries())?;

        let is_alone = spec.tiers().count() == 1 && rules.sub_caches == 1;
        let refreshes =
            rules.stale_while_revalidate > Span::ZERO || rules.refresh_ahead > Span::ZERO;
        let values_expire = case
            .populations
            .iter()
            .any(|clients| clients.expiring_share() > 0.0);
        if !is_alone || !rules.coalesce || refreshes || values_expire || rules.ttl.is_random() {
            return None;
        }

        Some(OnlyCache { readers, rules })
    }

    /// Serves all reads of a key without events. No entry needs to be stored.
    pub(super) fn serve_key(&mut self, cache: OnlyCache, key: KeyId, mut reads: &[DrawnRead]) {
        let OnlyCache { readers, rules } = cache;
        let trial = self.world.context.trial;

        // A read that could not share the previous fetch sends its own when that one has ended.
        let mut previous_answer = Time::MIN;
        while let Some(first) = reads.first() {
            let fetch = self.fetch(readers, key, first, first.at.max(previous_answer));
            previous_answer = fetch.answered;

            let is_shared =
                rules.is_servable_at_once(fetch.snapshot, fetch.answered, rules.ttl.mean);
            let waiting = if is_shared {
                fetch.count_joining(reads)
            } else {
                1
            };
            self.count_fetch(readers, key, fetch, &reads[..waiting]);
            reads = &reads[waiting..];

            if is_shared && !reads.is_empty() {
                let id = readers.first_cache(0);
                let expires = trial.entry_expiry(id, rules, key, fetch.snapshot, fetch.answered);
                let hits = self.serve_hits(readers, key, fetch.snapshot, reads, |read| {
                    read.at < expires
                });
                reads = &reads[hits..];
            }
        }
    }

    /// Serves the first reads of a key if they are hits of one entry, or a miss with the reads that
    /// join its fetch. Returns the number of served reads.
    pub(super) fn serve_together(
        &mut self,
        arrivals: &ArrivalStream,
        key: KeyId,
        reads: &[DrawnRead],
    ) -> usize {
        let readers = Readers::of(self.world.context.trial.case, arrivals);
        let state = &mut self.world.namespaces[readers.namespace];
        let Some(first) = reads.first() else {
            return 0;
        };
        let Some((cache, rules)) = state.cache_mut(readers.first_cache(first.sub_cache)) else {
            return 0;
        };

        if !rules.has_passive_entries() {
            return 0;
        }

        match cache.look_up(key, first.at, rules) {
            Lookup::Hit(snapshot) => {
                let Some(entry) = cache.entry(key) else {
                    return 0;
                };
                let refresh_from = entry.expires.earlier_by(rules.refresh_ahead);
                let next_event = self.world.context.pending.peek();

                self.serve_hits(readers, key, snapshot, reads, |read| {
                    read.at < refresh_from
                        && read.shares_cache_with(first)
                        && read.is_before(next_event, readers.access)
                })
            }
            Lookup::Miss if rules.coalesce && !cache.is_fetching(key) => {
                self.serve_miss(readers, key, first, reads)
            }
            _ => 0,
        }
    }

    /// Whether observers follow a write of a key.
    #[inline]
    pub(super) fn is_followed(&self, namespace: NamespaceIx, key: KeyId) -> bool {
        let observers = self.world.observers.as_ref();
        observers.is_some_and(|observers| observers.follows(namespace, key))
    }
}

/// Hits.
impl GroupReads<'_> {
    /// Serves the first reads as long as they are hits of the entry that has stored this snapshot.
    /// Returns their number.
    fn serve_hits(
        &mut self,
        readers: Readers,
        key: KeyId,
        stored: Snapshot,
        reads: &[DrawnRead],
        is_hit: impl Fn(&DrawnRead) -> bool,
    ) -> usize {
        let Some(first) = reads.first().filter(|first| is_hit(first)) else {
            return 0;
        };

        let state = &mut self.world.namespaces[readers.namespace];
        let snapshot = state.without_expired(key, stored, first.at);

        // If the value is served although it has expired, each read is judged alone.
        let value_expires = state.expiry(key, snapshot.version);
        if value_expires <= first.at {
            return 0;
        }

        let hits = reads
            .iter()
            .take_while(|read| is_hit(read) && read.at < value_expires);
        let served = if readers.access.is_immediate() && state.was_fresh_on_arrival(key, stored) {
            self.count_immediate_hits(readers, key, snapshot, first.at, hits)
        } else {
            self.count_single_hits(readers, key, stored, hits)
        };

        self.world.context.events += served as u64;
        served
    }

    /// Counts hits of clients without an access delay, the first of which is at `from`. They take no
    /// time and began in order, so one pass over the commits judges them all. The cache must have
    /// got its value before that was overwritten. Returns their number.
    #[inline(always)]
    fn count_immediate_hits<'r>(
        &mut self,
        readers: Readers,
        key: KeyId,
        snapshot: Snapshot,
        from: Time,
        hits: impl Iterator<Item = &'r DrawnRead>,
    ) -> usize {
        let context = &mut self.world.context;
        let state = &mut self.world.namespaces[readers.namespace];
        let is_absent = snapshot.version.is_absent();
        let bytes = state.bytes_answered(key, snapshot);
        let Truth::Past(commit_reader) = &mut state.truth else {
            return 0;
        };

        let warmup = context.trial.case.warmup;
        let mut verdicts = commit_reader.hits(key, snapshot.version, from);
        let mut tally = HitTally::new(&mut state.tally, readers.location, warmup, is_absent, bytes);

        let mut count = 0;
        for hit in hits {
            let verdict = verdicts.judge(hit.at);
            let cause = if verdict.is_stale() {
                Some(cause(
                    readers.first_tier,
                    AnswerSource::Hit,
                    snapshot,
                    verdict.first_missed,
                ))
            } else {
                None
            };

            tally.count(hit.at, verdict, cause);
            context.count_answer(hit.rng_stream, hit.at, snapshot.version);
            count += 1;
        }

        tally.finish();
        count
    }

    /// Counts hits one by one. Returns their number.
    #[inline]
    fn count_single_hits<'r>(
        &mut self,
        readers: Readers,
        key: KeyId,
        stored: Snapshot,
        hits: impl Iterator<Item = &'r DrawnRead>,
    ) -> usize {
        let mut count = 0;
        for hit in hits {
            let state = &mut self.world.namespaces[readers.namespace];
            let entry = ServedEntry {
                cache: readers.first_cache(hit.sub_cache),
                key,
                snapshot: stored,
                source: AnswerSource::Hit,
            };
            let answer = state.with_blame(entry, hit.at);

            let response = Response {
                snapshot: state.without_expired(key, answer, hit.at),
                source: AnswerSource::Hit,
                sent: hit.at,
            };
            self.count_read(readers, key, hit, response);
            count += 1;
        }
        count
    }
}

/// Misses.
impl GroupReads<'_> {
    /// Serves the first read, which misses the cache, and the reads that join its fetch. Returns
    /// their number. Serves none if observers or other events affect the key before the answer, or
    /// if the joining reads come from several arrival streams.
    fn serve_miss(
        &mut self,
        readers: Readers,
        key: KeyId,
        first: &DrawnRead,
        reads: &[DrawnRead],
    ) -> usize {
        let spec = self.world.namespaces[readers.namespace].spec;
        if self.is_followed(readers.namespace, key)
            || spec.tier_behind(readers.first_tier).is_some()
        {
            return 0;
        }

        let fetch = self.fetch(readers, key, first, first.at);
        let next_event = self.world.context.pending.peek();
        if next_event.is_some_and(|(at, _)| at <= fetch.answered) {
            return 0;
        }
        let waiting = &reads[..fetch.count_joining(reads)];

        let state = &mut self.world.namespaces[readers.namespace];
        let Some((cache, rules)) = state.cache_mut(readers.first_cache(first.sub_cache)) else {
            return 0;
        };
        if waiting.len() > 1 {
            let ttl = cache.ttl(key, fetch.answered, rules);
            let is_shared = rules.is_servable_at_once(fetch.snapshot, fetch.answered, ttl);
            if !is_shared || !waiting.iter().all(|read| read.shares_cache_with(first)) {
                return 0;
            }
        }

        cache.fill(key, fetch.snapshot, fetch.answered, rules);
        let id = readers.first_cache(first.sub_cache);
        let trial = self.world.context.trial;
        trial.expire_initial_entry(id, rules, key, fetch.answered, cache);

        self.count_fetch(readers, key, fetch, waiting);
        waiting.len()
    }

    /// Computes the fetch that a read which misses the cache sends at `sent`.
    #[inline]
    fn fetch(
        &mut self,
        readers: Readers,
        key: KeyId,
        read: &DrawnRead,
        sent: Time,
    ) -> ComputedFetch {
        let request = Request::new(readers.namespace, readers.location, key, read.rng_stream);
        let outcome = self.world.compute_outcome(request, sent);

        ComputedFetch {
            sent,
            answered: outcome.answered,
            coordinator: outcome.coordinator,
            snapshot: outcome.snapshot,
        }
    }

    /// Counts a fetch and the reads that wait for it. The first of them has sent it.
    fn count_fetch(
        &mut self,
        readers: Readers,
        key: KeyId,
        fetch: ComputedFetch,
        waiting: &[DrawnRead],
    ) {
        let location = readers.location;
        let warmup = self.world.context.trial.case.warmup;
        let state = &mut self.world.namespaces[readers.namespace];

        state.tally.count_origin_request(fetch.sent, WEIGHT);
        if let Some(first) = waiting.first()
            && first.invoked(readers.access) >= warmup
        {
            state
                .tally
                .count_measured_origin_request(location, fetch.sent, WEIGHT);
            state.count_origin_answer(location, key, fetch.snapshot, WEIGHT);
            state.count_route(location, fetch.coordinator, WEIGHT);
        }

        let mut response = Response {
            snapshot: state.without_expired(key, fetch.snapshot, fetch.answered),
            source: AnswerSource::Fetched,
            sent: fetch.answered,
        };
        for read in waiting {
            self.count_read(readers, key, read, response);
            response.source = AnswerSource::Coalesced;
        }
        self.world.context.events += waiting.len() as u64;
    }

    /// Judges and counts a read that gets this response.
    fn count_read(&mut self, readers: Readers, key: KeyId, read: &DrawnRead, response: Response) {
        let context = &mut self.world.context;
        let invoked = read.invoked(readers.access);
        let received = response.sent + readers.access.down(read.rng_stream);

        let judged = JudgedRead {
            kind: OpKind::Read,
            invoked,
            since: invoked,
            measured: invoked >= context.trial.case.warmup,
            weight: WEIGHT,
            snapshot: response.snapshot,
            source: response.source,
            at: received,
        };
        self.world.namespaces[readers.namespace].count_read(readers.location, key, &judged);
        context.count_answer(read.rng_stream, received, response.snapshot.version);
    }
}
