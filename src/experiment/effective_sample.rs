//! The number of independent observations behind a share. All shares in summaries, curves and gates
//! get their intervals here. Operations that depend on a common event are not counted as
//! independent, because the bound for an event that never occurred would otherwise be too tight.

use super::CaseTrials;
use super::fault_intervals::random_fault_durations;
use edgelag_core::base::{NamespaceIx, Time};
use edgelag_core::case::{Case, Independent, Metric};
use edgelag_core::observe::{LocationTally, SiteTally};
use edgelag_core::stats::{Estimate, SampledEstimate, sampled_ratio, sampled_share};

/// The counts of independent events over all trials.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) struct EffectiveSample {
    trials: f64,
    /// Commits; infinite without writes, because then nothing can be stale.
    commits: f64,
    /// Read requests to the replicas.
    fetches: f64,
    /// The measured time divided by the duration of a random fault; `None` without random faults.
    faults: Option<f64>,
    /// The share of requests that find a free server, at the location where it is lowest. Such a
    /// request starts a new busy period; all requests that queue behind it depend on it.
    idle_share: f64,
}

impl EffectiveSample {
    /// For a namespace over all locations.
    pub(super) fn of(outcome: &CaseTrials, namespace: usize) -> EffectiveSample {
        let CaseTrials { case, trials, .. } = outcome;
        let tallies = || trials.iter().map(|trial| &trial.namespaces[namespace]);
        let clients = case
            .populations
            .iter()
            .filter(|clients| clients.namespace.index() == namespace);
        let is_written = clients
            .map(edgelag_core::case::Population::writes_per_second)
            .sum::<f64>()
            > 0.0;
        let commits: u64 = tallies().map(|tally| tally.commits).sum();
        let sites = |at: usize| {
            trials
                .iter()
                .filter_map(move |trial| trial.sites.get(at)?.as_deref())
        };
        let idle_shares = (0..case.sites.len()).filter_map(|at| idle_share(sites(at)));
        let sample = EffectiveSample {
            commits: if is_written || commits > 0 {
                commits as f64
            } else {
                f64::INFINITY
            },
            faults: fault_windows(case, namespace).map(|per_trial| per_trial * trials.len() as f64),
            idle_share: idle_shares.fold(1.0, f64::min),
            ..EffectiveSample::of_trials(trials.len())
        };
        sample.at(&tallies().map(|tally| &tally.all).collect::<Vec<_>>())
    }

    /// For a number of trials without further information.
    pub(super) fn of_trials(trials: usize) -> EffectiveSample {
        EffectiveSample {
            trials: trials as f64,
            commits: 0.0,
            fetches: 0.0,
            faults: None,
            idle_share: 1.0,
        }
    }

    /// For the servers of one location.
    pub(super) fn of_site(tallies: &[&SiteTally]) -> EffectiveSample {
        let idle_share = idle_share(tallies.iter().copied()).unwrap_or(1.0);
        EffectiveSample {
            idle_share,
            ..EffectiveSample::of_trials(tallies.len())
        }
    }

    /// The same for one location.
    pub(super) fn at(self, tallies: &[&LocationTally]) -> EffectiveSample {
        let fetches: u64 = tallies.iter().map(|tally| tally.origin_requests).sum();
        EffectiveSample {
            fetches: fetches as f64,
            ..self
        }
    }

    /// For isolated writes, which meet no other write, fault or outage; `per_trial` in each trial.
    pub(super) fn of_isolated_writes(self, per_trial: u64) -> EffectiveSample {
        EffectiveSample {
            commits: per_trial as f64 * self.trials,
            faults: None,
            ..self
        }
    }

    /// The same for a fraction of the time.
    pub(super) fn during(self, fraction: f64) -> EffectiveSample {
        let faults = self.faults.map(|faults| faults * fraction);
        EffectiveSample {
            commits: self.commits * fraction,
            fetches: self.fetches * fraction,
            faults,
            ..self
        }
    }

