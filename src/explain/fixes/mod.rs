//! Proposes scenario changes that might fix an anomaly. This module only lists candidates. The
//! `api` layer simulates them as ordinary cases.

mod candidate;
mod flow;
mod namespace;
mod target;

use edgelag_sim::History;

use crate::analysis::{Example, LoadProblem, TrialContext};
pub use candidate::{Fix, FixCandidate, FixChange, TimedFix};
use namespace::Symptom;
pub use target::FixTarget;

/// A metric to improve and the candidate fixes to test.
pub struct FixPlan {
    /// The metric that the fixes should reduce.
    pub target: FixTarget,
    /// The fixes to test, limited to settings that the system's users control.
    pub candidates: Vec<FixCandidate>,
}

impl FixPlan {
    /// Plans fixes for `example`'s namespace or flow. `history` must cover the entire trial.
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

    /// Plans fixes for the namespace behind `problem`.
    pub(crate) fn for_load(
        context: &TrialContext,
        history: &History,
        problem: &LoadProblem,
    ) -> FixPlan {
        let changes = namespace::load_changes(context, history, problem).into_iter();
        FixPlan {
            target: FixTarget::for_load(problem),
            candidates: changes.map(FixCandidate::from).collect(),
        }
    }
}
