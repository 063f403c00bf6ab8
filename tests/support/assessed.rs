//! Runs scenarios through the library, up to the checks of their thresholds.

use edgelag_experiment::{self as experiment, Assessment, Check, ExperimentResults, MetricValue};
use edgelag_model::case::MetricKey;
use edgelag_sim::Execution;

use crate::fixtures::thresholds::with_thresholds;
use crate::lab;

/// The assessment of each case, after all its trials.
pub fn assess_all(text: &str) -> Vec<Assessment> {
    let scenario = lab::load(text);
    let trials = experiment::run(&scenario.cases, 1, Execution::Partitioned, &|_| true).unwrap();
    ExperimentResults::new(&trials).assessments
}

/// The assessment of a scenario that has one case.
pub fn assess(thresholds: &[&str], text: &str) -> Assessment {
    let [assessment] = assess_all(&with_thresholds(thresholds, text))
        .try_into()
        .unwrap();
    assessment
}

/// The first check of a scenario that has one case.
pub fn check(threshold: &str, text: &str) -> Check {
    assess(&[threshold], text).checks.remove(0)
}

/// The first check about this metric.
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
