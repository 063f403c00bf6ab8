//! Dot plots of the key figures: by location for a single case, and by case for several.

use indexmap::IndexMap;
use itertools::Itertools;

use super::colours::Colours;
use super::engine::{Dot, DotGroup, Figure, Order, Panel, Scale, Unit};
use super::names::namespaces;
use super::{axis, dot, dots, figure};
use crate::contents::Report;
use edgelag_core::case::{Measure, MetricName};
use edgelag_core::model::workload::OpKind;
use edgelag_experiment::Row;

const NOTE: &str = "Line: 95 % interval over trials";

/// A panel with a dot for each row of one measure.
struct DotPlot {
    measure: Measure,
    title: &'static str,
    scale: Scale,
    unit: Unit,
    worst_first: Order,
}

const STALE: DotPlot = DotPlot {
    measure: Measure::STALE_READS,
    title: "Stale reads",
    scale: Scale::Linear,
    unit: Unit::Share,
    worst_first: Order::HighestFirst,
};
const READ_P99: DotPlot = DotPlot {
    measure: Measure::READ_P99,
    title: "Read latency, p99",
    scale: Scale::Log,
    unit: Unit::Seconds,
    worst_first: Order::HighestFirst,
};
const WRITE_P99: DotPlot = DotPlot {
    measure: Measure::WRITE_P99,
    title: "Write latency, p99",
    scale: Scale::Log,
    unit: Unit::Seconds,
    worst_first: Order::HighestFirst,
};
const FRESH_AT_COMMIT: DotPlot = DotPlot {
    measure: Measure::rate(OpKind::Read, MetricName::FreshAtCommit),
    title: "Fresh reads at the moment a write commits",
    scale: Scale::Linear,
    unit: Unit::Share,
    worst_first: Order::LowestFirst,
};
const HITS: DotPlot = DotPlot {
    measure: Measure::EDGE_HITS,
    title: "Edge cache hit ratio",
    scale: Scale::Linear,
    unit: Unit::Share,
    worst_first: Order::LowestFirst,
};

impl DotPlot {
    /// The panel, with a group for each namespace; none if `dot_of` leaves out all rows.
    fn draw(
        &self,
        report: &Report,
        order: Order,
        dot_of: impl Fn(&Row) -> Option<Dot>,
    ) -> Vec<Panel> {
        let mut by_namespace: IndexMap<&str, Vec<Dot>> = namespaces(report)
            .into_iter()
            .map(|namespace| (namespace, Vec::new()))
            .collect();
        for row in report.summary.of_measure(self.measure) {
            if let Some(namespace) = row.namespace()
                && let Some(group) = by_namespace.get_mut(namespace)
            {
                group.extend(dot_of(row));
            }
        }

        let groups = by_namespace.into_iter().map(|(namespace, rows)| DotGroup {
            name: namespace.to_owned(),
            rows,
        });
        dots(
            axis(self.title, self.scale, self.unit),
            order,
            groups.collect(),
        )
    }
}

/// `None` unless there is one case with several locations.
pub(super) fn locations(report: &Report, colours: &Colours) -> Option<Figure> {
    let has_one_location = report.summary.rows().filter_map(Row::location).all_equal();
    if has_several_cases(report) || has_one_location {
        return None;
    }

    let dot_of = |row: &Row| Some(dot(colours, row.location()?, row));
    let mut panels = Vec::new();
    for plot in [STALE, READ_P99, HITS] {
        panels.extend(plot.draw(report, plot.worst_first, dot_of));
    }
    figure(report, "Staleness and latency by location", NOTE, panels)
}

/// `None` for a single case.
pub(super) fn cases(report: &Report, colours: &Colours) -> Option<Figure> {
    if !has_several_cases(report) {
        return None;
    }

    let have_same_trials = report.case_runs.iter().map(|run| run.trials).all_equal();
    let dot_of = |row: &Row| {
        // Otherwise values without intervals would differ by the luck of the further trials.
        let is_comparable = have_same_trials || row.estimate.interval.is_some();
        if !row.is_overall() || !is_comparable {
            return None;
        }
        Some(dot(colours, &row.case, row))
    };

    let mut panels = Vec::new();
    for plot in [STALE, FRESH_AT_COMMIT, READ_P99, WRITE_P99, HITS] {
        panels.extend(plot.draw(report, Order::AsGiven, dot_of));
    }

    let title = match report.comparison {
        Some(_) => "Key figures by variant, over the whole run",
        None => "Key figures by case, over the whole run",
    };
    figure(report, title, NOTE, panels)
}

fn has_several_cases(report: &Report) -> bool {
    !report.curves.iter().map(|curves| &curves.case).all_equal()
}
