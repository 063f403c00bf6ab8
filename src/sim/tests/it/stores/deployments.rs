//! Reproduces configurations from public reports on production deployments. Each test derives its
//! own expected value.

use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab;
use edgelag_test_support::lab::{CaseResult, agrees_within, rows, run, try_load};

/// Builds a scenario with five locations and a 1 ms RTT. `rest` is appended to the namespace table.
fn scenario(duration: &str, rest: &str) -> String {
    format!(
        "trials = 20\nduration = '{duration}'\nnetwork.rtt.constant = '1ms'\n\
         locations.own = {{ a = {{}}, b = {{}}, c = {{}}, d = {{}}, app = {{}} }}\n\
         [namespace.kv]\n{rest}"
    )
}

fn stale_rate(result: &CaseResult) -> IntervalEstimate {
    result.read("stale_rate", "rate")
}

/// Runs the scenario and returns the first estimate for `metric` that isn't specific to a location.
#[track_caller]
fn measure(text: &str, metric: &str) -> IntervalEstimate {
    let rows = rows(text);
    let row = rows
        .iter()
        .find(|row| row.metric().name() == metric && row.location().is_none());
    row.expect("the case has the metric").estimate
}

#[track_caller]
fn assert_close(actual: IntervalEstimate, expected: f64) {
    agrees_within(0.1, "value", actual, expected, 0.01 * expected);
}

/// Each key gets one write per second, which `c` takes 0.5 s to persist. The stale read rate is
/// therefore 1 − e^(−0.5).
#[test]
fn slow_follower_disk_causes_stale_reads() {
    for options in [
        "",
        "learners = ['c']",
        "replay_lag = '1ms'",
        "commit_notice = '100ms'",
    ] {
        let result = run(&scenario(
            "100s",
            &format!(
                "keys = 10
                 replicas = ['a', 'b', 'c']
                 replication.consensus = {{ reads = 'local', {options} }}
                 [site]
                 slow = {{ at = 'c', concurrency = 10, service.write = '500ms' }}
                 [client]
                 writers = {{ at = 'a', writes = '10/s' }}
                 readers = {{ at = 'c', reads = '50/s' }}"
            ),
        ));
        assert_close(stale_rate(&result), 0.395);
    }
}

/// The replica must apply each write exactly once, even with gossip or after an outage. At 50
/// writes/s and 8 ms each, utilization is 40%.
#[test]
fn replica_load_counts_each_write_once() {
    let outage = "[fault]\nf = { what.replica-down.at = 'd', start = '5s', for = '10s' }";
    for (policy, fault) in [
        ("consensus.learners = ['d']", ""),
        ("gossip = { every = '100ms', fan_out = 3 }", ""),
        ("consensus.learners = ['d']", outage),
        ("primary-backup.lag = '1s'", outage),
        ("multi-primary = {}", outage),
    ] {
        let text = scenario(
            "40s",
            &format!(
                "keys = 100_000
                 replicas = ['a', 'b', 'c', 'd']
                 replication.{policy}
                 [site]
                 small = {{ at = 'd', concurrency = 1, service.write = '8ms' }}
                 [client]
                 app = {{ at = 'a', writes = '50/s' }}
                 {fault}"
            ),
        );
        let busy: Vec<_> = lab::trials(&text)
            .iter()
            .map(|trial| (trial.stations[0].busy as f64 / 1e9, 40))
            .collect();
        assert_close(edgelag_stats::estimate_ratio(&busy).unwrap().estimate, 0.4);
    }
}

