//! Laws of samples, over random scenarios.

use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::{NamespaceTally, Observations};
use edgelag_world::{Execution, run_trial};

use crate::generator::{Feature, Sample, Scenarios};

/// Traffic of which a small sample saves most.
fn read_heavy() -> Scenarios {
    Scenarios::any_policy()
        .mixes(&[
            "read = 0.99, write = 0.01",
            "read = 0.99, write = 0.005, update = 0.003, delete = 0.002",
        ])
        .sometimes(Feature::Caches, 80)
        .allow(&[
            Feature::UpperTiers,
            Feature::Purges,
            Feature::StaleIfError,
            Feature::KeyPatterns,
            Feature::Retries,
        ])
        .sometimes(Feature::LocalCaches, 20)
        .sometimes(Feature::MoreClients, 20)
        .sometimes(Feature::ChangeStreams, 15)
        .sometimes(Feature::Faults, 30)
        .sometimes(Feature::Outages, 15)
}

/// The scenario with a longer horizon, in full and sampled; `None` if it cannot be sampled.
fn full_and_sampled(scenario: &Sample) -> Option<[Sample; 2]> {
    let horizon = scenario.pick(&["12s", "40s"]);
    let full = scenario.with(&format!("horizon = '{horizon}'"));
    let sampled = full.with("sample = 1000");
    (sampled.is_valid() && sampled.case().sample.is_some()).then_some([full, sampled])
}

/// Hot reads depend on the state of caches, so any difference in that state would show.
#[test]
fn executions_and_threads_do_not_change_a_sampled_trial() {
    let mut compared = 0;
    let cases = read_heavy().rates(400..=800).check(100, |scenario| {
        let Some([_, sampled]) = full_and_sampled(scenario) else {
            return;
        };
        let bytes_of = |execution, threads| {
            let trial = run_trial(sampled.case(), 0, execution, threads, &|_| true).unwrap();
            Observations { events: 0, ..trial }.to_bytes()
        };

        let general = bytes_of(Execution::General, 1);
        assert!(
            bytes_of(Execution::Direct, 1) == general,
            "the executions differ"
        );
        assert!(
            bytes_of(Execution::Direct, 3) == general,
            "threads change the trial"
        );
        compared += 1;
    });
    assert!(
        5 * compared >= cases,
        "only {compared} of {cases} were sampled"
    );
}

/// The counts from which the figures of the answer follow.
fn totals(tally: &NamespaceTally) -> [(&'static str, f64); 10] {
    let reads = tally.all.op(OpKind::Read);
    let failed: u64 = reads.failed.iter().sum();
    [
        ("reads", reads.started() as f64),
        ("stale reads", reads.judged.stale as f64),
        ("missed versions", reads.judged.behind as f64),
        ("failed reads", failed as f64),
        ("latency", reads.latency.sum() as f64),
        ("hits", tally.all.first.hits as f64),
        ("joined fetches", tally.all.first.coalesced as f64),
        ("origin requests", tally.all.origin_requests as f64),
        ("not found", tally.answers.not_found as f64),
        ("commits", tally.commits as f64),
    ]
}

/// The mean of some values, with its variance.
struct Mean {
    value: f64,
    variance: f64,
    share_above_zero: f64,
}

impl Mean {
    fn of(values: &[f64]) -> Mean {
        let count = values.len() as f64;
        let value = values.iter().sum::<f64>() / count;
        let squares: f64 = values.iter().map(|it| (it - value).powi(2)).sum();
        Mean {
            value,
            variance: squares / (count - 1.0) / count,
            share_above_zero: values.iter().filter(|&&it| it > 0.0).count() as f64 / count,
        }
    }
}

/// Weighted counts have the expectation of full counts. About 100 means are compared; with 15
/// degrees of freedom, chance exceeds 5.5 standard errors in one of 16,000.
#[test]
#[ignore = "slow: full runs of many scenarios"]
fn weighted_counts_have_the_expectation_of_full_counts() {
    let mut compared = 0;
    let cases = read_heavy().rates(300..=600).check(80, |scenario| {
        let Some([full, sampled]) = full_and_sampled(scenario) else {
            return;
        };
        let unobserved = "namespace.kv.visibility.writes = 0";
        let full = full.with(&format!("trials = 16, {unobserved}")).trials();
        let sampled = sampled.with(&format!("trials = 64, {unobserved}")).trials();

        for (position, (name, _)) in totals(&full[0].namespaces[0]).into_iter().enumerate() {
            let mean_of = |trials: &[Observations]| {
                let totals = trials.iter().map(|trial| totals(&trial.namespaces[0]));
                Mean::of(
                    &totals
                        .map(|totals| totals[position].1)
                        .collect::<Vec<f64>>(),
                )
            };
            let [expected, found] = [mean_of(&full), mean_of(&sampled)];

            // The mean of a rare event is far from normal.
            if expected.share_above_zero < 0.75 || expected.value < 200.0 {
                continue;
            }
            let error = (expected.variance + found.variance).sqrt();
            assert!(
                (found.value - expected.value).abs() <= 5.5 * error,
                "{name}: {} instead of {}, with a standard error of {error}",
                found.value,
                expected.value
            );
            compared += 1;
        }
    });
    assert!(compared >= cases, "only {compared} means were compared");
}
