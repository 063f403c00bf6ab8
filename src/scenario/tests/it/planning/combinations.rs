//! Tests that `{ choose = …, from = […] }` expands into one case per combination. The expected
//! cases were enumerated by hand.

use edgelag_model::case::Case;
use edgelag_test_support::lab::{load, load_with};
use edgelag_test_support::snapshot::{Transcript, stored};

use super::load_errors;

const TWO_OF_FOUR: &str = "{ choose = 2, from = ['SIN', 'FRA', 'GRU', 'NRT'] }";

/// A base scenario with the primary pinned to Washington (IAD).
const POSTGRES: &str = "extends = 'cards/postgres-async.toml'\n\
                        namespace.kv.replication.primary-backup.primary = 'IAD'\n";
/// A base scenario whose replication policy doesn't refer to any specific replica.
const DYNAMODB: &str = "extends = 'cards/dynamodb-mrec.toml'\n";

fn replicas(case: &Case) -> String {
    let locations = case.namespaces[0].placement.at.iter();
    let names: Vec<&str> = locations.map(|&at| &*case.locations[at].name).collect();
    names.join(" ")
}

/// `from` accepts a cloud provider or a territory. Pinning Virginia leaves 19 of the 20 built-in
/// AWS regions to choose from, and Japan's four cities form six pairs.
#[test]
fn providers_and_territories_expand_to_locations() {
    let cases =
        |replicas: &str| load(&format!("{DYNAMODB}namespace.kv.replicas = {replicas}")).cases;

    let regions = cases("{ choose = 1, from = 'aws', plus = ['Virginia'] }");
    assert_eq!(regions.len(), 19);
    assert_eq!(replicas(&regions[0]), "aws:us-east-1 aws:af-south-1");
    assert_eq!(cases("{ choose = 2, from = 'Japan' }").len(), 6);
}

#[test]
fn combinations_expand_in_list_order() {
    let expected = [
        "SIN FRA", "SIN GRU", "SIN NRT", "FRA GRU", "FRA NRT", "GRU NRT",
    ];
    for scenario in [
        load(&format!("{DYNAMODB}namespace.kv.replicas = {TWO_OF_FOUR}")),
        load(&format!(
            "{DYNAMODB}sweep.'namespace.kv.replicas' = {TWO_OF_FOUR}"
        )),
        load(&format!(
            "{DYNAMODB}sweep.namespace.kv.replicas = {TWO_OF_FOUR}"
        )),
        load_with(DYNAMODB, &[format!("namespace.kv.replicas={TWO_OF_FOUR}")]),
    ] {
        let actual: Vec<String> = scenario.cases.iter().map(replicas).collect();
        assert_eq!(actual, expected);
        assert_eq!(scenario.cases[1].label, "replicas=[SIN,GRU]");

        // The merged TOML must round-trip, because `why` and other readers of a results directory
        // reload it.
        assert_eq!(load(&scenario.merged_toml).cases.len(), expected.len());
        let extracted = scenario.single_case(4);
        let case = extracted.load_with(&[], &|_| Err(String::new())).unwrap();
        assert_eq!(replicas(&case), expected[4]);
    }
}

#[test]
fn sweep_multiplies_or_replaces_combinations() {
    let text = format!("{DYNAMODB}namespace.kv.replicas = {TWO_OF_FOUR}\n[sweep]\n");
    assert_eq!(load(&format!("{text}seed = [1, 2]")).cases.len(), 12);

    let replaced = load(&format!("{text}namespace.kv.replicas = [['IAD', 'FRA']]"));
    assert_eq!(replaced.cases.len(), 1);
}

#[test]
fn plus_adds_primary_to_every_combination() {
    let scenario = load(&format!(
        "{POSTGRES}namespace.kv.replicas = {{ choose = 1, from = ['FRA', 'SIN'], plus = ['IAD'] }}"
    ));
    let actual: Vec<String> = scenario.cases.iter().map(replicas).collect();
    assert_eq!(actual, ["IAD FRA", "IAD SIN"]);
}

/// C(60, 30) ≈ 1.2e17 and C(100, 50) ≈ 1e29, so the loader would hang if it enumerated the
/// combinations before checking the limit.
#[test]
fn rejects_too_many_combinations_up_front() {
    for (choose, count) in [(30, "118264581564861424"), (50, "more than 9e18")] {
        let names: Vec<String> = (0..2 * choose).map(|n| format!("site{n}")).collect();
        let errors = load_errors(&format!(
            "{DYNAMODB}namespace.kv.replicas = {{ choose = {choose}, from = {names:?} }}"
        ));
        let expected = format!("produces {count} cases; the limit is 1000");
        assert!(errors.contains(&expected), "{errors}");
    }
}

#[test]
fn invalid_combinations_are_reported() {
    let mut messages = Transcript::default();
    for value in [
        "{ choose = 2, from = ['IAD', 'FRA', 'SIN'] }",
        "{ choose = 3, from = ['IAD', 'FRA'] }",
        "{ choose = 0, from = ['IAD', 'FRA'] }",
        "{ choose = 1, from = ['IAD', 'FRA'], plus = ['IAD'] }",
        "{ choose = 1, from = ['Frankfort'], plus = ['IAD'] }",
        "{ choose = 1, from = 'Paris' }",
    ] {
        let text = format!("{POSTGRES}namespace.kv.replicas = {value}");
        messages.add(value.replace('\n', " "), load_errors(&text));
    }

    messages.assert_eq(stored("planning/mistakes_in_combinations"));
}
