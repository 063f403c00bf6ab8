//! Finds the lowest or highest value of a setting that passes all thresholds.
//!
//! The search brackets the pass/fail boundary from an initial guess, then bisects on a log scale.
//! For example, if a 20 s TTL passes and 40 s fails, it tries about 28 s next. Every value runs as
//! an ordinary case, so a solution is always a simulated pass.
//!
//! "Better" and "worse" refer to the objective. Thresholds are usually easier to pass on the worse
//! side.

use std::ops::RangeInclusive;

use schemars::JsonSchema;
use serde::Serialize;

use edgelag_base::Duration;
use edgelag_model::case::Case;
use edgelag_scenario::text::parse_quantity;
use edgelag_scenario::{Scenario, Search, SearchNumber, SearchSeries, SearchValue, SettingScale};

use super::assessment::Assessment;
use super::checks::{Check, Status};
use crate::decision::first_guess::{first_guess, limits_utilization, minimizes_capacity};
use crate::decision::metrics::{MissingReason, UntestedReason};

/// Bisection stops once the bracket's endpoints are within this ratio.
const RESOLUTION: f64 = 1.02;

/// How far the search can move from its starting value in the objective's direction, as a ratio.
/// Values past the pass/fail boundary tend to be expensive to simulate. `MAX_WORSE_FACTOR` is
/// larger because all passing values may lie in the other direction.
const MAX_BETTER_FACTOR: f64 = 4_096.0;
const MAX_WORSE_FACTOR: f64 = 1e6;

/// The search's initial step multiplier. It's small because the scenario's value is usually a good
/// guess.
const MIN_STEP: f64 = 2.0;
const MAX_STEP: f64 = 4.0;

/// A step may deviate from its target by this factor to land on a round number.
const STEP_TOLERANCE: f64 = 1.1;

/// The search stops once this many values exhaust their trial budget without a verdict, since it
/// can't narrow the pass/fail boundary any further.
const MAX_EXHAUSTED: usize = 3;

/// The total trial budget for searching one system, variant, or sweep point, as a multiple of one
/// case's budget.
const MAX_BUDGETS: f64 = 10.0;
const MAX_VALUES: usize = 40;

/// A setting value that the search tried, with its outcome.
#[derive(Clone, PartialEq, Debug)]
pub struct SearchAttempt {
    /// The setting's value in this attempt.
    pub value: SearchNumber,
    /// The simulation result, or the reason the scenario or modeled system rejects the value.
    pub outcome: Result<TestedValue, String>,
    /// Whether edgelag can't simulate this setting value. It might still pass on the real system.
    is_untestable: bool,
}

/// The simulation result for one setting value.
#[derive(Clone, PartialEq, Debug)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is an independent finding about the run"
)]
pub struct TestedValue {
    /// The index of the case that tested this value, or of the worst one if several did.
    pub case: usize,
    /// The verdict across all thresholds.
    pub status: Status,
    /// The source text of each threshold that didn't pass. A `None` entry represents overload.
    unmet: Vec<Option<String>>,
    /// The worst threshold check's value relative to its limit. Above 1, the limit is violated.
    limit_usage: f64,
    /// The confidence interval of `limit_usage`, if sampling noise is all that it reflects.
    noise: Option<RangeInclusive<f64>>,
    /// Whether the servers are overloaded or exceed a limit on their utilization.
    lacks_capacity: bool,
    /// Whether the case exhausted its trial budget and is still inconclusive.
    is_exhausted: bool,
    /// The fraction of the case's trial budget spent, or zero if the trial count is fixed.
    budget_spent: f64,
    /// Whether the case is inconclusive because sampling can't reproduce a queue.
    has_unknown_queue: bool,
    /// Whether the case is inconclusive because servers with a preset's assumed capacity are busy.
    depends_on_assumed_capacity: bool,
    utilization: Option<f64>,
    waiting_fraction: f64,
}

impl SearchAttempt {
    fn tested(&self) -> Option<&TestedValue> {
        self.outcome.as_ref().ok()
    }

    /// Returns true if the value was simulated and its verdict is `status`.
    pub fn has_status(&self, status: Status) -> bool {
        self.tested().is_some_and(|result| result.status == status)
    }
}

