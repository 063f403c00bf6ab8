//! Lists the fixes that are worth a test. It simulates nothing: `api` runs them as ordinary cases.

mod candidate;
mod flow;
mod namespace;
mod target;

use edgelag_base::FlowIx;
use edgelag_sim::History;

use crate::analysis::{Explanation, TrialContext};
pub use candidate::{Candidate, Change, Fix, TimedFix};
use namespace::Symptom;
pub use target::Target;

/// What to fix, and the candidates for it.
pub struct FixPlan {
    /// What the fixes are to lower.
    pub target: Target,
    /// Only those that the users of the system can apply.
    pub candidates: Vec<Candidate>,
}

impl FixPlan {
    /// The fixes for the namespace of a stale read. `history` is that of its whole trial.
    pub fn for_read(context: &TrialContext, history: &History, read: &Explanation) -> FixPlan {
        let symptom = Symptom::from_read(&read.facts);
        let changes = namespace::changes(context, history, symptom);
        FixPlan {
            target: Target::for_read(context.case, &read.facts),
            candidates: changes.into_iter().map(Candidate::from).collect(),
        }
    }

    /// The fixes for a flow. `history` is that of a whole trial in which it fails.
    pub(crate) fn for_flow(context: &TrialContext, history: &History, flow: FlowIx) -> FixPlan {
        FixPlan {
            target: Target::for_flow(context.case, flow),
            candidates: flow::candidates(context, history, flow),
        }
    }
}
