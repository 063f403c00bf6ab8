//! Computes the rows that put another row's value in perspective, such as the average machine next to
//! the busiest.

use edgelag_base::{KeyId, Time};
use edgelag_experiment::{Candidate, MetricValue};
use edgelag_model::case::{MetricKey, MetricName, Stat};
use edgelag_model::station::{ServerRole, StationOwner};

use super::outages::downtime_elsewhere;

/// A value that follows from a measured one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Derived {
    /// The utilization of the average machine, if it differs from that of the busiest.
    AverageMachine,
    /// The utilization that the hottest key causes on its machine, if it explains most of that gap.
    HottestKey,
    /// The highest count in any trial, if the mean would mislead about it.
    WorstTrial,
    /// The longest downtime outside the hardest-hit locations.
    Elsewhere,
}

impl Derived {
    pub(super) fn for_metric(metric: MetricKey) -> &'static [Derived] {
        match (metric.name, metric.stat) {
            (MetricName::Utilization, _) => &[Derived::AverageMachine, Derived::HottestKey],
            (MetricName::LostWrites | MetricName::FailedRequests, Stat::PerIncident) => {
                &[Derived::WorstTrial]
            }
            (MetricName::LongestOutage, _) => &[Derived::Elsewhere],
            _ => &[],
        }
    }

    pub(super) fn label(self) -> &'static str {
        match self {
            Derived::AverageMachine => "on the average machine",
            Derived::HottestKey => "from the hottest key",
            Derived::WorstTrial => "in the worst trial",
            Derived::Elsewhere => "at other locations",
        }
    }

    /// Derives this value from the `measured` value of `metric`. Returns `None` if it would add
    /// nothing, or isn't known.
    pub(super) fn value(
        self,
        candidate: &Candidate,
        metric: MetricKey,
        measured: &MetricValue,
    ) -> Option<MetricValue> {
        let shares = || LoadShares::new(candidate, measured);
        let number = match self {
            Derived::AverageMachine => measured.value() * shares()?.average_machine,
            Derived::HottestKey => measured.value() * shares()?.hottest_key?,
            Derived::WorstTrial => much_worse_trial(measured)?,
            Derived::Elsewhere => downtime_elsewhere(candidate, metric, measured)?,
        };

        let mut derived = measured.clone();
        derived.estimate.value = number;
        derived.estimate.interval = None;
        derived.variation.lower_bound = None;
        derived.is_lower_bound = false;
        Some(derived)
    }
}

fn much_worse_trial(mean: &MetricValue) -> Option<f64> {
    const MIN_RATIO: f64 = 3.0;
    const MIN_EXCESS: f64 = 10.0;

    let excess = mean.variation.deviations.iter().copied().reduce(f64::max)?;
    let highest = (mean.value() + excess).round();
    (excess >= MIN_EXCESS && highest >= MIN_RATIO * mean.value()).then_some(highest)
}

/// Loads as fractions of the busiest machine's, which is the only one that trials measure.
struct LoadShares {
    average_machine: f64,
    hottest_key: Option<f64>,
}

impl LoadShares {
    /// Returns `None` if the load is even, or if it isn't proportional to the keys' popularity.
    fn new(candidate: &Candidate, utilization: &MetricValue) -> Option<LoadShares> {
        /// Retries pile up on the busiest machine. This many per operation are too few to matter.
        const MAX_RETRIES: f64 = 0.01;
        /// An average at this fraction of the busiest load tells a reader nothing new.
        const EVEN_LOAD: f64 = 0.9;

        let case = candidate.case();
        let index = case.find_namespace(utilization.namespace.as_deref()?)?;
        let station = case.stations.iter().find(|station| {
            station.owner == StationOwner::Namespace(index, ServerRole::Replicas)
                && utilization.location.as_ref() == Some(&case.locations[station.at].name)
        })?;

        let namespace = &case.namespaces[index];
        let retries = candidate.value(MetricKey::for_all_ops(MetricName::Retries, Stat::Mean));
        let mut clients = case.clients(index);
        let mut faults = case.faults_affecting(index);
        if namespace.has_caches()
            || retries.is_ok_and(|retries| retries.value() > MAX_RETRIES)
            || clients.any(|group| group.read_keys.is_some() || group.write_keys.is_some())
            || faults.any(|(_, fault)| fault.effect.machines().is_some())
        {
            return None;
        }

        let (sharding, popularity) = (&station.sharding, namespace.catalog.popularity());
        let average_machine = 1.0 / sharding.imbalance(popularity);
        let all_machines = average_machine * f64::from(sharding.machines);
        let hottest_key = all_machines * popularity.fraction(KeyId(0), Time::ZERO);
        let explains_gap =
            sharding.machine_for(KeyId(0)) == 0 && hottest_key >= (1.0 - average_machine) / 2.0;

        (average_machine < EVEN_LOAD).then_some(LoadShares {
            average_machine,
            hottest_key: explains_gap.then_some(hottest_key),
        })
    }
}
