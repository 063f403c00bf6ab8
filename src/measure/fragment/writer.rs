//! The text of a scenario while it is written. The `toml` crate cannot write comments, which are
//! half of it. Text from files only enters through [`comment`], [`toml_string`] and `quoted`, so it
//! cannot add settings.

use std::collections::BTreeSet;

use toml_writer::{ToTomlValue, TomlStringBuilder};

use edgelag_base::words::quoted;
use edgelag_model::topology::find;
use edgelag_scenario::text::escape;

use crate::aliases::LocationAliases;

/// A string in TOML, always in double quotes like the rest of the file.
pub(crate) fn toml_string(text: &str) -> String {
    TomlStringBuilder::new(text).as_basic().to_toml_value()
}

/// One line of comment, whatever the text contains.
pub(super) fn comment(text: &str) -> String {
    format!("# {}\n", escape(text))
}

pub(super) struct Writer<'p> {
    pub(super) aliases: &'p LocationAliases,
    pub(super) text: String,
    /// About the files together.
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

    /// Begins a table such as `[client.FRA]`. If the name is taken, it gets a suffix.
    pub(super) fn start_table(&mut self, kind: &str, name: &str) {
        let mut name = name.to_owned();
        while !self.tables.insert(format!("{kind}.{name}")) {
            name.push('_');
        }
        self.line(format!("\n[{kind}.{}]", quoted(&name)));
    }

    /// Remembers that the text names this location.
    pub(super) fn record_location(&mut self, name: &str) {
        self.locations.insert(name.to_owned());
    }

    /// The table that declares the locations that are not built in; empty without any.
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