impl TestedValue {
    /// Summarizes the assessment of the case at `case_index`. Fails if the case exceeds a limit of
    /// the modeled system.
    fn new(case_index: usize, case: &Case, assessment: &Assessment) -> Result<TestedValue, String> {
        if let Some(limit) = assessment.exceeded_limits.first() {
            return Err(limit.text.clone());
        }

        let status = assessment.status();
        let checks = assessment
            .checks
            .iter()
            .filter(|check| check.status != Status::Pass);
        let mut unmet: Vec<_> = checks
            .map(|check| Some(check.threshold.text.clone()))
            .collect();
        unmet.extend(assessment.overloaded.as_ref().map(|_| None));

        let limit_usage = match assessment.tightest() {
            Some(check) if !assessment.is_ruled_out() => check.limit_usage,
            _ => f64::INFINITY,
        };
        let is_too_busy =
            |check: &Check| check.status == Status::Fail && limits_utilization(&check.threshold);
        Ok(TestedValue {
            case: case_index,
            status,
            unmet,
            limit_usage,
            noise: assessment.tightest().and_then(Check::limit_usage_interval),
            lacks_capacity: assessment.overloaded.is_some()
                || assessment.checks.iter().any(is_too_busy),
            is_exhausted: status == Status::Inconclusive
                && case.plan.rounds.fixed_trials().is_none()
                && assessment.trials == assessment.rounds.last(),
            has_unknown_queue: status == Status::Inconclusive
                && assessment.checks.iter().any(|check| {
                    check.value == Err(MissingReason::Untested(UntestedReason::Queue))
                }),
            depends_on_assumed_capacity: assessment.depends_on_assumed_capacity,
            utilization: assessment.utilization,
            waiting_fraction: assessment.waiting_fraction,
            budget_spent: match case.plan.rounds.fixed_trials() {
                Some(_) => 0.0,
                None => f64::from(assessment.trials) / f64::from(assessment.rounds.last()),
            },
        })
    }

    /// Returns true if the case exhausted its trial budget without a verdict, even though its
    /// estimates are well within their limits. The likely cause is too few events for a tight
    /// interval, so a more aggressive setting, which produces more events, may pass.
    fn is_inconclusive_with_headroom(&self) -> bool {
        const MAX_LIMIT_USAGE: f64 = 0.5;

        self.is_exhausted && self.limit_usage < MAX_LIMIT_USAGE
    }

    /// Returns true if the estimate of `other` is within this result's confidence interval.
    fn covers(&self, other: &TestedValue) -> bool {
        let noise = self.noise.as_ref();
        noise.is_some_and(|noise| noise.contains(&other.limit_usage))
    }

    /// Returns true if both results miss the same thresholds and have nearly equal limit usage.
    fn is_similar_to(&self, other: &TestedValue) -> bool {
        self.unmet == other.unmet && are_close(self.limit_usage, other.limit_usage)
    }

    /// Returns true if both results fail, and `self` misses an additional threshold or fails by a
    /// much wider margin.
    fn is_clearly_worse(&self, other: &TestedValue) -> bool {
        /// How many times larger `limit_usage` must be to count as clearly worse. A search step
        /// typically changes the setting by 2x or more, so a smaller ratio may be noise.
        const FACTOR: f64 = 1.5;

        let both_fail = self.status == Status::Fail && other.status == Status::Fail;
        let fails_more = self
            .unmet
            .iter()
            .any(|threshold| !other.unmet.contains(threshold));
        both_fail && (fails_more || self.limit_usage > FACTOR * other.limit_usage)
    }
}

fn are_close(a: f64, b: f64) -> bool {
    const TOLERANCE: f64 = 1.05;

    a.max(b) <= TOLERANCE * a.min(b)
}

/// A case's index in the results, paired with its assessment.
pub(super) type AssessedCase<'a> = (usize, &'a Assessment);

/// The search state for one series (a system, variant, or sweep point). Attempts are sorted from
/// worst to best setting value.
#[derive(Clone, Debug)]
struct TriedValues {
    minimize: bool,
    scale: SettingScale,
    /// The starting value, or 1 if the search starts at zero.
    reference: f64,
    /// The maximum factor by which the search can improve on `reference`.
    max_better_factor: f64,
    min_step: f64,
    minimizes_capacity: bool,
    attempts: Vec<SearchAttempt>,
}

/// A search direction, relative to the objective.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ComparisonSide {
    Worse,
    Better,
}

impl TriedValues {
    fn new(search: &Search, series: &SearchSeries) -> TriedValues {
        let start = series.start.number;
        TriedValues {
            minimize: search.minimize,
            scale: series.scale.clone(),
            reference: if start > 0.0 { start } else { 1.0 },
            max_better_factor: MAX_BETTER_FACTOR,
            min_step: MIN_STEP,
            minimizes_capacity: minimizes_capacity(search),
            attempts: Vec::new(),
        }
    }

