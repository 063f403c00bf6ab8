//! Finds estimates in the summary, and changes them.

use super::{Row, Summary};
use crate::gates::selected;
use edgelag_core::case::RowSelection;
use edgelag_core::stats::{Estimate, SampledEstimate};

impl Row {
    /// Identifies the estimate within a case.
    pub(crate) fn key(&self) -> [&str; 5] {
        [
            &self.namespace,
            &self.location,
            self.op,
            self.metric,
            self.stat,
        ]
    }

    pub(crate) fn sampled(&self) -> SampledEstimate {
        SampledEstimate {
            estimate: self.estimate,
            variation: self.spread.clone(),
        }
    }

    pub(crate) fn change(&mut self, change: impl FnOnce(SampledEstimate) -> SampledEstimate) {
        let sampled = SampledEstimate {
            estimate: self.estimate,
            variation: std::mem::take(&mut self.spread),
        };
        SampledEstimate {
            estimate: self.estimate,
            variation: self.spread,
        } = change(sampled);
    }
}

impl Summary {
    /// The estimate of one metric over all locations.
    pub fn find(
        &self,
        case: &str,
        namespace: &str,
        op: &str,
        metric: &str,
        stat: &str,
    ) -> Option<Estimate> {
        let is_wanted = |row: &&Row| {
            row.case == case && row.namespace == namespace && row.is_of([op, metric, stat])
        };
        self.rows.iter().find(is_wanted).map(|row| row.estimate)
    }

    /// The estimates that a gate with this selection names.
    pub fn selected(&self, selection: &RowSelection) -> Vec<&Row> {
        selected(selection, &self.rows)
    }
}
