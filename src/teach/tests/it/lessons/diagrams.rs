//! Checks that each lesson's diagram shows its anomaly, and can be compared across settings.

use itertools::Itertools;
use serde_json::Value;

use edgelag_teach::playground::{Lesson, lessons};

use super::lesson;
use super::tasks::{attempt, labels};

fn diagram(lesson: &Lesson, choices: &[&str]) -> Value {
    attempt(lesson, choices)["diagram"].take()
}

fn items<'a>(parent: &'a Value, name: &str) -> &'a [Value] {
    parent[name].as_array().unwrap()
}

fn last_lane(diagram: &Value) -> &Value {
    items(diagram, "lanes").last().unwrap()
}

/// Returns when each operation started and, for a write, its version.
fn workload(diagram: &Value) -> Vec<(&Value, Option<&Value>)> {
    let marks = items(diagram, "lanes")
        .iter()
        .flat_map(|lane| items(lane, "marks"));
    marks
        .map(|mark| {
            (
                &mark["from"],
                (mark["look"] == "write").then(|| &mark["label"]),
            )
        })
        .collect()
}

/// Moves each control to each of its choices. The users must do the same things at the same times,
/// and their writes must keep their version numbers.
#[test]
#[ignore = "slow"]
fn settings_change_only_the_outcomes() {
    for lesson in lessons() {
        let start = labels(lesson, |control| &control.start);
        let before = diagram(lesson, &start);

        for (index, control) in lesson.controls.iter().enumerate() {
            let ends = [control.choices.first(), control.choices.last()];
            for choice in ends.into_iter().flatten() {
                let mut choices = start.clone();
                choices[index] = &choice.label;
                let after = diagram(lesson, &choices);

                let context = format!("{}: {choices:?}", lesson.name);
                assert_eq!(after["ticks"], before["ticks"], "{context}");
                assert_eq!(after["callout"]["at"], before["callout"]["at"], "{context}");
                for (old, new) in workload(&before).into_iter().zip_eq(workload(&after)) {
                    assert_eq!(new.0, old.0, "{context}");
                    // A write that fails has no version.
                    if let Some((old, new)) = old.1.zip(new.1) {
                        assert_eq!(new, old, "{context}");
                    }
                }
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn solution_removes_the_marked_anomaly() {
    for lesson in lessons() {
        let before = diagram(lesson, &labels(lesson, |control| &control.start));
        let after = diagram(lesson, &labels(lesson, |control| &control.solution));

        assert_eq!(before["callout"]["look"], "anomaly", "{}", lesson.name);
        assert_eq!(after["callout"]["look"], "ok", "{}", lesson.name);
    }
}

/// The marks come from the oracle and the bands from the trace. A read from a cache must be stale
/// exactly where the cache's band is out of date, and return the band's version.
#[test]
#[ignore = "slow"]
fn stale_reads_lie_under_the_stale_band() {
    for ttl in ["60 s", "10 s", "3 s"] {
        let diagram = diagram(lesson(1), &[ttl]);
        let [.., cache, readers] = items(&diagram, "lanes") else {
            panic!("too few lanes");
        };

        let mut hits = 0;
        for read in items(readers, "marks") {
            let at = read["at"].as_f64();
            let mut spans = items(cache, "spans").iter();
            if let Some(span) = spans.find(|s| s["from"].as_f64() <= at && at < s["to"].as_f64()) {
                hits += 1;
                assert_eq!(read["label"], span["label"], "{ttl}");
                assert_eq!(
                    read["look"] == "anomaly",
                    span["look"] == "outdated",
                    "{ttl}"
                );
            }
        }
        assert!(hits > 15, "{ttl}: {hits}");
    }
}

/// The callout says that the seat stays sold, so it isn't enough that the two reads now overlap.
#[test]
#[ignore = "slow"]
fn lesson_7_reload_returns_the_sale_once_fixed() {
    for choice in &lesson(7).controls[0].choices {
        let diagram = diagram(lesson(7), &[&choice.label]);
        let callout = &diagram["callout"];
        let mut reads = items(last_lane(&diagram), "marks").iter();
        let reload = reads.find(|read| read["at"] == callout["at"]).unwrap();

        let expected = if callout["look"] == "ok" {
            "v48"
        } else {
            "v47"
        };
        assert_eq!(reload["label"], expected, "{}", choice.label);
    }
}

/// Each city signs once a second. After 8 s, it has counted its own 8 signatures and, if totals are
/// merged, the 3 that the other city took more than 5 s and a one-way trip ago.
#[test]
#[ignore = "slow"]
fn lesson_9_counts_match_hand_calculation() {
    for (rule, count) in [
        ("the last write wins", "8"),
        ("count per city, then add", "11"),
    ] {
        let diagram = diagram(lesson(9), &["5 s", rule]);
        for counter in &items(&diagram, "lanes")[..2] {
            assert_eq!(
                items(counter, "spans").last().unwrap()["label"],
                count,
                "{rule}"
            );
        }
    }
}

/// The lesson says that a faster failover loses the same orders, so the picture must not improve.
#[test]
#[ignore = "slow"]
fn lesson_12_faster_failover_keeps_the_anomaly() {
    let diagram = diagram(lesson(12), &["2 s", "200 ms", "at once"]);
    assert_eq!(diagram["callout"]["look"], "anomaly");
}

/// Under any rule, the counter can't be ahead of the six likes that were sent by then.
#[test]
#[ignore = "slow"]
fn lesson_8_counts_only_the_likes_since_the_start() {
    for choice in &lesson(8).controls[0].choices {
        let diagram = diagram(lesson(8), &[&choice.label]);
        let last = items(&items(&diagram, "lanes")[0], "spans").last().unwrap();
        let count: u32 = last["label"].as_str().unwrap().parse().unwrap();
        assert!((4..=6).contains(&count), "{}: {count}", choice.label);
    }
}
