//! One option that a run compares, with the values of its metrics and their causes.

use itertools::Itertools;

use edgelag_model::case::{
    Better, Case, LocationFilter, MetricKey, MetricName, MetricSelector, Reach, Stat, UnknownQueue,
};
use edgelag_sim::oracle::Cause;

use super::assessment::Assessment;
use super::metrics::{CaseMetrics, Lack, MetricValue, Missing};
use crate::curves::Curves;
use crate::scope::Scope;
use crate::summary::CaseSummary;

/// All results of one case.
#[derive(Clone, Copy, Debug)]
pub struct CaseResults<'a> {
    /// The position of the case in the scenario.
    pub position: usize,
    /// What was simulated.
    pub case: &'a Case,
    /// Its estimates.
    pub summary: &'a CaseSummary,
    /// One for each namespace.
    pub curves: &'a [Curves],
    pub(crate) assessment: &'a Assessment,
}

/// A case or, with `any_of` in a fault, all cases that stand or fall together. It has the worst of
/// each of their values.
#[derive(Clone, Debug)]
pub struct Candidate<'a> {
    /// At least one; the one that does worst against the thresholds is first.
    pub cases: Vec<CaseResults<'a>>,
    /// How it does against its thresholds and its objective.
    pub assessment: Assessment,
}

/// What accounts for most of a value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MainCause {
    /// Of stale reads and lost writes.
    Stale(Cause),
    /// Of errors and failed flows: the statistic that counts this cause.
    Failure(Stat),
}

impl<'a> Candidate<'a> {
    /// `cases` must not be empty.
    pub(super) fn new(cases: &[CaseResults<'a>]) -> Candidate<'a> {
        let mut cases = cases.to_vec();
        cases.sort_by(|a, b| b.assessment.by_gravity(a.assessment));

        let mut assessment = cases[0].assessment.clone();
        for other in &cases[1..] {
            assessment.take_worse(other.assessment);
        }

        // The case whose queue a sample can't reproduce is probably the worst of all.
        for (position, check) in assessment.checks.iter_mut().enumerate() {
            let mut all = cases
                .iter()
                .filter_map(|it| it.assessment.checks.get(position));
            if let Ok(value) = &mut check.value
                && !check.threshold.operator.sets_minimum()
                && all.any(|it| it.value == Err(Missing::Untested(Lack::Queue)))
            {
                *value = value.clone().bounded_by(f64::INFINITY);
            }
        }
        Candidate { cases, assessment }
    }

    /// The case that does worst against the thresholds.
    pub fn case(&self) -> &'a Case {
        self.cases[0].case
    }

    /// The position of [`Candidate::case`] in the scenario.
    pub fn position(&self) -> usize {
        self.cases[0].position
    }

    /// The value of a metric.
    ///
    /// # Errors
    /// Why it has none. A value that is unknown in one case may be the worst of all.
    pub fn value(&self, selection: impl Into<MetricSelector>) -> Result<MetricValue, Missing> {
        let selection = selection.into();

        let mut values = Vec::new();
        let mut reason = Missing::NotSimulated;
        for results in &self.cases {
            match results.value(&selection) {
                Ok(value) => values.push(value),
                Err(missing) if missing.is_inapplicable() => reason = missing,
                Err(missing) => return Err(missing),
            }
        }

        let sign = match selection.metric.better() {
            Better::Higher => -1.0,
            Better::Lower | Better::Neither => 1.0,
        };
        MetricValue::worst(values, |value| sign * value).ok_or(reason)
    }

    /// The main cause of [`Candidate::value`]; `None` if that is zero, or the metric has no causes.
    pub fn main_cause(&self, selection: &MetricSelector) -> Option<MainCause> {
        let cases = self.cases.iter();
        let (results, value) = cases
            .filter_map(|results| Some((results, results.value(selection).ok()?)))
            .max_by(|(_, a), (_, b)| a.value().total_cmp(&b.value()))?;
        if value.value() == 0.0 {
            return None;
        }
        results.main_cause(selection, &value)
    }

    /// Returns the name of busy servers whose capacity is only a preset's assumption.
    pub fn assumed_servers(&self) -> Option<&'a str> {
        self.cases
            .iter()
            .find_map(|case| case.summary.assumed_servers.as_deref())
    }

