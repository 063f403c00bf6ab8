//! Runs a `why` query for both the CLI and the library.
//!
//! An explanation needs the full operation history, so this module replays a trial with recording
//! on, then picks the reads or flows to explain.

use edgelag_base::{FlowIx, Time};
use edgelag_model::case::Case;
use edgelag_model::workload::OpKind;
use edgelag_scenario::{Scenario, SingleCase};
use edgelag_sim::counters::{FaultPeriod, FlowCounters, Segmented};
use edgelag_sim::{History, Record, record_trial};

use super::error::WhyError;
use super::example::Example;
use super::explanation::{Explanation, TrialContext};
use super::failed_read::FailedRead;
use super::flow_explanation::{FlowExplanation, TrialRecording};
use super::flow_selection::{SelectedFlow, pick_flows, worst_flow};
use super::headline::watched_namespaces;
use super::lost_update::Overwrite;
use super::query::{NamedClient, WhyQuery};
use super::selection::{ReadSelector, SelectedRead, SelectedReads, pick};

/// Estimated memory cost of recording one operation.
const BYTES_PER_OPERATION: f64 = 300.0;

/// A trial's full operation history, plus the reads or flows that matched a query.
pub struct RecordedTrial<'a> {
    /// The simulated case.
    pub case: &'a Case,
    /// The case's index in the scenario.
    pub case_index: usize,
    /// The trial's fingerprint, used to check the replay against an earlier run.
    pub fingerprint: u64,
    /// The number of events processed, a proxy for simulation cost.
    pub events: u64,
    pub(crate) query_match: QueryMatch,
    /// A failed read that matches the query, if there is one.
    pub(crate) failed_read: Option<FailedRead>,
    /// Outcome counters for each flow in the case. Empty if the query targets reads.
    pub(crate) flows: Vec<Segmented<FlowCounters>>,
    faults: Vec<FaultPeriod>,
    single_case: SingleCase,
    trial: u32,
    pub(crate) history: History,
}

/// The result of running a query against one trial.
#[derive(Clone, Debug)]
pub(crate) enum QueryMatch {
    /// One client's failed flows. Never empty.
    FailedFlows(Vec<SelectedFlow>),
    LostUpdate(Box<Overwrite>),
    /// The selected stale reads. Never empty.
    Stale(Vec<SelectedRead>),
    /// The read at the requested time is fresh.
    Fresh {
        read: Record,
        /// The latest read that returned a newer version of the key before `read` started.
        ahead: Option<Record>,
    },
    /// Either the read at the requested time failed, or every matching read did.
    Failed,
    /// None of the matching reads is stale.
    NoneStale {
        /// The number of matching reads that were simulated and succeeded.
        reads: usize,
    },
}

impl<'a> RecordedTrial<'a> {
    /// Finds the best case for `query` and records its trial.
    ///
    /// Unless the query names a case, the search picks the first case with failed flows. It falls
    /// back to the first case with a stale read or lost update, and finally to the last case. A
    /// query about reads ignores failed flows.
    ///
    /// # Errors
    /// Fails if the query refers to something that isn't in the scenario, or if the trial can't be
    /// recorded.
    pub fn find(scenario: &'a Scenario, query: &WhyQuery) -> Result<RecordedTrial<'a>, WhyError> {
        let positions = query.cases(scenario)?;

        let mut recorded = RecordedTrial::for_case(scenario, positions.start, query)?;
        let mut first_stale = None;
        for position in positions.skip(1) {
            match recorded.query_match {
                QueryMatch::FailedFlows(_) => break,
                QueryMatch::Stale(_) | QueryMatch::LostUpdate(_) => {
                    first_stale = first_stale.or(Some(recorded.case_index));
                }
                _ => {}
            }
            let has_flows = !scenario.cases[position].flows.is_empty();
            if first_stale.is_none() || has_flows && query.prefers_flows() {
                // Free the old history first, since two may not fit in memory.
                drop(recorded);
                recorded = RecordedTrial::for_case(scenario, position, query)?;
            }
        }

        if let Some(position) = first_stale
            && position != recorded.case_index
            && !matches!(recorded.query_match, QueryMatch::FailedFlows(_))
        {
            drop(recorded);
            recorded = RecordedTrial::for_case(scenario, position, query)?;
        }

        let criteria = query.describe_filters();
        if matches!(recorded.query_match, QueryMatch::NoneStale { reads: 0 })
            && !criteria.is_empty()
        {
            let trial = query.trial;
            if recorded.case.plan.sample.is_some() && query.key.is_some() {
                return Err(WhyError::NotInSample { criteria, trial });
            }
            return Err(WhyError::NoMatchingRead { criteria, trial });
        }
        Ok(recorded)
    }

    fn for_case(
        scenario: &'a Scenario,
        position: usize,
        query: &WhyQuery,
    ) -> Result<RecordedTrial<'a>, WhyError> {
        let case = scenario.cases[position].simulated();
        check_recordable(scenario, case, query.trial)?;
        let selector = query.selector(case)?;
        let named_client = query.named_client(case)?;

        let (result, history) =
            record_trial(case, query.trial).map_err(|error| WhyError::Overrun {
                message: error.to_string(),
            })?;
        if let Some(queue) = &result.unknown_queue {
            let queue = format!("{} {}", queue.name, queue.reason);
            return Err(WhyError::UnknownQueue { queue });
        }
        let failed = FailedRead::select(&history, &selector, &result.faults);
        let mut flows = result.flows;
        if !query.prefers_flows() {
            flows.clear();
        }

        let anomaly = match named_client {
            Some(NamedClient::Flow(flow)) => find_flows(&history, Some(flow), &selector),
            Some(NamedClient::Updater(group)) => {
                Overwrite::pick_for(case, &history, group, &selector)
                    .map(|overwrite| QueryMatch::LostUpdate(Box::new(overwrite)))
            }
            None if query.prefers_flows() => find_flows(&history, worst_flow(&flows), &selector)
                .or_else(|| find_headline(case, &history)),
            None => None,
        };
        let mut query_match =
            anomaly.unwrap_or_else(|| find_reads(&history, &selector, failed.as_ref()));

        let default_count = if query.each_cause { usize::MAX } else { 1 };
        let count = query.count.unwrap_or(default_count).max(1);
        match &mut query_match {
            QueryMatch::FailedFlows(picks) => picks.truncate(count),
            QueryMatch::Stale(picks) => picks.truncate(count),
            _ => {}
        }

        Ok(RecordedTrial {
            case,
            case_index: position,
            fingerprint: result.fingerprint,
            events: result.events,
            query_match,
            failed_read: failed,
            flows,
            faults: result.faults,
            single_case: scenario.single_case(position),
            trial: query.trial,
            history,
        })
    }

