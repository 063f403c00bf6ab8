//! Tests joint sweeps and consistency checks for edge and upper tier TTLs.

use edgelag_model::case::Case;
use edgelag_scenario::Scenario;
use edgelag_test_support::lab::{load, try_load};
use edgelag_test_support::snapshot::{Transcript, stored};

const TEXT: &str = r#"extends = "cards/workers-kv.toml"
namespace.kv.cache.edge.refresh_ahead = '1s'
"#;
const BOTH_TTL_KEYS: &str =
    r#"keys = ["namespace.kv.cache.edge.ttl", "namespace.kv.cache.upper.ttl"]"#;

fn with_sweep(entry: &str) -> Scenario {
    load(&format!("{TEXT}sweep = {{ {entry} }}\n"))
}

/// Returns the mean edge and upper tier TTLs, in seconds.
fn ttls(case: &Case) -> [f64; 2] {
    let edge = case.namespaces[0].edge.as_ref().unwrap();
    let upper = case.namespaces[0].upper.as_ref().unwrap();
    [
        edge.ttl.mean.as_secs_f64(),
        upper.rules.ttl.mean.as_secs_f64(),
    ]
}

fn has_upper_ttl_warning(scenario: &Scenario) -> bool {
    scenario
        .warnings()
        .iter()
        .any(|warning| warning.starts_with("the upper tier's TTL of 1m limits"))
}

#[test]
fn sweep_sets_multiple_keys_jointly() {
    for values in [
        "['30s', '60s', '90s']",
        "{ from = '30s', to = '90s', steps = 3 }",
    ] {
        let scenario = with_sweep(&format!(
            "ttl = {{ {BOTH_TTL_KEYS}, values = {values} }}, seed = [1, 2]"
        ));
        assert_eq!(scenario.axes.len(), 2);
        assert_eq!(scenario.axes[0].numbers.len(), 3);
        assert!(!has_upper_ttl_warning(&scenario));

        let labels: Vec<&String> = scenario.cases.iter().map(|case| &case.label).collect();
        assert_eq!(
            labels[..3],
            ["ttl=30s seed=1", "ttl=30s seed=2", "ttl=60s seed=1"]
        );
        for (case, seconds) in scenario.cases.iter().step_by(2).zip([30.0, 60.0, 90.0]) {
            assert_eq!(ttls(case), [seconds, seconds], "{}", case.label);
        }

        // Reloading a single case must preserve both TTLs.
        let reloaded = scenario
            .single_case(0)
            .load_with(&[], &|_| Err("no files".to_owned()))
            .unwrap();
        assert_eq!(ttls(&reloaded), [30.0, 30.0]);
    }
}

/// Sweeping the edge TTL below the upper tier's 60 s TTL has little effect, so it must trigger a
/// warning.
#[test]
fn edge_only_sweep_warns() {
    let shorter = with_sweep("'namespace.kv.cache.edge.ttl' = ['30s', '60s']");
    assert!(has_upper_ttl_warning(&shorter));

    let longer = with_sweep("'namespace.kv.cache.edge.ttl' = ['60s', '90s']");
    assert!(!has_upper_ttl_warning(&longer));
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

/// A 5 s TTL conflicts with the preset's 10 s `refresh_ahead`. The error must point at the user's
/// override rather than the preset. Service limits are off because they would reject the TTL first.
#[test]
fn short_ttl_error_points_at_user_override() {
    let extended = "extends = \"cards/workers-kv.toml\"\nnamespace.kv.limits = 'off'\n";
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
        let error = try_load(&text, "").unwrap_err();
        assert!(error.starts_with("error: `refresh_ahead` is "), "{error}");
        assert!(error.lines().nth(1).unwrap().contains(line), "{error}");
    }
}
