//! Groups and regions wherever a scenario lists locations.

use indoc::{formatdoc, indoc};
use snapbox::str;

use edgelag_base::geography::Area;
use edgelag_base::{LocationIx, ReplicaIx};
use edgelag_model::case::Case;
use edgelag_model::faults::FaultEffect;
use edgelag_model::topology;
use edgelag_scenario as scenario;
use edgelag_test_support::lab::{load, try_load};
use edgelag_test_support::snapshot::assert_text;

/// Four edges, two of them in Europe, and a European region of a cloud provider.
const TEXT: &str = indoc! {"
    trials = 2
    horizon = '9s'
    locations.edges = ['FRA', 'SIN', 'LHR', 'JFK']
    namespace.kv = { keys.count = 1, replicas = ['FRA', 'JFK', 'aws:eu-north-1'], \
    replication.multi-primary = {} }
    client.c = { at = 'edges', namespace = 'kv', arrivals.poisson = '9/s' }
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

/// A location that is also in a group appears once, at its first place.
#[test]
fn lists_can_contain_groups() {
    let with = |list: &str| replicas(&TEXT.replace("['FRA', 'JFK', 'aws:eu-north-1']", list));
    assert_eq!(with("['edges']"), ["FRA", "SIN", "LHR", "JFK"]);
    assert_eq!(
        with("['IAD', 'edges']"),
        ["IAD", "FRA", "SIN", "LHR", "JFK"]
    );
    assert_eq!(with("['JFK', 'edges']"), ["JFK", "FRA", "SIN", "LHR"]);
    assert_eq!(with("['SIN', 'europe']"), ["SIN", "FRA", "LHR"]);

    let error = try_load(&TEXT.replace("'JFK', 'aws", "'FRA', 'aws"), "").unwrap_err();
    assert_text(
        &error,
        str![[r#"
error: `FRA` is listed twice
 --> case.toml:4:53
  |
4 | namespace.kv = { keys.count = 1, replicas = ['FRA', 'FRA', 'aws:eu-north-1'], replication.multi-primary = {} }
  |                                                     ^^^^^

"#]],
    );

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

/// Clients are at the edges of a region. A fault there hits every location that the scenario uses,
/// also replicas.
#[test]
fn regions_name_the_locations_of_the_scenario_in_them() {
    let text = TEXT.replace("at = 'edges'", "at = 'europe'");
    let case = &load(&text).cases[0];
    assert_eq!(names(case, &case.populations[0].at), ["FRA", "LHR"]);
    assert_eq!(case.locations.len(), 4, "SIN is not used");

    for region in ["europe", "Europe"] {
        let text = format!(
            "{TEXT}fault.f = {{ what.site-down.at = '{region}', at = '1s', for = '1s' }}\n"
        );
        let case = &load(&text).cases[0];
        let FaultEffect::Site { at, .. } = &case.faults[0].effect else {
            panic!("a site is down")
        };
        let mut at = names(case, at);
        at.sort_unstable();
        assert_eq!(at, ["FRA", "LHR", "aws:eu-north-1"]);
    }

    let outage = "replicas = ['europe'], at = '1s', for = '1s'";
    let text = TEXT.replace(
        "keys.count = 1",
        &format!("keys.count = 1, outages = [{{ {outage} }}]"),
    );
    let FaultEffect::Replicas { replicas: down, .. } = &load(&text).cases[0].faults[0].effect
    else {
        panic!("replicas are down")
    };

    assert_eq!(down[..], [ReplicaIx(0), ReplicaIx(2)]);
    let error = try_load(&TEXT.replace("at = 'edges'", "at = 'south-america'"), "").unwrap_err();
    assert_text(
        &error,
        str![[r#"
error: the scenario has no location in South America
 --> case.toml:5:19
  |
5 | client.c = { at = 'south-america', namespace = 'kv', arrivals.poisson = '9/s' }
  |                   ^^^^^^^^^^^^^^^
  |
  = help: `edgelag list places` shows the region of each city

"#]],
    );
}

/// `edges` itself can be a region: all built-in edge cities there.
#[test]
fn edges_can_be_a_region() {
    let text = TEXT.replace("['FRA', 'SIN', 'LHR', 'JFK']", "'oceania'");
    let case = &load(&text).cases[0];
    let cities = topology::edge_cities().filter(|city| city.region == Area::Oceania);
    let cities: Vec<String> = cities.map(|city| city.name.to_owned()).collect();
    assert!(cities.contains(&"SYD".to_owned()));
    assert_eq!(names(case, &case.populations[0].at), cities);
}

/// Systems with a full copy at each edge follow the edges of the workload, also if only its clients
/// name them.
#[test]
fn copies_at_each_edge_follow_the_workload() {
    for system in [
        "cloudfront-kvs",
        "gcore-fastedge",
        "quicksilver",
        "quicksilver-v2",
        "workers-kv-instant",
        "vercel-edge-config",
        "turso-embedded",
        "corrosion",
    ] {
        for (edges, at) in [
            ("locations.edges = { top = 40 }", "'edges'"),
            ("", "['FRA', 'CPT']"),
        ] {
            let text = formatdoc! {"
                trials = 2
                horizon = '9s'
                {edges}
                namespace.kv = {{ keys.count = 1 }}
                client.c = {{ at = {at}, namespace = 'kv', arrivals.poisson = '9/s' }}
                compare.systems = ['{system}', 'etcd']
            "};

            let case = &load(&text).cases[0];
            let replicas = &case.namespaces[0].placement.at;
            let edges = &case.populations[0].at;
            assert_eq!(edges.len(), if at == "'edges'" { 40 } else { 2 });
            assert!(edges.iter().all(|edge| replicas.contains(edge)), "{system}");
        }
    }
}

/// The default locations of the presets are those of their published results.
#[test]
fn presets_keep_their_own_edges() {
    let preset = scenario::presets()
        .iter()
        .find(|preset| preset.name == "cloudfront-kvs")
        .unwrap();
    let expected = [
        "aws:us-east-1",
        "SJC",
        "IAD",
        "LHR",
        "FRA",
        "SIN",
        "NRT",
        "GRU",
        "SYD",
    ];
    assert_eq!(replicas(preset.text), expected);
}
