//! The verdict on a stale read: which of the tested changes would have made it fresh.

use super::CounterfactualOutcome;
use super::counterfactuals::{condition, counterfactual_outcome};
use super::read_context::ReadContext;
use edgelag_experiment::why::{Explanation, Reason};

/// The most changes that are named; the others are counted.
const MAX_NAMED: usize = 4;

/// The verdict; `None` if no change was tested with a clear outcome.
pub(super) fn verdict(
    context: &ReadContext,
    Explanation { pick, tried, .. }: &Explanation,
) -> Option<String> {
    let read = match pick.reason {
        Reason::Worst if pick.among == 1 && pick.is_part => "The only selected stale read",
        Reason::Worst if pick.among == 1 => "The only stale read",
        Reason::Worst => "The most overdue read",
        Reason::Typical | Reason::TypicalOfKey => "A typical stale read",
        Reason::Nearest => "No matching read started then. The nearest stale read",
        Reason::OfCause(_) | Reason::Chosen => "This read",
    };
    let conditions = |outcome: CounterfactualOutcome| {
        let matching = tried
            .iter()
            .filter(|change| counterfactual_outcome(context, change) == Some(outcome));
        alternatives(
            matching
                .filter_map(|change| condition(context, change))
                .collect(),
        )
    };
    match (
        conditions(CounterfactualOutcome::Fresh),
        conditions(CounterfactualOutcome::Stale),
    ) {
        (None, None) => None,
        (Some(fresh), None) => Some(format!("{read} would have been fresh {fresh}.")),
        (Some(fresh), Some(stale)) => Some(format!(
            "{read} would have been fresh {fresh}; still stale {stale}."
        )),
        (None, Some(stale)) => Some(format!("{read} would still have been stale {stale}.")),
    }
}

/// `with a`, `with a, or with b`; `None` without conditions.
fn alternatives(mut conditions: Vec<String>) -> Option<String> {
    let more = conditions.len().saturating_sub(MAX_NAMED);
    if more > 1 {
        conditions.truncate(MAX_NAMED);
        conditions.push(format!("with {more} other changes"));
    }
    let last = conditions.pop()?;
    Some(if conditions.is_empty() {
        last
    } else {
        format!("{}, or {last}", conditions.join(", "))
    })
}
