//! Tests flow metrics and the thresholds that use them.

use indoc::indoc;

use edgelag_experiment::{
    self as experiment, CaseMetrics, Check, ExperimentResults, InconclusiveReason, MetricValue,
    MissingReason, Scope, Status, UntestedReason,
};
use edgelag_model::case::{
    FlowFailure, LocationFilter, MetricKey, MetricSelector, Stage, Stat, TimeFilter,
};
use edgelag_scenario::{Scenario, why_no_value};
use edgelag_sim::Execution;
use edgelag_test_support::fixtures::flows::{CACHED_SITE, SIGNUP};
use edgelag_test_support::lab;
use edgelag_test_support::lab::assert_near;
use edgelag_test_support::scenario_text::SMALL;

/// A single-case scenario and its results.
struct Run {
    scenario: Scenario,
    results: ExperimentResults,
}

impl Run {
    #[track_caller]
    fn new(text: &str) -> Run {
        let scenario = lab::load(text);
        let trials =
            experiment::run(&scenario.cases, 1, Execution::Partitioned, &|_| true).unwrap();
        let results = ExperimentResults::new(&trials);
        drop(trials);
        Run { scenario, results }
    }

    fn get(&self, selector: impl Into<MetricSelector>) -> Result<MetricValue, MissingReason> {
        CaseMetrics::new(&self.scenario.cases[0], &self.results.summary.cases()[0]).get(selector)
    }

    #[track_caller]
    fn number(&self, selector: impl Into<MetricSelector>) -> f64 {
        self.get(selector).unwrap().value()
    }
}

#[track_caller]
pub(crate) fn check(threshold: &str, text: &str) -> Check {
    let mut run = Run::new(&format!("require = ['{threshold}']\n{text}"));
    run.results.assessments.remove(0).checks.remove(0)
}

fn with_two_retries() -> String {
    SIGNUP.replace("retries = 3", "retries = 2")
}

fn by_cause(cause: FlowFailure) -> MetricKey {
    MetricKey::flow_failures_by(cause)
}

/// Checks flow time and retry metrics. Half the flows take 0.2 s with no retries, and the rest take
/// 3.2 s with three.
#[test]
fn successful_flows_report_time_and_retries() {
    let run = Run::new(SIGNUP);
    let max_retries = MetricKey::FLOW_RETRIES.with_stat(Stat::Max);

    assert_eq!(run.number(MetricKey::FLOW_FAILURES), 0.0);
    assert_near(run.number(MetricKey::flow_time(Stat::Mean)), 1.7);
    assert_near(run.number(MetricKey::FLOW_P99), 3.2);
    assert_eq!(run.number(MetricKey::FLOW_RETRIES), 1.5);
    assert_eq!(run.number(max_retries), 3.0);
}

/// Flows that start at location `a` run out of retries at 2.2 s, so they all fail. The failures
/// must be attributed to `a`, even though the reads happen at `b`.
#[test]
fn failures_are_grouped_by_cause_and_user_location() {
    let run = Run::new(&with_two_retries());
    let at = |location: &str| {
        MetricSelector::new(MetricKey::FLOW_FAILURES)
            .at_locations(LocationFilter::One(location.to_owned()))
    };

    assert_eq!(run.number(MetricKey::FLOW_FAILURES), 0.5);
    assert_eq!(run.number(by_cause(FlowFailure::ReadYourWrites)), 0.5);
    assert_eq!(run.number(at("a")), 1.0);
    assert_eq!(run.number(at("b")), 0.0);
    assert_near(run.number(MetricKey::FLOW_P99), 0.2);

    let not_exercised = Err(MissingReason::Untested(UntestedReason::NotExercised));
    assert_eq!(run.get(by_cause(FlowFailure::TooNew)), not_exercised);
}

