//! Selects example anomalies from a trial and reconstructs their causes. Start with
//! [`RecordedTrial`].

mod error;
mod example;
mod explanation;
mod facts;
mod failed_read;
mod flow_explanation;
mod flow_selection;
mod headline;
mod load;
mod lost_update;
mod missed_write;
mod numbers;
mod query;
mod recorded_trial;
mod routing;
mod selection;
mod timeline;
mod typical_failure;
mod typical_read;
mod value_path;

pub use error::{NameKind, WhyError};
pub use example::Example;
pub(crate) use explanation::probe_other_locations;
pub use explanation::{Explanation, TrialContext};
pub(crate) use facts::ReadHistory;
pub(crate) use failed_read::{ActiveFault, FailedRead};
pub use flow_explanation::FlowExplanation;
pub(crate) use flow_explanation::{DecisiveWrite, StepFacts};
pub use flow_selection::pick_typical_flow;
pub(crate) use headline::{leads_with_lost_updates, measures_lost_updates, measures_staleness};
pub use load::LoadProblem;
pub(crate) use load::{caches_affect, is_load_metric};
pub(crate) use lost_update::{LostUpdate, Overwrite};
pub use query::WhyQuery;
pub(crate) use recorded_trial::QueryMatch;
pub use recorded_trial::{RecordedTrial, check_recordable};
pub(crate) use routing::{Redirection, RedirectionReason};
pub use selection::{
    ReadSelector, SelectedRead, SelectedReads, SelectionReason, pick, pick_typical,
};
pub(crate) use timeline::RemovalReason;
pub use timeline::{HeldVersion, KeyTimeline, NodeHistory, NodeId};
pub(crate) use typical_failure::FailingTrial;
pub use typical_read::StaleKey;
pub(crate) use value_path::CacheEntry;
