//! Checks every step of a story against a raw trace of the whole trial.

use std::collections::BTreeMap;

use serde_json::Value;

use edgelag_base::{LocationIx, ReplicaIx, Time, Version};
use edgelag_explain::{
    Example, Explanation, Narrative, NarrativeStep, ReadSelector, Selection, TrialContext, Why,
    pick,
};
use edgelag_model::case::Case;
use edgelag_model::replication::Message;
use edgelag_sim::inspect::trace_trial;
use edgelag_sim::oracle::Loss;
use edgelag_sim::{Payload, Record, ReplicaChange, Step, StepKind, Tier, record_trial};
use edgelag_test_support::generator::part::fields;
use edgelag_test_support::generator::{Feature, READS_AND_WRITES, Sample, Scenarios, policy};

/// What really happened to the key of an explained read.
struct Witness<'a> {
    case: &'a Case,
    explained: &'a Explanation,
    writes: Vec<Record>,
    steps: Vec<Step>,
}

/// The start of a true sentence, and its time.
type Fact = (String, Time);

impl Witness<'_> {
    fn is_new(&self, version: Version) -> bool {
        let facts = &self.explained.facts;
        facts.numbers.of(version) >= facts.numbers.of(facts.missed.record.version())
    }

    fn city(&self, location: LocationIx) -> &str {
        &self.case.locations[location].label
    }

    fn location_of(&self, replica: ReplicaIx) -> LocationIx {
        self.case.namespaces[self.explained.facts.read.namespace]
            .placement
            .at[replica]
    }

    /// Lists everything that a story may say, without using the timeline.
    fn facts(&self) -> Vec<Fact> {
        let read = &self.explained.facts.read;
        let mut facts = Vec::new();
        for action in ["gets", "starts a read"] {
            facts.push((
                format!("Reader in {} {action}", self.city(read.location)),
                read.begun,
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
            let committed = write.committed().filter(|&at| at <= read.begun);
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

    fn add_replica_facts(&self, step: &Step, facts: &mut Vec<Fact>) {
        let missed = &self.explained.facts.missed;
        let of_replica = |replica, text| (self.location_of(replica), text, step.at);
        let (location, text, at) = match step.what {
            StepKind::Applied { replica, held } | StepKind::RolledBack { replica, held, .. }
                if self.is_new(held) =>
            {
                let is_missed = held.number() == missed.record.version().number();
                of_replica(
                    replica,
                    if is_missed {
                        "catches up"
                    } else {
                        "receives a later write"
                    },
                )
            }
            StepKind::Applied { replica, .. } => of_replica(replica, "goes back to"),
            StepKind::RolledBack { replica, loss, .. } => of_replica(
                replica,
                match loss {
                    Loss::Disk => "loses the write to a disk failure",
                    Loss::Promotion => "drops the write after a failover",
                    Loss::Wipe => "copies a primary that restarted empty",
                },
            ),
            StepKind::Received { replica, version } if self.is_new(version) => {
                of_replica(replica, "logs the write")
            }
            StepKind::Promoted { replica, .. } => of_replica(replica, "becomes the primary"),
            StepKind::Changed {
                replica,
                change: ReplicaChange::Down,
            } => of_replica(replica, "goes down"),
            StepKind::Lost { to, .. } => (to, "misses the write", missed.committed),
            StepKind::Replied { at, snapshot, .. } if !self.is_new(snapshot.version) => {
                (at, "returns", snapshot.read_at)
            }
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
        if text == "returns" && at < missed.committed {
            facts.push(("Store returns".to_owned(), at));
        }
    }

    fn add_cache_facts(&self, step: &Step, facts: &mut Vec<Fact>) {
        let mut add = |tier: Tier, location, text, at| {
            facts.push((
                format!("{tier:?} cache in {} {text}", self.city(location)),
                at,
            ));
        };
        match step.what {
            StepKind::Filled {
                tier,
                at,
                snapshot,
                expires: Some(expires),
                ..
            } => {
                add(tier, at, "replaces the entry", step.at);
                if !self.is_new(snapshot.version) {
                    add(tier, at, "stores", step.at);
                    add(tier, at, "reaches its TTL", expires);
                }
            }
            StepKind::Dropped { tier, at } => add(tier, at, "is purged", step.at),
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
                    self.explained.facts.missed.committed,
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

    /// Checks when each replica first had the missed write or a newer one.
    fn assert_json_holds(&self, entry: &Value) {
        for stated in entry["replicas"].as_array().unwrap() {
            let first = self.steps.iter().find_map(|step| match step.what {
                StepKind::Applied { replica, held }
                | StepKind::RolledBack { replica, held, .. }
                    if self.is_new(held)
                        && stated["replica"]
                            == self.case.locations[self.location_of(replica)].name =>
                {
                    Some((step.at.signed_nanos(), u64::from(held.number())))
                }
                _ => None,
            });
            assert_eq!(
                stated["since_ns"].as_i64().zip(stated["version"].as_u64()),
                first,
                "{stated}"
            );
        }
    }
}

/// How often each predicate and each headline was checked.
type Counts = BTreeMap<String, usize>;

fn assert_story_holds(why: &Why, counts: &mut Counts) {
    let [example @ Example::StaleRead(explained)] = why.examples else {
        panic!("expected one stale read")
    };
    let case = why.trial_context.case;
    let read = &explained.facts.read;
    let traced = trace_trial(case, 0, read.namespace, read.key).expect("it has finished before");

    let mut writes = traced.history.records;
    writes.retain(|record| {
        record.writes() && (record.namespace, record.key) == (read.namespace, read.key)
    });
    let witness = Witness {
        case,
        explained,
        writes,
        steps: traced.trace.steps,
    };

    let facts = witness.facts();
    let narrative = Narrative::new(case, example);
    for step @ NarrativeStep { at, text, .. } in &narrative.steps {
        let sentence = format!("{} {text}", narrative.subject(step));
        let is_true = facts
            .iter()
            .any(|(start, time)| time == at && sentence.starts_with(start));
        assert!(is_true, "not true: {sentence}\n{:#?}", narrative.to_story());
        *counts.entry(text.clone()).or_default() += 1;
    }
    *counts.entry(narrative.headline).or_default() += 1;

    let json: Value = serde_json::from_str(&why.to_json()).unwrap();
    witness.assert_json_holds(&json["reads"][0]);
}

/// Checks a typical read, the most overdue one, and one of each other cause.
fn assert_stories_hold(sample: &Sample, counts: &mut Counts) {
    let case = sample.case();
    let Ok((_, history)) = record_trial(case, 0) else {
        return;
    };
    let Selection::Stale(picks) = pick(&history, &ReadSelector::default()) else {
        return;
    };

    let trial_context = TrialContext {
        case,
        single_case: &sample.scenario().single_case(0),
        trial: 0,
    };
    for pick in picks {
        let explained = Explanation::new(&trial_context, &history, pick);
        let why = Why {
            scenario: "case",
            trial_context,
            examples: &[Example::StaleRead(Box::new(explained))],
            fixes: None,
        };
        assert_story_holds(&why, counts);
    }
}

#[track_caller]
fn assert_property(scenarios: &Scenarios, cases: usize, expected: &[&str]) {
    let mut counts = Counts::new();
    scenarios.check(cases, |sample| assert_stories_hold(sample, &mut counts));

    for words in expected {
        let fitting = counts.iter().filter(|(form, _)| form.contains(words));
        let count: usize = fitting.map(|(_, count)| count).sum();
        assert!(count >= 3, "too few of `{words}`: {counts:#?}");
    }
}

fn with_faults() -> Scenarios {
    Scenarios::any_policy()
        .sometimes(Feature::Outages, 70)
        .sometimes(Feature::Faults, 70)
        .sometimes(Feature::Caches, 25)
        .allow(&[Feature::LostDisks, Feature::Failover, Feature::ReplicaLags])
}

#[test]
#[ignore = "slow"]
fn statements_about_versions_hold_under_any_policy() {
    let scenarios = with_faults()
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
fn statements_about_versions_hold_in_failovers() {
    let scenarios = with_faults()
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
