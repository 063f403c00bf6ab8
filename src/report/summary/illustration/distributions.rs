//! The distributions of staleness and latency, and the causes of stale reads.

use std::cmp::Reverse;

use itertools::Itertools;

use edgelag_experiment::{CurvePoint, Curves};
use edgelag_model::case::{MetricKey, MetricSelector, Period, Phase, Stage, Stat};
use edgelag_model::workload::OpKind;
use edgelag_scenario::text::escape;
use edgelag_stats::Estimate;

use super::source::{Source, spread};
use crate::charts::bars::{Bar, Bars};
use crate::charts::lines::{Domain, Facet, LAST_QUANTILE, LegendEntry, Line, Lines, MAX_SERIES};
use crate::charts::values::{Quantity, Sample, Value, bounds, for_drawing};
use crate::charts::{Chart, Plot, Tone};
use crate::summary::labels::cause_label;
use crate::text::format::capitalized;
use crate::text::numbers::{percent, range};

pub(super) const STALENESS: &str = "staleness";
pub(super) const LATENCY: &str = "latency";
pub(super) const CAUSES: &str = "causes";

/// A cause that explains this share of the stale reads needs no chart: the summary names it.
const SOLE_CAUSE_SHARE: f64 = 0.9;

/// A namespace of a case, which gets a line.
struct Overlaid<'a> {
    case: usize,
    curves: &'a Curves,
    /// Empty if it is the only one.
    name: String,
}

/// The share of the locations that can still return the old value; `None` if none ever does.
pub(super) fn staleness(source: &Source) -> Option<Chart> {
    let all = overlaid(source, MetricKey::MAX_STALENESS);

    let mut lines = Vec::new();
    for subject in &all {
        let longest = subject
            .text(source, MetricKey::MAX_STALENESS)
            .unwrap_or_default();
        let samples = still_stale(&subject.curves.propagation);
        let entry = LegendEntry {
            text: match subject.name.as_str() {
                "" => format!("max staleness {longest}"),
                name => name.to_owned(),
            },
            tone: (all.len() == 1).then_some(Tone::Old),
        };
        lines.push((entry, samples));
    }

    let mut subtitle = subtitle(
        source,
        "Share of locations that can still return the old value",
        &all,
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
        plot: plot(Domain::SecondsSinceWrite, Quantity::Share, lines)?,
    })
}

/// The complement of the share that has the new value, from time zero; empty if that is always 0.
fn still_stale(propagation: &[CurvePoint]) -> Vec<Sample> {
    let mut samples = Vec::new();
    if let Some(first) = propagation.first().filter(|it| it.at > 0.0) {
        samples.extend([0.0, for_drawing(first.at)].map(|x| Sample {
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
        let stale = Estimate {
            value: 1.0 - fresh.value,
            interval: fresh.interval.map(|(low, high)| (1.0 - high, 1.0 - low)),
            ..fresh
        };
        samples.push(Sample::new(for_drawing(at), &stale));
    }

    if samples.iter().all(|it| it.y == 0.0) {
        samples.clear();
    }
    samples
}

/// Each kind of operation of the only namespace, or else the reads of each case or namespace.
/// `None` if no request succeeded.
pub(super) fn latency(source: &Source) -> Option<Chart> {
    let mut all = overlaid(source, MetricKey::READ_P50);
    let mut title = "Read latency distribution";
    if all.is_empty() {
        all = overlaid(source, MetricKey::WRITE_P50);
        title = "Write latency distribution";
    }

    let mut lines = Vec::new();
    for subject in &all {
        // Reads come first.
        let kinds = &subject.curves.latency;
        if !subject.name.is_empty() {
            lines.extend(
                kinds
                    .first()
                    .map(|it| subject.latency(source, &subject.name, it)),
            );
            continue;
        }

        title = "Latency distribution";
        for curve @ (kind, _) in kinds {
            lines.push(subject.latency(source, &format!("{}s", kind.name()), curve));
        }
    }

    Some(Chart {
        name: LATENCY.to_owned(),
        title: title.to_owned(),
        subtitle: subtitle(source, "Successful requests, on a log scale", &all),
        plot: plot(Domain::Quantile, Quantity::Seconds, lines)?,
    })
}

/// The namespaces of the only case, or else the worst namespace of a few cases. All of them have a
/// value of `metric`.
fn overlaid<'a>(source: &Source<'a>, metric: MetricKey) -> Vec<Overlaid<'a>> {
    let mut all = Vec::new();
    for case in source.few_cases(MAX_SERIES) {
        let worst = source.curves_behind(case, as_plotted(source, case, metric));
        let mut namespaces = Vec::from_iter(worst);
        if source.run.is_single() {
            let all = source.results(case).curves;
            let worst = all
                .iter()
                .position(|it| worst.is_some_and(|worst| worst.namespace == it.namespace));
            let shown = spread(all.len(), MAX_SERIES, worst).into_iter();
            let selections =
                shown.map(|it| as_plotted(source, case, metric).in_namespace(&all[it].namespace));
            namespaces = selections
                .filter_map(|it| source.curves_behind(case, it))
                .collect();
        }

        for curves in namespaces {
            let name = source.name(case, &curves.namespace);
            all.push(Overlaid { case, curves, name });
        }
    }

    all.retain(|it| it.text(source, metric).is_some());
    all
}

impl Overlaid<'_> {
    fn text(&self, source: &Source, metric: MetricKey) -> Option<String> {
        let selection = as_plotted(source, self.case, metric).in_namespace(&self.curves.namespace);
        let value = source.get(self.case, selection)?;
        Some(source.run.text_without_interval(metric, &value))
    }

    fn latency(
        &self,
        source: &Source,
        name: &str,
        (kind, points): &(OpKind, Vec<CurvePoint>),
    ) -> (LegendEntry, Vec<Sample>) {
        // The summary has one write latency for writes, updates and deletes together.
        let kinds_of_writes = self
            .curves
            .latency
            .iter()
            .filter(|(it, _)| *it != OpKind::Read)
            .count();
        let percentile = |stat: Stat| match kind {
            OpKind::Read => self.text(source, MetricKey::read_latency(stat)),
            _ if kinds_of_writes == 1 => self.text(source, MetricKey::write_latency(stat)),
            _ => None,
        };
        let text = match [Stat::P50, Stat::P99].map(percentile) {
            [Some(p50), Some(p99)] if self.name.is_empty() => {
                format!("{name}: p50 {p50}, p99 {p99}")
            }
            _ => name.to_owned(),
        };

        // The minimum says little, and would stretch the scale.
        let shown = points
            .iter()
            .filter(|it| 0.0 < it.at && it.at <= LAST_QUANTILE);
        let samples = shown.map(|it| Sample::new(it.at, &it.estimate));
        (LegendEntry { text, tone: None }, samples.collect())
    }
}

