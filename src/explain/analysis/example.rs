//! Defines the three kinds of anomaly that `why` can explain.

use edgelag_sim::Record;

use super::explanation::Explanation;
use super::flow_explanation::FlowExplanation;
use super::lost_update::LostUpdate;

/// An anomaly from a trial, along with its explanation.
#[derive(Debug)]
pub enum Example {
    StaleRead(Box<Explanation>),
    FailedFlow(Box<FlowExplanation>),
    LostUpdate(Box<LostUpdate>),
}

impl Example {
    /// Returns the operation that exhibited the anomaly.
    pub(crate) fn operation(&self) -> &Record {
        match self {
            Example::StaleRead(read) => &read.facts.read,
            Example::FailedFlow(flow) => &flow.last.operation,
            Example::LostUpdate(update) => &update.overwrite.put,
        }
    }
}
