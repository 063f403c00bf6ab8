//! `why` tests the usual remedies for a broken flow. Each helps where theory says so, and is
//! reported as useless elsewhere.

use indoc::{formatdoc, indoc};

use edgelag_base::FlowIx;
use edgelag_explain::{
    Budget, Effect, Ranking, RemedyPlan, TestedRemedy, TrialContext, remedy_label,
};
use edgelag_model::case::{Case, Figure};
use edgelag_sim::record_trial;
use edgelag_test_support::fixtures::flows::{PAGE_FIRST, site};

/// The remedies for the flows of `users`.
struct Remedies {
    ranking: Ranking,
}

impl Remedies {
    fn of(text: &str) -> Remedies {
        let files = |name: &str| Err(format!("no file {name}"));
        let scenario = edgelag_scenario::load("s.toml", text.as_bytes(), &[], &files).unwrap();
        let case = &scenario.cases[0];
        let context = TrialContext {
            case,
            single_case: &scenario.single_case(0),
            trial: 0,
            files: &files,
        };
        let mut flows = case.indexed_flows();
        let (flow, _) = flows.find(|(_, flow)| flow.name == "users").unwrap();

        let (observations, history) = record_trial(case, 0).unwrap();
        let events = observations.events;
        let plan = RemedyPlan::for_flow(&context, &history, flow, events, Budget::INTERACTIVE);
        let ranking = plan.rank(&|_| true).unwrap();
        assert_eq!(ranking.invalid, []);

        for tested in &ranking.tested {
            let changed = context
                .single_case
                .load_with(&tested.settings, &files)
                .unwrap();
            assert_same_requirements(case, &changed, flow, &tested.settings);
        }
        Remedies { ranking }
    }

    /// The remedies, the best first, whose label is this one, with `#` for each number.
    #[track_caller]
    fn all(&self, pattern: &str) -> Vec<&TestedRemedy> {
        let tested = self.ranking.tested.iter();
        let found: Vec<_> = tested.filter(|one| pattern_of(one) == pattern).collect();
        assert!(
            !found.is_empty(),
            "no `{pattern}` in {:#?}",
            self.patterns()
        );
        found
    }

    #[track_caller]
    fn get(&self, pattern: &str) -> &TestedRemedy {
        self.all(pattern)[0]
    }

    fn patterns(&self) -> Vec<String> {
        self.ranking.tested.iter().map(pattern_of).collect()
    }

    fn any_mentions(&self, words: &str) -> bool {
        self.patterns().iter().any(|name| name.contains(words))
    }

    /// Asserts that the broken share is within twice its half-width, about four standard errors,
    /// of a value.
    #[track_caller]
    fn assert_share(&self, expected: f64) {
        let share = self.ranking.share.unwrap();
        let (low, high) = share.interval.unwrap();
        assert!((share.value - expected).abs() <= high - low, "{share:?}");
    }

    #[track_caller]
    fn assert_removes_all(&self, pattern: &str) {
        let tested = self.get(pattern);
        assert!(tested.is_recommended(), "{tested:#?}");
        assert_eq!(remaining(tested), 0.0, "{tested:#?}");
    }

    #[track_caller]
    fn assert_effect(&self, pattern: &str, effect: Effect) {
        assert_eq!(self.get(pattern).effect, effect, "{:#?}", self.get(pattern));
    }
}

/// A remedy must not help by making the reads of the flow require less.
fn assert_same_requirements(case: &Case, changed: &Case, flow: FlowIx, settings: &[String]) {
    let steps = &case.flows[flow].steps;
    let changed_steps = &changed.flows[flow].steps;
    assert_eq!(steps.len(), changed_steps.len(), "{settings:?}");

    for (step, changed_step) in steps.iter().zip(changed_steps) {
        match (step.requirement, changed_step.requirement) {
            (None, None) => {}
            (Some(before), Some(after)) => {
                assert_eq!(before.step, after.step, "{settings:?}");
                assert_eq!(before.keep.is_some(), after.keep.is_some(), "{settings:?}");
            }
            _ => panic!("{settings:?} adds or removes a requirement"),
        }
    }
}

