//! Charts the staleness and latency distributions, and breaks down stale reads by cause.

use std::cmp::Reverse;

use itertools::Itertools;

use edgelag_experiment::{CurvePoint, Curves};
use edgelag_model::case::{MetricKey, MetricSelector, Phase, Stage, Stat, TimeFilter};
use edgelag_model::workload::OpKind;
use edgelag_scenario::text::escape;
use edgelag_stats::IntervalEstimate;

use super::chart_data::{ChartData, spaced_indices};
use crate::charts::bars::{Bar, Bars};
use crate::charts::lines::{Domain, Facet, LAST_QUANTILE, LegendEntry, Line, Lines, MAX_SERIES};
use crate::charts::values::{AxisQuantity, LabeledValue, SeriesPoint, bounds, round_for_chart};
use crate::charts::{Chart, Plot, Tone};
use crate::summary::labels::cause_label;
use crate::text::format::capitalized;
use crate::text::numbers::{percent, range};

pub(super) const STALENESS: &str = "staleness";
pub(super) const LATENCY: &str = "latency";
pub(super) const CAUSES: &str = "causes";

/// The cause chart is omitted if one cause accounts for at least this fraction of stale reads. The
/// summary already names that cause.
const DOMINANT_CAUSE_FRACTION: f64 = 0.9;

/// The curves to plot for one namespace in one case.
struct Overlay<'a> {
    case: usize,
    curves: &'a Curves,
    /// The legend label. Empty if the run has only one case and namespace.
    name: String,
}

/// Plots the fraction of locations that may still be stale, as a function of time since the write.
/// Returns `None` if no location is ever stale.
pub(super) fn staleness(data: &ChartData) -> Option<Chart> {
    let overlays = select_overlays(data, MetricKey::MAX_STALENESS);

    let mut lines = Vec::new();
    for overlay in &overlays {
        let max_staleness = overlay
            .format_metric(data, MetricKey::MAX_STALENESS)
            .unwrap_or_default();
        let samples = survival_curve(&overlay.curves.propagation);
        let entry = LegendEntry {
            text: match overlay.name.as_str() {
                "" => format!("max staleness {max_staleness}"),
                name => name.to_owned(),
            },
            tone: (overlays.len() == 1).then_some(Tone::Old),
        };
        lines.push((entry, samples));
    }

    let mut subtitle = subtitle(
        data,
        "Share of locations that can still return the old value",
        &overlays,
    );
    let always_fresh = lines
        .iter()
        .filter(|(_, samples)| samples.is_empty())
        .map(|(entry, _)| &entry.text)
        .join(", ");
    if !always_fresh.is_empty() {
        subtitle += &format!(" None seen: {always_fresh}.");
    }

    Some(Chart {
        name: STALENESS.to_owned(),
        title: "Staleness after a write".to_owned(),
        subtitle,
        plot: plot(Domain::SecondsSinceWrite, AxisQuantity::Share, lines)?,
    })
}

/// Converts a propagation CDF to its survival function: the fraction of locations still stale,
/// starting at time zero. Returns no points if that fraction is always 0.
fn survival_curve(propagation: &[CurvePoint]) -> Vec<SeriesPoint> {
    let mut samples = Vec::new();
    if let Some(first) = propagation.first().filter(|point| point.at > 0.0) {
        samples.extend([0.0, round_for_chart(first.at)].map(|x| SeriesPoint {
            x,
            y: 1.0,
            interval: None,
        }));
    }

    for &CurvePoint {
        at,
        estimate: fresh,
    } in propagation
    {
        let stale = IntervalEstimate {
            value: 1.0 - fresh.value,
            interval: fresh.interval.map(|(low, high)| (1.0 - high, 1.0 - low)),
            ..fresh
        };
        samples.push(SeriesPoint::new(round_for_chart(at), &stale));
    }

    if samples.iter().all(|sample| sample.y == 0.0) {
        samples.clear();
    }
    samples
}

