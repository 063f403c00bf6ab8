//! A scenario, or a part of one, as a flat list of dotted keys and their values.

use std::fmt;

use toml::Value;

#[derive(Clone, Debug)]
struct Setting {
    /// Empty for a value that has no key yet.
    key: String,
    value: Value,
    /// No property depends on it, so it may be dropped if the loader rejects it.
    is_optional: bool,
}

impl Setting {
    /// Whether it has this key, or belongs to the table with this key.
    fn is_within(&self, key: &str) -> bool {
        match self.key.strip_prefix(key) {
            Some(rest) => rest.is_empty() || rest.starts_with('.'),
            None => false,
        }
    }
}

/// Settings in the order of their lines.
#[derive(Clone, Debug, Default)]
pub(super) struct Settings(Vec<Setting>);

impl Settings {
    /// A value without a key.
    pub(super) fn value(value: Value) -> Settings {
        Settings(vec![Setting {
            key: String::new(),
            value,
            is_optional: false,
        }])
    }

    /// Parses the content of an inline table, such as `r = 1, hints.after = '1s'`.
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

    /// The settings as one value: a table, unless they are a value without a key.
    pub(super) fn into_value(mut self) -> Value {
        if self.0.len() == 1 && self.0[0].key.is_empty() {
            return self.0.remove(0).value;
        }
        Value::Table(self.to_string().parse().expect("keys are distinct"))
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    /// Moves the settings into the table `key`, or gives this key to a value.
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

    /// Adds a copy of the table `from` with the key `to`.
    pub(super) fn with_copy(mut self, from: &str, to: &str) -> Settings {
        let mut copies = self.0.clone();
        copies.retain(|setting| setting.is_within(from));
        for copy in &mut copies {
            copy.key.replace_range(..from.len(), to);
        }
        self.0.append(&mut copies);
        self
    }

    /// Removes the optional settings within `key`.
    pub(super) fn drop_optional(&mut self, key: &str) {
        self.0
            .retain(|setting| !(setting.is_optional && setting.is_within(key)));
    }

    /// Replaces the values of equal keys, and appends the other settings.
    pub(super) fn overridden_by(mut self, overrides: Settings) -> Settings {
        for new in overrides.0 {
            match self.0.iter_mut().find(|old| old.key == new.key) {
                Some(old) => *old = new,
                None => self.0.push(new),
            }
        }
        self
    }

    /// Whether other settings fill a table with this key. They replace an empty table, or a default
    /// such as `at = "edges"`.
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

/// TOML, with one setting in each line.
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
