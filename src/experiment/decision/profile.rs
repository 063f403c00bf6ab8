//! Everything about one case that a verdict can rest on.

use edgelag_base::{Failure, NamespaceIx};
use edgelag_model::case::{
    Better, Case, Cities, Figure, Measure, MetricName, OpLabel, Period, Reach, Selection, Stat,
    Timing, UnknownQueue,
};
use edgelag_model::workload::OpKind;
use edgelag_scenario::SystemValue;
use edgelag_sim::oracle::Cause;

use super::assessment::Assessment;
use super::figures::{CaseIncidents, FigureValue, Figures, Missing};
use super::flow_advice::FlowAdvice;
use crate::curves::Curves;
use crate::scope::Scope;
use crate::summary::{CaseSummary, Row};

/// A cause that explains less than this share is only the main one.
const SOLE_CAUSE_SHARE: f64 = 0.9;
/// The figures for which the table of a single case looks at each city.
const BY_CITY: [Figure; 3] = [Figure::StaleRate, Figure::READ_P99, Figure::WRITE_P99];

/// The figures of a case, or of one of its namespaces, and how the case fares against its goals.
#[derive(Clone, Debug)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "they are independent facts about a case"
)]
pub struct Profile {
    /// The position of the case in the scenario.
    pub position: usize,
    /// The namespace, if the profile covers only one of several.
    pub namespace: Option<String>,
    /// The goals and limits of the whole case.
    pub assessment: Assessment,
    /// What interrupts the steady state.
    pub incidents: Incidents,
    /// A profile for each namespace with reads, if this is the only case and has several.
    pub namespaces: Vec<Profile>,
    /// Whether clients read several of its namespaces, so that most figures are those of the worst.
    pub mixes_namespaces: bool,
    /// One for each client with steps; empty in the profile of a namespace.
    pub flows: Vec<FlowAdvice>,
    /// Why reads are stale; `None` if none is.
    pub stale_cause: Option<MainCause<Cause>>,
    /// Why reads fail; `None` if none does.
    pub read_failure: Option<MainCause<Failure>>,
    /// Why writes, updates and deletes fail; `None` if none does.
    pub write_failure: Option<MainCause<Failure>>,
    /// Whether most lost writes were overwritten by older ones with a later timestamp.
    pub loses_to_clocks: bool,
    /// Whether a primary that is cut off refuses writes.
    pub has_fencing: bool,
    /// Whether caches answer some reads, which then do not reach the replicas.
    pub has_caches: bool,
    /// The factor on the default budget; `None` if the scenario fixes the number of trials.
    pub effort: Option<f64>,
    /// Whether its trials simulate only a sample of the traffic.
    pub(super) is_sampled: bool,
    /// The queue that its sample can't reproduce, unless that is overloaded.
    pub unknown_queue: Option<UnknownQueue>,
    /// See [`Case::diverts_reads`].
    pub(super) diverts_reads: bool,
    /// Whether some users wait for an answer before their next operation.
    pub(super) has_closed_loop: bool,
    /// The operations per second that users start. [`Figure::Throughput`] has only those that are
    /// answered, which can be fewer than with less traffic.
    pub(super) offered_load: f64,
    pub(super) readings: Vec<Reading>,
}

/// A figure with its value, or the reason why it has none.
#[derive(Clone, Debug)]
pub(super) struct Reading {
    pub(super) selection: Selection,
    pub(super) value: Result<FigureValue, Missing>,
}

/// The most frequent cause of something.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MainCause<C> {
    pub cause: C,
    /// Whether other causes together explain more than a tenth.
    pub has_others: bool,
}

/// The faults and peaks that figures "during" refer to.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Incidents {
    /// All figures cover the whole run.
    None,
    /// One peak of traffic.
    Peak,
    /// Several peaks.
    Peaks,
    /// One fault, which may strike several places at once.
    Fault,
    /// Several faults.
    Faults,
    /// At least one of each.
    FaultsAndPeaks,
}

#[derive(Clone, Copy)]
pub(crate) struct CaseResults<'a> {
    /// The position of the case in the scenario.
    pub(crate) position: usize,
    pub(crate) case: &'a Case,
    /// The values of its system, if it builds on a preset.
    pub(crate) values: &'a [SystemValue],
    pub(crate) summary: &'a CaseSummary,
    pub(crate) assessment: &'a Assessment,
    /// One for each namespace.
    pub(crate) curves: &'a [Curves],
    pub(crate) flows: &'a [FlowAdvice],
}

/// What the profiles of a case and of all its namespaces share. Finding it reads the whole case.
struct WholeCase<'a> {
    figures: Figures<'a>,
    case_incidents: CaseIncidents,
    incidents: Incidents,
    has_closed_loop: bool,
    offered_load: f64,
}

