//! The result of each lesson has one value, and the other numbers in its texts are true.

use edgelag_api::Results;
use edgelag_experiment::{Row, Scope};
use edgelag_model::case::{Phase, Stage};
use edgelag_report::amount;
use edgelag_teach::playground::{Lesson, Prediction, Reading, Unit, lessons, theory_rows};

use super::{lesson, run};

/// The row of the summary with the lesson's own result.
#[track_caller]
fn own_row<'a>(results: &'a Results, lesson: &Lesson) -> &'a Row {
    let result = &lesson.result;
    // Lesson 12 asks only about the time of its partition.
    let partition = Scope::for_namespace("bookings").in_phase(Phase::for_all(Stage::During));
    let is_own = |row: &&Row| {
        let is_in_scope = if lesson.name == "12-majority" {
            *row.scope() == partition
        } else {
            row.is_overall()
        };
        is_in_scope && result.measures(row.measure())
    };

    let summary = results.summary();
    let row = summary.rows().chain(summary.reported_rows()).find(is_own);
    row.unwrap_or_else(|| panic!("{}: no row {:?}", lesson.name, result.row))
}

/// A result of a lesson with some settings, as the report writes it.
#[track_caller]
fn reported(number: usize, settings: &[&str], names: [&str; 3]) -> String {
    let results = run(lesson(number), settings);
    let mut rows = results.summary().rows();
    let row = rows.find(|row| row.is_overall() && row.measure().names() == names);
    let row = row.unwrap_or_else(|| panic!("lesson {number}: no row {names:?}"));
    amount(row.measure(), row.estimate.value)
}

/// Expected: the digits of the report. Where a formula is known, the estimate is within four
/// standard errors of it.
#[test]
#[ignore = "slow"]
fn each_result_is_what_the_report_and_the_formulas_say() {
    let with_formula = [1, 2, 5, 8, 9];

    for (number, lesson) in (1..).zip(lessons()) {
        let results = run(lesson, &[]);
        let row = own_row(&results, lesson);
        let write = |value| amount(row.measure(), value);
        let found = match lesson.result.reading {
            Reading::Value => Some(write(row.estimate.value)),
            Reading::UpperBound => row.estimate.interval.map(|(_, high)| write(high)),
        };
        assert_eq!(found, Some(lesson.result.text()), "{}", lesson.name);

        let theory = theory_rows(&results);
        let has_formula = theory.iter().any(|known| known.simulated.key == row.key);
        assert_eq!(has_formula, with_formula.contains(&number), "{number}");
        for known in theory {
            let deviation = known.deviation.unwrap_or(0.0);
            assert!(deviation.abs() < 4.0, "{}: {known:?}", lesson.name);
        }
    }
}

/// The numbers in a text that have a unit of the results of lessons.
fn numbers_with_unit(text: &str, unit: Unit) -> Vec<f64> {
    let text = text.replace('%', " %");
    let words: Vec<&str> = text.split_whitespace().collect();
    let mut numbers = Vec::new();
    for pair in words.windows(2) {
        let symbol = pair[1].trim_end_matches(['.', ',', ':', ';', '?']);
        if let Ok(number) = pair[0].parse()
            && symbol == unit.symbol()
        {
            numbers.push(number);
        }
    }
    numbers
}

/// A number within a tenth of the result would read as a second value of it.
#[test]
fn explanations_have_no_second_value_of_the_result() {
    for lesson in lessons() {
        let mut texts = vec![&lesson.finding, &lesson.summary, &lesson.hint];
        match &lesson.prediction {
            Prediction::Number { mistakes } => texts.extend(mistakes.iter().map(|it| &it.because)),
            Prediction::Choice(options) => texts.extend(options.iter().map(|it| &it.text)),
        }

        let value = lesson.result.value;
        for text in texts {
            for number in numbers_with_unit(text, lesson.result.unit) {
                let is_similar = number != value && (number - value).abs() < value / 10.0;
                assert!(!is_similar, "{}: {number} beside {value}", lesson.name);
            }
        }
    }
}

