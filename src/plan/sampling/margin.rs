//! How long traffic must run before and after a window, so that the window is like the time
//! around it, and after a fault, until the time is calm again.
//!
//! An operation can act long after it has begun: its client waits and tries again, its write lags,
//! its purge is repeated, and what it has left in a cache stays there. These times follow one
//! another, so the margin is their sum.

use std::ops::Range;

use edgelag_base::{Duration, NamespaceIx, Time};
use edgelag_model::case::{Case, ClientGroup, Delays};
use edgelag_model::faults::{Fault, FaultEffect, FaultSchedule, LinkImpairment};

use crate::steady_state::memory_horizon;
use crate::tuning::{MIN_MARGIN, THROTTLED_WRITES_PER_MARGIN};

/// The one-way delay to the other side of the world.
const MAX_ONE_WAY_DELAY: Duration = Duration::from_millis(200);

/// Returns the time after which clients, caches, and replicas no longer show that traffic paused.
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

/// How long a fault of this `length` keeps acting after its end, before things begin to recover.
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

/// The times in which a write can be caught by the start of a fault: from when it would still be on
/// its way, until its client has turned to a new leader. They are ascending and disjoint.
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
                windows.push(from.earlier_by(flight_time).max(Time::ZERO)..end.min(case.duration));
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

/// How long replicas can need for the writes that they have missed in this time.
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

/// Returns how long a write can still reach replicas and caches, or win against later writes
/// because clocks drift.
fn write_propagation_time(case: &Case, index: NamespaceIx) -> Duration {
    let delays = Delays::planned(case, index);
    let replication = match delays.replication {
        // Only its author knows its lags, and has chosen the warm-up by them.
        _ if case.namespaces[index].policy.has_opaque_lags() => case.warmup.since(Time::ZERO),
        // Its replicas have timers that continue in the gaps, or a sample has no gaps.
        None => Duration::ZERO,
        Some(lag) => lag,
    };
    replication + delays.clock_drift + delays.purge + delays.purge_repeat
}
