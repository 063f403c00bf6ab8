//! What faults and peaks do to the operations of a namespace: the rows of each phase, the failures
//! long after the last incident, and the longest outage.

use edgelag_base::{Duration, Failure};
use edgelag_model::case::{Case, MetricKey, MetricName, OpLabel, Stat};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{NamespaceTally, PhaseTally, UnansweredTime};
use edgelag_stats::{CensoredDuration, Estimate, sampled_censored, sampled_ratio};

use super::durations;
use super::failures::NamespaceFailures;
use super::row::Row;
use super::scope_table::{NANOS_PER_SECOND, ScopeTable};
use crate::scope::Scope;
use crate::trials::phases::{PhaseTrials, incident_tallies, phase_trials};
use crate::trials::{CaseTrials, is_clearly_longer, per_trial};

/// The rows of the namespace at this position in all phases: over all locations, then for each.
pub(super) fn phase_rows(
    outcome: &CaseTrials,
    namespace: usize,
    reported: NamespaceFailures,
) -> Vec<Row> {
    let case = outcome.case;
    let mut rows = Vec::new();
    for PhaseTrials {
        phase,
        tallies,
        sample,
    } in phase_trials(outcome, namespace)
    {
        let scope = Scope::for_namespace(&case.namespaces[namespace].name).in_phase(phase);

        let mut table = ScopeTable::new(case, scope.clone(), sample);
        for op in OpKind::ALL {
            add_outcomes(&mut table, op, None, &tallies, reported);
            let latencies = per_trial(&tallies, |tally| tally.latency(op));
            durations::add_distribution(
                &mut table,
                OpLabel::Op(op),
                MetricName::Latency,
                &latencies,
            );
        }
        durations::add_latency_of_all_writes(&mut table, &tallies, |it, op| it.latency(op));
        add_origin_requests(&mut table, &tallies);
        rows.extend(table.into_rows());

        for (position, location) in case.locations.iter().enumerate() {
            let mut table = ScopeTable::new(case, scope.clone().at(&location.name), sample);
            for op in OpKind::ALL {
                add_outcomes(&mut table, op, Some(position), &tallies, reported);
            }
            rows.extend(table.into_rows());
        }
    }
    rows
}

/// Adds the errors, the throughput and the stale reads of one kind of operation in a phase, at the
/// location with this position or at all.
fn add_outcomes(
    table: &mut ScopeTable,
    op: OpKind,
    location: Option<usize>,
    phases: &[&PhaseTally],
    reported: NamespaceFailures,
) {
    let trials = per_trial(phases, |phase| phase.outcomes(location, op));
    if trials.iter().all(|trial| trial.started() == 0) {
        return;
    }

    if reported.may_fail {
        let errors = per_trial(&trials, |trial| {
            (trial.failed.iter().sum(), trial.started())
        });
        table.add_share(MetricKey::rate(op, MetricName::ErrorRate), &errors);
    }
    for failure in Failure::ALL {
        let index = failure as usize;
        if reported.kinds[index] {
            let failed = per_trial(&trials, |trial| (trial.failed[index], trial.started()));
            table.add_share(MetricKey::errors_by(op, failure), &failed);
        }
    }

    let throughput = MetricKey::rate(op, MetricName::Throughput);
    add_per_second(table, throughput, phases, |phase| {
        phase.outcomes(location, op).answered
    });

    let stale = per_trial(&trials, |trial| trial.stale.as_pair());
    table.add_share(MetricKey::rate(op, MetricName::StaleRate), &stale);

    if op == OpKind::Read && location.is_none() {
        let not_found = per_trial(&trials, |trial| (trial.not_found, trial.answered));
        table.add_share(MetricKey::rate(op, MetricName::NotFound), &not_found);
    }
}

fn add_origin_requests(table: &mut ScopeTable, phases: &[&PhaseTally]) {
    let has_reads = phases.iter().any(|phase| {
        let started = |op| phase.outcomes(None, op).started();
        let reads = started(OpKind::Read) + started(OpKind::Update);
        reads + phase.origin_requests > 0
    });

    if has_reads {
        let measure = MetricKey::rate(OpKind::Read, MetricName::OriginRequests);
        add_per_second(table, measure, phases, |phase| phase.origin_requests);
    }
}

