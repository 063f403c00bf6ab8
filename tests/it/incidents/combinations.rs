//! Tests incidents that never end, overlap each other, or affect unusual clients.

use super::Run;

const STORE: &str = "
trials = 4
namespace.db = { keys = 1000, replicas = ['IAD'] }
client.app = { at = 'IAD', reads = '50/s', writes = '20/s', timeout = '1s' }
";

const PRIMARY: &str = "
trials = 4
namespace.db.keys = 1000
namespace.db.replicas = ['IAD', 'SJC', 'FRA']
namespace.db.replication.primary-backup = { fan_out = 'log', lag = '2s', promote_after = '30s' }
client.app = { at = 'IAD', reads = '50/s', writes = '20/s', timeout = '1s' }
";

/// One server with a capacity of 100 reads per second.
const SERVER: &str = "
trials = 4
namespace.db = { keys = 5000, replicas = ['IAD'], concurrency = 1, service = '10ms' }
client.app = { at = 'IAD', reads = '80/s' }
";

const CRASH: &str = "fault.crash = { what.replica-down.at = 'IAD', start = '60s', for = '60s' }";

fn run(parts: &[&str], options: &str) -> Run {
    Run::new(&parts.join("\n"), options)
}

/// Checks that the write error rate during failover is at least 75% at both trial lengths. All
/// writes fail until a backup is promoted, but edgelag infers a permanent fault's `during` phase
/// from the results and can overestimate its length by up to 25%.
#[test]
fn trial_length_does_not_dilute_permanent_fault_failover() {
    let fault = "fault.crash = { what.replica-down.at = 'IAD', start = '60s' }";
    for options in ["", "--duration 10min"] {
        run(&[PRIMARY, fault], options).assert_within("", "write.error_rate", 0.75..=1.0);
    }
}

/// A metric that is still growing when the trial ends is right-censored, so it must be reported as
/// a lower bound.
#[test]
fn damage_outlasting_trial_is_lower_bound() {
    let errors =
        "fault.f = { what.store-errors = { namespaces = ['db'], share = '4%' }, start = '60s' }";
    let split_brain = "fault.f = { what.partition.at = ['IAD'], start = '60s' }";
    let random_crashes = "fault.f = { what.replica-down.at = 'IAD', rate = '20/h', for = '30s' }";
    let peak = "peak.blip = { factor = 1.1, start = '60s', for = '5s' }";
    let later_peak = &peak.replace("60s", "100s");

    for (parts, options, metric) in [
        (&[STORE, errors][..], "", "read.failed_requests"),
        (&[STORE, errors, later_peak], "", "read.failed_requests"),
        (&[PRIMARY, split_brain], "", "lost_writes"),
        (&[STORE, CRASH], "--duration 70s", "read.longest_outage"),
        (&[STORE, CRASH], "--duration 70s", "read.failed_requests"),
        (
            &[STORE, random_crashes, peak],
            "--duration 10min",
            "read.longest_outage",
        ),
    ] {
        let run = run(parts, options);
        assert_eq!(run.metric("", metric)["at_least"], true, "{}", run.text());
    }
}

/// Each peak ends before a backup is promoted. The errors until then come from the crash, so they
/// can't prove that recovery is slow. Without a peak, it takes under a second.
#[test]
fn failover_is_not_mistaken_for_a_slow_recovery() {
    const CRASH_IN_A_PEAK: &str = "
        seed = 610244348
        trials = 10
        duration = '180s'
        peak.blip = { factor = 1.001, start = '2s', for = '43s' }
        fault.f = { what.replica-down = { at = 'IAD', disk = 'lost' }, start = '40s', for = '20s' }

        [namespace.kv]
        keys = 200
        replicas = ['IAD', 'FRA', 'SIN']
        replication.primary-backup = { lag = '200ms', fan_out = 'log', promote_after = '8s' }
        concurrency = 2
        service = '5ms'

        [client.app]
        at = ['IAD', 'FRA', 'SIN']
        reads = '60/s'
        writes = '15/s'
        timeout = '800ms'
        retries = { retries = 1, backoff = '100ms' }";
    let later_peak = "peak.blip = { factor = 1.001, start = '70s', for = '10s' }";

    for parts in [&[CRASH_IN_A_PEAK][..], &[PRIMARY, CRASH, later_peak]] {
        let run = run(parts, "");
        let low = run.metric("", "recovery")["ci_lo"].as_f64().unwrap();
        assert!(low < 2.0, "{}", run.text());
    }
}

