//! Resolves metric selectors against a case's summary rows.
//!
//! A selector can match several namespaces, locations, and phases. Each match is a *part*, which
//! holds either a value or the reason that it's missing.

use indexmap::IndexMap;

use edgelag_base::NamespaceIx;
use edgelag_model::case::{
    Aggregation, Case, ClientGroup, Flow, IndependenceUnit, LocationFilter, MetricKey, MetricName,
    MetricSelector, OpLabel, Phase, Polarity, Stage, Stat, TimeCoverage, TimeFilter, TrafficStream,
    WRITE_KINDS,
};
use edgelag_model::workload::OpKind;
use edgelag_plan::guarantees::rules_out;
use edgelag_stats::{InterimAnalyses, IntervalEstimate, TrialEstimate, TrialVariation};

use crate::scope::Scope;
use crate::summary::{CaseSummary, Storm, SummaryRow, Support};

/// A duration is displayed as a lower bound if the true value could exceed it by more than both
/// this fraction and `MAX_UNOBSERVED_SECONDS`.
const MAX_UNOBSERVED_FRACTION: f64 = 0.2;
/// The absolute tolerance before a measured duration is displayed as a lower bound. It allows for
/// the short gaps between requests in every workload.
const MAX_UNOBSERVED_SECONDS: f64 = 1.0;

#[derive(Clone, PartialEq, Debug)]
pub struct MetricValue {
    /// The point estimate and its interval, in the metric's unit. For a maximum, the interval
    /// extends to an analytic bound, if one exists.
    pub estimate: IntervalEstimate,
    /// The per-trial deviations from the point estimate.
    pub variation: TrialVariation,
    /// Whether to display the estimate as a lower bound, because the true value could be much
    /// higher.
    pub is_lower_bound: bool,
    /// Whether the configuration guarantees the value. This distinguishes "can't happen" from
    /// "wasn't observed."
    pub is_guaranteed: bool,
    /// The namespace that was measured, or `None` for shared servers, flows, and cross-namespace
    /// totals.
    pub namespace: Option<String>,
    /// The name of the client that runs the flow, if this is a flow metric.
    pub flow: Option<String>,
    /// The location code, or `None` if the value aggregates all locations.
    pub location: Option<String>,
    /// The phase that was measured, or `None` for the whole run.
    pub phase: Option<Phase>,
}

/// Why a case has no value for a metric.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MissingReason {
    /// The case doesn't include the servers, caches, operations, or incident that the metric
    /// measures.
    NotSimulated,
    /// A namespace has no pricing configured.
    NoPrice,
    /// The run couldn't have detected a problem with this metric.
    Untested(UntestedReason),
    /// The metric covers only successful operations or flows, and none succeeded.
    NoResponses,
    /// A queue grows without bound, so the value would depend only on the trial length.
    Overloaded,
}

/// Why a run didn't exercise a metric.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum UntestedReason {
    /// Nothing was written, so nothing could be stale.
    Writes,
    /// Nothing was read, so caches held no old values.
    Reads,
    /// No trial measured a change (such as a deployment) that could violate a flow's version
    /// requirements.
    Changes,
    /// Nothing in the workload or the faults could trigger a violation of the guarantee.
    NotExercised,
    /// No trial measured a relevant operation during a fault or peak.
    Incident,
    /// The relevant operations or flows are so rare that no trial measured one.
    Samples,
    /// Rare stalls dominate the metric, and the trials served too few requests to observe them.
    Stalls,
    /// A queue spike too rare for the trials to show could start a storm of retries or hedged reads.
    Storm(Storm),
    /// Incidents span the whole trial, leaving no steady state to measure.
    SteadyState,
    /// The metric depends on a queue that sampling can't reproduce or whose capacity is only
    /// assumed.
    Queue,
    /// The metric depends on a plateau that was skipped before the system had settled.
    Unsteady,
    /// The metric depends on all the writes that a replica misses, and most were skipped.
    MissedWrites,
    /// The metric depends on which keys exist, and that changes for longer than the trials can run.
    ExistingKeys,
}

