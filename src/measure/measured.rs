//! What measurements say about a system, whatever their format.

use std::collections::BTreeMap;

use edgelag_model::workload::{OpKind, operation_kind};

use crate::aliases::Ends;
use crate::distribution::Distribution;
use crate::observation::Observation;

/// What measurements are read for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Purpose {
    /// To describe the store: times of cache hits, of a warm-up and of a saturated server are left
    /// out.
    Calibration,
    /// To validate a simulation: all times count, because the worst ones decide it.
    Validation,
}

/// The content of a file, or of the files of one log.
#[derive(Clone, Debug, Default)]
pub(crate) struct Measured {
    pub(crate) times: Vec<Times>,
    /// The nanoseconds that the network takes of each of `times`, if known.
    pub(crate) network_time: Option<f64>,
    pub(crate) round_trips: Vec<RoundTrips>,
    /// Shares and rates that a simulation predicts.
    pub(crate) observations: Vec<Observation>,
    pub(crate) traffic: Option<Traffic>,
    /// How often each key was used.
    pub(crate) key_uses: Vec<u64>,
    /// The sizes of values in bytes.
    pub(crate) sizes: Option<Distribution>,
    /// What this kind of file can and cannot show. Notes become comments of the scenario.
    pub(crate) notes: Vec<String>,
    /// What was left out or guessed in this file. Warnings also reach the terminal.
    pub(crate) warnings: Vec<String>,
    /// The warnings about measurements that were left out. With any, a validation can't pass.
    pub(crate) omissions: Vec<String>,
}

impl Measured {
    pub(crate) fn note(&mut self, note: impl Into<String>) {
        self.notes.push(note.into());
    }

    pub(crate) fn warn(&mut self, warning: impl Into<String>) {
        self.warnings.push(warning.into());
    }

    /// Warns that the file has measurements which are not used.
    pub(crate) fn leave_out(&mut self, warning: impl Into<String>) {
        let warning = warning.into();
        self.warn(&warning);
        self.omissions.push(warning);
    }

    /// Adds times, if there are any.
    pub(crate) fn add_times(&mut self, kind: TimeKind, of: Group, values: Option<Distribution>) {
        if let Some(values) = values {
            self.times.push(Times {
                kind,
                of,
                row: None,
                values,
            });
        }
    }

    /// Adds round trips, if there are any.
    pub(crate) fn add_round_trips(&mut self, ends: Ends, values: Option<Distribution>) {
        if let Some(values) = values {
            self.round_trips.push(RoundTrips { ends, values });
        }
    }

    /// All names and addresses that the user can give a location.
    pub(crate) fn aliases(&self) -> impl Iterator<Item = &str> {
        let of_traffic = self.traffic.iter().flat_map(|all| all.by_location.keys());
        self.measured_locations()
            .chain(of_traffic.filter_map(Option::as_deref))
    }

    /// The locations that have times or round trips.
    pub(crate) fn measured_locations(&self) -> impl Iterator<Item = &str> {
        let of_times = self.times.iter().map(|times| &times.of.location_name);
        let ends = self.round_trips.iter().map(|trips| &trips.ends);

        of_times
            .filter_map(Option::as_deref)
            .chain(ends.flat_map(|ends| [&*ends.from, &*ends.to]))
    }
}

/// The requests of one operation at one location.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Group {
    /// As the file names it; `None` if it names none.
    pub(crate) location_name: Option<String>,
    pub(crate) operation: Operation,
}

impl Group {
    /// An empty name means no location.
    pub(crate) fn new(location_name: Option<&str>, operation: Operation) -> Group {
        Group {
            location_name: location_name
                .filter(|name| !name.is_empty())
                .map(str::to_owned),
            operation,
        }
    }

    pub(crate) fn anywhere(operation: Operation) -> Group {
        Group::new(None, operation)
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
    pub(crate) fn named(word: &str) -> Operation {
        match operation_kind(word.as_bytes()) {
            None => Operation::Any,
            Some(OpKind::Read) => Operation::Read,
            Some(_) => Operation::Write,
        }
    }

    /// The operation of a simulation that it is compared with.
    pub(crate) fn simulated(self) -> OpKind {
        match self {
            Operation::Read | Operation::Any => OpKind::Read,
            Operation::Write => OpKind::Write,
        }
    }
}

/// How long requests took, in nanoseconds.
#[derive(Clone, Debug)]
pub(crate) struct Times {
    pub(crate) kind: TimeKind,
    pub(crate) of: Group,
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
    pub(crate) ends: Ends,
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
    pub(crate) fn during(seconds: f64) -> Traffic {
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

    pub(crate) fn add(&mut self, group: Group, count: f64) {
        let counts = self.by_location.entry(group.location_name).or_default();
        counts.add(group.operation, count);
    }

    pub(crate) fn total(&self) -> f64 {
        self.by_location.values().map(RequestCounts::total).sum()
    }

    /// The requests per second that `count` of them make.
    pub(crate) fn rate_of(&self, count: f64) -> f64 {
        count / self.seconds.unwrap_or(1.0)
    }

    /// Whether there are requests, and a period in which they came.
    pub(crate) fn has_rate(&self) -> bool {
        let rate = self.rate_of(self.total());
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
        for (own, other) in self.by_hour.iter_mut().zip(&other.by_hour) {
            *own += other;
        }
    }

    pub(crate) fn total(&self) -> f64 {
        self.reads + self.writes + self.others
    }
}
