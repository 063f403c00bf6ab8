//! Tests how groups (`edges`) and territories (`europe`) expand in location lists.

use indoc::{formatdoc, indoc};
use snapbox::str;

use edgelag_base::LocationIx;
use edgelag_model::case::Case;
use edgelag_model::faults::FaultEffect;
use edgelag_test_support::cards;
use edgelag_test_support::lab::{load, try_load};
use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

/// A scenario with four edges, two of them in Europe, and a replica in a European cloud region.
const TEXT: &str = indoc! {"
    trials = 2
    duration = '9s'
    locations.edges = ['FRA', 'SIN', 'LHR', 'JFK']
    namespace.kv = { keys.count = 1, replicas = ['FRA', 'JFK', 'aws:eu-north-1'], \
    replication.multi-primary = {} }
    client.c = { at = 'edges', per_location = true, namespace = 'kv', arrivals.poisson = '9/s' }
"};

fn names(case: &Case, locations: &[LocationIx]) -> Vec<String> {
    locations
        .iter()
        .map(|at| case.locations[*at].name.clone())
        .collect()
}

fn replicas(text: &str) -> Vec<String> {
    let case = &load(text).cases[0];
    names(case, &case.namespaces[0].placement.at)
}

/// Expanding a group removes duplicate locations, keeping the first occurrence.
#[test]
fn lists_can_contain_groups() {
    let with = |list: &str| replicas(&TEXT.replace("['FRA', 'JFK', 'aws:eu-north-1']", list));
    assert_eq!(with("['edges']"), ["FRA", "SIN", "LHR", "JFK"]);
    assert_eq!(
        with("['IAD', 'edges']"),
        ["IAD", "FRA", "SIN", "LHR", "JFK"]
    );
    assert_eq!(with("['JFK', 'edges']"), ["JFK", "FRA", "SIN", "LHR"]);

    let error = try_load(&TEXT.replace("'LHR', 'JFK'", "'edges'"), "").unwrap_err();
    assert_text(
        &error,
        str![[r#"
error: the group `edges` cannot contain itself
 --> case.toml:3:34
  |
3 | locations.edges = ['FRA', 'SIN', 'edges']
  |                                  ^^^^^^^

"#]],
    );
}

/// A territory-wide fault affects every location the scenario uses in that territory, including
/// replica locations.
#[test]
fn territory_selects_scenario_locations() {
    for region in ["europe", "Europe"] {
        let text = format!(
            "{TEXT}fault.f = {{ what.site-down.at = '{region}', start = '1s', for = '1s' }}\n"
        );
        let case = &load(&text).cases[0];
        let FaultEffect::Site { at, .. } = &case.faults[0].effect else {
            panic!("a site is down")
        };
        let mut at = names(case, at);
        at.sort_unstable();
        assert_eq!(at, ["FRA", "LHR", "aws:eu-north-1"]);
    }

    let case = &load(&format!("{TEXT}fault.f.what.replica-down.at = 'europe'")).cases[0];
    let FaultEffect::Replicas { at, .. } = &case.faults[0].effect else {
        panic!("replicas are down")
    };
    assert_eq!(names(case, at), ["FRA", "aws:eu-north-1"]);
}

/// Clients in a territory are spread over its cities, which become the default edges. `JP`,
/// `Oregon`, and `Tokyo` split 9 ops/s evenly, so Japan gets 6 ops/s.
#[test]
fn territory_clients_expand_to_cities() {
    let text = TEXT
        .replace("locations.edges = ['FRA', 'SIN', 'LHR', 'JFK']", "")
        .replace(
            "at = 'edges', per_location = true",
            "at = ['JP', 'Oregon', 'Tokyo']",
        )
        .replace("['FRA', 'JFK', 'aws:eu-north-1']", "['edges']");
    assert_eq!(
        replicas(&text),
        ["NRT", "KIX", "FUK", "OKA", "aws:us-west-2"]
    );

    let case = &load(&text).cases[0];
    let streams = &case.client_groups[0].streams;
    let in_japan: f64 = streams[..4].iter().map(|stream| stream.per_second).sum();
    assert!((in_japan - 6.0).abs() < 1e-9);
    assert!((streams[4].per_second - 3.0).abs() < 1e-9);
}

#[test]
fn each_mistake_in_locations_gets_one_error() {
    let at = |at: &str| TEXT.replace("at = 'edges'", &format!("at = {at}"));
    let fault = |at: &str| {
        format!("{TEXT}fault.f = {{ what.site-down.at = '{at}', start = '1s', for = '1s' }}")
    };

    let mut messages = Transcript::default();
    for (title, text) in [
        ("typo in a weight", at("{ US = 1, Europ = 1 }")),
        ("ambiguous code", at("{ NA = 1, EU = 1 }")),
        ("ambiguous city", at("'San Jose'")),
        ("negative weight", at("{ FRA = 1, SIN = -1 }")),
        ("no weight", at("{ FRA = 0 }")),
        ("listed twice", at("['FRA', 'Frankfurt']")),
        ("node", at("'FRA.1'")),
        (
            "territory as edges",
            TEXT.replace("'SIN', 'LHR'", "'Oceania'"),
        ),
        ("empty territory", fault("south-america")),
        ("typo in a fault", fault("Londen")),
    ] {
        let error = try_load(&text, "").unwrap_err();
        assert_eq!(error.matches("error:").count(), 1, "{error}");
        messages.add(title, error);
    }
    messages.assert_eq(stored(
        "location_groups/each_mistake_in_locations_gets_one_error",
    ));
}

/// A system that replicates to every edge uses the workload's edges, even when they are only
/// implied by client locations.
#[test]
fn edge_replicas_follow_workload() {
    for system in ["workers-kv-instant", "vercel-edge-config", "turso-embedded"] {
        for (edges, at) in [
            ("locations.edges = { top = 40 }", "'edges'"),
            ("", "['FRA', 'CPT']"),
        ] {
            let text = formatdoc! {"
                trials = 2
                duration = '9s'
                {edges}
                namespace.kv = {{ keys.count = 1 }}
                client.c = {{ at = {at}, namespace = 'kv', arrivals.poisson = '9/s' }}
                sweep.system = ['{system}', 'etcd']
            "};

            let case = &load(&text).cases[0];
            let replicas = &case.namespaces[0].placement.at;
            let edges = &case.client_groups[0].at;
            assert_eq!(edges.len(), if at == "'edges'" { 40 } else { 2 });
            assert!(edges.iter().all(|edge| replicas.contains(edge)), "{system}");
        }
    }
}

/// A preset defaults to the locations used in its published results.
#[test]
fn presets_keep_their_own_edges() {
    let expected = ["IAD", "SJC", "LHR", "FRA", "SIN", "NRT", "GRU", "SYD"];
    assert_eq!(replicas(&cards::workload("vercel-edge-config")), expected);
}
