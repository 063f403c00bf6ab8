//! Systems or variants by two metrics at once.

use itertools::Itertools;

use edgelag_experiment::{Status, has_gap};
use edgelag_model::case::{MetricKey, MetricSelector};

use super::comparison::telling_metrics;
use super::source::Source;
use crate::charts::trade_off::{Dimension, NamedDot, TradeOff};
use crate::charts::values::Quantity;
use crate::charts::{Chart, Plot};
use crate::summary::Mark;
use crate::summary::sheet::Role;

pub(super) const NAME: &str = "trade-off";

/// Two cases are easier to compare in the table.
const MIN_CASES: usize = 3;

/// The median comes before p99, which is the latency of a miss and would make every cache look
/// slow.
const USUAL_METRICS: [MetricKey; 5] = [
    MetricKey::STALE_RATE,
    MetricKey::READ_P50,
    MetricKey::READ_P99,
    MetricKey::WRITE_P99,
    MetricKey::MONTHLY_COST,
];

/// `None` for settings and placements, and unless two metrics differ.
pub(super) fn chart(source: &Source) -> Option<Chart> {
    if source.run.scenario.variants.is_empty() {
        return None;
    }
    let (x, y) = metrics(source)?;

    let allowed = source
        .rows
        .iter()
        .filter(|&&case| !source.is_forbidden(case));
    let dots = allowed.filter_map(|&case| dot(source, case, [&x, &y]));
    let dots = dots.sorted_by_key(|it| !it.is_chosen).collect_vec();
    if dots.len() < MIN_CASES {
        return None;
    }

    let has_rings = dots.iter().any(NamedDot::is_lower_bound);
    let hint = has_rings.then_some("A ring is a lower bound.");
    let label = |selection| source.run.label(selection, None);
    let plot = TradeOff {
        x: dimension(source, &x),
        y: dimension(source, &y),
        cases: dots,
    };
    plot.separates_cases().then(|| Chart {
        name: NAME.to_owned(),
        title: format!("Trade-off: {} and {}", label(&x), label(&y)),
        subtitle: source.subtitle(hint.as_slice(), plot.cases.len()),
        plot: Plot::TradeOff(plot),
    })
}

/// The first two that differ, among those that the scenario asks about and then the usual ones.
fn metrics(source: &Source) -> Option<(MetricSelector, MetricSelector)> {
    let differs = |selection: &MetricSelector| {
        let numbers = source.values(selection).map(|it| it.value()).collect_vec();
        let (lowest, highest) = numbers
            .iter()
            .copied()
            .minmax()
            .into_option()
            .unwrap_or_default();
        numbers.len() >= MIN_CASES && has_gap(selection.metric, lowest, highest)
    };

    let telling = telling_metrics(source, &source.rows).into_iter();
    let asked = telling.filter(|it| !matches!(it.role, Role::Default | Role::Harm));
    let all = asked
        .map(|it| it.selection.clone())
        .chain(USUAL_METRICS.map(MetricSelector::new));

    all.filter(differs)
        .unique_by(|it| it.metric.label_without_stat())
        .next_tuple()
}

fn dimension(source: &Source, selection: &MetricSelector) -> Dimension {
    Dimension {
        name: source.axis_title(selection),
        quantity: Quantity::new(selection.metric.unit()),
        limit: source.limit(selection),
    }
}

fn dot(source: &Source, case: usize, [x, y]: [&MetricSelector; 2]) -> Option<NamedDot> {
    let mut name = source.run.names.name(case);
    let status = source.run.candidate(case).assessment.status();
    if status != Status::Pass {
        name += &format!(" ({})", Mark::from(status).meaning());
    }

    Some(NamedDot {
        name,
        x: source.value(x.metric, &source.get(case, x)?),
        y: source.value(y.metric, &source.get(case, y)?),
        is_chosen: source.is_chosen(case),
    })
}
