//! Judges a remedy: compares the figures of a case without and with it, over the same trials.

use edgelag_experiment::{FigureValue, Figures, Missing};
use edgelag_model::case::{Case, Figure, Goal};
use edgelag_sim::oracle::Cause;
use edgelag_stats::{Estimate, Outcomes};

use super::target::Target;

/// The share of the target has changed if it is this much lower or higher, relative to its value.
const MIN_EFFECT: f64 = 0.05;

/// Any other figure has changed if it is this much higher, relative to its value.
const MIN_COST: f64 = 0.2;

/// A maximum has no interval and varies much, so it must be this much lower, relative to its value.
const MIN_EFFECT_ON_MAXIMUM: f64 = 1.0 / 3.0;

edgelag_base::named! {
    /// What a remedy does to all reads or flows, from best to worst.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
    pub enum Effect {
        /// Clearly fewer reads are stale or fewer flows break, or a figure that the scenario asks
        /// about is clearly lower.
        Helps = "helps",
        /// Operations fail that were answered without it, other flows break, or its queues
        /// overflow.
        Fails = "fails",
        /// It has at least halved the share, but the trials are too few to rule out chance.
        Promising = "promising",
        /// The trials cannot tell its effect from none, or the effect is below a twentieth.
        Unclear = "unclear",
        /// Clearly more reads are stale, or more flows break.
        Harms = "harms",
    }
}

/// A figure without and with a remedy, over the whole run.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct FigureChange {
    /// What is compared. It also gives the unit of the values.
    pub figure: Figure,
    /// The value without the remedy.
    pub before: Estimate,
    /// The value with the remedy.
    pub after: Estimate,
    /// The confidence interval of `after` minus `before`; `None` if the trials give none.
    pub(crate) difference: Option<(f64, f64)>,
    /// Whether the true value with the remedy may be any higher.
    pub(crate) is_after_lower_bound: bool,
}

impl FigureChange {
    fn new(figure: Figure, before: &FigureValue, after: &FigureValue) -> FigureChange {
        FigureChange {
            figure,
            before: before.estimate,
            after: after.estimate,
            difference: difference(before, after),
            is_after_lower_bound: after.is_unbounded(),
        }
    }

    fn rise(&self) -> f64 {
        self.after.value - self.before.value
    }

    /// The factor by which a cost rises. Infinite for a kind of loss that is new.
    pub(super) fn factor(&self) -> f64 {
        self.after.value / self.before.value.max(self.figure.floor())
    }

    fn surely_rises(&self) -> bool {
        self.difference.is_some_and(|(low, _)| low > 0.0)
    }

    /// Whether the remedy lowers the figure by an amount that matters, and not by chance.
    pub(crate) fn is_clearly_lower(&self) -> bool {
        if self.figure.is_maximum() {
            return !self.is_after_lower_bound
                && -self.rise() > MIN_EFFECT_ON_MAXIMUM * self.before.value;
        }

        let surely_falls = self.difference.is_some_and(|(_, high)| high < 0.0);
        surely_falls && -self.rise() > MIN_EFFECT * self.before.value
    }

    fn is_halved(&self) -> bool {
        self.after.value < self.before.value / 2.0
    }

    fn is_clearly_higher(&self) -> bool {
        self.surely_rises() && self.rise() > MIN_EFFECT * self.before.value
    }

    /// Whether flows or reads take twice as long. A wait with a long tail makes a high percentile
    /// so uncertain that even a far greater rise could pass for chance.
    fn doubles_time(&self) -> bool {
        matches!(self.figure, Figure::FlowTime(_) | Figure::Read(_)) && self.factor() > 2.0
    }

    /// A rise is only put down to chance if an interval says so. Few operations give a high
    /// percentile no upper bound, and that must not hide a cost.
    fn is_cost(&self) -> bool {
        let is_bounded = self
            .difference
            .is_some_and(|(low, high)| low.is_finite() && high.is_finite());

        (self.surely_rises() || !is_bounded)
            && self.rise() > MIN_COST * self.before.value
            && self.after.value > self.figure.floor()
    }
}

fn is_failure(cost: &FigureChange) -> bool {
    matches!(
        cost.figure,
        Figure::ReadErrorRate | Figure::WriteErrorRate | Figure::FlowFailures
    )
}

