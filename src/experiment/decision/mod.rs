//! What follows from the estimates: figures, checks of goals, which cases need more trials, and the
//! verdict of a run. All of it is data; `report` puts it into words.

mod affected_namespace;
pub(crate) mod assessment;
pub(crate) mod assumed;
pub(crate) mod caveats;
pub(crate) mod checks;
pub(crate) mod choice;
pub(crate) mod compare;
pub(crate) mod conclusion;
pub(crate) mod decisive_values;
pub(crate) mod differences;
pub(crate) mod figures;
pub(crate) mod findings;
pub(crate) mod flow_advice;
pub(crate) mod flow_times;
mod overload;
pub(crate) mod profile;
mod ranking;
pub(crate) mod rounding;
pub(crate) mod rounds;
pub(crate) mod search;
pub(crate) mod shown;
#[cfg(test)]
mod tests;
mod unseen_time;
pub(crate) mod untested;
pub(crate) mod verdict;
