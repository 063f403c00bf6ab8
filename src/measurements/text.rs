//! Reads text: numbers with units, tables with named columns.

use csv::{StringRecord, Trim};
use edgelag_core::dist::PercentileKey;
use edgelag_core::model::topology::locations_named;
use serde_json::Value;

use crate::{Operation, nanos, operation};

/// The text of a file, and its name without the folder.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Input<'i> {
    pub(crate) text: &'i str,
    pub(crate) name: &'i str,
}

impl Input<'_> {
    /// The JSON values of the file if `key` is near its beginning. A truncated last one is left
    /// out.
    pub(crate) fn json(&self, key: &str) -> Option<impl Iterator<Item = Value>> {
        let beginning: String = self.text.chars().take(400).collect();
        let values = || {
            serde_json::Deserializer::from_str(self.text)
                .into_iter::<Value>()
                .map_while(Result::ok)
        };
        (beginning.starts_with('{') && beginning.contains(&format!("\"{key}\""))).then(values)
    }

    /// Both ends of a round trip. Tools do not name their own machine, but the file's name may;
    /// otherwise it is `client`.
    pub(crate) fn ends(&self, to: &str) -> (String, String) {
        let words = self.name.split(|c: char| !c.is_alphanumeric());
        let known: Vec<&str> = words
            .filter(|word| word.len() == 3 && locations_named(word).len() == 1)
            .collect();
        let is_address = to.parse::<std::net::IpAddr>().is_ok();
        let to = known
            .last()
            .filter(|_| is_address && known.len() > 1)
            .unwrap_or(&to);
        let from = known
            .iter()
            .find(|name| !to.starts_with(**name))
            .unwrap_or(&"client");
        (from.to_string(), to.to_string())
    }
}

/// The names of the columns of a table.
pub(crate) struct Columns(pub(crate) StringRecord);

/// Reads a table whose first line names its columns. `None` if there is only one. Invalid rows are
/// left out.
pub(crate) fn table(text: &str) -> Option<(Columns, impl Iterator<Item = StringRecord>)> {
    table_with(text, Trim::All)
}

/// Like [`table`], but removes spaces only as `trim` says.
pub(crate) fn table_with(
    text: &str,
    trim: Trim,
) -> Option<(Columns, impl Iterator<Item = StringRecord>)> {
    // Spreadsheets can begin with the separator.
    let text = if text.starts_with("sep=") {
        text.split_once('\n')?.1
    } else {
        text
    };
    let first = text.lines().next()?.as_bytes();
    let delimiter = [b'\t', b';', b'|']
        .into_iter()
        .find(|byte| first.contains(byte))
        .unwrap_or(b',');
    let mut reader = csv::ReaderBuilder::new();
    let mut reader = reader
        .trim(trim)
        .delimiter(delimiter)
        .flexible(true)
        .from_reader(text.as_bytes());
    let names = reader.headers().ok()?.clone();
    (names.len() > 1).then(|| (Columns(names), reader.into_records().flatten()))
}

impl Columns {
    pub(crate) fn find(&self, name: &str) -> Option<usize> {
        self.0.iter().position(|own| own.eq_ignore_ascii_case(name))
    }

    /// The first column with one of the words in its name.
    pub(crate) fn with_word(&self, words: &[&str]) -> Option<usize> {
        self.0.iter().position(|name| {
            let name = name.to_lowercase();
            name.split(|c: char| !c.is_alphanumeric())
                .any(|word| words.contains(&word))
        })
    }

    /// The percentiles in a row, as shares with their values in nanoseconds, and the mean. Without
    /// a unit, they are in milliseconds. Only columns for `of`, such as `GET p99`; those without an
    /// operation are for [`Operation::Any`].
    pub(crate) fn percentiles(
        &self,
        row: &StringRecord,
        of: Operation,
    ) -> (Vec<(f64, f64)>, Option<f64>) {
        let (mut given, mut mean) = (Vec::new(), None);
        for (name, value) in self.0.iter().zip(row) {
            let name = name.to_lowercase();
            let words = || {
                name.split([' ', '_', '(', ')', '[', ']'])
                    .filter(|word| !word.is_empty())
            };
            if words()
                .map(operation)
                .find(|own| *own != Operation::Any)
                .unwrap_or(Operation::Any)
                != of
            {
                continue;
            }
            let unit = words()
                .next_back()
                .and_then(|unit| nanos(&format!("1{unit}"), 1e6))
                .unwrap_or(1e6);
            // `p99`, `99th percentile`, or `0.99` as labels of Prometheus.
            let key = words().find_map(|word| match word.parse::<f64>() {
                Ok(share) if share < 1.0 => PercentileKey::parse(&format!("p{}", share * 100.0)),
                _ if word == "median" => Some(PercentileKey::At(0.5)),
                _ if word == "avg" || word == "average" => Some(PercentileKey::Mean),
                _ => PercentileKey::parse(word)
                    .or_else(|| PercentileKey::parse(&format!("p{}", word.strip_suffix("th")?))),
            });
            match (key, nanos(value, unit)) {
                (Some(PercentileKey::At(share)), Some(value)) => given.push((share, value)),
                (Some(PercentileKey::Mean), value) => mean = value,
                _ => {}
            }
        }
        (given, mean)
    }
}
