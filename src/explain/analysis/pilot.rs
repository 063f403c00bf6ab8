//! A few trials that show where a flow breaks, and how long to wait or to keep so that it does not.

use edgelag_base::{FlowIx, Span};
use edgelag_experiment::TimeLimit;
use edgelag_model::case::{Break, OpLabel};
use edgelag_sim::counters::{FlowTally, Merge, StepTally};
use edgelag_sim::{Execution, run_trial};
use edgelag_stats::Histogram;

use super::explanation::TrialContext;

/// The causes that waiting can remove.
pub(super) const TOO_EARLY: [Break; 2] = [Break::TooOld, Break::ReadYourWrites];

/// What happened to one flow in a few trials.
#[derive(Clone)]
pub(super) struct Pilot {
    steps: Vec<StepTally>,
    /// For each step, the limit of a further wait.
    wait_limits: Vec<TimeLimit>,
    /// For each step, the limit of `keep`.
    keep_limits: Vec<TimeLimit>,
    /// How often a typical flow was counted.
    weight: f64,
}

impl Pilot {
    /// Simulates the case with further settings: the trial of the context, and those after it.
    /// `None` if the settings are invalid, or queues overflow.
    pub(super) fn run(
        context: &TrialContext,
        settings: &[String],
        flow: FlowIx,
        trials: u32,
    ) -> Option<Pilot> {
        let case = context.load_with(settings)?;
        let mut sum = FlowTally::new(case.locations.len(), case.flows[flow].steps.len());
        for trial in (context.trial..).take(trials as usize) {
            let observations = run_trial(&case, trial, Execution::Direct, 1, &|_| true).ok()?;
            sum.merge(&observations.flows[flow]);
        }

        let flow = &case.flows[flow];
        let steps = 0..flow.steps.len();
        Some(Pilot {
            steps: sum.steps,
            weight: case.typical_weights_of_flow(flow).of(OpLabel::All),
            wait_limits: steps
                .clone()
                .map(|it| TimeLimit::of_wait(&case, flow, it))
                .collect(),
            keep_limits: steps
                .map(|it| TimeLimit::of_keep(&case, flow, it))
                .collect(),
        })
    }

    /// The number of flows that broke at a step for one of these causes.
    pub(super) fn broken_at(&self, step: usize, causes: &[Break]) -> u64 {
        let broken = &self.steps[step].broken;
        causes.iter().map(|&cause| broken[cause as usize]).sum()
    }

    /// Whether any flow broke for one of these causes.
    pub(super) fn has(&self, causes: &[Break]) -> bool {
        (0..self.steps.len()).any(|step| self.broken_at(step, causes) > 0)
    }

    /// How much longer the flows that came too early would have had to wait; `None` if that is
    /// known of none.
    pub(super) fn time_to_wait(&self) -> Option<Span> {
        let steps = self.steps.iter().zip(&self.wait_limits);
        steps
            .filter_map(|(step, &limit)| time_to_cover(&step.wait_needed, self.weight, limit))
            .max()
    }

    /// For how long old versions would have had to be kept; `None` if they were kept long enough.
    pub(super) fn time_to_keep(&self) -> Option<Span> {
        let steps = self.steps.iter().zip(&self.keep_limits);
        let longest = steps
            .filter_map(|(step, &limit)| time_to_cover(&step.keep_needed, self.weight, limit))
            .max();
        if self.has(&[Break::TooNew]) {
            longest
        } else {
            None
        }
    }
}

/// The limit of the scenario if flows come near it, as in the answer of a run.
///
/// Otherwise the longest time, with a margin for the flows of other trials. If the density of the
/// times falls linearly to a bound, the greatest of n lies more than x/√n of the bound below it with
/// probability exp(−x²): 2 % for x = 2.
fn time_to_cover(times: &Histogram, weight: f64, limit: TimeLimit) -> Option<Span> {
    let enough = limit.cover(Span::from_nanos(times.max()?));
    if let Some(enough) = enough.filter(|it| it.is_limit) {
        return Some(enough.time);
    }

    let margin = 2.0 / (times.count() as f64 / weight).max(1.0).sqrt();
    Some(Span::from_nanos_f64(times.max()? as f64 * (1.0 + margin)))
}
