//! Extracts system parameters and their provenance from a merged document, so that reports can flag
//! a preset's assumptions.

use itertools::Itertools;

use super::SourceText;
use super::merged::Layers;
use super::topics::Topic;
use crate::presets::{Preset, Provenance};
use crate::text::{Document, Node, quoted};

/// A parameter of the simulated system, as opposed to the workload. A distribution counts as one
/// parameter.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SystemValue {
    /// The dotted key path, in `--set` syntax.
    pub path: String,
    /// The value as inline TOML.
    pub toml: String,
    /// The owning namespace, or `None` for `site`, client, and network parameters.
    pub namespace: Option<String>,
    /// The category that reports list this parameter under.
    pub topic: Topic,
    /// Where the preset got the value. `None` if the user overrode any of it and none of the
    /// preset's assumptions remain.
    pub provenance: Option<Provenance>,
}

impl SystemValue {
    /// Returns true if a preset assumes this value without a published source or measurement.
    pub fn is_assumed(&self) -> bool {
        self.provenance == Some(Provenance::Assumed)
    }
}

/// Loads `preset` into a namespace named `kv` and returns its parameters, including inherited ones.
///
/// # Panics
/// Panics if the preset is invalid. All built-in presets are valid.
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

/// Returns a case's system parameters. A case without a preset has no assumptions to report, so its
/// list is empty.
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

/// Recursively appends the parameters in `node` to `values`. `keys` is the path to `node`.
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

/// Returns the least reliable provenance among the leaves of `node`. Returns `None` if some leaf
/// isn't from a preset and no leaf is `Assumed`.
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

/// Returns true if the value at `keys` carries its own citation: either a price list, or an entry
/// in a `limits` table that has a `source`. `limits.adjustable` is excluded because vendors' limit
/// pages don't document what customers can change.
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

    /// Checks that every assumed preset value has a topic, since summaries omit values that don't.
    #[test]
    fn every_preset_assumption_has_topic() {
        for preset in presets() {
            let document = preset_document(preset);
            assert_has_topic(&document, &[], document.root());
        }
    }
}
