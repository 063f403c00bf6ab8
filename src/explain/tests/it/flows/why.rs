//! `why` explains a failed flow: what it records agrees with the counts of the trial, and its story
//! with the scenario.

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
use edgelag_test_support::phrases::assert_says;
use edgelag_test_support::pictures::{assert_clear_texts, words};

/// The backup lags by 10 s, and the last retry comes 3 s after the first attempt.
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

/// Two keys in one namespace, whose entries in the cache expire at different times.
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

/// The second step of a visit needs this version or a newer one, which is written 5 s too late.
const WRONG_ORDER: [&str; 3] = [
    r#"client.deploy.steps=[{ write = "pages" }, { write = "assets", after = "5s" }]"#,
    r#"client.visitors.steps=[{ read = "pages" }, { read = "assets", requires = "at-least" }]"#,
    "namespace.pages.cache={}",
];

const OUTAGE: [&str; 2] = [
    r#"fault.cut={ what.partition.at = ["FRA"], start = "100s", for = "900s" }"#,
    "namespace.pages.cache={}",
];

fn strings(settings: &[&str]) -> Vec<String> {
    settings.iter().map(|&one| one.to_owned()).collect()
}

/// An explained flow, its heading and sentences as one text, and the words of its chart.
struct Explained {
    flow: FlowExplanation,
    text: String,
    chart: String,
}

fn explain(text: &str, settings: &[&str], query: &WhyQuery) -> Vec<Explained> {
    explain_in(&load_with(text, &strings(settings)), query)
}

fn explain_in(scenario: &Scenario, query: &WhyQuery) -> Vec<Explained> {
    let trial = RecordedTrial::find(scenario, query).unwrap();

    let mut explained = Vec::new();
    for example in trial.examples() {
        let narrative = Narrative::new(trial.case, &example);
        let (story, svg) = (narrative.to_story(), narrative.to_svg());
        let Example::FailedFlow(flow) = example else {
            continue;
        };
        assert_clear_texts(&story.heading, &svg);

        explained.push(Explained {
            flow: *flow,
            text: format!("{}\n{}", story.heading, story.sentences.join("\n")),
            chart: words(&svg).replace('\u{a0}', " "),
        });
    }

    explained
}

fn typical(text: &str, settings: &[&str]) -> Explained {
    let mut explained = explain(text, settings, &WhyQuery::default());
    assert_eq!(explained.len(), 1);
    explained.remove(0)
}

/// A visit fails from 10 s after the commit of the assets until the old page expires. The page
/// commits 5 s after the assets and was cached before that, so this is at most 65 s, plus its way.
#[test]
fn an_old_page_needs_assets_that_are_gone() {
    let Explained { flow, text, chart } = typical(DEPLOYMENT, &[]);
    let page = flow.earlier.as_ref().unwrap();
    let page_write = page.write.unwrap();
    let asset_write = flow.last.write.unwrap();

    let between = page_write.committed.since(asset_write.committed);
    assert!((5.0..5.1).contains(&between.as_secs_f64()), "{between:?}");
    let age = flow.flow().keep_needed.unwrap().as_secs_f64();
    assert!((10.0..65.5).contains(&age), "{age}");

    // The assets are not cached, so they are read within the round trip of the step.
    let since_commit = flow.last.operation.begun.since(asset_write.committed);
    assert!((0.0..0.2).contains(&(age - since_commit.as_secs_f64())));
    let entry = page.stale.as_ref().unwrap().value_path.edge.unwrap();
    assert!(entry.held.expires > page.operation.begun);

    assert_says(
        &text,
        &[
            "the old version of assets is no longer kept",
            "Writer in Washington writes assets",
            "Edge cache in Frankfurt (pages) stores the old value",
            "reads pages and gets the old value",
            "Store (assets) drops the old value after 10 s",
        ],
    );
    assert_says(
        &chart,
        &[
            "Store (assets)",
            "Store (pages)",
            "Edge cache in Frankfurt (pages)",
        ],
    );
}

