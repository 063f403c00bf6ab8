//! What is wrong with a value that the user wrote, and how to fix it.

use std::fmt;

/// Separates the message from its help where a problem has to travel as text.
const HELP_PREFIX: &str = "\nhelp: ";

/// What is wrong with the user's input, and what to write instead.
///
/// A problem does not know where in the input the value stands. The caller that knows the position
/// adds it.
///
/// ```
/// use edgelag_base::InputError;
///
/// let problem = InputError::new("`5M` is ambiguous").help("write \"5ms\" or \"5min\"");
/// assert_eq!(problem.to_string(), "`5M` is ambiguous\nhelp: write \"5ms\" or \"5min\"");
/// ```
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct InputError {
    /// What is wrong: one line, in lower case, without a full stop.
    pub message: String,
    /// What the user can do about it, in the imperative.
    pub help: Option<String>,
}

impl InputError {
    /// A problem without help.
    pub fn new(message: impl Into<String>) -> InputError {
        InputError {
            message: message.into(),
            help: None,
        }
    }

    /// Adds what the user can do about the problem.
    #[must_use]
    pub fn help(mut self, help: impl Into<String>) -> InputError {
        self.help = Some(help.into());
        self
    }

    /// The message and the help in one line, for a problem that becomes part of another message.
    pub fn to_single_line(&self) -> String {
        self.to_string().replace(HELP_PREFIX, "; ")
    }

    /// The inverse of [`Display`](fmt::Display), for problems that have passed through serde, whose
    /// custom errors carry only text.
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
