//! Errors in a scenario, with their places and help.

use std::ops::Range;

/// A range of offsets in a [`SourceMap`](super::SourceMap).
pub type SourceRange = Range<usize>;

/// An error in a scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// The problem, in one line.
    pub message: String,
    /// Where it is, with a short label. An empty label shows only the marker.
    pub primary: (SourceRange, String),
    /// Other places that explain the error.
    pub secondary: Vec<(SourceRange, String)>,
    /// How to fix it: one help line each.
    pub help: Vec<String>,
}

impl Diagnostic {
    /// An error at one place.
    pub fn new(message: impl Into<String>, place: SourceRange, label: impl Into<String>) -> Self {
        Self {
            message: message.into(),
            primary: (place, label.into()),
            secondary: Vec::new(),
            help: Vec::new(),
        }
    }

    /// Adds a second place.
    pub fn with_secondary(mut self, place: SourceRange, label: impl Into<String>) -> Self {
        self.secondary.push((place, label.into()));
        self
    }

    /// Shifts all places by `offset`.
    pub(crate) fn shifted(mut self, offset: usize) -> Self {
        let secondary = self.secondary.iter_mut().map(|(place, _)| place);
        for place in secondary.chain([&mut self.primary.0]) {
            *place = place.start + offset..place.end + offset;
        }
        self
    }

    /// Adds a help line.
    pub fn with_help(mut self, help: impl Into<String>) -> Self {
        self.help
            .extend(Some(help.into()).filter(|help| !help.is_empty()));
        self
    }

    /// An error without a label at its place. `help` can be empty.
    pub(crate) fn at(
        message: impl Into<String>,
        place: SourceRange,
        help: impl Into<String>,
    ) -> Self {
        Self::new(message, place, "").with_help(help)
    }

    /// An error from a text in which each help follows `"\nhelp: "`.
    pub(crate) fn from_text(text: &str, place: SourceRange, label: impl Into<String>) -> Self {
        let mut parts = text.split("\nhelp: ");
        let diagnostic = Self::new(parts.next().unwrap_or_default(), place, label);
        parts.fold(diagnostic, Self::with_help)
    }
}

/// One or more errors, sorted by place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostics {
    pub(super) list: Vec<Diagnostic>,
}

impl Diagnostics {
    /// `Ok` if `list` is empty; otherwise all errors, sorted by place.
    pub fn check(list: impl IntoIterator<Item = Diagnostic>) -> Result<(), Diagnostics> {
        let mut list: Vec<_> = list.into_iter().collect();
        if list.is_empty() {
            return Ok(());
        }
        list.sort_by_key(|diagnostic| diagnostic.primary.0.start);
        list.dedup();
        Err(Self { list })
    }

    /// The errors, sorted by place; at least one.
    pub fn iter(&self) -> std::slice::Iter<'_, Diagnostic> {
        self.list.iter()
    }

    /// Shifts all places by `offset`.
    pub(crate) fn shifted(self, offset: usize) -> Self {
        let list = self.list.into_iter();
        Self {
            list: list.map(|diagnostic| diagnostic.shifted(offset)).collect(),
        }
    }

    /// Combines these errors with more.
    pub fn and(mut self, more: impl Into<Diagnostics>) -> Self {
        self.list.extend(more.into().list);
        self.list
            .sort_by_key(|diagnostic| diagnostic.primary.0.start);
        self
    }
}

impl From<Diagnostic> for Diagnostics {
    fn from(diagnostic: Diagnostic) -> Self {
        Self {
            list: vec![diagnostic],
        }
    }
}

impl IntoIterator for Diagnostics {
    type Item = Diagnostic;
    type IntoIter = std::vec::IntoIter<Diagnostic>;

    fn into_iter(self) -> Self::IntoIter {
        self.list.into_iter()
    }
}

/// Longer names, in bytes, are not compared with others.
const MAX_COMPARED_LENGTH: usize = 200;

/// The candidate most similar to a misspelt `name`, if any is similar enough.
pub fn nearest<'a, C: AsRef<str>>(name: &str, candidates: &'a [C]) -> Option<&'a str> {
    // The time for the comparison grows with the product of both lengths.
    if name.len() > MAX_COMPARED_LENGTH {
        return None;
    }
    let name = name.to_lowercase();
    let length = name.chars().count();
    let max_distance = (length / 3).clamp(1, 3);
    candidates
        .iter()
        .map(std::convert::AsRef::as_ref)
        .filter(|candidate| {
            candidate
                .chars()
                .take(length + max_distance + 1)
                .count()
                .abs_diff(length)
                <= max_distance
        })
        .map(|candidate| {
            let distance = strsim::osa_distance(&name, &candidate.to_lowercase());
            (distance, candidate)
        })
        .filter(|&(distance, candidate)| distance <= max_distance && distance < candidate.len())
        .min_by_key(|&(distance, _)| distance)
        .map(|(_, candidate)| candidate)
}

/// The help for an unknown name: the nearest known one, or else all known ones, which are `plural`.
pub fn suggestion<C: AsRef<str>>(name: &str, known: &[C], plural: &str) -> String {
    match nearest(name, known) {
        Some(near) => format!("did you mean `{near}`?"),
        None => format!(
            "available {plural}: {}",
            known.iter().map(C::as_ref).collect::<Vec<_>>().join(", ")
        ),
    }
}
