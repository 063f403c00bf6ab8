//! Gives the servers, links and quotas of a sampled trial their full load.
//!
//! Keys affect one another only through the load that they cause together. So the trial runs in
//! passes. Each measures the weighted requests to every resource (`loads.rs`), from which follow
//! their rates over time (`estimate.rs`). A resource that they can congest is then simulated alone
//! (`lone_queue.rs`), and in the next pass each request draws its wait or refusal from that. The
//! first pass has no waits. Passes end when the measured load equals the assumed load.

mod estimate;
mod loads;
mod lone_queue;
mod measured;
mod partitions;
mod queue;
mod segments;
mod shapes;
mod stability;
mod storms;

use std::collections::BTreeMap;

use edgelag_base::{Freeing, RngStream, Time};
use edgelag_model::case::Case;
use edgelag_model::quota::PartitionLimit;
use edgelag_model::station::{StationOwner, StationSpec};

use crate::counters::Observations;
use crate::full_load::estimate::{Estimator, LoadEstimate};
use crate::full_load::loads::Loads;
use crate::full_load::lone_queue::Effort;
use crate::full_load::queue::Queue;
use crate::full_load::shapes::Shapes;
use crate::full_load::stability::{Segments, changed_resource};
use crate::full_load::storms::may_never_recover;
use crate::trial::congestion::{Congestion, Resource, Waits};
use crate::trial::demand::Bin;
use crate::trial::{OnProgress, Part, Trial};
use crate::trial_error::{Excess, Overload, TrialError};
use crate::world::World;

/// A load that still changes after this many passes feeds itself.
const MAX_PASSES: u32 = 16;
/// For each operation of the sample, this many requests to steady queues are simulated, and at most
/// as many while queues settle.
const REQUESTS_PER_OPERATION: f64 = 4.0;
/// Small samples get at least this many.
const MIN_REQUESTS: f64 = 1e6;
/// The greatest sum of [`LoadEstimate::doubt`] over all servers and links. The doubt about a few
/// shows in the spread between trials. Of many, some would seem overloaded in every trial.
const MAX_DOUBT: f64 = 0.05;

/// The resources that their load can congest.
type Congested<'a> = BTreeMap<Resource, (Queue<'a>, LoadEstimate)>;

/// Prepares a trial whose worlds all see the waits and refusals of its measured run.
pub(crate) fn settled_trial(case: &Case, number: u32) -> Trial<'_> {
    settled(Trial::new(case, number, &|_| true), &|_| true)
}

/// As [`settled_trial`], for a trial that can be cancelled. Its next world then reports that.
pub(crate) fn settled<'a>(mut trial: Trial<'a>, on_progress: &OnProgress) -> Trial<'a> {
    if trial.full_load.is_some() {
        // If there is no steady load, the measured run has said so. This trial shows its last pass.
        let _ = run(&mut trial, on_progress);
    }
    trial
}

/// Runs the traffic of a trial that has a [`FullLoad`](crate::trial::full_load::FullLoad). The
/// trial keeps the congestion of the last pass, so every further world repeats that pass.
pub(crate) fn run(trial: &mut Trial, on_progress: &OnProgress) -> Result<Observations, TrialError> {
    let mut earlier: Option<(Loads, Segments)> = None;
    let mut pass = 0;
    loop {
        // Most trials need one pass, so that has all the progress.
        pass += 1;
        let progress = |done| on_progress(if pass == 1 { done } else { 0.0 });
        let (observations, loads) = run_pass(trial, &progress)?;
        if waits_outlast_margin(trial) {
            return Ok(observations);
        }

        let congested = estimate_loads(trial, &loads)?;
        let segments: Segments = congested
            .iter()
            .map(|(&resource, (_, estimate))| (resource, estimate.segments.clone()))
            .collect();

        let changed = match &earlier {
            Some((before, old)) => changed_resource(trial.case, [before, &loads], [old, &segments]),
            None => segments.keys().next().copied(),
        };
        let Some(resource) = changed else {
            return Ok(observations);
        };
        if pass == MAX_PASSES {
            return Err(failure(trial, resource, Overload::Unsettled));
        }

        let congestion = simulate_queues(trial, &congested)?;
        drop(congested);
        if let Some(full_load) = &mut trial.full_load {
            full_load.congestion = congestion;
        }
        earlier = Some((loads, segments));
    }
}

/// Runs all keys in one world, which then has the whole load.
fn run_pass(
    trial: &mut Trial,
    on_progress: &OnProgress,
) -> Result<(Observations, Loads), TrialError> {
    let mut world = World::new(trial, Part::Everything);
    world.run(on_progress)?;
    if world.has_given_up() {
        drop(world);
        trial.freeing = Freeing::Never;
        return run_pass(trial, &|_| on_progress(0.0));
    }

    let loads = Loads::take(&mut world);
    Ok((world.finish(), loads))
}

