//! The map of a case: positions and roles of locations, links with their use, and times of faults.
//! All of it is known before the simulation starts.

use std::collections::BTreeSet;

use crate::faults::intervals::{FaultInterval, fault_intervals};
use crate::faults::recovery::{Recovery, recoveries};
use crate::trials::CaseTrials;
use edgelag_core::base::geography::Coordinates;
use edgelag_core::base::{KeyId, LocationIx, NamespaceIx, ReplicaIx, RngStream, Time};
use edgelag_core::case::{Case, Namespace, Population};
use edgelag_core::model::network::Leg;
use edgelag_core::model::replication::{Exchange, ExchangeKind};
use edgelag_core::model::topology::{LocationKind, find};
use edgelag_core::model::workload::OpKind;

/// The map of one namespace in one case.
#[derive(Clone, Debug)]
pub struct Map {
    /// The label of the case; empty if there is only one.
    pub case: String,
    /// The namespace.
    pub namespace: String,
    /// All locations of the case, in their order.
    pub locations: Vec<MapLocation>,
    /// The pairs of locations that exchange messages, ordered by use and location.
    pub links: Vec<Link>,
    /// The end of the warm-up in simulated seconds since the start of the trial.
    pub measured_from: f64,
    /// The number of trials of the case.
    pub trials: u32,
    /// The occurrences of faults, then the outages of replicas by start time.
    pub faults: Vec<FaultInterval>,
    /// The recovery from each fault.
    pub recoveries: Vec<Recovery>,
    /// Whether clients of the case wait for an answer before their next operation.
    pub has_closed_loop: bool,
}

/// A location and its role in a namespace.
#[derive(Clone, PartialEq, Debug)]
pub struct MapLocation {
    /// The name.
    pub name: String,
    /// The coordinates, if known.
    pub coordinates: Option<Coordinates>,
    /// Whether it is a data centre: a cloud region, or a custom location with a replica or an upper
    /// tier of any namespace. All other locations are edges.
    pub is_region: bool,
    /// The roles in the namespace: `primary` or `replica`, and `upper` for an upper-tier cache.
    pub roles: Vec<&'static str>,
    /// The location of the upper-tier cache that its reads use.
    pub upper: Option<String>,
}

/// A pair of locations that exchange messages.
#[derive(Clone, PartialEq, Debug)]
pub struct Link {
    /// The requesting location.
    pub from: String,
    /// The responding location.
    pub to: String,
    /// The use.
    pub usage: Usage,
    /// The median round-trip time in seconds, without jitter.
    pub round_trip: f64,
}

edgelag_core::named! {
    /// The use of a link.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
    pub enum Usage {
        /// Reads from the upper tier.
        Upper = "upper",
        /// Reads from the replicas.
        Read = "read",
        /// Writes to the replicas.
        Write = "write",
        /// Messages between replicas.
        Replication = "replication",
    }
}

/// The maps of all namespaces of a case.
pub fn maps(outcome: &CaseTrials) -> Vec<Map> {
    let case = outcome.case;
    let to_map = |(at, namespace): (usize, &Namespace)| {
        let traffic = Traffic::new(NamespaceIx::from_position(at), case);
        let faults = fault_intervals(outcome, NamespaceIx::from_position(at));
        Map {
            case: case.label.clone(),
            namespace: namespace.name.clone(),
            locations: traffic.locations(),
            links: traffic.links(),
            measured_from: case.warmup.since(Time::ZERO).as_secs_f64(),
            trials: outcome.trials.len() as u32,
            has_closed_loop: case.closed_loop_clients().next().is_some(),
            faults,
            recoveries: recoveries(outcome, at),
        }
    };
    case.namespaces.iter().enumerate().map(to_map).collect()
}

/// The locations where clients read and write a namespace.
struct Traffic<'a> {
    case: &'a Case,
    namespace: &'a Namespace,
    reads: BTreeSet<LocationIx>,
    writes: BTreeSet<LocationIx>,
}

/// The number of simulated reads that determine which replicas are contacted, for policies that
/// choose them at random.
const SAMPLED_READS: u32 = 256;

