//! Selects the failed flows to explain.

use std::cmp::Reverse;

use edgelag_base::{Duration, FlowIx};
use edgelag_model::case::FlowFailure;
use edgelag_sim::FailedFlow;
use edgelag_sim::counters::{FlowCounters, Segmented};

use super::selection::{ReadSelector, weighted_median};

/// A selected failed flow.
#[derive(Clone, Debug)]
pub struct SelectedFlow {
    /// What the trial has recorded of it.
    pub(crate) record: FailedFlow,
    /// Whether it began nearest to a requested time. Otherwise it is typical of its cause.
    pub(crate) is_nearest: bool,
    /// The number of flows that it was selected from; of a sample, those that it stands for.
    pub candidate_count: u64,
}

/// The client with the greatest share of failed flows; `None` if none failed.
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

/// Picks the failed flow that illustrates a trial's headline, or returns `None` if none failed.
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

/// Selects from the failed flows of a client: the one nearest to the time of `selector`, or else a
/// typical one for each cause, the most frequent cause first.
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

/// Whether one of the steps of a flow has the selected namespace, location and key.
fn matches_selector(flow: &FailedFlow, selector: &ReadSelector) -> bool {
    flow.attempts
        .iter()
        .flatten()
        .any(|operation| selector.matches_filters(operation))
}

/// For how long the version had been replaced that a flow needed, or else that it got.
fn lateness(flow: &FailedFlow) -> Option<Duration> {
    flow.required_retention.or_else(|| flow.last().stale_by())
}
