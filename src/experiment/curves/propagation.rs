//! How writes spread: the share that each location serves by some time.

use std::collections::BTreeSet;

use edgelag_base::{Duration, NamespaceIx};
use edgelag_model::case::MetricName;
use edgelag_sim::counters::LogHistogram;
use edgelag_stats::{Histogram, KaplanMeier, Resolution};

use super::CurvePoint;
use super::grid::grid;
use crate::incidents::phases::PhaseTrials;
use crate::trials::{EffectiveSample, MaxStaleness, per_trial};

/// The distribution of `staleness` at each location of a case. If it is partly hidden, the curves
/// count only what is known, and stay below 100%.
pub(super) struct PropagationCurves {
    trial_count: usize,
    /// `None` for locations without counts.
    by_location: Vec<Option<KaplanMeier>>,
}

impl PropagationCurves {
    /// For the namespace at this position.
    pub(super) fn new(period: &PhaseTrials, index: usize) -> PropagationCurves {
        let trials = period.full_trials;
        let case = trials.case;
        let namespace = &case.namespaces[index];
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

    /// The share of the pairs of a write and a location, by the time since the commit.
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

    /// The share of the writes for the location at this position, with fewer points.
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

        // The curve changes between a step with values and the one before it.
        let steps = durations
            .steps()
            .flat_map(|step| step.saturating_sub(1)..=step);
        let times: BTreeSet<u64> = steps
            .map(|step| LogHistogram::upper_bound(step).as_nanos())
            .collect();
        self.curve(&[distribution], &Vec::from_iter(times), sample)
    }

    /// The shares over all `locations` at ascending `times` in nanoseconds.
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
