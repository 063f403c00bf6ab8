//! Exports threshold verdicts as JUnit XML so that CI systems can display them as test results.

use maud::{Html, html};

use edgelag_experiment::{Assessment, Check, Status};
use edgelag_scenario::text::escape;

use super::headline::Writer;
use super::matrix::MetricMatrix;
use super::{DecidedRun, RunSummary, Verbosity};

/// A JUnit `<testcase>` element.
struct TestCase {
    class: String,
    name: String,
    status: Status,
    message: String,
}

/// Renders the run as JUnit XML, with the full text summary in `<system-out>`.
///
/// Emits one test per threshold per case. If an objective or search selects among the cases, only
/// those that determine the verdict are included, so the report agrees with the exit code.
/// Inconclusive thresholds and unfinished trials are reported as errors.
pub(crate) fn junit(run: &DecidedRun) -> String {
    let name = run.name;
    let matrix = MetricMatrix::new(run, Verbosity::Normal);
    let mut writer = Writer::new(run, &matrix);

    let mut tests = Vec::new();
    for (case, candidate) in run.decision.candidates.iter().enumerate() {
        let assessment = &candidate.assessment;
        if !determines_verdict(run, case) {
            continue;
        }

        tests.extend(
            assessment
                .checks
                .iter()
                .map(|check| TestCase::from_check(&mut writer, case, check)),
        );
        if assessment.checks.is_empty()
            && assessment.is_ruled_out()
            && run.decision.verdict.is_some()
        {
            tests.push(TestCase {
                class: class_name(name, assessment),
                name: "limits of the system".to_owned(),
                status: Status::Fail,
                message: writer.obstacle(case).unwrap_or_default(),
            });
        }
    }

    // An objective or search can be inconclusive even when every threshold is decided.
    let summary = RunSummary::new(run, Verbosity::Normal);
    if let Some(status) = run
        .decision
        .verdict
        .filter(|&status| status != Status::Pass)
        && tests.iter().all(|test| test.status != status)
    {
        tests.push(TestCase {
            class: escape(name),
            name: "objective".to_owned(),
            status,
            message: summary.lines.join("; "),
        });
    }

    let partial = run.partial_notice();
    let with_status = |status| tests.iter().filter(|test| test.status == status).count();
    let count = tests.len() + usize::from(partial.is_some());
    let failures = with_status(Status::Fail);
    let errors = with_status(Status::Inconclusive) + usize::from(partial.is_some());

    let document = html! {
        (Html::from_already_escaped_const("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"))
        testsuites name=(escape(name)) tests=(count) failures=(failures) errors=(errors) {
            "\n"
            testsuite name="thresholds" tests=(count) failures=(failures) errors=(errors) {
                "\n"
                @if let Some(notice) = &partial {
                    testcase classname=(escape(name)) name="all trials" {
                        error type="partial" message=(notice) {}
                    }
                    "\n"
                }
                @for test in &tests { (test.to_markup()) "\n" }
                system-out { "\n" (summary.to_text(&[])) }
                "\n"
            }
            "\n"
        }
        "\n"
    };
    document.into_string()
}

fn determines_verdict(run: &DecidedRun, case: usize) -> bool {
    let decision = run.decision;
    let is_result = match &decision.solutions {
        Some(solutions) => solutions
            .all
            .iter()
            .any(|solution| solution.case() == Some(case)),
        None => true,
    };
    let status = run.candidate(case).assessment.status();
    is_result && (decision.each_must_pass || Some(status) == decision.verdict)
}

impl TestCase {
    fn from_check(writer: &mut Writer, case: usize, check: &Check) -> TestCase {
        let run = writer.run;
        let assessment = &run.candidate(case).assessment;
        let threshold = &check.threshold;
        let rejection_reason = assessment
            .is_ruled_out()
            .then(|| writer.obstacle(case))
            .flatten();

        TestCase {
            class: class_name(run.name, assessment),
            name: escape(&format!(
                "{} ({})",
                threshold.text,
                threshold.selector.metric.label()
            )),
            status: assessment.status_for(check),
            message: rejection_reason.unwrap_or_else(|| writer.describe_check(case, check)),
        }
    }

    fn to_markup(&self) -> Html {
        html! {
            testcase classname=(self.class) name=(self.name) {
                @match self.status {
                    Status::Pass => { system-out { (self.message) } }
                    Status::Fail => { failure type="fail" message=(self.message) {} }
                    Status::Inconclusive => { error type="inconclusive" message=(self.message) {} }
                }
            }
        }
    }
}

fn class_name(scenario: &str, assessment: &Assessment) -> String {
    match assessment.case.as_str() {
        "" => escape(scenario),
        case => escape(&format!("{scenario}.{case}")),
    }
}
