//! The error type of the reader: a deserialization error, stored as data until its place is known.

use std::fmt;

use serde::de::{Error, Expected, Unexpected};

use super::diagnostic::{Diagnostic, SourceRange, nearest, suggestion};

/// An error and the path to its node. Each deserialized type passes it on in many places, so it is
/// a single pointer, and its methods are not inlined: otherwise the program would be much larger.
#[derive(Debug)]
pub(crate) struct ReadError(Box<Details>);

#[derive(Debug)]
struct Details {
    kind: Kind,
    span: Option<SourceRange>,
    /// Whether the error is in the key, not in its value.
    on_key: bool,
    /// Steps from the root, the last one first.
    steps: Vec<Step>,
}

#[derive(Debug)]
pub(crate) enum Kind {
    UnknownKey {
        name: String,
        known: &'static [&'static str],
    },
    UnknownChoice {
        name: String,
        known: &'static [&'static str],
    },
    MissingKey(&'static str),
    Mismatch {
        expected: String,
        found: String,
    },
    /// Something else instead of a table with these keys.
    NoTable {
        keys: &'static [&'static str],
        found: String,
    },
    /// Any other error; lines after the first one are help lines.
    Other(String),
    /// More than one alternative, with the place of the first one.
    SeveralChoices(SourceRange),
}

/// One step down the tree: the index of an entry or element.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Step {
    pub(crate) index: usize,
    /// Whether the step goes from an enum to its only alternative. Without it, the enum has no
    /// value.
    pub(crate) alternative: bool,
}

impl ReadError {
    pub(crate) fn new(kind: Kind) -> Self {
        Self(Box::new(Details {
            kind,
            span: None,
            on_key: false,
            steps: Vec::new(),
        }))
    }

    pub(crate) fn kind(&self) -> &Kind {
        &self.0.kind
    }

    pub(crate) fn mismatch(expected: impl Into<String>, found: impl Into<String>) -> Self {
        Self::new(Kind::Mismatch {
            expected: expected.into(),
            found: found.into(),
        })
    }

    /// Sets the place, unless a more precise one is already set.
    #[cold]
    pub(crate) fn at(mut self, span: &SourceRange) -> Self {
        self.0.span.get_or_insert_with(|| span.clone());
        self
    }

    /// Marks the key at `span` as wrong.
    #[cold]
    pub(crate) fn on_key(mut self, span: &SourceRange) -> Self {
        self.0.on_key = true;
        self.at(span)
    }

    /// Adds a step: the error is below this entry or element.
    #[cold]
    pub(crate) fn within(mut self, index: usize, alternative: bool) -> Self {
        self.0.steps.push(Step { index, alternative });
        self
    }

    /// The steps from the root.
    pub(crate) fn path(&self) -> Vec<Step> {
        self.0.steps.iter().rev().copied().collect()
    }

    /// The known key that an unknown key probably stands for.
    pub(crate) fn meant(&self) -> Option<&'static str> {
        match &self.0.kind {
            Kind::UnknownKey { name, known } => nearest(name, known)
                .and_then(|near| known.iter().copied().find(|known| *known == near)),
            _ => None,
        }
    }

    /// The error as a diagnostic; `place_name` is the dotted path of the node.
    pub(crate) fn explain(&self, place_name: &str, parent_name: &str) -> Diagnostic {
        let span = self.0.span.clone().unwrap_or(0..0);
        let label = if self.0.on_key {
            format!("a key of {parent_name}")
        } else {
            format!("the value of {place_name}")
        };
        match &self.0.kind {
            Kind::UnknownKey { name, known } => Diagnostic::new(
                format!("unknown key `{name}`"),
                span,
                format!("not a key of {parent_name}"),
            )
            .with_help(if known.is_empty() {
                "no keys are allowed here".to_owned()
            } else {
                suggestion(name, known, "keys")
            }),
            Kind::UnknownChoice { name, known } => Diagnostic::new(
                format!("unknown choice `{name}`"),
                span,
                format!("not a choice for {place_name}"),
            )
            .with_help(suggestion(name, known, "choices")),
            Kind::MissingKey(key) => Diagnostic::new(
                format!("missing key `{key}`"),
                span,
                format!("`{key}` is required in {place_name}"),
            ),
            Kind::Mismatch { expected, found } => {
                let diagnostic =
                    Diagnostic::new(format!("expected {expected}, found {found}"), span, label);
                match expected.as_str() {
                    "an array" => diagnostic
                        .with_help("write lists in brackets, even with a single value: [ … ]"),
                    _ => diagnostic,
                }
            }
            Kind::NoTable { keys, found } => {
                let help = match keys {
                    [] => "write {}".to_owned(),
                    [first, ..] => format!(
                        "write {{ {first} = … }}; available keys: {}",
                        keys.join(", ")
                    ),
                };
                Diagnostic::new(format!("expected a table, found {found}"), span, label)
                    .with_help(help)
            }
            Kind::SeveralChoices(first) => {
                Diagnostic::new("more than one choice", span, "a second choice")
                    .with_secondary(first.clone(), format!("already chosen for {place_name}"))
            }
            Kind::Other(text) => Diagnostic::from_text(text, span, label),
        }
    }
}

