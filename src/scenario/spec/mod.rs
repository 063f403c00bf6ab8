//! Serde types that mirror a scenario file before name resolution.
//!
//! Doc comments here are user-facing, because they generate the JSON Schema and the guide's
//! reference pages. Wrap a value in [`Spanned`] if a diagnostic needs to point at it.

pub(crate) mod clients;
pub(crate) mod faults;
pub(crate) mod file;
pub(crate) mod locations;
pub(crate) mod namespaces;
pub(crate) mod network;
pub(crate) mod sites;
pub(crate) mod steps;

use edgelag_base::Spanned;

use crate::text::SourceRange;

/// Placeholder span for anything with no source text, such as a default value or a missing table.
pub(crate) const NO_SPAN: SourceRange = 0..0;

/// Extension trait for reading `Option<Spanned<T>>` fields.
pub(crate) trait OptionalValue<T> {
    /// Returns the inner value, or `None` if the scenario omits the key.
    fn value(&self) -> Option<&T>;
}

impl<T> OptionalValue<T> for Option<Spanned<T>> {
    fn value(&self) -> Option<&T> {
        self.as_ref().map(Spanned::get_ref)
    }
}
