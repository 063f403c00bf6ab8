//! Checks that each lesson states its result consistently and that the numbers it quotes match the
//! simulation.

use edgelag_api::Results;
use edgelag_experiment::{Scope, SummaryRow};
use edgelag_model::case::{Phase, Stage};
use edgelag_report::amount;
use edgelag_teach::playground::{
    Lesson, LessonUnit, Prediction, ResultTransform, lessons, theory_rows,
};

use super::{lesson, run};

/// Finds the summary row that holds the lesson's headline result.
#[track_caller]
fn result_row<'a>(results: &'a Results, lesson: &Lesson) -> &'a SummaryRow {
    let result = &lesson.result;
    // Lesson 11's result covers only the time during the partition.
    let partition = Scope::for_namespace("bookings").in_phase(Phase::for_all(Stage::During));
    let is_result_row = |row: &&SummaryRow| {
        let is_in_scope = if lesson.name == "11-majority" {
            *row.scope() == partition
        } else {
            row.is_overall()
        };
        is_in_scope && result.measures(row.metric_key())
    };

    let summary = results.summary();
    let row = summary
        .rows()
        .chain(summary.reported_rows())
        .find(is_result_row);
    row.unwrap_or_else(|| panic!("{}: no row {:?}", lesson.name, result.row))
}

/// Runs lesson `number` with `settings` and formats one metric as the report would.
#[track_caller]
fn reported_value(number: usize, settings: &[&str], names: [&str; 3]) -> String {
    let results = run(lesson(number), settings);
    let mut rows = results.summary().rows();
    let row = rows.find(|row| row.is_overall() && row.metric_key().names() == names);
    let row = row.unwrap_or_else(|| panic!("lesson {number}: no row {names:?}"));
    amount(row.metric_key(), row.estimate.value)
}

/// Each lesson's result must match the report digit for digit. Estimates must also be within four
/// standard errors of any known closed form.
#[test]
#[ignore = "slow"]
fn results_match_report_and_formulas() {
    let with_formula = [1, 2, 5, 6, 8];

    for (number, lesson) in (1..).zip(lessons()) {
        let results = run(lesson, &[]);
        let row = result_row(&results, lesson);
        let format_value = |value| amount(row.metric_key(), value);
        let actual = match lesson.result.reading {
            ResultTransform::Value => Some(format_value(row.estimate.value)),
            ResultTransform::UpperBound => {
                row.estimate.interval.map(|(_, high)| format_value(high))
            }
        };
        assert_eq!(actual, Some(lesson.result.text()), "{}", lesson.name);

        let theory = theory_rows(&results);
        let has_formula = theory
            .iter()
            .any(|theory_row| theory_row.simulated.key == row.key);
        assert_eq!(has_formula, with_formula.contains(&number), "{number}");
        for theory_row in theory {
            let deviation = theory_row.deviation.unwrap_or(0.0);
            assert!(deviation.abs() < 4.0, "{}: {theory_row:?}", lesson.name);
        }
    }
}