    /// Records every point in `series` that was rejected or has results. `assessment_for` looks up
    /// results by case index.
    fn record_series<'a>(
        &mut self,
        series: &SearchSeries,
        cases: &[Case],
        assessment_for: impl Fn(usize) -> Option<AssessedCase<'a>>,
    ) {
        for point in &series.points {
            let outcome = match point.cases.clone() {
                Err(reason) => Err(reason),
                Ok(case_indices) => {
                    let assessed_cases =
                        case_indices.filter_map(|case| Some((&cases[case], assessment_for(case)?)));
                    let Some((case, (position, assessment))) =
                        assessed_cases.max_by(|(_, (_, a)), (_, (_, b))| a.cmp_severity(b))
                    else {
                        continue;
                    };
                    TestedValue::new(position, case, assessment)
                }
            };

            let value = point.value.clone();
            let is_untestable = point.is_too_large
                || outcome
                    .as_ref()
                    .is_ok_and(|tested| tested.has_unknown_queue);
            self.insert(SearchAttempt {
                value,
                outcome,
                is_untestable,
            });
        }
    }

    fn insert(&mut self, attempt: SearchAttempt) {
        let is_worse =
            |other: &SearchAttempt| (other.value.number < attempt.value.number) != self.minimize;
        let position = self.attempts.partition_point(is_worse);
        self.attempts.insert(position, attempt);
    }

    /// Returns the index of the best passing attempt.
    fn best(&self) -> Option<usize> {
        self.attempts
            .iter()
            .rposition(|attempt| attempt.has_status(Status::Pass))
    }

    /// Returns the index and result of the tested value that came closest to passing.
    fn closest(&self) -> Option<(usize, &TestedValue)> {
        let indexed_attempts = self.attempts.iter().enumerate();
        let tested =
            indexed_attempts.filter_map(|(position, attempt)| Some((position, attempt.tested()?)));
        // `min_by` keeps the first of equal elements, so put the best non-failing value first.
        let may_pass = |(_, result): &(usize, &TestedValue)| result.status != Status::Fail;
        let (non_failing, failing): (Vec<_>, Vec<_>) = tested.partition(may_pass);
        let tested = non_failing.into_iter().rev().chain(failing);
        tested.min_by(|(_, a), (_, b)| {
            a.status
                .cmp(&b.status)
                .then(a.limit_usage.total_cmp(&b.limit_usage))
        })
    }

    /// Returns the next value to try, or `None` if the search is done.
    fn next_value(&self) -> Option<String> {
        let tested = self.attempts.iter().filter_map(SearchAttempt::tested);

        // Continuing would find where the assumed capacity stops mattering, not what the user needs.
        if self.minimizes_capacity
            && tested
                .clone()
                .any(|result| result.depends_on_assumed_capacity)
        {
            return None;
        }

        let spent: f64 = tested.clone().map(|tested| tested.budget_spent).sum();
        let exhausted = tested
            .filter(|result| result.is_exhausted && !result.is_inconclusive_with_headroom())
            .count();
        if exhausted >= MAX_EXHAUSTED || spent >= MAX_BUDGETS || self.attempts.len() >= MAX_VALUES {
            return None;
        }

        match self.best() {
            Some(best) if self.is_within_noise(best) => None,
            Some(best) => self.bisect_or_expand(best, ComparisonSide::Better),
            None => self.next_without_pass(),
        }
    }

    /// Returns true if a whole budget couldn't tell the next better value from the passing one at
    /// `position`. The values between them would be just as hard to decide.
    fn is_within_noise(&self, position: usize) -> bool {
        let tested = |position: usize| self.attempts.get(position)?.tested();
        let Some((passing, next)) = tested(position).zip(tested(position + 1)) else {
            return false;
        };
        next.is_exhausted && next.covers(passing) && passing.covers(next)
    }

    /// Picks the next value to try when no attempt has passed yet.
    fn next_without_pass(&self) -> Option<String> {
        let indexed_attempts = self.attempts.iter().enumerate();
        let tested: Vec<(usize, &TestedValue)> = indexed_attempts
            .filter_map(|(position, attempt)| Some((position, attempt.tested()?)))
            .collect();
        let (Some(&(first, worst)), Some(&(last, best))) = (tested.first(), tested.last()) else {
            // The initial guess may exceed the system's maximum capacity, so try a smaller value.
            if self.minimizes_capacity {
                return self.expand(ComparisonSide::Better);
            }
            return self
                .expand(ComparisonSide::Worse)
                .or_else(|| self.expand(ComparisonSide::Better));
        };

        let between = |is_promising: fn(&TestedValue, &TestedValue) -> bool| {
            let mut pairs = tested
                .windows(2)
                .filter(|pair| is_promising(pair[0].1, pair[1].1));
            pairs.find_map(|pair| self.bisect_or_expand(pair[0].0, ComparisonSide::Better))
        };
        let beyond = |position, end: &TestedValue, inner: Option<&(usize, &TestedValue)>, side| {
            let is_pointless = match side {
                ComparisonSide::Worse => {
                    end.is_inconclusive_with_headroom() || self.is_extra_capacity_useless()
                }
                // Less capacity can only raise utilization.
                ComparisonSide::Better => self.minimizes_capacity && end.lacks_capacity,
            };
            // Also compare with the closest miss, since small setbacks add up over several steps.
            let mut baselines = inner.copied().into_iter().chain(self.closest());
            if is_pointless || baselines.any(|(_, baseline)| end.is_clearly_worse(baseline)) {
                return None;
            }
            self.bisect_or_expand(position, side)
        };

        // Opposing thresholds, such as hit ratio and stale rate, can leave a passing range between
        // two failing values.
        between(|a, b| !a.unmet.iter().any(|threshold| b.unmet.contains(threshold)))
            .or_else(|| beyond(first, worst, tested.get(1), ComparisonSide::Worse))
            .or_else(|| {
                between(|a, b| {
                    a.status != b.status
                        || a.is_inconclusive_with_headroom() != b.is_inconclusive_with_headroom()
                })
            })
            .or_else(|| {
                beyond(
                    last,
                    best,
                    tested.iter().nth_back(1),
                    ComparisonSide::Better,
                )
            })
    }

    /// Detects a plateau at one end of the searched range. Compares the outermost value tried on
    /// `side` with the nearest one at least about 2x away, and returns both results if they're
    /// similar.
    fn plateau(&self, side: ComparisonSide) -> Option<(&TestedValue, &TestedValue)> {
        let mut inward: Vec<&SearchAttempt> = self.attempts.iter().collect();
        if side == ComparisonSide::Better {
            inward.reverse();
        }

        let outer = inward.first()?;
        let is_far = |ratio: f64| ratio.max(1.0 / ratio) >= MIN_STEP / STEP_TOLERANCE;
        let inner = inward
            .iter()
            .find(|other| is_far(other.value.number / outer.value.number))?;
        outer
            .tested()
            .zip(inner.tested())
            .filter(|(outer, inner)| outer.is_similar_to(inner))
    }

    /// Returns true if doubling capacity had no effect, either because requests no longer queue or
    /// because the bottleneck is a hot key or another station.
    fn is_extra_capacity_useless(&self) -> bool {
        /// If less than this fraction of requests wait in a queue, queueing doesn't affect even
        /// p99.9.
        const NEGLIGIBLE_WAITING: f64 = 1e-4;

        let Some((more, less)) = self.plateau(ComparisonSide::Worse) else {
            return false;
        };
        let is_futile = |(after, before)| {
            more.waiting_fraction < NEGLIGIBLE_WAITING || are_close(after, before)
        };
        self.minimizes_capacity
            && more
                .utilization
                .zip(less.utilization)
                .is_some_and(is_futile)
    }

    /// Picks a new value on `side` of the one tried at `position`. Bisects toward the neighboring
    /// value, or steps outward if there is none. Returns `None` if no room is left.
    fn bisect_or_expand(&self, position: usize, side: ComparisonSide) -> Option<String> {
        let neighbor = match side {
            ComparisonSide::Worse => position.checked_sub(1),
            ComparisonSide::Better => Some(position + 1),
        };
        let Some(neighbor) = neighbor.and_then(|index| self.attempts.get(index)) else {
            return self.expand(side);
        };

        let (a, b) = (self.attempts[position].value.number, neighbor.value.number);
        let (low, high) = (a.min(b), a.max(b));
        if high <= RESOLUTION * low || (self.scale == SettingScale::Integer && high - low <= 1.0) {
            return None;
        }
        if low == 0.0 && high <= self.reference / self.max_better_factor {
            return None;
        }
        if low == 0.0 {
            return self.untried_value_near(high / MAX_STEP, STEP_TOLERANCE);
        }

        // Accept any round number in the bracket's middle quarter. It bisects nearly as well as the
        // geometric mean.
        self.untried_value_near((low * high).sqrt(), (high / low).sqrt().sqrt().sqrt())
    }

    /// Returns a value one step beyond all those tried on `side`, or `None` if the search range is
    /// exhausted.
    fn expand(&self, side: ComparisonSide) -> Option<String> {
        let (end, max_factor) = match side {
            ComparisonSide::Worse => (self.attempts.first()?, MAX_WORSE_FACTOR),
            ComparisonSide::Better => (self.attempts.last()?, self.max_better_factor),
        };
        let end = end.value.number;
        let goes_down = self.minimize == (side == ComparisonSide::Better);

        let distance = if goes_down {
            self.reference / end
        } else {
            end / self.reference
        };

        // Cross a plateau in a few long steps instead of giving up. It can end in a cliff, as when
        // a TTL finally lifts the hit ratio above 99%.
        let max_step = match self.plateau(side) {
            Some((outer, _)) if outer.status == Status::Fail && !self.minimizes_capacity => {
                MAX_STEP.max(max_factor / distance)
            }
            _ => MAX_STEP,
        };
        let mut step = distance.clamp(self.min_step, max_step);
        if self.scale == SettingScale::Integer && end >= 1.0 {
            step = step.max(if goes_down {
                end / (end - 1.0)
            } else {
                (end + 1.0) / end
            });
        }

        let target = match goes_down {
            _ if distance * MIN_STEP > max_factor => return None,
            true if self.scale == SettingScale::Integer && end <= 1.0 => 0.0,
            true => end / step,
            false if end == 0.0 => self.reference,
            false => end * step,
        };
        self.untried_value_near(target, STEP_TOLERANCE.min(step.sqrt().sqrt()))
    }

    /// Formats a round value near `number`. Returns `None` if that value was already tried or isn't
    /// finite.
    fn untried_value_near(&self, number: f64, tolerance: f64) -> Option<String> {
        let text = self.scale.format_rounded(number, tolerance);
        let is_new = self
            .attempts
            .iter()
            .all(|attempt| attempt.value.text != text);
        (is_new && number.is_finite()).then_some(text)
    }

    /// Builds the solution for `series`, or returns `None` if nothing was tried.
    fn into_solution(self, series: &SearchSeries) -> Option<Solution> {
        let attempts = &self.attempts;
        let best = self.best();
        let closest = self.closest();

        let (obstacle, on_worse_side) = match (best, closest) {
            (Some(best), _) => {
                let mut worse = attempts[..best].iter();
                let failure = worse.rfind(|attempt| attempt.has_status(Status::Fail));
                (attempts.get(best + 1), failure)
            }
            (None, Some((closest, _))) => {
                let rejection = attempts[..closest]
                    .iter()
                    .rfind(|attempt| attempt.outcome.is_err());
                (attempts.get(closest), rejection)
            }
            (None, None) => (
                attempts
                    .iter()
                    .find(|attempt| attempt.value == series.start),
                None,
            ),
        };

        let allowed = attempts
            .iter()
            .filter(|attempt| closest.is_none() || attempt.outcome.is_ok());
        let by_number =
            |a: &&SearchAttempt, b: &&SearchAttempt| a.value.number.total_cmp(&b.value.number);
        let status = if obstacle.is_some_and(|attempt| attempt.is_untestable) {
            Status::Inconclusive
        } else {
            closest.map_or(Status::Fail, |(_, tested)| tested.status)
        };
        Some(Solution {
            series: series.label.clone(),
            status,
            best: best.map(|best| attempts[best].clone()),
            obstacle: obstacle.cloned(),
            worse_side_obstacle: on_worse_side.cloned(),
            lowest: allowed.clone().min_by(by_number)?.value.clone(),
            highest: allowed.max_by(by_number)?.value.clone(),
        })
    }
}

