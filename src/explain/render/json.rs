//! Serializes examples and fixes as JSON, including details that narratives omit. Timestamps are in
//! nanoseconds from the start of the trial.

use serde_json::{Value, json};

use edgelag_base::{Duration, Failure, LocationIx, Time};
use edgelag_model::case::Case;
use edgelag_sim::oracle::Cause;
use edgelag_sim::{HypotheticalRead, Record};

use super::{WhyReport, selection_label};
use crate::analysis::{
    CacheEntry, DecisiveWrite, Example, FlowExplanation, LostUpdate, NodeId, ReadHistory,
    Redirection, RedirectionReason, probe_other_locations,
};

pub(super) fn json(report: &WhyReport) -> String {
    let context = &report.trial_context;
    let encoder = Encoder { case: context.case };

    let (mut reads, mut flows, mut lost_updates) = (Vec::new(), Vec::new(), Vec::new());
    for (example, narrative) in report.examples.iter().zip(report.narratives()) {
        let (list, mut entry) = match example {
            Example::StaleRead(read) => {
                let probes = probe_other_locations(context, &read.facts.read);
                let mut entry = encoder.stale_read(&read.facts);
                entry["among"] = read.pick.among.into();
                entry["elsewhere"] = probes.iter().map(|probe| encoder.probe(probe)).collect();
                (&mut reads, entry)
            }
            Example::FailedFlow(flow) => (&mut flows, encoder.flow(flow)),
            Example::LostUpdate(update) => (&mut lost_updates, encoder.lost_update(update)),
        };

        let steps = narrative.steps.iter();
        entry["pick"] = selection_label(example).into();
        entry["heading"] = json!(narrative.headline);
        entry["story"] = steps
            .map(
                |step| json!({ "at_ns": step.at.signed_nanos(), "text": narrative.sentence(step) }),
            )
            .collect();
        list.push(entry);
    }

    let document = json!({
        "scenario": report.scenario,
        "case": context.case.label,
        "seed": context.case.seed,
        "trial": context.trial,
        "settings_of_the_case": context.single_case.settings,
        "fixes": report.fixes.map_or(&[][..], |fixes| &fixes.tested),
        "rejected_fixes": report.fixes.map_or(&[][..], |fixes| &fixes.rejected),
        "results": report.fixes.map(|fixes| &fixes.results),
        "failed_threshold": report.load_problem.map(|problem| {
            json!({ "heading": problem.heading, "sentences": problem.sentences })
        }),
        "reads": reads,
        "flows": flows,
        "lost_updates": lost_updates,
    });
    serde_json::to_string_pretty(&document).expect("facts are valid JSON") + "\n"
}

struct Encoder<'a> {
    case: &'a Case,
}

