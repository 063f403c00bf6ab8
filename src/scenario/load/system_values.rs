//! The values of the system in a merged document, and which of them a preset has only assumed.

use itertools::Itertools;

use super::SourceText;
use super::drafts::Layers;
use super::topics::Topic;
use crate::presets::{Evidence, Preset};
use crate::text::{Document, Node, quoted};

/// A value that describes the system, not its workload. A distribution is one value.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SystemValue {
    /// Its key, as for `--set`.
    pub path: String,
    /// The value, as one line of TOML.
    pub written: String,
    /// Its namespace; `None` for sites, clients and the network.
    pub namespace: Option<String>,
    /// What it is about.
    pub topic: Topic,
    /// What its preset says about it; `None` if the user has written it, or a part of it while no
    /// other part is assumed.
    pub evidence: Option<Evidence>,
}

impl SystemValue {
    /// Whether it comes from a preset, and nothing published or measured fixes it.
    pub fn is_assumed(&self) -> bool {
        self.evidence == Some(Evidence::Assumed)
    }
}

/// The values of a preset, with those that it inherits, as the namespace `kv`.
///
/// # Panics
/// If the preset is invalid, which no built-in one is.
pub fn values_of_preset(preset: &Preset) -> Vec<SystemValue> {
    system_values(&preset_document(preset))
}

fn preset_document(preset: &Preset) -> Document {
    let text = format!("namespace.kv.system = \"{}\"", preset.name);
    let no_files = |_: &str| Err("presets name no files".to_owned());
    let mut drafts = Layers::read(
        &SourceText::new(preset.name, text.as_bytes(), &no_files),
        &[],
    )
    .and_then(|layers| layers.drafts("", &no_files))
    .expect("the tests load every preset");
    drafts.swap_remove(0).document
}

/// The values of a case; none if it builds on no preset, because it then assumes nothing.
pub(super) fn values_of_case(document: &Document) -> Vec<SystemValue> {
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

    let whole = Topic::for_whole(keys);
    if whole.is_none()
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

    let Some(topic) = whole.or_else(|| Topic::for_other(keys)) else {
        return;
    };
    let evidence = match evidence(document, node) {
        Some(Evidence::Unmarked) if has_source_as_data(document, keys) => Some(Evidence::Published),
        evidence => evidence,
    };
    values.push(SystemValue {
        path: keys.iter().map(|key| quoted(key)).join("."),
        written: node.to_inline(),
        namespace: (keys[0] == "namespace").then(|| keys[1].to_owned()),
        topic,
        evidence,
    });
}

/// The weakest mark among the parts of a value. A part that is not from a preset voids what is
/// known about the whole, but an assumed part stays assumed.
fn evidence(document: &Document, node: &Node) -> Option<Evidence> {
    if let Some(table) = node.as_table()
        && !table.is_empty()
    {
        let mut weakest = Evidence::Published;
        let mut is_changed = false;
        for entry in table {
            match evidence(document, &entry.node) {
                Some(mark) => weakest = weakest.max(mark),
                None => is_changed = true,
            }
        }
        if is_changed && weakest != Evidence::Assumed {
            return None;
        }
        return Some(weakest);
    }

    Evidence::in_document(document, &node.span)
}

/// Price lists and limits name their own sources. But a page of limits does not say what customers
/// can adjust.
fn has_source_as_data(document: &Document, keys: &[&str]) -> bool {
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
        if Topic::for_whole(keys).or(Topic::for_other(keys)).is_some() {
            return;
        }
        let Some(table) = node.as_table() else {
            let is_name = matches!(keys, [.., "at" | "source"]);
            assert!(
                is_name || evidence(document, node) != Some(Evidence::Assumed),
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
    fn each_assumption_of_a_preset_has_a_topic() {
        for preset in presets() {
            let document = preset_document(preset);
            assert_has_topic(&document, &[], document.root());
        }
    }
}
