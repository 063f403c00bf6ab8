//! How trials start: with caches as in a long run, or with empty caches.
//!
//! Clients of a namespace with caches start before time zero. This part is not reported. It is long
//! enough that nothing in the caches at time zero depends on their empty start.

use crate::spec::run::StartSpec;
use edgelag_core::base::{LocationIx, NamespaceIx, Span, Time};
use edgelag_core::case::client_keys::KeyMix;
use edgelag_core::case::{Case, Namespace, Population, Stream};
use edgelag_core::model::cache::{Capacity, EvictionSpec, PurgeSpec, TierSpec};
use edgelag_core::model::faults::Schedule;
use edgelag_core::model::workload::{ArrivalProcess, OpKind};

/// Time after which the lag of replicas has usually reached its long-run distribution.
const LAG_SETTLING_TIME: Span = Span::from_nanos(1_000_000_000);
/// A cache of limited capacity reaches its long-run state after this many times the time that it
/// needs to fill.
pub const TURNOVERS: f64 = 2.0;
/// Maximum share of reads that may miss because their key was never requested before.
const MAX_FIRST_READS: f64 = 0.01;
/// Clients start at most this many times the horizon before time zero.
const MAX_LEAD_FACTOR: u64 = 2;

/// Sets the start of the clients as early as caches need, within [`MAX_LEAD_FACTOR`]. Traces have
/// no earlier operations.
pub(crate) fn set_start(case: &mut Case, start: StartSpec) {
    let max_lead = Span::from_nanos(case.horizon.as_nanos().saturating_mul(MAX_LEAD_FACTOR));
    let checked = &*case;
    let lead = |at: NamespaceIx| match time_to_steady_state(checked, at) {
        needed
            if needed > Span::ZERO
                && start == StartSpec::Stationary
                && has_earlier_operations(checked, at) =>
        {
            (needed + kept_after_errors(checked, at) + LAG_SETTLING_TIME).min(max_lead)
        }
        _ => Span::ZERO,
    };
    let lead: Vec<Span> = namespace_indices(checked).map(lead).collect();
    for (namespace, lead) in case.namespaces.iter_mut().zip(lead) {
        namespace.begins = Time::ZERO.before(lead);
    }
    for at in 0..case.namespaces.len() {
        let begins = case.namespaces[at].begins;
        let mut next = case.namespaces[at]
            .change_stream
            .as_ref()
            .map(|stream| stream.source);
        while let Some(source) = next {
            let source = &mut case.namespaces[source];
            source.begins = source.begins.min(begins);
            next = source.change_stream.as_ref().map(|stream| stream.source);
        }
    }
}

/// Whether any clients of a namespace start operations on their own, without a trace.
fn has_earlier_operations(case: &Case, at: NamespaceIx) -> bool {
    case.clients(at).any(|clients| clients.trace.is_none())
}

fn namespace_indices(case: &Case) -> impl Iterator<Item = NamespaceIx> + use<> {
    (0..case.namespaces.len()).map(NamespaceIx::from_position)
}

/// How much longer entries can be used if fetches may fail.
fn kept_after_errors(case: &Case, at: NamespaceIx) -> Span {
    let kept = case.namespaces[at]
        .tiers()
        .map(|rules| rules.stale_if_error)
        .max();
    if case.faults.is_empty() {
        Span::ZERO
    } else {
        kept.unwrap_or_default()
    }
}

/// Time that the caches and replicas of a namespace need to reach their long-run state.
fn time_to_steady_state(case: &Case, at: NamespaceIx) -> Span {
    let namespace = &case.namespaces[at];
    let lag = namespace
        .policy
        .typical_lag(namespace.placement.count(), case.horizon.since(Time::ZERO));
    let lists = case
        .clients(at)
        .any(edgelag_core::case::Population::list_keys);
    let kept = longest_kept(namespace).max(if lists {
        namespace.list_ttl
    } else {
        Span::ZERO
    });
    let turnover = cache_turnover_time(case, at);
    if turnover < kept && forgets_within_turnover(case, at) {
        turnover + lag
    } else {
        kept.max(turnover.min(kept + kept)) + lag
    }
}

/// Whether the start has no effect after [`cache_turnover_time`], whatever the TTL. An LRU cache
/// holds the keys that were read last; other policies remember for longer. And the time is only
/// right for one namespace with plain traffic.
fn forgets_within_turnover(case: &Case, at: NamespaceIx) -> bool {
    let is_lru = |it: Capacity| it.eviction == EvictionSpec::Lru && it.admission.is_none();
    let is_steady =
        |it: &Stream| matches!(it.process, ArrivalProcess::Steady(_)) && it.key().is_none();
    let is_plain =
        |it: &Population| it.own_keys(OpKind::Read).is_none() && it.streams.iter().all(is_steady);
    let mut edges =
        (0..case.locations.len()).map(|at| case.limited_edge(LocationIx::from_position(at)));
    (case.namespaces.len() == 1
        && case.session_clients().next().is_none()
        && needs_only_hits(case, at))
        && case.clients(at).all(is_plain)
        && edges.all(|edge| edge.is_none_or(|edge| is_lru(edge.capacity)))
}

