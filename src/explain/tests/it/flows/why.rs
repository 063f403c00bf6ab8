//! Tests `why` on failed flows. The recorded failures must match the trial's counters, and the
//! narrative must match the scenario.

use indoc::formatdoc;

use edgelag_base::Duration;
use edgelag_explain::{
    Example, FlowExplanation, Narrative, RecordedTrial, WhyQuery, check_recordable,
};
use edgelag_model::case::FlowFailure;
use edgelag_scenario::Scenario;
use edgelag_sim::record_trial;
use edgelag_test_support::fixtures::flows::DEPLOYMENT;
use edgelag_test_support::generator::{Feature, READS_AND_WRITES, Scenarios};
use edgelag_test_support::lab::{load, load_with};
use edgelag_test_support::phrases::assert_contains_all;
use edgelag_test_support::pictures::{assert_labels_legible, words};

/// A job that can't read its own write: the backup lags by 10 s, but the last retry starts only 3 s
/// after the first attempt.
const SIGNUP: &str = r#"
    duration = "2min"
    trials = 4
    [namespace.db]
    keys.count = 10
    replicas = ["IAD", "FRA"]
    [namespace.db.replication.primary-backup]
    primary = "IAD"
    mode = "asynchronous"
    read_from = "nearest"
    lag = "10s"
    [client.signup]
    at = "IAD"
    arrivals.poisson = "1/s"
    [[client.signup.steps]]
    session = "job"
    write = "db"
    [[client.signup.steps]]
    session = "job"
    read = "db"
    at = "FRA"
    after = "200ms"
    retries = { retries = 3, backoff = "1s", growth = "constant", jitter = false }
"#;

/// Flows that use two keys from the same namespace. The keys' cache entries expire at different
/// times.
const ONE_NAMESPACE: &str = r#"
    duration = "10min"
    trials = 4
    [namespace.shop]
    keys.count = 8
    replicas = ["IAD"]
    replication.single = {}
    cache.edge.ttl = "20s"
    [client.editors]
    at = "IAD"
    arrivals.poisson = "2/min"
    steps = [{ write = "shop", key = "archive" }, { write = "shop", key = "index" }]
    [client.readers]
    at = ["FRA", "NRT"]
    per_location = true
    arrivals.poisson = "2/s"
    steps = [{ read = "shop", key = "index" }, { read = "shop", key = "archive" }]
    [client.lists]
    at = ["FRA", "NRT"]
    per_location = true
    arrivals.poisson = "2/s"
    steps = [{ read = "shop", key = "index" }]
"#;

/// Overrides that deploy the assets 5 s after the page. Visitors require assets at least as new as
/// their page.
const WRONG_ORDER: [&str; 3] = [
    r#"client.deploy.steps=[{ write = "pages" }, { write = "assets", after = "5s" }]"#,
    r#"client.visitors.steps=[{ read = "pages" }, { read = "assets", requires = "at-least" }]"#,
    "namespace.pages.cache={}",
];

const OUTAGE: [&str; 2] = [
    r#"fault.cut={ what.partition.at = ["FRA"], start = "100s", for = "900s" }"#,
    "namespace.pages.cache={}",
];

fn to_strings(settings: &[&str]) -> Vec<String> {
    settings.iter().map(|&setting| setting.to_owned()).collect()
}

/// A failed flow's explanation and its rendered output. `text` holds the narrative's heading and
/// sentences, and `chart` holds the chart's text.
struct ExplainedFlow {
    flow: FlowExplanation,
    text: String,
    chart: String,
}

fn explain(text: &str, settings: &[&str], query: &WhyQuery) -> Vec<ExplainedFlow> {
    explain_scenario(&load_with(text, &to_strings(settings)), query)
}

fn explain_scenario(scenario: &Scenario, query: &WhyQuery) -> Vec<ExplainedFlow> {
    let trial = RecordedTrial::find(scenario, query).unwrap();

    let mut explanations = Vec::new();
    for example in trial.examples() {
        let narrative = Narrative::new(trial.case, &example);
        let (story, svg) = (narrative.render(), narrative.to_svg());
        let Example::FailedFlow(flow) = example else {
            continue;
        };
        assert_labels_legible(&story.heading, &svg);

        explanations.push(ExplainedFlow {
            flow: *flow,
            text: format!("{}\n{}", story.heading, story.sentences.join("\n")),
            chart: words(&svg).replace('\u{a0}', " "),
        });
    }

    explanations
}