impl MissingReason {
    /// Returns the reason code used in output files, such as `not_simulated`.
    pub fn name(self) -> &'static str {
        match self {
            MissingReason::NotSimulated => "not_simulated",
            MissingReason::NoPrice => "no_price",
            MissingReason::Untested(_) => "untested",
            MissingReason::NoResponses => "no_responses",
            MissingReason::Overloaded => "overloaded",
        }
    }

    /// Returns true if the metric doesn't apply, so aggregation can skip the missing value. For
    /// example, staleness doesn't apply to a read-only namespace.
    pub fn is_inapplicable(self) -> bool {
        matches!(
            self,
            MissingReason::NotSimulated
                | MissingReason::Untested(
                    UntestedReason::Writes | UntestedReason::Reads | UntestedReason::NotExercised
                )
        )
    }
}

/// A metric's value for one namespace, location, and phase, or the reason that it's missing.
pub(super) type MetricPart = Result<MetricValue, MissingReason>;

impl MetricValue {
    pub(super) fn new(trial_estimate: TrialEstimate, scope: &Scope) -> MetricValue {
        let estimate = trial_estimate.estimate;
        MetricValue {
            estimate,
            is_lower_bound: estimate.is_lower_bound(),
            is_guaranteed: trial_estimate.variation.is_exact,
            variation: trial_estimate.variation,
            namespace: scope.namespace().map(str::to_owned),
            flow: scope.flow().map(str::to_owned),
            location: scope.location().map(str::to_owned),
            phase: scope.phase().cloned(),
        }
    }

    /// Returns the point estimate.
    pub fn value(&self) -> f64 {
        self.estimate.value
    }

    /// Returns the namespace label used in output files, which is `client.NAME` for a flow. Returns
    /// `None` if the value isn't tied to one namespace or flow.
    pub fn namespace_label(&self) -> Option<String> {
        match &self.flow {
            Some(client) => Some(Scope::for_flow(client).namespace_or_star().to_owned()),
            None => self.namespace.clone(),
        }
    }

    /// Returns the scope (namespace or flow, location, and phase) that this value covers.
    pub fn scope(&self) -> Scope {
        let subject = match (&self.flow, &self.namespace) {
            (Some(client), _) => Scope::for_flow(client),
            (None, Some(name)) => Scope::for_namespace(name),
            (None, None) => Scope::ALL,
        };
        narrow_scope(subject, self.location.as_deref(), self.phase.as_ref())
    }

    /// Returns the confidence interval to report and to check thresholds against, or `None` if the
    /// data can't support one. A percentile with too few tail values gets a one-sided interval,
    /// `(low, ∞)`.
    pub fn confidence_interval(&self) -> Option<(f64, f64)> {
        let one_sided = self.variation.lower_bound.map(|low| (low, f64::INFINITY));
        self.estimate.interval.or(one_sided)
    }

    /// Returns true if the interval has no finite upper bound.
    pub fn is_unbounded(&self) -> bool {
        self.range().1 == f64::INFINITY
    }

    /// Treats the value as an observed maximum, with an interval that extends up to `bound`. Sets
    /// `is_lower_bound` if `bound` is far above the value.
    pub(super) fn bounded_by(mut self, bound: f64) -> MetricValue {
        let gap = bound - self.value();
        self.estimate.interval = Some((self.value(), bound));
        self.is_lower_bound =
            gap > MAX_UNOBSERVED_SECONDS.max(MAX_UNOBSERVED_FRACTION * self.value());
        self
    }

    /// Returns true if the two intervals overlap. A value without an interval counts as a single
    /// point.
    pub fn overlaps(&self, other: &MetricValue) -> bool {
        let (low, high) = self.range();
        let (other_low, other_high) = other.range();
        low <= other_high && other_low <= high
    }

    /// Returns the interval, or `(value, value)` if there is none.
    pub fn range(&self) -> (f64, f64) {
        self.estimate
            .interval
            .unwrap_or((self.value(), self.value()))
    }

    /// Copies the estimate and its per-trial variation into the form that `stats` functions expect.
    pub fn sampled(&self) -> TrialEstimate {
        TrialEstimate {
            estimate: self.estimate,
            variation: self.variation.clone(),
        }
    }

