//! Checks a goal against the figures of one case.

use schemars::JsonSchema;
use serde::Serialize;

use edgelag_base::{NamespaceIx, Span, Time};
use edgelag_model::case::{Case, Cities, Figure, Goal, Operator, Period, Selection};
use edgelag_stats::additional_trials_needed;

use super::few_writes::Writes;
use super::figures::{FigureValue, Figures, Lack, Missing};
use super::untested::{
    is_about_observations, lack, may_miss_stale_read, namespace_index, time_needed,
};

/// If a time outlasts the run, a duration of this many times the length is suggested.
const DURATION_FACTOR: u64 = 4;

edgelag_base::named! {
    /// Whether a case meets a goal. The greatest of several is the worst.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, JsonSchema)]
    #[serde(rename_all = "lowercase")]
    pub enum Status {
        /// The whole confidence interval is within the limit.
        Meets = "meets",
        /// The value is within the limit but may be beyond it in truth, or there is no value.
        Undecided = "undecided",
        /// The value is beyond the limit.
        Misses = "misses",
    }
}

/// Why a goal is undecided.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Doubt {
    /// The confidence interval reaches beyond the limit, or there is none.
    TooFewSamples {
        /// About how many trials in total decide the goal if the value persists; `None` if that is
        /// unknown, as after a single trial.
        trials: Option<u64>,
    },
    /// The run ended before the measured time did, or before its operations could test the goal.
    OutlastsRun {
        /// A duration to try next.
        duration: Span,
    },
    /// Further writes may well stay stale for longer than those of the trials.
    TooFewWrites {
        /// A duration to try next.
        duration: Span,
    },
    /// The case has no such figure, or none that could have missed the goal.
    NoValue(Missing),
}

impl Doubt {
    /// Its name in `goals.csv`.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Doubt::TooFewSamples { .. } => "too_few_samples",
            Doubt::OutlastsRun { .. } | Doubt::TooFewWrites { .. } => "outlasts_run",
            Doubt::NoValue(missing) => missing.name(),
        }
    }
}

/// How one case does against one goal.
#[derive(Clone, PartialEq, Debug)]
pub struct Check {
    /// The limit, and the figure that it applies to. If the whole run does worse than the
    /// incidents, its period is [`Period::WholeRun`].
    pub goal: Goal,
    /// The figure. Of several namespaces or cities, it is that of the worst status.
    pub value: Result<FigureValue, Missing>,
    /// Whether the value meets the goal.
    pub status: Status,
    /// The reason if the goal is undecided; otherwise `None`.
    pub doubt: Option<Doubt>,
    /// How much of the limit the value uses: 1 at the limit, more beyond it. Infinite without a
    /// value.
    pub used: f64,
}

impl Check {
    /// Checks a goal. One for the time of incidents must hold over the whole run, too: random
    /// faults strike at other times, and reads that fail during an outage cannot be stale.
    pub(super) fn of(goal: &Goal, figures: &Figures) -> Check {
        let check = Check::of_period(goal, figures);
        if !figures.is_taken_during_incidents(&goal.selection) {
            return check;
        }

        let mut for_whole_run = goal.clone();
        for_whole_run.selection.period = Period::WholeRun;
        let of_whole_run = Check::of_period(&for_whole_run, figures);
        if of_whole_run.status > check.status {
            of_whole_run
        } else {
            check
        }
    }