/// Demand rises from 80% to 240% of capacity. The run must fail as overloaded, even though the
/// short queue keeps latency under 1 s.
#[test]
fn permanent_slowdown_can_overload_servers() {
    let fault = "fault.f = { what.site-slow = { at = 'IAD', factor = 3 }, start = '60s' }";
    let run = run(&[SERVER, fault], "--set queue=20 --require read.p99<1s");
    assert!(run.line("overload").starts_with("FAIL"));
}

/// The offered load is 180 reads/s × 10 ms, or 180% of capacity, so the run must report an
/// overload.
#[test]
fn closed_loop_client_does_not_hide_overload() {
    let cron = "client.cron = { at = 'IAD', arrivals.closed = { clients = 1, think = '10s' } }";
    let run = run(&[SERVER, cron], "--set queue=20 --set app.reads=180/s");
    run.assert_within("", "utilization", 1.75..=1.85);
    run.line("can't keep up");
}

/// The only replica is down for 60 s. The reported outage must cover all 60 s, even though the
/// closed-loop clients block instead of failing.
#[test]
fn outage_lasts_until_blocked_clients_get_response() {
    let store = "namespace.db = { keys = 10, replicas = ['IAD'], timeout = '2min' }";
    let clients = "client.app = { at = 'IAD', arrivals.closed = { clients = 5, think = '100ms' } }";
    run(&[store, clients, CRASH], "--trials 10").assert_within(
        "",
        "read.longest_outage",
        59.0..=63.0,
    );
}

/// Requests normally take 1.2 s, so only the 60 s slowdown should count as an outage.
#[test]
fn slow_baseline_does_not_count_as_outage() {
    let store = "namespace.db = { keys = 10, replicas = ['IAD'], service = '1200ms' }";
    let clients = "client.app = { at = 'IAD', reads = '20/s', timeout = '100s' }";
    let fault = "fault.f = { what.site-slow = { at = 'IAD', factor = 30 }, for = '60s' }";
    run(&[store, clients, fault], "--trials 4").assert_within(
        "",
        "read.longest_outage",
        59.0..=62.0,
    );
}

/// A 1% blip must not split the sale's outage. The sale queues 60 reads/s for 60 s, which drain at
/// 20 reads/s. Queueing delay exceeds 1 s for all 240 s except the first 2 s and last 5 s.
#[test]
fn harmless_peak_does_not_split_outage() {
    let sale = "peak.sale = { factor = 2, start = '60s', for = '60s' }";
    let blip = "peak.blip = { factor = 1.01, start = '170s', for = '5s' }";
    let run = run(&[SERVER, sale, blip], "--duration 10min");
    run.assert_within("", "read.longest_outage", 220.0..=245.0);
    run.assert_within("", "recovery", 170.0..=205.0);
}

/// The failover loses 2 s of writes, or about 40 at 20 writes/s. A harmless peak must not change
/// that total.
#[test]
fn harmless_peak_does_not_split_lost_writes() {
    let blip = "peak.blip = { factor = 1.01, start = '50s', for = '9s' }";
    run(&[PRIMARY, CRASH, blip], "").assert_within("", "lost_writes", 32.0..=50.0);
}

/// Recovery must take at most 10 s, because the old primary catches up within its 2 s replication
/// lag.
#[test]
fn failover_recovers_with_reads_on_backup() {
    run(&[PRIMARY, CRASH], "--duration 10min").assert_within("", "recovery", 0.0..=10.0);
}

