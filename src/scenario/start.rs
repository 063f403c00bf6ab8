//! How trials start: with caches as in a long run, or with empty caches.
//!
//! The clients of a namespace with caches start before time zero. This extra time is called the
//! *lead*, and nothing in it is measured. The caches are empty when the lead begins. The lead is
//! long enough that their contents at time zero no longer depend on that. Flows that wait
//! between their steps start earlier by that time, so that some are under way at time zero.

use std::collections::BTreeMap;

use edgelag_base::dist::Dist;
use edgelag_base::{LocationIx, NamespaceIx, RngStream, Span, Time};
use edgelag_model::cache::{EvictionSpec, PurgeSpec, Tier};
use edgelag_model::case::{Case, KeyMix, Namespace, Population, Stream};
use edgelag_model::faults::Schedule;
use edgelag_model::quota::QuotaSpec;
use edgelag_model::workload::{ArrivalProcess, OpKind};

use crate::check::warnings::Warning;
use crate::spec::file::StartSpec;

/// Time after which the lag of replicas has usually reached its long-run distribution.
const LAG_SETTLING_TIME: Span = Span::from_nanos(1_000_000_000);
/// How often a cache of limited capacity must fill before it is in its long-run state. A cache that
/// fills in 10 s is taken to have settled after `TURNOVERS` × 10 s.
pub const TURNOVERS: f64 = 2.0;
/// Maximum share of reads that may miss because their key was never requested before.
const MAX_FIRST_READS: f64 = 0.01;
/// The longest lead, as a multiple of the duration.
const MAX_LEAD_FACTOR: u64 = 2;
/// After this many writes for each key, later purges have usually made up for a lost one.
const WRITES_TO_CORRECT_LOSSES: f64 = 3.0;

/// Sets the time at which the clients of each namespace begin. They begin as early as the caches
/// need to settle, but [`MAX_LEAD_FACTOR`] limits the lead.
pub(crate) fn set_start(case: &mut Case, start: StartSpec) {
    let leads: Vec<Span> = namespace_indices(case)
        .map(|index| lead_time(case, index, start))
        .collect();
    for (namespace, lead) in case.namespaces.iter_mut().zip(leads) {
        namespace.begins = Time::ZERO.earlier_by(lead);
    }

    // Each round carries the earliest begin one namespace further along a chain.
    while begin_with_partners(case) {}
}

/// Lets namespaces begin as early as others need them. Returns whether any begin has moved.
fn begin_with_partners(case: &mut Case) -> bool {
    // Pairs of a namespace and another one that must have begun by then.
    let mut needs = Vec::new();
    for fed in namespace_indices(case) {
        if let Some(stream) = &case.namespaces[fed].change_stream {
            needs.push((fed, stream.source));
        }
    }
    for flow in &case.flows {
        let first = flow.steps[0].namespace;
        for step in &flow.steps {
            needs.extend([(first, step.namespace), (step.namespace, first)]);
        }
    }

    let mut has_moved = false;
    for (namespace, needed) in needs {
        let begins = case.namespaces[namespace].begins;
        if begins < case.namespaces[needed].begins {
            case.namespaces[needed].begins = begins;
            has_moved = true;
        }
    }
    has_moved
}

/// The lead after which all namespaces are in their long-run state; at most [`MAX_LEAD_FACTOR`]
/// durations.
pub(crate) fn longest_stationary_lead(case: &Case) -> Span {
    let leads = namespace_indices(case).map(|index| lead_time(case, index, StartSpec::Stationary));
    leads.max().unwrap_or_default()
}

/// How long before time zero the clients of a namespace start.
fn lead_time(case: &Case, index: NamespaceIx, start: StartSpec) -> Span {
    if start != StartSpec::Stationary || !can_start_early(case, index) {
        return Span::ZERO;
    }
    // A longer lead than necessary does no harm, so each tier counts by its own rules.
    let lifetime = longest_lifetime(&case.namespaces[index], |_| Span::MAX);
    let settling_time = settling_time(case, index, lifetime) + lead_for_flows(case, index);
    if settling_time == Span::ZERO {
        return Span::ZERO;
    }

    let max_lead = Span::from_nanos(case.duration.as_nanos().saturating_mul(MAX_LEAD_FACTOR));
    (settling_time + longest_stale_if_error(case, index) + LAG_SETTLING_TIME).min(max_lead)
}

