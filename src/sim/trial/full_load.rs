//! What a sampled trial knows about the full load of its servers, links and quotas.

use edgelag_base::{RngStream, Time};
use edgelag_model::case::{Case, PhaseTimes};

use crate::trial::Trial;
use crate::trial::congestion::{Congestion, Course, Resource, Turn};
use crate::trial::demand::Grid;
use crate::trial::sample::DrawnSample;
use crate::trial::streams::Purpose;

/// The sampled requests are too few to queue. They only measure the load, and take their waits from
/// what an earlier pass through the trial has measured.
pub(crate) struct FullLoad {
    pub(crate) grid: Grid,
    /// Empty in the first pass.
    pub(crate) congestion: Congestion,
}

impl FullLoad {
    /// The state before the first pass; `None` if the keys of the case share nothing.
    pub(super) fn new(
        case: &Case,
        sample: &DrawnSample,
        phase_times: Option<&PhaseTimes>,
    ) -> Option<FullLoad> {
        let mut quotas = case.namespaces.iter().filter_map(|it| it.quota);
        if !case.has_stations_or_links() && !quotas.any(|quota| quota.limits_partitions()) {
            return None;
        }

        Some(FullLoad {
            grid: Grid::new(sample, phase_times.map_or(&[], PhaseTimes::changes)),
            congestion: Congestion::new(),
        })
    }
}

impl Trial<'_> {
    /// The course of a resource, if the trial is sampled and the full load can congest it.
    pub(crate) fn course_of(&self, resource: Resource) -> Option<&Course> {
        self.full_load.as_ref()?.congestion.get(&resource)
    }

    /// Draws the turn of a request that arrives `now`; `None` if it is refused.
    pub(crate) fn draw_turn(&self, course: &Course, now: Time, request: RngStream) -> Option<Turn> {
        let at = match &self.sample {
            Some(sample) => sample.represented(now),
            None => now,
        };

        // A message that is sent again has the same stream, but must not have the same fate.
        let turn = course.draw(at, Purpose::Turn.of(request).substream(now.label()));

        // A queue that stayed full without any load would make senders repeat their writes for ever.
        if turn.is_none() && self.has_load_ended(now) {
            return Some(Turn::AT_ONCE);
        }
        turn
    }

    /// Whether clients have stopped, and their last operations have had the time to end.
    fn has_load_ended(&self, now: Time) -> bool {
        let sample = self.sample.as_ref();
        sample.is_some_and(|sample| now > self.case.duration + sample.plan.margin)
    }
}
