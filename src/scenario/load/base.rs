//! Layers a scenario over the presets and files that it extends.

use super::failure;
use crate::load::play::PLAY;
use crate::load::traffic_layering::remove_replaced_traffic;
use crate::presets::{preset_named, suggest_preset};
use crate::text::{Diagnostic, Document, Failure, Files, Node};
use edgelag_core::base::limits::EXTENDS_DEPTH;
use std::path::Path;

/// Keys whose table holds exactly one of several alternatives.
pub(crate) const CHOICES: &[&str] = &[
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

/// Layers the document over the scenarios that it extends, directly or indirectly.
pub(crate) fn layered(
    name: &str,
    mut document: Document,
    files: &Files,
    seen: &mut Vec<String>,
) -> Result<Document, Failure> {
    seen.push(name.to_owned());
    match document.take("extends") {
        None => Ok(document),
        Some(extends) => Ok(layer_over(
            read_base(&extends, &document, files, seen)?,
            document,
        )),
    }
}

/// Layers the document over the scenario that it extends.
pub(crate) fn layer_over(mut base: Document, document: Document) -> Document {
    remove_replaced_traffic(&mut base, document.get("client"));
    Document::layer(base, document, &keys_not_merged())
}

/// Reads the scenario that a value of `document` names: a preset or a file.
pub(crate) fn read_base(
    extends: &Node,
    document: &Document,
    files: &Files,
    seen: &mut Vec<String>,
) -> Result<Document, Failure> {
    let to_failure = |message: String, help: &str| {
        failure(
            document,
            Diagnostic::at(message, extends.span.clone(), help),
        )
    };
    let Some(base) = extends.as_str() else {
        return Err(to_failure(
            "expected \"preset:NAME\" or the path of a scenario".to_owned(),
            "",
        ));
    };
    if seen.iter().any(|earlier| earlier == base) || seen.len() == EXTENDS_DEPTH {
        return Err(to_failure(
            format!(
                "scenarios extend each other in a cycle: {} -> {base}",
                seen.join(" -> ")
            ),
            "",
        ));
    }
    let bytes = match base.strip_prefix("preset:") {
        Some(preset) => {
            if let Some(known) = preset_named(preset) {
                known.text.as_bytes().to_vec()
            } else {
                let help = suggest_preset(preset, "preset:");
                return Err(to_failure(format!("unknown preset `{preset}`"), &help));
            }
        }
        None if !base.ends_with(".toml") => {
            return Err(to_failure(
                format!("`{base}` is not a scenario file"),
                "use a file whose name ends in .toml",
            ));
        }
        None => files(base)
            .and_then(|file| file.read_all())
            .map_err(|reason| to_failure(format!("cannot read `{base}`: {reason}"), ""))?,
    };
    let base_folder = Path::new(base).parent().unwrap_or(Path::new(""));
    let base_files = |name: &str| files(&base_folder.join(name).to_string_lossy());
    let document = if base.starts_with("preset:") {
        Document::from_bytes(base, &bytes)?
    } else {
        Document::from_private_bytes(base, &bytes)?
    };
    let mut merged = layered(base, document, &base_files, seen)?;
    // The sliders of a scenario belong to its own question.
    merged.take(PLAY);
    Ok(merged)
}

/// Keys whose table replaces the one below it instead of being merged with it.
pub(crate) fn keys_not_merged() -> Vec<&'static str> {
    [CHOICES, REPLACED_AS_A_WHOLE].concat()
}

#[cfg(test)]
mod tests {
    use super::CHOICES;
    use serde_json::Value;
    use std::collections::BTreeSet;

    /// Without its entry, layering keeps both alternatives of a key. The schema knows all such
    /// keys.
    #[test]
    fn all_keys_with_alternatives_are_listed() {
        let schema: Value =
            serde_json::from_str(include_str!("../../../scenarios/scenario.schema.json")).unwrap();
        let mut keys = BTreeSet::new();
        find_choices(&schema, &schema, &mut keys);
        let missing: Vec<&String> = keys
            .iter()
            .filter(|key| !CHOICES.contains(&key.as_str()))
            .collect();
        assert!(keys.len() > 30 && missing.is_empty(), "{missing:?}");
    }

    fn find_choices(schema: &Value, part: &Value, keys: &mut BTreeSet<String>) {
        for (key, value) in part["properties"].as_object().into_iter().flatten() {
            if alternatives(schema, value) > 1 {
                keys.insert(key.clone());
            }
        }
        let object = part
            .as_object()
            .into_iter()
            .flat_map(|object| object.values());
        object
            .chain(part.as_array().into_iter().flatten())
            .for_each(|inner| find_choices(schema, inner, keys));
    }

    /// The number of tables with a single, required key that a value can be.
    fn alternatives(schema: &Value, value: &Value) -> usize {
        if let Some(path) = value["$ref"].as_str() {
            return alternatives(schema, schema.pointer(&path[1..]).unwrap());
        }
        let lists = ["anyOf", "oneOf", "allOf"]
            .iter()
            .filter_map(|kind| value[*kind].as_array());
        let parts: Vec<&Value> = lists.flatten().collect();
        if parts.is_empty() {
            let has_one_key = value["properties"]
                .as_object()
                .is_some_and(|keys| keys.len() == 1);
            return usize::from(
                has_one_key
                    && value["required"]
                        .as_array()
                        .is_some_and(|keys| keys.len() == 1),
            );
        }
        parts
            .into_iter()
            .map(|part| alternatives(schema, part))
            .sum()
    }
}
