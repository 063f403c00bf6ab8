//! Solves for a setting: brackets the limit from a first guess, then bisects.
//!
//! Each value runs as an ordinary case, so a solution has always been simulated, and has passed.
//! "Better" means in the direction of the objective; thresholds usually pass on the other side.

use std::ops::RangeInclusive;

use schemars::JsonSchema;
use serde::Serialize;

use edgelag_base::Duration;
use edgelag_model::case::Case;
use edgelag_scenario::text::parse_quantity;
use edgelag_scenario::{Scale, Scenario, Search, SearchNumber, SearchValue, Series};

use super::assessment::Assessment;
use super::checks::Status;
use crate::decision::first_guess::{first_guess, minimizes_capacity};
use crate::decision::metrics::{Lack, Missing};

/// Bisection ends when two values are within this factor.
const RESOLUTION: f64 = 1.02;

/// How far the search moves from its start, as a factor. Beyond the limit, values tend to get
/// expensive, while on the safe side they are the only chance of a result.
const REACH_OF_BETTER: f64 = 4_096.0;
const REACH_OF_WORSE: f64 = 1e6;

/// The first step is short, because the scenario's value is usually a good guess.
const MIN_STEP: f64 = 2.0;
const MAX_STEP: f64 = 4.0;

/// A guess from the offered load is closer still.
const MIN_STEP_FROM_LOAD: f64 = 1.08;
/// The factor by which a step may miss its target, so that it ends on a round number.
const STEP_TOLERANCE: f64 = 1.1;

/// After this many values that stay inconclusive with their whole budget, the limit is as well
/// known as the effort allows.
const MAX_EXHAUSTED: usize = 3;

/// All values of a series together may take the budget of this many cases.
const MAX_BUDGETS: f64 = 10.0;
const MAX_VALUES: usize = 40;

/// A value of the setting, and how it fared.
#[derive(Clone, PartialEq, Debug)]
pub struct Attempt {
    /// The value.
    pub value: SearchNumber,
    /// Its result, or why the scenario or its system does not allow it.
    pub outcome: Result<Tested, String>,
    /// Whether edgelag can't simulate it, although the real system might pass.
    is_untestable: bool,
}

/// The result of a value that was simulated.
#[derive(Clone, PartialEq, Debug)]
pub struct Tested {
    /// Its case; of several, the worst.
    pub case: usize,
    /// Whether it passes all thresholds.
    pub status: Status,
    /// The thresholds that it does not pass, as the user wrote them, and `None` if it is
    /// overloaded.
    unmet: Vec<Option<String>>,
    /// See [`Check::used`](super::checks::Check::used).
    used: f64,
    /// Whether it is inconclusive although it has spent its whole budget.
    is_exhausted: bool,
    /// The fraction of a case's budget that it took. Zero with a fixed number of trials.
    budget_spent: f64,
    /// Whether it is inconclusive because a sample can't reproduce a queue.
    has_unknown_queue: bool,
    utilization: Option<f64>,
    waiting_fraction: f64,
}

impl Attempt {
    fn tested(&self) -> Option<&Tested> {
        self.outcome.as_ref().ok()
    }

    /// Whether it was simulated, with this result.
    pub fn has_status(&self, status: Status) -> bool {
        self.tested().is_some_and(|it| it.status == status)
    }
}

impl Tested {
    /// `position` is what the result calls the case. Fails if its system does not allow it.
    fn new(position: usize, case: &Case, assessment: &Assessment) -> Result<Tested, String> {
        if let Some(limit) = assessment.exceeded_limits.first() {
            return Err(limit.text.clone());
        }

        let status = assessment.status();
        let checks = assessment
            .checks
            .iter()
            .filter(|it| it.status != Status::Pass);
        let mut unmet: Vec<_> = checks
            .map(|check| Some(check.threshold.text.clone()))
            .collect();
        unmet.extend(assessment.overloaded.as_ref().map(|_| None));

        let used = match assessment.tightest() {
            Some(check) if !assessment.is_ruled_out() => check.used,
            _ => f64::INFINITY,
        };
        Ok(Tested {
            case: position,
            status,
            unmet,
            used,
            is_exhausted: status == Status::Inconclusive
                && case.rounds.fixed_trials().is_none()
                && assessment.trials == assessment.rounds.last(),
            has_unknown_queue: status == Status::Inconclusive
                && assessment
                    .checks
                    .iter()
                    .any(|check| check.value == Err(Missing::Untested(Lack::Queue))),
            utilization: assessment.utilization,
            waiting_fraction: assessment.waiting_fraction,
            budget_spent: match case.rounds.fixed_trials() {
                Some(_) => 0.0,
                None => f64::from(assessment.trials) / f64::from(assessment.rounds.last()),
            },
        })
    }

