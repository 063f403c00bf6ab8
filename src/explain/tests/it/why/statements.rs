//! Every statement of `why` about a version is true in the trace. The sentences are parsed as a
//! reader would, and compared with the steps of a trace of the whole trial.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use serde_json::Value;

use edgelag_base::{LocationIx, Time, Version};
use edgelag_explain::{Explanation, ReadSelector, Selection, TrialContext, Why, pick};
use edgelag_model::case::Case;
use edgelag_model::replication::Message;
use edgelag_sim::inspect::trace_trial;
use edgelag_sim::oracle::{Cause, Loss};
use edgelag_sim::{Payload, Record, Step, StepKind, record_trial};
use edgelag_test_support::generator::part::fields;
use edgelag_test_support::generator::{Feature, READS_AND_WRITES, Sample, Scenarios, policy};

/// A form of sentences, and the test of whether such a sentence is true.
struct Claim {
    /// `{name}` stands for a part that is tested, and `{}` for any other text.
    form: &'static str,
    holds: fn(&Witness, &Parts) -> bool,
}

/// The parts of a sentence, by the names that they have in its form.
type Parts<'a> = BTreeMap<&'static str, &'a str>;

/// The first form that fits a sentence counts.
const CLAIMS: &[Claim] = &[
    Claim {
        form: "Version {newer} had arrived from the source, but an older change, version {older}, \
               replaced it at {time}.",
        holds: |witness, said| {
            witness.overwrote(
                number_in(said["newer"]),
                number_in(said["older"]),
                said["time"],
            )
        },
    },
    Claim {
        form: "The replica in {location} received version {version} at {time}, but {end}.",
        holds: |witness, said| witness.applied_late(said),
    },
    Claim {
        form: "{} wrote version {version} of key {} at {time}.",
        holds: |witness, said| witness.wrote(said["version"], said["time"]),
    },
    Claim {
        form: "It committed at {time}, when {}",
        holds: |witness, said| {
            let committed = witness.committed(witness.missed);
            committed.is_some_and(|at| instant(at) == said["time"])
        },
    },
    Claim {
        form: "Version {older} had committed before this write began, but {} So replicas discard \
               version {newer}.",
        holds: |witness, said| {
            witness.supersedes(number_in(said["older"]), number_in(said["newer"]))
        },
    },
    Claim {
        form: "Replicas stored version {version} or newer: {replicas}.",
        holds: |witness, said| {
            number_in(said["version"]) == witness.missed
                && items(said["replicas"]).all(|item| witness.first_stored(item))
        },
    },
    Claim {
        form: "The backup in {new} was promoted at {time}, replacing the primary in {old}.",
        holds: |witness, said| witness.promoted(said),
    },
    Claim {
        form: "The write was sent to the old primary in {location}, which still accepted it.",
        holds: |witness, said| witness.issued_at_old_primary(said["location"]),
    },
    Claim {
        form: "The read was sent to the old primary in {location}.",
        holds: |witness, said| {
            let read_at = witness.read_at(said["location"]);
            read_at.is_some_and(|at| witness.was_replaced(said["location"], at))
        },
    },
    Claim {
        form: "The replica in {location} had version {from}, but went back to {to} at {time}, \
               because {reason}.",
        holds: |witness, said| witness.regressed(said),
    },
    Claim {
        form: "The replica in {location} had version {from}, but went back to {to} at {time}.",
        holds: |witness, said| witness.regressed(said),
    },
    Claim {
        form: "The replica in {replica} never had version {skipped}. A later write, version \
               {version}, reached {location} {delay} later.",
        holds: |witness, said| {
            witness.never_had(said["replica"], said["skipped"])
                && number_in(said["version"]) > witness.missed
                && witness.reached(said)
        },
    },
    Claim {
        form: "The replica in {location} never had version {version}.",
        holds: |witness, said| witness.never_had(said["location"], said["version"]),
    },
    Claim {
        form: "A later write, version {version}, reached {location} {delay} later.",
        holds: |witness, said| number_in(said["version"]) > witness.missed && witness.reached(said),
    },
    Claim {
        form: "Version {version} reached {location} {delay} later.",
        holds: |witness, said| witness.reached(said),
    },
    Claim {
        form: "The replica in {location} returned {version} at {time}, {}",
        holds: |witness, said| witness.replied(&Event::stated(said)),
    },
    Claim {
        form: "The coordinator in {location} returned {version} at {time}, after responses from \
               {responses}.",
        holds: |witness, said| {
            witness.replied(&Event::stated(said)) && witness.all_answered(said["responses"])
        },
    },
    Claim {
        form: "{version} was read from the replica in {location} at {time}, {}",
        holds: |witness, said| witness.answered(&Event::stated(said)),
    },
    Claim {
        form: "{} cache in {location} stored {version} at {seconds} s{}",
        holds: |witness, said| {
            witness.cached(&Event {
                location: said["location"],
                number: number_in(said["version"]),
                time: format!("{} s", said["seconds"]),
            })
        },
    },
    Claim {
        form: "It returned {version}: {behind} version{}",
        holds: |witness, said| {
            let behind = said["behind"].parse().unwrap();
            number_in(said["version"]) == witness.number(witness.read.version())
                && witness.missed_count().contains(&behind)
        },
    },
    Claim {
        form: "The first later read of the key in {location} that returned {version} or newer began \
               at {time}, {}",
        holds: |witness, said| {
            let begun = witness.next_new_read(said["location"], said["version"]);
            begun.is_some_and(|at| instant(at) == said["time"])
        },
    },
    Claim {
        form: "No later read of the key in {location} returned {version} or newer {}",
        holds: |witness, said| {
            witness
                .next_new_read(said["location"], said["version"])
                .is_none()
        },
    },
];

