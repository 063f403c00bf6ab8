//! Builds the fragment's TOML by hand, because half of the output is comments and the `toml` crate
//! can't emit them.
//!
//! To prevent TOML injection, all text from input files must pass through [`comment`],
//! [`toml_string`], or `quoted`.

use std::collections::BTreeSet;

use toml_writer::{ToTomlValue, TomlStringBuilder};

use edgelag_base::words::quoted;
use edgelag_model::topology::find;
use edgelag_scenario::text::escape;

use crate::aliases::LocationAliases;

/// Encodes `text` as a TOML string, always double-quoted to match the rest of the output.
pub(crate) fn toml_string(text: &str) -> String {
    TomlStringBuilder::new(text).as_basic().to_toml_value()
}

/// Formats `text` as a TOML comment, escaping it so that it stays on one line.
pub(super) fn comment(text: &str) -> String {
    format!("# {}\n", escape(text))
}

pub(super) struct Writer<'p> {
    pub(super) aliases: &'p LocationAliases,
    pub(super) text: String,
    /// Warnings raised while combining the files, as opposed to parsing them.
    pub(super) warnings: Vec<String>,
    locations: BTreeSet<String>,
    tables: BTreeSet<String>,
}

impl<'p> Writer<'p> {
    pub(super) fn new(aliases: &'p LocationAliases) -> Writer<'p> {
        Writer {
            aliases,
            text: String::new(),
            warnings: Vec::new(),
            locations: BTreeSet::new(),
            tables: BTreeSet::new(),
        }
    }

    pub(super) fn line(&mut self, line: impl AsRef<str>) {
        self.text += line.as_ref();
        self.text += "\n";
    }

    pub(super) fn comment(&mut self, text: impl AsRef<str>) {
        self.text += &comment(text.as_ref());
    }

    pub(super) fn warn(&mut self, warning: impl AsRef<str>) {
        self.warnings.push(escape(warning.as_ref()));
    }

    /// Starts a table such as `[client.FRA]`, appending underscores until the name is unique.
    pub(super) fn start_table(&mut self, kind: &str, name: &str) {
        let mut name = name.to_owned();
        while !self.tables.insert(format!("{kind}.{name}")) {
            name.push('_');
        }
        self.line(format!("\n[{kind}.{}]", quoted(&name)));
    }

    /// Records that the output references a location, so that it can be declared if it isn't built
    /// in.
    pub(super) fn record_location(&mut self, name: &str) {
        self.locations.insert(name.to_owned());
    }

    /// Renders a `[locations]` table declaring every referenced location that isn't built in.
    /// Returns an empty string if there are none.
    pub(super) fn render_custom_locations(&self) -> String {
        let custom_names = self.locations.iter().filter(|name| find(name).is_none());
        let lines: String = custom_names
            .map(|name| format!("own.{} = {{}}\n", quoted(name)))
            .collect();
        if lines.is_empty() {
            return lines;
        }
        format!(
            "\n[locations]    # in a geographic network, they need {{ latitude = …, longitude = … \
             }}\n{lines}"
        )
    }
}
