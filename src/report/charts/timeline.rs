//! Metrics over simulated time, with the warm-up and faults shaded.

use std::ops::Range;

use itertools::Itertools;

use super::colours::Colours;
use super::engine::{Figure, Lines, Panel, Scale, Shade, ShadedPeriod, Shape, Unit};
use super::names::{name_or_default, named_curves};
use super::{axis, curve, figure, lines, random_faults};
use crate::contents::Report;
use edgelag_experiment::{CurvePoint, FaultInterval, Map, TimelineMetric};

/// The panel of one metric.
struct MetricPanel {
    metric: TimelineMetric,
    title: &'static str,
    scale: Scale,
    unit: Unit,
}

const PANELS: [MetricPanel; 5] = [
    MetricPanel {
        metric: TimelineMetric::StaleRate,
        title: "Stale reads",
        scale: Scale::Linear,
        unit: Unit::Share,
    },
    MetricPanel {
        metric: TimelineMetric::ReadLatencyP99,
        title: "Read latency, p99",
        scale: Scale::Log,
        unit: Unit::Seconds,
    },
    MetricPanel {
        metric: TimelineMetric::HitRatio,
        title: "Edge cache hit ratio",
        scale: Scale::Linear,
        unit: Unit::Share,
    },
    MetricPanel {
        metric: TimelineMetric::Failures,
        title: "Failed operations per second",
        scale: Scale::Linear,
        unit: Unit::Number,
    },
    MetricPanel {
        metric: TimelineMetric::OriginRequests,
        title: "Requests to the origin per second",
        scale: Scale::Linear,
        unit: Unit::Number,
    },
];

pub(super) fn timeline(report: &Report, colours: &Colours) -> Option<Figure> {
    let shading = Shading::of(report);

    let mut panels = Vec::new();
    for panel in &PANELS {
        if is_shown(report, panel.metric)
            && let Some(mut lines) = panel.draw(report, colours)
        {
            lines.shaded_periods.clone_from(&shading.periods);
            panels.push(Panel::Lines(lines));
        }
    }

    let note = format!(
        "By start time of the operations, including warm-up · band: 95 % interval over trials{}",
        shading.note
    );
    figure(report, "Metrics over simulated time", &note, panels)
}

fn is_shown(report: &Report, metric: TimelineMetric) -> bool {
    match metric {
        // Failures are shown only in runs with incidents; only these record origin requests.
        TimelineMetric::Failures => has_points(report, TimelineMetric::OriginRequests),
        TimelineMetric::OriginRequests => has_points(report, TimelineMetric::HitRatio),
        _ => true,
    }
}

fn has_points(report: &Report, metric: TimelineMetric) -> bool {
    let mut points = report.curves.iter().flat_map(|curves| &curves.timeline);
    points.any(|point| point.metric == metric)
}

impl MetricPanel {
    /// `None` if no system has the metric.
    fn draw(&self, report: &Report, colours: &Colours) -> Option<Lines> {
        let mut series = Vec::new();
        for (name, curves) in named_curves(report) {
            let points: Vec<CurvePoint> = curves
                .timeline
                .iter()
                .filter(|point| point.metric == self.metric)
                .map(|point| CurvePoint {
                    at: f64::midpoint(point.from, point.to),
                    estimate: point.estimate,
                })
                .collect();

            let name = name_or_default(name, "reads");
            series.push(curve(name, colours.of_curves(curves), &points, Shape::Line));
        }

        let x = axis("Simulated time", Scale::Linear, Unit::Seconds);
        lines(x, axis(self.title, self.scale, self.unit), series)
    }
}

/// The warm-up and the faults, as far as all cases share them.
#[derive(Default)]
struct Shading {
    periods: Vec<ShadedPeriod>,
    /// The legend of random faults; empty without any.
    note: String,
}

impl Shading {
    fn of(report: &Report) -> Shading {
        let mut shading = Shading::default();
        let Some(first) = report.maps.first() else {
            return shading;
        };

        let have_same_warmup = report.maps.iter().map(|map| map.measured_from).all_equal();
        if have_same_warmup && first.measured_from > 0.0 {
            shading.periods.push(ShadedPeriod {
                from: 0.0,
                to: first.measured_from,
                name: "warm-up".to_owned(),
                shade: Shade::WarmUp,
            });
        }

        if report.maps.iter().all(|map| have_same_faults(map, first)) {
            shading.add_faults(first, &slices(report));
        }
        shading
    }

    fn add_faults(&mut self, map: &Map, slices: &[Range<f64>]) {
        let mut random = Vec::new();
        for fault in &map.faults {
            // With a single trial, its random faults are drawn like scheduled ones.
            if fault.trial.is_some() && map.trials > 1 {
                random.push(fault);
                continue;
            }
            self.periods.push(ShadedPeriod {
                from: fault.from,
                to: fault.to,
                name: fault.label(),
                shade: Shade::Fault(1.0),
            });
        }

        let shares = random_faults::shares(&random, slices, map.trials);
        let max_share = shares.iter().copied().fold(0.0, f64::max);
        for (slice, share) in slices.iter().zip(shares) {
            if share > 0.0 {
                self.periods.push(ShadedPeriod {
                    from: slice.start,
                    to: slice.end,
                    name: String::new(),
                    shade: Shade::Fault(share / max_share),
                });
            }
        }
        if max_share > 0.0 {
            self.note = random_faults::shading_note(&random, max_share);
        }
    }
}

/// Locations are not compared, because systems can have other names for the same place.
fn have_same_faults(a: &Map, b: &Map) -> bool {
    let key = |fault: &FaultInterval| (fault.trial, fault.kind, fault.from, fault.to);
    a.trials == b.trials && a.faults.iter().map(key).eq(b.faults.iter().map(key))
}

/// The time slices of the timeline, in seconds.
fn slices(report: &Report) -> Vec<Range<f64>> {
    let Some(curves) = report.curves.first() else {
        return Vec::new();
    };
    let slices = curves.timeline.iter().map(|point| point.from..point.to);
    slices.dedup().collect()
}
