//! Looks up estimates by metric and filters, with actionable errors for empty or ambiguous matches.

use std::fmt;

use edgelag_experiment::{CaseMetrics, Summary};
use edgelag_model::case::{
    Case, EACH_LOCATION, LocationFilter, MetricKey, MetricSelector, OpLabel, Phase, TimeFilter,
};
use edgelag_plan::guarantees::lost_writes_key;

use crate::error::Error;
use crate::estimate::Estimate;
use crate::{CostPart, Metric, Op, Stage, Stat};

/// A builder that selects estimates for one metric.
///
/// Queries resolve values the same way thresholds do. By default, a query selects the metric's
/// default statistic for all locations combined, in the worst namespace and phase. It yields one
/// estimate per case and operation unless you filter on those.
#[derive(Clone)]
#[must_use]
pub struct Query<'r> {
    cases: &'r [Case],
    summary: &'r Summary,
    /// The metric and its scope filters. `op` and `stat` override the placeholder operation and
    /// statistic stored here.
    selector: MetricSelector,
    op: Option<OpLabel>,
    stat: Option<Stat>,
    case: Option<String>,
}

impl<'r> Query<'r> {
    pub(super) fn new(cases: &'r [Case], summary: &'r Summary, metric: Metric) -> Query<'r> {
        let definition = metric.definition();
        let key = MetricKey::for_all_ops(metric, definition.default_stat(None));
        Query {
            cases,
            summary,
            selector: key.into(),
            op: definition.default_op(),
            stat: None,
            case: None,
        }
    }

    /// Selects a single location, such as `FRA`, instead of the aggregate over all locations.
    pub fn at(mut self, location: impl Into<String>) -> Self {
        self.selector.locations = match location.into() {
            each if each == EACH_LOCATION => LocationFilter::Each,
            name => LocationFilter::One(name),
        };
        self
    }

    /// Selects an operation type, for example to restrict [`Metric::Latency`] to reads.
    pub fn op(mut self, op: Op) -> Self {
        self.op = Some(OpLabel::Op(op));
        self
    }

    /// Selects one line item of [`Metric::Cost`].
    pub fn part(mut self, part: CostPart) -> Self {
        self.op = Some(OpLabel::Cost(part));
        self
    }

    /// Selects a statistic, such as [`Stat::P99`], instead of the metric's default.
    pub fn stat(mut self, stat: Stat) -> Self {
        self.stat = Some(stat);
        self
    }

    /// Selects a namespace by name, such as `kv` for `[namespace.kv]`.
    pub fn in_namespace(mut self, namespace: impl Into<String>) -> Self {
        self.selector.namespace = Some(namespace.into());
        self
    }

    /// Selects a client group's flows, such as `visitors` for `[client.visitors]`. Use this for
    /// flow metrics like [`Metric::FlowFailures`], which don't belong to a namespace.
    pub fn client(mut self, client: &str) -> Self {
        self.selector.flow = Some(client.to_owned());
        self
    }

    /// Selects a sweep point or variant by name. [`Results::cases`](crate::Results::cases) lists
    /// the valid names.
    pub fn in_case(mut self, case: impl Into<String>) -> Self {
        self.case = Some(case.into());
        self
    }

    /// Selects a phase, aggregated over all incidents. The default is the worst phase.
    ///
    /// ```
    /// # use edgelag_api::{Error, Estimate, Metric, Op, Results, Stage};
    /// fn stale_in_trouble(results: &Results) -> Result<Estimate, Error> {
    ///     results.metric(Metric::StaleRate).op(Op::Read).phase(Stage::During).estimate()
    /// }
    /// ```
    pub fn phase(mut self, stage: Stage) -> Self {
        self.selector.period = TimeFilter::Phase(Phase::for_all(stage));
        self
    }

    /// Selects the `during` or `recovery` phase of a single incident, such as `cable` for
    /// `[fault.cable]`.
    pub fn phase_of(mut self, stage: Stage, incident: impl Into<String>) -> Self {
        self.selector.period = TimeFilter::Phase(Phase {
            incident: Some(incident.into()),
            stage,
        });
        self
    }

    /// Returns the only matching estimate.
    ///
    /// # Errors
    /// Fails unless exactly one estimate matches. The error message explains how to adjust the
    /// query.
    pub fn estimate(&self) -> Result<Estimate, Error> {
        match &self.estimates()[..] {
            [only] => Ok(only.clone()),
            [] => Err(self.no_match_error()),
            matches => Err(self.ambiguity_error(matches)),
        }
    }

    /// Returns all matching estimates, ordered by case and then by operation.
    pub fn estimates(&self) -> Vec<Estimate> {
        let mut estimates = Vec::new();
        for case in self.cases {
            if self.case.as_ref().is_some_and(|label| *label != case.label) {
                continue;
            }
            for metric in self.metric_keys(case) {
                let selector = MetricSelector {
                    metric,
                    ..self.selector.clone()
                };
                estimates.extend(look_up(case, self.summary, &selector));
            }
        }
        estimates
    }

    fn metric_keys(&self, case: &Case) -> Vec<MetricKey> {
        let key = self.selector.metric;
        let default = if key.name == Metric::LostWrites {
            lost_writes_key(case)
        } else {
            key
        };
        let key = key.with_stat(self.stat.unwrap_or(default.stat));
        self.op
            .map_or_else(|| key.row_keys(), |op| vec![key.with_op(op)])
    }

    /// Builds the error for a query with no matches. Tries each filter alone and reports the first
    /// that matches nothing. If every filter matches something, reports the combination.
    fn no_match_error(&self) -> Error {
        let metric = self.selector.metric.name;
        let base_query = || Query::new(self.cases, self.summary, metric);
        let phase = match &self.selector.period {
            TimeFilter::Phase(phase) => Some(phase),
            TimeFilter::Worst | TimeFilter::Normal => None,
        };
        let filters = [
            phase.map(|phase| {
                (
                    format!("phase `{phase}`"),
                    Query {
                        selector: base_query()
                            .selector
                            .in_period(TimeFilter::Phase(phase.clone())),
                        ..base_query()
                    },
                )
            }),
            self.case
                .as_ref()
                .map(|name| (format!("case `{name}`"), base_query().in_case(name))),
            self.selector.namespace.as_ref().map(|name| {
                (
                    format!("namespace `{name}`"),
                    base_query().in_namespace(name),
                )
            }),
            self.selector
                .flow
                .as_ref()
                .map(|name| (format!("flows of `{name}`"), base_query().client(name))),
            self.selector
                .single_location()
                .map(|name| (format!("location `{name}`"), base_query().at(name))),
            self.op.map(|op| {
                (
                    format!("operation `{op}`"),
                    Query {
                        op: Some(op),
                        ..base_query()
                    },
                )
            }),
            self.stat
                .map(|stat| (format!("statistic `{stat}`"), base_query().stat(stat))),
        ];

        let unmet = match filters
            .into_iter()
            .flatten()
            .find(|(_, query)| query.estimates().is_empty())
        {
            Some((filter, _)) => format!("the {filter}"),
            None => "this combination of criteria".to_owned(),
        };
        Error::NoEstimate {
            metric: metric.name(),
            unmet: (!base_query().estimates().is_empty()).then_some(unmet),
        }
    }

    fn ambiguity_error(&self, matches: &[Estimate]) -> Error {
        let mut methods = Vec::new();
        if matches
            .iter()
            .any(|estimate| estimate.case != matches[0].case)
        {
            methods.push("in_case");
        }
        if matches.iter().any(|estimate| estimate.op != matches[0].op) {
            methods.push("op");
        }

        Error::SeveralEstimates {
            metric: self.selector.metric.name.name(),
            count: matches.len(),
            methods,
        }
    }
}

impl fmt::Debug for Query<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter
            .debug_struct("Query")
            .field("selector", &self.selector)
            .field("op", &self.op)
            .field("stat", &self.stat)
            .field("case", &self.case)
            .finish_non_exhaustive()
    }
}

/// Returns the estimate that a threshold on `selector` would check, or `None` if `case` has no such
/// value.
pub(crate) fn look_up(
    case: &Case,
    summary: &Summary,
    selector: &MetricSelector,
) -> Option<Estimate> {
    let value = CaseMetrics::new(case, summary.case(&case.label)?)
        .get(selector)
        .ok()?;
    Some(Estimate::new(
        &case.label,
        &value.scope(),
        selector.metric,
        value.estimate,
    ))
}
