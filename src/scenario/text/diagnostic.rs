//! Errors in a scenario, with their spans and help.

use std::ops::Range;

use edgelag_base::InputError;

/// A range of offsets in a [`SourceMap`](super::SourceMap).
pub type SourceRange = Range<usize>;

/// The empty span at the start of the first text. Errors about a text as a whole point here, and
/// so do values that are not written anywhere.
pub(crate) const TEXT_START: SourceRange = 0..0;

/// Moves a span by `offset`, after its text has moved in the source map.
pub(super) fn shift(span: &mut SourceRange, offset: usize) {
    span.start += offset;
    span.end += offset;
}

/// A message about part of a scenario. It's an error, unless a [`Notice`](super::Notice) holds it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// What is wrong, in one line.
    pub message: String,
    /// Where the error is.
    pub primary: Label,
    /// Other spans that explain the error.
    pub(crate) secondary: Vec<Label>,
    /// How to fix the error. Each item is shown as a line of its own.
    pub help: Vec<String>,
}

/// A span that a diagnostic underlines.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Label {
    /// The underlined part of the source.
    pub span: SourceRange,
    /// A few words beside the underline.
    pub text: Option<String>,
}

impl Label {
    fn new(span: SourceRange, text: impl Into<String>) -> Self {
        Self {
            span,
            text: non_empty(text.into()),
        }
    }
}

fn non_empty(text: String) -> Option<String> {
    if text.is_empty() { None } else { Some(text) }
}

impl Diagnostic {
    /// An error with `label` beside its span. An empty label is omitted.
    pub(crate) fn new(
        message: impl Into<String>,
        span: SourceRange,
        label: impl Into<String>,
    ) -> Self {
        Self::unlabeled(message, span).with_label(label)
    }

    /// An error that only underlines its span.
    pub(crate) fn unlabeled(message: impl Into<String>, span: SourceRange) -> Self {
        Self {
            message: message.into(),
            primary: Label { span, text: None },
            secondary: Vec::new(),
            help: Vec::new(),
        }
    }

    /// An error that underlines its span and has a line of help.
    pub(crate) fn new_with_help(
        message: impl Into<String>,
        span: SourceRange,
        help: impl Into<String>,
    ) -> Self {
        Self::unlabeled(message, span).with_help(help)
    }

    /// The error for a problem with the value at `span`.
    pub(crate) fn from_input_error(error: InputError, span: SourceRange) -> Self {
        let mut diagnostic = Self::unlabeled(error.message, span);
        diagnostic.help.extend(error.help);
        diagnostic
    }

    /// Sets the words beside the primary span.
    #[must_use]
    pub(crate) fn with_label(mut self, label: impl Into<String>) -> Self {
        self.primary = Label::new(self.primary.span, label);
        self
    }

    /// Adds another span that explains the error.
    #[must_use]
    pub(crate) fn with_secondary(mut self, span: SourceRange, label: impl Into<String>) -> Self {
        self.secondary.push(Label::new(span, label));
        self
    }

    /// Adds a line of help. An empty line is omitted.
    #[must_use]
    pub(crate) fn with_help(mut self, help: impl Into<String>) -> Self {
        if let Some(help) = non_empty(help.into()) {
            self.help.push(help);
        }
        self
    }

    /// Moves all spans by `offset`.
    pub(super) fn shifted(mut self, offset: usize) -> Self {
        shift(&mut self.primary.span, offset);
        for label in &mut self.secondary {
            shift(&mut label.span, offset);
        }
        self
    }
}

/// One or more errors, sorted by span.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostics {
    list: Vec<Diagnostic>,
}

impl Diagnostics {
    /// Turns a list of errors, which may be empty, into a result.
    ///
    /// # Errors
    /// The list is not empty. The result has its errors sorted by span, without adjacent
    /// duplicates.
    pub(crate) fn check(list: impl IntoIterator<Item = Diagnostic>) -> Result<(), Diagnostics> {
        let list: Vec<Diagnostic> = list.into_iter().collect();
        if list.is_empty() {
            return Ok(());
        }

        let mut errors = Self::from_unsorted(list);
        errors.list.dedup();
        Err(errors)
    }

