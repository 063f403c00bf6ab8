//! Tests that a verdict rests on evidence: on scenarios where a first look sees nothing, or where the
//! planner's first trial is too short or strikes at the wrong time.
//!
//! A comment in each scenario file derives the true value.

use std::ops::RangeInclusive;

use serde_json::Value;

use edgelag_base::{Duration, Time};
use edgelag_model::case::Case;
use edgelag_test_support::generator::seeds;
use edgelag_test_support::lab;
use edgelag_test_support::repository::root;

use crate::edgelag::TestDir;
use crate::json_results::{metric, run};

fn scenario(name: &str) -> String {
    std::fs::read_to_string(root().join(format!("tests/it/verdicts/{name}.toml"))).unwrap()
}

/// Runs a scenario, and returns the threshold's result in the case with the worst verdict and value.
fn worst_check(name: &str, options: &str) -> Value {
    worst_check_with_seed(name, options, seeds(1).start)
}

fn worst_check_with_seed(name: &str, options: &str, seed: u64) -> Value {
    let seed = seed % 1_000_000;
    let results = run(&scenario(name), &format!("--seed {seed} {options}"));

    let severity = |check: &Value| {
        let statuses = ["pass", "inconclusive", "fail"];
        let rank = statuses
            .iter()
            .position(|status| check["status"] == *status);
        (rank, check["value"].as_f64())
    };
    let checks = results["thresholds"].as_array().unwrap().iter();
    let worst = checks.max_by(|a, b| severity(a).partial_cmp(&severity(b)).unwrap());
    worst.unwrap().clone()
}

#[track_caller]
fn assert_verdict(name: &str, status: &str, expected: RangeInclusive<f64>) {
    let check = worst_check(name, "");
    assert_eq!(check["status"], status, "{check}");

    let value = check["value"].as_f64();
    assert!(
        value.is_some_and(|value| expected.contains(&value)),
        "{check}"
    );
}

/// For a failure that shows only in a handful of rare events. About one budget in ten draws too few
/// and is inconclusive, so this fails by chance once in 1,000 runs. No seed may pass.
#[track_caller]
fn assert_fails_on_rare_events(name: &str, expected: RangeInclusive<f64>) {
    let mut checks = seeds(3).map(|seed| worst_check_with_seed(name, "", seed));
    let check = checks.find(|check| check["status"] != "inconclusive");
    let check = check.expect("some seed is conclusive");
    assert_eq!(check["status"], "fail", "{check}");
    assert!(
        expected.contains(&check["value"].as_f64().unwrap()),
        "{check}"
    );
}

#[test]
#[ignore = "slow"]
fn day_starts_with_its_backlog() {
    assert_verdict("daily-backlog-starts-empty", "fail", 2_200.0..=2_700.0);
}

#[test]
#[ignore = "slow"]
fn downtime_counts_rare_clients_at_either_end_of_a_link() {
    assert_verdict("downtime-behind-link", "fail", 60.0..=150.0);
}

#[test]
#[ignore = "slow"]
fn sample_of_a_long_fault_sees_its_onset() {
    assert_verdict("downtime-depends-on-fault-length", "fail", 1.0..=1.3);
}

#[test]
#[ignore = "slow"]
fn fault_is_tried_in_a_scheduled_peak() {
    assert_verdict("fault-misses-peak", "fail", 0.86..=0.94);
}

#[test]
#[ignore = "slow"]
fn fresh_at_commit_is_measured_behind_a_cache() {
    assert_verdict("fresh-at-commit-behind-a-cache", "fail", 0.0..=0.05);
}

#[test]
#[ignore = "slow"]
fn cost_covers_a_whole_period_of_a_timer() {
    assert_verdict("hourly-refresh-costs-nothing", "fail", 143.0..=145.0);
}

#[test]
#[ignore = "slow"]
fn users_start_in_their_steady_state() {
    assert_verdict("own-writes-trial-length", "pass", 0.0032..=0.0048);
}

#[test]
#[ignore = "slow"]
fn sample_includes_a_periodic_flow() {
    assert_verdict("periodic-flow-sampled", "fail", 0.26..=0.47);
}

#[test]
#[ignore = "slow"]
fn three_slow_reads_fail_a_percentile() {
    assert_fails_on_rare_events("rare-location-is-undecided", 0.24..=0.25);
}

