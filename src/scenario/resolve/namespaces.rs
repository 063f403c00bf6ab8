//! Resolves a namespace's locations, replication policy, caches, and keys.

use std::borrow::Cow;

use edgelag_base::{ClientGroupIx, Duration, LocationIx, NamespaceIx, ReplicaIx, Spanned};
use edgelag_model::cache::TierSpec;
use edgelag_model::case::{AssumedValues, ClientGroup, GroupLayout, Namespace, UpperTier};
use edgelag_model::conflicts::UpdatesSpec;
use edgelag_model::network::Network;
use edgelag_model::replication::{
    ConfigError, CustomPolicies, Placement, Policy, PolicyNames, ReplicationSpec,
};
use edgelag_model::topology::{Location, enclosing_location, find_location};
use edgelag_model::workload::{Keys, TraceKeys};

use crate::check::caches::check_caches;
use crate::check::clients::ResolvedClients;
use crate::check::namespaces::check_namespace;
use crate::check::warnings::key_in;
use crate::presets::Provenance;
use crate::resolve::change_streams::resolve_change_stream;
use crate::resolve::faults::UnresolvedFaults;
use crate::resolve::key_origins::key_origins;
use crate::resolve::locations::LocationTable;
use crate::resolve::prices::resolve_price;
use crate::resolve::replicas::resolve_replicas;
use crate::resolve::sites::Sites;
use crate::resolve::stations::check_server_values;
use crate::resolve::visibility::VisibilityContext;
use crate::spec::OptionalValue;
use crate::spec::clients::ClientSpec;
use crate::spec::file::ScenarioFile;
use crate::spec::namespaces::NamespaceSpec;
use crate::text::{Diagnostic, Document, SourceRange, quoted};

/// Default timeout for replica requests that could otherwise hang. Many clients, including etcd's,
/// default to between 1 and 10 s.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(5);

/// A namespace's locations, collected before the network is built.
pub(super) struct NamespaceLocations {
    pub(super) replicas: Vec<LocationIx>,
    /// Upper cache locations. Empty if there is no upper tier.
    upper: Vec<LocationIx>,
    /// Locations that send visibility probes, or `None` to use the default.
    probes: Option<Vec<LocationIx>>,
}

impl NamespaceLocations {
    /// Registers the namespace's locations in `locations`, and validates its cache and server
    /// settings.
    pub(super) fn resolve(
        spec: &NamespaceSpec,
        locations: &mut LocationTable,
        errors: &mut Vec<Diagnostic>,
    ) -> NamespaceLocations {
        let replicas = resolve_replicas(&spec.replicas, locations, errors);

        // Register any location that the policy names, such as a fixed coordinator. The policy
        // itself is resolved after the network is built, when it's too late to add locations.
        if let Some(replication) = &spec.replication
            && let Some(name) = replication.get_ref().named_location()
            && let Err(error) = locations.resolve_location_or_node(name, replication.span())
        {
            errors.push(error);
        }

        let mut upper = Vec::new();
        if let Some(tier) = &spec.cache.upper {
            match &tier.get_ref().at {
                Some(names) => upper = locations.resolve_list(names, errors),
                None => errors.push(Diagnostic::new_with_help(
                    "the upper tier has no locations",
                    tier.span(),
                    "list them: at = [\"IAD\", \"FRA\", \"SIN\"]",
                )),
            }
        }
        check_caches(&spec.cache, errors);
        check_server_values(spec, errors);

        let probes = spec
            .visibility
            .from
            .as_ref()
            .map(|names| locations.resolve(names, errors));
        NamespaceLocations {
            replicas,
            upper,
            probes,
        }
    }

    /// Counts the replicas and upper caches. Each location ranks these servers by distance, so the
    /// count drives the case's memory use.
    pub(super) fn serving_count(&self) -> usize {
        self.replicas.len() + self.upper.len()
    }
}