/// The parts of a sentence; `None` if it has another form.
fn parse<'a>(form: &'static str, sentence: &'a str) -> Option<Parts<'a>> {
    // Literal text and names alternate.
    let pieces: Vec<&str> = form.split(['{', '}']).collect();
    let [start, middle @ .., last_name, end] = &pieces[..] else {
        return None;
    };

    let mut rest = sentence.strip_prefix(start)?.strip_suffix(end)?;
    let mut parts = Parts::new();
    let (pairs, _) = middle.as_chunks();
    for &[name, literal] in pairs {
        let (part, after) = rest.split_once(literal)?;
        parts.insert(name, part);
        rest = after;
    }
    parts.insert(last_name, rest);
    Some(parts)
}

fn claim_of(sentence: &str) -> Option<(&'static Claim, Parts<'_>)> {
    for claim in CLAIMS {
        if let Some(parts) = parse(claim.form, sentence) {
            return Some((claim, parts));
        }
    }
    None
}

/// The number in `3`, `Version 3`, `version 3 ("not found")` or `"not found"`.
fn number_in(version: &str) -> u32 {
    let number = version.split(' ').find_map(|word| word.parse().ok());
    number.unwrap_or(0)
}

/// The items of `a, b and c`.
fn items(list: &str) -> impl Iterator<Item = &str> {
    list.split(", ").flat_map(|part| part.split(" and "))
}

fn instant(time: Time) -> String {
    let millis = (time.signed_nanos() + 500_000).div_euclid(1_000_000);
    let sign = if millis < 0 { "−" } else { "" };
    format!(
        "{sign}{}.{:03} s",
        millis.abs() / 1_000,
        millis.abs() % 1_000
    )
}

/// Whether a duration with three digits is that many nanoseconds.
fn is_length(text: &str, nanos: u64) -> bool {
    let (number, unit) = text.split_once(' ').unwrap();
    let unit_nanos = match unit {
        "min" => 60e9,
        "s" => 1e9,
        "ms" => 1e6,
        "µs" => 1e3,
        "ns" => 1.0,
        other => panic!("`{other}` is no unit"),
    };
    let stated = number.parse::<f64>().unwrap() * unit_nanos;
    (stated - nanos as f64).abs() <= 0.0051 * nanos as f64 + 1.0
}

/// Where and when something happened to a version, as a sentence writes it.
#[derive(PartialEq)]
struct Event<'a> {
    location: &'a str,
    number: u32,
    time: String,
}

impl<'a> Event<'a> {
    fn stated(said: &Parts<'a>) -> Event<'a> {
        Event {
            location: said["location"],
            number: number_in(said["version"]),
            time: said["time"].to_owned(),
        }
    }
}

struct Promotion<'a> {
    at: Time,
    new_primary: &'a str,
    old_primary: &'a str,
}