/// The cold-start error rate must not depend on run length. Misses start at 250/s and fall by 5/s
/// each second, so the server rejects a third of reads while overloaded.
#[test]
fn slow_cache_refill_does_not_dilute_cold_start() {
    for duration in ["4min", "30min"] {
        let options = format!(
            "--set queue=20 --set reads=250/s --set cache.edge.ttl=5min --duration {duration}"
        );
        run(&[SERVER, "start = 'cold'"], &options).assert_within(
            "",
            "read.error_rate",
            0.23..=0.35,
        );
    }
}

#[test]
fn summary_mentions_shorter_outage_elsewhere() {
    let fault = "fault.f = { what.site-down.at = 'IAD', start = '60s', for = '2min' }";
    let run = run(&[PRIMARY, fault], "--set app.at=['IAD','FRA']");
    // Promotion takes 30 s, and the clients need another second to find the new primary.
    run.line("120 s in Washington (31 s at other locations)");
}

/// A cold start rejects about a third of the reads. A long overlapping incident must not dilute
/// that error rate.
#[test]
#[ignore = "slow"]
fn long_incident_does_not_dilute_cold_start() {
    for incident in [
        "peak.blip = { factor = 1.01, start = '0s', for = '10min' }",
        "peak.blip = { factor = 1.01, start = '2s', for = '10min' }",
        "fault.f = { what.site-slow = { at = 'IAD', factor = 1.01 }, start = '0.1s', for = '400s' }",
    ] {
        let options = "--set queue=20 --set reads=250/s --set cache.edge.ttl=5min";
        run(&[SERVER, "start = 'cold'", incident], options).assert_within(
            "",
            "read.error_rate",
            0.23..=0.35,
        );
    }
}

/// Two outages during one peak must be counted separately. Each fails 55 reads/s for 60 s, or 3,300
/// reads.
#[test]
fn long_peak_does_not_merge_separate_outages() {
    let second_crash =
        "fault.again = { what.replica-down.at = 'IAD', start = '200s', for = '60s' }";
    let sale = "peak.sale = { factor = 1.1, start = '50s', for = '300s' }";
    let run = run(&[STORE, CRASH, second_crash, sale], "");
    run.assert_within("", "read.longest_outage", 59.0..=62.0);
    run.assert_within("", "read.failed_requests", 3_150.0..=3_450.0);
}

/// At half speed, the server builds a backlog of 30 reads/s × 60 s, which drains at 20 reads/s. The
/// queue lasts 150 s in total, and queueing delay exceeds 1 s for all but the first 2 s and the
/// last 5 s.
#[test]
#[ignore = "slow"]
fn peak_does_not_hide_slow_recovery() {
    let fault =
        "fault.f = { what.site-slow = { at = 'IAD', factor = 2 }, start = '60s', for = '60s' }";
    for (start, length) in [(50, 110), (50, 400), (125, 5), (125, 400)] {
        let peak =
            format!("peak.blip = {{ factor = 1.001, start = '{start}s', for = '{length}s' }}");
        let run = run(&[SERVER, fault, &peak], "--duration 10min");
        run.assert_within("", "recovery", 80.0..=105.0);
        run.assert_within("", "read.longest_outage", 130.0..=155.0);
    }
}

/// With 5,000 keys and 250 reads/s, each key is read every 20 s on average, so the miss ratio
/// decays as e^(−t / 20 s). It reaches steady state (20 / 320 for a 300 s TTL) in about 55 s,
/// regardless of trial length.
#[test]
fn expiry_waves_do_not_affect_cold_start_recovery() {
    for duration in ["10min", "13min", "30min"] {
        let options = format!(
            "--set service=1ms --set reads=250/s --set cache.edge.ttl=5min --duration {duration}"
        );
        run(&[SERVER, "start = 'cold'"], &options).assert_within("", "recovery", 48.0..=60.0);
    }
}