/// Caches the last result of a function: most locations have the same value.
fn memoize_last(function: impl Fn(f64) -> f64) -> impl FnMut(f64) -> f64 {
    let mut last = (f64::NAN, 0.0);
    move |value| {
        if last.0 != value {
            last = (value, function(value));
        }
        last.1
    }
}

/// Time until the slowest cache that cannot hold all keys has replaced its contents. The time in
/// which as many different keys are requested as fit is the cache's characteristic time (H. Che, Y.
/// Tung, Z. Wang, Hierarchical web caching systems, IEEE JSAC 20(7), 2002).
fn cache_turnover_time(case: &Case, at: NamespaceIx) -> Span {
    let catalogue = &case.namespaces[at].catalogue;
    let keys = KeyMix::of_reads(case, at);
    let mut requests = memoize_last(|entries| {
        // The last few keys may take extremely long.
        let fit = entries.min(0.9 * catalogue.count() as f64);
        let grow = |requests: &f64| Some(requests * 1.25).filter(|requests| *requests < 1e12);
        let mut requests = std::iter::successors(Some(fit), grow);
        requests
            .find(|&requests| keys.distinct(requests, Span::ZERO) >= fit)
            .unwrap_or(1e12)
    });
    let seconds = |location: LocationIx| {
        let limited = case
            .limited_edge(location)
            .filter(|caches| caches.entries < catalogue.count() as f64)?;
        let rate = gets_at(case, at, location) / f64::from(limited.count);
        (rate > 0.0).then(|| requests(limited.entries) / rate)
    };
    let locations = (0..case.capacities.len()).map(LocationIx::from_position);
    Span::from_nanos_f64(TURNOVERS * 1e9 * locations.filter_map(seconds).fold(0.0, f64::max))
}

/// Whether only the hits of edge caches count, and no edge cache can hold all keys. Then entries
/// are evicted long before their TTL ends.
fn needs_only_hits(case: &Case, at: NamespaceIx) -> bool {
    let namespace = &case.namespaces[at];
    let mut clients = case.clients(at);
    let only_edges = namespace.upper.is_none() && namespace.local.is_none();
    let writes_or_lists =
        clients.any(|clients| clients.writes_per_second() > 0.0 || clients.list_keys());
    if !only_edges || writes_or_lists || namespace.change_stream.is_some() {
        return false;
    }
    let keys = namespace.catalogue.count() as f64;
    let locations = (0..case.locations.len()).map(LocationIx::from_position);
    let mut reading = locations.filter(|&location| gets_at(case, at, location) > 0.0);
    reading.all(|location| {
        case.limited_edge(location)
            .is_some_and(|caches| caches.entries < keys)
    })
}

/// Mean reads, including those of updates, that start per second at a location in a namespace.
fn gets_at(case: &Case, namespace: NamespaceIx, location: LocationIx) -> f64 {
    let streams = case.clients(namespace).flat_map(|clients| &clients.streams);
    streams
        .filter(|stream| stream.location == location)
        .map(edgelag_core::case::Stream::gets_per_second)
        .sum()
}

/// Warnings about caches or replicas that do not reach their long-run state: the subject of each
/// warning, its text, and the time that they need.
pub(crate) fn steady_state_warnings(case: &Case) -> impl Iterator<Item = (String, String, Span)> {
    namespace_indices(case).filter_map(|at| steady_state_warning(case, at))
}

fn steady_state_warning(case: &Case, at: NamespaceIx) -> Option<(String, String, Span)> {
    let namespace = &case.namespaces[at];
    let Namespace { name, begins, .. } = namespace;
    let (needed, lead) = (time_to_steady_state(case, at), Time::ZERO.since(*begins));
    let seconds = needed.as_secs_f64().ceil();
    let is_cold = lead == Span::ZERO;
    let is_long_enough = case.warmup.since(*begins) >= needed;
    // A cold start without a warm-up is intentional.
    let is_intentional = is_cold && case.warmup == Time::ZERO && has_earlier_operations(case, at);
    let has_settled = is_purged(namespace)
        && if is_cold {
            has_few_first_reads(case, at)
        } else {
            has_settled_by_purges(case, at, lead)
        };
    if needs_only_hits(case, at) && case.warmup.since(*begins) >= cache_turnover_time(case, at) {
        return None;
    }
    if is_long_enough || is_intentional || has_settled {
        return None;
    }
    let subject = if namespace.tiers().next().is_some() {
        "caches"
    } else {
        "replicas"
    };
    let text = if !is_cold {
        format!(
            "{subject} of `{name}` need {seconds} s to reach their long-run state, but only {} s are simulated \
             before the measurement; rarely read keys miss too often, and reads are less stale than in a long \
             run; set horizon = \"{}s\" or longer",
            case.warmup.since(*begins).as_secs_f64().floor(),
            (seconds / MAX_LEAD_FACTOR as f64).ceil()
        )
    } else if seconds >= case.horizon.since(Time::ZERO).as_secs_f64() {
        format!(
            "caches of `{name}` start empty and need {seconds} s to reach their long-run state, at least as long as the trial; \
             reads miss more often than in a long run"
        )
    } else {
        format!(
            "caches of `{name}` start empty and need {seconds} s to reach their long-run state; to exclude this \
             phase, set warmup = \"{seconds}s\""
        )
    };
    Some((format!("caches of {name}"), text, needed))
}