    /// Whether it is far within its limit, and inconclusive only because it has too few events for
    /// a narrow interval. Values closer to the limit have more, and may pass.
    fn is_far_within(&self) -> bool {
        const SHARE_OF_LIMIT: f64 = 0.5;

        self.is_exhausted && self.used < SHARE_OF_LIMIT
    }

    /// Returns true if the two results are practically the same.
    fn is_like(&self, other: &Tested) -> bool {
        self.unmet == other.unmet && are_close(self.used, other.used)
    }

    /// Whether both fail, but this one fails another threshold, too, or by far more.
    fn is_clearly_worse(&self, other: &Tested) -> bool {
        /// Steps change a setting by a factor of at least 2, so less than this may be chance.
        const FACTOR: f64 = 1.5;

        let both_fail = self.status == Status::Fail && other.status == Status::Fail;
        let fails_more = self.unmet.iter().any(|it| !other.unmet.contains(it));
        both_fail && (fails_more || self.used > FACTOR * other.used)
    }
}

fn are_close(a: f64, b: f64) -> bool {
    const TOLERANCE: f64 = 1.05;

    a.max(b) <= TOLERANCE * a.min(b)
}

/// The assessment of a case, with the position by which results refer to it.
pub(super) type Assessed<'a> = (usize, &'a Assessment);

/// All values that one series has tried, from the worst to the best.
#[derive(Clone, Debug)]
struct TriedValues {
    minimize: bool,
    scale: Scale,
    /// The start of the search, or 1 if that is zero.
    reference: f64,
    /// How far it may move from there toward better values, as a factor.
    reach: f64,
    min_step: f64,
    minimizes_capacity: bool,
    attempts: Vec<Attempt>,
}

/// A side of a [`TriedValues`].
#[derive(Clone, Copy, PartialEq, Eq)]
enum Side {
    Worse,
    Better,
}

impl TriedValues {
    fn new(search: &Search, series: &Series) -> TriedValues {
        let start = series.start.number;
        TriedValues {
            minimize: search.minimize,
            scale: series.scale.clone(),
            reference: if start > 0.0 { start } else { 1.0 },
            reach: REACH_OF_BETTER,
            min_step: MIN_STEP,
            minimizes_capacity: minimizes_capacity(search),
            attempts: Vec::new(),
        }
    }

