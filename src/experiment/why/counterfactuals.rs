//! Repeats a trial with changes that might make a read fresh. All repetitions use the same random
//! numbers.

use super::changes::{
    BehindEdge, Candidate, Change, DurationSetting, candidates, min_ttl_of_service,
};
use super::facts::ReadHistory;
use super::repeated_fetch::{Fetch, RepeatedFetch};
use super::{FilesOfAny, TrialContext};
use edgelag_core::base::{Failure, Span, Version, parallel};
use edgelag_core::case::Case;
use edgelag_scenario::Files;
use edgelag_world::{HypotheticalRead, OnProgress, OperationEnd, Question, ask, replay};

/// A tested change.
#[derive(Clone, Debug)]
pub enum TestedChange {
    /// A single change.
    Single(Change, ChangeResult),
    /// A duration with several values, the shortest first.
    Duration(DurationSetting, Vec<(Span, ChangeResult)>),
    /// The same read from other locations.
    OtherLocations(Vec<HypotheticalRead>),
}

/// A change and the outcome of the read.
#[derive(Clone, Debug)]
pub struct ChangeResult {
    /// The change as assignments for `--set`; for a variant, relative to the variant. Does not
    /// include the settings that define a point of a sweep.
    pub settings: Vec<String>,
    /// The outcome of the read.
    pub outcome: ReadOutcome,
}

/// The outcome of a read in a changed scenario.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReadOutcome {
    /// The read was fresh.
    Fresh {
        /// The returned version.
        version: Version,
    },
    /// The read was stale.
    Stale {
        /// The number of versions behind.
        behind: u32,
        /// The time between the commit of the first missed write and the start of the read.
        overdue: Span,
    },
    /// The read failed.
    Failed(Failure),
    /// The read got its value from an earlier fetch, usually by a cache. That fetch was repeated.
    Refetched(RepeatedFetch),
    /// The client did not start the same read at this time, because its operations depend on
    /// earlier answers.
    NotComparable,
}

/// Tested durations are multiples of a round step, of which the original duration has at most this
/// many.
const MAX_STEPS: u64 = 100;
/// The tested fractions of the original duration, in sixtieths. Several are needed because the
/// outcome can change more than once: a shorter TTL also shifts the times at which a cache fetches.
const SIXTIETHS: [u64; 8] = [1, 5, 10, 15, 20, 30, 40, 50];

/// The changes to test for one read.
pub struct ChangePlan {
    candidates: Vec<Candidate>,
    /// The approximate number of trials that the tests run.
    pub trials: u64,
    /// The number of changes that are omitted to limit the trials.
    pub omitted: usize,
}

impl ChangePlan {
    /// Lists the changes that might make a read fresh. If they need more than `max_trials` trials,
    /// those that need most are omitted; at least one change remains.
    pub fn new(context: &TrialContext, facts: &ReadHistory, max_trials: u64) -> ChangePlan {
        let mut candidates = candidates(context, facts);
        let trials = |candidates: &[Candidate]| candidates.iter().map(trials).sum::<u64>();
        let all = candidates.len();
        while candidates.len() > 1 && trials(&candidates) > max_trials {
            // Of several equal ones the last, which is the least likely to help.
            let most = (0..candidates.len()).max_by_key(|&at| self::trials(&candidates[at]));
            candidates.remove(most.unwrap_or(0));
        }
        ChangePlan {
            trials: trials(&candidates),
            omitted: all - candidates.len(),
            candidates,
        }
    }
}

/// The approximate number of trials that the test of a change runs.
fn trials(candidate: &Candidate) -> u64 {
    match candidate {
        Candidate::Single(..) | Candidate::OtherLocations => 1,
        Candidate::Duration {
            setting, current, ..
        } => tested_durations(*setting, *current).len() as u64,
    }
}

/// Tests the planned changes of a read. Calls `on_progress` after each trial with 1; returns `None`
/// if it returns false.
pub fn test_changes(
    context: &TrialContext,
    facts: &ReadHistory,
    plan: &ChangePlan,
    on_progress: &OnProgress,
) -> Option<Vec<TestedChange>> {
    let tester = ChangeTester {
        context,
        facts,
        on_progress,
    };
    let tested = parallel::map(&plan.candidates, |candidate| tester.test(candidate));
    on_progress(0.0).then(|| tested.into_iter().flatten().collect())
}

/// Runs the tests for one read.
struct ChangeTester<'a> {
    context: &'a TrialContext<'a>,
    facts: &'a ReadHistory,
    on_progress: &'a OnProgress<'a>,
}

