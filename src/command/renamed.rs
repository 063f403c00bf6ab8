//! Commands of earlier versions, and what has replaced them.

use std::ffi::OsString;

use crate::failure::CliError;
use crate::source::rerun::quote;

/// The words of each old command, and those of its successor. Longer ones come first.
const RENAMED: [(&str, &str); 16] = [
    ("compare", "run"),
    ("sweep", "run"),
    ("solve", "run"),
    ("merge", "report"),
    ("verify", "history verify"),
    ("export history", "history export"),
    ("export", "history export"),
    ("presets show", "list presets"),
    ("presets", "list presets"),
    ("prices show", "list prices"),
    ("prices", "list prices"),
    ("places", "list places"),
    ("metrics", "list metrics"),
    ("schema", "generate schema"),
    ("completions", "generate completions"),
    ("man", "generate man"),
];

/// The error for a command line with an old command: it shows the new line. `arguments` are those
/// after the name of the program.
pub fn renamed_command(arguments: &[OsString]) -> Option<CliError> {
    let words: Vec<String> = arguments
        .iter()
        .map(|argument| quote(&argument.to_string_lossy()))
        .collect();
    let (before, command) = words.split_at_checked(command_position(&words))?;

    for (old, new) in RENAMED {
        let old_words: Vec<String> = old.split(' ').map(str::to_owned).collect();
        if let Some(after) = command.strip_prefix(&old_words[..]) {
            let line = [before, &[new.to_owned()], after].concat().join(" ");
            return Some(
                CliError::user(format!("`edgelag {old}` is now `edgelag {new}`"))
                    .with_help(format!("edgelag {line}")),
            );
        }
    }
    None
}

/// Only `help` and the option `--color` can stand before a command.
fn command_position(words: &[String]) -> usize {
    match words.first().map(String::as_str) {
        Some("--color") => 2,
        Some("help") => 1,
        Some(option) if option.starts_with("--color=") => 1,
        _ => 0,
    }
}
