//! Every statement of `why` about a version is true in the trace. The sentences are parsed as a
//! reader would, and compared with the steps of a trace of the whole trial.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use edgelag_core::base::{LocationIx, Time, Version};
use edgelag_core::case::Case;
use edgelag_core::model::replication::Message;
use edgelag_core::truth::{Cause, Loss};
use edgelag_experiment::why::{self, Explanation, ReadSelector, Selection, TrialContext};
use edgelag_report::why::Why;
use edgelag_world::inspect::trace_trial;
use edgelag_world::{Outcome, Payload, Record, Step, StepKind, record_trial};
use serde_json::Value;

use crate::generator::part::fields;
use crate::generator::{Feature, READS_AND_WRITES, Sample, Scenarios, policy};

/// A form of sentences, with `{}` for what varies, and the test of what varies.
type Claim = (&'static str, fn(&Witness, &[&str]) -> bool);

/// The first form that fits a sentence counts.
const CLAIMS: &[Claim] = &[
    (
        "Version {} had arrived from the source, but an older change, version {}, replaced it \
         at {}.",
        |w, f| w.overwrote(w.version(f[0]), w.version(f[1]), f[2]),
    ),
    (
        "The replica in {} received version {} at {}, but {}.",
        |w, f| w.applied_late(f),
    ),
    ("{} wrote version {} of key {} at {}.", |w, f| {
        w.wrote(f[1], f[3])
    }),
    ("It committed at {}, when {}", |w, f| {
        w.committed(w.missed).map(instant).as_deref() == Some(f[0])
    }),
    (
        "Version {} had committed before this write began, but {} So replicas discard version {}.",
        |w, f| w.outranks(w.version(f[0]), w.version(f[2])),
    ),
    ("Replicas stored version {} or newer: {}.", |w, f| {
        w.version(f[0]) == w.missed && items(f[1]).all(|item| w.first_stored(item))
    }),
    (
        "The backup in {} was promoted at {}, in place of the primary in {}.",
        |w, f| {
            w.promotions()
                .any(|(at, new, old)| [new, &instant(at), old] == f)
        },
    ),
    (
        "The write was sent to the old primary in {}, which still accepted it.",
        |w, f| {
            w.issued()
                .is_some_and(|(at, place)| place == f[0] && w.was_replaced(place, at))
        },
    ),
    ("The read was sent to the old primary in {}.", |w, f| {
        w.read_at(f[0]).is_some_and(|at| w.was_replaced(f[0], at))
    }),
    (
        "The replica in {} had version {}, but went back to {} at {}, because {}.",
        |w, f| w.went_back(f),
    ),
    (
        "The replica in {} had version {}, but went back to {} at {}.",
        |w, f| w.went_back(f),
    ),
    (
        "The replica in {} never had version {}. A later write, version {}, reached {} {} later.",
        |w, f| w.never_had(f[0], f[1]) && w.version(f[2]) > w.missed && w.reached(f[2], f[3], f[4]),
    ),
    ("The replica in {} never had version {}.", |w, f| {
        w.never_had(f[0], f[1])
    }),
    ("A later write, version {}, reached {} {} later.", |w, f| {
        w.version(f[0]) > w.missed && w.reached(f[0], f[1], f[2])
    }),
    ("Version {} reached {} {} later.", |w, f| {
        w.reached(f[0], f[1], f[2])
    }),
    ("The replica in {} returned {} at {}, {}", |w, f| {
        w.replied(f[0], f[1], f[2])
    }),
    (
        "The coordinator in {} returned {} at {}, after the answers from {}.",
        |w, f| {
            let has_answered =
                |item| parse("{} ({} at {})", item).is_some_and(|f| w.answered(f[0], f[1], f[2]));
            w.replied(f[0], f[1], f[2]) && items(f[3]).all(has_answered)
        },
    ),
    ("{} was read from the replica in {} at {}, {}", |w, f| {
        w.answered(f[1], f[0], f[2])
    }),
    ("{} cache in {} stored {} at {} s{}", |w, f| {
        w.cached(f[1], f[2], &format!("{} s", f[3]))
    }),
    ("It returned {}: {} version{}", |w, f| {
        w.version(f[0]) == w.number(w.read.version)
            && w.missed_count().contains(&f[1].parse().unwrap())
    }),
    (
        "The first later read of the key in {} that returned {} or newer began at {}, {}",
        |w, f| w.next_new_read(f[0], f[1]).map(instant).as_deref() == Some(f[2]),
    ),
    (
        "No later read of the key in {} returned {} or newer {}",
        |w, f| w.next_new_read(f[0], f[1]).is_none(),
    ),
];

/// The parts of a sentence that stand for the `{}` of a form; `None` if it has another form.
fn parse<'a>(form: &str, sentence: &'a str) -> Option<Vec<&'a str>> {
    let literals: Vec<&str> = form.split("{}").collect();
    let [first, middle @ .., last] = &literals[..] else {
        return None;
    };

    let mut rest = sentence.strip_prefix(first)?.strip_suffix(last)?;
    let mut parts = Vec::new();
    for literal in middle {
        let (part, after) = rest.split_once(literal)?;
        parts.push(part);
        rest = after;
    }
    parts.push(rest);
    Some(parts)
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
    let units = [
        ("min", 60e9),
        ("s", 1e9),
        ("ms", 1e6),
        ("µs", 1e3),
        ("ns", 1.0),
    ];
    let (_, size) = units.into_iter().find(|&(name, _)| name == unit).unwrap();
    (number.parse::<f64>().unwrap() * size - nanos as f64).abs() <= 0.0051 * nanos as f64 + 1.0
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

    /// The number in `3`, `Version 3`, `version 3 ("not found")` or `"not found"`.
    #[expect(clippy::unused_self, reason = "the claims have only the witness")]
    fn version(&self, text: &str) -> u32 {
        let mut numbers = text.split(' ').filter_map(|word| word.parse().ok());
        numbers.next().unwrap_or(0)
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
        writes.find(|write| self.number(write.version) == number)
    }

    fn committed(&self, number: u32) -> Option<Time> {
        match self.write(number)?.outcome {
            Outcome::Write { committed } if committed != Time::NEVER => Some(committed),
            _ => None,
        }
    }

    fn wrote(&self, version: &str, time: &str) -> bool {
        let write = self.write(self.version(version));
        write.is_some_and(|write| instant(write.begun) == time)
            && self.missed > self.number(self.read.version)
            && self
                .committed(self.missed)
                .is_some_and(|at| at <= self.read.begun)
    }

    fn issued(&self) -> Option<(Time, &str)> {
        self.steps.iter().find_map(|step| match step.what {
            StepKind::Issued { at, version, .. } if self.number(version) == self.missed => {
                Some((step.at, self.name(at)))
            }
            _ => None,
        })
    }

    fn overwrote(&self, newer: u32, older: u32, time: &str) -> bool {
        let commits = self.steps.iter().filter_map(|step| match step.what {
            StepKind::Committed { version } => Some((self.number(version), step.at)),
            _ => None,
        });
        let mut after_newer = commits.skip_while(|&(number, _)| number != newer);
        older < newer && after_newer.any(|(number, at)| number == older && instant(at) == time)
    }

    fn outranks(&self, older: u32, newer: u32) -> bool {
        let (Some(first), Some(second)) = (self.write(older), self.write(newer)) else {
            return false;
        };
        first.version > second.version && self.committed(older).is_some_and(|at| at < second.begun)
    }

    /// A write that commits at the instant of the read may come before or after it.
    fn missed_count(&self) -> RangeInclusive<usize> {
        let mut commits = Vec::new();
        for write in &self.records {
            if let Outcome::Write { committed } = write.outcome
                && self.number(write.version) > self.number(self.read.version)
            {
                commits.push(committed);
            }
        }

        let before = commits.iter().filter(|&&at| at < self.read.begun).count();
        before..=commits.iter().filter(|&&at| at <= self.read.begun).count()
    }

    fn next_new_read(&self, place: &str, version: &str) -> Option<Time> {
        let reads = self
            .records
            .iter()
            .filter(|read| !read.writes() && read.failure.is_none());
        reads
            .filter(|read| self.name(read.location) == place && read.begun > self.read.begun)
            .filter(|read| self.number(read.version) >= self.version(version))
            .map(|read| read.begun)
            .min()
    }

    fn replied(&self, place: &str, version: &str, time: &str) -> bool {
        self.steps.iter().any(|step| match step.what {
            StepKind::Replied { at, snapshot, .. } => {
                self.is_event((at, snapshot.version, step.at), [place, version, time])
            }
            _ => false,
        })
    }

    fn answered(&self, place: &str, stated: &str, time: &str) -> bool {
        self.steps.iter().any(|step| match step.what {
            StepKind::Sent {
                from,
                payload:
                    Payload::Member(Message::ReadReply {
                        version, read_at, ..
                    }),
                ..
            } => self.is_event((from, version, read_at), [place, stated, time]),
            _ => false,
        })
    }

    fn cached(&self, place: &str, stated: &str, time: &str) -> bool {
        self.steps.iter().any(|step| match step.what {
            StepKind::Filled { at, snapshot, .. } => {
                self.is_event((at, snapshot.version, step.at), [place, stated, time])
            }
            _ => false,
        })
    }

    fn is_event(&self, event: (LocationIx, Version, Time), stated: [&str; 3]) -> bool {
        let (location, version, at) = event;
        self.name(location) == stated[0]
            && self.number(version) == self.version(stated[1])
            && instant(at) == stated[2]
    }

    /// When the replica at a place was read for the stale value.
    fn read_at(&self, place: &str) -> Option<Time> {
        let path = &self.explained.facts.value_path;
        let mut answers = path
            .answers
            .iter()
            .map(|answer| (answer.at, answer.read_at));
        let answer = answers.find(|&(at, _)| self.name(at) == place);
        let (at, time) = answer.or(path.replied.map(|reply| (reply.at, reply.sent)))?;
        (self.name(at) == place).then_some(time)
    }
}

