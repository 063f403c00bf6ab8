//! Plans a case again after its trials have proved too short.

use edgelag_base::Duration;
use edgelag_base::limits::OPERATIONS_PER_TRIAL;
use edgelag_model::case::{Case, Extension, Method};

use crate::options::{Sampling, UnplannedCase};
use crate::run::{RunPlan, first_round_budgets, predicted_trials};
use crate::schedule::Schedule;
use crate::sizing::max_trial_seconds;
use crate::tuning::{MAX_EXTENSIONS, MAX_OVERDRAFT, MAX_SECOND_TRY, MIN_FIRST_TRIALS};

/// The inputs to a case's first plan, kept to make a longer one.
#[derive(Debug)]
pub struct Replanner {
    unplanned: UnplannedCase,
    schedule: Schedule,
}

impl Replanner {
    /// Returns `None` if the case's plan is final. A trace ends where it ends, and a fixed number of
    /// trials may be split into shards, which can't see each other's results.
    pub fn new(unplanned: UnplannedCase, schedule: Schedule) -> Option<Replanner> {
        let has_trace = unplanned
            .client_groups
            .iter()
            .any(|group| group.trace.is_some());
        (unplanned.plan.trials.is_none() && !has_trace).then_some(Replanner {
            unplanned,
            schedule,
        })
    }

    /// Returns the part of `wanted` that `case` can take, or `None` if that adds nothing or costs too
    /// much. `trials` is how many of the case's current trials the available budget pays for.
    pub fn grant(&self, case: &Case, wanted: Extension, trials: f64) -> Option<Extension> {
        let current = case.plan.extension;
        let mut granted = wanted;
        let has_start = self.unplanned.plan.unscheduled().count() < case.timed_incidents().len();
        if !case.plan.is_auto_sized
            || has_start
            || !self.schedule.centers_incidents()
            || case.has_daily_curve()
        {
            // The incidents can't move, so the steady state after them has to make up for it.
            granted.baseline = current.baseline;
            granted.calm = wanted.calm.max(wanted.baseline);
        }
        if !case.plan.is_auto_sized {
            granted.calm = current.calm;
        }
        if case.has_daily_cycle() {
            granted.calm = Duration::from_nanos(
                granted
                    .calm
                    .as_nanos()
                    .checked_next_multiple_of(Duration::DAY.as_nanos())?,
            );
        }
        if granted == current || current.count >= MAX_EXTENSIONS {
            return None;
        }

        granted.count = current.count + 1;
        let extended = self.extend(case, granted)?;
        let extended_trials = trials * predicted_trials(&extended) / predicted_trials(case);
        (extended_trials >= f64::from(MIN_FIRST_TRIALS)).then_some(granted)
    }

    /// Returns `case` as planned for `method`. Returns
    /// `None` if the scenario chooses its own method, or if this one is impossible or costs too much.
    /// `trials` is how many of the case's current trials the default budget pays for.
    pub fn switch(&self, case: &Case, method: Method, trials: f64) -> Option<Case> {
        let current = case.plan.extension;
        if !matches!(self.unplanned.plan.sampling, Sampling::Automatic)
            || current.method == Some(method)
        {
            return None;
        }

        let switched = self.extend(
            case,
            Extension {
                method: Some(method),
                ..current
            },
        )?;
        let allowed = match method {
            Method::FastForward(_) if switched.plan.fast_forward.is_none() => return None,
            Method::FastForward(_) => MAX_SECOND_TRY * case.plan.rounds.budgets(),
            Method::Full => MAX_OVERDRAFT * case.plan.rounds.budgets(),
        };

        // Retries and hedges can cost far more than predicted, but only unsampled trials show how much.
        let surprise = match case.plan.sample {
            Some(_) => 1.0,
            None => (predicted_trials(case) / trials).max(1.0),
        };
        (surprise * first_round_budgets(switched.simulated()) <= allowed).then_some(switched)
    }

    /// Plans `case` again with `extension` in place of its own. Returns `None` if such a trial is too
    /// large to run.
    pub fn extend(&self, case: &Case, extension: Extension) -> Option<Case> {
        let length = self.schedule.times.duration + extension.baseline + extension.calm;
        if length.max(extension.lead).as_secs_f64() > max_trial_seconds(case) {
            return None;
        }

        let mut schedule = self.schedule.clone();
        schedule.extension = extension;
        let mut extended = schedule.apply(&self.unplanned);

        // A sample says less about a queue, so don't trade the full traffic for more time.
        let mut unplanned = self.unplanned.clone();
        if case.plan.sample.is_none() && !case.resources().is_empty() {
            unplanned.plan.sampling = Sampling::Off;
        }
        RunPlan::new(&extended, &unplanned)
            .ok()?
            .apply(&mut extended);
        extended.plan.rounds = extended.plan.rounds.shared_by(case.plan.rounds.sharers());
        extended.plan.limits = case.plan.limits;

        extended.thresholds.clone_from(&case.thresholds);
        extended.objective.clone_from(&case.objective);
        extended.featured_metrics.clone_from(&case.featured_metrics);

        let fits = extended.simulated_operations() <= case.plan.limits.operations as f64
            && extended.operations() <= OPERATIONS_PER_TRIAL;
        fits.then_some(extended)
    }
}
