//! The keys whose table an upper layer replaces, instead of merging into it.

/// Keys whose table holds exactly one of several alternatives.
pub(super) const CHOICES: &[&str] = &[
    "rtt",
    "replication",
    "fan_out",
    "lag",
    "replay_lag",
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
    "conflicts",
];

/// Keys whose table is a set of weights. Mixing the weights of two layers would have no meaning, so
/// the upper table replaces the lower table as a whole.
const REPLACED_AS_A_WHOLE: &[&str] = &["mix", "each"];

/// The keys whose table is not merged during layering: the upper table replaces the lower table.
pub(super) fn keys_not_merged() -> Vec<&'static str> {
    [CHOICES, REPLACED_AS_A_WHOLE].concat()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::{Map, Value};

    use super::*;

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
