//! `stale_for` agrees with the reads of clients, whatever the system does.

use edgelag_experiment::{self as experiment, Row};
use edgelag_model::case::{MetricName, Stat};
use edgelag_model::workload::OpKind;
use edgelag_test_support::generator::{Feature, Scenarios};

/// A stale read shows that an old value lasted that long, and no statistic exceeds the maximum.
#[test]
#[ignore = "slow"]
fn the_maximum_is_above_each_stale_read_and_each_percentile() {
    let scenarios = Scenarios::any_policy().allow(&[Feature::Outages, Feature::Faults]);

    let mut with_stale_reads = 0;
    scenarios.check(100, |sample| {
        let outcomes = sample.run(1);
        let summary = experiment::summarise(&outcomes);
        let name = &sample.case().namespaces[0].name;
        let rows: Vec<&Row> = summary
            .of_metric(MetricName::StaleFor)
            .filter(|row| row.namespace() == Some(name) && row.is_overall())
            .collect();

        let mut oldest_read = 0;
        let mut is_read_and_written = false;
        for trial in &outcomes[0].trials {
            let tally = &trial.namespaces[0];
            oldest_read = oldest_read.max(tally.overdue.max().unwrap_or(0));
            is_read_and_written |= tally.commits > 0 && tally.all.op(OpKind::Read).judged.reads > 0;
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
            assert!(maximum.is_lower_bound() || !row.estimate.is_lower_bound());
        }
    });
    assert!(with_stale_reads > 20, "{with_stale_reads}");
}
