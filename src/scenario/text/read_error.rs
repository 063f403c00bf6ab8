//! Structured deserialization errors, which defer formatting until their span and path are known.

use std::fmt;

use serde::de::{Error, Expected, Unexpected};

use edgelag_base::InputError;

use super::diagnostic::{Diagnostic, SourceRange, TEXT_START, nearest, suggestion};

/// A deserialization error and the path to the offending node.
///
/// Derived `Deserialize` impls move this error on every failure path. Boxing the details and
/// marking the context methods `#[cold]` limits code bloat.
#[derive(Debug)]
pub(super) struct ReadError(Box<ReadErrorDetails>);

#[derive(Debug)]
struct ReadErrorDetails {
    kind: ReadErrorKind,
    /// `None` until the error propagates through a deserializer that has a span.
    span: Option<SourceRange>,
    /// Whether the error refers to an entry's key rather than its value.
    is_in_key: bool,
    /// Path to the offending node, innermost step first. Each ancestor pushes a step as the error
    /// propagates.
    reversed_path: Vec<PathStep>,
}

#[derive(Debug)]
pub(super) enum ReadErrorKind {
    UnknownKey {
        name: String,
        known: &'static [&'static str],
    },
    UnknownVariant {
        name: String,
        known: &'static [&'static str],
    },
    MissingKey(&'static str),
    /// The value has the wrong type or is out of range.
    Mismatch {
        expected: String,
        found: String,
    },
    /// The target struct needs a table with these `keys`, but the value has another type.
    NotATable {
        keys: &'static [&'static str],
        found: &'static str,
    },
    /// The table selects more than one enum variant.
    MultipleVariants {
        first: SourceRange,
    },
    /// A custom error, usually from the target type's own validation.
    Other(InputError),
}

/// A step from a node to one of its children.
#[derive(Clone, Copy, Debug)]
pub(super) struct PathStep {
    /// The child's index in its parent table or array.
    pub(super) index: usize,
    /// Whether the child is an enum variant, such as `zipf` in `{ zipf = 0.99 }`. Error recovery
    /// can't skip the variant alone, because an empty table is not a valid enum.
    pub(super) is_variant: bool,
}

impl ReadError {
    pub(super) fn new(kind: ReadErrorKind) -> Self {
        Self(Box::new(ReadErrorDetails {
            kind,
            span: None,
            is_in_key: false,
            reversed_path: Vec::new(),
        }))
    }

    pub(super) fn mismatch(expected: impl Into<String>, found: impl Into<String>) -> Self {
        Self::new(ReadErrorKind::Mismatch {
            expected: expected.into(),
            found: found.into(),
        })
    }

    pub(super) fn kind(&self) -> &ReadErrorKind {
        &self.0.kind
    }

    /// Sets the span unless an inner node already supplied a more precise one.
    #[cold]
    pub(super) fn with_default_span(mut self, span: &SourceRange) -> Self {
        self.0.span.get_or_insert_with(|| span.clone());
        self
    }

    /// Attributes the error to the key at `span` rather than its value.
    #[cold]
    pub(super) fn in_key(mut self, span: &SourceRange) -> Self {
        self.0.is_in_key = true;
        self.with_default_span(span)
    }

    /// Prepends the table entry or array element at `index` to the error's path.
    #[cold]
    pub(super) fn in_child(mut self, index: usize) -> Self {
        self.0.reversed_path.push(PathStep {
            index,
            is_variant: false,
        });
        self
    }

    /// Prepends the table entry at `index` to the error's path, marking it as an enum variant.
    #[cold]
    pub(super) fn in_variant(mut self, index: usize) -> Self {
        self.0.reversed_path.push(PathStep {
            index,
            is_variant: true,
        });
        self
    }

    /// Returns the path from the root to the offending node.
    pub(super) fn path(&self) -> Vec<PathStep> {
        self.0.reversed_path.iter().rev().copied().collect()
    }