/// Both writes commit in the same instant, so only the steps tell their order.
#[test]
fn writes_in_one_instant_keep_the_order_of_their_steps() {
    for (first, second) in [("assets", "pages"), ("pages", "assets")] {
        let steps =
            format!("client.deploy.steps=[{{ write = '{first}' }}, {{ write = '{second}' }}]");
        let Explained { text, .. } = typical(DEPLOYMENT, &[&steps]);

        let position = |key: &str| text.find(&format!("writes {key}")).unwrap();
        assert!(position(first) < position(second), "{text}");
    }
}

/// The visit reads the assets 30 s after the page. At one read per key and second, nearly all get
/// them from an entry that an earlier visit has fetched.
#[test]
fn the_cache_that_fetched_too_new_a_version_is_named_and_drawn() {
    let settings = [
        "namespace.assets.cache.edge.ttl=60s",
        "client.visitors.arrivals.poisson=4/s",
        "client.visitors.steps.2.after=30s",
    ];
    let Explained { text, chart, .. } = typical(DEPLOYMENT, &settings);
    assert_says(&text, &["Cache (assets) fetches the new value"]);
    assert_says(&chart, &["Cache (assets)"]);
}

/// Without a cache no read is stale. The page is read before its commit, and the assets 30 s later.
#[test]
fn a_page_that_stays_open_is_not_called_stale() {
    let settings = [
        "namespace.pages.cache={}",
        "client.visitors.steps.2.after=30s",
    ];
    let Explained { flow, chart, .. } = typical(DEPLOYMENT, &settings);

    assert_eq!(flow.flow().cause, FlowFailure::TooNew);
    assert!(flow.steps().all(|step| step.stale.is_none()));
    assert!(!chart.contains("stale"), "{chart}");
}

/// The visit reads the assets within the 5 s between the two commits.
#[test]
fn a_page_that_is_written_first_finds_no_assets() {
    let Explained { flow, text, .. } = typical(DEPLOYMENT, &WRONG_ORDER);

    let committed = flow.last.write.unwrap().committed;
    let early = committed.since(flow.last.operation.begun).as_secs_f64();
    assert!(0.0 < early && early < 5.1, "{early}");
    assert_says(
        &text,
        &[
            "which doesn't match pages",
            "the write to assets hasn't committed yet",
        ],
    );
}

/// Each of the four attempts comes before the backup has the write. It also lacks earlier writes to
/// the key, but the story must be about the user's own.
#[test]
fn retries_end_before_the_own_write_arrives() {
    for second in [30, 60, 90] {
        let query = WhyQuery {
            client: Some("signup".to_owned()),
            at: Some(format!("{second}s")),
            ..WhyQuery::default()
        };
        let settings = ["namespace.db.keys.count=1"];
        let Explained { flow, text, chart } = explain(SIGNUP, &settings, &query).remove(0);

        let own = flow.flow().first();
        let stale = flow.last.stale.as_ref().unwrap();
        assert_eq!(stale.missed.record.version(), own.version());
        assert_eq!(flow.flow().attempts[1].len(), 4);
        assert!((own.begun.as_secs_f64() - f64::from(second)).abs() < 10.0);

        assert_says(
            &text,
            &[
                "a replica lags behind",
                "Job in Washington writes db",
                "Replica in Frankfurt returns the old value",
            ],
        );
        assert_says(&chart, &["Replica in Frankfurt", "makes attempt 4"]);
    }
}

#[test]
fn two_keys_of_one_namespace_are_called_by_their_names() {
    let query = WhyQuery {
        client: Some("readers".to_owned()),
        each_cause: true,
        ..WhyQuery::default()
    };
    let explained = explain(ONE_NAMESPACE, &[], &query);

    let causes: Vec<FlowFailure> = explained.iter().map(|one| one.flow.flow().cause).collect();
    assert!(causes.contains(&FlowFailure::TooNew));
    assert!(causes.contains(&FlowFailure::TooOld));
    assert!(explained[0].flow.pick.among >= explained[1].flow.pick.among);
    for Explained { flow, chart, .. } in explained {
        assert_ne!(flow.flow().first().key, flow.flow().last().key);
        assert_says(&chart, &["Store (index)", "Store (archive)"]);
    }
}

