//! The three forms in which a client states its traffic: total rates, `arrivals` with `mix`, or a
//! `trace`.
//!
//! One table cannot combine them. But an upper layer, a setting, a variant or a point of a sweep
//! may use another form than the scenario below it. The lower form is then removed. In the same
//! way, `steps` and the keys of single operations, such as `namespace`, replace each other.

use std::iter::zip;

use edgelag_model::workload::OpKind;

use super::quantity::BaseQuantity;
use crate::spec::clients::TOTAL_RATE_KEYS;
use crate::text::{Document, Entry, Node, Table, Value, parse_path, quoted};

/// The paths in `[client.NAME]`, besides total rates, that have no meaning beside `steps`.
const REPLACED_BY_STEPS: [&str; 5] = ["namespace", "mix", "trace", "flash", "sessions.read_back"];

#[derive(Clone, Copy, PartialEq, Eq)]
enum TrafficForm {
    TotalRates,
    Arrivals,
    Trace,
}

impl TrafficForm {
    /// The form that a key of `[client.NAME]` selects if it has this value.
    fn selected_by(key: &str, value: &Node) -> Option<TrafficForm> {
        if value.is_off() {
            return None;
        }
        match key {
            "arrivals" => Some(TrafficForm::Arrivals),
            "trace" => Some(TrafficForm::Trace),
            _ if TOTAL_RATE_KEYS.contains(&key) => Some(TrafficForm::TotalRates),
            _ => None,
        }
    }

    /// The keys of `[client.NAME]` that have no meaning beside this form.
    fn replaced_keys(self) -> Vec<&'static str> {
        match self {
            TrafficForm::TotalRates => vec!["arrivals", "mix", "trace"],
            TrafficForm::Arrivals => [&TOTAL_RATE_KEYS[..], &["trace"]].concat(),
            TrafficForm::Trace => {
                let generated = ["arrivals", "mix", "day", "keys", "write_keys"];
                [&TOTAL_RATE_KEYS[..], &generated].concat()
            }
        }
    }
}

/// Prepares `base` for the table `clients` that is about to be layered over it: removes the traffic
/// that `clients` states in another form.
pub(super) fn remove_replaced_traffic(base: &mut Document, clients: &Node) {
    for client in clients.as_table().into_iter().flatten() {
        let entries = client.node.as_table().into_iter().flatten();
        for entry in entries.clone() {
            remove_other_operations(base, &client.key, &entry.key, &entry.node);
        }

        let mut forms =
            entries.filter_map(|entry| TrafficForm::selected_by(&entry.key, &entry.node));

        // Several forms in one table are reported when the client is resolved.
        if let Some(form) = forms.next()
            && forms.all(|other| other == form)
        {
            remove_other_forms(base, &client.key, form);
        }
    }
}

/// Completes an assignment to `path`. If it has given a client a form of traffic, as
/// `client.users.reads` does, the other forms are removed.
pub(super) fn remove_traffic_replaced_by(document: &mut Document, path: &str) {
    let segments = parse_path(path, 0).unwrap_or_default();
    let [table, client, key, ..] = &segments[..] else {
        return;
    };
    if table.key != "client" {
        return;
    }

    let Some(value) = document.get(&key_path(&client.key, &key.key)).cloned() else {
        return;
    };
    remove_other_operations(document, &client.key, &key.key, &value);
    if let Some(form) = TrafficForm::selected_by(&key.key, &value) {
        remove_other_forms(document, &client.key, form);
    }
}

/// Removes the single operations of a client if `key` gives it steps, and the reverse.
///
/// Single operations need a `namespace`, so only that key removes steps. A rate or a mix alone is
/// reported as a conflict with them, which says more than a missing namespace would.
fn remove_other_operations(document: &mut Document, client: &str, key: &str, value: &Node) {
    if key == "namespace" && !value.is_off() {
        document.take(&key_path(client, "steps"));
    } else if key == "steps" && value.as_array().is_some() {
        for path in TOTAL_RATE_KEYS.into_iter().chain(REPLACED_BY_STEPS) {
            document.take(&format!("client.{}.{path}", quoted(client)));
        }
    }
}

fn key_path(client: &str, key: &str) -> String {
    format!("client.{}.{}", quoted(client), quoted(key))
}

fn remove_other_forms(document: &mut Document, client: &str, form: TrafficForm) {
    // `arrivals` says only when operations start. Without a mix, the writes would silently vanish.
    let mix_path = key_path(client, "mix");
    if form == TrafficForm::Arrivals
        && document.get(&mix_path).is_none()
        && let Some(mix) = mix_of_total_rates(document, client)
    {
        let place = mix.place.clone();
        document
            .set_value(&mix_path, &place, mix, &[])
            .expect("the client has rates, so it is a table");
    }

    for key in form.replaced_keys() {
        document.take(&key_path(client, key));
    }
}

/// The table `mix` with the same shares as the total rates of a client; `None` without such rates.
fn mix_of_total_rates(document: &Document, client: &str) -> Option<Node> {
    let mut rates = Vec::new();
    for (kind, key) in zip(OpKind::ALL, TOTAL_RATE_KEYS) {
        if let Some(node) = document.get(&key_path(client, key))
            && let Some(rate) = BaseQuantity::read(node)
            && rate.number > 0.0
        {
            rates.push((kind, rate.number, &node.place));
        }
    }
    let &(_, _, first_place) = rates.first()?;
    let sum: f64 = rates.iter().map(|&(_, rate, _)| rate).sum();

    let mut mix = Table::default();
    for (kind, rate, place) in rates {
        mix.push(Entry {
            key: kind.name().to_owned(),
            key_place: place.clone(),
            node: Node {
                place: place.clone(),
                value: Value::Float(rate / sum),
            },
        });
    }
    Some(Node::table(mix, first_place.clone()))
}