/// Selects a metric in the time that the curves of a case cover.
fn as_plotted(source: &Source, case: usize, metric: MetricKey) -> MetricSelector {
    let phase = source
        .results(case)
        .curves
        .first()
        .and_then(|curves| curves.phase.clone());
    MetricSelector::new(metric).in_period(phase.map_or(Period::Normal, Period::Phase))
}

/// Names that time, such as `, during the fault`. Empty without incidents.
fn plotted_time(source: &Source) -> String {
    let incidents = &source.run.incidents;
    if incidents.are_timed() {
        format!(", {}", incidents.when(&Phase::for_all(Stage::During)))
    } else {
        String::new()
    }
}

fn subtitle(source: &Source, what: &str, all: &[Overlaid]) -> String {
    let when = plotted_time(source);
    source.subtitle(&[&format!("{what}{when}.")], all.len())
}

/// `None` if there is nothing to draw.
fn plot(x: Domain, y: Quantity, all: Vec<(LegendEntry, Vec<Sample>)>) -> Option<Plot> {
    let (series, curves): (Vec<_>, Vec<_>) = all.into_iter().unzip();
    let lines = curves
        .into_iter()
        .enumerate()
        .map(|(series, samples)| Line { series, samples });
    let lines = lines.filter(|it| !it.samples.is_empty()).collect_vec();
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

/// For a single case; `None` if one cause explains nearly all stale reads.
pub(super) fn causes(source: &Source) -> Option<Chart> {
    let curves = source.curves_behind(0, MetricKey::STALE_RATE)?;
    let causes = curves.causes.iter().filter(|point| point.count > 0);
    let causes = causes
        .sorted_by_key(|point| Reverse(point.count))
        .collect_vec();
    if causes.first()?.of_stale?.value >= SOLE_CAUSE_SHARE {
        return None;
    }

    let bars = causes.into_iter().map(|point| Bar {
        name: capitalized(cause_label(point.cause)),
        value: point.of_stale.as_ref().map(share).unwrap_or_default(),
    });

    let mut title = "Causes of stale reads".to_owned();
    if source.case(0).namespaces.len() > 1 {
        title += &format!(" in {}", escape(&curves.namespace));
    }
    Some(Chart {
        name: CAUSES.to_owned(),
        title,
        subtitle: format!("Share of all stale reads{}.", plotted_time(source)),
        plot: Plot::Bars(Bars {
            tone: Tone::Old,
            bars: bars.collect(),
        }),
    })
}

fn share(estimate: &Estimate) -> Value {
    let interval = estimate
        .interval
        .map(|(low, high)| range(&percent(low), &percent(high)));
    Value {
        number: Some(for_drawing(estimate.value)),
        is_at_least: false,
        text: percent(estimate.value),
        interval: interval.unwrap_or_default(),
        bounds: bounds(estimate),
    }
}
