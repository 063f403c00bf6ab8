//! Runs scenarios in-process and evaluates their thresholds.

use edgelag_experiment::{self as experiment, Assessment, Check, ExperimentResults, MetricValue};
use edgelag_model::case::MetricKey;
use edgelag_sim::Execution;

use crate::fixtures::thresholds::with_thresholds;
use crate::lab;

/// Runs every trial and returns one assessment per case.
pub fn assess_all(text: &str) -> Vec<Assessment> {
    let scenario = lab::load(text);
    let trials = experiment::run(&scenario.cases, 1, Execution::Partitioned, &|_| true).unwrap();
    ExperimentResults::new(&trials).assessments
}

/// Runs a single-case scenario and assesses it against `thresholds`.
pub fn assess(thresholds: &[&str], text: &str) -> Assessment {
    let [assessment] = assess_all(&with_thresholds(thresholds, text))
        .try_into()
        .unwrap();
    assessment
}

/// Runs a single-case scenario against `threshold` and returns the first check.
pub fn check(threshold: &str, text: &str) -> Check {
    assess(&[threshold], text).checks.remove(0)
}

/// Returns the first check whose threshold targets `metric`.
#[track_caller]
pub fn check_for(assessment: &Assessment, metric: MetricKey) -> &Check {
    let mut checks = assessment.checks.iter();
    checks
        .find(|check| check.threshold.selector.metric == metric)
        .unwrap()
}

#[track_caller]
pub fn metric_value(check: &Check) -> &MetricValue {
    check.value.as_ref().unwrap()
}
