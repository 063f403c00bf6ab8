//! Ranks remedies by their effect on a target: all reads of a namespace, or all flows of a client.
//!
//! The case is simulated as it is and with each remedy, in the same trials and so with the same
//! random numbers. The trials double until the shares of the target are precise, or a budget is
//! used up.

use std::cmp::Ordering;

use edgelag_base::{FlowIx, parallel};
use edgelag_experiment::{CaseTrials, FigureValue, Figures, Summary, summarise, summarise_overall};
use edgelag_model::case::{Case, Figure};
use edgelag_sim::oracle::Cause;
use edgelag_sim::{Execution, History, OnProgress, TrialError, run_trial};
use edgelag_stats::{Estimate, InterimAnalyses};

use super::candidates::{Candidate, Symptom, candidates};
use super::effect::{
    BeforeAndAfter, Effect, FigureChange, Judgement, MissedGoal, asked_figures, flow_times,
    is_constant, missed_goals,
};
use super::explanation::{SAMPLE_OF_REMEDIES, TrialContext};
use super::facts::ReadHistory;
use super::flow_candidates::flow_candidates;
use super::query::WhyQuery;
use super::remedy::{Caveat, Remedy};
use super::target::Target;

/// Fewer trials of a remedy would give intervals too wide to rank it.
const MIN_TRIALS: u32 = 4;
/// The trials of the first round, if the budget allows them.
const FIRST_TRIALS: u32 = 8;
const MAX_TRIALS: u32 = 256;
/// How often the trials can double, which widens their intervals.
const ROUNDS: u32 = (MAX_TRIALS / FIRST_TRIALS).ilog2();

/// This many remedies are tested whatever the budget.
const MIN_REMEDIES: usize = 5;
/// [`MIN_REMEDIES`] for a flow: the changes of its steps, and the first ones of its namespaces.
const MIN_REMEDIES_FOR_FLOWS: usize = 12;

/// A remedy can need a far larger sample than its case: with purges, each write of a hot key reaches
/// every cache. It is not tested if its trials have over this many times the operations of the case.
const MAX_GROWTH_OF_SAMPLE: f64 = 10.0;

/// A pilot, which finds the time for a remedy, gets this part of the trials that the budget allows.
const BUDGET_PER_PILOT: u64 = 48;

/// A share is precise if its half-width is at most this part of it.
const PRECISION: f64 = 0.05;
/// Shares below this part of the share without a remedy need not be more precise than one of that
/// size: such a remedy removes nearly all of the problem either way.
const NEARLY_NONE: f64 = 0.1;

/// Remedies have about the same effect if what they leave of a figure differs by at most this part
/// of its value without a remedy.
const SAME_EFFECT: f64 = 0.05;
/// [`SAME_EFFECT`] for flows. A stale read is often harmless, but each broken flow is an error.
const SAME_EFFECT_ON_FLOWS: f64 = 0.01;

/// What it costs to set up a trial and to keep its results, in events.
const EVENTS_OF_SETUP: u64 = 10_000;
/// Direct execution, which independent keys allow, is about this much faster than a recorded trial.
const DIRECT_SPEEDUP: u64 = 4;

/// How much may be simulated to rank remedies. It counts events, because a limit in seconds would
/// make results depend on the machine.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Budget {
    /// The events that are always allowed.
    events: u64,
    /// How many runs of the case are allowed, if that is more.
    runs: u64,
    /// Whether remedies that exceed the budget are tested nevertheless.
    tests_all: bool,
    /// The most trials of each remedy, however cheap they are.
    max_trials: u32,
}

impl Budget {
    /// About a second, for a page or a test that waits for the answer.
    pub const INTERACTIVE: Budget = Budget {
        events: 2_000_000,
        runs: 0,
        tests_all: false,
        max_trials: MAX_TRIALS,
    };

    /// A few seconds, or four runs of the case, unless the query asks for more remedies or for
    /// fewer trials.
    pub(super) fn for_query(query: &WhyQuery) -> Budget {
        Budget {
            events: 6_000_000,
            runs: 4,
            tests_all: query.all_remedies,
            max_trials: query
                .max_trials
                .unwrap_or(MAX_TRIALS)
                .clamp(MIN_TRIALS, MAX_TRIALS),
        }
    }
}