/// A replica stores a version, by its number in the story.
#[derive(Clone, Copy)]
struct Stored {
    at: Time,
    number: u32,
    version: Version,
    loss: Option<Loss>,
}

/// What happened to the key of a read.
struct Witness<'a> {
    case: &'a Case,
    explained: &'a Explanation,
    read: &'a Record,
    /// The operations on the key.
    records: Vec<Record>,
    steps: Vec<Step>,
    /// The number of the version that the story says was missed.
    missed: u32,
}

/// Names and numbers.
impl Witness<'_> {
    fn number(&self, version: Version) -> u32 {
        self.explained.facts.numbers.of(version)
    }

    fn event(&self, location: LocationIx, version: Version, at: Time) -> Event<'_> {
        Event {
            location: self.name(location),
            number: self.number(version),
            time: instant(at),
        }
    }

    fn name(&self, location: LocationIx) -> &str {
        &self.case.locations[location].name
    }

    fn replicas(&self) -> &[LocationIx] {
        &self.case.namespaces[self.read.namespace].placement.at
    }
}

/// Writes and reads.
impl Witness<'_> {
    fn write(&self, number: u32) -> Option<&Record> {
        let mut writes = self.records.iter().filter(|record| record.writes());
        writes.find(|write| self.number(write.version()) == number)
    }

    fn committed(&self, number: u32) -> Option<Time> {
        self.write(number)?.committed()
    }

    fn wrote(&self, version: &str, time: &str) -> bool {
        let write = self.write(number_in(version));
        write.is_some_and(|write| instant(write.begun) == time)
            && self.missed > self.number(self.read.version())
            && self
                .committed(self.missed)
                .is_some_and(|at| at <= self.read.begun)
    }

    fn issued_at_old_primary(&self, location: &str) -> bool {
        for step in &self.steps {
            if let StepKind::Issued { at, version, .. } = step.what
                && self.number(version) == self.missed
            {
                return self.name(at) == location && self.was_replaced(location, step.at);
            }
        }
        false
    }

    fn overwrote(&self, newer: u32, older: u32, time: &str) -> bool {
        let commits = self.steps.iter().filter_map(|step| match step.what {
            StepKind::Committed { version } => Some((self.number(version), step.at)),
            _ => None,
        });
        let mut after_newer = commits.skip_while(|&(number, _)| number != newer);
        older < newer && after_newer.any(|(number, at)| number == older && instant(at) == time)
    }

    fn supersedes(&self, older: u32, newer: u32) -> bool {
        let (Some(first), Some(second)) = (self.write(older), self.write(newer)) else {
            return false;
        };
        first.version() > second.version()
            && self.committed(older).is_some_and(|at| at < second.begun)
    }

    /// A write that commits at the instant of the read may come before or after it.
    fn missed_count(&self) -> RangeInclusive<usize> {
        let mut commits = Vec::new();
        for write in &self.records {
            if let Some(committed) = write.committed()
                && self.number(write.version()) > self.number(self.read.version())
            {
                commits.push(committed);
            }
        }

        let before = commits.iter().filter(|&&at| at < self.read.begun).count();
        let until = commits.iter().filter(|&&at| at <= self.read.begun).count();
        before..=until
    }

    fn next_new_read(&self, location: &str, version: &str) -> Option<Time> {
        self.records
            .iter()
            .filter(|read| !read.writes() && read.failure().is_none())
            .filter(|read| self.name(read.location) == location && read.begun > self.read.begun)
            .filter(|read| self.number(read.version()) >= number_in(version))
            .map(|read| read.begun)
            .min()
    }

    fn replied(&self, stated: &Event) -> bool {
        self.steps.iter().any(|step| match step.what {
            StepKind::Replied { at, snapshot, .. } => {
                self.event(at, snapshot.version, step.at) == *stated
            }
            _ => false,
        })
    }

    fn answered(&self, stated: &Event) -> bool {
        self.steps.iter().any(|step| match step.what {
            StepKind::Sent {
                from,
                payload:
                    Payload::Member(Message::ReadReply {
                        version, read_at, ..
                    }),
                ..
            } => self.event(from, version, read_at) == *stated,
            _ => false,
        })
    }

    fn all_answered(&self, responses: &str) -> bool {
        items(responses).all(
            |response| match parse("{location} ({version} at {time})", response) {
                Some(said) => self.answered(&Event::stated(&said)),
                None => false,
            },
        )
    }

    fn cached(&self, stated: &Event) -> bool {
        self.steps.iter().any(|step| match step.what {
            StepKind::Filled { at, snapshot, .. } => {
                self.event(at, snapshot.version, step.at) == *stated
            }
            _ => false,
        })
    }

    /// When the replica at a location was read for the stale value.
    fn read_at(&self, location: &str) -> Option<Time> {
        let path = &self.explained.facts.value_path;
        for response in &path.responses {
            if self.name(response.at) == location {
                return Some(response.read_at);
            }
        }

        let reply = path.replied?;
        (self.name(reply.at) == location).then_some(reply.sent)
    }
}

