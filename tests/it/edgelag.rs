//! Runs the built command in a temporary folder.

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

/// The default limit of [`Edgelag::cpu_limit`]. The longest command of a test takes half a minute.
const CPU_SECONDS: u32 = 600;
/// Commands that wait for something use no CPU time. They are killed after this time.
const HANG_TIMEOUT: Duration = Duration::from_mins(20);

/// The cells of a row of a CSV file, by the names of their columns.
pub(crate) type TableRow = BTreeMap<String, String>;

/// A temporary folder, removed at the end of the test. `EDGELAG_KEEP=1` keeps it for inspection.
#[derive(Debug)]
pub(crate) struct TestDir {
    directory: TempDir,
}

impl TestDir {
    /// An empty folder.
    #[expect(clippy::disallowed_methods, reason = "the user decides")]
    pub(crate) fn empty() -> TestDir {
        // Every test creates a folder before it starts a process.
        static SIGNALS: Once = Once::new();
        SIGNALS.call_once(keep_children_from_ignoring_signals);

        let directory = tempfile::Builder::new()
            .prefix("edgelag-test-")
            .disable_cleanup(std::env::var_os("EDGELAG_KEEP").is_some())
            .tempdir()
            .expect("the temporary folder can be written");
        TestDir { directory }
    }

    /// A folder with `small.toml`.
    pub(crate) fn with_small() -> TestDir {
        TestDir::empty().file("small.toml", SMALL)
    }

    /// Adds a file, and the workloads of the cards if it refers to one.
    pub(crate) fn file(self, name: &str, text: impl AsRef<[u8]>) -> TestDir {
        fs::write(self.join(name), &text).expect("the temporary folder can be written");

        let cards_prefix = format!("{}/", cards::DIR_NAME);
        if String::from_utf8_lossy(text.as_ref()).contains(&cards_prefix) {
            return self.with_cards();
        }
        self
    }

    /// Makes the workloads of the preset cards available as `cards/NAME.toml`.
    pub(crate) fn with_cards(self) -> TestDir {
        let link = self.join(cards::DIR_NAME);
        if !link.exists() {
            std::os::unix::fs::symlink(cards::directory(), link).expect("links can be created");
        }
        self
    }

    /// Adds a named pipe.
    pub(crate) fn make_pipe(&self, name: &str) {
        let status = Command::new("mkfifo").arg(self.join(name)).status();
        assert!(status.expect("mkfifo is there").success());
    }