/// The inputs needed to resolve one namespace.
pub(super) struct NamespaceContext<'a> {
    pub(super) file: &'a ScenarioFile,
    pub(super) document: &'a Document,
    pub(super) index: NamespaceIx,
    pub(super) locations: &'a [Location],
    pub(super) network: &'a Network,
    /// Client groups across all namespaces. Groups for clients and flow steps come first, followed
    /// by groups for change streams.
    pub(super) client_groups: &'a [ClientGroup],
    /// Indices of the client groups that use this namespace.
    pub(super) client_group_indices: &'a [ClientGroupIx],
    /// Specs for clients and flow steps, indexed like `client_groups`.
    pub(super) client_specs: &'a [Cow<'a, ClientSpec>],
    /// Keys that appear in this namespace's traces.
    pub(super) trace_keys: &'a TraceKeys,
    pub(super) sites: &'a Sites,
    pub(super) faults: &'a UnresolvedFaults,
    pub(super) policies: &'a CustomPolicies,
}

impl<'a> NamespaceContext<'a> {
    /// Resolves and validates the namespace. Returns `None` if the replication policy is invalid.
    pub(super) fn resolve(
        &self,
        locations: NamespaceLocations,
        errors: &mut Vec<Diagnostic>,
    ) -> Option<Namespace> {
        let spec = self.spec();
        let placement = self.build_placement(locations.replicas);
        let catalog = self.resolve_keys(errors);
        let policy = match self.resolve_policy(&placement, &catalog) {
            Ok(policy) => policy,
            Err(error) => {
                errors.push(error);
                return None;
            }
        };
        let clients = self.clients();
        check_namespace(spec, &clients, &placement, &policy, errors);

        let upper = self.build_upper_tier(locations.upper);
        let upper_rules = upper.as_ref().map(|upper| &upper.rules);
        let edge = spec.cache.edge.value();
        let edge = edge.map(|edge| resolve_tier(edge, upper_rules));
        let local = spec.cache.local.value();
        let local = local.map(|local| resolve_tier(local, edge.as_ref().or(upper_rules)));
        let list_ttl = edge.as_ref().map_or(Duration::ZERO, default_list_ttl);

        let visibility_context = VisibilityContext {
            client_groups: self.namespace_client_groups().collect(),
            has_caches: spec.cache.tiers().next().is_some(),
            policy: &policy,
        };
        let visibility = visibility_context.resolve(&spec.visibility, locations.probes, errors);

        let price = spec.price.as_ref().and_then(|price| {
            let replicas: Vec<&Location> =
                placement.at.iter().map(|&at| &self.locations[at]).collect();
            resolve_price(price, &replicas, errors)
        });
        let may_fail = self.may_fail(&placement, &policy, upper.as_ref())
            || price.as_ref().is_some_and(|it| it.daily_limits.is_some());
        let change_stream = resolve_change_stream(self.file, self.index, errors);
        let timeout = self.timeout(&placement, &policy);

        Some(Namespace {
            name: self.name().to_owned(),
            catalog,
            placement,
            policy,
            local,
            edge,
            upper,
            list_ttl: spec.cache.lists.unwrap_or(list_ttl),
            change_stream,
            // Filled in by `set_stations` and `Case::divide_capacities` on the finished case.
            stations: Vec::new(),
            sharding: Vec::new(),
            groups: GroupLayout::default(),
            limited_tiers: Vec::new(),
            // Filled in by `link_namespaces`, which needs every namespace and client group.
            receivers: Vec::new(),
            standby: Vec::new(),
            client_groups: Vec::new(),
            visibility,
            conflicts: spec.conflict_rule(),
            catch_up: spec.catch_up.value().copied().unwrap_or_default(),
            quota: spec.quota.value().copied(),
            updates: spec.updates.value().copied().unwrap_or_default(),
            timeout,
            write_timeout: spec
                .write_timeout
                .value()
                .copied()
                .into_iter()
                .chain(timeout)
                .min(),
            restart_after: spec.restart_after,
            assumed: AssumedValues {
                capacity: self.is_assumed("concurrency"),
                write_through: self.is_assumed("cache.edge.write_through"),
            },
            limits: spec.limits.clone(),
            price,
            has_faults: self.has_faults(),
            may_fail,
        })
    }

