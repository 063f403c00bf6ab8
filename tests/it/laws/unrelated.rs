//! A namespace with its own location and clients changes no figure of another namespace: random
//! draws follow from names, not from positions.

use edgelag_experiment::{self as experiment, Row};
use edgelag_scenario::Scenario;
use edgelag_world::Execution;

use super::observers::anything;
use crate::lab::try_load;

/// Its name and its location come before all others.
const UNRELATED: &str = "[namespace.aaa]\nkeys.count = 3\nreplicas = [\"aaa\"]\nreplication.quorum = { r = 1, w = 1 }\n\
                         [client.aaa]\nat = \"aaa\"\nnamespace = \"aaa\"\narrivals.poisson = \"20/s\"\n\
                         mix = { read = 0.9, update = 0.1 }\n";

fn with_unrelated(text: &str) -> String {
    text.replacen(
        "[locations]\n",
        "[locations]\nown.aaa = { latitude = -3.0, longitude = 33.0 }\n",
        1,
    ) + UNRELATED
}

/// All rows of the namespace `kv`.
fn rows_of_kv(scenario: &Scenario) -> Option<Vec<Row>> {
    let trials = experiment::run(&scenario.cases, 1, Execution::Direct, &|_| true).ok()?;
    let rows = experiment::summarise(&trials).rows;
    Some(
        rows.into_iter()
            .filter(|row| row.namespace == "kv")
            .collect(),
    )
}

fn compare(indices: std::ops::Range<u64>) -> usize {
    let mut compared = 0;
    for index in indices {
        let alone = anything(index);
        let (Ok(first), Ok(second)) = (try_load(&alone, ""), try_load(&with_unrelated(&alone), ""))
        else {
            continue;
        };
        let (Some(first), Some(second)) = (rows_of_kv(&first), rows_of_kv(&second)) else {
            continue;
        };
        let differing = first
            .iter()
            .zip(&second)
            .find(|(a, b)| format!("{a:?}") != format!("{b:?}"));
        assert!(
            differing.is_none() && first.len() == second.len(),
            "scenario {index}: {differing:?}\n{alone}"
        );
        compared += 1;
    }
    compared
}

#[test]
#[ignore = "slow: 10 s"]
fn an_unrelated_namespace_changes_nothing() {
    let compared = compare(0..400);
    assert!(compared > 300, "only {compared} scenarios were compared");
}

/// Each fault makes the observers check all followed writes again. If they notice every change
/// themselves, the further checks after outages of an unrelated location find nothing new.
#[test]
#[ignore = "slow: 5 s"]
fn further_checks_change_no_propagation() {
    let outages = "[fault.aaa]\nwhat.site-down.at = \"aaa\"\nrate = \"10/s\"\nfor = \"20ms\"\n";
    let propagation = |text: &str| {
        // Intervals depend on the number of faults.
        let rows = rows_of_kv(&try_load(text, "").ok()?)?
            .into_iter()
            .filter(|row| row.metric.starts_with("propagation"));
        Some(
            rows.map(|row| (row.metric, row.stat, row.estimate.value))
                .collect::<Vec<_>>(),
        )
    };
    let mut compared = 0;
    // With such a fault, requests have a timeout already.
    for text in (0..600)
        .map(anything)
        .filter(|text| text.contains("site-down"))
    {
        let text = with_unrelated(&text);
        let (Some(without), Some(with)) =
            (propagation(&text), propagation(&(text.clone() + outages)))
        else {
            continue;
        };
        assert!(
            without == with,
            "{:?}\n{text}",
            without.iter().zip(&with).find(|(a, b)| a != b)
        );
        compared += usize::from(!with.is_empty());
    }
    assert!(compared > 40, "only {compared} scenarios were compared");
}
