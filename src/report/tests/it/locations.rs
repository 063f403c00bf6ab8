//! Tests per-location results: rows sum to the totals, link delays match the scenario, and write
//! propagation respects cache expiration.

pub(crate) mod tables;

use std::collections::BTreeMap;

use indoc::indoc;

use edgelag_base::{LocationIx, Time};
use edgelag_model::case::Case;
use edgelag_model::network::Leg;
use edgelag_sim::counters::LogHistogram;
use edgelag_test_support::generator::Scenarios;
use edgelag_test_support::lab::{load, load_with_file, trials};
use edgelag_test_support::scenario_text::scenario;

use tables::{Row, Tables};

/// The two legs of a round trip from a client to its coordinator or cache.
pub(crate) const REQUEST: [Leg; 2] = [Leg::Request, Leg::Response];

/// Returns the median round-trip time over `legs` between two named locations, in seconds.
pub(crate) fn round_trip(case: &Case, legs: [Leg; 2], from: &str, to: &str) -> f64 {
    let time = case
        .network
        .median_round_trip(legs, location(case, from), location(case, to));
    time.as_secs_f64()
}

fn location(case: &Case, name: &str) -> LocationIx {
    let position = case
        .locations
        .iter()
        .position(|location| location.name == name);
    LocationIx::from_position(position.expect("it is there"))
}

/// Returns whether `seconds` is a bucket boundary in the per-location curves, which have five
/// buckets per decade starting at 1 µs.
fn is_bucket_boundary(seconds: f64) -> bool {
    (0..70).any(|step| LogHistogram::upper_bound(step).as_secs_f64() == seconds)
}

/// Evaluates the step function defined by `points` at `x`. Returns 0 before the first point.
fn fraction_at(points: &[&Row], x_column: &str, y_column: &str, x: f64) -> f64 {
    let last = points
        .iter()
        .rfind(|row| row.number(x_column) <= x * (1.0 + 1e-6));
    last.map_or(0.0, |row| row.number(y_column))
}

/// Asserts that `location_sum` matches `total`, allowing for the six-digit rounding of per-location
/// fractions.
#[track_caller]
fn assert_adds_up(location_sum: f64, total: f64, n: f64, context: &str) {
    assert!(
        (location_sum - total).abs() <= 2e-6 * n + 1e-6,
        "{context}: {location_sum} for {total} of {n}"
    );
}

/// Asserts that the count-weighted per-location CDFs sum to the overall CDF at each shared bucket
/// boundary. Returns the number of comparisons.
fn assert_distributions_add_up(
    rows: &[Row],
    key_columns: &[&str],
    x_column: &str,
    y_column: &str,
) -> usize {
    let mut by_key: BTreeMap<Vec<String>, BTreeMap<String, Vec<&Row>>> = BTreeMap::new();
    for row in rows {
        let key = key_columns
            .iter()
            .map(|key| row.text(key).to_owned())
            .collect();
        by_key
            .entry(key)
            .or_default()
            .entry(row.text("location").to_owned())
            .or_default()
            .push(row);
    }

    let mut comparisons = 0;
    for (key, mut by_location) in by_key {
        let overall_rows = by_location
            .remove("*")
            .expect("there are rows of all locations");
        for row in overall_rows
            .into_iter()
            .filter(|row| is_bucket_boundary(row.number(x_column)))
        {
            let x = row.number(x_column);
            let mut sum = 0.0;
            let mut n = 0.0;
            for points in by_location.values() {
                let count = points[0].number("n");
                sum += fraction_at(points, x_column, y_column, x) * count;
                n += count;
            }
            assert_eq!(n, row.number("n"), "{key:?}");
            assert_adds_up(sum, row.number(y_column) * n, n, &format!("{key:?} at {x}"));
            comparisons += 1;
        }
    }

    comparisons
}

