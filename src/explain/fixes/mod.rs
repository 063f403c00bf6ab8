//! Lists the fixes that are worth a test. It simulates nothing: `api` runs them as ordinary cases.

mod candidate;
mod flow;
mod namespace;
mod target;

use edgelag_sim::History;

use crate::analysis::{Example, TrialContext};
pub use candidate::{Fix, FixCandidate, FixChange, TimedFix};
use namespace::Symptom;
pub use target::FixTarget;

/// What to fix, and the candidates for it.
pub struct FixPlan {
    /// What the fixes are to lower.
    pub target: FixTarget,
    /// Only those that the users of the system can apply.
    pub candidates: Vec<FixCandidate>,
}

impl FixPlan {
    /// Lists the fixes for an example's namespace or flow. `history` must cover its whole trial.
    pub fn new(context: &TrialContext, history: &History, example: &Example) -> FixPlan {
        let candidates = if let Example::FailedFlow(failed) = example {
            flow::candidates(context, history, failed.flow().flow)
        } else {
            let symptom = Symptom {
                loses_updates: matches!(example, Example::LostUpdate(_)),
                ..Symptom::for_namespace(history, example.operation().namespace)
            };
            namespace::changes(context, history, symptom)
                .into_iter()
                .map(FixCandidate::from)
                .collect()
        };
        FixPlan {
            target: FixTarget::new(context.case, example),
            candidates,
        }
    }
}
