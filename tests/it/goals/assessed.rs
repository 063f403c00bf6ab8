//! Runs scenarios through the library, up to the checks of their goals.

use edgelag_experiment::{self as experiment, Assessment, Check, FigureValue, Results};
use edgelag_model::case::Figure;
use edgelag_sim::Execution;

use crate::lab;

/// One replica 40 ms away and no cache. Each operation takes exactly 80 ms, and no read is stale,
/// because the replica orders the writes.
pub(super) const EXACT: &str = r#"seed = 7
trials = 3
warmup = "1s"
horizon = "41s"
[network]
rtt.constant = "80ms"
[namespace.kv]
keys.count = 5
replicas = ["IAD"]
replication.quorum = { r = 1, w = 1 }
[client.users]
at = "SIN"
namespace = "kv"
arrivals.poisson = "40/s"
mix = { read = 0.9, write = 0.1 }
"#;

/// The scenario with these goals.
pub(super) fn requiring(goals: &[&str], text: &str) -> String {
    format!("require = {}\n{text}", toml::Value::from(goals.to_vec()))
}

/// The assessment of each case, after all its trials.
pub(super) fn assess_all(text: &str) -> Vec<Assessment> {
    let scenario = lab::load(text);
    let outcomes = experiment::run(&scenario.cases, 1, Execution::Direct, &|_| true).unwrap();
    Results::of(&outcomes).assessments
}

/// The assessment of a scenario that has one case.
pub(super) fn assess(goals: &[&str], text: &str) -> Assessment {
    let [assessment] = assess_all(&requiring(goals, text)).try_into().unwrap();
    assessment
}

/// The first check of a scenario that has one case.
pub(super) fn check(goal: &str, text: &str) -> Check {
    assess(&[goal], text).checks.remove(0)
}

/// The first check about this figure.
#[track_caller]
pub(super) fn check_of(assessment: &Assessment, figure: Figure) -> &Check {
    let mut checks = assessment.checks.iter();
    checks
        .find(|check| check.goal.selection.figure == figure)
        .unwrap()
}

#[track_caller]
pub(super) fn value_of(check: &Check) -> &FigureValue {
    check.value.as_ref().unwrap()
}