/// Plots latency by quantile. Returns `None` if no request succeeded.
///
/// A run with one case and one namespace gets one line per operation kind. Otherwise, each plotted
/// case or namespace gets one line for its reads, or for its writes if nothing is read.
pub(super) fn latency(data: &ChartData) -> Option<Chart> {
    let mut overlays = select_overlays(data, MetricKey::READ_P50);
    let mut title = "Read latency distribution";
    if overlays.is_empty() {
        overlays = select_overlays(data, MetricKey::WRITE_P50);
        title = "Write latency distribution";
    }

    let mut lines = Vec::new();
    for overlay in &overlays {
        // The read latency curve comes first, if there is one.
        let kinds = &overlay.curves.latency;
        if !overlay.name.is_empty() {
            lines.extend(
                kinds
                    .first()
                    .map(|curve| overlay.latency_line(data, &overlay.name, curve)),
            );
            continue;
        }

        title = "Latency distribution";
        for curve @ (kind, _) in kinds {
            lines.push(overlay.latency_line(data, &format!("{}s", kind.name()), curve));
        }
    }

    Some(Chart {
        name: LATENCY.to_owned(),
        title: title.to_owned(),
        subtitle: subtitle(data, "Successful requests, on a log scale", &overlays),
        plot: plot(Domain::Quantile, AxisQuantity::Seconds, lines)?,
    })
}

/// Selects up to `MAX_SERIES` curves to plot: one per namespace in a single-case run, or else each
/// case's worst namespace. Skips namespaces with no value for `metric`.
fn select_overlays<'a>(data: &ChartData<'a>, metric: MetricKey) -> Vec<Overlay<'a>> {
    let mut overlays = Vec::new();
    for case in data.representative_cases(MAX_SERIES) {
        let worst = data.worst_curves(case, plotted_selector(data, case, metric));
        let mut namespaces = Vec::from_iter(worst);
        if data.run.is_single_case() {
            let all_curves = data.results(case).curves;
            let worst = all_curves
                .iter()
                .position(|curves| worst.is_some_and(|worst| worst.namespace == curves.namespace));
            let indices = spaced_indices(all_curves.len(), MAX_SERIES, worst).into_iter();
            let selections = indices.map(|index| {
                plotted_selector(data, case, metric).in_namespace(&all_curves[index].namespace)
            });
            namespaces = selections
                .filter_map(|selector| data.worst_curves(case, selector))
                .collect();
        }

        for curves in namespaces {
            let name = data.name(case, &curves.namespace);
            overlays.push(Overlay { case, curves, name });
        }
    }

    overlays.retain(|overlay| overlay.format_metric(data, metric).is_some());
    overlays
}

impl Overlay<'_> {
    fn format_metric(&self, data: &ChartData, metric: MetricKey) -> Option<String> {
        let selection =
            plotted_selector(data, self.case, metric).in_namespace(&self.curves.namespace);
        let value = data.get(self.case, selection)?;
        Some(data.run.text_without_interval(metric, &value))
    }

    fn latency_line(
        &self,
        data: &ChartData,
        name: &str,
        (kind, points): &(OpKind, Vec<CurvePoint>),
    ) -> (LegendEntry, Vec<SeriesPoint>) {
        // The write latency metric pools writes, updates, and deletes. It matches this curve only
        // if the workload has just one of those operation kinds.
        let write_kind_count = self
            .curves
            .latency
            .iter()
            .filter(|(op_kind, _)| *op_kind != OpKind::Read)
            .count();
        let percentile = |stat: Stat| match kind {
            OpKind::Read => self.format_metric(data, MetricKey::read_latency(stat)),
            _ if write_kind_count == 1 => self.format_metric(data, MetricKey::write_latency(stat)),
            _ => None,
        };
        let text = match [Stat::P50, Stat::P99].map(percentile) {
            [Some(p50), Some(p99)] if self.name.is_empty() => {
                format!("{name}: p50 {p50}, p99 {p99}")
            }
            _ => name.to_owned(),
        };

        // Drop the minimum, which is uninformative and would stretch the axis.
        let visible_points = points
            .iter()
            .filter(|point| 0.0 < point.at && point.at <= LAST_QUANTILE);
        let samples = visible_points.map(|point| SeriesPoint::new(point.at, &point.estimate));
        (LegendEntry { text, tone: None }, samples.collect())
    }
}