impl Error for ReadError {
    fn custom<T: fmt::Display>(message: T) -> Self {
        Self::new(Kind::Other(message.to_string()))
    }

    fn invalid_type(found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        Self::mismatch(plain_expected(&expected.to_string()), kind_of(found))
    }

    fn invalid_value(found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        let expected = expected.to_string();
        let found = match found {
            Unexpected::Signed(number) => number.to_string(),
            Unexpected::Unsigned(number) => number.to_string(),
            Unexpected::Float(number) => number.to_string(),
            Unexpected::Str(text) => format!("`{text}`"),
            other => kind_of(other),
        };
        Self::mismatch(range_of(&expected), found)
    }

    fn invalid_length(length: usize, expected: &dyn Expected) -> Self {
        let values = if length == 1 { "value" } else { "values" };
        let expected = plain_expected(&expected.to_string());
        Self::mismatch(expected, format!("{length} {values}"))
    }

    fn unknown_variant(variant: &str, expected: &'static [&'static str]) -> Self {
        Self::new(Kind::UnknownChoice {
            name: variant.to_owned(),
            known: expected,
        })
    }

    fn unknown_field(field: &str, expected: &'static [&'static str]) -> Self {
        Self::new(Kind::UnknownKey {
            name: field.to_owned(),
            known: expected,
        })
    }

    fn missing_field(field: &'static str) -> Self {
        Self::new(Kind::MissingKey(field))
    }
}

fn kind_of(found: Unexpected<'_>) -> String {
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

/// Translates names of Rust types into TOML terms.
fn plain_expected(expected: &str) -> String {
    let plain = match expected {
        "i8" | "i16" | "i32" | "i64" | "isize" | "u8" | "u16" | "u32" | "u64" | "usize" => {
            "an integer"
        }
        "f32" | "f64" => "a number",
        "a sequence" => "an array",
        "a map" => "a table",
        _ if expected.starts_with("struct ") => "a table",
        _ if expected.starts_with("tuple ") => "an array",
        _ if expected.starts_with("a tuple of size ") => {
            return expected.replace("a tuple of size", "an array of length");
        }
        _ => expected,
    };
    plain.to_owned()
}

fn range_of(expected: &str) -> String {
    let (low, high) = match expected {
        "u8" => (0, u64::from(u8::MAX)),
        "u16" => (0, u64::from(u16::MAX)),
        "u32" => (0, u64::from(u32::MAX)),
        "u64" | "usize" => return "an integer that is not negative".to_owned(),
        "i8" => (i64::from(i8::MIN), i8::MAX as u64),
        "i16" => (i64::from(i16::MIN), i16::MAX as u64),
        "i32" => (i64::from(i32::MIN), i32::MAX as u64),
        other => return plain_expected(other),
    };
    format!("an integer from {low} to {high}")
}

impl fmt::Display for ReadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.explain("the value", "the table").message)
    }
}

impl std::error::Error for ReadError {}