    /// Checks the goal in each namespace and city that it selects, and returns the worst result.
    fn of_period(goal: &Goal, figures: &Figures) -> Check {
        let mut checks = Vec::new();
        for part in figures.parts(&goal.selection) {
            checks.push(Check::of_part(goal, part, figures));
        }

        // A namespace that is only written leaves the goal to the others.
        let applies = |check: &Check| !matches!(check.value, Err(why) if why.is_inapplicable());
        if checks.iter().any(applies) {
            checks.retain(applies);
        }
        for index in figures.namespaces().map(NamespaceIx::from_position) {
            checks.extend(Check::of_unwritten(goal, index, figures));
        }

        let values: Vec<FigureValue> = checks
            .iter()
            .filter_map(|check| check.value.clone().ok())
            .collect();
        let mut worst = checks
            .into_iter()
            .max_by(Check::by_gravity)
            .expect("a selection has at least one part");

        // A lower bound can have the worst status without being the greatest value.
        if worst.value.is_ok()
            && worst.status != Status::Misses
            && !goal.operator.sets_minimum()
            && values.iter().any(|value| value.is_at_least)
            && let Some(greatest) = FigureValue::worst(values, |value| value)
        {
            worst.used = share_of_limit(goal, greatest.value());
            worst.value = Ok(greatest);
        }
        worst
    }

    /// The check of a namespace whose writes could miss the goal, but are so rare that the trials
    /// had none. Unlike a namespace that is only read, it must not leave the goal to the others.
    fn of_unwritten(goal: &Goal, index: NamespaceIx, figures: &Figures) -> Option<Check> {
        let case = figures.case();
        let name = &case.namespaces[index].name;
        let selection = &goal.selection;
        let is_selected = matches!(selection.figure, Figure::StaleRate | Figure::Staleness(_))
            && selection.namespace.as_ref().is_none_or(|only| only == name);
        if !is_selected || !Writes::to(case, index, 1).are_rare() {
            return None;
        }

        let here = |figure| figures.get(Selection::of(figure).in_namespace(name));
        let value = here(Figure::MAX_STALENESS);
        let trials = here(Figure::READ_P50).ok()?.estimate.trials;
        let writes = Writes::to(case, index, trials);
        if value != Err(Missing::Untested(Lack::Writes)) || !writes.are_rare() {
            return None;
        }

        let duration = writes.duration_to_test(goal, None)?;
        Some(Check {
            goal: goal.clone(),
            value,
            status: Status::Undecided,
            doubt: Some(Doubt::TooFewWrites { duration }),
            used: f64::INFINITY,
        })
    }

    fn of_part(goal: &Goal, mut value: Result<FigureValue, Missing>, figures: &Figures) -> Check {
        // The default goal is only a guard, and asks nothing of the run.
        if let Ok(known) = &value
            && goal.allows(known.value())
            && !goal.is_default
            && let Some(lack) = lack(goal, known, figures)
        {
            value = Err(Missing::Untested(lack));
        }

        let finding = match &value {
            Ok(value) => judge(goal, value, figures),
            Err(missing) => Err(Doubt::NoValue(*missing)),
        };
        let used = match &value {
            Ok(value) => share_of_limit(goal, value.value()),
            Err(_) => f64::INFINITY,
        };

        Check {
            goal: goal.clone(),
            value,
            status: finding.unwrap_or(Status::Undecided),
            doubt: finding.err(),
            used,
        }
    }

    /// About how many trials in total decide an undecided goal, if that is known.
    pub fn trials_needed(&self) -> Option<u64> {
        match self.doubt? {
            Doubt::TooFewSamples { trials } => trials,
            Doubt::OutlastsRun { .. } | Doubt::TooFewWrites { .. } | Doubt::NoValue(_) => None,
        }
    }

    /// The greater check has the worse status or, with the same status, uses more of its limit.
    pub(super) fn by_gravity(&self, other: &Check) -> std::cmp::Ordering {
        let by_status = self.status.cmp(&other.status);
        by_status.then(self.used.total_cmp(&other.used))
    }

    /// Whether the goal is missed by so much that further trials would not change the status.
    pub(super) fn is_surely_missed(&self) -> bool {
        if self.status != Status::Misses {
            return false;
        }
        let Ok(value) = &self.value else {
            return false;
        };

        // Further trials cannot undo an event that was observed, nor lower a maximum.
        let only_gets_worse = self.goal.operator == Operator::Equal
            || (self.goal.selection.figure.is_maximum() && !self.goal.operator.sets_minimum());
        only_gets_worse
            || value
                .estimate
                .interval
                .is_some_and(|(low, high)| !self.goal.allows(low) && !self.goal.allows(high))
    }
}

