//! The words for metrics, periods, values and causes.

use itertools::Itertools;

use edgelag_experiment::{Candidate, Decision, MainCause, MetricValue, digits_to_distinguish};
use edgelag_model::case::{
    Better, Case, Coverage, IncidentKind, LocationFilter, MetricKey, MetricName, MetricSelector,
    Period, Phase, Stage, Unit,
};
use edgelag_scenario::text::escape;
use edgelag_sim::oracle::Cause;

use super::DecidedRun;
use super::sheet::Cell;
use crate::text::grid::shorten;
use crate::text::numbers::{
    UNCERTAIN, interval_with, is_uncertain, missing_text, range, value_text,
};

/// Longer names of namespaces, flows, locations and faults lose their middle.
const MAX_NAME_CHARACTERS: usize = 24;

/// The incidents that divide a run's cases into phases.
pub(super) struct Incidents {
    names: Vec<String>,
    /// `fault`, `peak`, `cold start`, or `incident` for a mix.
    noun: &'static str,
    has_daily_curve: bool,
}

impl Incidents {
    pub(super) fn new(decision: &Decision) -> Incidents {
        let cases = || decision.candidates.iter().map(Candidate::case);
        let incidents = cases().flat_map(Case::timed_incidents).collect_vec();
        let mut nouns = incidents.iter().map(|incident| match incident.kind {
            IncidentKind::Fault(_) => "fault",
            IncidentKind::Peak | IncidentKind::Bursts | IncidentKind::FlashCrowd => "peak",
            IncidentKind::ColdStart => "cold start",
        });

        Incidents {
            noun: nouns.all_equal_value().unwrap_or("incident"),
            names: incidents
                .into_iter()
                .map(|incident| incident.name)
                .unique()
                .collect(),
            has_daily_curve: cases().any(Case::has_daily_curve),
        }
    }

    pub(super) fn are_timed(&self) -> bool {
        !self.names.is_empty()
    }

    pub(super) fn are_several(&self) -> bool {
        self.names.len() > 1
    }

    /// Returns true if any incident is a peak or a cold start.
    pub(super) fn add_load(&self) -> bool {
        self.noun != "fault"
    }

    /// Describes a phase, such as `during the fault`.
    pub(super) fn when(&self, phase: &Phase) -> String {
        let name = match &phase.incident {
            Some(name) if self.are_several() => Some(short(name)),
            _ => None,
        };
        let all = format!(
            "the {}{}",
            self.noun,
            if self.are_several() { "s" } else { "" }
        );
        match (phase.stage, name) {
            (Stage::BusiestHour, _) => "in the busiest hour".to_owned(),
            (Stage::Recovery, Some(name)) => format!("in recovery from {name}"),
            (Stage::Recovery, None) => "in recovery".to_owned(),
            (stage, name) => format!("{} {}", stage.name(), name.unwrap_or(all)),
        }
    }
}

