//! Checks that the headline leads with what matters most, and agrees with the table. The comments
//! derive the expected values by hand.

use indoc::indoc;

use super::{cell, number_after, run_summary};

/// No write can commit without a leader, although the last second of the election stalls none for long.
#[test]
fn election_is_a_total_outage() {
    let scenario = indoc! {"
        network.rtt.constant = '200ms'
        namespace.kv = { keys = 20, replicas = ['IAD', 'FRA', 'SIN'], replication = 'consensus' }
        client.writer = { at = ['FRA', 'SIN'], writes = '16/s', timeout = '10s' }
        fault.crash = { what.replica-down.at = 'IAD', for = '20s' }"};
    let summary = run_summary(scenario, "", 0);

    assert!(
        summary.lines[0].starts_with("Writes are down for "),
        "{summary:#?}"
    );
    assert!(!summary.to_text(&[]).contains("staleness"));
}

/// The load is 600/s × 10 ms = 6 machines, or 50% of 12. The top key gets 1/H(10,000) = 10.2% of the
/// reads, which is 61% of one machine.
#[test]
fn hot_key_is_named_as_the_cause() {
    let scenario = indoc! {"
        require = ['utilization < 70%']
        client.app = { at = 'IAD', reads = '600/s' }
        [namespace.items]
        keys = { count = 10_000, popularity.zipf = 1.0 }
        replicas = ['IAD']
        service = '10ms'
        concurrency = 1
        machines = 12"};
    let summary = run_summary(scenario, "", 1);

    let hot_key = number_after(&summary.lines[0], "a hot key, which fills ");
    let average = number_after(cell(&summary, "  on the average machine", ""), "");
    assert!((60.0..=63.0).contains(&hot_key), "{hot_key}");
    assert!((49.0..=51.0).contains(&average), "{average}");
}

/// Every region is down for the same 2 s, so the worst is the one with the most traffic. It fails
/// 300 writes/s × 80% × 2 s = 480 writes.
#[test]
fn headline_and_table_describe_the_same_outage() {
    let scenario = indoc! {"
        trials = 4
        namespace.carts = { keys = 1000, replicas = ['FRA', 'IAD', 'SIN'], replication = 'multi-primary' }
        client.shoppers = { at = { IAD = 80, FRA = 10, SIN = 10 }, writes = '300/s', timeout = '1s' }
        [fault.region]
        what.site-down = { any_of = 'replicas', clients = 'next-nearest' }
        start = '20s'
        for = '30s'
        detection_time = '2s'"};
    let summary = run_summary(scenario, "", 0);

    let failed = cell(&summary, "Failed writes", "During");
    assert!(
        (440.0..=520.0).contains(&number_after(failed, "")),
        "{failed}"
    );
    assert_eq!(cell(&summary, "Failed location", "During"), "Washington");
    assert_eq!(
        summary.lines[0],
        format!("Writes are down for 2 s in Washington, with {failed} failed writes")
    );
}

/// One read in five waits for the 15 s timeout, so 200 clients complete 0.8 × 200 / (0.2 × 15 s) = 53
/// reads per second.
#[test]
#[ignore = "slow"]
fn collapse_of_a_closed_loop_comes_before_its_errors() {
    let scenario = indoc! {"
        fault.disk = { what.site-slow = { at = 'IAD.5', factor = 100000 }, for = '60s' }
        client.workers = { at = 'IAD', arrivals.closed = { clients = 200, think = '20ms' }, timeout = '15s' }
        [namespace.db]
        system = 'postgres-async'
        keys = 1_000_000
        replicas = { IAD = 6 }
        replication.primary-backup.read_from = 'random-backup'
        concurrency = 96"};
    let line = &run_summary(scenario, "", 0).lines[0];
    assert!(
        (48.0..=58.0).contains(&number_after(line, "Throughput is ")),
        "{line}"
    );
}

/// Each key is read at 0.1/s, so the hit ratio is 1.5 / 2.5. Nothing takes time, so latency has no row.
#[test]
fn scenario_without_delays_reports_its_cache() {
    let scenario = indoc! {"
        namespace.pages = { replicas = ['DFW'], keys = 5000, cache.edge.ttl = '15s' }
        client.readers = { at = 'DFW', reads = '500/s' }"};
    let summary = run_summary(scenario, "", 0);

    assert_eq!(summary.lines[0], "Hit ratio is 60%");
    assert!(!summary.to_text(&[]).contains("latency"));
}

/// The importer holds the value for 10 s in every 20 s, so it erases half of the owner's changes. That
/// is 0.5 × 2 / 182 = 0.55% of all updates.
#[test]
fn rare_lost_updates_come_before_latency() {
    let scenario = indoc! {"
        namespace.profile = { replicas = ['Oregon'], keys = 1, service = '5ms' }
        client.importer = { at = 'Oregon', arrivals.every = '20s', mix = { update = 1 }, think = '10s' }
        client.owner = { at = 'Tokyo', updates = '2/h' }"};
    let line = &run_summary(scenario, "", 0).lines[0];

    assert!(line.ends_with("% of updates are lost"), "{line}");
    assert!((0.45..=0.65).contains(&number_after(line, "")), "{line}");
}

/// Nearly all of the 8,640 reads a day miss and write, and the quota allows 1,000.
#[test]
fn write_errors_come_before_misses() {
    let scenario = indoc! {"
        namespace.kv = { system = 'workers-kv', keys = { count = 800, existing = 0 }, quota.writes = '1000/day' }
        client.crawler = { at = 'Virginia', reads = '6/min', write_on_miss = '300s' }"};
    let line = &run_summary(scenario, "", 0).lines[0];
    assert!(line.starts_with("88% of writes fail"), "{line}");
}

/// The policy that stays available must not look free: the first metric in `show` leads.
#[test]
fn first_shown_metric_comes_before_errors() {
    let scenario = indoc! {"
        show = ['stale_rate', 'error_rate']
        trials = 3
        sweep.replication = ['consensus', 'multi-primary']
        namespace.stock = { keys = 20, replicas = ['SYD', 'LHR', 'IAD'], replication = 'consensus', timeout = '1s' }
        client.shops = { at = ['SYD', 'LHR', 'IAD'], reads = '90/s', writes = '9/s' }
        fault.cable = { what.partition.at = ['SYD'], for = '60s' }"};
    let lines = run_summary(scenario, "", 0).lines;

    assert!(
        lines[0].contains("of reads on the Sydney side are stale"),
        "{lines:#?}"
    );
    assert!(lines[1].contains("60 s in Sydney"), "{lines:#?}");
}

/// The cache keeps serving reads, so only the writes stay down. A bare "300 s" would hide that.
#[test]
fn comparison_says_which_requests_are_down_in_each_case() {
    let scenario = indoc! {"
        trials = 3
        namespace.kv = { keys = 10, replicas = ['IAD'], timeout = '200ms', cache.edge.ttl = '1s' }
        client.app = { at = 'FRA', reads = '100/s', writes = '5/s' }
        fault.store = { what.replica-down.at = 'IAD', for = '300s' }
        variant = { plain = {}, lenient = { 'cache.edge.stale_if_error' = '1h' } }"};
    let line = &run_summary(scenario, "", 0).lines[0];

    assert!(
        line.contains("ith plain, reads and writes are down"),
        "{line}"
    );
    assert!(line.contains("ith lenient, writes are down"), "{line}");
}

/// Losing Washington fails the most requests, but only losing Frankfurt fails the reads of `b`.
#[test]
fn named_outage_does_not_hide_another() {
    let scenario = indoc! {"
        trials = 3
        namespace.a = { keys = 10, replicas = ['IAD'], timeout = '500ms' }
        namespace.b = { keys = 10, replicas = ['FRA'], timeout = '500ms' }
        client.one = { namespace = 'a', at = 'LHR', writes = '100/s' }
        client.two = { namespace = 'b', at = 'LHR', reads = '10/s' }
        fault.region = { what.site-down.any_of = ['IAD', 'FRA'], for = '20s' }"};
    let summary = run_summary(scenario, "", 0);

    let downtime = number_after(cell(&summary, "In b: Read downtime", "During"), "");
    assert!((19.0..=21.0).contains(&downtime), "{downtime}");
}

/// Seoul and Singapore read their own replicas, although a sample has too few of their reads in that
/// second to prove it.
#[test]
#[ignore = "slow"]
fn outage_at_the_busiest_location_is_not_everywhere() {
    let scenario = indoc! {"
        require = ['write.longest_outage < 45s', 'lost_writes < 200', 'utilization < 80%']
        fault.primary = { what.replica-down.at = 'ap-northeast-1', for = '10min' }
        [namespace.db]
        system = 'postgres-failover'
        replicas = ['ap-northeast-1', 'ap-northeast-2', 'ap-southeast-1']
        keys = 5_000_000
        concurrency = 32
        service = '1ms'
        [client.app]
        at = { ap-northeast-1 = 50, ap-northeast-2 = 30, ap-southeast-1 = 20 }
        reads = '20000/s'
        writes = '3000/s'"};
    let summary = run_summary(scenario, "", 0);

    let line = &summary.lines[1];
    assert!(line.starts_with("Reads are down for "), "{line}");
    assert!(line.contains(" in ap-northeast-1"), "{line}");
}

/// Two failures in two flows are enough to fail, but only show that the rate is above √5% = 22%.
#[test]
fn verdict_on_very_few_flows_shows_its_interval() {
    let scenario = indoc! {"
        trials = 2
        duration = '20s'
        require = ['flow_failures < 1%']
        [namespace.db]
        keys = 1000
        replicas = ['IAD', 'FRA']
        replication.primary-backup.lag = '1s'
        [client.save]
        at = 'FRA'
        arrivals.every = '20s'
        steps = [{ write = 'db' }, { read = 'db' }]"};
    let summary = run_summary(scenario, "", 1);

    let line = &summary.lines[0];
    assert!(line.contains("100% of flows fail (95% CI 22"), "{line}");
}

#[test]
fn search_for_machines_still_names_the_fault() {
    let scenario = indoc! {"
        require = ['utilization < 80%']
        minimize = 'machines'
        client.app = { at = 'IAD', reads = '30/s' }
        fault.node = { what.replica-down.at = 'IAD.2', for = '20s' }
        [namespace.db]
        keys = 100_000
        replicas = { IAD = 2 }
        replication = 'multi-primary'
        concurrency = 1
        service = '100ms'"};
    let text = run_summary(scenario, "", 0).to_text(&[]);

    assert!(
        text.contains("node: replica in Washington.2 down"),
        "{text}"
    );
}
