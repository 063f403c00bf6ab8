//! Represents a scenario or fragment as a flat list of dotted keys and values, which is easy to
//! merge and filter.

use std::fmt;

use toml::Value;

#[derive(Clone, Debug)]
struct Setting {
    /// The dotted key, or an empty string for a bare value.
    key: String,
    value: Value,
    /// Whether the setting can be dropped if the loader rejects it. No property relies on an
    /// optional setting.
    is_optional: bool,
}

impl Setting {
    /// Returns whether this setting is at `key` or nested under it.
    fn is_within(&self, key: &str) -> bool {
        match self.key.strip_prefix(key) {
            Some(rest) => rest.is_empty() || rest.starts_with('.'),
            None => false,
        }
    }
}

/// A list of settings, in TOML output order.
#[derive(Clone, Debug, Default)]
pub(super) struct Settings(Vec<Setting>);

impl Settings {
    /// Wraps a bare value that has no key yet.
    pub(super) fn value(value: Value) -> Settings {
        Settings(vec![Setting {
            key: String::new(),
            value,
            is_optional: false,
        }])
    }

    /// Parses a TOML inline table without its braces, such as `r = 1, hints.after = '1s'`.
    #[track_caller]
    pub(super) fn parse(fields: &str) -> Settings {
        match format!("{{ {fields} }}").parse() {
            Ok(table) => Settings::flatten(table),
            Err(error) => panic!("{error}"),
        }
    }

    fn flatten(value: Value) -> Settings {
        match value {
            Value::Table(table) if !table.is_empty() => table
                .into_iter()
                .map(|(key, inner)| Settings::flatten(inner).under(&key))
                .collect(),
            other => Settings::value(other),
        }
    }

    /// Converts the settings to a TOML table, or unwraps a single bare value.
    pub(super) fn into_value(mut self) -> Value {
        if self.0.len() == 1 && self.0[0].key.is_empty() {
            return self.0.remove(0).value;
        }
        Value::Table(self.to_string().parse().expect("keys are distinct"))
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    /// Nests every setting under `key`. A bare value is assigned to `key` itself.
    pub(super) fn under(mut self, key: &str) -> Settings {
        for setting in &mut self.0 {
            if !setting.key.is_empty() {
                setting.key.insert(0, '.');
            }
            setting.key.insert_str(0, key);
        }
        self
    }

    pub(super) fn optional(mut self) -> Settings {
        for setting in &mut self.0 {
            setting.is_optional = true;
        }
        self
    }

    pub(super) fn has(&self, key: &str) -> bool {
        self.0.iter().any(|setting| setting.is_within(key))
    }

    pub(super) fn get(&self, key: &str) -> Option<&Value> {
        let setting = self.0.iter().find(|setting| setting.key == key)?;
        Some(&setting.value)
    }

    pub(super) fn without(mut self, key: &str) -> Settings {
        self.0.retain(|setting| !setting.is_within(key));
        self
    }

    /// Duplicates the table at key `from` under key `to`.
    pub(super) fn with_copy(mut self, from: &str, to: &str) -> Settings {
        let mut copies = self.0.clone();
        copies.retain(|setting| setting.is_within(from));
        for copy in &mut copies {
            copy.key.replace_range(..from.len(), to);
        }
        self.0.append(&mut copies);
        self
    }

    /// Removes every optional setting at or under `key`.
    pub(super) fn drop_optional(&mut self, key: &str) {
        self.0
            .retain(|setting| !(setting.is_optional && setting.is_within(key)));
    }

    /// Merges in `overrides`, overwriting existing keys and appending new ones.
    pub(super) fn overridden_by(mut self, overrides: Settings) -> Settings {
        for new in overrides.0 {
            match self.0.iter_mut().find(|old| old.key == new.key) {
                Some(old) => *old = new,
                None => self.0.push(new),
            }
        }
        self
    }

    /// Returns whether other settings are nested under `setting`'s key. If so, they override its
    /// value, which may be an empty table or a default such as `at = "edges"`.
    fn is_shadowed(&self, setting: &Setting) -> bool {
        let is_inside = |other: &Setting| other.key != setting.key && other.is_within(&setting.key);
        self.0.iter().any(is_inside)
    }
}

impl FromIterator<Settings> for Settings {
    fn from_iter<I: IntoIterator<Item = Settings>>(parts: I) -> Settings {
        Settings(parts.into_iter().flat_map(|part| part.0).collect())
    }
}

/// Renders TOML, one setting per line.
impl fmt::Display for Settings {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        for setting in &self.0 {
            if !self.is_shadowed(setting) {
                writeln!(out, "{} = {}", setting.key, setting.value)?;
            }
        }
        Ok(())
    }
}