impl Encoder<'_> {
    fn name(&self, location: LocationIx) -> &str {
        &self.case.locations[location].name
    }

    fn flow(&self, explanation: &FlowExplanation) -> Value {
        let flow = explanation.flow();
        let spec = &self.case.flows[flow.flow];

        let mut steps = Vec::new();
        for (step, attempts) in flow.attempts.iter().enumerate() {
            let facts = explanation.step_facts(step);
            let last = flow.last_attempt(step);
            let attempts = attempts.iter().map(|attempt| self.attempt(attempt));
            steps.push(json!({
                "namespace": self.case.namespaces[last.namespace].name,
                "key": last.key.0,
                "op": spec.steps[step].kind.name(),
                "attempts": attempts.collect::<Value>(),
                "decisive_write": facts.and_then(|facts| Some(self.write(facts.write?))),
                "stale_read": facts.and_then(|facts| Some(self.stale_read(facts.stale.as_ref()?))),
            }));
        }

        json!({
            "client": spec.name,
            "cause": flow.cause.name(),
            "among": explanation.pick.candidate_count,
            "steps": steps,
            "held_against_step": explanation.earlier.as_ref().map(|earlier| earlier.step + 1),
            "keep_needed_ns": flow.required_retention.map(Duration::as_nanos),
        })
    }

    fn lost_update(&self, LostUpdate { overwrite, stale }: &LostUpdate) -> Value {
        json!({
            "namespace": self.case.namespaces[overwrite.put.namespace].name,
            "key": overwrite.put.key.0,
            "lost": self.attempt(&overwrite.lost),
            "get": self.attempt(&overwrite.get),
            "put": self.attempt(&overwrite.put),
            "stale_read": stale.as_ref().map(|facts| self.stale_read(facts)),
        })
    }

    fn attempt(&self, attempt: &Record) -> Value {
        json!({
            "location": self.name(attempt.location),
            "begun_ns": attempt.started_at.signed_nanos(),
            "ended_ns": attempt.ended_at().signed_nanos(),
            "version": attempt.failure().is_none().then_some(attempt.version().number()),
            "failure": attempt.failure().map(Failure::name),
            "stale_cause": attempt.cause().map(Cause::name),
        })
    }

    fn write(&self, write: DecisiveWrite) -> Value {
        json!({
            "client": self.case.client_groups[write.record.client.client_group].name,
            "from": self.name(write.record.location),
            "version": write.record.version().number(),
            "begun_ns": write.record.started_at.signed_nanos(),
            "committed_ns": write.committed_at.signed_nanos(),
        })
    }

    fn stale_read(&self, facts: &ReadHistory) -> Value {
        let ReadHistory {
            read,
            served,
            missed,
            value_path,
            ..
        } = facts;
        let replicas = facts
            .replicas
            .iter()
            .map(|&replica| self.replica(facts, replica));
        let redirections = served
            .redirections
            .iter()
            .map(|redirection| self.redirection(redirection));
        let acknowledged = missed
            .acknowledged_by
            .iter()
            .map(|&location| self.name(location));

        json!({
            "namespace": self.case.namespaces[read.namespace].name,
            "key": read.key.0,
            "key_name": facts.key_name,
            "location": self.name(read.location),
            "served_at": self.name(served.at),
            "detours": redirections.collect::<Value>(),
            "begun_ns": read.started_at.signed_nanos(),
            "ended_ns": read.ended_at().signed_nanos(),
            "version": read.version().number(),
            "newest": facts.newest.number(),
            "behind": facts.behind,
            "stale_by_ns": facts.stale_by.as_nanos(),
            "cause": facts.cause.name(),
            "missed": {
                "version": missed.record.version().number(),
                "from": self.name(missed.record.location),
                "begun_ns": missed.record.started_at.signed_nanos(),
                "coordinator": self.name(missed.coordinator),
                "acknowledged_by": acknowledged.collect::<Value>(),
                "committed_ns": missed.committed_at.signed_nanos(),
                "answered_ns": finite_nanos(missed.record.ended_at()),
            },
            "replicas": replicas.collect::<Value>(),
            "local_entry": value_path.local.map(|entry| self.cache(entry)),
            "edge_entry": value_path.edge.map(|entry| self.cache(entry)),
            "upper_entry": value_path.upper.map(|entry| self.cache(entry)),
            "next_fresh_read_ns": facts.later_read.map(|later| later.started_at.signed_nanos()),
        })
    }

    fn replica(&self, facts: &ReadHistory, replica: NodeId) -> Value {
        let first = facts.new_values_at(replica).next();
        let regression = facts.last_rollback_at(replica).map(|[before, after]| {
            json!({
                "at_ns": after.since.signed_nanos(),
                "from": before.version.number(),
                "to": after.version.number(),
            })
        });

        json!({
            "replica": self.name(replica.location),
            "since_ns": first.map(|held| held.since.signed_nanos()),
            "version": first.map(|held| held.version.number()),
            "regressed": regression,
        })
    }

    fn cache(&self, CacheEntry { cache, held }: CacheEntry) -> Value {
        json!({
            "at": self.name(cache.location),
            "version": held.version.number(),
            "since_ns": held.since.signed_nanos(),
            "until_ns": finite_nanos(held.expires),
        })
    }

    fn redirection(&self, redirection: &Redirection) -> Value {
        let mut entry = json!({
            "from": self.name(redirection.from),
            "to": self.name(redirection.to),
            "sent_ns": redirection.sent.signed_nanos(),
            "came_ns": redirection.arrived.signed_nanos(),
            "why": "hedged",
            "fault": null,
            "down_since_ns": null,
        });

        if let RedirectionReason::Down { fault, since } = redirection.reason {
            entry["why"] = "down".into();
            entry["fault"] = json!(self.case.faults[usize::from(fault)].name);
            entry["down_since_ns"] = since.signed_nanos().into();
        }
        entry
    }

    fn probe(&self, probe: &HypotheticalRead) -> Value {
        json!({
            "location": self.name(probe.location),
            "behind": probe.result.map(|response| response.check.behind),
            "version": probe.result.map(|response| response.version.number()),
        })
    }
}

fn finite_nanos(at: Time) -> Option<i64> {
    (at != Time::NEVER).then_some(at.signed_nanos())
}