    /// Adds the points of a series that are rejected or have results. `assessed` finds those of a
    /// case.
    fn add<'a>(
        &mut self,
        series: &Series,
        cases: &[Case],
        assessed: impl Fn(usize) -> Option<Assessed<'a>>,
    ) {
        for point in &series.points {
            let outcome = match point.cases.clone() {
                Err(reason) => Err(reason),
                Ok(own) => {
                    let known = own.filter_map(|case| Some((&cases[case], assessed(case)?)));
                    let Some((case, (position, assessment))) =
                        known.max_by(|(_, (_, a)), (_, (_, b))| a.by_gravity(b))
                    else {
                        continue;
                    };
                    Tested::new(position, case, assessment)
                }
            };

            let value = point.value.clone();
            let is_untestable = point.is_too_large
                || outcome
                    .as_ref()
                    .is_ok_and(|tested| tested.has_unknown_queue);
            self.insert(Attempt {
                value,
                outcome,
                is_untestable,
            });
        }
    }

    fn insert(&mut self, attempt: Attempt) {
        let is_worse = |it: &Attempt| (it.value.number < attempt.value.number) != self.minimize;
        let position = self.attempts.partition_point(is_worse);
        self.attempts.insert(position, attempt);
    }

    /// The position of the best value that passes.
    fn best(&self) -> Option<usize> {
        self.attempts
            .iter()
            .rposition(|it| it.has_status(Status::Pass))
    }

    /// The simulated value that comes closest to a pass, with its position.
    fn closest(&self) -> Option<(usize, &Tested)> {
        let numbered = self.attempts.iter().enumerate();
        let tested = numbered.filter_map(|(position, it)| Some((position, it.tested()?)));
        // Of equal ones, `min_by` takes the first. That should be the best value that may pass.
        let may_pass = |(_, it): &(usize, &Tested)| it.status != Status::Fail;
        let (open, failing): (Vec<_>, Vec<_>) = tested.partition(may_pass);
        let tested = open.into_iter().rev().chain(failing);
        tested.min_by(|(_, a), (_, b)| a.status.cmp(&b.status).then(a.used.total_cmp(&b.used)))
    }

    /// The value to try next; `None` if the search is over.
    fn next_value(&self) -> Option<String> {
        let tested = self.attempts.iter().filter_map(Attempt::tested);
        let spent: f64 = tested.clone().map(|tested| tested.budget_spent).sum();
        let exhausted = tested
            .filter(|it| it.is_exhausted && !it.is_far_within())
            .count();
        if exhausted >= MAX_EXHAUSTED || spent >= MAX_BUDGETS || self.attempts.len() >= MAX_VALUES {
            return None;
        }

        match self.best() {
            Some(best) => self.next_to(best, Side::Better),
            None => self.next_without_a_pass(),
        }
    }

    /// The next value while none has passed.
    fn next_without_a_pass(&self) -> Option<String> {
        let numbered = self.attempts.iter().enumerate();
        let tested: Vec<(usize, &Tested)> = numbered
            .filter_map(|(position, it)| Some((position, it.tested()?)))
            .collect();
        let (Some(&(first, worst)), Some(&(last, best))) = (tested.first(), tested.last()) else {
            // A guess may be more capacity than the system allows.
            if self.minimizes_capacity {
                return self.step_to(Side::Better);
            }
            return self
                .step_to(Side::Worse)
                .or_else(|| self.step_to(Side::Better));
        };

        let between = |is_promising: fn(&Tested, &Tested) -> bool| {
            let mut pairs = tested
                .windows(2)
                .filter(|pair| is_promising(pair[0].1, pair[1].1));
            pairs.find_map(|pair| self.next_to(pair[0].0, Side::Better))
        };
        let beyond = |position, end: &Tested, inner: Option<&(usize, &Tested)>, side| {
            let is_pointless = match side {
                Side::Worse => end.is_far_within() || self.has_useless_capacity(),
                Side::Better => self.minimizes_capacity && end.unmet.contains(&None),
            };
            if is_pointless || inner.is_some_and(|(_, inner)| end.is_clearly_worse(inner)) {
                return None;
            }
            self.next_to(position, side)
        };

        // Opposing thresholds, such as on hits and on stale reads, can pass in between.
        between(|a, b| !a.unmet.iter().any(|it| b.unmet.contains(it)))
            .or_else(|| beyond(first, worst, tested.get(1), Side::Worse))
            .or_else(|| {
                between(|a, b| a.status != b.status || a.is_far_within() != b.is_far_within())
            })
            .or_else(|| beyond(last, best, tested.iter().nth_back(1), Side::Better))
    }

    /// Returns the outermost result on a side, and the nearest one at half or twice its value, if the
    /// two are alike.
    fn plateau(&self, side: Side) -> Option<(&Tested, &Tested)> {
        let mut inward: Vec<&Attempt> = self.attempts.iter().collect();
        if side == Side::Better {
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
            .filter(|(outer, inner)| outer.is_like(inner))
    }

    /// Returns true if doubling the capacity changed nothing, because no request waits anymore, or
    /// because a hot key or another station is the bottleneck.
    fn has_useless_capacity(&self) -> bool {
        /// Too few to affect even a p99.9.
        const NEGLIGIBLE_WAITING: f64 = 1e-4;

        let Some((more, less)) = self.plateau(Side::Worse) else {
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

    /// A new value on one side of an attempt: halfway to its neighbor, or a step further if it has
    /// none. `None` if there is no room.
    fn next_to(&self, position: usize, side: Side) -> Option<String> {
        let neighbor = match side {
            Side::Worse => position.checked_sub(1),
            Side::Better => Some(position + 1),
        };
        let Some(neighbor) = neighbor.and_then(|it| self.attempts.get(it)) else {
            return self.step_to(side);
        };

        let (a, b) = (self.attempts[position].value.number, neighbor.value.number);
        let (low, high) = (a.min(b), a.max(b));
        if high <= RESOLUTION * low || (self.scale == Scale::Integer && high - low <= 1.0) {
            return None;
        }
        if low == 0.0 && high <= self.reference / self.reach {
            return None;
        }
        if low == 0.0 {
            return self.new_value(high / MAX_STEP, STEP_TOLERANCE);
        }

        // Anywhere in the middle quarter is nearly as good as the geometric mean.
        self.new_value((low * high).sqrt(), (high / low).sqrt().sqrt().sqrt())
    }

    /// A value beyond all attempts on one side; `None` if that is out of reach.
    fn step_to(&self, side: Side) -> Option<String> {
        let (end, reach) = match side {
            Side::Worse => (self.attempts.first()?, REACH_OF_WORSE),
            Side::Better => (self.attempts.last()?, self.reach),
        };
        let end = end.value.number;
        let goes_down = self.minimize == (side == Side::Better);

        let distance = if goes_down {
            self.reference / end
        } else {
            end / self.reference
        };

        // A plateau can end in a cliff, as when a TTL finally lifts the hit ratio above 99%. So it's
        // crossed in a few long steps instead of ending the search.
        let longest = match self.plateau(side) {
            Some((outer, _)) if outer.status == Status::Fail && !self.minimizes_capacity => {
                MAX_STEP.max(reach / distance)
            }
            _ => MAX_STEP,
        };
        let mut step = distance.clamp(self.min_step, longest);
        if self.scale == Scale::Integer && end >= 1.0 {
            step = step.max(if goes_down {
                end / (end - 1.0)
            } else {
                (end + 1.0) / end
            });
        }

        let target = match goes_down {
            _ if distance * MIN_STEP > reach => return None,
            true if self.scale == Scale::Integer && end <= 1.0 => 0.0,
            true => end / step,
            false if end == 0.0 => self.reference,
            false => end * step,
        };
        self.new_value(target, STEP_TOLERANCE.min(step.sqrt().sqrt()))
    }

    /// A round value near a number; `None` if it has been tried.
    fn new_value(&self, number: f64, tolerance: f64) -> Option<String> {
        let text = self.scale.write_near(number, tolerance);
        let is_new = self.attempts.iter().all(|it| it.value.text != text);
        (is_new && number.is_finite()).then_some(text)
    }

    /// `None` without any attempt.
    fn into_solution(self, series: &Series) -> Option<Solution> {
        let attempts = &self.attempts;
        let best = self.best();
        let closest = self.closest();

        let (obstacle, on_worse_side) = match (best, closest) {
            (Some(best), _) => {
                let mut worse = attempts[..best].iter();
                let failure = worse.rfind(|it| it.has_status(Status::Fail));
                (attempts.get(best + 1), failure)
            }
            (None, Some((closest, _))) => {
                let refusal = attempts[..closest].iter().rfind(|it| it.outcome.is_err());
                (attempts.get(closest), refusal)
            }
            (None, None) => (attempts.iter().find(|it| it.value == series.start), None),
        };

        let allowed = attempts
            .iter()
            .filter(|it| closest.is_none() || it.outcome.is_ok());
        let by_number = |a: &&Attempt, b: &&Attempt| a.value.number.total_cmp(&b.value.number);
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
            on_worse_side: on_worse_side.cloned(),
            lowest: allowed.clone().min_by(by_number)?.value.clone(),
            highest: allowed.max_by(by_number)?.value.clone(),
        })
    }
}

