//! Explanations and fixes as JSON. Instants are in nanoseconds since the start of the trial.

use serde_json::{Value, json};

use edgelag_base::{Duration, Failure, Time};
use edgelag_model::case::Case;
use edgelag_sim::oracle::Cause;
use edgelag_sim::{HypotheticalRead, Record};

use super::Why;
use super::flow_context::FlowContext;
use super::heading::{heading, pick_name};
use super::read_context::ReadContext;
use super::sentences::sentences;
use crate::analysis::{
    CacheEntry, Explanation, FlowExplanation, ReadHistory, Redirection, RedirectionReason,
    ReplicaReceipt, StepFacts,
};

pub(super) fn json(why: &Why) -> String {
    let case = why.trial_context.case;
    let mut all = json!({
        "scenario": why.scenario,
        "case": case.label,
        "seed": case.seed,
        "trial": why.trial_context.trial,
        "settings_of_the_case": why.trial_context.single_case.settings,
        "fixes": why.fixes.map_or(&[][..], |it| &it.tested),
        "rejected_fixes": why.fixes.map_or(&[][..], |it| &it.rejected),
        "results": why.fixes.map(|it| &it.results),
        "reads": why.reads.iter().map(|read| read_entry(case, read)).collect::<Vec<_>>(),
    });
    if !case.flows.is_empty() {
        all["flows"] = why.flows.iter().map(|flow| flow_entry(why, flow)).collect();
    }
    serde_json::to_string_pretty(&all).expect("facts are valid JSON") + "\n"
}

fn flow_entry(why: &Why, explained: &FlowExplanation) -> Value {
    let context = FlowContext::new(why.trial_context.case, explained);
    let flow = explained.flow();
    let story = why.flow_story(explained);

    let mut steps = Vec::new();
    for (step, attempts) in flow.attempts.iter().enumerate() {
        let facts = explained.of_step(step);
        let last = flow.result_of(step);
        let attempts = attempts.iter().map(|one| attempt_entry(&context, one));
        steps.push(json!({
            "namespace": context.case.namespaces[last.namespace].name,
            "key": last.key.0,
            "op": context.spec().steps[step].kind.name(),
            "attempts": attempts.collect::<Vec<_>>(),
            "decisive_write": facts.and_then(|facts| write_entry(&context, facts)),
        }));
    }

    json!({
        "client": context.spec().name,
        "cause": flow.cause.name(),
        "among": explained.pick.among,
        "steps": steps,
        "held_against_step": explained.earlier.as_ref().map(|earlier| earlier.step + 1),
        "keep_needed_ns": flow.keep_needed.map(Duration::as_nanos),
        "heading": story.heading,
        "sentences": story.sentences,
    })
}

fn attempt_entry(context: &FlowContext, attempt: &Record) -> Value {
    json!({
        "location": context.location(attempt),
        "begun_ns": attempt.begun.signed_nanos(),
        "ended_ns": attempt.ended().signed_nanos(),
        "version": attempt.failure().is_none().then_some(attempt.version().number()),
        "failure": attempt.failure().map(Failure::name),
        "stale_cause": attempt.cause().map(Cause::name),
    })
}

fn write_entry(context: &FlowContext, step: &StepFacts) -> Option<Value> {
    let write = step.write?;
    Some(json!({
        "client": context.client(&write.record),
        "from": context.location(&write.record),
        "version": write.record.version().number(),
        "begun_ns": write.record.begun.signed_nanos(),
        "committed_ns": write.committed.signed_nanos(),
    }))
}

fn read_entry(case: &Case, read: &Explanation) -> Value {
    let context = ReadContext::new(case, &read.facts);
    let ReadHistory {
        read: record,
        served,
        missed,
        value_path,
        ..
    } = &read.facts;
    let holders = read
        .facts
        .holders
        .iter()
        .map(|holder| replica_entry(&context, holder));
    let detours = served
        .detours
        .iter()
        .map(|detour| detour_entry(&context, detour));
    let probes = read
        .elsewhere
        .iter()
        .map(|probe| probe_entry(&context, probe));

    json!({
        "pick": pick_name(read.pick),
        "among": read.pick.among,
        "namespace": context.namespace().name,
        "key": record.key.0,
        "key_name": read.facts.key_name,
        "location": context.client_location(),
        "served_at": context.location_name(served.at),
        "detours": detours.collect::<Vec<_>>(),
        "begun_ns": record.begun.signed_nanos(),
        "ended_ns": record.ended().signed_nanos(),
        "version": record.version().number(),
        "newest": read.facts.newest.number(),
        "behind": read.facts.behind,
        "overdue_ns": read.facts.overdue.as_nanos(),
        "cause": read.facts.cause.name(),
        "missed": {
            "version": missed.record.version().number(),
            "from": context.location_name(missed.record.location),
            "begun_ns": missed.record.begun.signed_nanos(),
            "coordinator": context.location_name(missed.coordinator),
            "committed_ns": missed.committed.signed_nanos(),
            "answered_ns": known_nanos(missed.record.ended()),
        },
        "replicas": holders.collect::<Vec<_>>(),
        "local_entry": value_path.local.as_ref().map(|entry| cache_entry(&context, entry)),
        "edge_entry": value_path.edge.as_ref().map(|entry| cache_entry(&context, entry)),
        "upper_entry": value_path.upper.as_ref().map(|entry| cache_entry(&context, entry)),
        "elsewhere": probes.collect::<Vec<_>>(),
        "heading": heading(&context, read.pick),
        "sentences": sentences(&context, &read.elsewhere),
    })
}

fn replica_entry(context: &ReadContext, holder: &ReplicaReceipt) -> Value {
    let regressed = holder.setback.map(|setback| {
        json!({
            "at_ns": setback.to.since.signed_nanos(),
            "from": setback.from.number(),
            "to": setback.to.version.number(),
        })
    });

    json!({
        "replica": context.location_name(holder.at),
        "since_ns": holder.since().map(Time::signed_nanos),
        "version": holder.first.map(|first| first.version.number()),
        "regressed": regressed,
    })
}

fn known_nanos(at: Time) -> Option<i64> {
    (at != Time::NEVER).then_some(at.signed_nanos())
}

fn cache_entry(context: &ReadContext, entry: &CacheEntry) -> Value {
    json!({
        "at": context.location_name(entry.at),
        "version": entry.version.number(),
        "since_ns": entry.since.signed_nanos(),
        "until_ns": known_nanos(entry.expires),
    })
}

fn detour_entry(context: &ReadContext, detour: &Redirection) -> Value {
    let mut entry = json!({
        "from": context.location_name(detour.from),
        "to": context.location_name(detour.to),
        "sent_ns": detour.sent.signed_nanos(),
        "came_ns": detour.arrived.signed_nanos(),
        "why": "hedged",
        "fault": null,
        "down_since_ns": null,
    });

    if let RedirectionReason::Down { fault, since } = detour.why {
        entry["why"] = "down".into();
        entry["fault"] = json!(context.case.faults[usize::from(fault)].name);
        entry["down_since_ns"] = since.signed_nanos().into();
    }
    entry
}

fn probe_entry(context: &ReadContext, probe: &HypotheticalRead) -> Value {
    json!({
        "location": context.location_name(probe.location),
        "behind": probe.result.map(|response| response.verdict.behind),
        "version": probe.result.map(|response| response.version.number()),
    })
}