/// The remedies for the stale reads of one namespace, or for the broken flows of one client.
#[derive(Clone, Debug)]
pub struct Ranking {
    /// The reads or flows that are counted.
    pub(crate) target: Target,
    /// The share of them that are stale or break without a remedy, 0 to 1; `None` if the trials
    /// give none.
    pub share: Option<Estimate>,
    /// The share of acknowledged writes that are lost without a remedy, 0 to 1, if that is the
    /// problem to solve: the explained read has missed a lost write.
    pub(crate) lost_writes: Option<Estimate>,
    /// The goals on the target that are missed without a remedy.
    pub(crate) missed_goals: Vec<MissedGoal>,
    /// The trials of the case, and of each remedy.
    pub(crate) trials: u32,
    /// By effect, then settings before hypothetical remedies, then by the number of missed goals,
    /// then by what remains of the figures that the scenario asks about, or else of the share.
    /// Among remedies with about the same effect, the one that costs least comes first.
    pub tested: Vec<TestedRemedy>,
    /// The number of remedies that customers of the service cannot apply.
    pub(crate) not_allowed: usize,
    /// The remedies that conflict with other settings of the scenario.
    pub invalid: Vec<Remedy>,
    /// The remedies that the budget had no room for.
    pub(crate) untested: Vec<Remedy>,
}

/// A remedy, and what it does.
#[derive(Clone, Debug)]
pub struct TestedRemedy {
    /// What is changed.
    pub remedy: Remedy,
    /// The assignments for `--set` that apply it; for a variant, to this variant only. The settings
    /// that select a point of a sweep are not included.
    pub settings: Vec<String>,
    /// Whether it helps.
    pub effect: Effect,
    /// The share of stale reads or of broken flows; `None` if no read is answered with it, or its
    /// queues overflow.
    pub share: Option<FigureChange>,
    /// The figures of staleness that the scenario asks about, by its goals or its objective,
    /// unless they are zero without a remedy.
    pub(crate) asked: Vec<FigureChange>,
    /// The figures that clearly get worse, the gravest first. [`Figure::FlowFailures`] stands for
    /// another flow here.
    pub costs: Vec<FigureChange>,
    /// The first figure of the time of flows that could not be compared, because too few are
    /// unbroken with or without the remedy.
    pub uncompared: Option<Figure>,
    /// The goals on the target that are missed with it.
    pub(crate) missed_goals: Vec<MissedGoal>,
}

impl TestedRemedy {
    /// Whether it helps, and is something that one can set.
    pub fn is_recommended(&self) -> bool {
        self.effect == Effect::Helps && !self.remedy.is_hypothetical()
    }

    /// What it does to the share of the target or to a figure that the scenario asks about;
    /// `None` if that is unknown.
    pub(crate) fn change(&self, figure: Figure) -> Option<&FigureChange> {
        self.share
            .iter()
            .chain(&self.asked)
            .find(|change| change.figure == figure)
    }

    fn lowers_asked_figure(&self) -> bool {
        self.asked.iter().any(FigureChange::is_clearly_lower)
    }

    /// The part that remains of the figures that are asked about, on average, if it lowers any of
    /// them; otherwise the part that remains of the share.
    fn remaining_part(&self) -> f64 {
        let part = |change: &FigureChange| change.after.value / change.before.value;
        if self.lowers_asked_figure() {
            return self.asked.iter().map(part).sum::<f64>() / self.asked.len() as f64;
        }

        let share = self.share.filter(|share| share.before.value > 0.0);
        share.as_ref().map_or(f64::INFINITY, part)
    }

    /// The cheaper remedy is the lesser. A caveat that moves no figure weighs less than any cost
    /// that was measured, but a remedy that suits few comes last.
    fn by_cost(&self, other: &TestedRemedy) -> Ordering {
        let suits_few =
            |one: &TestedRemedy| one.remedy.caveats().into_iter().any(Caveat::suits_few);
        suits_few(self)
            .cmp(&suits_few(other))
            .then(self.cost_factor().total_cmp(&other.cost_factor()))
            .then(self.costs.len().cmp(&other.costs.len()))
            .then(
                self.remedy
                    .caveats()
                    .len()
                    .cmp(&other.remedy.caveats().len()),
            )
    }

