//! The fixes for failed flows. Each helps where theory says so, with the time that theory gives.

use indoc::{formatdoc, indoc};

use edgelag_sim::record_trial;
use edgelag_test_support::fixtures::flows::{PAGE_FIRST, site};
use edgelag_test_support::lab::load_with;

use super::fixes::Fixes;

const ASSET_FIRST: &str = indoc! {"
    arrivals.poisson = '2/min'
    steps = [{ write = 'assets' }, { write = 'pages' }]"};

const AT_LEAST: &str = "read = 'assets', requires = 'at-least'";

const OPTIONS: &str = "--require flow_failures<1% --effort 0.05";

/// A visit fails if its page is stale. With Poisson reads (λ = 2/s) and deployments (μ = 1/30 s),
/// a TTL of T = 10 s and `keep` = k, about λμ(T − k)² / (2 + 2λT) of the visits fail: 1% at 7.5 s.
#[test]
#[ignore = "slow"]
fn asset_retention_depends_on_page_ttl() {
    let text = site("cache.edge.ttl = '10s'", "", ASSET_FIRST, "read = 'assets'");
    let fixes = Fixes::with_options(&text, OPTIONS);

    fixes.assert_passes("keep old versions for");
    let keep = fixes.seconds("keep old versions for");
    assert!((7.35..=7.9).contains(&keep), "{keep}");
    fixes.assert_passes("purge on each write for pages");

    // The asset is too new, so nothing helps that waits for a newer one.
    assert!(!fixes.mentions("wait ") && !fixes.mentions("retries"));
}

/// For 2 s of every 20 s, the page names an asset that does not exist yet. The other order
/// leaves no such moment, and a reader that waits for 1.8 s meets one in 1% of the visits.
#[test]
#[ignore = "slow"]
fn suggests_writing_referenced_key_first() {
    let fixes = Fixes::with_options(&site("", "", PAGE_FIRST, AT_LEAST), OPTIONS);

    fixes.assert_passes("write assets before pages");
    assert_eq!(
        fixes.settings("write assets before pages"),
        [r#"client.deploy.steps=[{ write = "assets" }, { write = "pages", after = "2s" }]"#]
    );

    fixes.assert_passes("3 retries");
    let wait = fixes.seconds("before the read");
    assert!((1.8..=1.95).contains(&wait), "{wait}");
    assert_eq!(fixes.get("between the writes")["status"], "fail");
    assert!(!fixes.mentions("keep") && !fixes.mentions(" + "));
}

/// The asset can be missing, too old in its cache, or too new for a cached page. Each of the three
/// changes removes one of these causes. The settings can be pasted, also those for a variant.
#[test]
#[ignore = "slow"]
fn version_skew_needs_three_combined_fixes() {
    let pages = "cache.edge.ttl = '7s'";
    let assets = "cache.edge.ttl = '9s'";
    let text = site(pages, assets, PAGE_FIRST, "read = 'assets'")
        + "[variant.a]\n[variant.b]\ntraffic = '2x'";
    let fixes = Fixes::with_options(&text, "--trials 16 --require flow_failures<2%");

    for combined_fix in [
        "pages + version in the key + keep",
        "between the writes + keep",
    ] {
        fixes.assert_passes(combined_fix);

        let scenario = load_with(&text, &fixes.settings(combined_fix));
        let (trial_result, history) = record_trial(&scenario.cases[0], 7).unwrap();
        let flow_count = trial_result.flows[1].outcomes().count();
        assert!(
            history.failed_flows.len() as u64 * 25 < flow_count,
            "{combined_fix}"
        );
    }
    for single_fix in ["write assets before pages", "version in the key"] {
        assert_eq!(fixes.get(single_fix)["status"], "fail");
    }
}

/// A job in FRA reads a row 200 ms after it was written in IAD. The row arrives after 2.04 s.
fn job_scenario(cache: &str) -> String {
    formatdoc! {"
        duration = '5min'
        network.rtt.constant = '80ms'
        [namespace.db]
        keys.count = 200_000
        replicas = ['IAD', 'FRA']
        replication.primary-backup = {{ primary = 'IAD', lag.constant = '2s', fan_out = 'log' }}
        {cache}
        [client.users]
        at = 'IAD'
        arrivals.poisson = '1/s'
        steps = [{{ write = 'db', session = 'user' }}, {{ read = 'db', at = 'FRA', session = 'user', after = '200ms' }}]
    "}
}

/// Three retries wait for 7 times their backoff, which must cover 1.84 s.
#[test]
fn suggests_delay_retries_or_primary_read_for_lag() {
    let fixes = Fixes::with_options(&job_scenario(""), "--trials 8");
    assert_eq!(fixes.value("no change", "flow_failures"), 1.0);

    for fix in ["before the read", "3 retries", "read at the primary"] {
        assert!(fixes.value(fix, "flow_failures") < 0.01, "{fix}");
    }
    let wait = fixes.seconds("before the read");
    assert!((2.04..=2.14).contains(&wait), "{wait}");
    let backoff = fixes.seconds("3 retries");
    assert!((0.26..=0.28).contains(&backoff), "{backoff}");

    assert!(fixes.value("read at the primary", "flow_time.p99") < 0.3);
    assert!(fixes.value("before the read", "flow_time.p99") > 2.0);
}

#[test]
fn second_device_gets_no_session_dependent_fixes() {
    let text = job_scenario("").replace(", session = 'user'", "");
    for text in [text.replace("read = ", "update = "), text] {
        let fixes = Fixes::with_options(&text, "--trials 4");
        assert_eq!(fixes.value("no change", "flow_failures"), 1.0);
        assert_eq!(fixes.value("read at the primary", "flow_failures"), 0.0);
        for fix in ["before the read", "retries", "after a write", "token"] {
            assert!(!fixes.mentions(fix), "{fix}");
        }
    }
}

/// The first read caches the old row for 30 s, and retries within that time only find it again. A
/// job that waits for the lag leaves no old entry.
#[test]
#[ignore = "slow"]
fn delay_covers_lag_but_retries_must_cover_ttl() {
    let fixes = Fixes::with_options(&job_scenario("cache.edge.ttl = '30s'"), "--trials 8");

    let wait = fixes.seconds("before the read");
    assert!((2.04..=2.14).contains(&wait), "{wait}");
    let total_backoff = 7.0 * fixes.seconds("3 retries");
    assert!((30.0..=31.5).contains(&total_backoff), "{total_backoff}");
    assert_eq!(fixes.get("3 retries")["is_best"], false);
}

/// The only replica is down for 3 s, and a read fails after 1 s. No version is wrong.
#[test]
#[ignore = "slow"]
fn suggests_only_retries_for_timeouts() {
    let text = indoc! {"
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
    "};
    let fixes = Fixes::with_options(text, "--trials 8");

    assert_eq!(fixes.names().len(), 1);
    assert!(fixes.ratio_to_baseline("3 retries", "flow_failures") < 0.01);
}

#[test]
fn update_at_owner_passes() {
    let text = job_scenario("").replace("read = ", "update = ");
    Fixes::with_options(&text, "--trials 2 --require flow_failures<1%")
        .assert_passes("update at the owner");
}
