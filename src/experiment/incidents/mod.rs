//! Measures incident impact independently of trial length.
//!
//! A 30-second outage is a 25% error rate in a two-minute trial, but 5% in a ten-minute one. Cases
//! with incidents therefore report durations and counts per incident, and all other metrics per
//! phase.
//!
//! `recovery` detects when the system returns to normal, `phases` splits the measurements at that
//! point, and `downtime` measures how long clients went without service.

pub(crate) mod downtime;
pub(crate) mod phases;
pub(crate) mod recovery;

use edgelag_sim::counters::Merge;

/// Trials are pooled into at most this many batches, which bounds the cost of the jackknife.
const MAX_BATCHES: usize = 10;

/// Assigns trials to batches round-robin and merges each batch.
fn into_batches<'a, T: Merge + Clone + 'a>(trials: impl Iterator<Item = &'a T>) -> Vec<T> {
    let mut batches: Vec<T> = Vec::new();
    for (position, trial) in trials.enumerate() {
        match batches.get_mut(position % MAX_BATCHES) {
            Some(batch) => batch.merge(trial),
            None => batches.push(trial.clone()),
        }
    }
    batches
}

/// Iterates over all batches except `omitted`.
fn leave_out<T>(batches: &[T], omitted: Option<usize>) -> impl Iterator<Item = &T> {
    batches
        .iter()
        .enumerate()
        .filter(move |&(position, _)| Some(position) != omitted)
        .map(|(_, batch)| batch)
}
