//! Resolves all names of a scenario file and checks its values. Collects all errors.

pub(crate) mod capacity;
pub(crate) mod change_streams;
pub(crate) mod checked_traces;
pub(crate) mod client_keys;
pub(crate) mod faults;
pub(crate) mod flash_crowds;
pub(crate) mod gates;
pub(crate) mod joint_reads;
pub(crate) mod locations;
pub(crate) mod namespaces;
pub(crate) mod networks;
pub(crate) mod outages;
pub(crate) mod prices;
pub(crate) mod sessions;
pub(crate) mod sites;
pub(crate) mod traces;
pub(crate) mod traffic;
pub(crate) mod unknown_names;
pub(crate) mod visibility;
pub(crate) mod weights;

use std::ops::Range;

use crate::check::client_timeouts::check_client_timeouts;
use crate::check::faults::check_faults;
use crate::check::names::check_table_names;
use crate::check::refresh_ahead::check_refresh_ahead;
use crate::check::size_limits::check_pairs;
use crate::resolve::capacity::{check_capacities, take_capacities};
use crate::resolve::change_streams::{add_changes, change_stream, check_change_streams};
use crate::resolve::checked_traces::KnownTraces;
use crate::resolve::client_keys::set_client_keys;
use crate::resolve::faults::faults;
use crate::resolve::flash_crowds::flash_crowd;
use crate::resolve::gates::{KnownNames, objective, parse_gates};
use crate::resolve::joint_reads::keys_per_read;
use crate::resolve::locations::Locations;
use crate::resolve::namespaces::{NamedLocations, NamespaceContext};
use crate::resolve::networks::Networks;
use crate::resolve::outages::outages;
use crate::resolve::sites::{check_services, sites};
use crate::resolve::traces::Traces;
use crate::resolve::traffic::{Traffic, TrafficContext, traffic};
use crate::spec::file::{ClientSpec, NamespaceSpec, ScenarioFile};
use crate::start::set_start;
use crate::text::{Diagnostic, Diagnostics, Document, Files, quoted, suggestion};
use edgelag_core::base::limits::TRIALS;
use edgelag_core::base::{NamespaceIx, Time};
use edgelag_core::case::{Case, Namespace, Population, Uncertainty};
use edgelag_core::model::replication::CustomPolicies;
use edgelag_core::model::workload::{Keys, TraceKeys};

/// Files and parts that several cases of a scenario need. They are read and built once.
pub(crate) struct Common<'a> {
    pub(crate) files: &'a Files<'a>,
    policies: &'a CustomPolicies,
    networks: Networks,
    traces: KnownTraces,
}

