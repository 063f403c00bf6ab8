//! Renders `why` messages for fresh reads, failed reads, and trials with no failed flows.

use edgelag_base::Failure;
use edgelag_experiment::fault_label;
use edgelag_model::case::{Case, Namespace};
use edgelag_report::text::numbers::percent;
use edgelag_scenario::Scenario;
use edgelag_scenario::text::escape;
use edgelag_sim::Record;

use crate::analysis::{ActiveFault, FailedRead, QueryMatch, RecordedTrial, WhyQuery};
use crate::narrative::words::{failure_reason, format_time};

/// Explains why `query` matched no stale read. Returns an empty string if it matched a stale read,
/// failed flow, or lost update.
pub(crate) fn no_stale_reads_message(
    scenario: &Scenario,
    query: &WhyQuery,
    trial: &RecordedTrial,
) -> String {
    match &trial.query_match {
        QueryMatch::FailedFlows(_) | QueryMatch::LostUpdate(_) | QueryMatch::Stale(_) => {
            String::new()
        }
        QueryMatch::Fresh { read, ahead } => describe_fresh_read(trial.case, read, ahead.as_ref()),
        QueryMatch::Failed => describe_failed_read(trial),
        QueryMatch::NoneStale { reads } => {
            describe_none_stale(scenario, query, trial.case, *reads) + &describe_failed_read(trial)
        }
    }
}

/// Reports how many reads failed in the trial and describes one of them. Returns an empty string if
/// none failed.
pub(super) fn describe_failed_read(trial: &RecordedTrial) -> String {
    let Some(failed) = &trial.failed_read else {
        return String::new();
    };
    let case = trial.case;
    let FailedRead { read, .. } = failed;
    let location = location_name(case, read);

    let reason = failure_reason(read.failure().unwrap_or(Failure::TimedOut));
    let quantity = match case.plan.sample {
        Some(_) => format!(
            "About {} of the",
            percent(failed.failed_reads as f64 / failed.total_reads as f64)
        ),
        None => format!("{} of {}", failed.failed_reads, failed.total_reads),
    };
    let mut text = format!(
        "{quantity} reads failed. The read of key {} in {location} that began at {} failed at {}: \
         {reason}.\n",
        key_name(case, read),
        format_time(read.started_at),
        format_time(read.ended_at())
    );

    for active in &failed.faults {
        let namespace = &case.namespaces[read.namespace];
        text += &format!("{}\n", escape(&describe_fault(case, namespace, active)));
    }

    text += &match failed.next_success_at {
        Some(started_at) => format!(
            "The next successful read of the key in {location} began at {}.\n\n",
            format_time(started_at)
        ),
        None => format!("No later read of the key in {location} succeeded.\n\n"),
    };
    text
}

/// Describes a fault that was active while an operation on `namespace` was in flight.
fn describe_fault(case: &Case, namespace: &Namespace, active: &ActiveFault) -> String {
    format!(
        "Fault at that time: {} from {} to {}.",
        fault_label(case, &case.faults[active.fault], namespace),
        format_time(active.from),
        format_time(active.until)
    )
}

/// Reports that no matching flow failed. Returns an empty string if one did, or if the query
/// doesn't cover flows.
pub(crate) fn no_failed_flows_message(query: &WhyQuery, trial: &RecordedTrial) -> String {
    let case = trial.case;
    if let Some(name) = &query.client
        && case.flows.iter().all(|flow| *flow.name != **name)
        && !matches!(trial.query_match, QueryMatch::LostUpdate(_))
    {
        let trial_label = trial_name(case, query.trial);
        return format!(
            "No update of {}{} was lost in {trial_label}.\n\n",
            escape(name),
            query.describe_filters()
        );
    }

    let has_flows = !trial.flows.is_empty() && !case.flows.is_empty();
    let is_answered = matches!(trial.query_match, QueryMatch::FailedFlows(_))
        || (query.client.is_some() && matches!(trial.query_match, QueryMatch::LostUpdate(_)));
    if !has_flows || is_answered {
        return String::new();
    }

    let trial_label = trial_name(case, query.trial);
    if let Some(name) = &query.client {
        let name = escape(name);
        let criteria = query.describe_filters();
        let with_step = if criteria.is_empty() {
            ""
        } else {
            " with a step"
        };
        return format!("No flow of {name}{with_step}{criteria} failed in {trial_label}.\n\n");
    }

    let flows = trial
        .flows
        .iter()
        .map(|counters| counters.outcomes().count());
    match flows.sum::<u64>() {
        0 => format!("No flow began in the measurement period of {trial_label}.\n\n"),
        _ if case.plan.sample.is_some() => {
            format!("No flow failed in the sample of {trial_label}.\n\n")
        }
        count => format!("No flow failed in {trial_label}: {count} of {count} succeeded.\n\n"),
    }
}

/// Explains why `read` isn't stale. If another read returned a newer version before this one
/// started, pass it as `newer_read`.
fn describe_fresh_read(case: &Case, read: &Record, newer_read: Option<&Record>) -> String {
    let mut text = format!(
        "The read of key {} in {} that started at {} s is not stale: it returned version {}, and \
         no newer version had committed at its start.\n",
        key_name(case, read),
        location_name(case, read),
        read.started_at.as_secs_f64(),
        read.version().number()
    );

    if let Some(newer_read) = newer_read {
        text += &format!(
            "But before it started, a read in {} had already returned version {}. That read had \
             started at {} s. So readers can see the key go back in time.\n",
            location_name(case, newer_read),
            newer_read.version().number(),
            newer_read.started_at.as_secs_f64(),
        );
    }
    text
}

fn describe_none_stale(scenario: &Scenario, query: &WhyQuery, case: &Case, reads: usize) -> String {
    let mut trial = trial_name(case, query.trial);
    if case.plan.sample.is_some() {
        trial = format!("the sample of {trial}");
    }
    let cases = scenario.cases.len();
    if query.case.is_none() && cases > 1 {
        trial += &format!(" (the last of {cases} cases; none has stale reads)");
    }

    if reads == 0 {
        return format!("No reads to explain: no measured read in {trial} succeeded.\n");
    }
    format!(
        "No stale reads: all {reads} measured reads{} in {trial} returned the newest version that \
         was committed when they started, or a newer one.\n",
        query.describe_filters()
    )
}

/// Formats a trial label, such as `trial 0` or `trial 0 of ttl=5s`.
pub(super) fn trial_name(case: &Case, trial: u32) -> String {
    if case.label.is_empty() {
        format!("trial {trial}")
    } else {
        format!("trial {trial} of {}", escape(&case.label))
    }
}

fn location_name(case: &Case, read: &Record) -> String {
    escape(&case.locations[read.location].name)
}

fn key_name(case: &Case, read: &Record) -> String {
    escape(&case.key_name(read.namespace, read.key))
}
