//! Strategies for parts of a scenario, and the combinators that join them.

use std::fmt::Debug;
use std::ops::RangeInclusive;

use proptest::prop_oneof;
use proptest::strategy::{BoxedStrategy, Just, Strategy, Union};
use toml::Value;

use super::settings::Settings;

/// A strategy for a value, or for any number of settings. Constants convert into it.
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

    /// Adds `needed`, unless there are no settings.
    pub(super) fn with_prerequisites(self, prerequisites: SettingsStrategy) -> SettingsStrategy {
        let strategy = (self.0, prerequisites.0).prop_map(|(settings, prerequisites)| {
            if settings.len() == 0 {
                return settings;
            }
            Settings::from_iter([prerequisites.optional(), settings])
        });
        SettingsStrategy(strategy.boxed())
    }

    /// Replaces the values of equal keys, and appends the other settings.
    pub fn overridden_by(self, overrides: SettingsStrategy) -> SettingsStrategy {
        let merged = (self.0, overrides.0).prop_map(|(old, new)| old.overridden_by(new));
        SettingsStrategy(merged.boxed())
    }
}

pub fn nothing() -> SettingsStrategy {
    SettingsStrategy(Just(Settings::default()).boxed())
}

/// Gives a key to a value, or moves settings into the table `key`.
pub fn set(key: &str, part: impl Into<SettingsStrategy>) -> SettingsStrategy {
    let key = key.to_owned();
    part.into().map(move |settings| settings.under(&key))
}

/// A table that exists even if none of its settings does.
pub fn table(key: &str, parts: impl IntoIterator<Item = SettingsStrategy>) -> SettingsStrategy {
    set(key, all([toml::Table::new().into(), all(parts)]))
}

/// Constant settings, written as in an inline table: `r = 1, hints.after = '1s'`.
pub fn fields(text: &str) -> SettingsStrategy {
    computed(Just(text.to_owned()), |text| text)
}

/// Settings that depend on each other: `to_fields` writes a drawn value as for [`fields`].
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

/// One of the alternatives. It shrinks toward the first, which should be the simplest.
pub fn one_of<T: Into<SettingsStrategy>>(
    alternatives: impl IntoIterator<Item = T>,
) -> SettingsStrategy {
    let alternatives = alternatives.into_iter().map(|part| part.into().0);
    SettingsStrategy(Union::new(alternatives).boxed())
}

/// `part` with this probability, and `usual` otherwise. It shrinks toward `usual`.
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

/// Optional settings. They are dropped if the loader rejects them, or a failure does not need them.
pub fn maybe(percent: u32, part: SettingsStrategy) -> SettingsStrategy {
    // The flag is true at first, and shrinks before the settings do. So no time is spent on
    // simplifying what can be dropped.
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

/// An array with one element for each part that is not empty.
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

/// The values of any strategy.
pub fn values<T: Into<Value> + Debug>(
    strategy: impl Strategy<Value = T> + 'static,
) -> SettingsStrategy {
    let settings = strategy.prop_map(|value| Settings::value(value.into()));
    SettingsStrategy(settings.boxed())
}

pub fn number(range: RangeInclusive<usize>) -> SettingsStrategy {
    values(range.prop_map(|number| number as u32))
}

/// A time in whole milliseconds.
pub fn millis(range: RangeInclusive<u32>) -> SettingsStrategy {
    values(range.prop_map(|millis| format!("{millis}ms")))
}

pub fn flag() -> SettingsStrategy {
    values(proptest::bool::ANY)
}