impl<'a> Common<'a> {
    pub(crate) fn new(files: &'a Files<'a>, policies: &'a CustomPolicies) -> Common<'a> {
        Common {
            files,
            policies,
            networks: Networks::default(),
            traces: KnownTraces::default(),
        }
    }
}

/// Resolves a scenario file into a case.
///
/// # Errors
/// All errors that can be found.
pub(crate) fn resolve(
    file: &ScenarioFile,
    document: &Document,
    label: &str,
    common: &mut Common,
) -> Result<Case, Diagnostics> {
    common.traces.begin_case();
    let mut errors = Vec::new();
    check_times(file, &mut errors);
    check_names(file, &mut errors);
    check_refresh_ahead(file, document, &mut errors);
    let mut places = Locations::new(&file.locations, &mut errors);
    places.set_clients(file.client.values().map(|client| &client.at));
    let named: Vec<NamedLocations> = file
        .namespace
        .values()
        .map(|spec| NamedLocations::new(spec, &mut places, &mut errors))
        .collect();
    let mut traces = Traces::of(file, common.files, &mut common.traces, &mut errors);
    let mut populations: Vec<Population> = file
        .client
        .iter()
        .filter_map(|(name, spec)| {
            population(
                name.get_ref(),
                spec,
                file,
                &mut places,
                &mut traces,
                &mut errors,
            )
        })
        .collect();
    let keys = traces.share(file, &mut populations, &mut errors);
    add_changes(file, &mut populations);
    places.select_from_used();
    let (mut sites, site_tables, replaced_tables) = sites(&file.site, &mut places, &mut errors);
    let capacities = take_capacities(&mut sites);
    let network = common.networks.network(
        document,
        (&file.network, common.files),
        &mut places,
        &mut errors,
    );
    let namespace_names = file
        .namespace
        .keys()
        .map(|name| name.get_ref().as_str())
        .collect();
    let horizon = Time::ZERO + *file.horizon.get_ref();
    let faults = faults(
        &file.fault,
        &mut places,
        namespace_names,
        horizon,
        &mut errors,
    );
    let (Some(network), true) = (network, errors.is_empty()) else {
        return Err(
            Diagnostics::check(errors).expect_err("a network is missing only with a mistake")
        );
    };
    check_pairs(
        named.iter().map(NamedLocations::serving).sum(),
        places.used.len(),
        file,
    )?;
    let (mut namespaces, mut outage_faults) = (Vec::new(), Vec::new());
    for (at, ((name, spec), named)) in file.namespace.iter().zip(named).enumerate() {
        let its_populations: Vec<&Population> = populations
            .iter()
            .filter(|p| p.namespace.index() == at)
            .collect();
        let times = (
            Time::ZERO + file.warmup,
            Time::ZERO + *file.horizon.get_ref(),
        );
        let place_of = |field: &str| replication_place(document, name.get_ref(), field);
        let clients: Vec<&ClientSpec> = file.client.values().collect();
        let context = NamespaceContext {
            clients: &clients,
            populations: &its_populations,
            times,
            network: &network,
            sites: &sites,
            policies: common.policies,
            place_of: &place_of,
            faults: &faults,
        };
        let replicas = (NamespaceIx::from_position(at), &named.replicas[..]);
        outage_faults.extend(outages(
            &spec.outages,
            replicas,
            &mut places,
            horizon,
            &mut errors,
        ));
        let namespace = named.resolve(name.get_ref(), spec, &context, &places.used, &mut errors);
        namespaces.extend(namespace.map(|namespace| Namespace {
            catalogue: catalogue(spec, &keys[at], &mut errors).with_sizes(keys[at].sizes()),
            change_stream: change_stream((name.get_ref(), spec), file, &mut errors),
            ..namespace
        }));
    }
    set_client_keys(file, &namespaces, &mut populations, &mut errors);
    // Again, because only now are the keys known that clients write.
    add_changes(file, &mut populations);
    Diagnostics::check(std::mem::take(&mut errors))?;
    let mut case = Case {
        label: label.to_owned(),
        seed: file.seed,
        trials: *file.trials.get_ref(),
        warmup: Time::ZERO + file.warmup,
        horizon: Time::ZERO + *file.horizon.get_ref(),
        faults: faults
            .resolve(places.used.len())
            .into_iter()
            .chain(outage_faults)
            .collect(),
        locations: places.used.clone(),
        network,
        namespaces,
        populations,
        max_waiting: file.limits.waiting,
        sites,
        capacities,
        replaced_tables,
        gates: Vec::new(),
        objective: None,
        uncertainty: Uncertainty::default(),
    };
    set_start(&mut case, file.start);
    check_services(&file.site, &site_tables, &case, document, &mut errors);
    check_faults(&case, file, &mut errors);
    check_change_streams(&case, file, &mut errors);
    check_capacities(&case, file.site.values(), &mut places, &mut errors);
    Diagnostics::check(errors)?;
    case.gates = parse_gates(&file.gates, document, &KnownNames::new(&case))?;
    case.objective = file
        .solve
        .as_ref()
        .map(|spec| objective(spec, document, &case))
        .transpose()?;
    Ok(case)
}

/// The keys of a namespace. If the scenario sets no count, its traces determine it.
fn catalogue(spec: &NamespaceSpec, keys: &TraceKeys, errors: &mut Vec<Diagnostic>) -> Keys {
    let keys_spec = spec.keys.get_ref().clone();
    if keys_spec.is_counted() {
        return keys_spec;
    }
    keys_spec
        .clone()
        .with_count(keys.count())
        .unwrap_or_else(|problem| {
            errors.push(Diagnostic::new(problem.message, spec.keys.span(), ""));
            keys_spec
        })
}

fn check_times(file: &ScenarioFile, errors: &mut Vec<Diagnostic>) {
    if *file.horizon.get_ref() <= file.warmup {
        let problem = "nothing is measured: `horizon` is not later than `warmup`";
        let help = "only operations that start between `warmup` and `horizon` are measured";
        errors.push(Diagnostic::at(problem, file.horizon.span(), help));
    }
    if !(1..=TRIALS).contains(file.trials.get_ref()) {
        let problem = format!(
            "`trials` is {}; it must be from 1 to {TRIALS}",
            file.trials.get_ref()
        );
        errors.push(Diagnostic::new(problem, file.trials.span(), ""));
    }
}

fn check_names(file: &ScenarioFile, errors: &mut Vec<Diagnostic>) {
    for (kind, names) in [
        ("namespace", file.namespace.keys().collect::<Vec<_>>()),
        ("client", file.client.keys().collect::<Vec<_>>()),
    ] {
        if names.is_empty() {
            let problem = format!("the scenario has no {kind}");
            let help = format!("add one: [{kind}.some-name]");
            errors.push(Diagnostic::at(problem, 0..0, help));
        }
        check_table_names(names.into_iter(), errors);
    }
}

fn population(
    name: &str,
    spec: &ClientSpec,
    file: &ScenarioFile,
    places: &mut Locations,
    traces: &mut Traces,
    errors: &mut Vec<Diagnostic>,
) -> Option<Population> {
    let at = places.names(&spec.at, errors);
    check_client_timeouts(spec, errors);
    let namespace_name = spec.namespace.get_ref();
    let names: Vec<&str> = file
        .namespace
        .keys()
        .map(|name| name.get_ref().as_str())
        .collect();
    let Some(namespace) = names.iter().position(|name| name == namespace_name) else {
        errors.push(unknown_namespace(
            namespace_name,
            spec.namespace.span(),
            &names,
        ));
        return None;
    };
    let horizon = Time::ZERO + *file.horizon.get_ref();
    let namespace = NamespaceIx::from_position(namespace);
    let namespace_spec = &file.namespace[namespace.index()];
    let context = TrafficContext {
        at: &at,
        namespace,
        keys: namespace_spec.keys.get_ref(),
        horizon,
    };
    let mut traffic = traffic(spec, &context, traces, places, errors);
    for flash in &spec.flash {
        let crowd = flash_crowd(flash, spec, &context, &traffic, errors);
        traffic.streams.extend(crowd);
    }
    let keys_per_read = keys_per_read(spec, &mut traffic, errors);
    let Traffic {
        streams,
        mix,
        trace,
    } = traffic;
    let sessions = spec
        .sessions
        .as_ref()
        .map(|sessions| sessions.resolve(at.len(), &mix, places, errors));
    Some(Population {
        name: name.to_owned(),
        namespace,
        at,
        streams,
        trace,
        mix,
        read_keys: None,
        write_keys: None,
        think: spec.think.as_ref().map(|think| think.get_ref().clone()),
        expires: spec
            .expires
            .as_ref()
            .map(|expires| expires.get_ref().clone()),
        keys_per_read,
        keys_per_list: spec
            .keys_per_list
            .as_ref()
            .map_or(KEYS_PER_LIST, |keys| *keys.get_ref()),
        access_delay: spec.access.clone(),
        sessions,
        token: spec.token.as_ref().map(|token| *token.get_ref()),
        retries: spec.retries.as_ref().map(|retries| *retries.get_ref()),
        timeout: spec.timeout.as_ref().map(|timeout| *timeout.get_ref()),
        hedge: spec.hedge.as_ref().map(|hedge| *hedge.get_ref()),
    })
}

/// Default number of keys that a list returns.
const KEYS_PER_LIST: u16 = 10;

/// The error for a namespace that a client names.
fn unknown_namespace(name: &str, place: Range<usize>, known: &[&str]) -> Diagnostic {
    let help = suggestion(name, known, "namespaces");
    Diagnostic::at(format!("unknown namespace `{name}`"), place, help)
}

/// Finds the place of a parameter of a replication policy, for errors.
fn replication_place(document: &Document, namespace: &str, field: &str) -> Option<Range<usize>> {
    let replication = document.get(&format!("namespace.{}.replication", quoted(namespace)))?;
    let policy = replication.as_table()?.iter().next()?;
    Some(policy.node.as_table()?.get(field)?.span.clone())
}
