//! Curves of a run: distributions, visibility, propagation, causes and timelines, over all
//! locations and, with fewer points, for each location.

mod causes;
mod grid;
mod latency;
mod propagation;
mod staleness;
mod timeline;
mod visibility;

use edgelag_model::case::{Phase, Stage, Unit};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::NamespaceCounters;
use edgelag_sim::oracle::Cause;
use edgelag_stats::IntervalEstimate;

use crate::incidents::phases::{PhaseTrials, Phases};
use crate::scope::Scope;
use crate::trials::{CaseTrials, EffectiveSample, per_trial};
use propagation::PropagationCurves;

/// The curves of one namespace of one case.
#[derive(Clone, Debug)]
pub struct Curves {
    /// The label of the case; empty if there is only one.
    pub case: String,
    /// The name of the namespace.
    pub namespace: String,
    /// The location; `None` for all together.
    pub location: Option<String>,
    /// The phase that the distributions cover; `None` for the whole run.
    pub phase: Option<Phase>,
    /// By operation: the latency in seconds (`estimate`) at a quantile (`at`).
    pub latency: Vec<(OpKind, Vec<CurvePoint>)>,
    /// The share of reads that are overdue by at most `at` seconds.
    pub stale_by: Vec<CurvePoint>,
    /// The share of reads that are at most `at` versions behind.
    pub versions_behind: Vec<CurvePoint>,
    /// The probability that a read is fresh, by time since the commit.
    pub visibility: Vec<VisibilityPoint>,
    /// The share of (write, location) pairs for which the location serves the write `at` seconds
    /// after its commit; for a single location, the share of writes.
    pub propagation: Vec<CurvePoint>,
    /// Stale reads by cause.
    pub causes: Vec<CausePoint>,
    /// The same for each other phase; empty for single locations.
    pub causes_by_phase: Vec<(Phase, Vec<CausePoint>)>,
    /// `None` if no read was stale.
    pub(crate) stalest_read: Option<StalestRead>,
    /// Metrics over simulated time.
    pub timeline: Vec<TimelinePoint>,
    /// The curves of each location with data; their own `locations` are empty.
    pub locations: Vec<Curves>,
}

impl Curves {
    /// The scope of the rows of the summary that belong to these curves.
    pub fn scope(&self) -> Scope {
        let scope = Scope::for_namespace(&self.namespace);
        match &self.location {
            Some(location) => scope.at(location),
            None => scope,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub struct CurvePoint {
    /// The position on the horizontal axis.
    pub at: f64,
    /// The estimate at this position.
    pub estimate: IntervalEstimate,
}

/// One point of t-visibility.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct VisibilityPoint {
    /// The source of the estimate: `threshold`, `probe` or `reads`.
    pub source: &'static str,
    /// The location of the read: `own` (that of the write), `elsewhere` or `*`.
    pub from: &'static str,
    /// Seconds since the commit.
    pub at: f64,
    /// Probability that a read is fresh.
    pub fresh: IntervalEstimate,
}

/// The stale read that came longest after the write that it missed.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct StalestRead {
    pub(crate) seconds: f64,
    pub(crate) cause: Cause,
}

/// Stale reads of one cause.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct CausePoint {
    /// Why these reads were stale.
    pub cause: Cause,
    /// The share of all reads.
    pub read_fraction: IntervalEstimate,
    /// The share of all stale reads.
    pub stale_read_fraction: Option<IntervalEstimate>,
    /// The number of stale reads.
    pub count: u64,
}

edgelag_base::named! {
    /// A metric of `timeline.csv`. Single locations have only the first three, and servers the last
    /// two.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum TimelineMetric {
        /// The share of answered reads that are stale.
        StaleRate = "stale_rate",
        /// The fraction of reads that any cache served.
        HitRatio = "hit_ratio",
        /// The mean latency of reads.
        ReadLatencyMean = "read.mean",
        /// The 99th percentile of the latency of reads.
        ReadLatencyP99 = "read.p99",
        /// Reads per second.
        ReadThroughput = "read.throughput",
        /// Writes per second.
        WriteThroughput = "write.throughput",
        /// The share of reads that failed; only if any operation failed.
        ReadErrorRate = "read.error_rate",
        /// The share of writes, updates and deletes that failed; only if any operation failed.
        WriteErrorRate = "write.error_rate",
        /// Reads that reached the replicas, per second; only with faults or peaks.
        OriginRequests = "origin_requests",
        /// The load on a location's servers, averaged over at least a minute within its phase.
        Utilization = "utilization",
        /// The mean number of requests that waited for a server.
        QueueLength = "queue_length",
    }
}

impl TimelineMetric {
    /// The unit of its values.
    pub fn unit(self) -> Unit {
        match self {
            Self::StaleRate
            | Self::HitRatio
            | Self::ReadErrorRate
            | Self::WriteErrorRate
            | Self::Utilization => Unit::Fraction,
            Self::QueueLength => Unit::Count,
            Self::ReadLatencyMean | Self::ReadLatencyP99 => Unit::Seconds,
            Self::ReadThroughput | Self::WriteThroughput | Self::OriginRequests => Unit::PerSecond,
        }
    }
}

