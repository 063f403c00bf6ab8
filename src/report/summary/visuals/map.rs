//! Builds the topology map, which shows where clients, caches, and replicas are, how they connect,
//! and where faults occur.

use indexmap::IndexMap;
use itertools::Itertools;

use edgelag_base::geography::great_circle_km;
use edgelag_base::{LocationIx, NamespaceIx, ReplicaIx};
use edgelag_model::case::{Case, LocationFilter, MetricKey, MetricSelector, Namespace};
use edgelag_model::faults::{Fault, FaultEffect, FaultKind, FaultSchedule};
use edgelag_model::replication::PolicyKind;
use edgelag_model::topology::{enclosing_location, without_covered_nodes};

use super::chart_data::ChartData;
use crate::charts::map::{ALWAYS_LABELED, Component, Link, LinkKind, Map, MapLocation};
use crate::charts::{Chart, Plot};
use crate::summary::names::is_declared;
use crate::text::format::capitalized;
use crate::text::names::city;

pub(super) const NAME: &str = "map";

/// If every location is within this distance of the first, the map becomes a schematic diagram,
/// which has room for individual nodes.
const REGION_KM: f64 = 200.0;

/// In a mesh, each replica is linked to this many nearest neighbors. Leaderless replicas form a
/// full mesh, but drawing every link would obscure the map.
const MAX_PEERS: usize = 4;

/// Accumulates map markers and links from one or more cases.
struct MapBuilder {
    is_diagram: bool,
    markers: IndexMap<MarkerKey, MapLocation>,
    links: IndexMap<[usize; 2], LinkKind>,
}

#[derive(PartialEq, Eq, Hash)]
struct MarkerKey {
    /// The canonical location name, or node name in a diagram.
    location: String,
    /// The diagram column, which separates clients, upper caches, and replicas. `None` on a
    /// geographic map.
    column: Option<Component>,
}

/// A component and the location or node that hosts it.
type Endpoint = (LocationIx, Component);

pub(super) fn without_results(case: &Case) -> Chart {
    MapBuilder::new(&[case]).into_chart(String::new())
}

/// Builds the map for the best case, or the first if none was chosen, and labels each location with
/// a metric value.
pub(super) fn with_results(data: &ChartData) -> Chart {
    let run = data.run;
    let chosen = data.best_first().first().copied();
    let alternatives = |case: usize| run.candidate(case).cases.iter().map(|results| results.case);

    let case = chosen.or(data.rows.first().copied()).unwrap_or(0);
    let mut map = MapBuilder::new(&alternatives(case).collect_vec());

    let mut sentences = Vec::new();
    if !run.is_single_case() {
        sentences.push(format!("Case shown: {}.", run.names.name(case)));
    }
    if let Some(selection) = mapped_metric(data, case) {
        map.add_values(data, case, &selection);
        sentences.push(format!(
            "{} at each location.",
            capitalized(&data.title_by_location(&selection))
        ));
        if map.markers.len() > ALWAYS_LABELED {
            sentences.push("Labels favor replicas and high values.".to_owned());
        }
    }
    map.into_chart(sentences.join(" "))
}

/// Picks the metric to show at each location. Prefers a per-location metric that the scenario
/// requests (in a threshold or objective, for example), or an error rate that isn't
/// negligible. Falls back to read p99, which depends most on geography, and then to write p99.
fn mapped_metric(data: &ChartData, case: usize) -> Option<MetricSelector> {
    let notable_series = data.matrix.series.iter().filter(|series| {
        let is_by_location =
            series.selector.locations == LocationFilter::Each || series.metric().is_server_metric();
        let is_error_rate = matches!(
            series.metric(),
            MetricKey::READ_ERROR_RATE | MetricKey::WRITE_ERROR_RATE
        );
        let value = series.cells[case].value.as_ref();
        let is_high = value.is_ok_and(|value| value.value() >= series.metric().floor());
        (is_by_location && series.role.is_requested()) || (is_error_rate && is_high)
    });

    let metrics = data.results(case).metrics();
    notable_series
        .map(|series| series.selector.clone())
        .chain([MetricKey::READ_P99, MetricKey::WRITE_P99].map(MetricSelector::new))
        .find(|selector| !metrics.by_location(selector.clone()).is_empty())
}

