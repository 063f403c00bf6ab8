//! Tests the sampling planner: which cases it samples, how much work a plan takes, and whether the
//! plan covers all keys and times.

use indoc::indoc;

use edgelag_base::{Duration, Time};
use edgelag_model::case::{Band, Case, SamplingPlan};
use edgelag_test_support::lab::{load, load_with, run, try_load};

/// A planet-scale scenario: one day at a million ops/s, with 300 locations and 100 million keys.
const PLANET: &str = r#"
trials = 5
duration = "24h"
locations.edges = { top = 300 }
network.rtt.geo = { profile = "backbone" }

[namespace.kv]
keys = { count = 100_000_000, popularity.zipf = 0.99 }
replicas = ["IAD", "FRA", "SIN"]
replication.quorum = { r = 1, w = 2 }
cache.edge = { ttl = "60s" }

[client.users]
at = "edges"
per_location = true
namespace = "kv"
arrivals.poisson = "3333.333/s"
mix = { read = 0.9999, write = 0.0001 }
"#;

#[track_caller]
fn planet_with(settings: &[&str]) -> Case {
    let settings: Vec<String> = settings.iter().map(|&setting| setting.to_owned()).collect();
    load_with(PLANET, &settings).cases.remove(0)
}

#[track_caller]
fn sampling_plan(case: &Case) -> &SamplingPlan {
    case.plan.sample.as_deref().expect("the case is sampled")
}

/// The expected values (49.5% hits, 28.6% stale reads) come from an independent script that sums
/// the TTL cache renewal formulas over all key ranks (Jung, Berger, and Balakrishnan, INFOCOM
/// 2003).
#[test]
#[ignore = "slow: five trials of a million operations"]
fn planet_scale_matches_renewal_formulas() {
    let result = run(PLANET);
    for (metric, expected) in [("hit_ratio", 0.495), ("stale_rate", 0.286)] {
        let (low, high) = result.read(metric, "rate").interval.unwrap();
        assert!((low..high).contains(&expected), "{metric}: {low} to {high}");
        assert!(high - low <= 0.02, "{metric}: {low} to {high}");
    }
}

#[test]
fn work_is_independent_of_rate_keys_and_duration() {
    for setting in [
        "seed=1",
        "client.users.arrivals.poisson=33333/s",
        "client.users.arrivals.poisson=33/s",
        "namespace.kv.keys.count=10000000",
        "namespace.kv.keys.count=1000",
        "namespace.kv.keys.popularity=uniform",
        "duration=720h",
    ] {
        let work = planet_with(&[setting]).simulated_operations();
        assert!((0.5e6..=1.5e6).contains(&work), "{setting}: {work}");
    }
}

#[test]
fn samples_only_long_trials_by_default() {
    let is_sampled = |settings: &[&str]| planet_with(settings).plan.sample.is_some();
    let uncached = "namespace.kv.cache=off";

    assert!(!is_sampled(&[uncached, "duration=8s"]));
    assert!(is_sampled(&[uncached, "duration=11s"]));
    assert!(is_sampled(&[uncached, "duration=8s", "sample=100000"]));
    assert!(!is_sampled(&[uncached, "duration=11s", "sample=off"]));
    assert!(!is_sampled(&[uncached, "duration=11s", "sample=20000000"]));
}

/// The work estimate must include operations that can't be sampled, or `limits.operations` would
/// admit runs that never finish.
#[test]
fn work_estimate_includes_unsampled_operations() {
    let ticks = indoc! {r#"
        [client.ticks]
        at = "IAD"
        namespace = "kv"
        arrivals.every = "100us"
    "#};
    let case = load(&format!("{PLANET}{ticks}")).cases.remove(0);
    assert!(case.simulated_operations() > 86_400.0 * 10_000.0);

    let isolated = "namespace.kv.visibility.isolated_writes=1000000000";
    let case = planet_with(&["namespace.kv.cache=off", isolated]);
    assert!(case.simulated_operations() > 1e9);
}

#[test]
fn unsampled_sweep_point_does_not_warn() {
    let text = PLANET.replace("24h", "10min");
    let scenario = load(&format!("{text}[sweep]\nsample = [1_000_000, \"off\"]\n"));

    assert!(scenario.cases[1].plan.sample.is_none());
    let warnings = scenario.warnings().join("\n");
    assert!(!warnings.contains("each trial simulates"), "{warnings}");
}

#[test]
fn rejects_tiny_sample() {
    let error = try_load(&format!("sample = 16\n{PLANET}"), "").unwrap_err();
    assert!(
        error.contains("`sample` is 16; it must be at least 1000"),
        "{error}"
    );
}

/// Weights only sum to the correct total if the strata partition the key ranks and the periods
/// partition the trial.
#[test]
fn strata_and_periods_have_no_gaps_or_overlaps() {
    for setting in [
        "seed=1",
        "namespace.kv.keys.popularity.zipf=0",
        "namespace.kv.keys.popularity.zipf=1.4",
        "namespace.kv.keys.count=1",
        "namespace.kv.keys.count=77",
        "client.users.write_keys.shuffled=true",
        "warmup=1h",
        "start=cold",
        "duration=86399999ms",
    ] {
        let case = planet_with(&[setting]);
        let sample = sampling_plan(&case);

        for ranking in &sample.items[0].rankings {
            let mut next = 0;
            for stratum in ranking.bands.iter().flat_map(Band::strata) {
                assert!(stratum.start == next && stratum.end > next, "{setting}");
                next = stratum.end;
            }
            assert_eq!(
                next as usize,
                case.namespaces[0].catalog.count(),
                "{setting}"
            );
        }

        let mut next = Time::ZERO;
        for period in &sample.periods {
            assert_eq!(period.times.start, next, "{setting}");
            next = period.times.end;
        }
        assert_eq!(next, case.plan.duration, "{setting}");
    }
}

#[test]
fn peak_and_recovery_are_fully_simulated() {
    let peak = indoc! {r#"
        [peak.news]
        start = "10h"
        for = "30min"
        factor = 3
    "#};
    let case = load(&format!("{PLANET}{peak}")).cases.remove(0);
    let minute = |count: u64| Time::ZERO + Duration::from_secs(count * 60);

    let [before, during, after] = &sampling_plan(&case).periods[..] else {
        panic!("there are three periods");
    };
    assert!(before.weight > 1 && after.weight > 1);
    assert_eq!(during.weight, 1);
    assert!(during.times.start <= minute(600) && during.times.end >= minute(660));
}
