//! Tests the live estimates shown while a run is in progress.

use std::sync::Mutex;

use edgelag_experiment::{self as experiment, CaseTrials, Summary, SummaryRow, TrialId};
use edgelag_report::live_metrics;
use edgelag_scenario::Scenario;
use edgelag_sim::Execution;
use edgelag_test_support::lab::{self, all_rows};
use edgelag_test_support::scenario_text::SMALL;

/// Runs a single-case scenario, calling `observe` after each trial. Returns the observed values and
/// the completed trials.
fn run_and_observe<T: Send>(
    scenario: &Scenario,
    threads: usize,
    observe: impl Fn(&[CaseTrials]) -> T + Sync,
) -> (Vec<T>, Vec<CaseTrials<'_>>) {
    let updates = Mutex::new(Vec::new());
    let plan = experiment::ExperimentPlan {
        cases: &scenario.cases,
        execution: Execution::Partitioned,
    };
    let case_trials = Mutex::new(vec![CaseTrials::new(&scenario.cases[0], &plan)]);
    let on_finished = |id: TrialId, result| {
        let mut case_trials = case_trials.lock().unwrap();
        case_trials[id.case].insert(id.trial, result);
        updates.lock().unwrap().push(observe(&case_trials));
    };

    let trial_ids: Vec<TrialId> = plan.first_round().collect();
    experiment::for_each_trial(&plan, &trial_ids, threads, &|_| true, &on_finished).unwrap();
    (
        updates.into_inner().unwrap(),
        case_trials.into_inner().unwrap(),
    )
}

/// A snapshot of the run's progress, taken when a trial finishes.
struct Update {
    trials: Vec<u32>,
    summary: Summary,
}

/// Each update adds one trial and keeps the trials sorted. The last update matches the final
/// summary.
#[test]
fn estimates_are_updated_after_each_trial() {
    let scenario = lab::load_with(SMALL, &[r#"namespace.kv.cache.edge.ttl="3s""#.to_owned()]);
    let observe = |case_trials: &[CaseTrials]| Update {
        trials: case_trials[0].numbers.clone(),
        summary: experiment::summarize_overall(case_trials),
    };
    let (updates, case_trials) = run_and_observe(&scenario, 2, observe);

    assert_eq!(updates.len(), 4);
    for (done, update) in (1..).zip(&updates) {
        assert_eq!(update.trials.len(), done);
        assert!(update.trials.is_sorted());
    }

    let mut overall_rows = all_rows(&case_trials);
    overall_rows.retain(SummaryRow::is_overall);
    assert_eq!(updates[3].summary.cases()[0].rows(), overall_rows);
}

/// Confidence intervals appear once two trials have finished. The test is single-threaded because
/// interval formatting depends on which trials finish first.
#[test]
fn live_table_shows_intervals_within_line_limit() {
    let scenario = lab::load(SMALL);
    let (tables, _) = run_and_observe(&scenario, 1, |case_trials: &[CaseTrials]| {
        live_metrics(case_trials, 3)
    });
    assert!(
        tables.iter().all(|table| table.lines().count() == 3),
        "{tables:?}"
    );
    assert!(tables[0].starts_with("1 trial "), "{}", tables[0]);
    assert!(
        !tables[0].contains('–') && tables[1..].iter().all(|table| table.contains('–')),
        "{tables:?}"
    );
}
