//! Answers each request of the page in a process of its own.
//!
//! A link of somebody else can make the page ask for anything. Only a process can be stopped at any
//! moment, be it loading a scenario, simulating or drawing, and returns all its memory then.
//!
//! The server starts this program with `play --answer`, and writes the length of the request and
//! the request to its standard input. It responds on standard output. The input stays open, so the
//! process notices if the server ends.

use std::io::{self, Read, Write};
use std::path::PathBuf;
use std::process::{self, Child, Command, ExitCode, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;
use std::{env, thread};

use edgelag_cli::failure::CliError;
use edgelag_cli::{allocated, print_bytes};

/// The memory of a request, unless the `[limits]` of its scenario allow less.
const MAX_MEMORY_BYTES: u64 = 2 << 30;
/// The time of a request.
const REQUEST_TIMEOUT: Duration = Duration::from_mins(10);
/// How often the server checks whether a response is still needed, and a process its memory.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The parser of scenarios recurses into nested tables.
const STACK_BYTES: usize = 8 << 20;
/// The exit code of a process that needs too much memory. No command has it.
const OOM_EXIT_CODE: i32 = 99;

/// Why a request has no response.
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

/// Has a new process answer a request. The process has ended when this returns.
pub(super) fn run_request(
    request: &[u8],
    is_client_waiting: impl Fn() -> bool,
) -> Result<Vec<u8>, EngineError> {
    // The request may have waited for a free engine.
    if !is_client_waiting() {
        return Err(EngineError::Abandoned);
    }

    let mut child = Command::new(self_exe()?)
        .args(["play", "--answer"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    let output = communicate(&mut child, request, is_client_waiting);
    if output.is_err() {
        // It may have ended by itself.
        let _ = child.kill();
    }

    // `wait` would close the input, which tells the process to give up.
    let _stdin = child.stdin.take();
    let status = child.wait()?;
    match status.code() {
        Some(OOM_EXIT_CODE) => Err(EngineError::TooLarge),
        _ if status.success() || output.is_err() => output,
        _ => Err(EngineError::Crashed),
    }
}

/// The path that starts this program again.
fn self_exe() -> io::Result<PathBuf> {
    if cfg!(target_os = "linux") {
        // The link leads to the running program even after an update has replaced its file. The
        // text of the link, which `current_exe` returns, then leads nowhere.
        return Ok(PathBuf::from("/proc/self/exe"));
    }
    env::current_exe()
}

/// Sends the request, and waits until the process closes its output.
fn communicate(
    child: &mut Child,
    request: &[u8],
    is_client_waiting: impl Fn() -> bool,
) -> Result<Vec<u8>, EngineError> {
    let stdin = child.stdin.as_mut().expect("it is a pipe");
    stdin.write_all(&(request.len() as u64).to_le_bytes())?;
    stdin.write_all(request)?;

    let mut stdout = child.stdout.take().expect("it is a pipe");
    let (sender, receiver) = mpsc::channel();
    thread::Builder::new().spawn(move || {
        let mut response = Vec::new();
        let result = stdout.read_to_end(&mut response).map(|_| response);
        // Nobody receives the rest of an abandoned response.
        let _ = sender.send(result);
    })?;

    let mut elapsed = Duration::ZERO;
    while elapsed < REQUEST_TIMEOUT {
        match receiver.recv_timeout(POLL_INTERVAL) {
            Ok(response) => return Ok(response?),
            Err(RecvTimeoutError::Disconnected) => return Err(EngineError::Crashed),
            Err(RecvTimeoutError::Timeout) if !is_client_waiting() => {
                return Err(EngineError::Abandoned);
            }
            Err(RecvTimeoutError::Timeout) => elapsed += POLL_INTERVAL,
        }
    }
    Err(EngineError::TooSlow)
}

/// `play --answer`: answers the request on standard input.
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
        crate::playground::handle_request(&request)
    })?;

    // A panic has printed its message.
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
