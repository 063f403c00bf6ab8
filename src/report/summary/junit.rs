//! The goals as JUnit XML, which CI services show as tests.

use maud::{Markup, PreEscaped, html};

use edgelag_experiment::{Check, Profile, Status};
use edgelag_scenario::text::escape;

use super::wording::{Wording, goal_in_brackets, label, why_ruled_out};
use super::{Answer, DecidedRun, Extent};

/// One test of the document.
struct Test {
    class: String,
    name: String,
    status: Status,
    message: String,
}

/// The document, with the whole answer as its output. `name` is that of the scenario.
///
/// It has a test for each goal of the cases that decide the outcome, so it fails exactly if the
/// exit code does: a case that misses a goal is no failure if another one can be chosen. An
/// undecided goal is an error, and so are missing trials.
pub(crate) fn junit(run: DecidedRun, name: &str) -> String {
    let wording = run.wording();
    let mut tests = Vec::new();
    for (case, profile) in run.decision.profiles.iter().enumerate() {
        let assessment = &profile.assessment;
        if !run.decision.each_must_pass && Some(assessment.status()) != run.decision.outcome {
            continue;
        }

        let checks = assessment.checks.iter();
        tests.extend(checks.map(|check| Test::of(&wording, name, case, check)));
        if assessment.checks.is_empty() {
            tests.extend(Test::of_limits(name, profile));
        }
    }

    let partial = run.partial_notice();
    let with_status = |status| tests.iter().filter(|test| test.status == status).count();
    let count = tests.len() + usize::from(partial.is_some());
    let failures = with_status(Status::Misses);
    let errors = with_status(Status::Undecided) + usize::from(partial.is_some());

    let document = html! {
        (PreEscaped("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"))
        testsuites name=(escape(name)) tests=(count) failures=(failures) errors=(errors) {
            "\n"
            testsuite name="goals" tests=(count) failures=(failures) errors=(errors) {
                "\n"
                @if let Some(notice) = &partial {
                    testcase classname=(escape(name)) name="all trials" {
                        error type="partial" message=(notice) {}
                    }
                    "\n"
                }
                @for test in &tests { (test.to_markup()) "\n" }
                system-out { "\n" (Answer::new(run, Extent::Usual).to_text(&[])) }
                "\n"
            }
            "\n"
        }
        "\n"
    };
    document.into_string()
}

impl Test {
    fn of(wording: &Wording, scenario: &str, case: usize, check: &Check) -> Test {
        let profile = &wording.decision.profiles[case];
        let assessment = &profile.assessment;
        let goal = &check.goal;
        let value = match &check.value {
            Ok(_) => wording.labelled(&[profile], &goal.selection),
            Err(_) => label(&goal.selection),
        };
        let mut message = format!("{value} {}.", goal_in_brackets(goal));
        if let Some(reason) = why_ruled_out(profile) {
            message += &format!(" {reason}");
        } else if check.status == Status::Undecided {
            message = wording.inconclusive(case, check);
        }

        Test {
            class: class(scenario, profile),
            name: escape(&format!(
                "{} ({})",
                goal.text,
                goal.selection.figure.label()
            )),
            status: assessment.status_of(check),
            message,
        }
    }

    /// A case without goals fails only if it is forbidden or overloaded.
    fn of_limits(scenario: &str, profile: &Profile) -> Option<Test> {
        Some(Test {
            class: class(scenario, profile),
            name: "limits of the system".to_owned(),
            status: Status::Misses,
            message: why_ruled_out(profile)?,
        })
    }

    fn to_markup(&self) -> Markup {
        html! {
            testcase classname=(self.class) name=(self.name) {
                @match self.status {
                    Status::Meets => { system-out { (self.message) } }
                    Status::Misses => { failure type="misses" message=(self.message) {} }
                    Status::Undecided => { error type="undecided" message=(self.message) {} }
                }
            }
        }
    }
}

fn class(scenario: &str, profile: &Profile) -> String {
    match profile.assessment.case.as_str() {
        "" => escape(scenario),
        case => escape(&format!("{scenario}.{case}")),
    }
}
