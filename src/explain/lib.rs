//! Implements `edgelag why`, which explains stale reads, failed flows, and other failed
//! thresholds, and suggests fixes to test.
//!
//! Start with [`Explainer`]. The `analysis` module selects an [`Example`] and reconstructs its
//! [`KeyTimeline`]. A [`Narrative`] describes those events in prose, and `render` formats it as
//! text, JSON, and charts. The `fixes` module proposes candidate fixes. [`TypicalNarrative`]
//! supplies one chart for a run's report.

mod analysis;
mod explainer;
mod fixes;
mod narrative;
mod render;

pub use analysis::{
    Example, Explanation, FlowExplanation, HeldVersion, KeyTimeline, LoadProblem, NameKind,
    NodeHistory, NodeId, ReadSelector, RecordedTrial, SelectedRead, SelectedReads, SelectionReason,
    StaleKey, TrialContext, WhyError, WhyQuery, check_recordable, pick, pick_typical,
    pick_typical_flow,
};
pub use explainer::{Explainer, ExplainerOutput};
pub use fixes::{Fix, FixCandidate, FixChange, FixPlan, FixTarget, TimedFix};
pub use narrative::{Narrative, NarrativeStep};
pub use render::{
    FixComparison, RejectedFix, RenderedNarrative, TestedFix, TypicalNarrative, WhyReport,
};
