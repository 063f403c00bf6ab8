//! The charts of a single case: old and new value, latency, and the causes of stale reads.

use edgelag_experiment::{CurvePoint, Curves, LatencyClass};
use edgelag_model::case::{Figure, Period, Selection};
use edgelag_scenario::text::escape;
use edgelag_stats::Estimate;

use super::source::{Shown, Source};
use crate::charts::bars::{Bar, Bars};
use crate::charts::latency::{Class, Histogram, Latency};
use crate::charts::values::{Sample, Value, for_drawing};
use crate::charts::visibility::Visibility;
use crate::charts::{Chart, Plot, Tone};
use crate::summary::labels::cause_label;
use crate::text::format::capitalised;
use crate::text::numbers::{AT_LEAST, exact_time, percent, range};

pub(super) const VISIBILITY: &str = "visibility";
pub(super) const LATENCY: &str = "latency";
pub(super) const CAUSES: &str = "causes";

/// A cause that explains this share of the stale reads needs no chart.
const SOLE_CAUSE_SHARE: f64 = 0.9;

/// The chart of latency has histograms for this many namespaces.
const MAX_NAMESPACES: usize = 3;

/// Of the namespace whose old values last longest.
pub(super) fn visibility(source: &Source) -> Option<Shown> {
    let longest = source.get(0, Figure::MAX_STALENESS)?;
    if longest.value() == 0.0 && !longest.is_at_least {
        // Without an answered read, there is nothing to be glad about.
        source.get(0, Figure::StaleRate)?;
        let sentence = "In these trials, no old value was seen after a commit.";
        return Some(Shown::Sentence(sentence.to_owned()));
    }

    let curves = source.curves_behind(0, Figure::MAX_STALENESS)?;
    let longest = source.value(Figure::MAX_STALENESS, &longest);
    let how_long = match longest.text.strip_prefix(AT_LEAST) {
        Some(seen) => format!("at least {seen}"),
        None if longest.number.is_none() => longest.text.clone(),
        None => format!("up to {}", longest.text),
    };

    Some(Shown::Chart(Chart {
        name: VISIBILITY.to_owned(),
        title: format!(
            "The old value lasts {how_long}{}",
            in_namespace(source, curves)
        ),
        subtitle: "Share of the cities that return the new value".to_owned(),
        plot: Plot::Visibility(Visibility {
            curve: samples_from_zero(&curves.propagation)?,
            longest: Some(longest),
        }),
    }))
}

/// Until the first point of the curve, no city has the new value. `None` without points.
fn samples_from_zero(points: &[CurvePoint]) -> Option<Vec<Sample>> {
    let start = for_drawing(points.first()?.at);
    let mut samples = Vec::new();
    if start > 0.0 {
        samples.push(Sample::exact(0.0, 0.0));
        samples.push(Sample::exact(start, 0.0));
    }

    samples.extend(
        points
            .iter()
            .map(|point| Sample::of(point.at, &point.estimate)),
    );
    Some(samples)
}

/// `None` if no operation was answered.
pub(super) fn latency(source: &Source) -> Option<Chart> {
    let mut histograms = Vec::new();
    let mut namespaces = source
        .results(0)
        .curves
        .iter()
        .filter(|curves| !curves.latency_classes.is_empty());
    for curves in namespaces.by_ref().take(MAX_NAMESPACES) {
        histograms.extend(histogram(source, curves, Operations::Reads));
        histograms.extend(histogram(source, curves, Operations::Writes));
    }
    if histograms.is_empty() {
        return None;
    }

    let mut subtitle = "Latency of successful requests".to_owned();
    if namespaces.next().is_some() {
        subtitle += &format!(", in the first {MAX_NAMESPACES} namespaces");
    }
    Some(Chart {
        name: LATENCY.to_owned(),
        title: latency_title(source),
        subtitle,
        plot: Plot::Latency(Latency { histograms }),
    })
}

fn latency_title(source: &Source) -> String {
    let median = |figure: Figure| {
        Some(
            source
                .run
                .value_text(figure, &source.get(0, whole_run(figure))?),
        )
    };
    match (median(Figure::READ_P50), median(Figure::WRITE_P50)) {
        (Some(read), Some(write)) if source.case(0).namespaces.len() == 1 => {
            format!("Median read {read}, median write {write}")
        }
        _ => "How long operations take".to_owned(),
    }
}

/// Histograms cover all times, also if the table has those of a fault.
fn whole_run(figure: Figure) -> Selection {
    Selection::of(figure).in_period(Period::WholeRun)
}

#[derive(Clone, Copy)]
enum Operations {
    Reads,
    Writes,
}

impl Operations {
    fn share_in(self, class: &LatencyClass) -> Option<&Estimate> {
        match self {
            Operations::Reads => class.reads.as_ref(),
            Operations::Writes => class.writes.as_ref(),
        }
    }
}

fn histogram(source: &Source, curves: &Curves, operations: Operations) -> Option<Histogram> {
    let mut classes = Vec::new();
    for class in &curves.latency_classes {
        classes.push(Class {
            up_to: class.up_to.map(exact_time),
            share: share(operations.share_in(class)?),
        });
    }

    let (noun, p50, p99) = match operations {
        Operations::Reads => ("Reads", Figure::READ_P50, Figure::READ_P99),
        Operations::Writes => ("Writes", Figure::WRITE_P50, Figure::WRITE_P99),
    };
    let percentile = |figure: Figure| {
        let value = source.get(0, whole_run(figure).in_namespace(&curves.namespace))?;
        Some(source.run.value_text(figure, &value))
    };

    Some(Histogram {
        name: format!("{noun}{}", in_namespace(source, curves)),
        percentiles: format!("p50 {}, p99 {}", percentile(p50)?, percentile(p99)?),
        classes,
    })
}

/// `None` if one cause explains nearly all stale reads: the verdict says that.
pub(super) fn causes(source: &Source) -> Option<Chart> {
    let curves = source.curves_behind(0, Figure::StaleRate)?;
    let mut causes: Vec<_> = curves
        .causes
        .iter()
        .filter(|point| point.count > 0)
        .collect();
    causes.sort_by_key(|point| std::cmp::Reverse(point.count));
    if causes.first()?.of_stale?.value >= SOLE_CAUSE_SHARE {
        return None;
    }

    let mut bars = Vec::new();
    for point in causes {
        bars.push(Bar {
            name: capitalised(cause_label(point.cause)),
            value: share(point.of_stale.as_ref()?),
            remark: String::new(),
        });
    }

    Some(Chart {
        name: CAUSES.to_owned(),
        title: format!("Why reads are stale{}", in_namespace(source, curves)),
        subtitle: "Share of all stale reads of the run, by their cause".to_owned(),
        plot: Plot::Bars(Bars {
            tone: Tone::Old,
            bars,
        }),
    })
}

fn share(estimate: &Estimate) -> Value {
    let text = percent(estimate.value);
    let interval = estimate
        .interval
        .map(|(low, high)| range(&percent(low), &percent(high)));
    Value {
        number: Some(for_drawing(estimate.value)),
        is_at_least: false,
        interval: interval
            .filter(|interval| *interval != text)
            .unwrap_or_default(),
        text,
    }
}

/// Such as ` in "sessions"`; empty if the case has no other namespace.
fn in_namespace(source: &Source, curves: &Curves) -> String {
    if source.case(0).namespaces.len() == 1 {
        return String::new();
    }
    format!(" in {}", escape(&curves.namespace))
}
