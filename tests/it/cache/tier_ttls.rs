//! TTLs of two cache tiers: set together by a sweep, and checked against each other.

use crate::lab::{load, try_load};
use crate::snapshot::{Transcript, stored};

const TEXT: &str =
    "extends = \"preset:workers-kv\"\nnamespace.kv.cache.edge.refresh_ahead = '1s'\n";
const BOTH: &str = "keys = [\"namespace.kv.cache.edge.ttl\", \"namespace.kv.cache.upper.ttl\"]";

/// One axis sets both keys. Alone, the TTL of the edge has little effect, because that of the upper
/// tier stays at 60 s.
#[test]
fn a_sweep_can_set_several_keys_to_the_same_value() {
    let sweep = |entry: &str| load(&format!("{TEXT}sweep = {{ {entry} }}\n"));
    for values in [
        "['30s', '60s', '90s']",
        "{ from = '30s', to = '90s', steps = 3 }",
    ] {
        let scenario = sweep(&format!(
            "ttl = {{ {BOTH}, values = {values} }}, seed = [1, 2]"
        ));
        let labels: Vec<&str> = scenario
            .cases
            .iter()
            .map(|case| case.label.as_str())
            .collect();
        assert_eq!(
            labels[..3],
            ["ttl=30s seed=1", "ttl=30s seed=2", "ttl=60s seed=1"]
        );

        for (case, seconds) in scenario.cases.iter().step_by(2).zip([30.0, 60.0, 90.0]) {
            let namespace = &case.namespaces[0];
            let ttls = [
                &namespace.edge,
                &namespace.upper.as_ref().map(|upper| upper.rules.clone()),
            ]
            .map(|rules| rules.as_ref().unwrap().ttl.mean.as_secs_f64());
            assert_eq!(ttls, [seconds, seconds], "{}", case.label);
        }

        assert_eq!(
            (scenario.axes.len(), scenario.axes[0].numbers.len()),
            (2, 3)
        );

        // A case can be run again by its own settings.
        let again = scenario
            .single_case(0, 0)
            .load_with(&[], &|_| Err("no files".to_owned()))
            .unwrap();
        assert_eq!(
            again.namespaces[0]
                .upper
                .as_ref()
                .unwrap()
                .rules
                .ttl
                .mean
                .as_secs_f64(),
            30.0
        );
        assert!(!limits(&scenario.warnings()), "{:?}", scenario.warnings());
    }

    let edge_alone = sweep("\"namespace.kv.cache.edge.ttl\" = ['30s', '60s']");
    assert!(
        limits(&edge_alone.warnings()),
        "{:?}",
        edge_alone.warnings()
    );

    let longer = sweep("\"namespace.kv.cache.edge.ttl\" = ['60s', '90s']");
    assert!(!limits(&longer.warnings()), "{:?}", longer.warnings());
}

fn limits(warnings: &[String]) -> bool {
    warnings
        .iter()
        .any(|warning| warning.starts_with("the upper tier's TTL of 1m limits"))
}

#[test]
fn joint_keys_must_be_names() {
    let mut messages = Transcript::default();
    for entry in [
        "ttl = { keys = [1], values = [1, 2] }",
        "ttl = { keys = [], values = [1, 2] }",
        "ttl = { keys = ['seed'], values = 1 }",
        "ttl = { keys = ['seed'], values = [1, 1] }",
        "ttl = { keys = ['namespace.vk.cache.edge.ttl'], values = ['5s'] }",
    ] {
        let error = try_load(&format!("{TEXT}sweep = {{ {entry} }}\n"), "").unwrap_err();
        messages.add(entry, error);
    }
    messages.assert_eq(stored("cache/tier_ttls/joint_keys_must_be_names"));
}

/// The preset refreshes entries 10 s before they expire. The error must point at the TTL that the
/// user has set, not into the preset. With the limits of the service, such a TTL is not allowed
/// instead.
#[test]
fn a_short_ttl_is_reported_where_the_user_set_it() {
    let extended = "extends = \"preset:workers-kv\"\nnamespace.kv.limits = 'off'\n";
    for (text, line) in [
        (
            format!("{extended}[namespace.kv.cache.edge]\nttl = \"5s\"\n"),
            "case.toml:4:7",
        ),
        (
            format!("{extended}[sweep]\n\"namespace.kv.cache.edge.ttl\" = [\"5s\", \"60s\"]\n"),
            "case.toml:4:34",
        ),
        (
            format!("{extended}[namespace.kv.cache.edge]\nrefresh_ahead = \"2min\"\n"),
            "case.toml:4:17",
        ),
    ] {
        let loaded = edgelag_scenario::load("case.toml", text.as_bytes(), &[], &|_| {
            Err("no files".to_owned())
        });
        let error = loaded.unwrap_err().to_string();
        assert!(error.starts_with("error: `refresh_ahead` is "), "{error}");
        assert!(error.lines().nth(1).unwrap().contains(line), "{error}");
    }
}
