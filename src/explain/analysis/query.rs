//! Which reads or flows to explain, by the names that a user knows.

use std::ops::Range;

use edgelag_base::{Duration, FlowIx, KeyId, LocationIx, NamespaceIx, Time};
use edgelag_model::case::{Case, Trace};
use edgelag_model::topology;
use edgelag_scenario::Scenario;
use edgelag_scenario::text::{escape, parse_quantity};

use super::error::{NameKind, WhyError};
use super::selection::ReadSelector;

/// Which stale reads or failed flows to explain. The default is a typical failed flow in the first
/// trial of the first case that has any, or else a lost update or stale read. Fixes are tested
/// for the client of the first flow, or for the namespace of the first read.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct WhyQuery {
    /// The label of a point of a sweep, or the name of a variant.
    pub case: Option<String>,
    /// The number of the trial, from 0.
    pub trial: u32,
    /// Explains failed flows of the client with this name. The other criteria then select among
    /// them; without it, any criterion selects reads.
    pub client: Option<String>,
    /// Only reads of this namespace.
    pub namespace: Option<String>,
    /// Only reads from this location, given by its code or its city.
    pub location: Option<String>,
    /// Only reads of this key: its name in a trace, or its number, from 0.
    pub key: Option<String>,
    /// The start of the read, in the trial (`322.5s`) or as written in the trace. If no read
    /// started then, the nearest stale one is explained.
    pub at: Option<String>,
    /// Selects one typical read for each cause, instead of a typical read, the most overdue one,
    /// and one for each other cause.
    pub each_cause: bool,
    /// How many of the selected reads are explained; by default one, or all with `each_cause`.
    pub count: Option<usize>,
}

impl WhyQuery {
    /// The namespace, key and location in words, such as ` of key 3 in FRA`; empty without any.
    pub fn describe_filters(&self) -> String {
        let mut suffix = String::new();
        if let Some(namespace) = &self.namespace {
            suffix += &format!(" of namespace {}", escape(namespace));
        }
        if let Some(key) = &self.key {
            suffix += &format!(" of key {}", escape(key));
        }
        if let Some(location) = &self.location {
            suffix += &format!(" in {}", escape(location));
        }
        suffix
    }

    /// The positions of the cases in which to look for stale reads.
    pub(super) fn cases(&self, scenario: &Scenario) -> Result<Range<usize>, WhyError> {
        let Some(label) = &self.case else {
            return Ok(0..scenario.cases.len());
        };
        let labels: Vec<&str> = scenario.cases.iter().map(|case| &*case.label).collect();
        let position = find_name(NameKind::Case, label, &labels)?;
        Ok(position..position + 1)
    }

    /// Whether it asks for failed flows, if there are any.
    pub(super) fn prefers_flows(&self) -> bool {
        let criteria = [&self.namespace, &self.location, &self.key, &self.at];
        let selects_reads = criteria.iter().any(|criterion| criterion.is_some())
            || self.each_cause
            || self.count.is_some();
        self.client.is_some() || !selects_reads
    }

    /// The flow that it names, if any.
    pub(super) fn named_flow(&self, case: &Case) -> Result<Option<FlowIx>, WhyError> {
        let Some(name) = &self.client else {
            return Ok(None);
        };
        let (flows, names): (Vec<FlowIx>, Vec<&str>) = case
            .indexed_flows()
            .map(|(index, flow)| (index, &*flow.name))
            .unzip();
        Ok(Some(flows[find_name(NameKind::Client, name, &names)?]))
    }

    /// Looks up the names in a case.
    pub(super) fn selector(&self, case: &Case) -> Result<ReadSelector, WhyError> {
        let mut selector = ReadSelector {
            each_cause: self.each_cause,
            ..ReadSelector::default()
        };

        if let Some(name) = &self.namespace {
            let names: Vec<&str> = case
                .namespaces
                .iter()
                .map(|namespace| &*namespace.name)
                .collect();
            let position = find_name(NameKind::Namespace, name, &names)?;
            selector.namespace = Some(NamespaceIx::from_position(position));
        }
        if let Some(name) = &self.location {
            selector.location = Some(find_location(name, case)?);
        }
        if let Some(name) = &self.key {
            select_key(name, case, &mut selector)?;
        }
        if let Some(time) = &self.at {
            select_time(time, case, &mut selector)?;
        }
        Ok(selector)
    }
}

