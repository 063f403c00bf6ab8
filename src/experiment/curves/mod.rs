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
use edgelag_sim::counters::NamespaceTally;
use edgelag_sim::oracle::Cause;
use edgelag_stats::Estimate;

use crate::incidents::phases::{PhaseTrials, Phases};
use crate::scope::Scope;
use crate::trials::{CaseTrials, EffectiveSample, per_trial};
use propagation::Propagation;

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
    pub overdue: Vec<CurvePoint>,
    /// The share of reads that are at most `at` versions behind.
    pub behind: Vec<CurvePoint>,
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
    pub estimate: Estimate,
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
    pub fresh: Estimate,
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
    pub of_reads: Estimate,
    /// The share of all stale reads.
    pub of_stale: Option<Estimate>,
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
            | Self::Utilization => Unit::Share,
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
    pub estimate: Estimate,
}

/// Returns each namespace's curves over whole trials.
pub fn curves(outcome: &CaseTrials) -> Vec<Curves> {
    curves_in(outcome, &Phases::new(outcome), None)
}

/// Returns the curves that users see. With incidents, the distributions cover the time during them,
/// because a mix of phases would depend on the trial length.
pub(crate) fn reported_curves(outcome: &CaseTrials) -> Vec<Curves> {
    let phases = Phases::new(outcome);
    let during = phases
        .has_incidents()
        .then_some(Phase::for_all(Stage::During));
    curves_in(outcome, &phases, during.as_ref())
}

fn curves_in(outcome: &CaseTrials, phases: &Phases, phase: Option<&Phase>) -> Vec<Curves> {
    let period = PhaseTrials::new(outcome, phases, phase);
    let mut all: Vec<Curves> = (0..outcome.case.namespaces.len())
        .map(|index| CurveSource::new(&period, index).everywhere())
        .collect();

    for other in phases.iter().filter(|&other| Some(other) != phase) {
        let period = PhaseTrials::new(outcome, phases, Some(other));
        for (index, curves) in all.iter_mut().enumerate() {
            let totals = per_trial(&period.trials().namespace_tallies(index), |tally| {
                &tally.all
            });
            let sample = period.narrow(EffectiveSample::new(outcome, index));
            curves
                .causes_by_phase
                .push((other.clone(), causes::observed(&totals, &sample)));
        }
    }
    all
}

/// What all curves of a namespace are made from.
struct CurveSource<'a> {
    period: &'a PhaseTrials<'a>,
    /// The position of the namespace in its case.
    index: usize,
    /// The counts of whole trials, which have the timelines.
    whole: Vec<&'a NamespaceTally>,
    /// The effective sample of whole trials.
    sample: EffectiveSample,
    propagation: Propagation,
}

impl<'a> CurveSource<'a> {
    fn new(period: &'a PhaseTrials<'a>, index: usize) -> CurveSource<'a> {
        CurveSource {
            period,
            index,
            whole: period.whole.namespace_tallies(index),
            sample: EffectiveSample::new(period.whole, index),
            propagation: Propagation::new(period, index),
        }
    }

    /// The curves over all locations, which contain those of each.
    fn everywhere(&self) -> Curves {
        let case = self.period.trials().case;
        let namespace = &case.namespaces[self.index];
        let tallies = &self.period.trials().namespace_tallies(self.index);
        let totals = per_trial(tallies, |tally| &tally.all);
        let sample = &self.period.narrow(self.sample);

        let locations = (0..case.locations.len()).filter_map(|location| self.of_location(location));

        Curves {
            case: case.label.clone(),
            namespace: namespace.name.clone(),
            location: None,
            phase: self.period.phase.clone(),
            latency: latency::everywhere(&totals, sample),
            overdue: staleness::overdue_everywhere(tallies, sample),
            behind: staleness::behind_everywhere(&totals, sample),
            visibility: visibility::everywhere(namespace, tallies, sample),
            propagation: self.propagation.of_pairs(sample),
            causes: causes::everywhere(&totals, sample),
            causes_by_phase: Vec::new(),
            stalest_read: causes::stalest_read(&per_trial(&self.whole, |tally| &tally.all)),
            timeline: timeline::everywhere(&self.whole, &self.sample),
            locations: locations.collect(),
        }
    }

    /// The curves of the location at this position; `None` if nothing was counted there.
    fn of_location(&self, location: usize) -> Option<Curves> {
        let case = self.period.trials().case;
        let namespace = &case.namespaces[self.index];
        let tallies = self
            .period
            .trials()
            .location_tallies(self.index, location)?;
        let whole = self.period.whole.location_tallies(self.index, location)?;
        let sample = self.period.narrow(self.sample).at(&tallies);

        Some(Curves {
            case: case.label.clone(),
            namespace: namespace.name.clone(),
            location: Some(case.locations[location].name.clone()),
            phase: self.period.phase.clone(),
            latency: latency::of_location(&tallies, &sample),
            overdue: staleness::overdue_of_location(&tallies, &sample),
            behind: staleness::behind_of_location(&tallies, &sample),
            visibility: visibility::of_location(namespace, &tallies, &sample),
            propagation: self.propagation.of_location(location, &sample),
            causes: causes::observed(&tallies, &sample),
            causes_by_phase: Vec::new(),
            stalest_read: causes::stalest_read(&whole),
            timeline: timeline::of_location(
                &whole,
                &self.whole[0].timeline,
                &self.sample.at(&whole),
            ),
            locations: Vec::new(),
        })
    }
}
