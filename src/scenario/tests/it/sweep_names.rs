//! Checks that sweep values get short, unique labels, and that a scenario can supply its own.

use edgelag_scenario::Scenario;
use edgelag_test_support::fixtures::workloads::FOUR_POINT_SWEEP;
use edgelag_test_support::lab::load;

fn with_sweep(axis: &str) -> String {
    format!(
        "{}[sweep]\n{axis}\n",
        FOUR_POINT_SWEEP.split_once("[sweep]\n").unwrap().0
    )
}

fn labels(scenario: &Scenario) -> Vec<&str> {
    scenario
        .cases
        .iter()
        .map(|case| case.label.as_str())
        .collect()
}

#[test]
fn values_can_have_names() {
    let named = "\"namespace.kv.replicas\" = { values = { two = ['SIN', 'FRA'], 'all of them' = \
                 ['SIN', 'IAD', 'FRA'] } }";
    let scenario = load(&with_sweep(named));
    assert_eq!(labels(&scenario), ["replicas=two", "replicas=all of them"]);
    assert_eq!(scenario.cases[1].namespaces[0].placement.at.len(), 3);
    assert_eq!(labels(&load(&scenario.merged_toml)), labels(&scenario));
    let joint = "time = { keys = ['duration', 'namespace.kv.timeout'], values = { short = '2s', \
                 long = '9s' } }";
    let scenario = load(&with_sweep(joint));
    assert_eq!(labels(&scenario), ["time=short", "time=long"]);
    assert_eq!(scenario.axes[0].numbers, [2.0, 9.0]);
}

/// Long values get numeric labels such as `#2`. These two lists differ only in the middle, so they
/// would look identical if truncated to fit a table column.
#[test]
fn long_unnamed_values_are_numbered() {
    let lists = ["LHR", "CDG"]
        .map(|city| format!("['FRA', 'SIN', 'IAD', 'NRT', '{city}', 'GRU', 'SYD', 'BOM']"));
    let axis = format!(
        "\"namespace.kv.replicas\" = [['FRA'], {}]",
        lists.join(", ")
    );
    assert_eq!(
        labels(&load(&with_sweep(&axis))),
        ["replicas=[FRA]", "replicas=#2", "replicas=#3"]
    );
}
