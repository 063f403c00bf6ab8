//! The map of a case: positions and roles of locations, links with their use, and times of faults.
//! All of it is known before the simulation starts.

use std::collections::BTreeSet;

use crate::faults::intervals::{FaultInterval, fault_intervals};
use crate::faults::recovery::{Recovery, recoveries};
use crate::trials::CaseTrials;
use edgelag_core::base::geography::Coordinates;
use edgelag_core::base::{KeyId, LocationIx, NamespaceIx, ReplicaIx, RngStream, Time};
use edgelag_core::case::{Case, Namespace};
use edgelag_core::model::network::Leg;
use edgelag_core::model::replication::{Exchange, ExchangeKind};
use edgelag_core::model::topology::{Location, LocationKind, find};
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

    let mut maps = Vec::new();
    for (position, namespace) in case.namespaces.iter().enumerate() {
        let index = NamespaceIx::from_position(position);
        let traffic = Traffic::new(index, case);
        let faults = fault_intervals(outcome, index);

        maps.push(Map {
            case: case.label.clone(),
            namespace: namespace.name.clone(),
            locations: traffic.locations(),
            links: traffic.links(),
            measured_from: case.warmup.since(Time::ZERO).as_secs_f64(),
            trials: outcome.trials.len() as u32,
            has_closed_loop: case.closed_loop_clients().next().is_some(),
            faults,
            recoveries: recoveries(outcome, position),
        });
    }
    maps
}

/// The locations where clients read and write a namespace.
struct Traffic<'a> {
    case: &'a Case,
    namespace: &'a Namespace,
    reads: BTreeSet<LocationIx>,
    writes: BTreeSet<LocationIx>,
}

/// A [`Link`] before its ends have names. Links are listed in the order of these fields.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct LinkKey {
    usage: Usage,
    from: LocationIx,
    to: LocationIx,
}

impl LinkKey {
    fn new(usage: Usage, from: LocationIx, to: LocationIx) -> LinkKey {
        LinkKey { usage, from, to }
    }
}

/// The number of simulated reads that determine which replicas are contacted, for policies that
/// choose them at random.
const SAMPLED_READS: u32 = 256;

impl<'a> Traffic<'a> {
    fn new(index: NamespaceIx, case: &'a Case) -> Traffic<'a> {
        const READING: [OpKind; 2] = [OpKind::Read, OpKind::Update];
        const WRITING: [OpKind; 3] = [OpKind::Write, OpKind::Update, OpKind::Delete];

        let mut reads = BTreeSet::new();
        let mut writes = BTreeSet::new();
        for clients in case.clients(index) {
            let occurs = |kind| clients.mix.share(kind) > 0.0;
            if READING.into_iter().any(occurs) {
                reads.extend(clients.at.iter().copied());
            }
            reads.extend(clients.read_back_locations());
            if WRITING.into_iter().any(occurs) {
                writes.extend(clients.at.iter().copied());
            }
        }

        Traffic {
            case,
            namespace: &case.namespaces[index],
            reads,
            writes,
        }
    }

    fn locations(&self) -> Vec<MapLocation> {
        let mut locations = Vec::new();
        for (position, location) in self.case.locations.iter().enumerate() {
            let index = LocationIx::from_position(position);
            locations.push(MapLocation {
                name: location.name.clone(),
                coordinates: location.coordinates,
                is_region: self.is_region(index, location),
                roles: self.roles(index),
                upper: self.upper_of(index).map(|upper| self.name(upper)),
            });
        }
        locations
    }

    fn name(&self, location: LocationIx) -> String {
        self.case.locations[location].name.clone()
    }

    fn is_region(&self, index: LocationIx, location: &Location) -> bool {
        if let Some(known) = find(&location.name) {
            return known.kind == LocationKind::Cloud;
        }
        self.case.namespaces.iter().any(|namespace| {
            namespace.placement.at.contains(&index) || has_upper_cache(namespace, index)
        })
    }

    fn roles(&self, location: LocationIx) -> Vec<&'static str> {
        let placement = &self.namespace.placement;
        let leader = self.namespace.policy.leader(placement);

        let mut roles = Vec::new();
        if leader.is_some_and(|leader| placement.at[leader] == location) {
            roles.push("primary");
        } else if placement.at.contains(&location) {
            roles.push("replica");
        }
        if has_upper_cache(self.namespace, location) {
            roles.push("upper");
        }
        roles
    }

