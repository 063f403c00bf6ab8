//! The metrics of a case, computed from the rows of its summary.

use indexmap::IndexMap;

use edgelag_base::NamespaceIx;
use edgelag_model::case::{
    Better, Case, Combine, Coverage, Flow, Independent, LocationFilter, MetricKey, MetricName,
    MetricSelector, OpLabel, Period, Phase, Population, Stage, Stat, Stream, WRITE_KINDS,
};
use edgelag_model::workload::OpKind;
use edgelag_stats::{Estimate, InterimAnalyses, SampledEstimate, TrialVariation};

use crate::scope::Scope;
use crate::summary::{CaseSummary, Row};

/// A time is shown as a lower bound if more than this share of it may have passed unseen.
const NOTABLE_SHARE: f64 = 0.2;
/// Nor is it unless that is more than this many seconds: any traffic has short pauses.
const NOTABLE_SECONDS: f64 = 1.0;

#[derive(Clone, PartialEq, Debug)]
pub struct MetricValue {
    /// The value in the metric's unit, with its interval. That of a maximum reaches up to a
    /// derived bound, if there is one.
    pub estimate: Estimate,
    /// The deviations of the trials from the value.
    pub variation: TrialVariation,
    /// Whether the true value may lie far above this one, which is then shown as a lower bound.
    pub is_at_least: bool,
    /// Whether the configuration guarantees the value: "never", as opposed to "none seen".
    pub is_guaranteed: bool,
    /// The namespace that has this value; `None` for shared servers, for flows, and for a sum over
    /// all namespaces.
    pub namespace: Option<String>,
    /// For a flow metric, the client that has this value.
    pub flow: Option<String>,
    /// The code of the location that has this value; `None` for all together.
    pub location: Option<String>,
    /// The time that the value covers; `None` for the whole run.
    pub phase: Option<Phase>,
}

/// Why a case has no value for a metric.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Missing {
    /// The case lacks what the metric describes: servers, caches, such operations, an incident.
    NotSimulated,
    /// A namespace has no price.
    NoPrice,
    /// The run could not have shown a bad value.
    Untested(Lack),
    /// The metric describes successful operations or flows, and there were none.
    NoResponses,
    /// A queue grows without bound, so the value would depend only on the trial length.
    Overloaded,
}

/// What a run lacks to test a metric.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Lack {
    /// Nothing was written, so nothing could be stale.
    Writes,
    /// Nothing was read, so caches held no old values.
    Reads,
    /// A flow requires versions, but none of the changes that could make it fail was measured.
    Changes,
    /// Neither the workload nor a fault provokes a violation of the guarantee.
    Provocation,
    /// None of the operations that the metric describes was measured during a fault or a peak.
    Incident,
    /// The scenario has such operations or flows, but they're so rare that no trial measured one.
    Samples,
    /// The trials served too few requests to see the rare, long service times that dominate it.
    Stalls,
    /// Incidents take up the whole trial, so no normal operation was measured.
    SteadyState,
    /// The metric depends on a queue that the sample can't reproduce, or whose capacity is assumed.
    Queue,
}

impl Missing {
    /// Its name in files, such as `not_simulated`.
    pub fn name(self) -> &'static str {
        match self {
            Missing::NotSimulated => "not_simulated",
            Missing::NoPrice => "no_price",
            Missing::Untested(_) => "untested",
            Missing::NoResponses => "no_responses",
            Missing::Overloaded => "overloaded",
        }
    }

    /// Whether a namespace that lacks a metric for this reason leaves it to the others, as one that
    /// is only read does with staleness.
    pub(super) fn is_inapplicable(self) -> bool {
        matches!(
            self,
            Missing::NotSimulated
                | Missing::Untested(Lack::Writes | Lack::Reads | Lack::Provocation)
        )
    }
}

/// The value of a metric in one namespace, location and phase, or why there is none.
pub(super) type MetricPart = Result<MetricValue, Missing>;

impl MetricValue {
    pub(super) fn new(sampled: SampledEstimate, scope: &Scope) -> MetricValue {
        let estimate = sampled.estimate;
        MetricValue {
            estimate,
            is_at_least: estimate.is_lower_bound(),
            is_guaranteed: sampled.variation.is_exact,
            variation: sampled.variation,
            namespace: scope.namespace().map(str::to_owned),
            flow: scope.flow().map(str::to_owned),
            location: scope.location().map(str::to_owned),
            phase: scope.phase().cloned(),
        }
    }

