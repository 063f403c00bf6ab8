//! The three kinds of anomaly that get a story.

use edgelag_sim::Record;

use super::explanation::Explanation;
use super::flow_explanation::FlowExplanation;
use super::lost_update::LostUpdate;

/// One explained anomaly from a trial.
#[derive(Debug)]
pub enum Example {
    StaleRead(Box<Explanation>),
    FailedFlow(Box<FlowExplanation>),
    LostUpdate(Box<LostUpdate>),
}

impl Example {
    /// Returns the operation that went wrong.
    pub(crate) fn operation(&self) -> &Record {
        match self {
            Example::StaleRead(read) => &read.facts.read,
            Example::FailedFlow(flow) => &flow.last.operation,
            Example::LostUpdate(update) => &update.overwrite.put,
        }
    }
}
