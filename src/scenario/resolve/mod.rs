//! Turns a parsed scenario file into a runnable case by resolving names and validating values.
//!
//! Resolution runs in five stages. Each stage reports as many errors as it can. Any error skips the
//! later stages, so they can assume valid input.
//!
//! 1. Resolve all location references. This fixes the case's set of locations.
//! 2. Resolve namespaces. Their policies and caches depend on the network from stage 1. The result
//!    is an `UnplannedCase`.
//! 3. Have the planner schedule it, and check that everything fits into the trial.
//! 4. Validate the case as a whole, and have the planner fit it into the budget.
//! 5. Resolve the thresholds and the objective, which refer to parts of the case.

mod capacity;
mod change_streams;
mod checked_traces;
mod clients;
mod faults;
mod flows;
mod key_origins;
mod locations;
mod miss_writers;
mod namespaces;
mod networks;
mod peaks;
pub(crate) mod plan;
mod prices;
mod replicas;
mod sites;
mod split;
mod stations;
pub(crate) mod thresholds;
pub(crate) mod traces;
mod traffic;
pub(crate) mod unknown_names;
mod visibility;
mod weights;

use std::sync::Arc;

use edgelag_base::limits::TRIALS;
use edgelag_base::{ClientGroupIx, Duration, NamespaceIx, Spanned, Time};
use edgelag_model::case::{Case, ClientGroup, Namespace};
use edgelag_model::network::Network;
use edgelag_model::replication::CustomPolicies;
use edgelag_model::workload::{Peak, TraceKeys};
use edgelag_plan::{Replanner, Schedule, StartTimes, TrialTimes, UnplannedCase, required_warmup};

use crate::check::async_fallback::check_async_fallback;
use crate::check::caches::check_ttls;
use crate::check::daily_limits::check_daily_limits;
use crate::check::faults::check_faults;
use crate::check::names::check_required_tables;
use crate::check::size_limits::check_location_pairs;
use crate::check::steps::{check_flows, check_step_count};
use crate::check::times::{check_times, check_window};
use crate::resolve::capacity::check_capacities;
use crate::resolve::change_streams::{
    check_change_group_count, check_change_streams, check_receiver_count,
    rebuild_change_client_groups,
};
use crate::resolve::checked_traces::TraceCache;
use crate::resolve::clients::{propagate_homes, resolve_clients, set_client_keys, set_step_keys};
use crate::resolve::faults::UnresolvedFaults;
use crate::resolve::flows::UnresolvedClients;
use crate::resolve::locations::LocationTable;
use crate::resolve::miss_writers::estimate_misses;
use crate::resolve::namespaces::{NamespaceContext, NamespaceLocations};
use crate::resolve::networks::NetworkCache;
use crate::resolve::peaks::resolve_peaks;
use crate::resolve::sites::Sites;
use crate::resolve::stations::{check_stations, set_stations};
use crate::resolve::thresholds::set_thresholds;
use crate::resolve::traces::CaseTraces;
use crate::spec::file::{ScenarioFile, StartSpec};
use crate::text::{Diagnostic, Diagnostics, Document, Files};

/// Inputs shared by all cases in a scenario. Networks and traces are cached so that a sweep doesn't
/// rebuild or reread them for every case.
pub(crate) struct CommonInputs<'a> {
    pub(crate) files: &'a Files<'a>,
    policies: &'a CustomPolicies,
    networks: NetworkCache,
    traces: TraceCache,
    /// Lower bounds on the default warm-up and duration, so that all case timelines cover the same
    /// period.
    pub(crate) shared_times: TrialTimes,
}

