//! Queries for estimates.

use super::{CostPart, Error, Estimate, Metric, Op, Results, Stat};
use edgelag_core::case::{OpLabel, RowSelection};
use edgelag_experiment::{CaseSummary, Row};

/// Reads a cell of a row.
type Cell = fn(&Row) -> &str;

/// A query for estimates of one metric.
///
/// Without a location it selects the estimate for all locations together. Without a statistic it
/// selects the first one that the metric has, as goals do. A namespace, a case or an operation is
/// needed only if there are several.
#[derive(Clone, Debug)]
#[must_use]
pub struct Query<'r> {
    results: &'r Results,
    rows: RowSelection,
    stat: Option<Stat>,
    case: Option<String>,
}

impl<'r> Query<'r> {
    pub(super) fn new(results: &'r Results, metric: Metric) -> Query<'r> {
        let metric = metric.definition();
        let rows = RowSelection {
            metric,
            namespace: None,
            location: None,
            op: metric.default_op(),
            stat: metric.default_stat(None),
        };
        Query {
            results,
            rows,
            stat: None,
            case: None,
        }
    }

    /// Selects a location.
    pub fn at(mut self, location: impl Into<String>) -> Self {
        self.rows.location = Some(location.into());
        self
    }

    /// Selects an operation.
    pub fn op(mut self, op: Op) -> Self {
        self.rows.op = Some(OpLabel::Op(op));
        self
    }

    /// Selects a part of [`Metric::Cost`].
    pub fn part(mut self, part: CostPart) -> Self {
        self.rows.op = Some(OpLabel::Cost(part));
        self
    }

    /// Selects a statistic.
    pub fn stat(self, stat: Stat) -> Self {
        Query {
            stat: Some(stat),
            ..self
        }
    }

    /// Selects a namespace.
    pub fn in_namespace(mut self, namespace: impl Into<String>) -> Self {
        self.rows.namespace = Some(namespace.into());
        self
    }

    /// Selects a case: a point of a sweep or a variant, by a name that [`Results::cases`] lists.
    pub fn in_case(self, case: impl Into<String>) -> Self {
        Query {
            case: Some(case.into()),
            ..self
        }
    }

    /// The one estimate that matches.
    ///
    /// # Errors
    /// No estimate matches, or several do. The message says what to change.
    pub fn estimate(&self) -> Result<Estimate, Error> {
        match self.matches()[..] {
            [row] => Ok(row.into()),
            [] => Err(Error::Query(self.no_match_message())),
            ref several => Err(Error::Query(self.several_matches_message(several))),
        }
    }

    /// All estimates that match, in the order of `summary.csv`.
    pub fn estimates(&self) -> Vec<Estimate> {
        self.matches().into_iter().map(Estimate::from).collect()
    }

    fn matches(&self) -> Vec<&'r Row> {
        let summary = self.results.summary();
        let cases: Vec<&CaseSummary> = match &self.case {
            Some(label) => summary.case(label).into_iter().collect(),
            None => summary.cases().iter().collect(),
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

    /// Names the first criterion that no estimate of the metric meets.
    fn no_match_message(&self) -> String {
        let RowSelection {
            metric,
            namespace,
            location,
            op,
            stat,
        } = self.selection();
        let rows = || self.results.summary().of_metric(metric.id);
        let criteria: [(&str, Option<&str>, Cell); 5] = [
            ("case", self.case.as_deref(), |row| &row.case),
            ("namespace", namespace.as_deref(), |row| {
                row.scope().namespace_or_star()
            }),
            ("location", location.as_deref(), |row| {
                row.scope().location_or_star()
            }),
            ("operation", op.map(OpLabel::name), |row| row.op().name()),
            ("statistic", Some(stat.name()), |row| row.stat().name()),
        ];
        let name = metric.name;
        if rows().next().is_none() {
            return format!("the results have no estimate of `{name}`");
        }
        let missing = criteria.into_iter().find_map(|(name, value, cell)| {
            let value = value?;
            rows()
                .all(|row| cell(row) != value)
                .then(|| format!(" for the {name} `{value}`"))
        });
        let missing = missing.unwrap_or_else(|| " that matches the whole query".to_owned());
        format!("the results have no estimate of `{name}`{missing}")
    }

    /// Names the methods that select one of the estimates.
    fn several_matches_message(&self, matches: &[&Row]) -> String {
        let varying: [(&str, Cell); 4] = [
            ("in_case", |row| &row.case),
            ("in_namespace", |row| row.scope().namespace_or_star()),
            ("at", |row| row.scope().location_or_star()),
            ("op", |row| row.op().name()),
        ];
        let varying = varying
            .into_iter()
            .filter(|(_, cell)| matches.iter().any(|row| cell(row) != cell(matches[0])));
        let methods: Vec<String> = varying.map(|(method, _)| format!("`{method}`")).collect();
        let name = self.rows.metric.name;
        format!(
            "{} estimates of `{name}` match; select one with {}",
            matches.len(),
            methods.join(" and ")
        )
    }
}