    /// The point estimate.
    pub fn value(&self) -> f64 {
        self.estimate.value
    }

    /// Its namespace as files write it, which is `client.NAME` for flows; `None` for all together.
    pub fn namespace_in_files(&self) -> Option<String> {
        match &self.flow {
            Some(client) => Some(Scope::for_flow(client).namespace_or_star().to_owned()),
            None => self.namespace.clone(),
        }
    }

    /// The namespace or flow, the location and the phase that it covers.
    pub fn scope(&self) -> Scope {
        let subject = match (&self.flow, &self.namespace) {
            (Some(client), _) => Scope::for_flow(client),
            (None, Some(name)) => Scope::for_namespace(name),
            (None, None) => Scope::ALL,
        };
        narrowed(subject, self.location.as_deref(), self.phase.as_ref())
    }

    /// Whether nothing limits how far above the estimate the true value lies.
    pub fn is_unbounded(&self) -> bool {
        self.range().1 == f64::INFINITY
    }

    /// A maximum that the trials observed, and that cannot exceed `bound`.
    pub(super) fn bounded_by(mut self, bound: f64) -> MetricValue {
        let unseen = bound - self.value();
        self.estimate.interval = Some((self.value(), bound));
        self.is_at_least = unseen > NOTABLE_SECONDS.max(NOTABLE_SHARE * self.value());
        self
    }

    /// Whether the intervals of two values, or the values themselves if they have none, have a
    /// point in common.
    pub fn overlaps(&self, other: &MetricValue) -> bool {
        let (low, high) = self.range();
        let (other_low, other_high) = other.range();
        low <= other_high && other_low <= high
    }

    /// The interval, or the value alone if it has none.
    pub fn range(&self) -> (f64, f64) {
        self.estimate
            .interval
            .unwrap_or((self.value(), self.value()))
    }

    /// A copy of the estimate with its variation, as the functions of `stats` take it.
    pub fn sampled(&self) -> SampledEstimate {
        SampledEstimate {
            estimate: self.estimate,
            variation: self.variation.clone(),
        }
    }

    /// The value with the highest `cost`; the first of equal ones.
    pub(super) fn worst(values: Vec<MetricValue>, cost: impl Fn(f64) -> f64) -> Option<Self> {
        let lower_bounds = values.iter().filter(|value| value.is_at_least);
        let ceiling = lower_bounds.map(|value| value.range().1).reduce(f64::max);
        let are_guaranteed = values.iter().all(|value| value.is_guaranteed);

        let by_cost =
            |a: &MetricValue, b: &MetricValue| cost(a.value()).total_cmp(&cost(b.value()));
        let mut worst = values.into_iter().rev().max_by(by_cost)?;
        worst.is_guaranteed = are_guaranteed;

        // A lower bound may actually exceed all other values.
        let higher_is_worse = cost(1.0) > cost(0.0);
        match ceiling {
            Some(ceiling) if higher_is_worse && ceiling > worst.range().1 => {
                Some(worst.bounded_by(ceiling))
            }
            _ => Some(worst),
        }
    }
}

/// The metrics of one case. This is only a view: each request reads the summary.
#[derive(Clone, Copy, Debug)]
pub struct CaseMetrics<'a> {
    case: &'a Case,
    summary: &'a CaseSummary,
}

