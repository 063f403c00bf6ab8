//! User-facing labels for metrics, phases, values, and causes.

use itertools::Itertools;

use edgelag_base::{Duration, Time};
use edgelag_experiment::{Candidate, Decision, MainCause, MetricValue, digits_to_distinguish};
use edgelag_model::case::{
    Case, IncidentKind, LocationFilter, MetricKey, MetricName, MetricSelector, Phase, Polarity,
    Stage, Stat, TimeFilter, Unit,
};
use edgelag_scenario::text::escape;
use edgelag_sim::oracle::Cause;

use super::DecidedRun;
use super::derived::Derived;
use super::matrix::Cell;
use crate::text::grid::shorten;
use crate::text::numbers::{
    UNCERTAIN, amount_with_digits, format_metric_value, interval_with_digits, is_uncertain,
    missing_text, range,
};

/// The length limit for namespace, flow, location, and fault names. Longer names are truncated in
/// the middle.
const MAX_NAME_CHARS: usize = 24;

/// The value of an event that the design rules out.
pub(super) const NEVER: &str = "never";
/// The value of an event that the trials didn't observe.
pub(super) const NONE_SEEN: &str = "0";

/// The incidents that divide a run's cases into phases.
pub(super) struct Incidents {
    names: Vec<String>,
    /// The word used for these incidents in labels: `fault`, `peak`, `cold start`, or `incident` if
    /// the kinds are mixed.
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

    pub(super) fn has_timed(&self) -> bool {
        !self.names.is_empty()
    }

    /// Returns `true` if an incident or a daily curve divides the trials into phases.
    pub(super) fn has_phases(&self) -> bool {
        self.has_timed() || self.has_daily_curve
    }

    pub(super) fn has_multiple(&self) -> bool {
        self.names.len() > 1
    }

    /// Returns `true` if any incident is a peak or cold start. Also returns `true` if there are no
    /// incidents.
    pub(super) fn may_add_load(&self) -> bool {
        self.noun != "fault"
    }

    /// Describes a phase, such as `during the fault`.
    pub(super) fn describe_phase(&self, phase: &Phase) -> String {
        let name = match &phase.incident {
            Some(name) if self.has_multiple() => Some(short_name(name)),
            _ => None,
        };
        let generic_name = format!(
            "the {}{}",
            self.noun,
            if self.has_multiple() { "s" } else { "" }
        );
        match (phase.stage, name) {
            (Stage::BusiestHour, _) => "in the busiest hour".to_owned(),
            (Stage::Recovery, Some(name)) => format!("in recovery from {name}"),
            (Stage::Recovery, None) => "in recovery".to_owned(),
            (stage, name) => format!("{} {}", stage.name(), name.unwrap_or(generic_name)),
        }
    }
}

