//! What to say about reads that are not stale: they failed, or they are fresh. And about flows
//! that did not fail.

use edgelag_base::Failure;
use edgelag_experiment::fault_label;
use edgelag_model::case::{Case, Namespace};
use edgelag_report::text::numbers::percent;
use edgelag_scenario::Scenario;
use edgelag_scenario::text::escape;
use edgelag_sim::Record;

use crate::analysis::{ActiveFault, FailedRead, Finding, RecordedTrial, WhyQuery};
use crate::narrative::words::{failure_reason, format_time};

/// The answer to a query that selects no stale read or failed flow; empty if it selects one.
pub(crate) fn without_stale_reads(
    scenario: &Scenario,
    query: &WhyQuery,
    trial: &RecordedTrial,
) -> String {
    match &trial.finding {
        Finding::FailedFlows(_) | Finding::LostUpdate(_) | Finding::Stale(_) => String::new(),
        Finding::Fresh { read, ahead } => fresh_read(trial.case, read, ahead.as_ref()),
        Finding::Failed => failed_read(trial),
        Finding::NoneStale { reads } => {
            none_stale(scenario, query, trial.case, *reads) + &failed_read(trial)
        }
    }
}

/// A paragraph about one of the failed reads of a trial; empty if none failed.
pub(super) fn failed_read(trial: &RecordedTrial) -> String {
    let Some(failed) = &trial.failed else {
        return String::new();
    };
    let case = trial.case;
    let FailedRead { read, .. } = failed;
    let location = location_of(case, read);

    let reason = failure_reason(read.failure().unwrap_or(Failure::TimedOut));
    let how_many = match case.sample {
        Some(_) => format!(
            "About {} of the",
            percent(failed.failed as f64 / failed.reads as f64)
        ),
        None => format!("{} of {}", failed.failed, failed.reads),
    };
    let mut text = format!(
        "{how_many} reads failed. The read of key {} in {location} that began at {} failed at {}: \
         {reason}.\n",
        key_of(case, read),
        format_time(read.begun),
        format_time(read.ended())
    );

    for active in &failed.faults {
        let namespace = &case.namespaces[read.namespace];
        text += &format!("{}\n", escape(&fault_sentence(case, namespace, active)));
    }

    text += &match failed.next_answered {
        Some(begun) => format!(
            "The next successful read of the key in {location} began at {}.\n\n",
            format_time(begun)
        ),
        None => format!("No later read of the key in {location} succeeded.\n\n"),
    };
    text
}

/// A fault that was active while an operation of a namespace waited.
fn fault_sentence(case: &Case, namespace: &Namespace, active: &ActiveFault) -> String {
    format!(
        "Fault at that time: {} from {} to {}.",
        fault_label(case, &case.faults[active.fault], namespace),
        format_time(active.from),
        format_time(active.until)
    )
}

/// Says that no flow failed, if the query asked for one; otherwise empty.
pub(crate) fn without_failed_flows(query: &WhyQuery, trial: &RecordedTrial) -> String {
    let case = trial.case;
    let has_flows = !trial.flows.is_empty() && !case.flows.is_empty();
    if !has_flows || matches!(trial.finding, Finding::FailedFlows(_)) {
        return String::new();
    }

    let in_trial = trial_name(case, query.trial);
    if let Some(name) = &query.client {
        let name = escape(name);
        let criteria = query.criteria();
        let with_step = if criteria.is_empty() {
            ""
        } else {
            " with a step"
        };
        return format!("No flow of {name}{with_step}{criteria} failed in {in_trial}.\n\n");
    }

    let flows = trial.flows.iter().map(|tally| tally.outcomes().count());
    match flows.sum::<u64>() {
        0 => format!("No flow began in the measurement period of {in_trial}.\n\n"),
        _ if case.sample.is_some() => format!("No flow failed in the sample of {in_trial}.\n\n"),
        count => format!("No flow failed in {in_trial}: {count} of {count} succeeded.\n\n"),
    }
}

/// `ahead` is an earlier read that had already returned a newer version.
fn fresh_read(case: &Case, read: &Record, ahead: Option<&Record>) -> String {
    let mut text = format!(
        "The read of key {} in {} that started at {} s is not stale: it returned version {}, and \
         no newer version had committed at its start.\n",
        key_of(case, read),
        location_of(case, read),
        read.begun.as_secs_f64(),
        read.version().number()
    );

    if let Some(ahead) = ahead {
        text += &format!(
            "But before it started, a read in {} had already returned version {}. That read had \
             started at {} s. So readers can see the key go back in time.\n",
            location_of(case, ahead),
            ahead.version().number(),
            ahead.begun.as_secs_f64(),
        );
    }
    text
}

fn none_stale(scenario: &Scenario, query: &WhyQuery, case: &Case, reads: usize) -> String {
    let mut trial = trial_name(case, query.trial);
    if case.sample.is_some() {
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
        query.criteria()
    )
}

/// `trial 0`, or `trial 0 of ttl=5s`.
pub(super) fn trial_name(case: &Case, trial: u32) -> String {
    if case.label.is_empty() {
        format!("trial {trial}")
    } else {
        format!("trial {trial} of {}", escape(&case.label))
    }
}

fn location_of(case: &Case, read: &Record) -> String {
    escape(&case.locations[read.location].name)
}

fn key_of(case: &Case, read: &Record) -> String {
    escape(&case.key_name(read.namespace, read.key))
}