    /// The product of the factors by which figures get worse; 1 if none does.
    fn cost_factor(&self) -> f64 {
        // The time of a flow includes its reads, and says how much they matter.
        let is_for_flow = self.change(Figure::FlowFailures).is_some();
        self.costs
            .iter()
            .filter(|cost| !(is_for_flow && matches!(cost.figure, Figure::Read(_))))
            .map(FigureChange::factor)
            .product()
    }

    fn remaining_share(&self) -> f64 {
        self.share.map_or(f64::INFINITY, |share| share.after.value)
    }
}

impl Ranking {
    /// The figure that states the problem: lost writes, or else the share of the target.
    pub(crate) fn main_figure(&self) -> Figure {
        if self.lost_writes.is_some() {
            Figure::LostWrites
        } else {
            self.target.figure()
        }
    }

    /// The first of the recommended remedies.
    pub(crate) fn best(&self) -> Option<&TestedRemedy> {
        self.tested.iter().find(|tested| tested.is_recommended())
    }

    /// For flows, the first remedy that may owe its effect to chance, but leaves less than half as
    /// many broken as [`Ranking::best`]. Flows break in groups, so a few trials can prove a small
    /// effect before a great one.
    pub(crate) fn contender(&self) -> Option<&TestedRemedy> {
        let Target::BrokenFlows(_) = self.target else {
            return None;
        };

        let left = self.best().map_or(1.0, TestedRemedy::remaining_part);
        let limit = (left / 2.0).min(left - SAME_EFFECT_ON_FLOWS);
        self.tested.iter().find(|tested| {
            tested.effect == Effect::Promising
                && !tested.remedy.is_hypothetical()
                && tested.remaining_part() < limit
        })
    }
}

/// The remedies to test, and the trials that they may have.
pub struct RemedyPlan {
    target: Target,
    /// Why the explained read is stale; `None` for a flow.
    cause: Option<Cause>,
    baseline: Case,
    remedies: Vec<PlannedRemedy>,
    max_trials: u32,
    /// The trials of each case if `max_trials` leave a [`Ranking::contender`].
    deciding_trials: u32,
    not_allowed: usize,
    invalid: Vec<Remedy>,
    untested: Vec<Remedy>,
}

struct PlannedRemedy {
    remedy: Remedy,
    settings: Vec<String>,
    case: Case,
}

/// Which remedies a budget has room for.
#[derive(Clone, Copy)]
struct Room {
    /// Their greatest number.
    remedies: usize,
    /// The most operations that a trial with one of them may simulate.
    operations: f64,
}

impl Room {
    /// `affordable` counts the trials of all cases together.
    fn new(case: &Case, target: &Target, affordable: u64, budget: Budget) -> Room {
        let mut room = Room {
            remedies: usize::MAX,
            operations: f64::INFINITY,
        };
        if budget.tests_all {
            return room;
        }

        let cases = (affordable / u64::from(MIN_TRIALS)) as usize;
        room.remedies = cases.saturating_sub(1).max(match target {
            Target::StaleReads(_) => MIN_REMEDIES,
            Target::BrokenFlows(_) => MIN_REMEDIES_FOR_FLOWS,
        });
        if let Some(sample) = &case.sample {
            let usual = sample.operations.max(SAMPLE_OF_REMEDIES as f64);
            room.operations = MAX_GROWTH_OF_SAMPLE * usual;
        }
        room
    }
}

/// The trials so far of the baseline, or of the case with one remedy.
struct Arm<'a> {
    trials: CaseTrials<'a>,
    /// Whether a queue exceeded its limit, or is unknown to the sample. Then it gets no more trials.
    has_overflowed: bool,
}

