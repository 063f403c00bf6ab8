//! One colour for each system, the same in all charts of a report.

use super::engine::Tint;
use crate::contents::Report;
use edgelag_experiment::{Curves, Row};

/// The systems with a colour of their own, each with its case and its namespace. The position
/// determines the colour.
pub(super) struct Colours<'r>(Vec<(&'r str, &'r str)>);

impl<'r> Colours<'r> {
    /// If the systems are more than the colours, the first ones get them.
    pub(super) fn new(report: &'r Report) -> Colours<'r> {
        let first = report.curves.iter().take(Tint::SYSTEMS);
        Colours(
            first
                .map(|curves| (&*curves.case, &*curves.namespace))
                .collect(),
        )
    }

    /// The colour of a system.
    pub(super) fn of(&self, case: &str, namespace: &str) -> Tint {
        let position = self
            .0
            .iter()
            .position(|system| *system == (case, namespace));
        position.map_or(Tint::Other, Tint::System)
    }

    /// The colour of the system that these curves describe.
    pub(super) fn of_curves(&self, curves: &Curves) -> Tint {
        self.of(&curves.case, &curves.namespace)
    }

    /// The colour of a case in all namespaces: that of its first one.
    pub(super) fn of_case(&self, case: &str) -> Tint {
        let position = self.0.iter().position(|(label, _)| *label == case);
        position.map_or(Tint::Other, Tint::System)
    }

    /// The colour of the system that a row belongs to.
    pub(super) fn of_row(&self, row: &Row) -> Tint {
        match row.namespace() {
            Some(namespace) => self.of(&row.case, namespace),
            None => self.of_case(&row.case),
        }
    }
}