/// Whether caches that writes purge reach their long-run state within `lead`. This requires that
/// few reads are the first of their key, which would miss although an older entry could exist. If
/// purges can be lost, later writes must also have had time to correct that.
fn has_settled_by_purges(case: &Case, at: NamespaceIx, lead: Span) -> bool {
    let Namespace {
        catalogue, edge, ..
    } = &case.namespaces[at];
    let sub_caches = edge.as_ref().map_or(1.0, |edge| f64::from(edge.sub_caches));
    let keys = KeyMix::of_reads(case, at);
    let first_of_their_key = |location: usize| {
        let reads = gets_at(case, at, LocationIx::from_position(location)) * lead.as_secs_f64()
            / sub_caches;
        let new = keys.distinct(reads + 1.0, Span::ZERO) - keys.distinct(reads, Span::ZERO);
        if reads > 0.0 { new } else { 0.0 }
    };
    let written = case
        .clients(at)
        .map(Population::writes_per_second)
        .sum::<f64>()
        * lead.as_secs_f64();
    let losses_are_corrected =
        !loses_purges(&case.namespaces[at]) || written > 3.0 * catalogue.count() as f64;
    losses_are_corrected
        && (0..case.locations.len()).all(|location| first_of_their_key(location) < MAX_FIRST_READS)
}

/// Whether hardly any reads can be the first of their key at a location. Where purges renew
/// entries, only these miss more often in empty caches than in a long run.
fn has_few_first_reads(case: &Case, at: NamespaceIx) -> bool {
    let measured = case.horizon.since(case.warmup).as_secs_f64();
    let reads = case.clients(at).map(|clients| match &clients.trace {
        Some(trace) => trace.counts.rows as f64 * clients.mix.share(OpKind::Read),
        None => {
            clients
                .streams
                .iter()
                .map(edgelag_core::case::Stream::gets_per_second)
                .sum::<f64>()
                * measured
        }
    });
    let namespace = &case.namespaces[at];
    let caches = case.locations.len()
        * usize::from(namespace.edge.as_ref().map_or(1, |edge| edge.sub_caches));
    let first_reads = (namespace.catalogue.count() * caches) as f64;
    !loses_purges(namespace) && first_reads <= MAX_FIRST_READS * reads.sum::<f64>()
}

/// Warnings about faults without a baseline: the subject of each warning, and its text.
pub(crate) fn fault_warnings(case: &Case) -> impl Iterator<Item = (String, String)> {
    let warmup = case.warmup;
    case.faults.iter().filter_map(move |fault| {
        let Schedule::At { from, .. } = fault.schedule else { return None };
        let text = format!(
            "fault `{}` starts at {} s, but the warm-up ends at {} s; its start is not measured, and there is no \
             baseline before it",
            fault.name,
            from.as_secs_f64(),
            warmup.as_secs_f64()
        );
        (from < warmup).then(|| (format!("begin of {}", fault.name), text))
    })
}

/// The longest time that a value is served from caches, through all tiers, after a replica has sent
/// it. It can be longer only if fetches fail.
fn longest_kept(namespace: &Namespace) -> Span {
    namespace
        .tiers()
        .map(TierSpec::longest_use)
        .fold(namespace.local_ttl(), |sum, kept| sum + kept)
}

/// Whether each write purges the key from all caches.
fn is_purged(namespace: &Namespace) -> bool {
    let is_purged = |rules: &TierSpec| rules.purge.as_ref().is_some_and(PurgeSpec::arrives);
    namespace.edge.is_some() && namespace.local.is_none() && namespace.tiers().all(is_purged)
}

fn loses_purges(namespace: &Namespace) -> bool {
    namespace
        .tiers()
        .any(|rules| rules.purge.as_ref().is_some_and(PurgeSpec::may_be_lost))
}