/// The part of the waits of flows that the warm-up does not cover.
///
/// Another lead gives a trial other arrivals. So negligible waits get none, and cases that differ
/// only in them still compare the same flows.
fn lead_for_flows(case: &Case, index: NamespaceIx) -> Span {
    /// The share of the measured time in which later steps may be missing.
    const NEGLIGIBLE_SHARE: f64 = 0.01;

    let complete_at = Time::ZERO + longest_wait_of_flows(case, index);
    let uncovered = complete_at.max(case.warmup).since(case.warmup);
    let measured = case.duration.since(case.warmup);
    if uncovered.as_secs_f64() <= NEGLIGIBLE_SHARE * measured.as_secs_f64() {
        return Span::ZERO;
    }
    uncovered
}

/// How long flows usually wait before their last step in a namespace. Its traffic is complete only
/// that long after the first flows have begun.
fn longest_wait_of_flows(case: &Case, index: NamespaceIx) -> Span {
    let mut longest = Span::ZERO;
    for flow in &case.flows {
        let mut waited = Span::ZERO;
        for step in &flow.steps {
            waited += step.after.as_ref().map_or(Span::ZERO, Dist::median);
            if step.namespace == index {
                longest = longest.max(waited);
            }
        }
    }
    longest
}

/// Whether a namespace has clients that can start before time zero. Clients that replay a trace
/// cannot, because a trace has no operations before time zero.
fn can_start_early(case: &Case, index: NamespaceIx) -> bool {
    case.clients(index)
        .any(|clients| case.arriving(clients).trace.is_none())
}

fn namespace_indices(case: &Case) -> impl Iterator<Item = NamespaceIx> + use<> {
    (0..case.namespaces.len()).map(NamespaceIx::from_position)
}

fn location_indices(case: &Case) -> impl Iterator<Item = LocationIx> + use<> {
    (0..case.locations.len()).map(LocationIx::from_position)
}

/// How long a cache may serve an expired entry because fetches fail. Zero if none can fail.
fn longest_stale_if_error(case: &Case, index: NamespaceIx) -> Span {
    let namespace = &case.namespaces[index];
    let limits_reads = |quota: QuotaSpec| quota.reads.is_some() || quota.requests.is_some();
    let may_fail_fetches = !case.faults.is_empty()
        || namespace.timeout.is_some()
        || namespace.quota.is_some_and(limits_reads)
        || (namespace.may_fail && case.has_stations_or_links());
    if !may_fail_fetches {
        return Span::ZERO;
    }

    namespace
        .lifetimes()
        .map(|tier| tier.extra_on_error)
        .max()
        .unwrap_or_default()
}

/// Time that the caches and replicas of a namespace need to reach their long-run state, if the
/// caches serve a value for `lifetime`.
fn settling_time(case: &Case, index: NamespaceIx, lifetime: Span) -> Span {
    let namespace = &case.namespaces[index];
    let lag = namespace
        .policy
        .typical_lag(namespace.placement.count(), case.duration.since(Time::ZERO));

    let turnover = cache_turnover_time(case, index);
    if turnover < lifetime && forgets_within_turnover(case, index) {
        return turnover + lag;
    }
    // Waiting longer than two lifetimes is never needed: however slowly a cache fills, each of its
    // entries has expired twice by then.
    turnover.clamp(lifetime, lifetime + lifetime) + lag
}

/// The longest time for which caches serve a value after a replica has sent it, summed over all
/// tiers. Only failing fetches can extend this time. [`Span::MAX`] if entries need not end.
///
/// `limit` is what else is known to end the entries of a tier.
fn longest_lifetime(namespace: &Namespace, limit: impl Fn(Tier) -> Span) -> Span {
    let mut lifetime = Span::ZERO;
    for tier in Tier::ALL {
        let Some(rules) = namespace.tier(tier) else {
            continue;
        };

        // With polls, even the entry of a key that was read only once stays.
        let lifetimes = rules.lifetimes();
        let by_own_rules = if lifetimes.is_unbounded() {
            Span::MAX
        } else {
            lifetimes.max_added
        };
        lifetime += by_own_rules.min(limit(tier));
    }
    lifetime
}

