//! Builds stations (queues with servers) from the `concurrency`, `service`, and `queue` settings on
//! namespaces, cache tiers, and sites.
//!
//! A `[site.NAME]` table that sets both `concurrency` and `service` defines one station per
//! location, shared across namespaces. Otherwise, its `service` overrides the service times of each
//! namespace's dedicated stations, and its `concurrency` and `queue` apply only to replicas.

use itertools::Itertools;

use edgelag_base::{LocationIx, NamespaceIx, ReplicaIx, Spanned, StationIx};
use edgelag_model::case::{Case, ClientGroup, GroupLayout, StationTable};
use edgelag_model::faults::FaultEffect;
use edgelag_model::station::{
    ServerRole, ServiceKind, ServiceSpec, ServiceTimes, Sharding, StationOwner, StationSpec,
};
use edgelag_plan::UnplannedCase;

use crate::spec::OptionalValue;
use crate::spec::file::ScenarioFile;
use crate::spec::namespaces::NamespaceSpec;
use crate::spec::sites::SiteSpec;
use crate::text::{Diagnostic, Diagnostics, SourceRange};

const MAX_CONCURRENCY: u32 = 1_000_000;

/// Maximum `machines` per replica. Multiplying this by [`MAX_CONCURRENCY`] must not overflow a
/// `u32`.
const MAX_MACHINES: u32 = 4_000;

/// Maximum machine count across a case's stations. Bounds the memory that queues use.
const MAX_TOTAL_MACHINES: u64 = 1_000_000;

/// The `concurrency`, `service`, and `queue` settings, any of which may be unset.
#[derive(Clone, Default)]
pub(super) struct ServerSettings {
    pub(super) concurrency: Option<u32>,
    pub(super) queue: Option<u32>,
    pub(super) service: ServiceTimes,
}

impl ServerSettings {
    /// Returns a copy with unset values filled in from `fallback`.
    pub(super) fn or(&self, fallback: &ServerSettings) -> ServerSettings {
        ServerSettings {
            concurrency: self.concurrency.or(fallback.concurrency),
            queue: self.queue.or(fallback.queue),
            service: self.service.or(&fallback.service),
        }
    }

    /// Returns true if these site settings define a server pool shared across namespaces.
    fn is_shared(&self) -> bool {
        self.concurrency.is_some() && !self.service.is_empty()
    }

    /// Applies the overrides in `site` to a namespace's dedicated servers, omitting any work that
    /// the site's shared pool handles.
    fn at_site(&self, role: ServerRole, site: &ServerSettings) -> ServerSettings {
        let service = ServiceTimes::from_fn(|kind| match site.service.get(kind) {
            _ if !role.kinds().contains(&kind) => None,
            Some(_) if site.is_shared() => None,
            Some(time) => Some(time),
            None => self.service.get(kind),
        });

        let counts = if role == ServerRole::Replicas && !site.is_shared() {
            &site.or(self)
        } else {
            self
        };
        ServerSettings { service, ..*counts }
    }

    fn to_station(&self, at: LocationIx, owner: StationOwner) -> StationSpec {
        StationSpec {
            at,
            owner,
            sharding: Sharding::ONE_MACHINE,
            concurrency: self.concurrency,
            service: self.service.clone(),
            mean_service: ServiceKind::ALL.map(|kind| {
                let mean_nanos = self.service.get(kind)?.mean();
                Some(mean_nanos / 1e9)
            }),
            // Requests never queue when concurrency is unlimited.
            queue: self.concurrency.and(self.queue),
        }
    }
}

/// Raw server settings for a namespace's replicas or for one cache tier, with source spans.
#[derive(Default)]
struct ServerKeys<'a> {
    concurrency: Option<&'a Spanned<u32>>,
    queue: Option<&'a Spanned<u32>>,
    service_span: Option<SourceRange>,
    service: ServiceTimes,
    /// Service time overrides for the primary.
    primary: ServiceTimes,
}