/// Extracts every number in `text` that is followed by the symbol for `unit`.
fn numbers_with_unit(text: &str, unit: LessonUnit) -> Vec<f64> {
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

/// Checks that explanations contain no other number within 10% of the lesson's result, since
/// students could read it as a contradiction.
#[test]
fn explanations_avoid_numbers_close_to_result() {
    for lesson in lessons() {
        let mut texts = vec![&lesson.finding, &lesson.summary, &lesson.hint];
        match &lesson.prediction {
            Prediction::Number { mistakes } => {
                texts.extend(mistakes.iter().map(|mistake| &mistake.because));
            }
            Prediction::Choice(options) => texts.extend(options.iter().map(|option| &option.text)),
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

/// Lesson text must quote the report digit for digit.
#[test]
#[ignore = "slow"]
fn quoted_numbers_match_report() {
    const FRESH: [&str; 3] = ["read", "fresh_at_commit", "rate"];
    const MEDIAN: [&str; 3] = ["read", "latency", "p50"];
    const HITS: [&str; 3] = ["read", "hit_ratio", "rate"];
    const STALE: [&str; 3] = ["read", "stale_rate", "rate"];
    const LOST_UPDATES: [&str; 3] = ["update", "lost_updates", "rate"];

    let quotes = [
        (&lesson(5).finding, reported_value(5, &[], FRESH)),
        (&lesson(6).finding, reported_value(6, &[], MEDIAN)),
        (&lesson(6).finding, reported_value(6, &["r=1"], MEDIAN)),
        (&lesson(1).finding, reported_value(1, &[], HITS)),
        (&lesson(8).teacher, reported_value(8, &[], LOST_UPDATES)),
    ];
    for (text, value) in quotes {
        let text = text.replace('\n', " ");
        assert!(text.contains(&format!(" {value}")), "{value} in: {text}");
    }

    // With `r=1`, lesson 6 must reproduce the 42% fresh-read rate that it cites from lesson 5.
    // Lesson 7 must have no stale reads.
    assert_eq!(reported_value(6, &["r=1"], FRESH), "42%");
    assert_eq!(reported_value(7, &[], STALE), "0%");

    // In lesson 1, a 5 s TTL cuts the hit ratio from 96% to 70% and the stale rate from 66% to
    // 8.3%.
    assert_eq!(reported_value(1, &["ttl=5s"], HITS), "70%");
    assert_eq!(reported_value(1, &["ttl=5s"], STALE), "8.3%");
}

/// Checks lesson 5's claim that reads can go back in time even when writes wait for every replica.
#[test]
fn write_all_does_not_guarantee_monotonic_reads() {
    let regressed = ["read", "monotonic_reads_violations", "rate"];
    assert_ne!(reported_value(7, &["r=1", "w=3"], regressed), "0%");
}

/// Checks each replica placement's error rate against a hand-derived value: bookings fail wherever
/// clients can't reach a majority. The tolerance allows for an election of up to 2 s during the 120
/// s partition.
#[test]
#[ignore = "slow"]
fn lesson_11_only_majority_side_stays_available() {
    let lesson = lesson(11);
    let placements = [
        ("unchanged", 0.8),
        ("add Tokyo", 1.0),
        ("replace Melbourne with Tokyo", 0.2),
    ];

    for (choice, expected) in placements {
        let setting = lesson.controls[0].setting(choice).unwrap();
        let error_rate = result_row(&run(lesson, &[&setting]), lesson).estimate.value;
        assert!(
            (error_rate - expected).abs() < 2.0 / 120.0,
            "{choice}: {error_rate}"
        );
    }
}

/// Checks that a failover loses 100 orders/s × the replication lag, no matter how long the failover
/// takes.
#[test]
#[ignore = "slow"]
fn lesson_12_failover_loss_is_proportional_to_lag() {
    let lesson = lesson(12);
    let lost_orders = |settings| {
        result_row(&run(lesson, settings), lesson)
            .estimate
            .value
            .round()
    };

    assert_eq!(lost_orders(&[]), 20.0);
    assert_eq!(lost_orders(&["promote_after=2s"]), 20.0);
    assert_eq!(lost_orders(&["lag=20ms"]), 2.0);
}

/// Checks how often a cached page references a deleted script. Visits arrive at λ = 0.1/s, or 360
/// per hourly deployment. With page TTL T and script retention time R, the expected number of
/// failed visits per deployment is λ²(T − R)² / (2(1 + λT)). Evaluating by hand gives 23.9 for (T,
/// R) = (600 s, 60 s), 7.38 for (600 s, 300 s), and 1.38 for (120 s, 60 s).
#[test]
#[ignore = "slow"]
fn lesson_4_blank_pages_match_closed_form() {
    let lesson = lesson(4);
    let cases: [(&[&str], f64); 3] = [
        (&[], 23.9),
        (&["client.visitors.steps.2.keep=5min"], 7.38),
        (&["ttl=2min"], 1.38),
    ];

    for (settings, failed_visits) in cases {
        let results = run(lesson, settings);
        let row = result_row(&results, lesson);
        let error = row.variation.standard_error().expect("there are 10 trials");
        let deviation = (row.estimate.value - failed_visits / 360.0) / error;
        assert!(deviation.abs() < 4.0, "{settings:?}: {deviation}");
    }
}

/// Checks that lesson 10's scenario timing matches its text, which says that Singapore still lags
/// three and a half minutes after the partition heals.
#[test]
fn lesson_10_partition_heals_210_seconds_before_end() {
    let scenario = lesson(10).scenario;
    assert!(scenario.contains("duration = \"6min\""));
    assert!(scenario.contains("start = \"90s\"\nfor = \"60s\""));
}