    /// Returns the key the user probably meant, if this error is about a misspelled key.
    pub(super) fn intended_key(&self) -> Option<&'static str> {
        match self.kind() {
            ReadErrorKind::UnknownKey { name, known } => nearest(name, known),
            _ => None,
        }
    }

    /// Discards the span and path, for input that didn't come from a document.
    pub(super) fn into_input_error(self) -> InputError {
        match self.0.kind {
            ReadErrorKind::Other(error) => error,
            _ => InputError::new(self.to_string()),
        }
    }

    /// Builds a user-facing diagnostic. `node` and `parent` are display names for the offending
    /// node and its enclosing table or array.
    pub(super) fn to_diagnostic(&self, node: &str, parent: &str) -> Diagnostic {
        let span = self.0.span.clone().unwrap_or(TEXT_START);
        let subject = if self.0.is_in_key {
            format!("a key of {parent}")
        } else {
            format!("the value of {node}")
        };

        match self.kind() {
            ReadErrorKind::UnknownKey { name, known } => {
                let help = if known.is_empty() {
                    "no keys are allowed here".to_owned()
                } else {
                    suggestion(name, known, "keys")
                };
                Diagnostic::new_with_help(format!("unknown key `{name}`"), span, help)
                    .with_label(format!("not a key of {parent}"))
            }
            ReadErrorKind::UnknownVariant { name, known } => {
                let help = suggestion(name, known, "choices");
                Diagnostic::new_with_help(format!("unknown choice `{name}`"), span, help)
                    .with_label(format!("not a choice for {node}"))
            }
            ReadErrorKind::MissingKey(key) => missing_key_error(key, node, span),
            ReadErrorKind::Mismatch { expected, found } => {
                let message = format!("expected {expected}, found {found}");
                let mut diagnostic = Diagnostic::new(message, span, subject);
                if expected == "an array" {
                    let help = "put lists in brackets, even with a single value: [ … ]";
                    diagnostic = diagnostic.with_help(help);
                }
                diagnostic
            }
            ReadErrorKind::NotATable { keys, found } => {
                Diagnostic::new(format!("expected a table, found {found}"), span, subject)
                    .with_help(table_syntax_help(keys))
            }
            ReadErrorKind::MultipleVariants { first } => {
                Diagnostic::new("more than one choice", span, "a second choice")
                    .with_secondary(first.clone(), format!("already chosen for {node}"))
            }
            ReadErrorKind::Other(error) => {
                Diagnostic::from_input_error(error.clone(), span).with_label(subject)
            }
        }
    }
}

fn missing_key_error(key: &str, node: &str, span: SourceRange) -> Diagnostic {
    let label = format!("`{key}` is required in {node}");
    let diagnostic = Diagnostic::new(format!("missing key `{key}`"), span, label);

    let help = match key {
        "replication" => "for one replica, set replication.single = {}",
        "replicas" if is_namespace(node) => {
            "set replicas = [\"Frankfurt\"], or use a preset: system = \"workers-kv\""
        }
        _ => return diagnostic,
    };
    diagnostic.with_help(help)
}

/// Returns `true` if the display name `node` refers to a `[namespace.NAME]` table.
fn is_namespace(node: &str) -> bool {
    node.strip_prefix("`namespace.")
        .is_some_and(|name| !name.contains('.'))
}

fn table_syntax_help(keys: &[&str]) -> String {
    match keys.first() {
        Some(first) => format!("use {{ {first} = … }}; available keys: {}", keys.join(", ")),
        None => "use {}".to_owned(),
    }
}

impl From<InputError> for ReadError {
    fn from(error: InputError) -> Self {
        Self::new(ReadErrorKind::Other(error))
    }
}

impl Error for ReadError {
    /// Recovers an [`InputError`]'s message and help text from its `Display` output, which is all
    /// that serde passes along when a type fails validation.
    fn custom<T: fmt::Display>(message: T) -> Self {
        InputError::from_displayed(&message.to_string()).into()
    }