impl<'a> WholeCase<'a> {
    fn of(results: CaseResults<'a>) -> WholeCase<'a> {
        let case = results.case;
        let streams = case.populations.iter().flat_map(|users| &users.streams);

        WholeCase {
            figures: Figures::new(case, results.summary),
            case_incidents: CaseIncidents::of(case),
            incidents: Incidents::of(results),
            has_closed_loop: case.closed_loop_clients().next().is_some(),
            offered_load: streams.map(|stream| stream.per_second).sum(),
        }
    }
}

impl Incidents {
    /// Whether any of them is a fault.
    pub fn has_faults(self) -> bool {
        self >= Incidents::Fault
    }

    pub(super) fn of_all(profiles: &[Profile]) -> Incidents {
        profiles
            .iter()
            .map(|profile| profile.incidents)
            .max()
            .unwrap_or(Incidents::None)
    }

    fn of(results: CaseResults) -> Incidents {
        // An incident that ends in the warm-up is not measured.
        let figures = Figures::new(results.case, results.summary);
        let is_measured = |figure| figures.get(figure).is_ok_and(|value| value.phase.is_some());
        if !Profile::FAILED.into_iter().any(is_measured) {
            return Incidents::None;
        }

        // What happens at the same time is one incident to the reader.
        let mut faults = Vec::new();
        let mut peaks = Vec::new();
        for incident in results.case.incidents() {
            let Timing::Fixed(times) = incident.timing else {
                continue;
            };
            if incident.kind.is_peak() {
                peaks.extend(times);
            } else {
                faults.extend(times);
            }
        }
        faults.dedup();
        peaks.dedup();

        match (faults.len(), peaks.len()) {
            (0, 1) => Incidents::Peak,
            (0, 2..) => Incidents::Peaks,
            (1, 0) => Incidents::Fault,
            (_, 0) => Incidents::Faults,
            _ => Incidents::FaultsAndPeaks,
        }
    }
}

impl Reading {
    /// A value that is unknown may be the worse one.
    fn take_worse(&mut self, other: Result<&FigureValue, Missing>) {
        let sign = match self.selection.figure.better() {
            Better::Higher => -1.0,
            Better::Lower | Better::Neither => 1.0,
        };
        self.value = match (self.value.clone(), other.cloned()) {
            (Ok(own), Ok(other)) => {
                FigureValue::worst(vec![own, other], |it| sign * it).ok_or(Missing::NotSimulated)
            }
            (Err(missing), known) | (known, Err(missing)) if missing.is_inapplicable() => known,
            (Err(missing), _) | (_, Err(missing)) => Err(missing),
        };
    }

    /// The values that decided the checks of a case, and that of its objective.
    pub(super) fn of_assessment(assessment: &Assessment) -> Vec<Reading> {
        let mut readings = Vec::new();
        for check in &assessment.checks {
            readings.push(Reading {
                selection: check.goal.selection.clone(),
                value: check.value.clone(),
            });
        }
        if let Some(objective) = &assessment.objective_definition
            && let Some(value) = &assessment.objective
        {
            readings.push(Reading {
                selection: objective.selection.clone(),
                value: value.clone(),
            });
        }
        readings
    }
}

impl<C> MainCause<C> {
    fn among(weights: Vec<(C, f64)>) -> Option<MainCause<C>> {
        let total: f64 = weights.iter().map(|(_, weight)| weight).sum();
        let heaviest = weights.into_iter().max_by(|(_, a), (_, b)| a.total_cmp(b));
        let (cause, weight) = heaviest?;
        if weight <= 0.0 {
            return None;
        }

        let has_others = weight < SOLE_CAUSE_SHARE * total;
        Some(MainCause { cause, has_others })
    }
}

impl Profile {
    /// The shares of reads and of writes that fail.
    pub(super) const FAILED: [Figure; 2] = [Figure::ReadErrorRate, Figure::WriteErrorRate];

    /// The mean wait of the reads that wait for a replica.
    pub const READ_WAIT: Figure = Figure::Other(Measure::mean(OpKind::Read, MetricName::ReadWait));

    /// The listed figures of a case, and the `further` ones, such as those of goals.
    pub(crate) fn of_case(results: CaseResults, further: &[Selection]) -> Profile {
        let mut selections = further.to_vec();
        selections.extend(Figure::LISTED.map(Selection::of));
        selections.push(Figure::Throughput.into());
        selections.push(Profile::READ_WAIT.into());

        Profile {
            flows: results.flows.to_vec(),
            ..Profile::new(results, &WholeCase::of(results), None, selections)
        }
    }

