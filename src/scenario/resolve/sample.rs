//! Resolves `sample`: whether the trials of a case simulate all its traffic.

use std::sync::Arc;

use edgelag_model::case::Case;

use crate::sampling::advice::refusal;
use crate::sampling::queues::queues_look_known;
use crate::sampling::{DEFAULT_OPERATIONS, SAMPLED_ABOVE, SAMPLED_OPERATIONS, is_off, plan};
use crate::sizing::{MAX_OPERATIONS, is_sampled_early};
use crate::spec::OptionalValue;
use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Document};

/// With fewer operations, the margins and the hottest keys alone would exceed the sample.
const MIN_OPERATIONS: u64 = 1_000;

/// Gives a case its sample, if it is large or the scenario asks for one. `is_sized` says
/// whether edgelag has chosen the duration.
///
/// # Errors
/// The scenario asks for a sample that is too small, or that would not be true.
pub(super) fn set_sample(
    case: &mut Case,
    file: &ScenarioFile,
    document: &Document,
    is_sized: bool,
) -> Result<(), Diagnostic> {
    let Some(wanted) = &file.sample else {
        let (sampled_above, operations) = if is_sized && is_sampled_early(case) {
            (MAX_OPERATIONS, SAMPLED_OPERATIONS)
        } else {
            (largest_full_trial(case, file, is_sized), DEFAULT_OPERATIONS)
        };
        let is_large = case.operations() > sampled_above;
        if is_large && !is_off(document) && case.sampling_obstacle().is_none() {
            case.sample = plan(case, file.start, operations).map(Arc::new);
        }
        return Ok(());
    };

    let operations = *wanted.get_ref();
    if operations < MIN_OPERATIONS {
        return Err(Diagnostic::new_with_help(
            format!("`sample` is {operations}; it must be at least {MIN_OPERATIONS}"),
            wanted.span(),
            "it is the number of operations that a trial simulates; \"off\" simulates all",
        ));
    }
    if let Some(obstacle) = case.sampling_obstacle() {
        return Err(refusal(&obstacle, wanted.span(), document));
    }

    case.sample = plan(case, file.start, operations as f64).map(Arc::new);
    Ok(())
}

/// The operations above which a case is sampled, although simulating all keys would tell more.
fn largest_full_trial(case: &Case, file: &ScenarioFile, is_sized: bool) -> f64 {
    /// The first round of such trials takes about one budget.
    const WITHIN_BUDGET: f64 = 5e6;
    /// This many are worth the wait if a sample would leave most metrics inconclusive.
    const LAST_RESORT: f64 = 2e7;

    if case.resources().is_empty() {
        return SAMPLED_ABOVE;
    }

    let effort = file.effort.value().map_or(1.0, |effort| effort.max(1.0));
    match (queues_look_known(case), is_sized) {
        (true, true) => effort * WITHIN_BUDGET,
        (true, false) => effort * SAMPLED_ABOVE,
        (false, _) => effort * LAST_RESORT,
    }
}