/// Expected: the texts of the lessons, which must contain these very digits.
#[test]
#[ignore = "slow"]
fn other_numbers_in_the_texts_are_those_of_the_report() {
    const FRESH: [&str; 3] = ["read", "fresh_at_commit", "rate"];
    const MEDIAN: [&str; 3] = ["read", "latency", "p50"];
    const HITS: [&str; 3] = ["read", "hit_ratio", "rate"];
    const STALE: [&str; 3] = ["read", "stale_rate", "rate"];
    const LOST_UPDATES: [&str; 3] = ["update", "lost_updates", "rate"];

    let quotes = [
        (&lesson(1).finding, reported(1, &[], FRESH)),
        (&lesson(2).finding, reported(2, &[], MEDIAN)),
        (&lesson(2).finding, reported(2, &["r=1"], MEDIAN)),
        (&lesson(5).finding, reported(5, &[], HITS)),
        (&lesson(9).teacher, reported(9, &[], LOST_UPDATES)),
    ];
    for (text, value) in quotes {
        let text = text.replace('\n', " ");
        assert!(text.contains(&format!(" {value}")), "{value} in: {text}");
    }

    // The story of lesson 2 repeats lesson 1, and lesson 4 has no stale read.
    assert_eq!(reported(2, &["r=1"], FRESH), "42%");
    assert_eq!(reported(4, &[], STALE), "0%");

    // Lesson 5: at 5 s, a quarter of the 96% hits and seven eighths of the 66% stale reads go.
    assert_eq!(reported(5, &["ttl=5s"], HITS), "70%");
    assert_eq!(reported(5, &["ttl=5s"], STALE), "8.3%");
}

/// Lesson 1 says that reads can go back in time even if each write waits for all copies.
#[test]
fn waiting_for_all_copies_does_not_keep_reads_in_order() {
    let regressed = ["read", "monotonic_reads_violations", "rate"];
    assert_ne!(reported(4, &["r=1", "w=3"], regressed), "0%");
}

/// By hand: bookings fail wherever no majority is reachable. The tolerance covers an election,
/// which takes up to 2 of the partition's 120 seconds.
#[test]
#[ignore = "slow"]
fn only_the_majority_side_of_lesson_12_keeps_working() {
    let lesson = lesson(12);
    let placements = [
        ("unchanged", 0.8),
        ("add Tokyo", 1.0),
        ("replace Melbourne with Tokyo", 0.2),
    ];

    for (choice, expected) in placements {
        let setting = lesson.controls[0].setting(choice).unwrap();
        let errors = own_row(&run(lesson, &[&setting]), lesson).estimate.value;
        assert!(
            (errors - expected).abs() < 2.0 / 120.0,
            "{choice}: {errors}"
        );
    }
}

/// By hand: 100 orders per second times the lag, however long the failover takes.
#[test]
#[ignore = "slow"]
fn the_failover_of_lesson_13_loses_the_orders_of_one_lag() {
    let lesson = lesson(13);
    let lost = |settings| {
        own_row(&run(lesson, settings), lesson)
            .estimate
            .value
            .round()
    };

    assert_eq!(lost(&[]), 20.0);
    assert_eq!(lost(&["promote_after=2s"]), 20.0);
    assert_eq!(lost(&["lag=20ms"]), 2.0);
}

/// By hand: λ²(T − R)² / (2(1 + λT)) of the 360 visits per hour fail, with λ = 0.1/s. For
/// T = 600 s that is 23.9 with R = 60 s and 7.38 with R = 300 s; for T = 120 s and R = 60 s, 1.38.
#[test]
#[ignore = "slow"]
fn the_blank_pages_of_lesson_6_follow_the_closed_form() {
    let lesson = lesson(6);
    let cases: [(&[&str], f64); 3] = [
        (&[], 23.9),
        (&["client.visitors.steps.2.keep=5min"], 7.38),
        (&["ttl=2min"], 1.38),
    ];

    for (settings, visits) in cases {
        let results = run(lesson, settings);
        let row = own_row(&results, lesson);
        let error = row.variation.standard_error().expect("there are 10 trials");
        let deviation = (row.estimate.value - visits / 360.0) / error;
        assert!(deviation.abs() < 4.0, "{settings:?}: {deviation}");
    }
}

/// Lesson 11 says that Singapore is still behind three and a half minutes after the repair.
#[test]
fn the_partition_of_lesson_11_ends_210_seconds_before_the_run() {
    let scenario = lesson(11).scenario;
    assert!(scenario.contains("duration = \"6min\""));
    assert!(scenario.contains("start = \"90s\"\nfor = \"60s\""));
}
