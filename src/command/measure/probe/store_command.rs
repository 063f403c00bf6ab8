//! Commands of the user that write or read a value.

#![expect(
    clippy::disallowed_methods,
    reason = "the time of a command is the result"
)]

use std::io::{self, Read};
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

/// A longer output is cut off, in bytes.
const MAX_OUTPUT: u64 = 1 << 20;

/// A command that writes or reads at a location. It runs without a shell.
#[derive(Clone, Debug)]
pub(crate) struct StoreCommand {
    pub(super) location: String,
    pub(super) words: Vec<String>,
}

impl StoreCommand {
    /// A command with these placeholders. The text can begin with the location, as in `SIN=curl …`;
    /// otherwise it is `location`.
    pub(crate) fn parse(
        location: &str,
        placeholders: &[&str],
        text: &str,
    ) -> Result<StoreCommand, String> {
        let is_name = |name: &str| {
            !name.is_empty()
                && name
                    .chars()
                    .all(|c| c.is_alphanumeric() || "-_".contains(c))
        };
        let (location, text) = text
            .split_once('=')
            .filter(|(name, _)| is_name(name))
            .unwrap_or((location, text));
        let words = shlex::split(text).ok_or("a quotation mark is not closed")?;
        let is_missing = |name: &&&str| !words.iter().skip(1).any(|word| word.contains(**name));
        match placeholders.iter().find(is_missing) {
            Some(missing) => Err(format!("its arguments must contain {missing}")),
            None => Ok(StoreCommand {
                location: location.to_owned(),
                words,
            }),
        }
    }

    /// Runs the command. Returns when its output ended, and the output, unless it fails or takes
    /// too long.
    pub(super) fn run(
        &self,
        (key, value): (&str, &str),
        limit: Duration,
        errors: Stdio,
    ) -> io::Result<(Instant, Option<String>)> {
        let mut words = self
            .words
            .iter()
            .map(|word| word.replace("{key}", key).replace("{value}", value));
        let mut command = Command::new(words.next().unwrap_or_default());
        command
            .args(words)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(errors);
        let started = Instant::now();
        let mut child = command.spawn()?;
        let stdout = child.stdout.take().expect("it is a pipe");
        let (sender, output) = mpsc::channel();
        thread::spawn(move || {
            let mut bytes = Vec::new();
            if stdout.take(MAX_OUTPUT).read_to_end(&mut bytes).is_ok() {
                // Nobody waits for it after the limit.
                let _ = sender.send(String::from_utf8_lossy(&bytes).into_owned());
            }
        });
        let output = output.recv_timeout(limit);
        let ended = Instant::now();
        // It can close its output and continue.
        while output.is_ok() && child.try_wait()?.is_none() && started.elapsed() < limit {
            thread::sleep(Duration::from_millis(1));
        }
        // Without effect if it has ended.
        child.kill()?;
        let succeeded = child.wait()?.success();
        Ok((ended, output.ok().filter(|_| succeeded)))
    }
}