impl MapBuilder {
    fn new(cases: &[&Case]) -> MapBuilder {
        let locations = cases.iter().flat_map(|case| &case.locations);
        let coordinates: Option<Vec<_>> = locations.map(|location| location.coordinates).collect();
        let mut map = MapBuilder {
            is_diagram: coordinates.is_none_or(|points| {
                points
                    .iter()
                    .all(|&point| great_circle_km(points[0], point) < REGION_KM)
            }),
            markers: IndexMap::new(),
            links: IndexMap::new(),
        };

        for case in cases {
            for index in case.namespace_indices() {
                map.add_replicas(case, &case.namespaces[index]);
                map.add_change_stream(case, &case.namespaces[index]);
                map.add_clients(case, index);
            }
            for fault in &case.faults {
                let has_fault = |other: &&Case| {
                    other.faults.iter().any(|other_fault| {
                        other_fault.kind == fault.kind
                            && fault_location_names(other, other_fault)
                                == fault_location_names(case, fault)
                    })
                };
                map.add_fault(case, fault, cases.iter().all(has_fault));
                map.add_faulty_links(case, fault);
            }
        }
        map
    }

    fn key(&self, case: &Case, (at, component): Endpoint) -> (LocationIx, MarkerKey) {
        let at = if self.is_diagram {
            at
        } else {
            enclosing_location(&case.locations, at)
        };
        let column = match component {
            Component::Clients | Component::Cache => Component::Clients,
            Component::UpperCache => Component::UpperCache,
            Component::Replica | Component::Leader => Component::Replica,
        };

        let location = case.locations[at].name.clone();
        (
            at,
            MarkerKey {
                location,
                column: self.is_diagram.then_some(column),
            },
        )
    }

    /// Adds the endpoint's component to its marker, creating the marker if needed. Returns the
    /// marker's index.
    fn add_endpoint(&mut self, case: &Case, endpoint @ (_, component): Endpoint) -> usize {
        let (at, key) = self.key(case, endpoint);
        let entry = self.markers.entry(key);
        let position = entry.index();

        let marker = entry.or_insert_with(|| {
            let location = &case.locations[at];
            let mut marker = MapLocation {
                name: city(location),
                ..MapLocation::default()
            };
            if !self.is_diagram {
                marker.coordinates = location
                    .coordinates
                    .map(|point| (point.longitude_deg(), point.latitude_deg()));
                let nodes = case
                    .locations
                    .iter()
                    .filter(|node| node.parent == Some(at))
                    .count();
                marker
                    .name
                    .extend((nodes > 1).then(|| format!(" ×{nodes}")));
            }
            marker
        });
        if !marker.components.contains(&component) {
            marker.components.push(component);
        }
        position
    }

    fn add_link(
        &mut self,
        case: &Case,
        ends @ [(from, _), (to, _)]: [Endpoint; 2],
        kind: LinkKind,
    ) {
        let is_faulty = case.faults.iter().any(|fault| match &fault.effect {
            FaultEffect::Link { ends, .. } => ends.affects(from, to) || ends.affects(to, from),
            _ => false,
        });
        let kind = if is_faulty { LinkKind::Faulty } else { kind };

        let [a, b] = ends.map(|end| self.add_endpoint(case, end));
        if a != b {
            let current_kind = self.links.entry([a.min(b), a.max(b)]).or_insert(kind);
            *current_kind = kind.max(*current_kind);
        }
    }

    fn add_replicas(&mut self, case: &Case, namespace: &Namespace) {
        let Namespace {
            placement, policy, ..
        } = namespace;
        let endpoint = |replica: ReplicaIx| (placement.at[replica], Component::Replica);

        for replica in placement.replicas() {
            self.add_endpoint(case, endpoint(replica));
            for receiver in self.receivers(namespace, replica) {
                self.add_link(
                    case,
                    [replica, receiver].map(endpoint),
                    LinkKind::Replication,
                );
            }
        }

        let leader = policy.initial_leader().map(|replica| placement.at[replica]);
        if let Some(at) = leader
            && placement.count() > 1
        {
            self.add_endpoint(case, (at, Component::Leader));
        }
    }

    /// Adds links for the change stream that feeds `target`, if any. Each source replica that
    /// commits writes is linked to the target's leader, or to the nearest target replica if there
    /// is no leader.
    fn add_change_stream(&mut self, case: &Case, target: &Namespace) {
        let Some(stream) = &target.change_stream else {
            return;
        };
        let Namespace {
            placement, policy, ..
        } = &case.namespaces[stream.source];
        let senders = placement.replicas().filter(|&replica| {
            policy
                .initial_leader()
                .is_none_or(|leader| leader == replica)
        });

        for from in senders.map(|replica| placement.at[replica]) {
            let receiver = target
                .policy
                .initial_leader()
                .unwrap_or(target.placement.nearest[from][0]);
            let ends = [from, target.placement.at[receiver]].map(|at| (at, Component::Replica));
            self.add_link(case, ends, LinkKind::Replication);
        }
    }

