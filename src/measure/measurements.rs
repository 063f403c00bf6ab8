//! What measurements say about a system, whatever their format.

use std::collections::BTreeMap;

use edgelag_model::workload::{OpKind, operation_kind};

use crate::aliases::Endpoints;
use crate::distribution::Distribution;
use crate::observation::Observation;

/// What measurements are read for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReadPurpose {
    /// To describe the store: times of cache hits, of a warm-up and of a saturated server are left
    /// out.
    Calibration,
    /// To validate a simulation: all times count, because the worst ones decide it.
    Validation,
}

/// The content of a file, or of the files of one log.
#[derive(Clone, Debug, Default)]
pub(crate) struct Measurements {
    pub(crate) latencies: Vec<Latencies>,
    /// The nanoseconds that the network takes of each of `times`, if known.
    pub(crate) network_time: Option<f64>,
    pub(crate) round_trips: Vec<RoundTrips>,
    /// Shares and rates that a simulation predicts.
    pub(crate) observations: Vec<Observation>,
    pub(crate) traffic: Option<Traffic>,
    /// How often each key was used.
    pub(crate) key_access_counts: Vec<u64>,
    /// The sizes of values in bytes.
    pub(crate) sizes: Option<Distribution>,
    /// What this kind of file can and cannot show. Notes become comments of the scenario.
    pub(crate) notes: Vec<String>,
    /// What was left out or guessed in this file. Warnings also reach the terminal.
    pub(crate) warnings: Vec<String>,
    /// The warnings about measurements that were left out. With any, a validation can't pass.
    pub(crate) omissions: Vec<String>,
}

impl Measurements {
    pub(crate) fn add_note(&mut self, note: impl Into<String>) {
        self.notes.push(note.into());
    }

    pub(crate) fn warn(&mut self, warning: impl Into<String>) {
        self.warnings.push(warning.into());
    }

    /// Warns that the file has measurements which are not used.
    pub(crate) fn record_omission(&mut self, warning: impl Into<String>) {
        let warning = warning.into();
        self.warn(&warning);
        self.omissions.push(warning);
    }

    /// Adds times, if there are any.
    pub(crate) fn add_latencies(
        &mut self,
        kind: TimeKind,
        group: RequestGroup,
        values: Option<Distribution>,
    ) {
        if let Some(values) = values {
            self.latencies.push(Latencies {
                kind,
                group,
                row: None,
                values,
            });
        }
    }

    /// Adds round trips, if there are any.
    pub(crate) fn add_round_trips(&mut self, endpoints: Endpoints, values: Option<Distribution>) {
        if let Some(values) = values {
            self.round_trips.push(RoundTrips { endpoints, values });
        }
    }

    /// All names and addresses that the user can give a location.
    pub(crate) fn aliasable_names(&self) -> impl Iterator<Item = &str> {
        let traffic_locations = self
            .traffic
            .iter()
            .flat_map(|traffic| traffic.by_location.keys());
        self.measured_locations()
            .chain(traffic_locations.filter_map(Option::as_deref))
    }

    /// The locations that have times or round trips.
    pub(crate) fn measured_locations(&self) -> impl Iterator<Item = &str> {
        let latency_locations = self
            .latencies
            .iter()
            .map(|latencies| &latencies.group.location_name);
        let endpoints = self.round_trips.iter().map(|trips| &trips.endpoints);

        latency_locations
            .filter_map(Option::as_deref)
            .chain(endpoints.flat_map(|endpoints| [&*endpoints.from, &*endpoints.to]))
    }
}

/// The requests of one operation at one location.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct RequestGroup {
    /// As the file names it; `None` if it names none.
    pub(crate) location_name: Option<String>,
    pub(crate) operation: Operation,
}

impl RequestGroup {
    /// An empty name means no location.
    pub(crate) fn new(location_name: Option<&str>, operation: Operation) -> RequestGroup {
        RequestGroup {
            location_name: location_name
                .filter(|name| !name.is_empty())
                .map(str::to_owned),
            operation,
        }
    }