    /// Like [`Profile::of_case`], with what is shown only of a single case: phases, cities, flows
    /// and namespaces.
    pub(crate) fn of_only_case(results: CaseResults, further: &[Selection]) -> Profile {
        let mut selections = further.to_vec();
        selections.extend(phase_selections());
        selections.extend(BY_CITY.map(|figure| Selection::of(figure).in_cities(Cities::Each)));
        for advice in results.flows {
            selections.push(Selection::of(Figure::FlowFailures).of_flow(&advice.client));
            selections.extend(advice.selections());
        }
        let mut profile = Profile::of_case(results, &selections);

        let whole = WholeCase::of(results);
        for index in (0..results.case.namespaces.len()).map(NamespaceIx::from_position) {
            let mut selections = phase_selections();
            selections.extend(Figure::LISTED.map(Selection::of));
            selections.push(Profile::READ_WAIT.into());
            let part = Profile::new(results, &whole, Some(index), selections);
            if part.reading(Figure::READ_P50).err() != Some(Missing::NotSimulated) {
                profile.namespaces.push(part);
            }
        }
        if profile.namespaces.len() == 1 {
            profile.namespaces.clear();
        }
        profile
    }

    fn new(
        results: CaseResults,
        whole: &WholeCase,
        only: Option<NamespaceIx>,
        selections: Vec<Selection>,
    ) -> Profile {
        let CaseResults { case, summary, .. } = results;
        let namespace = only.map(|index| case.namespaces[index].name.as_str());
        let figures = match only {
            Some(index) => whole.figures.of_namespace(index, &whole.case_incidents),
            None => whole.figures,
        };

        // The first reading of a selection counts.
        let mut readings = match namespace {
            Some(_) => Vec::new(),
            None => Reading::of_assessment(results.assessment),
        };
        for selection in selections {
            let value = match namespace {
                Some(name) => figures.get(selection.clone().in_namespace(name)),
                None => figures.get(&selection),
            };
            readings.push(Reading { selection, value });
        }

        let lost = highest_share(summary, MetricName::LostWrites, namespace);
        let outranked = highest_share(summary, MetricName::SupersededWrites, namespace);
        let mut covered = figures.namespaces().map(NamespaceIx::from_position);
        let read_namespaces = covered
            .clone()
            .filter(|&index| case.clients(index).any(|it| it.reads_per_second() > 0.0));

        let mut profile = Profile {
            position: results.position,
            namespace: namespace.map(str::to_owned),
            assessment: results.assessment.clone(),
            incidents: whole.incidents,
            namespaces: Vec::new(),
            mixes_namespaces: read_namespaces.count() > 1,
            flows: Vec::new(),
            stale_cause: None,
            read_failure: None,
            write_failure: None,
            loses_to_clocks: outranked > lost.map(|lost| lost / 2.0),
            has_fencing: covered
                .clone()
                .any(|index| case.namespaces[index].policy.fence_after().is_some()),
            has_caches: covered
                .clone()
                .any(|index| case.namespaces[index].has_caches()),
            effort: case.rounds.effort(),
            is_sampled: case.sample.is_some(),
            unknown_queue: summary
                .unknown_queue
                .clone()
                .filter(|it| it.reach != Reach::Overload),
            diverts_reads: covered.any(|index| case.diverts_reads(index)),
            has_closed_loop: whole.has_closed_loop,
            offered_load: whole.offered_load,
            readings,
        };

        let curves = results
            .curves
            .get(figures.namespaces())
            .unwrap_or(results.curves);
        profile.stale_cause = profile.find_stale_cause(curves);
        profile.read_failure = profile.find_failure(summary, Figure::ReadErrorRate);
        profile.write_failure = profile.find_failure(summary, Figure::WriteErrorRate);
        profile
    }

    /// Takes over each value that is worse in another case of the same `any_of`, with its cause.
    pub(super) fn take_worse(&mut self, other: &Profile) {
        let is_worse = |figure| other.number(figure) > self.number(figure);
        let [stale, reads, writes, flows] = [
            Figure::StaleRate,
            Figure::ReadErrorRate,
            Figure::WriteErrorRate,
            Figure::FlowFailures,
        ]
        .map(is_worse);
        if stale {
            self.stale_cause = other.stale_cause;
        }
        if reads {
            self.read_failure = other.read_failure;
        }
        if writes {
            self.write_failure = other.write_failure;
        }
        if flows {
            self.flows.clone_from(&other.flows);
        }
        if self.unknown_queue.is_none() {
            self.unknown_queue.clone_from(&other.unknown_queue);
        }

        for reading in &mut self.readings {
            reading.take_worse(other.reading(&reading.selection));
        }
        self.assessment.take_worse(&other.assessment);
        if self.namespace.is_none() {
            self.readings
                .splice(..0, Reading::of_assessment(&self.assessment));
        }

        for (own, other) in self.namespaces.iter_mut().zip(&other.namespaces) {
            own.take_worse(other);
        }
    }