    /// Returns the value with the highest `cost`, preferring the first on ties.
    pub(super) fn worst(values: Vec<MetricValue>, cost: impl Fn(f64) -> f64) -> Option<Self> {
        let lower_bounds = values.iter().filter(|value| value.is_lower_bound);
        let ceiling = lower_bounds.map(|value| value.range().1).reduce(f64::max);
        let all_guaranteed = values.iter().all(|value| value.is_guaranteed);

        let by_cost =
            |a: &MetricValue, b: &MetricValue| cost(a.value()).total_cmp(&cost(b.value()));
        let mut worst = values.into_iter().rev().max_by(by_cost)?;
        worst.is_guaranteed = all_guaranteed;

        // A value known only as a lower bound may actually be the worst, so widen the interval to
        // cover it.
        let higher_is_worse = cost(1.0) > cost(0.0);
        match ceiling {
            Some(ceiling) if higher_is_worse && ceiling > worst.range().1 => {
                Some(worst.bounded_by(ceiling))
            }
            _ => Some(worst),
        }
    }
}

/// A view for querying one case's metrics. Nothing is cached, so every query reads the summary.
#[derive(Clone, Copy, Debug)]
pub struct CaseMetrics<'a> {
    case: &'a Case,
    summary: &'a CaseSummary,
}