impl<'a> CommonInputs<'a> {
    pub(crate) fn new(files: &'a Files<'a>, policies: &'a CustomPolicies) -> CommonInputs<'a> {
        CommonInputs {
            files,
            policies,
            networks: NetworkCache::default(),
            traces: TraceCache::default(),
            shared_times: TrialTimes::default(),
        }
    }
}

/// A case with its first plan, and the means to make another.
pub(crate) struct ResolvedCase {
    pub(crate) case: Case,
    pub(crate) replanner: Option<Replanner>,
}

/// Resolves `file`, the parsed form of `document`, into a case named `label`.
///
/// # Errors
/// Returns every error from the first stage that fails.
pub(crate) fn resolve(
    file: &ScenarioFile,
    document: &Document,
    label: &str,
    common: &mut CommonInputs,
) -> Result<ResolvedCase, Diagnostics> {
    check_step_count(file)?;
    check_receiver_count(file)?;

    let partial = PartialCase::resolve(file, document, common)?;
    let client_specs = partial.clients.specs.clone();
    let site_locations = partial.sites.locations_by_table.clone();
    let unplanned = partial.into_case(label, common.policies)?;

    let schedule = Schedule::new(&unplanned, common.shared_times);
    let mut errors = Vec::new();
    errors.extend(check_window(schedule.times, document.span_at("client")).err());
    check_times(file, &schedule, &mut errors);
    Diagnostics::check(errors)?;

    let mut case = schedule.apply(&unplanned);
    let mut errors = Vec::new();
    check_stations(&case, file, &site_locations, &mut errors);
    stations::check_machines(&case, file, &mut errors);
    check_capacities(&case, file, &site_locations, &mut errors);
    check_faults(&case, file, &mut errors);
    check_async_fallback(&case, file, &mut errors);
    check_daily_limits(&case, document, &mut errors);
    check_change_streams(&case, file, &client_specs, &mut errors);
    check_flows(&case, file, &mut errors);
    visibility::check_isolation(&case, file, &mut errors);
    errors.extend(check_warmup(&case, file, document).err());
    Diagnostics::check(errors)?;

    plan::plan_run(&case, &unplanned, file, document)?.apply(&mut case);
    set_thresholds(&mut case, file, document)?;
    Ok(ResolvedCase {
        case,
        replanner: Replanner::new(unplanned, schedule),
    })
}

/// Expands the scenario's `any_of` fault into the names of its candidate locations and nodes.
///
/// # Errors
/// Returns any errors from the first resolution stage.
pub(crate) fn any_of_locations(
    file: &ScenarioFile,
    document: &Document,
    common: &mut CommonInputs,
) -> Result<Vec<String>, Diagnostics> {
    check_step_count(file)?;
    check_receiver_count(file)?;

    let partial = PartialCase::resolve(file, document, common)?;
    let name = |&location| partial.locations.name(location).to_owned();
    Ok(partial.faults.any_of.iter().map(name).collect())
}

/// Lists the ways to schedule the incidents that have no `start`.
///
/// # Errors
/// Returns any errors from the stages before planning.
pub(crate) fn incident_starts(
    file: &ScenarioFile,
    document: &Document,
    common: &mut CommonInputs,
) -> Result<Vec<StartTimes>, Diagnostics> {
    check_step_count(file)?;
    check_receiver_count(file)?;

    let partial = PartialCase::resolve(file, document, common)?;
    Ok(Schedule::start_times(
        &partial.into_case("", common.policies)?,
    ))
}

/// Checks that a trace's warm-up is long enough to fill the caches before measurement starts.
fn check_warmup(case: &Case, file: &ScenarioFile, document: &Document) -> Result<(), Diagnostic> {
    let needed = required_warmup(case);
    let warmup = case.plan.warmup.since(Time::ZERO);
    if warmup >= needed {
        return Ok(());
    }

    let message = if needed == Duration::MAX {
        "a trace cannot fill caches whose entries never expire".to_owned()
    } else {
        format!("the caches need {needed} to fill, but only {warmup} of the trace can warm them up")
    };
    let mut traces = file.client.values().filter_map(|spec| spec.trace.as_ref());
    let span = traces
        .next()
        .map_or(document.span_at("client"), Spanned::span);
    let help = "to measure caches that start empty, set start = \"cold\"";
    Err(Diagnostic::new_with_help(message, span, help))
}

/// A partially resolved case: its locations are final, but its namespaces are still unresolved.
struct PartialCase<'f> {
    file: &'f ScenarioFile,
    document: &'f Document,
    locations: LocationTable<'f>,
    /// The locations each namespace refers to, indexed by namespace.
    namespace_locations: Vec<NamespaceLocations>,
    /// The keys that appear in traces, indexed by namespace.
    trace_keys: Vec<Arc<TraceKeys>>,
    clients: UnresolvedClients<'f>,
    peaks: Vec<Peak>,
    sites: Sites,
    network: Arc<Network>,
    faults: UnresolvedFaults,
}

