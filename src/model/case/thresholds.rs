//! Thresholds and objectives: the limits that the results must meet, and what is optimized.

use super::{MetricKey, Phase, Stage};

/// A metric and the part of a case that it covers.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct MetricSelector {
    /// What is measured.
    pub metric: MetricKey,
    /// The name of a namespace. Without one, the worst namespace counts; costs and traffic are
    /// added.
    pub namespace: Option<String>,
    /// For a flow metric, the name of a client with steps. Without one, the worst flow counts.
    pub flow: Option<String>,
    /// Where it is measured.
    pub locations: LocationFilter,
    /// When it is measured.
    pub period: TimeFilter,
}

/// The locations that a metric covers. For the load of servers, they are sites.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum LocationFilter {
    /// The operations of all locations form one sample.
    Together,
    /// Each location has a value of its own, and the worst one counts.
    Each,
    /// The location with this code, such as `FRA`.
    One(String),
    /// The locations on one side of a partition form one sample. Only for rates and means.
    Side(Vec<String>),
}

/// The time that a selector covers.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum TimeFilter {
    /// Every phase, with the worst one counting. A case without phases has only the whole run.
    Worst,
    /// Normal operation: the first steady phase, or the whole run if the case has no incidents.
    Normal,
    /// One phase.
    Phase(Phase),
}

impl TimeFilter {
    /// Selects a stage of all incidents combined.
    pub const fn stage(stage: Stage) -> TimeFilter {
        TimeFilter::Phase(Phase::for_all(stage))
    }

    /// Selects the time during the incident with this name.
    pub fn during(incident: &str) -> TimeFilter {
        TimeFilter::Phase(Phase {
            incident: Some(incident.to_owned()),
            stage: Stage::During,
        })
    }
}

impl MetricSelector {
    /// The metric of a whole case, in its worst phase.
    pub fn new(metric: MetricKey) -> MetricSelector {
        MetricSelector {
            metric,
            namespace: None,
            flow: None,
            locations: LocationFilter::Together,
            period: TimeFilter::Worst,
        }
    }

    /// Restricts the selection to the namespace with this name.
    #[must_use]
    pub fn in_namespace(self, name: &str) -> MetricSelector {
        MetricSelector {
            namespace: Some(name.to_owned()),
            ..self
        }
    }

    /// Restricts the selection to the flows of the client with this name.
    #[must_use]
    pub fn in_flow(self, client: &str) -> MetricSelector {
        MetricSelector {
            flow: Some(client.to_owned()),
            ..self
        }
    }

    /// Replaces the locations.
    #[must_use]
    pub fn at_locations(self, locations: LocationFilter) -> MetricSelector {
        MetricSelector { locations, ..self }
    }

    /// Replaces the period.
    #[must_use]
    pub fn in_period(self, period: TimeFilter) -> MetricSelector {
        MetricSelector { period, ..self }
    }

    /// The code of the location, if a single one is selected.
    pub fn single_location(&self) -> Option<&str> {
        match &self.locations {
            LocationFilter::One(code) => Some(code),
            LocationFilter::Together | LocationFilter::Each | LocationFilter::Side(_) => None,
        }
    }
}

impl From<MetricKey> for MetricSelector {
    fn from(metric: MetricKey) -> MetricSelector {
        MetricSelector::new(metric)
    }
}

impl From<&MetricSelector> for MetricSelector {
    fn from(selector: &MetricSelector) -> MetricSelector {
        selector.clone()
    }
}

/// A limit on one metric.
#[derive(Clone, PartialEq, Debug)]
pub struct Threshold {
    /// The threshold as the user wrote it, with single spaces. Several thresholds can share a text:
    /// `error_rate < 1%` limits both failed reads and failed writes.
    pub text: String,
    /// The left side of the comparison.
    pub selector: MetricSelector,
    /// How the value must compare with the limit.
    pub operator: Operator,
    /// The right side of the comparison, in the unit of the metric.
    pub limit: f64,
}

impl Threshold {
    /// Whether this value is within the limit.
    pub fn allows(&self, value: f64) -> bool {
        self.operator.holds(value, self.limit)
    }
}

/// How a threshold compares a value with its limit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Operator {
    /// `<`
    Less,
    /// `<=`
    LessOrEqual,
    /// `>`
    Greater,
    /// `>=`
    GreaterOrEqual,
    /// `==`: demands that an event never occurred, or that it always occurred.
    Equal,
}

impl Operator {
    /// As thresholds write it, such as `<=`.
    pub fn symbol(self) -> &'static str {
        match self {
            Operator::Less => "<",
            Operator::LessOrEqual => "<=",
            Operator::Greater => ">",
            Operator::GreaterOrEqual => ">=",
            Operator::Equal => "==",
        }
    }

    /// Whether `value OPERATOR limit` is true.
    pub(crate) fn holds(self, value: f64, limit: f64) -> bool {
        match self {
            Operator::Less => value < limit,
            Operator::LessOrEqual => value <= limit,
            Operator::Greater => value > limit,
            Operator::GreaterOrEqual => value >= limit,
            Operator::Equal => value == limit,
        }
    }

    /// Whether the limit is a minimum: `>` or `>=`.
    pub fn is_lower_bound(self) -> bool {
        matches!(self, Operator::Greater | Operator::GreaterOrEqual)
    }
}

/// The metric that ranks the cases that pass their thresholds.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Objective {
    /// The metric as the user wrote it.
    pub text: String,
    /// What is optimized.
    pub selector: MetricSelector,
    /// Whether the lowest value is the best; otherwise the highest is.
    pub minimize: bool,
}

impl Objective {
    /// `minimize` or `maximize`.
    pub fn sense(&self) -> &'static str {
        if self.minimize {
            "minimize"
        } else {
            "maximize"
        }
    }

    /// The value, negated if it is maximized, so that lower is always better.
    pub fn cost(&self, value: f64) -> f64 {
        if self.minimize { value } else { -value }
    }
}
