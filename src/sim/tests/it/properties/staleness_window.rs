//! `staleness` agrees with the reads of clients, whatever the system does.

use edgelag_experiment::{self as experiment, Row};
use edgelag_model::case::{MetricName, Stat};
use edgelag_model::workload::OpKind;
use edgelag_sim::oracle::Cause;
use edgelag_sim::record_trial;
use edgelag_test_support::generator::{Feature, Sample, Scenarios};

use super::observers::coupled;

/// A stale read shows that an old value lasted that long, and no statistic exceeds the maximum.
#[test]
#[ignore = "slow"]
fn the_maximum_is_above_each_stale_read_and_each_percentile() {
    let scenarios = Scenarios::any_policy().allow(&[Feature::Outages, Feature::Faults]);

    let mut with_stale_reads = 0;
    scenarios.check(100, |sample| {
        let outcomes = sample.run(1);
        let summary = experiment::summarize(&outcomes);
        let name = &sample.case().namespaces[0].name;
        let rows: Vec<&Row> = summary
            .of_metric(MetricName::Staleness)
            .filter(|row| row.namespace() == Some(name) && row.is_overall())
            .collect();

        let mut oldest_read = 0;
        let mut is_read_and_written = false;
        for trial in &outcomes[0].trials {
            let tally = &trial.namespaces[0];
            oldest_read = oldest_read.max(tally.overdue.max().unwrap_or(0));
            is_read_and_written |=
                tally.commits > 0 && tally.all.op(OpKind::Read).checked.reads > 0;
        }
        if !is_read_and_written && oldest_read == 0 {
            return;
        }
        with_stale_reads += u32::from(oldest_read > 0);

        let maximum = rows.iter().find(|row| row.stat() == Stat::Max);
        let maximum = maximum.expect("it is read and written").estimate;
        assert!(maximum.value >= oldest_read as f64 / 1e9, "{maximum:?}");

        for row in rows {
            assert!(row.estimate.value <= maximum.value + 1e-9, "{row:?}");
        }
    });
    assert!(with_stale_reads > 20, "{with_stale_reads}");
}

/// Asserts that no read misses a followed write once its staleness window has ended. Returns the
/// number of reads that missed one before.
fn check_windows(sample: &Sample) -> usize {
    let case = sample.case();
    let Ok((observations, history)) = record_trial(case, 0) else {
        return 0;
    };
    // Hedged and redirected reads are served elsewhere, so only the last location's window applies.
    let reads_move = !case.faults.is_empty()
        || case
            .populations
            .iter()
            .any(|clients| clients.hedge.is_some());

    let mut missed = 0;
    for namespace in case.namespace_indices() {
        let readers = &case.namespaces[namespace].visibility.readers;
        let merges = case.namespaces[namespace].conflicts.merges();
        let order = &history.orders[namespace];

        for write in observations.namespaces[namespace].spread.by_time_taken() {
            for read in &history.records {
                // Windows are censored at the end of the trial, and only a lost write reopens one later.
                let is_loss = read.cause().is_some_and(Cause::is_loss);
                if read.begun >= case.duration || (read.ended() >= case.duration && !is_loss) {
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
                    .filter(|&(&reader, _)| reads_move || reader == read.location)
                    .map(|(_, &end)| end)
                    .max();
                assert!(
                    end.is_none_or(|end| read.begun <= end),
                    "{read:?} misses {write:?}"
                );
                missed += 1;
            }
        }
    }
    missed
}

#[test]
fn no_read_misses_a_write_after_its_staleness_window() {
    let mut missed = 0;
    Scenarios::simultaneous_events().check(60, |sample| missed += check_windows(sample));
    assert!(missed > 1_000, "{missed} stale reads are too few");
}

#[test]
#[ignore = "slow"]
fn before_release_no_read_misses_a_write_after_its_staleness_window_with_any_settings() {
    for scenarios in [
        Scenarios::simultaneous_events(),
        Scenarios::all_settings(),
        coupled(),
    ] {
        let mut missed = 0;
        scenarios.check(200, |sample| missed += check_windows(sample));
        assert!(missed > 1_000, "{missed} stale reads are too few");
    }
}
