//! `edgelag why`: explains stale reads and failed flows, and lists the fixes that are worth a test.
//!
//! [`Inquiry`] is the entry point. `analysis` picks an [`Example`] and rebuilds its
//! [`KeyTimeline`], [`Narrative`] puts that into words, and `render` lays those out as text, JSON,
//! and charts. `fixes` lists the candidates. [`TypicalStory`] adds one chart to a run's report.

mod analysis;
mod fixes;
mod inquiry;
mod narrative;
mod render;

pub use analysis::{
    Example, Explanation, FlowExplanation, Holding, KeyTimeline, NameKind, NodeHistory, NodeId,
    ReadSelector, Reason, RecordedTrial, SelectedRead, Selection, StaleKey, TrialContext, WhyError,
    WhyQuery, check_recordable, pick, pick_typical, pick_typical_flow,
};
pub use fixes::{Candidate, Change, Fix, FixPlan, Target, TimedFix};
pub use inquiry::{Explained, Inquiry};
pub use narrative::{Narrative, NarrativeStep};
pub use render::{FixComparison, RejectedFix, Story, TestedFix, TypicalStory, Why};