/// Per-location rows must sum to the overall rows for stale read causes, staleness distributions,
/// read and probe freshness, write propagation, timelines, and operation counts.
#[test]
#[ignore = "slow"]
fn locations_sum_to_total() {
    let mut stale = 0.0;
    let mut stale_by_checks = 0;
    let mut version_lag_checks = 0;
    let mut propagation_checks = 0;
    let mut visibility_checks = 0;
    let mut timeline_checks = 0;
    Scenarios::simultaneous_events().check(480, |sample| {
        let tables = Tables::new(&sample.text());
        for (cause, sums) in tables.sums("causes.csv", "cause", |row| row.number("stale_reads")) {
            assert_eq!(sums.total, sums.locations, "{cause}");
            stale += sums.total;
        }

        let stale_by_rows = tables.rows("staleness.csv", "measure", "stale_by_s");
        stale_by_checks += assert_distributions_add_up(
            &stale_by_rows,
            &["namespace"],
            "at_most",
            "share_of_reads",
        );

        let version_lag_rows = tables.rows("staleness.csv", "at_most", "0");
        version_lag_checks += assert_distributions_add_up(
            &version_lag_rows,
            &["namespace", "measure"],
            "at_most",
            "share_of_reads",
        );

        let propagation_rows = tables.rows("visibility.csv", "source", "locations");
        propagation_checks +=
            assert_distributions_add_up(&propagation_rows, &["namespace"], "t_s", "p_fresh");

        visibility_checks += assert_visibility_adds_up(&tables);
        timeline_checks += assert_timelines_add_up(&tables);
    });

    assert!(stale > 10_000.0, "{stale} stale reads");
    assert!(stale_by_checks > 100, "{stale_by_checks}");
    assert!(version_lag_checks > 100, "{version_lag_checks}");
    assert!(propagation_checks > 100, "{propagation_checks}");
    assert!(visibility_checks > 100, "{visibility_checks}");
    assert!(timeline_checks > 100, "{timeline_checks}");
}

/// Checks per-location read and probe counts against their totals. Returns the number of
/// comparisons.
fn assert_visibility_adds_up(tables: &Tables) -> usize {
    let counts = tables.sums("visibility.csv", "source", |row| row.number("n"));
    let fresh_counts = tables.sums("visibility.csv", "source", |row| {
        row.number("p_fresh") * row.number("n")
    });

    let mut comparisons = 0;
    for (source, count) in counts {
        if source == "reads" || source == "probe" {
            let fresh = &fresh_counts[&source];
            assert_eq!(count.total, count.locations, "{source}");
            assert_adds_up(fresh.locations, fresh.total, count.total, &source);
            comparisons += 1;
        }
    }
    comparisons
}

/// Checks per-location timelines against the overall timeline. Returns the number of comparisons.
fn assert_timelines_add_up(tables: &Tables) -> usize {
    let counts = tables.sums("timeline.csv", "metric", |row| row.number("n"));
    let sums = tables.sums("timeline.csv", "metric", |row| {
        row.number("value") * row.number("n")
    });

    let mut comparisons = 0;
    for (metric, count) in counts {
        if ["stale_rate", "hit_ratio", "read_latency_mean"].contains(&metric.as_str()) {
            let sum = &sums[&metric];
            assert_eq!(count.total, count.locations, "{metric}");
            assert!(
                (sum.locations / sum.total - 1.0).abs() < 1e-5 || sum.total == sum.locations,
                "{metric}"
            );
            comparisons += 1;
        }
    }

    comparisons
}

/// The visibility curves must include the writes that `why` samples to find a typical stale read.
/// No sampled write may take longer to become visible at a location than the maximum on that
/// location's curve.
#[test]
#[ignore = "slow"]
fn visibility_curves_include_sampled_writes() {
    let mut comparisons = 0;
    Scenarios::simultaneous_events().check(60, |sample| {
        let text = sample.text();
        let curves = Tables::for_whole_trials(&text).rows("visibility.csv", "source", "locations");
        let case = &sample.scenario().cases[0];

        for (namespace, counters) in case.namespaces.iter().zip(&trials(&text)[0].namespaces) {
            for write in counters.spread.by_propagation_time() {
                assert!(write.committed >= write.began);

                for (&reader, visible_at) in namespace.visibility.readers.iter().zip(&write.since) {
                    let last_point = curves.iter().rfind(|point| {
                        point.text("namespace") == namespace.name
                            && point.text("location") == case.locations[reader].name
                    });
                    let longest = last_point.expect("it is counted there").number("t_s");
                    assert!(
                        visible_at.since(write.committed).as_secs_f64() <= longest * 1.001 + 1e-6
                    );
                    comparisons += 1;
                }
            }
        }
    });
    assert!(comparisons > 100, "{comparisons} times");
}