/// Adds a count per second of a phase, whose length may differ between trials. Its `n` is the sum
/// of the counts.
fn add_per_second(
    table: &mut ScopeTable,
    measure: MetricKey,
    phases: &[&PhaseTally],
    count: impl Fn(&PhaseTally) -> u64,
) {
    let ratios = per_trial(phases, |phase| {
        let scaled = count(phase) as f64 * NANOS_PER_SECOND;
        (scaled, phase.length.as_nanos())
    });

    let mut rate = sampled_ratio(&ratios);
    if let Some(rate) = &mut rate {
        rate.estimate.n = phases.iter().map(|phase| count(phase)).sum();
    }

    let seconds = phases.iter().map(|phase| phase.length.as_secs_f64()).sum();
    table.add_rate(measure, rate, seconds);
}

/// Adds the share of failures in the second half of the time after the last incident.
pub(super) fn add_failed_after(
    table: &mut ScopeTable,
    tallies: &[&NamespaceTally],
    reported: NamespaceFailures,
) {
    if !reported.may_fail {
        return;
    }

    let counts: Vec<(u64, u64)> = incident_tallies(tallies)
        .iter()
        .filter(|tally| tally.failed_after.of > 0)
        .map(|tally| tally.failed_after.as_pair())
        .collect();
    table.add_share(MetricKey::FAILED_AFTER, &counts);
}

/// Adds the longest outage, for reads and for writes.
pub(super) fn add_longest_outage(table: &mut ScopeTable, tallies: &[&NamespaceTally]) {
    let tallies = incident_tallies(tallies);

    let reads = tallies.iter().map(|tally| tally.unanswered_reads.longest);
    add_longest_times(table, OpKind::Read, reads.flatten().collect());

    let writes = tallies.iter().map(|tally| tally.unanswered_writes.longest);
    add_longest_times(table, OpKind::Write, writes.flatten().collect());
}

/// Adds the maximum and the median of the trials' longest times.
fn add_longest_times(table: &mut ScopeTable, op: OpKind, mut trials: Vec<UnansweredTime>) {
    for time in &mut trials {
        time.is_open |= has_unfinished_fault(table.case(), time.length);
    }

    let durations = per_trial(&trials, |time| {
        let seconds = time.length.as_secs_f64();
        if time.is_open {
            vec![CensoredDuration::Censored(seconds)]
        } else {
            vec![CensoredDuration::Complete(seconds)]
        }
    });

    trials.sort_unstable();
    let Some(&longest) = trials.last() else {
        return;
    };
    let maximum = MetricKey::new(op, MetricName::LongestOutage, Stat::Max);
    table.add_observed(maximum, observed(longest, trials.len()));

    let median = maximum.with_stat(Stat::P50);
    match sampled_censored(&durations, &[0.5]).pop() {
        Some(sampled) if sampled.estimate.value.is_finite() => table.add(median, Some(sampled)),
        // Too many times lasted until the end, so only a lower bound is known.
        _ => {
            let at_least = UnansweredTime {
                is_open: true,
                ..trials[(trials.len() - 1) / 2]
            };
            table.add_observed(median, observed(at_least, trials.len()));
        }
    }
}

/// Whether a fault continues after the end of the trial, and began too late to cause a longer time
/// than `longest`. The trials cannot tell whether it would.
fn has_unfinished_fault(case: &Case, longest: Duration) -> bool {
    let mut periods = case
        .faults
        .iter()
        .filter_map(|it| it.schedule.fixed_period());
    periods.any(|period| {
        let simulated = case.duration.since(period.start);
        period.contains(&case.duration)
            && !is_clearly_longer(simulated.as_nanos(), longest.as_nanos())
    })
}

/// A time as it was seen. If it is only a lower bound, its interval reaches to infinity.
fn observed(time: UnansweredTime, trials: usize) -> Estimate {
    let seconds = time.length.as_secs_f64();

    let mut estimate = Estimate::without_interval(seconds, trials, trials as u64);
    if time.is_open {
        estimate.interval = Some((seconds, f64::INFINITY));
    }
    estimate
}
