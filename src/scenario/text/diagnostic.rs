//! Scenario diagnostics with source spans, help text, and "did you mean" suggestions.

use std::ops::Range;

use edgelag_base::InputError;

/// A byte range in a [`SourceMap`](super::SourceMap).
pub type SourceRange = Range<usize>;

/// An empty span at the start of the first source. It serves as a placeholder for whole-file errors
/// and for values with no source position.
pub(crate) const TEXT_START: SourceRange = 0..0;

/// Shifts `span` forward by `offset` bytes to match its source's new position in the source map.
pub(super) fn shift(span: &mut SourceRange, offset: usize) {
    span.start += offset;
    span.end += offset;
}

/// A message attached to a source span. It represents an error unless wrapped in a
/// [`Notice`](super::Notice).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// One-line summary of the problem.
    pub message: String,
    /// The span that caused the error.
    pub primary: Label,
    /// Related spans that provide context.
    pub(crate) secondary: Vec<Label>,
    /// Suggested fixes, rendered one per line.
    pub help: Vec<String>,
}

/// An underlined span in a diagnostic, with an optional caption.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Label {
    /// Source range to underline.
    pub span: SourceRange,
    /// Short caption printed next to the underline.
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
    /// Creates a diagnostic that underlines `span` and captions it with `label`, if nonempty.
    pub(crate) fn new(
        message: impl Into<String>,
        span: SourceRange,
        label: impl Into<String>,
    ) -> Self {
        Self::unlabeled(message, span).with_label(label)
    }

    /// Creates a diagnostic that underlines `span` without a caption.
    pub(crate) fn unlabeled(message: impl Into<String>, span: SourceRange) -> Self {
        Self {
            message: message.into(),
            primary: Label { span, text: None },
            secondary: Vec::new(),
            help: Vec::new(),
        }
    }

    /// Creates an unlabeled diagnostic with one help line.
    pub(crate) fn new_with_help(
        message: impl Into<String>,
        span: SourceRange,
        help: impl Into<String>,
    ) -> Self {
        Self::unlabeled(message, span).with_help(help)
    }

    /// Creates a diagnostic at `span` from `error`'s message and help.
    pub(crate) fn from_input_error(error: InputError, span: SourceRange) -> Self {
        let mut diagnostic = Self::unlabeled(error.message, span);
        diagnostic.help.extend(error.help);
        diagnostic
    }

    /// Sets the primary span's caption.
    #[must_use]
    pub(crate) fn with_label(mut self, label: impl Into<String>) -> Self {
        self.primary = Label::new(self.primary.span, label);
        self
    }

    /// Adds a related span for context.
    #[must_use]
    pub(crate) fn with_secondary(mut self, span: SourceRange, label: impl Into<String>) -> Self {
        self.secondary.push(Label::new(span, label));
        self
    }

    /// Appends a help line, unless `help` is empty.
    #[must_use]
    pub(crate) fn with_help(mut self, help: impl Into<String>) -> Self {
        if let Some(help) = non_empty(help.into()) {
            self.help.push(help);
        }
        self
    }

    /// Shifts every span forward by `offset` bytes.
    pub(super) fn shifted(mut self, offset: usize) -> Self {
        shift(&mut self.primary.span, offset);
        for label in &mut self.secondary {
            shift(&mut label.span, offset);
        }
        self
    }
}

/// A nonempty list of errors in source order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostics {
    list: Vec<Diagnostic>,
}

impl Diagnostics {
    /// Checks that `list` contains no errors.
    ///
    /// # Errors
    /// Returns any errors in source order, with consecutive duplicates removed.
    pub(crate) fn check(list: impl IntoIterator<Item = Diagnostic>) -> Result<(), Diagnostics> {
        let list: Vec<Diagnostic> = list.into_iter().collect();
        if list.is_empty() {
            return Ok(());
        }

        let mut errors = Self::from_unsorted(list);
        errors.list.dedup();
        Err(errors)
    }

    /// Sorts a nonempty `list` into source order. The sort is stable, so errors at the same
    /// position keep their discovery order.
    pub(super) fn from_unsorted(mut list: Vec<Diagnostic>) -> Self {
        list.sort_by_key(|diagnostic| diagnostic.primary.span.start);
        Self { list }
    }

    /// Iterates over the errors in source order. Always yields at least one.
    pub fn iter(&self) -> std::slice::Iter<'_, Diagnostic> {
        self.list.iter()
    }

    /// Appends `help` to every error and removes consecutive duplicates.
    pub(crate) fn with_help(mut self, help: &str) -> Self {
        for error in &mut self.list {
            error.help.push(help.to_owned());
        }
        self.list.dedup();
        self
    }

    /// Shifts every span forward by `offset` bytes.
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

/// Names longer than this many bytes get no suggestion, because computing edit distance takes O(n ×
/// m) time.
const MAX_COMPARED_LENGTH: usize = 200;

/// Maps common capacity terms to the scenario key the user likely meant. If a term has several
/// entries, the first key that is valid in context wins.
const SYNONYMS: [(&str, &str); 6] = [
    ("servers", "machines"),
    ("nodes", "machines"),
    ("shards", "machines"),
    ("servers", "concurrency"),
    ("threads", "concurrency"),
    ("connections", "concurrency"),
];

/// Returns the candidate closest to a misspelled `name`, or `None` if none is close enough. Ties go
/// to the earliest candidate.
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

/// Returns the edit distance between `name` and `candidate`, or `None` if it is too large for a
/// typo. `name` must be lowercase.
///
/// The limit is one edit per three characters of `name`, clamped to `1..=3`. The distance must also
/// be less than the candidate's length.
fn typo_distance(name: &str, candidate: &str) -> Option<usize> {
    let length = name.chars().count();
    let max_distance = (length / 3).clamp(1, 3);

    // A cheap length check eliminates most candidates. `take` bounds the cost for long candidates.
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

/// Builds help text for an unknown name: a "did you mean" hint if there is a close match, or else a
/// list of all `candidates`. `plural` labels that list, as in "available keys".
pub fn suggestion<C: AsRef<str>>(name: &str, candidates: &[C], plural: &str) -> String {
    if let Some(similar) = nearest(name, candidates) {
        return format!("did you mean `{similar}`?");
    }

    let names: Vec<&str> = candidates.iter().map(C::as_ref).collect();
    format!("available {plural}: {}", names.join(", "))
}
