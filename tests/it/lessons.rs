//! Checks that the three timestamped events narrated on a playground lesson's map really occur in
//! the lesson's first trial.

use serde_json::{Value, json};

use edgelag_explain::{Narrative, RecordedTrial, WhyQuery};
use edgelag_teach::playground::{Lesson, lessons};
use edgelag_test_support::lab::load;

use crate::edgelag::TestDir;
use crate::playground::native_response;

/// Returns the timestamp that starts each narrated moment, such as `8.619 s`.
fn moment_times(lesson: &Lesson) -> Vec<&str> {
    let paragraphs = lesson.moments.as_ref().expect("it has a map").split("\n\n");
    paragraphs
        .filter_map(|moment| Some(moment.split_once(": ")?.0))
        .collect()
}

/// One row of an exported trial history, with times rounded to the nearest millisecond.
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
        let dir = TestDir::empty().file("lesson.toml", lesson.scenario);
        let table = dir
            .edgelag("history export lesson.toml")
            .run()
            .exits(0)
            .stdout();
        let parse_ms = |nanos: &str| nanos.parse().map_or(f64::NAN, |ns: f64| (ns / 1e6).round());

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
                start_ms: parse_ms(start),
                end_ms: parse_ms(end),
                version: version.parse().ok(),
            });
        }
        History(operations)
    }

    #[track_caller]
    fn find(&self, kind: &str, key: &str, start_ms: f64) -> &Operation {
        let mut operations = self.0.iter();
        let operation =
            operations.find(|op| op.kind == kind && op.key == key && op.start_ms == start_ms);
        operation.unwrap_or_else(|| panic!("no {kind} of {key} at {start_ms} ms"))
    }
}

/// While a ticket sale is still in flight, a user sees the seat as sold, reloads, and sees it as
/// available.
#[test]
fn lesson_7_shows_non_monotonic_read() {
    assert_eq!(moment_times(lesson(7)), ["8.619 s", "8.636 s", "8.646 s"]);
    let history = History::new(lesson(7));
    let sale = history.find("write", "seats/1", 8_589.0);
    let first = history.find("read", "seats/1", 8_619.0);
    let second = history.find("read", "seats/1", 8_636.0);

    let sold_version = sale.version.unwrap();
    assert_eq!(sale.end_ms, 8_646.0);
    assert_eq!(first.client, second.client);
    assert_eq!(first.version, Some(sold_version));
    assert_eq!(second.version, Some(sold_version - 1));
}

/// Checks lesson 8's lost update: two users read the same like count, and the second user then
/// overwrites a write that committed in the meantime.
#[test]
fn lesson_8_shows_lost_update() {
    assert_eq!(moment_times(lesson(8)), ["1.652 s", "1.795 s", "2.095 s"]);
    let history = History::new(lesson(8));
    let first = history.find("read", "likes/0", 1_652.0);
    let second = history.find("read", "likes/0", 1_795.0);
    let like = history.find("write", "likes/0", 2_095.0);

    let read_version = first.version.unwrap();
    assert_eq!(second.version, Some(read_version));
    assert_eq!(like.client, second.client);
    assert_eq!(like.version, Some(read_version + 2));
}

const STALE_READ_LESSONS: [usize; 7] = [1, 2, 3, 5, 6, 10, 12];

#[test]
#[ignore = "slow"]
fn moments_match_why_narrative() {
    for lesson in STALE_READ_LESSONS.map(lesson) {
        let scenario = load(lesson.scenario);
        let query = WhyQuery {
            at: lesson.explained_ns.map(|nanos| format!("{nanos}ns")),
            ..WhyQuery::default()
        };
        let trial = RecordedTrial::find(&scenario, &query).unwrap();
        let steps = Narrative::new(trial.case, &trial.examples()[0]).steps;

        // Skip lesson 10's `150 s` timestamp. It's the partition's scheduled end, so it comes from
        // the scenario, not the trial.
        for moment in moment_times(lesson)
            .into_iter()
            .filter(|time| *time != "150 s")
        {
            let is_narrated = steps
                .iter()
                .any(|step| format!("{:.3} s", step.at.as_secs_f64()) == moment);
            assert!(is_narrated, "{}: {moment} isn't in {steps:#?}", lesson.name);
        }
    }
}

/// Renders the SVG diagram for the read that the lesson's map highlights. Returns `None` if the
/// read isn't stale or the lesson has no map.
fn diagram(lesson: &Lesson) -> Option<String> {
    lesson.moments.as_ref()?;

    let request = json!({ "request": "record", "name": lesson.name, "text": lesson.scenario });
    let recording = native_response(&request);
    let as_index = |number: &Value| usize::try_from(number.as_u64()?).ok();
    let read = &recording["operations"][as_index(&recording["featured"])?];

    let explanation = native_response(&json!({
        "request": "explain",
        "name": lesson.name,
        "text": lesson.scenario,
        "case": recording["case"],
        "trial": recording["trial"],
        "namespace": recording["namespace"],
        "key": recording["key"],
        "location": recording["locations"][as_index(&read["location"])?]["name"],
        "begun_ns": read["begun_ns"],
    }));
    Some(explanation["svg"].as_str()?.to_owned())
}

#[test]
#[ignore = "slow"]
fn map_explains_featured_stale_reads() {
    for (number, lesson) in (1..).zip(lessons()) {
        let has_stale_read = STALE_READ_LESSONS.contains(&number);
        assert_eq!(diagram(lesson).is_some(), has_stale_read, "{}", lesson.name);
    }

    let tiers = diagram(lesson(3)).unwrap();
    assert!(tiers.contains("Marseille at 815.735 s"));
}

/// Looks up a lesson by its 1-based number.
fn lesson(number: usize) -> &'static Lesson {
    &lessons()[number - 1]
}