/// One metric in one interval of simulated time.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct TimelinePoint {
    /// The start of the interval in seconds.
    pub from: f64,
    /// The end of the interval in seconds.
    pub to: f64,
    /// What was measured, which also determines the unit.
    pub metric: TimelineMetric,
    /// The value.
    pub estimate: IntervalEstimate,
}

/// Returns each namespace's curves over whole trials.
pub fn curves(trials: &CaseTrials) -> Vec<Curves> {
    curves_for_phase(trials, &Phases::new(trials), None)
}

/// Returns the curves that users see. With incidents, the distributions cover the time during them,
/// because a mix of phases would depend on the trial length.
pub(crate) fn reported_curves(trials: &CaseTrials) -> Vec<Curves> {
    let phases = Phases::new(trials);
    let during = phases
        .has_incidents()
        .then_some(Phase::for_all(Stage::During));
    curves_for_phase(trials, &phases, during.as_ref())
}

fn curves_for_phase(trials: &CaseTrials, phases: &Phases, phase: Option<&Phase>) -> Vec<Curves> {
    let period = PhaseTrials::new(trials, phases, phase);
    let mut by_namespace: Vec<Curves> = (0..trials.case.namespaces.len())
        .map(|index| CurveSource::new(&period, index).overall())
        .collect();

    for other in phases.iter().filter(|&other| Some(other) != phase) {
        let period = PhaseTrials::new(trials, phases, Some(other));
        for (index, curves) in by_namespace.iter_mut().enumerate() {
            let totals = per_trial(&period.trials().namespace_counters(index), |counters| {
                &counters.all
            });
            let sample = period.scale_sample(EffectiveSample::new(trials, index));
            curves
                .causes_by_phase
                .push((other.clone(), causes::observed(&totals, &sample)));
        }
    }
    by_namespace
}

/// What all curves of a namespace are made from.
struct CurveSource<'a> {
    period: &'a PhaseTrials<'a>,
    /// The position of the namespace in its case.
    namespace_index: usize,
    /// The counts of whole trials, which have the timelines.
    full_counters: Vec<&'a NamespaceCounters>,
    /// The effective sample of whole trials.
    sample: EffectiveSample,
    propagation: PropagationCurves,
}

impl<'a> CurveSource<'a> {
    fn new(period: &'a PhaseTrials<'a>, namespace_index: usize) -> CurveSource<'a> {
        CurveSource {
            period,
            namespace_index,
            full_counters: period.full_trials.namespace_counters(namespace_index),
            sample: EffectiveSample::new(period.full_trials, namespace_index),
            propagation: PropagationCurves::new(period, namespace_index),
        }
    }

    /// The curves over all locations, which contain those of each.
    fn overall(&self) -> Curves {
        let case = self.period.trials().case;
        let namespace = &case.namespaces[self.namespace_index];
        let trial_counters = &self
            .period
            .trials()
            .namespace_counters(self.namespace_index);
        let totals = per_trial(trial_counters, |counters| &counters.all);
        let sample = &self.period.scale_sample(self.sample);

        let locations =
            (0..case.locations.len()).filter_map(|location| self.for_location(location));

        Curves {
            case: case.label.clone(),
            namespace: namespace.name.clone(),
            location: None,
            phase: self.period.phase.clone(),
            latency: latency::overall(&totals, sample),
            stale_by: staleness::overall_stale_by(trial_counters, sample),
            versions_behind: staleness::overall_versions_behind(&totals, sample),
            visibility: visibility::overall(namespace, trial_counters, sample),
            propagation: self.propagation.overall(sample),
            causes: causes::overall(&totals, sample),
            causes_by_phase: Vec::new(),
            stalest_read: causes::stalest_read(&per_trial(&self.full_counters, |counters| {
                &counters.all
            })),
            timeline: timeline::overall(&self.full_counters, &self.sample),
            locations: locations.collect(),
        }
    }

    /// The curves of the location at this position; `None` if nothing was counted there.
    fn for_location(&self, location: usize) -> Option<Curves> {
        let case = self.period.trials().case;
        let namespace = &case.namespaces[self.namespace_index];
        let trial_counters = self
            .period
            .trials()
            .location_counters(self.namespace_index, location)?;
        let full_counters = self
            .period
            .full_trials
            .location_counters(self.namespace_index, location)?;
        let sample = self
            .period
            .scale_sample(self.sample)
            .at_location(&trial_counters);

        Some(Curves {
            case: case.label.clone(),
            namespace: namespace.name.clone(),
            location: Some(case.locations[location].name.clone()),
            phase: self.period.phase.clone(),
            latency: latency::for_location(&trial_counters, &sample),
            stale_by: staleness::location_stale_by(&trial_counters, &sample),
            versions_behind: staleness::location_versions_behind(&trial_counters, &sample),
            visibility: visibility::for_location(namespace, &trial_counters, &sample),
            propagation: self.propagation.for_location(location, &sample),
            causes: causes::observed(&trial_counters, &sample),
            causes_by_phase: Vec::new(),
            stalest_read: causes::stalest_read(&full_counters),
            timeline: timeline::for_location(
                &full_counters,
                &self.full_counters[0].timeline,
                &self.sample.at_location(&full_counters),
            ),
            locations: Vec::new(),
        })
    }
}
