//! Checks the `staleness` metric against the stale reads that clients actually see, across random
//! scenarios.

use indoc::indoc;

use edgelag_experiment::{self as experiment, SummaryRow};
use edgelag_model::case::{Case, MetricName, Stat};
use edgelag_model::workload::OpKind;
use edgelag_sim::oracle::Cause;
use edgelag_sim::record_trial;
use edgelag_test_support::generator::{Feature, Scenarios};
use edgelag_test_support::lab::load;

use super::observers::coupled;

/// The reported maximum staleness must be at least as large as each read's staleness and every
/// other staleness statistic.
#[test]
#[ignore = "slow"]
fn max_staleness_bounds_all_reads_and_percentiles() {
    let scenarios = Scenarios::any_policy().allow(&[Feature::Outages, Feature::Faults]);

    let mut with_stale_reads = 0;
    scenarios.check(100, |sample| {
        let results = sample.run(1);
        let summary = experiment::summarize(&results);
        let name = &sample.case().namespaces[0].name;
        let rows: Vec<&SummaryRow> = summary
            .metric_rows(MetricName::Staleness)
            .filter(|row| row.namespace() == Some(name) && row.is_overall())
            .collect();

        let mut max_stale_by = 0;
        let mut is_read_and_written = false;
        for trial in &results[0].trials {
            let counters = &trial.namespaces[0];
            max_stale_by = max_stale_by.max(counters.stale_by.max().unwrap_or(0));
            is_read_and_written |=
                counters.commits > 0 && counters.all.op(OpKind::Read).checked.reads > 0;
        }
        if !is_read_and_written && max_stale_by == 0 {
            return;
        }
        with_stale_reads += u32::from(max_stale_by > 0);

        let maximum = rows.iter().find(|row| row.stat() == Stat::Max);
        let maximum = maximum.expect("it is read and written").estimate;
        assert!(maximum.value >= max_stale_by as f64 / 1e9, "{maximum:?}");

        for row in rows {
            assert!(row.estimate.value <= maximum.value + 1e-9, "{row:?}");
        }
    });
    assert!(with_stale_reads > 20, "{with_stale_reads}");
}

/// Asserts that no read misses a tracked write after the write's staleness window closes. Returns
/// the number of misses inside the windows.
fn check_windows(case: &Case) -> usize {
    let Ok((trial, history)) = record_trial(case, 0) else {
        return 0;
    };
    // Any location might serve a hedged or redirected read, so use the last staleness window to
    // close.
    let may_reroute = !case.faults.is_empty()
        || case
            .client_groups
            .iter()
            .any(|clients| clients.hedge.is_some());

    let mut miss_count = 0;
    for namespace in case.namespace_indices() {
        let readers = &case.namespaces[namespace].visibility.readers;
        let merges = case.namespaces[namespace].conflicts.merges();
        let order = &history.orders[namespace];

        for write in trial.namespaces[namespace].spread.by_propagation_time() {
            // With merging, a record names the write that it missed only by its commit time.
            let same_key = history.records_for_key(namespace, write.key).into_iter();
            let simultaneous =
                same_key.filter(|other| other.committed_at() == Some(write.committed));
            if merges && simultaneous.count() > 1 {
                continue;
            }

            for read in &history.records {
                // Staleness windows are right-censored when the trial ends. A read still in flight
                // at that point is checked only if it missed a lost write, since only data loss can
                // still reopen a window.
                let is_loss = read.cause().is_some_and(Cause::is_loss);
                if read.started_at >= case.plan.duration
                    || (read.ended_at() >= case.plan.duration && !is_loss)
                {
                    continue;
                }

                let misses = read.staleness().is_some_and(|staleness| {
                    if merges {
                        staleness.first_missed == write.committed
                    } else {
                        order.ordinal(write.key, read.version())
                            < order.ordinal(write.key, write.version)
                    }
                });
                if !misses || read.namespace != namespace || read.key != write.key {
                    continue;
                }

                let end = readers
                    .iter()
                    .zip(&write.since)
                    .filter(|&(&reader, _)| may_reroute || reader == read.location)
                    .map(|(_, &end)| end)
                    .max();
                assert!(
                    end.is_none_or(|end| read.started_at <= end),
                    "{read:?} misses {write:?}"
                );
                miss_count += 1;
            }
        }
    }
    miss_count
}

#[test]
fn no_stale_reads_after_window_closes() {
    let mut miss_count = 0;
    Scenarios::simultaneous_events().check(60, |sample| miss_count += check_windows(sample.case()));
    assert!(miss_count > 1_000, "{miss_count} stale reads are too few");
}

#[test]
#[ignore = "slow"]
fn no_stale_reads_after_window_closes_with_any_settings() {
    for scenarios in [
        Scenarios::simultaneous_events(),
        Scenarios::all_settings(),
        coupled(),
    ] {
        let mut miss_count = 0;
        scenarios.check(200, |sample| miss_count += check_windows(sample.case()));
        assert!(miss_count > 1_000, "{miss_count} stale reads are too few");
    }
}

/// When writes overtake each other, a copy can already hold a newer version when one of them commits
/// at the source. An older change that overwrites that version must still reopen the write's window.
#[test]
fn overwrite_reopens_the_window_of_an_overtaken_write() {
    let scenario = load(indoc! {r#"
        seed = 1
        duration = "20s"
        locations.edges = ["IAD", "FRA"]
        network.jitter.exponential.mean = "100ms"

        [namespace.kv]
        keys = 1
        replicas = ["SIN", "SYD", "GRU"]
        replication.quorum = { r = 1, w = 3 }

        [namespace.copy]
        keys = 1
        replicas = ["IAD"]
        replication = "single"
        source = { namespace = "kv", lag = "10ms", overwrites = true }

        [client.writers]
        namespace = "kv"
        at = "edges"
        writes = "10/s"

        [client.readers]
        namespace = "copy"
        at = "IAD"
        reads = "200/s"
    "#});

    assert!(check_windows(&scenario.cases[0]) > 1_000);
}

/// A slow fetch can put a version back into a cache that includes one of two concurrent writes. That
/// must reopen the other one's window, whichever of them closed first.
#[test]
fn old_version_reopens_the_window_of_a_concurrent_write() {
    let scenario = load(indoc! {r#"
        seed = 1
        duration = "60s"
        locations.edges = ["GRU", "IAD", "SIN"]
        network.jitter.exponential.mean = "200ms"

        [namespace.kv]
        keys = 1
        replicas = ["SJC", "LHR", "JNB"]
        replication = "multi-primary"
        conflicts = "siblings"
        cache.edge = { ttl = "400ms", coalesce = false }

        [client.users]
        at = "edges"
        reads = "50/s"
        writes = "5/s"
    "#});

    assert!(check_windows(&scenario.cases[0]) > 100);
}
