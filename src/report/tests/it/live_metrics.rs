//! Estimates during a run.

use std::sync::Mutex;

use edgelag_experiment::{self as experiment, CaseTrials, Row, Summary, TrialId};
use edgelag_report::live_metrics;
use edgelag_scenario::Scenario;
use edgelag_sim::Execution;
use edgelag_test_support::lab::{self, all_rows};
use edgelag_test_support::scenario_text::SMALL;

/// Runs a scenario and records the estimates after each trial.
fn seen<T: Send>(
    scenario: &Scenario,
    threads: usize,
    look: impl Fn(&[CaseTrials]) -> T + Sync,
) -> (Vec<T>, Vec<CaseTrials<'_>>) {
    let looks = Mutex::new(Vec::new());
    let plan = experiment::Plan {
        cases: &scenario.cases,
        execution: Execution::Direct,
    };
    let outcomes = Mutex::new(vec![CaseTrials::new(&scenario.cases[0], &plan)]);
    let on_finished = |id: TrialId, observations| {
        let mut outcomes = outcomes.lock().unwrap();
        outcomes[id.case].add(id.trial, observations);
        looks.lock().unwrap().push(look(&outcomes));
    };

    let trials: Vec<TrialId> = plan.jobs().collect();
    experiment::each_trial(&plan, &trials, threads, &|_| true, &on_finished).unwrap();
    (looks.into_inner().unwrap(), outcomes.into_inner().unwrap())
}

/// What is known after a trial.
struct Update {
    trials: Vec<u32>,
    summary: Summary,
}

/// Each update adds the next trial in order, and the last one equals the summary.
#[test]
fn estimates_are_updated_after_each_trial() {
    let scenario = lab::load_with(SMALL, &[r#"namespace.kv.cache.edge.ttl="3s""#.to_owned()]);
    let look = |outcomes: &[CaseTrials]| Update {
        trials: outcomes[0].numbers.clone(),
        summary: experiment::summarize_overall(outcomes),
    };
    let (updates, outcomes) = seen(&scenario, 2, look);

    assert_eq!(updates.len(), 4);
    for (done, update) in (1..).zip(&updates) {
        assert_eq!(update.trials.len(), done);
        assert!(update.trials.is_sorted());
    }

    let mut all = all_rows(&outcomes);
    all.retain(Row::is_overall);
    assert_eq!(updates[3].summary.cases()[0].rows(), all);
}

/// Intervals are shown from the second trial on. On one thread, because their form depends on which
/// trials finish first.
#[test]
fn the_table_during_a_run_has_intervals_and_fits() {
    let scenario = lab::load(SMALL);
    let (tables, _) = seen(&scenario, 1, |outcomes: &[CaseTrials]| {
        live_metrics(outcomes, 3)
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
