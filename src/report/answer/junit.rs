//! Goals as JUnit XML, which CI services show as tests. Differences between variants are in the
//! output of tests that always pass: only goals decide about success, as for the exit code. The
//! measured value is part of each test.

use itertools::Itertools;
use maud::{Markup, PreEscaped, html};

use super::comparison::variant_differences;
use super::goals::explain;
use super::parts::partial_notice;
use crate::Report;
use edgelag_experiment::{Assessment, Check, Status};
use edgelag_scenario::text::escape;

/// The JUnit XML document: one test for each verdict of a goal, and one for each compared variant.
/// Missing trials are an error.
pub fn junit(report: &Report) -> String {
    let count = |verdict| {
        report
            .checks()
            .filter(|(assessment, check)| assessment.status_of(check) == verdict)
            .count()
    };
    let partial = partial_notice(report).map(|notice| {
        html! {
            testcase classname=(class_name(report, "")) name="all trials" {
                error type="partial" message=(notice) {}
            }
            "\n"
        }
    });
    let (failures, errors) = (
        count(Status::Misses),
        count(Status::Undecided) + partial.iter().len(),
    );
    let suite = |name: &str, failures: usize, errors: usize, tests: &[Markup]| {
        html! {
            testsuite name=(name) tests=(tests.len()) failures=(failures) errors=(errors) {
                "\n"
                @for test in tests { (test) }
            }
            "\n"
        }
    };
    let goals: Vec<Markup> = partial
        .into_iter()
        .chain(
            report
                .checks()
                .map(|(assessment, check)| goal(report, assessment, check)),
        )
        .collect();
    let differences = variant_differences(report);
    let variants: Vec<Markup> = differences
        .iter()
        .map(|(title, lines)| variant(report, title, lines))
        .collect();
    let document = html! {
        (PreEscaped("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"))
        testsuites name=(class_name(report, "")) tests=(goals.len() + variants.len())
            failures=(failures)
            errors=(errors) {
            "\n"
            (suite("goals", failures, errors, &goals))
            @if !variants.is_empty() { (suite("comparison", 0, 0, &variants)) }
        }
        "\n"
    };
    document.into_string()
}

/// A goal. An undecided one is an error of the test.
fn goal(report: &Report, assessment: &Assessment, check: &Check) -> Markup {
    let name = format!(
        "{} ({})",
        check.goal.text,
        check.goal.selection.figure.label()
    );
    let message = explain(assessment, check);
    html! {
        testcase classname=(class_name(report, &assessment.case)) name=(escape(&name)) {
            @match assessment.status_of(check) {
                Status::Meets => { system-out { (message) } }
                Status::Misses => { failure type="misses" message=(message) {} }
                Status::Undecided => { error type="undecided" message=(message) {} }
            }
        }
        "\n"
    }
}

fn variant(report: &Report, title: &str, differences: &str) -> Markup {
    html! {
        testcase classname=(class_name(report, "")) name=(escape(title)) {
            system-out { "\n" (differences) }
        }
        "\n"
    }
}

/// The scenario, and the case if there are several.
fn class_name(report: &Report, case: &str) -> String {
    let name = [report.scenario, case]
        .into_iter()
        .filter(|part| !part.is_empty())
        .join(".");
    escape(&name)
}