#[test]
#[ignore = "slow"]
fn noise_does_not_hide_a_recovery() {
    assert_fails_on_rare_events("recovery-hidden-by-noise", 120.0..=330.0);
}

#[test]
#[ignore = "slow"]
fn trial_outlasts_a_backlog() {
    assert_verdict("recovery-limit-outlasts-the-trial", "fail", 95.0..=108.0);
}

#[test]
#[ignore = "slow"]
fn recovery_includes_catch_up() {
    assert_verdict("recovery-slow-catch-up", "fail", 270.0..=330.0);
}

#[test]
#[ignore = "slow"]
fn fault_is_tried_at_the_highest_utilization() {
    assert_verdict("worst-time-between-peaks", "fail", 0.79..=0.85);
}

#[test]
#[ignore = "slow"]
fn fault_is_tried_at_the_write_peak() {
    assert_verdict("worst-time-for-writes", "fail", 110.0..=140.0);
}

#[test]
#[ignore = "slow"]
fn unseen_lag_keeps_lost_writes_from_passing() {
    let check = worst_check("lost-writes-long-tail", "--effort 0.1");
    assert_ne!(check["status"], "pass", "{check}");
}

#[test]
fn isolated_writes_reject_service_times() {
    let dir = TestDir::empty().file("s.toml", scenario("isolated-writes-ignore-service"));
    let error = dir.edgelag("check s.toml").run().exits(2).stderr();
    assert!(error.contains("remove `isolated_writes`"), "{error}");
}

/// A fixed number of trials can't be lengthened. The cost is then unknown, but latency isn't.
#[test]
fn short_trial_leaves_only_the_affected_metrics_undecided() {
    let options = "--trials 4 --require read.p99<1s";
    let results = run(&scenario("hourly-refresh-costs-nothing"), options);
    assert_eq!(results["thresholds"][0]["status"], "inconclusive");
    assert_eq!(results["thresholds"][1]["status"], "pass");
}

/// Lengthening a trial must not depend on the number of threads.
#[test]
fn extended_run_is_deterministic() {
    let dir = TestDir::empty().file("s.toml", scenario("hourly-refresh-costs-nothing"));
    for threads in [1, 3] {
        let command = format!("run s.toml -o out{threads} --threads {threads}");
        dir.edgelag(&command).run().exits(1);
    }
    assert!(dir.results("out1") == dir.results("out3"));
}

/// With its only replica gone for good, a store never recovers. If a backup takes over after ten
/// minutes, it does, although that's long after the planner's first trial ends.
#[test]
fn no_recovery_is_told_from_a_late_one() {
    let text = "require = ['recovery < 1h']\n\
                namespace.kv = { keys = 10, replicas = ['IAD', 'FRA'], replication = 'primary-backup' }\n\
                client.users = { at = 'FRA', writes = '5/s' }\n\
                fault.crash = { what.replica-down.at = 'IAD', start = '10s' }";

    let never = run(text, "");
    assert_eq!(never["thresholds"][0]["status"], "fail");
    assert!(
        never["summary"].to_string().contains("does not recover"),
        "{}",
        never["summary"]
    );

    let late = run(
        text,
        "--set namespace.kv.replication.primary-backup.promote_after=10min",
    );
    assert_eq!(late["thresholds"][0]["status"], "pass");
    let seconds = metric(&late, "recovery")["value"].as_f64().unwrap();
    assert!((590.0..=660.0).contains(&seconds), "{seconds}");
}

#[test]
#[ignore = "slow"]
fn recovery_can_end_shortly_before_a_peak_does() {
    assert_verdict("recovery-inside-a-peak", "pass", 108.0..=130.0);
}

#[test]
#[ignore = "slow"]
fn peak_does_not_hide_a_catch_up() {
    let check = worst_check("catch-up-outlasts-a-peak", "");
    assert_eq!(check["status"], "fail", "{check}");
}

#[test]
#[ignore = "slow"]
fn random_fault_does_not_hide_a_catch_up() {
    let blip = "--set fault.blip.what.replica-down.at=ORD --set fault.blip.rate=1/h --set fault.blip.for=1s";
    let check = worst_check("catch-up-outlasts-a-peak", &format!("--trials 4 {blip}"));
    assert_eq!(check["status"], "fail", "{check}");
}

#[test]
#[ignore = "slow"]
fn drifting_metric_is_followed() {
    assert_verdict("deletes-drift", "fail", 0.42..=0.62);
}

