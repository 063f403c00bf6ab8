//! The values of the system in a merged document, and which of them a preset has only assumed.

use itertools::Itertools;

use super::SourceText;
use super::merged::Layers;
use super::topics::Topic;
use crate::presets::{Preset, Provenance};
use crate::text::{Document, Node, quoted};

/// A value that describes the system, not its workload. A distribution is one value.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SystemValue {
    /// Its key, as for `--set`.
    pub path: String,
    /// The value, as one line of TOML.
    pub toml: String,
    /// Its namespace; `None` for sites, clients and the network.
    pub namespace: Option<String>,
    /// What it is about.
    pub topic: Topic,
    /// What its preset says about it; `None` if the user has written it, or a part of it while no
    /// other part is assumed.
    pub provenance: Option<Provenance>,
}

impl SystemValue {
    /// Whether it comes from a preset, and nothing published or measured fixes it.
    pub fn is_assumed(&self) -> bool {
        self.provenance == Some(Provenance::Assumed)
    }
}

/// The values of a preset, with those that it inherits, as the namespace `kv`.
///
/// # Panics
/// If the preset is invalid, which no built-in one is.
pub fn preset_system_values(preset: &Preset) -> Vec<SystemValue> {
    system_values(&preset_document(preset))
}

fn preset_document(preset: &Preset) -> Document {
    let text = format!("namespace.kv.system = \"{}\"", preset.name);
    let no_files = |_: &str| Err("presets name no files".to_owned());
    let mut merged_scenarios = Layers::read(
        &SourceText::new(preset.name, text.as_bytes(), &no_files),
        &[],
    )
    .and_then(|layers| layers.scenarios("", &no_files))
    .expect("the tests load every preset");
    merged_scenarios.swap_remove(0).document
}

/// The values of a case; none if it builds on no preset, because it then assumes nothing.
pub(super) fn case_system_values(document: &Document) -> Vec<SystemValue> {
    if !document.has_preset() {
        return Vec::new();
    }
    system_values(document)
}

fn system_values(document: &Document) -> Vec<SystemValue> {
    let mut values = Vec::new();
    collect(document, &mut Vec::new(), document.root(), &mut values);
    values
}

/// Adds the values at or below `node`, to which the `keys` lead.
fn collect<'d>(
    document: &Document,
    keys: &mut Vec<&'d str>,
    node: &'d Node,
    values: &mut Vec<SystemValue>,
) {
    if node.is_off() {
        return;
    }

    let atomic_topic = Topic::for_atomic_value(keys);
    if atomic_topic.is_none()
        && let Some(table) = node.as_table()
        && !table.is_empty()
    {
        for entry in table {
            keys.push(&entry.key);
            collect(document, keys, &entry.node, values);
            keys.pop();
        }
        return;
    }

    let Some(topic) = atomic_topic.or_else(|| Topic::fallback_for(keys)) else {
        return;
    };
    let provenance = match provenance(document, node) {
        Some(Provenance::Unmarked) if has_embedded_source(document, keys) => {
            Some(Provenance::Published)
        }
        provenance => provenance,
    };
    values.push(SystemValue {
        path: keys.iter().map(|key| quoted(key)).join("."),
        toml: node.to_inline(),
        namespace: (keys[0] == "namespace").then(|| keys[1].to_owned()),
        topic,
        provenance,
    });
}

/// The weakest mark among the parts of a value. A part that is not from a preset voids what is
/// known about the whole, but an assumed part stays assumed.
fn provenance(document: &Document, node: &Node) -> Option<Provenance> {
    if let Some(table) = node.as_table()
        && !table.is_empty()
    {
        let mut weakest = Provenance::Published;
        let mut is_overridden = false;
        for entry in table {
            match provenance(document, &entry.node) {
                Some(entry_provenance) => weakest = weakest.max(entry_provenance),
                None => is_overridden = true,
            }
        }
        if is_overridden && weakest != Provenance::Assumed {
            return None;
        }
        return Some(weakest);
    }

    Provenance::in_document(document, &node.span)
}

/// Price lists and limits name their own sources. But a page of limits does not say what customers
/// can adjust.
fn has_embedded_source(document: &Document, keys: &[&str]) -> bool {
    match keys {
        ["namespace", _, "price", "list"] => true,
        ["namespace", name, "limits", key, ..] if *key != "adjustable" => {
            let source = format!("namespace.{}.limits.source", quoted(name));
            document.get(&source).is_some()
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::presets;

    fn assert_has_topic<'d>(document: &Document, keys: &[&'d str], node: &'d Node) {
        if Topic::for_atomic_value(keys)
            .or(Topic::fallback_for(keys))
            .is_some()
        {
            return;
        }
        let Some(table) = node.as_table() else {
            let is_name = matches!(keys, [.., "at" | "source"]);
            assert!(
                is_name || provenance(document, node) != Some(Provenance::Assumed),
                "{keys:?} needs a topic"
            );
            return;
        };
        for entry in table {
            assert_has_topic(document, &[keys, &[&entry.key]].concat(), &entry.node);
        }
    }

    /// Summaries can't list an assumption that has no topic.
    #[test]
    fn every_preset_assumption_has_topic() {
        for preset in presets() {
            let document = preset_document(preset);
            assert_has_topic(&document, &[], document.root());
        }
    }
}
