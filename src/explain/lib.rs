//! `edgelag why`: explains stale reads and failed flows, and lists the fixes that are worth a test.
//!
//! [`Inquiry`] is the entry point. `analysis` finds out what happened, as data, `fixes` lists the
//! candidates, and `render` turns both into text, JSON and charts. [`TypicalStory`] adds one such
//! chart to the report of a run.

mod analysis;
mod fixes;
mod inquiry;
mod render;

pub use analysis::{
    Explanation, FlowExplanation, NameKind, ReadSelector, Reason, RecordedTrial, SelectedRead,
    Selection, StaleKey, TrialContext, WhyError, WhyQuery, check_recordable, pick,
};
pub use fixes::{Candidate, Change, Fix, FixPlan, Target, TimedFix};
pub use inquiry::{Explained, Inquiry};
pub use render::{FixComparison, RejectedFix, Story, TestedFix, TypicalStory, Why};