/// Replicas.
impl Witness<'_> {
    fn stored(&self, location: &str) -> Vec<Stored> {
        let mut all = Vec::new();
        for step in &self.steps {
            let (replica, version, loss) = match step.what {
                StepKind::Applied { replica, held } => (replica, held, None),
                StepKind::RolledBack {
                    replica,
                    held,
                    loss,
                    ..
                } => (replica, held, Some(loss)),
                _ => continue,
            };

            if self.name(self.replicas()[replica.index()]) == location {
                let number = self.number(version);
                all.push(Stored {
                    at: step.at,
                    number,
                    version,
                    loss,
                });
            }
        }

        all
    }

    fn first_new(&self, location: &str) -> Option<Stored> {
        self.stored(location)
            .into_iter()
            .find(|one| one.number >= self.missed)
    }

    fn first_stored(&self, item: &str) -> bool {
        let (location, stated) = item.split_once(' ').unwrap();
        let expected = match self.first_new(location) {
            None => "never".to_owned(),
            Some(first) if first.number == self.missed => format!("at {}", instant(first.at)),
            Some(first) => format!("at {} (version {})", instant(first.at), first.number),
        };
        stated == expected
    }

    /// Also in the responses of the replica, in case the trace lacks a way on which versions
    /// arrive.
    fn never_had(&self, location: &str, version: &str) -> bool {
        let number = number_in(version);
        let has_answered = self.steps.iter().any(|step| match step.what {
            StepKind::Sent {
                from,
                payload: Payload::Member(Message::ReadReply { version, .. }),
                ..
            } => self.name(from) == location && self.number(version) == number,
            _ => false,
        });
        !has_answered && self.stored(location).iter().all(|one| one.number != number)
    }

    fn reached(&self, said: &Parts) -> bool {
        let location = said["location"];
        let number = number_in(said["version"]);
        let arrival = self
            .stored(location)
            .into_iter()
            .find(|one| one.number == number);
        let (Some(arrival), Some(read_at)) = (arrival, self.read_at(location)) else {
            return false;
        };
        arrival.at >= read_at && is_length(said["delay"], arrival.at.since(read_at).as_nanos())
    }

    fn applied_late(&self, said: &Parts) -> bool {
        let stated = Event::stated(said);
        let has_received = self.steps.iter().any(|step| match step.what {
            StepKind::Received { replica, version } => {
                self.event(self.replicas()[replica.index()], version, step.at) == stated
            }
            _ => false,
        });

        let stored = self.stored(said["location"]);
        let end = match stored.iter().find(|one| one.number == stated.number) {
            Some(applied) => format!("did not apply it until {}", instant(applied.at)),
            None => "never applied it".to_owned(),
        };
        has_received && said["end"] == end
    }

    fn regressed(&self, said: &Parts) -> bool {
        let from = number_in(said["from"]);
        let to = number_in(said["to"]);
        let stored = self.stored(said["location"]);
        let Some([before, after]) = stored.array_windows().find(|[before, after]| {
            before.number == from && after.number == to && instant(after.at) == said["time"]
        }) else {
            return false;
        };

        let has_reason = match said.get("reason").copied() {
            Some("of the promotion" | "a new leader was elected") => {
                after.loss == Some(Loss::Promotion)
            }
            Some("a fault destroyed its disk" | "a fault had destroyed a disk") => {
                after.loss == Some(Loss::Disk)
            }
            Some("it copied a primary that had restarted empty") => after.loss == Some(Loss::Wipe),
            Some("that version has the later timestamp") => after.version > before.version,
            Some("that older change arrived later") | None => after.loss.is_none(),
            Some(_) => false,
        };
        has_reason && to < self.missed && self.missed <= from
    }

    fn promotions(&self) -> impl Iterator<Item = Promotion<'_>> {
        self.steps.iter().filter_map(|step| match step.what {
            StepKind::Promoted {
                replica,
                instead_of,
            } => Some(Promotion {
                at: step.at,
                new_primary: self.name(self.replicas()[replica.index()]),
                old_primary: self.name(self.replicas()[instead_of.index()]),
            }),
            _ => None,
        })
    }

    fn promoted(&self, said: &Parts) -> bool {
        self.promotions().any(|promotion| {
            promotion.new_primary == said["new"]
                && promotion.old_primary == said["old"]
                && instant(promotion.at) == said["time"]
        })
    }

    fn was_replaced(&self, location: &str, time: Time) -> bool {
        let last = self
            .promotions()
            .filter(|promotion| promotion.at <= time)
            .filter(|promotion| {
                promotion.new_primary == location || promotion.old_primary == location
            })
            .last();
        last.is_some_and(|promotion| promotion.old_primary == location)
    }

    fn assert_json_holds(&self, entry: &Value) {
        for replica in entry["replicas"].as_array().unwrap() {
            let first = self.first_new(replica["replica"].as_str().unwrap());
            let since = first.map(|first| first.at.signed_nanos());
            let version = first.map(|first| u64::from(first.version.number()));
            assert_eq!(replica["since_ns"].as_i64(), since, "{replica}");
            assert_eq!(replica["version"].as_u64(), version, "{replica}");
        }
    }
}

