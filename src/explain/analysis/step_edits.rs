//! Changes the steps of flows as a scenario writes them, and gives the settings for that.

use std::collections::BTreeMap;
use std::iter::zip;

use toml::{Table, Value};

use edgelag_base::Span;
use edgelag_model::workload::OpKind;
use edgelag_scenario::{SingleCase, quoted};

/// A unit of time, as scenarios write it.
#[derive(Clone, Copy)]
struct Unit {
    symbol: &'static str,
    nanos: f64,
}

/// The units in which times are proposed; the greatest first.
const UNITS: [Unit; 4] = [
    Unit {
        symbol: "h",
        nanos: 3.6e12,
    },
    Unit {
        symbol: "min",
        nanos: 6e10,
    },
    Unit {
        symbol: "s",
        nanos: 1e9,
    },
    Unit {
        symbol: "ms",
        nanos: 1e6,
    },
];

/// The keys that belong to the place of a step in its flow. The first step can have none of them.
const KEYS_OF_PLACE: [&str; 2] = ["at", "after"];

/// A time with at most two digits in its unit, as people choose one.
#[derive(Clone, Copy)]
pub(super) struct RoundTime {
    number: f64,
    unit: Unit,
}

impl RoundTime {
    /// The shortest one that is not shorter than `time`; at least 1 ms.
    pub(super) fn at_least(time: Span) -> RoundTime {
        let nanos = time.as_nanos() as f64;
        let unit = UNITS
            .into_iter()
            .find(|unit| nanos >= 2.0 * unit.nanos)
            .unwrap_or(UNITS[3]);

        let exact = (nanos / unit.nanos).max(1.0);
        let number = if exact < 10.0 {
            (exact * 10.0).ceil() / 10.0
        } else if exact < 100.0 {
            exact.ceil()
        } else {
            (exact / 10.0).ceil() * 10.0
        };
        RoundTime { number, unit }
    }

    pub(super) fn span(self) -> Span {
        Span::from_nanos_f64(self.number * self.unit.nanos)
    }
}

impl From<RoundTime> for Value {
    fn from(time: RoundTime) -> Value {
        Value::String(format!("{}{}", time.number, time.unit.symbol))
    }
}

/// The changed steps of some clients. Positions of steps count from 0.
#[derive(Clone)]
pub(super) struct StepEdits<'a> {
    scenario: &'a SingleCase,
    /// All steps of each client that has a changed one.
    clients: BTreeMap<String, Vec<Table>>,
}

impl<'a> StepEdits<'a> {
    pub(super) fn new(scenario: &'a SingleCase) -> StepEdits<'a> {
        StepEdits {
            scenario,
            clients: BTreeMap::new(),
        }
    }

    pub(super) fn set(&mut self, client: &str, step: usize, key: &str, value: impl Into<Value>) {
        if let Some(step) = self.steps(client).get_mut(step) {
            step.insert(key.to_owned(), value.into());
        }
    }

    /// Exchanges what two steps do. Their places and waits stay.
    pub(super) fn swap(&mut self, client: &str, a: usize, b: usize) {
        let Ok([a, b]) = self.steps(client).get_disjoint_mut([a, b]) else {
            return;
        };

        std::mem::swap(a, b);
        for key in KEYS_OF_PLACE {
            let of_a = b.remove(key).map(|value| (key.to_owned(), value));
            let of_b = a.remove(key).map(|value| (key.to_owned(), value));
            a.extend(of_a);
            b.extend(of_b);
        }
    }

    /// The assignments for `--set`: one for each changed key, or one for all steps of a client if
    /// they do something else now.
    pub(super) fn settings(&self) -> Vec<String> {
        let mut settings = Vec::new();
        for (client, steps) in &self.clients {
            let path = path_of_steps(client);
            let written = written_steps(self.scenario, client);

            if zip(&written, steps).all(|(old, new)| is_same_step(old, new)) {
                for (number, (old, new)) in (1..).zip(zip(&written, steps)) {
                    settings.extend(changed_keys(&format!("{path}.{number}"), old, new));
                }
            } else {
                settings.push(format!("{path}={}", Value::from(steps.clone())));
            }
        }
        settings
    }

    fn steps(&mut self, client: &str) -> &mut Vec<Table> {
        let entry = self.clients.entry(client.to_owned());
        entry.or_insert_with(|| written_steps(self.scenario, client))
    }
}

fn path_of_steps(client: &str) -> String {
    format!("client.{}.steps", quoted(client))
}

fn written_steps(scenario: &SingleCase, client: &str) -> Vec<Table> {
    scenario.read(&path_of_steps(client)).unwrap_or_default()
}

/// Whether both do the same to the same key, and `new` has no fewer settings.
fn is_same_step(old: &Table, new: &Table) -> bool {
    let mut identity = OpKind::ALL.into_iter().map(OpKind::name).chain(["key"]);
    identity.all(|key| old.get(key) == new.get(key)) && old.keys().all(|key| new.contains_key(key))
}

fn changed_keys(path: &str, old: &Table, new: &Table) -> Vec<String> {
    let mut settings = Vec::new();
    for (key, value) in new
        .iter()
        .filter(|&(key, value)| old.get(key) != Some(value))
    {
        // Such a string is a time, which needs no quotes.
        let value = value
            .as_str()
            .map_or_else(|| value.to_string(), str::to_owned);
        settings.push(format!("{path}.{key}={value}"));
    }
    settings
}