/// The state that a search carries from one step to the next.
#[derive(Debug)]
pub struct SearchProgress {
    /// The attempts so far, indexed by series.
    tried: Vec<TriedValues>,
}

impl SearchProgress {
    /// Starts a search over `cases` and returns the first value to try for each entry in
    /// `search.series`.
    pub fn start(search: &Search, cases: &[Case]) -> (SearchProgress, Vec<SearchValue>) {
        let mut progress = SearchProgress { tried: Vec::new() };
        let mut values = Vec::new();
        for (position, series) in search.series.iter().enumerate() {
            let mut tried = TriedValues::new(search, series);
            let mut text = series.start.text.clone();
            if let Some(guess) = first_guess(search, series, cases) {
                tried.reference = guess.value;
                tried.min_step = guess.step;
                text = series.scale.format_rounded(guess.value, RESOLUTION);
            }

            progress.tried.push(tried);
            values.push(SearchValue {
                series: position,
                text,
            });
        }
        (progress, values)
    }

    /// Records the results of a search step. `assessments` has one entry per case in `step`.
    pub fn record_step(&mut self, step: &Scenario, assessments: &[Assessment]) {
        let all_series = step.search.iter().flat_map(|search| &search.series);
        for (tried, series) in self.tried.iter_mut().zip(all_series) {
            tried.record_series(series, &step.cases, |case| {
                Some((case, assessments.get(case)?))
            });
        }
    }

