//! Which changes are tested for a read, if each test repeats a whole trial.

use edgelag_experiment::why;
use edgelag_experiment::why::{ChangePlan, ReadSelector, Selection, TrialContext};
use edgelag_world::record_trial;

use crate::edgelag::SMALL;
use crate::lab::load;

/// The changes are nine TTLs, write-through, a purge, R = 2, R = 3, W = 3, and the same read
/// elsewhere: 15 trials. With fewer, the TTLs are omitted first.
#[test]
fn changes_that_need_most_trials_are_omitted_first() {
    let scenario = load(SMALL);
    let (case, single_case) = (&scenario.cases[0], &scenario.single_case(0, 0));
    let (_, history) = record_trial(case, 0).unwrap();
    let Selection::Stale(picks) = why::pick(&history, &ReadSelector::default()) else {
        panic!("no stale reads")
    };
    let files = |_: &str| Err("no files".to_owned());
    let context = TrialContext {
        case,
        single_case,
        trial: 0,
        files: &files,
    };
    let facts = why::facts(&context, &history, picks[0]);
    let plan = |max_trials| {
        let plan = ChangePlan::new(&context, &facts, max_trials);
        let tested = why::test_changes(&context, &facts, &plan, &|_| true).unwrap();
        (plan.trials, plan.omitted, tested.len())
    };
    assert_eq!(
        [u64::MAX, 15, 14, 3, 0].map(plan),
        [(15, 0, 7), (15, 0, 7), (6, 1, 6), (3, 4, 3), (1, 6, 1)]
    );
}