    /// Returns the replicas that get a replication link from `sender` on the map.
    fn receivers(&self, namespace: &Namespace, sender: ReplicaIx) -> Vec<ReplicaIx> {
        let Namespace {
            placement, policy, ..
        } = namespace;
        let others = placement.nearest[placement.at[sender]]
            .iter()
            .copied()
            .filter(|&replica| replica != sender);

        // Draw a consensus group as a mesh: followers also talk to each other, and any of them may
        // become leader.
        let is_consensus = matches!(policy.kind(), PolicyKind::Consensus(_));
        // Nearest-neighbor links alone could leave the graph disconnected. Linking each replica to
        // a lower-indexed one adds a spanning tree.
        let nearest_earlier = others.clone().find(|&replica| replica < sender);

        match policy.initial_leader() {
            _ if policy.copies_per_key(placement) == 1 => Vec::new(),
            Some(leader) if policy.relays() => policy.relay_targets(sender, leader, placement),
            Some(leader) if leader == sender => others.collect(),
            Some(_) if !is_consensus => Vec::new(),
            _ if self.is_diagram => others.take(MAX_PEERS).chain(nearest_earlier).collect(),
            _ => {
                let remote = others.filter(|&replica| {
                    placement.enclosing_location(replica) != placement.enclosing_location(sender)
                });
                remote
                    .unique_by(|&replica| placement.enclosing_location(replica))
                    .take(MAX_PEERS)
                    .chain(nearest_earlier)
                    .collect()
            }
        }
    }

    fn add_clients(&mut self, case: &Case, index: NamespaceIx) {
        let namespace = &case.namespaces[index];
        let placement = &namespace.placement;

        for client_group in case.clients(index).filter(|group| is_declared(case, group)) {
            // Writes bypass caches, so draw caches only for client groups that read.
            let has_reads = client_group
                .streams
                .iter()
                .any(|stream| stream.gets_per_second() > 0.0);
            for &at in &client_group.at {
                let mut sender = (at, Component::Clients);
                self.add_endpoint(case, sender);

                if has_reads && (namespace.local.is_some() || namespace.edge.is_some()) {
                    self.add_endpoint(case, (at, Component::Cache));
                }
                if has_reads && let Some(upper) = &namespace.upper {
                    let cache = (upper.location_for(at), Component::UpperCache);
                    self.add_link(case, [sender, cache], LinkKind::Route);
                    sender = cache;
                }

                // Link to every non-arbiter node at the nearest replica location, since requests
                // are spread across nodes.
                let replicas = placement.nearest[sender.0].iter().copied();
                let stores = replicas.filter(|&replica| !namespace.policy.is_arbiter(replica));
                let location = stores
                    .clone()
                    .next()
                    .map(|replica| placement.enclosing_location(replica));
                for nearest in stores
                    .filter(|&replica| Some(placement.enclosing_location(replica)) == location)
                {
                    let replica = (placement.at[nearest], Component::Replica);
                    self.add_link(case, [sender, replica], LinkKind::Route);
                }
            }
        }
    }

    /// Adds the links that `fault` affects, since they may not be on the map yet (for example, the
    /// write path to a distant primary). Skips partitions and faults that affect many links.
    fn add_faulty_links(&mut self, case: &Case, fault: &Fault) {
        let FaultEffect::Link { ends, .. } = &fault.effect else {
            return;
        };
        let markers = |is_included: &[bool]| {
            let locations = is_included
                .iter()
                .positions(|&included| included)
                .map(LocationIx::from_position);
            let endpoints = locations.cartesian_product([Component::Clients, Component::Replica]);
            let indices = endpoints
                .filter_map(|endpoint| self.markers.get_index_of(&self.key(case, endpoint).1));
            indices.unique().collect_vec()
        };

        let (from, to) = (markers(&ends.from), markers(&ends.to));
        if fault.kind != FaultKind::Partition && from.len() * to.len() <= MAX_PEERS {
            for (a, b) in from
                .into_iter()
                .cartesian_product(to)
                .filter(|(a, b)| a != b)
            {
                self.links.insert([a.min(b), a.max(b)], LinkKind::Faulty);
            }
        }
    }