    /// Returns true if the namespace's value for `key` comes from a preset that only assumes it.
    fn is_assumed(&self, key: &str) -> bool {
        let node = self.document.get(&key_in("namespace", self.name(), key));
        node.and_then(|node| Provenance::in_document(self.document, &node.span))
            == Some(Provenance::Assumed)
    }

    fn name(&self) -> &'a str {
        self.file.namespace_name(self.index)
    }

    fn spec(&self) -> &'a NamespaceSpec {
        self.file.namespace_at(self.index)
    }

    /// Returns this namespace's client groups paired with their specs. Skips change stream groups,
    /// which have no spec.
    fn clients(&self) -> Vec<ResolvedClients<'a>> {
        self.client_group_indices
            .iter()
            .filter_map(|&index| {
                Some(ResolvedClients {
                    spec: self.client_specs.get(index.index())?,
                    client_group: &self.client_groups[index],
                })
            })
            .collect()
    }

    /// Iterates over this namespace's client groups, including those that model incoming change
    /// streams.
    fn namespace_client_groups(&self) -> impl Iterator<Item = &'a ClientGroup> {
        self.client_group_indices
            .iter()
            .map(|&index| &self.client_groups[index])
    }

    fn all_locations(&self) -> impl Iterator<Item = LocationIx> {
        (0..self.locations.len()).map(LocationIx::from_position)
    }

    /// Returns indices into `candidates`, sorted by increasing distance from `from`. Ties are
    /// broken by name.
    fn indices_by_distance(&self, from: LocationIx, candidates: &[LocationIx]) -> Vec<usize> {
        let mut positions: Vec<usize> = (0..candidates.len()).collect();
        positions.sort_by_key(|&position| {
            let to = candidates[position];
            (self.distance(from, to), &self.locations[to].name)
        });
        positions
    }

    /// Returns a sort key that orders destinations by RTT, breaking ties in favor of nodes in the
    /// same location as `from`.
    fn distance(&self, from: LocationIx, to: LocationIx) -> (Option<Duration>, bool) {
        // Client drivers load-balance across a region's zones, so all local nodes rank equally.
        if self.locations[to].parent == Some(from) {
            return (Some(Duration::ZERO), false);
        }

        let enclosing = |at| enclosing_location(self.locations, at);
        let is_remote = enclosing(from) != enclosing(to);
        (self.network.distance(from, to), is_remote)
    }

    fn build_placement(&self, replicas: Vec<LocationIx>) -> Placement {
        let mut nearest = Vec::new();
        for from in self.all_locations() {
            let positions = self.indices_by_distance(from, &replicas);
            nearest.push(
                positions
                    .into_iter()
                    .map(ReplicaIx::from_position)
                    .collect(),
            );
        }
        Placement::new(replicas, nearest, |from, a, b| {
            self.distance(from, a) == self.distance(from, b)
        })
        .with_nodes(|at| enclosing_location(self.locations, at))
        .with_layout(
            self.file
                .namespace_at(self.index)
                .layout
                .unwrap_or_default(),
        )
    }

    /// Builds the upper tier from the cache locations in `at`, assigning every location to its
    /// nearest cache. Returns `None` if no upper tier is configured.
    fn build_upper_tier(&self, at: Vec<LocationIx>) -> Option<UpperTier> {
        let rules = resolve_tier(self.spec().cache.upper.value()?, None);
        let serving = self
            .all_locations()
            .map(|from| self.indices_by_distance(from, &at)[0] as u16)
            .collect();
        Some(UpperTier { rules, at, serving })
    }

    fn resolve_policy(&self, placement: &Placement, keys: &Keys) -> Result<Policy, Diagnostic> {
        let replicas = self.spec().replicas.span();
        let single_copy = Spanned::new(replicas.clone(), ReplicationSpec::single_copy());
        let replication = match (&self.spec().replication, placement.count()) {
            (Some(replication), _) => replication,
            (None, 1) => &single_copy,
            (None, count) => {
                return Err(Diagnostic::new_with_help(
                    format!("missing key `replication`: the namespace has {count} replicas"),
                    replicas,
                    "add replication = \"primary-backup\", or \"multi-primary\", \"quorum\" or \
                     \"consensus\"",
                ));
            }
        };

        let names = PolicyNames {
            location: &|name| find_location(self.locations, name),
            policies: self.policies,
            key_origins: &|| key_origins(&self.clients(), keys),
        };

        match replication.get_ref().resolve(placement, &names) {
            Ok(policy) => Ok(policy),
            Err(ConfigError {
                field,
                entry,
                problem,
            }) => {
                let span = field
                    .and_then(|field| self.policy_parameter_span(field, entry.as_deref()))
                    .unwrap_or_else(|| replication.span());
                Err(Diagnostic::unlabeled(problem, span))
            }
        }
    }

    /// Finds the source span of a policy parameter, such as `r` in
    /// `replication.quorum = { r = 2 }`. If `entry` is given, finds that key in the parameter's
    /// table instead.
    fn policy_parameter_span(&self, parameter: &str, entry: Option<&str>) -> Option<SourceRange> {
        let path = format!("namespace.{}.replication", quoted(self.name()));
        let policy = self.document.get(&path)?.as_table()?.iter().next()?;
        let value = policy.node.as_table()?.get(parameter)?;
        let Some(key) = entry else {
            return Some(value.span.clone());
        };

        let entry = value.as_table()?.iter().find(|entry| entry.key == key)?;
        Some(entry.key_span.clone())
    }

    /// Resolves the namespace's keys. The key count defaults to the number of keys in its traces.
    fn resolve_keys(&self, errors: &mut Vec<Diagnostic>) -> Keys {
        let spec = &self.spec().keys;
        let mut keys = spec.get_ref().clone();
        if !keys.has_explicit_count() {
            match keys.clone().with_count(self.trace_keys.count()) {
                Ok(counted_keys) => keys = counted_keys,
                Err(problem) => errors.push(Diagnostic::from_input_error(problem, spec.span())),
            }
        }
        keys.with_sizes(self.trace_keys.sizes())
    }

    fn has_faults(&self) -> bool {
        self.faults.may_affect(self.index)
    }

    /// Returns true if a replica request might never get a response, even with no faults
    /// configured.
    fn replicas_may_not_respond(&self, placement: &Placement, policy: &Policy) -> bool {
        // A read with a session token can block until a replica has seen a given delete. Once every
        // replica has dropped the tombstone, that read blocks forever.
        let has_tokens = self
            .namespace_client_groups()
            .any(|clients| clients.token.is_some());
        let may_wait_for_delete = has_tokens && policy.forgets_deletes();

        self.spec().queue.is_some()
            || self.sites.any_bounded_queue(&placement.at)
            || may_wait_for_delete
    }

    /// Returns the timeout for replica requests. If none is configured, the default applies only
    /// when a request could otherwise hang.
    fn timeout(&self, placement: &Placement, policy: &Policy) -> Option<Duration> {
        if let Some(&timeout) = self.spec().timeout.value() {
            return Some(timeout);
        }
        let is_needed = self.replicas_may_not_respond(placement, policy)
            || self.faults.can_withhold_responses(self.index);
        is_needed.then_some(DEFAULT_TIMEOUT)
    }

    /// Returns true if an operation can fail for any reason, such as a timeout, fault, or full
    /// queue.
    fn may_fail(&self, placement: &Placement, policy: &Policy, upper: Option<&UpperTier>) -> bool {
        let spec = self.spec();
        let upper_may_reject = upper.is_some_and(|upper| self.sites.any_bounded_queue(&upper.at));
        let may_fail_at_clients = self
            .namespace_client_groups()
            .any(|clients| clients.can_time_out() || self.sites.any_bounded_queue(&clients.at));

        spec.timeout.is_some()
            || spec.write_timeout.is_some()
            || spec.quota.is_some()
            || matches!(spec.updates.value(), Some(UpdatesSpec::CompareAndSet(_)))
            || self.has_faults()
            || self.replicas_may_not_respond(placement, policy)
            || spec
                .cache
                .tiers()
                .any(|(_, tier)| tier.get_ref().queue.is_some())
            || upper_may_reject
            || may_fail_at_clients
    }
}