impl<'a> ServerKeys<'a> {
    fn new(spec: &'a NamespaceSpec, role: ServerRole) -> ServerKeys<'a> {
        let tier = match role {
            ServerRole::Replicas => return ServerKeys::from_replicas(spec),
            ServerRole::Edge => spec.cache.edge.value(),
            ServerRole::Upper => spec.cache.upper.value(),
        };
        let Some(tier) = tier else {
            return ServerKeys::default();
        };

        ServerKeys {
            concurrency: tier.concurrency.as_ref(),
            queue: tier.queue.as_ref(),
            service_span: tier.service.as_ref().map(Spanned::span),
            service: tier.service.value().map_or_default(ServiceSpec::times),
            primary: ServiceTimes::default(),
        }
    }

    fn from_replicas(spec: &'a NamespaceSpec) -> ServerKeys<'a> {
        ServerKeys {
            concurrency: spec.concurrency.as_ref(),
            queue: spec.queue.as_ref(),
            service_span: spec.service.as_ref().map(Spanned::span),
            service: spec.service.value().map_or_default(ServiceSpec::times),
            primary: match spec.service.value() {
                Some(ServiceSpec::ByKind(table)) => table.primary_times(),
                Some(ServiceSpec::All(_)) | None => ServiceTimes::default(),
            },
        }
    }

    fn settings(&self, is_primary: bool) -> ServerSettings {
        ServerSettings {
            concurrency: self.concurrency.map(|concurrency| *concurrency.get_ref()),
            queue: self.queue.map(|queue| *queue.get_ref()),
            service: if is_primary {
                self.primary.or(&self.service)
            } else {
                self.service.clone()
            },
        }
    }
}

/// Builds the case's stations, along with the tables that route each namespace's work to them.
pub(super) fn set_stations(
    case: &mut UnplannedCase,
    file: &ScenarioFile,
    sites: &[ServerSettings],
) {
    let mut builder = StationBuilder {
        sites,
        stations: Vec::new(),
        shared: vec![None; case.locations.len()],
    };

    for index in file.namespace_indices() {
        let namespace = &case.namespaces[index];
        let leader = namespace.policy.initial_leader();
        let primary = namespace.placement.at[leader.unwrap_or(ReplicaIx(0))];

        let first_station = builder.stations.len();
        let mut tables = Vec::new();
        for role in ServerRole::ALL {
            let keys = ServerKeys::new(file.namespace_at(index), role);
            for at in case.hosts(index, role) {
                for (kind, station) in builder.add(index, role, at, &keys.settings(at == primary)) {
                    tables.resize(case.locations.len(), StationTable::default());
                    tables[at].assign(role, kind, station);
                }
            }
        }
        case.namespaces[index].stations = tables;

        let machines = file
            .namespace_at(index)
            .machines
            .value()
            .copied()
            .unwrap_or(1);
        let owner = StationOwner::Namespace(index, ServerRole::Replicas);
        let servers = builder.stations[first_station..]
            .iter()
            .find(|station| station.owner == owner);
        let sharding = Sharding::for_replicas(case, index, machines, servers);
        let replicas = &case.namespaces[index].placement.at;
        for station in &mut builder.stations[first_station..] {
            if station.owner == owner
                && let Some(replica) = replicas.iter().position(|&at| at == station.at)
            {
                station.sharding = sharding[replica].clone();
            }
        }
        case.namespaces[index].sharding = sharding;
    }
    case.stations = builder.stations;
}

/// Divides each namespace's keys into replica groups. Call this after [`set_stations`].
pub(super) fn set_groups(case: &mut UnplannedCase, file: &ScenarioFile) -> Result<(), Diagnostics> {
    let mut errors = Vec::new();
    for (name, spec) in &file.fault {
        let mut parts = case
            .faults
            .iter()
            .filter(|fault| fault.name == *name.get_ref());
        errors.extend(
            parts.find_map(|fault| machine_fault_error(case, &fault.effect, spec.what.span())),
        );
    }

    for (index, name) in file.namespace_indices().zip(file.namespace.keys()) {
        match GroupLayout::new(case, index) {
            Some(groups) => case.namespaces[index].groups = groups,
            None => errors.push(Diagnostic::new_with_help(
                format!(
                    "leaders and failed machines divide the keys of `{}` into more than {} groups",
                    name.get_ref(),
                    GroupLayout::MAX_GROUPS
                ),
                name.span(),
                "take down machines in fewer replicas, or use fewer replicas in the leader's location",
            )),
        }
    }
    Diagnostics::check(errors)
}

/// Rejects a fault on some machines that can't be simulated in one of the namespaces that it hits.
fn machine_fault_error(
    case: &UnplannedCase,
    effect: &FaultEffect,
    span: SourceRange,
) -> Option<Diagnostic> {
    let count = effect.machines()?;
    let error =
        |message: String, help| Some(Diagnostic::new_with_help(message, span.clone(), help));

    let mut is_any_hit = false;
    for (index, namespace) in (0..).map(NamespaceIx).zip(&case.namespaces) {
        let replicas = namespace.placement.at.iter().copied();
        let hit = replicas
            .filter(|&at| effect.machines_at(index, at).is_some())
            .collect_vec();
        if hit.is_empty() {
            continue;
        }
        is_any_hit = true;

        let (name, machines) = (&namespace.name, namespace.machines());
        if count > machines {
            let message =
                format!("the fault hits {count} machines per replica, but `{name}` has {machines}");
            return error(message, "to hit several replicas, list them in `at`");
        }

        let has_own_servers = |&at: &LocationIx| {
            let owner = StationOwner::Namespace(index, ServerRole::Replicas);
            case.stations
                .iter()
                .any(|station| station.at == at && station.owner == owner)
        };
        if !effect.stops_replicas() && !hit.iter().all(has_own_servers) {
            let message = format!("`{name}` has no machines of its own to slow down");
            return error(
                message,
                "set `service` in the namespace, or remove `machine_count`",
            );
        }
        if count < machines && !Sharding::knows_busiest(case, index) {
            let message = format!(
                "with a trace or shuffled keys, the busiest machines of `{name}` are unknown"
            );
            return error(
                message,
                "describe the keys with `popularity` alone, or remove `machine_count`",
            );
        }

        // The fault would split the log, which then orders fewer writes even before the fault.
        let splits_log = count < machines && namespace.policy.initial_leader().is_some();
        if splits_log && requires_order_of_keys(case, index) {
            let message =
                format!("a flow that compares two keys of `{name}` can't follow single machines");
            return error(
                message,
                "give the step requires = \"nothing\", or remove `machine_count`",
            );
        }
        if splits_log && case.clients(index).any(ClientGroup::has_position_token) {
            let message = format!(
                "a `token` that covers the whole log of `{name}` can't follow single machines"
            );
            return error(
                message,
                "set token.covers = \"key\", or remove `machine_count`",
            );
        }
    }

    if is_any_hit {
        return None;
    }
    let message = "`machine_count` has no effect: there are no replicas at these locations";
    error(message.to_owned(), "remove it")
}

/// Returns true if a flow reads one key of a namespace, and requires a matching version of another.
fn requires_order_of_keys(case: &UnplannedCase, index: NamespaceIx) -> bool {
    case.flows.iter().any(|flow| {
        flow.steps.iter().any(|step| {
            step.requirement.is_some_and(|requirement| {
                step.key.origin == index && flow.steps[requirement.step].key != step.key
            })
        })
    })
}

struct StationBuilder<'a> {
    /// Site settings, indexed by location.
    sites: &'a [ServerSettings],
    stations: Vec<StationSpec>,
    /// Each location's shared station, created on first use.
    shared: Vec<Option<StationIx>>,
}

impl StationBuilder<'_> {
    /// Creates any stations that a replica or cache needs at location `at`. Returns the station
    /// assigned to each kind of work that has a service time.
    fn add(
        &mut self,
        namespace: NamespaceIx,
        role: ServerRole,
        at: LocationIx,
        settings: &ServerSettings,
    ) -> Vec<(ServiceKind, StationIx)> {
        // This index is in bounds. Network links can add locations after site resolution, but those
        // locations never host a replica or cache.
        let site = &self.sites[at];
        let dedicated_settings = settings.at_site(role, site);
        let mut dedicated_station = None;

        let mut assignments = Vec::new();
        for kind in role.kinds() {
            let (station, settings, owner) = if dedicated_settings.service.get(kind).is_some() {
                (
                    &mut dedicated_station,
                    &dedicated_settings,
                    StationOwner::Namespace(namespace, role),
                )
            } else if site.service.get(kind).is_some() {
                (&mut self.shared[at], site, StationOwner::Location)
            } else {
                continue;
            };

            let station = *station.get_or_insert_with(|| {
                self.stations.push(settings.to_station(at, owner));
                StationIx::from_position(self.stations.len() - 1)
            });
            assignments.push((kind, station));
        }
        assignments
    }
}

