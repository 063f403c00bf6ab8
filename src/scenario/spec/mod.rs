//! The structure of a scenario file as written, before names are resolved.
//!
//! The doc comments of these types are the users' reference: the JSON Schema and the reference
//! pages of the guide are generated from them. Values are [`Spanned`] if an error may point at
//! them.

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

/// The span of something that the scenario does not contain, such as a default value or a missing
/// table.
pub(crate) const NO_SPAN: SourceRange = 0..0;

/// An optional key of a table.
pub(crate) trait OptionalValue<T> {
    /// The value without its span; `None` if the scenario omits the key.
    fn value(&self) -> Option<&T>;
}

impl<T> OptionalValue<T> for Option<Spanned<T>> {
    fn value(&self) -> Option<&T> {
        self.as_ref().map(Spanned::get_ref)
    }
}
