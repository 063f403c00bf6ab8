//! The settings of a scenario that the page shows as sliders. Each has a few values to choose from.

use serde::Serialize;

use super::edit::switched_off;
use edgelag_core::base::words::{format_trimmed, quoted};
use edgelag_core::base::{Rate, Span};
use edgelag_scenario::Scenario;
use edgelag_scenario::text::{Document, Node, Table};

/// A setting with its possible values.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub(super) struct Control {
    /// Its dotted key, as for `--set`.
    pub(super) path: String,
    pub(super) label: String,
    /// The namespace, clients or fault that it belongs to.
    pub(super) of: String,
    pub(super) choices: Vec<Choice>,
    /// The position of the present value among the choices.
    pub(super) at: usize,
    /// Whether the scenario names it in its table `play`.
    pub(super) is_named: bool,
}

/// A possible value.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub(super) struct Choice {
    pub(super) label: String,
    /// The value in TOML.
    pub(super) value: String,
    /// The order among the choices.
    pub(super) size: f64,
}

/// The label of switches for faults.
pub(super) const FAULT: &str = "Fault";
/// Times with their seconds.
const TIMES: [(f64, &str); 15] = [
    (0.1, "100ms"),
    (1.0, "1s"),
    (2.0, "2s"),
    (5.0, "5s"),
    (10.0, "10s"),
    (20.0, "20s"),
    (30.0, "30s"),
    (60.0, "60s"),
    (120.0, "2min"),
    (300.0, "5min"),
    (600.0, "10min"),
    (1_800.0, "30min"),
    (3_600.0, "1h"),
    (21_600.0, "6h"),
    (86_400.0, "24h"),
];
/// Shares of writes, in percent.
const WRITE_SHARES: [f64; 10] = [0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 20.0, 30.0, 50.0];
/// Replicas that can be added.
const MORE_REPLICAS: [&str; 5] = ["IAD", "FRA", "SIN", "GRU", "SYD"];
/// Exponents of Zipf's law.
const POPULARITIES: [f64; 7] = [0.0, 0.4, 0.6, 0.8, 0.9, 0.99, 1.2];
/// Rates relative to the present one. Much higher ones would take long.
const RATES: (f64, f64) = (0.02, 5.0);

/// The settings that are found in a merged scenario, the most important ones first. `text` is that
/// of the page.
pub(super) fn controls(document: &Document, text: &str) -> Vec<Control> {
    let mut found = Vec::new();
    for (name, node) in tables(document, "namespace") {
        let part = Part {
            path: join("namespace", name),
            of: name,
            node,
        };
        found.extend([
            part.time("cache.edge.ttl", "Edge cache TTL"),
            part.time("cache.upper.ttl", "Upper cache TTL"),
            part.replicas(),
            part.count("replication.quorum.r", "Replies awaited by reads (R)"),
            part.count("replication.quorum.w", "Replicas awaited by writes (W)"),
            part.number(
                "keys.popularity.zipf",
                "Popularity of keys (Zipf)",
                &POPULARITIES,
            ),
        ]);
    }
    for (name, node) in tables(document, "client") {
        let part = Part {
            path: join("client", name),
            of: name,
            node,
        };
        let has_steps = node
            .as_table()
            .is_some_and(|keys| keys.get("steps").is_some());
        if has_steps {
            found.push(part.rate("arrivals.poisson", "Flows in each city"));
            continue;
        }
        found.extend([
            part.writes(),
            part.rate("reads", "Reads"),
            part.rate("writes", "Writes"),
            part.rate("arrivals.poisson", "Operations in each city"),
        ]);
    }
    let (off, on) = (switched_off(text), own_faults(text));
    let faults = off
        .iter()
        .map(|name| fault(name, 0))
        .chain(on.iter().map(|name| fault(name, 1)));
    faults.chain(found.into_iter().flatten()).collect()
}

/// The merged scenario. Variants have a merged text each; then the text of the page is all that
/// they share.
pub(super) fn merged(scenario: &Scenario, text: &str) -> Option<Document> {
    let merged = if scenario.merged_toml.is_empty() {
        text
    } else {
        &scenario.merged_toml
    };
    Document::parse("", merged).ok()
}

/// The tables below a key, by name.
fn tables<'a>(document: &'a Document, key: &str) -> impl Iterator<Item = (&'a str, &'a Node)> {
    let table = document
        .get(key)
        .and_then(Node::as_table)
        .into_iter()
        .flat_map(Table::iter);
    table.map(|entry| (entry.key.as_str(), &entry.node))
}

/// The faults in the text itself.
fn own_faults(text: &str) -> Vec<String> {
    let document = Document::parse("", text);
    document.map_or_else(
        |_| Vec::new(),
        |it| {
            tables(&it, "fault")
                .map(|(name, _)| name.to_owned())
                .collect()
        },
    )
}

/// A dotted key with one more part, in quotes if necessary.
fn join(path: &str, name: &str) -> String {
    format!("{path}.{}", quoted(name))
}

fn fault(name: &str, at: usize) -> Control {
    let choice = |size, label: &str| Choice {
        label: label.to_owned(),
        value: label.to_owned(),
        size,
    };
    Control {
        path: join("fault", name),
        label: FAULT.to_owned(),
        of: name.to_owned(),
        choices: vec![choice(0.0, "off"), choice(1.0, "on")],
        at,
        is_named: false,
    }
}

/// A namespace or a client population.
struct Part<'a> {
    path: String,
    of: &'a str,
    node: &'a Node,
}