/// One of these words must be in the story of a read with the cause.
fn words_of(cause: Cause) -> &'static [&'static str] {
    match cause {
        Cause::Promotion => &["was promoted", "was elected"],
        Cause::LostWrite => &["destroyed its disk", "destroyed a disk", "restarted empty"],
        Cause::WrongClock => &["a wrong clock"],
        Cause::Overwritten => &["older change"],
        Cause::PastRead => &["Reads ask for the state"],
        _ => &[""],
    }
}

/// How often each form of sentences, and each cause, was checked.
type Counts = BTreeMap<&'static str, usize>;

fn assert_story_holds(why: &Why, explained: &Explanation, counts: &mut Counts) {
    let case = why.trial_context.case;
    let read = &explained.facts.read;
    let traced = trace_trial(case, 0, read.namespace, read.key).expect("it has finished before");
    let mut records = traced.history.records;
    records.retain(|record| record.namespace == read.namespace && record.key == read.key);

    let sentences = why.story(explained).sentences;
    let story = sentences.join("\n");
    let missed = sentences
        .iter()
        .find_map(|it| parse("{} wrote version {version} of key {}", it))
        .unwrap();
    let witness = Witness {
        case,
        explained,
        read,
        records,
        steps: traced.trace.steps,
        missed: missed["version"].parse().unwrap(),
    };

    for sentence in &sentences {
        let Some((claim, parts)) = claim_of(sentence) else {
            assert!(
                !sentence.to_lowercase().contains("version"),
                "unchecked: {sentence}"
            );
            continue;
        };
        assert!(
            (claim.holds)(&witness, &parts),
            "not true: {sentence}\n\n{story}"
        );
        *counts.entry(claim.form).or_default() += 1;
    }

    let cause = explained.facts.cause;
    let has_cause = words_of(cause).iter().any(|words| story.contains(words));
    assert!(has_cause, "nothing about {cause:?} in:\n{story}");
    *counts.entry(cause.name()).or_default() += 1;

    let json: Value = serde_json::from_str(&why.to_json()).unwrap();
    witness.assert_json_holds(&json["reads"][0]);
    assert!(why.diagram(explained).contains("Stale because"));
}

/// Checks the most overdue read, a typical one, and one of each other cause.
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
        let reads = [Explanation::new(&trial_context, &history, pick)];
        let why = Why {
            scenario: "case",
            trial_context,
            reads: &reads,
            flows: &[],
            fixes: None,
        };
        assert_story_holds(&why, &reads[0], counts);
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
        "reached",
        "never had",
        "went back",
        "cache in",
        "responses from",
        "wrong_clock",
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
        "was promoted",
        "went back",
        "A later write",
        "promotion",
        "lost_write",
    ];
    assert_property(&scenarios, 150, &expected);
}