    /// The upper-tier cache that the reads of a location use, if any.
    fn upper_of(&self, location: LocationIx) -> Option<LocationIx> {
        if !self.reads.contains(&location) {
            return None;
        }
        let upper = self.namespace.upper.as_ref()?;
        Some(upper.at[usize::from(upper.serving[location])])
    }

    fn links(&self) -> Vec<Link> {
        let mut keys = BTreeSet::new();
        for &location in &self.reads {
            let mut reader = location;
            if let Some(upper) = self.upper_of(location) {
                keys.insert(LinkKey::new(Usage::Upper, location, upper));
                reader = upper;
            }
            self.add_read_links(reader, &mut keys);
        }
        for &location in &self.writes {
            self.add_write_links(location, &mut keys);
        }
        self.add_replication_links(&mut keys);

        keys.into_iter()
            .filter(|key| key.from != key.to)
            .map(|key| self.link(key))
            .collect()
    }

    /// Adds the links of a read: to its coordinator, and on to the replicas if the coordinator
    /// holds none.
    fn add_read_links(&self, from: LocationIx, keys: &mut BTreeSet<LinkKey>) {
        let placement = &self.namespace.placement;
        let coordinator = self.coordinator(ExchangeKind::Read, from);
        keys.insert(LinkKey::new(Usage::Read, from, coordinator));
        if placement.at.contains(&coordinator) {
            return;
        }

        let policy = &self.namespace.policy;
        for draw in 0..SAMPLED_READS {
            let rng_stream = RngStream::of_trial(0, draw);
            let read = Exchange::new(KeyId(0), ExchangeKind::Read, coordinator, rng_stream);
            policy.for_each_read_target(&read, placement, |replica| {
                keys.insert(LinkKey::new(
                    Usage::Read,
                    coordinator,
                    placement.at[replica],
                ));
            });
        }
    }

    /// The same for a write, which goes to all replicas.
    fn add_write_links(&self, from: LocationIx, keys: &mut BTreeSet<LinkKey>) {
        let replicas = &self.namespace.placement.at;
        let coordinator = self.coordinator(ExchangeKind::Write, from);
        keys.insert(LinkKey::new(Usage::Write, from, coordinator));
        if replicas.contains(&coordinator) {
            return;
        }

        for &replica in replicas {
            keys.insert(LinkKey::new(Usage::Write, coordinator, replica));
        }
    }

    /// Adds one link for each pair of replicas that pass writes on, whichever of them sends.
    fn add_replication_links(&self, keys: &mut BTreeSet<LinkKey>) {
        let placement = &self.namespace.placement;
        let policy = &self.namespace.policy;

        for later in placement.replicas() {
            for earlier in (0..later.0).map(ReplicaIx) {
                if policy.are_replication_peers(earlier, later, placement) {
                    let a = placement.at[earlier];
                    let b = placement.at[later];
                    keys.insert(LinkKey::new(Usage::Replication, a.min(b), a.max(b)));
                }
            }
        }
    }

    fn coordinator(&self, kind: ExchangeKind, from: LocationIx) -> LocationIx {
        let namespace = self.namespace;
        namespace
            .policy
            .coordinator(kind, from, &namespace.placement)
    }

    fn link(&self, key: LinkKey) -> Link {
        let LinkKey { usage, from, to } = key;
        let round_trip = self
            .case
            .network
            .median_round_trip(self.legs(key), from, to);

        Link {
            from: self.name(from),
            to: self.name(to),
            usage,
            round_trip: round_trip.as_secs_f64(),
        }
    }

    /// The message types on a link.
    fn legs(&self, key: LinkKey) -> [Leg; 2] {
        let leads_to_coordinator = |kind| self.coordinator(kind, key.from) == key.to;

        match key.usage {
            Usage::Upper => [Leg::Request, Leg::Response],
            Usage::Read if leads_to_coordinator(ExchangeKind::Read) => {
                [Leg::Request, Leg::Response]
            }
            Usage::Write if leads_to_coordinator(ExchangeKind::Write) => {
                [Leg::Request, Leg::Response]
            }
            Usage::Read => [Leg::ReadRequest, Leg::ReadResponse],
            Usage::Write | Usage::Replication => [Leg::WriteRequest, Leg::WriteAck],
        }
    }
}

fn has_upper_cache(namespace: &Namespace, location: LocationIx) -> bool {
    let upper = namespace.upper.as_ref();
    upper.is_some_and(|upper| upper.at.contains(&location))
}