/// Writes reach Frankfurt after 2.05 s. The old primary later restarts with an empty disk, but that
/// must not change the staleness measured before the fault.
#[test]
fn disk_loss_does_not_inflate_earlier_staleness() {
    let fault = "fault.f = { what.replica-down = { at = 'IAD', disk = 'lost' }, start = '200s', for = '60s' }";
    let run = run(
        &[PRIMARY, fault],
        "--set app.at=['IAD','FRA'] --set fan_out=per-key",
    );

    let rows = run.dir.table("out/summary.csv");
    let before = rows
        .iter()
        .filter(|row| row["phase"] == "before" && row["metric"] == "staleness");
    let max_staleness = before
        .map(|row| row["value"].parse().unwrap())
        .fold(0.0, f64::max);
    assert!((2.0..2.2).contains(&max_staleness), "{}", run.text());
}

/// Recovery must take about 40 s despite the peak: the backup misses 20 writes/s for 60 s, then
/// catches up at 30 writes/s.
#[test]
fn peak_does_not_hide_slow_catch_up() {
    let store = "
        trials = 4
        client.writers = { at = 'IAD', writes = '20/s' }
        client.readers = { at = 'FRA', reads = '30/s' }
        fault.f = { what.replica-down.at = 'FRA', start = '60s', for = '60s' }
        [namespace.db]
        keys = 1000
        replicas = ['IAD', 'FRA']
        replication.primary-backup = { fan_out = 'log', lag = '100ms' }
        catch_up.rate = '30/s'
    ";
    for (start, length) in [(50, 85), (50, 100), (121, 400)] {
        let peak =
            format!("peak.blip = {{ factor = 1.001, start = '{start}s', for = '{length}s' }}");
        run(&[&peak, store], "--duration 10min").assert_within("", "recovery", 37.0..=47.0);
    }
}

/// A backup is behind until its connection resumes, even if nobody reads from it. The connection
/// retries 6.2 s, 12.6 s, 25.4 s, and 51 s into a partition, and catching up takes one round trip.
#[test]
fn recovery_includes_the_wait_for_a_stalled_connection() {
    let store = "
        trials = 4
        network.rtt.constant = '20ms'
        client.app = { at = 'IAD', reads = '50/s', writes = '20/s' }
        [namespace.db]
        keys = 1000
        replicas = ['IAD', 'FRA']
        replication.primary-backup = { fan_out = 'log', lag = '1ms' }
    ";
    for (length, wait) in [(5, 1.2), (12, 0.6), (30, 21.0)] {
        let cut = format!("fault.cut = {{ what.partition.at = 'FRA', for = '{length}s' }}");
        run(&[&cut, store], "").assert_within("", "recovery", wait..=wait + 0.1);
    }
}

/// Clients in San Jose, and a leader in Washington that is cut off for 12 s.
const CUT_OFF_LEADER: &str = "
trials = 4
duration = '5min'
namespace.db.keys = 1000
namespace.db.replicas = ['IAD', 'FRA', 'SJC']
client.app = { at = 'SJC', reads = '50/s', writes = '20/s' }
fault.cut = { what.partition.at = 'IAD', start = '60s', for = '12s' }
";

/// A deposed primary steps down 1 s after its partition heals, however quickly it then catches up.
#[test]
fn recovery_includes_a_late_and_brief_catch_up() {
    let policy = "namespace.db.replication.primary-backup = \
        { fan_out = 'log', lag = '1ms', promote_after = '5s' }";
    for round_trip in ["2ms", "20ms"] {
        let network = format!("network.rtt.constant = '{round_trip}'");
        run(&[CUT_OFF_LEADER, policy, &network], "").assert_within("", "recovery", 1.0..=1.5);
    }
}

/// The old leader catches up in a few round trips. It isn't still recovering until it leads again.
#[test]
fn recovery_excludes_the_catch_up_after_a_failback() {
    for delay in ["1s", "60s"] {
        let policy = format!("namespace.db.replication.consensus.failback = '{delay}'");
        let network = "network.rtt.constant = '80ms'";
        run(&[CUT_OFF_LEADER, &policy, network], "").assert_within("", "recovery", 0.0..=0.5);
    }
}