/// Whether the empty start has no effect after [`cache_turnover_time`], however long the TTL is.
///
/// This requires LRU caches: their contents depend only on the latest reads, whereas other eviction
/// policies remember older reads, too. It also requires a single namespace with plain traffic,
/// because the turnover time is only accurate for that case.
fn forgets_within_turnover(case: &Case, index: NamespaceIx) -> bool {
    let namespace = &case.namespaces[index];
    let mut limited_edges =
        location_indices(case).filter_map(|at| namespace.limited_caches(Tier::Edge, at));

    case.namespaces.len() == 1
        && case.session_clients().next().is_none()
        && is_governed_by_eviction(case, index)
        && case.clients(index).all(has_plain_traffic)
        && limited_edges.all(|edge| edge.capacity.eviction == EvictionSpec::Lru)
}

/// Whether clients read at steady rates, and choose keys by the popularity of their namespace.
fn has_plain_traffic(clients: &Population) -> bool {
    let is_steady = |stream: &Stream| {
        matches!(stream.process, ArrivalProcess::Steady(_)) && stream.key().is_none()
    };
    clients.keys_for(OpKind::Read).is_none() && clients.streams.iter().all(is_steady)
}

/// The time that the slowest edge cache needs to replace its contents [`TURNOVERS`] times. Caches
/// that can hold all keys do not count.
///
/// One turnover lasts until as many different keys have been requested as fit into the cache. This
/// is known as the characteristic time of the cache (H. Che, Y. Tung, Z. Wang, Hierarchical web
/// caching systems, IEEE JSAC 20(7), 2002).
fn cache_turnover_time(case: &Case, index: NamespaceIx) -> Span {
    let key_count = case.namespaces[index].catalogue.count() as f64;
    let keys = KeyMix::of_reads(case, index);

    // `requests_to_fill` is slow, and most locations have the same capacity, so its results are
    // reused.
    let mut requests_by_capacity = BTreeMap::new();
    let mut longest_seconds: f64 = 0.0;
    for location in location_indices(case) {
        let Some(edge) = case.namespaces[index].limited_caches(Tier::Edge, location) else {
            continue;
        };
        let rate_per_cache = gets_per_second_at(case, index, location) / f64::from(edge.count);

        if edge.entries < key_count && rate_per_cache > 0.0 {
            let requests = *requests_by_capacity
                .entry(edge.entries.to_bits())
                .or_insert_with(|| requests_to_fill(edge.entries, &keys, key_count));
            longest_seconds = longest_seconds.max(requests / rate_per_cache);
        }
    }
    Span::from_nanos_f64(TURNOVERS * 1e9 * longest_seconds)
}

/// Estimates how many requests it takes to see `entries` different keys, out of `key_count` keys in
/// all.
pub(crate) fn requests_to_fill(entries: f64, keys: &KeyMix, key_count: f64) -> f64 {
    /// The search stops at this share of all keys, because the rarest keys may take extremely long
    /// to appear.
    const MAX_SHARE_OF_KEYS: f64 = 0.9;
    /// The result is too large by at most this factor.
    const SEARCH_STEP: f64 = 1.25;
    const MAX_REQUESTS: f64 = 1e12;

    let wanted = entries.min(MAX_SHARE_OF_KEYS * key_count);
    if wanted == 0.0 {
        return 0.0;
    }

    let mut requests = wanted;
    loop {
        if keys.expected_distinct(requests, Span::ZERO) >= wanted {
            return requests;
        }
        requests *= SEARCH_STEP;
        if requests >= MAX_REQUESTS {
            return MAX_REQUESTS;
        }
    }
}

/// Whether eviction, rather than expiry, decides what the caches hold. That is the case if the
/// namespace has only edge caches, its clients only read single keys, and no edge cache in use can
/// hold all keys. Entries are then evicted long before their TTL ends.
fn is_governed_by_eviction(case: &Case, index: NamespaceIx) -> bool {
    let namespace = &case.namespaces[index];
    let has_other_caches = namespace.upper.is_some() || namespace.local.is_some();
    let has_writes = case
        .clients(index)
        .any(|clients| clients.writes_per_second() > 0.0);
    if has_other_caches || has_writes || namespace.change_stream.is_some() {
        return false;
    }

    let key_count = namespace.catalogue.count() as f64;
    location_indices(case)
        .filter(|&location| gets_per_second_at(case, index, location) > 0.0)
        .all(|location| {
            let edge = namespace.limited_caches(Tier::Edge, location);
            edge.is_some_and(|edge| edge.entries < key_count)
        })
}

