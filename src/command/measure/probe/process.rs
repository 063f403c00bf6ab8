//! Runs a program of the user with a limit of time.

#![expect(
    clippy::disallowed_methods,
    reason = "the time of a command is the result"
)]

use std::io::{self, Read};
use std::process::{ChildStdout, Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::{Duration, Instant};

/// A longer output is cut off.
const MAX_OUTPUT_BYTES: u64 = 1 << 20;
/// How often a program that has closed its output is asked whether it has ended.
const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// What a program that succeeded has printed.
pub(super) struct Output {
    pub(super) text: String,
    /// When the output ended. The program may have needed longer to exit.
    pub(super) ended: Instant,
}

/// Runs the program that is the first of `words`, and sends its standard error to `errors`. Returns
/// `None` if it fails or takes longer than `limit`.
pub(super) fn run(words: &[String], limit: Duration, errors: Stdio) -> io::Result<Option<Output>> {
    let mut command = Command::new(&words[0]);
    command
        .args(&words[1..])
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(errors);

    let started = Instant::now();
    let mut child = command.spawn()?;
    let stdout = child.stdout.take().expect("it is a pipe");
    let text = read_in_background(stdout).recv_timeout(limit);
    let ended = Instant::now();

    // The program can close its output and continue.
    while text.is_ok() && child.try_wait()?.is_none() && started.elapsed() < limit {
        thread::sleep(POLL_INTERVAL);
    }
    // This has no effect if it has ended.
    child.kill()?;

    if !child.wait()?.success() {
        return Ok(None);
    }
    Ok(text.ok().map(|text| Output { text, ended }))
}

/// Reads on a thread of its own, because reading from a pipe has no timeout.
fn read_in_background(stdout: ChildStdout) -> Receiver<String> {
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || {
        let mut bytes = Vec::new();
        if stdout
            .take(MAX_OUTPUT_BYTES)
            .read_to_end(&mut bytes)
            .is_ok()
        {
            // Nobody waits for it after the limit.
            let _ = sender.send(String::from_utf8_lossy(&bytes).into_owned());
        }
    });
    receiver
}
