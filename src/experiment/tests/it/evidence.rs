//! Checks that seeing nothing is never reported as knowing that there is nothing.

use edgelag_experiment::{self as experiment, SummaryRow};
use edgelag_model::case::{Case, MetricName, Stat};
use edgelag_sim::Execution;
use edgelag_test_support::generator::{Feature, Scenarios};

/// Returns true if the simulator's state or the scenario, rather than a count, can make `row` zero.
fn can_be_decided_without_events(case: &Case, row: &SummaryRow) -> bool {
    let is_average = row.stat().quantile().is_none() && row.stat() != Stat::Max;
    let is_from_state = matches!(
        row.metric(),
        MetricName::LongestOutage | MetricName::Recovery | MetricName::Cost
    );
    let mut stations = case.stations.iter();
    let is_load = matches!(
        row.metric(),
        MetricName::Utilization | MetricName::QueueWait | MetricName::QueueLength
    );
    let takes_no_work = is_load && stations.any(|station| station.typical_service() == 0.0);
    row.variation.is_exact || !is_average || is_from_state || takes_no_work
}

#[test]
fn unobserved_zero_never_has_an_upper_bound_of_zero() {
    let scenarios = Scenarios::all_settings()
        .trials(2..=3)
        .sometimes(Feature::Servers, 60);

    let mut zeros = 0;
    scenarios.check(40, |sample| {
        let cases = &sample.scenario().cases;
        let Ok(trials) = experiment::run(cases, 1, Execution::Partitioned, &|_| true) else {
            return;
        };

        for row in experiment::summarize(&trials).reported_rows() {
            if row.estimate.value == 0.0 && !can_be_decided_without_events(&cases[0], row) {
                assert_ne!(row.estimate.interval, Some((0.0, 0.0)), "{:?}", row.key);
                zeros += 1;
            }
        }
    });
    assert!(zeros > 100, "{zeros}");
}
