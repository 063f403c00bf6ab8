//! The share of broken flows against a time that the user can choose: for how long old versions are
//! kept, or how much longer a step waits. One run gives the whole curve, because each flow records
//! the time that it needed.

use itertools::izip;

use edgelag_model::case::{Break, Flow, MetricName};
use edgelag_sim::counters::FlowTally;
use edgelag_stats::{Histogram, Resolution, SampledEstimate};

use super::CurvePoint;
use super::grid::grid;
use crate::trials::{CaseTrials, EffectiveSample, changes_per_trial, per_trial};

edgelag_base::named! {
    /// A time of a step that decides whether flows break.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum StepTime {
        /// For how long a replaced version can still be read.
        Keep = "keep",
        /// How much later than now the last attempt begins.
        FurtherWait = "further_wait",
    }
}

/// The share of broken flows if one time changes, and nothing else.
#[derive(Clone, Debug)]
pub struct FlowCurve {
    /// The label of the case; empty if there is only one.
    pub case: String,
    /// The name of the client.
    pub client: String,
    /// The position of the step, from 0.
    pub step: usize,
    /// The time that changes.
    pub time: StepTime,
    /// The share of all flows that break, for any cause, with a time of `at` seconds. The points
    /// reach from 0 to the longest time that any flow needed.
    pub points: Vec<CurvePoint>,
}

pub(crate) fn flow_curves(outcome: &CaseTrials) -> Vec<FlowCurve> {
    let mut curves = Vec::new();
    for counts in FlowCounts::all(outcome) {
        let times = counts.needed_times();
        curves.extend(times.iter().filter_map(|needed| counts.curve(needed)));
    }
    curves
}

/// What the trials of a case have counted for one flow.
struct FlowCounts<'a> {
    outcome: &'a CaseTrials<'a>,
    flow: &'a Flow,
    tallies: Vec<&'a FlowTally>,
    /// For each trial, the number of broken flows.
    broken: Vec<u64>,
    /// For each trial, the number of all flows.
    flows: Vec<u64>,
    sample: EffectiveSample,
}

/// The times that flows needed at one step.
struct NeededTimes<'a> {
    step: usize,
    time: StepTime,
    /// In nanoseconds, for each trial.
    histograms: Vec<&'a Histogram>,
    /// For each trial, the flows that broke because the present time is too short.
    broken: Vec<u64>,
}

impl<'a> FlowCounts<'a> {
    /// One for each flow that results have figures of.
    fn all(outcome: &'a CaseTrials<'a>) -> impl Iterator<Item = FlowCounts<'a>> {
        outcome.case.indexed_flows().map(move |(index, flow)| {
            let tallies = per_trial(&outcome.trials, |trial| &trial.flows[index]);
            let changes = changes_per_trial(outcome, flow).map(|counts| counts.iter().sum());
            FlowCounts {
                outcome,
                flow,
                broken: per_trial(&tallies, |tally| tally.outcomes().all_broken()),
                flows: per_trial(&tallies, |tally| tally.outcomes().count()),
                tallies,
                sample: EffectiveSample::of_flow(outcome, flow, changes),
            }
        })
    }

    /// The share of all flows that these numbers of each trial are; `None` without flows.
    fn share(&self, broken: &[u64]) -> Option<SampledEstimate> {
        // A flow that reads several keys can need both times, but breaks only once.
        let counts: Vec<(u64, u64)> = izip!(broken, &self.flows)
            .map(|(&broken, &flows)| (broken.min(flows), flows))
            .collect();
        self.sample.sampled_share(MetricName::FlowFailures, &counts)
    }

    /// The times of each step that requires a version: the wait, and `keep` if it applies.
    fn needed_times(&self) -> Vec<NeededTimes<'a>> {
        let mut all = Vec::new();
        for (step, spec) in self.flow.steps.iter().enumerate() {
            let Some(requirement) = spec.requirement else {
                continue;
            };
            let tallies: Vec<_> = self.tallies.iter().map(|&it| &it.steps[step]).collect();

            all.push(NeededTimes {
                step,
                time: StepTime::FurtherWait,
                histograms: tallies.iter().map(|&it| &it.wait_needed).collect(),
                broken: per_trial(&tallies, |tally| tally.wait_needed.count()),
            });
            if requirement.keep.is_some() {
                all.push(NeededTimes {
                    step,
                    time: StepTime::Keep,
                    histograms: tallies.iter().map(|&it| &it.keep_needed).collect(),
                    broken: per_trial(&tallies, |tally| tally.broken[Break::TooNew as usize]),
                });
            }
        }
        all
    }

    /// The share of flows that break with each of the ascending times, in nanoseconds. Between the
    /// ends of the histograms' buckets, it errs on the high side.
    fn shares_with(&self, needed: &NeededTimes, times: &[u64]) -> Vec<SampledEstimate> {
        let others = izip!(&self.broken, &needed.broken).map(|(all, &now)| all.saturating_sub(now));
        let others: Vec<u64> = others.collect();
        let too_short = per_trial(&needed.histograms, |trial| count_from(trial, times));

        let share_at = |position: usize| {
            let broken: Vec<u64> = izip!(&others, &too_short)
                .map(|(others, then)| others + then[position])
                .collect();
            self.share(&broken)
        };
        (0..times.len()).map_while(share_at).collect()
    }

    /// `None` if no flow needed any such time.
    fn curve(&self, needed: &NeededTimes) -> Option<FlowCurve> {
        let longest = needed.longest_nanos()?;

        // Counts are exact at the begin of a bucket.
        let mut times = vec![0];
        times.extend(grid(&needed.histograms).into_iter().map(|end| end + 1));
        times.retain(|&time| time <= longest);
        times.push(longest + 1);

        let point = |(&nanos, share): (&u64, SampledEstimate)| CurvePoint {
            at: nanos as f64 / 1e9,
            estimate: share.estimate,
        };
        let shares = self.shares_with(needed, &times);
        Some(FlowCurve {
            case: self.outcome.case.label.clone(),
            client: self.flow.name.clone(),
            step: needed.step,
            time: needed.time,
            points: times.iter().zip(shares).map(point).collect(),
        })
    }
}

impl NeededTimes<'_> {
    /// The longest one in any trial; `None` if no flow needed any.
    fn longest_nanos(&self) -> Option<u64> {
        self.histograms.iter().filter_map(|trial| trial.max()).max()
    }
}

/// For each of the ascending `times`, the number of values that may be at least as great.
fn count_from(histogram: &Histogram, times: &[u64]) -> Vec<u64> {
    let fine = Resolution::Fine;
    let begins: Vec<u64> = times
        .iter()
        .map(|&it| fine.begin(fine.bucket(it)))
        .collect();
    let ends_before: Vec<u64> = begins.iter().map(|it| it.saturating_sub(1)).collect();
    let all = histogram.count();

    izip!(times, begins, histogram.count_up_to_each(&ends_before))
        .map(|(&time, begin, shorter)| {
            if Some(time) > histogram.max() {
                0
            } else if begin == 0 {
                all
            } else {
                all - shorter
            }
        })
        .collect()
}
