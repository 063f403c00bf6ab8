//! Estimates the rates at which requests reach a resource over time, from their noisy counts.

use std::ops::Range;

use edgelag_base::LocationIx;
use edgelag_model::case::Case;
use edgelag_model::faults::FaultEffect;
use edgelag_model::station::ServiceKind;

use crate::full_load::measured::{Measured, Work};
use crate::full_load::queue::{Interval, Queue};
use crate::full_load::segments::{Evidence, segments};
use crate::full_load::shapes::Shapes;
use crate::trial::Trial;
use crate::trial::congestion::Resource;
use crate::trial::demand::{ByKind, Grid};

/// Successive steps form one interval while their rates differ by at most this share.
const SAME_RATE: f64 = 0.01;
/// A resource is not examined if it has room for this multiple of the load of its busiest bin.
const CLEARLY_QUIET: f64 = 4.0;
/// A load is in doubt if the capacity lies within this many standard errors of it.
const DOUBTFUL_ERRORS: f64 = 2.5;
/// Doubt matters only for a load that lasts for at least this share of the duration. Each burst
/// passes the capacity as it rises and falls.
const LASTING_SHARE: f64 = 0.05;

/// The load of a resource that it can congest.
pub(super) struct LoadEstimate {
    /// The runs of bins that share their measurements.
    pub(super) segments: Vec<Range<usize>>,
    /// They cover the time from zero to the end of the trial, in order.
    pub(super) intervals: Vec<Interval>,
    /// The relative standard error of a lasting load that may be above or below the capacity; 0 if
    /// there is none.
    pub(super) doubt: f64,
}

/// What all estimates of a trial share.
pub(super) struct Estimator<'a> {
    pub(super) trial: &'a Trial<'a>,
    pub(super) grid: &'a Grid,
    pub(super) shapes: Shapes,
}

/// What faults do to a resource in one bin.
#[derive(Clone, Copy)]
struct Condition {
    slowdown: f64,
    /// Whether it loses the requests of each kind as the bin begins.
    loses: ByKind<bool>,
}

impl Estimator<'_> {
    /// The load of a resource; `None` if it never comes near the capacity.
    pub(super) fn estimate(
        &self,
        resource: Resource,
        queue: &Queue,
        measured: &Measured,
    ) -> Option<LoadEstimate> {
        let bins = &self.grid.bins;
        let conditions = self.conditions(resource);
        let work: Vec<Work> = (0..bins.len())
            .map(|bin| measured.work(bin..bin + 1, queue))
            .collect();

        let offered = |bin: usize| {
            work[bin].seconds * conditions[bin].slowdown / bins[bin].measured_seconds()
        };
        if queue.has_room_for(CLEARLY_QUIET * (0..bins.len()).map(offered).fold(0.0, f64::max)) {
            return None;
        }

        let shape = self
            .shapes
            .likeliest(&work, location_of(self.trial.case, resource));
        let evidence: Vec<Evidence> = (0..bins.len())
            .map(|bin| Evidence {
                work: work[bin],
                exposure: shape.exposures[bin],
                follows_change: bins[bin].follows_change,
            })
            .collect();

        let mut estimate = LoadEstimate {
            segments: segments(&evidence),
            intervals: Vec::new(),
            doubt: 0.0,
        };
        for segment in &estimate.segments {
            let exposure: f64 = shape.exposures[segment.clone()].iter().sum();
            let factors = measured.requests(segment.clone()).map(|it| it / exposure);
            let intervals = self.intervals(segment, &shape.rates, &factors, &conditions);

            let doubt = self.doubt(&intervals, measured.work(segment.clone(), queue), queue);
            estimate.doubt = estimate.doubt.max(doubt);
            estimate.intervals.extend(intervals);
        }

        let is_quiet = estimate.intervals.iter().all(|it| queue.is_quiet(it));
        if is_quiet {
            return None;
        }
        Some(estimate)
    }

    /// The intervals of a segment, in which the rate of each kind is its factor times the `shape`.
    fn intervals(
        &self,
        segment: &Range<usize>,
        shape: &[f64],
        factors: &ByKind<f64>,
        conditions: &[Condition],
    ) -> Vec<Interval> {
        let steps = &self.shapes.steps;
        let mut first = steps.partition_point(|step| step.bin < segment.start);
        let end = steps.partition_point(|step| step.bin < segment.end);

        let mut intervals = Vec::new();
        while first < end {
            let condition = conditions[steps[first].bin];
            let differs = |&step: &usize| {
                let other = conditions[steps[step].bin];
                (shape[step] / shape[first] - 1.0).abs() > SAME_RATE
                    || other.slowdown.total_cmp(&condition.slowdown).is_ne()
                    || other.loses.contains(&true)
            };
            let next = (first + 1..end).find(differs).unwrap_or(end);

            let time = steps[first].time.start..steps[next - 1].time.end;
            let seconds = |step: usize| steps[step].time.end.since(steps[step].time.start);
            let area: f64 = (first..next)
                .map(|step| shape[step] * seconds(step).as_secs_f64())
                .sum();
            let mean = area / time.end.since(time.start).as_secs_f64();

            intervals.push(Interval {
                time,
                rates: factors.map(|factor| factor * mean),
                slowdown: condition.slowdown,
                loses: condition.loses,
            });
            first = next;
        }
        intervals
    }

    /// See [`LoadEstimate::doubt`]; for the intervals of one segment, which has measured this work.
    fn doubt(&self, intervals: &[Interval], work: Work, queue: &Queue) -> f64 {
        let error = work.variance.sqrt() / work.seconds;

        let mut seconds = 0.0;
        for interval in intervals {
            let load = queue.offered(interval) / f64::from(queue.servers);
            if (load - 1.0).abs() < DOUBTFUL_ERRORS * error * load {
                seconds += interval.seconds();
            }
        }

        let lasts = seconds >= LASTING_SHARE * self.trial.case.duration.as_secs_f64();
        if lasts { error } else { 0.0 }
    }

    /// The condition of a resource in each bin.
    fn conditions(&self, resource: Resource) -> Vec<Condition> {
        let bins = &self.grid.bins;
        let normal = Condition {
            slowdown: 1.0,
            loses: ByKind::default(),
        };
        let mut conditions = vec![normal; bins.len()];
        let Some(location) = location_of(self.trial.case, resource) else {
            return conditions;
        };

        let has_servers = matches!(resource, Resource::Servers(_));
        for occurrence in &self.trial.faults {
            let bins_before = |at| bins.partition_point(|bin| bin.time.start < at);
            let during = bins_before(occurrence.from)..bins_before(occurrence.until);

            match &self.trial.case.faults[usize::from(occurrence.fault)].effect {
                FaultEffect::Slow { at, factor, .. } if has_servers && at.contains(&location) => {
                    for condition in &mut conditions[during] {
                        condition.slowdown *= factor;
                    }
                }
                FaultEffect::Site {
                    at, caches_only, ..
                } if at.contains(&location) && !during.is_empty() => {
                    let loses = &mut conditions[during.start].loses;
                    for (loses, kind) in loses.iter_mut().zip(ServiceKind::ALL) {
                        let is_of_cache = matches!(kind, ServiceKind::Hit | ServiceKind::Fill);
                        *loses |= !caches_only || (has_servers && is_of_cache);
                    }
                }
                _ => {}
            }
        }
        conditions
    }
}

fn location_of(case: &Case, resource: Resource) -> Option<LocationIx> {
    match resource {
        Resource::Servers(station) => Some(case.stations[station].at),
        Resource::Link(at) => Some(at),
        Resource::Quota { .. } => None,
    }
}
