//! Splits trials into phases (before, during, recovery, and after), so that normal operation
//! doesn't dilute an incident's metrics.

use std::collections::BTreeMap;

use edgelag_base::Duration;
use edgelag_model::case::{
    Case, Episode, IncidentTiming, Phase, SegmentPosition, Stage, TimeGrid, TypicalWeights,
};

use super::recovery::{Aftermath, analyze_episodes};
use crate::scope::Scope;
use crate::trials::{CaseTrials, EffectiveSample};

/// A case's phases, with boundaries derived from its trial results.
pub(crate) struct Phases {
    pub(crate) grid: TimeGrid,
    /// The recovery analysis for each episode in `grid`.
    pub(crate) aftermaths: Vec<Aftermath>,
    /// Each phase's time segments, as indices into `grid.segments()`. Zero-length phases are
    /// omitted.
    segments: BTreeMap<Phase, Vec<usize>>,
}

impl Phases {
    pub(crate) fn new(trials: &CaseTrials) -> Phases {
        let grid = TimeGrid::new(trials.case);
        let aftermaths = analyze_episodes(trials, &grid);
        let stages = segment_stages(&grid, &aftermaths);

        let mut segments: BTreeMap<Phase, Vec<usize>> = BTreeMap::new();
        for (index, (segment, stage)) in grid.segments().iter().zip(stages).enumerate() {
            let mut add = |phase| segments.entry(phase).or_default().push(index);
            let named = |name: &String, stage| Phase {
                incident: Some(name.clone()),
                stage,
            };
            let is_transient = |stage| matches!(stage, Stage::During | Stage::Recovery);

            for name in &segment.active {
                add(named(name, Stage::During));
            }
            if is_transient(stage) {
                for name in segment.ended.difference(&segment.active) {
                    add(named(name, stage));
                }
            }

            let combined = if segment.active.is_empty() {
                stage
            } else {
                Stage::During
            };
            if !aftermaths.is_empty() {
                add(Phase::for_all(combined));
            }
            if segment.in_busiest_hour && !is_transient(combined) {
                add(Phase::for_all(Stage::BusiestHour));
            }
        }
        Phases {
            grid,
            aftermaths,
            segments,
        }
    }

    /// Iterates over the phases in `summary.csv` order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Phase> {
        self.segments.keys()
    }

    pub(crate) fn has_incidents(&self) -> bool {
        !self.aftermaths.is_empty()
    }

    /// Returns the segment indices for `phase`, or an empty slice if the case has no such phase.
    pub(crate) fn segments(&self, phase: &Phase) -> &[usize] {
        self.segments.get(phase).map_or(&[], Vec::as_slice)
    }

    /// Returns the segments of a recovery phase that start before its fastest signal settles. Returns
    /// `None` for other phases, and if that would be all or none of the segments.
    pub(crate) fn early_segments(&self, phase: &Phase) -> Option<Vec<usize>> {
        if phase.stage != Stage::Recovery {
            return None;
        }

        let end = self
            .aftermaths
            .iter()
            .filter_map(|aftermath| aftermath.first_settling_time)
            .min()?;
        let is_early = |&segment: &usize| match self.grid.segments()[segment].position {
            SegmentPosition::Calm(elapsed) => elapsed < end,
            SegmentPosition::BeforeFirst | SegmentPosition::Active => false,
        };

        let segments = self.segments(phase);
        let early: Vec<usize> = segments.iter().copied().filter(is_early).collect();
        (1..segments.len()).contains(&early.len()).then_some(early)
    }

    /// Returns the phase that represents normal operation in a case with incidents.
    pub(crate) fn normal(&self) -> Phase {
        let before = Phase::for_all(Stage::Before);
        if self.segments.contains_key(&before) {
            before
        } else {
            Phase::for_all(Stage::After)
        }
    }

    /// Lists the phases in which thresholds must hold. `None` represents the whole run.
    ///
    /// Each incident is checked separately, so a long peak can't dilute a short outage.
    pub(crate) fn threshold_phases(&self) -> Vec<Option<Phase>> {
        let is_split = |phase: &Phase| {
            phase.incident.is_none()
                && self
                    .iter()
                    .any(|other| other.stage == phase.stage && other.incident.is_some())
        };
        let mut phases: Vec<_> = self
            .iter()
            .filter(|phase| !is_split(phase))
            .cloned()
            .map(Some)
            .collect();
        if !self.has_incidents() {
            phases.insert(0, None);
        }
        phases
    }

    /// Returns the bins in `phase`, or in the whole measurement window if `phase` is `None`.
    pub(crate) fn measured_bins(&self, case: &Case, phase: Option<&Phase>) -> Vec<usize> {
        match phase {
            Some(phase) => self.bins(self.segments(phase)),
            None => self
                .grid
                .bins_in(case.plan.warmup..case.plan.duration)
                .collect(),
        }
    }

    /// Returns the bins in `segments`, in chronological order.
    pub(crate) fn bins(&self, segments: &[usize]) -> Vec<usize> {
        (0..self.grid.bin_count())
            .filter(|&bin| {
                self.grid
                    .bin_segment(bin)
                    .is_some_and(|segment| segments.contains(&segment))
            })
            .collect()
    }
}