impl<'a> Traffic<'a> {
    fn new(index: NamespaceIx, case: &'a Case) -> Traffic<'a> {
        let locations_of = |kinds: &[OpKind]| -> BTreeSet<LocationIx> {
            let has_kind =
                |clients: &&Population| kinds.iter().any(|&kind| clients.mix.share(kind) > 0.0);
            case.clients(index)
                .filter(has_kind)
                .flat_map(|clients| clients.at.iter().copied())
                .collect()
        };
        let mut reads = locations_of(&[OpKind::Read, OpKind::Update]);
        reads.extend(
            case.clients(index)
                .flat_map(Population::read_back_locations),
        );
        let writes = locations_of(&[OpKind::Write, OpKind::Update, OpKind::Delete]);
        Traffic {
            case,
            namespace: &case.namespaces[index],
            reads,
            writes,
        }
    }

    fn locations(&self) -> Vec<MapLocation> {
        let Traffic {
            case, namespace, ..
        } = self;
        let has_data = |namespace: &Namespace, location| {
            namespace.placement.at.contains(&location)
                || namespace
                    .upper
                    .as_ref()
                    .is_some_and(|upper| upper.at.contains(&location))
        };
        let leader = namespace.policy.leader(&namespace.placement);
        let leader = leader.map(|replica| namespace.placement.at[replica]);
        let describe = |(at, place): (usize, &edgelag_core::model::topology::Location)| {
            let location = LocationIx::from_position(at);
            let mut roles = Vec::new();
            if namespace.placement.at.contains(&location) {
                roles.push(if leader == Some(location) {
                    "primary"
                } else {
                    "replica"
                });
            }
            if namespace
                .upper
                .as_ref()
                .is_some_and(|upper| upper.at.contains(&location))
            {
                roles.push("upper");
            }
            MapLocation {
                name: place.name.clone(),
                coordinates: place.coordinates,
                is_region: match find(&place.name) {
                    Some(known) => known.kind == LocationKind::Cloud,
                    None => case
                        .namespaces
                        .iter()
                        .any(|namespace| has_data(namespace, location)),
                },
                roles,
                upper: self
                    .upper_of(location)
                    .map(|upper| case.locations[upper].name.clone()),
            }
        };
        case.locations.iter().enumerate().map(describe).collect()
    }

    /// The upper-tier cache that the reads of a location use, if any.
    fn upper_of(&self, location: LocationIx) -> Option<LocationIx> {
        let upper = self
            .namespace
            .upper
            .as_ref()
            .filter(|_| self.reads.contains(&location))?;
        Some(upper.at[usize::from(upper.serving[location])])
    }

    fn links(&self) -> Vec<Link> {
        let Traffic {
            case,
            namespace,
            reads,
            writes,
        } = self;
        let at = &namespace.placement.at;
        let mut links = BTreeSet::new();
        for &location in reads {
            let upper = self.upper_of(location);
            links.extend(upper.map(|upper| (Usage::Upper, location, upper)));
            self.add_read_links(upper.unwrap_or(location), &mut links);
        }
        for &location in writes {
            let coordinator =
                namespace
                    .policy
                    .coordinator(ExchangeKind::Write, location, &namespace.placement);
            links.insert((Usage::Write, location, coordinator));
            if !at.contains(&coordinator) {
                links.extend(
                    at.iter()
                        .map(|&replica| (Usage::Write, coordinator, replica)),
                );
            }
        }
        for (replica, &to) in namespace.placement.replicas().zip(at) {
            let earlier_replicas = (0..replica.0).map(ReplicaIx).zip(at);
            let peers = earlier_replicas.filter(|&(a, _)| {
                namespace
                    .policy
                    .are_replication_peers(a, replica, &namespace.placement)
            });
            links.extend(peers.map(|(_, &from)| (Usage::Replication, from.min(to), from.max(to))));
        }
        let name = |location: LocationIx| case.locations[location].name.clone();
        let remote = links.into_iter().filter(|(_, from, to)| from != to);
        let link = |(usage, from, to)| {
            let round_trip = case
                .network
                .median_round_trip(self.legs(usage, from, to), from, to);
            Link {
                from: name(from),
                to: name(to),
                usage,
                round_trip: round_trip.as_secs_f64(),
            }
        };
        remote.map(link).collect()
    }

    /// Adds the links of a read: to its coordinator, and on to the replicas if the coordinator
    /// holds none.
    fn add_read_links(
        &self,
        from: LocationIx,
        links: &mut BTreeSet<(Usage, LocationIx, LocationIx)>,
    ) {
        let Namespace {
            policy, placement, ..
        } = self.namespace;
        let coordinator = policy.coordinator(ExchangeKind::Read, from, placement);
        links.insert((Usage::Read, from, coordinator));
        if placement.at.contains(&coordinator) {
            return;
        }
        for draw in 0..SAMPLED_READS {
            let rng_stream = RngStream::of_trial(0, draw);
            let read = Exchange::new(KeyId(0), ExchangeKind::Read, coordinator, rng_stream);
            policy.for_each_read_target(&read, placement, |replica| {
                links.insert((Usage::Read, coordinator, placement.at[replica]));
            });
        }
    }

    /// The message types on a link.
    fn legs(&self, usage: Usage, from: LocationIx, to: LocationIx) -> [Leg; 2] {
        let Namespace {
            policy, placement, ..
        } = self.namespace;
        let is_coordinator = |kind| policy.coordinator(kind, from, placement) == to;
        match usage {
            Usage::Upper => [Leg::Request, Leg::Response],
            Usage::Read if is_coordinator(ExchangeKind::Read) => [Leg::Request, Leg::Response],
            Usage::Write if is_coordinator(ExchangeKind::Write) => [Leg::Request, Leg::Response],
            Usage::Read => [Leg::ReadRequest, Leg::ReadResponse],
            Usage::Write | Usage::Replication => [Leg::WriteRequest, Leg::WriteAck],
        }
    }
}
