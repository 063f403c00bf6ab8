//! Checks arrival processes against closed forms and invariants. Where possible, the tests drive
//! the arrival generator directly instead of running a trial.

use indoc::indoc;
use snapbox::str;

use edgelag_base::{Duration, LocationIx, RngStream, Time};
use edgelag_model::case::{Case, TrafficStream};
use edgelag_model::workload::{ArrivalGenerator, ArrivalProcess, OpKind};
use edgelag_scenario as scenario;
use edgelag_test_support::lab::{first_history, load, try_load};
use edgelag_test_support::scenario_text::{three_cities, with_clients_at};
use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

/// Asserts that a Poisson `count` is within four standard deviations of `mean`. The false failure
/// rate is about 1 in 16,000.
#[track_caller]
fn assert_poisson(label: &str, count: f64, mean: f64) {
    assert!(
        (count - mean).abs() < 4.0 * mean.sqrt(),
        "{label}: {count} of {mean}"
    );
}

/// Generates every arrival time before `duration`.
fn arrival_times(process: &ArrivalProcess, rng_stream: RngStream, duration: Time) -> Vec<Time> {
    let mut arrivals = ArrivalGenerator::new(process, rng_stream, Time::ZERO, duration);
    let mut times = Vec::new();
    while arrivals.next_time() < duration {
        let mut batch = Vec::new();
        arrivals.take_until(100, duration, &mut batch);
        times.append(&mut batch);
    }
    times
}

fn stream_at<'c>(case: &'c Case, name: &str) -> &'c TrafficStream {
    let position = case
        .locations
        .iter()
        .position(|location| location.name == name);
    let location = LocationIx(position.expect("it is there") as u16);
    case.client_groups[0]
        .streams
        .iter()
        .find(|stream| stream.location == location)
        .expect("clients are there")
}

/// The arrival rate in each hour of local solar time should match the sinusoid's average over that
/// hour. A night level of 0.2 gives an amplitude of 2/3, and the cosine integrates to 12/π ·
/// (sin(π(h+1−20)/12) − sin(π(h−20)/12)) from hour h to h + 1.
#[test]
fn daily_traffic_follows_local_solar_time() {
    let scenario = load(&three_cities(
        "arrivals.poisson = \"3/s\"\nday.sine = { peak = \"20h\", night = 0.2 }",
    ));
    // These longitudes match the built-in table. Solar time shifts one hour per 15 degrees.
    for (name, longitude) in [("FRA", 8.5431), ("SIN", 103.994), ("SJC", -121.9286)] {
        let case = &scenario.cases[0];
        let process = &stream_at(case, name).process;
        assert!(
            (process.mean_rate(case.plan.duration) - 3.0).abs() < 1e-9,
            "two whole days have the mean rate"
        );

        let mut hours = [0.0f64; 24];
        for at in arrival_times(
            process,
            RngStream::for_trial(7, 0).named(name),
            case.plan.duration,
        ) {
            let hour = at.as_nanos() as f64 / 3.6e12 + longitude / 15.0;
            hours[hour.rem_euclid(24.0) as usize] += 1.0;
        }

        for (hour, count) in hours.into_iter().enumerate() {
            let sine = |h: f64| (std::f64::consts::PI * (h - 20.0) / 12.0).sin();
            let hour = hour as f64;
            let mean =
                1.0 + 2.0 / 3.0 * 12.0 / std::f64::consts::PI * (sine(hour + 1.0) - sine(hour));
            let expected = 3.0 * 3_600.0 * 2.0 * mean;
            assert!(
                (count - expected).abs() < 5.0 * expected.sqrt(),
                "{name} at {hour}: {count} of {expected}"
            );
        }
    }
}

