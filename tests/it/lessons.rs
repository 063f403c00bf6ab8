//! The three moments of each lesson, which the teacher tells beside the map, happen in its first
//! trial.

use serde_json::{Value, json};

use edgelag_teach::playground::{Lesson, lessons};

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

/// What `edgelag why` says about the read of each lesson that has a stale one. Each `@` stands for
/// the time of the lesson's next moment.
const EXPLAINED: [(usize, &[&str]); 10] = [
    (
        1,
        &[
            "committed at @",
            "acknowledgment from copy-1",
            "from the replica in copy-2 at @",
            "and copy-2 at @",
        ],
    ),
    (
        2,
        &[
            "committed at @",
            "from copy-2",
            "version 7 at @, after responses from copy-3",
            "copy-3 at @",
        ],
    ),
    (
        3,
        &[
            "EZE stored version 74 at @",
            "wrote version 75",
            "committed at @",
            "began at @",
            "15 versions behind",
            "by 27.3 s",
        ],
    ),
    (
        5,
        &[
            "OSL stored version 17 at @",
            "committed at @",
            "OSL began at @",
            "by 21.6 s",
        ],
    ),
    (
        6,
        &[
            "BOM stored version 0 at @",
            "committed at @",
            "BOM began at @",
            "overdue by 57.2 s",
        ],
    ),
    (
        7,
        &[
            "committed at @",
            "2.15 s before the write",
            "in MAD stored",
            "MRS stored version 7 at @",
            "MRS began at @",
            "by 114 s",
        ],
    ),
    (
        8,
        &[
            "SIN stored version 2 at @",
            "A client wrote version 3 of key 6 in TXL",
            "committed at @",
            "SIN began at @",
            "overdue by 10 s",
        ],
    ),
    (
        10,
        &[
            "YYC stored version 4 at @",
            "committed at @",
            "purge to YYC was dropped",
            "YYC began at @",
            "by 15.2 min",
        ],
    ),
    (
        11,
        &[
            "committed at @",
            "dropped the write's messages from FRA to SIN",
            "SIN began at @",
        ],
    ),
    (
        13,
        &[
            "committed at @",
            "IAD was down from 20.000 s",
            "ATL was promoted at @",
            "JFK began at @",
        ],
    ),
];

#[test]
#[ignore = "slow"]
fn the_moments_are_those_of_why() {
    for (number, facts) in EXPLAINED {
        let lesson = lesson(number);
        let folder = Folder::empty().file("lesson.toml", lesson.scenario);
        let selection = match lesson.explained_ns {
            Some(nanos) => format!("--at {nanos}ns"),
            None => String::new(),
        };
        let command = format!("why lesson.toml {selection}");
        let output = folder.edgelag(command.trim_end()).run().exits(0).stdout();
        let text = output.split_whitespace().collect::<Vec<_>>().join(" ");

        // The end of the partition in lesson 11 is a setting.
        let mut times = moments(lesson).into_iter().filter(|time| *time != "150 s");
        for &fact in facts {
            let fact = match fact.split_once('@') {
                Some((before, after)) => format!("{before}{}{after}", times.next().unwrap()),
                None => fact.to_owned(),
            };
            assert!(text.contains(&fact), "lesson {number}: `{fact}` in: {text}");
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
        let has_stale_read = EXPLAINED.iter().any(|(other, _)| *other == number);
        assert_eq!(diagram(lesson).is_some(), has_stale_read, "{}", lesson.name);
    }

    let tiers = diagram(lesson(7)).unwrap();
    assert!(tiers.contains("Marseille at 815.735 s"));
}

/// The lesson with this number, from 1.
fn lesson(number: usize) -> &'static Lesson {
    &lessons()[number - 1]
}
