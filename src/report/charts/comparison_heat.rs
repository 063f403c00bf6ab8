//! The table of a comparison of many variants: key figures shaded by rank.

use std::collections::BTreeSet;

use super::engine::{Heat, HeatCell, HeatRow, Panel};
use crate::Report;
use crate::answer::comparison::may_be_chance;
use crate::text::format::amount;
use crate::text::key_metrics::{KEY_METRICS, KeyMetric, QuantityKind, format_metric};
use edgelag_core::case::Measure;
use edgelag_experiment::{Compared, Row, Scope};

/// Case and namespace.
type Group<'r> = (&'r str, &'r str);

/// One row for each variant and namespace, one column for each key metric in which they differ.
/// Values whose difference from the first variant may be chance are in parentheses.
pub(super) fn panel(report: &Report, differences: &[&Compared]) -> Panel {
    let insignificant: BTreeSet<(Group, Measure)> = differences
        .iter()
        .filter(|row| may_be_chance(row))
        .map(|row| (group(&row.b), row.b.measure()))
        .collect();
    let groups: Vec<Group> = report
        .curves
        .iter()
        .map(|curves| (curves.case.as_str(), curves.namespace.as_str()))
        .collect();
    let columns = KEY_METRICS.iter().filter_map(|key_metric| {
        let values: Vec<Option<String>> = groups
            .iter()
            .map(|(case, namespace)| {
                report
                    .summary
                    .get(case, &Scope::of_namespace(namespace), key_metric.measure)
            })
            .map(|row| row.map(|row| text(key_metric, row.estimate.value)))
            .collect();
        let mut texts = values.iter().flatten();
        let first = texts.next()?;
        if texts.all(|text| text == first) {
            return None;
        }
        let places = report.places(key_metric.measure, |value| text(key_metric, value));
        let place = |of: Group| {
            places
                .iter()
                .find(|(row, _)| group(row) == of)
                .map(|&(_, place)| place)
        };
        let cells = values.iter().zip(&groups).map(|(value, &group)| HeatCell {
            text: match value {
                None => "–".to_owned(),
                Some(text) if insignificant.contains(&(group, key_metric.measure)) => {
                    format!("({text})")
                }
                Some(text) => text.clone(),
            },
            shade: place(group),
        });
        Some((heading(key_metric), cells.collect::<Vec<_>>()))
    });
    let (columns, cells): (Vec<String>, Vec<Vec<HeatCell>>) = columns.unzip();
    let one_namespace = groups.iter().all(|group| group.1 == groups[0].1);
    let rows = groups
        .iter()
        .enumerate()
        .map(|(at, (case, namespace))| HeatRow {
            label: if one_namespace {
                (*case).to_owned()
            } else {
                format!("{case} · {namespace}")
            },
            cells: cells.iter().map(|column| column[at].clone()).collect(),
        });
    Panel::Heat(Heat {
        scale: ["worst".to_owned(), "best".to_owned()],
        columns,
        rows: rows.collect(),
    })
}

fn group(row: &Row) -> Group<'_> {
    (&row.case, row.scope().namespace_or_star())
}

/// The unit of money is in the heading.
fn text(key_metric: &KeyMetric, value: f64) -> String {
    match key_metric.quantity {
        QuantityKind::Dollars => amount(value),
        _ => format_metric(key_metric)(value),
    }
}

fn heading(key_metric: &KeyMetric) -> String {
    match key_metric.quantity {
        QuantityKind::Dollars => format!("{}, USD", key_metric.name),
        _ => key_metric.name.to_owned(),
    }
}