/// The label of a remedy, with `#` for each number.
fn pattern_of(tested: &TestedRemedy) -> String {
    let label = remedy_label(&tested.remedy);
    let mut words = Vec::new();
    for word in label.split(' ') {
        let is_number = word.parse::<f64>().is_ok();
        words.push(if is_number { "#" } else { word });
    }
    words.join(" ")
}

/// The broken share with a remedy, relative to that without it.
fn remaining(tested: &TestedRemedy) -> f64 {
    let share = tested.share.unwrap();
    share.after.value / share.before.value
}

/// The time in its last setting, which must be in seconds.
fn seconds_of(tested: &TestedRemedy) -> f64 {
    let (_, time) = tested.settings.last().unwrap().split_once('=').unwrap();
    time.strip_suffix('s').unwrap().parse().unwrap()
}

fn has_cost(tested: &TestedRemedy, figure: Figure) -> bool {
    tested.costs.iter().any(|cost| cost.figure == figure)
}

const ASSET_FIRST: &str = indoc! {"
    arrivals.poisson = '2/min'
    steps = [{ write = 'assets' }, { write = 'pages' }]"};

/// A visit breaks if its page is stale. With Poisson reads (λ = 2/s) and deployments (μ = 1/30 s),
/// and T = 10 s, that share is λ(T − (1 − e^(−μT))/μ) / (1 + λT) = 0.1425. No page is older than T.
/// The asset is too new, so nothing helps that waits for a newer one.
#[test]
#[ignore = "slow"]
fn a_deleted_asset_must_be_kept_for_the_ttl_of_the_page() {
    let text = site("cache.edge.ttl = '10s'", "", ASSET_FIRST, "read = 'assets'");
    let remedies = Remedies::of(&text);
    remedies.assert_share(0.1425);

    remedies.assert_removes_all("keep old versions for # s");
    let keep = remedies.get("keep old versions for # s");
    assert!(keep.settings[0].starts_with("client.users.steps.2.keep="));
    assert!((10.0..=12.0).contains(&seconds_of(keep)), "{keep:?}");

    remedies.assert_effect("purge on each write for pages", Effect::Helps);
    remedies.assert_effect("TTL # s for pages", Effect::Helps);
    for useless in [
        "version in the key",
        "# retries within # s",
        "write pages before assets",
    ] {
        remedies.assert_effect(useless, Effect::Unclear);
    }
    remedies.assert_effect("wait # s between the writes", Effect::Harms);
    remedies.assert_effect("wait # s before the read", Effect::Harms);
}

/// Two deployments in a trial say little about rare ones. But if every trial has breaks without a
/// remedy and none with it, the remedy helps.
#[test]
#[ignore = "slow"]
fn a_remedy_that_removes_all_breaks_is_advised_after_few_changes() {
    let deploy = indoc! {"
        arrivals.every = '5min'
        steps = [{ write = 'assets' }, { write = 'pages' }]"};
    let text = site("cache.edge.ttl = '30s'", "", deploy, "read = 'assets'");
    let remedies = Remedies::of(&text);
    remedies.assert_removes_all("purge on each write for pages");
}

const AT_LEAST: &str = "read = 'assets', requires = 'at-least'";

/// For 2 s of every 20 s, the page names an asset that does not exist yet. The other order, and any
/// wait of the reader for 2 s, leave no such moment.
#[test]
#[ignore = "slow"]
fn the_key_that_another_refers_to_is_written_first() {
    let remedies = Remedies::of(&site("", "", PAGE_FIRST, AT_LEAST));
    remedies.assert_share(0.1);

    assert_eq!(remedies.patterns()[0], "write assets before pages");
    remedies.assert_removes_all("write assets before pages");
    assert_eq!(
        remedies.ranking.tested[0].settings,
        [r#"client.deploy.steps=[{ write = "assets" }, { write = "pages", after = "2s" }]"#]
    );

    for waiting in ["# retries within # s", "wait # s before the read"] {
        remedies.assert_removes_all(waiting);
        assert!(has_cost(remedies.get(waiting), Figure::FLOW_P99));
    }
    remedies.assert_effect("wait # s between the writes", Effect::Harms);
    remedies.assert_effect("version in the key", Effect::Unclear);
    assert!(!remedies.any_mentions("keep"));
}

/// Other clients read the keys in the opposite order, so they would break instead.
#[test]
#[ignore = "slow"]
fn an_order_that_breaks_another_flow_is_not_advised() {
    let others = indoc! {"
        [client.others]
        at = 'IAD'
        arrivals.poisson = '2/s'
        steps = [{ read = 'assets' }, { read = 'pages', requires = 'at-least' }]"};
    let remedies = Remedies::of(&(site("", "", PAGE_FIRST, AT_LEAST) + others));

    remedies.assert_effect("write assets before pages", Effect::Fails);
    assert!(has_cost(
        remedies.get("write assets before pages"),
        Figure::FlowFailures
    ));
    remedies.assert_removes_all("# retries within # s");
}

/// The page is fresh, and the asset up to 10 s old, unless the read names its version or the page
/// appears 10 s after the asset.
#[test]
#[ignore = "slow"]
fn a_cached_asset_needs_its_version_in_the_key_or_a_delay() {
    let remedies = Remedies::of(&site("", "cache.edge.ttl = '10s'", ASSET_FIRST, AT_LEAST));
    remedies.assert_share(0.1425);

    remedies.assert_removes_all("version in the key");
    remedies.assert_removes_all("wait # s between the writes");
    let delay = remedies.get("wait # s between the writes");
    assert!(delay.settings[0].starts_with("client.deploy.steps.2.after="));
    assert!((10.0..=12.0).contains(&seconds_of(delay)), "{delay:?}");
    remedies.assert_effect("purge on each write for assets", Effect::Helps);
}

/// The asset can be missing, too old in its cache, or too new for a cached page. Each of the three
/// changes removes one of these causes.
#[test]
#[ignore = "slow"]
fn mixed_pages_need_three_changes_together() {
    let pages = "cache.edge.ttl = '7s'";
    let assets = "cache.edge.ttl = '4s'";
    let remedies = Remedies::of(&site(pages, assets, PAGE_FIRST, "read = 'assets'"));

    let with_version = "write assets before pages + version in the key + keep old versions for # s";
    let with_delay =
        "write assets before pages + wait # s between the writes + keep old versions for # s";
    remedies.assert_removes_all(with_version);
    remedies.assert_removes_all(with_delay);
    assert!([with_version, with_delay].contains(&remedies.patterns()[0].as_str()));

    for alone in [
        "write assets before pages",
        "version in the key",
        "keep old versions for # s",
    ] {
        assert!(remaining(remedies.get(alone)) > 0.1, "{alone}");
    }
}

/// A store whose backup in FRA lags, with 80 ms to the primary and back.
fn lagging(name: &str, keys: u32, lag: &str) -> String {
    formatdoc! {"
        [namespace.{name}]
        keys.count = {keys}
        replicas = ['IAD', 'FRA']
        replication.primary-backup = {{ primary = 'IAD', lag.constant = '{lag}', fan_out = 'log' }}
    "}
}

/// A job in FRA reads a row 200 ms after it was written in IAD.
fn job(cache: &str) -> String {
    let db = lagging("db", 20_000, "2s");
    formatdoc! {"
        duration = '5min'
        network.rtt.constant = '80ms'
        {db}
        {cache}
        [client.users]
        at = 'IAD'
        arrivals.poisson = '1/s'
        steps = [{{ write = 'db' }}, {{ read = 'db', at = 'FRA', after = '200ms' }}]
    "}
}

/// The row arrives after 2 s and a part of a round trip, so every job misses it. About 300 jobs of
/// a trial give the wait a margin of 12 %.
#[test]
#[ignore = "slow"]
fn a_job_waits_or_retries_for_the_lag_or_reads_at_the_primary() {
    let remedies = Remedies::of(&job(""));
    assert_eq!(remedies.ranking.share.unwrap().value, 1.0);

    for remedy in [
        "wait # s before the read",
        "# retries within # s",
        "read at the primary",
    ] {
        remedies.assert_removes_all(remedy);
    }
    let wait = seconds_of(remedies.get("wait # s before the read"));
    assert!((2.0..=2.4).contains(&wait), "{wait}");
    remedies.assert_effect("version in the key", Effect::Unclear);
}

/// No job is unbroken without a remedy, so their time is that of jobs that accept any row: 200 ms.
/// The primary adds a round trip of 80 ms, and the wait about 2 s.
#[test]
fn costs_are_found_although_every_flow_breaks() {
    let remedies = Remedies::of(&job(""));
    for (remedy, seconds) in [
        ("read at the primary", 0.27..0.29),
        ("wait # s before the read", 2.0..2.5),
    ] {
        let tested = remedies.get(remedy);
        let mut costs = tested.costs.iter();
        let time = costs.find(|cost| cost.figure == Figure::FLOW_P50).unwrap();
        assert!((0.19..0.21).contains(&time.before.value), "{time:?}");
        assert!(seconds.contains(&time.after.value), "{time:?}");
        assert_eq!(tested.uncompared, None);
    }

    assert!(has_cost(
        remedies.get("read at the primary"),
        Figure::READ_P50
    ));
}

/// The first read caches the old row for 30 s, and retries within that time only find it again. A
/// job that waits for the lag finds an old entry only if another job used its row in the last 30 s:
/// 30 of 20,000.
#[test]
#[ignore = "slow"]
fn behind_a_cache_a_short_wait_helps_and_short_retries_do_not() {
    let remedies = Remedies::of(&job("cache.edge.ttl = '30s'"));

    let mut waits = remedies.all("wait # s before the read");
    waits.sort_by(|a, b| seconds_of(a).total_cmp(&seconds_of(b)));
    assert!(
        seconds_of(waits[0]) <= 2.4 && remaining(waits[0]) < 0.005,
        "{waits:#?}"
    );
    assert!(seconds_of(waits[1]) >= 30.0, "{waits:#?}");

    let retries = remedies.all("# retries within # s");
    let effects: Vec<Effect> = retries.iter().map(|one| one.effect).collect();
    assert_eq!(effects, [Effect::Helps, Effect::Unclear]);
}

/// The archive lags 2 s more than the index, after a change in every 20 s. In one log, the later
/// write never appears without the earlier one.
#[test]
#[ignore = "slow"]
fn one_log_keeps_the_order_of_two_keys() {
    let index = lagging("index", 1, "1s");
    let archive = lagging("archive", 1, "3s");
    let remedies = Remedies::of(&formatdoc! {"
        duration = '10min'
        network.rtt.constant = '80ms'
        {index}
        {archive}
        [client.publish]
        at = 'IAD'
        arrivals.every = '20s'
        steps = [{{ write = 'archive' }}, {{ write = 'index' }}]
        [client.users]
        at = 'FRA'
        arrivals.poisson = '2/s'
        steps = [{{ read = 'index' }}, {{ read = 'archive', requires = 'at-least' }}]
    "});
    remedies.assert_share(0.1);

    remedies.assert_removes_all("both keys in namespace index");
    let settings = &remedies.get("both keys in namespace index").settings;
    assert_eq!(settings[0], "namespace.index.keys.count=2");
    remedies.assert_removes_all("read at the primary for archive");
    remedies.assert_effect("write index before archive", Effect::Unclear);
}

/// In the namespace of the pages, the assets would owe their gain to a fault that misses them.
#[test]
#[ignore = "slow"]
fn a_key_is_not_moved_away_from_its_fault() {
    for (names, is_offered) in [("'assets'", false), ("'assets', 'pages'", true)] {
        let fault = formatdoc! {"
            [fault.down]
            what.replica-down.namespaces = [{names}]
            start = '2min'
            for = '5s'"};
        let remedies = Remedies::of(&(site("", "", PAGE_FIRST, AT_LEAST) + &fault));
        assert_eq!(remedies.any_mentions("both keys"), is_offered);
    }
}

/// The only replica is down for 3 s, and a read fails after 1 s. No version is wrong.
#[test]
#[ignore = "slow"]
fn steps_that_fail_get_retries_and_nothing_about_versions() {
    let remedies = Remedies::of(indoc! {"
        duration = '1min'
        [namespace.db]
        keys.count = 100
        replicas = ['IAD']
        replication.single = {}
        timeout = '1s'
        [fault.outage]
        what.replica-down.at = 'IAD'
        start = '30s'
        for = '3s'
        [client.users]
        at = 'IAD'
        arrivals.poisson = '10/s'
        steps = [{ write = 'db' }, { read = 'db' }]
    "});

    assert_eq!(remedies.patterns()[0], "# retries within # s");
    remedies.assert_removes_all("# retries within # s");
    assert!(!remedies.any_mentions("version"));
}