fn explain_typical(text: &str, settings: &[&str]) -> ExplainedFlow {
    let mut explanations = explain(text, settings, &WhyQuery::default());
    assert_eq!(explanations.len(), 1);
    explanations.remove(0)
}

/// Checks the explanation for a stale cached page that references deleted assets.
///
/// Visits start failing 10 s after the new assets commit and keep failing until the cached page
/// expires. The new page commits 5 s after the assets and the TTL is 60 s, so failures end within
/// 65 s of the asset commit, plus network delay.
#[test]
fn stale_page_requires_deleted_assets() {
    let ExplainedFlow { flow, text, chart } = explain_typical(DEPLOYMENT, &[]);
    let page = flow.earlier.as_ref().unwrap();
    let page_write = page.write.unwrap();
    let asset_write = flow.last.write.unwrap();

    let commit_gap = page_write.committed_at.since(asset_write.committed_at);
    assert!(
        (5.0..5.1).contains(&commit_gap.as_secs_f64()),
        "{commit_gap:?}"
    );
    let age = flow.flow().required_retention.unwrap().as_secs_f64();
    assert!((10.0..65.5).contains(&age), "{age}");

    // Assets aren't cached, so the read reaches the store shortly after the step starts.
    let since_commit = flow
        .last
        .operation
        .started_at
        .since(asset_write.committed_at);
    assert!((0.0..0.2).contains(&(age - since_commit.as_secs_f64())));
    let entry = page.stale.as_ref().unwrap().value_path.edge.unwrap();
    assert!(entry.held.expires > page.operation.started_at);

    assert_contains_all(
        &text,
        &[
            "the old version of assets is no longer kept",
            "Writer in Washington writes assets",
            "Edge cache in Frankfurt (pages) stores the old value",
            "reads pages and gets the old value",
            "Store (assets) drops the old value after 10 s",
        ],
    );
    assert_contains_all(
        &chart,
        &[
            "Store (assets)",
            "Store (pages)",
            "Edge cache in Frankfurt (pages)",
        ],
    );
}

/// Checks that the narrative lists two writes with the same commit time in flow step order.
#[test]
fn simultaneous_writes_keep_step_order() {
    for (first, second) in [("assets", "pages"), ("pages", "assets")] {
        let steps =
            format!("client.deploy.steps=[{{ write = '{first}' }}, {{ write = '{second}' }}]");
        let ExplainedFlow { text, .. } = explain_typical(DEPLOYMENT, &[&steps]);

        let position = |key: &str| text.find(&format!("writes {key}")).unwrap();
        assert!(position(first) < position(second), "{text}");
    }
}

/// Checks that the narrative shows the cache fetching assets that are newer than the visitor's
/// page.
///
/// Visitors request the assets 30 s after the page. Each key gets one read per second, so almost
/// every visitor hits a cache entry that an earlier visitor filled.
#[test]
fn shows_cache_that_fetched_too_new_version() {
    let settings = [
        "namespace.assets.cache.edge.ttl=60s",
        "client.visitors.arrivals.poisson=4/s",
        "client.visitors.steps.2.after=30s",
    ];
    let ExplainedFlow { text, chart, .. } = explain_typical(DEPLOYMENT, &settings);
    assert_contains_all(&text, &["Cache (assets) fetches the new value"]);
    assert_contains_all(&chart, &["Cache (assets)"]);
}

/// Checks that a flow that fails without a stale read isn't described as stale. With caching off,
/// the visitor reads the page before its next version commits, then reads the assets 30 s later.
#[test]
fn page_left_open_is_not_labeled_stale() {
    let settings = [
        "namespace.pages.cache={}",
        "client.visitors.steps.2.after=30s",
    ];
    let ExplainedFlow { flow, chart, .. } = explain_typical(DEPLOYMENT, &settings);

    assert_eq!(flow.flow().cause, FlowFailure::TooNew);
    assert!(flow.steps().all(|step| step.stale.is_none()));
    assert!(!chart.contains("stale"), "{chart}");
}

/// Checks that the narrative blames the uncommitted asset write when a visitor reads the assets in
/// the 5 s gap between the page commit and the asset commit.
#[test]
fn page_deployed_first_lacks_assets() {
    let ExplainedFlow { flow, text, .. } = explain_typical(DEPLOYMENT, &WRONG_ORDER);

    let committed = flow.last.write.unwrap().committed_at;
    let secs_until_commit = committed
        .since(flow.last.operation.started_at)
        .as_secs_f64();
    assert!(
        0.0 < secs_until_commit && secs_until_commit < 5.1,
        "{secs_until_commit}"
    );
    assert_contains_all(
        &text,
        &[
            "which doesn't match pages",
            "the write to assets hasn't committed yet",
        ],
    );
}