impl DecidedRun<'_> {
    /// The name of a metric with its namespace, flow and location, such as `stale reads in pages`.
    /// With a `value`, it names those that the value comes from.
    pub(super) fn label(&self, selection: &MetricSelector, value: Option<&MetricValue>) -> String {
        selection.metric.label() + &self.qualifiers(selection, value)
    }

    /// The part of [`DecidedRun::label`] after the metric, with a leading space; may be empty.
    pub(super) fn qualifiers(
        &self,
        selection: &MetricSelector,
        value: Option<&MetricValue>,
    ) -> String {
        let case = self.candidate(0).case();
        let mut flow = selection.flow.as_ref();
        let mut namespace = selection.namespace.as_ref();
        let mut location = selection.single_location();

        // If the worst value is zero, all parts have it.
        if let Some(value) = value.filter(|it| it.value() > 0.0) {
            let is_one_of_several =
                |name: &&String| case.namespaces.iter().any(|it| it.name != **name);
            if case.flows.len() > 1 {
                flow = flow.or(value.flow.as_ref());
            }
            namespace = namespace.or(value.namespace.as_ref().filter(is_one_of_several));
            location = location.or(value.location.as_deref());
        }

        let place = |name| shorten(&self.names.location(name), MAX_NAME_CHARACTERS);
        let mut text = String::new();
        text.extend(flow.map(|name| format!(" of {}", short(name))));
        text.extend(namespace.map(|name| format!(" in {}", short(name))));
        text.extend(match (location, &selection.locations) {
            (Some(name), _) => Some(format!(
                " {} {}",
                if namespace.is_some() { "at" } else { "in" },
                place(name)
            )),
            (None, LocationFilter::Each) => Some(" at the worst location".to_owned()),
            (None, LocationFilter::Side(names)) => Some(format!(
                " on the {} side",
                names
                    .first()
                    .map_or_else(|| "worse".to_owned(), |name| place(name))
            )),
            (None, LocationFilter::Together | LocationFilter::One(_)) => None,
        });
        text
    }

    /// The time that a metric covers, such as `during the fault`; `None` if it is obvious. With a
    /// `value`, it names the phase that the value comes from.
    pub(super) fn when(
        &self,
        selection: &MetricSelector,
        value: Option<&MetricValue>,
    ) -> Option<String> {
        let incidents = &self.incidents;
        match (&selection.period, value) {
            (Period::Phase(phase), _) => Some(incidents.when(phase)),
            // If the worst value is zero, every phase has it.
            (_, Some(value))
                if value.value() == 0.0 && selection.metric.better() == Better::Lower =>
            {
                None
            }
            (_, Some(value)) => value.phase.as_ref().map(|phase| incidents.when(phase)),
            (Period::Worst, None)
                if selection.metric.is_time_average()
                    && (incidents.are_timed() || incidents.has_daily_curve) =>
            {
                Some("in the worst phase".to_owned())
            }
            (Period::Worst | Period::Normal, None) => None,
        }
    }

    /// [`DecidedRun::label`] and [`DecidedRun::when`].
    pub(super) fn title(&self, selection: &MetricSelector, value: Option<&MetricValue>) -> String {
        let label = self.label(selection, value);
        match self.when(selection, value) {
            Some(when) => format!("{label} {when}"),
            None => label,
        }
    }

    /// A value with its unit, and with enough digits to tell it from any threshold on it.
    pub(super) fn value_text(&self, metric: MetricKey, value: &MetricValue) -> String {
        let is_count_of_events = (metric.unit() == Unit::Share
            || metric.coverage() == Coverage::Incident)
            && metric.better() == Better::Lower
            && !matches!(metric.name, MetricName::Utilization | MetricName::Recovery);
        if value.value() == 0.0 && value.is_guaranteed {
            return "never".to_owned();
        }
        if value.value() == 0.0 && (is_count_of_events || metric == MetricKey::MAX_STALENESS) {
            return "none seen".to_owned();
        }
        self.number_text(metric, value)
    }

    /// Formats a value for a sentence that needs a number, where "never" wouldn't fit.
    pub(super) fn number_text(&self, metric: MetricKey, value: &MetricValue) -> String {
        value_text(metric, value, self.extra_digits(metric, value))
    }

    /// [`DecidedRun::value_text`] for when there is no room for the interval. It is marked if
    /// that is very wide.
    pub(super) fn text_without_interval(&self, metric: MetricKey, value: &MetricValue) -> String {
        let mark = if is_uncertain(metric, value) {
            UNCERTAIN
        } else {
            ""
        };
        format!("{mark}{}", self.value_text(metric, value))
    }

    /// The interval of a value, rounded like [`DecidedRun::value_text`]; may be empty.
    pub(super) fn interval_text(&self, metric: MetricKey, value: &MetricValue) -> String {
        interval_with(metric, value, self.extra_digits(metric, value))
    }

    fn extra_digits(&self, metric: MetricKey, value: &MetricValue) -> u8 {
        let thresholds = self
            .thresholds
            .iter()
            .filter(|it| it.selection.metric == metric);
        let digits = thresholds
            .map(|threshold| digits_to_distinguish(metric, value.value(), threshold.limit));
        digits.max().unwrap_or(0)
    }

    /// The range of values that tie, such as `243–253 ms`.
    pub(super) fn values_text<'v>(
        &self,
        metric: MetricKey,
        values: impl Iterator<Item = &'v MetricValue>,
    ) -> String {
        let ends = values.minmax_by(|a, b| {
            let by_value = a.value().total_cmp(&b.value());
            by_value.then(b.is_guaranteed.cmp(&a.is_guaranteed))
        });
        let Some((low, high)) = ends.into_option() else {
            return String::new();
        };
        if low.value() == 0.0 && high.value() == 0.0 {
            return self.value_text(metric, high);
        }
        range(
            &self.number_text(metric, low),
            &self.number_text(metric, high),
        )
    }

    /// The value of a cell, or why it has none.
    pub(super) fn cell_text(&self, cell: &Cell) -> String {
        match &cell.value {
            Ok(value) => self.value_text(cell.selection.metric, value),
            Err(missing) => missing_text(*missing).to_owned(),
        }
    }

    /// The main cause of a value of a case, if it has one.
    pub(super) fn cause(&self, case: usize, selection: &MetricSelector) -> Option<&'static str> {
        Some(match self.candidate(case).main_cause(selection)? {
            MainCause::Stale(cause) => cause_label(cause),
            MainCause::Failure(cause) => cause.label(),
        })
    }
}

pub(super) fn short(name: &str) -> String {
    shorten(&escape(name), MAX_NAME_CHARACTERS)
}

pub(super) fn cause_label(cause: Cause) -> &'static str {
    match cause {
        Cause::EdgeCache => "edge cache",
        Cause::UpperCache => "upper cache",
        Cause::LocalCache => "local cache",
        Cause::NegativeEntry => "cached not-found",
        Cause::Revalidating => "stale-while-revalidate",
        Cause::Coalesced => "coalesced fetch",
        Cause::ReplicaBehind => "replication lag",
        Cause::StaleIfError => "stale-if-error",
        Cause::LostWrite => "replica loss",
        Cause::ChangeStream => "change stream lag",
        Cause::Promotion => "failover",
        Cause::WrongClock => "clock skew",
        Cause::Overwritten => "reordered changes",
        Cause::PastRead => "snapshot reads",
    }
}