impl<'f> PartialCase<'f> {
    /// Resolves every part of `file` that refers to locations (stage 1).
    ///
    /// Step order matters: locations are numbered on first use, and renumbering them changes
    /// simulation results.
    fn resolve(
        file: &'f ScenarioFile,
        document: &'f Document,
        common: &mut CommonInputs,
    ) -> Result<PartialCase<'f>, Diagnostics> {
        let mut errors = Vec::new();
        check_duration_and_trials(file, &mut errors);
        check_required_tables(file, &mut errors);
        check_ttls(file, document, &mut errors);

        let mut locations = LocationTable::new(&file.locations, &mut errors);
        for clients in file.client.values() {
            locations.add_default_edges(&clients.at);
        }

        let mut namespace_locations = Vec::new();
        for spec in file.namespace.values() {
            namespace_locations.push(NamespaceLocations::resolve(
                spec,
                &mut locations,
                &mut errors,
            ));
        }

        let mut traces = CaseTraces::new(file, common.files, &mut common.traces, &mut errors);
        let mut clients = resolve_clients(file, &mut locations, &mut traces, &mut errors);
        let trace_keys = traces.finish(&mut clients.client_groups, &mut errors);
        let peaks = resolve_peaks(file, &clients.client_groups, &mut errors);
        check_change_group_count(file, &clients.client_groups)?;
        rebuild_change_client_groups(file, clients.specs.len(), &mut clients.client_groups);

        locations.select_from_used();
        let sites = Sites::resolve(&file.site, &mut locations, &mut errors);
        let network =
            common
                .networks
                .resolve(file, document, common.files, &mut locations, &mut errors);
        let replicas: Vec<&[_]> = namespace_locations
            .iter()
            .map(|namespace| &namespace.replicas[..])
            .collect();
        let faults = UnresolvedFaults::resolve(file, &replicas, &mut locations, &mut errors);

        Diagnostics::check(errors)?;
        let serving_count = namespace_locations
            .iter()
            .map(NamespaceLocations::serving_count)
            .sum();
        check_location_pairs(serving_count, locations.count(), file)?;