    fn invalid_type(found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        Self::mismatch(in_toml_terms(&expected.to_string()), describe_type(found))
    }

    fn invalid_value(found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        let expected = expected.to_string();
        let expected = integer_range(&expected).unwrap_or_else(|| in_toml_terms(&expected));
        Self::mismatch(expected, describe_value(found))
    }

    fn invalid_length(length: usize, expected: &dyn Expected) -> Self {
        let noun = if length == 1 { "value" } else { "values" };
        Self::mismatch(
            in_toml_terms(&expected.to_string()),
            format!("{length} {noun}"),
        )
    }

    fn unknown_variant(variant: &str, expected: &'static [&'static str]) -> Self {
        Self::new(ReadErrorKind::UnknownVariant {
            name: variant.to_owned(),
            known: expected,
        })
    }

    fn unknown_field(field: &str, expected: &'static [&'static str]) -> Self {
        Self::new(ReadErrorKind::UnknownKey {
            name: field.to_owned(),
            known: expected,
        })
    }

    fn missing_field(field: &'static str) -> Self {
        Self::new(ReadErrorKind::MissingKey(field))
    }
}

/// Describes a value's TOML type, such as "an integer".
fn describe_type(found: Unexpected<'_>) -> String {
    match found {
        Unexpected::Bool(_) => "a boolean".to_owned(),
        Unexpected::Unsigned(_) | Unexpected::Signed(_) => "an integer".to_owned(),
        Unexpected::Float(_) => "a float".to_owned(),
        Unexpected::Char(_) | Unexpected::Str(_) => "a string".to_owned(),
        Unexpected::Seq => "an array".to_owned(),
        Unexpected::Map => "a table".to_owned(),
        other => other.to_string(),
    }
}

/// Formats a number or string for an error message. Describes other values by type only.
fn describe_value(found: Unexpected<'_>) -> String {
    match found {
        Unexpected::Signed(number) => number.to_string(),
        Unexpected::Unsigned(number) => number.to_string(),
        Unexpected::Float(number) => number.to_string(),
        Unexpected::Str(text) => format!("`{text}`"),
        other => describe_type(other),
    }
}

/// Rewrites serde's "expected" text in TOML terms. For example, "a map" becomes "a table".
fn in_toml_terms(expected: &str) -> String {
    if let Some(length) = expected.strip_prefix("a tuple of size ") {
        return format!("an array of length {length}");
    }

    let translated = match expected {
        "i8" | "i16" | "i32" | "i64" | "isize" | "u8" | "u16" | "u32" | "u64" | "usize" => {
            "an integer"
        }
        "f32" | "f64" => "a number",
        "a sequence" => "an array",
        "a map" => "a table",
        _ if expected.starts_with("struct ") => "a table",
        _ if expected.starts_with("tuple ") => "an array",
        _ => expected,
    };
    translated.to_owned()
}

/// Describes a Rust integer type's range, such as "an integer from 0 to 255" for `u8`. Returns
/// `None` for unrecognized types and for `i64`, which can hold every TOML integer.
fn integer_range(rust_type: &str) -> Option<String> {
    let (min, max): (i64, i64) = match rust_type {
        "u8" => (0, u8::MAX.into()),
        "u16" => (0, u16::MAX.into()),
        "u32" => (0, u32::MAX.into()),
        "u64" | "usize" => return Some("a non-negative integer".to_owned()),
        "i8" => (i8::MIN.into(), i8::MAX.into()),
        "i16" => (i16::MIN.into(), i16::MAX.into()),
        "i32" => (i32::MIN.into(), i32::MAX.into()),
        _ => return None,
    };
    Some(format!("an integer from {min} to {max}"))
}

impl fmt::Display for ReadError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.to_diagnostic("the value", "the table").message)
    }
}

impl std::error::Error for ReadError {}
