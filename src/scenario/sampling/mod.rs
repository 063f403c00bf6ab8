//! Plans the [`Sample`] of a large case: how much time, and which keys, its trials can afford.
//!
//! Every plan gives the right expectation; a good one gives narrow intervals. Long stretches are
//! better than many keys, because margins are wasted and the few hottest keys cause most of the
//! variance. So time gets as much as the coarsest sample of keys can afford with half of the
//! operations, and further keys use up the rest.

pub(crate) mod advice;
mod capacities;
mod demand;
mod margin;
mod periods;
mod strata;
mod weights;

use edgelag_base::Span;
use edgelag_model::case::{Case, Sample};
use edgelag_model::hedge_delay::HedgeAfter;
use edgelag_model::workload::ArrivalProcess;

use crate::spec::file::StartSpec;
use crate::text::{Document, Node};
use capacities::Capacities;
use demand::Demands;
use periods::Calendar;
use strata::Allocation;

/// By default, trials with more operations are sampled. This many take some seconds.
pub(crate) const SAMPLED_ABOVE: f64 = 1e7;
/// The default work of a sampled trial. Five such trials give shares within about one point.
pub(crate) const DEFAULT_OPERATIONS: f64 = 1e6;
/// A shorter stretch is not worth its few operations unless it saves this factor of the work.
const LEAST_SAVING: f64 = 1.25;
/// Whoever hedges by a quantile does not hedge the first 100 reads. With this many operations,
/// those are 1 % of the reads.
const OPERATIONS_OF_A_HEDGER: f64 = 20_000.0;

/// Whether the scenario has `sample = "off"`. In a `ScenarioFile`, that looks like a missing key.
pub(crate) fn is_off(document: &Document) -> bool {
    document.get("sample").is_some_and(Node::is_off)
}

/// The sample with which a trial does the work of about `operations`, or the smallest true one if
/// that is larger. `None` if it would save less than half of the work.
///
/// The case must have no obstacle to sampling.
pub(crate) fn plan(case: &Case, start: StartSpec, operations: f64) -> Option<Sample> {
    let operations = operations.max(work_for_hedges(case));
    if case.operations() <= operations {
        return None;
    }

    let demands = Demands::of(case);
    let capacities = Capacities::of(case);
    let calendar = Calendar::of(case, start);

    let with_stretches_of = |stretch| {
        let schedule = calendar.with_stretches_of(stretch);
        let allocation = Allocation::new(case, &demands, &capacities, &schedule, operations);
        (schedule, allocation)
    };

    // Thinned reads and eventful times take their work however short the stretches are.
    let (_, smallest) = with_stretches_of(calendar.shortest_stretch());
    let affordable = f64::max(operations / 2.0, LEAST_SAVING * smallest.least_work());

    let mut stretch = calendar.longest_stretch();
    let (schedule, allocation) = loop {
        let (schedule, allocation) = with_stretches_of(stretch);
        if allocation.least_work() <= affordable || stretch == calendar.shortest_stretch() {
            break (schedule, allocation);
        }
        stretch = shorter(stretch).max(calendar.shortest_stretch());
    };

    // The coarsest sample has hardly any of the many rarely used keys, so they always get their
    // half.
    let density =
        allocation.density_for(operations.max(allocation.least_work() + operations / 2.0));
    let work = allocation.work_at(density) + work_without_sample(case);
    if work > case.operations() / 2.0 {
        return None;
    }

    let has_gaps = schedule.periods.iter().any(|period| period.weight > 1);
    let mut sample = Sample {
        fills_caches: !has_gaps || capacities.fill_within(calendar.margin),
        items: allocation.strata_at(density),
        namespaces: allocation.into_namespaces(),
        periods: schedule.periods,
        margin: calendar.margin,
        operations: work,
        weights: Vec::new(),
    };
    sample.weights = weights::typical_weights(&demands, &sample);
    Some(sample)
}

/// The operations that every trial has in full: isolated writes, and periodic arrivals, all of
/// which must be drawn to find those on the keys of the sample.
fn work_without_sample(case: &Case) -> f64 {
    let mut work = 0.0;
    for namespace in &case.namespaces {
        work += namespace.visibility.isolated_writes as f64;
    }

    let seconds = case.simulated_span().as_secs_f64();
    for stream in case.populations.iter().flat_map(|clients| &clients.streams) {
        if matches!(stream.process, ArrivalProcess::Every(_)) {
            work += stream.per_second * seconds;
        }
    }
    work
}

/// The operations that clients and coordinators need if they measure latencies to know when to
/// hedge.
fn work_for_hedges(case: &Case) -> f64 {
    let mut hedgers = 0;
    for clients in &case.populations {
        let after = clients.hedge.map(|hedge| hedge.after);
        if matches!(after, Some(HedgeAfter::Quantile(_))) {
            hedgers += clients.at.len();
        }
    }
    for namespace in &case.namespaces {
        if namespace.policy.hedges_by_quantile() {
            hedgers += namespace.placement.at.len();
        }
    }
    OPERATIONS_OF_A_HEDGER * hedgers as f64
}

fn shorter(stretch: Span) -> Span {
    Span::from_nanos(stretch.as_nanos() / 3 * 2)
}