/// The mean rate at which clients at `location` read from a namespace. The read that begins an
/// update counts, too. Peaks do not count, because the lead has none.
fn gets_per_second_at(case: &Case, index: NamespaceIx, location: LocationIx) -> f64 {
    case.clients(index)
        .flat_map(|clients| &clients.streams)
        .filter(|stream| stream.location == location && stream.peak.is_none())
        .map(Stream::gets_per_second)
        .sum()
}

/// A warning about caches or replicas that do not reach their long-run state before the
/// measurement.
pub(crate) struct UnsettledWarning {
    pub(crate) warning: Warning,
    /// The time that the caches or replicas need to reach their long-run state.
    pub(crate) settling_time: Span,
    /// The duration that lets the caches fill; `None` if it is about replicas, or if no duration
    /// helps because the caches start empty.
    pub(crate) duration_to_fill: Option<Span>,
}

/// The duration that the caches of a case need to reach their long-run state before the
/// measurement; `None` if they reach it, or if no duration helps because they start empty.
pub fn duration_to_fill_caches(case: &Case) -> Option<Span> {
    steady_state_warnings(case)
        .into_iter()
        .filter_map(|warning| warning.duration_to_fill)
        .max()
}

/// The shortest duration, in whole seconds, that allows a lead of `settling_time`.
fn sufficient_duration(settling_time: Span) -> Span {
    let needed = settling_time.as_secs_f64().ceil();
    let seconds = (needed / MAX_LEAD_FACTOR as f64).ceil();
    Span::from_millis_f64(1e3 * seconds)
}

/// Warns of each namespace whose measurement starts too early.
pub(crate) fn steady_state_warnings(case: &Case) -> Vec<UnsettledWarning> {
    let mut warnings = Vec::new();
    for index in namespace_indices(case) {
        let namespace = &case.namespaces[index];
        let lifetime = longest_lifetime(namespace, |tier| case.renewal_by_front(namespace, tier));
        let settling_time = settling_time(case, index, lifetime);
        if is_cold_on_purpose(case, index) || has_settled(case, index, settling_time) {
            continue;
        }

        let warning = Warning {
            subject: format!("caches of {}", namespace.name),
            text: unsettled_text(case, index, settling_time),
        };
        let is_filling =
            namespace.has_caches() && !starts_cold(namespace) && settling_time < Span::MAX;
        let duration = sufficient_duration(settling_time);
        warnings.push(UnsettledWarning {
            warning,
            settling_time,
            duration_to_fill: is_filling.then_some(duration),
        });
    }
    warnings
}

fn starts_cold(namespace: &Namespace) -> bool {
    Time::ZERO.since(namespace.begins) == Span::ZERO
}

/// Whether the user chose empty caches and no warm-up. Such a user wants to measure how the caches
/// fill, and needs no warning.
fn is_cold_on_purpose(case: &Case, index: NamespaceIx) -> bool {
    starts_cold(&case.namespaces[index])
        && case.warmup == Time::ZERO
        && can_start_early(case, index)
}

/// Whether a namespace is in its long-run state when the measurement starts. Eviction and purges
/// can bring it there before its `settling_time`.
fn has_settled(case: &Case, index: NamespaceIx, settling_time: Span) -> bool {
    let namespace = &case.namespaces[index];
    let before_measurement = case.warmup.since(namespace.begins);
    if before_measurement >= settling_time {
        return true;
    }
    if is_governed_by_eviction(case, index)
        && before_measurement >= cache_turnover_time(case, index)
    {
        return true;
    }

    if has_settled_by_sliding(case, index, before_measurement) {
        return true;
    }

    if !is_renewed(case, namespace, before_measurement) {
        return false;
    }
    if starts_cold(namespace) {
        first_reads_are_negligible(case, index)
    } else {
        has_settled_by_purges(case, index)
    }
}

