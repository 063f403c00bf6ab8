//! Selects the failed flows to explain.

use std::cmp::Reverse;

use edgelag_base::{Duration, FlowIx};
use edgelag_model::case::FlowFailure;
use edgelag_sim::FailedFlow;
use edgelag_sim::counters::{FlowTally, Segmented};

use super::selection::{ReadSelector, weighted_median};

/// A selected failed flow.
#[derive(Clone, Debug)]
pub struct SelectedFlow {
    /// What the trial has recorded of it.
    pub(crate) record: FailedFlow,
    /// Whether it began nearest to a requested time. Otherwise it is typical of its cause.
    pub(crate) is_nearest: bool,
    /// The number of flows that it was selected from; of a sample, those that it stands for.
    pub among: u64,
}

/// The client with the greatest share of failed flows; `None` if none failed.
pub(super) fn most_failed(tallies: &[Segmented<FlowTally>]) -> Option<FlowIx> {
    let mut shares = Vec::new();
    for (position, tally) in tallies.iter().enumerate() {
        let outcomes = tally.outcomes();
        if outcomes.all_failed() > 0 {
            let share = outcomes.all_failed() as f64 / outcomes.count() as f64;
            shares.push((FlowIx::from_position(position), share));
        }
    }

    let worst = shares.into_iter().max_by(|(_, a), (_, b)| a.total_cmp(b));
    worst.map(|(flow, _)| flow)
}

/// Picks the failed flow that illustrates a trial's headline, or returns `None` if none failed.
pub fn pick_typical_flow(
    failed: &[FailedFlow],
    tallies: &[Segmented<FlowTally>],
) -> Option<FailedFlow> {
    let picks = pick_flows(failed, most_failed(tallies)?, &ReadSelector::default());
    picks.into_iter().next().map(|pick| pick.record)
}

/// Selects from the failed flows of a client: the one nearest to the time of `selector`, or else a
/// typical one for each cause, the most frequent cause first.
pub(super) fn pick_flows(
    failed: &[FailedFlow],
    client: FlowIx,
    selector: &ReadSelector,
) -> Vec<SelectedFlow> {
    let mut matching: Vec<&FailedFlow> = failed
        .iter()
        .filter(|flow| flow.flow == client && flow.weight > 0 && is_covered(flow, selector))
        .collect();

    if let Some(time) = selector.at {
        let nearest = matching.iter().min_by_key(|flow| {
            let begun = flow.first().begun;
            begun.since(time).max(time.since(begun))
        });
        let Some(&nearest) = nearest else {
            return Vec::new();
        };
        return vec![SelectedFlow {
            record: nearest.clone(),
            is_nearest: true,
            among: matching.iter().map(|flow| flow.weight).sum(),
        }];
    }

    matching.sort_by_key(|flow| lateness(flow));
    let mut picks = Vec::new();
    for cause in FlowFailure::ALL {
        let mut with_cause = matching.clone();
        with_cause.retain(|flow| flow.cause == cause);
        if !with_cause.is_empty() {
            let weights = with_cause.iter().map(|flow| flow.weight);
            picks.push(SelectedFlow {
                record: with_cause[weighted_median(weights.clone())].clone(),
                is_nearest: false,
                among: weights.sum(),
            });
        }
    }
    picks.sort_by_key(|pick| Reverse(pick.among));
    picks
}

/// Whether one of the steps of a flow has the selected namespace, location and key.
fn is_covered(flow: &FailedFlow, selector: &ReadSelector) -> bool {
    flow.attempts
        .iter()
        .flatten()
        .any(|operation| selector.has_subject_of(operation))
}

/// For how long the version had been replaced that a flow needed, or else that it got.
fn lateness(flow: &FailedFlow) -> Option<Duration> {
    flow.keep_needed.or_else(|| flow.last().overdue())
}
