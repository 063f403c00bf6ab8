//! The settings that get a control in any scenario that has them, each with a few common values.

use itertools::Itertools;

use edgelag_base::words::quoted;
use edgelag_base::{Rate, Span};
use edgelag_model::replication::{ReplicationSpec, Scope, majority};
use edgelag_scenario::text::{Document, Node};

use super::control::{Choice, Control, ControlKind, decimal};
use crate::playground::edit::{SWITCH_OFF, SWITCH_ON, switched_off_faults};

/// Times to live, with their seconds.
const TIMES: [(&str, f64); 15] = [
    ("100ms", 0.1),
    ("1s", 1.0),
    ("2s", 2.0),
    ("5s", 5.0),
    ("10s", 10.0),
    ("20s", 20.0),
    ("30s", 30.0),
    ("60s", 60.0),
    ("2min", 120.0),
    ("5min", 300.0),
    ("10min", 600.0),
    ("30min", 1_800.0),
    ("1h", 3_600.0),
    ("6h", 21_600.0),
    ("24h", 86_400.0),
];
const WRITE_PERCENTAGES: [f64; 10] = [0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 20.0, 30.0, 50.0];
/// Replicas that can be added. A slider has at most this many.
const MORE_REPLICAS: [&str; 5] = ["IAD", "FRA", "SIN", "GRU", "SYD"];
const ZIPF_EXPONENTS: [f64; 7] = [0.0, 0.4, 0.6, 0.8, 0.9, 0.99, 1.2];
/// Rates are 1, 2 and 5 times these numbers per second.
const RATE_DECADES: [f64; 8] = [0.001, 0.01, 0.1, 1.0, 10.0, 100.0, 1_000.0, 10_000.0];
/// The lowest and the highest rate, relative to the present one. Higher ones would take long.
const MIN_RATE_FACTOR: f64 = 0.02;
const MAX_RATE_FACTOR: f64 = 5.0;

/// The controls of a merged scenario, the most important first. `text` is that of the page.
pub(super) fn controls(merged: &Document, text: &str) -> Vec<Control> {
    let mut controls = fault_switches(text);
    for namespace in NamedTable::all(merged, "namespace") {
        controls.extend(namespace.namespace_sliders());
    }
    for client in NamedTable::all(merged, "client") {
        controls.extend(client.client_sliders());
    }
    controls
}

/// A switch turns lines into comments, so only the faults of the text itself have one.
fn fault_switches(text: &str) -> Vec<Control> {
    let mut switches = Vec::new();
    for name in switched_off_faults(text) {
        switches.push(fault_switch(&name, false));
    }
    if let Ok(document) = Document::parse("", text) {
        for fault in NamedTable::all(&document, "fault") {
            switches.push(fault_switch(fault.name, true));
        }
    }

    // A switch must not change its place when it is used.
    switches.sort_by(|a, b| a.owner.cmp(&b.owner));
    switches
}

fn fault_switch(name: &str, is_on: bool) -> Control {
    let choice = |value: &str, size| Choice {
        label: value.to_owned(),
        value: value.to_owned(),
        size,
    };

    Control {
        path: format!("fault.{}", quoted(name)),
        kind: ControlKind::Switch,
        label: "Fault".to_owned(),
        owner: name.to_owned(),
        choices: vec![choice(SWITCH_OFF, 0.0), choice(SWITCH_ON, 1.0)],
        at: usize::from(is_on),
        is_named: false,
    }
}

/// A table such as `[namespace.NAME]`. Its methods return `None` for a key that it lacks.
struct NamedTable<'a> {
    /// The key before the name, such as `namespace`.
    section: &'static str,
    name: &'a str,
    node: &'a Node,
}

impl<'a> NamedTable<'a> {
    fn all(document: &'a Document, section: &'static str) -> Vec<NamedTable<'a>> {
        let Some(table) = document.get(section).and_then(Node::as_table) else {
            return Vec::new();
        };

