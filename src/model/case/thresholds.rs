//! Defines how cases are judged: thresholds (SLOs) decide which cases pass, and an objective ranks
//! them.

use super::{MetricKey, Phase, Stage};

/// A metric plus filters on namespace, flow, location, and time.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct MetricSelector {
    /// The metric and statistic to select.
    pub metric: MetricKey,
    /// The namespace name. `None` selects the worst namespace, or the sum for cost and traffic
    /// metrics.
    pub namespace: Option<String>,
    /// For flow metrics, the name of the client that defines the flow. `None` selects the worst
    /// flow.
    pub flow: Option<String>,
    /// The locations to include.
    pub locations: LocationFilter,
    /// The phases to include.
    pub period: TimeFilter,
}

/// The locations that a selector covers. For server load metrics, these are server locations.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum LocationFilter {
    /// Pools operations from all locations into one sample.
    Together,
    /// Evaluates each location separately and takes the worst.
    Each,
    /// Selects one location by code, such as `FRA`.
    One(String),
    /// Pools the locations on one side of a network partition. Supports only rates and means.
    Side(Vec<String>),
}

/// The phases that a selector covers.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum TimeFilter {
    /// Takes the worst value across phases for a time-averaged metric. Uses the whole-run value for
    /// other metrics, or if the case has no phases.
    Worst,
    /// Selects normal operation: the first steady phase, or the whole run if the case has no
    /// incidents or the metric isn't measured per phase.
    Normal,
    /// Selects a specific phase.
    Phase(Phase),
}

impl TimeFilter {
    /// Selects `stage`, pooled across all incidents.
    pub const fn stage(stage: Stage) -> TimeFilter {
        TimeFilter::Phase(Phase::for_all(stage))
    }

    /// Selects the phase in which the named incident is active.
    pub fn during(incident: &str) -> TimeFilter {
        TimeFilter::Phase(Phase {
            incident: Some(incident.to_owned()),
            stage: Stage::During,
        })
    }
}

impl MetricSelector {
    /// Creates a case-wide selector for `metric` in its worst phase.
    pub fn new(metric: MetricKey) -> MetricSelector {
        MetricSelector {
            metric,
            namespace: None,
            flow: None,
            locations: LocationFilter::Together,
            period: TimeFilter::Worst,
        }
    }

    /// Restricts the selector to the named namespace.
    #[must_use]
    pub fn in_namespace(self, name: &str) -> MetricSelector {
        MetricSelector {
            namespace: Some(name.to_owned()),
            ..self
        }
    }

    /// Restricts the selector to the named client's flows.
    #[must_use]
    pub fn in_flow(self, client: &str) -> MetricSelector {
        MetricSelector {
            flow: Some(client.to_owned()),
            ..self
        }
    }

    /// Sets the location filter.
    #[must_use]
    pub fn at_locations(self, locations: LocationFilter) -> MetricSelector {
        MetricSelector { locations, ..self }
    }

    /// Sets the time filter.
    #[must_use]
    pub fn in_period(self, period: TimeFilter) -> MetricSelector {
        MetricSelector { period, ..self }
    }

    /// Returns the location code if the selector names a single location.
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

/// An SLO that compares one metric against a limit.
#[derive(Clone, PartialEq, Debug)]
pub struct Threshold {
    /// The source text, with whitespace normalized. It isn't unique: `error_rate < 1%` expands to
    /// one threshold for reads and one for writes.
    pub text: String,
    /// The left-hand side of the comparison.
    pub selector: MetricSelector,
    /// The comparison operator.
    pub operator: Operator,
    /// The right-hand side of the comparison, in the metric's unit.
    pub limit: f64,
}

impl Threshold {
    /// Returns true if `value` satisfies the threshold.
    pub fn allows(&self, value: f64) -> bool {
        self.operator.holds(value, self.limit)
    }
}

/// A threshold's comparison operator.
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
    /// `==`, used to assert that an event never or always occurs.
    Equal,
}

impl Operator {
    /// Returns the operator in threshold syntax, such as `<=`.
    pub fn symbol(self) -> &'static str {
        match self {
            Operator::Less => "<",
            Operator::LessOrEqual => "<=",
            Operator::Greater => ">",
            Operator::GreaterOrEqual => ">=",
            Operator::Equal => "==",
        }
    }

    /// Evaluates `value <operator> limit`.
    pub(crate) fn holds(self, value: f64, limit: f64) -> bool {
        match self {
            Operator::Less => value < limit,
            Operator::LessOrEqual => value <= limit,
            Operator::Greater => value > limit,
            Operator::GreaterOrEqual => value >= limit,
            Operator::Equal => value == limit,
        }
    }

    /// Returns true for `>` and `>=`, which make the limit a lower bound.
    pub fn is_lower_bound(self) -> bool {
        matches!(self, Operator::Greater | Operator::GreaterOrEqual)
    }
}

/// The optimization target used to rank passing cases.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Objective {
    /// The metric's source text.
    pub text: String,
    /// The metric to optimize.
    pub selector: MetricSelector,
    /// True to minimize the metric, false to maximize it.
    pub minimize: bool,
}

impl Objective {
    /// Returns the optimization direction, `minimize` or `maximize`.
    pub fn sense(&self) -> &'static str {
        if self.minimize {
            "minimize"
        } else {
            "maximize"
        }
    }

    /// Converts `value` to a lower-is-better score by negating it when maximizing.
    pub fn cost(&self, value: f64) -> f64 {
        if self.minimize { value } else { -value }
    }
}
