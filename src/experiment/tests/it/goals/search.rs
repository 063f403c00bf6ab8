//! Which cases the search gives its trials to, in scenarios with a known best case.

use indoc::formatdoc;

use edgelag_experiment::{
    self as experiment, Assessment, CaseTrials, Missing, Plan, Results, Search, Status, TrialId,
};
use edgelag_model::case::Case;
use edgelag_sim::Execution;
use edgelag_test_support::fixtures::goals::{TTL, requiring};
use edgelag_test_support::lab;

fn all_trials(cases: &[Case]) -> Vec<CaseTrials<'_>> {
    experiment::run(cases, 1, Execution::Direct, &|_| true).unwrap()
}

/// Searches, and assesses each case with the trials that it got.
fn search(goals: &[&str], text: &str) -> Vec<Assessment> {
    let cases = lab::load(&requiring(goals, text)).cases;
    search_in(&cases, &all_trials(&cases))
}

/// As [`search`], with trials that are taken from `all` when the search asks for them.
fn search_in(cases: &[Case], all: &[CaseTrials]) -> Vec<Assessment> {
    let first_trials = |case: usize, count: usize| CaseTrials {
        trials: all[case].trials[..count].to_vec(),
        numbers: all[case].numbers[..count].to_vec(),
        ..all[case]
    };

    let plan = Plan {
        cases,
        execution: Execution::Direct,
        until: None,
    };
    let mut search = Search::new(&plan, cases[0].objective.as_ref().unwrap());
    while search.next_trials().is_some() {
        let read = |ids: &[TrialId]| Ok::<_, ()>(first_trials(ids[0].case, ids.len()));
        search.analyse(read).unwrap();
    }
    let result = search.finish();

    let mut outcomes = Vec::new();
    for (case, &count) in result.trials.iter().enumerate() {
        outcomes.push(CaseTrials {
            analyses: result.analyses,
            ..first_trials(case, count as usize)
        });
    }
    Results::of(&outcomes).assessments
}

fn trials(cases: &[Assessment]) -> Vec<u32> {
    cases.iter().map(|case| case.trials).collect()
}

fn statuses(cases: &[Assessment]) -> Vec<Status> {
    cases.iter().map(Assessment::status).collect()
}

/// The longest TTL with less than 22 % stale reads is 4 s, with 2/9 fetches a second. The others
/// get only as many trials as are needed to exclude them.
#[test]
fn only_the_best_case_gets_all_trials() {
    let cases = search(&["stale_rate < 22%"], TTL);

    assert_eq!(statuses(&cases)[..3], [Status::Meets; 3]);
    assert_eq!(statuses(&cases)[3..], [Status::Misses; 2]);
    assert_eq!(cases[2].trials, 16);
    assert!(
        trials(&cases).iter().sum::<u32>() <= 16 + 4 * 8,
        "{:?}",
        trials(&cases)
    );

    let fetches = cases[2].objective_value().unwrap().value();
    assert!((fetches / (2.0 / 9.0) - 1.0).abs() < 0.02, "{fetches}");
}

/// Each operation of these variants takes one round trip, so `near` is surely the faster one.
const NEAR_AND_FAR: &str = r#"trials = 8
duration = "20s"
minimize = "read.mean"
network.rtt.constant = "200ms"
[namespace.kv]
keys.count = 1
replicas = ["IAD"]
replication.single = {}
cache.edge = { ttl = "1ms" }
[client.users]
at = "FRA"
namespace = "kv"
arrivals.poisson = "100/s"
[variant.far]
site.origin = { at = "IAD", servers = 8, service.read = "1ms" }
[variant.near]
network.rtt.constant = "10ms"
"#;