/// With one write per key every 100 s and a 30 s lag, 1 − e^(−0.3) = 26% of reads are stale on a
/// healthy link. Each link failure adds just over a second of lag.
#[test]
#[ignore = "slow"]
fn flapping_link_does_not_reduce_staleness() {
    for policy in [
        "primary-backup = { fan_out = 'log', lag = '30s' }",
        "primary-backup = { lag.uniform = { min = '29s', max = '31s' } }",
        "primary-backup = { fan_out.tree = 1, lag = '15s' }",
        "multi-primary.lag = '30s'",
        "consensus = { reads = 'local', per_replica.c.lag = '30s' }",
    ] {
        let result = run(&scenario(
            "300s",
            &format!(
                "keys = 300
                 replicas = ['a', 'b', 'c']
                 replication.{policy}
                 [fault]
                 f = {{ what.link-down = {{ from = 'a', to = 'c' }}, rate = '6/min', for = '1s' }}
                 [client]
                 writers = {{ at = 'a', writes = '3/s' }}
                 readers = {{ at = 'c', reads = '10/s' }}"
            ),
        ));
        agrees_within(0.1, policy, stale_rate(&result), 0.262, 0.005);
    }
}

/// Catching up after a brief link failure must not bypass the 30 s lag. The crash at 60 s still
/// loses the preceding 30 s of writes, or 30% of the 100 s trial.
#[test]
fn catch_up_does_not_rescue_lagging_writes() {
    let text = scenario(
        "100s",
        "keys = 100_000
         replicas = ['a', 'b']
         replication.primary-backup = { fan_out = 'log', lag = '30s', promote_after = '2s' }
         [fault]
         flap = { what.link-down = { from = 'a', to = 'b' }, start = '55s', for = '1s' }
         crash = { what.replica-down.at = 'a', start = '60s' }
         [client]
         app = { at = 'app', writes = '10/s' }",
    );
    assert_close(measure(&text, "lost_writes"), 0.3);
}

/// `b` recovers at 30 s with a 200-write backlog. It persists 12.5 writes/s while receiving 10, so
/// 75 remain when the primary fails at 80 s. It persists another 25 before promotion, so 50 are
/// lost. Restarting `b` must not undo any progress.
#[test]
fn catch_up_progress_survives_restart() {
    let restart = "restart = { what.replica-down.at = 'b', start = '40s', for = '10ms' }";
    for extra_fault in ["", restart] {
        let text = scenario(
            "100s",
            &format!(
                "keys = 100
                 replicas = ['a', 'b']
                 replication.primary-backup = {{ fan_out = 'log', promote_after = '2s' }}
                 [site]
                 slow = {{ at = 'b', concurrency = 1, service.write = '80ms' }}
                 [fault]
                 outage = {{ what.replica-down.at = 'b', start = '10s', for = '20s' }}
                 crash = {{ what.replica-down.at = 'a', start = '80s' }}
                 {extra_fault}
                 [client]
                 app = {{ at = 'app', arrivals.every = '100ms', mix.write = 1 }}"
            ),
        );
        agrees_within(0.1, extra_fault, measure(&text, "lost_writes"), 0.05, 0.002);
    }
}

/// A sloppy quorum's fallback replica starts empty and responds first to a third of reads, which
/// return "not found" if R = 1. If R = 2, a home replica supplies the value. With few keys, read
/// repair quickly fills the fallback.
#[test]
fn fallback_replica_starts_empty() {
    for conflicts in ["arrival", "siblings"] {
        let not_found = |keys: u32, r: u16| {
            measure(
                &scenario(
                    "50s",
                    &format!(
                        "keys = {keys}
                         replicas = ['a', 'b', 'c', 'd']
                         conflicts = '{conflicts}'
                         service.read.exponential.mean = '300ms'
                         replication.quorum = {{ n = 3, r = {r}, sloppy = true, hints = {{}}, \
                             read_repair = 'asynchronous' }}
                         [fault]
                         f.what.replica-down.at = 'b'
                         [client]
                         app = {{ at = 'app', reads = '40/s' }}"
                    ),
                ),
                "not_found",
            )
        };

        assert_close(not_found(1_000_000, 1), 1.0 / 3.0);
        assert_eq!(not_found(1_000_000, 2).value, 0.0);
        assert!(not_found(2, 1).value < 0.02);
    }
}

