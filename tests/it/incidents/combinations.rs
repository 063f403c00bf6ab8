//! Incidents that don't end, run into each other, or hit unusual clients.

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
namespace.db = { keys = 5000, replicas = ['IAD'], servers = 1, service = '10ms' }
client.app = { at = 'IAD', reads = '80/s' }
";

const CRASH: &str = "fault.crash = { what.replica-down.at = 'IAD', start = '60s', for = '60s' }";

fn run(parts: &[&str], options: &str) -> Run {
    Run::new(&parts.join("\n"), options)
}

#[test]
fn time_after_a_permanent_fault_does_not_dilute_its_failover() {
    let fault = "fault.crash = { what.replica-down.at = 'IAD', start = '60s' }";
    for options in ["", "--duration 10min"] {
        run(&[PRIMARY, fault], options).assert_within("", "write.error_rate", 0.75..=1.0);
    }
}

#[test]
fn damage_that_outlasts_the_trial_is_a_lower_bound() {
    let errors =
        "fault.f = { what.store-errors = { namespaces = ['db'], share = '4%' }, start = '60s' }";
    let split_brain = "fault.f = { what.partition.at = ['IAD'], start = '60s' }";
    let random = "fault.f = { what.replica-down.at = 'IAD', rate = '20/h', for = '30s' }";
    let peak = "peak.blip = { factor = 1.1, start = '60s', for = '5s' }";

    for (parts, options, metric) in [
        (&[STORE, errors][..], "", "read.failed_requests"),
        (&[PRIMARY, split_brain], "", "lost_writes"),
        (&[STORE, CRASH], "--duration 70s", "read.longest_outage"),
        (&[STORE, CRASH], "--duration 70s", "read.failed_requests"),
        (
            &[STORE, random, peak],
            "--duration 10min",
            "read.longest_outage",
        ),
    ] {
        let run = run(parts, options);
        assert_eq!(run.metric("", metric)["at_least"], true, "{}", run.text());
    }
}

#[test]
fn a_permanent_slowdown_can_overload_the_servers() {
    let fault = "fault.f = { what.site-slow = { at = 'IAD', factor = 3 }, start = '60s' }";
    let run = run(&[SERVER, fault], "--set queue=20 --require read.p99<1s");
    assert!(run.line("overload").starts_with("FAIL"));
}

#[test]
fn a_closed_loop_client_does_not_hide_an_overload() {
    let cron = "client.cron = { at = 'IAD', arrivals.closed = { clients = 1, think = '10s' } }";
    let run = run(&[SERVER, cron], "--set queue=20 --set app.reads=180/s");
    run.assert_within("", "utilization", 1.75..=1.85);
    run.line("can't keep up");
}

#[test]
fn blocked_clients_are_down_until_their_response_arrives() {
    let store = "namespace.db = { keys = 10, replicas = ['IAD'], timeout = '2min' }";
    let clients = "client.app = { at = 'IAD', arrivals.closed = { clients = 5, think = '100ms' } }";
    run(&[store, clients, CRASH], "--trials 10").assert_within(
        "",
        "read.longest_outage",
        59.0..=63.0,
    );
}

#[test]
fn requests_that_are_always_slow_stall_only_if_they_get_much_slower() {
    let store = "namespace.db = { keys = 10, replicas = ['IAD'], service = '1200ms' }";
    let clients = "client.app = { at = 'IAD', reads = '20/s', timeout = '100s' }";
    let fault = "fault.f = { what.site-slow = { at = 'IAD', factor = 30 }, for = '60s' }";
    run(&[store, clients, fault], "--trials 4").assert_within(
        "",
        "read.longest_outage",
        59.0..=62.0,
    );
}

/// The peak queues up 60 × 60 reads, which drain at 20 per second. Waits exceed one second for all
/// but the first 2 and the last 5 of those 240 seconds.
#[test]
fn a_harmless_peak_does_not_split_an_outage() {
    let sale = "peak.sale = { factor = 2, start = '60s', for = '60s' }";
    let blip = "peak.blip = { factor = 1.01, start = '170s', for = '5s' }";
    let run = run(&[SERVER, sale, blip], "--duration 10min");
    run.assert_within("", "read.longest_outage", 220.0..=245.0);
    run.assert_within("", "recovery", 170.0..=205.0);
}

/// The failover loses two seconds of writes.
#[test]
fn a_harmless_peak_does_not_split_a_loss() {
    let blip = "peak.blip = { factor = 1.01, start = '50s', for = '9s' }";
    run(&[PRIMARY, CRASH, blip], "").assert_within("", "lost_writes", 32.0..=50.0);
}

#[test]
fn a_failover_recovers_although_reads_now_go_to_a_backup() {
    run(&[PRIMARY, CRASH], "--duration 10min").assert_within("", "recovery", 0.0..=10.0);
}

/// Misses start at 250 per second and fall by 5 each second, so a third of the reads are rejected
/// until the server keeps up.
#[test]
fn the_slow_refill_of_a_cache_does_not_dilute_its_cold_start() {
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
fn the_summary_mentions_a_shorter_outage_at_other_locations() {
    let fault = "fault.f = { what.site-down.at = 'IAD', start = '60s', for = '2min' }";
    let run = run(&[PRIMARY, fault], "--set app.at=['IAD','FRA']");
    // Promotion takes 30 s, and the clients need another second to find the new primary.
    run.line("120 s in Washington and up to 31 s elsewhere");
}