/// The expected values are derived by hand. Each location reads the key once per second, a fetch
/// takes 100 ms, and the TTL is 10 s. The cache therefore fills within the first 1.1 s and every 11
/// s after that. A write reaches the only replica in 50 ms and becomes visible when the old entry
/// expires.
#[test]
fn write_becomes_visible_when_old_entry_expires() {
    let text = scenario()
        .top_level("start = 'cold'")
        .seed(5)
        .trials(2)
        .times("20s", "400s")
        .network("rtt.constant = '100ms'")
        .namespace("kv")
        .replicas("hub", "single = {}")
        .with("cache.edge.ttl = '10s'")
        .visibility("writes = 1, delays = []")
        .clients("readers", "a b", "arrivals.every = '1s'")
        .writers("c", "0.2/s");

    let text = text.text();
    let case = &load(&text).cases[0];
    let trials = trials(&text);
    let writes = trials[0].namespaces[0].spread.by_propagation_time();

    let mut longest = 0.0_f64;
    for write in writes {
        assert_eq!(write.from, location(case, "c"));
        assert_eq!(write.since.len(), 2, "two places have readers");
        assert!((write.committed.since(write.began).as_secs_f64() - 0.05).abs() < 1e-6);

        for &visible_at in &write.since {
            // Recover the sub-second offset at which this location's client issues its reads.
            let phase = (visible_at.since(Time::ZERO).as_secs_f64() - 10.1) % 11.0;
            assert!(
                visible_at == write.committed || (0.0..1.0).contains(&phase),
                "{phase} s"
            );
            longest = longest.max(visible_at.since(write.committed).as_secs_f64());
        }
    }

    assert!(
        (9.0..10.1).contains(&longest),
        "of 32 writes one is made soon after a fill: {longest} s"
    );

    let propagation_rows = Tables::new(&text).rows("visibility.csv", "source", "locations");
    assert!(
        propagation_rows
            .iter()
            .any(|row| row.text("location") == "b")
    );
    assert!(
        propagation_rows
            .iter()
            .all(|row| row.text("location") != "hub"),
        "there are no readers"
    );
}

const TIERS: &str = r#"
seed = 1
trials = 1
duration = "10s"
locations.own."=cell()" = { latitude = 10, longitude = 20 }
locations.own.nowhere = { latitude = -1.5, longitude = 0 }
network.rtt.geo = { profile = "backbone" }
[namespace.kv]
keys.count = 10
replicas = ["FRA", "nowhere", "aws:us-east-1"]
replication.primary-backup = { primary = "FRA" }
cache.edge.ttl = "1s"
cache.upper = { ttl = "1s", at = ["FRA", "SIN"] }
timeout = "1s"
[fault.outage]
what.replica-down.at = "nowhere"
start = "2s"
for = "3500ms"
[client.users]
at = ["LHR", "NRT", "=cell()"]
per_location = true
namespace = "kv"
arrivals.poisson = "1/s"
[client.writers]
at = "NRT"
namespace = "kv"
arrivals.poisson = "1/s"
mix.write = 1
"#;

/// London and the location named `=cell()` (in Chad) must use the upper tier in Frankfurt, and
/// Tokyo must use the one in Singapore.
#[test]
fn readers_use_nearest_upper_tier() {
    let case = &load(TIERS).cases[0];
    let upper = case.namespaces[0].upper.as_ref().unwrap();

    for (reader, expected) in [("LHR", "FRA"), ("NRT", "SIN"), ("=cell()", "FRA")] {
        let serving = upper.serving[location(case, reader)];
        assert_eq!(upper.at[usize::from(serving)], location(case, expected));
    }
}

#[test]
fn faults_table_lists_outages_and_is_omitted_when_empty() {
    let outage =
        "[fault.outage]\nwhat.replica-down.at = \"nowhere\"\nstart = \"2s\"\nfor = \"3500ms\"\n";
    let without_outage = Tables::new(&TIERS.replace(outage, ""));
    assert!(without_outage.has("summary.csv") && !without_outage.has("faults.csv"));

    let tables = Tables::new(TIERS);
    let [outage] = &tables.all("faults.csv")[..] else {
        panic!("there is one fault");
    };
    assert_eq!(outage.text("trial"), "*");
    assert_eq!(outage.text("location"), "nowhere");
    assert_eq!(outage.text("kind"), "replica-down");
    assert_eq!(outage.text("from_s"), "2");
    assert_eq!(outage.text("to_s"), "5.5");
}

