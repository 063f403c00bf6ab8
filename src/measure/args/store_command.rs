//! Parses `--put` and `--get`, the user-supplied command templates that access the store.

use thiserror::Error;

const KEY_PLACEHOLDER: &str = "{key}";
const VALUE_PLACEHOLDER: &str = "{value}";

/// A command template for reading or writing the store from one location. The command runs without
/// a shell.
#[derive(Clone, Debug)]
pub(crate) struct StoreCommand {
    pub(crate) location: String,
    /// The executable and at least one argument, with placeholders unexpanded.
    argv: Vec<String>,
}

/// An error from parsing a [`StoreCommand`].
#[derive(Clone, Copy, Debug, Error)]
pub(super) enum CommandError {
    #[error("unclosed quote")]
    OpenQuote,
    #[error("its arguments must contain {placeholder}")]
    MissingPlaceholder { placeholder: &'static str },
}

impl StoreCommand {
    pub(super) fn parse_put(text: &str) -> Result<StoreCommand, CommandError> {
        StoreCommand::parse(text, "writer", &[KEY_PLACEHOLDER, VALUE_PLACEHOLDER])
    }

    pub(super) fn parse_get(text: &str) -> Result<StoreCommand, CommandError> {
        StoreCommand::parse(text, "reader", &[KEY_PLACEHOLDER])
    }

    /// Parses a command with an optional location prefix, as in `SIN=curl …`. The arguments must
    /// contain all of `placeholders`.
    fn parse(
        text: &str,
        default_location: &str,
        placeholders: &[&'static str],
    ) -> Result<StoreCommand, CommandError> {
        let (location, command) = match text.split_once('=') {
            Some((name, command)) if is_location_name(name) => (name, command),
            _ => (default_location, text),
        };
        let argv = shlex::split(command).ok_or(CommandError::OpenQuote)?;

        for &placeholder in placeholders {
            let mut arguments = argv.iter().skip(1);
            if !arguments.any(|argument| argument.contains(placeholder)) {
                return Err(CommandError::MissingPlaceholder { placeholder });
            }
        }
        Ok(StoreCommand {
            location: location.to_owned(),
            argv,
        })
    }

    /// Returns the executable name as the user typed it.
    pub(crate) fn program(&self) -> &str {
        &self.argv[0]
    }

    /// Returns the command line with `key` and `value` substituted for the placeholders.
    pub(crate) fn expand(&self, key: &str, value: &str) -> Vec<String> {
        self.argv
            .iter()
            .map(|arg| {
                arg.replace(KEY_PLACEHOLDER, key)
                    .replace(VALUE_PLACEHOLDER, value)
            })
            .collect()
    }
}

fn is_location_name(name: &str) -> bool {
    let is_allowed = |c: char| c.is_alphanumeric() || c == '-' || c == '_';
    !name.is_empty() && name.chars().all(is_allowed)
}