/// Validates `machines`, `concurrency`, and `service` for a namespace and its cache tiers.
pub(super) fn check_server_values(spec: &NamespaceSpec, errors: &mut Vec<Diagnostic>) {
    errors.extend(machine_count_error(spec));
    for role in ServerRole::ALL {
        let keys = ServerKeys::new(spec, role);
        check_concurrency(keys.concurrency, errors);
        if let Some(span) = keys.service_span {
            check_service(!keys.primary.or(&keys.service).is_empty(), span, errors);
        }
    }
}

fn machine_count_error(spec: &NamespaceSpec) -> Option<Diagnostic> {
    let machines = spec.machines.as_ref()?;
    let count = *machines.get_ref();
    if !(1..=MAX_MACHINES).contains(&count) {
        let message = format!("`machines` is {count}; it must be from 1 to {MAX_MACHINES}");
        return Some(Diagnostic::unlabeled(message, machines.span()));
    }

    (count > 1 && spec.shardable == Some(false)).then(|| {
        Diagnostic::new_with_help(
            "this system can't be sharded over `machines`; raise `concurrency` instead",
            machines.span(),
            "a larger machine serves more requests at once, and more `replicas` spread the reads",
        )
    })
}

/// Rejects `machines` above 1 if a replica lacks dedicated stations to shard, or if the case
/// exceeds the total machine limit.
pub(super) fn check_machines(case: &Case, file: &ScenarioFile, errors: &mut Vec<Diagnostic>) {
    let total: u64 = case
        .stations
        .iter()
        .map(|station| u64::from(station.sharding.machines))
        .sum();
    for (namespace, spec) in case.namespaces.iter().zip(file.namespace.values()) {
        if let Some(service) = &spec.service
            && !ServerKeys::from_replicas(spec).primary.is_empty()
            && !namespace.policy.balanced_leaders().is_empty()
        {
            errors.push(Diagnostic::new_with_help(
                "`service.primary` needs a single leader, but `balance_leaders` spreads them",
                service.span(),
                "remove one of them",
            ));
        }

        let Some(machines) = spec
            .machines
            .as_ref()
            .filter(|machines| *machines.get_ref() > 1)
        else {
            continue;
        };

        let mut stations = namespace
            .placement
            .at
            .iter()
            .map(|&at| case.replica_stations(namespace, at));
        let is_shared = |station: StationIx| case.stations[station].owner == StationOwner::Location;
        let (message, help) = if stations.clone().flatten().any(is_shared) {
            (
                "`machines` can't split a site's shared capacity",
                "move `service` from the site to the namespace",
            )
        } else if !namespace.groups.has_machine_faults()
            && stations.any(|stations| stations.is_empty())
        {
            (
                "`machines` has no effect without `concurrency` and `service`",
                "describe one machine, such as concurrency = 8 and service = \"4ms\"",
            )
        } else if total > MAX_TOTAL_MACHINES {
            (
                "the scenario has more than a million machines",
                "use fewer replicas or machines",
            )
        } else {
            continue;
        };
        errors.push(Diagnostic::new_with_help(message, machines.span(), help));
    }
}