/// Returns the default TTL for cached list results: the mean time until the edge tier refetches a
/// value. Returns zero if that time is infinite, since lists are never purged and would stay stale
/// forever.
fn default_list_ttl(edge: &TierSpec) -> Duration {
    let ttl = edge.lifetimes().mean_until_renewal();
    if ttl == Duration::MAX {
        Duration::ZERO
    } else {
        ttl
    }
}

/// Returns a tier's effective settings, applying any TTL cap from the upstream tier, `behind`.
///
/// The TTL can be shorter than `refresh_ahead` if it's capped or set below the modeled service's
/// minimum. In that case, entries are due for a refresh as soon as they're stored.
fn resolve_tier(spec: &TierSpec, behind: Option<&TierSpec>) -> TierSpec {
    let mut rules = spec.clone();
    if let Some(behind) = behind {
        rules.cap_by(behind);
    }

    rules.refresh_ahead = rules.refresh_ahead.min(rules.lifetimes().mean_fresh);
    rules
}

#[cfg(test)]
mod tests {
    use crate::load::load;

    /// Loads a namespace with the given policy and replica count, and returns its error messages.
    fn errors(replication: &str, replica_count: usize) -> Vec<String> {
        let names: Vec<String> = (0..replica_count).map(|i| format!("site{i}")).collect();
        let locations = names.join(" = {}, ") + " = {}";
        let text = format!(
            "duration = '10s'
            locations.own = {{ {locations} }}
            network.rtt.constant = '10ms'
            client.app = {{ namespace = 'kv', at = 'site0', arrivals.poisson = '10/s' }}
            namespace.kv.keys.count = 10
            namespace.kv.replicas = {names:?}
            namespace.kv.replication.{replication}"
        );

        let no_files = |_: &str| Err("no such file".to_owned());
        let Err(failure) = load("case.toml", text.as_bytes(), &[], &no_files) else {
            return Vec::new();
        };
        failure
            .diagnostics
            .into_iter()
            .map(|error| error.message)
            .collect()
    }