/// A key exists if its last write wasn't a delete, however long it takes to write them all.
#[test]
fn deletes_start_in_steady_state() {
    let text = "trials = 4\n\
                duration = '20s'\n\
                namespace.kv = { keys = 10_000_000, replicas = ['IAD'] }\n\
                client.users = { at = 'IAD', reads = '500/s', writes = '3/s', deletes = '1/s' }";

    let expectations = [
        ("", 0.25),
        ("--set client.users.deletes=9/s", 0.75),
        ("--set namespace.kv.keys.popularity.zipf=0.5", 0.25),
        ("--set namespace.kv.keys.existing=90%", 0.1),
        ("--set namespace.kv.keys.existing=100%", 0.0),
        ("--set start=cold", 0.0),
        ("--set client.users.writes=0/s", 0.0),
    ];
    for (options, expected) in expectations {
        let results = run(text, options);
        let not_found = metric(&results, "not_found")["value"].as_f64().unwrap();
        assert!(
            (not_found - expected).abs() < 0.015,
            "{not_found} with {options}"
        );
    }
}

/// Deletes take days to remove these keys. Their not-found results aren't cached, so in the long run
/// the hit ratio is at most 46%, the origin serves half of the reads, and storage costs less.
#[test]
fn start_that_deletes_will_undo_passes_nothing_that_depends_on_it() {
    let text = "require = ['hit_ratio > 70%', 'not_found < 10%', 'utilization < 30%', 'cost > $15']\n\
                [namespace.kv]\n\
                keys = { count = 200, size = '100MB' }\n\
                replicas = ['IAD']\n\
                concurrency = 1\n\
                service = '4ms'\n\
                cache.edge = { ttl = '10s', negative = false }\n\
                price.storage.each_gb = 1\n\
                [client]\n\
                users = { at = 'FRA', reads = '200/s', deletes = '1/h' }";
    let statuses = |options: &str| {
        let results = run(text, options);
        let thresholds = results["thresholds"].as_array().unwrap().iter();
        let statuses = thresholds.map(|threshold| threshold["status"].as_str().unwrap().to_owned());
        statuses.collect::<Vec<_>>()
    };

    for start in [
        "",
        "--set client.users.writes=1/h --set kv.keys.existing=100%",
        "--set client.users.writes=1/h --set kv.keys.existing=99%",
    ] {
        let statuses = statuses(start);
        assert!(
            statuses.iter().all(|status| status != "pass"),
            "{statuses:?} with {start}"
        );
    }

    // More trials wouldn't help, even where only the storage depends on it.
    let results = run(
        &text.replace("cache.edge", "# cache.edge"),
        "--set require=[] --require cost>$15",
    );
    assert_eq!(results["thresholds"][0]["reason"], "untested");

    // With a duration, the scenario asks about its beginning.
    assert_eq!(statuses("--set duration=60s"), ["pass"; 4]);
}

/// The hot tenth of the keys gets 0.09 writes/s each and the rest 0.0011, against 0.01 deletes/s. So
/// 10% of the hot keys and 90% of the others are missing, where the total rates suggest half.
#[test]
fn deletes_of_other_keys_than_the_writes_settle() {
    let text = "duration = '20s'\n\
                namespace.kv = { keys = 1_000, replicas = ['IAD'] }\n\
                client.users = { at = 'IAD', reads = '100/s', deletes = '10/s' }\n\
                [client.editors]\n\
                at = 'IAD'\n\
                writes = '10/s'\n\
                keys.popularity.hot-spot = { keys = '10%', operations = '90%' }";

    let not_found = metric(&run(text, ""), "not_found")["value"]
        .as_f64()
        .unwrap();
    assert!((not_found - 0.82).abs() < 0.05, "{not_found}");

    // With many keys, that takes too long. Only the metrics that depend on it are unknown.
    let options = "--set kv.keys=50000000 --require not_found<60% --require read.p99<1s";
    let results = run(text, options);
    assert_eq!(results["thresholds"][0]["status"], "inconclusive");
    assert_eq!(results["thresholds"][1]["status"], "pass");
}