#[test]
fn a_failed_step_names_the_fault() {
    let Explained { text, chart, .. } = typical(DEPLOYMENT, &OUTAGE);
    assert_says(&text, &["a request fails", "Fault `cut` is active"]);
    assert_says(&chart, &["Fault ", "fails after"]);
}

/// A scenario and the settings that change it.
struct Variant {
    text: &'static str,
    settings: Vec<&'static str>,
}

impl Variant {
    fn new(text: &'static str, settings: Vec<&'static str>) -> Variant {
        Variant { text, settings }
    }
}

/// Scenarios of all causes, also with several keys in a step, changes that overlap, and sessions.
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

/// The recorded flows are those that the tallies count, by step and cause.
#[test]
fn each_counted_break_is_recorded() {
    for Variant { text, settings } in variants() {
        let scenario = load_with(text, &strings(&settings));
        let (observations, history) = record_trial(&scenario.cases[0], 0).unwrap();
        assert!(!history.failed_flows.is_empty(), "{settings:?}");

        let mut tallies = observations.flows;
        for flow in &history.failed_flows {
            tallies[flow.flow].total.steps[flow.last_step()].failed[flow.cause as usize] -= 1;
        }
        let mut steps = tallies.iter().flat_map(|tally| &tally.steps);
        assert!(steps.all(|step| step.failed == [0; 4]), "{settings:?}");
    }
}

/// Of the two steps, one has seen the decisive write and the other has not, unless changes overlap.
#[test]
#[ignore = "slow"]
fn the_decisive_write_separates_the_two_steps() {
    for Variant { text, settings } in variants() {
        let case = &load_with(text, &strings(&settings)).cases[0];
        for client in &case.flows {
            for at in [None, Some("40s"), Some("110s"), Some("400s"), Some("1100s")] {
                let query = WhyQuery {
                    client: Some(client.name.clone()),
                    at: at.map(str::to_owned),
                    each_cause: at.is_none(),
                    ..WhyQuery::default()
                };
                for explained in explain(text, &settings, &query) {
                    assert_is_consistent(&explained);
                }
            }
        }
    }
}

/// The same under any policy, with faults, caches, updates and streams of changes.
#[test]
#[ignore = "slow"]
fn failed_flows_of_random_scenarios_are_explained() {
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
            for explained in explain_in(sample.scenario(), &query) {
                assert_is_consistent(&explained);
                causes[explained.flow.flow().cause as usize] += 1;
            }
        }
    });
    assert!(causes.iter().all(|&count| count > 0), "{causes:?}");
}

#[track_caller]
fn assert_is_consistent(Explained { flow, text, .. }: &Explained) {
    let Some(earlier) = &flow.earlier else {
        assert!(flow.flow().last().failure().is_some(), "{text}");
        return;
    };
    let (older, newer) = match flow.flow().cause {
        FlowFailure::TooNew => (earlier, &flow.last),
        _ => (&flow.last, earlier),
    };

    // A read can return a write that never commits.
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

    if let Some(age) = flow.flow().keep_needed
        && age > Duration::ZERO
    {
        assert!(
            newer.write.unwrap().committed + age <= newer.operation.ended(),
            "{text}"
        );
    }
    if let Some(stale) = &older.stale {
        assert_eq!(stale.missed.committed, older.write.unwrap().committed);
    }
}

/// Of several cases, the first with failed flows is explained, or else the first with stale reads.
#[test]
fn failed_flows_come_before_stale_reads_of_an_earlier_case() {
    for (keep, explained_case) in [("10s", 1), ("2h", 0)] {
        let variants = formatdoc! {r#"
            [variant.a]
            client.visitors.steps.2.keep = "1h"
            [variant.b]
            client.visitors.steps.2.keep = "{keep}""#};
        let scenario = load(&format!("{DEPLOYMENT}\n{variants}"));
        let trial = RecordedTrial::find(&scenario, &WhyQuery::default()).unwrap();
        assert_eq!(trial.position, explained_case, "{keep}");
    }
}
