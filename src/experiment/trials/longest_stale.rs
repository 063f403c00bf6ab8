//! Estimates maximum staleness: the longest time an overwritten value stayed readable.
//!
//! Values that are still readable when a trial ends are right-censored, so this module also decides
//! whether to trust their projected lifetimes.

use edgelag_base::{Duration, NamespaceIx};
use edgelag_model::case::{Case, Namespace, NamespacePlan};
use edgelag_model::workload::OpKind;
use edgelag_plan::guarantees::{TailAssumption, staleness_bound};
use edgelag_sim::counters::{LocationCounters, StaleTimes, WeightSums};
use edgelag_stats::KaplanMeier;

use super::case_trials::{CaseTrials, per_trial};

/// The maximum of the `staleness` metric across all trials.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MaxStaleness {
    pub(crate) nanos: u64,
    /// The scenario's staleness bound, or [`Duration::MAX`] if unbounded.
    pub(crate) bound: Duration,
    /// How long a write can stay stale if it finds its key in a cache, which the trials may never
    /// see. If nothing limits that, it's the longest time that they did see.
    pub(crate) if_cached: Duration,
    /// Whether right-censoring is significant, meaning that longer trials might reveal much higher
    /// staleness.
    is_censored: bool,
    /// A typical tracked write's sampling weight, or 1 if sampling is off.
    pub(crate) weight: f64,
}

impl MaxStaleness {
    /// Computes a namespace's maximum staleness across all locations.
    pub(crate) fn for_namespace(trials: &CaseTrials, index: NamespaceIx) -> MaxStaleness {
        let case = trials.case;
        let trial_counters = trials.namespace_counters(index.index());
        let totals = per_trial(&trial_counters, |counters| &counters.all);

        let mut evidence = Evidence::new(&case.plan.namespaces[index], &totals);
        for counters in &trial_counters {
            let time_to_visibility = counters.time_to_visibility.later.max().unwrap_or(0);
            evidence.ended = evidence.ended.max(time_to_visibility);
        }

        let tail = TailAssumption::for_month(case, index, trials.longest_queue_wait());
        let is_censored = evidence.is_censored(case);
        let nanos = evidence.longest(is_censored);
        let bound = staleness_bound(case, index, tail);

        let if_cached = match cache_lifetime(&case.namespaces[index]).min(bound) {
            Duration::MAX => Duration::from_nanos(nanos),
            limit => limit,
        };
        MaxStaleness {
            nanos,
            bound,
            if_cached,
            is_censored,
            weight: WeightSums::typical(
                trial_counters
                    .iter()
                    .map(|counters| counters.tracked_weights),
            ),
        }
    }

    /// Narrows the namespace's maximum staleness to one location.
    pub(crate) fn at_location(
        self,
        case: &Case,
        namespace: &NamespacePlan,
        trial_counters: &[&LocationCounters],
    ) -> MaxStaleness {
        // One location's smaller sample can look censored by chance, so treat it as censored only
        // if the whole namespace is too.
        let evidence = Evidence::new(namespace, trial_counters);
        let is_censored = self.is_censored && evidence.is_censored(case);
        MaxStaleness {
            nanos: evidence.longest(is_censored),
            is_censored,
            ..self
        }
    }

    /// Recomputes the maximum staleness from one phase's counters.
    pub(crate) fn in_phase(
        self,
        namespace: &NamespacePlan,
        trial_counters: &[&LocationCounters],
    ) -> MaxStaleness {
        MaxStaleness {
            nanos: Evidence::new(namespace, trial_counters).max_observed(),
            ..self
        }
    }

    /// Builds the Kaplan-Meier staleness distribution for tracked writes. `self` must have been
    /// computed from the same `trials`.
    pub(crate) fn distribution(self, trials: &[&StaleTimes]) -> KaplanMeier {
        let distribution = self.observed(trials);
        if self.is_censored {
            distribution
        } else {
            distribution.impute_unresolved(self.nanos)
        }
    }

    /// Like [`MaxStaleness::distribution`], but leaves the longest censored windows unresolved.
    pub(crate) fn observed(self, trials: &[&StaleTimes]) -> KaplanMeier {
        KaplanMeier::new(&per_trial(trials, |times| &times.sample), self.weight)
    }
}

/// Returns how long it takes until every entry in every tier has been renewed.
pub(crate) fn cache_lifetime(namespace: &Namespace) -> Duration {
    let lifetimes = namespace
        .tiers()
        .map(|tier| tier.lifetimes().max_until_renewal());
    lifetimes.fold(Duration::ZERO, |sum, lifetime| sum + lifetime)
}

/// Maximum staleness by observation type, in nanoseconds. A field is 0 if it has no observations.
#[derive(Default)]
struct Evidence {
    /// Staleness seen by a read or probe. This is a lower bound, since the value may have lasted
    /// longer.
    read: u64,
    /// Longest stale period whose end was observed.
    ended: u64,
    /// Age of the oldest stale value still readable when a trial ended.
    at_trial_end: u64,
    /// Longest projected lifetime of any stale value still readable when a trial ended, assuming no
    /// further traffic.
    projected: u64,
}

impl Evidence {
    fn new(namespace: &NamespacePlan, trial_counters: &[&LocationCounters]) -> Evidence {
        let mut evidence = Evidence::default();
        for counters in trial_counters {
            let times = &counters.stale_times;
            evidence.read = evidence.read.max(max_read_staleness(namespace, counters));
            evidence.ended = evidence.ended.max(times.sample.ended.max());
            evidence.at_trial_end = evidence.at_trial_end.max(times.oldest_at_end);
            evidence.projected = evidence.projected.max(times.projected);
        }
        evidence
    }

    fn max_observed(&self) -> u64 {
        self.read.max(self.ended).max(self.at_trial_end)
    }

    /// Returns true if longer trials might reveal much higher staleness.
    ///
    /// A trial's last few writes almost always leave stale values behind. This right-censoring
    /// matters only if those values would stay stale longer than any earlier value did.
    fn is_censored(&self, case: &Case) -> bool {
        // If the longest stale period is still open when the trial ends, a fault may be prolonging
        // it. Its projected length is then unreliable, since faults end with the trial.
        let outlasts_all_others = self.at_trial_end > self.ended;
        let would_last_longer = is_clearly_longer(self.projected, self.max_observed());

        // For an untracked write, the end of the stale period is never observed.
        let has_long_untracked_staleness = is_clearly_longer(self.read, self.ended)
            && self.read as f64 / 1e9 > case.plan.duration.as_secs_f64() / 2.0;

        outlasts_all_others || would_last_longer || has_long_untracked_staleness
    }

    fn longest(&self, is_censored: bool) -> u64 {
        if is_censored {
            self.max_observed()
        } else {
            self.max_observed().max(self.projected)
        }
    }
}

/// Returns true if `nanos` exceeds `other` by more than 20%.
fn is_clearly_longer(nanos: u64, other: u64) -> bool {
    nanos as f64 > 1.2 * other as f64
}

/// Returns the maximum staleness seen by any read, read-modify-write, or probe, in nanoseconds.
fn max_read_staleness(namespace: &NamespacePlan, counters: &LocationCounters) -> u64 {
    let mut oldest = 0;
    for op in [OpKind::Read, OpKind::Update] {
        oldest = oldest.max(counters.op(op).checked.max_stale_by);
    }

    for (delay, probes) in namespace.observation.delays.iter().zip(&counters.probes) {
        if probes.iter().any(|fresh| fresh.hits < fresh.of) {
            oldest = oldest.max(delay.as_nanos());
        }
    }
    oldest
}