#[test]
fn no_case_is_dropped_for_one_that_cannot_be_chosen() {
    let servers = "site.origin = { at = 'IAD', servers = 8, service.read = '1ms' }\n";
    let far_trials =
        |goals: &[&str], near: &str| search(goals, &format!("{NEAR_AND_FAR}{near}"))[0].trials;
    assert_eq!(far_trials(&[], servers), 4, "`near` is a valid choice");

    assert_eq!(far_trials(&[], ""), 8, "its load is not simulated");

    // Without coalescing, 100 reads a second of 9.5 ms each load one server to 95 %.
    let saturated = "site.origin = { at = 'IAD', servers = 1, service.read = '9.5ms' }\n\
                     namespace.kv.cache.edge = 'off'\n";
    assert_eq!(far_trials(&[], saturated), 8, "it is saturated");

    let forbidden =
        format!("{servers}namespace.kv.limits = {{ min_ttl = '30s', source = 'test' }}\n");
    assert_eq!(far_trials(&[], &forbidden), 8, "it is forbidden");

    let undecided = format!("{servers}namespace.kv.timeout = '1s'\n");
    assert_eq!(
        far_trials(&["error_rate < 0.0001%"], &undecided),
        8,
        "it is undecided"
    );
}

/// `near` meets the goal in its first four trials, so `far` is set aside. Then `near` has a trial
/// with reads of 400 ms, and the search must return to `far`.
#[test]
fn a_case_that_was_set_aside_returns_if_the_better_one_misses() {
    let servers = "site.origin = { at = 'IAD', servers = 8, service.read = '1ms' }\n";
    let text = requiring(&["read.max < 300ms"], &format!("{NEAR_AND_FAR}{servers}"));
    let cases = lab::load(&text).cases;
    let slow_cases = lab::load(&text.replace("10ms", "400ms")).cases;

    let mut all = all_trials(&cases);
    assert_eq!(trials(&search_in(&cases, &all)), [4, 8]);

    all[1].trials[7] = all_trials(&slow_cases)[1].trials.remove(7);
    let assessments = search_in(&cases, &all);
    assert_eq!(statuses(&assessments), [Status::Meets, Status::Misses]);
    assert_eq!(trials(&assessments), [8, 8]);
}

/// Two cities, and a hub without users between them. Nine of ten reads come from FRA.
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

/// The value of the objective in each case, in whole milliseconds.
fn milliseconds(cases: &[Assessment]) -> Vec<f64> {
    cases
        .iter()
        .map(|case| case.objective_value().unwrap().value())
        .map(|seconds| (seconds * 1e3).round())
        .collect()
}

/// By hand: the slower city waits 100, 60 and 100 ms; the faster one 0, 50 and 0 ms; the mean
/// reader 10, 51 and 90 ms.
#[test]
fn the_worst_city_is_the_objective() {
    let lowest = search(&[], HUB);
    assert_eq!(milliseconds(&lowest), [100.0, 60.0, 100.0]);
    assert_eq!(trials(&lowest), [4, 8, 4]);

    let highest = search(&[], &HUB.replace("minimize", "maximize"));
    assert_eq!(milliseconds(&highest), [0.0, 50.0, 0.0]);
    assert_eq!(trials(&highest), [4, 8, 4]);

    let overall = search(&[], &HUB.replace(r#"{location="each"}"#, ""));
    assert_eq!(trials(&overall), [8, 4, 4]);
}

/// If SIN is cut off, no case answers both cities. The latency of the other city is no objective.
#[test]
fn a_city_without_answers_leaves_the_objective_unknown() {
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
            Some(Err(Missing::NoAnswers)),
            "{}",
            case.case
        );
    }
}

/// All keys are overwritten while a link is slow. With a TTL of an hour no read is fresh again
/// before the end of the trial, so this is worse than a TTL of 5 s. Eight trials are enough to show
/// it (1 − 2 · 0.5^8 exceeds the 98.3 % required at each of three interim analyses).
#[test]
fn a_case_that_never_recovers_is_worse() {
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
    let cases = search(&["error_rate == 0"], text);

    assert_eq!(trials(&cases), [8, 16]);
    assert_eq!(cases[0].objective_value().unwrap().value(), f64::INFINITY);
}
