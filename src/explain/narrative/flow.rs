//! Builds the narrative for a failed flow from the relevant writes and each step's result.

use std::cmp::Reverse;

use edgelag_base::{Duration, Time};
use edgelag_experiment::fault_label;
use edgelag_model::case::FlowFailure;
use edgelag_model::workload::OpKind;
use edgelag_report::charts::Tone;
use edgelag_report::charts::narrative::Arrow;
use edgelag_report::text::format::capitalized;
use edgelag_sim::{Record, Tier};

use super::flow_context::FlowContext;
use super::stale_value::StaleValue;
use super::words::{failure_reason, format_duration, format_time, old_value, with_key};
use super::{LaneLevel, Narrative, effective_time};
use crate::analysis::{FlowExplanation, StepFacts};

/// The maximum number of trailing steps to show. The step that the failing step depends on is
/// always shown as well.
const MAX_STEPS: usize = 5;
const MAX_FAULTS: usize = 3;

impl Narrative<'_> {
    pub(super) fn add_failed_flow(&mut self, facts: &FlowExplanation) {
        let flow = FlowContext {
            case: self.case,
            facts,
        };
        let description = if facts.pick.is_nearest {
            "The failed flow nearest to the requested time"
        } else {
            "A typical failed flow"
        };
        self.headline = format!("Flows fail because {}", describe_cause(&flow));
        self.caption = format!(
            "{description}: {} at {}",
            flow.spec().name,
            format_time(facts.flow().first().started_at)
        );

        let failed_op = &facts.last.operation;
        for active in facts.faults.iter().take(MAX_FAULTS) {
            let fault = &self.case.faults[active.fault];
            let lane = self.lane(LaneLevel::Store, format!("Fault `{}`", fault.name));
            let label = fault_label(self.case, fault, &self.case.namespaces[failed_op.namespace]);
            self.add_period(lane, active.from..active.until, Tone::Failed, "active");
            self.add_step(
                lane,
                active.from.max(failed_op.started_at),
                Tone::Neutral,
                format!("is active: {label}"),
            );
        }

        let has_versions = facts.earlier.is_some() && !facts.flow().was_removed;
        if has_versions {
            self.add_writes(&flow);
        }
        for step in 0..=facts.last.step {
            match facts.step_facts(step) {
                Some(decisive) if has_versions => self.add_decisive_step(&flow, decisive),
                None if facts.last.step - step >= MAX_STEPS => {}
                _ => self.add_flow_step(&flow, step, None),
            }
        }
    }

    /// Adds a store lane for each key involved in the failure (at most two). Each lane shows the
    /// write to that key that made the flow fail, if one committed.
    fn add_writes(&mut self, flow: &FlowContext) {
        for (step, write) in flow.decisive_writes() {
            let key = flow.key_label(step.step);
            let suffix = flow.has_two_keys().then_some(key.as_str());
            let Some(write) = write else {
                let store = self.lane(LaneLevel::Store, with_key("Store", suffix));
                self.add_period(store, Time::MIN..Time::NEVER, Tone::Old, "old value");
                continue;
            };
            let store = self.store_lane(suffix, &write.record, &step.operation);

            // Skip the flow's own writes, which are already shown as steps.
            let mut attempts = flow.facts.flow().attempts.iter().flatten();
            if !attempts.any(|attempt| {
                (attempt.client, attempt.started_at)
                    == (write.record.client, write.record.started_at)
            }) {
                let writer = self.lane_at(LaneLevel::Writer, "Writer", write.record.location);
                let remark = if write.has_overtaken {
                    ", overtaking an earlier change"
                } else {
                    ""
                };
                let text = format!("{} {key}{remark}", verb(write.record.kind));
                self.add_step(writer, write.committed_at, Tone::New, text)
                    .arrow = Some(Arrow::To(store));
            }

            let retention = flow.retention();
            if flow.cause() == FlowFailure::TooNew
                && step.step == flow.facts.last.step
                && retention > Duration::ZERO
            {
                let text = format!("drops the old value after {}", format_duration(retention));
                self.add_step(store, write.committed_at + retention, Tone::Neutral, text);
            }
        }
    }

    /// Adds the failing step or the step it depends on, including the path its value took.
    fn add_decisive_step(&mut self, flow: &FlowContext, step: &StepFacts) {
        let key = flow.has_two_keys().then(|| flow.key_label(step.step));
        let store = self.lane(LaneLevel::Store, with_key("Store", key.as_deref()));
        let is_last = step.step == flow.facts.last.step;

        let mut arrow = Arrow::From(store);
        if step.operation.is_write() {
            arrow = Arrow::To(store);
        } else if let Some(stale) = &step.stale {
            let value = StaleValue::new(stale, key.as_deref());
            arrow = Arrow::From(value.add_path(self, store));
            let user = self.user_lane(flow, step.step);
            value.add_redirections(self, user);
        } else if is_last && let Some(fetched_at) = flow.earlier_fetch_time() {
            let cache = self.lane(
                LaneLevel::Cache(Reverse(Tier::Edge)),
                with_key("Cache", key.as_deref()),
            );
            self.add_period(cache, fetched_at..Time::NEVER, Tone::New, "new value");
            self.add_step(cache, fetched_at, Tone::New, "fetches the new value")
                .arrow = Some(arrow);
            arrow = Arrow::From(cache);
        }
        self.add_flow_step(flow, step.step, Some(arrow));
    }

    /// Adds a flow step's first and last attempts, omitting any retries in between.
    fn add_flow_step(&mut self, flow: &FlowContext, step: usize, arrow: Option<Arrow>) {
        let lane = self.user_lane(flow, step);
        let mut action = format!(
            "{} {}",
            verb(flow.spec().steps[step].kind),
            flow.key_label(step)
        );

        if let [first, retries @ ..] = &flow.facts.flow().attempts[step][..]
            && !retries.is_empty()
        {
            let (tone, outcome) = describe_outcome(flow, step, first);
            self.add_step(lane, first.started_at, tone, action + &outcome);
            action = format!("makes attempt {}", retries.len() + 1);
        }

        let last = flow.facts.flow().last_attempt(step);
        let (mut tone, mut outcome) = describe_outcome(flow, step, last);
        if step == flow.facts.last.step {
            tone = Tone::Failed;
            outcome = final_outcome(flow, outcome);
        }
        self.add_step(lane, effective_time(last), tone, action + &outcome)
            .arrow = arrow;
    }

    /// Returns the lane for the session and location that run `step`, creating it if needed.
    fn user_lane(&mut self, flow: &FlowContext, step: usize) -> usize {
        let record = flow.facts.flow();
        let actor = |step: usize| {
            (
                flow.spec().steps[step].session_name.as_deref(),
                record.last_attempt(step).location,
            )
        };
        let only_writes = (0..record.attempts.len())
            .filter(|&other| actor(other) == actor(step))
            .all(|other| record.last_attempt(other).is_write());

        let level = if only_writes {
            LaneLevel::Writer
        } else {
            LaneLevel::Reader
        };
        let (session, location) = actor(step);
        self.lane_at(level, &capitalized(session.unwrap_or("user")), location)
    }
}

