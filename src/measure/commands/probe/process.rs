//! Runs a user-supplied command with a timeout, without leaking child processes.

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

/// Output is truncated at this size.
const MAX_OUTPUT_BYTES: u64 = 1 << 20;
/// How often to check for a signal or timeout while waiting for output.
const CHECK_INTERVAL: Duration = Duration::from_millis(10);
/// How often to poll for exit once the child has closed stdout.
const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(1);

/// A command's captured stdout.
pub(super) struct Output {
    pub(super) text: String,
    /// When the output ended. The process may have exited later.
    pub(super) ended_at: Instant,
}

/// An error from running a command.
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

/// A running child process. Dropping it kills the child's entire process group.
pub(super) struct Process {
    child: Child,
    tag: ProcessTag,
    started_at: Instant,
}

impl Process {
    /// Spawns the command line `argv`, capturing stdout and redirecting standard error to `stderr`.
    pub(super) fn spawn(argv: &[String], tag: ProcessTag, stderr: Stdio) -> io::Result<Process> {
        let mut command = Command::new(&argv[0]);
        command
            .args(&argv[1..])
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(stderr);
        tag.apply_to(&mut command);
        // A new process group lets us kill descendants too. It also shields the child from Ctrl-C,
        // which would look like a store failure.
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut command, 0);

        Ok(Process {
            child: command.spawn()?,
            tag,
            started_at: Instant::now(),
        })
    }

    /// Waits for the process to exit successfully and returns its output. `timeout` is measured
    /// from spawn time.
    pub(super) fn finish(
        mut self,
        timeout: Duration,
        signals: &Signals,
    ) -> Result<Output, ProcessError> {
        let result = self.wait(timeout, signals);
        // Kill hung descendants now, so that they don't accumulate over the run.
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
            // Once the child exits, kill any background descendants, which would hold the pipe
            // open.
            if self.child.try_wait()?.is_some() {
                self.kill();
                self.tag.kill_processes();
            }
        };

        // The child may keep running after it closes stdout.
        loop {
            match self.child.try_wait()? {
                Some(status) if status.success() => return Ok(output),
                Some(status) => return Err(ProcessError::Status(status)),
                None => self.check_canceled(timeout, signals)?,
            }
            thread::sleep(EXIT_POLL_INTERVAL);
        }
    }

    /// Fails if a signal has arrived or the timeout has expired.
    fn check_canceled(&self, timeout: Duration, signals: &Signals) -> Result<(), ProcessError> {
        if signals.exit_code().is_some() {
            return Err(ProcessError::Interrupted);
        }
        if self.started_at.elapsed() > timeout {
            return Err(ProcessError::TimedOut);
        }
        Ok(())
    }

    /// Kills the child and its process group. Ignores errors, which just mean that the processes
    /// are already gone.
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
        // Reap the zombie.
        let _ = self.child.wait();
    }
}

/// Drains `stdout` on a dedicated thread, because pipe reads don't support timeouts.
fn read_in_background(stdout: ChildStdout) -> io::Result<Receiver<io::Result<Output>>> {
    let (sender, receiver) = mpsc::channel();
    thread::Builder::new().spawn(move || {
        // The receiver is gone if the command timed out or was interrupted.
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
