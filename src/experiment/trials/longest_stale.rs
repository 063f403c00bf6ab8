//! The longest time for which an old value could be read, from all that the trials saw.

use edgelag_base::{Duration, NamespaceIx};
use edgelag_model::case::{Case, Namespace, TailAssumption};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{LocationCounters, StaleTimes, WeightSums};
use edgelag_stats::KaplanMeier;

use super::case_trials::{CaseTrials, per_trial};

/// The maximum of `staleness`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MaxStaleness {
    pub(crate) nanos: u64,
    /// The longest time that the scenario allows; [`Duration::MAX`] if nothing limits it.
    pub(crate) bound: Duration,
    /// Whether old values outlived the trials, so that the followed writes are no fair sample.
    is_censored: bool,
    /// How often a typical followed write was counted; 1 without a sample.
    pub(crate) weight: f64,
}

impl MaxStaleness {
    /// At any location.
    pub(crate) fn for_namespace(trials: &CaseTrials, index: NamespaceIx) -> MaxStaleness {
        let case = trials.case;
        let trial_counters = trials.namespace_counters(index.index());
        let totals = per_trial(&trial_counters, |counters| &counters.all);

        let mut evidence = Evidence::new(&case.namespaces[index], &totals);
        for counters in &trial_counters {
            let time_to_visibility = counters.thresholds.later.max().unwrap_or(0);
            evidence.ended = evidence.ended.max(time_to_visibility);
        }

        let tail = TailAssumption::for_month(case, index, trials.longest_queue_wait());
        let is_censored = evidence.is_censored(case);
        MaxStaleness {
            nanos: evidence.longest(is_censored),
            bound: case.staleness_bound(index, tail),
            is_censored,
            weight: WeightSums::typical(
                trial_counters
                    .iter()
                    .map(|counters| counters.followed_weights),
            ),
        }
    }

    /// At one location, if `self` is the overall maximum.
    pub(crate) fn at_location(
        self,
        case: &Case,
        namespace: &Namespace,
        trial_counters: &[&LocationCounters],
    ) -> MaxStaleness {
        // A location has fewer observations, so by chance they may look as if they were cut short.
        let evidence = Evidence::new(namespace, trial_counters);
        let is_censored = self.is_censored && evidence.is_censored(case);
        MaxStaleness {
            nanos: evidence.longest(is_censored),
            is_censored,
            ..self
        }
    }

    /// Narrows the maximum to what `tallies` saw in one phase.
    pub(crate) fn in_phase(
        self,
        namespace: &Namespace,
        trial_counters: &[&LocationCounters],
    ) -> MaxStaleness {
        MaxStaleness {
            nanos: Evidence::new(namespace, trial_counters).max_observed(),
            ..self
        }
    }

    /// The distribution of the times of followed writes, if `self` is their maximum.
    pub(crate) fn distribution(self, trials: &[&StaleTimes]) -> KaplanMeier {
        let distribution = KaplanMeier::new(&per_trial(trials, |times| &times.sample), self.weight);
        if self.is_censored {
            distribution
        } else {
            distribution.impute_unresolved(self.nanos)
        }
    }
}

/// The longest times that each kind of observation showed, in nanoseconds; 0 if it showed none.
#[derive(Default)]
struct Evidence {
    /// The age of a stale read or a stale probe. How much longer its value lasted is not known.
    read: u64,
    /// A time whose end was seen.
    ended: u64,
    /// The age of an old value at the end of the trial.
    at_trial_end: u64,
    /// How long such a value would last without further traffic.
    projected: u64,
}

impl Evidence {
    fn new(namespace: &Namespace, trial_counters: &[&LocationCounters]) -> Evidence {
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

    /// Whether longer trials may show much longer times.
    ///
    /// Old values of the last writes nearly always outlive a trial. That matters only if they would
    /// not end like the earlier ones did.
    fn is_censored(&self, case: &Case) -> bool {
        // Faults end with the trial, so the projection of such a value says nothing.
        let outlasts_all_others = self.at_trial_end > self.ended;
        let would_last_longer = is_clearly_longer(self.projected, self.max_observed());

        // Nothing tells when the old value of a write that was not followed ends.
        let has_long_untracked_staleness = is_clearly_longer(self.read, self.ended)
            && self.read as f64 / 1e9 > case.duration.as_secs_f64() / 2.0;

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

/// Whether a time exceeds another by more than a fifth.
fn is_clearly_longer(nanos: u64, other: u64) -> bool {
    nanos as f64 > 1.2 * other as f64
}

/// The greatest age of a stale read, of a stale get of an update, or of a stale probe.
fn max_read_staleness(namespace: &Namespace, counters: &LocationCounters) -> u64 {
    let mut oldest = 0;
    for op in [OpKind::Read, OpKind::Update] {
        oldest = oldest.max(counters.op(op).checked.max_overdue);
    }

    for (delay, probes) in namespace.visibility.delays.iter().zip(&counters.probes) {
        if probes.iter().any(|fresh| fresh.hits < fresh.of) {
            oldest = oldest.max(delay.as_nanos());
        }
    }
    oldest
}
