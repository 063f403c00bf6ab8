//! Gives the servers, links and quotas of a sampled trial their full load.
//!
//! A first pass through the trial has no waits, and measures the load of each resource.
//! [`QueueRules`] say which queues may be simulated alone (`lone_queue.rs`). If there are any,
//! each request of a second pass draws its wait from them.

mod lone_queue;
mod queue;

use std::cmp::Reverse;

use edgelag_base::{Duration, GarbageCollection, RngStream, StationIx, Time};
use edgelag_model::case::{Case, Load, QueueModel, QueueRules, Resource, UnknownQueue};
use edgelag_model::station::{StationOwner, StationSpec};

use crate::counters::Observations;
use crate::full_load::queue::{Queue, measured_seconds};
use crate::server::demand::{LinkDemand, StationDemand};
use crate::trial::full_load::FullLoad;
use crate::trial::{OnProgress, Part, Trial};
use crate::trial_error::TrialError;
use crate::world::World;

/// For each operation of the sample, all queues together simulate this many requests.
const REQUESTS_PER_OPERATION: f64 = 4.0;
/// Each queue gets at least this many.
const MIN_REQUESTS: f64 = 20_000.0;

/// Prepares a trial whose worlds all see the waits of its measured run.
pub(crate) fn settled_trial(case: &Case, number: u32) -> Trial<'_> {
    let mut trial = Trial::new(case, number, &|_| true);
    settle(&mut trial, &|_| true);
    trial
}

/// Lets all further worlds of a trial see the waits of its measured run. Returns the queue that
/// this leaves out, if any.
pub(crate) fn settle(trial: &mut Trial, on_progress: &OnProgress) -> Option<UnknownQueue> {
    trial.full_load.as_ref()?;
    // The next world of the trial reports an error.
    first_pass(trial, on_progress).ok()?.unknown_queue
}

/// Runs the traffic of a trial that has a [`FullLoad`].
pub(crate) fn run(trial: &mut Trial, on_progress: &OnProgress) -> Result<Observations, TrialError> {
    let observations = first_pass(trial, on_progress)?;
    if trial.full_load.as_ref().is_none_or(FullLoad::is_empty) {
        return Ok(observations);
    }

    // Most trials need one pass, so that has all the progress.
    Ok(run_pass(trial, &|_| on_progress(0.0))?.observations)
}

/// Runs a trial without waits, and then gives it the queues that a second pass needs.
fn first_pass(trial: &mut Trial, on_progress: &OnProgress) -> Result<Observations, TrialError> {
    let case = trial.case;
    let mut pass = run_pass(trial, on_progress)?;

    let rules = QueueRules::new(case);
    let mut steady = Vec::new();
    let mut unknown = Vec::new();
    for resource in case.resources() {
        let (load, queue) = pass.load_of(case, resource);
        match (rules.model(resource, load), queue) {
            (QueueModel::Unknown(queue), _) => unknown.push(queue),
            (QueueModel::Steady, Some(queue)) => steady.push((resource, queue)),
            // A quota delays nothing.
            (QueueModel::Quiet, _) | (QueueModel::Steady, None) => {}
        }
    }

    pass.observations.unknown_queue = unknown.into_iter().min_by_key(|it| Reverse(it.reach));
    if pass.observations.unknown_queue.is_none() {
        trial.full_load = Some(simulate_queues(trial, &steady)?);
    }
    Ok(pass.observations)
}

/// What one pass through a trial has measured.
struct Pass {
    observations: Observations,
    stations: Vec<StationDemand>,
    links: Vec<LinkDemand>,
}

impl Pass {
    /// Returns the mean number of busy servers during the busiest fault or peak.
    fn busy_in_incident(&self, case: &Case, station: StationIx) -> f64 {
        let tally = &self.observations.stations[station];
        let time = |nanos| Time::ZERO + Duration::from_nanos(nanos);

        // Only the trial knows when its random faults struck.
        let faults = self.observations.faults.iter();
        let during_faults =
            tally.mean_busy_servers(faults.map(|fault| time(fault.from)..time(fault.until)));
        case.incidents()
            .iter()
            .map(|incident| tally.mean_busy_servers(incident.periods().iter().cloned()))
            .fold(during_faults, f64::max)
    }

    /// The full load of a resource, with its queue unless it is a quota.
    fn load_of<'a>(&self, case: &'a Case, resource: Resource) -> (Load, Option<Queue<'a>>) {
        let queue = match resource {
            Resource::Servers(index) => Queue::for_servers(case, index, &self.stations[index]),
            Resource::Link(at) => {
                let bandwidth = case.bandwidth(at).expect("a resource is limited");
                Queue::for_link(case, bandwidth, &self.links[at])
            }
            Resource::Quota(index, limit) => {
                let reads = self.observations.namespaces[index].all.origin_requests;
                let reads = reads as f64 / measured_seconds(case);
                return (case.quota_load(index, limit, reads), None);
            }
        };

        let mut load = queue.load();
        if let Resource::Servers(index) = resource {
            load.busy_in_incident = self.busy_in_incident(case, index);
        }
        (load, Some(queue))
    }
}

/// Runs all keys in one world, which then has the whole load.
fn run_pass(trial: &mut Trial, on_progress: &OnProgress) -> Result<Pass, TrialError> {
    let mut world = World::new(trial, Part::Everything);
    world.run(on_progress)?;
    if world.has_given_up() {
        drop(world);
        trial.garbage_collection = GarbageCollection::Never;
        return run_pass(trial, &|_| on_progress(0.0));
    }

    Ok(Pass {
        stations: world.stations.take_demands(),
        links: world.stations.take_link_demands(),
        observations: world.finish(),
    })
}

fn simulate_queues(trial: &Trial, queues: &[(Resource, Queue)]) -> Result<FullLoad, TrialError> {
    let budget = REQUESTS_PER_OPERATION * trial.case.simulated_operations();
    let requests = (budget / queues.len() as f64).max(MIN_REQUESTS) as u64;

    let mut full_load = FullLoad::new();
    for (resource, queue) in queues {
        if trial.is_canceled() {
            return Err(TrialError::Canceled);
        }
        let rng = stream_of(trial, *resource).rng();
        full_load.insert(*resource, lone_queue::simulate(queue, requests, rng));
    }
    Ok(full_load)
}

/// The random stream of the queue of a resource.
fn stream_of(trial: &Trial, resource: Resource) -> RngStream {
    let of_location = |name, at| {
        let label = trial.streams.location(at);
        trial.rng_stream.named(name).substream(label)
    };

    match resource {
        Resource::Servers(station) => {
            let StationSpec { at, owner, .. } = trial.case.stations[station];
            match owner {
                StationOwner::Site => of_location("concurrency", at),
                StationOwner::Namespace(namespace, role) => trial
                    .stream(&trial.case.namespaces[namespace])
                    .named("concurrency")
                    .substream(trial.streams.location(at))
                    .substream(role as u64),
            }
        }
        Resource::Link(at) => of_location("link", at),
        Resource::Quota(namespace, _) => trial.stream(&trial.case.namespaces[namespace]),
    }
}