fn unsettled_text(case: &Case, index: NamespaceIx, settling_time: Span) -> String {
    let namespace = &case.namespaces[index];
    let name = &namespace.name;
    let needed = settling_time.as_secs_f64().ceil();

    if settling_time == Span::MAX {
        return endless_text(case, index);
    }

    if !starts_cold(namespace) {
        let has_caches = namespace.tiers().next().is_some();
        let parts = if has_caches { "caches" } else { "replicas" };
        let simulated = case.warmup.since(namespace.begins).as_secs_f64().floor();
        let duration = sufficient_duration(settling_time).as_secs_f64();
        return format!(
            "{parts} of `{name}` need {needed} s to reach their long-run state, but only \
             {simulated} s are simulated before the measurement; rarely read keys miss too often, \
             and reads are less stale than in a long run; set duration = \"{duration}s\" or longer"
        );
    }

    if needed >= case.duration.since(Time::ZERO).as_secs_f64() {
        return format!(
            "caches of `{name}` start empty and need {needed} s to reach their long-run state, at \
             least as long as the trial; reads miss more often than in a long run"
        );
    }
    format!(
        "caches of `{name}` start empty and need {needed} s to reach their long-run state; to \
         exclude this phase, set warmup = \"{needed}s\""
    )
}

/// The warning for caches without a TTL, whose contents still depend on when they have started.
fn endless_text(case: &Case, index: NamespaceIx) -> String {
    let namespace = &case.namespaces[index];
    let name = &namespace.name;
    let from = case.warmup.since(namespace.begins);
    let until = case.duration.since(namespace.begins);
    let period = format!("the results hold for caches that have run for {from} to {until}");

    let is_written = namespace.change_stream.is_some()
        || case
            .clients(index)
            .any(|clients| clients.writes_per_second() > 0.0);
    if !is_written || is_renewed(case, namespace, Span::MAX) {
        return format!(
            "caches of `{name}` keep their entries without end, and have not reached their \
             long-run state: {period}; raise `duration` to see later times"
        );
    }
    format!(
        "caches of `{name}` can keep an old value without end, so more reads are stale the longer \
         they run: {period}"
    )
}

/// Whether a single tier with a sliding TTL has forgotten its empty start after some time.
///
/// An entry that is read λ times a second lasts about e^(λT) / λ, and is stale after the first of μ
/// writes a second. So the share of stale reads of a key settles at the rate μ + λ e^(−λT). Keys
/// that are never written, or rarely read, do not matter.
fn has_settled_by_sliding(case: &Case, index: NamespaceIx, elapsed: Span) -> bool {
    /// After this many mean times, less than 1 % of the start is left.
    const RELAXATION_TIMES: f64 = 5.0;
    const KEY_DRAWS: u32 = 1_000;

    let namespace = &case.namespaces[index];
    let Some(rules) = namespace.first_rules() else {
        return false;
    };
    let Some(sliding_ttl) = rules.lifetimes().max_idle.filter(|&ttl| ttl <= elapsed) else {
        return false;
    };
    if namespace.tiers().count() > 1 || !case.clients(index).all(has_plain_traffic) {
        return false;
    }

    let writes: f64 = case.clients(index).map(Population::writes_per_second).sum();
    let busiest = location_indices(case)
        .map(|location| gets_per_second_at(case, index, location))
        .fold(0.0, f64::max);
    let reads = busiest / f64::from(rules.sub_caches);

    // Popular keys are drawn more often, so each key counts as much as its reads.
    let popularity = namespace.catalogue.popularity();
    let mut rng = RngStream::of_trial(0, 0).rng();
    let mut unsettled = 0;
    for _ in 0..KEY_DRAWS {
        let share = popularity.share(popularity.sample(Time::ZERO, &mut rng), Time::ZERO);
        let ending = reads * share * libm::exp(-reads * share * sliding_ttl.as_secs_f64());
        let rate = writes * share + ending;
        unsettled += u32::from(writes > 0.0 && rate * elapsed.as_secs_f64() < RELAXATION_TIMES);
    }
    f64::from(unsettled) <= MAX_FIRST_READS * f64::from(KEY_DRAWS)
}

