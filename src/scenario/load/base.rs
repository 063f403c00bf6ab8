//! Layers a scenario over the presets and files that it extends.

use std::path::Path;

use edgelag_core::base::Problem;
use edgelag_core::base::limits::EXTENDS_DEPTH;

use super::PLAY;
use crate::presets::{preset_named, suggest_preset};
use crate::text::{Diagnostic, Document, Failure, Files, Node, quoted};

/// Distinguishes the name of a preset from a path.
pub(super) const PRESET_PREFIX: &str = "preset:";

/// Keys whose table holds exactly one of several alternatives.
pub(super) const CHOICES: &[&str] = &[
    "rtt",
    "replication",
    "fan_out",
    "lag",
    "skew",
    "arrivals",
    "popularity",
    "weights",
    "day",
    "size",
    "jitter",
    "access",
    "think",
    "expires",
    "coordinator",
    "mode",
    "ack",
    "after",
    "ttl",
    "delay",
    "request",
    "response",
    "read_request",
    "read_response",
    "write_request",
    "write_ack",
    "hit",
    "fill",
    "replica_read",
    "replica_write",
    "of",
    "rest",
    "what",
    "for",
    "eviction",
    "admission",
    "conflicts",
    "solve",
];

/// Keys whose table is replaced as a whole when another one is layered over it: a mixture of two
/// sets of weights has no meaning.
const REPLACED_AS_A_WHOLE: &[&str] = &["mix", "each"];

/// Keys whose table replaces the one below it instead of being merged with it.
pub(super) fn keys_not_merged() -> Vec<&'static str> {
    [CHOICES, REPLACED_AS_A_WHOLE].concat()
}

/// Parses a scenario, and layers it over those that it extends, directly or indirectly.
pub(super) fn read_layered(name: &str, bytes: &[u8], files: &Files) -> Result<Document, Failure> {
    let document = Document::from_bytes(name, bytes)?;
    layer_over_bases(document, files, vec![name.to_owned()])
}

/// `chain` has the names of the scenarios that extend one another, down to this document.
fn layer_over_bases(
    mut document: Document,
    files: &Files,
    chain: Vec<String>,
) -> Result<Document, Failure> {
    let Some(extends) = document.take("extends") else {
        return Ok(document);
    };
    let base = read_base(&extends, &document, files, chain)?;
    Ok(layer_over(base, document))
}

/// Layers the document over the scenario that it extends.
pub(super) fn layer_over(mut base: Document, document: Document) -> Document {
    if let Some(clients) = document.get("client") {
        remove_replaced_traffic(&mut base, clients);
    }
    Document::layer(base, document, &keys_not_merged())
}

/// Removes from a scenario what the table `client` that is layered over it replaces: a client has
/// either a trace or generated traffic.
pub(super) fn remove_replaced_traffic(base: &mut Document, clients: &Node) {
    let Some(clients) = clients.as_table() else {
        return;
    };

    for client in clients {
        let has = |key| client.node.get(key).is_some_and(|value| !value.is_off());
        let replaced_keys: &[&str] = match (has("trace"), has("arrivals")) {
            (true, false) => &["arrivals", "mix", "day", "keys", "write_keys"],
            (false, true) => &["trace"],
            _ => &[],
        };
        for key in replaced_keys {
            base.take(&format!("client.{}.{key}", quoted(&client.key)));
        }
    }
}

/// Reads the preset or file that the value `reference` of `document` names, layered over its own
/// bases. `chain` has the names of the scenarios that lead to it, to detect cycles.
pub(super) fn read_base(
    reference: &Node,
    document: &Document,
    files: &Files,
    mut chain: Vec<String>,
) -> Result<Document, Failure> {
    let fail =
        |problem| document.failure(Diagnostic::from_problem(problem, reference.span.clone()));

    let name = base_name(reference, &chain).map_err(fail)?;
    let base = if let Some(preset) = name.strip_prefix(PRESET_PREFIX) {
        let text = preset_text(preset).map_err(fail)?;
        Document::from_bytes(name, text.as_bytes())?
    } else {
        let bytes = read_scenario_file(name, files).map_err(fail)?;
        Document::from_private_bytes(name, &bytes)?
    };

    // What the base extends is relative to the base's own folder.
    let folder = Path::new(name).parent().unwrap_or(Path::new(""));
    let files_beside_base = |path: &str| files(&folder.join(path).to_string_lossy());
    chain.push(name.to_owned());
    let mut base = layer_over_bases(base, &files_beside_base, chain)?;

    // The sliders of a scenario belong to its own question.
    base.take(PLAY);
    Ok(base)
}

