//! How long traffic must run before and after a window, so that the window is like the time
//! around it, and after a fault, until the time is calm again.
//!
//! An operation can act long after it has begun: its client waits and tries again, its write lags,
//! its purge is repeated, and what it has left in a cache stays there. These times follow one
//! another, so the margin is their sum. If one were missing, the results would be silently wrong.
//! Therefore the structs that hold times are taken apart without `..`.

use std::ops::Range;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, NamespaceIx, Time};
use edgelag_model::cache::PurgeSpec;
use edgelag_model::case::{Case, ChangeStream, Flow, Namespace, Population};
use edgelag_model::conflicts::{ConflictsSpec, Retries, UpdatesSpec};
use edgelag_model::faults::{Fault, FaultEffect, LinkImpairment, Schedule};
use edgelag_model::workload::OpKind;

use crate::start::longest_settling_time;

/// Even without caches and lags, operations are in flight for a moment.
const MIN_MARGIN: Duration = Duration::from_nanos(1_000_000_000);
/// The one-way delay to the other side of the world.
const LONGEST_TRIP: Duration = Duration::from_nanos(200_000_000);
/// A margin covers all but one in this many random waits.
const COVERED_WAITS: f64 = 1_000.0;
/// A key at its `writes_per_key` accepts writes in a rhythm that begins with the traffic. This many
/// of them are in a margin, and twice as many in a window, which makes the error at most 1%.
const WRITES_AT_THE_LIMIT: f64 = 25.0;

/// The time after which clients, caches and replicas no longer show that traffic has paused.
pub(super) fn margin(case: &Case) -> Duration {
    let mut of_clients = Duration::ZERO;
    for clients in &case.populations {
        of_clients = of_clients.max(duration_of_operation(case, clients));
    }
    for flow in &case.flows {
        of_clients = of_clients.max(duration_of_flow(case, flow));
    }

    let mut of_writes = Duration::ZERO;
    let mut of_quotas = Duration::ZERO;
    for index in (0..case.namespaces.len()).map(NamespaceIx::from_position) {
        let namespace = &case.namespaces[index];
        let mut spread = spread_of_write(case, namespace);
        for changes in case.streams_into(index) {
            spread += delay_of_changes(changes);
            spread += spread_of_write(case, &case.namespaces[changes.source]);
        }
        of_writes = of_writes.max(spread);

        if let Some(limit) = namespace.quota.and_then(|quota| quota.writes_per_key) {
            let seconds = WRITES_AT_THE_LIMIT * limit.burst() / limit.as_per_second();
            of_quotas = of_quotas.max(Duration::from_nanos_f64(seconds * 1e9));
        }
    }

    // Most messages take a moment, which the settling time covers.
    of_writes += case.network.rare_extra_delay(COVERED_WAITS);

    let of_caches = longest_settling_time(case).max(MIN_MARGIN);
    (of_clients + of_writes + of_caches).max(of_quotas)
}