    /// The queue that a sample can't reproduce, unless it is overloaded, which is a result.
    pub fn unknown_queue(&self) -> Option<&'a UnknownQueue> {
        let mut queues = self.cases.iter().flat_map(|it| &it.summary.unknown_queue);
        queues.find(|queue| queue.reach != Reach::Overload)
    }
}

impl<'a> CaseResults<'a> {
    /// The values of its metrics.
    pub fn metrics(&self) -> CaseMetrics<'a> {
        CaseMetrics::new(self.case, self.summary)
    }

    fn value(&self, selection: &MetricSelector) -> Result<MetricValue, Missing> {
        self.metrics().get(selection)
    }

    fn main_cause(&self, selection: &MetricSelector, value: &MetricValue) -> Option<MainCause> {
        let scope = value.scope();
        let cause = match selection.metric {
            MetricKey::STALE_RATE => self.cause_of_stale_reads(&scope)?,
            MetricKey::MAX_STALENESS => self.cause_of_longest_staleness(value)?,
            MetricKey::LOST_WRITES | MetricKey::LOST_WRITE_RATE => self.cause_of_lost_writes(value),
            metric => {
                let scopes = match &selection.locations {
                    LocationFilter::Side(codes) => {
                        codes.iter().map(|it| scope.clone().at(it)).collect()
                    }
                    _ => vec![scope],
                };
                return self
                    .cause_of_failures(metric, &scopes)
                    .map(MainCause::Failure);
            }
        };
        Some(MainCause::Stale(cause))
    }

    /// The curves of the namespace and the location of a scope.
    fn curves_at(&self, scope: &Scope) -> Option<&'a Curves> {
        let mut all = self.curves.iter();
        let curves = all.find(|it| scope.namespace() == Some(&it.namespace))?;
        let mut parts = [curves].into_iter().chain(&curves.locations);
        parts.find(|it| it.location.as_deref() == scope.location())
    }

    /// Causes are counted by location or by phase, but not by both.
    fn cause_of_stale_reads(&self, scope: &Scope) -> Option<Cause> {
        let curves = self.curves_at(scope)?;
        let points = match scope.phase() {
            Some(phase) if Some(phase) != curves.phase.as_ref() => {
                &curves.causes_by_phase.iter().find(|(it, _)| it == phase)?.1
            }
            _ => &curves.causes,
        };
        Some(points.iter().max_by_key(|point| point.count)?.cause)
    }

    /// The longest time is also known from writes that nobody has read. If no read came near it,
    /// it may have any cause.
    fn cause_of_longest_staleness(&self, longest: &MetricValue) -> Option<Cause> {
        let read = self.curves_at(&longest.scope())?.stalest_read?;
        (read.seconds > longest.value() / 2.0).then_some(read.cause)
    }

    fn cause_of_lost_writes(&self, lost: &MetricValue) -> Cause {
        let measure = MetricKey {
            name: MetricName::SupersededWrites,
            ..MetricKey::LOST_WRITE_RATE
        };
        let mut namespaces = self.case.namespaces.iter();
        let namespace = namespaces.find(|it| lost.namespace.as_ref() == Some(&it.name));
        let scope = lost.scope().with_phase(None);
        let rate = |key| self.summary.get(&scope, key).map(|row| row.estimate.value);
        match rate(measure).zip(rate(MetricKey::LOST_WRITE_RATE)) {
            Some((superseded, all)) if superseded > all / 2.0 => Cause::WrongClock,
            _ if namespace.is_some_and(|it| it.policy.failover_loses_writes()) => Cause::Promotion,
            _ => Cause::LostWrite,
        }
    }

    /// The cause that the most operations or flows of a metric fail for.
    fn cause_of_failures(&self, metric: MetricKey, scopes: &[Scope]) -> Option<Stat> {
        let whole = metric;
        if whole.stat.is_cause() {
            return None;
        }

        let failures = |cause: Stat| -> f64 {
            let measures = metric.row_keys().into_iter().map(|it| it.with_stat(cause));
            let rows = measures
                .cartesian_product(scopes)
                .filter_map(|(it, scope)| self.summary.get(scope, it));
            rows.map(|row| row.estimate.value * row.estimate.n as f64)
                .sum()
        };
        let causes = whole.definition().stats.iter().copied();
        causes
            .filter(|&stat| stat.is_cause() && failures(stat) > 0.0)
            .max_by(|&a, &b| failures(a).total_cmp(&failures(b)))
    }
}