/// The figures of a case without and with a remedy.
pub(super) struct BeforeAndAfter<'a> {
    pub(super) target: &'a Target,
    /// See [`asked_figures`].
    pub(super) asked: &'a [Figure],
    pub(super) before: Figures<'a>,
    /// Those without the remedy if reads required nothing. They give the time of flows if `before`
    /// has too few unbroken ones.
    pub(super) unbroken: Option<Figures<'a>>,
    pub(super) after: Figures<'a>,
}

/// What the trials say about a remedy.
pub(super) struct Judgement {
    pub(super) effect: Effect,
    pub(super) share: Option<FigureChange>,
    pub(super) asked: Vec<FigureChange>,
    pub(super) costs: Vec<FigureChange>,
    pub(super) uncompared: Option<Figure>,
}

impl Judgement {
    /// For a remedy with which no read is answered, or a trial cannot finish.
    pub(super) const BREAKS_DOWN: Judgement = Judgement {
        effect: Effect::Fails,
        share: None,
        asked: Vec::new(),
        costs: Vec::new(),
        uncompared: None,
    };
}

impl BeforeAndAfter<'_> {
    pub(super) fn judge(&self) -> Judgement {
        let Some(share) = self.change(self.target.figure()) else {
            return Judgement::BREAKS_DOWN;
        };
        let asked: Vec<FigureChange> = self
            .asked
            .iter()
            .filter_map(|&figure| self.change(figure))
            .filter(|change| change.before.value > 0.0)
            .collect();
        let mut costs = Vec::from_iter(self.harm_to_other_flows());
        let changes = self
            .target
            .costs()
            .iter()
            .filter_map(|&figure| self.change(figure));
        let is_for_flow = share.figure == Figure::FlowFailures;
        costs.extend(changes.filter(|one| one.is_cost() || is_for_flow && one.doubles_time()));

        let mut effect = if share.is_clearly_higher() {
            Effect::Harms
        } else if share.is_clearly_lower() || asked.iter().any(FigureChange::is_clearly_lower) {
            Effect::Helps
        } else if share.is_halved() && !costs.iter().any(is_failure) {
            Effect::Promising
        } else {
            Effect::Unclear
        };

        // However few they are, failed reads must not be what the fresh ones owe their share to.
        if share.figure == Figure::StaleRate
            && share.is_clearly_lower()
            && let Some(failed) = self.change(Figure::ReadErrorRate)
            && failed.rise() > -share.rise() / 2.0
        {
            effect = Effect::Unclear;
            if failed.surely_rises() {
                effect = Effect::Fails;
                if !costs.contains(&failed) {
                    costs.insert(0, failed);
                }
            }
        }

        if effect == Effect::Helps && costs.iter().any(is_failure) {
            effect = Effect::Fails;
        }

        // A write that fails is better than one that is acknowledged and lost. The failures remain
        // among the costs.
        let mut lost = asked.iter().filter(|one| one.figure == Figure::LostWrites);
        if lost.any(FigureChange::is_clearly_lower) {
            effect = Effect::Helps;
        }

        Judgement {
            effect,
            share: Some(share),
            asked,
            costs,
            uncompared: flow_times(self.target).find(|&time| self.change(time).is_none()),
        }
    }

    /// `None` unless the figure has a value without and with the remedy.
    fn change(&self, figure: Figure) -> Option<FigureChange> {
        let baseline = match self.unbroken {
            Some(unbroken) if is_flow_time(figure) => unbroken,
            _ => self.before,
        };
        let before = value_for(self.target, baseline, figure).ok()?;
        if figure == Figure::LostWrites {
            return self.change_of_losses(before);
        }
        let after = value_for(self.target, self.after, figure).ok()?;
        Some(FigureChange::new(figure, &before, &after))
    }

    /// The greatest clear rise of the broken share of another flow. The order of writes that one
    /// flow needs can be wrong for another.
    fn harm_to_other_flows(&self) -> Option<FigureChange> {
        let Target::BrokenFlows(own) = self.target else {
            return None;
        };

        let case = self.before.case();
        let mut rises = Vec::new();
        for (_, flow) in case.indexed_flows().filter(|(_, flow)| flow.name != *own) {
            let other = Target::BrokenFlows(flow.name.clone());
            if let Ok(before) = value_for(&other, self.before, Figure::FlowFailures)
                && let Ok(after) = value_for(&other, self.after, Figure::FlowFailures)
            {
                rises.push(FigureChange::new(Figure::FlowFailures, &before, &after));
            }
        }
        rises.retain(FigureChange::is_clearly_higher);
        rises
            .into_iter()
            .max_by(|a, b| a.rise().total_cmp(&b.rise()))
    }

    /// Compares the writes that the same trials lose. What might be lost in a rare trial is left
    /// out: its bound can exceed a loss that occurs in every trial without the remedy.
    fn change_of_losses(&self, mut before: FigureValue) -> Option<FigureChange> {
        let mut after = match value_for(self.target, self.after, Figure::LostWrites) {
            Ok(after) => after,
            Err(_) if self.after.case().loses_writes() => return None,
            // The remedy removes all that can lose a write.
            Err(_) => {
                let mut none = before.clone();
                none.estimate.value = 0.0;
                none.estimate.interval = Some((0.0, 0.0));
                none.variation.deviations.fill(0.0);
                none
            }
        };
        before.variation.independent_chances = None;
        after.variation.independent_chances = None;

        Some(FigureChange {
            is_after_lower_bound: false,
            ..FigureChange::new(Figure::LostWrites, &before, &after)
        })
    }
}

