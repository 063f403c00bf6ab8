//! Runs a program of the user with a limit of time, and leaves none of its processes behind.

#![expect(
    clippy::disallowed_methods,
    reason = "the time of a command is the result"
)]

use std::io::{self, Read};
use std::process::{Child, ChildStdout, Command, ExitStatus, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use thiserror::Error;

use edgelag_cli::signals::Signals;

use super::process_tag::ProcessTag;

/// A longer output is cut off.
const MAX_OUTPUT_BYTES: u64 = 1 << 20;
/// How soon a signal or the limit stops a program.
const CHECK_INTERVAL: Duration = Duration::from_millis(10);
/// How often a program that has closed its output is asked whether it has ended.
const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(1);

/// What a program has printed.
pub(super) struct Output {
    pub(super) text: String,
    /// When the output ended. The program may have needed longer to exit.
    pub(super) ended_at: Instant,
}

/// Why a program returned no result.
#[derive(Debug, Error)]
pub(super) enum ProcessError {
    #[error("could not run: {0}")]
    System(#[from] io::Error),
    #[error("ended with {0}")]
    Status(ExitStatus),
    #[error("took longer than --limit")]
    TimedOut,
    #[error("was interrupted")]
    Interrupted,
}

/// A running program. Dropping it kills the program and its process group.
pub(super) struct Process {
    child: Child,
    tag: ProcessTag,
    started_at: Instant,
}

impl Process {
    /// Starts the program that is the first of `words`, and sends its standard error to `errors`.
    pub(super) fn spawn(argv: &[String], tag: ProcessTag, stderr: Stdio) -> io::Result<Process> {
        let mut command = Command::new(&argv[0]);
        command
            .args(&argv[1..])
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(stderr);
        tag.apply_to(&mut command);
        // Its children inherit the group. It also keeps Ctrl-C from looking like a failing store.
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut command, 0);

        Ok(Process {
            child: command.spawn()?,
            tag,
            started_at: Instant::now(),
        })
    }

    /// Waits until the program has succeeded, at most until `limit` after its start.
    pub(super) fn finish(
        mut self,
        timeout: Duration,
        signals: &Signals,
    ) -> Result<Output, ProcessError> {
        let result = self.wait(timeout, signals);
        // Commands that hang must not pile up until the end of the probe.
        if matches!(result, Err(ProcessError::TimedOut)) {
            self.tag.kill_processes();
        }
        result
    }

    fn wait(&mut self, timeout: Duration, signals: &Signals) -> Result<Output, ProcessError> {
        let stdout = self.child.stdout.take().expect("it is a pipe");
        let reader = read_in_background(stdout)?;

        let output = loop {
            match reader.recv_timeout(CHECK_INTERVAL) {
                Ok(output) => break output?,
                Err(RecvTimeoutError::Timeout) => self.check_canceled(timeout, signals)?,
                Err(RecvTimeoutError::Disconnected) => unreachable!("the reader always sends"),
            }
            // A process that the program has left in the background would keep the output open.
            if self.child.try_wait()?.is_some() {
                self.kill();
                self.tag.kill_processes();
            }
        };

        // The program can close its output and continue.
        loop {
            match self.child.try_wait()? {
                Some(status) if status.success() => return Ok(output),
                Some(status) => return Err(ProcessError::Status(status)),
                None => self.check_canceled(timeout, signals)?,
            }
            thread::sleep(EXIT_POLL_INTERVAL);
        }
    }

    /// Fails if the program must not run any longer.
    fn check_canceled(&self, timeout: Duration, signals: &Signals) -> Result<(), ProcessError> {
        if signals.exit_code().is_some() {
            return Err(ProcessError::Interrupted);
        }
        if self.started_at.elapsed() > timeout {
            return Err(ProcessError::TimedOut);
        }
        Ok(())
    }

    /// Errors only mean that nothing is left to kill.
    fn kill(&mut self) {
        #[cfg(unix)]
        {
            use rustix::process::{Pid, Signal, kill_process_group};
            let _ = kill_process_group(Pid::from_child(&self.child), Signal::KILL);
        }
        let _ = self.child.kill();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
        // This only removes the entry in the table of processes.
        let _ = self.child.wait();
    }
}

/// Reads on a thread of its own, because reading from a pipe has no timeout.
fn read_in_background(stdout: ChildStdout) -> io::Result<Receiver<io::Result<Output>>> {
    let (sender, receiver) = mpsc::channel();
    thread::Builder::new().spawn(move || {
        // Nobody waits for it after the limit.
        let _ = sender.send(read_output(stdout));
    })?;
    Ok(receiver)
}

fn read_output(stdout: ChildStdout) -> io::Result<Output> {
    let mut bytes = Vec::new();
    stdout.take(MAX_OUTPUT_BYTES).read_to_end(&mut bytes)?;
    Ok(Output {
        ended_at: Instant::now(),
        text: String::from_utf8_lossy(&bytes).into_owned(),
    })
}
