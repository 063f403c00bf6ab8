//! Records failed flows so that `why` can explain them.

use rustc_hash::FxHashMap;

use edgelag_base::{Duration, FlowIx, Version};
use edgelag_model::case::FlowFailure;

use super::changes::Changes;
use super::checker::FlowChecker;
use crate::flow::changes::Link;
use crate::flow::checker::{RequiredVersion, VersionMatch};
use crate::flow::{FinishedPart, RunningFlow};
use crate::request::record::{ChangeNumber, HistoryIx};
use crate::session::history::{ChangeVersions, FailedFlow, Record};

/// An operation log for running and failed flows.
#[derive(Default)]
pub(crate) struct FlowLog {
    /// Each running flow's operations in completion order, keyed by the flow's change number.
    running: FxHashMap<ChangeNumber, Vec<LoggedPart>>,
    failed: Vec<LoggedFlow>,
}

struct LoggedPart {
    step: usize,
    result: FinishedPart,
    record: HistoryIx,
}

/// A [`FailedFlow`] that can't be finalized yet, because related writes may still be pending.
struct LoggedFlow {
    flow: FlowIx,
    weight: u64,
    attempts: Vec<Vec<HistoryIx>>,
    culprit: Culprit,
}

/// Identifies which key made a flow's last executed step fail, and why.
struct Culprit {
    cause: FlowFailure,
    /// The item's index within its batch.
    nth: usize,
    keep_needed: Option<Duration>,
    was_removed: bool,
    /// The stale version that an update was based on.
    base: Option<Version>,
    /// The change that was visible on only one of two linked keys.
    change: Option<(Link, ChangeNumber)>,
}

impl FlowLog {
    /// Logs a completed operation from the flow's current step. `record` is the operation's history
    /// index.
    pub(crate) fn record_part(
        &mut self,
        running: &RunningFlow,
        result: FinishedPart,
        record: HistoryIx,
    ) {
        let parts = self.running.entry(running.change).or_default();
        parts.push(LoggedPart {
            step: running.step(),
            result,
            record,
        });
    }

    /// Finishes logging a flow, keeping its operations only if it failed.
    pub(crate) fn finish(
        &mut self,
        checker: FlowChecker,
        instance: &RunningFlow,
        failure: Option<FlowFailure>,
    ) {
        let parts = self.running.remove(&instance.change);
        let (Some(parts), Some(cause)) = (parts, failure) else {
            return;
        };

        let steps = &checker.case.flows[instance.flow].steps;
        let last_attempt = &parts[parts.len() - usize::from(steps[instance.step()].keys)..];
        let culprit = last_attempt
            .iter()
            .filter_map(|part| checker.as_culprit(instance, &part.result, cause))
            .max_by_key(|culprit| culprit.keep_needed)
            .expect("a key has broken the flow");

        let mut attempts = vec![Vec::new(); instance.step() + 1];
        for part in &parts {
            // If this step's batch is too small to include the failing item, use its first item.
            let has_item = culprit.nth < usize::from(steps[part.step].keys);
            if part.result.nth == if has_item { culprit.nth } else { 0 } {
                attempts[part.step].push(part.record);
            }
        }

        self.failed.push(LoggedFlow {
            flow: instance.flow,
            weight: instance.weight,
            attempts,
            culprit,
        });
    }

    /// Consumes the log and returns the failed flows. `records` must be the trial's full operation
    /// history.
    pub(crate) fn into_failed_flows(
        self,
        changes: &Changes,
        records: &[Record],
    ) -> Vec<FailedFlow> {
        let versions_by_change = changes.by_change();
        let versions = |link, change| {
            versions_by_change
                .get(&(link, change))
                .cloned()
                .unwrap_or_default()
        };
        let resolve_records = |attempts: &Vec<HistoryIx>| {
            let indices = attempts.iter().map(|index| index.0 as usize);
            indices.map(|index| records[index]).collect()
        };

        let mut failed_flows = Vec::new();
        for mut entry in self.failed {
            let culprit = entry.culprit;
            if let Some(base) = culprit.base
                && let Some(last) = entry.attempts.iter_mut().flatten().next_back()
            {
                *last = find_get(records, *last, base);
            }

            failed_flows.push(FailedFlow {
                flow: entry.flow,
                weight: entry.weight,
                cause: culprit.cause,
                attempts: entry.attempts.iter().map(resolve_records).collect(),
                required_retention: culprit.keep_needed,
                was_removed: culprit.was_removed,
                change: culprit.change.map(|(link, change)| ChangeVersions {
                    earlier_key: versions(link.reversed(), change),
                    last_key: versions(link, change),
                }),
            });
        }
        failed_flows
    }
}

/// Finds the get that supplied the `base` version for an update's `put`.
fn find_get(records: &[Record], put: HistoryIx, base: Version) -> HistoryIx {
    let subject = |record: &Record| (record.client, record.namespace, record.key, record.location);
    let put = put.0 as usize;
    let get = records[..put].iter().rposition(|record| {
        subject(record) == subject(&records[put])
            && !record.is_write()
            && record.known_version() == Some(base)
    });
    HistoryIx(get.expect("every put follows a recorded get") as u32)
}

impl FlowChecker<'_> {
    /// Returns a `Culprit` if `part`, an operation in the final attempt, caused the given failure.
    fn as_culprit(
        &self,
        instance: &RunningFlow,
        part: &FinishedPart,
        cause: FlowFailure,
    ) -> Option<Culprit> {
        let FinishedPart { nth, response } = part;
        let mut culprit = Culprit {
            cause,
            nth: *nth,
            keep_needed: None,
            was_removed: false,
            base: None,
            change: None,
        };
        if cause == FlowFailure::Error {
            return response.result.failure.map(|_| culprit);
        }

        let required = self.required_version(instance, *nth)?;
        let comparison = self.compare_response(response, required);
        match (cause, comparison) {
            (FlowFailure::TooNew, VersionMatch::Newer) => {
                let step = &self.case.flows[instance.flow].steps[instance.step()];
                culprit.keep_needed = Some(self.time_since_replaced(response, required, step));
            }
            (FlowFailure::TooOld | FlowFailure::ReadYourWrites, VersionMatch::Older) => {}
            _ => return None,
        }

        culprit.base = response.operation.base;
        culprit.was_removed = self.observes_removal(response, required);
        if let RequiredVersion::Change(link, mut change) = required
            && !culprit.was_removed
        {
            if comparison == VersionMatch::Newer {
                let changes = self.changes;
                let next = changes.successor(self.groups, link, change);
                let next = next.unwrap_or(response.result.version);
                change = changes.change_for(self.groups, link, next);
            }
            culprit.change = Some((link, change));
        }
        Some(culprit)
    }
}
