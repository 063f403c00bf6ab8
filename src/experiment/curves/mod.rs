//! Turns trial counters into plottable curves: latency and staleness distributions, t-visibility,
//! write propagation, stale-read causes, and timelines.
//!
//! Each namespace gets one overall set of curves, plus a lower-resolution set per location.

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

/// The chart data for one namespace in one case.
#[derive(Clone, Debug)]
pub struct Curves {
    /// The case label, which is empty in a single-case run.
    pub case: String,
    /// The namespace name.
    pub namespace: String,
    /// The location code, or `None` if the curves aggregate all locations.
    pub location: Option<String>,
    /// The phase that the distributions cover, or `None` for the whole run.
    pub phase: Option<Phase>,
    /// One quantile curve per operation kind: `at` is the quantile level, and `estimate` is the
    /// latency in seconds.
    pub latency: Vec<(OpKind, Vec<CurvePoint>)>,
    /// The fraction of reads that are fresh or at most `at` seconds stale.
    pub stale_by: Vec<CurvePoint>,
    /// The fraction of reads that are at most `at` versions behind.
    pub versions_behind: Vec<CurvePoint>,
    /// The t-visibility curves, which give the probability of a fresh read by time since commit.
    pub visibility: Vec<VisibilityPoint>,
    /// The propagation time CDF: the fraction of (write, location) pairs in which the write is
    /// visible at that location within `at` seconds of committing. For a single location, this is a
    /// fraction of writes.
    pub propagation: Vec<CurvePoint>,
    /// Stale reads by cause.
    pub causes: Vec<CausePoint>,
    /// Stale reads by cause in every phase other than `phase`. Per-location curves leave this
    /// empty.
    pub causes_by_phase: Vec<(Phase, Vec<CausePoint>)>,
    /// The stalest read in the whole run, or `None` if every read was fresh.
    pub(crate) stalest_read: Option<StalestRead>,
    /// Metrics over simulated time.
    pub timeline: Vec<TimelinePoint>,
    /// Per-location curves, omitting locations without data. Nesting is only one level deep.
    pub locations: Vec<Curves>,
}

impl Curves {
    /// Returns the scope for looking up this namespace and location in the summary.
    pub fn scope(&self) -> Scope {
        let scope = Scope::for_namespace(&self.namespace);
        match &self.location {
            Some(location) => scope.at(location),
            None => scope,
        }
    }

    /// Removes everything that describes stale reads, here and at each location.
    pub(crate) fn remove_staleness(&mut self) {
        let Curves {
            stale_by,
            versions_behind,
            visibility,
            propagation,
            causes,
            causes_by_phase,
            stalest_read,
            timeline,
            locations,
            case: _,
            namespace: _,
            location: _,
            phase: _,
            latency: _,
        } = self;

        for points in [stale_by, versions_behind, propagation] {
            points.clear();
        }
        visibility.clear();
        causes.clear();
        causes_by_phase.retain(|(phase, _)| phase.stage == Stage::Before);
        *stalest_read = None;
        timeline.retain(|point| point.metric != TimelineMetric::StaleRate);
        locations.iter_mut().for_each(Curves::remove_staleness);
    }
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub struct CurvePoint {
    /// The x-coordinate.
    pub at: f64,
    /// The y-coordinate, with its confidence interval.
    pub estimate: IntervalEstimate,
}

/// A point on a t-visibility curve: how likely a read is to be fresh `at` seconds after a commit.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct VisibilityPoint {
    /// The measurement method: `threshold` (time to visibility), `probe` (probe reads), or `reads`
    /// (client reads).
    pub source: &'static str,
    /// The reader's location: `own` (same as the writer), `elsewhere`, or `*` (any).
    pub from: &'static str,
    /// Seconds since the commit.
    pub at: f64,
    /// Probability that a read is fresh.
    pub fresh: IntervalEstimate,
}