    pub(crate) fn without_location(operation: Operation) -> RequestGroup {
        RequestGroup::new(None, operation)
    }
}

/// A kind of request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Operation {
    Read,
    Write,
    /// Unknown, or all together.
    Any,
}

impl Operation {
    /// The operation that a word stands for: `GET`, `SELECT`, `update`.
    pub(crate) fn from_name(name: &str) -> Operation {
        match operation_kind(name.as_bytes()) {
            None => Operation::Any,
            Some(OpKind::Read) => Operation::Read,
            Some(_) => Operation::Write,
        }
    }

    /// The operation of a simulation that it is compared with.
    pub(crate) fn to_op_kind(self) -> OpKind {
        match self {
            Operation::Read | Operation::Any => OpKind::Read,
            Operation::Write => OpKind::Write,
        }
    }
}

/// How long requests took, in nanoseconds.
#[derive(Clone, Debug)]
pub(crate) struct Latencies {
    pub(crate) kind: TimeKind,
    pub(crate) group: RequestGroup,
    /// See [`Observation::row`].
    pub(crate) row: Option<String>,
    pub(crate) values: Distribution,
}

/// What a time contains.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum TimeKind {
    /// The work of the store.
    Service,
    /// What a client waits for: service, queue and network.
    Client,
    /// Either of them.
    Unknown,
}

/// The times of the network in both directions, in nanoseconds.
#[derive(Clone, Debug)]
pub(crate) struct RoundTrips {
    pub(crate) endpoints: Endpoints,
    pub(crate) values: Distribution,
}

/// The requests of all locations in the same period.
#[derive(Clone, Debug)]
pub(crate) struct Traffic {
    /// The length of the period. `None` if the file has rates: the counts are then those of one
    /// second.
    pub(crate) seconds: Option<f64>,
    pub(crate) by_location: BTreeMap<Option<String>, RequestCounts>,
}

impl Traffic {
    pub(crate) fn for_period(seconds: f64) -> Traffic {
        Traffic {
            seconds: Some(seconds),
            by_location: BTreeMap::new(),
        }
    }

    pub(crate) fn for_rates() -> Traffic {
        Traffic {
            seconds: None,
            by_location: BTreeMap::new(),
        }
    }

    pub(crate) fn add(&mut self, group: RequestGroup, count: f64) {
        let counts = self.by_location.entry(group.location_name).or_default();
        counts.add(group.operation, count);
    }

    pub(crate) fn total(&self) -> f64 {
        self.by_location.values().map(RequestCounts::total).sum()
    }

    /// The requests per second that `count` of them make.
    pub(crate) fn per_second(&self, count: f64) -> f64 {
        count / self.seconds.unwrap_or(1.0)
    }

    /// Whether there are requests, and a period in which they came.
    pub(crate) fn has_rate(&self) -> bool {
        let rate = self.per_second(self.total());
        rate.is_normal() && rate > 0.0
    }
}

/// The requests from one location.
#[derive(Clone, Debug, Default)]
pub(crate) struct RequestCounts {
    pub(crate) reads: f64,
    pub(crate) writes: f64,
    others: f64,
    /// Requests per hour, for each hour of the day in UTC; empty unless the record covers a day.
    pub(crate) by_hour: Vec<f64>,
}

impl RequestCounts {
    pub(crate) fn add(&mut self, operation: Operation, count: f64) {
        match operation {
            Operation::Read => self.reads += count,
            Operation::Write => self.writes += count,
            Operation::Any => self.others += count,
        }
    }

    pub(crate) fn merge(&mut self, other: &RequestCounts) {
        self.reads += other.reads;
        self.writes += other.writes;
        self.others += other.others;

        self.by_hour.resize(other.by_hour.len(), 0.0);
        for (total, other) in self.by_hour.iter_mut().zip(&other.by_hour) {
            *total += other;
        }
    }

    pub(crate) fn total(&self) -> f64 {
        self.reads + self.writes + self.others
    }
}