/// Checks that the narrative blames the job's own write, even though the backup is also missing
/// earlier writes to the key. All four read attempts reach the backup before the job's write does.
#[test]
fn retries_run_out_before_own_write_replicates() {
    for second in [30, 60, 90] {
        let query = WhyQuery {
            client: Some("signup".to_owned()),
            at: Some(format!("{second}s")),
            ..WhyQuery::default()
        };
        let settings = ["namespace.db.keys.count=1"];
        let ExplainedFlow { flow, text, chart } = explain(SIGNUP, &settings, &query).remove(0);

        let own_write = flow.flow().first();
        let stale = flow.last.stale.as_ref().unwrap();
        assert_eq!(stale.missed.record.version(), own_write.version());
        assert_eq!(flow.flow().attempts[1].len(), 4);
        assert!((own_write.started_at.as_secs_f64() - f64::from(second)).abs() < 10.0);

        assert_contains_all(
            &text,
            &[
                "a replica lags behind",
                "Job in Washington writes db",
                "Replica in Frankfurt returns the old value",
            ],
        );
        assert_contains_all(&chart, &["Replica in Frankfurt", "makes attempt 4"]);
    }
}

#[test]
fn keys_in_same_namespace_are_labeled_by_name() {
    let query = WhyQuery {
        client: Some("readers".to_owned()),
        each_cause: true,
        ..WhyQuery::default()
    };
    let explanations = explain(ONE_NAMESPACE, &[], &query);

    let causes: Vec<FlowFailure> = explanations
        .iter()
        .map(|explanation| explanation.flow.flow().cause)
        .collect();
    assert!(causes.contains(&FlowFailure::TooNew));
    assert!(causes.contains(&FlowFailure::TooOld));
    assert!(explanations[0].flow.pick.candidate_count >= explanations[1].flow.pick.candidate_count);
    for ExplainedFlow { flow, chart, .. } in explanations {
        assert_ne!(flow.flow().first().key, flow.flow().last().key);
        assert_contains_all(&chart, &["Store (index)", "Store (archive)"]);
    }
}

#[test]
fn failed_step_names_fault() {
    let ExplainedFlow { text, chart, .. } = explain_typical(DEPLOYMENT, &OUTAGE);
    assert_contains_all(&text, &["a request fails", "Fault `cut` is active"]);
    assert_contains_all(&chart, &["Fault ", "fails after"]);
}

/// A scenario's TOML source plus overrides.
struct Variant {
    text: &'static str,
    settings: Vec<&'static str>,
}

impl Variant {
    fn new(text: &'static str, settings: Vec<&'static str>) -> Variant {
        Variant { text, settings }
    }
}

/// Returns scenarios that cover every failure cause, as well as multi-key steps, overlapping
/// deployments, and sessions.
fn variants() -> Vec<Variant> {
    let several_keys = vec![
        "client.visitors.steps.1.keys=2",
        "client.visitors.steps.2.keys=3",
    ];
    let overlapping = vec![
        r#"client.deploy.arrivals={ poisson = "10/min" }"#,
        r#"client.deploy.steps.2.after={ uniform = { min = "0s", max = "60s" } }"#,
    ];
    let same_key = vec![
        r#"client.visitors.steps.1={ read = "assets" }"#,
        "client.visitors.steps.2.after=30s",
    ];
    let outage = vec![OUTAGE[0], "client.visitors.steps.2.keys=3"];

    vec![
        Variant::new(DEPLOYMENT, vec![]),
        Variant::new(DEPLOYMENT, several_keys),
        Variant::new(DEPLOYMENT, overlapping),
        Variant::new(DEPLOYMENT, same_key),
        Variant::new(DEPLOYMENT, WRONG_ORDER.to_vec()),
        Variant::new(DEPLOYMENT, outage),
        Variant::new(SIGNUP, vec!["client.signup.sessions.users=5"]),
        Variant::new(ONE_NAMESPACE, vec![]),
    ]
}