/// Returns a selector for `metric` over the period that the case's curves cover.
fn plotted_selector(data: &ChartData, case: usize, metric: MetricKey) -> MetricSelector {
    let phase = data
        .results(case)
        .curves
        .first()
        .and_then(|curves| curves.phase.clone());
    MetricSelector::new(metric).in_period(phase.map_or(TimeFilter::Normal, TimeFilter::Phase))
}

/// Formats the plotted period as a subtitle suffix, such as `, during the fault`. Returns an empty
/// string if the run has no timed incidents.
fn period_suffix(data: &ChartData) -> String {
    let incidents = &data.run.incidents;
    if incidents.has_timed() {
        format!(
            ", {}",
            incidents.describe_phase(&Phase::for_all(Stage::During))
        )
    } else {
        String::new()
    }
}

fn subtitle(data: &ChartData, description: &str, overlays: &[Overlay]) -> String {
    let when = period_suffix(data);
    data.subtitle(&[&format!("{description}{when}.")], overlays.len())
}

/// Builds a single-facet line plot. Returns `None` if every curve is empty.
fn plot(
    x: Domain,
    y: AxisQuantity,
    labeled_curves: Vec<(LegendEntry, Vec<SeriesPoint>)>,
) -> Option<Plot> {
    let (series, curves): (Vec<_>, Vec<_>) = labeled_curves.into_iter().unzip();
    let lines = curves
        .into_iter()
        .enumerate()
        .map(|(series, samples)| Line { series, samples });
    let lines = lines.filter(|line| !line.samples.is_empty()).collect_vec();
    if lines.is_empty() {
        return None;
    }

    let facets = vec![Facet {
        lines,
        ..Facet::default()
    }];
    Some(Plot::Lines(Lines {
        x,
        y,
        series,
        facets,
        limit: None,
    }))
}

/// Charts a single case's stale reads by cause. Returns `None` if there are none, or if one cause
/// dominates.
pub(super) fn causes(data: &ChartData) -> Option<Chart> {
    let curves = data.worst_curves(0, MetricKey::STALE_RATE)?;
    let causes = curves.causes.iter().filter(|point| point.count > 0);
    let causes = causes
        .sorted_by_key(|point| Reverse(point.count))
        .collect_vec();
    if causes.first()?.stale_read_fraction?.value >= DOMINANT_CAUSE_FRACTION {
        return None;
    }

    let bars = causes.into_iter().map(|point| Bar {
        name: capitalized(cause_label(point.cause)),
        value: point
            .stale_read_fraction
            .as_ref()
            .map_or_default(labeled_percent),
    });

    let mut title = "Causes of stale reads".to_owned();
    if data.case(0).namespaces.len() > 1 {
        title += &format!(" in {}", escape(&curves.namespace));
    }
    Some(Chart {
        name: CAUSES.to_owned(),
        title,
        subtitle: format!("Share of all stale reads{}.", period_suffix(data)),
        plot: Plot::Bars(Bars {
            tone: Tone::Old,
            bars: bars.collect(),
        }),
    })
}

fn labeled_percent(estimate: &IntervalEstimate) -> LabeledValue {
    let interval = estimate
        .interval
        .map(|(low, high)| range(&percent(low), &percent(high)));
    LabeledValue {
        number: Some(round_for_chart(estimate.value)),
        is_at_least: false,
        text: percent(estimate.value),
        interval: interval.unwrap_or_default(),
        bounds: bounds(estimate),
    }
}