/// Weights of 3 and 1 put 75% of arrivals in the 9:00 hour and the rest in the 10:00 hour.
#[test]
fn arrivals_follow_hourly_weights() {
    let mut weights = [0; 24];
    (weights[9], weights[10]) = (3, 1);
    let clients = format!("arrivals.poisson = \"1/s\"\nday.hourly = {{ weights = {weights:?} }}");
    let scenario = load(&three_cities(&clients));
    let case = &scenario.cases[0];
    let process = &stream_at(case, "FRA").process;
    let arrivals = arrival_times(process, RngStream::for_trial(8, 0), case.plan.duration);
    let hour = |at: &Time| (at.as_nanos() as f64 / 3.6e12 + 8.5431 / 15.0).rem_euclid(24.0);

    assert!(arrivals.iter().all(|at| (9.0..11.0).contains(&hour(at))));
    let first_hour_count = arrivals.iter().filter(|at| hour(at) < 10.0).count() as f64;
    assert_poisson("the first hour", first_hour_count, 0.75 * 2.0 * 86_400.0);

    // The trial starts at 0:34 solar time, 8.5 hours before the first arrival, so a one-hour trial
    // sees no traffic.
    let one_hour = Time::ZERO + Duration::from_secs(3_600);
    assert_eq!(process.mean_rate(one_hour), 0.0);
}

#[derive(PartialEq)]
struct Read {
    location: String,
    key: u32,
    /// Start time in seconds.
    started_at: f64,
}

/// Runs the first trial and returns its reads.
fn reads(case: &Case) -> Vec<Read> {
    first_history(case)
        .records
        .iter()
        .filter(|record| record.kind == OpKind::Read)
        .map(|record| Read {
            location: case.locations[record.location].name.clone(),
            key: record.key.0,
            started_at: record.started_at.as_nanos() as f64 / 1e9,
        })
        .collect()
}