    /// Estimates the share of a metric from the hits and the total of each trial.
    pub(super) fn sampled_share<N: Copy + Into<u128>>(
        &self,
        metric: &str,
        counts: &[(N, N)],
    ) -> Option<SampledEstimate> {
        let total = counts.iter().map(|&(_, total)| total.into()).sum::<u128>() as f64;
        let independent =
            Metric::from_name(metric).map_or(Independent::Trials, |metric| metric.independent);
        // `as` saturates, so infinity becomes the greatest integer.
        sampled_share(counts, self.count(independent, total) as u64)
    }

    /// Estimates the mean number of events per operation, from the events and operations of each
    /// trial. A mean below 1 gets the interval of a share, because operations with several events
    /// are then rare.
    pub(super) fn sampled_mean(
        &self,
        metric: &str,
        counts: &[(u64, u64)],
    ) -> Option<SampledEstimate> {
        let events: Vec<(f64, u64)> = counts
            .iter()
            .map(|&(events, of)| (events as f64, of))
            .collect();
        let mean = sampled_ratio(&events)?;
        let highest = mean
            .estimate
            .interval
            .map_or(mean.estimate.value, |(_, high)| high);
        if highest < 1.0 {
            self.sampled_share(metric, counts)
        } else {
            Some(mean)
        }
    }

    /// The same as [`EffectiveSample::sampled_share`] without the deviations of the trials.
    pub(super) fn share(&self, metric: &str, counts: &[(u64, u64)]) -> Option<Estimate> {
        self.sampled_share(metric, counts)
            .map(|sampled| sampled.estimate)
    }

    /// The count is at least the number of trials, because trials are always independent.
    fn count(&self, independent: Independent, operations: f64) -> f64 {
        let count = match (independent, self.faults) {
            (Independent::Trials, _) => self.trials,
            (Independent::Operations, faults) => {
                (operations * self.idle_share).min(faults.unwrap_or(f64::INFINITY))
            }
            (Independent::Fetches, faults) => self.fetches.min(faults.unwrap_or(f64::INFINITY)),
            // Replicas may lack what a fault has blocked until the trial ends.
            (Independent::Writes, Some(_)) if self.commits.is_finite() => self.trials,
            (Independent::Writes, _) => self.commits,
            (Independent::WritesOrOperations, _) => {
                let of = |independent| self.count(independent, operations);
                of(Independent::Writes).min(of(Independent::Operations))
            }
        };
        count.max(self.trials)
    }
}

/// The share of requests that find a free server; `None` without requests.
fn idle_share<'t>(tallies: impl Iterator<Item = &'t SiteTally>) -> Option<f64> {
    let add = |(free, total), tally: &SiteTally| {
        (
            free + tally.waits.count_up_to(0),
            total + tally.waits.count() + tally.refused,
        )
    };
    let (free, total) = tallies.fold((0, 0), add);
    (total > 0).then(|| free as f64 / total as f64)
}

/// The measured time divided by the duration of a random fault; `None` without random faults.
///
/// Faults with rate r and mean duration d affect a share r d of the time. If none occurs in a time
/// T, then r < 3 / T with 95 % confidence and the share is below 3 d / T: the bound for T / d
/// independent observations. Operations that wait when the fault starts fail as well, so the
/// timeout is added to d.
fn fault_windows(case: &Case, namespace: usize) -> Option<f64> {
    let measured = case.horizon.since(case.warmup).as_nanos() as f64;
    let timeout = case.namespaces[namespace]
        .timeout
        .map_or(0.0, |timeout| timeout.as_nanos() as f64);
    let longest = random_fault_durations(case, NamespaceIx::from_position(namespace))
        .map(|duration| duration.length_biased_mean(case.horizon.since(Time::ZERO)))
        .reduce(f64::max)?;
    Some(measured / (longest + timeout).max(1.0))
}