pub(super) fn check_concurrency(concurrency: Option<&Spanned<u32>>, errors: &mut Vec<Diagnostic>) {
    if let Some(concurrency) = concurrency
        && !(1..=MAX_CONCURRENCY).contains(concurrency.get_ref())
    {
        errors.push(Diagnostic::new_with_help(
            format!(
                "`concurrency` is {}; it must be from 1 to {MAX_CONCURRENCY}",
                concurrency.get_ref()
            ),
            concurrency.span(),
            "remove it for unlimited concurrency",
        ));
    }
}

/// Reports a `service` table that sets no service times.
pub(super) fn check_service(has_time: bool, span: SourceRange, errors: &mut Vec<Diagnostic>) {
    if !has_time {
        let help = "set a time, such as service = \"4ms\"";
        errors.push(Diagnostic::new_with_help(
            "`service` sets no time",
            span,
            help,
        ));
    }
}

/// Reports `concurrency`, `queue`, and `service` settings that don't affect any station.
pub(super) fn check_stations(
    case: &Case,
    file: &ScenarioFile,
    site_locations: &[Vec<LocationIx>],
    errors: &mut Vec<Diagnostic>,
) {
    let mut namespace_effects = vec![[Effect::None; ServerRole::ALL.len()]; case.namespaces.len()];
    let mut site_effects = vec![Effect::None; case.locations.len()];
    for station in &case.stations {
        let effect = match station.concurrency {
            Some(_) => Effect::Queues,
            None => Effect::Delays,
        };
        if let StationOwner::Namespace(index, role) = station.owner {
            let role_effect = &mut namespace_effects[index][role as usize];
            *role_effect = effect.max(*role_effect);
            if role != ServerRole::Replicas {
                continue;
            }
        }
        site_effects[station.at] = effect.max(site_effects[station.at]);
    }

    for index in file.namespace_indices() {
        for role in ServerRole::ALL {
            let keys = ServerKeys::new(file.namespace_at(index), role);
            // Accept valid namespace server settings even if sites override them at every location.
            let configured_effect = match (&keys.service_span, keys.concurrency) {
                (Some(_), Some(_)) => Effect::Queues,
                (Some(_), None) => Effect::Delays,
                (None, _) => Effect::None,
            };
            let effect = configured_effect.max(namespace_effects[index][role as usize]);
            errors.extend(effect.error(keys.concurrency, keys.queue));
        }
    }

    let namespaces_by_host = ServerRole::ALL.map(|role| case.namespaces_by_host(role));
    for (site, locations) in file.site.values().zip(site_locations) {
        let occurs = |kind| {
            ServerRole::ALL.into_iter().any(|role| {
                let is_host = |&at: &LocationIx| !namespaces_by_host[role as usize][at].is_empty();
                role.kinds().contains(&kind) && locations.iter().any(is_host)
            })
        };
        let service_errors = unused_service_errors(site, occurs);
        if service_errors.is_empty() {
            let effect = locations.iter().map(|&at| site_effects[at]).max();
            let effect = effect.unwrap_or(Effect::None);
            errors.extend(effect.error(site.concurrency.as_ref(), site.queue.as_ref()));
        }
        errors.extend(service_errors);
    }
}

