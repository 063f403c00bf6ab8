//! Resolves a namespace: its locations, caches and replication policy.

use std::ops::Range;

use crate::check::conflicts::{check_conflicts, check_retries_and_token, check_think};
use crate::check::expiry::check_expiry;
use crate::check::lists::check_lists;
use crate::check::merging::check_merging;
use crate::resolve::faults::Drafts;
use crate::resolve::locations::Locations;
use crate::resolve::prices::price;
use crate::resolve::sites::any_bounded_queue;
use crate::resolve::visibility::{VisibilityContext, visibility};
use crate::spec::file::{ClientSpec, NamespaceSpec};
use crate::text::Diagnostic;
use edgelag_core::base::{LocationIx, ReplicaIx, Span, Time};
use edgelag_core::case::Site;
use edgelag_core::case::{Namespace, Population, UpperTier};
use edgelag_core::model::cache::{LocalSpec, PurgeBy, TierSpec};
use edgelag_core::model::conflicts::UpdatesSpec;
use edgelag_core::model::network::Network;
use edgelag_core::model::replication::{
    ConfigError, CustomPolicies, Placement, Policy, PolicyNames,
};
use edgelag_core::model::topology::{Location, locations_named};

/// Default timeout of requests to replicas that may not answer. The defaults of etcd and many other
/// clients are between 1 and 10 s.
const TIMEOUT: Span = Span::from_nanos(5_000_000_000);

/// The locations that a namespace names, before the network between them is built.
pub(crate) struct NamedLocations {
    pub(crate) replicas: Vec<LocationIx>,
    upper: Option<Vec<LocationIx>>,
    /// Where probes read, if the scenario sets it.
    probe_locations: Option<Vec<LocationIx>>,
}

impl NamedLocations {
    /// Number of locations that answer requests. The network sorts them by distance for each
    /// location.
    pub(crate) fn serving(&self) -> usize {
        self.replicas.len() + self.upper.as_ref().map_or(0, Vec::len)
    }

    pub(crate) fn new(
        spec: &NamespaceSpec,
        places: &mut Locations,
        errors: &mut Vec<Diagnostic>,
    ) -> NamedLocations {
        let replicas = places.list(&spec.replicas, errors);
        for location in &replicas {
            if !places.replicas.contains(location) {
                places.replicas.push(*location);
            }
        }
        if let Some(place) = spec.replication.get_ref().named_location() {
            errors.extend(places.one(place, spec.replication.span()).err());
        }
        let upper = spec.cache.upper.as_ref().and_then(|upper| {
            if let Some(at) = &upper.get_ref().at {
                Some(places.list(at, errors))
            } else {
                let problem = Diagnostic::new("the upper tier has no locations", upper.span(), "");
                errors.push(problem.with_help("list them: at = [\"IAD\", \"FRA\", \"SIN\"]"));
                None
            }
        });
        if let (Some(upper), None) = (&spec.cache.upper, &spec.cache.edge) {
            let problem = Diagnostic::new("an upper tier needs an edge tier", upper.span(), "");
            errors.push(
                problem
                    .with_help("for edges that store nothing, set cache.edge = { ttl = \"0s\" }"),
            );
        }
        if let Some(local) = &spec.cache.local {
            check_local(
                local.get_ref(),
                local.span(),
                spec.cache.edge.is_some(),
                errors,
            );
        }
        for (tier, is_edge) in [(&spec.cache.edge, true), (&spec.cache.upper, false)] {
            if let Some(tier) = tier {
                check_tier(tier.get_ref(), tier.span(), is_edge, errors);
            }
        }
        let probe_locations = spec
            .visibility
            .from
            .as_ref()
            .map(|from| places.names(from, errors));
        NamedLocations {
            replicas,
            upper,
            probe_locations,
        }
    }