/// How long a fault of this `length` keeps acting after its end, before things begin to recover.
pub(super) fn aftermath(case: &Case, fault: &Fault, length: Duration) -> Duration {
    let of_effect = match &fault.effect {
        FaultEffect::Clock { ahead, drift, .. } => {
            Duration::from_nanos_f64(ahead.abs() + drift.abs() * length.as_nanos() as f64)
        }
        FaultEffect::Slow { added, .. } => *added,
        FaultEffect::Link { impairment, .. } => match *impairment {
            LinkImpairment::Slow { added, factor } => {
                added + Duration::from_nanos_f64(factor * LONGEST_TRIP.as_nanos() as f64)
            }
            LinkImpairment::Down | LinkImpairment::Lossy(_) => time_to_catch_up(case, length),
        },
        FaultEffect::Site { .. } | FaultEffect::Replicas { .. } => time_to_catch_up(case, length),
        FaultEffect::StoreErrors { .. } | FaultEffect::ChangeStreams { .. } => Duration::ZERO,
    };
    of_effect + fault.detection_time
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
        let on_its_way = spread_of_write(case, namespace) + LONGEST_TRIP + LONGEST_TRIP;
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

/// How long a client can wait between its first request and its last one.
fn duration_of_operation(case: &Case, clients: &Population) -> Duration {
    let Population {
        // A sample with writes after misses has no gaps in time.
        miss_writers: _,
        fills_misses_of: _,
        namespace,
        mix,
        think,
        access_delay,
        retries,
        timeout,
        // Copies leave while the first request is in flight.
        hedge: _,
        // The last writes of a gap have their true age.
        expires: _,
        // `duration_of_flow` adds the waits between steps.
        step: _,
        // With these, a sample has the whole duration, or there is none.
        sessions: _,
        token: _,
        trace: _,
        // They hold no times.
        name: _,
        at: _,
        streams: _,
        read_keys: _,
        write_keys: _,
    } = clients;
    let namespace = &case.namespaces[*namespace];

    let mut duration = longest(access_delay.as_ref());
    if let Some(retries) = *retries
        && namespace.may_fail
    {
        let attempt = timeout.or(namespace.timeout).unwrap_or_default();
        duration = with_retries(duration + attempt, retries);
    }

    if mix.share(OpKind::Update) > 0.0 {
        let of_request = duration;
        duration = of_request + longest(think.as_ref()) + of_request;
        if let UpdatesSpec::CompareAndSet(retries) = namespace.updates {
            duration = with_retries(duration, retries);
        }
    }
    duration
}

fn duration_of_flow(case: &Case, flow: &Flow) -> Duration {
    let mut duration = Duration::ZERO;
    for step in &flow.steps {
        let attempt = duration_of_operation(case, &case.populations[step.population]);
        duration += longest(step.after.as_ref());
        duration += step.retries.map_or(attempt, |it| with_retries(attempt, it));
        if step.fallback.is_some() {
            duration += attempt;
        }
    }
    duration
}

/// The duration of all attempts, and of the longest waits between them.
fn with_retries(attempt: Duration, retries: Retries) -> Duration {
    let jitter_factor = 1.0 + retries.jitter.share();

    let mut duration = attempt;
    for earlier in 0..retries.retries {
        duration +=
            Duration::from_nanos_f64(jitter_factor * retries.mean_backoff_nanos(earlier)) + attempt;
    }
    duration
}

/// How long a write can still reach replicas and caches, or win against later writes.
fn spread_of_write(case: &Case, namespace: &Namespace) -> Duration {
    let mut spread = match namespace.policy.rare_lag(COVERED_WAITS) {
        // Only its author knows its lags, and has chosen the warm-up by them.
        _ if namespace.policy.has_opaque_lags() => case.warmup.since(Time::ZERO),
        // Its replicas have timers that continue in the gaps, or a sample has no gaps.
        Duration::MAX => Duration::ZERO,
        lag => lag,
    };

    if let ConflictsSpec::Clock(clocks) | ConflictsSpec::HybridClock(clocks) = &namespace.conflicts
    {
        spread += clocks.usual_greatest_difference(case.duration.since(Time::ZERO));
    }

    let purges = namespace.tiers().filter_map(|tier| tier.purge.as_ref());
    spread + purges.map(delay_of_purge).max().unwrap_or_default()
}

fn delay_of_purge(purge: &PurgeSpec) -> Duration {
    let PurgeSpec {
        batch,
        delay,
        repeat_after,
        by: _,
        soft: _,
        loss: _,
        lease: _,
    } = purge;

    *batch + longest(delay.as_ref()) + repeat_after.unwrap_or_default()
}

fn delay_of_changes(changes: &ChangeStream) -> Duration {
    let ChangeStream {
        lag,
        batch,
        source: _,
        unordered: _,
        overwrites: _,
    } = changes;

    longest(lag.as_ref()) + *batch
}

fn longest(wait: Option<&Dist<Duration>>) -> Duration {
    wait.map_or(Duration::ZERO, |wait| {
        wait.quantile(1.0 - 1.0 / COVERED_WAITS)
    })
}