const fn is_flow_time(figure: Figure) -> bool {
    matches!(figure, Figure::FlowTime(_))
}

/// The costs that only unbroken flows give; none for stale reads.
pub(super) fn flow_times(target: &Target) -> impl Iterator<Item = Figure> {
    target
        .costs()
        .iter()
        .copied()
        .filter(|&figure| is_flow_time(figure))
}

/// A figure over the whole run, as remedies are compared by it.
fn value_for(target: &Target, figures: Figures, figure: Figure) -> Result<FigureValue, Missing> {
    let selection = target.select(figures.case(), figure);
    let mut value = figures.get(selection)?;
    if figure == Figure::FlowFailures {
        // Only the flows of the same trials are compared. After few changes, the bound for a share
        // of zero is so high that removing all breaks would be less clear than removing a few.
        value.variation.independent_chances = None;
    }
    Ok(value)
}

/// The figures of staleness that a case asks about for the namespace of a target: those of its
/// goals and its objective.
///
/// `cause` is that of the explained read. A lost write is graver than all staleness, so then only
/// lost writes count.
pub(super) fn asked_figures(case: &Case, target: &Target, cause: Cause) -> Vec<Figure> {
    if cause.is_loss() {
        return vec![Figure::LostWrites];
    }

    let goals = case.goals.iter().map(|goal| &goal.selection);
    let objective = case.objective.iter().map(|objective| &objective.selection);

    let mut figures = Vec::new();
    if cause == Cause::Overwritten {
        // Few reads meet such a value, but it stays until the next change.
        figures.push(Figure::MAX_STALENESS);
    }
    for selection in goals.chain(objective) {
        let figure = selection.figure;
        if target.is_subject_of(case, selection) && !figures.contains(&figure) {
            figures.push(figure);
        }
    }
    figures
}

/// A goal on staleness or on broken flows whose figure is beyond its limit.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct MissedGoal {
    /// The goal, as the scenario states it.
    pub(crate) goal: Goal,
    /// Its figure for the target of the remedies, in the cities and the period of the goal.
    pub(crate) value: Estimate,
    /// Whether the true value may be higher, because the trials were too short.
    pub(crate) is_lower_bound: bool,
}

/// The goals on a target that these figures miss; none without figures.
pub(super) fn missed_goals(figures: Option<Figures>, target: &Target) -> Vec<MissedGoal> {
    let Some(figures) = figures else {
        return Vec::new();
    };

    let case = figures.case();
    let mut missed = Vec::new();
    for goal in &case.goals {
        if target.is_subject_of(case, &goal.selection)
            && !goal.operator.sets_minimum()
            && let Ok(value) = figures.get(target.narrow(case, goal.selection.clone()))
            && !goal.allows(value.value())
        {
            missed.push(MissedGoal {
                goal: goal.clone(),
                value: value.estimate,
                is_lower_bound: value.is_at_least,
            });
        }
    }
    missed
}

/// Whether all trials gave the same value, as when they replay a trace without random delays.
pub(super) fn is_constant(value: &FigureValue) -> bool {
    let tolerance = value.value().abs() * 1e-9;
    let deviations = &value.variation.deviations;
    !deviations.is_empty() && deviations.iter().all(|one| one.abs() <= tolerance)
}

fn difference(before: &FigureValue, after: &FigureValue) -> Option<(f64, f64)> {
    if is_constant(before) && is_constant(after) {
        let exact = after.value() - before.value();
        return Some((exact, exact));
    }

    edgelag_stats::difference(&before.sampled(), &after.sampled(), Outcomes::MayDiffer).interval
}