/// Whether caches that are purged or polled reach their long-run state within the lead.
///
/// After the lead, hardly any read may be the first read of its key. Such a read misses, although
/// in a long run it might find an older entry. If purges can be lost, the lead must also contain
/// enough writes to correct the lost purges.
fn has_settled_by_purges(case: &Case, index: NamespaceIx) -> bool {
    let namespace = &case.namespaces[index];
    let lead_seconds = Time::ZERO.since(namespace.begins).as_secs_f64();

    let write_rate: f64 = case
        .clients(index)
        .flat_map(|clients| &clients.streams)
        .filter(|stream| stream.peak.is_none())
        .map(Stream::writes_per_second)
        .sum();
    let writes_needed = WRITES_TO_CORRECT_LOSSES * namespace.catalogue.count() as f64;
    if loses_purges(namespace) && write_rate * lead_seconds <= writes_needed {
        return false;
    }

    let keys = KeyMix::of_reads(case, index);
    let sub_caches = sub_cache_count(namespace) as f64;
    location_indices(case).all(|location| {
        let reads = gets_per_second_at(case, index, location) * lead_seconds / sub_caches;
        reads <= 0.0 || probability_of_new_key(&keys, reads) < MAX_FIRST_READS
    })
}

/// The probability that, after `reads` reads, the next read asks for a key that has not been read
/// before.
fn probability_of_new_key(keys: &KeyMix, reads: f64) -> f64 {
    keys.expected_distinct(reads + 1.0, Span::ZERO) - keys.expected_distinct(reads, Span::ZERO)
}

/// Whether only a negligible share of all reads can be the first read of a key at a cache. If
/// writes purge the caches, these first reads are the only extra misses that an empty start causes.
fn first_reads_are_negligible(case: &Case, index: NamespaceIx) -> bool {
    let namespace = &case.namespaces[index];
    if loses_purges(namespace) {
        return false;
    }

    let caches = case.locations.len() * sub_cache_count(namespace);
    let first_reads = (namespace.catalogue.count() * caches) as f64;
    let all_reads: f64 = case
        .clients(index)
        .map(|clients| expected_reads(case, clients))
        .sum();
    first_reads <= MAX_FIRST_READS * all_reads
}

/// The reads of a whole trace, or the mean number of generated reads during the measurement.
fn expected_reads(case: &Case, clients: &Population) -> f64 {
    if let Some(trace) = &clients.trace {
        return trace.counts.rows as f64 * clients.mix.share(OpKind::Read);
    }

    let rate: f64 = clients.streams.iter().map(Stream::gets_per_second).sum();
    rate * case.duration.since(case.warmup).as_secs_f64()
}

/// The number of separate caches of the first tier at each location.
fn sub_cache_count(namespace: &Namespace) -> usize {
    match namespace.first_rules() {
        Some(rules) => usize::from(rules.sub_caches),
        None => 1,
    }
}

/// Whether purges or polls tell the caches of writes, and a write passes all tiers within
/// `elapsed`.
fn is_renewed(case: &Case, namespace: &Namespace, elapsed: Span) -> bool {
    let mut is_told = false;
    let mut delay = Span::ZERO;
    for tier in Tier::ALL {
        let Some(rules) = namespace.tier(tier) else {
            continue;
        };
        let purge = rules.purge.as_ref().filter(|purge| purge.may_arrive());
        let lifetimes = rules.lifetimes();
        is_told |= purge.is_some() || lifetimes.poll_interval.is_some();

        let until_purge = purge.map_or(Span::MAX, |purge| purge.batch);
        let by_front = case.renewal_by_front(namespace, tier);
        delay += until_purge.min(lifetimes.max_until_renewal()).min(by_front);
    }
    is_told && delay <= elapsed && delay < Span::MAX
}

fn loses_purges(namespace: &Namespace) -> bool {
    namespace
        .tiers()
        .any(|tier| tier.purge.as_ref().is_some_and(PurgeSpec::may_be_lost))
}

/// Warns of faults that start before the measurement, and so have no baseline.
pub(crate) fn fault_warnings(case: &Case) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for fault in &case.faults {
        if let Schedule::At { from, .. } = fault.schedule
            && from < case.warmup
        {
            let text = format!(
                "fault `{}` starts at {} s, but the warm-up ends at {} s; its start is not \
                 measured, and there is no baseline before it",
                fault.name,
                from.as_secs_f64(),
                case.warmup.as_secs_f64()
            );
            let subject = format!("begin of {}", fault.name);
            warnings.push(Warning { subject, text });
        }
    }
    warnings
}
