//! Gates as JUnit XML, which CI services show as tests. Differences between variants are in the
//! output of tests that always pass: only gates decide about success, as for the exit code. The
//! measured value is part of each test.

use itertools::Itertools;
use maud::{Markup, PreEscaped, html};

use super::comparison::variant_differences;
use super::gates::{explain, measured_value};
use super::parts::partial_notice;
use crate::Report;
use edgelag_experiment::{GateResult, GateVerdict};
use edgelag_scenario::text::escape;

/// The JUnit XML document: one test for each verdict of a gate, and one for each compared variant.
/// Missing trials are an error.
pub fn junit(report: &Report) -> String {
    let count = |verdict| {
        report
            .gates
            .iter()
            .filter(|result| result.verdict == verdict)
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
        count(GateVerdict::Fail),
        count(GateVerdict::Inconclusive) + partial.iter().len(),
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
    let gates: Vec<Markup> = partial
        .into_iter()
        .chain(report.gates.iter().map(|result| gate(report, result)))
        .collect();
    let differences = variant_differences(report);
    let variants: Vec<Markup> = differences
        .iter()
        .map(|(title, lines)| variant(report, title, lines))
        .collect();
    let document = html! {
        (PreEscaped("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"))
        testsuites name=(class_name(report, "")) tests=(gates.len() + variants.len())
            failures=(failures)
            errors=(errors) {
            "\n"
            (suite("gates", failures, errors, &gates))
            @if !variants.is_empty() { (suite("comparison", 0, 0, &variants)) }
        }
        "\n"
    };
    document.into_string()
}

/// A gate. An inconclusive verdict is an error of the test: it needs more trials.
fn gate(report: &Report, result: &GateResult) -> Markup {
    let name = format!(
        "{} ({})",
        result.gate.text,
        measured_value(result)
            .split(": ")
            .next()
            .unwrap_or_default()
    );
    html! {
        testcase classname=(class_name(report, &result.case)) name=(escape(&name)) {
            @match result.verdict {
                GateVerdict::Pass => { system-out { (explain(result)) } }
                GateVerdict::Fail => { failure type="fail" message=(explain(result)) {} }
                GateVerdict::Inconclusive => {
                    error type="inconclusive" message=(explain(result)) {}
                }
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
