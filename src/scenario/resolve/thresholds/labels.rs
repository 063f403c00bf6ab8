//! Validates and applies a threshold's label filters, such as
//! `{namespace="kv", location="Frankfurt"}`.

use edgelag_model::case::{
    Case, EACH_LOCATION, LocationFilter, MetricKey, MetricName, MetricSelector, Stage,
    TimeCoverage, TimeFilter, UnknownPhase,
};
use edgelag_model::topology::find_location;

use crate::resolve::thresholds::syntax::{LabelMatcher, Lexeme, ThresholdError};
use crate::text::nearest;

/// Help messages truncate name lists to this length.
const MAX_LISTED_NAMES: usize = 12;

const LABEL_KEYS: [&str; 6] = ["namespace", "client", "location", "op", "tier", "during"];

/// Matches all namespaces. `summary.csv` uses the same notation.
const WILDCARD: &str = "*";

/// The scope in which a threshold's names are resolved.
pub(crate) struct ThresholdContext<'c> {
    pub(super) namespaces: Vec<&'c str>,
    /// The resolved case. If resolution failed, this is `None`, and client, location, and incident
    /// names aren't validated.
    pub(super) case: Option<&'c Case>,
}

impl<'c> ThresholdContext<'c> {
    pub(crate) fn new(case: &'c Case) -> ThresholdContext<'c> {
        ThresholdContext {
            namespaces: case
                .namespaces
                .iter()
                .map(|namespace| namespace.name.as_str())
                .collect(),
            case: Some(case),
        }
    }

    pub(crate) fn without_case(namespaces: Vec<&'c str>) -> ThresholdContext<'c> {
        ThresholdContext {
            namespaces,
            case: None,
        }
    }
}

/// A threshold's label matchers, at most one per key.
#[derive(Default)]
pub(super) struct ThresholdLabels<'t> {
    namespace: Option<LabelMatcher<'t>>,
    client: Option<LabelMatcher<'t>>,
    location: Option<LabelMatcher<'t>>,
    during: Option<LabelMatcher<'t>>,
    /// Left for the caller to resolve, like `tier`, because it's part of the metric key.
    pub(super) op: Option<LabelMatcher<'t>>,
    pub(super) tier: Option<LabelMatcher<'t>>,
}

impl<'t> ThresholdLabels<'t> {
    pub(super) fn new(
        matchers: Vec<LabelMatcher<'t>>,
    ) -> Result<ThresholdLabels<'t>, ThresholdError> {
        let mut labels = ThresholdLabels::default();
        for matcher in matchers {
            let slot = match matcher.key.text {
                "namespace" => &mut labels.namespace,
                "client" => &mut labels.client,
                "location" => &mut labels.location,
                "op" => &mut labels.op,
                "tier" => &mut labels.tier,
                "during" => &mut labels.during,
                _ => return Err(unknown_label_error(&matcher.key)),
            };
            if slot.is_some() {
                let message = format!("`{}` is specified twice", matcher.key.text);
                return Err(ThresholdError::new(matcher.key.range, message));
            }
            *slot = Some(matcher);
        }
        Ok(labels)
    }

    /// Returns the unresolved `location` label value, if any.
    pub(super) fn location(&self) -> Option<&str> {
        Some(&self.location.as_ref()?.value)
    }

    /// Builds a selector that filters `metric` by these labels. Error messages refer to the metric
    /// as `name`.
    pub(super) fn select(
        &self,
        metric: MetricKey,
        name: &str,
        context: &ThresholdContext,
    ) -> Result<MetricSelector, ThresholdError> {
        let mut selector = MetricSelector::new(metric);

        if let Some(label) = &self.namespace
            && label.value != WILDCARD
        {
            if metric.name == MetricName::Egress {
                return Err(unsupported_label_error(
                    label,
                    name,
                    "all namespaces combined",
                ));
            }
            if metric.is_flow_metric() {
                let error = unsupported_label_error(label, name, "whole flows");
                return Err(error.help("select the flows of one client with `client`"));
            }
            if !context.namespaces.contains(&label.value.as_str()) {
                return Err(unknown_name_error(label, "namespace", &context.namespaces));
            }
            selector = selector.in_namespace(&label.value);
        }

        if let Some(label) = &self.client {
            if !metric.is_flow_metric() {
                return Err(unsupported_label_error(label, name, "all clients combined"));
            }
            check_has_steps(label, context)?;
            selector = selector.in_flow(&label.value);
        }

        if let Some(label) = &self.location {
            selector.locations = resolve_location_filter(label, context)?;
            if metric.definition().location_stats.is_empty() {
                return Err(unsupported_label_error(
                    label,
                    name,
                    "all locations combined",
                ));
            }
        }

        if let Some(label) = &self.during {
            selector.period = resolve_time_filter(label, context)?;
            if matches!(
                metric.coverage(),
                TimeCoverage::Case | TimeCoverage::SteadyCase
            ) {
                return Err(unsupported_label_error(label, name, "normal operation"));
            }
        }
        Ok(selector)
    }
}

