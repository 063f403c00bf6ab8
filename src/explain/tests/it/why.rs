//! Checks stale-read explanations against what actually happened in the trial.

use edgelag_experiment::ExperimentResults;
use edgelag_explain::{Example, Narrative, StaleKey};
use edgelag_test_support::fixtures::tracing::with_outages_and_caches;
use edgelag_test_support::pictures::assert_labels_legible;

mod lost_updates;
mod published;
mod statements;

/// Generates random scenarios with faults under every policy. Each explained read must be stale
/// according to the history, and its chart labels must be legible.
#[test]
#[ignore = "slow"]
fn explains_stale_read_under_any_policy() {
    let mut explained_count = 0;
    with_outages_and_caches().check(150, |sample| {
        let trials = sample.run(1);
        let operations = ExperimentResults::new(&trials).operations(sample.scenario());
        let stale_key = StaleKey::new(&trials[0]);
        let Some(read) = stale_key.and_then(|key| key.explain(sample.scenario(), operations))
        else {
            return;
        };
        let facts = &read.explanation.facts;
        assert!(facts.behind > 0 && facts.missed.committed_at <= facts.read.started_at);

        let example = Example::StaleRead(Box::new(read.explanation));
        assert_labels_legible(
            "the chart",
            &Narrative::new(sample.case(), &example).to_svg(),
        );
        explained_count += 1;
    });
    assert!(explained_count > 30, "{explained_count}");
}