    /// Returns the case and trial number needed to replay this trial.
    pub fn context(&self) -> TrialContext<'_> {
        TrialContext {
            case: self.case,
            single_case: &self.single_case,
            trial: self.trial,
        }
    }

    /// Explains each selected anomaly. Each one that involves a stale read needs an extra replay.
    pub fn examples(&self) -> Vec<Example> {
        let recording = TrialRecording {
            case: self.case,
            single_case: &self.single_case,
            trial: self.trial,
            history: &self.history,
            faults: &self.faults,
            until: Time::NEVER,
        };
        let explain_flow =
            |pick| Example::FailedFlow(Box::new(FlowExplanation::new(recording, pick)));
        let explain_read = |&pick| {
            Example::StaleRead(Box::new(Explanation::new(
                &self.context(),
                &self.history,
                pick,
            )))
        };

        match &self.query_match {
            QueryMatch::FailedFlows(picks) => picks.iter().cloned().map(explain_flow).collect(),
            QueryMatch::LostUpdate(overwrite) => {
                vec![Example::LostUpdate(Box::new(overwrite.explain(recording)))]
            }
            QueryMatch::Stale(picks) => picks.iter().map(explain_read).collect(),
            QueryMatch::Fresh { .. } | QueryMatch::Failed | QueryMatch::NoneStale { .. } => {
                Vec::new()
            }
        }
    }
}

/// Checks that a trial's full history can be recorded.
///
/// # Errors
/// Fails if `trial` is out of range, a namespace's versions aren't totally ordered, or the history
/// would exceed the scenario's memory limit.
pub fn check_recordable(scenario: &Scenario, case: &Case, trial: u32) -> Result<(), WhyError> {
    if trial >= case.plan.rounds.last() {
        return Err(WhyError::UnknownTrial {
            trial,
            trials: case.plan.rounds.last(),
        });
    }

    if let Some(namespace) = case
        .namespaces
        .iter()
        .find(|namespace| namespace.conflicts.merges())
    {
        return Err(WhyError::UnorderedVersions {
            namespace: namespace.name.clone(),
        });
    }

    let operations = case.simulated_operations();
    let needed = (operations * BYTES_PER_OPERATION) as u64;
    let limit = scenario.max_memory.as_u64();
    if needed > limit {
        return Err(WhyError::TooLarge {
            operations: operations as u64,
            needed,
            limit,
        });
    }
    Ok(())
}

/// Selects `client`'s failed flows. Returns `None` if there is no client or no matching failure.
fn find_flows(
    history: &History,
    client: Option<FlowIx>,
    selector: &ReadSelector,
) -> Option<QueryMatch> {
    let picks = pick_flows(&history.failed_flows, client?, selector);
    if picks.is_empty() {
        return None;
    }
    Some(QueryMatch::FailedFlows(picks))
}

/// Finds an example of the scenario's main anomaly: a lost update, or stale reads in a namespace
/// that has a threshold.
fn find_headline(case: &Case, history: &History) -> Option<QueryMatch> {
    if let Some(overwrite) = Overwrite::pick(case, history) {
        return Some(QueryMatch::LostUpdate(Box::new(overwrite)));
    }
    watched_namespaces(case)
        .map(|index| {
            find_reads(
                history,
                &ReadSelector {
                    namespace: Some(index),
                    ..ReadSelector::default()
                },
                None,
            )
        })
        .find(|query_match| matches!(query_match, QueryMatch::Stale(_)))
}

fn find_reads(
    history: &History,
    selector: &ReadSelector,
    failed: Option<&FailedRead>,
) -> QueryMatch {
    match (pick(history, selector), failed) {
        (_, Some(failed)) if failed.is_at_requested_time => QueryMatch::Failed,
        (SelectedReads::NoneStale(0), Some(_)) => QueryMatch::Failed,
        (SelectedReads::NoneStale(reads), _) => QueryMatch::NoneStale { reads },
        (SelectedReads::Fresh(record), _) => fresh_read(history, history.records[record]),
        (SelectedReads::Stale(picks), _) => QueryMatch::Stale(picks),
    }
}

fn fresh_read(history: &History, read: Record) -> QueryMatch {
    let ahead = history
        .records
        .iter()
        .filter(|other| other.namespace == read.namespace && other.key == read.key)
        .filter(|other| other.kind == OpKind::Read && other.failure().is_none())
        .filter(|other| other.ended_at() <= read.started_at && other.version() > read.version())
        .max_by_key(|other| other.ended_at());

    QueryMatch::Fresh {
        read,
        ahead: ahead.copied(),
    }
}
