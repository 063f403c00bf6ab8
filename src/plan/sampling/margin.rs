//! Computes the unmeasured *margin* that a sampling window needs on each side to avoid edge
//! effects, and how long a fault's effects linger.
//!
//! An operation has effects long after it starts: the client backs off and retries, the write
//! replicates, the purge repeats, and the result sits in a cache. These delays occur in sequence,
//! so the margin is their sum. For example, 2 s of retries, 5 s of lag, and a 60 s TTL need at
//! least 67 s.

use std::ops::Range;

use edgelag_base::{Duration, NamespaceIx, Time};
use edgelag_model::case::{Case, ClientGroup, Delays};
use edgelag_model::faults::{Fault, FaultEffect, FaultSchedule, LinkImpairment};

use crate::steady_state::memory_horizon;
use crate::tuning::{MIN_MARGIN, THROTTLED_WRITES_PER_MARGIN};

/// The network delay to the opposite side of the globe.
const MAX_ONE_WAY_DELAY: Duration = Duration::from_millis(200);

/// Returns how long clients, caches, and replicas take to get back to steady state after a gap in
/// traffic.
pub(super) fn margin(case: &Case) -> Duration {
    let mut margin = MIN_MARGIN;
    for index in case.namespace_indices() {
        let sources = case.streams_into(index).map(|changes| changes.source);
        let mut time = memory_horizon(case, index).max(MIN_MARGIN);
        for namespace in sources.chain([index]) {
            time += write_propagation_time(case, namespace);
        }
        margin = margin.max(time);

        if let Some(limit) = case.namespaces[index]
            .quota
            .and_then(|quota| quota.writes_per_key)
        {
            let seconds = THROTTLED_WRITES_PER_MARGIN * limit.burst() / limit.as_per_second();
            margin = margin.max(Duration::from_secs_f64(seconds));
        }
    }
    margin
}

/// Returns how long a fault's direct effects (such as replica catch-up and failback) persist after
/// it ends. `length` is the fault's duration.
pub(super) fn recovery_delay(case: &Case, fault: &Fault, length: Duration) -> Duration {
    let effect_delay = match &fault.effect {
        FaultEffect::Clock { ahead, drift, .. } => {
            Duration::from_nanos_f64(ahead.abs() + drift.abs() * length.as_nanos() as f64)
        }
        FaultEffect::Slow { added, .. } => *added,
        FaultEffect::Link { impairment, .. } => match *impairment {
            LinkImpairment::Slow { added, factor } => added + MAX_ONE_WAY_DELAY.mul_f64(factor),
            LinkImpairment::Down | LinkImpairment::Lossy(_) => time_to_catch_up(case, length),
        },
        FaultEffect::Site { .. } | FaultEffect::Replicas { .. } => time_to_catch_up(case, length),
        FaultEffect::StoreErrors { .. } | FaultEffect::ChangeStreams { .. } => Duration::ZERO,
    };
    let failback = case
        .namespaces
        .iter()
        .filter_map(|namespace| namespace.policy.election()?.failback)
        .max();
    effect_delay + fault.detection_time + failback.unwrap_or_default()
}

/// Returns the sorted, disjoint time ranges in which a fault's onset can disrupt a write. Each
/// range runs from the earliest write that could still be in flight until clients have switched to
/// a new leader.
pub(super) fn writes_in_flight(case: &Case) -> Vec<Range<Time>> {
    let mut windows = Vec::new();
    for index in case
        .namespace_indices()
        .filter(|&index| case.write_rate(index) > 0.0)
    {
        let namespace = &case.namespaces[index];
        let flight_time = write_propagation_time(case, index)
            + Delays::planned(case, index).clock_skew
            + MAX_ONE_WAY_DELAY
            + MAX_ONE_WAY_DELAY;
        let election = namespace
            .policy
            .election()
            .map_or(Duration::ZERO, |election| {
                election.timeout + election.timeout
            });

        for (_, fault) in case.faults_affecting(index) {
            if let FaultSchedule::At { from, .. } = fault.schedule {
                let end = from + fault.detection_time + election;
                windows.push(
                    from.earlier_by(flight_time).max(Time::ZERO)..end.min(case.plan.duration),
                );
            }
        }
    }

    windows.retain(|window| !window.is_empty());
    windows.sort_unstable_by_key(|window| window.start);
    windows.dedup_by(|later, earlier| {
        let overlaps = later.start <= earlier.end;
        if overlaps {
            earlier.end = earlier.end.max(later.end);
        }
        overlaps
    });
    windows
}

/// Returns the worst-case time for replicas to catch up on the writes they missed during
/// `downtime`.
fn time_to_catch_up(case: &Case, downtime: Duration) -> Duration {
    let seconds = downtime.as_secs_f64() * case.max_peak_factor();

    let mut longest = Duration::ZERO;
    for index in (0..case.namespaces.len()).map(NamespaceIx::from_position) {
        let sources = case.streams_into(index).map(|changes| changes.source);
        let writers = sources.chain([index]).flat_map(|index| case.clients(index));
        let writes = seconds * writers.map(ClientGroup::writes_per_second).sum::<f64>();

        let namespace = &case.namespaces[index];
        let transfer = namespace.catch_up.transfer_time(writes as u64);
        longest = longest.max(transfer + namespace.policy.max_hint_delay());
    }
    longest
}

/// Returns how long a write can take to reach replicas and caches, plus how long clock drift can
/// let it win conflicts with later writes.
fn write_propagation_time(case: &Case, index: NamespaceIx) -> Duration {
    let delays = Delays::planned(case, index);
    let replication = match delays.replication {
        // A custom policy's lag can't be predicted, so trust the configured warm-up to cover it.
        _ if case.namespaces[index].policy.has_opaque_lags() => case.plan.warmup.since(Time::ZERO),
        // Unbounded lag, as with gossip, needs no margin: either replica timers keep running
        // between sampling windows, or the trial skips no time at all.
        None => Duration::ZERO,
        Some(lag) => lag,
    };
    replication + delays.clock_drift + delays.purge + delays.purge_repeat
}
