//! Plans how to measure a namespace's write visibility: how long a write takes to reach readers.
//!
//! Observing every write at every location would be too slow, so by default each trial samples
//! writes to fit a budget. An *observation* is one probe read, or one write tracked at one
//! location. With 10,000 writes, 20 reader locations, and a budget of 20,000 observations, a trial
//! tracks at most 10% of its writes.

use edgelag_base::{Duration, Probability, Time};
use edgelag_model::cache::TierSpec;
use edgelag_model::case::{ClientGroup, Namespace, ObservationPlan};
use edgelag_model::replication::ReadPath;

use crate::sizing::TrialTimes;

/// Default write-tracking budget, in observations per client operation.
const TRACKING_BUDGET_PER_OPERATION: f64 = 0.2;

/// Default probe budget per client operation. Each probe is as expensive as a read.
const PROBES_PER_OPERATION: f64 = 0.05;

/// Floor on the per-trial observation budget. Short trials can afford the higher relative overhead.
const MIN_OBSERVATIONS: f64 = 4_000.0;

/// Cap on the per-trial observation budget. Precision barely improves beyond it.
const MAX_OBSERVATIONS: f64 = 20_000.0;

/// Shortest nonzero probe delay in the default 1-2-5 series (1 ms).
const FIRST_DELAY_NANOS: u64 = 1_000_000;

/// Floor on the longest default probe delay (10 s).
const MIN_LAST_DELAY_NANOS: u64 = 10_000_000_000;

/// The inputs needed to plan one namespace's visibility measurements.
pub(crate) struct ObservationPlanner<'a> {
    pub(crate) namespace: &'a Namespace,
    pub(crate) client_groups: Vec<&'a ClientGroup>,
    pub(crate) times: TrialTimes,
}

impl ObservationPlanner<'_> {
    /// Builds the plan, filling in defaults for anything that the scenario omits.
    pub(crate) fn plan(&self) -> ObservationPlan {
        let visibility = &self.namespace.visibility;
        let lifetime = self.stale_lifetime();

        let mut delays = visibility
            .delays
            .clone()
            .unwrap_or_else(|| default_delays(lifetime));
        delays.sort_unstable();
        delays.dedup();

        // Write tracking already provides the data for every visibility metric and chart, so probes
        // are opt-in unless the replication policy doesn't support tracking.
        let probed_fraction = visibility.observed_fraction.unwrap_or_else(|| {
            if visibility.wants_probes || !self.can_track_writes() {
                self.affordable_fraction(PROBES_PER_OPERATION, delays.len() * visibility.from.len())
            } else {
                Probability::ZERO
            }
        });

        let readers = visibility.readers.len() - self.namespace.standby.len();
        let tracked_fraction = if self.can_track_writes() {
            visibility.observed_fraction.unwrap_or_else(|| {
                self.affordable_fraction(
                    TRACKING_BUDGET_PER_OPERATION,
                    readers * self.tracking_cost(),
                )
            })
        } else {
            Probability::ZERO
        };

        let end = Time::ZERO + self.times.duration;
        ObservationPlan {
            delays,
            probed_fraction,
            tracked_fraction,
            examples_until: end.earlier_by(lifetime).max(Time::ZERO),
        }
    }

    /// Estimates the cost of tracking one write at one location, from 1 to `MAX_COST` observations.
    ///
    /// Each refill of the first cache tier triggers a visibility check. With a 20-second TTL in
    /// front of a 9-hour TTL, that is about 1,600 checks per write.
    fn tracking_cost(&self) -> usize {
        const ORDINARY_REFILLS: f64 = 50.0;
        const MAX_COST: f64 = 20.0;

        let Some(shortest) = self
            .namespace
            .tiers()
            .map(|tier| tier.lifetimes().mean_until_renewal())
            .min()
        else {
            return 1;
        };
        let refills = self.stale_lifetime().as_nanos() / shortest.as_nanos().max(1);
        (refills as f64 / ORDINARY_REFILLS).clamp(1.0, MAX_COST) as usize
    }

    /// Estimates how long the cache tiers, combined, keep serving an overwritten value.
    fn stale_lifetime(&self) -> Duration {
        let mut lifetime = Duration::ZERO;
        for tier in self.namespace.tiers() {
            lifetime += tier_stale_lifetime(tier);
        }

        // If stale entries never expire, settle for what a trial can observe: half the measurement
        // window.
        if lifetime == Duration::MAX {
            return self.times.measured().half();
        }
        lifetime
    }

    /// Returns whether replica state alone reveals when a write becomes visible.
    ///
    /// This requires that every write reach every replica and that each replica serve the version
    /// it holds. Otherwise, replica state wouldn't predict read results.
    fn can_track_writes(&self) -> bool {
        let policy = &self.namespace.policy;
        policy.reaches_all() && policy.read_path() != ReadPath::OtherVersion
    }

    /// Returns the largest fraction of writes that can be observed within the default budget.
    fn affordable_fraction(
        &self,
        budget_per_operation: f64,
        observations_per_write: usize,
    ) -> Probability {
        let seconds = self.times.measured().as_secs_f64();
        let operations_per_second: f64 = self
            .client_groups
            .iter()
            .map(|group| group.operations_per_second())
            .sum();
        let budget = (budget_per_operation * operations_per_second * seconds)
            .clamp(MIN_OBSERVATIONS, MAX_OBSERVATIONS);

        let writes = (self.writes_per_second() * seconds).max(1.0);
        let observations_for_all_writes = writes * observations_per_write.max(1) as f64;
        Probability::new((budget / observations_for_all_writes).min(1.0))
            .unwrap_or(Probability::ONE)
    }

    fn writes_per_second(&self) -> f64 {
        self.client_groups
            .iter()
            .map(|group| group.writes_per_second())
            .sum()
    }
}

/// Estimates how long `tier` keeps serving an overwritten value.
///
/// A purge can evict the value before it expires, so purging caps the estimate at one batch
/// interval plus twice the mean purge delay.
fn tier_stale_lifetime(tier: &TierSpec) -> Duration {
    let max_lifetime = tier.lifetimes().max_until_renewal();
    match &tier.purge {
        Some(purge) if purge.may_arrive() => max_lifetime
            .min(purge.batch + Duration::from_nanos_f64(2.0 * purge.mean_delay(max_lifetime))),
        _ => max_lifetime,
    }
}

/// Returns the default probe delays for caches that stay stale for `lifetime`. The caller must sort
/// and deduplicate them.
fn default_delays(lifetime: Duration) -> Vec<Duration> {
    let mut delays = vec![Duration::ZERO];

    // Start with a 1-2-5 series (1 ms, 2 ms, 5 ms, 10 ms, ...) that extends to at least `last`.
    let last = Duration::from_nanos((2 * lifetime.as_nanos()).max(MIN_LAST_DELAY_NANOS));
    'decades: for decade in 0..15 {
        for step in [1, 2, 5] {
            let delay = Duration::from_nanos(step * FIRST_DELAY_NANOS * 10u64.pow(decade));
            delays.push(delay);
            if delay >= last {
                break 'decades;
            }
        }
    }

    // The visibility curve is steepest while entries expire, so also probe at 10%, 20%, ..., 110%
    // of the lifetime.
    for tenths in 1..=11 {
        delays.push(Duration::from_nanos(lifetime.as_nanos() / 10 * tenths));
    }
    delays
}
