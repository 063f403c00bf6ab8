//! Groups cases into the candidates that a run compares, and attributes their metric values to
//! causes.

use itertools::Itertools;

use edgelag_model::case::{
    Case, LocationFilter, MetricKey, MetricName, MetricSelector, Polarity, QueueImpact, Stat,
    UnmodeledQueue,
};
use edgelag_plan::{Unsteadiness, fast_forward_obstacle};
use edgelag_sim::oracle::Cause;

use super::assessment::Assessment;
use super::metrics::{CaseMetrics, MetricValue, MissingReason, UntestedReason};
use crate::curves::Curves;
use crate::scope::Scope;
use crate::summary::CaseSummary;

/// A borrowed view of one case and its results.
#[derive(Clone, Copy, Debug)]
pub struct CaseResults<'a> {
    /// The case's index in the scenario.
    pub position: usize,
    /// The simulated configuration.
    pub case: &'a Case,
    /// The case's metric estimates.
    pub summary: &'a CaseSummary,
    /// One set of curves per namespace.
    pub curves: &'a [Curves],
    pub(crate) assessment: &'a Assessment,
}

/// One of the alternatives that a run compares.
///
/// A candidate is usually a single case. A fault with `any_of` expands into several cases that must
/// all pass, so they form one candidate that reports the worst value for each metric.
#[derive(Clone, Debug)]
pub struct Candidate<'a> {
    /// The member cases, sorted worst first by their threshold checks. Never empty.
    pub cases: Vec<CaseResults<'a>>,
    /// The worst threshold and objective results across `cases`.
    pub assessment: Assessment,
}

/// The largest contributor to a metric's value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MainCause {
    /// A cause of stale reads or lost writes.
    Stale(Cause),
    /// A cause of errors or failed flows, identified by the statistic that counts it.
    Failure(Stat),
}

impl<'a> Candidate<'a> {
    /// Combines `cases`, which must not be empty, into one candidate.
    pub(super) fn new(cases: &[CaseResults<'a>]) -> Candidate<'a> {
        let mut cases = cases.to_vec();
        cases.sort_by(|a, b| b.assessment.cmp_severity(a.assessment));

        let mut assessment = cases[0].assessment.clone();
        for other in &cases[1..] {
            assessment.merge_worst(other.assessment);
        }

        // If sampling can't reproduce a case's queue, that case is probably the worst one, so the
        // merged value is only a lower bound.
        for (position, check) in assessment.checks.iter_mut().enumerate() {
            let mut case_checks = cases
                .iter()
                .filter_map(|results| results.assessment.checks.get(position));
            if let Ok(value) = &mut check.value
                && !check.threshold.operator.is_lower_bound()
                && case_checks
                    .any(|other| other.value == Err(MissingReason::Untested(UntestedReason::Queue)))
            {
                *value = value.clone().bounded_by(f64::INFINITY);
            }
        }
        Candidate { cases, assessment }
    }

    /// Returns the candidate's worst case, ranked by threshold results.
    pub fn case(&self) -> &'a Case {
        self.cases[0].case
    }

    /// Returns the index of [`Candidate::case`] in the scenario.
    pub fn position(&self) -> usize {
        self.cases[0].position
    }

    /// Returns the metric's worst value across the member cases.
    ///
    /// # Errors
    /// Fails if the metric applies to no case, or if it's missing from a case that it applies to,
    /// because the missing value could be the worst.
    pub fn value(&self, selector: impl Into<MetricSelector>) -> Result<MetricValue, MissingReason> {
        let selector = selector.into();

        let mut values = Vec::new();
        let mut reason = MissingReason::NotSimulated;
        for results in &self.cases {
            match results.value(&selector) {
                Ok(value) => values.push(value),
                Err(missing) if missing.is_inapplicable() => reason = missing,
                Err(missing) => return Err(missing),
            }
        }

        let sign = match selector.metric.polarity() {
            Polarity::Higher => -1.0,
            Polarity::Lower | Polarity::Neither => 1.0,
        };
        MetricValue::worst(values, |value| sign * value).ok_or(reason)
    }

    /// Returns the largest contributor to [`Candidate::value`], or `None` if the value is zero or
    /// has no breakdown by cause.
    pub fn main_cause(&self, selector: &MetricSelector) -> Option<MainCause> {
        let cases = self.cases.iter();
        let (results, value) = cases
            .filter_map(|results| Some((results, results.value(selector).ok()?)))
            .max_by(|(_, a), (_, b)| a.value().total_cmp(&b.value()))?;
        if value.value() == 0.0 {
            return None;
        }
        results.main_cause(selector, &value)
    }

    /// Returns the name of a busy station whose capacity is only a preset's guess, if any.
    pub fn assumed_servers(&self) -> Option<&'a str> {
        self.cases
            .iter()
            .find_map(|case| case.summary.assumed_servers.as_deref())
    }