    fn add_fault(&mut self, case: &Case, fault: &Fault, is_in_all_cases: bool) {
        let components: &[Component] = match fault.effect {
            FaultEffect::Replicas { .. }
            | FaultEffect::StoreErrors { .. }
            | FaultEffect::ChangeStreams { .. } => &[Component::Replica],
            FaultEffect::Site {
                caches_only: true, ..
            } => &[Component::Cache, Component::UpperCache],
            _ => &[
                Component::Clients,
                Component::UpperCache,
                Component::Replica,
            ],
        };
        let mut locations = case.fault_locations(fault);
        if !self.is_diagram {
            locations = without_covered_nodes(&case.locations, &locations);
        }

        for (at, &component) in locations.into_iter().cartesian_product(components) {
            let (marker_location, key) = self.key(case, (at, component));
            let Some(marker) = self.markers.get_mut(&key) else {
                continue;
            };

            let is_whole = marker_location == at;
            let label = fault_label(fault, is_whole)
                + if is_in_all_cases {
                    ""
                } else {
                    " in some cases"
                };
            marker.is_cut_off |= is_whole && is_in_all_cases && fault.kind == FaultKind::Partition;
            if !marker.faults.contains(&label) {
                marker.faults.push(label);
            }
        }
    }

    fn add_values(&mut self, data: &ChartData, case: usize, selection: &MetricSelector) {
        let metric = selection.metric;
        let values = data.by_location(case, selection);
        let case = data.case(case);
        let component = if metric.is_server_metric() {
            Component::Replica
        } else {
            Component::Clients
        };

        // Go from best to worst, so the worst value wins when nodes share a marker.
        for value in values.iter().rev() {
            let position = case
                .locations
                .iter()
                .position(|location| value.location.as_ref() == Some(&location.name));
            let key = position.map(|index| {
                self.key(case, (LocationIx::from_position(index), component))
                    .1
            });
            if let Some(marker) = key.and_then(|key| self.markers.get_mut(&key)) {
                marker.value = Some(data.labeled_value(metric, value));
            }
        }
    }

    fn into_chart(self, subtitle: String) -> Chart {
        let importance = |marker: &MapLocation| {
            let has = |component| marker.components.contains(&component);
            (
                has(Component::Leader),
                has(Component::Replica),
                !marker.faults.is_empty(),
            )
        };
        let number = |marker: &MapLocation| {
            marker
                .value
                .as_ref()
                .map_or(0.0, |value| value.number.unwrap_or(f64::INFINITY))
        };

        let markers = self.markers.into_values().enumerate();
        let sorted: IndexMap<usize, MapLocation> = markers
            .sorted_by(|(_, a), (_, b)| {
                importance(b)
                    .cmp(&importance(a))
                    .then(number(b).total_cmp(&number(a)))
            })
            .collect();
        let links = self.links.into_iter().map(|(ends, kind)| Link {
            ends: ends.map(|index| {
                sorted
                    .get_index_of(&index)
                    .expect("sorting keeps all locations")
            }),
            kind,
        });

        Chart {
            name: NAME.to_owned(),
            title: "Topology".to_owned(),
            subtitle,
            plot: Plot::Map(Map {
                links: links.collect(),
                locations: sorted.into_values().collect(),
            }),
        }
    }
}

/// Returns the canonical names of the locations that `fault` affects. Unlike indices, names are
/// comparable across cases.
fn fault_location_names<'a>(case: &'a Case, fault: &Fault) -> Vec<&'a str> {
    case.fault_locations(fault)
        .into_iter()
        .map(|at| case.locations[at].name.as_str())
        .collect()
}

/// Returns a marker's fault label, such as `node down at times`. `is_whole` is false if the fault
/// affects just one of the marker's nodes.
fn fault_label(fault: &Fault, is_whole: bool) -> String {
    let effect = match fault.kind {
        _ if matches!(
            fault.effect,
            FaultEffect::Site {
                caches_only: true,
                ..
            }
        ) =>
        {
            "cache down"
        }
        FaultKind::ReplicaDown if is_whole => "replica down",
        FaultKind::ReplicaDown | FaultKind::SiteDown => "down",
        FaultKind::SiteSlow => "slow",
        FaultKind::Partition => "cut off",
        FaultKind::LinkDown => "link down",
        FaultKind::LinkSlow => "link slow",
        FaultKind::LinkLossy => "link lossy",
        FaultKind::Clock => "clock skew",
        FaultKind::StoreErrors => "errors",
        FaultKind::ChangesPaused => "changes paused",
    };
    let subject = if is_whole { "" } else { "node " };
    let when = if matches!(fault.schedule, FaultSchedule::Random { .. }) {
        " at times"
    } else {
        ""
    };
    format!("{subject}{effect}{when}")
}
