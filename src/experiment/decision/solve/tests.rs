//! The distance of points from the gates that they fail.

use super::*;
use crate::scope::Scope;
use edgelag_core::case::{GateCondition, GateOperator, Measure, MetricName, RowSelection, Stat};
use edgelag_core::model::workload::OpKind;
use edgelag_core::stats::sampled_ratio;

fn row(metric: MetricName, stat: Stat, value: f64) -> Row {
    let measure = Measure::new(OpKind::Read, metric, stat);
    let sampled = sampled_ratio(&[(value, 1), (value, 1)]).unwrap();
    Row::new("", Scope::of_namespace("kv"), measure, sampled)
}

fn selection(metric: MetricName, stat: Stat) -> RowSelection {
    RowSelection {
        metric: metric.definition(),
        namespace: None,
        location: None,
        op: None,
        stat,
    }
}

/// A point that fails two gates, stale reads below 0.5 % and a p99 below 80 ms, with these values.
fn point(case: &str, stale: f64, p99: f64, cost: f64) -> Point {
    let failed = |metric: MetricName, stat, value, bound| GateResult {
        case: case.to_owned(),
        gate: GateCondition {
            text: format!("{metric} < {bound}"),
            rows: selection(metric, stat),
            operator: GateOperator::Less,
            bound,
        },
        row: Some(row(metric, stat, value)),
        trials: 2,
        verdict: GateVerdict::Fail,
        more_trials: None,
    };
    Point {
        case: case.to_owned(),
        trials: 2,
        objective: Some(row(MetricName::Cost, Stat::PerMonth, cost)),
        other_locations: Vec::new(),
        gates: vec![
            failed(MetricName::StaleRate, Stat::Rate, stale, 0.005),
            failed(MetricName::Latency, Stat::P99, p99, 0.08),
        ],
        status: PointStatus::Infeasible,
        on_front: false,
        regret: None,
        costs: Vec::new(),
    }
}

/// Values of a planner's sweep. By hand: 0.00776 is 0.552 bounds above 0.005, and 0.27344 is 2.418
/// bounds above 0.08. The second point is 0.5 ms closer in p99, but further away in stale reads. Of
/// equal points, the cheaper one counts.
#[test]
fn the_closest_point_is_close_to_all_gates() {
    let objective = Objective {
        text: String::new(),
        rows: selection(MetricName::Cost, Stat::PerMonth),
        minimise: true,
    };
    let points = [
        point("30s", 0.00776, 0.27344, 9.0),
        point("60s", 0.00808, 0.27294, 9.0),
    ];
    assert!((distance_to_gates(&points[0]) - 2.970).abs() < 1e-3);
    assert_eq!(answer(&points, &objective), Solution::Infeasible(0));
    let equal = [point("a", 0.01, 0.1, 9.0), point("b", 0.01, 0.1, 8.0)];
    assert_eq!(answer(&equal, &objective), Solution::Infeasible(1));
    // Several estimates of one gate count once.
    let mut by_location = points[0].clone();
    by_location.gates.push(by_location.gates[0].clone());
    assert_eq!(
        distance_to_gates(&by_location),
        distance_to_gates(&points[0])
    );
}

/// Four trials by hand: the costs differ by 0.1, −0.1, 0.2 and 0 dollars, which is 0.05 ± 3.182 ·
/// 0.129 / √4 = 0.05 ± 0.21 and not significant; the latencies differ by 10 ms in all. So the slow
/// point is not on the front, although its mean cost is lower. With a difference of 1 dollar in
/// each trial, it is.
#[test]
fn a_point_dominates_another_only_by_significant_differences() {
    let objective = Objective {
        text: String::new(),
        rows: selection(MetricName::Cost, Stat::PerMonth),
        minimise: true,
    };
    let with_trials = |costs: [f64; 4], p99: f64| {
        let SampledEstimate {
            estimate,
            variation,
        } = sampled_ratio(&costs.map(|cost| (cost, 1))).unwrap();
        let mut point = Point {
            trials: 4,
            ..point("", 0.01, p99, 0.0)
        };
        let of_four = sampled_ratio(&[(p99, 1); 4]).unwrap();
        let gate = point.gates.pop().unwrap();
        let row = gate.row.map(|row| Row {
            estimate: of_four.estimate,
            variation: of_four.variation,
            ..row
        });
        point.gates = vec![GateResult { row, ..gate }];
        point.objective = point.objective.map(|row| Row {
            estimate,
            variation,
            ..row
        });
        point
    };
    let slow = with_trials([10.0, 11.0, 10.0, 11.0], 0.11);
    for (costs, slow_is_on_front) in [
        ([10.1, 10.9, 10.2, 11.0], false),
        ([11.0, 12.0, 11.0, 12.0], true),
    ] {
        let mut points = [slow.clone(), with_trials(costs, 0.10)];
        mark_front(&mut points, &objective);
        assert_eq!(points.map(|point| point.on_front), [slow_is_on_front, true]);
    }
}
