//! User-facing errors for invalid input, with suggested fixes.

use std::fmt;

/// Separates the message from the help text when an error is flattened to a string.
const HELP_PREFIX: &str = "\nhelp: ";

/// An error in user input, with an optional suggested fix.
///
/// The error carries no source position. Callers that know the position attach it.
///
/// ```
/// use edgelag_base::InputError;
///
/// let problem = InputError::new("`5M` is ambiguous").help("write \"5ms\" or \"5min\"");
/// assert_eq!(problem.to_string(), "`5M` is ambiguous\nhelp: write \"5ms\" or \"5min\"");
/// ```
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct InputError {
    /// A one-line description, in lowercase with no trailing period.
    pub message: String,
    /// A suggested fix, in the imperative mood.
    pub help: Option<String>,
}

impl InputError {
    /// Creates an error with no help text.
    pub fn new(message: impl Into<String>) -> InputError {
        InputError {
            message: message.into(),
            help: None,
        }
    }

    /// Sets the suggested fix, replacing any existing one.
    #[must_use]
    pub fn help(mut self, help: impl Into<String>) -> InputError {
        self.help = Some(help.into());
        self
    }

    /// Formats the message and help on one line, for embedding in another message.
    pub fn to_single_line(&self) -> String {
        self.to_string().replace(HELP_PREFIX, "; ")
    }

    /// Parses [`Display`](fmt::Display) output back into an error. This recovers the help text
    /// after a round trip through serde, whose custom errors are plain strings.
    pub fn from_displayed(text: &str) -> InputError {
        match text.split_once(HELP_PREFIX) {
            Some((message, help)) => InputError::new(message).help(help),
            None => InputError::new(text),
        }
    }
}

impl fmt::Display for InputError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.message)?;
        if let Some(help) = &self.help {
            write!(formatter, "{HELP_PREFIX}{help}")?;
        }
        Ok(())
    }
}

impl std::error::Error for InputError {}
