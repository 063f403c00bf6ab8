//! Tests how `run` and `why` report cache behavior.

use indoc::indoc;

use edgelag_test_support::caches::{FAILING_ORIGIN, twenty_keys};

use crate::edgelag::TestDir;

#[test]
fn summary_reports_load_on_failing_origin() {
    let dir = TestDir::empty().file("s.toml", FAILING_ORIGIN);
    let summary = dir.edgelag("run s.toml").run().exits(0).stdout();

    assert!(
        summary.contains("Origin requests are 17/s during the fault, up from 0.087/s"),
        "{summary}"
    );
    assert!(summary.contains("store returns errors"), "{summary}");
}

#[test]
fn why_reports_store_error() {
    let text = FAILING_ORIGIN.replace(r#", stale_if_error = "1h""#, "");
    let dir = TestDir::empty().file("s.toml", &text);
    let summary = dir.edgelag("why s.toml").run().stdout();

    let words: Vec<&str> = summary.split_whitespace().collect();
    assert!(
        words.join(" ").contains("the store returned an error"),
        "{summary}"
    );
}

/// `why` must report an expired entry's failed refresh whether the store is local or remote, since
/// a cache only learns that the store is failing by trying to fetch.
#[test]
#[ignore = "slow"]
fn why_reports_failed_refresh_of_expired_entry() {
    let writer = indoc! {"
        [client.writer]
        at = 'IAD'
        namespace = 'kv'
        arrivals.every = '100ms'
        mix.write = 1"};

    for store in ["IAD", "SIN"] {
        let text = FAILING_ORIGIN.replace(r#"["IAD"]"#, &format!("['{store}']"));
        let dir = TestDir::empty().file("s.toml", format!("{text}{writer}"));
        let summary = dir
            .edgelag("why s.toml --each-cause")
            .run()
            .exits(0)
            .stdout();

        let words: Vec<&str> = summary.split_whitespace().collect();
        assert!(
            words.join(" ").contains("can't refresh its expired entry"),
            "{summary}"
        );
    }
}

#[test]
fn summary_and_limits_use_configured_ttl() {
    let caches = "cache.edge = { ttl = '10min', ttl_capped = true }, \
                  cache.upper = { ttl = '30s', at = ['origin'] }, \
                  limits = { min_ttl = '60s', source = 'a manual' }";
    let dir = TestDir::empty().file("s.toml", twenty_keys(caches, 0.5, 0.05, 60).text());
    let summary = dir.edgelag("run s.toml").run().exits(0).stdout();

    assert!(summary.contains("edge cache: TTL 10 min"), "{summary}");
    assert!(!summary.contains("edge TTL of 30s"), "{summary}");
}
