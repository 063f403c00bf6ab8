//! Tests locations that host multiple replicas, or nodes (`FRA.1`, `FRA.2`, and so on).

use indoc::formatdoc;

use edgelag_base::{Duration, LocationIx};
use edgelag_model::case::Case;
use edgelag_model::faults::FaultEffect;
use edgelag_model::topology::find_location;
use edgelag_test_support::lab::{load, millis, run, trial, try_load};
use edgelag_test_support::snapshot::{Transcript, stored};

const FIVE_NODES: &str = "{ Frankfurt = 3, Amsterdam = 2 }";
const CONSTANT_RTT: &str = "network.rtt.constant = '20ms'";

/// Builds a scenario with writers in Frankfurt, appending `extra_keys` at the top level.
fn scenario(replicas: &str, replication: &str, extra_keys: &str) -> String {
    formatdoc! {"
        trials = 2
        duration = '10s'
        namespace.kv.keys.count = 1000
        namespace.kv.replicas = {replicas}
        namespace.kv.replication.{replication}
        client.app = {{ at = 'Frankfurt', namespace = 'kv', writes = '20/s' }}
        {extra_keys}
    "}
}

fn case(replicas: &str, extra_keys: &str) -> Case {
    let text = scenario(replicas, "multi-primary = {}", extra_keys);
    load(&text).cases.remove(0)
}

fn names(case: &Case, locations: &[LocationIx]) -> String {
    let names = locations.iter().map(|&at| case.locations[at].name.as_str());
    names.collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_write_millis(text: &str, expected: f64) {
    let mean = millis(run(text).write("latency", "mean")).value;
    assert!((mean - expected).abs() < 1e-6, "{mean} ms in\n{text}");
}

#[test]
fn counts_and_repeated_locations_expand_to_nodes() {
    for (replicas, expected) in [
        (FIVE_NODES, "FRA.1 FRA.2 FRA.3 AMS.1 AMS.2"),
        ("['FRA', 'AMS', 'Frankfurt']", "FRA.1 FRA.2 AMS"),
        ("{ AMS = 1, FRA = 1 }", "AMS FRA"),
        ("{ IAD = 1, edges = 2 }", "IAD FRA.1 FRA.2"),
    ] {
        let case = case(replicas, "");
        assert_eq!(names(&case, &case.namespaces[0].placement.at), expected);
    }
}

#[test]
fn single_node_equals_plain_location() {
    let policy = "consensus.leader = 'AMS'";
    let from_list = trial(&scenario("['FRA', 'AMS', 'LHR']", policy, ""));
    let from_counts = trial(&scenario("{ FRA = 1, AMS = 1, LHR = 1 }", policy, ""));
    assert!(from_list.to_bytes() == from_counts.to_bytes());
}

#[test]
fn nodes_are_one_zone_apart_and_share_remote_latency() {
    for network in [
        "",
        CONSTANT_RTT,
        "network.rtt.between.Frankfurt.AMS = '8ms'",
    ] {
        let case = case(FIVE_NODES, network);
        let at = |name| find_location(&case.locations, name).unwrap();
        let round_trip = |from, to| case.network.base_round_trip(at(from), at(to));

        assert_eq!(
            round_trip("FRA.1", "FRA.3"),
            Duration::from_nanos(1_550_000)
        );
        for node in ["FRA.1", "FRA.2", "Frankfurt.3"] {
            assert_eq!(round_trip("FRA", node), round_trip("FRA.1", node));
            assert_eq!(round_trip("AMS.2", node), round_trip("AMS", "FRA"));
        }
    }
}

#[test]
fn clients_share_zone_with_first_node() {
    for (primary, expected) in [("FRA.1", 0.0), ("FRA.3", 1.55)] {
        let policy = format!("primary-backup.primary = '{primary}'");
        assert_write_millis(&scenario("{ FRA = 3 }", &policy, CONSTANT_RTT), expected);
    }
}

/// A commit stays local if the leader's location holds a majority (3 of 5 nodes). Write latency is
/// the client's round trip to the leader plus the leader's round trip to its second-nearest
/// follower.
#[test]
fn commit_crosses_locations_only_with_minority_leader() {
    let led_by = |leader: &str| format!("consensus.leader = '{leader}'");
    let custom_locations = "locations.own = { Frankfurt = {}, dc2 = {} }";
    let repeated = "['Frankfurt', 'Frankfurt', 'Frankfurt', 'dc2', 'dc2']";

    for network in [CONSTANT_RTT, "network.rtt.between.Frankfurt.dc2 = '20ms'"] {
        let text = scenario(
            repeated,
            &led_by("dc2"),
            &format!("{custom_locations}\n{network}"),
        );
        assert_write_millis(&text, 40.0);
    }
    assert_write_millis(&scenario(FIVE_NODES, &led_by("AMS.2"), CONSTANT_RTT), 40.0);
    assert_write_millis(&scenario(FIVE_NODES, &led_by("FRA"), CONSTANT_RTT), 1.55);
}

/// Listing Frankfurt in `learners` applies to all three of its nodes, leaving the two Amsterdam
/// nodes as the only voters.
#[test]
fn location_role_applies_to_all_nodes() {
    let policy = "consensus = { leader = 'Amsterdam', learners = ['Frankfurt'] }";
    assert_write_millis(&scenario(FIVE_NODES, policy, CONSTANT_RTT), 21.55);
}

/// Each location is its own quorum region by default. The coordinator waits for one other Frankfurt
/// node with `local` scope, plus both Amsterdam nodes with `each`.
#[test]
fn quorum_regions_default_to_locations() {
    let text = |scope| {
        let policy = format!("quorum = {{ r = 2, w = 2, scope = '{scope}' }}");
        // Zero out the client legs so that latency doesn't depend on the coordinator's zone.
        let link = "network.link = [{ legs = { request = '0s', response = '0s' } }]";
        scenario(FIVE_NODES, &policy, &format!("{CONSTANT_RTT}\n{link}"))
    };
    assert_write_millis(&text("local"), 1.55);

    // Relaying the write to the second Amsterdam node adds half an inter-zone round trip.
    assert_write_millis(&text("each"), 20.0 + 1.55 / 2.0);
}

#[test]
fn location_fault_affects_all_nodes() {
    for (at, expected) in [
        ("Amsterdam", "AMS AMS.1 AMS.2"),
        ("Netherlands", "AMS AMS.1 AMS.2"),
        ("Frankfurt.2", "FRA.2"),
    ] {
        let fault = format!("fault.f = {{ what.site-down.at = '{at}', start = '1s', for = '1s' }}");
        let case = case(FIVE_NODES, &fault);
        let FaultEffect::Site { at, .. } = &case.faults[0].effect else {
            panic!("a site is down")
        };
        assert_eq!(names(&case, at), expected);
    }
}

#[test]
fn each_mistake_in_replicas_gets_one_error() {
    let mut messages = Transcript::default();
    for (replicas, leader) in [
        (FIVE_NODES, "Frankfurt.4"),
        (FIVE_NODES, "Frankfort"),
        ("['FRA', 'AMS']", "FRA.1"),
        ("['FRA', 'AMS.2']", "FRA"),
        ("{ FRA = 3, AMS = 0 }", "FRA"),
        ("{ FRA = 4_000_000_000 }", "FRA"),
        ("['FRA', 'Europe']", "FRA"),
        ("['FRA', 'Virgina']", "Virgina"),
        ("{ FRA = 1, Atlantis = 2 }", "Atlantis"),
    ] {
        let text = scenario(replicas, &format!("consensus.leader = '{leader}'"), "");
        let error = try_load(&text, "").unwrap_err();

        assert_eq!(error.matches("error:").count(), 1, "{error}");
        messages.add(format!("{replicas}, led by {leader}"), error);
    }
    messages.assert_eq(stored("nodes/each_mistake_in_replicas_gets_one_error"));
}