    /// Returns the next value to try for each unfinished series.
    pub fn next_values(&self) -> Vec<SearchValue> {
        let mut values = Vec::new();
        for (series, tried) in self.tried.iter().enumerate() {
            values.extend(tried.next_value().map(|text| SearchValue { series, text }));
        }
        values
    }
}

/// A bisection search over a duration. The caller applies each candidate to the scenario, so one
/// duration can drive several settings.
#[derive(Debug)]
pub struct TimeSearch {
    tried: TriedValues,
    start: Duration,
    range: RangeInclusive<Duration>,
}

impl TimeSearch {
    /// Creates a search for the shortest (if `minimize`) or longest passing duration. `range` must
    /// contain `start`.
    pub fn new(minimize: bool, start: Duration, range: RangeInclusive<Duration>) -> TimeSearch {
        let tried = TriedValues {
            minimize,
            scale: SettingScale::Duration,
            reference: start.as_secs_f64(),
            // `start` is only a guess, so rely on `range` to bound the search.
            max_better_factor: f64::INFINITY,
            min_step: MIN_STEP,
            minimizes_capacity: false,
            attempts: Vec::new(),
        };
        TimeSearch {
            tried,
            start,
            range,
        }
    }

    /// Returns the next duration to try, or `None` if the search is done.
    pub fn next_time(&self) -> Option<Duration> {
        if self.tried.attempts.is_empty() {
            return Some(self.start);
        }

        let time: Duration = parse_quantity(&self.tried.next_value()?).ok()?;
        let time = time.clamp(*self.range.start(), *self.range.end());
        let mut tried = self.tried.attempts.iter();
        tried
            .all(|attempt| attempt.value != to_search_number(time))
            .then_some(time)
    }

    /// Records the simulation result for `time`.
    pub fn record(&mut self, time: Duration, case: &Case, assessment: &Assessment) {
        self.tried.insert(SearchAttempt {
            value: to_search_number(time),
            is_untestable: false,
            outcome: TestedValue::new(0, case, assessment),
        });
    }

