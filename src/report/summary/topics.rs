//! Ranks the table's rows by how much they matter to a reader.
//!
//! Rows that tell the same story, such as read errors and write errors on both sides of a partition,
//! form one *topic*. The headline reports the first topics, and so do tables and charts that lack the
//! room for every row.

use itertools::Itertools;

use edgelag_experiment::MetricValue;
use edgelag_model::case::{
    MetricKey, MetricName, MetricSelector, Polarity, Severity, TimeFilter, Unit,
};

use super::DecidedRun;
use super::matrix::{Axis, CellId, MetricMatrix, Section, Series};
use super::rows::{MetricRole, has_closed_loop};

/// A rate below this yields to any rate above [`NOTABLE_RATE`].
const NEGLIGIBLE_RATE: f64 = 0.001;
const NOTABLE_RATE: f64 = 0.01;

pub(super) struct Topic<'m> {
    /// Each entry's worst cell among the topic's rows, from the worst entry to the best. Never empty,
    /// and every cell has a value.
    pub(super) cells: Vec<CellId>,
    /// The series and the value of the first cell.
    pub(super) series: &'m Series<'m>,
    worst: &'m MetricValue,
    /// Whether the entries differ by more than noise. For phases, whether normal operation is better.
    pub(super) differs: bool,
    pub(super) severity: Severity,
    /// The ratio of the highest value to the lowest, or 1 if the entries don't differ.
    spread: f64,
}

/// How much a topic has to say, most first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Interest {
    Failure,
    Requested,
    Difference,
    Value,
    Negligible,
    Zero,
}

/// Ranks the topics for `entries`: the first one in `show`, then failures, the rest of `show`,
/// differences, and plain values, each by severity. Leaves out thresholds and the objective, which the
/// verdict reports.
pub(super) fn ranked<'m>(
    run: &DecidedRun,
    matrix: &'m MetricMatrix,
    entries: &[usize],
) -> Vec<Topic<'m>> {
    let rows = matrix.series.iter().enumerate();
    let rows = rows.filter(|(_, series)| is_topic(series)).collect_vec();

    let mut topics = Vec::new();
    let key = |series: &Series| (subject(series), series.role.is_requested());
    for topic in rows.iter().map(|(_, series)| key(series)).unique() {
        let members = rows.iter().filter(|(_, series)| key(series) == topic);
        let members = members.map(|&(position, _)| position).collect_vec();
        topics.extend(Topic::new(run, matrix, &members, entries));
    }

    let has_notable_rate = topics
        .iter()
        .any(|topic| topic.rate().is_some_and(|rate| rate > NOTABLE_RATE));
    let first_requested = topics.first().is_some_and(Topic::is_requested);
    let rest = &mut topics[usize::from(first_requested)..];

    // The sorts are stable, so the last one takes precedence.
    rest.sort_by(|a, b| match (a.is_requested(), b.is_requested()) {
        (false, false) => b.weight().total_cmp(&a.weight()),
        (a, b) => b.cmp(&a),
    });
    rest.sort_by_key(|topic| {
        let interest = topic.interest(has_notable_rate);
        let order = (topic.severity, topic.series.metric().name);
        (interest, (interest != Interest::Requested).then_some(order))
    });

    // A second topic of the same severity adds little. Downtime and errors are two views of one outage.
    let mut told = Vec::new();
    topics.retain(|topic| {
        let story = match topic.severity {
            Severity::Downtime if topic.is_failure() => Severity::Errors,
            severity => severity,
        };
        let is_new = topic.is_requested() || !told.contains(&story);
        told.extend((!topic.is_zero()).then_some(story));
        is_new
    });
    topics
}

fn is_topic(series: &Series) -> bool {
    match series.role {
        MetricRole::Shown => true,
        // These two only add detail to downtime and to stale reads.
        MetricRole::Default => {
            series.section != Section::Normal
                && !matches!(
                    series.metric().name,
                    MetricName::FailedRequests | MetricName::Staleness
                )
        }
        MetricRole::Objective | MetricRole::Threshold(_) | MetricRole::Derived(_) => false,
    }
}

/// Returns what the rows of one topic have in common.
pub(super) fn subject(series: &Series) -> MetricSelector {
    let mut metric = series.metric();
    if metric.counts_failures() {
        metric = MetricKey::for_all_ops(metric.name, metric.stat);
    }
    MetricSelector {
        namespace: series.selector.namespace.clone(),
        flow: series.selector.flow.clone(),
        period: series.selector.period.clone(),
        ..metric.into()
    }
}