impl<'a> CaseMetrics<'a> {
    /// The metrics of `case`, whose estimates are in `summary`.
    pub fn new(case: &'a Case, summary: &'a CaseSummary) -> CaseMetrics<'a> {
        CaseMetrics { case, summary }
    }

    pub(super) fn summary(&self) -> &'a CaseSummary {
        self.summary
    }

    /// The case that they describe.
    pub fn case(&self) -> &'a Case {
        self.case
    }

    /// One metric. Of several namespaces, flows, locations or incidents, it is the worst value.
    ///
    /// # Errors
    /// No selected namespace or location has a value, or the worst one may lack it.
    pub fn get(&self, selection: impl Into<MetricSelector>) -> Result<MetricValue, Missing> {
        let selection = selection.into();
        let mut parts = self.parts(&selection);

        // An untested flow must not look good, but neither may it hide that another one fails.
        if parts.iter().flatten().any(|value| value.value() > 0.0) {
            parts.retain(|part| *part != Err(Missing::Untested(Lack::Changes)));
        }

        // Nor may a phase in which everything fails hide a harm in another one.
        if let Some(harm) = selection.metric.harm()
            && parts
                .iter()
                .flatten()
                .any(|value| value.value() >= harm.least())
        {
            parts.retain(|part| *part != Err(Missing::NoResponses));
        }

        let reasons = parts.iter().filter_map(|part| part.as_ref().err().copied());
        let missing = reasons.min_by_key(|&reason| {
            matches!(reason, Missing::Untested(Lack::Incident | Lack::Samples))
        });

        let sign = match selection.metric.better() {
            Better::Higher => -1.0,
            Better::Lower | Better::Neither => 1.0,
        };
        let values = parts.into_iter().flatten().collect();
        let worst = MetricValue::worst(values, |value| sign * value);

        match (worst, missing) {
            // Only a threshold makes a claim about the incidents and clients that went unmeasured.
            (Some(worst), None | Some(Missing::Untested(Lack::Incident | Lack::Samples))) => {
                Ok(self.among_locations(worst, &selection.locations))
            }
            (_, missing) => Err(missing.unwrap_or(Missing::NotSimulated)),
        }
    }

    /// The metric in each location that has a value, in the order of the case's locations.
    pub fn by_location(&self, selection: impl Into<MetricSelector>) -> Vec<MetricValue> {
        let selection = selection.into();
        let mut values = Vec::new();
        for location in &self.case.locations {
            let city = LocationFilter::One(location.name.clone());
            let value = self.get(selection.clone().at_locations(city));
            values.extend(value.map(|value| self.among_locations(value, &LocationFilter::Each)));
        }
        values
    }

    /// Widens the interval of a location of a sample, so that it holds even if the location was
    /// picked for its value. Each of many locations has few simulated operations, so one of them is
    /// far off.
    pub(super) fn among_locations(
        &self,
        mut value: MetricValue,
        locations: &LocationFilter,
    ) -> MetricValue {
        if self.case.sample.is_none() || *locations != LocationFilter::Each || value.is_at_least {
            return value;
        }

        let looks = value.variation.analyses.count() * self.case.locations.len() as u32;
        let widened = value
            .sampled()
            .with_interim_interval(InterimAnalyses::new(looks));
        value.estimate = widened.estimate;
        value.variation = widened.variation;
        value
    }

    /// The metric in each selected namespace, location and phase; at least one part. Those to which
    /// the metric does not apply are left out, unless it applies to none.
    pub(super) fn parts(&self, selection: &MetricSelector) -> Vec<MetricPart> {
        if self.summary.is_invalid(selection.metric) {
            return vec![Err(Missing::Overloaded)];
        }
        if let Some(queue) = &self.summary.unknown_queue
            && queue.affects(selection.metric)
            && !self
                .summary
                .of_metric(selection.metric.name)
                .any(|row| row.measure() == selection.metric)
        {
            return vec![Err(Missing::Untested(Lack::Queue))];
        }

        let mut parts = Vec::new();
        for phase in self.phases_of(selection) {
            for location in self.locations_of(selection) {
                parts.extend(self.parts_at(selection, location, phase.as_ref()));
            }
        }

        if matches!(selection.locations, LocationFilter::Side(_)) {
            parts = pooled(parts);
        }

        let applies = |part: &MetricPart| !matches!(part, Err(why) if why.is_inapplicable());
        if parts.iter().any(applies) {
            parts.retain(applies);
        }
        // Any other reason says more.
        parts.retain(|part| !matches!(part, Err(Missing::NotSimulated)));
        if parts.is_empty() {
            parts.push(Err(Missing::NotSimulated));
        }
        parts
    }

    /// The codes of the selected locations; `None` stands for all together.
    fn locations_of<'s>(&'s self, selection: &'s MetricSelector) -> Vec<Option<&'s str>> {
        match &selection.locations {
            LocationFilter::One(code) if selection.metric.is_of_sites() => {
                let all = &self.case.locations;
                let within = all.iter().filter(|location| location.is_within(code, all));
                within
                    .map(|location| Some(location.name.as_str()))
                    .collect()
            }
            LocationFilter::One(code) => vec![Some(code)],
            LocationFilter::Side(codes) => codes.iter().map(|code| Some(code.as_str())).collect(),
            LocationFilter::Together if !selection.metric.is_of_sites() => vec![None],
            LocationFilter::Together | LocationFilter::Each => self
                .case
                .locations
                .iter()
                .map(|location| Some(location.name.as_str()))
                .collect(),
        }
    }

    /// Returns the selected phases, where `None` is the whole run.
    fn phases_of(&self, selection: &MetricSelector) -> Vec<Option<Phase>> {
        let metric = selection.metric;
        let has_phases = metric.coverage() == Coverage::Phase;
        let phase = match &selection.period {
            Period::Worst if metric.is_time_average() => return self.summary.judged_phases.clone(),
            Period::Normal if has_phases => return vec![self.summary.normal_phase.clone()],
            Period::Worst | Period::Normal => return vec![None],
            Period::Phase(Phase {
                incident: Some(name),
                stage,
            }) => self.case.phase(*stage, name).ok(),
            Period::Phase(phase) => Some(phase.clone()),
        };

        match phase {
            Some(phase) if metric.coverage() != Coverage::Incident => vec![Some(phase)],
            // The worst value per incident is stored without a phase.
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
                let answered = self.row(&scope, MetricKey::rate(kind, MetricName::Throughput));
                answered.is_some() || self.has_no_responses(&scope, kind)
            })
        })
    }

    fn parts_at(
        &self,
        selection: &MetricSelector,
        location: Option<&str>,
        phase: Option<&Phase>,
    ) -> Vec<MetricPart> {
        let metric = selection.metric;
        if metric.name == MetricName::Egress {
            return self.values_of_rows(metric, &narrowed(Scope::ALL, location, phase));
        }
        if metric.is_of_sites() {
            return self.parts_of_stations(selection, location, phase);
        }
        if metric.is_of_flows() {
            return self.parts_of_flows(selection, location, phase);
        }

        let mut parts = Vec::new();
        for (position, namespace) in self.case.namespaces.iter().enumerate() {
            if selection
                .namespace
                .as_ref()
                .is_some_and(|name| *name != namespace.name)
            {
                continue;
            }
            let scope = narrowed(Scope::for_namespace(&namespace.name), location, phase);
            parts.extend(self.estimates_of_namespace(
                metric,
                NamespaceIx::from_position(position),
                &scope,
            ));
        }

        if metric.is_additive() && parts.len() > 1 {
            return vec![total(parts)];
        }
        parts
    }

    fn estimates_of_namespace(
        &self,
        metric: MetricKey,
        index: NamespaceIx,
        scope: &Scope,
    ) -> Vec<MetricPart> {
        match metric.definition().combine {
            Combine::Sum => vec![total(self.values_of_rows(metric, scope))],
            Combine::Pooled if metric.stat.is_rate() => vec![self.failed(metric, index, scope)],
            Combine::Pooled => self.pooled_percentile(metric, scope),
            Combine::Worst if metric == MetricKey::MAX_STALENESS => self.longest_staleness(scope),
            Combine::Worst => self.values_of_rows(metric, scope),
        }
    }

    /// Percentiles can't be pooled after the fact, so a mix of operations has its own row.
    fn pooled_percentile(&self, metric: MetricKey, scope: &Scope) -> Vec<MetricPart> {
        if let Some(row) = self.row(scope, metric) {
            return vec![Ok(MetricValue::new(row.sampled(), scope))];
        }

        // A kind of write that's too rare to be seen doesn't change the whole mix.
        let mut parts = self.values_of_rows(metric, scope);
        if parts.iter().any(Result::is_ok) {
            parts.retain(|part| *part != Err(Missing::Untested(Lack::Samples)));
        }
        parts
    }

    fn longest_staleness(&self, scope: &Scope) -> Vec<MetricPart> {
        let parts = self
            .values_of_rows(MetricKey::MAX_STALENESS, scope)
            .into_iter();
        let with_bound = |time: MetricValue| {
            let (_, bound) = time.range();
            time.bounded_by(bound)
        };
        parts.map(|part| part.map(with_bound)).collect()
    }

    /// The metric at each station of a location that works for a selected namespace.
    fn parts_of_stations(
        &self,
        selection: &MetricSelector,
        location: Option<&str>,
        phase: Option<&Phase>,
    ) -> Vec<MetricPart> {
        let case = self.case;
        let is_selected = |position: &usize| {
            let name = &case.namespaces[*position].name;
            selection.namespace.as_ref().is_none_or(|it| it == name)
        };
        let selected: Vec<NamespaceIx> = (0..case.namespaces.len())
            .filter(is_selected)
            .map(NamespaceIx::from_position)
            .collect();

        let mut parts = Vec::new();
        for station in &case.stations {
            if location == Some(case.locations[station.at].name.as_str())
                && selected.iter().any(|&index| station.serves(index))
            {
                let scope = narrowed(Scope::from_station(case, station), None, phase);
                parts.extend(self.values_of_rows(selection.metric, &scope));
            }
        }
        parts
    }

    /// One part for each measure of the metric.
    fn values_of_rows(&self, metric: MetricKey, scope: &Scope) -> Vec<MetricPart> {
        let mut parts = Vec::new();
        for measure in metric.row_keys() {
            parts.push(match self.row(scope, measure) {
                Some(row) if row.estimate.value == 0.0 && self.lacks_writes(scope, measure) => {
                    Err(Missing::Untested(Lack::Writes))
                }
                Some(row) => Ok(MetricValue::new(row.sampled(), scope)),
                None => Err(self.why_no_row(scope, measure)),
            });
        }
        parts
    }

    /// The share of the metric's operations that got no response.
    fn failed(&self, metric: MetricKey, index: NamespaceIx, scope: &Scope) -> MetricPart {
        let failed = metric
            .row_keys()
            .into_iter()
            .filter_map(|measure| self.error_rate(scope, measure))
            .reduce(|all, next| all.pooled_with(&next))
            .ok_or_else(|| self.why_no_operations(scope, &metric.row_keys()))?;
        let is_exact = failed.estimate.value == 0.0 && self.case.rules_out(index, metric);
        Ok(MetricValue::new(
            if is_exact {
                failed.into_exact()
            } else {
                failed
            },
            scope,
        ))
    }

    fn error_rate(&self, scope: &Scope, measure: MetricKey) -> Option<SampledEstimate> {
        if let Some(row) = self.row(scope, measure) {
            return Some(row.sampled());
        }

        // The summary has no error rate if nothing failed or can fail.
        let throughput = MetricKey {
            name: MetricName::Throughput,
            stat: Stat::Rate,
            ..measure
        };
        let mut no_errors = self.row(scope, throughput)?.sampled();
        no_errors.estimate.value = 0.0;
        no_errors.variation.deviations.fill(0.0);
        Some(no_errors)
    }

    fn why_no_row(&self, scope: &Scope, measure: MetricKey) -> Missing {
        let whole_run = scope.clone().with_phase(None);
        match (measure.name, measure.op) {
            (MetricName::Cost, OpLabel::All)
                if self
                    .case
                    .namespaces
                    .iter()
                    .all(|namespace| namespace.price.is_some()) =>
            {
                Missing::Untested(Lack::SteadyState)
            }
            (MetricName::Cost, OpLabel::All) => Missing::NoPrice,
            _ if measure.definition().tested_by.needs_hazards() => {
                Missing::Untested(Lack::Provocation)
            }
            (_, OpLabel::Op(kind))
                if self.has_no_responses(scope, kind)
                    && (self.has_no_responses(&whole_run, kind)
                        || self.row(&whole_run, measure).is_some()) =>
            {
                Missing::NoResponses
            }
            (MetricName::Staleness, _) if measure.stat == Stat::Max => {
                if self.lacks_writes(scope, measure) {
                    Missing::Untested(Lack::Writes)
                } else {
                    Missing::Untested(Lack::Provocation)
                }
            }
            (MetricName::Staleness | MetricName::TVisibility, _)
                if WRITE_KINDS
                    .iter()
                    .any(|&kind| self.has_no_responses(scope, kind)) =>
            {
                Missing::NotSimulated
            }
            (MetricName::Staleness | MetricName::TVisibility, _)
                if scope.namespace().is_some_and(|name| {
                    self.is_unsampled(&Scope::for_namespace(name), OpLabel::AllWrites)
                }) =>
            {
                Missing::Untested(Lack::Samples)
            }
            (
                MetricName::StaleRate
                | MetricName::Latency
                | MetricName::Staleness
                | MetricName::TVisibility,
                _,
            ) => self.why_no_operations(scope, &[measure]),
            _ => Missing::NotSimulated,
        }
    }

    /// Tells operations that the case does not have from those that only missed an incident.
    fn why_no_operations(&self, scope: &Scope, measures: &[MetricKey]) -> Missing {
        if measures
            .iter()
            .any(|measure| self.is_unsampled(scope, measure.op))
        {
            return Missing::Untested(Lack::Samples);
        }

        let Some(phase) = scope.phase() else {
            return Missing::NotSimulated;
        };

        let whole_run = scope.clone().with_phase(None);
        let occurs = |&measure: &MetricKey| match measure.name {
            MetricName::ErrorRate => self.error_rate(&whole_run, measure).is_some(),
            _ => self.row(&whole_run, measure).is_some(),
        };
        if matches!(phase.stage, Stage::During | Stage::BusiestHour) && measures.iter().any(occurs)
        {
            Missing::Untested(Lack::Incident)
        } else {
            Missing::NotSimulated
        }
    }

    /// Returns true if the scenario sends such operations, but no trial measured any.
    fn is_unsampled(&self, scope: &Scope, op: OpLabel) -> bool {
        let kinds: &[OpKind] = match op {
            OpLabel::Op(kind) => &[kind],
            OpLabel::AllWrites => &WRITE_KINDS,
            _ => return false,
        };
        let whole_run = scope.clone().with_phase(None);
        if kinds.iter().any(|&kind| {
            self.has_answers(&whole_run, kind) || self.has_no_responses(&whole_run, kind)
        }) {
            return false;
        }

        let case = self.case;
        case.namespace_indices()
            .filter(|&index| scope.namespace() == Some(&case.namespaces[index].name))
            .flat_map(|index| case.clients(index))
            .filter(|clients| kinds.iter().any(|&kind| clients.mix.share(kind) > 0.0))
            .any(|clients| self.has_random_arrivals(clients, scope))
    }

    /// Returns true if more trials would bring operations of these clients at the scope's location.
    fn has_random_arrivals(&self, clients: &Population, scope: &Scope) -> bool {
        let is_replayed = self
            .case
            .arriving(clients)
            .streams
            .iter()
            .any(|stream| stream.process.is_replayed());
        let is_in_scope = |stream: &Stream| {
            scope
                .location()
                .is_none_or(|code| self.case.locations[stream.location].name == code)
        };
        !is_replayed
            && clients.fills_misses_of.is_none()
            && clients
                .streams
                .iter()
                .any(|stream| stream.per_second > 0.0 && is_in_scope(stream))
    }

    /// Whether the measure is about staleness, and the scenario never writes to the namespace.
    fn lacks_writes(&self, scope: &Scope, measure: MetricKey) -> bool {
        let mut namespaces = (0..self.case.namespaces.len()).map(NamespaceIx::from_position);
        let is_named =
            |&index: &NamespaceIx| Some(&*self.case.namespaces[index].name) == scope.namespace();
        measure.definition().tested_by.needs_writes()
            && namespaces
                .find(is_named)
                .is_some_and(|index| self.case.write_rate(index) == 0.0)
    }

    /// Whether any operation of this kind succeeded.
    pub(super) fn has_answers(&self, scope: &Scope, kind: OpKind) -> bool {
        self.row(scope, MetricKey::rate(kind, MetricName::Throughput))
            .is_some_and(|row| row.estimate.value > 0.0)
    }

    fn has_no_responses(&self, scope: &Scope, kind: OpKind) -> bool {
        self.row(scope, MetricKey::rate(kind, MetricName::ErrorRate))
            .is_some_and(|row| row.estimate.value == 1.0)
    }

    pub(super) fn row(&self, scope: &Scope, measure: MetricKey) -> Option<&'a Row> {
        self.summary.get(scope, measure)
    }
}

