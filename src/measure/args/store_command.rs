//! The values of `--put` and `--get`: commands of the user that write or read a value.

use thiserror::Error;

/// Stands for the key in a command.
const KEY_PLACEHOLDER: &str = "{key}";
/// Stands for the value in a command that writes.
const VALUE_PLACEHOLDER: &str = "{value}";

/// A command that writes or reads at a location. It runs without a shell.
#[derive(Clone, Debug)]
pub(crate) struct StoreCommand {
    pub(crate) location: String,
    /// The program and its arguments, with placeholders. There is at least one argument.
    argv: Vec<String>,
}

/// Why a text is no [`StoreCommand`].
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

    /// The text can begin with the location, as in `SIN=curl …`.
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

    /// The first word, as the user wrote it.
    pub(crate) fn program(&self) -> &str {
        &self.argv[0]
    }

    /// The program and its arguments, with the placeholders filled in.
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
