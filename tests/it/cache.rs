//! What `run` and `why` say about caches.

use indoc::indoc;

use edgelag_test_support::caches::{FAILING_ORIGIN, twenty_keys};

use crate::edgelag::Folder;

#[test]
fn the_summary_states_the_load_on_a_failing_origin() {
    let folder = Folder::empty().file("s.toml", FAILING_ORIGIN);
    let summary = folder.edgelag("run s.toml").run().exits(0).stdout();

    assert!(
        summary.contains("Origin requests: 0.087/s → 17/s"),
        "{summary}"
    );
    assert!(summary.contains("store returns errors"), "{summary}");
}

#[test]
fn why_names_the_error() {
    let text = FAILING_ORIGIN.replace(r#", stale_if_error = "1h""#, "");
    let folder = Folder::empty().file("s.toml", &text);
    let summary = folder.edgelag("why s.toml").run().stdout();

    let words: Vec<&str> = summary.split_whitespace().collect();
    assert!(
        words.join(" ").contains("the store returned an error"),
        "{summary}"
    );
}

/// Nobody knows of the errors beforehand, wherever the store is.
#[test]
#[ignore = "slow"]
fn why_says_that_the_refresh_of_an_expired_entry_failed() {
    let writer = indoc! {"
        [client.writer]
        at = 'IAD'
        namespace = 'kv'
        arrivals.every = '100ms'
        mix.write = 1"};

    for store in ["IAD", "SIN"] {
        let text = FAILING_ORIGIN.replace(r#"["IAD"]"#, &format!("['{store}']"));
        let folder = Folder::empty().file("s.toml", format!("{text}{writer}"));
        let summary = folder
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
fn the_summary_and_the_limits_see_the_ttl_that_was_set() {
    let caches = "cache.edge = { ttl = '10min', ttl_capped = true }, \
                  cache.upper = { ttl = '30s', at = ['origin'] }, \
                  limits = { min_ttl = '60s', source = 'a manual' }";
    let folder = Folder::empty().file("s.toml", twenty_keys(caches, 0.5, 0.05, 60).text());
    let summary = folder.edgelag("run s.toml").run().exits(0).stdout();

    assert!(summary.contains("edge cache: TTL 10 min"), "{summary}");
    assert!(!summary.contains("edge TTL of 30s"), "{summary}");
}