/// Flow metrics.
impl CaseMetrics<'_> {
    /// One part for each selected flow. A flow that only writes, such as a deployment, is mostly
    /// the cause of what others experience. Beside them it counts only if it is named, or fails.
    fn parts_of_flows(
        &self,
        selection: &MetricSelector,
        location: Option<&str>,
        phase: Option<&Phase>,
    ) -> Vec<MetricPart> {
        if selection.namespace.is_some() {
            return Vec::new();
        }
        let metric = selection.metric;
        let flows = self.case.selected_flows(selection);
        let has_readers = flows.iter().any(|flow| flow.has_reads());

        let mut parts = Vec::new();
        for flow in flows {
            let scope = narrowed(Scope::for_flow(&flow.name), location, phase);
            let part = self.part_of_flow(metric, flow, &scope);

            let is_above_zero = part.as_ref().is_ok_and(|value| value.value() > 0.0);
            if flow.has_reads() || !has_readers || (metric.counts_failed_flows() && is_above_zero) {
                parts.push(part);
            }
        }
        parts
    }

    fn part_of_flow(&self, metric: MetricKey, flow: &Flow, scope: &Scope) -> MetricPart {
        let Some(row) = self.row(scope, metric) else {
            return Err(self.why_no_flow_row(metric, flow, scope));
        };

        if row.estimate.value == 0.0 && self.lacks_changes(metric, &flow.name) {
            return Err(Missing::Untested(Lack::Changes));
        }
        Ok(MetricValue::new(row.sampled(), scope))
    }

    /// Whether the metric depends on changes, and none has put the flows of a client to the test.
    pub(super) fn lacks_changes(&self, metric: MetricKey, client: &str) -> bool {
        let changes = self.row(&Scope::for_flow(client), MetricKey::FLOW_CHANGES);
        metric.definition().independent == Independent::Changes
            && changes.is_some_and(|changes| changes.estimate.n == 0)
    }

    fn why_no_flow_row(&self, metric: MetricKey, flow: &Flow, scope: &Scope) -> Missing {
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
        let users = &self.case.populations[flow.steps[0].population];
        if (!is_measured || is_missing_here) && self.has_random_arrivals(users, scope) {
            return Missing::Untested(Lack::Samples);
        }

        match metric.name {
            _ if !is_measured => Missing::NotSimulated,
            MetricName::FlowChanges | MetricName::FlowFallbacks => Missing::NotSimulated,
            MetricName::FlowRetries if !flow.has_retries() => Missing::NotSimulated,
            MetricName::FlowRetries | MetricName::FlowTime
                if self.row(scope, MetricKey::FLOW_FAILURES).is_some() =>
            {
                Missing::NoResponses
            }
            _ if !has_row(metric) => Missing::Untested(Lack::Provocation),
            _ if is_during && self.row(&scope.clone().with_phase(None), metric).is_some() => {
                Missing::Untested(Lack::Incident)
            }
            _ => Missing::NotSimulated,
        }
    }
}