fn segment_stages(grid: &TimeGrid, aftermaths: &[Aftermath]) -> Vec<Stage> {
    let mut stages: Vec<Option<Stage>> = vec![None; grid.segments().len()];
    for (episode, aftermath) in grid.episodes().iter().zip(aftermaths) {
        let bins = grid.bins_in(episode.active.start..episode.calm_until);
        for segment in bins.filter_map(|bin| grid.bin_segment(bin)) {
            let stage = match grid.segments()[segment].position {
                SegmentPosition::Calm(elapsed) => {
                    calm_stage(episode, elapsed, aftermath, aftermaths.len() > 1)
                }
                SegmentPosition::BeforeFirst | SegmentPosition::Active => Stage::During,
            };
            // All occurrences of a recurring incident share the same time segments, so the slowest
            // recovery determines each segment's stage.
            stages[segment] = Some(stages[segment].map_or(stage, |other| other.min(stage)));
        }
    }
    stages
        .into_iter()
        .map(|stage| stage.unwrap_or(Stage::Before))
        .collect()
}

fn calm_stage(
    episode: &Episode,
    elapsed: Duration,
    aftermath: &Aftermath,
    has_other_episodes: bool,
) -> Stage {
    let Aftermath {
        settling_time,
        error_time,
        ..
    } = *aftermath;
    let is_settled = elapsed >= settling_time;
    if !episode.is_step_change {
        return if is_settled {
            Stage::After
        } else {
            Stage::Recovery
        };
    }

    // Origin load can take minutes to settle. Count the time after errors and backlog clear as
    // `Recovery`, so it doesn't dilute the `During` metrics.
    if !is_settled && error_time > Duration::ZERO && elapsed >= error_time {
        return Stage::Recovery;
    }

    // If a permanent fault's effect is steady from the start, all remaining time counts as
    // `During`. A longer trial can't dilute a constant effect.
    let is_uniform = episode.has_permanent_fault && settling_time == Duration::ZERO;
    if !is_settled || is_uniform || elapsed == Duration::ZERO {
        Stage::During
    } else if has_other_episodes && !episode.has_permanent_fault {
        Stage::Before
    } else {
        Stage::After
    }
}

/// A view of a case's trial results, optionally restricted to one phase.
pub(crate) struct PhaseTrials<'a> {
    pub(crate) full_trials: &'a CaseTrials<'a>,
    pub(crate) grid: &'a TimeGrid,
    pub(crate) phase: Option<Phase>,
    /// The selected bins, in chronological order.
    pub(crate) bins: Vec<usize>,
    restricted: Option<CaseTrials<'a>>,
}

impl<'a> PhaseTrials<'a> {
    /// Creates a view of `phase`, or of the whole measurement window if `phase` is `None`.
    pub(crate) fn new(
        full_trials: &'a CaseTrials<'a>,
        phases: &'a Phases,
        phase: Option<&Phase>,
    ) -> PhaseTrials<'a> {
        let segments = phase.map(|phase| phases.segments(phase));
        let bins = phases.measured_bins(full_trials.case, phase);
        PhaseTrials {
            full_trials,
            grid: &phases.grid,
            phase: phase.cloned(),
            bins,
            restricted: segments.map(|segments| full_trials.restricted_to(segments)),
        }
    }

    /// Creates a view of the [early part](Phases::early_segments) of `phase`, if it has one.
    pub(crate) fn early(
        full_trials: &'a CaseTrials<'a>,
        phases: &'a Phases,
        phase: &Phase,
    ) -> Option<PhaseTrials<'a>> {
        let segments = phases.early_segments(phase)?;
        Some(PhaseTrials {
            full_trials,
            grid: &phases.grid,
            phase: Some(phase.clone()),
            bins: phases.bins(&segments),
            restricted: Some(full_trials.restricted_to(&segments)),
        })
    }

    pub(crate) fn trials(&self) -> &CaseTrials<'a> {
        self.restricted.as_ref().unwrap_or(self.full_trials)
    }

    pub(crate) fn seconds(&self) -> f64 {
        self.grid.seconds_in(&self.bins)
    }

    /// Returns true if the phase is known to be unaffected by faults.
    pub(crate) fn is_fault_free(&self) -> bool {
        let case = self.full_trials.case;
        let is_calm = self
            .phase
            .as_ref()
            .is_some_and(|phase| matches!(phase.stage, Stage::Before | Stage::After));
        case.faults.is_empty()
            || (is_calm
                && case.incidents().iter().all(|incident| {
                    matches!(incident.timing, IncidentTiming::Fixed(_)) && !incident.is_permanent
                }))
    }

    /// Restricts `scope` to this phase.
    pub(crate) fn scope(&self, scope: Scope) -> Scope {
        scope.with_phase(self.phase.clone())
    }

    /// Scales a full-trial effective sample size down to this phase.
    pub(crate) fn scale_sample(&self, sample: EffectiveSample) -> EffectiveSample {
        let Some(phase) = &self.phase else {
            return sample;
        };

        let case = self.full_trials.case;
        let end = self.bins.last().map(|&bin| self.grid.bin_times(bin).end);
        let is_unsampled = case
            .plan
            .sample
            .as_ref()
            .is_some_and(|plan| end <= Some(plan.unsampled_until));
        let sample = if is_unsampled {
            sample.with_weights(TypicalWeights::ONE)
        } else {
            sample
        };
        let total = case.plan.duration.since(case.plan.warmup).as_secs_f64();
        let Some(skip) = &case.plan.fast_forward else {
            return sample.during(self.seconds() / total).in_stage(phase.stage);
        };

        // The phase has only whole copies of a window, which can add up to less than its length.
        let counted = self.trials().measured_seconds()[0];
        let weights = skip.weights(self.bins.iter().map(|&bin| self.grid.bin_times(bin)));
        sample.during(counted / total).with_weights(weights)
    }
}