/// Requests that wait out a slowdown are served at full speed, so the server is exactly saturated
/// while it works them off. That also holds in a sample, which books each request on arrival.
#[test]
fn backlog_from_a_slowdown_is_served_at_full_speed() {
    let scenario = "
        trials = 4
        duration = '2min'
        namespace.db = { keys = 5000, replicas = ['IAD'], concurrency = 1, service = '100us' }
        client.app = { at = 'IAD', reads = '8000/s' }
        fault.slow = { what.site-slow = { at = 'IAD', factor = 2 }, start = '20s', for = '10s' }
    ";
    let run = run(&[scenario], "--set sample=60000");

    let row = run.list("estimates").iter().find(|row| {
        row["metric"] == "utilization" && row["stat"] == "rate" && row["phase"] == "recovery"
    });
    let utilization = row.unwrap()["value"].as_f64().unwrap();
    assert!((0.95..=1.05).contains(&utilization), "{utilization}");
}

/// An overlapping, harmless fault must not change the measured recovery time of about 90 s. The
/// slowdown's backlog drains between 120 s and 210 s.
#[test]
#[ignore = "slow"]
fn harmless_fault_does_not_hide_slow_recovery() {
    let fault =
        "fault.f = { what.site-slow = { at = 'IAD', factor = 2 }, start = '60s', for = '60s' }";
    for start in [50, 60, 100, 120] {
        for end in [130, 200, 400] {
            let length = end - start;
            let harmless_fault = format!(
                "fault.harmless.what.site-slow = {{ at = 'IAD', added = '1us' }}
                 fault.harmless.start = '{start}s'
                 fault.harmless.for = '{length}s'"
            );
            let run = run(
                &[SERVER, fault, &harmless_fault],
                "--duration 10min --require recovery<85s",
            );
            run.assert_within("", "recovery", 75.0..=105.0);
            assert_ne!(run.exit_code, 0, "{}", run.text());
        }
    }
}

/// Errors from a longer, overlapping outage must not count as slow recovery from the crash. They
/// stop as soon as that outage ends.
#[test]
fn ongoing_outage_is_not_slow_recovery() {
    for start in [50, 60, 100] {
        let longer_outage = format!(
            "fault.longer = {{ what.store-errors.namespaces = ['db'], start = '{start}s', for = '3min' }}"
        );
        let run = run(&[STORE, CRASH, &longer_outage], "--require recovery<10s");
        assert_eq!(run.exit_code, 0, "{}", run.text());
    }
}

/// The backlog drains by 210 s, so store errors at 350 s must not affect the recovery time.
#[test]
fn later_faults_do_not_hide_slow_recovery() {
    let faults = "
        fault.f = { what.site-slow = { at = 'IAD', factor = 2 }, start = '60s', for = '60s' }
        fault.a = { what.site-slow = { at = 'IAD', added = '1us' }, start = '100s', for = '300s' }
        fault.b = { what.site-slow = { at = 'IAD', added = '1us' }, start = '195s', for = '100s' }
        fault.c.what.store-errors = { namespaces = ['db'], share = '5%' }
        fault.c.start = '350s'
        fault.c.for = '50s'
    ";
    run(&[SERVER, faults], "--duration 10min").assert_within("", "recovery", 80.0..=105.0);
}

/// Errors from a crash last until 90 s, but must not count toward an overlapping harmless fault's
/// recovery time. Recovery takes only the 2 s replication lag.
#[test]
fn failover_is_not_attributed_to_harmless_fault() {
    let harmless_fault =
        "fault.f = { what.site-slow = { at = 'IAD', added = '1us' }, start = '50s', for = '12s' }";
    run(&[PRIMARY, CRASH, harmless_fault], "--duration 10min").assert_within(
        "",
        "recovery",
        0.0..=10.0,
    );
}