/// The expected round trip comes from the guide's Network page: 0.75 ms + 2.05 ms per 100 km, up to
/// 1,000 km. European routes follow the great circle, which the test computes with the spherical
/// law of cosines.
#[test]
fn link_delay_matches_geographic_model() {
    let case = &load(TIERS).cases[0];
    let london = case.locations[location(case, "LHR")].coordinates.unwrap();
    let frankfurt = case.locations[location(case, "FRA")].coordinates.unwrap();
    let lat_a = london.latitude_deg().to_radians();
    let lon_a = london.longitude_deg().to_radians();
    let lat_b = frankfurt.latitude_deg().to_radians();
    let lon_b = frankfurt.longitude_deg().to_radians();
    let cosine = lat_a.sin() * lat_b.sin() + lat_a.cos() * lat_b.cos() * (lon_a - lon_b).cos();
    let hundreds_of_km = 63.71 * cosine.acos();

    assert!(
        (hundreds_of_km - 6.54).abs() < 0.02,
        "654 km, by any table of flights"
    );

    let millis = round_trip(case, REQUEST, "LHR", "FRA") * 1e3;
    assert!((millis - 0.75 - 2.05 * hundreds_of_km).abs() < 1e-3);
}

/// A 10 ms request leg and a 30 ms response leg make a 40 ms round trip.
#[test]
fn round_trip_sums_leg_delays() {
    let legs = indoc! {"
        network.legs.request.constant = '10ms'
        network.legs.response.constant = '30ms'
        network.legs.write_request.constant = '5ms'"};
    let text = TIERS.replace(r#"network.rtt.geo = { profile = "backbone" }"#, legs);
    let case = &load(&text).cases[0];

    assert_eq!(round_trip(case, REQUEST, "LHR", "FRA"), 0.04);
    let replication = [Leg::WriteRequest, Leg::WriteAck];
    assert_eq!(round_trip(case, replication, "FRA", "nowhere"), 0.005);
}

/// Runs the scenario with the given RTT matrix and returns the mean read latency in seconds.
fn mean_latency(text: &str, matrix: &str) -> f64 {
    let latency = Tables::with_file(text, matrix).rows("summary.csv", "metric", "latency");
    let mean = latency.iter().find(|row| row.text("stat") == "mean");
    mean.expect("reads have a latency").number("value")
}

/// Each direction takes half the RTT measured at its source, so the London–Frankfurt round trip is
/// 5 + 15 ms. Paris looks closer in London's measurements, but its round trip is 4 + 20 ms, so
/// reads must go to Frankfurt.
#[test]
fn read_latency_matches_asymmetric_matrix() {
    let text = r#"
        trials = 1
        duration = "20s"
        network.rtt.matrix = "rtt.csv"
        [namespace.kv]
        keys.count = 1
        replicas = ["FRA", "CDG"]
        replication.quorum = { r = 1, w = 1, reads_to = "nearest" }
        [client.c]
        at = "LHR"
        namespace = "kv"
        arrivals.every = "1s"
    "#;

    let matrix = indoc! {"
        from,to,rtt_ms
        LHR,FRA,10
        FRA,LHR,30
        FRA,FRA,0
        LHR,CDG,8
        CDG,LHR,40
        CDG,FRA,5
    "};
    let case = &load_with_file(text, matrix).cases[0];
    assert_eq!(round_trip(case, REQUEST, "LHR", "FRA"), 0.02);

    let mean = mean_latency(text, matrix);
    assert!((mean - 0.02).abs() < 1e-9);
}

/// Each input encodes an 82 ms RTT in a format that cloud providers publish, including a square
/// matrix, a triangular matrix with decimal commas, one pair per row with percentiles, and one-way
/// delays.
#[test]
fn parses_published_matrix_formats() {
    let text = r#"
        trials = 1
        duration = "20s"
        network.rtt.matrix = "rtt.csv"
        locations.own = { "East US" = {}, "West Europe" = {} }
        [namespace.kv]
        keys.count = 1
        replicas = ["West Europe"]
        replication.single = {}
        [client.c]
        at = "East US"
        namespace = "kv"
        arrivals.every = "1s"
    "#;

    for matrix in [
        indoc! {"
            Source,East US,West Europe
            East US,,82
            West Europe,-,
        "},
        "RTT (ms);East US;West Europe\nEast US;0,4;\nWest Europe;82,0;0,4\n",
        "Region,Source region,Destination region,Median latency (ms)\nx,West Europe,East US,82.0\n",
        "to\tfrom\tp99_ms\tp50_ms\nWest Europe\tEast US\t82,0001\t82,0\n",
        "from,to,one way (ms)\nEast US,West Europe,41\n",
        "Region A,Region B,Latency\nEast US,West Europe,82 ms\n",
        "from,to,p50_us\nEast US,West Europe,82000\n",
    ] {
        let mean = mean_latency(text, matrix);
        assert!((mean - 0.082).abs() < 1e-5, "{mean} s\n{matrix}");
    }
}
