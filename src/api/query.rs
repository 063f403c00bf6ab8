//! Selects estimates from results, and explains why a selection has none or several.

use std::fmt;

use edgelag_experiment::{Row, Scope, Summary};
use edgelag_model::case::{Case, OpLabel, Phase, RowSelection};

use crate::error::Error;
use crate::estimate::Estimate;
use crate::{CostPart, Metric, Op, Stage, Stat};

/// A query for estimates of one metric.
///
/// Without a location it selects the estimate for all locations together. Without a statistic it
/// selects the first one that the metric has, as thresholds do. A namespace, a case or an operation
/// is needed only if there are several. Without a phase it selects the whole run.
#[derive(Clone)]
#[must_use]
pub struct Query<'r> {
    cases: &'r [Case],
    summary: &'r Summary,
    rows: RowSelection,
    stat: Option<Stat>,
    case: Option<String>,
    /// As the caller names it; a case may keep it under another name.
    phase: Option<Phase>,
}

impl<'r> Query<'r> {
    pub(super) fn new(cases: &'r [Case], summary: &'r Summary, metric: Metric) -> Query<'r> {
        let metric = metric.definition();
        let rows = RowSelection {
            metric,
            namespace: None,
            location: None,
            op: metric.default_op(),
            stat: metric.default_stat(None),
        };
        Query {
            cases,
            summary,
            rows,
            stat: None,
            case: None,
            phase: None,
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

    /// Selects the flows of a client by its name in the scenario: `visitors` for
    /// `[client.visitors]`. Flow metrics, such as [`Metric::FlowFailures`], have no namespace.
    pub fn of_client(self, client: &str) -> Self {
        self.in_namespace(Scope::for_flow(client).namespace_or_star())
    }

    /// Selects a case: a point of a sweep or a variant, by a name that
    /// [`Results::cases`](crate::Results::cases) lists.
    pub fn in_case(mut self, case: impl Into<String>) -> Self {
        self.case = Some(case.into());
        self
    }

    /// Selects the time before, during or after all faults and peaks together, instead of the whole
    /// run.
    ///
    /// ```
    /// # use edgelag_api::{Error, Estimate, Metric, Op, Results, Stage};
    /// fn stale_in_trouble(results: &Results) -> Result<Estimate, Error> {
    ///     results.metric(Metric::StaleRate).op(Op::Read).phase(Stage::During).estimate()
    /// }
    /// ```
    pub fn phase(mut self, stage: Stage) -> Self {
        self.phase = Some(Phase::for_all(stage));
        self
    }

    /// Selects the time before, during or after one fault or peak, by its name in the scenario:
    /// `cable` for `[fault.cable]`.
    pub fn phase_of(mut self, stage: Stage, incident: impl Into<String>) -> Self {
        self.phase = Some(Phase {
            incident: Some(incident.into()),
            stage,
        });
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
        let selection = self.selection();
        let mut rows = Vec::new();
        for case in self.cases {
            let is_selected = self.case.as_ref().is_none_or(|label| *label == case.label);
            if is_selected && let Some(summary) = self.summary.case(&case.label) {
                rows.extend(summary.selected_in(self.phase_in(case).as_ref(), &selection));
            }
        }
        rows
    }

    /// The phase under which a case keeps the selected estimates: its only incident has no phases
    /// of its own. A name that the case lacks stays, and matches no estimate.
    fn phase_in(&self, case: &Case) -> Option<Phase> {
        let phase = self.phase.clone()?;
        let Some(incident) = &phase.incident else {
            return Some(phase);
        };
        Some(case.phase(phase.stage, incident).unwrap_or(phase))
    }

    fn selection(&self) -> RowSelection {
        let first = self.rows.metric.default_stat(self.rows.location.as_deref());
        RowSelection {
            stat: self.stat.unwrap_or(first),
            ..self.rows.clone()
        }
    }

    fn no_estimate(&self) -> Error {
        let metric = self.rows.metric;
        let mut has_metric = false;
        let mut rows_in_phase = Vec::new();
        for case in self.cases {
            let Some(summary) = self.summary.case(&case.label) else {
                continue;
            };
            let phase = self.phase_in(case);
            for row in summary.of_metric_with_phases(metric.id) {
                has_metric = true;
                if row.scope().phase() == phase.as_ref() {
                    rows_in_phase.push(row);
                }
            }
        }

        Error::NoEstimate {
            metric: metric.name,
            unmet: has_metric.then(|| self.first_unmet_criterion(&rows_in_phase)),
        }
    }

    /// Names the first criterion that none of the metric's rows in the selected phase meets.
    fn first_unmet_criterion(&self, rows: &[&Row]) -> String {
        if rows.is_empty() {
            return match &self.phase {
                Some(phase) => format!("the phase `{phase}`"),
                None => "the whole run, only for its phases".to_owned(),
            };
        }

        let selection = self.selection();
        let criteria = [
            (CASE, self.case.as_deref()),
            (self.namespace_criterion(), selection.namespace.as_deref()),
            (LOCATION, selection.location.as_deref()),
            (self.op_criterion(), selection.op.map(OpLabel::name)),
            (STATISTIC, Some(selection.stat.name())),
        ];
        for (criterion, wanted) in criteria {
            if let Some(wanted) = wanted
                && rows.iter().all(|row| (criterion.cell)(row) != wanted)
            {
                return format!("the {} `{wanted}`", criterion.name);
            }
        }
        "this combination of criteria".to_owned()
    }

    /// The error that names the methods that select one of the estimates.
    fn several_estimates(&self, matches: &[&Row]) -> Error {
        let mut methods = Vec::new();
        let criteria = [
            CASE,
            self.namespace_criterion(),
            LOCATION,
            self.op_criterion(),
        ];
        for Criterion { method, cell, .. } in criteria {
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

    /// Flows have their clients where other metrics have namespaces.
    fn namespace_criterion(&self) -> Criterion {
        if self.rows.metric.is_of_flows {
            CLIENT
        } else {
            NAMESPACE
        }
    }

    /// Costs have their parts where other metrics have operations.
    fn op_criterion(&self) -> Criterion {
        if self.rows.metric.id == Metric::Cost {
            PART
        } else {
            OPERATION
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
            .field("phase", &self.phase)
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
const CLIENT: Criterion = Criterion {
    name: "flows of",
    method: "of_client",
    ..NAMESPACE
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
const PART: Criterion = Criterion {
    name: "part",
    method: "part",
    ..OPERATION
};
const STATISTIC: Criterion = Criterion {
    name: "statistic",
    method: "stat",
    cell: |row| row.stat().name(),
};