/// Failover finishes within 5 s, but clients take 30 s to detect the fault. After a crash, writes
/// fail for 29 s, because those sent in the final second reach the new primary within their 1 s
/// timeout. Under a partition, writes fail for the full 30 s.
#[test]
fn clients_switch_after_detection_time() {
    for policy in ["primary-backup.promote_after = '5s'", "consensus = {}"] {
        for (fault, at, seconds) in [
            ("replica-down", "app", 29.0),
            ("replica-down", "b", 29.0),
            ("partition", "app", 30.0),
        ] {
            let result = run(&scenario(
                "100s",
                &format!(
                    "keys = 1000
                     replicas = ['a', 'b', 'c']
                     replication.{policy}
                     timeout = '1s'
                     [fault]
                     f = {{ what.{fault}.at = 'a', start = '30s', detection_time = '30s' }}
                     [client]
                     app = {{ at = '{at}', arrivals.every = '200ms', mix.write = 1 }}"
                ),
            ));
            assert_close(result.write("error_rate", "rate"), seconds / 100.0);
        }
    }
}

/// The old primary loses the writes it accepts during a 20 s partition plus 10 s of detection time,
/// a loss rate of 30/100. Fencing after 5 s rejects the other 25 s of writes, giving 5/75.
#[test]
fn split_brain_outlasts_partition_by_detection_time() {
    for (fence, lost) in [("", 0.3), ("fence_after = '5s'", 5.0 / 75.0)] {
        let text = scenario(
            "100s",
            &format!(
                "keys = 1000
                 replicas = ['a', 'b', 'c']
                 replication.primary-backup = {{ promote_after = '5s', {fence} }}
                 [fault]
                 f = {{ what.partition.at = 'a', start = '30s', for = '20s', detection_time = '10s' }}
                 earlier = {{ what.partition.at = 'a', start = '1s', for = '1ms', detection_time = '1h' }}
                 [client]
                 app = {{ at = 'a', arrivals.every = '100ms', mix.write = 1 }}"
            ),
        );
        assert_close(measure(&text, "lost_writes"), lost);
    }
}

/// Five idle minutes fill the token bucket with 1,800 writes, enough for a five-minute burst at
/// 8.053/s. Under sustained load, the quota rejects 1 − 6/8.053 of writes regardless of its period.
#[test]
fn quota_banks_one_period_of_capacity() {
    let errors = |limit: &str, arrivals: &str| {
        run(&scenario(
            "10min",
            &format!(
                "keys = 1
                 replicas = ['a']
                 quota.{limit} = '1800/5min'
                 [client]
                 app = {{ at = 'a', mix.write = 1, arrivals.{arrivals} }}"
            ),
        ))
        .write("error_rate", "rate")
    };

    for limit in ["writes", "writes_per_key"] {
        let burst = "bursts = { at = ['5min'], for = '5min', rate = '8.053/s' }";
        assert_eq!(errors(limit, burst).value, 0.0);
        assert_close(errors(limit, "poisson = '8.053/s'"), 0.255);
    }
}

/// A quota just below the offered load must reject the excess right away. If the token bucket
/// started full, it would hide the throttling for days or months.
#[test]
fn quota_just_below_load_throttles_excess() {
    for (quota, excess) in [("7150/h", 50.0 / 7200.0), ("4665600/month", 0.1)] {
        let result = run(&scenario(
            "30min",
            &format!(
                "keys = 1
                 replicas = ['a']
                 quota.reads = '{quota}'
                 [client]
                 app = {{ at = 'a', arrivals.every = '500ms' }}"
            ),
        ));
        assert_close(result.read("error_rate", "rate"), excess);
    }
}

/// With one data replica down, writes need an ack from `c`. They must succeed if `c` is a witness
/// and fail if it's an arbiter, which only votes in elections.
#[test]
fn arbiter_votes_but_does_not_ack_writes() {
    for (role, errors) in [("witnesses", 0.0), ("arbiters", 1.0)] {
        for down in ["a", "b"] {
            let result = run(&scenario(
                "20s",
                &format!(
                    "keys = 10
                     replicas = ['a', 'b', 'c']
                     replication.consensus.{role} = ['c']
                     [fault]
                     f.what.replica-down.at = '{down}'
                     [client]
                     app = {{ at = 'c', reads = '5/s', writes = '5/s' }}"
                ),
            ));
            assert_eq!(result.write("error_rate", "rate").value, errors);
            assert_eq!(result.read("error_rate", "rate").value, 0.0);
        }
    }
}

