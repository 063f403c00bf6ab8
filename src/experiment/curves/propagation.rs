//! Builds propagation curves, which show the fraction of writes that are visible at a location
//! within a given time after commit.

use std::collections::BTreeSet;

use edgelag_base::{Duration, NamespaceIx};
use edgelag_model::case::MetricName;
use edgelag_sim::counters::LogHistogram;
use edgelag_stats::{Histogram, KaplanMeier, Resolution};

use super::CurvePoint;
use super::grid::grid;
use crate::incidents::phases::PhaseTrials;
use crate::trials::{EffectiveSample, MaxStaleness, per_trial};

/// The Kaplan-Meier distribution of write propagation time (the `staleness` metric) at each
/// location.
///
/// A write that is still propagating when its trial ends is right-censored. If there is too little
/// data to estimate its propagation time, it never counts as propagated, so a curve may end below
/// 100%.
pub(super) struct PropagationCurves {
    trial_count: usize,
    /// One distribution per location, or `None` if the location has no counters.
    by_location: Vec<Option<KaplanMeier>>,
}

impl PropagationCurves {
    /// Builds the distributions for the namespace at `index`.
    pub(super) fn new(period: &PhaseTrials, index: usize) -> PropagationCurves {
        let trials = period.full_trials;
        let case = trials.case;
        let namespace = &case.plan.namespaces[index];
        let longest_overall =
            MaxStaleness::for_namespace(trials, NamespaceIx::from_position(index));

        let by_location = (0..case.locations.len()).map(|location| {
            let trial_counters = trials.location_counters(index, location)?;
            let longest = longest_overall.at_location(case, namespace, &trial_counters);
            let trial_counters = period.trials().location_counters(index, location)?;
            Some(
                longest.distribution(&per_trial(&trial_counters, |counters| {
                    &counters.stale_times
                })),
            )
        });

        PropagationCurves {
            trial_count: trials.trials.len(),
            by_location: by_location.collect(),
        }
    }

    /// Returns the propagation time CDF over all (write, location) pairs.
    pub(super) fn overall(&self, sample: &EffectiveSample) -> Vec<CurvePoint> {
        let locations: Vec<&KaplanMeier> = self.by_location.iter().flatten().collect();

        let mut durations = Histogram::new(Resolution::Fine);
        for nanos in locations.iter().flat_map(|location| location.durations()) {
            durations.record(nanos);
        }

        let mut times = grid(&[&durations]);
        if durations.min() == Some(0) {
            times.insert(0, 0);
        }
        self.curve(&locations, &times, sample)
    }

    /// Returns one location's propagation time CDF, at a lower resolution than `overall`.
    pub(super) fn for_location(
        &self,
        location: usize,
        sample: &EffectiveSample,
    ) -> Vec<CurvePoint> {
        let Some(distribution) = &self.by_location[location] else {
            return Vec::new();
        };

        let mut durations = LogHistogram::default();
        for nanos in distribution.durations() {
            durations.record_times(Duration::from_nanos(nanos), 1);
        }

        // The CDF is flat across empty buckets, so evaluate it only at the edges of nonempty ones.
        let steps = durations
            .steps()
            .flat_map(|step| step.saturating_sub(1)..=step);
        let times: BTreeSet<u64> = steps
            .map(|step| LogHistogram::upper_bound(step).as_nanos())
            .collect();
        self.curve(&[distribution], &Vec::from_iter(times), sample)
    }

    /// Pools `locations` and evaluates their CDF at `times`, given in nanoseconds in ascending
    /// order.
    fn curve(
        &self,
        locations: &[&KaplanMeier],
        times: &[u64],
        sample: &EffectiveSample,
    ) -> Vec<CurvePoint> {
        let mut points = Vec::new();
        for &nanos in times {
            let mut counts = vec![(0, 0); self.trial_count];
            for location in locations {
                let local_counts = location.ended_within(Resolution::Fine.bucket_max(nanos));
                for ((ended, total), (local_ended, local_total)) in
                    counts.iter_mut().zip(local_counts)
                {
                    *ended += local_ended;
                    *total += local_total;
                }
            }

            if let Some(estimate) = sample
                .for_tracked_writes()
                .fraction(MetricName::FreshAtCommit, &counts)
            {
                let at = nanos as f64 / 1e9;
                points.push(CurvePoint { at, estimate });
            }
        }
        points
    }
}