/// A search between its steps.
#[derive(Debug)]
pub struct SearchProgress {
    /// One for each series.
    tried: Vec<TriedValues>,
}

impl SearchProgress {
    /// Starts a search whose series were loaded as these `cases`, and returns its first values.
    pub fn start(search: &Search, cases: &[Case]) -> (SearchProgress, Vec<SearchValue>) {
        let mut progress = SearchProgress { tried: Vec::new() };
        let mut values = Vec::new();
        for (position, series) in search.series.iter().enumerate() {
            let mut tried = TriedValues::new(search, series);
            let mut text = series.start.text.clone();
            if let Some(guess) = first_guess(search, series, cases) {
                tried.reference = guess;
                tried.min_step = MIN_STEP_FROM_LOAD;
                text = series.scale.write_near(guess, RESOLUTION);
            }

            progress.tried.push(tried);
            values.push(SearchValue {
                series: position,
                text,
            });
        }
        (progress, values)
    }

    /// Adds the results of a step, with one assessment for each of its cases.
    pub fn add(&mut self, step: &Scenario, assessments: &[Assessment]) {
        let all_series = step.search.iter().flat_map(|search| &search.series);
        for (tried, series) in self.tried.iter_mut().zip(all_series) {
            tried.add(series, &step.cases, |case| {
                Some((case, assessments.get(case)?))
            });
        }
    }

