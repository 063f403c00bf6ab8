//! Verifies each narrative step against the trial's raw trace.

use std::collections::BTreeMap;

use serde_json::Value;

use edgelag_base::{LocationIx, ReplicaIx, Time, Version};
use edgelag_explain::{
    Example, Explanation, Narrative, NarrativeStep, ReadSelector, SelectedReads, TrialContext,
    WhyReport, pick,
};
use edgelag_model::case::Case;
use edgelag_model::replication::Message;
use edgelag_sim::inspect::trace_trial;
use edgelag_sim::oracle::LossCause;
use edgelag_sim::{Payload, Record, ReplicaChange, StepKind, Tier, TraceStep, record_trial};
use edgelag_test_support::generator::part::fields;
use edgelag_test_support::generator::{
    Feature, GeneratedScenario, READS_AND_WRITES, Scenarios, policy,
};

/// The writes and trace steps for a stale read's key, used to verify the read's narrative.
struct GroundTruth<'a> {
    case: &'a Case,
    explained: &'a Explanation,
    writes: Vec<Record>,
    steps: Vec<TraceStep>,
}

/// The expected start of a narrative sentence, and when its event happened.
type Fact = (String, Time);

impl GroundTruth<'_> {
    fn is_new(&self, version: Version) -> bool {
        let facts = &self.explained.facts;
        facts.numbers.get(version) >= facts.numbers.get(facts.missed.record.version())
    }

    fn city(&self, location: LocationIx) -> &str {
        &self.case.locations[location].label
    }

    fn replica_location(&self, replica: ReplicaIx) -> LocationIx {
        self.case.namespaces[self.explained.facts.read.namespace]
            .placement
            .at[replica]
    }

    /// Returns every statement that the narrative is allowed to make. The statements are derived
    /// independently of the timeline that the narrative is built from.
    fn facts(&self) -> Vec<Fact> {
        let read = &self.explained.facts.read;
        let mut facts = Vec::new();
        for action in ["gets", "starts a read"] {
            facts.push((
                format!("Reader in {} {action}", self.city(read.location)),
                read.started_at,
            ));
        }
        for write in self
            .writes
            .iter()
            .filter(|write| self.is_new(write.version()))
        {
            let action = if write.version().is_absent() {
                "deletes"
            } else {
                "writes"
            };
            let committed = write.committed_at().filter(|&at| at <= read.started_at);
            facts.extend(committed.map(|at| {
                (
                    format!("Writer in {} {action}", self.city(write.location)),
                    at,
                )
            }));
        }
        for step in &self.steps {
            self.add_replica_facts(step, &mut facts);
            self.add_cache_facts(step, &mut facts);
        }
        facts
    }

    fn add_replica_facts(&self, step: &TraceStep, facts: &mut Vec<Fact>) {
        let missed = &self.explained.facts.missed;
        let replica_fact = |replica, text| (self.replica_location(replica), text, step.at);
        let (location, text, at) = match step.kind {
            StepKind::Applied {
                replica,
                stored_version: held,
            }
            | StepKind::RolledBack {
                replica,
                stored_version: held,
                ..
            } if self.is_new(held) => {
                let is_missed = held.number() == missed.record.version().number();
                replica_fact(
                    replica,
                    if is_missed {
                        "catches up"
                    } else {
                        "receives a later write"
                    },
                )
            }
            StepKind::Applied { replica, .. } => replica_fact(replica, "goes back to"),
            StepKind::RolledBack { replica, loss, .. } => replica_fact(
                replica,
                match loss {
                    LossCause::Disk => "loses the write to a disk failure",
                    LossCause::Promotion => "drops the write after a failover",
                    LossCause::Wipe => "copies a primary that restarted empty",
                },
            ),
            StepKind::Received { replica, version } if self.is_new(version) => {
                replica_fact(replica, "logs the write")
            }
            StepKind::Promoted { replica, .. } => replica_fact(replica, "becomes the primary"),
            StepKind::Changed {
                replica,
                change: ReplicaChange::Down,
            } => replica_fact(replica, "goes down"),
            StepKind::Lost { to, .. } => (to, "misses the write", missed.committed_at),
            StepKind::Replied {
                at,
                response: snapshot,
                ..
            } if !self.is_new(snapshot.version) => (at, "returns", snapshot.read_at),
            StepKind::Sent {
                from,
                payload:
                    Payload::Member(Message::ReadReply {
                        version, read_at, ..
                    }),
                ..
            } if !self.is_new(version) => (from, "returns", read_at),
            _ => return,
        };

        facts.push((format!("Replica in {} {text}", self.city(location)), at));
        if text == "returns" && at < missed.committed_at {
            facts.push(("Store returns".to_owned(), at));
        }
    }

    fn add_cache_facts(&self, step: &TraceStep, facts: &mut Vec<Fact>) {
        let mut add = |tier: Tier, location, text, at| {
            facts.push((
                format!("{tier:?} cache in {} {text}", self.city(location)),
                at,
            ));
        };
        match step.kind {
            StepKind::Filled {
                tier,
                at,
                response: snapshot,
                expires: Some(expires),
                ..
            } => {
                add(tier, at, "replaces the entry", step.at);
                if !self.is_new(snapshot.version) {
                    add(tier, at, "stores", step.at);
                    add(tier, at, "reaches its TTL", expires);
                }
            }
            StepKind::Purged { tier, at } => add(tier, at, "is purged", step.at),
            StepKind::Evicted { tier, at, .. } => add(tier, at, "evicts", step.at),
            StepKind::Emptied { at } => {
                for tier in Tier::ALL {
                    add(tier, at, "is emptied", step.at);
                }
            }
            StepKind::Sent {
                to,
                arrives,
                payload: Payload::Purge(tier),
                ..
            } => match arrives {
                Some(at) => add(tier, to, "is purged too early", at),
                None => add(
                    tier,
                    to,
                    "never gets the purge",
                    self.explained.facts.missed.committed_at,
                ),
            },
            StepKind::Redirected { to, .. } => {
                let reader = self.city(self.explained.facts.read.location);
                facts.push((
                    format!("Reader in {reader} fails over to {}", self.city(to)),
                    step.at,
                ));
            }
            _ => {}
        }
    }

    /// Asserts that the JSON reports when each replica first held the missed write or a newer
    /// version.
    fn assert_json_holds(&self, entry: &Value) {
        for reported_replica in entry["replicas"].as_array().unwrap() {
            let first = self.steps.iter().find_map(|step| match step.kind {
                StepKind::Applied {
                    replica,
                    stored_version: held,
                }
                | StepKind::RolledBack {
                    replica,
                    stored_version: held,
                    ..
                } if self.is_new(held)
                    && reported_replica["replica"]
                        == self.case.locations[self.replica_location(replica)].name =>
                {
                    Some((step.at.signed_nanos(), u64::from(held.number())))
                }
                _ => None,
            });
            assert_eq!(
                reported_replica["since_ns"]
                    .as_i64()
                    .zip(reported_replica["version"].as_u64()),
                first,
                "{reported_replica}"
            );
        }
    }
}