/// Whether a backlog makes requests wait for longer than the traffic around a stretch lasts. What
/// follows their waits is then not measured, so another pass would know less, not more.
fn waits_outlast_margin(trial: &Trial) -> bool {
    let (Some(sample), Some(full_load)) = (&trial.sample, &trial.full_load) else {
        return false;
    };
    let margin = sample.plan.margin.as_secs_f64();
    let has_gaps_before = |end: Time| {
        let bins = &full_load.grid.bins;
        let bin = bins.get(bins.partition_point(|bin| bin.time.end < end));
        bin.is_some_and(Bin::has_gaps)
    };

    let delaying = full_load
        .congestion
        .iter()
        .filter(|(resource, _)| !matches!(resource, Resource::Quota { .. }));
    delaying.flat_map(|(_, it)| it.stages()).any(|stage| {
        matches!(stage.waits, Waits::Backlog { last, .. } if last > margin)
            && has_gaps_before(stage.time.end)
    })
}

/// Estimates the load of all resources that it can congest.
fn estimate_loads<'a>(trial: &Trial<'a>, loads: &Loads) -> Result<Congested<'a>, TrialError> {
    let mut congested = Congested::new();
    let Some(full_load) = &trial.full_load else {
        return Ok(congested);
    };
    let estimator = Estimator {
        trial,
        grid: &full_load.grid,
        shapes: Shapes::new(trial.case, &full_load.grid),
    };

    let mut doubt = 0.0;
    for resource in loads.resources() {
        let Some((queue, measured)) = loads.of(trial.case, resource) else {
            continue;
        };
        let Some(estimate) = estimator.estimate(resource, &queue, &measured) else {
            continue;
        };
        if trial.is_cancelled() {
            return Err(TrialError::Cancelled);
        }

        // The share that a quota rejects is no more in doubt than its load.
        if !matches!(resource, Resource::Quota { .. }) {
            doubt += estimate.doubt;
        }
        if doubt > MAX_DOUBT {
            return Err(failure(trial, resource, Overload::InDoubt));
        }
        congested.insert(resource, (queue, estimate));
    }
    Ok(congested)
}

/// Simulates each congested resource alone. All share a bounded number of requests.
fn simulate_queues(trial: &Trial, congested: &Congested) -> Result<Congestion, TrialError> {
    let mut steady = 0.0;
    let mut settling = 0.0;
    for (queue, estimate) in congested.values() {
        for interval in estimate.intervals.iter().filter(|it| !queue.is_quiet(it)) {
            steady += interval.requests();
            settling += interval.requests().min(queue.settling_requests(interval));
        }
    }

    let budget = MIN_REQUESTS.max(REQUESTS_PER_OPERATION * trial.case.simulated_operations());
    let effort = Effort {
        steady: (budget / steady).min(1.0),
        settling: (budget / settling).min(1.0),
    };

    let mut congestion = Congestion::new();
    for (&resource, (queue, estimate)) in congested {
        if trial.is_cancelled() {
            return Err(TrialError::Cancelled);
        }
        let rng = stream_of(trial, resource).rng();
        let course = lone_queue::simulate(queue, &estimate.intervals, effort, rng);
        if may_never_recover(trial.case, queue, &estimate.intervals, &course) {
            return Err(failure(trial, resource, Overload::Unsettled));
        }
        congestion.insert(resource, course);
    }

    match entangled_limit(&congestion) {
        Some(resource) => Err(failure(trial, resource, Overload::SeveralLimits)),
        None => Ok(congestion),
    }
}

/// A limit of reads or writes that rejects requests of a partition whose limit of all requests does
/// so, too. What one rejects does not count against the other, so neither can be simulated alone.
fn entangled_limit(congestion: &Congestion) -> Option<Resource> {
    let rejects = |resource: &Resource| {
        let course = congestion.get(resource);
        course.is_some_and(|it| it.stages().iter().any(|stage| stage.refused > 0.0))
    };

    congestion.keys().copied().find(|resource| match *resource {
        Resource::Quota {
            namespace,
            partition,
            limit: PartitionLimit::Reads | PartitionLimit::Writes,
        } => {
            let of_all = Resource::Quota {
                namespace,
                partition,
                limit: PartitionLimit::Requests,
            };
            rejects(resource) && rejects(&of_all)
        }
        _ => false,
    })
}

/// The random stream of the queue of a resource; the same in all passes.
fn stream_of(trial: &Trial, resource: Resource) -> RngStream {
    let of_location = |name, at| {
        let label = trial.streams.location(at);
        trial.rng_stream.named(name).substream(label)
    };
    match resource {
        Resource::Servers(station) => {
            let StationSpec { at, owner, .. } = trial.case.stations[station];
            match owner {
                StationOwner::Site => of_location("servers", at),
                StationOwner::Namespace(namespace, role) => trial
                    .stream(&trial.case.namespaces[namespace])
                    .named("servers")
                    .substream(trial.streams.location(at))
                    .substream(role as u64),
            }
        }
        Resource::Link(at) => of_location("link", at),
        Resource::Quota {
            namespace,
            partition,
            limit,
        } => trial
            .stream(&trial.case.namespaces[namespace])
            .named("quota")
            .substream(u64::from(partition))
            .substream(limit as u64),
    }
}

fn failure(trial: &Trial, resource: Resource, cause: fn(&'static str) -> Overload) -> TrialError {
    let case = trial.case;
    let (what, name) = match resource {
        Resource::Servers(station) => ("the servers", case.station_name(station)),
        Resource::Link(at) => ("the link", case.locations[at].name.clone()),
        Resource::Quota { namespace, .. } => ("the quota", case.namespaces[namespace].name.clone()),
    };

    trial.overrun(Excess::Load {
        location: name,
        cause: cause(what),
    })
}