impl Part<'_> {
    fn get(&self, path: &str) -> Option<&Node> {
        path.split('.')
            .try_fold(self.node, |node, key| node.as_table()?.get(key))
    }

    /// A control with the present value and others, in ascending order.
    fn control(
        &self,
        path: &str,
        label: &'static str,
        present: Choice,
        others: impl Iterator<Item = Choice>,
    ) -> Control {
        let differs =
            |other: &Choice| (other.size - present.size).abs() > 1e-9 * present.size.abs();
        let mut choices: Vec<Choice> = others.filter(differs).collect();
        let at = choices.partition_point(|choice| choice.size < present.size);
        choices.insert(at, present);
        let (path, label) = (format!("{}.{path}", self.path), label.to_owned());
        Control {
            path,
            label,
            of: self.of.to_owned(),
            choices,
            at,
            is_named: false,
        }
    }

    fn time(&self, path: &str, label: &'static str) -> Option<Control> {
        let seconds = |node: &Node| node.deserialize::<Span>().ok().map(Span::as_secs_f64);
        let node = self.get(path)?;
        let others = TIMES.iter().map(|&(size, time)| Choice::text(time, size));
        Some(self.control(
            path,
            label,
            Choice::text(node.as_str()?, seconds(node)?),
            others,
        ))
    }

    /// A number of replicas.
    fn count(&self, path: &str, label: &'static str) -> Option<Control> {
        let replicas = self.get("replicas")?.as_array()?.len();
        let counts: Vec<f64> = (1..=replicas).map(|count| count as f64).collect();
        self.number(path, label, &counts)
    }

    /// The first replicas, all, or more.
    fn replicas(&self) -> Option<Control> {
        let present = self.get("replicas")?.as_array()?;
        let present: Vec<&str> = present.iter().map(Node::as_str).collect::<Option<_>>()?;
        let is_list =
            (1..=MORE_REPLICAS.len()).contains(&present.len()) && !present.contains(&"edges");
        let more = MORE_REPLICAS
            .into_iter()
            .filter(|name| !present.contains(name));
        let names: Vec<&str> = present
            .iter()
            .copied()
            .chain(more)
            .take(MORE_REPLICAS.len())
            .collect();
        let choice = |count: usize| {
            let label = format!("{count}: {}", names[..count].join(", "));
            Choice {
                label,
                value: serde_json::json!(names[..count]).to_string(),
                size: count as f64,
            }
        };
        let others = (1..=names.len()).map(choice);
        is_list.then(|| self.control("replicas", "Replicas", choice(present.len()), others))
    }

    fn number(&self, path: &str, label: &'static str, others: &[f64]) -> Option<Control> {
        let present: f64 = self.get(path)?.deserialize().ok()?;
        let others = others.iter().map(|&number| Choice::number(number));
        Some(self.control(path, label, Choice::number(present), others))
    }

    /// A rate, with others in steps of 1, 2 and 5.
    fn rate(&self, path: &str, label: &'static str) -> Option<Control> {
        let node = self.get(path)?;
        let present = node.deserialize::<Rate>().ok()?.as_per_second();
        let decades = [0.001, 0.01, 0.1, 1.0, 10.0, 100.0, 1_000.0, 10_000.0];
        let rates = decades
            .iter()
            .flat_map(|decade| [1.0, 2.0, 5.0].map(|step| step * decade));
        let near = rates.filter(|rate| (present * RATES.0..=present * RATES.1).contains(rate));
        let others = near.map(|rate| Choice::text(&format!("{}/s", short(rate)), rate));
        Some(self.control(path, label, Choice::text(node.as_str()?, present), others))
    }

    /// The share of writes, if there are reads and one kind of writes.
    fn writes(&self) -> Option<Control> {
        let mix = self.get("mix")?.as_table()?;
        let weight = |kind: &str| {
            mix.get(kind)
                .and_then(|node| node.deserialize::<f64>().ok())
                .unwrap_or(0.0)
        };
        let read = weight("read");
        let mut others = ["write", "update", "delete"]
            .into_iter()
            .filter(|kind| weight(kind) > 0.0);
        let (kind, None) = (others.next()?, others.next()) else {
            return None;
        };
        if weight("list") > 0.0 {
            return None;
        }
        let share = 100.0 * weight(kind) / (read + weight(kind));
        if share >= 100.0 {
            return None;
        }
        // Weights of 0 stay in the text, because they may replace those of an extended scenario.
        let unused = mix
            .iter()
            .filter(|entry| ![kind, "read"].contains(&entry.key.as_str()));
        let unused: String = unused.map(|entry| format!(", {} = 0", entry.key)).collect();
        let choice = |percent: f64| {
            let (read, written) = (short((100.0 - percent) / 100.0), short(percent / 100.0));
            let value = format!("{{ read = {read}, {kind} = {written}{unused} }}");
            Choice {
                label: format!("{} %", short(percent)),
                value,
                size: percent,
            }
        };
        let label = if kind == "update" {
            "Updates among operations"
        } else {
            "Writes among operations"
        };
        Some(self.control(
            "mix",
            label,
            choice(share),
            WRITE_SHARES.into_iter().map(choice),
        ))
    }
}

impl Choice {
    /// A string of TOML.
    fn text(text: &str, size: f64) -> Choice {
        Choice {
            label: text.to_owned(),
            value: serde_json::json!(text).to_string(),
            size,
        }
    }

    fn number(number: f64) -> Choice {
        Choice {
            label: short(number),
            value: short(number),
            size: number,
        }
    }
}

/// A number without rounding errors.
fn short(number: f64) -> String {
    format_trimmed(number, 6)
}