    pub(crate) fn resolve(
        self,
        name: &str,
        spec: &NamespaceSpec,
        context: &NamespaceContext,
        places: &[Location],
        errors: &mut Vec<Diagnostic>,
    ) -> Option<Namespace> {
        let locations = (0..places.len()).map(LocationIx::from_position);
        let nearest = locations
            .clone()
            .map(|from| sort_by_distance(context.network, from, &self.replicas))
            .collect();
        let placement = Placement::new(self.replicas, nearest);
        let policy = context.policy(spec, &placement, places, errors)?;
        let rules = spec
            .cache
            .upper
            .as_ref()
            .map(|upper| upper.get_ref().clone());
        let upper = rules.zip(self.upper).map(|(rules, at)| UpperTier {
            serving: locations
                .map(|from| sort_by_distance(context.network, from, &at)[0].0)
                .collect(),
            rules,
            at,
        });
        let local = spec.cache.local.as_ref().map(|local| *local.get_ref());
        let edge = spec.cache.edge.as_ref().map(|edge| edge.get_ref().clone());
        check_conflicts(spec, &placement, &policy, errors);
        check_merging(spec, context.clients_of(name), &policy, errors);
        check_expiry(spec, context.clients_of(name), errors);
        check_lists(spec, context.clients_of(name), errors);
        context
            .clients_of(name)
            .for_each(|(clients, _)| check_retries_and_token(clients, &policy, errors));
        let has_faults = !spec.outages.is_empty() || !context.faults.is_empty();
        let timeout = spec.timeout.as_ref().map(|timeout| *timeout.get_ref());
        if let (Some(Span::ZERO), Some(at)) = (timeout, &spec.timeout) {
            errors.push(Diagnostic::new(
                "`timeout` must be longer than 0s",
                at.span(),
                "",
            ));
        }
        if let Some(catch_up) = &spec.catch_up
            && let Some(problem) = if policy.capabilities().resends_missed {
                catch_up.get_ref().problem()
            } else {
                Some("`catch_up` has no effect, because this policy does not resend missed writes")
            }
        {
            errors.push(Diagnostic::new(problem, catch_up.span(), ""));
        }
        let upper_at = upper.iter().flat_map(|upper| &upper.at);
        let readers = context.populations.iter().flat_map(|clients| &clients.at);
        let replicas_reject = any_bounded_queue(context.sites, placement.at.iter());
        // A token can require a delete that no replica has any longer.
        let has_tokens = context
            .populations
            .iter()
            .any(|clients| clients.token.is_some());
        let may_not_answer =
            !spec.outages.is_empty() || replicas_reject || has_tokens && policy.forgets_deletes();
        let quota = spec.quota.as_ref().map(|quota| *quota.get_ref());
        let updates = spec
            .updates
            .as_ref()
            .map(|updates| *updates.get_ref())
            .unwrap_or_default();
        context
            .clients_of(name)
            .for_each(|(spec, clients)| check_think(spec, clients, &updates, errors));
        let may_fail = timeout.is_some()
            || has_faults
            || quota.is_some()
            || matches!(updates, UpdatesSpec::CompareAndSet(_))
            || may_not_answer
            || any_bounded_queue(context.sites, upper_at.chain(readers))
            || context
                .populations
                .iter()
                .any(|clients| clients.can_time_out());
        let visibility_context = VisibilityContext {
            populations: context.populations,
            local_ttl: local.map_or(Span::ZERO, |local| local.ttl),
            edge: edge.as_ref(),
            upper: upper.as_ref(),
            policy: &policy,
            may_fail,
            warmup: context.times.0,
            horizon: context.times.1,
        };
        let list_ttl = spec
            .cache
            .lists
            .or(edge.as_ref().map(|edge| edge.ttl.mean))
            .unwrap_or_default();
        let has_lists = context
            .clients_of(name)
            .any(|(_, clients)| clients.lists_keys());
        Some(Namespace {
            name: name.to_owned(),
            begins: Time::ZERO,
            change_stream: None,
            visibility: visibility(
                &spec.visibility,
                self.probe_locations,
                &visibility_context,
                errors,
            ),
            catalogue: spec.keys.get_ref().clone(),
            placement,
            capabilities: policy.capabilities(),
            policy,
            local,
            edge,
            upper,
            serves_expired: spec.cache.serves_expired,
            list_ttl,
            timeout: timeout
                .or_else(|| (may_not_answer || context.faults.lose()).then_some(TIMEOUT)),
            has_faults,
            may_fail,
            conflicts: spec
                .conflicts
                .as_ref()
                .map(|rule| *rule.get_ref())
                .unwrap_or_default(),
            catch_up: spec
                .catch_up
                .as_ref()
                .map(|it| *it.get_ref())
                .unwrap_or_default(),
            quota,
            limits: spec.limits.clone(),
            price: spec
                .price
                .as_ref()
                .and_then(|spec| price(spec, has_lists, errors)),
            updates,
        })
    }
}