fn narrowed(mut scope: Scope, location: Option<&str>, phase: Option<&Phase>) -> Scope {
    if let Some(code) = location {
        scope = scope.at(code);
    }
    if let Some(phase) = phase {
        scope = scope.in_phase(phase.clone());
    }
    scope
}

/// The share over all locations, in each namespace and phase. A location without a value has no
/// operations to add.
fn pooled(parts: Vec<MetricPart>) -> Vec<MetricPart> {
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

        // A guarantee holds for the whole namespace.
        if !pool.is_guaranteed {
            let both = pool.sampled().pooled_with(&value.sampled());
            pool.estimate = both.estimate;
            pool.variation = both.variation;
        }
    }
    pools.into_values().map(Ok).collect()
}

/// The sum of rates or costs. What is not simulated adds nothing, but a missing price makes the
/// whole bill unknown.
fn total(parts: Vec<MetricPart>) -> MetricPart {
    let mut total: Option<MetricValue> = None;
    for part in parts {
        let value = match part {
            Err(Missing::NotSimulated) => continue,
            part => part?,
        };
        let Some(total) = &mut total else {
            total = Some(value);
            continue;
        };

        let sum = total.sampled().plus(&value.sampled());
        total.is_at_least |= value.is_at_least;
        total.is_guaranteed &= value.is_guaranteed;
        total.estimate = sum.estimate;
        total.variation = sum.variation;
        if total.namespace != value.namespace {
            total.namespace = None;
        }
    }
    total.ok_or(Missing::NotSimulated)
}