fn jobs(policy: &str, read: &str) -> String {
    scenario(
        "100s",
        &format!(
            "keys = 1_000_000
             replicas = ['a', 'b']
             replication.{policy}
             [client.jobs]
             at = 'a'
             arrivals.poisson = '20/s'
             steps = [{{ write = 'kv', session = 'user' }}, {{ read = 'kv', at = 'b', session = 'user', {read} }}]"
        ),
    )
}

/// A read falls back to the primary if the lag (exponential, mean 60 ms) outlasts its one retry.
/// The write has 10 ms to replicate (the read's 10.5 ms delay minus 0.5 ms in transit), plus a
/// backoff of 50 to 200 ms. The fallback probability is e^(−1/6) × 60 × (e^(−50/60) − e^(−200/60))
/// / 150 = 13.5%.
#[test]
fn read_falls_back_to_primary() {
    let text = jobs(
        "primary-backup.lag.exponential.mean = '60ms'",
        "after = '10.5ms', fallback = 'primary', \
         retries = { retries = 1, backoff = '125ms', jitter = '60%' }",
    );
    assert_close(measure(&text, "flow_fallbacks"), 0.135);
    assert_eq!(measure(&text, "flow_failures").value, 0.0);
}

/// Each write reaches one of two replicas, so half the reads must fall back to a quorum of both.
#[test]
fn read_falls_back_to_quorum() {
    let policy = "quorum = { r = 1, w = 1, writes_to = 'random', reads_to = 'nearest' }";
    let text = format!("start = 'cold'\n{}", jobs(policy, "fallback = 'quorum'"));
    assert_close(measure(&text, "flow_fallbacks"), 0.5);
    assert_eq!(measure(&text, "flow_failures").value, 0.0);

    let error = try_load(&jobs(policy, "fallback = 'primary'"), "").unwrap_err();
    assert!(error.contains("does not support this read"), "{error}");
}

#[test]
fn default_reads_can_be_stale_in_leader_region() {
    for (system, region) in [
        (
            "'dynamodb-mrsc'\nreplication.consensus.reads = 'local'",
            "aws:us-east-1",
        ),
        ("'cosmos-session'", "azure:eastus"),
    ] {
        let result = run(&format!(
            "trials = 4
             duration = '30s'
             client.app = {{ at = '{region}', reads = '200/s', writes = '20/s' }}
             [namespace.kv]
             keys = 1
             system = {system}"
        ));
        assert!(stale_rate(&result).value > 0.0, "{system}");
    }
}

/// Checks negative caching. A client requests a file 2 s before the file replicates, then retries
/// 1, 3, and 7 s later. A retry succeeds only if every tier has dropped the cached 404. Other
/// versions have different file names, so they don't interfere.
#[test]
fn versioned_name_hits_negative_cache() {
    for keys in ["{ count = 1_000_000, existing = 0 }", "1"] {
        for (cache, failures) in [
            ("edge.ttl = '60s'", 1.0),
            ("edge = { ttl = '1s', negative_ttl = '10s' }", 1.0),
            ("edge.ttl = '1s', upper = { at = ['b'], ttl = '60s' }", 1.0),
            ("edge = { ttl = '60s', negative_ttl = '5s' }", 0.0),
            ("edge = { ttl = '60s', negative = false }", 0.0),
            ("edge = { ttl = '60s', purge.delay = '4s' }", 0.0),
        ] {
            let text = scenario(
                "60s",
                &format!(
                    "keys = {keys}
                     replicas = ['a', 'b']
                     replication.primary-backup.lag = '2s'
                     cache = {{ {cache} }}
                     [client.upload]
                     at = 'a'
                     arrivals.poisson = '1/s'
                     steps = [{{ write = 'kv', session = 'user' }}, {{ read = 'kv', at = 'b', session = 'user', by_version = true, \
                         retries = {{ retries = 3, backoff = '1s', jitter = false }} }}]"
                ),
            );
            assert_eq!(
                measure(&text, "flow_failures").value,
                failures,
                "{keys} {cache}"
            );
            assert!(
                measure(&text, "not_found").value >= failures,
                "{keys} {cache}"
            );
        }
    }
}