/// A station's effect on requests, ordered from weakest to strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Effect {
    None,
    Delays,
    Queues,
}

impl Effect {
    /// Returns an error if `concurrency` or `queue` is set without a setting it depends on.
    fn error(
        self,
        concurrency: Option<&Spanned<u32>>,
        queue: Option<&Spanned<u32>>,
    ) -> Option<Diagnostic> {
        let (key, message, help) = match (self, concurrency, queue) {
            (Effect::None, Some(concurrency), _) => (
                concurrency,
                "`concurrency` has no effect without `service`",
                "add a service time, such as service = \"4ms\"",
            ),
            (Effect::None, None, Some(queue)) => (
                queue,
                "`queue` has no effect without `concurrency` and `service`",
                "add both, such as concurrency = 100 and service = \"4ms\"",
            ),
            (Effect::Delays, None, Some(queue)) => (
                queue,
                "`queue` has no effect without `concurrency`",
                "add the number of concurrent requests, such as concurrency = 100",
            ),
            _ => return None,
        };
        Some(Diagnostic::new_with_help(message, key.span(), help))
    }
}

/// Returns an error for each service time in `site` that none of its locations use.
fn unused_service_errors(site: &SiteSpec, occurs: impl Fn(ServiceKind) -> bool) -> Vec<Diagnostic> {
    let Some(service) = &site.service else {
        return Vec::new();
    };

    let mut messages = Vec::new();
    if let ServiceSpec::All(_) = service.get_ref() {
        if !ServiceKind::ALL.into_iter().any(occurs) {
            messages.push(
                "`service` has no effect: these locations have no replica or cache".to_owned(),
            );
        }
    } else {
        let times = service.get_ref().times();
        for kind in ServiceKind::ALL {
            let missing = match kind {
                ServiceKind::Hit | ServiceKind::Fill => "cache",
                ServiceKind::ReplicaRead | ServiceKind::ReplicaWrite => "replica",
            };
            if times.get(kind).is_some() && !occurs(kind) {
                messages.push(format!(
                    "`service.{}` has no effect: these locations have no {missing}",
                    kind.name()
                ));
            }
        }
    }

    let to_error = |message| Diagnostic::unlabeled(message, service.span());
    messages.into_iter().map(to_error).collect()
}