impl<'a> CaseMetrics<'a> {
    /// Creates a view over `summary`, which must belong to `case`.
    pub fn new(case: &'a Case, summary: &'a CaseSummary) -> CaseMetrics<'a> {
        CaseMetrics { case, summary }
    }

    pub(super) fn summary(&self) -> &'a CaseSummary {
        self.summary
    }

    /// Returns the case that these metrics describe.
    pub fn case(&self) -> &'a Case {
        self.case
    }

    /// Returns the metric's worst value across the selected namespaces, flows, locations, and
    /// incidents.
    ///
    /// # Errors
    /// Fails if nothing selected has a value, or if a missing value could be the worst one.
    pub fn get(&self, selector: impl Into<MetricSelector>) -> Result<MetricValue, MissingReason> {
        let selector = selector.into();
        let mut parts = self.parts(&selector);

        // An untested flow normally makes the metric unknown, to avoid a false pass. Ignore
        // untested flows if they would mask another flow's failures.
        if parts.iter().flatten().any(|value| value.value() > 0.0) {
            parts.retain(|part| *part != Err(MissingReason::Untested(UntestedReason::Changes)));
        }

        // A phase with no responses must not mask failures in another phase.
        let metric = selector.metric;
        let mut values = parts.iter().flatten();
        if metric.counts_failures() && values.any(|value| value.value() > metric.floor()) {
            parts.retain(|part| *part != Err(MissingReason::NoResponses));
        }

        let reasons = parts.iter().filter_map(|part| part.as_ref().err().copied());
        let missing = reasons.min_by_key(|&reason| {
            matches!(
                reason,
                MissingReason::Untested(UntestedReason::Incident | UntestedReason::Samples)
            )
        });

        let sign = match selector.metric.polarity() {
            Polarity::Higher => -1.0,
            Polarity::Lower | Polarity::Neither => 1.0,
        };
        let values = parts.into_iter().flatten().collect();
        let worst = MetricValue::worst(values, |value| sign * value);

        match (worst, missing) {
            // Return the worst measured value even if some incidents or clients have no samples.
            // Only threshold checks need full coverage.
            (
                Some(worst),
                None
                | Some(MissingReason::Untested(UntestedReason::Incident | UntestedReason::Samples)),
            ) => Ok(self.correct_for_selection(worst, &selector.locations)),
            (_, missing) => Err(missing.unwrap_or(MissingReason::NotSimulated)),
        }
    }

    /// Returns the metric's value per location, in the case's location order, skipping locations
    /// without one.
    pub fn by_location(&self, selector: impl Into<MetricSelector>) -> Vec<MetricValue> {
        let selector = selector.into();
        let mut values = Vec::new();
        for location in &self.case.locations {
            let filter = LocationFilter::One(location.name.clone());
            let value = self.get(selector.clone().at_locations(filter));
            values.extend(
                value.map(|value| self.correct_for_selection(value, &LocationFilter::Each)),
            );
        }
        values
    }

    /// Widens a per-location interval in a sampled case to correct for multiple comparisons.
    ///
    /// Sampling leaves few operations per location, so one of many locations is likely to be an
    /// outlier. The wider interval stays valid even if the location was picked for its extreme
    /// value.
    pub(super) fn correct_for_selection(
        &self,
        mut value: MetricValue,
        locations: &LocationFilter,
    ) -> MetricValue {
        if self.case.plan.sample.is_none()
            || *locations != LocationFilter::Each
            || value.is_lower_bound
        {
            return value;
        }

        let comparisons = value.variation.analyses.count() * self.case.locations.len() as u32;
        let widened = value
            .sampled()
            .with_interim_interval(InterimAnalyses::new(comparisons));
        value.estimate = widened.estimate;
        value.variation = widened.variation;
        value
    }

    /// Evaluates the metric in each selected namespace, location, and phase.
    ///
    /// Drops combinations that the metric doesn't apply to, unless that would drop them all. The
    /// result is never empty.
    pub(super) fn parts(&self, selector: &MetricSelector) -> Vec<MetricPart> {
        if self.summary.is_invalid(selector.metric) {
            return vec![Err(MissingReason::Overloaded)];
        }
        if let Some(queue) = &self.summary.unmodeled_queue
            && queue.affects(selector.metric)
            && !self
                .summary
                .metric_rows(selector.metric.name)
                .any(|row| row.metric_key() == selector.metric)
        {
            return vec![Err(MissingReason::Untested(UntestedReason::Queue))];
        }

        let mut parts = Vec::new();
        for phase in self.selected_phases(selector) {
            let reason = match self
                .summary
                .skipped_time
                .support(selector.metric, phase.as_ref())
            {
                Support::Full | Support::LowerBound => None,
                Support::Unsteady => Some(UntestedReason::Unsteady),
                Support::MissedWrites => Some(UntestedReason::MissedWrites),
            };
            if let Some(reason) = reason {
                parts.push(Err(MissingReason::Untested(reason)));
                continue;
            }

            for location in self.selected_locations(selector) {
                parts.extend(self.parts_at(selector, location, phase.as_ref()));
            }
        }

        if matches!(selector.locations, LocationFilter::Side(_)) {
            parts = pool_locations(parts);
        }

        let applies = |part: &MetricPart| !matches!(part, Err(reason) if reason.is_inapplicable());
        if parts.iter().any(applies) {
            parts.retain(applies);
        }
        // `NotSimulated` is the least informative reason, so use it only as a fallback.
        parts.retain(|part| !matches!(part, Err(MissingReason::NotSimulated)));
        if parts.is_empty() {
            parts.push(Err(MissingReason::NotSimulated));
        }
        parts
    }

    fn selected_namespaces(&self, selector: &MetricSelector) -> Vec<NamespaceIx> {
        match &selector.namespace {
            Some(name) => self.case.find_namespace(name).into_iter().collect(),
            None => self.case.namespace_indices().collect(),
        }
    }

    /// Returns the selected location codes, where `None` is the aggregate over all locations.
    fn selected_locations<'s>(&'s self, selector: &'s MetricSelector) -> Vec<Option<&'s str>> {
        match &selector.locations {
            LocationFilter::One(code) if selector.metric.is_server_metric() => {
                let locations = &self.case.locations;
                let members = locations
                    .iter()
                    .filter(|location| location.is_within(code, locations));
                members
                    .map(|location| Some(location.name.as_str()))
                    .collect()
            }
            LocationFilter::One(code) => vec![Some(code)],
            LocationFilter::Side(codes) => codes.iter().map(|code| Some(code.as_str())).collect(),
            LocationFilter::Together if !selector.metric.is_server_metric() => vec![None],
            LocationFilter::Together | LocationFilter::Each => self
                .case
                .locations
                .iter()
                .map(|location| Some(location.name.as_str()))
                .collect(),
        }
    }

    /// Returns the selected phases, where `None` is the whole run.
    fn selected_phases(&self, selector: &MetricSelector) -> Vec<Option<Phase>> {
        let metric = selector.metric;
        let has_phases = metric.coverage() == TimeCoverage::Phase;
        let phase = match &selector.period {
            TimeFilter::Worst if metric.is_time_average() => {
                return self.summary.checked_phases.clone();
            }
            TimeFilter::Normal if has_phases => return vec![self.summary.normal_phase.clone()],
            TimeFilter::Worst | TimeFilter::Normal => return vec![None],
            TimeFilter::Phase(Phase {
                incident: Some(name),
                stage,
            }) => self.case.phase(*stage, name).ok(),
            TimeFilter::Phase(phase) => Some(phase.clone()),
        };

        match phase {
            Some(phase) if metric.coverage() != TimeCoverage::Incident => vec![Some(phase)],
            // The worst value across all incidents is stored in the summary row that has no phase.
            Some(phase) if phase.stage == Stage::During => {
                vec![phase.incident.is_some().then_some(phase)]
            }
            _ => Vec::new(),
        }
    }

    pub(super) fn has_operations_in(&self, phase: &Phase) -> bool {
        self.case.namespaces.iter().any(|namespace| {
            let scope = Scope::for_namespace(&namespace.name).in_phase(phase.clone());
            OpKind::ALL.into_iter().any(|kind| {
                let throughput = self.row(&scope, MetricKey::rate(kind, MetricName::Throughput));
                throughput.is_some() || self.all_failed(&scope, kind)
            })
        })
    }

    fn parts_at(
        &self,
        selector: &MetricSelector,
        location: Option<&str>,
        phase: Option<&Phase>,
    ) -> Vec<MetricPart> {
        let metric = selector.metric;
        if metric.name == MetricName::Egress {
            return self.row_parts(metric, &narrow_scope(Scope::ALL, location, phase));
        }
        if metric.is_server_metric() {
            return self.station_parts(selector, location, phase);
        }
        if metric.is_flow_metric() {
            return self.flow_parts(selector, location, phase);
        }

        let mut parts = Vec::new();
        for index in self.selected_namespaces(selector) {
            let name = &self.case.namespaces[index].name;
            let scope = narrow_scope(Scope::for_namespace(name), location, phase);
            parts.extend(self.namespace_parts(metric, index, &scope));
        }

        if metric.is_additive() && parts.len() > 1 {
            return vec![sum_parts(parts)];
        }
        parts
    }

    fn namespace_parts(
        &self,
        metric: MetricKey,
        index: NamespaceIx,
        scope: &Scope,
    ) -> Vec<MetricPart> {
        match metric.definition().aggregation {
            Aggregation::Sum => vec![sum_parts(self.row_parts(metric, scope))],
            Aggregation::Pooled if metric.stat.is_rate() => {
                vec![self.pooled_error_rate(metric, index, scope)]
            }
            Aggregation::Pooled => self.pooled_percentile(metric, scope),
            Aggregation::Worst if metric == MetricKey::MAX_STALENESS => self.max_staleness(scope),
            Aggregation::Worst => self.row_parts(metric, scope),
        }
    }

    /// Looks up a percentile for an operation mix. Percentiles can't be merged after the fact, so
    /// this uses the mix's own summary row and falls back to one value per operation kind.
    fn pooled_percentile(&self, metric: MetricKey, scope: &Scope) -> Vec<MetricPart> {
        if let Some(row) = self.row(scope, metric) {
            return vec![Ok(MetricValue::new(row.to_trial_estimate(), scope))];
        }

        // Ignore write kinds that are too rare to be sampled, since their effect is negligible.
        let mut parts = self.row_parts(metric, scope);
        if parts.iter().any(Result::is_ok) {
            parts.retain(|part| *part != Err(MissingReason::Untested(UntestedReason::Samples)));
        }
        parts
    }

    fn max_staleness(&self, scope: &Scope) -> Vec<MetricPart> {
        let parts = self.row_parts(MetricKey::MAX_STALENESS, scope).into_iter();
        let with_bound = |time: MetricValue| {
            let (_, bound) = time.range();
            time.bounded_by(bound)
        };
        parts.map(|part| part.map(with_bound)).collect()
    }

    /// Evaluates the metric for each station (server group) at `location` that serves a selected
    /// namespace.
    fn station_parts(
        &self,
        selector: &MetricSelector,
        location: Option<&str>,
        phase: Option<&Phase>,
    ) -> Vec<MetricPart> {
        let case = self.case;
        let namespaces = self.selected_namespaces(selector);

        let mut parts = Vec::new();
        for station in &case.stations {
            if location == Some(case.locations[station.at].name.as_str())
                && namespaces.iter().any(|&index| station.serves(index))
            {
                let scope = narrow_scope(Scope::from_station(case, station), None, phase);
                parts.extend(self.row_parts(selector.metric, &scope));
            }
        }
        parts
    }

    /// Returns a value for each summary row in `metric`, or the reason it's missing.
    fn row_parts(&self, metric: MetricKey, scope: &Scope) -> Vec<MetricPart> {
        let mut parts = Vec::new();
        for key in metric.row_keys() {
            parts.push(match self.row(scope, key) {
                Some(row) if row.estimate.value == 0.0 && self.lacks_writes(scope, key) => {
                    Err(MissingReason::Untested(UntestedReason::Writes))
                }
                Some(row) => Ok(MetricValue::new(row.to_trial_estimate(), scope)),
                None => Err(self.missing_row_reason(scope, key)),
            });
        }
        parts
    }

    /// Returns the fraction of operations that failed, pooled over the metric's operation kinds.
    fn pooled_error_rate(
        &self,
        metric: MetricKey,
        index: NamespaceIx,
        scope: &Scope,
    ) -> MetricPart {
        let rate = metric
            .row_keys()
            .into_iter()
            .filter_map(|key| self.error_rate(scope, key))
            .reduce(|pool, next| pool.pooled_with(&next))
            .ok_or_else(|| self.missing_ops_reason(scope, &metric.row_keys()))?;
        let is_exact = rate.estimate.value == 0.0 && rules_out(self.case, index, metric);
        Ok(MetricValue::new(
            if is_exact { rate.into_exact() } else { rate },
            scope,
        ))
    }

    fn error_rate(&self, scope: &Scope, key: MetricKey) -> Option<TrialEstimate> {
        if let Some(row) = self.row(scope, key) {
            return Some(row.to_trial_estimate());
        }

        // The summary omits the error rate if nothing failed or could fail, so derive a zero rate
        // from the throughput row.
        let throughput = MetricKey {
            name: MetricName::Throughput,
            stat: Stat::Rate,
            ..key
        };
        let mut no_errors = self.row(scope, throughput)?.to_trial_estimate();
        no_errors.estimate.value = 0.0;
        no_errors.variation.deviations.fill(0.0);
        Some(no_errors)
    }

    fn missing_row_reason(&self, scope: &Scope, key: MetricKey) -> MissingReason {
        let whole_run = scope.clone().with_phase(None);
        match (key.name, key.op) {
            (MetricName::Cost, OpLabel::All)
                if self
                    .case
                    .namespaces
                    .iter()
                    .all(|namespace| namespace.price.is_some()) =>
            {
                MissingReason::Untested(UntestedReason::SteadyState)
            }
            (MetricName::Cost, OpLabel::All) => MissingReason::NoPrice,
            _ if key.definition().tested_by.needs_hazards() => {
                MissingReason::Untested(UntestedReason::NotExercised)
            }
            (_, OpLabel::Op(kind))
                if self.all_failed(scope, kind)
                    && (self.all_failed(&whole_run, kind)
                        || self.row(&whole_run, key).is_some()) =>
            {
                MissingReason::NoResponses
            }
            (MetricName::Staleness, _) if key.stat == Stat::Max => {
                if self.lacks_writes(scope, key) {
                    MissingReason::Untested(UntestedReason::Writes)
                } else {
                    MissingReason::Untested(UntestedReason::NotExercised)
                }
            }
            (MetricName::Staleness | MetricName::TVisibility, _)
                if WRITE_KINDS.iter().any(|&kind| self.all_failed(scope, kind)) =>
            {
                MissingReason::NotSimulated
            }
            (MetricName::Staleness | MetricName::TVisibility, _)
                if scope.namespace().is_some_and(|name| {
                    self.is_unsampled(&Scope::for_namespace(name), OpLabel::AllWrites)
                }) =>
            {
                MissingReason::Untested(UntestedReason::Samples)
            }
            (
                MetricName::StaleRate
                | MetricName::Latency
                | MetricName::Staleness
                | MetricName::TVisibility,
                _,
            ) => self.missing_ops_reason(scope, &[key]),
            _ => MissingReason::NotSimulated,
        }
    }

    /// Determines why `scope` has no measured operations: they were too rare to sample, none
    /// coincided with an incident, or the case doesn't have any.
    fn missing_ops_reason(&self, scope: &Scope, keys: &[MetricKey]) -> MissingReason {
        if keys.iter().any(|key| self.is_unsampled(scope, key.op)) {
            return MissingReason::Untested(UntestedReason::Samples);
        }

        let Some(phase) = scope.phase() else {
            return MissingReason::NotSimulated;
        };

        let whole_run = scope.clone().with_phase(None);
        let occurs = |&key: &MetricKey| match key.name {
            MetricName::ErrorRate => self.error_rate(&whole_run, key).is_some(),
            _ => self.row(&whole_run, key).is_some(),
        };
        if matches!(phase.stage, Stage::During | Stage::BusiestHour) && keys.iter().any(occurs) {
            MissingReason::Untested(UntestedReason::Incident)
        } else {
            MissingReason::NotSimulated
        }
    }

    /// Returns true if the workload includes `op`, but no trial measured one.
    fn is_unsampled(&self, scope: &Scope, op: OpLabel) -> bool {
        let kinds: &[OpKind] = match op {
            OpLabel::Op(kind) => &[kind],
            OpLabel::AllWrites => &WRITE_KINDS,
            _ => return false,
        };
        let whole_run = scope.clone().with_phase(None);
        if kinds
            .iter()
            .any(|&kind| self.has_responses(&whole_run, kind) || self.all_failed(&whole_run, kind))
        {
            return false;
        }

        let Some(index) = self.namespace_of(scope) else {
            return false;
        };
        self.case
            .clients(index)
            .filter(|clients| kinds.iter().any(|&kind| clients.mix.fraction(kind) > 0.0))
            .any(|clients| self.has_random_arrivals(clients, scope))
    }

    /// Returns true if `clients` sends random traffic from the scope's location. Enough trials will
    /// eventually sample such traffic.
    fn has_random_arrivals(&self, clients: &ClientGroup, scope: &Scope) -> bool {
        let is_replayed = self
            .case
            .arrival_source(clients)
            .streams
            .iter()
            .any(|stream| stream.process.is_replayed());
        let is_in_scope = |stream: &TrafficStream| {
            scope
                .location()
                .is_none_or(|code| self.case.locations[stream.location].name == code)
        };
        !is_replayed
            && clients.fills_misses_for.is_none()
            && clients
                .streams
                .iter()
                .any(|stream| stream.per_second > 0.0 && is_in_scope(stream))
    }

    /// Returns true if only writes can exercise the metric and the scope's namespace has none.
    fn lacks_writes(&self, scope: &Scope, key: MetricKey) -> bool {
        key.definition().tested_by.needs_writes()
            && self
                .namespace_of(scope)
                .is_some_and(|index| self.case.write_rate(index) == 0.0)
    }

    fn namespace_of(&self, scope: &Scope) -> Option<NamespaceIx> {
        self.case.find_namespace(scope.namespace()?)
    }

    /// Returns true if any operation of this kind succeeded in `scope`.
    pub(super) fn has_responses(&self, scope: &Scope, kind: OpKind) -> bool {
        self.row(scope, MetricKey::rate(kind, MetricName::Throughput))
            .is_some_and(|row| row.estimate.value > 0.0)
    }

    fn all_failed(&self, scope: &Scope, kind: OpKind) -> bool {
        self.row(scope, MetricKey::rate(kind, MetricName::ErrorRate))
            .is_some_and(|row| row.estimate.value == 1.0)
    }

    pub(super) fn row(&self, scope: &Scope, key: MetricKey) -> Option<&'a SummaryRow> {
        self.summary.get(scope, key)
    }
}