    /// The value of a figure. A goal's value is the one that decided its check.
    ///
    /// # Errors
    /// Why the figure has no value.
    pub fn reading(&self, selection: impl Into<Selection>) -> Result<&FigureValue, Missing> {
        let selection = selection.into();
        let found = self
            .readings
            .iter()
            .find(|reading| reading.selection == selection);
        let value = &found.ok_or(Missing::NotSimulated)?.value;
        value.as_ref().map_err(|&missing| missing)
    }

    /// The value of a figure, if it has one.
    pub fn value(&self, selection: impl Into<Selection>) -> Option<&FigureValue> {
        self.reading(selection).ok()
    }

    /// The value of a figure as a number; zero if it has none.
    pub fn number(&self, figure: Figure) -> f64 {
        self.value(figure).map_or(0.0, FigureValue::value)
    }

    /// Whether a figure is high enough to make a difference.
    pub(super) fn is_above_floor(&self, figure: Figure) -> bool {
        self.number(figure) > figure.floor()
    }

    /// Whether the user has stated a goal.
    pub(crate) fn has_goals(&self) -> bool {
        !self.assessment.checks.is_empty()
    }

    pub(super) fn has_operations(&self) -> bool {
        let is_measured = |figure| self.reading(figure).err() != Some(Missing::NotSimulated);
        is_measured(Figure::READ_P50)
            || is_measured(Figure::WRITE_P50)
            || self.number(Figure::Throughput) > 0.0
            || self.assessment.overloaded.is_some()
    }

    /// How much of its tightest limit the case uses: 1 at the limit, 0 without goals.
    pub(super) fn used(&self) -> f64 {
        self.assessment.tightest().map_or(0.0, |check| check.used)
    }

    /// The cause in the namespace that has the most stale reads.
    fn find_stale_cause(&self, curves: &[Curves]) -> Option<MainCause<Cause>> {
        let namespace = self.value(Figure::StaleRate)?.namespace.as_deref();
        let curves = curves
            .iter()
            .find(|curves| namespace.is_none_or(|name| name == curves.namespace))?;

        let counts = curves
            .causes
            .iter()
            .map(|point| (point.cause, point.count as f64));
        MainCause::among(counts.collect())
    }

    /// The cause in the namespace that has the most failures of this kind.
    fn find_failure(&self, summary: &CaseSummary, figure: Figure) -> Option<MainCause<Failure>> {
        let namespace = self.value(figure)?.namespace.as_deref();
        let counts = |row: &&Row| {
            let is_read = row.measure().op == OpLabel::READ;
            is_read == (figure == Figure::ReadErrorRate)
        };

        let mut weights = Vec::new();
        for failure in Failure::ALL {
            let rows = overall_rows(summary, MetricName::ErrorRate, namespace)
                .filter(|row| row.stat() == failure.into())
                .filter(counts);
            let failed = rows.map(|row| row.estimate.value * row.estimate.n as f64);
            weights.push((failure, failed.sum()));
        }
        MainCause::among(weights)
    }
}

/// Whether the share of reads at the primary is the price of a setting in one of these cases.
pub(super) fn divert_reads(profiles: &[Profile]) -> bool {
    profiles.iter().any(|profile| profile.diverts_reads)
}

/// The figures that are taken during incidents, before and after them.
fn phase_selections() -> Vec<Selection> {
    let mut selections = Vec::new();
    for figure in Figure::LISTED {
        if figure.is_taken_during_incidents() {
            selections.push(Selection::of(figure).in_period(Period::Before));
            selections.push(Selection::of(figure).in_period(Period::After));
        }
    }
    selections
}

/// The rows of a metric over the whole run and all locations, in the namespace if one is given.
fn overall_rows<'a>(
    summary: &'a CaseSummary,
    metric: MetricName,
    namespace: Option<&str>,
) -> impl Iterator<Item = &'a Row> + use<'a> {
    let rows = match namespace {
        Some(name) => summary.in_scope(&Scope::of_namespace(name), metric),
        None => summary.of_metric(metric).collect(),
    };
    rows.into_iter().filter(|row| row.is_overall())
}

fn highest_share(
    summary: &CaseSummary,
    metric: MetricName,
    namespace: Option<&str>,
) -> Option<f64> {
    overall_rows(summary, metric, namespace)
        .filter(|row| row.stat() == Stat::Rate)
        .map(|row| row.estimate.value)
        .max_by(f64::total_cmp)
}
