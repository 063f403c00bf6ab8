//! What a sampled trial knows about the full load of its servers and links.

use std::collections::BTreeMap;

use rand::RngExt;

use edgelag_base::{Duration, RngStream, Time};
use edgelag_model::case::Resource;

use crate::trial::Trial;
use crate::trial::streams::Purpose;

/// The queues in which requests wait. It is empty in the first pass through a trial, which only
/// measures their load.
pub(crate) type FullLoad = BTreeMap<Resource, SteadyQueue>;

/// What the full load does to the requests of a queue.
#[derive(Debug, Default)]
pub(crate) struct SteadyQueue {
    /// The mean number of waiting requests.
    pub(crate) queued: f64,
    pub(crate) most_queued: u64,
    /// The waits of some of its requests, in seconds.
    pub(crate) waits: Vec<f32>,
}

impl SteadyQueue {
    /// Draws the wait of a request that arrives `now`.
    pub(crate) fn draw_wait(&self, now: Time, request: RngStream) -> Duration {
        // A message that is sent again has the same stream, but must not have the same wait.
        let mut rng = Purpose::Turn.of(request).substream(now.label()).rng();
        let seconds = self.waits[rng.random_range(0..self.waits.len())];
        Duration::from_nanos_f64(1e9 * f64::from(seconds))
    }
}

impl Trial<'_> {
    /// The queue of a resource, if the trial is sampled and requests wait there.
    pub(crate) fn steady_queue(&self, resource: Resource) -> Option<&SteadyQueue> {
        self.full_load.as_ref()?.get(&resource)
    }
}
