//! The figures of a case, computed from the rows of its summary.

use super::failover::may_lose_uncounted_writes;
use crate::scope::Scope;
use crate::summary::{CaseSummary, Row};
use edgelag_core::base::NamespaceIx;
use edgelag_core::case::{
    Better, Case, Cities, Figure, Measure, MetricName, OpLabel, Period, Selection, Stat,
};
use edgelag_core::model::workload::OpKind;
use edgelag_core::stats::{Estimate, SampledEstimate, TrialVariation};

/// The value of a figure.
#[derive(Clone, PartialEq, Debug)]
pub struct FigureValue {
    /// The value in the unit of the figure, with its interval. A maximum has none.
    pub estimate: Estimate,
    /// The deviations of the trials from the value.
    pub variation: TrialVariation,
    /// Whether the run ended before the measured time did. The interval then reaches from the value
    /// to infinity.
    pub is_at_least: bool,
    /// The namespace that has this value; `None` for servers, and for a sum over all namespaces.
    pub namespace: Option<String>,
    /// The code of the city or site that has this value; `None` for all together.
    pub location: Option<String>,
}

edgelag_core::named! {
    /// Why a case has no value for a figure.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum Missing {
        /// The case lacks what the figure describes: servers, caches, such operations, an incident.
        NotSimulated = "not_simulated",
        /// A namespace has no price.
        NoPrice = "no_price",
        /// The workload and the faults never put the guarantee to the test.
        Untested = "untested",
        /// The figure describes answered operations, and all of them failed.
        NoAnswers = "no_answers",
        /// The model cannot show the writes that are lost if a primary is cut off or returns empty.
        NotKnown = "not_known",
    }
}

/// The value of a figure in one namespace and city, or why there is none.
pub(super) type FigurePart = Result<FigureValue, Missing>;

impl FigureValue {
    fn new(sampled: SampledEstimate, scope: &Scope) -> FigureValue {
        let estimate = sampled.estimate;
        FigureValue {
            estimate,
            variation: sampled.variation,
            is_at_least: estimate.is_lower_bound(),
            namespace: scope.namespace().map(str::to_owned),
            location: scope.location().map(str::to_owned),
        }
    }

    /// The point estimate.
    pub fn value(&self) -> f64 {
        self.estimate.value
    }

    /// A copy of the estimate with its variation, as the functions of `stats` take it.
    pub fn sampled(&self) -> SampledEstimate {
        SampledEstimate {
            estimate: self.estimate,
            variation: self.variation.clone(),
        }
    }

    /// The value with the highest `cost`; the first of equal ones.
    pub(super) fn worst(values: Vec<FigureValue>, cost: impl Fn(f64) -> f64) -> Option<Self> {
        // A lower bound may in truth exceed all other values.
        let higher_is_worse = cost(1.0) > cost(0.0);
        let is_at_least = higher_is_worse && values.iter().any(|value| value.is_at_least);

        let mut worst = values
            .into_iter()
            .rev()
            .max_by(|a, b| cost(a.value()).total_cmp(&cost(b.value())))?;
        if is_at_least {
            worst.is_at_least = true;
            worst.estimate.interval = Some((worst.value(), f64::INFINITY));
        }
        Some(worst)
    }
}

/// The figures of one case. This is only a view: each request reads the summary.
#[derive(Clone, Copy, Debug)]
pub struct Figures<'a> {
    case: &'a Case,
    summary: &'a CaseSummary,
    has_incidents: bool,
}