/// With TTL T and one read per hour, a key is cached with probability T / (T + 1 h).
#[test]
fn cache_memory_counts_live_entries() {
    for (rules, bytes) in [("ttl = '1h'", 1e6), ("ttl = '20min'", 0.5e6)] {
        let text = scenario(
            "6h",
            &format!(
                "keys = {{ count = 2000, size = '1kB' }}
                 replicas = ['a']
                 cache.edge = {{ {rules}, capacity.bytes = '1GB' }}
                 [client]
                 app = {{ at = 'a', reads = '2000/h' }}"
            ),
        );
        assert_close(measure(&text, "cache_bytes"), bytes);
    }
}

/// Checks that cache-aside rewrites a key with r reads/s every 60 s + 1/r. The 30 s trial covers
/// half a TTL, so it also catches hot keys that expire in lockstep.
#[test]
fn cache_aside_writes_after_each_miss() {
    for (keys, reads, duration) in [(1_000.0, 10.0, "300s"), (200.0, 100.0, "30s")] {
        let result = run(&scenario(
            duration,
            &format!(
                "keys = {keys}
                 replicas = ['a']
                 [client]
                 app = {{ at = 'app', reads = '{reads}/s', write_on_miss = '60s' }}"
            ),
        ));
        let writes = keys / (60.0 + keys / reads);
        agrees_within(
            0.15,
            "writes",
            result.write("throughput", "rate"),
            writes,
            0.0,
        );
    }
}

/// Each key is accessed every 50 s on average, and values expire after 60 s. A key holds a value
/// with probability 60/110 if it's written only on a miss, or 1 − e^(−60/50) if every access is a
/// write.
#[test]
fn expiring_values_consume_storage() {
    let text = |client: &str| {
        scenario(
            "10s",
            &format!(
                "keys = {{ count = 1000, size = '1GB' }}
                 replicas = ['a']
                 price.storage.each_gb = 1
                 [client]
                 app = {{ at = 'app', {client} }}"
            ),
        )
    };
    let on_miss = "reads = '20/s', write_on_miss = '60s'";
    assert_close(measure(&text(on_miss), "cost"), 545.0);
    assert_close(
        measure(&text("writes = '20/s', expires = '60s'"), "cost"),
        699.0,
    );

    let error = try_load(&text(&format!("{on_miss}, writes = '1/d'")), "").unwrap_err();
    assert!(error.contains("never expire"), "{error}");
}

/// Identical locations should see similar stale read rates, even though writes are skewed toward
/// hot keys.
#[test]
fn hot_keys_spread_across_home_locations() {
    let rows = rows(&scenario(
        "200s",
        "keys = { count = 60, popularity.zipf = 1 }
         replicas = ['d']
         cache.edge.ttl = '5s'
         [client]
         users = { at = ['a', 'b', 'c'], reads = '30/s', keys.at_home = '100%' }
         admin = { at = 'app', writes = '3/s' }",
    ));

    let stale_rate_at = |location| {
        let mut stale = rows
            .iter()
            .filter(|row| row.metric().name() == "stale_rate");
        stale
            .find(|row| row.location() == Some(location))
            .expect("it has readers")
            .estimate
            .value
    };
    for other in ["b", "c"] {
        assert!(
            (0.8..1.25).contains(&(stale_rate_at("a") / stale_rate_at(other))),
            "{other}"
        );
    }
}
