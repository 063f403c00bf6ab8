//! Checks the fixes that `why` suggests for failed flows against analytical results: which fixes
//! help, and what durations they need.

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

/// A visit fails when a stale page references a deleted asset. With Poisson reads (λ = 2/s),
/// Poisson deploys (μ = 1 per 30 s), TTL T = 10 s, and `keep` = k, the failure rate is about λμ(T −
/// k)² / (2 + 2λT). That rate is 1% at k = 7.5 s.
#[test]
#[ignore = "slow"]
fn asset_retention_depends_on_page_ttl() {
    let text = site("cache.edge.ttl = '10s'", "", ASSET_FIRST, "read = 'assets'");
    let fixes = Fixes::with_options(&text, OPTIONS);

    fixes.assert_passes("keep old versions for");
    let keep = fixes.seconds("keep old versions for");
    assert!((7.35..=7.9).contains(&keep), "{keep}");
    fixes.assert_passes("purge on each write for pages");

    // The asset is already newer than the page expects, so waiting or retrying can't help.
    assert!(!fixes.mentions("wait ") && !fixes.mentions("retries"));
}

/// For 2 s out of every 20 s, the page references an asset that doesn't exist yet. Swapping the
/// writes closes that window, and delaying the read by 1.8 s cuts failures to 1% of visits.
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

/// An asset can be missing, stale in its cache, or newer than the cached page, and each cause needs
/// its own fix. The suggested settings must work when pasted verbatim, even in a scenario with
/// variants.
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

/// Builds a scenario in which a job in FRA reads a row 200 ms after it's written in IAD. The row
/// takes 2.04 s to replicate.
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

/// Checks three fixes for replication lag. The retry fix waits 1 + 2 + 4 = 7 times the initial
/// backoff, which must cover the remaining 1.84 s of lag.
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

/// The first read caches the old row, so retries keep getting that row until the 30 s TTL expires.
/// Delaying the read past the replication lag keeps the old row out of the cache.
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

/// The only replica goes down for 3 s, and reads time out after 1 s. No read returns the wrong
/// version, so consistency fixes don't apply.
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