#[test]
fn last_step_of_a_flow_decides_whether_its_key_exists() {
    let text = "trials = 2\n\
                duration = '20s'\n\
                namespace.kv = { keys = 1_000_000, replicas = ['IAD'] }\n\
                client.users = { at = 'IAD', reads = '500/s' }\n\
                client.jobs = { at = 'IAD', arrivals.poisson = '1/s', steps = [{ A = 'kv' }, { B = 'kv' }] }";

    for (first, last, expected) in [("delete", "write", 0.0), ("write", "delete", 1.0)] {
        let text = text
            .replace("{ A", &format!("{{ {first}"))
            .replace("{ B", &format!("{{ {last}"));
        let not_found = metric(&run(&text, ""), "not_found")["value"]
            .as_f64()
            .unwrap();
        assert!((not_found - expected).abs() < 0.01, "{not_found}");
    }
}

/// Three writes an hour cost 2,160 × $100 per million = $0.22 a month.
#[test]
#[ignore = "slow"]
fn unseen_operations_are_not_free() {
    let text = "require = ['cost < $0.10']\n\
                trials = 4\n\
                namespace.kv = { keys = 100, replicas = ['IAD'], price.writes.each_million = 100 }\n\
                client.users = { at = 'LHR', reads = '100/s', writes = '3/h' }\n\
                duration = '10s'";
    assert_ne!(run(text, "")["thresholds"][0]["status"], "pass");
}

/// A write is stale for up to 10 s if its key was cached, which the trials are too short to see.
#[test]
fn unseen_staleness_leaves_its_mean_uncertain() {
    let text = "trials = 4\n\
                duration = '20s'\n\
                namespace.kv = { keys = 1_000_000, replicas = ['IAD'], cache.edge.ttl = '10s' }\n\
                client.users = { at = 'IAD', reads = '10/s', writes = '1/s' }";
    let results = run(text, "--require staleness.mean<0.1ms");
    assert_eq!(results["thresholds"][0]["status"], "inconclusive");
}

#[test]
#[ignore = "slow"]
fn noisy_baseline_is_not_an_endless_outage() {
    let check = worst_check("stalls-before-the-fault", "");
    assert_ne!(check["status"], "fail", "{check}");
}

#[test]
#[ignore = "slow"]
fn replica_that_is_cut_off_for_good_does_not_recover() {
    let check = worst_check("stale-for-good", "");
    assert_eq!(check["status"], "fail", "{check}");

    let check = worst_check("stale-for-good", "--trials 2");
    assert_ne!(check["status"], "pass", "{check}");
}

/// With one backup down, writes wait for the other, whose lag is rarely above their timeout. About
/// 10 fail on average, and none in most trials.
#[test]
#[ignore = "slow"]
fn failed_requests_cover_a_rare_lag() {
    let text = "client.users = { at = 'IAD', writes = '50/s' }\n\
                fault.crash = { what.replica-down.at = 'ORD', for = '20s' }\n\
                [namespace.kv]\n\
                keys = 10_000\n\
                replicas = ['IAD', 'ORD', 'EWR']\n\
                timeout = '2s'\n\
                [namespace.kv.replication.primary-backup]\n\
                mode = { semi-synchronous = 1 }\n\
                fan_out = 'log'\n\
                lag.lognormal = { median = '20ms', sigma = 2 }";

    let few = run(text, "--trials 4 --require failed_requests<2");
    assert_ne!(few["thresholds"][0]["status"], "pass");

    let summary = run(text, "--trials 200 --seed 2")["summary"].to_string();
    assert!(summary.contains("in the worst trial"), "{summary}");
}

#[test]
#[ignore = "slow"]
fn bounded_queue_starts_the_day_with_its_backlog() {
    let options = "--set namespace.kv.queue=1000000 --set namespace.kv.timeout=5h";
    let check = worst_check("daily-backlog-starts-empty", options);
    assert_eq!(check["status"], "fail", "{check}");
}

#[test]
#[ignore = "slow"]
fn silent_client_behind_a_backlog_does_not_pass() {
    let check = worst_check("backlog-at-a-rare-reader", "--trials 4");
    assert_ne!(check["status"], "pass", "{check}");
}

#[test]
#[ignore = "slow"]
fn cost_covers_every_kind_of_timer() {
    assert_verdict("hourly-job-costs-nothing", "fail", 6.5..=8.0);
    assert_verdict("purge-batch-costs-nothing", "fail", 22.0..=26.0);

    let check = worst_check("hourly-job-costs-nothing", "--trials 10");
    assert_ne!(check["status"], "pass", "{check}");
}