impl ChangeTester<'_> {
    /// Tests a change; empty if the changed scenario is invalid.
    fn test(&self, candidate: &Candidate) -> Option<TestedChange> {
        match candidate {
            Candidate::Single(change, settings) => {
                let result = self.test_settings(settings, change.behind_edge());
                result.map(|result| TestedChange::Single(*change, result))
            }
            Candidate::Duration {
                setting,
                path,
                current,
            } => {
                let mut durations = tested_durations(*setting, *current);
                let namespace = &self.context.case.namespaces[self.facts.read.namespace];
                durations.retain(|duration| Some(*duration) >= min_ttl_of_service(namespace));
                let tested = self.test_durations(path, &durations, setting.behind_edge());
                (!tested.is_empty()).then_some(TestedChange::Duration(*setting, tested))
            }
            Candidate::OtherLocations => Some(self.other_locations()),
        }
    }

    fn test_settings(
        &self,
        settings: &[String],
        behind_edge: Option<BehindEdge>,
    ) -> Option<ChangeResult> {
        let TrialContext {
            single_case,
            trial,
            files,
            ..
        } = *self.context;
        let files: &FilesOfAny = files;
        let files: &Files = &|name: &str| files(name);
        let case = single_case
            .load_with(settings, files)
            .ok()?
            .with_start_times_of(self.context.case);
        if !(self.on_progress)(0.0) {
            return None;
        }
        let fetch = behind_edge.and_then(|changed| Fetch::of_value(self.facts, changed));
        let outcome = match fetch.and_then(|fetch| fetch.repeat(self.context, &case, self.facts)) {
            Some(repeated) => ReadOutcome::Refetched(repeated),
            None => self.repeat_read(&case, trial),
        };
        (self.on_progress)(1.0);
        let settings = settings
            .iter()
            .map(|setting| single_case.for_whole_scenario(setting))
            .collect();
        Some(ChangeResult { settings, outcome })
    }

    fn repeat_read(&self, changed: &Case, trial: u32) -> ReadOutcome {
        let ReadHistory { read, trace_id, .. } = self.facts;
        match replay(changed, trial, read.namespace, read.key, *trace_id) {
            Some(OperationEnd {
                result: Err(failure),
                ..
            }) => ReadOutcome::Failed(failure),
            Some(OperationEnd {
                result: Ok(answer), ..
            }) if answer.begun == read.begun => match answer.verdict.behind {
                0 => ReadOutcome::Fresh {
                    version: answer.version,
                },
                behind => ReadOutcome::Stale {
                    behind,
                    overdue: answer.verdict.overdue(answer.begun),
                },
            },
            _ => ReadOutcome::NotComparable,
        }
    }

    /// Tests each duration for which the scenario is valid.
    fn test_durations(
        &self,
        path: &str,
        durations: &[Span],
        behind_edge: Option<BehindEdge>,
    ) -> Vec<(Span, ChangeResult)> {
        let test = |&duration: &Span| {
            let setting = format!("{path}={}", format_span(duration));
            Some((duration, self.test_settings(&[setting], behind_edge)?))
        };
        parallel::map(durations, test)
            .into_iter()
            .flatten()
            .collect()
    }

    fn other_locations(&self) -> TestedChange {
        let ReadHistory { read, .. } = self.facts;
        let namespace = &self.context.case.namespaces[read.namespace];
        let others = namespace
            .visibility
            .readers
            .iter()
            .copied()
            .filter(|&reader| reader != read.location);
        let question = Question {
            namespace: read.namespace,
            key: read.key,
            at: read.begun,
            from: others.collect(),
            skips_caches: false,
        };
        let reads = ask(self.context.case, self.context.trial, question);
        (self.on_progress)(1.0);
        TestedChange::OtherLocations(reads)
    }
}

/// The durations to test, in ascending order: round values below the original one, and 0 for a TTL.
fn tested_durations(setting: DurationSetting, current: Span) -> Vec<Span> {
    let (step, sixtieth) = (step(current).as_nanos(), current.as_nanos() / 60);
    let rounded = |parts: u64| Span::from_nanos((sixtieth * parts + step / 2) / step * step);
    let zero = matches!(
        setting,
        DurationSetting::LocalTtl
            | DurationSetting::EdgeTtl
            | DurationSetting::EdgeNegativeTtl
            | DurationSetting::UpperTtl
    )
    .then_some(Span::ZERO);
    let others = SIXTIETHS
        .into_iter()
        .map(rounded)
        .filter(|&duration| duration > Span::ZERO);
    let mut durations: Vec<Span> = zero
        .into_iter()
        .chain(others)
        .filter(|&duration| duration < current)
        .collect();
    durations.dedup();
    durations
}

/// The step of round durations: 1, 2 or 5 times a power of ten nanoseconds.
fn step(span: Span) -> Span {
    let min_step = span.as_nanos().div_ceil(MAX_STEPS).max(1);
    let power = 10u64.pow(min_step.ilog10());
    let factor = [1, 2, 5, 10]
        .into_iter()
        .find(|factor| factor * power >= min_step)
        .unwrap_or(10);
    Span::from_nanos(factor * power)
}

/// Formats a duration for a scenario.
fn format_span(span: Span) -> String {
    let nanos = span.as_nanos();
    let units = [
        (1_000_000_000, "s"),
        (1_000_000, "ms"),
        (1_000, "us"),
        (1, "ns"),
    ];
    let exact = units
        .into_iter()
        .find(|(size, _)| nanos.is_multiple_of(*size));
    let (size, unit) = exact.unwrap_or((1, "ns"));
    format!("{}{unit}", nanos / size)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tested_durations_are_round() {
        let formatted = |setting, nanos: u64| {
            tested_durations(setting, Span::from_nanos(nanos))
                .into_iter()
                .map(format_span)
                .collect::<Vec<_>>()
        };
        let minute = ["0s", "1s", "5s", "10s", "15s", "20s", "30s", "40s", "50s"];
        assert_eq!(formatted(DurationSetting::EdgeTtl, 60_000_000_000), minute);
        assert_eq!(
            formatted(DurationSetting::Pull, 60_000_000_000),
            minute[1..]
        );
        let ten = [
            "200ms", "800ms", "1700ms", "2500ms", "3300ms", "5s", "6700ms", "8300ms",
        ];
        assert_eq!(formatted(DurationSetting::Gossip, 10_000_000_000), ten);
        assert_eq!(formatted(DurationSetting::UpperTtl, 1), ["0s"]);
        assert!(formatted(DurationSetting::UpperTtl, 0).is_empty());
    }
}
