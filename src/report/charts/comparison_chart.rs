//! The chart of a comparison: the difference of each variant from the first one.

use itertools::Itertools;

use super::colours::Colours;
use super::engine::{Axis, Dot, DotGroup, Dots, Figure, Order, Panel, Scale, Unit};
use super::figure;
use crate::contents::Report;
use crate::text::format::capitalised;
use crate::text::names::namespace_label;
use edgelag_core::case::{self, Better};
use edgelag_experiment::{Compared, DifferenceVerdict};

/// With more variants besides the first one, the panels would not fit a page.
const MAX_VARIANTS: usize = 4;

/// One panel for each figure in which variants differ, with a row for each variant and a colour for
/// each namespace.
pub(super) fn comparison(report: &Report, colours: &Colours) -> Option<Figure> {
    let all_rows = report.comparison?.rows.iter();
    let rows: Vec<&Compared> = all_rows.filter(|row| row.a.is_overall()).collect();
    if rows.iter().map(|row| &row.b.case).unique().count() > MAX_VARIANTS {
        return None;
    }
    let namespaces: Vec<_> = rows.iter().map(|row| row.a.namespace()).unique().collect();

    let mut panels = Vec::new();
    for subject in case::Figure::USUAL {
        let measure = subject.main_measure();
        let mut of_figure = rows.clone();
        of_figure.retain(|row| row.a.measure() == measure);
        if of_figure
            .iter()
            .any(|row| row.verdict != DifferenceVerdict::Identical)
        {
            panels.push(Panel::Dots(dots(subject, &of_figure, &namespaces, colours)));
        }
    }

    let note = "Dot: difference from the first variant, over the whole run · line: 95 % interval of \
                each difference, over paired trials";
    figure(report, "Differences between variants", note, panels)
}

/// Every panel has a group for each namespace, so colours are the same in all panels.
fn dots(
    subject: case::Figure,
    rows: &[&Compared],
    namespaces: &[Option<&str>],
    colours: &Colours,
) -> Dots {
    let (unit, unit_size, relation) = match subject.unit() {
        case::Unit::Share => (Unit::Number, 0.01, "percentage points above"),
        case::Unit::Seconds => (Unit::Seconds, 1.0, "difference from"),
        case::Unit::Dollars => (Unit::Number, 1.0, "US dollars above"),
        _ => (Unit::Number, 1.0, "difference from"),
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
    let name = capitalised(&subject.label());
    let first_variant = rows.first().map_or("", |row| row.a.case.as_str());
    let better_direction = match subject.better() {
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