/// Whether the value meets or misses the goal, or why that is open.
fn judge(goal: &Goal, value: &FigureValue, figures: &Figures) -> Result<Status, Doubt> {
    let is_allowed = goal.allows(value.value());

    // The true value lies anywhere above a lower bound.
    if is_allowed != goal.allows(value.highest_possible()) {
        if value.unseen > 0.0 {
            let lack = match goal.selection.figure {
                Figure::MAX_STALENESS => Lack::RareWrites,
                _ => Lack::Operations,
            };
            return Err(Doubt::NoValue(Missing::Untested(lack)));
        }
        return Err(outlasts_run(figures.case(), Span::ZERO));
    }
    if !is_allowed && may_be_luck_of_city(goal, value, figures) {
        return Err(Doubt::TooFewSamples { trials: None });
    }
    if !is_allowed {
        return Ok(Status::Misses);
    }
    if let Some(needed) = time_needed(goal, value, figures) {
        return Err(outlasts_run(figures.case(), needed));
    }
    if let Some(duration) = duration_for_more_writes(goal, value, figures) {
        return Err(Doubt::TooFewWrites { duration });
    }
    if may_miss_stale_read(goal, value, figures) {
        return Err(Doubt::NoValue(Missing::Untested(Lack::RareWrites)));
    }

    // A goal that edgelag has added must not make a single trial useless.
    let needs_no_interval =
        is_about_observations(goal) || (goal.is_default && value.estimate.interval.is_none());
    let interval_is_allowed = value
        .estimate
        .interval
        .is_some_and(|(low, high)| goal.allows(low) && goal.allows(high));
    if needs_no_interval || interval_is_allowed {
        return Ok(Status::Meets);
    }

    let additional = additional_trials_needed(&value.estimate, &value.variation, goal.limit);
    let so_far = u64::from(value.estimate.trials);
    Err(Doubt::TooFewSamples {
        trials: additional.map(|additional| additional.saturating_add(so_far)),
    })
}

/// A longer duration, if the goal limits the max staleness to less than further writes may reach.
fn duration_for_more_writes(goal: &Goal, value: &FigureValue, figures: &Figures) -> Option<Span> {
    if goal.selection.figure != Figure::MAX_STALENESS {
        return None;
    }

    let index = namespace_index(value, figures)?;
    let writes = Writes::to(figures.case(), index, value.estimate.trials);
    writes.duration_to_test(goal, Some(value.value()))
}

/// Whether a value may be beyond its limit only because it is the worst of the cities of a sample.
fn may_be_luck_of_city(goal: &Goal, value: &FigureValue, figures: &Figures) -> bool {
    let cities = &goal.selection.cities;
    if figures.case().sample.is_none() || *cities != Cities::Each || is_about_observations(goal) {
        return false;
    }

    let (low, high) = figures.among_cities(value.clone(), cities).range();
    goal.allows(low) || goal.allows(high)
}

fn outlasts_run(case: &Case, needed: Span) -> Doubt {
    Doubt::OutlastsRun {
        duration: longer_duration(case, needed),
    }
}

/// A duration that is well beyond the present one, and beyond the `needed` time.
pub(super) fn longer_duration(case: &Case, needed: Span) -> Span {
    let too_short = case.duration.since(Time::ZERO).max(needed);
    Span::from_nanos(too_short.as_nanos().saturating_mul(DURATION_FACTOR))
}

/// See [`Check::used`].
fn share_of_limit(goal: &Goal, value: f64) -> f64 {
    // These goals leave no room to take a share of.
    if goal.limit == 0.0 || goal.operator == Operator::Equal {
        if goal.allows(value) {
            return 0.0;
        }
        return 1.0 + (value - goal.limit).abs();
    }

    if goal.operator.sets_minimum() {
        goal.limit / value
    } else {
        value / goal.limit
    }
}