impl RemedyPlan {
    /// Plans the remedies for the namespace of a stale read. `history` and `events` are those of
    /// its whole trial.
    pub fn new(
        context: &TrialContext,
        history: &History,
        read: &ReadHistory,
        events: u64,
        budget: Budget,
    ) -> RemedyPlan {
        let candidates = candidates(context, history, Symptom::of_read(read));
        let affordable = affordable_trials(context.case, events, budget);
        let target = Target::StaleReads(read.read.namespace);
        RemedyPlan {
            cause: Some(read.cause),
            ..RemedyPlan::of(context, target, candidates, affordable, budget)
        }
    }

    /// Plans the remedies for a flow. `history` and `events` are those of a whole trial in which it
    /// breaks.
    ///
    /// This simulates a few trials, to find the times to wait and to keep.
    pub fn for_flow(
        context: &TrialContext,
        history: &History,
        flow: FlowIx,
        events: u64,
        budget: Budget,
    ) -> RemedyPlan {
        let affordable = affordable_trials(context.case, events, budget);
        let pilot_trials = (affordable / BUDGET_PER_PILOT).clamp(1, FIRST_TRIALS.into()) as u32;
        let candidates = flow_candidates(context, history, flow, pilot_trials);

        let target = Target::BrokenFlows(context.case.flows[flow].name.clone());
        let plan = RemedyPlan::of(context, target, candidates, affordable, budget);
        RemedyPlan {
            deciding_trials: (2 * plan.max_trials).min(budget.max_trials),
            ..plan
        }
    }

    /// `affordable` counts the trials of all cases together.
    fn of(
        context: &TrialContext,
        target: Target,
        candidates: Vec<Candidate>,
        affordable: u64,
        budget: Budget,
    ) -> RemedyPlan {
        let room = Room::new(context.case, &target, affordable, budget);

        let mut plan = RemedyPlan {
            target,
            cause: None,
            // Loaded as the remedies are, so that all are sampled the same way.
            baseline: context
                .load_with(&[])
                .unwrap_or_else(|| context.case.clone()),
            remedies: Vec::new(),
            max_trials: MIN_TRIALS,
            deciding_trials: MIN_TRIALS,
            not_allowed: 0,
            invalid: Vec::new(),
            untested: Vec::new(),
        };
        for candidate in candidates {
            plan.add(context, candidate, room);
        }

        let each = affordable / (plan.remedies.len() as u64 + 1);
        plan.max_trials = each.max(MIN_TRIALS.into()).min(budget.max_trials.into()) as u32;
        plan
    }

    fn add(&mut self, context: &TrialContext, candidate: Candidate, room: Room) {
        let Candidate {
            remedy,
            settings,
            is_allowed,
        } = candidate;
        if !is_allowed {
            self.not_allowed += 1;
            return;
        }
        if self.remedies.len() >= room.remedies {
            self.untested.push(remedy);
            return;
        }
        let Some(case) = context.load_with(&settings) else {
            self.invalid.push(remedy);
            return;
        };
        if case.simulated_operations() > room.operations {
            self.untested.push(remedy);
            return;
        }

        let settings = settings
            .iter()
            .map(|setting| context.single_case.for_whole_scenario(setting))
            .collect();
        self.remedies.push(PlannedRemedy {
            remedy,
            settings,
            case,
        });
    }

    /// The most trials that [`RemedyPlan::rank`] reports as progress, of all cases together.
    pub(crate) fn total_trials(&self) -> u64 {
        let trials = self.max_trials.max(self.deciding_trials);
        u64::from(trials) * (self.remedies.len() as u64 + 1)
    }

    /// Tests the remedies, on the threads of the current pool. Calls `on_progress` with increments
    /// of progress, in trials; if it returns false, stops and returns `None`.
    pub fn rank(&self, on_progress: &OnProgress) -> Option<Ranking> {
        let mut arms = vec![Arm::new(&self.baseline)];
        arms.extend(self.remedies.iter().map(|planned| Arm::new(&planned.case)));

        let mut trials = FIRST_TRIALS.min(self.max_trials);
        loop {
            add_trials(&mut arms, trials, on_progress)?;
            if trials == self.max_trials || self.is_precise(&arms) {
                break;
            }
            trials = (2 * trials).min(self.max_trials);
        }

        let ranking = self.ranking(&arms, trials, on_progress)?;
        if ranking.contender().is_none() || trials >= self.deciding_trials {
            return Some(ranking);
        }
        add_trials(&mut arms, self.deciding_trials, on_progress)?;
        self.ranking(&arms, self.deciding_trials, on_progress)
    }

