//! Property tests for sampling, run on randomly generated scenarios.

use std::collections::BTreeMap;

use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{NamespaceCounters, TrialResult};
use edgelag_test_support::generator::Scenarios;

/// Returns the labeled totals that the summary metrics are computed from.
fn totals(counters: &NamespaceCounters) -> [(&'static str, f64); 10] {
    let reads = counters.all.op(OpKind::Read);
    let failed: u64 = reads.failed.iter().sum();
    [
        ("reads", reads.started() as f64),
        ("stale reads", reads.checked.stale as f64),
        ("missed versions", reads.checked.behind as f64),
        ("failed reads", failed as f64),
        ("latency", reads.latency.sum() as f64),
        ("hits", counters.all.first.hits as f64),
        ("joined fetches", counters.all.first.coalesced as f64),
        ("origin requests", counters.all.origin_requests as f64),
        ("not found", counters.not_found as f64),
        ("commits", counters.commits as f64),
    ]
}

/// Collects the first namespace's totals by name, with one value per trial.
fn totals_by_name(trials: &[TrialResult]) -> BTreeMap<&'static str, Vec<f64>> {
    let mut values: BTreeMap<_, Vec<f64>> = BTreeMap::new();
    for trial in trials {
        for (name, total) in totals(&trial.namespaces[0]) {
            values.entry(name).or_default().push(total);
        }
    }
    values
}

/// A sample mean and its variance (the squared standard error).
struct Mean {
    value: f64,
    variance: f64,
    nonzero_fraction: f64,
}

impl Mean {
    fn new(values: &[f64]) -> Mean {
        let count = values.len() as f64;
        let value = values.iter().sum::<f64>() / count;
        let squares: f64 = values.iter().map(|x| (x - value).powi(2)).sum();
        Mean {
            value,
            variance: squares / (count - 1.0) / count,
            nonzero_fraction: values.iter().filter(|&&x| x > 0.0).count() as f64 / count,
        }
    }
}

/// Checks that weighted counts are unbiased estimators of full counts.
///
/// The test compares about 100 means. At 15 degrees of freedom, a tolerance of 5.5 standard errors
/// gives each a false positive rate of 1 in 16,000, and the test one of 1 in 160.
#[test]
#[ignore = "slow: full runs of many scenarios"]
fn weighted_counts_are_unbiased() {
    let mut comparisons = 0;
    let cases = Scenarios::read_heavy().check(80, |full| {
        let Some(sampled) = full.sampled() else {
            return;
        };
        let no_tracking = "namespace.kv.visibility.writes = 0";
        let full = full.with(&format!("trials = 16, {no_tracking}")).trials();
        let sampled = sampled
            .with(&format!("trials = 64, {no_tracking}"))
            .trials();
        // edgelag withholds the results of a sample that can't reproduce a queue or a quota.
        if sampled.iter().any(|trial| trial.unknown_queue.is_some()) {
            return;
        }

        let sampled_totals = totals_by_name(&sampled);
        for (name, full_totals) in totals_by_name(&full) {
            let expected = Mean::new(&full_totals);
            let actual = Mean::new(&sampled_totals[name]);

            // The normal approximation doesn't hold for rare events.
            if expected.nonzero_fraction < 0.75 || expected.value < 200.0 {
                continue;
            }
            let error = (expected.variance + actual.variance).sqrt();
            assert!(
                (actual.value - expected.value).abs() <= 5.5 * error,
                "{name}: {} instead of {}, with a standard error of {error}",
                actual.value,
                expected.value
            );
            comparisons += 1;
        }
    });
    assert!(
        comparisons >= cases,
        "only {comparisons} means were compared"
    );
}