    /// One value for each series that is not solved yet.
    pub fn next_values(&self) -> Vec<SearchValue> {
        let mut values = Vec::new();
        for (series, tried) in self.tried.iter().enumerate() {
            values.extend(tried.next_value().map(|text| SearchValue { series, text }));
        }
        values
    }
}

/// The same search for a time that the caller puts into the scenario, at any number of keys.
#[derive(Debug)]
pub struct TimeSearch {
    tried: TriedValues,
    start: Duration,
    range: RangeInclusive<Duration>,
}

impl TimeSearch {
    /// A search for the shortest or longest time that passes. `range` must contain `start`.
    pub fn new(minimize: bool, start: Duration, range: RangeInclusive<Duration>) -> TimeSearch {
        let tried = TriedValues {
            minimize,
            scale: Scale::Duration,
            reference: start.as_secs_f64(),
            // The start is only a guess, and the range limits the search.
            reach: f64::INFINITY,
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

    /// The time to try next; `None` if the search is over.
    pub fn next_time(&self) -> Option<Duration> {
        if self.tried.attempts.is_empty() {
            return Some(self.start);
        }

        let time: Duration = parse_quantity(&self.tried.next_value()?).ok()?;
        let time = time.clamp(*self.range.start(), *self.range.end());
        let mut tried = self.tried.attempts.iter();
        tried.all(|it| it.value != number_of(time)).then_some(time)
    }

    /// Adds the result of a time.
    pub fn add(&mut self, time: Duration, case: &Case, assessment: &Assessment) {
        self.tried.insert(Attempt {
            value: number_of(time),
            is_untestable: false,
            outcome: Tested::new(0, case, assessment),
        });
    }

    /// Adds a time whose result is this share of a limit, without a threshold to check it.
    pub fn add_share_of_limit(&mut self, time: Duration, used: f64) {
        let passes = used <= 1.0;
        let tested = Tested {
            case: 0,
            status: if passes { Status::Pass } else { Status::Fail },
            unmet: Vec::from_iter((!passes).then_some(None)),
            used,
            is_exhausted: false,
            budget_spent: 0.0,
            has_unknown_queue: false,
            utilization: None,
            waiting_fraction: 0.0,
        };
        self.tried.insert(Attempt {
            value: number_of(time),
            is_untestable: false,
            outcome: Ok(tested),
        });
    }

    /// Adds a time that the scenario does not allow.
    pub fn refuse(&mut self, time: Duration, reason: String) {
        self.tried.insert(Attempt {
            value: number_of(time),
            is_untestable: false,
            outcome: Err(reason),
        });
    }

    /// The best time that passes, or else the one that comes closest, or else the start.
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

fn number_of(time: Duration) -> SearchNumber {
    let number = time.as_secs_f64();
    SearchNumber {
        text: Scale::Duration.write_near(number, 1.0),
        number,
        unit: "s",
    }
}

/// What a search has found. Its cases are positions among the candidates of a decision.
#[derive(Clone, PartialEq, Debug)]
pub struct Solutions {
    /// The last key of the setting, such as `ttl`.
    pub name: String,
    /// Whether the lowest value was sought; otherwise the highest was.
    pub minimize: bool,
    /// One for each series that has results.
    pub all: Vec<Solution>,
}

/// What a search has found for one system, variant or point of a sweep.
#[derive(Clone, PartialEq, Debug)]
pub struct Solution {
    /// See [`Series::label`].
    pub series: String,
    /// Whether some value passes, may pass, or none does. If the next better value can't be
    /// simulated, the limit is unknown, and the search is inconclusive.
    pub status: Status,
    /// The best value that passes.
    pub best: Option<Attempt>,
    /// The next better value; `None` if the search found no limit. If no value passes, the one that
    /// comes closest.
    pub obstacle: Option<Attempt>,
    /// A value that is worse than the best one and yet fails. If no value passes, one that might
    /// but is not allowed.
    pub on_worse_side: Option<Attempt>,
    /// The lowest value that was simulated or, if none was allowed, tried.
    pub lowest: SearchNumber,
    /// The highest such value.
    pub highest: SearchNumber,
}

impl Solution {
    /// The case that a table shows for it.
    pub fn case(&self) -> Option<usize> {
        let attempt = self.best.as_ref().or(self.obstacle.as_ref())?;
        Some(attempt.tested()?.case)
    }
}

impl Solutions {
    /// `None` if the scenario has no search. `assessed` finds the results of a case.
    pub(super) fn new<'a>(
        scenario: &Scenario,
        assessed: impl Fn(usize) -> Option<Assessed<'a>>,
    ) -> Option<Solutions> {
        let search = scenario.search.as_ref()?;

        let mut all = Vec::new();
        for series in &search.series {
            let mut tried = TriedValues::new(search, series);
            tried.add(series, &scenario.cases, &assessed);
            all.extend(tried.into_solution(series));
        }

        Some(Solutions {
            name: search.name().to_owned(),
            minimize: search.minimize,
            all,
        })
    }

    /// The solutions as files and the library give them.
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
                text: best.map(|it| it.text.clone()),
                value: best.map(|it| it.number),
                next_value: next.map(|it| it.value.number),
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
    /// The system, variant or sweep point it applies to; empty if there is only one.
    pub case: String,
    /// The last key of the setting, such as `ttl`.
    pub setting: String,
    /// Whether some value passes, may pass, or none does.
    pub status: Status,
    /// The value as `--set` takes it, such as `29.8s`; absent unless one passes.
    pub text: Option<String>,
    /// The same as a number in `unit`.
    pub value: Option<f64>,
    /// The nearest tested value beyond it, which fails, is inconclusive or is not allowed. If there
    /// is none, the search has found no limit.
    pub next_value: Option<f64>,
    /// `s`, `1/s`, `B` or `1`.
    pub unit: &'static str,
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Searches with an oracle that has the thresholds `used < 1`, or `None` for a rejected value.
    fn search(
        minimize: bool,
        scale: &Scale,
        start: f64,
        oracle: impl Fn(f64) -> Option<[f64; 2]>,
    ) -> TriedValues {
        search_by(minimize, scale, start, |it| oracle(it).map(tested))
    }

    fn search_by(
        minimize: bool,
        scale: &Scale,
        start: f64,
        oracle: impl Fn(f64) -> Option<Tested>,
    ) -> TriedValues {
        let mut tried = TriedValues {
            min_step: MIN_STEP,
            minimizes_capacity: false,
            reach: REACH_OF_BETTER,
            minimize,
            scale: scale.clone(),
            reference: if start > 0.0 { start } else { 1.0 },
            attempts: Vec::new(),
        };

        let mut next = Some(start.to_string());
        while let Some(text) = next {
            let number = text.parse().unwrap();
            let unit = "1";
            tried.insert(Attempt {
                is_untestable: false,
                value: SearchNumber { text, number, unit },
                outcome: oracle(number).ok_or_else(String::new),
            });
            next = tried.next_value();
        }
        tried
    }

    fn tested(used: [f64; 2]) -> Tested {
        let failed = (0..2).filter(|&threshold| used[threshold] >= 1.0);
        let unmet: Vec<_> = failed
            .map(|threshold| Some(threshold.to_string()))
            .collect();
        Tested {
            case: 0,
            status: if unmet.is_empty() {
                Status::Pass
            } else {
                Status::Fail
            },
            unmet,
            used: used[0].max(used[1]),
            is_exhausted: false,
            has_unknown_queue: false,
            utilization: None,
            waiting_fraction: 0.0,
            budget_spent: 0.0,
        }
    }

    fn plain() -> Scale {
        Scale::Unit {
            suffix: String::new(),
            size: 1.0,
        }
    }

    fn solved(tried: &TriedValues) -> Option<f64> {
        Some(tried.attempts[tried.best()?].value.number)
    }

    const STARTS: [f64; 7] = [0.0, 0.37, 1.0, 12.0, 29.9, 600.0, 86_400.0];

    #[test]
    fn any_start_finds_a_limit_from_its_safe_side() {
        for start in STARTS {
            for limit in [25.0, 30.0, 77.7, 700.0] {
                let highest = search(false, &plain(), start, |it| Some([it / limit, 0.0]));
                let found = solved(&highest).unwrap();
                assert!(
                    found < limit && RESOLUTION * found >= limit,
                    "{start} {limit}"
                );
                assert!(highest.attempts.len() <= 16, "{highest:#?}");

                let lowest = search(true, &plain(), start, |it| Some([limit / it, 0.0]));
                let found = solved(&lowest).unwrap();
                assert!(
                    found > limit && found <= RESOLUTION * limit,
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
                let oracle = |it: f64| Some([(needed + 0.5) / (it + 1.0), 0.0]);
                let tried = search(true, &Scale::Integer, start, oracle);
                assert_eq!(solved(&tried), Some(needed), "from {start}");
            }
        }
    }

    #[test]
    fn a_narrow_range_between_opposing_thresholds_is_found() {
        for start in STARTS {
            let oracle = |it: f64| Some([50.0 / it, it / 55.0]);
            let found = solved(&search(false, &plain(), start, oracle));
            assert!(found.is_some_and(|it| it > 53.9), "{start}: {found:?}");
        }
    }

    /// Servers behind short TTLs are all equally saturated.
    #[test]
    fn a_pass_is_found_beyond_a_plateau_and_against_the_objective() {
        let saturated = |it: f64| Some([(30.0 / it).min(1.4), it / 60.0]);
        let found = solved(&search(false, &plain(), 1.0, saturated));
        assert!(found.is_some_and(|it| it > 58.0), "{found:?}");

        let reversed = search(true, &plain(), 60.0, |it| Some([it / 5.0, 0.0]));
        assert!(solved(&reversed).is_some());
        assert!(reversed.attempts.iter().all(|it| it.value.number <= 120.0));
    }

    /// With rare deployments, a generous `keep` has no failed flows, and so a wide interval.
    #[test]
    fn a_pass_is_found_beyond_values_with_too_few_events() {
        for start in STARTS {
            let tried = search_by(true, &plain(), start, |keep| {
                let mut tested = tested([(90.0 - keep).max(0.0) / 60.0, 0.0]);
                if tested.used < 0.3 {
                    tested.status = Status::Inconclusive;
                    tested.unmet.push(Some("0".to_owned()));
                    tested.is_exhausted = true;
                }
                Some(tested)
            });
            assert!(solved(&tried).is_some_and(|it| it < 30.7), "{tried:#?}");
        }
    }

    #[test]
    fn refused_values_are_walls_on_either_side() {
        for start in STARTS {
            let within = |limit: f64| {
                let oracle = |it: f64| (30.0..=500.0).contains(&it).then_some([it / limit, 0.0]);
                solved(&search(false, &plain(), start, oracle))
            };
            assert_eq!(within(29.0), None, "{start}");
            assert!(within(32.0).is_some_and(|it| it > 31.3), "{start}");
            assert!(within(1e4).is_some_and(|it| it > 490.0), "{start}");
        }
    }
}
