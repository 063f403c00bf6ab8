//! The times to choose for a flow: for how long to keep old versions, and how long to wait.
//!
//! Each is the longest time that a simulated flow needed or, if that is near it, the limit that the
//! scenario sets, rounded up. With a goal for broken flows, it is the shortest round time that
//! meets the goal.

use edgelag_base::{FlowIx, Span};
use edgelag_model::case::{Case, Cities, Figure, FlowStep, Goal, Operator, Period, Selection};
use edgelag_model::workload::OpKind;

use super::figures::{FigureValue, Figures};
use super::rounding::round_up_time;
use crate::curves::{FlowCounts, NeededTimes, StepTime};
use crate::trials::{Enough, TimeLimit};

/// The search for a goal lowers a time by this factor in each step. That skips no round time.
const SEARCH_FACTOR: f64 = 0.99;
/// It ends after this number of steps, at about a millionth of the longest time.
const SEARCH_STEPS: usize = 1_400;

/// The value that a time of the scenario needs. All times are in seconds.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct TimeToChoose {
    /// The position of the step at which flows need it, from 0.
    pub step: usize,
    /// Which time it is.
    pub setting: TimeSetting,
    /// Its present value. `None` if that is no single time, as with retries; the others are then
    /// in addition to it.
    pub present: Option<f64>,
    /// The round time that is enough for each flow whose need is known; `None` if none needed any.
    pub for_all: Option<f64>,
    /// Whether the scenario lets no flow need more than `for_all`. Otherwise that is a sample.
    pub is_limit: bool,
    /// The part of `for_all` that only a longer wait makes necessary; 0 except for `keep`.
    pub for_longer_wait: f64,
    /// The shortest round time with which the goals for broken flows are met, if the trials show
    /// one.
    pub(crate) for_goal: Option<f64>,
    /// Whether the present value is too short, at least once the other times have changed.
    pub is_too_short: bool,
    /// Whether some flows may need more than `for_all`, because the run ended before it showed.
    pub is_at_least: bool,
}

/// A time of a scenario that saves flows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TimeSetting {
    /// `keep` of the step.
    Keep,
    /// The wait before the step, or the time for which it retries.
    Wait,
    /// The wait before a step of the flow that changes both keys: that which writes the key that
    /// is read first.
    WaitOfWriter {
        /// The flow that writes.
        flow: FlowIx,
        /// The position of its step, from 0.
        step: usize,
    },
    /// The wait between the two writes of the flow that changes both keys, after their order has
    /// been reversed. It now begins with the key that is read first.
    ReversedWrites {
        /// The flow that writes.
        flow: FlowIx,
        /// Its least wait between the writes now. Flows need that much less after the reversal.
        gap: Span,
    },
}

impl TimeSetting {
    /// Whether it belongs to the flow that changes the keys, and not to the one that breaks.
    pub fn is_of_writer(self) -> bool {
        !matches!(self, TimeSetting::Keep | TimeSetting::Wait)
    }

    /// The part of the needed times that the present order of the writes causes.
    pub fn gap(self) -> Span {
        match self {
            TimeSetting::ReversedWrites { gap, .. } => gap,
            _ => Span::ZERO,
        }
    }

    /// The time on the horizontal axis of its curve.
    pub fn step_time(self) -> StepTime {
        match self {
            TimeSetting::Keep => StepTime::Keep,
            _ => StepTime::FurtherWait,
        }
    }
}

impl TimeToChoose {
    /// The time to recommend; `None` if there is none.
    pub fn chosen(&self) -> Option<f64> {
        self.for_goal.or(self.for_all)
    }

    /// The value of the setting at which its curve begins.
    pub fn origin(&self) -> f64 {
        match self.setting {
            TimeSetting::Keep => 0.0,
            _ => self.present.unwrap_or(0.0),
        }
    }
}

/// One for each of the `needed` times of a flow, without regard to goals.
pub(super) fn times_to_choose(
    counts: &FlowCounts,
    needed: &[NeededTimes],
    figures: &Figures,
) -> Vec<TimeToChoose> {
    let mut times = Vec::new();
    for of_step in needed {
        let time = match of_step.time {
            StepTime::FurtherWait => wait(counts, of_step, figures),
            StepTime::Keep => keep(counts, of_step, &times, figures),
        };
        times.push(time);
    }
    times
}

/// The time that saves all flows of the run, less a `gap`; `None` if they needed none.
fn longest_needed(needed: &NeededTimes, gap: Span) -> Option<Span> {
    // A flow breaks even if it gets exactly the time that it needed, so add 1 ns.
    let nanos = needed.longest_nanos()? + 1;
    Some(Span::from_nanos(nanos.saturating_sub(gap.as_nanos())))
}

