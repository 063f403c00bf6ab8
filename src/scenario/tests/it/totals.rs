//! Checks that rates and counts are totals across a client group's locations, and that `traffic`
//! scales them.

use indoc::formatdoc;

use edgelag_model::case::ClientGroup;
use edgelag_model::workload::ArrivalProcess;
use edgelag_test_support::lab::{assert_near, load, reads, trial, try_load};

/// Builds scenario TOML with one client group spread over three locations.
fn scenario_toml(top_level: &str, client: &str) -> String {
    formatdoc! {"
        duration = '60s'
        {top_level}
        namespace.kv = {{ keys.count = 1, replicas = ['FRA'], replication.single = {{}} }}
        [client.users]
        at = ['FRA', 'SIN', 'NRT']
        namespace = 'kv'
        {client}
    "}
}

fn client_group(top_level: &str, client: &str) -> ClientGroup {
    load(&scenario_toml(top_level, client)).cases[0].client_groups[0].clone()
}

fn error(top_level: &str, client: &str) -> String {
    try_load(&scenario_toml(top_level, client), "time,key\n1,a\n").unwrap_err()
}

/// Each way of specifying traffic must average 10 operations per second over the 60 s trial, summed
/// across locations. `per_location` and `traffic` multiply that total.
#[test]
fn all_traffic_forms_are_totals() {
    for form in [
        "reads = '10rps'",
        "arrivals.poisson = '10/s'",
        "arrivals.every = '100ms'",
        "arrivals.closed = { clients = 10, think = '1s' }",
        "arrivals.bursts = { at = ['10s'], for = '6s', rate = '100/s' }",
        "reads = '4/s'\nflash.news = { key = 0, for = '6s', extra = '60/s' }",
        "reads = '5/s'\nflash.news = { key = 0, for = '6s', factor = 11 }",
    ] {
        let rate =
            |top_level, client: &str| client_group(top_level, client).operations_per_second();
        let per_location = format!("{form}\nper_location = true");

        assert_near(rate("", form), 10.0);
        assert_near(rate("", &per_location), 30.0);
        assert_near(rate("traffic = '6x'", form), 60.0);
        assert_near(rate("traffic = '0.5x'", &per_location), 15.0);
    }
}

#[test]
fn periodic_arrivals_start_one_operation_per_interval() {
    let result = trial(&scenario_toml("", "arrivals.every = '1s'"));
    assert_eq!(reads(&result.namespaces[0]), 60);
}

#[test]
fn uneven_split_preserves_total() {
    let closed = client_group("", "arrivals.closed = { clients = 2, think = '1s' }");
    let counts = closed.streams.iter().map(|stream| match stream.process {
        ArrivalProcess::Closed { clients, .. } => clients,
        _ => panic!("the loop is closed"),
    });
    assert_eq!(counts.collect::<Vec<_>>(), [1, 1, 0]);

    let sessions = client_group("", "reads = '1/s'\nsessions.users = 100").sessions;
    let users = sessions.unwrap().users.unwrap();
    assert_eq!(users.into_values().collect::<Vec<_>>(), [34, 33, 33]);
}

#[test]
fn rejects_invalid_splits_and_scaling() {
    let closed = "arrivals.closed = { clients = 3, think = '1s' }";
    let trace = "trace.file = 't.csv'";
    for (top_level, client, expected) in [
        (
            "",
            "reads = '1/s'\nsessions.users = 2",
            "set users = 3 or more",
        ),
        ("traffic = '1.5x'", closed, "3 closed-loop clients into 4.5"),
        ("traffic = '2x'", trace, "`traffic` cannot scale"),
        ("traffic = 6", "reads = '1/s'", "use \"6x\""),
        ("traffic = '1e300x'", "reads = '1e300/s'", "error"),
    ] {
        let error = error(top_level, client);
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn traffic_can_be_swept() {
    let sweep = "sweep.traffic = { from = '1x', to = '3x', steps = 3, scale = 'linear' }";
    let scenario = load(&scenario_toml(sweep, "reads = '10/s'"));

    assert_eq!(scenario.cases.len(), 3);
    for (case, rate) in scenario.cases.iter().zip([10.0, 20.0, 30.0]) {
        assert_near(case.client_groups[0].operations_per_second(), rate);
    }
}

#[test]
fn location_read_rate_is_per_namespace() {
    let scenario = edgelag_test_support::lab::load(
        "namespace.a = { keys = 10, replicas = ['FRA'] }
         namespace.b = { keys = 10, replicas = ['FRA'] }
         client.a = { namespace = 'a', at = 'FRA', reads = '2/s' }
         client.b = { namespace = 'b', at = 'FRA', reads = '64/s' }",
    );
    let case = &scenario.cases[0];
    let clients = &case.client_groups[0];
    assert_eq!(
        case.read_rate_at(clients.namespace, clients.streams[0].location),
        2.0
    );
}