        Ok(PartialCase {
            file,
            document,
            locations,
            namespace_locations,
            trace_keys,
            clients,
            peaks,
            sites,
            network: network.expect("the network is missing only after an error"),
            faults,
        })
    }

    /// Resolves namespaces and client key distributions (stage 2). The caller adds thresholds
    /// later.
    fn into_case(
        self,
        label: &str,
        policies: &CustomPolicies,
    ) -> Result<UnplannedCase, Diagnostics> {
        let file = self.file;
        let mut errors = Vec::new();

        let mut namespaces = Vec::new();
        let by_namespace = group_by_namespace(&self.clients.client_groups, file.namespace.len());
        for (position, namespace_locations) in self.namespace_locations.into_iter().enumerate() {
            let index = NamespaceIx::from_position(position);
            let context = NamespaceContext {
                file,
                document: self.document,
                index,
                locations: self.locations.used(),
                network: &self.network,
                client_groups: &self.clients.client_groups,
                client_group_indices: &by_namespace[index],
                client_specs: &self.clients.specs,
                trace_keys: &self.trace_keys[index],
                sites: &self.sites,
                faults: &self.faults,
                policies,
            };
            namespaces.extend(context.resolve(namespace_locations, &mut errors));
        }

        let UnresolvedClients {
            mut client_groups,
            specs,
            mut flows,
        } = self.clients;
        set_client_keys(file, &namespaces, &mut client_groups, &mut errors);
        if errors.is_empty() {
            propagate_homes(file, &namespaces, &mut client_groups, &mut errors);
        }
        Diagnostics::check(errors)?;

        for flow in &mut flows {
            flows::assign_item_draws(flow, &namespaces);
            set_step_keys(flow, &namespaces, &mut client_groups);
        }
        estimate_misses(&namespaces, &mut client_groups);
        // Change stream groups copy their writers' key distributions, which weren't available in
        // stage 1.
        rebuild_change_client_groups(file, specs.len(), &mut client_groups);
        link_namespaces(&mut namespaces, &client_groups);

        let namespace_by_name = namespaces
            .iter()
            .enumerate()
            .map(|(position, namespace)| {
                (namespace.name.clone(), NamespaceIx::from_position(position))
            })
            .collect();

        let mut case = Case {
            label: label.to_owned(),
            seed: file.seed,
            plan: plan::options(file, self.document)?,
            starts_cold: file.start == StartSpec::Cold,

            locations: self.locations.used().to_vec(),
            network: self.network,
            namespaces,
            namespace_by_name: Arc::new(namespace_by_name),
            client_groups,
            flows,
            faults: self.faults.into_faults(self.locations.used()),
            may_lose_writes: false,
            peaks: self.peaks,

            stations: Vec::new(),
            bandwidths: self.sites.bandwidths,
            capacities: self.sites.capacities,
            thresholds: Vec::new(),
            objective: None,
            featured_metrics: Vec::new(),
        };
        case.detect_write_loss();
        case.add_standby_locations();
        set_stations(&mut case, file, &self.sites.servers);
        stations::set_groups(&mut case, file)?;
        case.divide_capacities();
        Ok(case)
    }
}

/// Buckets client group indices by namespace. `count` is the number of namespaces.
fn group_by_namespace(client_groups: &[ClientGroup], count: usize) -> Vec<Vec<ClientGroupIx>> {
    let mut groups = vec![Vec::new(); count];
    for (position, client_group) in client_groups.iter().enumerate() {
        groups[client_group.namespace].push(ClientGroupIx::from_position(position));
    }
    groups
}

/// Stores back-references from each namespace to its client groups and change stream receivers, to
/// avoid linear searches later.
fn link_namespaces(namespaces: &mut [Namespace], client_groups: &[ClientGroup]) {
    let groups = group_by_namespace(client_groups, namespaces.len());
    for (position, group) in groups.into_iter().enumerate() {
        namespaces[position].client_groups = group;

        if let Some(stream) = &namespaces[position].change_stream {
            let source = stream.source;
            let receivers = &mut namespaces[source].receivers;
            receivers.push(NamespaceIx::from_position(position));
        }
    }
}

fn check_duration_and_trials(file: &ScenarioFile, errors: &mut Vec<Diagnostic>) {
    if let Some(duration) = &file.duration {
        let times = TrialTimes {
            warmup: file.warmup.unwrap_or_default(),
            duration: *duration.get_ref(),
        };
        errors.extend(check_window(times, duration.span()).err());
    }

    if let Some(trials) = &file.trials
        && !(1..=TRIALS).contains(trials.get_ref())
    {
        let message = format!(
            "`trials` is {}; it must be from 1 to {TRIALS}",
            trials.get_ref()
        );
        errors.push(Diagnostic::unlabeled(message, trials.span()));
    }

    let Some(effort) = &file.effort else { return };
    if file.trials.is_some() {
        errors.push(Diagnostic::new_with_help(
            "`effort` has no effect: `trials` already sets the amount of work",
            effort.span(),
            "remove one of them",
        ));
    } else if !(effort.get_ref().is_finite() && *effort.get_ref() > 0.0) {
        let message = format!(
            "`effort` is {}; it must be greater than 0",
            effort.get_ref()
        );
        errors.push(Diagnostic::unlabeled(message, effort.span()));
    }
}