#[test]
fn flow_time_is_missing_when_all_flows_fail() {
    let only_at_a = with_two_retries().replace(r#"at = ["a", "b"]"#, "at = 'a'");
    assert_eq!(
        check("flow_time.p99 < 9s", &only_at_a).value,
        Err(MissingReason::NoResponses)
    );
}

/// With no failures and an effective sample size of n, the failure rate's upper confidence bound is
/// 1 − 0.05^(1/n). For `CACHED_SITE`, n is the 20 deployments (4 trials × 5), not the 10,000
/// visits. For `SIGNUP`, n is all 800 flows (4 trials × 200), since each reads back its own write.
#[test]
fn zero_failure_bound_depends_on_change_count() {
    for (text, changes) in [(CACHED_SITE, 20.0), (SIGNUP, 800.0)] {
        let failure_rate = Run::new(text)
            .get(MetricKey::FLOW_FAILURES)
            .unwrap()
            .estimate;
        assert_eq!(failure_rate.value, 0.0);
        let (_, bound) = failure_rate.interval.unwrap();
        assert_near(bound, 1.0 - 0.05_f64.powf(1.0 / changes));
    }

    assert_eq!(
        check("flow_failures < 20%", CACHED_SITE).status,
        Status::Pass
    );
    assert_eq!(
        check("flow_failures < 1%", CACHED_SITE).status,
        Status::Inconclusive
    );
}

/// `FLOW_CHANGES` must count only the 20 deployments (4 trials × 5), and ignore standalone
/// single-key writes.
#[test]
fn standalone_writes_do_not_count_as_changes() {
    let editors = indoc! {"
        [client.editors]
        at = 'a'
        namespace = 'pages'
        arrivals.poisson = '1/s'
        mix.write = 1
    "};
    let run = Run::new(&format!("{CACHED_SITE}{editors}"));

    let visitors = Scope::for_flow("visitors");
    let changes = run
        .results
        .summary
        .get("", &visitors, MetricKey::FLOW_CHANGES);
    assert_eq!(changes.unwrap().estimate.n, 20);
}

#[test]
#[ignore = "slow"]
fn flow_without_changes_is_untested_despite_other_flows() {
    let no_deploys = CACHED_SITE.replace(
        r#"arrivals.every = "100s""#,
        "arrivals.poisson = '0.000001/h'",
    );
    let other_flow = indoc! {"
        [namespace.db]
        keys.count = 1000
        replicas = ['a']
        replication.single = {}
        [client.own]
        at = 'a'
        arrivals.every = '1s'
        steps = [{ write = 'db' }, { read = 'db' }]
    "};
    let untested = MissingReason::Untested(UntestedReason::Changes);

    for text in [no_deploys.clone(), format!("{no_deploys}{other_flow}")] {
        assert_eq!(Run::new(&text).get(MetricKey::FLOW_FAILURES), Err(untested));
        for threshold in ["flow_failures == 0", "flow_failures < 99%"] {
            assert_eq!(
                check(threshold, &text).inconclusive_reason,
                Some(InconclusiveReason::NoValue(untested))
            );
        }
    }
    let other_flow_check = check(
        "flow_failures{client=own} == 0",
        &format!("{no_deploys}{other_flow}"),
    );
    assert_eq!(other_flow_check.status, Status::Pass);
}

/// Pages are cached for a day, but the asset versions they reference are dropped after 5 h, so most
/// visits fail. A short run sees the failures because the 5 h elapse before measurement starts.
#[test]
#[ignore = "slow"]
fn short_run_detects_versions_dropped_after_hours() {
    let text = CACHED_SITE
        .replace("\"30s\"", "'24h'")
        .replace("\"40s\"", "'5h'");

    assert_ne!(check("flow_failures < 20%", &text).status, Status::Pass);
    for threshold in ["flow_failures == 0", "flow_failures.too_new == 0"] {
        assert_eq!(check(threshold, &text).status, Status::Fail, "{threshold}");
    }
    let too_old = check("flow_failures.too_old == 0", &text);
    assert_eq!(
        too_old.inconclusive_reason,
        Some(InconclusiveReason::NotGuaranteed)
    );
}

#[test]
fn infallible_flows_are_untested() {
    let text = CACHED_SITE.replace(r#"keep = "40s""#, "requires = 'nothing'");
    let untested = Err(MissingReason::Untested(UntestedReason::NotExercised));

    assert_eq!(check("flow_failures == 0", &text).value, untested);
    assert_eq!(
        check("flow_failures{client=deploy} == 0", CACHED_SITE).value,
        untested
    );
}

#[test]
fn deployment_counts_only_when_selected_or_failing() {
    let run = Run::new(CACHED_SITE);
    assert_eq!(run.number(MetricKey::FLOW_P99), 0.0);
    assert_near(
        run.number(MetricSelector::new(MetricKey::FLOW_P99).in_flow("deploy")),
        5.0,
    );

    // Take the deployer's location down for the whole run. Visitors are unaffected.
    let cut_off = CACHED_SITE
        .replace("b = {} }", "b = {}, c = {} }")
        .replace("[client.deploy]\nat = \"a\"", "[client.deploy]\nat = 'c'");
    let fault = indoc! {"
        [fault.down]
        what.site-down.at = 'c'
        start = '0s'
        for = '600s'
    "};
    let failure_rate = Run::new(&format!("{cut_off}{fault}"))
        .get(MetricKey::FLOW_FAILURES)
        .unwrap();

    assert_eq!(failure_rate.value(), 1.0);
    assert_eq!(failure_rate.flow.as_deref(), Some("deploy"));
}

/// The users' location is down for 20 s out of 100, and every flow in that period fails
/// immediately. By default, the failure rate must cover only the outage, so it is 100% rather than
/// 20%.
#[test]
fn flow_failures_default_to_fault_period() {
    let text = r#"
trials = 3
warmup = "0s"
duration = "100s"
network.rtt.constant = "0ms"
locations.own = { a = {}, b = {} }
[namespace.db]
keys.count = 100
replicas = ["a"]
replication.single = {}
[client.users]
at = "b"
arrivals.every = "1s"
steps = [{ write = "db" }, { read = "db" }]
[fault.down]
what.site-down.at = "b"
start = "40s"
for = "20s"
"#;
    let run = Run::new(text);
    let in_period =
        |period| run.number(MetricSelector::new(MetricKey::FLOW_FAILURES).in_period(period));

    assert_eq!(run.number(MetricKey::FLOW_FAILURES), 1.0);
    assert_eq!(run.number(by_cause(FlowFailure::Error)), 1.0);
    assert_eq!(in_period(TimeFilter::stage(Stage::Before)), 0.0);
    assert_eq!(in_period(TimeFilter::stage(Stage::After)), 0.0);

    assert_eq!(check("flow_failures < 50%", text).status, Status::Fail);
}

#[test]
fn rejects_invalid_labels() {
    for (threshold, message) in [
        (
            "flow_failures{client=visitor} < 1%",
            "has no client with steps named `visitor`",
        ),
        (
            "flow_failures{namespace=pages} < 1%",
            "`flow_failures` is reported only for whole flows",
        ),
        (
            "stale_rate{client=visitors} < 1%",
            "`stale_rate` is reported only for all clients combined",
        ),
        ("flow_time < 1s", "for example: `flow_time.p99`"),
        (
            "flow_time{location=b}.p99 < 1s",
            "only for all locations combined",
        ),
        ("broken flows < 1%", "use `flow_failures`"),
    ] {
        let error =
            lab::try_load(&format!("require = ['{threshold}']\n{CACHED_SITE}"), "").unwrap_err();
        assert!(error.contains(message), "{error}");
    }
}

#[track_caller]
fn missing_value_reason(threshold: &str, text: &str) -> String {
    let scenario = lab::load(&format!("require = ['{threshold}']\n{text}"));
    let case = &scenario.cases[0];
    why_no_value(case, &case.thresholds[0].selector).expect("there is a reason")
}

#[test]
fn missing_values_are_explained() {
    for threshold in ["flow_failures < 1%", "flow_time.p99 < 1s"] {
        assert_eq!(
            missing_value_reason(threshold, SMALL),
            "no client has `steps`, so there are no flows"
        );
    }

    assert_eq!(
        missing_value_reason("flow_retries < 1", CACHED_SITE),
        "no step has `retries`"
    );
    assert_eq!(
        missing_value_reason("flow_failures.read_your_writes == 0", CACHED_SITE),
        "no step can fail for this reason"
    );
    assert_eq!(
        missing_value_reason(
            "flow_failures{client=visitors, location=a} == 0",
            CACHED_SITE
        ),
        "no flow of `visitors` begins at a"
    );
    assert_eq!(
        missing_value_reason("flow_failures{client=deploy} == 0", CACHED_SITE),
        "no step of `deploy` can fail, or requires a version that changes"
    );
}