    /// The path of a file in the folder.
    pub(crate) fn join(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// The text of a file in the folder.
    #[track_caller]
    pub(crate) fn text(&self, name: &str) -> String {
        String::from_utf8(self.bytes(name)).expect("results are UTF-8")
    }

    /// The content of a JSON file in the folder.
    #[track_caller]
    pub(crate) fn json(&self, name: &str) -> serde_json::Value {
        serde_json::from_slice(&self.bytes(name)).expect("it is JSON")
    }

    /// The rows of a CSV file in the folder.
    #[track_caller]
    pub(crate) fn table(&self, name: &str) -> Vec<TableRow> {
        let bytes = self.bytes(name);
        let rows: Result<_, _> = csv::Reader::from_reader(&bytes[..]).deserialize().collect();
        rows.expect("it is CSV")
    }

    /// The bytes of a file in the folder.
    #[track_caller]
    pub(crate) fn bytes(&self, name: &str) -> Vec<u8> {
        fs::read(self.join(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
    }

    /// The sorted names in a subfolder, including hidden ones.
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

    /// Names and bytes of all files of a results folder.
    #[track_caller]
    pub(crate) fn results(&self, name: &str) -> Vec<(String, Vec<u8>)> {
        self.file_names(name)
            .into_iter()
            .map(|file| (file.clone(), self.bytes(&format!("{name}/{file}"))))
            .collect()
    }

    /// The command in this folder with arguments separated by blanks.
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

/// A command before it is started.
#[derive(Debug)]
pub(crate) struct Edgelag {
    command: Command,
    stdin: Vec<u8>,
}

impl Edgelag {
    /// Adds an argument, which may contain any characters.
    pub(crate) fn arg(mut self, arg: impl AsRef<std::ffi::OsStr>) -> Edgelag {
        self.command.arg(arg);
        self
    }

    /// Adds `--set` with an assignment, which may contain blanks.
    pub(crate) fn set(self, assignment: &str) -> Edgelag {
        self.arg("--set").arg(assignment)
    }

    /// Sets the working folder.
    pub(crate) fn current_dir(mut self, dir: &std::path::Path) -> Edgelag {
        self.command.current_dir(dir);
        self
    }

    /// Sets an environment variable.
    pub(crate) fn env(mut self, name: &str, value: &str) -> Edgelag {
        self.command.env(name, value);
        self
    }

    /// Kills the command after this CPU time. Unlike time on a clock, it hardly depends on other
    /// programs. Tests allow at least twenty times what the command needs.
    pub(crate) fn cpu_limit(self, seconds: u32) -> Edgelag {
        self.env("CPU_SECONDS", &seconds.to_string())
    }

    /// Sets standard input.
    pub(crate) fn stdin(mut self, bytes: &[u8]) -> Edgelag {
        self.command.stdin(Stdio::piped());
        self.stdin = bytes.to_vec();
        self
    }

    /// Redirects standard output.
    pub(crate) fn stdout_to(mut self, stream: impl Into<Stdio>) -> Edgelag {
        self.command.stdout(stream);
        self
    }

    /// Redirects standard error.
    pub(crate) fn stderr_to(mut self, stream: impl Into<Stdio>) -> Edgelag {
        self.command.stderr(stream);
        self
    }

    /// Starts the command.
    pub(crate) fn spawn(mut self) -> Child {
        let mut child = self.command.spawn().expect("the command was built");
        if let Some(mut input) = child.stdin.take() {
            // The command may end before it reads its input.
            let _ = input.write_all(&self.stdin);
        }
        child
    }

    /// Runs the command until it ends.
    pub(crate) fn run(self) -> CommandOutput {
        CommandOutput::new(self.spawn())
    }
}

/// The result of a command.
#[derive(Debug)]
pub(crate) struct CommandOutput {
    output: Output,
}

impl CommandOutput {
    /// Waits until a command ends.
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

    /// Standard output.
    pub(crate) fn stdout(&self) -> String {
        String::from_utf8(self.output.stdout.clone()).expect("it prints UTF-8")
    }

    /// Standard output as JSON.
    #[track_caller]
    pub(crate) fn json(&self) -> serde_json::Value {
        serde_json::from_slice(&self.output.stdout).expect("it prints JSON")
    }

    /// Standard output with each sentence on one line: further lines of a sentence are indented.
    pub(crate) fn unwrapped_stdout(&self) -> String {
        self.stdout().replace("\n  ", " ")
    }

    /// Standard error.
    pub(crate) fn stderr(&self) -> String {
        String::from_utf8(self.output.stderr.clone()).expect("it says UTF-8")
    }

    /// The exit code; 128 + the signal number after a signal.
    pub(crate) fn code(&self) -> i32 {
        use std::os::unix::process::ExitStatusExt;
        let status = self.output.status;
        status
            .code()
            .unwrap_or_else(|| 128 + status.signal().unwrap_or(0))
    }

    /// Asserts the exit code and prints all output if it differs.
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

    /// Asserts that all of standard output is the snapshot.
    #[track_caller]
    pub(crate) fn stdout_eq(self, expected: impl IntoData) -> CommandOutput {
        assert_text(self.stdout(), expected);
        self
    }

    /// Asserts that all of standard error is the snapshot.
    #[track_caller]
    pub(crate) fn stderr_eq(self, expected: impl IntoData) -> CommandOutput {
        assert_text(self.stderr(), expected);
        self
    }

    /// As [`CommandOutput::stderr_eq`], with the wildcards of [`assert_text_like`].
    #[track_caller]
    pub(crate) fn stderr_like(self, expected: impl IntoData) -> CommandOutput {
        assert_text_like(self.stderr(), expected);
        self
    }

    /// Adds standard error to the snapshot of a table of cases.
    pub(crate) fn add_stderr_to(
        self,
        messages: &mut Transcript,
        heading: impl Display,
    ) -> CommandOutput {
        messages.add(heading, self.stderr());
        self
    }

    /// Asserts that standard output is empty.
    #[track_caller]
    pub(crate) fn no_stdout(self) -> CommandOutput {
        assert_eq!(self.stdout(), "");
        self
    }

    /// Asserts that standard error is empty.
    #[track_caller]
    pub(crate) fn no_stderr(self) -> CommandOutput {
        assert_eq!(self.stderr(), "");
        self
    }
}

/// `nohup` and background jobs ignore some signals, and child processes would inherit that.
/// Handlers are not inherited, so each ignored signal gets one that has no effect.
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
        // Only a shell that ignores the signal survives this.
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

/// Interrupts a command by a signal. If it was too early for this message, tries again and waits
/// twice as long.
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

/// Waits until a condition is true. The limit of five minutes only prevents that a test never ends.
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
