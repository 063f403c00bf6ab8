//! Test harness for running the `edgelag` binary in a temporary directory.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::fs;
use std::io::Write;
use std::path::PathBuf;
use std::process::{Child, Command, Output, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Once};
use std::time::Duration;

use signal_hook::consts::signal as signals;
use snapbox::IntoData;
use tempfile::TempDir;

use edgelag_test_support::cards;
use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, assert_text, assert_text_like};

/// The default for [`Edgelag::cpu_limit`]. The slowest command in the test suite takes about 30 s.
const CPU_SECONDS: u32 = 600;
/// Wall-clock timeout for killing a blocked process, which would never reach the CPU limit.
const HANG_TIMEOUT: Duration = Duration::from_mins(20);

/// A CSV row, keyed by column name.
pub(crate) type TableRow = BTreeMap<String, String>;

/// A temporary directory that is deleted on drop. Set `EDGELAG_KEEP=1` to keep it for debugging.
#[derive(Debug)]
pub(crate) struct TestDir {
    directory: TempDir,
}

impl TestDir {
    #[expect(clippy::disallowed_methods, reason = "the user decides")]
    pub(crate) fn empty() -> TestDir {
        // One-time signal setup goes here because every test creates a directory before it spawns a
        // process.
        static SIGNALS: Once = Once::new();
        SIGNALS.call_once(keep_children_from_ignoring_signals);

        let directory = tempfile::Builder::new()
            .prefix("edgelag-test-")
            .disable_cleanup(std::env::var_os("EDGELAG_KEEP").is_some())
            .tempdir()
            .expect("the temporary folder can be written");
        TestDir { directory }
    }

    /// Creates a directory that contains the small scenario as `small.toml`.
    pub(crate) fn with_small() -> TestDir {
        TestDir::empty().file("small.toml", SMALL)
    }

    /// Writes a file. If `text` mentions `cards/`, also calls `with_cards` so that the path
    /// resolves.
    pub(crate) fn file(self, name: &str, text: impl AsRef<[u8]>) -> TestDir {
        fs::write(self.join(name), &text).expect("the temporary folder can be written");

        let cards_prefix = format!("{}/", cards::DIR_NAME);
        if String::from_utf8_lossy(text.as_ref()).contains(&cards_prefix) {
            return self.with_cards();
        }
        self
    }

    /// Symlinks the workloads for the preset cards into the directory as `cards/NAME.toml`. A card
    /// compares a real system's published numbers with edgelag's results.
    pub(crate) fn with_cards(self) -> TestDir {
        let link = self.join(cards::DIR_NAME);
        if !link.exists() {
            std::os::unix::fs::symlink(cards::directory(), link).expect("links can be created");
        }
        self
    }

    /// Creates a named pipe (FIFO).
    pub(crate) fn make_pipe(&self, name: &str) {
        let status = Command::new("mkfifo").arg(self.join(name)).status();
        assert!(status.expect("mkfifo is there").success());
    }

