//! Tests that `why` traces failed and stale reads back to faults and out-of-order changes.

use indoc::indoc;

use crate::edgelag::TestDir;

#[track_caller]
fn run_why(text: &str, args: &str) -> String {
    let dir = TestDir::empty().file("s.toml", text);
    let output = dir
        .edgelag(&format!("why s.toml {args}"))
        .run()
        .exits(0)
        .stdout();
    output.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// `why` must explain the reads that time out while the only replica is down (9.5 s to 14.5 s).
#[test]
fn explains_failed_reads() {
    let text = indoc! {"
        duration = '20s'
        network.rtt.constant = '20ms'
        [namespace.kv]
        keys.count = 1
        replicas = ['FRA']
        replication.single = {}
        timeout = '1s'
        [fault.outage]
        what.replica-down.at = 'FRA'
        start = '9.5s'
        for = '5s'
        [client.users]
        at = 'SIN'
        namespace = 'kv'
        arrivals.every = '1s'
    "};

    let output = run_why(text, "--at 11.891s");
    for sentence in [
        "The read of key 0 in SIN that began at 11.891 s failed at 12.891 s: the request timed \
         out.",
        "Fault at that time: FRA down from 9.500 s to 14.500 s.",
        "The next successful read of the key in SIN began at 13.891 s.",
    ] {
        assert!(output.contains(sentence), "{sentence}\n{output}");
    }

    // Without `--at`, `why` picks one of the failed reads.
    let output = run_why(text, "");
    assert!(
        output.contains("reads failed. The read of key 0 in SIN"),
        "{output}"
    );
}

/// Backups lag by 3 s. The primary goes down for 15 s, and the backup promoted after 5 s is missing
/// the most recent writes.
#[test]
#[ignore = "slow"]
fn explains_write_lost_in_failover() {
    let text = indoc! {"
        seed = 3
        duration = '60s'
        network.rtt.constant = '80ms'
        [namespace.kv]
        keys.count = 3
        replicas = ['IAD', 'FRA', 'SIN']
        timeout = '1s'
        replication.primary-backup = { primary = 'IAD', promote_after = '5s', lag.constant = '3s' }
        [fault.outage]
        what.replica-down.at = 'IAD'
        start = '20s'
        for = '15s'
        detection_time = '1s'
        [client.users]
        at = ['IAD', 'FRA', 'SIN']
        per_location = true
        namespace = 'kv'
        arrivals.poisson = '20/s'
        mix = { read = 0.97, write = 0.03 }
    "};

    let output = run_why(text, "--at 25.948s");
    assert!(
        output.contains("because a failover loses the write"),
        "{output}"
    );
    assert!(
        output.contains("Replica in Singapore returns the old value"),
        "{output}"
    );
    assert!(!output.contains("catches up"), "{output}");
}

/// Checks the explanation when an unordered change stream overwrites a newer value with an older
/// one.
#[test]
#[ignore = "slow"]
fn explains_out_of_order_overwrite() {
    let text = indoc! {"
        seed = 3
        duration = '60s'
        network.rtt.constant = '40ms'
        [namespace.db]
        keys.count = 3
        replicas = ['IAD']
        replication.single = {}
        [namespace.kv]
        keys.count = 3
        replicas = ['FRA']
        replication.single = {}
        source.namespace = 'db'
        source.lag.exponential.mean = '300ms'
        source.unordered = true
        source.overwrites = true
        [client.writers]
        at = 'IAD'
        namespace = 'db'
        arrivals.poisson = '5/s'
        mix = { write = 1 }
        [client.readers]
        at = 'FRA'
        namespace = 'kv'
        arrivals.poisson = '20/s'
        mix = { read = 1 }
    "};

    let mut overwrite_count = 0;
    for second in 3..20 {
        let output = run_why(text, &format!("--at {second}s --force"));
        let has_reason = output.contains("goes back to an older write");
        let has_cause = output.contains("an older change replaces the new value");
        assert_eq!(has_reason, has_cause, "{output}");
        overwrite_count += u32::from(has_reason);
    }
    assert!(overwrite_count > 0);
}
