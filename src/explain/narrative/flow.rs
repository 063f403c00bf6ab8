//! Tells the story of a failed flow: the writes that matter, and what each step got.

use std::cmp::Reverse;

use edgelag_base::{Duration, Time};
use edgelag_experiment::fault_label;
use edgelag_model::case::FlowFailure;
use edgelag_model::workload::OpKind;
use edgelag_report::charts::Tone;
use edgelag_report::charts::story::Arrow;
use edgelag_report::text::format::capitalized;
use edgelag_sim::{Record, Tier};

use super::flow_context::FlowContext;
use super::stale_value::StaleValue;
use super::words::{failure_reason, format_duration, format_time, old_value, with_key};
use super::{Level, Narrative, effective_time};
use crate::analysis::{FlowExplanation, StepFacts};

/// A longer flow shows only this many final steps, plus the one that the last step depends on.
const MAX_STEPS: usize = 5;
const MAX_FAULTS: usize = 3;

impl Narrative<'_> {
    pub(super) fn tell_failed_flow(&mut self, facts: &FlowExplanation) {
        let flow = FlowContext {
            case: self.case,
            facts,
        };
        let which = if facts.pick.is_nearest {
            "The failed flow nearest to the requested time"
        } else {
            "A typical failed flow"
        };
        self.headline = format!("Flows fail because {}", cause(&flow));
        self.caption = format!(
            "{which}: {} at {}",
            flow.spec().name,
            format_time(facts.flow().first().begun)
        );

        let failed = &facts.last.operation;
        for active in facts.faults.iter().take(MAX_FAULTS) {
            let fault = &self.case.faults[active.fault];
            let lane = self.lane(Level::Store, format!("Fault `{}`", fault.name));
            let label = fault_label(self.case, fault, &self.case.namespaces[failed.namespace]);
            self.period(lane, active.from..active.until, Tone::Failed, "active");
            self.step(
                lane,
                active.from.max(failed.begun),
                Tone::Neutral,
                format!("is active: {label}"),
            );
        }

        let has_versions = facts.earlier.is_some() && !facts.flow().was_removed;
        if has_versions {
            self.tell_writes(&flow);
        }
        for step in 0..=facts.last.step {
            match facts.of_step(step) {
                Some(decisive) if has_versions => self.tell_decisive_step(&flow, decisive),
                None if facts.last.step - step >= MAX_STEPS => {}
                _ => self.tell_step(&flow, step, None),
            }
        }
    }

    /// Adds a lane for each of the one or two keys, with the write that only one step saw.
    fn tell_writes(&mut self, flow: &FlowContext) {
        for (step, write) in flow.keys() {
            let key = flow.key(step.step);
            let suffix = flow.has_two_keys().then_some(key.as_str());
            let Some(write) = write else {
                let store = self.lane(Level::Store, with_key("Store", suffix));
                self.period(store, Time::MIN..Time::NEVER, Tone::Old, "old value");
                continue;
            };
            let store = self.store_lane(suffix, &write.record, &step.operation);

            // The flow's own writes appear among its steps.
            let mut own = flow.facts.flow().attempts.iter().flatten();
            if !own.any(|attempt| {
                (attempt.client, attempt.begun) == (write.record.client, write.record.begun)
            }) {
                let writer = self.lane_at(Level::Writer, "Writer", write.record.location);
                let remark = if write.has_overtaken {
                    ", overtaking an earlier change"
                } else {
                    ""
                };
                let text = format!("{} {key}{remark}", verb(write.record.kind));
                self.step(writer, write.committed, Tone::New, text).arrow = Some(Arrow::To(store));
            }

            let keep = flow.keep();
            if flow.cause() == FlowFailure::TooNew
                && step.step == flow.facts.last.step
                && keep > Duration::ZERO
            {
                let text = format!("drops the old value after {}", format_duration(keep));
                self.step(store, write.committed + keep, Tone::Neutral, text);
            }
        }
    }

    /// Adds one of the two steps that disagree, along with the way that its value took.
    fn tell_decisive_step(&mut self, flow: &FlowContext, step: &StepFacts) {
        let key = flow.has_two_keys().then(|| flow.key(step.step));
        let store = self.lane(Level::Store, with_key("Store", key.as_deref()));
        let is_last = step.step == flow.facts.last.step;

        let mut arrow = Arrow::From(store);
        if step.operation.writes() {
            arrow = Arrow::To(store);
        } else if let Some(stale) = &step.stale {
            let value = StaleValue::new(stale, key.as_deref());
            arrow = Arrow::From(value.tell(self, store));
            let user = self.user_lane(flow, step.step);
            value.tell_detours(self, user);
        } else if is_last && let Some(fetched) = flow.fetched_earlier() {
            let cache = self.lane(
                Level::Cache(Reverse(Tier::Edge)),
                with_key("Cache", key.as_deref()),
            );
            self.period(cache, fetched..Time::NEVER, Tone::New, "new value");
            self.step(cache, fetched, Tone::New, "fetches the new value")
                .arrow = Some(arrow);
            arrow = Arrow::From(cache);
        }
        self.tell_step(flow, step.step, Some(arrow));
    }

    /// Adds a step's first and last attempt.
    fn tell_step(&mut self, flow: &FlowContext, step: usize, arrow: Option<Arrow>) {
        let lane = self.user_lane(flow, step);
        let mut action = format!("{} {}", verb(flow.spec().steps[step].kind), flow.key(step));

        if let [first, retries @ ..] = &flow.facts.flow().attempts[step][..]
            && !retries.is_empty()
        {
            let (tone, outcome) = outcome(flow, step, first);
            self.step(lane, first.begun, tone, action + &outcome);
            action = format!("makes attempt {}", retries.len() + 1);
        }

        let last = flow.facts.flow().result_of(step);
        let (mut tone, mut outcome) = outcome(flow, step, last);
        if step == flow.facts.last.step {
            tone = Tone::Failed;
            outcome = final_outcome(flow, outcome);
        }
        self.step(lane, effective_time(last), tone, action + &outcome)
            .arrow = arrow;
    }

    /// Returns the lane of the session and location that take a step.
    fn user_lane(&mut self, flow: &FlowContext, step: usize) -> usize {
        let record = flow.facts.flow();
        let actor = |step: usize| {
            (
                flow.spec().steps[step].session_name.as_deref(),
                record.result_of(step).location,
            )
        };
        let only_writes = (0..record.attempts.len())
            .filter(|&other| actor(other) == actor(step))
            .all(|other| record.result_of(other).writes());

        let level = if only_writes {
            Level::Writer
        } else {
            Level::Reader
        };
        let (session, location) = actor(step);
        self.lane_at(level, &capitalized(session.unwrap_or("user")), location)
    }
}

/// Returns a clause that follows "Flows fail because".
fn cause(flow: &FlowContext) -> String {
    let last = &flow.facts.last;
    let key = flow.key(last.step);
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

/// Returns what an attempt got, in words that follow its action. They're empty if it's irrelevant.
fn outcome(flow: &FlowContext, step: usize, attempt: &Record) -> (Tone, String) {
    if let Some(failure) = attempt.failure() {
        let after = format_duration(attempt.ended().since(attempt.begun));
        return (
            Tone::Neutral,
            format!(" and fails after {after}: {}", failure_reason(failure)),
        );
    }
    if attempt.writes() {
        return (Tone::New, String::new());
    }

    let facts = flow.facts;
    let Some(decisive) = facts.of_step(step) else {
        return (Tone::Neutral, String::new());
    };
    // A read can return a write that never commits.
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

/// Rewords the last attempt's outcome if that alone doesn't show why the flow fails.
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
            format!("{outcome}, which doesn't match {}", flow.key(earlier.step))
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