/// The number of times each step text or headline was checked.
type Coverage = BTreeMap<String, usize>;

fn assert_narrative_holds(why: &WhyReport, coverage: &mut Coverage) {
    let [example @ Example::StaleRead(explained)] = why.examples else {
        panic!("expected one stale read")
    };
    let case = why.trial_context.case;
    let read = &explained.facts.read;
    let traced_trial =
        trace_trial(case, 0, read.namespace, read.key).expect("it has finished before");

    let mut writes = traced_trial.history.records;
    writes.retain(|record| {
        record.is_write() && (record.namespace, record.key) == (read.namespace, read.key)
    });
    let ground_truth = GroundTruth {
        case,
        explained,
        writes,
        steps: traced_trial.trace.steps,
    };

    let facts = ground_truth.facts();
    let narrative = Narrative::new(case, example);
    for step @ NarrativeStep { at, text, .. } in &narrative.steps {
        let sentence = format!("{} {text}", narrative.subject(step));
        let is_true = facts
            .iter()
            .any(|(prefix, time)| time == at && sentence.starts_with(prefix));
        assert!(is_true, "not true: {sentence}\n{:#?}", narrative.render());
        *coverage.entry(text.clone()).or_default() += 1;
    }
    *coverage.entry(narrative.headline).or_default() += 1;

    let json: Value = serde_json::from_str(&why.to_json()).unwrap();
    ground_truth.assert_json_holds(&json["reads"][0]);
}

/// Verifies the narratives for a typical stale read, the stalest read, and one read per remaining
/// cause.
fn assert_narratives_hold(sample: &GeneratedScenario, coverage: &mut Coverage) {
    let case = sample.case();
    let Ok((_, history)) = record_trial(case, 0) else {
        return;
    };
    let SelectedReads::Stale(picks) = pick(&history, &ReadSelector::default()) else {
        return;
    };

    let trial_context = TrialContext {
        case,
        single_case: &sample.scenario().single_case(0),
        trial: 0,
    };
    for pick in picks {
        let explained = Explanation::new(&trial_context, &history, pick);
        let why = WhyReport {
            scenario: "case",
            trial_context,
            examples: &[Example::StaleRead(Box::new(explained))],
            load_problem: None,
            fixes: None,
        };
        assert_narrative_holds(&why, coverage);
    }
}

#[track_caller]
fn assert_property(scenarios: &Scenarios, cases: usize, expected: &[&str]) {
    let mut coverage = Coverage::new();
    scenarios.check(cases, |sample| {
        assert_narratives_hold(sample, &mut coverage);
    });

    for phrase in expected {
        let matches = coverage.iter().filter(|(text, _)| text.contains(phrase));
        let count: usize = matches.map(|(_, count)| count).sum();
        assert!(count >= 3, "too few of `{phrase}`: {coverage:#?}");
    }
}

fn scenarios_with_faults() -> Scenarios {
    Scenarios::any_policy()
        .sometimes(Feature::Outages, 70)
        .sometimes(Feature::Faults, 70)
        .sometimes(Feature::Caches, 25)
        .allow(&[Feature::LostDisks, Feature::Failover, Feature::ReplicaLags])
}

#[test]
#[ignore = "slow"]
fn narratives_match_trace_under_any_policy() {
    let scenarios = scenarios_with_faults()
        .sometimes(Feature::Clocks, 30)
        .sometimes(Feature::Sessions, 30)
        .sometimes(Feature::LocalCaches, 20)
        .sometimes(Feature::ChangeStreams, 30);

    let expected = [
        "catches up",
        "returns",
        "stores",
        "reaches its TTL",
        "wrong clock",
    ];
    assert_property(&scenarios, 150, &expected);
}

#[test]
#[ignore = "slow"]
fn narratives_match_trace_during_failover() {
    let scenarios = scenarios_with_faults()
        .policies(&[policy::primary_backup])
        .always(Feature::LostDisks)
        .mixes(&[READS_AND_WRITES])
        .with(fields(
            "namespace.kv.replication.primary-backup.promote_after = '300ms'",
        ));

    let expected = [
        "becomes the primary",
        "goes down",
        "later write",
        "after a failover",
        "disk failure",
    ];
    assert_property(&scenarios, 150, &expected);
}