fn find_name(kind: NameKind, name: &str, known: &[&str]) -> Result<usize, WhyError> {
    let position = known.iter().position(|other| *other == name);
    position.ok_or_else(|| WhyError::UnknownName {
        kind,
        name: name.to_owned(),
        known: known.iter().map(|&other| other.to_owned()).collect(),
    })
}

/// The location with this name, or that of a city, a metropolitan area or another airport.
fn find_location(name: &str, case: &Case) -> Result<LocationIx, WhyError> {
    if let Some(location) = topology::find_location(&case.locations, name) {
        return Ok(location);
    }

    let codes: Vec<&str> = case
        .locations
        .iter()
        .map(|location| &*location.name)
        .collect();
    find_name(NameKind::Location, name, &codes).map(LocationIx::from_position)
}

/// Selects the key with this name and, if only one namespace has it, that namespace. Traces name
/// their keys; other keys have numbers.
fn select_key(name: &str, case: &Case, selector: &mut ReadSelector) -> Result<(), WhyError> {
    let mut matches = Vec::new();
    let mut all_numbered = true;
    let mut max_keys = 0;
    for (position, namespace) in case.namespaces.iter().enumerate() {
        let index = NamespaceIx::from_position(position);
        if selector.namespace.is_some_and(|only| only != index) {
            continue;
        }

        let keys = namespace.catalog.count();
        max_keys = max_keys.max(keys);
        if let Some(trace_keys) = case.traced_keys(index) {
            all_numbered = false;
            matches.extend(trace_keys.find(name.as_bytes()).map(|key| (index, key)));
        } else if let Ok(number) = name.parse::<u32>()
            && (number as usize) < keys
        {
            matches.push((index, KeyId(number)));
        }
    }

    let key = name.to_owned();
    match matches[..] {
        [(namespace, key)] => {
            selector.namespace = Some(namespace);
            selector.key = Some(key);
            Ok(())
        }
        [(_, key), ..] if all_numbered => {
            selector.key = Some(key);
            Ok(())
        }
        [_, ..] => Err(WhyError::AmbiguousKey { key }),
        [] if all_numbered => Err(WhyError::UnknownKey {
            key,
            keys: max_keys,
        }),
        [] => Err(WhyError::KeyNotInTrace { key }),
    }
}

/// Selects a time of the trial, or one as written in the trace of the clients that are selected.
fn select_time(text: &str, case: &Case, selector: &mut ReadSelector) -> Result<(), WhyError> {
    let duration_error = match parse_quantity::<Duration>(text) {
        Ok(since_start) => {
            selector.at = Some(Time::ZERO + since_start);
            return Ok(());
        }
        Err(problem) => problem,
    };

    let traces = selected_traces(case, selector);
    for trace in &traces {
        if let Some((time, resolution)) = trace.time_in_trial(text)
            && time < case.duration
        {
            selector.at = Some(time);
            selector.resolution = resolution;
            return Ok(());
        }
    }

    let trace_with_time = traces.iter().find(|trace| trace.is_timestamp(text));
    let problem = match (trace_with_time, duration_error.help) {
        (Some(trace), _) => format!(
            "the trial covers only {} s of {}, from {}",
            case.duration.as_secs_f64(),
            escape(&trace.file),
            trace.describe_start().as_deref().unwrap_or("0 s")
        ),
        (None, Some(help)) => format!("{}; {help}", duration_error.message),
        (None, None) => duration_error.message,
    };
    Err(WhyError::InvalidTime {
        time: text.to_owned(),
        problem,
        suggests_trace: trace_with_time.is_none() && !traces.is_empty(),
    })
}

fn selected_traces<'a>(case: &'a Case, selector: &ReadSelector) -> Vec<&'a Trace> {
    let ReadSelector {
        namespace,
        location,
        ..
    } = *selector;

    case.client_groups
        .iter()
        .filter(|group| namespace.is_none_or(|only| only == group.namespace))
        .filter(|group| location.is_none_or(|only| group.at.contains(&only)))
        .filter_map(|group| group.trace.as_ref())
        .collect()
}