/// Flow metrics.
impl CaseMetrics<'_> {
    /// Evaluates the metric for each selected flow.
    ///
    /// A write-only flow, such as a deployment, mainly exists to affect other flows. If the
    /// selection has a flow with reads, write-only flows are included only to report their
    /// failures. A flow selected by name is always included.
    fn flow_parts(
        &self,
        selector: &MetricSelector,
        location: Option<&str>,
        phase: Option<&Phase>,
    ) -> Vec<MetricPart> {
        if selector.namespace.is_some() {
            return Vec::new();
        }
        let metric = selector.metric;
        let flows = self.case.selected_flows(selector);
        let has_readers = flows.iter().any(|flow| flow.has_reads());

        let mut parts = Vec::new();
        for flow in flows {
            let scope = narrow_scope(Scope::for_flow(&flow.name), location, phase);
            let part = self.flow_part(metric, flow, &scope);

            let is_above_zero = part.as_ref().is_ok_and(|value| value.value() > 0.0);
            if flow.has_reads() || !has_readers || (metric.counts_failed_flows() && is_above_zero) {
                parts.push(part);
            }
        }
        parts
    }

    fn flow_part(&self, metric: MetricKey, flow: &Flow, scope: &Scope) -> MetricPart {
        let Some(row) = self.row(scope, metric) else {
            return Err(self.missing_flow_row_reason(metric, flow, scope));
        };

        if row.estimate.value == 0.0 && self.lacks_changes(metric, &flow.name) {
            return Err(MissingReason::Untested(UntestedReason::Changes));
        }
        Ok(MetricValue::new(row.to_trial_estimate(), scope))
    }

    /// Returns true if the metric needs data changes (such as deployments) that could break
    /// `client`'s flow, but no trial measured any.
    pub(super) fn lacks_changes(&self, metric: MetricKey, client: &str) -> bool {
        let changes = self.row(&Scope::for_flow(client), MetricKey::FLOW_CHANGES);
        metric.definition().independence_unit == IndependenceUnit::Changes
            && changes.is_some_and(|changes| changes.estimate.n == 0)
    }

    fn missing_flow_row_reason(
        &self,
        metric: MetricKey,
        flow: &Flow,
        scope: &Scope,
    ) -> MissingReason {
        let whole_run = Scope::for_flow(&flow.name);
        let has_row = |metric: MetricKey| self.row(&whole_run, metric).is_some();
        let is_during = scope
            .phase()
            .is_some_and(|phase| phase.stage == Stage::During);

        let is_measured = has_row(MetricKey::FLOW_FAILURES) || has_row(MetricKey::FLOW_P50);
        let is_missing_here = has_row(MetricKey::FLOW_FAILURES)
            && self
                .row(&scope.clone().with_phase(None), MetricKey::FLOW_FAILURES)
                .is_none();
        let users = &self.case.client_groups[flow.steps[0].client_group];
        if (!is_measured || is_missing_here) && self.has_random_arrivals(users, scope) {
            return MissingReason::Untested(UntestedReason::Samples);
        }

        match metric.name {
            _ if !is_measured => MissingReason::NotSimulated,
            MetricName::FlowChanges | MetricName::FlowFallbacks => MissingReason::NotSimulated,
            MetricName::FlowRetries if !flow.has_retries() => MissingReason::NotSimulated,
            MetricName::FlowRetries | MetricName::FlowTime
                if self.row(scope, MetricKey::FLOW_FAILURES).is_some() =>
            {
                MissingReason::NoResponses
            }
            _ if !has_row(metric) => MissingReason::Untested(UntestedReason::NotExercised),
            _ if is_during && self.row(&scope.clone().with_phase(None), metric).is_some() => {
                MissingReason::Untested(UntestedReason::Incident)
            }
            _ => MissingReason::NotSimulated,
        }
    }
}