/// Checks that the `client` label refers to a client group that defines `steps`.
fn check_has_steps(
    client: &LabelMatcher,
    context: &ThresholdContext,
) -> Result<(), ThresholdError> {
    let Some(case) = context.case else {
        return Ok(());
    };

    let flows = case.indexed_flows();
    let names: Vec<&str> = flows.map(|(_, flow)| flow.name.as_str()).collect();
    if names.contains(&client.value.as_str()) {
        return Ok(());
    }
    if names.is_empty() {
        let error = ThresholdError::new(client.value_range.clone(), "no client has `steps`");
        return Err(error.help("only clients with `steps` have flows"));
    }
    Err(unknown_name_error(
        client,
        "client with steps named",
        &names,
    ))
}

fn unknown_label_error(key: &Lexeme) -> ThresholdError {
    let help = match nearest(key.text, &LABEL_KEYS) {
        Some(similar) => format!("did you mean `{similar}`?"),
        None => "labels are namespace, client, location, op, tier and during".to_owned(),
    };
    ThresholdError::new(key.range.clone(), format!("unknown label `{}`", key.text)).help(help)
}

/// Builds the error for a label that doesn't apply because metric `name` is only reported for
/// `scope`.
fn unsupported_label_error(label: &LabelMatcher, name: &str, scope: &str) -> ThresholdError {
    let message = format!("`{name}` is reported only for {scope}");
    ThresholdError::new(label.value_range.clone(), message)
        .help(format!("remove `{}`", label.key.text))
}

fn resolve_location_filter(
    label: &LabelMatcher,
    context: &ThresholdContext,
) -> Result<LocationFilter, ThresholdError> {
    let name = label.value.as_str();
    if name == WILDCARD {
        let message = "`*` could mean all locations combined, or each of them";
        let help = "remove `location` to combine them, or use location=\"each\"";
        return Err(ThresholdError::new(label.value_range.clone(), message).help(help));
    }
    if name == EACH_LOCATION {
        return Ok(LocationFilter::Each);
    }
    let Some(case) = context.case else {
        return Ok(LocationFilter::One(name.to_owned()));
    };

    if let Some(location) = find_location(&case.locations, name) {
        return Ok(LocationFilter::One(case.locations[location].name.clone()));
    }

    let codes: Vec<&str> = case
        .locations
        .iter()
        .map(|location| location.name.as_str())
        .collect();
    Err(unknown_name_error(label, "location", &codes))
}

fn resolve_time_filter(
    label: &LabelMatcher,
    context: &ThresholdContext,
) -> Result<TimeFilter, ThresholdError> {
    match context
        .case
        .map(|case| case.phase(Stage::During, &label.value))
    {
        None | Some(Ok(_)) => Ok(TimeFilter::during(&label.value)),
        Some(Err(UnknownPhase::NoSuchIncident { known, .. })) if known.is_empty() => {
            let message = "the scenario has no scheduled fault, peak, or cold start";
            Err(ThresholdError::new(label.value_range.clone(), message).help("remove `during`"))
        }
        Some(Err(UnknownPhase::NoSuchIncident { known, .. })) => {
            let names: Vec<&str> = known.iter().map(String::as_str).collect();
            let error = unknown_name_error(label, "scheduled fault or peak", &names);
            Err(error.help("without `during`, a threshold applies to every phase"))
        }
        Some(Err(error)) => Err(ThresholdError::new(
            label.value_range.clone(),
            error.to_string(),
        )),
    }
}

/// Builds the error for a label value that isn't among `candidates`. The help suggests the closest
/// candidate, or lists the candidates if none is close.
fn unknown_name_error(label: &LabelMatcher, kind: &str, candidates: &[&str]) -> ThresholdError {
    let help = if let Some(similar) = nearest(&label.value, candidates) {
        format!("did you mean `{similar}`?")
    } else if candidates.len() > MAX_LISTED_NAMES {
        let (listed, more) = candidates.split_at(MAX_LISTED_NAMES);
        format!(
            "available names: {} and {} more",
            listed.join(", "),
            more.len()
        )
    } else {
        format!("available names: {}", candidates.join(", "))
    };

    let message = format!("the scenario has no {kind} `{}`", label.value);
    ThresholdError::new(label.value_range.clone(), message).help(help)
}
