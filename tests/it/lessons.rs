//! The three moments of each lesson, which the teacher tells beside the map, happen in its first
//! trial.

use serde_json::{Value, json};

use edgelag_explain::{Narrative, RecordedTrial, WhyQuery};
use edgelag_teach::playground::{Lesson, lessons};
use edgelag_test_support::lab::load;

use crate::edgelag::Folder;
use crate::playground::ask;

/// The times with which the moments of a lesson begin.
fn moments(lesson: &Lesson) -> Vec<&str> {
    let paragraphs = lesson.moments.as_ref().expect("it has a map").split("\n\n");
    paragraphs
        .filter_map(|moment| Some(moment.split_once(": ")?.0))
        .collect()
}

/// An operation in the history of a trial. Times are rounded to milliseconds.
struct Operation {
    client: String,
    kind: String,
    key: String,
    start_ms: f64,
    end_ms: f64,
    version: Option<u32>,
}

struct History(Vec<Operation>);

impl History {
    fn new(lesson: &Lesson) -> History {
        let folder = Folder::empty().file("lesson.toml", lesson.scenario);
        let table = folder
            .edgelag("history export lesson.toml")
            .run()
            .exits(0)
            .stdout();
        let in_ms = |nanos: &str| nanos.parse().map_or(f64::NAN, |it: f64| (it / 1e6).round());

        let mut operations = Vec::new();
        for line in table.lines().skip(1) {
            let cells: Vec<&str> = line.split(',').collect();
            let [client, kind, key, _value, start, end, _ok, version, ..] = cells[..] else {
                panic!("too few cells: {line}");
            };
            operations.push(Operation {
                client: client.to_owned(),
                kind: kind.to_owned(),
                key: key.to_owned(),
                start_ms: in_ms(start),
                end_ms: in_ms(end),
                version: version.parse().ok(),
            });
        }
        History(operations)
    }

    #[track_caller]
    fn find(&self, kind: &str, key: &str, start_ms: f64) -> &Operation {
        let mut operations = self.0.iter();
        let found =
            operations.find(|it| it.kind == kind && it.key == key && it.start_ms == start_ms);
        found.unwrap_or_else(|| panic!("no {kind} of {key} at {start_ms} ms"))
    }
}

/// A fan sees a seat as sold and then as free, before the sale is confirmed.
#[test]
fn lesson_4_has_its_reload() {
    assert_eq!(moments(lesson(4)), ["8.619 s", "8.636 s", "8.646 s"]);
    let history = History::new(lesson(4));
    let sale = history.find("write", "seats/1", 8_589.0);
    let first = history.find("read", "seats/1", 8_619.0);
    let second = history.find("read", "seats/1", 8_636.0);

    let sold = sale.version.unwrap();
    assert_eq!(sale.end_ms, 8_646.0);
    assert_eq!(first.client, second.client);
    assert_eq!(first.version, Some(sold));
    assert_eq!(second.version, Some(sold - 1));
}

/// Two fans read the same version, and the write of the second is not the next one.
#[test]
fn lesson_9_has_its_lost_like() {
    assert_eq!(moments(lesson(9)), ["1.652 s", "1.795 s", "2.095 s"]);
    let history = History::new(lesson(9));
    let first = history.find("read", "likes/0", 1_652.0);
    let second = history.find("read", "likes/0", 1_795.0);
    let like = history.find("write", "likes/0", 2_095.0);

    let read = first.version.unwrap();
    assert_eq!(second.version, Some(read));
    assert_eq!(like.client, second.client);
    assert_eq!(like.version, Some(read + 2));
}

/// The lessons that show a stale read.
const EXPLAINED: [usize; 7] = [1, 2, 5, 7, 8, 11, 13];

#[test]
#[ignore = "slow"]
fn the_moments_are_those_of_why() {
    for lesson in EXPLAINED.map(lesson) {
        let scenario = load(lesson.scenario);
        let query = WhyQuery {
            at: lesson.explained_ns.map(|nanos| format!("{nanos}ns")),
            ..WhyQuery::default()
        };
        let trial = RecordedTrial::find(&scenario, &query).unwrap();
        let steps = Narrative::new(trial.case, &trial.examples()[0]).steps;

        // The end of the partition in lesson 11 is a setting.
        for moment in moments(lesson).into_iter().filter(|time| *time != "150 s") {
            let is_told = steps
                .iter()
                .any(|step| format!("{:.3} s", step.at.as_secs_f64()) == moment);
            assert!(is_told, "{}: {moment} isn't in {steps:#?}", lesson.name);
        }
    }
}

/// The chart of the read that the map features; `None` if it is not stale, or there is no map.
fn diagram(lesson: &Lesson) -> Option<String> {
    lesson.moments.as_ref()?;

    let request = json!({ "request": "record", "name": lesson.name, "text": lesson.scenario });
    let recording = ask(&request);
    let position = |number: &Value| usize::try_from(number.as_u64()?).ok();
    let read = &recording["operations"][position(&recording["featured"])?];

    let explanation = ask(&json!({
        "request": "explain",
        "name": lesson.name,
        "text": lesson.scenario,
        "case": recording["case"],
        "trial": recording["trial"],
        "namespace": recording["namespace"],
        "key": recording["key"],
        "location": recording["locations"][position(&read["location"])?]["name"],
        "begun_ns": read["begun_ns"],
    }));
    Some(explanation["svg"].as_str()?.to_owned())
}

#[test]
#[ignore = "slow"]
fn the_map_explains_the_stale_read_of_each_lesson() {
    for (number, lesson) in (1..).zip(lessons()) {
        let has_stale_read = EXPLAINED.contains(&number);
        assert_eq!(diagram(lesson).is_some(), has_stale_read, "{}", lesson.name);
    }

    let tiers = diagram(lesson(7)).unwrap();
    assert!(tiers.contains("Marseille at 815.735 s"));
}

/// The lesson with this number, from 1.
fn lesson(number: usize) -> &'static Lesson {
    &lessons()[number - 1]
}