fn narrow_scope(mut scope: Scope, location: Option<&str>, phase: Option<&Phase>) -> Scope {
    if let Some(code) = location {
        scope = scope.at(code);
    }
    if let Some(phase) = phase {
        scope = scope.in_phase(phase.clone());
    }
    scope
}

/// Pools per-location rates into one value per namespace and phase. Locations without a value are
/// skipped, because they have no operations to contribute.
fn pool_locations(parts: Vec<MetricPart>) -> Vec<MetricPart> {
    if parts.iter().all(Result::is_err) {
        return parts;
    }

    let mut pools: IndexMap<Scope, MetricValue> = IndexMap::new();
    for mut value in parts.into_iter().flatten() {
        value.location = None;
        let Some(pool) = pools.get_mut(&value.scope()) else {
            pools.insert(value.scope(), value);
            continue;
        };

        // A guaranteed value holds for the whole namespace, so there is nothing to pool.
        if !pool.is_guaranteed {
            let combined = pool.sampled().pooled_with(&value.sampled());
            pool.estimate = combined.estimate;
            pool.variation = combined.variation;
        }
    }
    pools.into_values().map(Ok).collect()
}

/// Sums rates or costs, skipping values that aren't simulated. Any other missing value, such as the
/// cost of an unpriced namespace, makes the total unknown.
fn sum_parts(parts: Vec<MetricPart>) -> MetricPart {
    let mut total: Option<MetricValue> = None;
    for part in parts {
        let value = match part {
            Err(MissingReason::NotSimulated) => continue,
            part => part?,
        };
        let Some(total) = &mut total else {
            total = Some(value);
            continue;
        };

        let sum = total.sampled().plus(&value.sampled());
        total.is_lower_bound |= value.is_lower_bound;
        total.is_guaranteed &= value.is_guaranteed;
        total.estimate = sum.estimate;
        total.variation = sum.variation;
        if total.namespace != value.namespace {
            total.namespace = None;
        }
    }
    total.ok_or(MissingReason::NotSimulated)
}