    /// Returns a queue that sampling can't reproduce, if any. Skips overloaded queues, because an
    /// overloaded case is already known to fail.
    pub fn unmodeled_queue(&self) -> Option<&'a UnmodeledQueue> {
        let mut queues = self
            .cases
            .iter()
            .flat_map(|results| &results.summary.unmodeled_queue);
        queues.find(|queue| queue.reach != QueueImpact::Overload)
    }

    /// Returns what prevents fast-forwarding the incidents, which would simulate every request.
    pub fn fast_forward_obstacle(&self) -> Option<Unsteadiness> {
        let mut cases = self.cases.iter();
        cases.find_map(|results| fast_forward_obstacle(results.case))
    }
}

impl<'a> CaseResults<'a> {
    /// Returns a view for querying this case's metrics.
    pub fn metrics(&self) -> CaseMetrics<'a> {
        CaseMetrics::new(self.case, self.summary)
    }

    fn value(&self, selector: &MetricSelector) -> Result<MetricValue, MissingReason> {
        self.metrics().get(selector)
    }

    fn main_cause(&self, selector: &MetricSelector, value: &MetricValue) -> Option<MainCause> {
        let scope = value.scope();
        let cause = match selector.metric {
            MetricKey::STALE_RATE => self.stale_read_cause(&scope)?,
            MetricKey::MAX_STALENESS => self.max_staleness_cause(value)?,
            MetricKey::LOST_WRITES | MetricKey::LOST_WRITE_RATE => self.lost_write_cause(value),
            metric => {
                let scopes = match &selector.locations {
                    LocationFilter::Side(codes) => {
                        codes.iter().map(|code| scope.clone().at(code)).collect()
                    }
                    _ => vec![scope],
                };
                return self.failure_cause(metric, &scopes).map(MainCause::Failure);
            }
        };
        Some(MainCause::Stale(cause))
    }

    /// Looks up the curves for the scope's namespace and location.
    fn curves_at(&self, scope: &Scope) -> Option<&'a Curves> {
        let mut by_namespace = self.curves.iter();
        let curves = by_namespace.find(|curves| scope.namespace() == Some(&curves.namespace))?;
        let mut parts = [curves].into_iter().chain(&curves.locations);
        parts.find(|curves| curves.location.as_deref() == scope.location())
    }

    /// Returns the most common cause of stale reads in `scope`. Breakdowns exist per location and
    /// per phase, but not for every combination of the two.
    fn stale_read_cause(&self, scope: &Scope) -> Option<Cause> {
        let curves = self.curves_at(scope)?;
        let points = match scope.phase() {
            Some(phase) if Some(phase) != curves.phase.as_ref() => {
                &curves
                    .causes_by_phase
                    .iter()
                    .find(|(other, _)| other == phase)?
                    .1
            }
            _ => &curves.causes,
        };
        Some(points.iter().max_by_key(|point| point.count)?.cause)
    }

    /// Attributes the maximum staleness to the stalest read's cause.
    ///
    /// The maximum can come from a write that no client read, so this returns `None` unless the
    /// stalest read's staleness exceeds half the maximum.
    fn max_staleness_cause(&self, longest: &MetricValue) -> Option<Cause> {
        let read = self.curves_at(&longest.scope())?.stalest_read?;
        (read.seconds > longest.value() / 2.0).then_some(read.cause)
    }

    fn lost_write_cause(&self, lost_writes: &MetricValue) -> Cause {
        let superseded_key = MetricKey {
            name: MetricName::SupersededWrites,
            ..MetricKey::LOST_WRITE_RATE
        };
        let namespace = lost_writes
            .namespace
            .as_deref()
            .and_then(|name| self.case.find_namespace(name))
            .map(|index| &self.case.namespaces[index]);
        let scope = lost_writes.scope().with_phase(None);
        let rate = |key| self.summary.get(&scope, key).map(|row| row.estimate.value);
        match rate(superseded_key).zip(rate(MetricKey::LOST_WRITE_RATE)) {
            Some((superseded, total)) if superseded > total / 2.0 => Cause::WrongClock,
            _ if namespace.is_some_and(|namespace| namespace.policy.failover_loses_writes()) => {
                Cause::Promotion
            }
            _ => Cause::LostWrite,
        }
    }

    /// Returns the most common failure cause among the metric's operations or flows.
    fn failure_cause(&self, metric: MetricKey, scopes: &[Scope]) -> Option<Stat> {
        let aggregate = metric;
        if aggregate.stat.is_cause() {
            return None;
        }

        let failures = |cause: Stat| -> f64 {
            let keys = metric
                .row_keys()
                .into_iter()
                .map(|key| key.with_stat(cause));
            let rows = keys
                .cartesian_product(scopes)
                .filter_map(|(key, scope)| self.summary.get(scope, key));
            rows.map(|row| row.estimate.value * row.estimate.n as f64)
                .sum()
        };
        let causes = aggregate.definition().stats.iter().copied();
        causes
            .filter(|&stat| stat.is_cause() && failures(stat) > 0.0)
            .max_by(|&a, &b| failures(a).total_cmp(&failures(b)))
    }
}
