//! Isolates each playground request in a child process.
//!
//! An untrusted link can make the page request arbitrarily expensive work. Unlike a thread, a
//! process can be killed at any point during loading, simulation, or rendering, and doing so frees
//! all its memory.
//!
//! The server spawns its own binary with `play --answer`, writes a length-prefixed request to the
//! child's stdin, and reads the response from its stdout. Stdin stays open, so EOF tells the child
//! that the server has exited.
//!
//! Before the response, the child writes one space for each percent of progress. JSON ignores them,
//! so the server passes them on to the page as they come.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::PathBuf;
use std::process::{self, Child, Command, ExitCode, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;
use std::{env, thread};

use hyper::body::Bytes;
use tokio::sync::mpsc::UnboundedSender;

use edgelag_cli::failure::CliError;
use edgelag_cli::{allocated, print_bytes};

/// Per-request memory limit. A scenario's `[limits]` can lower it.
const MAX_MEMORY_BYTES: u64 = 2 << 30;
const REQUEST_TIMEOUT: Duration = Duration::from_mins(10);
/// How often the server polls for cancellation and the child checks its memory usage.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Thread stack size, with room for the scenario parser to recurse into nested tables.
const STACK_BYTES: usize = 8 << 20;
/// The child's exit code when it exceeds the memory limit. No other command uses this code.
const OOM_EXIT_CODE: i32 = 99;

/// Stands for one percent of progress.
const PERCENT: &[u8] = b" ";

/// A failure to get a response from the engine process.
#[derive(Debug, thiserror::Error)]
pub(super) enum EngineError {
    #[error("the request was canceled")]
    Abandoned,
    #[error("this takes too long for the playground; use `edgelag run`")]
    TooSlow,
    #[error(
        "this needs more memory than the playground or `limits.memory` allows; use `edgelag run`"
    )]
    TooLarge,
    #[error("cannot run the engine: {0}")]
    Io(#[from] io::Error),
    #[error("bug in edgelag: the engine has stopped; see the terminal")]
    Crashed,
}

/// Runs `request` in a new child process and returns the response once the child has exited.
/// Sends its progress to `client`, and cancels it if that channel closes.
pub(super) fn run_request(
    request: &[u8],
    client: &UnboundedSender<Bytes>,
) -> Result<Vec<u8>, EngineError> {
    // The client may have given up while the request was queued.
    if client.is_closed() {
        return Err(EngineError::Abandoned);
    }

    let mut child = Command::new(self_exe()?)
        .args(["play", "--answer"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    let output = communicate(&mut child, request, client);
    if output.is_err() {
        // Ignore errors, since the child may have already exited.
        let _ = child.kill();
    }

    // Keep stdin open. `wait` would close it, and the child aborts on EOF.
    let _stdin = child.stdin.take();
    let status = child.wait()?;
    match status.code() {
        Some(OOM_EXIT_CODE) => Err(EngineError::TooLarge),
        _ if status.success() || output.is_err() => output,
        _ => Err(EngineError::Crashed),
    }
}

/// Returns a path for re-executing the running binary.
fn self_exe() -> io::Result<PathBuf> {
    if cfg!(target_os = "linux") {
        // Executing the symlink works even after an upgrade replaces the binary on disk.
        // `current_exe` returns the link's target path, which no longer exists at that point.
        return Ok(PathBuf::from("/proc/self/exe"));
    }
    env::current_exe()
}

/// Sends `request` to the child and reads its stdout until EOF, cancellation, or timeout.
fn communicate(
    child: &mut Child,
    request: &[u8],
    client: &UnboundedSender<Bytes>,
) -> Result<Vec<u8>, EngineError> {
    let stdin = child.stdin.as_mut().expect("it is a pipe");
    stdin.write_all(&(request.len() as u64).to_le_bytes())?;
    stdin.write_all(request)?;

    let stdout = child.stdout.take().expect("it is a pipe");
    let (sender, receiver) = mpsc::channel();
    let progress = client.clone();
    thread::Builder::new().spawn(move || {
        // The receiver is gone if the request was canceled or timed out.
        let _ = sender.send(read_response(stdout, &progress));
    })?;

    let mut elapsed = Duration::ZERO;
    while elapsed < REQUEST_TIMEOUT {
        match receiver.recv_timeout(POLL_INTERVAL) {
            Ok(response) => return Ok(response?),
            Err(RecvTimeoutError::Disconnected) => return Err(EngineError::Crashed),
            Err(RecvTimeoutError::Timeout) if client.is_closed() => {
                return Err(EngineError::Abandoned);
            }
            Err(RecvTimeoutError::Timeout) => elapsed += POLL_INTERVAL,
        }
    }
    Err(EngineError::TooSlow)
}

/// Passes the child's progress on to `client`, and returns the rest of its output.
fn read_response(stdout: impl Read, client: &UnboundedSender<Bytes>) -> io::Result<Vec<u8>> {
    let mut stdout = BufReader::new(stdout);
    while stdout.fill_buf()?.starts_with(PERCENT) {
        stdout.consume(PERCENT.len());
        // `communicate` notices a client that has left.
        let _ = client.send(Bytes::from_static(PERCENT));
    }

    let mut response = Vec::new();
    stdout.read_to_end(&mut response)?;
    Ok(response)
}

/// Handles one request from stdin. This is the child's entry point (`play --answer`).
pub(super) fn handle_stdin_request() -> Result<ExitCode, CliError> {
    static MEMORY_LIMIT: AtomicU64 = AtomicU64::new(MAX_MEMORY_BYTES);

    let request = read_request().map_err(|error| CliError::io("reading the request", &error))?;

    spawn_thread(|| {
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        process::exit(1);
    })?;
    spawn_thread(|| {
        while allocated() as u64 <= MEMORY_LIMIT.load(Ordering::Relaxed) {
            thread::sleep(POLL_INTERVAL);
        }
        process::exit(OOM_EXIT_CODE);
    })?;
    let engine = spawn_thread(move || {
        if let Some(limit) = crate::playground::memory_limit(&request) {
            MEMORY_LIMIT.fetch_min(limit.as_u64(), Ordering::Relaxed);
        }
        // If stdout fails, so does printing the response.
        crate::playground::handle_request(&request, &|| drop(print_bytes(PERCENT)))
    })?;

    // The panic hook has already printed the message.
    let Ok(response) = engine.join() else {
        return Ok(ExitCode::FAILURE);
    };
    print_bytes(&response)?;
    Ok(ExitCode::SUCCESS)
}

fn read_request() -> io::Result<Vec<u8>> {
    let mut input = io::stdin().lock();
    let mut length = [0; size_of::<u64>()];
    input.read_exact(&mut length)?;

    let mut request = Vec::new();
    input
        .take(u64::from_le_bytes(length))
        .read_to_end(&mut request)?;
    Ok(request)
}

fn spawn_thread<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<thread::JoinHandle<T>, CliError> {
    thread::Builder::new()
        .stack_size(STACK_BYTES)
        .spawn(work)
        .map_err(|error| CliError::io("starting a thread", &error))
}
