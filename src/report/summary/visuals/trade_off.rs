//! Builds a scatter plot that compares systems or variants on two metrics.

use itertools::Itertools;

use edgelag_experiment::{Status, has_gap};
use edgelag_model::case::{MetricKey, MetricSelector};

use super::chart_data::ChartData;
use super::comparison::deciding_metrics;
use crate::charts::trade_off::{Dimension, NamedDot, TradeOff};
use crate::charts::values::AxisQuantity;
use crate::charts::{Chart, Plot};
use crate::summary::VerdictMark;

pub(super) const NAME: &str = "trade-off";

/// With only two cases, the summary table is easier to read than a plot.
const MIN_CASES: usize = 3;

/// Fallback axis metrics, in order of preference. Read p50 precedes p99 because p99 usually
/// reflects cache misses, which makes every cache look slow.
const FALLBACK_METRICS: [MetricKey; 5] = [
    MetricKey::STALE_RATE,
    MetricKey::READ_P50,
    MetricKey::READ_P99,
    MetricKey::WRITE_P99,
    MetricKey::MONTHLY_COST,
];

/// Builds the trade-off chart. Returns `None` if the scenario has no variants, as in a setting or
/// placement sweep, or if its cases don't spread out on two metrics.
pub(super) fn chart(data: &ChartData) -> Option<Chart> {
    if data.run.scenario.variants.is_empty() {
        return None;
    }
    let (x, y) = axis_metrics(data)?;

    let allowed = data.rows.iter().filter(|&&case| !data.is_forbidden(case));
    let dots = allowed.filter_map(|&case| dot(data, case, [&x, &y]));
    let dots = dots.sorted_by_key(|dot| !dot.is_chosen).collect_vec();
    if dots.len() < MIN_CASES {
        return None;
    }

    let has_rings = dots.iter().any(NamedDot::is_lower_bound);
    let hint = has_rings.then_some("A ring is a lower bound.");
    let label = |selector| data.run.label(selector, None);
    let plot = TradeOff {
        x: dimension(data, &x),
        y: dimension(data, &y),
        cases: dots,
    };
    plot.separates_cases().then(|| Chart {
        name: NAME.to_owned(),
        title: format!("Trade-off: {} and {}", label(&x), label(&y)),
        subtitle: data.subtitle(hint.as_slice(), plot.cases.len()),
        plot: Plot::TradeOff(plot),
    })
}

/// Picks the first two metrics that vary across cases, preferring the scenario's own metrics over
/// `FALLBACK_METRICS`.
fn axis_metrics(data: &ChartData) -> Option<(MetricSelector, MetricSelector)> {
    let varies = |selector: &MetricSelector| {
        let values = data
            .values(selector)
            .map(|value| value.value())
            .collect_vec();
        let (lowest, highest) = values
            .iter()
            .copied()
            .minmax()
            .into_option()
            .unwrap_or_default();
        values.len() >= MIN_CASES && has_gap(selector.metric, lowest, highest)
    };

    let ranked_series = deciding_metrics(data, &data.rows).into_iter();
    let requested_series = ranked_series.filter(|series| series.role.is_requested());
    let candidates = requested_series
        .map(|series| series.selector.clone())
        .chain(FALLBACK_METRICS.map(MetricSelector::new));

    candidates
        .filter(varies)
        .unique_by(|selector| selector.metric.label_without_stat())
        .next_tuple()
}

fn dimension(data: &ChartData, selector: &MetricSelector) -> Dimension {
    Dimension {
        name: data.axis_title(selector),
        quantity: AxisQuantity::new(selector.metric.unit()),
        limit: data.limit(selector),
    }
}

fn dot(data: &ChartData, case: usize, [x, y]: [&MetricSelector; 2]) -> Option<NamedDot> {
    let mut name = data.run.names.name(case);
    let status = data.run.candidate(case).assessment.status();
    if status != Status::Pass {
        name += &format!(" ({})", VerdictMark::from(status).meaning());
    }

    Some(NamedDot {
        name,
        x: data.labeled_value(x.metric, &data.get(case, x)?),
        y: data.labeled_value(y.metric, &data.get(case, y)?),
        is_chosen: data.is_chosen(case),
    })
}