    /// Resolves `name` relative to this directory.
    pub(crate) fn join(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Reads a file as UTF-8.
    #[track_caller]
    pub(crate) fn text(&self, name: &str) -> String {
        String::from_utf8(self.bytes(name)).expect("results are UTF-8")
    }

    /// Reads and parses a JSON file.
    #[track_caller]
    pub(crate) fn json(&self, name: &str) -> serde_json::Value {
        serde_json::from_slice(&self.bytes(name)).expect("it is JSON")
    }

    /// Reads and parses a CSV file that has a header row.
    #[track_caller]
    pub(crate) fn table(&self, name: &str) -> Vec<TableRow> {
        let bytes = self.bytes(name);
        let rows: Result<_, _> = csv::Reader::from_reader(&bytes[..]).deserialize().collect();
        rows.expect("it is CSV")
    }

    /// Reads a file as raw bytes.
    #[track_caller]
    pub(crate) fn bytes(&self, name: &str) -> Vec<u8> {
        fs::read(self.join(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
    }

    /// Lists the subdirectory `name` in sorted order, including dotfiles.
    #[track_caller]
    pub(crate) fn file_names(&self, name: &str) -> Vec<String> {
        let entries =
            fs::read_dir(self.join(name)).unwrap_or_else(|error| panic!("{name}: {error}"));
        let mut names: Vec<String> = entries
            .map(|entry| entry.unwrap().file_name().to_string_lossy().into_owned())
            .collect();
        names.sort();
        names
    }

    /// Reads every file in the results directory `name` into sorted `(file name, contents)` pairs.
    #[track_caller]
    pub(crate) fn results(&self, name: &str) -> Vec<(String, Vec<u8>)> {
        self.file_names(name)
            .into_iter()
            .map(|file| (file.clone(), self.bytes(&format!("{name}/{file}"))))
            .collect()
    }

    /// Builds an `edgelag` command that runs in this directory. Splits `args` on whitespace.
    pub(crate) fn edgelag(&self, args: &str) -> Edgelag {
        let mut command = Command::new("sh");
        let script = r#"ulimit -t "$CPU_SECONDS"; exec "$0" "$@""#;
        command
            .args(["-c", script, env!("CARGO_BIN_EXE_edgelag")])
            .args(args.split_whitespace());
        command.current_dir(&self.directory);

        for name in ["CI", "NO_COLOR", "CLICOLOR", "CLICOLOR_FORCE", "COLUMNS"] {
            command.env_remove(name);
        }
        command
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        Edgelag {
            command,
            stdin: Vec::new(),
        }
        .cpu_limit(CPU_SECONDS)
    }
}

/// A builder for one `edgelag` invocation.
#[derive(Debug)]
pub(crate) struct Edgelag {
    command: Command,
    stdin: Vec<u8>,
}

impl Edgelag {
    /// Appends one argument verbatim, without splitting on whitespace.
    pub(crate) fn arg(mut self, arg: impl AsRef<std::ffi::OsStr>) -> Edgelag {
        self.command.arg(arg);
        self
    }

    /// Appends `--set <assignment>`. The assignment may contain spaces.
    pub(crate) fn set(self, assignment: &str) -> Edgelag {
        self.arg("--set").arg(assignment)
    }

    pub(crate) fn current_dir(mut self, dir: &std::path::Path) -> Edgelag {
        self.command.current_dir(dir);
        self
    }

    /// Sets an environment variable.
    pub(crate) fn env(mut self, name: &str, value: &str) -> Edgelag {
        self.command.env(name, value);
        self
    }

    /// Kills the process once it has used `seconds` of CPU time.
    ///
    /// Unlike wall-clock time, CPU time barely depends on machine load. Allow at least 20 times
    /// what the command needs.
    pub(crate) fn cpu_limit(self, seconds: u32) -> Edgelag {
        self.env("CPU_SECONDS", &seconds.to_string())
    }

    /// Pipes `bytes` to the process's stdin.
    pub(crate) fn stdin(mut self, bytes: &[u8]) -> Edgelag {
        self.command.stdin(Stdio::piped());
        self.stdin = bytes.to_vec();
        self
    }

    /// Redirects stdout instead of capturing it.
    pub(crate) fn stdout_to(mut self, stream: impl Into<Stdio>) -> Edgelag {
        self.command.stdout(stream);
        self
    }

    /// Redirects stderr instead of capturing it.
    pub(crate) fn stderr_to(mut self, stream: impl Into<Stdio>) -> Edgelag {
        self.command.stderr(stream);
        self
    }

    /// Spawns the process and writes its stdin, without waiting for it to exit.
    pub(crate) fn spawn(mut self) -> Child {
        let mut child = self.command.spawn().expect("the command was built");
        if let Some(mut input) = child.stdin.take() {
            // Ignore a broken pipe: the child may exit without reading stdin.
            let _ = input.write_all(&self.stdin);
        }
        child
    }

    /// Runs the command to completion.
    pub(crate) fn run(self) -> CommandOutput {
        CommandOutput::new(self.spawn())
    }
}

/// A finished process's exit status and captured output, with chainable assertions.
#[derive(Debug)]
pub(crate) struct CommandOutput {
    output: Output,
}

impl CommandOutput {
    /// Waits for `child` to exit. A watchdog thread kills it after `HANG_TIMEOUT`.
    pub(crate) fn new(child: Child) -> CommandOutput {
        let pid = child.id();
        let (done_tx, done_rx) = mpsc::channel::<()>();
        std::thread::spawn(move || {
            if done_rx.recv_timeout(HANG_TIMEOUT) == Err(RecvTimeoutError::Timeout) {
                signal(pid, "-KILL");
            }
        });
        let output = child.wait_with_output().expect("it was started");
        drop(done_tx);
        CommandOutput { output }
    }

    pub(crate) fn stdout(&self) -> String {
        String::from_utf8(self.output.stdout.clone()).expect("it prints UTF-8")
    }

    /// Parses stdout as JSON.
    #[track_caller]
    pub(crate) fn json(&self) -> serde_json::Value {
        serde_json::from_slice(&self.output.stdout).expect("it prints JSON")
    }

    /// Returns stdout with indented continuation lines joined, so that tests can match a wrapped
    /// sentence.
    pub(crate) fn unwrapped_stdout(&self) -> String {
        self.stdout().replace("\n  ", " ")
    }

    pub(crate) fn stderr(&self) -> String {
        String::from_utf8(self.output.stderr.clone()).expect("it says UTF-8")
    }

    /// Returns the exit code, or 128 plus the signal number if a signal killed the process.
    pub(crate) fn code(&self) -> i32 {
        use std::os::unix::process::ExitStatusExt;
        let status = self.output.status;
        status
            .code()
            .unwrap_or_else(|| 128 + status.signal().unwrap_or(0))
    }

    /// Asserts that the process exited with `code`. The failure message includes stdout and stderr.
    #[track_caller]
    pub(crate) fn exits(self, code: i32) -> CommandOutput {
        assert_eq!(
            self.code(),
            code,
            "\nstdout: {}\nstderr: {}",
            self.stdout(),
            self.stderr()
        );
        self
    }

    /// Asserts that stdout matches the snapshot exactly, after redacting the version number.
    #[track_caller]
    pub(crate) fn stdout_eq(self, expected: impl IntoData) -> CommandOutput {
        assert_text(self.stdout(), expected);
        self
    }

    /// Asserts that stderr matches the snapshot exactly, after redacting the version number.
    #[track_caller]
    pub(crate) fn stderr_eq(self, expected: impl IntoData) -> CommandOutput {
        assert_text(self.stderr(), expected);
        self
    }

    /// Asserts that stderr matches a snapshot that may contain wildcards. See [`assert_text_like`]
    /// for the syntax.
    #[track_caller]
    pub(crate) fn stderr_like(self, expected: impl IntoData) -> CommandOutput {
        assert_text_like(self.stderr(), expected);
        self
    }

    /// Appends stderr under `heading` to a table-driven test's transcript.
    pub(crate) fn add_stderr_to(
        self,
        messages: &mut Transcript,
        heading: impl Display,
    ) -> CommandOutput {
        messages.add(heading, self.stderr());
        self
    }

    /// Asserts that stdout is empty.
    #[track_caller]
    pub(crate) fn no_stdout(self) -> CommandOutput {
        assert_eq!(self.stdout(), "");
        self
    }

    /// Asserts that stderr is empty.
    #[track_caller]
    pub(crate) fn no_stderr(self) -> CommandOutput {
        assert_eq!(self.stderr(), "");
        self
    }
}

/// Installs a no-op handler for each termination signal that this process ignores.
///
/// Under `nohup` or in a background job, some signals are set to `SIG_IGN`, which child processes
/// inherit. A handled signal reverts to its default action on `exec`.
fn keep_children_from_ignoring_signals() {
    for signal in [
        signals::SIGHUP,
        signals::SIGINT,
        signals::SIGQUIT,
        signals::SIGTERM,
        signals::SIGUSR1,
        signals::SIGUSR2,
        signals::SIGALRM,
        signals::SIGVTALRM,
        signals::SIGXCPU,
    ] {
        // Probe with a shell that signals itself. It survives only if the signal is ignored.
        let script = format!("ulimit -c 0; kill -{signal} $$");
        let status = Command::new("sh").args(["-c", &script]).status();
        if status.expect("there is a shell").success() {
            signal_hook::flag::register(signal, Arc::default()).expect("it can be handled");
        }
    }
}

pub(crate) fn signal(pid: u32, signal: &str) {
    let status = Command::new("kill")
        .arg(signal)
        .arg(pid.to_string())
        .status();
    assert!(
        status
            .expect("there is a command to send signals")
            .success()
    );
}

/// Spawns a command, sends it a signal, and asserts that stderr contains `message`.
///
/// Retries with exponential backoff if the signal arrives too early to produce the message.
#[track_caller]
pub(crate) fn run_and_interrupt(
    command: impl Fn() -> Edgelag,
    signal_flag: &str,
    message: &str,
) -> CommandOutput {
    let mut delay = Duration::from_millis(200);
    loop {
        let child = command().spawn();
        std::thread::sleep(delay);
        signal(child.id(), signal_flag);
        let output = CommandOutput::new(child);
        let was_early = matches!(output.code(), 130 | 143) && !output.stderr().contains(message);
        if !was_early || delay > Duration::from_mins(1) {
            assert!(output.stderr().contains(message), "{}", output.stderr());
            return output;
        }
        delay *= 2;
    }
}

/// Polls until `condition` is true. Panics after about five minutes so that a broken test can't
/// hang forever.
#[track_caller]
pub(crate) fn wait_until(description: &str, mut condition: impl FnMut() -> bool) {
    for _ in 0..60_000 {
        if condition() {
            return;
        }
        std::thread::sleep(Duration::from_millis(5));
    }
    panic!("{description} did not come");
}