    #[test]
    fn scoped_sloppy_quorum_error_does_not_suggest_n() {
        for n in ["", "n = 2,"] {
            let quorum = format!("quorum = {{ {n} r = 1, w = 1, sloppy = true, scope = 'local' }}");
            assert_eq!(
                errors(&quorum, 3),
                ["`sloppy` cannot be combined with `scope`; remove one of them"]
            );
        }
    }

    #[test]
    fn single_replica_errors_do_not_suggest_empty_range() {
        assert_eq!(
            errors("quorum = { r = 1, w = 1, sloppy = true }", 1),
            ["a sloppy quorum needs at least 2 replicas; add one, or remove `sloppy`"]
        );
        assert_eq!(
            errors(
                "primary-backup = { primary = 'site0', mode.dynamic = 1 }",
                1
            ),
            ["`mode` requires backups, but there are none; add a replica, or remove `mode`"]
        );
    }

    #[test]
    fn promotion_and_regions_support_at_most_64_replicas() {
        let promoting = "primary-backup = { primary = 'site0', promote_after = '1s' }";
        assert!(errors(promoting, 64).is_empty());
        assert_eq!(
            errors(promoting, 65),
            ["the namespace has 65 replicas; `promote_after` supports at most 64"]
        );

        let regional = "quorum = { r = 1, w = 1, scope = 'local' }";
        let limit = "read repair, hints, hedged reads, regions, ranges and sloppy quorums support at most \
                     64 replicas";
        assert!(errors(regional, 64).is_empty());
        assert_eq!(errors(regional, 65), [limit]);
    }

    #[test]
    fn bounds_error_suggests_key_from_same_policy() {
        let consensus = "consensus = { leader = 'site0', reads = 'local', bounds.versions = 0 }";
        assert_eq!(
            errors(consensus, 3),
            ["`versions` must be 1 or more; for current reads, use `reads = \"lease\"` instead"]
        );
    }
}
