//! Resolves the user-facing names and times in a `why` query against a scenario.

use std::ops::Range;

use edgelag_base::{ClientGroupIx, Duration, FlowIx, KeyId, LocationIx, NamespaceIx, Time};
use edgelag_model::case::{Case, Trace};
use edgelag_model::topology;
use edgelag_model::workload::OpKind;
use edgelag_scenario::Scenario;
use edgelag_scenario::text::{escape, parse_quantity};

use super::error::{NameKind, WhyError};
use super::selection::ReadSelector;

/// Specifies which stale reads or failed flows to explain.
///
/// The default query picks a typical failed flow from the first case that has one in trial 0, and
/// falls back to a lost update or a stale read. Suggested fixes target the first example: its
/// client for a failed flow, or its namespace for a stale read.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct WhyQuery {
    /// A sweep point label or variant name.
    pub case: Option<String>,
    /// The zero-based trial number.
    pub trial: u32,
    /// The client whose failed flows or lost updates to explain. When this is set, the other filters
    /// apply to those, except that `at` selects no update. Otherwise, they apply to reads.
    pub client: Option<String>,
    /// Restricts the query to one namespace.
    pub namespace: Option<String>,
    /// Restricts the query to one client location, by code or city name.
    pub location: Option<String>,
    /// Restricts the query to one key, by zero-based index or by its name in a trace file.
    pub key: Option<String>,
    /// The read's start time, as a trial offset (`322.5s`) or a trace file timestamp. If no read
    /// started then, the query picks the nearest stale read.
    pub at: Option<String>,
    /// Selects one typical read per cause. The default selection is a typical read, the stalest
    /// read, and one read per remaining cause.
    pub each_cause: bool,
    /// The maximum number of examples to explain. Defaults to one, or to no limit with
    /// `each_cause`.
    pub count: Option<usize>,
}

/// A client that a query can ask about.
#[derive(Clone, Copy)]
pub(super) enum NamedClient {
    Flow(FlowIx),
    Updater(ClientGroupIx),
}

impl WhyQuery {
    /// Formats the namespace, key, and location filters as a message suffix, such as
    /// ` of key 3 in FRA`. Returns an empty string if none is set.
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

    /// Returns the range of case indices to search.
    pub(super) fn cases(&self, scenario: &Scenario) -> Result<Range<usize>, WhyError> {
        let Some(label) = &self.case else {
            return Ok(0..scenario.cases.len());
        };
        let labels: Vec<&str> = scenario.cases.iter().map(|case| &*case.label).collect();
        let position = find_name(NameKind::Case, label, &labels)?;
        Ok(position..position + 1)
    }

    /// Returns true if the query prefers failed flows to stale reads.
    pub(super) fn prefers_flows(&self) -> bool {
        let criteria = [&self.namespace, &self.location, &self.key, &self.at];
        let selects_reads = criteria.iter().any(|criterion| criterion.is_some())
            || self.each_cause
            || self.count.is_some();
        self.client.is_some() || !selects_reads
    }

    /// Looks up the named client. Returns `Ok(None)` if the query doesn't name one.
    pub(super) fn named_client(&self, case: &Case) -> Result<Option<NamedClient>, WhyError> {
        let Some(name) = &self.client else {
            return Ok(None);
        };

        let flows = case.indexed_flows();
        let flows = flows.map(|(index, flow)| (NamedClient::Flow(index), &*flow.name));
        let updaters = case
            .client_groups
            .iter()
            .enumerate()
            .filter(|(_, group)| group.step.is_none() && group.mix.fraction(OpKind::Update) > 0.0)
            .map(|(position, group)| {
                let index = ClientGroupIx::from_position(position);
                (NamedClient::Updater(index), &*group.name)
            });

        let (clients, names): (Vec<NamedClient>, Vec<&str>) = flows.chain(updaters).unzip();
        Ok(Some(clients[find_name(NameKind::Client, name, &names)?]))
    }

    /// Builds a read selector by resolving the query's filters against `case`.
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

/// Looks up a location by name or alias (a city, metro area, or alternate airport).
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

/// Sets the selector's key. If only one namespace contains that key, selects that namespace too.
/// Keys from trace files match by name, and all others by index.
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

/// Sets the selector's time. Parses `text` as a trial offset first, then as a timestamp in the
/// selected clients' trace files.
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
            && time < case.plan.duration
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
            case.plan.duration.as_secs_f64(),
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
