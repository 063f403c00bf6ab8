//! `edgelag why`: explains stale reads and failed flows, and ranks the fixes.
//!
//! [`Inquiry`] is the entry point. `analysis` finds out what happened, as data, and `render` turns
//! that into text, JSON and charts. [`TypicalStory`] adds one such chart to the report of a run.

mod analysis;
mod inquiry;
mod render;

pub use analysis::{
    Budget, Effect, Explanation, FigureChange, FlowExplanation, NameKind, Ranking, ReadSelector,
    Reason, RecordedTrial, RemedyPlan, SelectedRead, Selection, StaleKey, TestedRemedy,
    TrialContext, WhyError, WhyQuery, check_recordable, pick,
};
pub use inquiry::{Explained, Inquiry, Stopped};
pub use render::{Story, TypicalStory, Why, remedy_label};
