//! What the trials say about the flows of one client: where and why they break, which times would
//! save them, and how far that can be trusted.

use std::cmp::{Ordering, Reverse};

use edgelag_base::FlowIx;
use edgelag_model::case::{Break, Figure, Period, Selection};
use edgelag_stats::Estimate;

use super::figures::Figures;
use super::flow_times::{
    GoalTime, TimeSetting, TimeToChoose, goals_of_curve, time_for_goals, times_to_choose,
};
use crate::curves::{FlowCounts, NeededTimes};
use crate::summary::CaseSummary;
use crate::trials::{CaseTrials, per_trial};

/// The outcome of the flows of one client in the whole run, and what to do about it.
#[derive(Clone, PartialEq, Debug)]
pub struct FlowAdvice {
    /// The flow in its case.
    pub flow: FlowIx,
    /// The name of the client.
    pub client: String,
    /// Whether the scenario asks about this flow. One that only writes, or a single read beside
    /// longer flows, is mostly the cause of what others experience.
    pub is_subject: bool,
    /// Whether a step requires what the flow itself has written.
    pub(crate) requires_own_write: bool,
    /// Where and why flows broke, the most frequent first; empty if none did.
    pub breaks: Vec<StepBreaks>,
    /// The wait and, if it applies, `keep` of each step that requires a version.
    pub times: Vec<TimeToChoose>,
    /// What happens if each time that is too short gets its chosen value.
    pub effect: Effect,
    /// What limits these statements, the gravest first.
    pub(crate) doubts: Vec<FlowDoubt>,
}

/// The flows that broke at one step for one cause.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct StepBreaks {
    /// The position of the step, from 0.
    pub step: usize,
    /// Why they broke.
    pub cause: Break,
    /// Their number in all trials.
    pub(crate) count: u64,
    /// Their share of all flows.
    pub share: Estimate,
}

/// What the chosen times do to the flows of a run.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Effect {
    /// None of them breaks. See [`FlowAdvice::has_limits`] for those of other runs.
    NoneBreaks,
    /// None or few of them break, but they are too few to show which time meets the goals.
    GoalsOpen,
    /// The goals for broken flows are met.
    MeetsGoals,
    /// They are met already, and would be with this shorter `keep`.
    StillMeetsGoals,
    /// The times are only estimates: each of several was measured while the others were too short,
    /// or a writer waits, so that its change meets other flows.
    FewBreak,
    /// None breaks up to the step at this position. Later ones have not seen the saved flows.
    NoneUpTo(usize),
    /// This share still breaks, because operations fail.
    FailuresRemain(f64),
    /// Up to this share still breaks, because the time that some flows need is not known.
    UnknownRemain(f64),
    /// The run is too short to show what is enough.
    Open,
}

/// Why the outcome of a flow says less than it seems to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FlowDoubt {
    /// None of its reads requires a version that anybody changes.
    NothingRequired,
    /// No change happened after the warm-up.
    NoChanges,
    /// Several times change, or later steps have not seen the flows that they save.
    NeedsRerun,
    /// The read at this position may itself have filled a cache with the old value, so a shorter
    /// wait before it may do.
    EarlyReadCached(usize),
}

impl FlowAdvice {
    /// One for each client with steps of which flows were measured.
    pub(crate) fn of_case(outcome: &CaseTrials, summary: &CaseSummary) -> Vec<FlowAdvice> {
        let figures = Figures::new(outcome.case, summary);
        let flows = FlowCounts::all(outcome);
        flows
            .filter(|counts| counts.share(&counts.broken).is_some())
            .map(|counts| FlowAdvice::of(&counts, &figures))
            .collect()
    }

    fn of(counts: &FlowCounts, figures: &Figures) -> FlowAdvice {
        let flow = counts.flow;
        let has_longer_flows = counts
            .outcome
            .case
            .indexed_flows()
            .any(|(_, other)| other.has_reads() && other.steps.len() > 1);

        let needed = counts.needed_times();
        let mut advice = FlowAdvice {
            flow: counts.index,
            client: flow.name.clone(),
            is_subject: flow.has_reads() && (flow.steps.len() > 1 || !has_longer_flows),
            requires_own_write: (0..flow.steps.len()).any(|step| flow.requires_own_write(step)),
            breaks: breaks(counts),
            times: times_to_choose(counts, &needed, figures),
            effect: Effect::NoneBreaks,
            doubts: Vec::new(),
        };

        advice.effect = advice.effect_of_times(counts, &needed);
        advice.doubts = advice.find_doubts(counts);
        advice.apply_goals(counts, &needed);
        advice
    }

    /// The figures of these flows over the whole run, which the profile of a single case has.
    pub fn selections(&self) -> [Selection; 4] {
        let figures = [
            Figure::FlowFailures,
            Figure::FLOW_P50,
            Figure::FLOW_P99,
            Figure::FlowRetries,
        ];
        figures.map(|figure| {
            Selection::of(figure)
                .of_flow(&self.client)
                .in_period(Period::WholeRun)
        })
    }

    /// The times that have to grow.
    pub fn too_short(&self) -> impl Iterator<Item = &TimeToChoose> + Clone {
        self.times.iter().filter(|time| time.is_too_short)
    }

    /// Whether there are times to state, and the scenario lets no flow need more than them.
    pub fn has_limits(&self) -> bool {
        let mut stated: Vec<&TimeToChoose> = self.too_short().collect();
        if stated.is_empty() {
            stated.extend(self.ample_keeps());
        }
        !stated.is_empty() && stated.iter().all(|time| time.is_limit)
    }