/// Replicas.
impl Witness<'_> {
    fn stored(&self, place: &str) -> Vec<Stored> {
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

            if self.name(self.replicas()[replica.index()]) == place {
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

    fn first_new(&self, place: &str) -> Option<Stored> {
        self.stored(place)
            .into_iter()
            .find(|one| one.number >= self.missed)
    }

    fn first_stored(&self, item: &str) -> bool {
        let (place, stated) = item.split_once(' ').unwrap();
        stated
            == match self.first_new(place) {
                None => "never".to_owned(),
                Some(first) if first.number == self.missed => format!("at {}", instant(first.at)),
                Some(first) => format!("at {} (version {})", instant(first.at), first.number),
            }
    }

    /// Also in the answers of the replica, in case the trace lacks a way on which versions arrive.
    fn never_had(&self, place: &str, version: &str) -> bool {
        let number = self.version(version);
        let has_answered = self.steps.iter().any(|step| match step.what {
            StepKind::Sent {
                from,
                payload: Payload::Member(Message::ReadReply { version, .. }),
                ..
            } => self.name(from) == place && self.number(version) == number,
            _ => false,
        });
        !has_answered && self.stored(place).iter().all(|one| one.number != number)
    }

    fn reached(&self, version: &str, place: &str, delay: &str) -> bool {
        let number = self.version(version);
        let arrival = self
            .stored(place)
            .into_iter()
            .find(|one| one.number == number);
        let (Some(arrival), Some(read_at)) = (arrival, self.read_at(place)) else {
            return false;
        };
        arrival.at >= read_at && is_length(delay, arrival.at.since(read_at).as_nanos())
    }

    fn applied_late(&self, stated: &[&str]) -> bool {
        let number = self.version(stated[1]);
        let has_received = self.steps.iter().any(|step| match step.what {
            StepKind::Received { replica, version } => {
                let event = (self.replicas()[replica.index()], version, step.at);
                self.is_event(event, [stated[0], stated[1], stated[2]])
            }
            _ => false,
        });

        let stored = self.stored(stated[0]);
        let end = match stored.iter().find(|one| one.number == number) {
            Some(applied) => format!("applied it only at {}", instant(applied.at)),
            None => "never applied it".to_owned(),
        };
        has_received && stated[3] == end
    }

    fn went_back(&self, stated: &[&str]) -> bool {
        let from = self.version(stated[1]);
        let to = self.version(stated[2]);
        let stored = self.stored(stated[0]);
        let Some([before, after]) = stored.array_windows().find(|[before, after]| {
            (before.number, after.number) == (from, to) && instant(after.at) == stated[3]
        }) else {
            return false;
        };

        let has_reason = match stated.get(4).copied() {
            Some("of the promotion" | "a new leader was elected") => {
                after.loss == Some(Loss::Promotion)
            }
            Some("a fault destroyed its disk" | "a fault had destroyed a disk") => {
                after.loss == Some(Loss::Disk)
            }
            Some("it copied a primary that had returned empty") => after.loss == Some(Loss::Wipe),
            Some("that has the later time stamp") => after.version > before.version,
            Some("that older change arrived later") | None => after.loss.is_none(),
            Some(_) => false,
        };
        has_reason && to < self.missed && self.missed <= from
    }

    /// The time, the new primary and the old one.
    fn promotions(&self) -> impl Iterator<Item = (Time, &str, &str)> {
        self.steps.iter().filter_map(|step| match step.what {
            StepKind::Promoted {
                replica,
                instead_of,
            } => Some((
                step.at,
                self.name(self.replicas()[replica.index()]),
                self.name(self.replicas()[instead_of.index()]),
            )),
            _ => None,
        })
    }

    fn was_replaced(&self, place: &str, time: Time) -> bool {
        let earlier = self.promotions().filter(|&(at, ..)| at <= time);
        let last = earlier
            .filter(|&(_, new, old)| new == place || old == place)
            .last();
        last.is_some_and(|(.., old)| old == place)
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
        Cause::LostWrite => &["destroyed its disk", "destroyed a disk", "returned empty"],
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
    records.retain(|record| (record.namespace, record.key) == (read.namespace, read.key));

    let sentences = why.story(explained).sentences;
    let story = sentences.join("\n");
    let missed = parse("{} wrote version {} of key {}", &sentences[0]).unwrap()[1];
    let witness = Witness {
        case,
        explained,
        read,
        records,
        steps: traced.trace.steps,
        missed: missed.parse().unwrap(),
    };

    for sentence in &sentences {
        let mut forms = CLAIMS.iter();
        let found = forms.find_map(|&(form, holds)| Some((form, holds, parse(form, sentence)?)));
        let Some((form, holds, parts)) = found else {
            assert!(
                !sentence.to_lowercase().contains("version"),
                "unchecked: {sentence}"
            );
            continue;
        };
        assert!(holds(&witness, &parts), "not true: {sentence}\n\n{story}");
        *counts.entry(form).or_default() += 1;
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
    let Selection::Stale(picks) = why::pick(&history, &ReadSelector::default()) else {
        return;
    };

    let trial_context = TrialContext {
        case,
        single_case: &sample.scenario().single_case(0, 0),
        trial: 0,
        files: &|_| Err("there are no files here".to_owned()),
    };

    for pick in picks {
        let reads = [Explanation::of(&trial_context, &history, pick)];
        let why = Why {
            scenario: "case",
            trial_context,
            reads: &reads,
            flows: &[],
            remedies: None,
        };
        assert_story_holds(&why, &reads[0], counts);
    }
}

#[track_caller]
fn assert_law(scenarios: &Scenarios, cases: usize, expected: &[&str]) {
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
#[ignore = "slow: 15 s"]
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
        "answers from",
        "wrong_clock",
    ];
    assert_law(&scenarios, 150, &expected);
}

#[test]
#[ignore = "slow: 15 s"]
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
    assert_law(&scenarios, 150, &expected);
}
