//! How long traffic must run before and after a window, so that the window is like the time
//! around it, and after a fault, until the time is calm again.
//!
//! An operation can act long after it has begun: its client waits and tries again, its write lags,
//! its purge is repeated, and what it has left in a cache stays there. These times follow one
//! another, so the margin is their sum.

use std::ops::Range;

use edgelag_base::{Duration, NamespaceIx, Time};
use edgelag_model::case::{Case, Delays, Population};
use edgelag_model::faults::{Fault, FaultEffect, LinkImpairment, Schedule};

use crate::start::memory;
use crate::tuning::{MIN_MARGIN, WRITES_AT_THE_LIMIT};

/// The one-way delay to the other side of the world.
const LONGEST_TRIP: Duration = Duration::from_millis(200);

/// Returns the time after which clients, caches, and replicas no longer show that traffic paused.
pub(super) fn margin(case: &Case) -> Duration {
    let mut margin = MIN_MARGIN;
    for index in case.namespace_indices() {
        let sources = case.streams_into(index).map(|changes| changes.source);
        let mut time = memory(case, index).max(MIN_MARGIN);
        for namespace in sources.chain([index]) {
            time += spread_of_write(case, namespace);
        }
        margin = margin.max(time);

        if let Some(limit) = case.namespaces[index]
            .quota
            .and_then(|quota| quota.writes_per_key)
        {
            let seconds = WRITES_AT_THE_LIMIT * limit.burst() / limit.as_per_second();
            margin = margin.max(Duration::from_secs_f64(seconds));
        }
    }
    margin
}

/// How long a fault of this `length` keeps acting after its end, before things begin to recover.
pub(super) fn aftermath(case: &Case, fault: &Fault, length: Duration) -> Duration {
    let of_effect = match &fault.effect {
        FaultEffect::Clock { ahead, drift, .. } => {
            Duration::from_nanos_f64(ahead.abs() + drift.abs() * length.as_nanos() as f64)
        }
        FaultEffect::Slow { added, .. } => *added,
        FaultEffect::Link { impairment, .. } => match *impairment {
            LinkImpairment::Slow { added, factor } => added + LONGEST_TRIP.mul_f64(factor),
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
    of_effect + fault.detection_time + failback.unwrap_or_default()
}

/// The times in which a write can be caught by the start of a fault: from when it would still be on
/// its way, until its client has turned to a new leader. They are ascending and disjoint.
pub(super) fn writes_in_flight(case: &Case) -> Vec<Range<Time>> {
    let mut windows = Vec::new();
    for index in case
        .namespace_indices()
        .filter(|&it| case.write_rate(it) > 0.0)
    {
        let namespace = &case.namespaces[index];
        let on_its_way = spread_of_write(case, index)
            + Delays::planned(case, index).clock_skew
            + LONGEST_TRIP
            + LONGEST_TRIP;
        let election = namespace
            .policy
            .election()
            .map_or(Duration::ZERO, |it| it.timeout + it.timeout);

        for (_, fault) in case.faults_affecting(index) {
            if let Schedule::At { from, .. } = fault.schedule {
                let end = from + fault.detection_time + election;
                windows.push(from.earlier_by(on_its_way).max(Time::ZERO)..end.min(case.duration));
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
fn time_to_catch_up(case: &Case, missed: Duration) -> Duration {
    let seconds = missed.as_secs_f64() * case.highest_factor();

    let mut longest = Duration::ZERO;
    for index in (0..case.namespaces.len()).map(NamespaceIx::from_position) {
        let sources = case.streams_into(index).map(|changes| changes.source);
        let writers = sources.chain([index]).flat_map(|it| case.clients(it));
        let writes = seconds * writers.map(Population::writes_per_second).sum::<f64>();

        let namespace = &case.namespaces[index];
        let transfer = namespace.catch_up.transfer_time(writes as u64);
        longest = longest.max(transfer + namespace.policy.wait_for_hints());
    }
    longest
}

/// Returns how long a write can still reach replicas and caches, or win against later writes
/// because clocks drift.
fn spread_of_write(case: &Case, index: NamespaceIx) -> Duration {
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