    /// Whether any change has put the flows to the test.
    pub fn is_tested(&self) -> bool {
        !self
            .doubts
            .iter()
            .any(|doubt| matches!(doubt, FlowDoubt::NothingRequired | FlowDoubt::NoChanges))
    }

    /// The times of `keep` that are long enough, if the run shows how short they could be.
    pub fn ample_keeps(&self) -> impl Iterator<Item = &TimeToChoose> {
        self.times.iter().filter(|time| {
            time.setting == TimeSetting::Keep
                && time.present > Some(0.0)
                && !time.is_too_short
                && !time.is_at_least
                && self.is_tested()
        })
    }

    /// Whether the run says anything about times: those that save the broken flows or, if none
    /// broke, how short they could be.
    pub fn has_times(&self) -> bool {
        if self.breaks.is_empty() {
            return self.ample_keeps().next().is_some();
        }
        self.breaks.iter().any(|it| it.cause != Break::Error)
    }

    /// The effect of the times that are enough for all flows.
    fn effect_of_times(&self, counts: &FlowCounts, needed: &[NeededTimes]) -> Effect {
        let is_cut_short = |it: &TimeToChoose| it.setting == TimeSetting::Keep && it.is_at_least;
        if self.too_short().any(is_cut_short) {
            return Effect::Open;
        }

        let mut remaining = counts.broken.clone();
        for of_step in needed {
            for (flows, saved) in remaining.iter_mut().zip(&of_step.broken) {
                *flows = flows.saturating_sub(*saved);
            }
        }
        let share = counts.share(&remaining).map_or(0.0, |it| it.estimate.value);
        if needed.iter().any(|of_step| of_step.unknown > 0) {
            return Effect::UnknownRemain(share);
        }
        if share > 0.0 {
            return Effect::FailuresRemain(share);
        }

        let moves_change = self.too_short().any(|time| time.setting.is_of_writer());
        match self.step_before_untested(counts) {
            Some(step) => Effect::NoneUpTo(step),
            None if moves_change || self.too_short().count() > 1 => Effect::FewBreak,
            None => Effect::NoneBreaks,
        }
    }

    /// The first step with too short a time, if a later one requires a version, too.
    fn step_before_untested(&self, counts: &FlowCounts) -> Option<usize> {
        let first = self.too_short().next()?.step;
        counts.flow.steps[first + 1..]
            .iter()
            .any(|it| it.requirement.is_some())
            .then_some(first)
    }

    fn needs_rerun(&self, counts: &FlowCounts) -> bool {
        let are_estimates = self.too_short().count() > 1 && !self.has_limits();
        are_estimates || self.step_before_untested(counts).is_some()
    }

    /// Shortens the time to what the goals need. A curve holds only if nothing else changes.
    fn apply_goals(&mut self, counts: &FlowCounts, needed: &[NeededTimes]) {
        let goals = goals_of_curve(counts);
        let is_alone = self.too_short().count() == 1 && !self.needs_rerun(counts);
        if goals.is_empty() || self.effect == Effect::Open || !is_alone {
            return;
        }
        let Some(position) = self.times.iter().position(|time| time.is_too_short) else {
            return;
        };

        let time = self.times[position];
        match time_for_goals(counts, &needed[position], &time, &goals) {
            // A writer that waits meets other flows than those of the curve.
            GoalTime::From(seconds) if !time.setting.is_of_writer() => {
                self.effect = match Some(seconds).partial_cmp(&time.present) {
                    Some(Ordering::Greater) => Effect::MeetsGoals,
                    Some(Ordering::Less) => Effect::StillMeetsGoals,
                    _ => return,
                };
                self.times[position].for_goal = Some(seconds);
            }
            GoalTime::Unproven
                if matches!(self.effect, Effect::NoneBreaks | Effect::FewBreak)
                    && !self.has_limits() =>
            {
                self.effect = Effect::GoalsOpen;
            }
            GoalTime::From(_) | GoalTime::Unproven | GoalTime::Any => {}
        }
    }

    fn find_doubts(&self, counts: &FlowCounts) -> Vec<FlowDoubt> {
        let case = counts.outcome.case;
        if !self.is_subject {
            return Vec::new();
        }

        // A change in the warm-up can break flows, too.
        let has_met_change = self.breaks.iter().any(|it| it.cause != Break::Error);
        match counts.changes {
            None if !has_met_change => return vec![FlowDoubt::NothingRequired],
            Some(0) if !has_met_change => return vec![FlowDoubt::NoChanges],
            _ => {}
        }

        let mut doubts = Vec::new();
        if self.needs_rerun(counts) {
            doubts.push(FlowDoubt::NeedsRerun);
        }

        let is_cached = |time: &&TimeToChoose| {
            let namespace = &case.namespaces[counts.flow.steps[time.step].namespace];
            time.setting == TimeSetting::Wait && namespace.has_caches()
        };
        let cached = self.too_short().find(is_cached);
        doubts.extend(cached.map(|time| FlowDoubt::EarlyReadCached(time.step)));
        doubts
    }
}

fn breaks(counts: &FlowCounts) -> Vec<StepBreaks> {
    let mut all = Vec::new();
    for step in 0..counts.flow.steps.len() {
        for cause in Break::ALL {
            let broken = per_trial(&counts.tallies, |it| it.steps[step].broken[cause as usize]);
            let count = broken.iter().sum();
            if count > 0
                && let Some(share) = counts.share(&broken)
            {
                all.push(StepBreaks {
                    step,
                    cause,
                    count,
                    share: share.estimate,
                });
            }
        }
    }
    all.sort_by_key(|breaks| Reverse(breaks.count));
    all
}