/// The time to advise if flows have needed the `longest`. `staleness` is the greatest in the
/// namespace that was behind, which readers see beside the advice.
fn enough(longest: Span, limit: TimeLimit, staleness: Option<&FigureValue>) -> Enough {
    let mut enough = limit.cover(longest).unwrap_or(Enough {
        time: longest,
        is_limit: false,
    });

    if !enough.is_limit
        && let Some(staleness) = staleness
        && let Some(measured) = limit
            .with_measured(Span::from_nanos_f64(staleness.value() * 1e9))
            .cover(longest)
    {
        enough.time = enough.time.max(measured.time);
    }
    enough
}

/// The longest staleness that the step can meet; `None` unless it is a read.
fn max_staleness(step: &FlowStep, figures: &Figures) -> Option<FigureValue> {
    let name = &figures.case().namespaces[step.namespace].name;
    let selection = Selection::of(Figure::MAX_STALENESS).in_namespace(name);
    if step.kind != OpKind::Read {
        return None;
    }
    figures.get(selection).ok()
}

fn wait(counts: &FlowCounts, needed: &NeededTimes, figures: &Figures) -> TimeToChoose {
    let case = counts.outcome.case;
    let step = &counts.flow.steps[needed.step];
    let setting = setting_of_writer(counts, step).unwrap_or(TimeSetting::Wait);
    let present = match setting {
        TimeSetting::WaitOfWriter { flow, step } => constant_wait(&case.flows[flow].steps[step]),
        TimeSetting::Wait if step.retries.is_none_or(|rule| rule.retries == 0) => {
            constant_wait(step)
        }
        _ => None,
    };

    let limit = TimeLimit::of_wait(case, counts.flow, needed.step);
    let staleness = max_staleness(step, figures);
    let longest = longest_needed(needed, setting.gap());
    let enough = longest.map(|longest| enough(longest, limit, staleness.as_ref()));
    let rounded = |enough: Enough| match enough.time {
        Span::ZERO => 0.0,
        time => round_up_time(present.unwrap_or(0.0) + time.as_secs_f64()),
    };
    TimeToChoose {
        step: needed.step,
        setting,
        present,
        for_all: enough.map(rounded),
        is_limit: enough.is_some_and(|it| it.is_limit) && needed.unknown == 0,
        for_longer_wait: 0.0,
        for_goal: None,
        is_too_short: longest.is_some(),
        is_at_least: needed.unknown > 0,
    }
}

/// If the step follows a read of another key, and a single flow changes both keys, that flow can
/// wait in place of all readers.
fn setting_of_writer(counts: &FlowCounts, step: &FlowStep) -> Option<TimeSetting> {
    let earlier = &counts.flow.steps[step.requirement?.step];
    if earlier.kind != OpKind::Read || earlier.key == step.key {
        return None;
    }

    let flows = counts.outcome.case.indexed_flows();
    let mut writers = flows.filter(|(_, flow)| flow.changes_both(earlier.key, step.key));
    let (Some((flow, writer)), None) = (writers.next(), writers.next()) else {
        return None;
    };

    let of_earlier = writer.step_that_writes(earlier.key)?;
    let of_later = writer.step_that_writes(step.key)?;
    Some(if of_earlier > of_later {
        TimeSetting::WaitOfWriter {
            flow,
            step: of_earlier,
        }
    } else {
        let between = &writer.steps[of_earlier + 1..=of_later];
        let waits = between.iter().filter_map(|step| step.after.as_ref());
        let gap = waits.fold(Span::ZERO, |sum, wait| sum + wait.least());
        TimeSetting::ReversedWrites { flow, gap }
    })
}

/// `None` if the wait before the step is random.
fn constant_wait(step: &FlowStep) -> Option<f64> {
    match &step.after {
        Some(after) => after.as_constant().map(Span::as_secs_f64),
        None => Some(0.0),
    }
}

/// `before` are the times of the steps up to this one.
fn keep(
    counts: &FlowCounts,
    needed: &NeededTimes,
    before: &[TimeToChoose],
    figures: &Figures,
) -> TimeToChoose {
    let case = counts.outcome.case;
    let requirement = counts.flow.steps[needed.step].requirement;
    let requirement = requirement.expect("only a requirement has times");
    let present = requirement.keep.unwrap_or(Span::ZERO).as_secs_f64();

    // The oldest value of the earlier read requires the oldest version.
    let staleness = max_staleness(&counts.flow.steps[requirement.step], figures);
    let limit = TimeLimit::of_keep(case, counts.flow, needed.step);
    let enough = longest_needed(needed, Span::ZERO).map(|it| enough(it, limit, staleness.as_ref()));
    let mut is_limit = enough.is_some_and(|it| it.is_limit);

    // While anybody waits, the required version grows older. So a longer wait needs a longer
    // `keep`, even if no flow has needed any so far.
    let mut longest = enough.map(|it| it.time.as_secs_f64());
    let mut for_longer_wait = 0.0;
    let mut has_longer_wait = false;
    for wait in before {
        let is_in_between = wait.setting != TimeSetting::Keep && wait.step > requirement.step;
        if is_in_between && let Some(for_all) = wait.for_all {
            let mut so_far = longest.unwrap_or(0.0);
            if !is_limit {
                so_far = keep_at_present_wait(counts, wait, so_far);
            }
            longest = Some(so_far + for_all - wait.origin());
            for_longer_wait += for_all - wait.origin();
            has_longer_wait = true;
            is_limit &= wait.is_limit;
        }
    }

    let has_broken = needed.broken.iter().any(|&flows| flows > 0);
    let is_too_short = has_broken || (has_longer_wait && longest > Some(present));
    let mut for_all = longest.map(round_up_time);
    if !is_too_short {
        is_limit &= longest <= Some(present);
        for_all = for_all.map(|rounded| rounded.min(present));
    }

    TimeToChoose {
        step: needed.step,
        setting: TimeSetting::Keep,
        present: Some(present),
        for_all,
        is_limit,
        for_longer_wait,
        for_goal: None,
        is_too_short,
        is_at_least: staleness.is_some_and(|time| time.is_unbounded()),
    }
}

