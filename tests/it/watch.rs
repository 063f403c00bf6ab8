//! Estimates during a run, and runs that end when these are precise enough.

use std::sync::Mutex;

use indoc::formatdoc;

use edgelag_experiment::{self as experiment, CaseTrials, Row, Summary, TrialId};
use edgelag_report::live_figures;
use edgelag_scenario::Scenario;
use edgelag_sim::Execution;

use crate::edgelag::{Folder, SMALL};
use crate::lab::{self, all_rows};
use crate::snapshot::{Transcript, stored};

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
        until: None,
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
        summary: experiment::summarise_overall(outcomes),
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
        live_figures(outcomes, 3)
    });
    assert!(
        tables.iter().all(|table| table.lines().count() == 3),
        "{tables:?}"
    );
    assert!(tables[0].starts_with("1 of 4 trials"), "{}", tables[0]);
    assert!(
        !tables[0].contains(" to ") && tables[1..].iter().all(|table| table.contains(" to ")),
        "{tables:?}"
    );
}

/// Writes the results to `out`, and returns the message about the trials.
fn run_until_precise(folder: &Folder, threads: u32) -> String {
    let until = r#"stale_rate{op="read"}+-3%"#;
    let command = format!("run small.toml -o out --force --threads {threads} --until {until}");
    folder.edgelag(&command).run().exits(0).stderr()
}

/// Four trials know the stale rate within some percent; the run doubles them until one point is
/// enough. The number of threads changes nothing, and the message names the trials.
#[test]
fn trials_are_added_until_the_precision_is_reached() {
    let folder = Folder::with_small();
    let message = run_until_precise(&folder, 1);
    let results = folder.results("out");
    let trials: u32 = message
        .split(' ')
        .next()
        .and_then(|count| count.parse().ok())
        .expect(&message);

    assert!(
        message.ends_with(" trials gave the requested precision\n"),
        "{message}"
    );
    assert!(trials > 4 && trials.is_power_of_two(), "{message}");
    assert_eq!(run_until_precise(&folder, 2), message);
    assert!(folder.results("out") == results);
}

/// Each point of a sweep gets as many trials as it needs.
#[test]
fn trials_are_added_to_the_points_of_a_sweep() {
    let until = r#"stale_rate{op="read"}+-1.5%"#;
    let folder = Folder::empty().file(
        "ttls.toml",
        formatdoc! {r#"
            {SMALL}
            [sweep]
            "namespace.kv.cache.edge.ttl" = ["1s", "20s"]
        "#},
    );

    let message = folder
        .edgelag(&format!("run ttls.toml --until {until} -o out"))
        .run()
        .exits(0)
        .stderr();
    assert!(
        message.ends_with(" trials gave the requested precision\n"),
        "{message}"
    );

    let cases = &folder.json("out/run.json")["cases"];
    let short = cases[0]["trials"].as_u64().unwrap();
    let long = cases[1]["trials"].as_u64().unwrap();
    assert_ne!(short, long);
    assert!(
        short.is_power_of_two() && long.is_power_of_two(),
        "{short} {long}"
    );
}

/// A precision that cannot be reached, and mistakes.
#[test]
fn a_wrong_precision_is_an_error() {
    let folder = Folder::with_small();

    let mut messages = Transcript::default();
    for until in ["0%", "soon", "stael+-1%"] {
        let output = folder
            .edgelag(&format!("run small.toml -o out --until {until}"))
            .run()
            .exits(2);
        messages.add(until, output.stderr());
    }
    messages.assert_eq(stored("watch/a_wrong_precision_is_an_error"));
}
