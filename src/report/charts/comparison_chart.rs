//! The chart of a comparison: the difference of each variant from the first one, or a table of many
//! variants.

use itertools::Itertools;

use super::colours::Colours;
use super::comparison_heat;
use super::engine::{Axis, Dot, DotGroup, Dots, Order, Panel, Scale, Unit};
use crate::Report;
use crate::text::key_metrics::{KEY_METRICS, KeyMetric, QuantityKind, capitalised};
use crate::text::names::namespace_label;
use edgelag_core::case::Better;
use edgelag_experiment::{Compared, DifferenceVerdict};

/// The most variants with a panel of differences for each key metric. More of them share a table.
const MAX_DOTS: usize = 4;

/// Title, note and panels; without panels if there is no comparison.
pub(super) fn content(report: &Report, colours: &Colours) -> (&'static str, String, Vec<Panel>) {
    let rows = report
        .comparison
        .map_or(&[][..], |comparison| &comparison.rows);
    let overall_rows: Vec<&Compared> = rows.iter().filter(|row| row.a.is_overall()).collect();
    let variants: Vec<_> = overall_rows
        .iter()
        .map(|row| &row.b.case)
        .unique()
        .collect();
    match overall_rows.first() {
        Some(first) if variants.len() > MAX_DOTS => (
            "Key figures of all variants",
            format!(
                "Shade: rank in the column · white: not ranked, because of failures, overload or a \
                 goal · in parentheses: the 95 % interval of the difference from {}, over paired \
                 trials, contains 0",
                first.a.case
            ),
            vec![comparison_heat::panel(report, &overall_rows)],
        ),
        _ => (
            "Differences between variants",
            "Dot: difference from the first variant · line: 95 % interval of each difference, over \
             paired trials"
                .to_owned(),
            panels(&overall_rows, colours),
        ),
    }
}

/// One panel for each key metric in which variants differ, with a row for each variant and a colour
/// for each namespace.
fn panels(overall_rows: &[&Compared], colours: &Colours) -> Vec<Panel> {
    let namespaces: Vec<_> = overall_rows
        .iter()
        .map(|row| row.a.namespace())
        .unique()
        .collect();
    let panel = |key_metric: &KeyMetric| {
        let metric_rows = overall_rows
            .iter()
            .filter(|row| row.a.measure() == key_metric.measure);
        let metric_rows: Vec<&Compared> = metric_rows.copied().collect();
        let differs = metric_rows
            .iter()
            .any(|row| row.verdict != DifferenceVerdict::Identical);
        differs.then(|| Panel::Dots(dots(key_metric, &metric_rows, &namespaces, colours)))
    };
    KEY_METRICS.iter().filter_map(panel).collect()
}

/// Every panel has a group for each namespace, so colours are the same in all panels.
fn dots(
    key_metric: &KeyMetric,
    rows: &[&Compared],
    namespaces: &[Option<&str>],
    colours: &Colours,
) -> Dots {
    let (unit, unit_size, relation) = match key_metric.quantity {
        QuantityKind::Share => (Unit::Number, 0.01, "percentage points above"),
        QuantityKind::Seconds => (Unit::Seconds, 1.0, "difference from"),
        QuantityKind::Count => (Unit::Number, 1.0, "difference from"),
        QuantityKind::Dollars => (Unit::Number, 1.0, "US dollars above"),
    };
    let dot = |row: &&Compared| Dot {
        label: row.b.case.clone(),
        value: row.difference.value / unit_size,
        interval: row
            .difference
            .interval
            .map(|(lo, hi)| (lo / unit_size, hi / unit_size)),
        tint: colours.of_row(&row.b),
    };
    let group = |namespace: Option<&str>| DotGroup {
        name: namespace_label(namespace).to_owned(),
        rows: rows
            .iter()
            .filter(|row| row.a.namespace() == namespace)
            .map(dot)
            .collect(),
    };
    let name = capitalised(key_metric.name);
    let first_variant = rows.first().map_or("", |row| row.a.case.as_str());
    let better_direction = match key_metric.measure.definition().better {
        Better::Lower => " (lower is better)",
        Better::Higher => " (higher is better)",
        Better::Neither => "",
    };
    let label = format!("{name}: {relation} {first_variant}{better_direction}");
    let value = Axis {
        label,
        scale: Scale::Linear,
        unit,
        range: None,
    };
    let groups = namespaces.iter().copied().map(group).collect();
    Dots {
        value,
        order: Order::AsGiven,
        with_zero: true,
        groups,
    }
}
