//! Selects the failed flows to explain.

use std::cmp::Reverse;

use edgelag_base::{Duration, FlowIx};
use edgelag_model::case::FlowFailure;
use edgelag_sim::FailedFlow;
use edgelag_sim::counters::{FlowCounters, Segmented};

use super::selection::{ReadSelector, weighted_median};

/// A failed flow chosen for explanation.
#[derive(Clone, Debug)]
pub struct SelectedFlow {
    pub(crate) record: FailedFlow,
    /// True if the flow was chosen as closest to a requested time, and false if chosen as typical
    /// of its cause.
    pub(crate) is_nearest: bool,
    /// The number of flows this one was chosen from, scaled by sampling weight.
    pub candidate_count: u64,
}

/// Returns the flow with the highest failure rate, or `None` if no flow failed.
pub(super) fn worst_flow(flow_counters: &[Segmented<FlowCounters>]) -> Option<FlowIx> {
    let mut failure_rates = Vec::new();
    for (position, counters) in flow_counters.iter().enumerate() {
        let outcomes = counters.outcomes();
        if outcomes.total_failed() > 0 {
            let rate = outcomes.total_failed() as f64 / outcomes.count() as f64;
            failure_rates.push((FlowIx::from_position(position), rate));
        }
    }

    let worst = failure_rates
        .into_iter()
        .max_by(|(_, a), (_, b)| a.total_cmp(b));
    worst.map(|(flow, _)| flow)
}

/// Picks a typical failure from the flow with the highest failure rate, or returns `None` if no
/// flow failed.
pub fn pick_typical_flow(
    failures: &[FailedFlow],
    flow_counters: &[Segmented<FlowCounters>],
) -> Option<FailedFlow> {
    let picks = pick_flows(
        failures,
        worst_flow(flow_counters)?,
        &ReadSelector::default(),
    );
    picks.into_iter().next().map(|pick| pick.record)
}

/// Selects which of `client`'s failed flows to explain. If `selector.at` is set, returns the flow
/// closest to that time. Otherwise, returns one flow per failure cause, most frequent cause first,
/// choosing the flow with the weighted median `lateness`.
pub(super) fn pick_flows(
    failures: &[FailedFlow],
    client: FlowIx,
    selector: &ReadSelector,
) -> Vec<SelectedFlow> {
    let mut candidates: Vec<&FailedFlow> = failures
        .iter()
        .filter(|flow| flow.flow == client && flow.weight > 0 && matches_selector(flow, selector))
        .collect();

    if let Some(time) = selector.at {
        let nearest = candidates.iter().min_by_key(|flow| {
            let started_at = flow.first().started_at;
            started_at.since(time).max(time.since(started_at))
        });
        let Some(&nearest) = nearest else {
            return Vec::new();
        };
        return vec![SelectedFlow {
            record: nearest.clone(),
            is_nearest: true,
            candidate_count: candidates.iter().map(|flow| flow.weight).sum(),
        }];
    }

    candidates.sort_by_key(|flow| lateness(flow));
    let mut picks = Vec::new();
    for cause in FlowFailure::ALL {
        let mut with_cause = candidates.clone();
        with_cause.retain(|flow| flow.cause == cause);
        if !with_cause.is_empty() {
            let weights = with_cause.iter().map(|flow| flow.weight);
            picks.push(SelectedFlow {
                record: with_cause[weighted_median(weights.clone())].clone(),
                is_nearest: false,
                candidate_count: weights.sum(),
            });
        }
    }
    picks.sort_by_key(|pick| Reverse(pick.candidate_count));
    picks
}

/// Returns true if any operation in `flow` matches the selector's namespace, location, and key.
fn matches_selector(flow: &FailedFlow, selector: &ReadSelector) -> bool {
    flow.attempts
        .iter()
        .flatten()
        .any(|operation| selector.matches_filters(operation))
}

/// Returns how long ago the flow's required version was overwritten, falling back to the last
/// read's staleness.
fn lateness(flow: &FailedFlow) -> Option<Duration> {
    flow.required_retention.or_else(|| flow.last().stale_by())
}