/// Describes the root cause as a clause that completes "Flows fail because".
fn describe_cause(flow: &FlowContext) -> String {
    let last = &flow.facts.last;
    let key = flow.key_label(last.step);
    if flow.facts.flow().was_removed {
        return format!("the value of {key} was deleted or has expired");
    }

    match (flow.cause(), &last.stale) {
        (FlowFailure::Error, _) => "a request fails".to_owned(),
        (FlowFailure::TooNew, _) => format!("the old version of {key} is no longer kept"),
        (_, Some(stale)) => StaleValue::new(stale, None).cause().to_owned(),
        _ if last.is_new(last.operation.version()) => {
            format!("two changes overlap, and the earlier one writes {key} last")
        }
        _ => format!("the write to {key} hasn't committed yet"),
    }
}

/// Describes an attempt's result as a sentence suffix, such as " and gets the new value". The
/// suffix is empty if the result is irrelevant.
fn describe_outcome(flow: &FlowContext, step: usize, attempt: &Record) -> (Tone, String) {
    if let Some(failure) = attempt.failure() {
        let latency = format_duration(attempt.ended_at().since(attempt.started_at));
        return (
            Tone::Neutral,
            format!(" and fails after {latency}: {}", failure_reason(failure)),
        );
    }
    if attempt.is_write() {
        return (Tone::New, String::new());
    }

    let facts = flow.facts;
    let Some(decisive) = facts.step_facts(step) else {
        return (Tone::Neutral, String::new());
    };
    // A read may observe a write that never commits.
    let is_new =
        decisive.is_new(attempt.version()) || (decisive.write.is_none() && !facts.is_behind(step));
    if attempt.version().is_absent() || !(is_new || facts.flow().was_removed) {
        (Tone::Old, format!(" and gets {}", old_value(attempt)))
    } else if facts.flow().was_removed {
        (Tone::Neutral, String::new())
    } else {
        (Tone::New, " and gets the new value".to_owned())
    }
}

/// Extends or replaces the last attempt's `outcome` text if that text alone doesn't explain the
/// failure.
fn final_outcome(flow: &FlowContext, outcome: String) -> String {
    let facts = flow.facts;
    match &facts.earlier {
        _ if flow.is_overwrite() => format!(
            " from {} and erases the earlier change",
            old_value(&facts.last.operation)
        ),
        _ if facts.flow().was_removed => outcome,
        _ if flow.cause() == FlowFailure::TooNew => ", but the version it needs is gone".to_owned(),
        Some(earlier) if flow.has_two_keys() => {
            format!(
                "{outcome}, which doesn't match {}",
                flow.key_label(earlier.step)
            )
        }
        _ => outcome,
    }
}

const fn verb(kind: OpKind) -> &'static str {
    match kind {
        OpKind::Read => "reads",
        OpKind::Write => "writes",
        OpKind::Update => "updates",
        OpKind::Delete => "deletes",
    }
}