    /// Records a result for candidate `time`, bypassing thresholds. `limit_usage` is the measured
    /// value divided by the caller's limit, so values up to 1 pass.
    pub fn record_limit_usage(&mut self, time: Duration, limit_usage: f64) {
        let passes = limit_usage <= 1.0;
        let tested = TestedValue {
            case: 0,
            status: if passes { Status::Pass } else { Status::Fail },
            unmet: Vec::from_iter((!passes).then_some(None)),
            limit_usage,
            noise: None,
            lacks_capacity: false,
            is_exhausted: false,
            budget_spent: 0.0,
            has_unknown_queue: false,
            depends_on_assumed_capacity: false,
            utilization: None,
            waiting_fraction: 0.0,
        };
        self.tried.insert(SearchAttempt {
            value: to_search_number(time),
            is_untestable: false,
            outcome: Ok(tested),
        });
    }

    /// Records that the candidate value `time` makes the scenario invalid.
    pub fn reject(&mut self, time: Duration, reason: String) {
        self.tried.insert(SearchAttempt {
            value: to_search_number(time),
            is_untestable: false,
            outcome: Err(reason),
        });
    }

    /// Returns the best duration that passed, or else the one closest to passing, or else the
    /// starting value.
    pub fn solution(&self) -> Duration {
        let closest = self.tried.closest().map(|(position, _)| position);
        match self.tried.best().or(closest) {
            Some(best) => {
                Duration::from_nanos_f64((1e9 * self.tried.attempts[best].value.number).round())
            }
            None => self.start,
        }
    }
}

fn to_search_number(time: Duration) -> SearchNumber {
    let number = time.as_secs_f64();
    SearchNumber {
        text: SettingScale::Duration.format_rounded(number, 1.0),
        number,
        unit: "s",
    }
}

/// The search results for every system, variant, or sweep point. Case indices refer to
/// `Decision::candidates`.
#[derive(Clone, PartialEq, Debug)]
pub struct Solutions {
    /// The last component of the setting's key path, such as `ttl`.
    pub name: String,
    /// Whether the search minimizes the setting rather than maximizing it.
    pub minimize: bool,
    /// One solution per series that has results.
    pub all: Vec<Solution>,
}

/// The search result for one system, variant, or sweep point.
#[derive(Clone, PartialEq, Debug)]
pub struct Solution {
    /// See [`SearchSeries::label`].
    pub series: String,
    /// The best verdict among the values tried. Inconclusive if `obstacle` can't be simulated,
    /// since the pass/fail boundary is then unknown.
    pub status: Status,
    /// The best passing attempt, if any.
    pub best: Option<SearchAttempt>,
    /// The attempt with the next more aggressive value after `best`, or `None` if no pass/fail
    /// boundary was found. If nothing passed, this is the closest miss, or the starting value if
    /// all were rejected.
    pub obstacle: Option<SearchAttempt>,
    /// The nearest failing attempt with a worse value than `best`. If nothing passed, holds the
    /// nearest rejected attempt with a worse value than `obstacle`, since a rejected value isn't
    /// simulated and might have passed.
    pub worse_side_obstacle: Option<SearchAttempt>,
    /// The lowest value simulated, or the lowest tried if all were rejected.
    pub lowest: SearchNumber,
    /// The highest value simulated, or the highest tried if all were rejected.
    pub highest: SearchNumber,
}

impl Solution {
    /// Returns the index of the case that represents this solution in tables.
    pub fn case(&self) -> Option<usize> {
        let attempt = self.best.as_ref().or(self.obstacle.as_ref())?;
        Some(attempt.tested()?.case)
    }
}

impl Solutions {
    /// Collects each series' solution, or returns `None` if the scenario has no search.
    /// `assessment_for` looks up results by case index.
    pub(super) fn new<'a>(
        scenario: &Scenario,
        assessment_for: impl Fn(usize) -> Option<AssessedCase<'a>>,
    ) -> Option<Solutions> {
        let search = scenario.search.as_ref()?;

        let mut all = Vec::new();
        for series in &search.series {
            let mut tried = TriedValues::new(search, series);
            tried.record_series(series, &scenario.cases, &assessment_for);
            all.extend(tried.into_solution(series));
        }

        Some(Solutions {
            name: search.name().to_owned(),
            minimize: search.minimize,
            all,
        })
    }

    /// Converts the solutions to the form used by output files and the library API.
    pub fn values(&self) -> Vec<SolvedValue> {
        let value = |solution: &Solution| {
            let best = match solution.status {
                Status::Pass => solution.best.as_ref().map(|attempt| &attempt.value),
                Status::Inconclusive | Status::Fail => None,
            };
            let next = best.and(solution.obstacle.as_ref());
            SolvedValue {
                case: solution.series.clone(),
                setting: self.name.clone(),
                status: solution.status,
                text: best.map(|value| value.text.clone()),
                value: best.map(|value| value.number),
                next_value: next.map(|attempt| attempt.value.number),
                unit: solution.lowest.unit,
            }
        };
        self.all.iter().map(value).collect()
    }
}

