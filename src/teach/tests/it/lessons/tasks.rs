//! Checks that students can solve each lesson's task with the controls provided.

use serde_json::{Value, json};

use edgelag_scenario::{Setting, load};
use edgelag_teach::playground::{Control, Lesson, lessons};

use super::{lesson, run, send_request};

/// Submits one choice per control and returns the engine's response.
pub(super) fn attempt(lesson: &Lesson, choices: &[&str]) -> Value {
    let response =
        send_request(&json!({ "request": "try", "lesson": lesson.name, "choices": choices }));
    assert!(response["failure"].is_null(), "{}: {response}", lesson.name);
    response
}

pub(super) fn labels(lesson: &Lesson, label: fn(&Control) -> &str) -> Vec<&str> {
    lesson.controls.iter().map(label).collect()
}

#[test]
#[ignore = "slow"]
fn tasks_start_unsolved_and_are_solvable() {
    for lesson in lessons() {
        let start = attempt(lesson, &labels(lesson, |control| &control.start));
        assert_eq!(start["is_solved"], false, "{}", lesson.name);
        let has_chart = start["chart"].is_object();
        assert_eq!(has_chart, lesson.chart.is_some(), "{}", lesson.name);

        let solution = attempt(lesson, &labels(lesson, |control| &control.solution));
        assert_eq!(solution["is_solved"], true, "{}: {solution}", lesson.name);

        // Thresholds must use the lesson's labels. Except in lessons 5 and 10, the first
        // threshold's value must equal `lesson.result`.
        let thresholds = start["thresholds"].as_array().unwrap();
        assert_eq!(thresholds.len(), lesson.thresholds.len(), "{}", lesson.name);
        for threshold in thresholds {
            let has_lesson_label = lesson
                .thresholds
                .values()
                .any(|label| threshold["label"] == **label);
            assert!(has_lesson_label, "{}: {threshold}", lesson.name);
        }
        let has_other_threshold = ["05", "10"].contains(&&lesson.name[..2]);
        if !has_other_threshold {
            assert_eq!(
                thresholds[0]["value"],
                lesson.result.text(),
                "{}",
                lesson.name
            );
        }
    }
}

/// A lesson's initial control values must give the same results as its unmodified scenario.
#[test]
#[ignore = "slow"]
fn initial_controls_match_scenario() {
    for lesson in lessons() {
        let controls = lesson.controls.iter();
        let settings: Vec<String> = controls
            .map(|control| control.setting(&control.start).unwrap())
            .collect();
        let settings: Vec<&str> = settings.iter().map(String::as_str).collect();

        let estimates = |settings| {
            format!(
                "{:?}",
                run(lesson, settings).estimates().collect::<Vec<_>>()
            )
        };
        assert!(estimates(&settings) == estimates(&[]), "{}", lesson.name);
    }
}

#[test]
fn every_choice_yields_valid_scenario() {
    let no_files = |_: &str| Err("a lesson names no files".to_owned());

    for lesson in lessons() {
        for control in &lesson.controls {
            for choice in &control.choices {
                let setting = control.setting(&choice.label).unwrap();
                let settings = [Setting::from_set(&setting)];
                let text = lesson.scenario.as_bytes();
                if let Err(error) = load(lesson.name, text, &settings, &no_files) {
                    panic!("{}: {setting}: {error}", lesson.name);
                }
            }
        }
    }
}

/// Students should never have to read or type a scenario key.
#[test]
fn student_text_has_no_keys_or_code() {
    for lesson in lessons() {
        let texts = [
            &lesson.story,
            &lesson.finding,
            &lesson.task,
            &lesson.hint,
            &lesson.summary,
            &lesson.guarantee,
        ];
        for text in texts {
            let has_code = text.contains(['`', '{', '_']) || text.contains("namespace.");
            assert!(!has_code, "{}: {text}", lesson.name);
        }
    }
}

/// Checks that tempting but incomplete fixes fail and that a valid alternative passes. Expected
/// outcomes come from the lessons' hints and summaries.
#[test]
#[ignore = "slow"]
fn shortcuts_fail_and_alternative_solutions_pass() {
    let attempts: [(usize, &[&str], bool); 17] = [
        (2, &["60 s", "yes"], false),
        (2, &["9 s", "no"], false),
        (3, &["5 s", "60 s", "it got the article"], false),
        (3, &["60 s", "5 s", "it got the article"], false),
        (3, &["30 s", "30 s", "it got the article"], false),
        (4, &["30 s", "1 min"], false),
        (5, &["2"], false),
        (6, &["3", "1"], false),
        (7, &["repairs it in the background"], false),
        (8, &["the phone, with compare-and-set"], false),
        (9, &["0 s", "the last write wins"], false),
        (9, &["0 s", "count per city, then add"], true),
        (10, &["2", "yes"], false),
        (11, &["add Tokyo", "a majority"], false),
        (11, &["unchanged", "any replica"], false),
        (12, &["2 s", "20 ms", "at once"], false),
        (12, &["10 s", "200 ms", "when a standby has it"], false),
    ];

    for (number, choices, solves) in attempts {
        let response = attempt(lesson(number), choices);
        assert_eq!(response["is_solved"], solves, "{number}: {choices:?}");
    }
}

#[test]
fn every_map_has_subject() {
    for lesson in lessons() {
        let has_map = lesson.moments.is_some();
        assert_eq!(lesson.map_subject.is_some(), has_map, "{}", lesson.name);
    }
}

#[test]
fn rejects_unknown_choices() {
    for choices in [json!([]), json!(["8 s"])] {
        let request = json!({ "request": "try", "lesson": lesson(1).name, "choices": choices });
        assert_eq!(
            send_request(&request)["failure"],
            "`TTL` has no such choice"
        );
    }
}

#[test]
#[ignore = "slow"]
fn lesson_4_chart_shows_missing_script() {
    let chart = attempt(lesson(4), &["10 min", "1 min"])["chart"].to_string();
    assert!(
        chart.contains("reads scripts") && chart.contains("is gone"),
        "{chart}"
    );
}