/// What the resolution of a namespace depends on.
pub(crate) struct NamespaceContext<'a> {
    /// All client populations, as written.
    pub(crate) clients: &'a [&'a ClientSpec],
    pub(crate) populations: &'a [&'a Population],
    /// End of the warm-up, and horizon.
    pub(crate) times: (Time, Time),
    pub(crate) network: &'a Network,
    pub(crate) faults: &'a Drafts,
    pub(crate) sites: &'a [Option<Site>],
    pub(crate) policies: &'a CustomPolicies,
    /// Finds the place of a parameter of the replication policy, for errors.
    pub(crate) place_of: &'a dyn Fn(&str) -> Option<Range<usize>>,
}

impl<'a> NamespaceContext<'a> {
    /// The clients of a namespace, as written and as resolved populations.
    fn clients_of(
        &self,
        namespace: &str,
    ) -> impl Iterator<Item = (&'a ClientSpec, &'a Population)> {
        let clients = self
            .clients
            .iter()
            .filter(move |clients| clients.namespace.get_ref() == namespace);
        clients.copied().zip(self.populations.iter().copied())
    }

    /// The replication policy of a namespace.
    fn policy(
        &self,
        spec: &NamespaceSpec,
        placement: &Placement,
        places: &[Location],
        errors: &mut Vec<Diagnostic>,
    ) -> Option<Policy> {
        let by_code = |name: &str| places.iter().position(|place| place.name == name);
        let by_name = |name: &str| {
            let in_city = || {
                locations_named(name)
                    .iter()
                    .find_map(|city| by_code(city.name))
            };
            by_code(name)
                .or_else(in_city)
                .map(LocationIx::from_position)
        };
        match spec.replication.get_ref().resolve(
            placement,
            &PolicyNames {
                location: &by_name,
                policies: self.policies,
            },
        ) {
            Ok(policy) => Some(policy),
            Err(ConfigError { field, problem }) => {
                let place = field
                    .and_then(self.place_of)
                    .unwrap_or_else(|| spec.replication.span());
                errors.push(Diagnostic::new(problem, place, ""));
                None
            }
        }
    }
}

/// The positions in `list`, sorted by distance from `from`.
fn sort_by_distance(network: &Network, from: LocationIx, list: &[LocationIx]) -> Vec<ReplicaIx> {
    let position = |location: LocationIx| list.iter().position(|&l| l == location);
    let nearest = network.nearest_first(from, list);
    nearest
        .into_iter()
        .filter_map(position)
        .map(ReplicaIx::from_position)
        .collect()
}

fn check_local(
    local: &LocalSpec,
    place: Range<usize>,
    has_edge: bool,
    errors: &mut Vec<Diagnostic>,
) {
    let mut report =
        |problem: String, help: &str| errors.push(Diagnostic::at(problem, place.clone(), help));
    if !has_edge {
        let help = "for a single tier of caches, use cache.edge; it can have `sub_caches`, too";
        report(
            "local caches need an edge tier behind them".to_owned(),
            help,
        );
    }
    if !(1..=1_000).contains(&local.sub_caches) {
        let problem = format!(
            "`sub_caches` is {}; it must be from 1 to 1000",
            local.sub_caches
        );
        report(problem, "it is the number of processes at each location");
    }
    if local.entries == Some(0) {
        report(
            "local caches of 0 entries store nothing".to_owned(),
            "remove cache.local",
        );
    }
}

fn check_tier(tier: &TierSpec, place: Range<usize>, is_edge: bool, errors: &mut Vec<Diagnostic>) {
    let mut report = |problem: String| errors.push(Diagnostic::new(problem, place.clone(), ""));
    if !(1..=1_000).contains(&tier.sub_caches) {
        report(format!(
            "`sub_caches` is {}; it must be from 1 to 1000",
            tier.sub_caches
        ));
    }
    if let Some(purge) = &tier.purge {
        if purge.by == PurgeBy::Tags(0) {
            report("`purge` distributes keys over 0 tags; at least 1 is needed".to_owned());
        }
        if purge.lease && !tier.coalesce {
            report(
                "`purge.lease` needs `coalesce`: it allows one fetch of a key at a time".to_owned(),
            );
        }
    }
    if let (true, Some(at)) = (is_edge, &tier.at) {
        let problem = "`at` applies only to the upper tier; edge caches are where clients read";
        errors.push(Diagnostic::new(problem, at.span(), ""));
    } else if is_edge && tier.refresh_with_edge {
        report("`refresh_with_edge` applies only to the upper tier".to_owned());
    } else if !is_edge && tier.write_through.as_f64() > 0.0 {
        report(
            "`write_through` applies only to the edge tier; writes bypass the upper tier"
                .to_owned(),
        );
    }
}
