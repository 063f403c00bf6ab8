//! The format-independent data model that measurement files are parsed into.

use std::collections::BTreeMap;

use edgelag_model::workload::{OpKind, operation_kind};

use crate::aliases::Endpoints;
use crate::distribution::Distribution;
use crate::observation::Observation;

/// The intended use of a measurement file, which determines the samples to keep.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReadPurpose {
    /// For fitting a store model. Excludes latencies from cache hits, warm-up, and server
    /// saturation.
    Calibration,
    /// Check a simulation against reality. Keeps the latencies that calibration excludes, because
    /// the slowest requests can decide the verdict.
    Validation,
}

/// The data extracted from a single file or a multi-file log.
#[derive(Clone, Debug, Default)]
pub(crate) struct Measurements {
    pub(crate) latencies: Vec<Latencies>,
    /// The network's contribution to each latency, in nanoseconds, if known.
    pub(crate) network_time: Option<f64>,
    pub(crate) round_trips: Vec<RoundTrips>,
    /// Measured ratios and rates that can be compared against a simulation.
    pub(crate) observations: Vec<Observation>,
    pub(crate) traffic: Option<Traffic>,
    /// The access count for each key.
    pub(crate) key_access_counts: Vec<u64>,
    /// Value sizes in bytes.
    pub(crate) sizes: Option<Distribution>,
    /// Caveats about what the file format can and can't show. These become comments in the
    /// generated scenario.
    pub(crate) notes: Vec<String>,
    /// Messages about data that was skipped or guessed. Unlike notes, these are also printed to the
    /// terminal.
    pub(crate) warnings: Vec<String>,
    /// The subset of `warnings` about omitted measurements. Any omission prevents validation from
    /// passing.
    pub(crate) omissions: Vec<String>,
}

impl Measurements {
    pub(crate) fn add_note(&mut self, note: impl Into<String>) {
        self.notes.push(note.into());
    }

    pub(crate) fn warn(&mut self, warning: impl Into<String>) {
        self.warnings.push(warning.into());
    }

    /// Records a warning that some measurements were omitted, which prevents validation from
    /// passing.
    pub(crate) fn record_omission(&mut self, warning: impl Into<String>) {
        let warning = warning.into();
        self.warn(&warning);
        self.omissions.push(warning);
    }

    /// Adds a latency distribution for `group`. Does nothing if `values` is `None`.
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

    /// Adds a round-trip time distribution. Does nothing if `values` is `None`.
    pub(crate) fn add_round_trips(&mut self, endpoints: Endpoints, values: Option<Distribution>) {
        if let Some(values) = values {
            self.round_trips.push(RoundTrips { endpoints, values });
        }
    }

    /// Returns every name and address that the user can map to a location.
    pub(crate) fn aliasable_names(&self) -> impl Iterator<Item = &str> {
        let traffic_locations = self
            .traffic
            .iter()
            .flat_map(|traffic| traffic.by_location.keys());
        self.measured_locations()
            .chain(traffic_locations.filter_map(Option::as_deref))
    }

    /// Returns the locations that have latency or round-trip data.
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

/// A key that groups requests by location and operation.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct RequestGroup {
    /// The location name as written in the file, if any.
    pub(crate) location_name: Option<String>,
    pub(crate) operation: Operation,
}

impl RequestGroup {
    /// Creates a group, treating an empty location name as `None`.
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

/// The operation type of a measured request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Operation {
    Read,
    Write,
    /// An unknown operation, or an aggregate of all operations.
    Any,
}

impl Operation {
    /// Classifies an operation name such as `GET`, `SELECT`, or `update`. Unrecognized names map to
    /// `Any`.
    pub(crate) fn from_name(name: &str) -> Operation {
        match operation_kind(name.as_bytes()) {
            None => Operation::Any,
            Some(OpKind::Read) => Operation::Read,
            Some(_) => Operation::Write,
        }
    }

    /// Returns the simulated operation to compare against. `Any` is treated as a read.
    pub(crate) fn to_op_kind(self) -> OpKind {
        match self {
            Operation::Read | Operation::Any => OpKind::Read,
            Operation::Write => OpKind::Write,
        }
    }
}

/// A request group's latency distribution, in nanoseconds.
#[derive(Clone, Debug)]
pub(crate) struct Latencies {
    pub(crate) kind: TimeKind,
    pub(crate) group: RequestGroup,
    /// See [`Observation::row`].
    pub(crate) row: Option<String>,
    pub(crate) values: Distribution,
}

/// The part of a request that a latency measurement covers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum TimeKind {
    /// Service time at the store only.
    Service,
    /// End-to-end latency seen by the client: service, queueing, and network time.
    Client,
    /// Either service time or end-to-end latency. The file doesn't specify which.
    Unknown,
}

/// Network round-trip times between two endpoints, in nanoseconds.
#[derive(Clone, Debug)]
pub(crate) struct RoundTrips {
    pub(crate) endpoints: Endpoints,
    pub(crate) values: Distribution,
}

/// Request counts per location, all covering the same period.
#[derive(Clone, Debug)]
pub(crate) struct Traffic {
    /// The period length, or `None` if the file reports rates, in which case the counts are per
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

    /// Converts a request count over this period to requests per second.
    pub(crate) fn per_second(&self, count: f64) -> f64 {
        count / self.seconds.unwrap_or(1.0)
    }

    /// Returns true if the total request rate is positive and finite.
    pub(crate) fn has_rate(&self) -> bool {
        let rate = self.per_second(self.total());
        rate.is_normal() && rate > 0.0
    }
}

/// Request counts for one location.
#[derive(Clone, Debug, Default)]
pub(crate) struct RequestCounts {
    pub(crate) reads: f64,
    pub(crate) writes: f64,
    others: f64,
    /// Requests per hour, indexed by UTC hour of day. Empty unless the data spans a full day.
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