impl<'m> Topic<'m> {
    fn new(
        run: &DecidedRun,
        matrix: &'m MetricMatrix,
        rows: &[usize],
        entries: &[usize],
    ) -> Option<Topic<'m>> {
        let worst_first = |a: &CellId, b: &CellId| matrix.cell(*b).cmp_badness(matrix.cell(*a));
        let cells = entries.iter().filter_map(|&entry| {
            let cells = rows.iter().map(|&series| CellId { series, entry });
            cells
                .filter(|&id| matrix.cell(id).value.is_ok())
                .min_by(worst_first)
        });
        let cells = cells.sorted_by(worst_first).collect_vec();

        let (worst_id, best_id) = (*cells.first()?, *cells.last()?);
        let (worst, best) = (matrix.cell(worst_id), matrix.cell(best_id));
        let differs = match cells.iter().find(|id| id.entry == 0) {
            // Latency can improve in an incident, but only because distant requests fail.
            Some(&normal) if matrix.axis == Axis::Phases => {
                worst.is_worse_than(matrix.cell(normal))
            }
            // Each namespace has its own traffic, so their totals say nothing about each other.
            _ if matrix.axis == Axis::Namespaces && worst.selector.metric.is_additive() => false,
            _ => cells.iter().any(|&id| {
                worst.is_worse_than(matrix.cell(id)) || matrix.cell(id).is_worse_than(best)
            }),
        };

        let (metric, worst_value) = (worst.selector.metric, worst.value.as_ref().ok()?);
        let best_value = best.value.as_ref().ok()?.value();
        let candidate = run.candidate(matrix.entries[worst_id.entry].case);
        let is_critical = match metric.severity() {
            Severity::NoRecovery => worst_value.range().0.is_infinite(),
            Severity::Collapse => {
                let normal = candidate.value(worst.selector.clone().in_period(TimeFilter::Normal));
                let highest = normal.map_or(best_value, |normal| normal.value().max(best_value));
                has_closed_loop(candidate.case()) && worst_value.value() < highest / 2.0
            }
            Severity::Overload => worst_value.range().0 > 1.0,
            _ => true,
        };

        let lowest = best_value.min(worst_value.value()).max(metric.floor());
        let spread = best_value.max(worst_value.value()) / lowest;
        Some(Topic {
            series: &matrix.series[worst_id.series],
            worst: worst_value,
            cells,
            differs,
            severity: if is_critical {
                metric.severity()
            } else {
                Severity::Minor
            },
            spread: if differs { spread } else { 1.0 },
        })
    }

    pub(super) fn is_requested(&self) -> bool {
        self.series.role.is_requested()
    }

    pub(super) fn is_failure(&self) -> bool {
        self.severity <= Severity::LostUpdates && !self.is_zero()
    }

    /// Returns true if the topic is worth a line even next to a verdict.
    pub(super) fn stands_out(&self) -> bool {
        self.is_failure() || self.is_requested() || self.differs
    }

    fn is_zero(&self) -> bool {
        self.worst.value() == 0.0 && self.series.metric().polarity() != Polarity::Higher
    }

    /// Returns the worst value, if it is a fraction of the requests.
    fn rate(&self) -> Option<f64> {
        let metric = self.series.metric();
        let is_rate = metric.unit() == Unit::Fraction && metric.severity() >= Severity::Errors;
        is_rate.then(|| self.worst.value())
    }

    /// Breaks ties between topics for the same metric, such as in two namespaces.
    fn weight(&self) -> f64 {
        match self.series.metric() {
            metric if metric.counts_failures() || metric == MetricKey::STALE_RATE => {
                self.worst.value()
            }
            _ => self.spread,
        }
    }

    fn interest(&self, has_notable_rate: bool) -> Interest {
        let is_negligible = has_notable_rate
            && self.series.metric().polarity() == Polarity::Lower
            && self.rate().is_some_and(|rate| rate < NEGLIGIBLE_RATE);

        if self.is_failure() && self.rate().is_none_or(|rate| rate > NOTABLE_RATE) {
            Interest::Failure
        } else if self.is_requested() {
            Interest::Requested
        } else if self.is_zero() {
            Interest::Zero
        } else if is_negligible {
            Interest::Negligible
        } else if self.differs {
            Interest::Difference
        } else {
            Interest::Value
        }
    }
}