    /// Sorts a list of errors, which must not be empty, by span. Errors at the same span stay in
    /// the order in which they were found.
    pub(super) fn from_unsorted(mut list: Vec<Diagnostic>) -> Self {
        list.sort_by_key(|diagnostic| diagnostic.primary.span.start);
        Self { list }
    }

    /// The errors, sorted by span; at least one.
    pub fn iter(&self) -> std::slice::Iter<'_, Diagnostic> {
        self.list.iter()
    }

    /// Adds the same line of help to each error.
    pub(crate) fn with_help(mut self, help: &str) -> Self {
        for error in &mut self.list {
            error.help.push(help.to_owned());
        }
        self.list.dedup();
        self
    }

    /// Moves all spans by `offset`.
    pub(super) fn shifted(self, offset: usize) -> Self {
        let shifted = self.into_iter().map(|error| error.shifted(offset));
        Self {
            list: shifted.collect(),
        }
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

impl<'a> IntoIterator for &'a Diagnostics {
    type Item = &'a Diagnostic;
    type IntoIter = std::slice::Iter<'a, Diagnostic>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

/// The maximum length, in bytes, of a name for which a suggestion is searched. The time to compare
/// two names grows with the product of their lengths.
const MAX_COMPARED_LENGTH: usize = 200;

/// Common words for capacity, with the keys that they can mean. The first known key wins.
const SYNONYMS: [(&str, &str); 6] = [
    ("servers", "machines"),
    ("nodes", "machines"),
    ("shards", "machines"),
    ("servers", "concurrency"),
    ("threads", "concurrency"),
    ("connections", "concurrency"),
];

/// The candidate most similar to a misspelt `name`, if any is similar enough. Of equally similar
/// candidates, the first one wins.
pub fn nearest<'a, C: AsRef<str>>(name: &str, candidates: &'a [C]) -> Option<&'a str> {
    if name.len() > MAX_COMPARED_LENGTH {
        return None;
    }

    let mut name = name.to_lowercase();
    let is_known = |key: &str| candidates.iter().any(|candidate| candidate.as_ref() == key);
    if let Some(&(_, key)) = SYNONYMS
        .iter()
        .find(|&&(word, key)| word == name && is_known(key))
    {
        key.clone_into(&mut name);
    }

    candidates
        .iter()
        .map(C::as_ref)
        .filter_map(|candidate| Some((candidate, typo_distance(&name, candidate)?)))
        .min_by_key(|&(_, distance)| distance)
        .map(|(candidate, _)| candidate)
}

/// The edit distance from `name`, which must be in lower case, to `candidate`.
///
/// Returns `None` if the distance is too large for a misspelling. A misspelling may have one error
/// for every three characters, but always one and never more than three.
fn typo_distance(name: &str, candidate: &str) -> Option<usize> {
    let length = name.chars().count();
    let max_distance = (length / 3).clamp(1, 3);

    // Comparing the lengths is cheap and rules out most candidates. Counting stops as soon as the
    // candidate is known to be too long.
    let candidate_length = candidate.chars().take(length + max_distance + 1).count();
    if candidate_length.abs_diff(length) > max_distance {
        return None;
    }

    let distance = strsim::osa_distance(name, &candidate.to_lowercase());
    let has_nothing_in_common = distance >= candidate.len();
    if distance > max_distance || has_nothing_in_common {
        return None;
    }
    Some(distance)
}

/// The help for an unknown name. It suggests the most similar known name, or lists all known names
/// if none is similar. `plural` is the noun for that list, such as "keys".
pub fn suggestion<C: AsRef<str>>(name: &str, candidates: &[C], plural: &str) -> String {
    if let Some(similar) = nearest(name, candidates) {
        return format!("did you mean `{similar}`?");
    }

    let names: Vec<&str> = candidates.iter().map(C::as_ref).collect();
    format!("available {plural}: {}", names.join(", "))
}