/// The time before a peak with a `start` can't grow, but the time after it can.
#[test]
#[ignore = "slow"]
fn cost_covers_a_timer_around_a_scheduled_peak() {
    let check = worst_check("hourly-refresh-costs-nothing", "--set peak.sale.start=60s");
    assert_eq!(check["status"], "fail", "{check}");
}

#[test]
#[ignore = "slow"]
fn flash_crowd_is_tried_in_a_scheduled_peak() {
    assert_verdict("flash-crowd-in-a-peak", "fail", 0.85..=0.95);
}

#[test]
#[ignore = "slow"]
fn fault_is_tried_when_the_writes_that_it_hits_peak() {
    let check = worst_check("writes-peak-at-one-location", "--trials 40");
    assert_eq!(check["status"], "fail", "{check}");
}

#[test]
#[ignore = "slow"]
fn recovery_that_ends_just_before_the_trial_does_not_fail() {
    let results = run(&scenario("recovery-ends-with-the-trial"), "--seed 4");
    assert_ne!(results["thresholds"][0]["status"], "fail");
}

/// A crash loses the writes from just before it. However long it lasts, and whatever shape the
/// traffic has, some case must therefore start it at the highest rate.
#[test]
fn some_case_starts_a_fault_at_the_highest_rate() {
    const TRAFFIC: [&str; 7] = [
        "peak.sale = { start = '30min', for = '10min', factor = 10 }",
        "peak.sale = { start = '30min', for = '10min', ramp = '5min', factor = 10 }",
        "peak.sale = { start = '10s', for = '1min', factor = 10 }",
        "peak.sale = { for = '10min', factor = 10 }",
        "peak.sale = { for = '10min', ramp = '4min', factor = 10 }",
        "client.users.day.sine = { peak = '19h', night = 0.1 }",
        "client.users.day.hourly.weights = [1,1,1,25,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1]",
    ];

    let rate_at = |case: &Case, time: Time| -> f64 {
        let streams = case.client_groups.iter().flat_map(|group| &group.streams);
        streams.map(|stream| stream.process.rate_at(time)).sum()
    };
    let onset_fraction = |case: &Case| {
        let onset = case.incidents()[0].periods()[0].start;
        let seconds = (0..case.plan.duration.as_secs_f64() as u64).step_by(10);
        let rates = seconds.map(|second| rate_at(case, Time::ZERO + Duration::from_secs(second)));
        rate_at(case, onset.earlier_by(Duration::from_secs(2))) / rates.fold(0.0, f64::max)
    };

    for traffic in TRAFFIC {
        for length in ["20s", "5min", "10min", "2h", "9h"] {
            let scenario = lab::load(&format!(
                "{traffic}
                 namespace.kv.keys = 100
                 namespace.kv.replicas = ['IAD', 'FRA']
                 namespace.kv.replication = 'primary-backup'
                 client.users.at = 'IAD'
                 client.users.writes = '1/s'
                 fault.crash = {{ what.replica-down.at = 'IAD', for = '{length}' }}"
            ));
            let highest = scenario
                .cases
                .iter()
                .map(onset_fraction)
                .fold(0.0, f64::max);
            assert!(highest > 0.9, "{highest} for {length} with {traffic}");
        }
    }
}

/// The trial has no room for this fault in the middle of the peak, but it has a little earlier.
#[test]
#[ignore = "slow"]
fn fault_is_tried_in_a_peak_at_the_end_of_a_trial() {
    let options = "--duration 40min --set fault.region.for=12min --trials 4";
    let check = worst_check("fault-misses-peak", options);
    assert_eq!(check["status"], "fail", "{check}");
}

/// A write stays stale until the next refresh, for 150 s on average at each of the three caches. The
/// minute before the fault is too short to see the last of them, which is 225 s on average.
#[test]
fn short_phase_does_not_know_how_long_its_writes_stay_stale() {
    let text = "trials = 4\n\
                duration = '30min'\n\
                require = ['staleness.mean < 280s']\n\
                namespace.kv = { keys = 20, replicas = ['IAD'], cache.edge.refresh_every = '5min' }\n\
                client.users = { at = ['LHR', 'SJC', 'FRA'], reads = '30/s', writes = '2/min' }\n\
                peak.sale = { start = '60s', for = '10min', factor = 1.1 }";
    assert_ne!(run(text, "")["thresholds"][0]["status"], "fail");
}