/// The `keep` to which a longer wait adds, if flows have `needed` this many seconds. Few flows may
/// have met the time between the two steps, so that time counts, too.
fn keep_at_present_wait(counts: &FlowCounts, wait: &TimeToChoose, needed: f64) -> f64 {
    let longest_change = |flow: FlowIx| {
        let longest = counts
            .outcome
            .trials
            .iter()
            .filter_map(|trial| trial.flows[flow].time.max())
            .max();
        longest.map_or(0.0, |nanos| (nanos + 1) as f64 / 1e9)
    };

    match wait.setting {
        TimeSetting::WaitOfWriter { flow, .. } => needed.max(longest_change(flow)),
        // In the wrong order, the time between the writes has shortened the need.
        TimeSetting::ReversedWrites { flow, .. } => needed + longest_change(flow),
        TimeSetting::Keep | TimeSetting::Wait => needed.max(wait.origin()),
    }
}

/// The goals for the broken flows of this client. Empty if any of them is about a city, a cause or
/// a period, or allows none: the time that is enough for all flows is then the one to choose.
pub(super) fn goals_of_curve<'a>(counts: &FlowCounts<'a>) -> Vec<&'a Goal> {
    let case = counts.outcome.case;
    let mut goals: Vec<&Goal> = case.goals.iter().collect();
    goals.retain(|goal| {
        let client = goal.selection.flow.as_ref();
        goal.selection.figure.counts_broken_flows()
            && client.is_none_or(|name| *name == counts.flow.name)
    });

    if !goals.iter().all(|goal| is_decided_by_curve(case, goal)) {
        goals.clear();
    }
    goals
}

/// The curve has the broken flows of the whole run and all cities, and decides only upper limits.
fn is_decided_by_curve(case: &Case, goal: &Goal) -> bool {
    let is_whole_run = match goal.selection.period {
        Period::Usual => case.fixed_incidents().is_empty(),
        ref period => *period == Period::WholeRun,
    };
    is_whole_run
        && goal.selection.figure == Figure::FlowFailures
        && goal.selection.cities == Cities::Together
        && goal.operator != Operator::Equal
        && !goal.operator.sets_minimum()
}

/// What goals say about the values of one time.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum GoalTime {
    /// They are met from this round time on.
    From(f64),
    /// Any time that the curve covers meets them.
    Any,
    /// No time proves them.
    Unproven,
}

/// Judges the goals at round times, as they are judged after a run: by the whole interval.
///
/// A longer time never breaks more flows, so the first one that proves them counts. The interval of
/// a later one can be wider, because a share of 0 rests on the number of changes alone.
pub(super) fn time_for_goals(
    counts: &FlowCounts,
    needed: &NeededTimes,
    time: &TimeToChoose,
    goals: &[&Goal],
) -> GoalTime {
    let origin = time.origin();
    let mut candidates = vec![origin];
    let mut length = time.for_all.unwrap_or(origin) - origin;
    for _ in 0..SEARCH_STEPS {
        candidates.push(round_up_time(origin + length));
        length *= SEARCH_FACTOR;
    }
    candidates.sort_by(f64::total_cmp);
    candidates.dedup();

    let nanos = |seconds: &f64| ((seconds - origin) * 1e9).round() as u64;
    let on_curve: Vec<u64> = candidates.iter().map(nanos).collect();
    let first_met = counts
        .shares_with(needed, &on_curve)
        .into_iter()
        .position(|share| {
            let judged = share.with_interim_interval(counts.outcome.analyses);
            let interval = judged.estimate.interval;
            interval.is_some_and(|(_, high)| goals.iter().all(|goal| goal.allows(high)))
        });

    match first_met {
        Some(0) => GoalTime::Any,
        Some(position) => GoalTime::From(candidates[position]),
        None => GoalTime::Unproven,
    }
}