/// The text of a reference to a base, unless it continues `chain` to a cycle.
fn base_name<'a>(reference: &'a Node, chain: &[String]) -> Result<&'a str, Problem> {
    let Some(name) = reference.as_str() else {
        return Err(Problem::new(
            "expected \"preset:NAME\" or the path of a scenario",
        ));
    };

    // One file can have many paths, so a chain that is too long also counts as a cycle.
    if chain.iter().any(|earlier| earlier == name) || chain.len() == EXTENDS_DEPTH {
        return Err(Problem::new(format!(
            "scenarios extend each other in a cycle: {} -> {name}",
            chain.join(" -> ")
        )));
    }
    Ok(name)
}

fn preset_text(name: &str) -> Result<&'static str, Problem> {
    let Some(preset) = preset_named(name) else {
        let help = suggest_preset(name, PRESET_PREFIX);
        return Err(Problem::new(format!("unknown preset `{name}`")).help(help));
    };
    Ok(preset.text)
}

fn read_scenario_file(path: &str, files: &Files) -> Result<Vec<u8>, Problem> {
    if !is_scenario_file(path) {
        return Err(Problem::new(format!("`{path}` is not a scenario file"))
            .help("use a file whose name ends in .toml"));
    }
    files(path)
        .and_then(|file| file.read_all().map_err(|error| error.to_string()))
        .map_err(|reason| Problem::new(format!("cannot read `{path}`: {reason}")))
}

/// Whether a name refers to a scenario file, rather than to a preset, a trace or a table.
#[expect(
    clippy::case_sensitive_file_extension_comparisons,
    reason = "a scenario means the same on every file system"
)]
pub fn is_scenario_file(path: &str) -> bool {
    path.ends_with(".toml")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::{Map, Value};

    use super::CHOICES;

    /// Without its entry, layering keeps both alternatives of a key. The schema knows all such
    /// keys.
    #[test]
    fn all_keys_with_alternatives_are_listed() {
        let schema: Value = serde_json::from_str(crate::SCHEMA).unwrap();
        let mut keys = BTreeSet::new();
        find_choices(&schema, &schema, &mut keys);
        assert!(keys.len() > 30, "{keys:?}");

        keys.retain(|key| !CHOICES.contains(&key.as_str()));
        assert!(keys.is_empty(), "{keys:?}");
    }

    /// Adds the keys with several alternatives, anywhere in a part of the schema.
    fn find_choices(schema: &Value, part: &Value, keys: &mut BTreeSet<String>) {
        if let Some(properties) = part["properties"].as_object() {
            for (key, value) in properties {
                if count_alternatives(schema, value) > 1 {
                    keys.insert(key.clone());
                }
            }
        }

        let children = match part {
            Value::Object(object) => object.values().collect(),
            Value::Array(items) => items.iter().collect(),
            _ => Vec::new(),
        };
        for child in children {
            find_choices(schema, child, keys);
        }
    }

    /// The number of tables with a single, required key that a value can be.
    fn count_alternatives(schema: &Value, value: &Value) -> usize {
        if let Some(reference) = value["$ref"].as_str() {
            let definition = schema.pointer(reference.trim_start_matches('#')).unwrap();
            return count_alternatives(schema, definition);
        }

        let subschemas: Vec<&Value> = ["anyOf", "oneOf", "allOf"]
            .into_iter()
            .filter_map(|keyword| value[keyword].as_array())
            .flatten()
            .collect();
        if subschemas.is_empty() {
            let properties = value["properties"].as_object().map_or(0, Map::len);
            let required = value["required"].as_array().map_or(0, Vec::len);
            return usize::from(properties == 1 && required == 1);
        }

        subschemas
            .into_iter()
            .map(|subschema| count_alternatives(schema, subschema))
            .sum()
    }
}