        let named = table.iter().map(|entry| NamedTable {
            section,
            name: &entry.key,
            node: &entry.node,
        });
        named.collect()
    }

    fn namespace_sliders(&self) -> Vec<Control> {
        let zipf = "keys.popularity.zipf";
        let sliders = [
            self.time("cache.edge.ttl", "Edge cache TTL"),
            self.time("cache.upper.ttl", "Upper cache TTL"),
            self.replicas(),
            self.quorum("replication.quorum.r", "Replies awaited by reads (R)"),
            self.quorum("replication.quorum.w", "Replicas awaited by writes (W)"),
            self.number(zipf, "Popularity of keys (Zipf)", &ZIPF_EXPONENTS),
        ];
        sliders.into_iter().flatten().collect()
    }

    fn client_sliders(&self) -> Vec<Control> {
        if self.get("steps").is_some() {
            return Vec::from_iter(self.rate("arrivals.poisson", "Flows"));
        }

        let sliders = [
            self.share_of_writes(),
            self.rate("reads", "Reads"),
            self.rate("writes", "Writes"),
            self.rate("arrivals.poisson", "Operations"),
        ];
        sliders.into_iter().flatten().collect()
    }

    fn get(&self, path: &str) -> Option<&Node> {
        let mut node = self.node;
        for key in path.split('.') {
            node = node.as_table()?.get(key)?;
        }
        Some(node)
    }

    /// A slider with the present value among the `choices`, which must be in ascending order.
    fn slider(
        &self,
        path: &str,
        label: &str,
        present: Choice,
        mut choices: Vec<Choice>,
    ) -> Control {
        let rounding = 1e-9 * present.size.abs();
        choices.retain(|choice| (choice.size - present.size).abs() > rounding);
        let at = choices.partition_point(|choice| choice.size < present.size);
        choices.insert(at, present);

        Control {
            path: format!("{}.{}.{path}", self.section, quoted(self.name)),
            kind: ControlKind::Slider,
            label: label.to_owned(),
            owner: self.name.to_owned(),
            choices,
            at,
            is_named: false,
        }
    }

    fn time(&self, path: &str, label: &str) -> Option<Control> {
        let node = self.get(path)?;
        let seconds = node.deserialize::<Span>().ok()?.as_secs_f64();
        let present = Choice::quantity(node.as_str()?, seconds);

        let choices = TIMES.map(|(text, seconds)| Choice::quantity(text, seconds));
        Some(self.slider(path, label, present, choices.into()))
    }

    fn number(&self, path: &str, label: &str, numbers: &[f64]) -> Option<Control> {
        let present = Choice::number(self.get(path)?.deserialize().ok()?);
        let choices = numbers.iter().copied().map(Choice::number);
        Some(self.slider(path, label, present, choices.collect()))
    }

    /// From one replica to all.
    fn quorum(&self, path: &str, label: &str) -> Option<Control> {
        let replicas = self.get("replicas")?;
        let replicas = match replicas.as_table() {
            Some(counts) => {
                let counts = counts.iter().map(|it| it.node.deserialize::<usize>().ok());
                counts.sum::<Option<usize>>()?
            }
            None => replicas.as_array()?.len(),
        };
        let counts: Vec<f64> = (1..=replicas).map(|count| count as f64).collect();
        if self.get(path).is_some() {
            return self.number(path, label, &counts);
        }

        // The default is a majority of `n`. Within a `scope`, it depends on the regions.
        let ReplicationSpec::Quorum(quorum) = self.get("replication")?.deserialize().ok()? else {
            return None;
        };
        let n = quorum.n.or(u16::try_from(replicas).ok())?;
        let present = Choice::number(f64::from(majority(n)));
        let choices = counts.into_iter().map(Choice::number).collect();
        (quorum.scope == Scope::All).then(|| self.slider(path, label, present, choices))
    }

    /// The first replicas, all, or more.
    fn replicas(&self) -> Option<Control> {
        let mut present = Vec::new();
        for replica in self.get("replicas")?.as_array()? {
            present.push(replica.as_str()?);
        }
        if present.is_empty() || present.len() > MORE_REPLICAS.len() || present.contains(&"edges") {
            return None;
        }

        let mut places = present.clone();
        places.extend(MORE_REPLICAS.iter().filter(|it| !present.contains(it)));
        let choices = (1..=MORE_REPLICAS.len()).map(|count| replicas_choice(&places[..count]));

        let present = replicas_choice(&present);
        Some(self.slider("replicas", "Replicas", present, choices.collect()))
    }

    fn rate(&self, path: &str, label: &str) -> Option<Control> {
        let node = self.get(path)?;
        let per_second = node.deserialize::<Rate>().ok()?.as_per_second();
        let present = Choice::quantity(node.as_str()?, per_second);

        let offered = per_second * MIN_RATE_FACTOR..=per_second * MAX_RATE_FACTOR;
        let mut choices = Vec::new();
        for decade in RATE_DECADES {
            for rate in [decade, 2.0 * decade, 5.0 * decade] {
                if offered.contains(&rate) {
                    choices.push(Choice::quantity(&format!("{}/s", decimal(rate)), rate));
                }
            }
        }
        Some(self.slider(path, label, present, choices))
    }

    /// Only for a mix of reads and one kind of writes.
    fn share_of_writes(&self) -> Option<Control> {
        let kinds = ["write", "update", "delete"].into_iter();
        let kind = kinds.filter(|kind| self.weight(kind) > 0.0);
        let kind = kind.exactly_one().ok()?;
        if self.weight("read") <= 0.0 || self.weight("list") > 0.0 {
            return None;
        }

        // Weights of 0 stay in the text, because they may replace those of an extended scenario.
        let keys = self.get("mix")?.as_table()?.iter().map(|entry| &entry.key);
        let unused = keys.filter(|key| *key != kind && *key != "read");
        let unused = unused.map(|key| format!(", {key} = 0")).join("");

        let choice = |percent: f64| {
            let reads = decimal((100.0 - percent) / 100.0);
            let writes = decimal(percent / 100.0);
            Choice {
                label: format!("{} %", decimal(percent)),
                value: format!("{{ read = {reads}, {kind} = {writes}{unused} }}"),
                size: percent,
            }
        };

        let label = match kind {
            "update" => "Updates among operations",
            _ => "Writes among operations",
        };
        let percent = 100.0 * self.weight(kind) / (self.weight("read") + self.weight(kind));
        let choices = WRITE_PERCENTAGES.map(choice);
        Some(self.slider("mix", label, choice(percent), choices.into()))
    }

    /// The weight of a kind of operations in the mix.
    fn weight(&self, kind: &str) -> f64 {
        let node = self.get(&format!("mix.{kind}"));
        node.and_then(|node| node.deserialize().ok()).unwrap_or(0.0)
    }
}

fn replicas_choice(places: &[&str]) -> Choice {
    Choice {
        label: format!("{} ({})", places.len(), places.join(", ")),
        value: toml::Value::from(places.to_vec()).to_string(),
        size: places.len() as f64,
    }
}
