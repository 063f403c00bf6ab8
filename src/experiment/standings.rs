//! Which cases can be ranked, and how they rank. Every table, sentence and chart that names a best
//! case asks here.

use std::collections::BTreeSet;

use crate::curves::{Curves, TimelineMetric};
use crate::decision::checks::Status;
use crate::decision::leaders::{Leaders, leaders, low_availabilities};
use crate::results::Results;
use crate::summary::Row;
use edgelag_core::case::{Better, IgnoredFailures, Measure};
use edgelag_core::stats::Estimate;

/// The mean utilisation of servers that cannot keep up, apart from rounding and the first moments.
const FULL: f64 = 0.995;

/// The share of stale reads over the measured time of all cases.
#[derive(Clone, Copy, Debug)]
pub struct StalePeak<'r> {
    /// The lowest and the highest share in any time slice, 0 to 1.
    pub range: [f64; 2],
    /// The middle of the slice with the highest share, in seconds.
    pub at: f64,
    /// The case with the peak, if its interval lies above those of all other cases at all times.
    pub case: Option<&'r str>,
}

impl Results {
    /// Ranks the comparable cases of a namespace by a measure.
    pub fn ranking(&self, namespace: &str, measure: Measure) -> Option<Leaders<'_>> {
        let mut rows = self.comparable(measure);
        rows.retain(|row| row.namespace() == Some(namespace));
        leaders(&rows)
    }

    /// The estimates of a metric that can be ranked. Leaves out cases with many failures that the
    /// metric ignores, systems beyond their published limits, closed loops among open ones, those
    /// whose servers cannot keep up, and those that fail a goal, unless all do.
    pub fn comparable(&self, measure: Measure) -> Vec<&Row> {
        let saturated = self.saturated();
        let failed = self
            .assessments
            .iter()
            .filter(|result| !result.checks.is_empty() && result.status() == Status::Misses);
        let failing: BTreeSet<&String> = failed.map(|result| &result.case).collect();
        let any_passes = self
            .curves
            .iter()
            .any(|curves| !failing.contains(&curves.case));
        let ignored = measure.definition().ignored_failures;
        let is_distorted = |low: &Row| match ignored {
            IgnoredFailures::None => false,
            IgnoredFailures::SameOperation => low.op() == measure.op,
            _ => true,
        };
        let is_available = |row: &&Row| {
            let unavailable = low_availabilities(self.summary.case(&row.case));
            !unavailable
                .iter()
                .any(|low| low.namespace() == row.namespace() && is_distorted(low))
                && !row
                    .namespace()
                    .is_some_and(|name| self.is_beyond_limits(&row.case, name))
                && !self.is_closed_among_open(&row.case)
                && !saturated.iter().any(|full| full.case == row.case)
                && (!any_passes || !failing.contains(&row.case))
        };
        self.summary.overall(measure).filter(is_available).collect()
    }

    /// The place of each comparable estimate of a metric: 1 for the best and 0 for the worst, with
    /// equal steps between distinct values. Values that `write` writes alike are equal. Empty if
    /// all are equal or neither direction is better.
    pub fn places(&self, measure: Measure, write: impl Fn(f64) -> String) -> Vec<(&Row, f64)> {
        let mut rows = self.comparable(measure);
        rows.sort_by(|a, b| a.estimate.value.total_cmp(&b.estimate.value));
        let mut groups: Vec<&[&Row]> = rows
            .chunk_by(|a, b| write(a.estimate.value) == write(b.estimate.value))
            .collect();
        match measure.definition().better {
            Better::Lower if groups.len() > 1 => groups.reverse(),
            Better::Higher if groups.len() > 1 => {}
            _ => return Vec::new(),
        }
        let last = (groups.len() - 1) as f64;
        let places = groups.iter().zip(0u32..);
        places
            .flat_map(|(group, at)| group.iter().map(move |&row| (row, f64::from(at) / last)))
            .collect()
    }

    /// The servers that cannot keep up with their requests: the first location of each case.
    pub fn saturated(&self) -> Vec<&Row> {
        let rows = self.summary.of_measure(Measure::UTILISATION);
        let mut full: Vec<&Row> = rows.filter(|row| row.estimate.value >= FULL).collect();
        full.dedup_by(|a, b| a.case == b.case);
        full
    }

    /// Whether a case exceeds a published limit in this namespace.
    pub fn is_beyond_limits(&self, case: &str, namespace: &str) -> bool {
        self.summary.case(case).is_some_and(|case| {
            case.beyond_limits
                .iter()
                .any(|beyond| beyond.namespace == namespace)
        })
    }

    /// Whether the case is a closed loop with faults, and others are open. It asks less during a
    /// fault, so its shares look better.
    pub fn is_closed_among_open(&self, case: &str) -> bool {
        self.maps
            .iter()
            .any(|map| map.has_closed_loop && !map.faults.is_empty() && map.case == case)
            && self.maps.iter().any(|map| !map.has_closed_loop)
    }

    /// Whether a goal of the case fails.
    pub fn fails_a_goal(&self, case: &str) -> bool {
        self.checks()
            .any(|(result, check)| result.case == case && check.status == Status::Misses)
    }

    /// `None` without measured reads.
    pub fn stale_peak(&self) -> Option<StalePeak<'_>> {
        let measured_from = self.maps.first()?.measured_from;
        let points = self
            .curves
            .iter()
            .flat_map(|curves| curves.timeline.iter().map(move |point| (curves, point)));
        let stale = points.filter(|(_, point)| {
            point.metric == TimelineMetric::StaleRate && point.from >= measured_from
        });
        let stale: Vec<(&Curves, f64, Estimate)> = stale
            .map(|(curves, point)| (curves, f64::midpoint(point.from, point.to), point.estimate))
            .collect();
        let &(curves, at, peak) = stale
            .iter()
            .max_by(|a, b| a.2.value.total_cmp(&b.2.value))?;
        let least = stale
            .iter()
            .map(|(.., estimate)| estimate.value)
            .fold(1.0, f64::min);
        let mut others = stale
            .iter()
            .filter(|(other, ..)| !std::ptr::eq(*other, curves));
        let is_clear = peak.interval.is_some_and(|(low, _)| {
            others.all(|(.., other)| other.interval.map_or(other.value, |(_, high)| high) < low)
        });
        let case = (is_clear && self.curves.len() > 1).then_some(&*curves.case);
        Some(StalePeak {
            range: [least, peak.value],
            at,
            case,
        })
    }
}
