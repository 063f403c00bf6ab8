//! The builder's free-text fields. Validation is left to the scenario loader.

use toml::Value;

/// The name of the traffic peak that the builder adds. Results quote it, so it matches the
/// control's label.
pub(super) const PEAK: &str = "peak";

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Field {
    Ttl,
    Reads,
    Writes,
    Keys,
    Skew,
    Peak,
    Service,
    Concurrency,
    Machines,
}

impl Field {
    pub(super) const WORKLOAD: [Field; 5] = [
        Field::Reads,
        Field::Writes,
        Field::Keys,
        Field::Skew,
        Field::Peak,
    ];

    /// The capacity fields, in dependency order: each requires the previous one.
    pub(super) const CAPACITY: [Field; 3] = [Field::Service, Field::Concurrency, Field::Machines];

    pub(super) fn all() -> impl Iterator<Item = Field> {
        itertools::chain!([Field::Ttl], Field::WORKLOAD, Field::CAPACITY)
    }

    pub(super) fn label(self) -> &'static str {
        match self {
            Field::Ttl => "Cache TTL",
            Field::Reads => "Reads",
            Field::Writes => "Writes",
            Field::Keys => "Keys",
            Field::Skew => "Key skew (Zipf)",
            Field::Peak => "Peak factor",
            Field::Service => "Service time",
            Field::Concurrency => "Concurrency per machine",
            Field::Machines => "Machines per replica",
        }
    }

    pub(super) fn path<'a>(self, namespace: &'a str, client: &'a str) -> Vec<&'a str> {
        match self {
            Field::Ttl => vec!["namespace", namespace, "cache", "edge", "ttl"],
            Field::Reads => vec!["client", client, "reads"],
            Field::Writes => vec!["client", client, "writes"],
            Field::Keys => vec!["namespace", namespace, "keys", "count"],
            Field::Skew => vec!["namespace", namespace, "keys", "popularity", "zipf"],
            Field::Peak => vec!["peak", PEAK, "factor"],
            Field::Service => vec!["namespace", namespace, "service"],
            Field::Concurrency => vec!["namespace", namespace, "concurrency"],
            Field::Machines => vec!["namespace", namespace, "machines"],
        }
    }

    /// Describes what an empty field means. Returns `None` if a value is required.
    pub(super) fn default_text(self) -> Option<&'static str> {
        match self {
            Field::Reads | Field::Writes | Field::Keys => None,
            Field::Ttl => Some("no cache"),
            Field::Skew => Some("uniform"),
            Field::Peak => Some("no peak"),
            Field::Service => Some("0ms"),
            Field::Concurrency => Some("unlimited"),
            Field::Machines => Some("1"),
        }
    }

    pub(super) fn parse(self, text: &str) -> Value {
        match self {
            Field::Ttl => with_unit(text, "s").into(),
            Field::Reads | Field::Writes => with_unit(text, "/s").into(),
            Field::Service => with_unit(text, "ms").into(),
            _ => text.parse().unwrap_or_else(|_| text.into()),
        }
    }
}

/// Appends `unit` to a bare number, and leaves any other text alone.
pub(super) fn with_unit(text: &str, unit: &str) -> String {
    match text.parse::<f64>() {
        Ok(_) => format!("{text}{unit}"),
        Err(_) => text.to_owned(),
    }
}

/// Formats a value for a text box. A distribution wouldn't fit, so it appears as "varies".
pub(super) fn display(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Table(_) => "varies".to_owned(),
        _ => value.to_string(),
    }
}