impl DecidedRun<'_> {
    /// Returns a metric label qualified by flow, namespace, and location, e.g.,
    /// `stale reads in pages` for the `pages` namespace. If given, `value` supplies qualifiers that
    /// `selector` doesn't specify.
    pub(super) fn label(&self, selector: &MetricSelector, value: Option<&MetricValue>) -> String {
        selector.metric.label() + &self.qualifiers(selector, value)
    }

    /// Returns the suffix that [`DecidedRun::label`] appends to the metric name. The suffix is
    /// either empty or starts with a space.
    pub(super) fn qualifiers(
        &self,
        selector: &MetricSelector,
        value: Option<&MetricValue>,
    ) -> String {
        let case = self.candidate(0).case();
        let mut flow = selector.flow.as_ref();
        let mut namespace = selector.namespace.as_ref();
        let mut location = selector.single_location();

        // If even the worst value is zero, all flows, namespaces, and locations tie, so don't name
        // one.
        if let Some(value) = value.filter(|value| value.value() > 0.0) {
            let has_other_namespaces = |name: &&String| {
                case.namespaces
                    .iter()
                    .any(|namespace| namespace.name != **name)
            };
            if case.flows.len() > 1 {
                flow = flow.or(value.flow.as_ref());
            }
            namespace = namespace.or(value.namespace.as_ref().filter(has_other_namespaces));
            location = location.or(value.location.as_deref());
        }

        let location_label = |name| shorten(&self.names.location(name), MAX_NAME_CHARS);
        let mut text = String::new();
        text.extend(flow.map(|name| format!(" of {}", short_name(name))));
        text.extend(namespace.map(|name| format!(" in {}", short_name(name))));
        text.extend(match (location, &selector.locations) {
            (Some(name), _) => Some(format!(
                " {} {}",
                if namespace.is_some() { "at" } else { "in" },
                location_label(name)
            )),
            (None, LocationFilter::Each) => Some(" at the worst location".to_owned()),
            (None, LocationFilter::Side(names)) => Some(format!(
                " on the {} side",
                names
                    .first()
                    .map_or_else(|| "worse".to_owned(), |name| location_label(name))
            )),
            (None, LocationFilter::Together | LocationFilter::One(_)) => None,
        });
        text
    }

    /// Describes the period that a metric covers, e.g., `during the fault`. If `value` is given,
    /// names the phase in which it was measured. Returns `None` if the period needs no label.
    pub(super) fn period_label(
        &self,
        selector: &MetricSelector,
        value: Option<&MetricValue>,
    ) -> Option<String> {
        let incidents = &self.incidents;
        match (&selector.period, value) {
            (TimeFilter::Phase(phase), _) => Some(incidents.describe_phase(phase)),
            // If even the worst value is zero, all phases tie, so don't name one.
            (_, Some(value))
                if value.value() == 0.0 && selector.metric.polarity() == Polarity::Lower =>
            {
                None
            }
            (_, Some(value)) => value
                .phase
                .as_ref()
                .map(|phase| incidents.describe_phase(phase)),
            (TimeFilter::Worst, None)
                if selector.metric.is_time_average() && incidents.has_phases() =>
            {
                Some("in the worst phase".to_owned())
            }
            (TimeFilter::Worst | TimeFilter::Normal, None) => None,
        }
    }

    /// Returns the metric label followed by its period, e.g., `stale reads during the fault`.
    pub(super) fn title(&self, selector: &MetricSelector, value: Option<&MetricValue>) -> String {
        let label = self.label(selector, value);
        match self.period_label(selector, value) {
            Some(period) => format!("{label} {period}"),
            None => label,
        }
    }

    /// Formats a value with its unit and enough precision to distinguish it from the metric's
    /// thresholds. If the metric counts adverse events, such as stale reads, a guaranteed zero prints as
    /// [`NEVER`] and a merely observed one as [`NONE_SEEN`].
    pub(super) fn value_text(&self, metric: MetricKey, value: &MetricValue) -> String {
        if value.value() > 0.0 || value.is_lower_bound || !counts_events(metric) {
            self.number_text(metric, value)
        } else if !value.is_guaranteed {
            NONE_SEEN.to_owned()
        } else if metric.unit() == Unit::Seconds {
            self.number_text(metric, value)
        } else {
            NEVER.to_owned()
        }
    }

    /// Formats a value numerically even if it is zero, for sentences where "never" wouldn't fit.
    pub(super) fn number_text(&self, metric: MetricKey, value: &MetricValue) -> String {
        let text = format_metric_value(metric, value, self.extra_digits(metric, value.value()));
        if metric.name != MetricName::BlockedTime || value.value() == 0.0 {
            return text;
        }

        let start = Time::ZERO + (Duration::DAY - Duration::from_secs_f64(value.value()));
        format!("{text} from {} UTC", start.time_of_day())
    }

    /// Formats a value for display without its confidence interval, adding an uncertainty marker if
    /// the interval is very wide.
    pub(super) fn text_without_interval(&self, metric: MetricKey, value: &MetricValue) -> String {
        let mark = if is_uncertain(metric, value) {
            UNCERTAIN
        } else {
            ""
        };
        format!("{mark}{}", self.value_text(metric, value))
    }

    /// Formats a value's confidence interval at the same precision as [`DecidedRun::value_text`].
    /// Returns an empty string if there is no useful interval to show.
    pub(super) fn interval_text(&self, metric: MetricKey, value: &MetricValue) -> String {
        interval_with_digits(metric, value, self.extra_digits(metric, value.value()))
    }

    fn extra_digits(&self, metric: MetricKey, number: f64) -> u8 {
        let thresholds = self
            .thresholds
            .iter()
            .filter(|threshold| threshold.selector.metric == metric);
        let digits =
            thresholds.map(|threshold| digits_to_distinguish(metric, number, threshold.limit));
        digits.max().unwrap_or(0)
    }

    /// Formats tied values as a range, e.g., `243–253 ms`.
    pub(super) fn range_text<'v>(
        &self,
        metric: MetricKey,
        values: impl Iterator<Item = &'v MetricValue>,
    ) -> String {
        let extremes = values.minmax_by(|a, b| {
            let by_value = a.value().total_cmp(&b.value());
            by_value.then(b.is_guaranteed.cmp(&a.is_guaranteed))
        });
        let Some((low, high)) = extremes.into_option() else {
            return String::new();
        };
        if high.value() == 0.0 {
            return self.value_text(metric, high);
        }
        range(
            &self.number_text(metric, low),
            &self.number_text(metric, high),
        )
    }

    /// Formats a cell's value, or the reason the value is missing.
    pub(super) fn cell_text(&self, cell: &Cell) -> String {
        match &cell.value {
            Ok(value) => self.value_text(cell.selector.metric, value),
            Err(missing) => missing_text(*missing).to_owned(),
        }
    }

    /// Formats the range of values that leaves a threshold undecided, such as `79.2–80.6%` or `≤ 18 s`.
    /// Returns `None` if the value has no such range.
    pub(super) fn undecided_range(&self, metric: MetricKey, value: &MetricValue) -> Option<String> {
        let (low, high) = value.estimate.interval?;
        let digits = [low, value.value(), high].map(|number| self.extra_digits(metric, number));
        let digits = digits.into_iter().max()?;
        let [low, high_text] = [low, high].map(|bound| amount_with_digits(metric, bound, digits));
        if high.is_infinite() {
            None
        } else if metric.is_maximum() || value.is_lower_bound {
            Some(format!("≤ {high_text}"))
        } else {
            Some(range(&low, &high_text))
        }
    }

    /// Returns the dominant cause behind a metric's `value` in `case`, if there is one.
    pub(super) fn cause(
        &self,
        case: usize,
        selector: &MetricSelector,
        value: &MetricValue,
    ) -> Option<String> {
        let candidate = self.candidate(case);
        if selector.metric == MetricKey::UTILIZATION {
            let load = Derived::HottestKey.value(candidate, selector.metric, value)?;
            let load = self.number_text(selector.metric, &load);
            return Some(format!("a hot key, which fills {load} of one machine"));
        }

        let main_cause = candidate.main_cause(selector);
        let misses_own_write = selector.metric.name == MetricName::ReadYourWritesViolations
            || main_cause == Some(MainCause::Failure(Stat::ReadYourWrites));
        if misses_own_write
            && value.value() > 0.0
            && let Some(write_through) = candidate.case().deciding_write_through(selector)
        {
            return Some(format!(
                "the preset's assumed write_through = {}",
                write_through.as_f64()
            ));
        }

        let label = match main_cause? {
            MainCause::Stale(cause) => cause_label(cause),
            MainCause::Failure(cause) => cause.label(),
        };
        Some(label.to_owned())
    }
}

/// Returns true if the metric measures something that a run may or may not observe, such as errors.
pub(super) fn counts_events(metric: MetricKey) -> bool {
    let is_rate = metric.unit() == Unit::Fraction && metric.polarity() == Polarity::Lower;
    metric.counts_failures()
        || metric == MetricKey::MAX_STALENESS
        || is_rate && metric.name != MetricName::Utilization
}

pub(super) fn short_name(name: &str) -> String {
    shorten(&escape(name), MAX_NAME_CHARS)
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
