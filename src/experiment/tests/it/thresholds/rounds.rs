//! Tests adaptive trial allocation on scenarios with known results.

use indoc::formatdoc;

use edgelag_experiment::{
    Assessment, CaseTrials, ExperimentPlan, InterimResult, MissingReason, Status, next_round,
};
use edgelag_sim::{Execution, run_trial};
use edgelag_stats::InterimAnalyses;
use edgelag_test_support::fixtures::thresholds::{TTL, with_thresholds};
use edgelag_test_support::lab;

/// Runs rounds until no case needs more trials, then returns each case's final assessment.
fn search(thresholds: &[&str], text: &str) -> Vec<Assessment> {
    let scenario = lab::load(&with_thresholds(thresholds, text));
    let cases = &scenario.cases;
    let execution = Execution::Partitioned;
    let plan = ExperimentPlan { cases, execution };
    let mut all_trials: Vec<_> = cases
        .iter()
        .map(|case| CaseTrials::new(case, &plan))
        .collect();

    let mut counts: Vec<u32> = cases.iter().map(|case| case.plan.rounds.pilot()).collect();
    loop {
        for (case_trials, count) in all_trials.iter_mut().zip(counts) {
            case_trials.analyses =
                InterimAnalyses::new(case_trials.case.plan.rounds.totals().count() as u32);
            for trial in case_trials.trials.len() as u32..count {
                let result = run_trial(case_trials.case, trial, execution, 1, &|_| true);
                case_trials.insert(trial, result.unwrap());
            }
        }

        let interim_results: Vec<InterimResult> =
            all_trials.iter().map(InterimResult::new).collect();
        match next_round(&scenario, &interim_results) {
            Some(next) => counts = next,
            None => {
                return interim_results
                    .into_iter()
                    .map(|result| result.assessment)
                    .collect();
            }
        }
    }
}

fn trial_counts(cases: &[Assessment]) -> Vec<u32> {
    cases.iter().map(|case| case.trials).collect()
}

fn statuses(cases: &[Assessment]) -> Vec<Status> {
    cases.iter().map(Assessment::status).collect()
}

/// Returns the [`TTL`] scenario with a small effort budget in place of its fixed trial count.
fn ttl_sweep() -> String {
    TTL.replace("trials = 16", "effort = 0.05")
}

/// Checks that only the best passing case (the third, at 2/9 fetches/s) may run past the first
/// round. The stale rates are 3.2%, 7.5%, 15.6%, 29.3%, and 48.6%, against a 22% threshold.
#[test]
fn clear_verdicts_stop_after_first_round() {
    let cases = search(&["stale_rate < 22%"], &ttl_sweep());

    assert_eq!(statuses(&cases)[..3], [Status::Pass; 3]);
    assert_eq!(statuses(&cases)[3..], [Status::Fail; 2]);
    assert_eq!(trial_counts(&cases)[3..], [10, 10]);
    assert_eq!(trial_counts(&cases)[..2], [10, 10]);

    let fetches = cases[2].objective_value().unwrap().value();
    assert!((fetches / (2.0 / 9.0) - 1.0).abs() < 0.02, "{fetches}");
}

#[test]
fn only_borderline_case_exhausts_budget() {
    let cases = search(&["stale_rate < 15.63%"], &ttl_sweep());
    let budget = lab::load(&ttl_sweep()).cases[2].plan.rounds.last();

    assert_eq!(cases[2].status(), Status::Inconclusive);
    assert!(budget > 100, "{budget}");
    assert_eq!(trial_counts(&cases), [10, 10, budget, 10, 10]);
}

#[test]
fn undecidable_max_stops_early() {
    let cases = search(&["read.max < 1s"], &ttl_sweep());
    let budget = lab::load(&ttl_sweep()).cases[0].plan.rounds.last();

    assert_eq!(statuses(&cases), [Status::Inconclusive; 5]);
    assert!(
        trial_counts(&cases)
            .iter()
            .all(|&trials| trials <= budget / 8)
    );
}

/// A scenario with clients in FRA (90% of reads) and SIN. The DXB hub lies between them and has no
/// clients.
const HUB: &str = r#"trials = 8
duration = "10s"
minimize = 'read{location="each"}.mean'
network.rtt.constant = "100ms"
[[network.link]]
from = "FRA"
to = "DXB"
legs = { request = "25ms", response = "25ms" }
[[network.link]]
from = "SIN"
to = "DXB"
legs = { request = "30ms", response = "30ms" }
[namespace.kv]
keys.count = 1
replicas = ["FRA"]
replication.single = {}
[client.many]
at = "FRA"
namespace = "kv"
arrivals.poisson = "90/s"
[client.few]
at = "SIN"
namespace = "kv"
arrivals.poisson = "10/s"
[sweep."namespace.kv.replicas".values]
west = ["FRA"]
hub = ["DXB"]
east = ["SIN"]
"#;

/// Returns each case's objective value, rounded to the nearest millisecond.
fn objective_millis(cases: &[Assessment]) -> Vec<f64> {
    cases
        .iter()
        .map(|case| case.objective_value().unwrap().value())
        .map(|seconds| (seconds * 1e3).round())
        .collect()
}

/// The objective must use each placement's worst location: the slower one when minimizing (100, 60,
/// and 100 ms) and the faster one when maximizing (0, 50, and 0 ms). The overall means are 10, 51,
/// and 90 ms.
#[test]
fn objective_uses_worst_location() {
    let lowest = search(&[], HUB);
    assert_eq!(objective_millis(&lowest), [100.0, 60.0, 100.0]);

    let highest = search(&[], &HUB.replace("minimize", "maximize"));
    assert_eq!(objective_millis(&highest), [0.0, 50.0, 0.0]);

    let overall = search(&[], &HUB.replace(r#"{location="each"}"#, ""));
    assert!(objective_millis(&overall).is_sorted());
}

/// With SIN partitioned, no placement serves both locations. The objective must not fall back to
/// the reachable location's latency.
#[test]
fn location_without_responses_leaves_objective_unknown() {
    let text = formatdoc! {"
        {HUB}[fault.cut]
        what.partition.at = ['SIN']
        start = '0s'
        for = '10s'
    "}
    .replace("keys.count = 1", "keys.count = 1\ntimeout = '150ms'");

    for case in search(&[], &text) {
        assert_eq!(
            case.objective,
            Some(Err(MissingReason::NoResponses)),
            "{}",
            case.case
        );
    }
}

/// A burst overwrites every key during the fault. With a 5 s TTL, reads recover. With a 1 h TTL,
/// they stay stale for the rest of the trial, which must rank worse.
#[test]
fn unrecovered_case_has_infinite_recovery_time() {
    let text = r#"seed = 5
trials = 16
duration = "60s"
minimize = "recovery"
network.rtt.constant = "20ms"
[namespace.kv]
keys.count = 10
replicas = ["IAD"]
replication.single = {}
cache.edge = { ttl = "5s" }
[client.users]
at = "SIN"
namespace = "kv"
arrivals.poisson = "20/s"
[client.writers]
at = "IAD"
namespace = "kv"
arrivals.bursts = { at = ["21s"], for = "1s", rate = "200/s" }
mix = { write = 1 }
[fault.slow]
what.link-slow = { from = "IAD", to = "SIN", added = "1ms" }
start = "20s"
for = "5s"
[sweep]
"namespace.kv.cache.edge.ttl" = ["1h", "5s"]
"#;
    let cases = search(&[], text);

    assert!(cases[1].objective_value().unwrap().value().is_finite());
    assert_eq!(cases[0].objective_value().unwrap().value(), f64::INFINITY);
}