    /// Compares arms that have this many trials each; `None` after an interruption.
    fn ranking(&self, arms: &[Arm], trials: u32, on_progress: &OnProgress) -> Option<Ranking> {
        let summaries = parallel::map(arms, |arm| arm.summary(summarise));
        let baseline = arms[0].figures(summaries[0].as_ref());

        // If nearly all flows break, their time is that which they would take if they did not.
        let lacks_time = flow_times(&self.target).any(|time| self.value(baseline, time).is_none());
        let lenient = lacks_time.then(|| without_requirements(&self.baseline));
        let mut unbroken = lenient.as_ref().map(Arm::new);
        add_trials(unbroken.as_mut_slice(), trials, &|_| on_progress(0.0))?;
        let summary = unbroken.as_ref().and_then(|arm| arm.summary(summarise));
        let unbroken = unbroken.as_ref();
        let unbroken = unbroken.and_then(|arm| arm.figures(summary.as_ref()));

        let mut tested = Vec::new();
        for (position, planned) in self.remedies.iter().enumerate() {
            let with_remedy = arms[position + 1].figures(summaries[position + 1].as_ref());
            tested.push(self.judge(planned, baseline, unbroken, with_remedy));
        }
        sort_best_first(&mut tested, &self.target);

        Some(Ranking {
            target: self.target.clone(),
            share: self
                .value(baseline, self.target.figure())
                .map(|share| share.estimate),
            lost_writes: self.lost_writes(baseline),
            missed_goals: missed_goals(baseline, &self.target),
            trials,
            tested,
            not_allowed: self.not_allowed,
            invalid: self.invalid.clone(),
            untested: self.untested.clone(),
        })
    }

    fn value(&self, figures: Option<Figures>, figure: Figure) -> Option<FigureValue> {
        figures?
            .get(self.target.select(&self.baseline, figure))
            .ok()
    }

    /// See [`Ranking::lost_writes`].
    fn lost_writes(&self, baseline: Option<Figures>) -> Option<Estimate> {
        let share = self.value(baseline, Figure::LostWrites)?;
        if self.cause?.is_loss() && share.value() > 0.0 {
            Some(share.estimate)
        } else {
            None
        }
    }

    /// Whether more trials would not change the shares that are shown.
    fn is_precise(&self, arms: &[Arm]) -> bool {
        let shares = parallel::map(arms, |arm| {
            let summary = arm.summary(summarise_overall);
            self.value(arm.figures(summary.as_ref()), self.target.figure())
        });
        let Some(baseline) = &shares[0] else {
            return true;
        };

        shares.iter().flatten().all(|share| {
            let allowed = PRECISION * share.value().max(NEARLY_NONE * baseline.value());
            let interval = share.estimate.interval;
            is_constant(share) || interval.is_some_and(|(low, high)| (high - low) / 2.0 <= allowed)
        })
    }

    fn judge(
        &self,
        planned: &PlannedRemedy,
        baseline: Option<Figures>,
        unbroken: Option<Figures>,
        with_remedy: Option<Figures>,
    ) -> TestedRemedy {
        let asked = match self.cause {
            Some(cause) => asked_figures(&self.baseline, &self.target, cause),
            None => Vec::new(),
        };
        let judgement = match (baseline, with_remedy) {
            (Some(before), Some(after)) => BeforeAndAfter {
                target: &self.target,
                asked: &asked,
                before,
                unbroken,
                after,
            }
            .judge(),
            (Some(_), None) => Judgement::BREAKS_DOWN,
            (None, _) => Judgement {
                effect: Effect::Unclear,
                ..Judgement::BREAKS_DOWN
            },
        };

        TestedRemedy {
            remedy: planned.remedy.clone(),
            settings: planned.settings.clone(),
            effect: judgement.effect,
            share: judgement.share,
            asked: judgement.asked,
            costs: judgement.costs,
            uncompared: judgement.uncompared,
            missed_goals: missed_goals(with_remedy, &self.target),
        }
    }
}