/// The lowest or highest value of a setting that passes all thresholds.
#[derive(Clone, PartialEq, Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct SolvedValue {
    /// The system, variant, or sweep point that this result applies to. Empty if there is only one.
    pub case: String,
    /// The last component of the setting's key path, such as `ttl`.
    pub setting: String,
    /// The search verdict: pass if a value meets all thresholds, fail if none does, or
    /// inconclusive.
    pub status: Status,
    /// The solution in `--set` syntax, such as `29.8s`. Absent unless the search passes.
    pub text: Option<String>,
    /// The solution as a number, measured in `unit`.
    pub value: Option<f64>,
    /// The nearest value tried beyond the solution. That value failed, was inconclusive, or was
    /// rejected. Absent if the search found no limit.
    pub next_value: Option<f64>,
    /// The unit for `value` and `next_value`: `s`, `1/s`, `B`, or `1`.
    pub unit: &'static str,
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs a search against a fake simulator. `evaluate` returns each threshold's value-to-limit
    /// ratio (below 1 passes), or `None` to reject the input.
    fn search(
        minimize: bool,
        scale: &SettingScale,
        start: f64,
        evaluate: impl Fn(f64) -> Option<[f64; 2]>,
    ) -> TriedValues {
        search_by(minimize, scale, start, |value| {
            evaluate(value).map(tested_value)
        })
    }

    fn search_by(
        minimize: bool,
        scale: &SettingScale,
        start: f64,
        evaluate: impl Fn(f64) -> Option<TestedValue>,
    ) -> TriedValues {
        let mut tried = untried(minimize, scale, start);
        run_search(&mut tried, start, evaluate);
        tried
    }

    fn untried(minimize: bool, scale: &SettingScale, start: f64) -> TriedValues {
        TriedValues {
            min_step: MIN_STEP,
            minimizes_capacity: false,
            max_better_factor: MAX_BETTER_FACTOR,
            minimize,
            scale: scale.clone(),
            reference: if start > 0.0 { start } else { 1.0 },
            attempts: Vec::new(),
        }
    }

    fn run_search(
        tried: &mut TriedValues,
        start: f64,
        evaluate: impl Fn(f64) -> Option<TestedValue>,
    ) {
        let mut next = Some(start.to_string());
        while let Some(text) = next {
            let number = text.parse().unwrap();
            let unit = "1";
            tried.insert(SearchAttempt {
                is_untestable: false,
                value: SearchNumber { text, number, unit },
                outcome: evaluate(number).ok_or_else(String::new),
            });
            next = tried.next_value();
        }
    }

    fn tested_value(limit_usage: [f64; 2]) -> TestedValue {
        let failed = (0..2).filter(|&threshold| limit_usage[threshold] >= 1.0);
        let unmet: Vec<_> = failed
            .map(|threshold| Some(threshold.to_string()))
            .collect();
        TestedValue {
            case: 0,
            status: if unmet.is_empty() {
                Status::Pass
            } else {
                Status::Fail
            },
            unmet,
            limit_usage: limit_usage[0].max(limit_usage[1]),
            noise: None,
            lacks_capacity: false,
            is_exhausted: false,
            has_unknown_queue: false,
            depends_on_assumed_capacity: false,
            utilization: None,
            waiting_fraction: 0.0,
            budget_spent: 0.0,
        }
    }

    fn unitless_scale() -> SettingScale {
        SettingScale::Unit {
            suffix: String::new(),
            size: 1.0,
        }
    }

    fn best_value(tried: &TriedValues) -> Option<f64> {
        Some(tried.attempts[tried.best()?].value.number)
    }

    const STARTS: [f64; 7] = [0.0, 0.37, 1.0, 12.0, 29.9, 600.0, 86_400.0];

    #[test]
    fn converges_on_passing_side_from_any_start() {
        for start in STARTS {
            for limit in [25.0, 30.0, 77.7, 700.0] {
                let highest = search(false, &unitless_scale(), start, |value| {
                    Some([value / limit, 0.0])
                });
                let solution = best_value(&highest).unwrap();
                assert!(
                    solution < limit && RESOLUTION * solution >= limit,
                    "{start} {limit}"
                );
                assert!(highest.attempts.len() <= 16, "{highest:#?}");

                let lowest = search(true, &unitless_scale(), start, |value| {
                    Some([limit / value, 0.0])
                });
                let solution = best_value(&lowest).unwrap();
                assert!(
                    solution > limit && solution <= RESOLUTION * limit,
                    "{start} {limit}"
                );
            }
        }
    }

    #[test]
    fn small_counts_are_exact() {
        for start in [0.0, 1.0, 2.0, 7.0, 1_000.0] {
            for needed in 0..45 {
                let needed = f64::from(needed);
                let evaluate = |value: f64| Some([(needed + 0.5) / (value + 1.0), 0.0]);
                let tried = search(true, &SettingScale::Integer, start, evaluate);
                assert_eq!(best_value(&tried), Some(needed), "from {start}");
            }
        }
    }

    #[test]
    fn finds_narrow_range_between_opposing_thresholds() {
        for start in STARTS {
            let evaluate = |value: f64| Some([50.0 / value, value / 55.0]);
            let solution = best_value(&search(false, &unitless_scale(), start, evaluate));
            assert!(
                solution.is_some_and(|value| value > 53.9),
                "{start}: {solution:?}"
            );
        }
    }

    /// Origin load falls as 1 / (1 + rate × TTL), so no single step toward a shorter TTL looks much
    /// worse than the last.
    #[test]
    fn turns_around_when_results_worsen_gradually() {
        let evaluate = |ttl: f64| Some([3.75 / (1.0 + 0.05 * ttl), ttl / 76.0]);
        let tried = search(false, &unitless_scale(), 30.0, evaluate);

        assert!(best_value(&tried).is_some_and(|ttl| ttl > 74.0));
        assert!(tried.attempts[0].value.number > 5.0, "{tried:#?}");
    }

    /// The search must cross a plateau of equally bad results, as when short TTLs all saturate the
    /// servers. When minimizing, it must also look below a starting value that fails.
    #[test]
    fn finds_pass_beyond_plateau_and_against_objective() {
        let saturated = |value: f64| Some([(30.0 / value).min(1.4), value / 60.0]);
        let solution = best_value(&search(false, &unitless_scale(), 1.0, saturated));
        assert!(solution.is_some_and(|value| value > 58.0), "{solution:?}");

        let reversed = search(true, &unitless_scale(), 60.0, |value| {
            Some([value / 5.0, 0.0])
        });
        assert!(best_value(&reversed).is_some());
        assert!(
            reversed
                .attempts
                .iter()
                .all(|attempt| attempt.value.number <= 120.0)
        );
    }

    /// The search must continue past values that are inconclusive for lack of events. For example,
    /// when deployments are rare, a long `keep` produces no failed flows, which leaves the
    /// confidence interval wide.
    #[test]
    fn finds_pass_beyond_values_with_too_few_events() {
        for start in STARTS {
            let tried = search_by(true, &unitless_scale(), start, |keep| {
                let mut tested = tested_value([(90.0 - keep).max(0.0) / 60.0, 0.0]);
                if tested.limit_usage < 0.3 {
                    tested.status = Status::Inconclusive;
                    tested.unmet.push(Some("0".to_owned()));
                    tested.is_exhausted = true;
                }
                Some(tested)
            });
            assert!(
                best_value(&tried).is_some_and(|value| value < 30.7),
                "{tried:#?}"
            );
        }
    }

    /// A threshold whose estimate is uncertain by 10% can't place the boundary within 2%.
    #[test]
    fn stops_once_the_bracket_is_within_the_noise() {
        for start in [3.0, 10.0, 25.0, 40.0, 100.0, 600.0, 86_400.0] {
            let tried = search_by(false, &unitless_scale(), start, |value| {
                let usage = (value / 100.0).sqrt().sqrt();
                let mut tested = tested_value([usage, 0.0]);
                tested.noise = Some(0.9 * usage..=1.1 * usage);
                if tested.noise.as_ref()?.contains(&1.0) {
                    tested.status = Status::Inconclusive;
                    tested.unmet = vec![Some(0.to_string())];
                    tested.is_exhausted = true;
                }
                Some(tested)
            });

            let best = tried.best().unwrap_or_else(|| panic!("{tried:#?}"));
            let [passing, next] = [best, best + 1].map(|at| tried.attempts[at].value.number);
            assert!(next < 1.7 * passing, "{tried:#?}");
            assert!(next > 1.2 * passing, "{tried:#?}");
        }
    }

    /// The smallest size that isn't too busy can be inconclusive on another threshold.
    #[test]
    fn tries_nothing_below_a_size_that_is_too_busy() {
        let mut tried = TriedValues {
            minimizes_capacity: true,
            min_step: 1.03,
            ..untried(true, &SettingScale::Integer, 13.0)
        };

        run_search(&mut tried, 13.0, |machines| {
            let mut tested = tested_value([12.5 / machines, 1.0]);
            tested.lacks_capacity = machines < 12.5;
            if !tested.lacks_capacity {
                tested.status = Status::Inconclusive;
            }
            Some(tested)
        });
        assert_eq!(tried.attempts.last().unwrap().value.number, 12.0);
    }

    #[test]
    fn rejected_values_bound_search_on_both_sides() {
        for start in STARTS {
            let solve = |limit: f64| {
                let evaluate = |value: f64| {
                    (30.0..=500.0)
                        .contains(&value)
                        .then_some([value / limit, 0.0])
                };
                best_value(&search(false, &unitless_scale(), start, evaluate))
            };
            assert_eq!(solve(29.0), None, "{start}");
            assert!(solve(32.0).is_some_and(|value| value > 31.3), "{start}");
            assert!(solve(1e4).is_some_and(|value| value > 490.0), "{start}");
        }
    }
}