/// Checks that a flash crowd reads only the hot key, and only during its window. At its peak, a 21×
/// crowd sends 20 of every 21 reads. It averages half its peak rate while ramping up or down.
#[test]
fn flash_crowd_reads_hot_key_within_window() {
    let clients = indoc! {r#"
        arrivals.poisson = "2/s"
        flash.threshold = { key = 49, start = "100s", for = "400s", ramp = "100s", factor = 21 }
    "#};
    let scenario = load(&three_cities(clients).replace("48h", "600s"));
    let mut hot_key_reads = reads(&scenario.cases[0]);
    hot_key_reads.retain(|read| read.key == 49);
    let count = |name: &str, from: f64, to: f64| {
        hot_key_reads
            .iter()
            .filter(|read| read.location == name && (from..to).contains(&read.started_at))
            .count() as f64
    };

    for name in ["FRA", "SIN", "SJC"] {
        for (from, to, expected) in [
            (200.0, 400.0, 8_000.0),
            (100.0, 200.0, 2_000.0),
            (400.0, 500.0, 2_000.0),
            (100.0, 150.0, 500.0),
        ] {
            // Subtract baseline traffic. The least popular of 50 Zipf keys gets 50^-0.9 / Σ i^-0.9
            // ≈ 0.55% of it.
            let crowd_reads = count(name, from, to) - 0.0055 * 2.0 * (to - from);
            assert_poisson(&format!("{name} from {from} s"), crowd_reads, expected);
        }
        assert!(count(name, 0.0, 100.0) + count(name, 500.0, 600.0) < 20.0);
    }
}

/// Adding a flash crowd must not perturb the keys or start times of baseline reads.
#[test]
fn flash_crowd_preserves_baseline_reads() {
    let [baseline, with_crowd] = [
        "",
        r#"flash.x = { key = 3, start = "100s", for = "50s", extra = "20/s" }"#,
    ]
    .map(|crowd| {
        let text = three_cities(&format!("arrivals.poisson = \"2/s\"\n{crowd}"));
        reads(&load(&text.replace("48h", "300s")).cases[0])
    });

    assert!(with_crowd.len() > baseline.len() + 2_000);
    assert!(baseline.iter().all(|read| with_crowd.contains(read)));
}

/// Weights of 3:1:0 split 8 reads/s into 6, 2, and 0 reads/s.
#[test]
fn location_weights_split_rate() {
    let text = three_cities(r#"arrivals.poisson = "8/s""#).replace("48h", "2000s");
    let scenario = load(&with_clients_at(&text, "{ FRA = 3, SIN = 1, SJC = 0 }"));
    let case = &scenario.cases[0];
    let rates = ["FRA", "SIN", "SJC"].map(|name| stream_at(case, name).per_second);
    assert_eq!(rates, [6.0, 2.0, 0.0]);

    let all_reads = reads(case);
    let in_frankfurt = all_reads
        .iter()
        .filter(|read| read.location == "FRA")
        .count();
    assert_poisson("FRA", in_frankfurt as f64, 12_000.0);
    assert!(all_reads.iter().all(|read| read.location != "SJC"));
}

/// Clients send at the configured rate during two 10 s bursts every 100 s and are otherwise idle.
#[test]
fn operations_fall_within_bursts() {
    let starts = (0..10).flat_map(|cycle| [100 * cycle + 5, 100 * cycle + 40]);
    let at: Vec<String> = starts.map(|start| format!("{start}s")).collect();
    let clients = format!("arrivals.bursts = {{ at = {at:?}, for = '10s', rate = '30/s' }}");
    let scenario = load(&three_cities(&clients).replace("48h", "945s"));
    let case = &scenario.cases[0];

    // The 945 s trial covers nine full cycles with 20 s of bursts each, plus 10 s and 5 s from the
    // last two bursts.
    let expected = 30.0 * (9.0 * 20.0 + 10.0 + 5.0);
    assert!((stream_at(case, "FRA").per_second * 945.0 - expected).abs() < 1e-6);

    let mut in_frankfurt = reads(case);
    in_frankfurt.retain(|read| read.location == "FRA");
    assert_poisson("FRA", in_frankfurt.len() as f64, expected);
    for read in in_frankfurt {
        let second = read.started_at % 100.0;
        let is_in_burst = (5.0..15.0).contains(&second) || (40.0..50.0).contains(&second);
        assert!(is_in_burst, "{} s", read.started_at);
    }
}

/// The expected mixes are the YCSB core workloads (Cooper et al., SoCC 2010, table 2). A YCSB
/// update is a blind write, so it maps to `OpKind::Write`.
#[test]
fn ycsb_mixes_match_paper() {
    let kinds = [OpKind::Read, OpKind::Write, OpKind::Update, OpKind::Delete];
    for (workload, fractions) in [
        ("A", [0.5, 0.5, 0.0, 0.0]),
        ("B", [0.95, 0.05, 0.0, 0.0]),
        ("C", [1.0, 0.0, 0.0, 0.0]),
        ("D", [0.95, 0.05, 0.0, 0.0]),
        ("F", [0.5, 0.0, 0.5, 0.0]),
    ] {
        let mut text = three_cities(&format!(
            "arrivals.poisson = '1/s'\nmix.ycsb = '{workload}'"
        ));
        if workload == "D" {
            let latest = "popularity.latest = { zipf = 0.99, every = '10s' }";
            text = text.replace("popularity.zipf = 0.9", latest);
        }
        let scenario = load(&text);
        let actual = kinds.map(|kind| scenario.cases[0].client_groups[0].mix.fraction(kind));

        for (actual, expected) in actual.iter().zip(fractions) {
            assert!((actual - expected).abs() < 1e-12, "{workload}");
        }
    }
}

/// Loads a scenario with the given invalid client settings and returns the rendered errors.
#[track_caller]
fn errors(clients: &str) -> String {
    let text = three_cities(clients);
    let files = |_: &str| Err("there is no such file".to_owned());
    let loaded = scenario::load("case", text.as_bytes(), &[], &files);
    loaded.expect_err("it is wrong").to_string()
}

/// Each error should suggest a valid alternative.
#[test]
fn invalid_arrivals_are_reported() {
    let mut messages = Transcript::default();
    let poisson = |extra: &str| format!("arrivals.poisson = \"1/s\"\n{extra}");
    let regular = |extra: &str| format!("arrivals.every = \"1s\"\n{extra}");
    let flash = |extra: &str| {
        poisson(&format!(
            r#"flash.x = {{ start = "1s", for = "9s", {extra} }}"#
        ))
    };

    for clients in [
        poisson(r#"mix.ycsb = "E""#),
        poisson(r#"mix.ycsb = "D""#),
        poisson(r#"mix = { ycsb = "A", read = 1 }"#),
        regular(r#"day.sine = { peak = "20h", night = 0 }"#),
        poisson(r#"day.sine = { peak = "24h", night = 0 }"#),
        poisson("day.hourly.weights = [1, 2]"),
        flash("key = 50, factor = 2"),
        flash(r#"key = 1, factor = 2, extra = "5/s""#),
        flash("key = 1, factor = 0.5"),
        flash("key = 1, factor = 2").replace("1s", "48h"),
        r#"arrivals.bursts = { at = ["50h", "60h"], for = "10s", rate = "30/s" }"#.to_owned(),
        flash(r#"key = 1, factor = 5, ramp = "5s""#),
        flash("key = 1, factor = 5") + "\nmix = { write = 1 }",
        r#"arrivals.bursts = { at = ["5s", "9s"], for = "10s", rate = "30/s" }"#.to_owned(),
    ] {
        messages.add(&clients, errors(&clients));
    }
    messages.assert_eq(stored("arrivals/invalid_arrivals_are_reported"));
}

#[test]
fn daily_traffic_requires_longitude() {
    let text = three_cities("arrivals.poisson = \"1/s\"\nday.sine = { peak = \"20h\", night = 0 }")
        .replace(r#"at = "edges""#, r#"at = "moon""#)
        .replace("[namespace.kv]", "[locations.own.moon]\n[namespace.kv]");

    let failure = try_load(&text, "").expect_err("the longitude is unknown");
    assert_text(
        &failure,
        str![[r#"
error: `day` needs the longitude of `moon`
  --> case.toml:19:1
   |
19 | day.sine = { peak = "20h", night = 0 }
   | ^^^
   |
   = help: set { latitude = …, longitude = … } under [locations.own], or remove `day`

"#]],
    );
}

fn expected_operations(text: &str) -> f64 {
    load(text).cases[0].operations()
}

/// The expected operation count depends on the mean rate, not on how traffic is distributed over
/// time or locations.
#[test]
fn expected_operations_follow_mean_rate() {
    let baseline = expected_operations(&three_cities(r#"arrivals.poisson = "11.2/s""#));
    let daily = indoc! {r#"
        arrivals.poisson = "11.2/s"
        day.sine = { peak = "20h", night = 0.1 }"#};
    let bursts = r#"arrivals.bursts = { at = ["0s", "24h"], for = "12h", rate = "22.4/s" }"#;

    for clients in [daily, bursts] {
        let operations = expected_operations(&three_cities(clients));
        assert!((operations / baseline - 1.0).abs() < 1e-9, "{clients}");
    }

    let weighted = three_cities(r#"arrivals.poisson = "33.6/s""#);
    let weighted = with_clients_at(&weighted, "{ FRA = 2, SIN = 1, SJC = 7 }");
    let separate_groups = indoc! {r#"
        arrivals.poisson = "6.72/s"
        [client.b]
        at = "SIN"
        namespace = "kv"
        arrivals.poisson = "3.36/s"
        [client.c]
        at = "SJC"
        namespace = "kv"
        arrivals.poisson = "23.52/s""#};

    let weighted = expected_operations(&weighted);
    let separate_groups = expected_operations(
        &three_cities(separate_groups).replace(r#"at = "edges""#, r#"at = "FRA""#),
    );
    assert!(
        (weighted / separate_groups - 1.0).abs() < 1e-9,
        "{weighted} with weights, {separate_groups} with a rate each"
    );
}
