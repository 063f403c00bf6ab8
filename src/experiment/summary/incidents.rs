//! What faults and peaks do to the operations of a namespace: the rows of each phase, the failures
//! long after the last incident, and the longest time without an answer.

use edgelag_base::{Failure, Span};
use edgelag_model::case::{Case, Measure, MetricName, OpLabel, Phase, Stage, Stat};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{IncidentTally, NamespaceTally, PhaseTally, UnansweredTime};
use edgelag_stats::{CensoredDuration, Estimate, sampled_censored, sampled_ratio};

use super::durations;
use super::failures::NamespaceFailures;
use super::row::Row;
use super::scope_table::{NANOS_PER_SECOND, ScopeTable};
use crate::scope::Scope;
use crate::trials::{CaseTrials, EffectiveSample, is_clearly_longer, per_trial};

/// A phase of a case, and where tallies have its counts.
pub(super) struct CountedPhase {
    pub(super) phase: Phase,
    /// The position of its group of incidents.
    pub(super) group: usize,
}

/// All phases of a case, in the order of `summary.csv`; none without incidents.
pub(super) fn phases(case: &Case) -> Vec<CountedPhase> {
    let mut phases = Vec::new();
    for (group, incident) in case.phase_groups().into_iter().enumerate() {
        for stage in Stage::ALL {
            let incident = incident.clone();
            let phase = Phase { incident, stage };
            phases.push(CountedPhase { phase, group });
        }
    }
    phases
}

/// How long a stage of a group of incidents lasted in each trial, after the warm-up.
pub(super) fn phase_lengths(outcome: &CaseTrials, group: usize, stage: Stage) -> Vec<Span> {
    // All namespaces have the same phases.
    per_trial(&outcome.namespace_tallies(0), |tally| {
        let stages = tally
            .incidents
            .as_ref()
            .and_then(|all| all.groups.get(group));
        stages.map_or(Span::ZERO, |stages| stages[stage as usize].length)
    })
}

fn incident_tallies<'t>(tallies: &[&'t NamespaceTally]) -> Vec<&'t IncidentTally> {
    let incidents = tallies.iter().map(|tally| tally.incidents.as_deref());
    incidents.flatten().collect()
}

/// The rows of the namespace at this position in all [`phases`], over all locations.
pub(super) fn phase_rows(
    outcome: &CaseTrials,
    namespace: usize,
    phases: &[CountedPhase],
    reported: NamespaceFailures,
) -> Vec<Row> {
    let case = outcome.case;
    let tallies = incident_tallies(&outcome.namespace_tallies(namespace));
    if tallies.is_empty() {
        return Vec::new();
    }
    let sample = EffectiveSample::of(outcome, namespace);
    let measured_seconds = case.duration.since(case.warmup).as_secs_f64() * tallies.len() as f64;

    let mut rows = Vec::new();
    for CountedPhase { phase, group } in phases {
        // A trial in which a random fault does not occur says nothing about the time during it.
        let trials: Vec<&PhaseTally> = tallies
            .iter()
            .filter_map(|tally| tally.groups.get(*group))
            .map(|stages| &stages[phase.stage as usize])
            .filter(|trial| trial.length > Span::ZERO)
            .collect();
        let seconds: f64 = trials.iter().map(|trial| trial.length.as_secs_f64()).sum();

        let sample = sample
            .during(seconds / measured_seconds)
            .in_stage(phase.stage);
        let scope = Scope::of_namespace(&case.namespaces[namespace].name).in_phase(phase.clone());
        let mut table = ScopeTable::new(case, scope, sample);
        for op in OpKind::ALL {
            add_operations(&mut table, op, &trials, reported);
        }
        durations::add_latency_of_all_writes(&mut table, &trials, |it, op| &it.op(op).latency);
        add_origin_requests(&mut table, &trials);

        rows.extend(table.into_rows());
    }
    rows
}

/// Adds the rows of one kind of operation in a phase.
fn add_operations(
    table: &mut ScopeTable,
    op: OpKind,
    phases: &[&PhaseTally],
    reported: NamespaceFailures,
) {
    let trials = per_trial(phases, |phase| phase.op(op));
    if trials.iter().all(|trial| trial.started() == 0) {
        return;
    }

    if reported.may_fail {
        let errors = per_trial(&trials, |trial| {
            (trial.failed.iter().sum(), trial.started())
        });
        table.add_share(Measure::rate(op, MetricName::ErrorRate), &errors);
    }
    for failure in Failure::ALL {
        let index = failure as usize;
        if reported.kinds[index] {
            let failed = per_trial(&trials, |trial| (trial.failed[index], trial.started()));
            table.add_share(Measure::errors_by(op, failure), &failed);
        }
    }

    let throughput = Measure::rate(op, MetricName::Throughput);
    add_per_second(table, throughput, phases, |phase| {
        phase.op(op).latency.count()
    });

    let stale = per_trial(&trials, |trial| trial.stale.as_pair());
    table.add_share(Measure::rate(op, MetricName::StaleRate), &stale);

    let latencies = per_trial(&trials, |trial| &trial.latency);
    durations::add_distribution(table, OpLabel::Op(op), MetricName::Latency, &latencies);
}

fn add_origin_requests(table: &mut ScopeTable, phases: &[&PhaseTally]) {
    let has_reads = phases.iter().any(|phase| {
        let reads = phase.op(OpKind::Read).started() + phase.op(OpKind::Update).started();
        reads + phase.origin_requests > 0
    });

    if has_reads {
        let measure = Measure::rate(OpKind::Read, MetricName::OriginRequests);
        add_per_second(table, measure, phases, |phase| phase.origin_requests);
    }
}

/// Adds a count per second of a phase, whose length may differ between trials. Its `n` is the sum of
/// the counts.
fn add_per_second(
    table: &mut ScopeTable,
    measure: Measure,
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
    table.add_share(Measure::FAILED_AFTER, &counts);
}

/// Adds the longest time without an answer, for reads and for writes.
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
    let maximum = Measure::new(op, MetricName::LongestOutage, Stat::Max);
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
fn has_unfinished_fault(case: &Case, longest: Span) -> bool {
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
