//! Converts the arguments of `edgelag why` to a selection of reads.

use crate::args::WhyArgs;
use crate::failure::CliError;
use crate::output::pluralize;
use crate::why::time;
use edgelag_core::base::{KeyId, LocationIx, NamespaceIx, Span, Time};
use edgelag_core::case::{Case, Population, Trace};
use edgelag_core::model::topology::locations_named;
use edgelag_experiment::why::ReadSelector;
use edgelag_scenario::text::{escape, nearest};

/// The selection of reads.
///
/// # Errors
/// If the case does not have the namespace, location or key.
pub(crate) fn read_selector(args: &WhyArgs, case: &Case) -> Result<ReadSelector, CliError> {
    let namespaces: Vec<&str> = case
        .namespaces
        .iter()
        .map(|namespace| namespace.name.as_str())
        .collect();
    let locations: Vec<&str> = case
        .locations
        .iter()
        .map(|place| place.name.as_str())
        .collect();
    let namespace = args
        .namespace
        .as_ref()
        .map(|name| find("namespace", name, &namespaces))
        .transpose()?
        .map(NamespaceIx::from_position);
    let location = args
        .location
        .as_ref()
        .map(|name| find_location(name, &locations))
        .transpose()?;
    let (namespace, key) = match &args.key {
        None => (namespace, None),
        Some(key) => {
            find_key(key, namespace, case).map(|(namespace, key)| (namespace, Some(key)))?
        }
    };
    let is_selected = |clients: &Population| {
        namespace.is_none_or(|namespace| namespace == clients.namespace)
            && location.is_none_or(|at| clients.at.contains(&LocationIx::from_position(at)))
    };
    let at = args
        .at
        .as_ref()
        .map(|at| start_time(at, case, is_selected))
        .transpose()?;
    let (at, resolution) = at.map_or((None, Span::ZERO), |(at, resolution)| {
        (Some(at), resolution)
    });
    Ok(ReadSelector {
        namespace,
        location: location.map(LocationIx::from_position),
        key,
        at,
        resolution,
        each_cause: args.each_cause,
    })
}

/// A time of the trial, or one as written in the trace of the selected clients, with the resolution
/// of the trace.
fn start_time(
    text: &str,
    case: &Case,
    is_selected: impl Fn(&Population) -> bool,
) -> Result<(Time, Span), CliError> {
    let selected = case
        .populations
        .iter()
        .filter(|clients| is_selected(clients));
    let traces: Vec<&Trace> = selected
        .filter_map(|clients| clients.trace.as_ref())
        .collect();
    time(text)
        .map(|at| (Time::ZERO + at, Span::ZERO))
        .or_else(|problem| {
            let mut in_traces = traces.iter().filter_map(|trace| trace.time_in_trial(text));
            in_traces.find(|(at, _)| *at < case.horizon).ok_or_else(|| {
                let problem = match traces.iter().find(|trace| trace.is_time(text)) {
                    Some(trace) => {
                        let (seconds, file) =
                            (trace.recorded_seconds(case.horizon), escape(&trace.file));
                        let start = trace.describe_start().unwrap_or_else(|| "0 s".to_owned());
                        format!("the trial covers only {seconds} s of {file}, from {start}")
                    }
                    None if traces.is_empty() => problem,
                    None => format!("{problem}\n  = help: or write it as in the trace"),
                };
                CliError::user(format!("--at {}: {problem}", escape(text)))
            })
        })
}

/// The maximum number of names in the help text.
const MAX_LISTED: usize = 20;

/// The location with this name, or that of a city, a metropolitan area or another airport.
fn find_location(name: &str, codes: &[&str]) -> Result<usize, CliError> {
    let position = |code: &str| codes.iter().position(|other| *other == code);
    let by_other_name = || {
        locations_named(name)
            .iter()
            .find_map(|location| position(location.name))
    };
    position(name)
        .or_else(by_other_name)
        .map_or_else(|| find("location", name, codes), Ok)
}

fn find(kind: &str, name: &str, names: &[&str]) -> Result<usize, CliError> {
    if let Some(index) = names.iter().position(|other| *other == name) {
        return Ok(index);
    }
    let help = if let Some(similar) = nearest(name, names) {
        format!("did you mean `{}`?", escape(similar))
    } else {
        let more = names.len().saturating_sub(MAX_LISTED);
        let more = if more > 0 {
            format!(" and {more} more")
        } else {
            String::new()
        };
        let listed: Vec<String> = names
            .iter()
            .take(MAX_LISTED)
            .map(|name| escape(name))
            .collect();
        format!("available: {}{more}", listed.join(", "))
    };
    Err(CliError::user(format!(
        "unknown {kind} `{}`\n  = help: {help}",
        escape(name)
    )))
}

/// The key with this name, and its namespace; `None` if the key belongs to all selected namespaces.
/// Traces name their keys, other keys have numbers.
fn find_key(
    name: &str,
    namespace: Option<NamespaceIx>,
    case: &Case,
) -> Result<(Option<NamespaceIx>, KeyId), CliError> {
    let all = (0..case.namespaces.len()).map(NamespaceIx::from_position);
    let selected: Vec<NamespaceIx> = all
        .filter(|at| namespace.is_none_or(|only| only == *at))
        .collect();
    let count = |at: NamespaceIx| case.namespaces[at].catalogue.count();
    let find = |at: NamespaceIx| match case.traced_keys(at) {
        Some(traced) => traced.find(name.as_bytes()),
        None => name
            .parse()
            .ok()
            .filter(|&number: &u32| (number as usize) < count(at))
            .map(KeyId),
    };
    let found: Vec<_> = selected
        .iter()
        .filter_map(|&at| Some((at, find(at)?)))
        .collect();
    let are_numbered = selected.iter().all(|&at| case.traced_keys(at).is_none());
    match found[..] {
        [(at, key)] => Ok((Some(at), key)),
        [(_, key), ..] if are_numbered => Ok((None, key)),
        [_, ..] => Err(CliError::user(format!(
            "several namespaces have a key {}\n  = help: select one of them with --namespace",
            escape(name)
        ))),
        [] if are_numbered => Err(CliError::user(format!(
            "key {} does not exist: there are {}, numbered from 0 by decreasing popularity",
            escape(name),
            pluralize(
                selected.iter().map(|&at| count(at)).max().unwrap_or(0),
                "key"
            )
        ))),
        [] => Err(CliError::user(format!(
            "key {} does not exist: it is not in the trace",
            escape(name)
        ))),
    }
}