/// The read with the highest staleness (time since the missed write).
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct StalestRead {
    pub(crate) seconds: f64,
    pub(crate) cause: Cause,
}

/// The stale reads attributed to one cause.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct CausePoint {
    /// Why these reads were stale.
    pub cause: Cause,
    /// The stale reads with this cause, as a fraction of all reads.
    pub read_fraction: IntervalEstimate,
    /// The stale reads with this cause, as a fraction of all stale reads. `None` if every read was
    /// fresh.
    pub stale_read_fraction: Option<IntervalEstimate>,
    /// The number of stale reads with this cause, summed over trials.
    pub count: u64,
}

edgelag_base::named! {
    /// A metric in `timeline.csv`.
    ///
    /// Per-location timelines include only `StaleRate`, `HitRatio`, and `ReadLatencyMean`.
    /// `Utilization` and `QueueLength` are server metrics.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum TimelineMetric {
        /// The fraction of successful reads that were stale.
        StaleRate = "stale_rate",
        /// The fraction of reads served by any cache tier.
        HitRatio = "hit_ratio",
        /// Mean read latency.
        ReadLatencyMean = "read.mean",
        /// 99th-percentile read latency.
        ReadLatencyP99 = "read.p99",
        /// Successful reads per second.
        ReadThroughput = "read.throughput",
        /// Successful writes per second.
        WriteThroughput = "write.throughput",
        /// The fraction of reads that failed. Omitted if no operation failed.
        ReadErrorRate = "read.error_rate",
        /// The fraction of writes, updates, and deletes that failed. Omitted if no operation
        /// failed.
        WriteErrorRate = "write.error_rate",
        /// Reads per second that reached the replicas. Reported only for cases with incidents.
        OriginRequests = "origin_requests",
        /// Server utilization at a location, averaged over at least a minute within the same phase.
        Utilization = "utilization",
        /// The mean number of requests waiting for a server.
        QueueLength = "queue_length",
    }
}

impl TimelineMetric {
    /// Returns the unit that this metric is measured in.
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

/// A metric's value over one interval of simulated time.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct TimelinePoint {
    /// The interval's start time, in seconds.
    pub from: f64,
    /// The interval's end time, in seconds.
    pub to: f64,
    /// The metric, which determines the unit of `estimate`.
    pub metric: TimelineMetric,
    /// The measured value, with its confidence interval.
    pub estimate: IntervalEstimate,
}

/// Computes each namespace's curves over the full trial duration.
pub fn curves(trials: &CaseTrials) -> Vec<Curves> {
    curves_for_phase(trials, &Phases::new(trials), None)
}

/// Computes the curves shown in reports.
///
/// If the case has incidents, the distributions cover only the periods when an incident is in
/// progress. Mixing phases would make the result depend on the trial length.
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

/// The shared inputs for building one namespace's curves.
struct CurveSource<'a> {
    period: &'a PhaseTrials<'a>,
    namespace_index: usize,
    /// Per-trial counters spanning all phases. Timelines are built from these.
    full_counters: Vec<&'a NamespaceCounters>,
    /// The effective sample size for the whole run, before scaling to a phase.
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

    /// Builds the namespace-wide curves, with the per-location curves nested inside.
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
            visibility: visibility::overall(case, self.namespace_index, trial_counters, sample),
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

    /// Builds one location's curves, or returns `None` if the location has no counters.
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

        let delays = &case.plan.namespaces[self.namespace_index]
            .observation
            .delays;

        Some(Curves {
            case: case.label.clone(),
            namespace: namespace.name.clone(),
            location: Some(case.locations[location].name.clone()),
            phase: self.period.phase.clone(),
            latency: latency::for_location(&trial_counters, &sample),
            stale_by: staleness::location_stale_by(&trial_counters, &sample),
            versions_behind: staleness::location_versions_behind(&trial_counters, &sample),
            visibility: visibility::for_location(delays, &trial_counters, &sample),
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