impl<'a> Arm<'a> {
    fn new(case: &'a Case) -> Arm<'a> {
        Arm {
            trials: CaseTrials {
                case,
                execution: Execution::Direct,
                trials: Vec::new(),
                numbers: Vec::new(),
                analyses: InterimAnalyses::new(ROUNDS),
            },
            has_overflowed: false,
        }
    }

    fn summary(&self, summarise: fn(&[CaseTrials]) -> Summary) -> Option<Summary> {
        if self.has_overflowed {
            return None;
        }
        Some(summarise(std::slice::from_ref(&self.trials)))
    }

    fn figures<'s>(&'s self, summary: Option<&'s Summary>) -> Option<Figures<'s>> {
        Some(Figures::new(self.trials.case, summary?.cases().first()?))
    }
}

/// The case in which any version will do for each read.
fn without_requirements(case: &Case) -> Case {
    let mut case = case.clone();
    for step in case.flows.iter_mut().flat_map(|flow| &mut flow.steps) {
        step.requirement = None;
    }
    case
}

/// The trials that the budget allows, if a recorded trial of the case has this many events.
fn affordable_trials(case: &Case, events: u64, budget: Budget) -> u64 {
    let speedup = if case.keys_are_independent() {
        DIRECT_SPEEDUP
    } else {
        1
    };
    let keys: usize = case
        .namespaces
        .iter()
        .map(|namespace| namespace.catalogue.count())
        .sum();

    // Only keys that are touched cost time.
    let touched_keys = events.min(keys as u64);
    let cost_of_trial = events / speedup + touched_keys + EVENTS_OF_SETUP;
    (budget.events / cost_of_trial).max(budget.runs * u64::from(case.rounds.first()))
}

/// Simulates until each arm has this many trials; `None` after an interruption.
fn add_trials(arms: &mut [Arm], total: u32, on_progress: &OnProgress) -> Option<()> {
    let mut jobs = Vec::new();
    for (position, arm) in arms.iter().enumerate() {
        if !arm.has_overflowed {
            let finished = arm.trials.trials.len() as u32;
            jobs.extend((finished..total).map(|trial| (position, trial)));
        }
    }

    let results = parallel::map(&jobs, |&(position, trial)| {
        if !on_progress(0.0) {
            return Err(TrialError::Cancelled);
        }
        let case = arms[position].trials.case;
        run_trial(case, trial, Execution::Direct, 1, on_progress)
    });

    for ((position, trial), result) in jobs.into_iter().zip(results) {
        match result {
            Ok(observations) if observations.unknown_queue.is_some() => {
                arms[position].has_overflowed = true;
            }
            Ok(observations) => arms[position].trials.add(trial, observations),
            Err(TrialError::Overrun(_)) => arms[position].has_overflowed = true,
            Err(TrialError::Cancelled) => return None,
        }
    }
    Some(())
}

fn sort_best_first(tested: &mut [TestedRemedy], target: &Target) {
    let same_effect = match target {
        Target::StaleReads(_) => SAME_EFFECT,
        Target::BrokenFlows(_) => SAME_EFFECT_ON_FLOWS,
    };
    let group = |one: &TestedRemedy| {
        let is_hypothetical = one.remedy.is_hypothetical();
        (
            one.effect,
            is_hypothetical,
            one.missed_goals.len(),
            !one.lowers_asked_figure(),
        )
    };
    tested.sort_by(|a, b| {
        group(a)
            .cmp(&group(b))
            .then(a.remaining_part().total_cmp(&b.remaining_part()))
            .then(a.remaining_share().total_cmp(&b.remaining_share()))
    });

    // "About the same" is not transitive, so each remedy is compared with the best of those left.
    let mut rest = tested;
    while let [best, others @ ..] = &*rest {
        let limit = best.remaining_part() + same_effect;
        let count = others
            .iter()
            .take_while(|other| group(other) == group(best) && other.remaining_part() <= limit)
            .count();

        let (alike, worse) = rest.split_at_mut(1 + count);
        alike.sort_by(TestedRemedy::by_cost);
        rest = worse;
    }
}
