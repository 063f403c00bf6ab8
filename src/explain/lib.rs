//! `edgelag why`: explains stale reads and failed flows, and lists the fixes that are worth a test.
//!
//! [`Explainer`] is the entry point. `analysis` picks an [`Example`] and rebuilds its
//! [`KeyTimeline`], [`Narrative`] puts that into words, and `render` lays those out as text, JSON,
//! and charts. `fixes` lists the candidates. [`TypicalNarrative`] adds one chart to a run's report.

mod analysis;
mod explainer;
mod fixes;
mod narrative;
mod render;

pub use analysis::{
    Example, Explanation, FlowExplanation, HeldVersion, KeyTimeline, NameKind, NodeHistory, NodeId,
    ReadSelector, RecordedTrial, SelectedRead, SelectedReads, SelectionReason, StaleKey,
    TrialContext, WhyError, WhyQuery, check_recordable, pick, pick_typical, pick_typical_flow,
};
pub use explainer::{Explainer, ExplainerOutput};
pub use fixes::{Fix, FixCandidate, FixChange, FixPlan, FixTarget, TimedFix};
pub use narrative::{Narrative, NarrativeStep};
pub use render::{
    FixComparison, RejectedFix, RenderedNarrative, TestedFix, TypicalNarrative, WhyReport,
};
