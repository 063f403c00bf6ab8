//! Selects estimates from results, and explains why a selection has none or several.

use std::fmt;

use edgelag_core::case::{OpLabel, RowSelection};
use edgelag_experiment::{CaseSummary, Row, Summary};

use crate::error::Error;
use crate::estimate::Estimate;
use crate::{CostPart, Metric, Op, Stat};

/// A query for estimates of one metric.
///
/// Without a location it selects the estimate for all locations together. Without a statistic it
/// selects the first one that the metric has, as goals do. A namespace, a case or an operation is
/// needed only if there are several.
#[derive(Clone)]
#[must_use]
pub struct Query<'r> {
    summary: &'r Summary,
    rows: RowSelection,
    stat: Option<Stat>,
    case: Option<String>,
}

impl<'r> Query<'r> {
    pub(super) fn new(summary: &'r Summary, metric: Metric) -> Query<'r> {
        let metric = metric.definition();
        let rows = RowSelection {
            metric,
            namespace: None,
            location: None,
            op: metric.default_op(),
            stat: metric.default_stat(None),
        };
        Query {
            summary,
            rows,
            stat: None,
            case: None,
        }
    }

    /// Selects one location by its name, such as `FRA`, instead of all together.
    pub fn at(mut self, location: impl Into<String>) -> Self {
        self.rows.location = Some(location.into());
        self
    }

    /// Selects one kind of operation, such as the reads of [`Metric::Latency`].
    pub fn op(mut self, op: Op) -> Self {
        self.rows.op = Some(OpLabel::Op(op));
        self
    }

    /// Selects a part of [`Metric::Cost`].
    pub fn part(mut self, part: CostPart) -> Self {
        self.rows.op = Some(OpLabel::Cost(part));
        self
    }

    /// Selects a statistic, such as [`Stat::P99`], instead of the metric's first one.
    pub fn stat(mut self, stat: Stat) -> Self {
        self.stat = Some(stat);
        self
    }

    /// Selects a namespace by its name in the scenario: `kv` for `[namespace.kv]`.
    pub fn in_namespace(mut self, namespace: impl Into<String>) -> Self {
        self.rows.namespace = Some(namespace.into());
        self
    }

    /// Selects a case: a point of a sweep or a variant, by a name that
    /// [`Results::cases`](crate::Results::cases) lists.
    pub fn in_case(mut self, case: impl Into<String>) -> Self {
        self.case = Some(case.into());
        self
    }

    /// The one estimate that matches.
    ///
    /// # Errors
    /// No estimate matches, or several do. The message says what to change.
    pub fn estimate(&self) -> Result<Estimate, Error> {
        match self.matches()[..] {
            [row] => Ok(row.into()),
            [] => Err(self.no_estimate()),
            ref several => Err(self.several_estimates(several)),
        }
    }

    /// All estimates that match, in the order of `summary.csv`.
    pub fn estimates(&self) -> Vec<Estimate> {
        self.matches().into_iter().map(Estimate::from).collect()
    }

    fn matches(&self) -> Vec<&'r Row> {
        let cases: Vec<&CaseSummary> = match &self.case {
            Some(label) => self.summary.case(label).into_iter().collect(),
            None => self.summary.cases().iter().collect(),
        };

        let selection = self.selection();
        cases
            .into_iter()
            .flat_map(|case| case.selected(&selection))
            .collect()
    }

    fn selection(&self) -> RowSelection {
        let first = self.rows.metric.default_stat(self.rows.location.as_deref());
        RowSelection {
            stat: self.stat.unwrap_or(first),
            ..self.rows.clone()
        }
    }

    /// The error that names the first criterion that no estimate of the metric meets.
    fn no_estimate(&self) -> Error {
        let selection = self.selection();
        let metric = selection.metric.name;
        let rows = || self.summary.of_metric(selection.metric.id);
        if rows().next().is_none() {
            return Error::NoEstimate {
                metric,
                unmet: None,
            };
        }

        let criteria = [
            (CASE, self.case.as_deref()),
            (NAMESPACE, selection.namespace.as_deref()),
            (LOCATION, selection.location.as_deref()),
            (OPERATION, selection.op.map(OpLabel::name)),
            (STATISTIC, Some(selection.stat.name())),
        ];
        let mut unmet = "this combination of criteria".to_owned();
        for (criterion, wanted) in criteria {
            if let Some(wanted) = wanted
                && rows().all(|row| (criterion.cell)(row) != wanted)
            {
                unmet = format!("the {} `{wanted}`", criterion.name);
                break;
            }
        }
        Error::NoEstimate {
            metric,
            unmet: Some(unmet),
        }
    }

    /// The error that names the methods that select one of the estimates.
    fn several_estimates(&self, matches: &[&Row]) -> Error {
        let mut methods = Vec::new();
        for Criterion { method, cell, .. } in [CASE, NAMESPACE, LOCATION, OPERATION] {
            if matches.iter().any(|row| cell(row) != cell(matches[0])) {
                methods.push(method);
            }
        }
        Error::SeveralEstimates {
            metric: self.rows.metric.name,
            count: matches.len(),
            methods,
        }
    }
}

impl fmt::Debug for Query<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter
            .debug_struct("Query")
            .field("rows", &self.rows)
            .field("stat", &self.stat)
            .field("case", &self.case)
            .finish_non_exhaustive()
    }
}

/// Something by which a query selects rows.
struct Criterion {
    /// What messages call it.
    name: &'static str,
    /// The method of [`Query`] that sets it.
    method: &'static str,
    cell: fn(&Row) -> &str,
}

const CASE: Criterion = Criterion {
    name: "case",
    method: "in_case",
    cell: |row| &row.case,
};
const NAMESPACE: Criterion = Criterion {
    name: "namespace",
    method: "in_namespace",
    cell: |row| row.scope().namespace_or_star(),
};
const LOCATION: Criterion = Criterion {
    name: "location",
    method: "at",
    cell: |row| row.scope().location_or_star(),
};
const OPERATION: Criterion = Criterion {
    name: "operation",
    method: "op",
    cell: |row| row.op().name(),
};
const STATISTIC: Criterion = Criterion {
    name: "statistic",
    method: "stat",
    cell: |row| row.stat().name(),
};
