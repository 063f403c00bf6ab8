//! Strategies for parts of a scenario, and the combinators that join them.

use std::fmt::Debug;
use std::ops::RangeInclusive;

use proptest::prop_oneof;
use proptest::strategy::{BoxedStrategy, Just, Strategy, Union};
use toml::Value;

use super::settings::Settings;

/// A strategy for a value, or for any number of settings. Constants convert into it.
#[derive(Clone, Debug)]
pub struct Part(BoxedStrategy<Settings>);

impl<T: Into<Value>> From<T> for Part {
    fn from(constant: T) -> Part {
        Part(Just(Settings::value(constant.into())).boxed())
    }
}

impl Part {
    pub(super) fn into_strategy(self) -> BoxedStrategy<Settings> {
        self.0
    }

    pub(super) fn map(self, change: impl Fn(Settings) -> Settings + 'static) -> Part {
        Part(self.0.prop_map(change).boxed())
    }

    pub fn without(self, key: &str) -> Part {
        let key = key.to_owned();
        self.map(move |settings| settings.without(&key))
    }

    /// Adds `needed`, unless there are no settings.
    pub(super) fn needing(self, needed: Part) -> Part {
        let completed = (self.0, needed.0).prop_map(|(settings, needed)| {
            if settings.len() == 0 {
                return settings;
            }
            Settings::from_iter([needed.optional(), settings])
        });
        Part(completed.boxed())
    }

    /// Replaces the values of equal keys, and appends the other settings.
    pub fn overridden_by(self, overrides: Part) -> Part {
        let merged = (self.0, overrides.0).prop_map(|(old, new)| old.overridden_by(new));
        Part(merged.boxed())
    }
}

pub fn nothing() -> Part {
    Part(Just(Settings::default()).boxed())
}

/// Gives a key to a value, or moves settings into the table `key`.
pub fn set(key: &str, part: impl Into<Part>) -> Part {
    let key = key.to_owned();
    part.into().map(move |settings| settings.under(&key))
}

/// A table that exists even if none of its settings does.
pub fn table(key: &str, parts: impl IntoIterator<Item = Part>) -> Part {
    set(key, all([toml::Table::new().into(), all(parts)]))
}

/// Constant settings, written as in an inline table: `r = 1, hints.after = '1s'`.
pub fn fields(text: &str) -> Part {
    computed(Just(text.to_owned()), |text| text)
}

/// Settings that depend on each other: `to_fields` writes a drawn value as for [`fields`].
pub fn computed<T: Debug>(
    strategy: impl Strategy<Value = T> + 'static,
    to_fields: impl Fn(T) -> String + 'static,
) -> Part {
    let settings = strategy.prop_map(move |drawn| Settings::parse(&to_fields(drawn)));
    Part(settings.boxed())
}

pub fn all(parts: impl IntoIterator<Item = Part>) -> Part {
    let parts: Vec<_> = parts.into_iter().map(Part::into_strategy).collect();
    Part(parts.prop_map(Settings::from_iter).boxed())
}

/// One of the alternatives. It shrinks toward the first, which should be the simplest.
pub fn one_of<T: Into<Part>>(alternatives: impl IntoIterator<Item = T>) -> Part {
    let alternatives = alternatives.into_iter().map(|part| part.into().0);
    Part(Union::new(alternatives).boxed())
}

/// `part` with this probability, and `usual` otherwise. It shrinks toward `usual`.
pub fn instead(percent: u32, part: Part, usual: Part) -> Part {
    match percent {
        0 => usual,
        100 => part,
        _ => Part(prop_oneof![100 - percent => usual.0, percent => part.0].boxed()),
    }
}

/// Optional settings. They are dropped if the loader rejects them, or a failure does not need them.
pub fn maybe(percent: u32, part: Part) -> Part {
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
    instead(percent, Part(droppable.boxed()), nothing())
}

/// An array with one element for each part that is not empty.
pub fn array(elements: impl IntoIterator<Item = Part>) -> Part {
    let elements: Vec<_> = elements.into_iter().map(Part::into_strategy).collect();
    values(elements.prop_map(|elements| {
        let present = elements.into_iter().filter(|element| element.len() > 0);
        present.map(Settings::into_value).collect::<Vec<_>>()
    }))
}

/// The values of any strategy.
pub fn values<T: Into<Value> + Debug>(strategy: impl Strategy<Value = T> + 'static) -> Part {
    let settings = strategy.prop_map(|value| Settings::value(value.into()));
    Part(settings.boxed())
}

pub fn number(range: RangeInclusive<usize>) -> Part {
    values(range.prop_map(|number| number as u32))
}

/// A time in whole milliseconds.
pub fn millis(range: RangeInclusive<u32>) -> Part {
    values(range.prop_map(|millis| format!("{millis}ms")))
}

pub fn flag() -> Part {
    values(proptest::bool::ANY)
}