impl<'a> Figures<'a> {
    /// The figures of `case`, whose estimates are in `summary`.
    pub fn new(case: &'a Case, summary: &'a CaseSummary) -> Figures<'a> {
        Figures {
            case,
            summary,
            has_incidents: false,
        }
    }

    /// The case that they describe.
    pub fn case(&self) -> &'a Case {
        self.case
    }

    /// Whether the case has faults at fixed times, or peaks. Random faults do not count: how much
    /// of the time they take is a part of the result.
    pub fn has_incidents(&self) -> bool {
        self.has_incidents
    }

    /// One figure. Of several namespaces or cities, it is the worst value.
    ///
    /// # Errors
    /// No selected namespace or city has a value, or the worst one may lack it.
    pub fn get(&self, selection: impl Into<Selection>) -> Result<FigureValue, Missing> {
        let selection = selection.into();
        let parts = self.parts(&selection);
        let missing = parts.iter().find_map(|part| part.as_ref().err().copied());

        let sign = match selection.figure.better() {
            Better::Higher => -1.0,
            Better::Lower | Better::Neither => 1.0,
        };
        let values = parts.into_iter().flatten().collect();
        let worst = FigureValue::worst(values, |value| sign * value);

        match (worst, missing) {
            (Some(worst), None) => Ok(worst),
            // The losses that were counted are real, even if there may be more.
            (Some(worst), Some(Missing::NotKnown)) if worst.value() > 0.0 => Ok(worst),
            (_, missing) => Err(missing.unwrap_or(Missing::NotSimulated)),
        }
    }

    /// The figure in each city that has a value, in the order of the case's locations. Cities have
    /// figures only for the whole run.
    pub fn by_city(&self, selection: impl Into<Selection>) -> Vec<FigureValue> {
        let selection = selection.into();
        let mut values = Vec::new();
        for location in &self.case.locations {
            let city = Cities::One(location.name.clone());
            values.extend(self.get(selection.clone().in_cities(city)));
        }
        values
    }

    /// The figure in each selected namespace and city; at least one part. Those to which the figure
    /// does not apply are left out, unless it applies to none.
    pub(super) fn parts(&self, selection: &Selection) -> Vec<FigurePart> {
        let mut parts = Vec::new();
        for location in self.locations_of(selection) {
            parts.extend(self.parts_at(selection, location));
        }

        let applies =
            |part: &FigurePart| !matches!(part, Err(Missing::NotSimulated | Missing::Untested));
        if parts.iter().any(applies) {
            parts.retain(applies);
        }
        if parts.is_empty() {
            parts.push(Err(Missing::NotSimulated));
        }
        parts
    }

    /// The codes of the selected locations; `None` stands for all together.
    fn locations_of<'s>(&'s self, selection: &'s Selection) -> Vec<Option<&'s str>> {
        match &selection.cities {
            Cities::One(code) => vec![Some(code)],
            Cities::Together if !selection.figure.is_of_sites() => vec![None],
            Cities::Together | Cities::Each => {
                let locations = self.case.locations.iter();
                locations
                    .map(|location| Some(location.name.as_str()))
                    .collect()
            }
        }
    }

    fn parts_at(&self, selection: &Selection, location: Option<&str>) -> Vec<FigurePart> {
        let figure = selection.figure;
        if figure.is_of_sites() {
            return match Self::scope(Scope::ALL, location, selection) {
                Some(scope) => self.values_of_rows(figure, &scope),
                None => Vec::new(),
            };
        }

        let mut parts = Vec::new();
        for (position, namespace) in self.case.namespaces.iter().enumerate() {
            let is_selected = selection
                .namespace
                .as_ref()
                .is_none_or(|name| *name == namespace.name);
            let whole = Scope::of_namespace(&namespace.name);
            if is_selected && let Some(scope) = Self::scope(whole, location, selection) {
                let index = NamespaceIx::from_position(position);
                parts.extend(self.parts_of_namespace(figure, index, &scope));
            }
        }

        let is_additive =
            figure == Figure::Load || figure.main_measure().metric == MetricName::Cost;
        if is_additive && parts.len() > 1 {
            return vec![total(parts)];
        }
        parts
    }

    /// Narrows `whole` to a location and to the selected period; `None` if there is no such period.
    fn scope(whole: Scope, location: Option<&str>, selection: &Selection) -> Option<Scope> {
        let scope = match location {
            Some(code) => whole.at(code),
            None => whole,
        };

        matches!(selection.period, Period::WholeRun | Period::Usual).then_some(scope)
    }

    fn parts_of_namespace(
        &self,
        figure: Figure,
        index: NamespaceIx,
        scope: &Scope,
    ) -> Vec<FigurePart> {
        match figure {
            Figure::FailedReads | Figure::FailedWrites => vec![self.failed(figure, index, scope)],
            Figure::Load => vec![total(self.values_of_rows(figure, scope))],
            Figure::Write(stat) => {
                let together = Measure {
                    op: OpLabel::AllWrites,
                    metric: MetricName::Latency,
                    stat,
                };
                match self.row(scope, together) {
                    Some(row) => vec![Ok(FigureValue::new(row.sampled(), scope))],
                    None => self.values_of_rows(figure, scope),
                }
            }
            Figure::LostWrites => {
                let mut parts = self.values_of_rows(figure, scope);
                if may_lose_uncounted_writes(self.case, index) {
                    parts.push(Err(Missing::NotKnown));
                }
                parts
            }
            _ => self.values_of_rows(figure, scope),
        }
    }

    /// One part for each measure of the figure.
    fn values_of_rows(&self, figure: Figure, scope: &Scope) -> Vec<FigurePart> {
        let mut parts = Vec::new();
        for measure in figure.measures() {
            parts.push(match self.row(scope, measure) {
                Some(row) => Ok(FigureValue::new(row.sampled(), scope)),
                None => Err(self.why_no_row(scope, measure)),
            });
        }
        parts
    }

    /// The share of the figure's operations that got no answer.
    fn failed(&self, figure: Figure, index: NamespaceIx, scope: &Scope) -> FigurePart {
        let answered = figure
            .measures()
            .into_iter()
            .filter_map(|measure| self.availability(scope, measure))
            .reduce(|all, next| all.pooled_with(&next))
            .ok_or(Missing::NotSimulated)?;

        let mut failed = answered.complement();
        if failed.estimate.value == 0.0 && !self.case.namespaces[index].may_fail {
            // Nothing in the model can fail, so this is a fact, not an estimate.
            failed.estimate.interval = Some((0.0, 0.0));
            failed.variation.independent_chances = None;
        }
        Ok(FigureValue::new(failed, scope))
    }

    fn availability(&self, scope: &Scope, measure: Measure) -> Option<SampledEstimate> {
        if let Some(row) = self.row(scope, measure) {
            return Some(row.sampled());
        }

        // The summary has no availability if nothing failed or can fail.
        let throughput = Measure {
            metric: MetricName::Operations,
            ..measure
        };
        let mut all_answered = self.row(scope, throughput)?.sampled();
        all_answered.estimate.value = 1.0;
        all_answered.variation.deviations.fill(0.0);
        Some(all_answered)
    }

    fn why_no_row(&self, scope: &Scope, measure: Measure) -> Missing {
        match (measure.metric, measure.op) {
            (MetricName::Cost, OpLabel::All) => Missing::NoPrice,
            (metric, _) if is_guarantee(metric) => Missing::Untested,
            // Operations that all failed add nothing to the load.
            (MetricName::Operations, _) => Missing::NotSimulated,
            (_, OpLabel::Op(kind)) if self.has_no_answers(scope, kind) => Missing::NoAnswers,
            // Nothing was written.
            (MetricName::StaleFor, _) if measure.stat == Stat::Max => Missing::Untested,
            _ => Missing::NotSimulated,
        }
    }

    fn has_no_answers(&self, scope: &Scope, kind: OpKind) -> bool {
        self.row(scope, Measure::rate(kind, MetricName::Availability))
            .is_some_and(|row| row.estimate.value == 0.0)
    }

    fn row(&self, scope: &Scope, measure: Measure) -> Option<&'a Row> {
        self.summary.get(scope, measure)
    }
}

/// Whether the metric counts violations of a guarantee, which only some workloads or faults test.
fn is_guarantee(metric: MetricName) -> bool {
    matches!(
        metric,
        MetricName::LostWrites
            | MetricName::OutrankedWrites
            | MetricName::LostUpdates
            | MetricName::StaleReadBacks
            | MetricName::RywViolations
            | MetricName::MonotonicReadsViolations
            | MetricName::MonotonicWritesViolations
            | MetricName::WritesFollowReadsViolations
    )
}

/// The sum of rates or costs. What is not simulated adds nothing, but a missing price makes the
/// whole bill unknown.
fn total(parts: Vec<FigurePart>) -> FigurePart {
    let mut total: Option<FigureValue> = None;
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
        total.estimate = sum.estimate;
        total.variation = sum.variation;
        if total.namespace != value.namespace {
            total.namespace = None;
        }
    }
    total.ok_or(Missing::NotSimulated)
}
