//! The words for metrics, periods, values and causes.

use itertools::Itertools;

use edgelag_experiment::{Candidate, Decision, MainCause, MetricValue, digits_to_distinguish};
use edgelag_model::case::{
    Better, Case, LocationFilter, MetricKey, MetricName, MetricSelector, Period, Stage, Timing,
    Unit,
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

/// The faults and peaks of a run that happen at fixed times.
pub(super) struct Incidents {
    /// Empty if all of them last for the whole trial, and so are the steady state.
    names: Vec<String>,
    /// `fault`, `peak`, or `fault or peak`.
    noun: &'static str,
}

impl Incidents {
    pub(super) fn new(decision: &Decision) -> Incidents {
        let mut fixed = Vec::new();
        let mut are_timed = false;
        for case in decision.candidates.iter().map(Candidate::case) {
            for incident in case.incidents() {
                let Timing::Fixed(periods) = &incident.timing else {
                    continue;
                };
                if let Some(period) = periods.iter().find(|it| it.end > case.warmup) {
                    are_timed |= period.start > case.warmup || period.end < case.duration;
                    fixed.push(incident);
                }
            }
        }
        if !are_timed {
            fixed.clear();
        }

        let noun = match fixed.iter().map(|it| it.kind.is_peak()).all_equal_value() {
            Ok(true) => "peak",
            Ok(false) => "fault",
            Err(_) => "fault or peak",
        };
        let names = fixed.into_iter().map(|it| it.name).unique().collect();
        Incidents { names, noun }
    }

    /// Whether there is a time before or after any of them.
    pub(super) fn are_timed(&self) -> bool {
        !self.names.is_empty()
    }

    /// Whether any of them is a peak.
    pub(super) fn have_peaks(&self) -> bool {
        self.noun != "fault"
    }

    /// The period during each of them or, of very many, during all together.
    pub(super) fn periods(&self, case: &Case) -> Vec<Period> {
        let names = self.names.iter();
        if names
            .clone()
            .any(|it| case.phase(Stage::During, it).is_err())
        {
            return vec![Period::During];
        }
        names.cloned().map(Period::Incident).collect()
    }

    /// Such as `during the fault`; `None` for the whole run. The usual period is the worst
    /// incident.
    pub(super) fn when(&self, period: &Period) -> Option<String> {
        let noun = self.noun;
        let all = match (self.names.len(), noun.contains(' ')) {
            (..=1, _) => format!("the {noun}"),
            (_, false) => format!("the {noun}s"),
            (_, true) => "the faults and peaks".to_owned(),
        };

        Some(match period {
            Period::WholeRun => return None,
            Period::Usual if !self.are_timed() => return None,
            Period::Before => format!("before {all}"),
            Period::After => format!("after {all}"),
            Period::Usual if self.names.len() > 1 => format!("during the worst {noun}"),
            Period::Incident(name) if self.names.len() != 1 => format!("during {}", short(name)),
            Period::Usual | Period::During | Period::Incident(_) => format!("during {all}"),
        })
    }
}

impl DecidedRun<'_> {
    /// The name of a metric with its namespace, flow and location, such as `stale reads (pages)`.
    /// With a `value`, it names those that the value comes from.
    pub(super) fn label(&self, selection: &MetricSelector, value: Option<&MetricValue>) -> String {
        selection.metric.label() + &self.qualifiers(selection, value)
    }

    /// The part of [`DecidedRun::label`] in parentheses, after a space; may be empty.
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

        let mut parts: Vec<String> = flow
            .into_iter()
            .chain(namespace)
            .map(|it| short(it))
            .collect();
        let location = match (location, &selection.locations) {
            (Some(name), _) => Some(self.names.location(name)),
            (None, LocationFilter::Each) => Some("worst location".to_owned()),
            (None, LocationFilter::Side(names)) => Some(match names.first() {
                Some(name) => self.names.location(name) + " side",
                None => "worse side".to_owned(),
            }),
            (None, LocationFilter::Together | LocationFilter::One(_)) => None,
        };
        parts.extend(location.map(|it| shorten(&it, MAX_NAME_CHARACTERS)));
        if parts.is_empty() {
            return String::new();
        }
        format!(" ({})", parts.join(", "))
    }

    /// The time that a metric covers, such as `during the fault`; `None` if it is obvious. With a
    /// `value`, it names the incident that the value comes from.
    pub(super) fn when(
        &self,
        selection: &MetricSelector,
        value: Option<&MetricValue>,
    ) -> Option<String> {
        if selection.period != Period::Usual {
            return self.incidents.when(&selection.period);
        }
        if !self.incidents.are_timed() {
            return None;
        }
        // Next to shares by phase, any other share would be taken for that of the incident.
        if !selection.is_taken_during_incidents() {
            let time = match selection.metric {
                MetricKey::PEAK_UTILIZATION => "at its highest",
                MetricKey::LOST_WRITES => "over the whole run",
                metric if metric.unit() == Unit::Share && metric.is_diluted_by_calm() => {
                    "over the whole run"
                }
                _ => return None,
            };
            return Some(time.to_owned());
        }

        let incident = value.and_then(|it| it.phase.as_ref()?.incident.clone());
        self.incidents
            .when(&incident.map_or(Period::Usual, Period::Incident))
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
        let is_count_of_events = metric.unit() == Unit::Share
            && metric.better() == Better::Lower
            && metric.name != MetricName::Utilization;
        if value.value() == 0.0 && value.is_guaranteed {
            return "never".to_owned();
        }
        if value.value() == 0.0 && (is_count_of_events || metric == MetricKey::MAX_STALENESS) {
            return "none seen".to_owned();
        }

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
            &self.value_text(metric, low),
            &self.value_text(metric, high),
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

fn short(name: &str) -> String {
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
