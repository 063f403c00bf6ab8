//! The longest time for which an old value could be read, from all that the trials saw.

use edgelag_base::{Duration, NamespaceIx};
use edgelag_model::case::{Case, Namespace, Tail};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{LocationTally, StaleTimes, WeightSums};
use edgelag_stats::KaplanMeier;

use super::case_trials::{CaseTrials, per_trial};

/// The maximum of `staleness`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LongestStale {
    pub(crate) nanos: u64,
    /// The longest time that the scenario allows; [`Duration::MAX`] if nothing limits it.
    pub(crate) bound: Duration,
    /// Whether old values outlived the trials, so that the followed writes are no fair sample.
    is_cut_short: bool,
    /// How often a typical followed write was counted; 1 without a sample.
    pub(crate) weight: f64,
}

impl LongestStale {
    /// At any location.
    pub(crate) fn anywhere(outcome: &CaseTrials, index: NamespaceIx) -> LongestStale {
        let case = outcome.case;
        let tallies = outcome.namespace_tallies(index.index());
        let all = per_trial(&tallies, |tally| &tally.all);

        let mut evidence = Evidence::new(&case.namespaces[index], &all);
        for tally in &tallies {
            let threshold = tally.thresholds.later.max().unwrap_or(0);
            evidence.ended = evidence.ended.max(threshold);
        }

        let tail = Tail::for_month(case, index, outcome.longest_queue_wait());
        let is_cut_short = evidence.is_cut_short(case);
        LongestStale {
            nanos: evidence.longest(is_cut_short),
            bound: case.staleness_bound(index, tail),
            is_cut_short,
            weight: WeightSums::typical(tallies.iter().map(|tally| tally.followed_weights)),
        }
    }

    /// At one location, if `self` is the overall maximum.
    pub(crate) fn at(
        self,
        case: &Case,
        namespace: &Namespace,
        tallies: &[&LocationTally],
    ) -> LongestStale {
        // A location has fewer observations, so by chance they may look as if they were cut short.
        let evidence = Evidence::new(namespace, tallies);
        let is_cut_short = self.is_cut_short && evidence.is_cut_short(case);
        LongestStale {
            nanos: evidence.longest(is_cut_short),
            is_cut_short,
            ..self
        }
    }

    /// Narrows the maximum to what `tallies` saw in one phase.
    pub(crate) fn in_phase(
        self,
        namespace: &Namespace,
        tallies: &[&LocationTally],
    ) -> LongestStale {
        LongestStale {
            nanos: Evidence::new(namespace, tallies).seen(),
            ..self
        }
    }

    /// The distribution of the times of followed writes, if `self` is their maximum.
    pub(crate) fn distribution(self, trials: &[&StaleTimes]) -> KaplanMeier {
        let distribution = KaplanMeier::new(&per_trial(trials, |times| &times.sample), self.weight);
        if self.is_cut_short {
            distribution
        } else {
            distribution.with_hidden_ending_at(self.nanos)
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
    outliving: u64,
    /// How long such a value would last without further traffic.
    projected: u64,
}

impl Evidence {
    fn new(namespace: &Namespace, tallies: &[&LocationTally]) -> Evidence {
        let mut evidence = Evidence::default();
        for tally in tallies {
            let times = &tally.stale_times;
            evidence.read = evidence.read.max(oldest_read(namespace, tally));
            evidence.ended = evidence.ended.max(times.sample.ended.max());
            evidence.outliving = evidence.outliving.max(times.oldest_at_end);
            evidence.projected = evidence.projected.max(times.projected);
        }
        evidence
    }

    fn seen(&self) -> u64 {
        self.read.max(self.ended).max(self.outliving)
    }

    /// Whether longer trials may show much longer times.
    ///
    /// Old values of the last writes nearly always outlive a trial. That matters only if they would
    /// not end like the earlier ones did.
    fn is_cut_short(&self, case: &Case) -> bool {
        // Faults end with the trial, so the projection of such a value says nothing.
        let outlasts_all_others = self.outliving > self.ended;
        let would_last_longer = is_clearly_longer(self.projected, self.seen());

        // Nothing tells when the old value of a write that was not followed ends.
        let is_read_to_the_end = is_clearly_longer(self.read, self.ended)
            && self.read as f64 / 1e9 > case.duration.as_secs_f64() / 2.0;

        outlasts_all_others || would_last_longer || is_read_to_the_end
    }

    fn longest(&self, is_cut_short: bool) -> u64 {
        if is_cut_short {
            self.seen()
        } else {
            self.seen().max(self.projected)
        }
    }
}

/// Whether a time exceeds another by more than a fifth.
fn is_clearly_longer(nanos: u64, other: u64) -> bool {
    nanos as f64 > 1.2 * other as f64
}

/// The greatest age of a stale read, of a stale get of an update, or of a stale probe.
fn oldest_read(namespace: &Namespace, tally: &LocationTally) -> u64 {
    let mut oldest = 0;
    for op in [OpKind::Read, OpKind::Update] {
        oldest = oldest.max(tally.op(op).checked.max_overdue);
    }

    for (delay, probes) in namespace.visibility.delays.iter().zip(&tally.probes) {
        if probes.iter().any(|fresh| fresh.hits < fresh.of) {
            oldest = oldest.max(delay.as_nanos());
        }
    }
    oldest
}