/// For each step and cause, the history must hold exactly as many failed flows as the counters
/// report.
#[test]
fn recorded_failures_match_counters() {
    for Variant { text, settings } in variants() {
        let scenario = load_with(text, &to_strings(&settings));
        let (trial_result, history) = record_trial(&scenario.cases[0], 0).unwrap();
        assert!(!history.failed_flows.is_empty(), "{settings:?}");

        let mut flow_counters = trial_result.flows;
        for flow in &history.failed_flows {
            flow_counters[flow.flow].total.steps[flow.last_step()].failed[flow.cause as usize] -= 1;
        }
        let mut steps = flow_counters.iter().flat_map(|counters| &counters.steps);
        assert!(steps.all(|step| step.failed == [0; 4]), "{settings:?}");
    }
}

/// Checks that when two steps see mismatched versions, one saw the write that the explanation
/// blames and the other missed it. Overlapping deployments are exempt.
#[test]
#[ignore = "slow"]
fn decisive_write_separates_steps() {
    for Variant { text, settings } in variants() {
        let case = &load_with(text, &to_strings(&settings)).cases[0];
        for client in &case.flows {
            for at in [None, Some("40s"), Some("110s"), Some("400s"), Some("1100s")] {
                let query = WhyQuery {
                    client: Some(client.name.clone()),
                    at: at.map(str::to_owned),
                    each_cause: at.is_none(),
                    ..WhyQuery::default()
                };
                for explained in explain(text, &settings, &query) {
                    assert_consistent(&explained);
                }
            }
        }
    }
}

/// Checks that explanations are consistent across random scenarios that combine any replication
/// policy with faults, caches, updates, and change streams.
#[test]
#[ignore = "slow"]
fn explains_failed_flows_in_random_scenarios() {
    let scenarios = Scenarios::any_policy()
        .mixes(&[READS_AND_WRITES])
        .always(Feature::Flows)
        .allow(&[
            Feature::Outages,
            Feature::Sessions,
            Feature::SecondNamespace,
            Feature::ChangeStreams,
        ])
        .sometimes(Feature::Caches, 67);

    let mut causes = [0; FlowFailure::ALL.len()];
    scenarios.check(80, |sample| {
        if check_recordable(sample.scenario(), sample.case(), 0).is_err() {
            return;
        }
        for client in &sample.case().flows {
            let query = WhyQuery {
                client: Some(client.name.clone()),
                each_cause: true,
                ..WhyQuery::default()
            };
            for explained in explain_scenario(sample.scenario(), &query) {
                assert_consistent(&explained);
                causes[explained.flow.flow().cause as usize] += 1;
            }
        }
    });
    assert!(causes.iter().all(|&count| count > 0), "{causes:?}");
}

#[track_caller]
fn assert_consistent(ExplainedFlow { flow, text, .. }: &ExplainedFlow) {
    let Some(earlier) = &flow.earlier else {
        assert!(flow.flow().last().failure().is_some(), "{text}");
        return;
    };
    let (older, newer) = match flow.flow().cause {
        FlowFailure::TooNew => (earlier, &flow.last),
        _ => (&flow.last, earlier),
    };

    // `write` can be `None`, because a read may observe a write that never commits.
    assert_eq!(
        newer.is_new(newer.operation.version()),
        newer.write.is_some(),
        "{text}"
    );
    assert_eq!(
        older.is_new(older.operation.version()) && flow.flow().cause != FlowFailure::TooNew,
        text.contains("overlap"),
        "{text}"
    );

    if let Some(age) = flow.flow().required_retention
        && age > Duration::ZERO
    {
        assert!(
            newer.write.unwrap().committed_at + age <= newer.operation.ended_at(),
            "{text}"
        );
    }
    if let Some(stale) = &older.stale {
        assert_eq!(stale.missed.committed_at, older.write.unwrap().committed_at);
    }
}

/// `why` picks the first case with failed flows, and falls back to the first case with stale reads.
#[test]
fn prefers_case_with_failed_flows() {
    for (keep, expected_case) in [("10s", 1), ("2h", 0)] {
        let variants = formatdoc! {r#"
            [variant.a]
            client.visitors.steps.2.keep = "1h"
            [variant.b]
            client.visitors.steps.2.keep = "{keep}""#};
        let scenario = load(&format!("{DEPLOYMENT}\n{variants}"));
        let trial = RecordedTrial::find(&scenario, &WhyQuery::default()).unwrap();
        assert_eq!(trial.case_index, expected_case, "{keep}");
    }
}
