//! Proptest combinators for building a scenario out of small TOML fragments.
//!
//! For example, `maybe(30, set("quorum.r", one_of([1, 2])))` generates `quorum.r = 1` or
//! `quorum.r = 2` in 30% of scenarios, and nothing in the rest.

use std::fmt::Debug;
use std::ops::RangeInclusive;

use proptest::prop_oneof;
use proptest::strategy::{BoxedStrategy, Just, Strategy, Union};
use toml::Value;

use super::settings::Settings;

/// A proptest strategy that generates either a bare TOML value or zero or more settings. Use
/// `into()` to wrap a constant.
#[derive(Clone, Debug)]
pub struct SettingsStrategy(BoxedStrategy<Settings>);

impl<T: Into<Value>> From<T> for SettingsStrategy {
    fn from(constant: T) -> SettingsStrategy {
        SettingsStrategy(Just(Settings::value(constant.into())).boxed())
    }
}

impl SettingsStrategy {
    pub(super) fn into_strategy(self) -> BoxedStrategy<Settings> {
        self.0
    }

    pub(super) fn map(
        self,
        transform: impl Fn(Settings) -> Settings + 'static,
    ) -> SettingsStrategy {
        SettingsStrategy(self.0.prop_map(transform).boxed())
    }

    pub fn without(self, key: &str) -> SettingsStrategy {
        let key = key.to_owned();
        self.map(move |settings| settings.without(&key))
    }

    /// Prepends `prerequisites`, marked optional, whenever `self` generates at least one setting.
    pub(super) fn with_prerequisites(self, prerequisites: SettingsStrategy) -> SettingsStrategy {
        let strategy = (self.0, prerequisites.0).prop_map(|(settings, prerequisites)| {
            if settings.len() == 0 {
                return settings;
            }
            Settings::from_iter([prerequisites.optional(), settings])
        });
        SettingsStrategy(strategy.boxed())
    }

    /// Merges in `overrides`, overwriting existing keys and appending new ones.
    pub fn overridden_by(self, overrides: SettingsStrategy) -> SettingsStrategy {
        let merged = (self.0, overrides.0).prop_map(|(old, new)| old.overridden_by(new));
        SettingsStrategy(merged.boxed())
    }
}

pub fn nothing() -> SettingsStrategy {
    SettingsStrategy(Just(Settings::default()).boxed())
}

/// Assigns `part` to `key`. If `part` generates settings instead of a bare value, they are nested
/// under `key`.
pub fn set(key: &str, part: impl Into<SettingsStrategy>) -> SettingsStrategy {
    let key = key.to_owned();
    part.into().map(move |settings| settings.under(&key))
}

/// Nests `parts` under `key`, emitting an empty table if they generate nothing.
pub fn table(key: &str, parts: impl IntoIterator<Item = SettingsStrategy>) -> SettingsStrategy {
    set(key, all([toml::Table::new().into(), all(parts)]))
}

/// Parses fixed settings from TOML inline table syntax without the braces, such as
/// `r = 1, hints.after = '1s'`.
pub fn fields(text: &str) -> SettingsStrategy {
    computed(Just(text.to_owned()), |text| text)
}

/// Generates interdependent settings from a single draw. `to_fields` formats the drawn value in the
/// syntax that [`fields`] accepts.
pub fn computed<T: Debug>(
    strategy: impl Strategy<Value = T> + 'static,
    to_fields: impl Fn(T) -> String + 'static,
) -> SettingsStrategy {
    let settings = strategy.prop_map(move |value| Settings::parse(&to_fields(value)));
    SettingsStrategy(settings.boxed())
}

pub fn all(parts: impl IntoIterator<Item = SettingsStrategy>) -> SettingsStrategy {
    let parts: Vec<_> = parts
        .into_iter()
        .map(SettingsStrategy::into_strategy)
        .collect();
    SettingsStrategy(parts.prop_map(Settings::from_iter).boxed())
}

/// Picks an alternative uniformly at random. List the simplest first, because shrinking moves
/// toward it.
pub fn one_of<T: Into<SettingsStrategy>>(
    alternatives: impl IntoIterator<Item = T>,
) -> SettingsStrategy {
    let alternatives = alternatives.into_iter().map(|part| part.into().0);
    SettingsStrategy(Union::new(alternatives).boxed())
}

/// Picks `part` with probability `percent` / 100 and `fallback` otherwise. Shrinks toward
/// `fallback`.
pub fn instead(
    percent: u32,
    part: SettingsStrategy,
    fallback: SettingsStrategy,
) -> SettingsStrategy {
    match percent {
        0 => fallback,
        100 => part,
        _ => SettingsStrategy(prop_oneof![100 - percent => fallback.0, percent => part.0].boxed()),
    }
}

/// Includes `part` with probability `percent` / 100 and marks it optional. Optional settings are
/// dropped if the loader rejects them or a failure reproduces without them.
pub fn maybe(percent: u32, part: SettingsStrategy) -> SettingsStrategy {
    // This flag always starts out true and shrinks first, so proptest tries dropping the settings
    // before it spends time simplifying them.
    let is_kept = proptest::bool::weighted(1.0);
    let droppable = (is_kept, part.0).prop_map(|(is_kept, settings)| {
        if is_kept {
            settings.optional()
        } else {
            Settings::default()
        }
    });
    instead(percent, SettingsStrategy(droppable.boxed()), nothing())
}

/// Generates a TOML array, skipping any elements that come out empty.
pub fn array(elements: impl IntoIterator<Item = SettingsStrategy>) -> SettingsStrategy {
    let elements: Vec<_> = elements
        .into_iter()
        .map(SettingsStrategy::into_strategy)
        .collect();
    values(elements.prop_map(|elements| {
        let non_empty = elements.into_iter().filter(|element| element.len() > 0);
        non_empty.map(Settings::into_value).collect::<Vec<_>>()
    }))
}

/// Wraps any proptest strategy whose output converts to a TOML value.
pub fn values<T: Into<Value> + Debug>(
    strategy: impl Strategy<Value = T> + 'static,
) -> SettingsStrategy {
    let settings = strategy.prop_map(|value| Settings::value(value.into()));
    SettingsStrategy(settings.boxed())
}

pub fn number(range: RangeInclusive<usize>) -> SettingsStrategy {
    values(range.prop_map(|number| number as u32))
}

/// Generates a duration string in whole milliseconds, such as `"25ms"`.
pub fn millis(range: RangeInclusive<u32>) -> SettingsStrategy {
    values(range.prop_map(|millis| format!("{millis}ms")))
}

pub fn flag() -> SettingsStrategy {
    values(proptest::bool::ANY)
}
