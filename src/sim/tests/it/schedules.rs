//! Checks periodic traffic, such as polls and heartbeats, against closed forms.

use std::collections::BTreeMap;

use edgelag_base::Time;
use edgelag_sim::Execution;
use edgelag_test_support::lab::{self, agrees};

fn scenario(keys: u32, ttl: &str, traffic: &str) -> String {
    format!(
        "trials = 20
        duration = '100s'
        namespace.kv.keys = {{ count = {keys}, popularity.zipf = 0.99 }}
        namespace.kv.replicas = ['IAD']
        namespace.kv.cache.edge.ttl = '{ttl}'
        client.devices = {{ at = ['FRA', 'NRT'], {traffic} }}"
    )
}

#[test]
fn schedule_is_periodic_per_key_and_location() {
    let text = scenario(7, "5s", "reads = 'every 10s', writes = 'every 25s'");
    let mut starts: BTreeMap<_, Vec<Time>> = BTreeMap::new();
    for record in lab::first_history(&lab::load(&text).cases[0]).records {
        let series = (record.is_write(), record.location, record.key);
        starts.entry(series).or_default().push(record.started_at);
    }

    assert_eq!(starts.len(), 2 * 2 * 7);
    for ((is_write, ..), times) in starts {
        assert!(times.len() >= 4);
        for [earlier, later] in times.array_windows() {
            assert_eq!(
                later.since(*earlier).as_secs_f64(),
                if is_write { 25.0 } else { 10.0 }
            );
        }
    }
}

/// Checks that the hit ratio is 1 − 1/n, where each cycle of n polls is one miss followed by hits
/// until the TTL expires. The trial spans a fractional number of cycles, so the formula holds only
/// if caches start in steady state.
#[test]
fn one_poll_per_cycle_misses() {
    for (ttl, polls_per_cycle) in [("20s", 1.0), ("40s", 2.0), ("60s", 3.0), ("140s", 5.0)] {
        for (keys, sample) in [(500, "'off'"), (1_000_000, "10_000")] {
            let text = format!(
                "sample = {sample}\n{}",
                scenario(keys, ttl, "reads = 'every 30s'")
            );
            agrees(
                &text,
                lab::run(&text).read("hit_ratio", "rate"),
                1.0 - 1.0 / polls_per_cycle,
            );
        }
    }
}

#[test]
fn executions_agree_on_schedules_mixed_with_rates() {
    for traffic in [
        "reads = 'every 3s', writes = '2/s'",
        "reads = '20/s', writes = 'every 9s'",
    ] {
        let [partitioned, sequential] =
            [Execution::Partitioned, Execution::Sequential].map(|execution| {
                lab::run_with_execution(execution, &scenario(20, "5s", traffic))
                    .read("stale_rate", "rate")
                    .value
            });
        assert!(partitioned > 0.0);
        assert_eq!(partitioned, sequential, "{traffic}");
    }
}

#[test]
fn schedule_scales_with_traffic_and_skips_empty_locations() {
    let text = scenario(10, "5s", "reads = 'every 10s'");
    for (setting, rate) in [
        ("traffic=4x", 8.0),
        ("client.devices.at={FRA=1,NRT=0}", 1.0),
    ] {
        let case = &lab::load_with(&text, &[setting.to_owned()]).cases[0];
        assert_eq!(case.client_groups[0].reads_per_second(), rate, "{setting}");
    }
}
