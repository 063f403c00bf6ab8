//! Shuts a command down gracefully on Ctrl-C, another signal, or an exceeded resource limit.
//!
//! Signals kill the process immediately until it has work to lose. At that point the command calls
//! `defer` to switch to cooperative cancellation: a signal only sets a flag, which the command
//! polls through [`Signals`].
//!
//! The same signal often arrives twice, once through the process group and once forwarded by a
//! parent such as `timeout`, npm, or Python. Repeats therefore don't force an exit, except for a
//! Ctrl-C more than 2 seconds after the first.

#![expect(
    clippy::disallowed_methods,
    reason = "when and why a command stops does not affect results"
)]

use std::io::{self, Write};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::sync::{Arc, LazyLock, Mutex, OnceLock, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

#[cfg(unix)]
use signal_hook::{consts::signal, flag};

use edgelag_base::{Bytes, format_memory};
use edgelag_memory::allocated;

#[cfg(unix)]
use crate::failure::IO_ERROR;
use crate::failure::{CliError, USER_ERROR};
use crate::output::print_message;

/// By shell convention, a process stopped by signal `n` exits with 128 + `n`.
const EXIT_CODE_BASE: u8 = 128;
/// SIGINT's signal number, also used for Ctrl-C on Windows.
const CTRL_C: u8 = 2;

const NO_SIGNAL: usize = 0;
/// The most recent deferred signal's number, or [`NO_SIGNAL`].
static LAST_SIGNAL: LazyLock<Arc<AtomicUsize>> = LazyLock::new(Arc::default);

/// A Ctrl-C within this window of the first counts as a duplicate. A later one means the user wants
/// to force an exit.
const DEBOUNCE_WINDOW: Duration = Duration::from_secs(2);
/// How often watcher threads check for a signal or for the parent's exit.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Installs Unix signal handlers so that hitting a file size or memory limit produces an error
/// instead of a silent abort.
///
/// # Errors
/// Fails if a handler can't be installed.
pub fn handle_limits() -> io::Result<()> {
    // With SIGXFSZ caught, an oversized write returns an error and the partial file gets cleaned
    // up.
    #[cfg(unix)]
    flag::register(signal::SIGXFSZ, Arc::default())?;
    // Rust already prints a message before aborting on allocation failure, so just set the exit
    // code.
    #[cfg(unix)]
    flag::register_conditional_shutdown(signal::SIGABRT, IO_ERROR.into(), Arc::new(true.into()))?;
    Ok(())
}

/// Spawns a watchdog that raises SIGTERM once the process in `EDGELAG_PARENT_PID` exits (Unix
/// only).
///
/// The Python module sets this variable because it can't forward signals itself: a library
/// shouldn't take over the application's handlers, and SIGKILL can't be caught. If the variable is
/// unset, this process can outlive its parent, as `nohup` expects.
///
/// # Errors
/// Fails if the OS can't spawn the thread.
pub fn exit_with_parent() -> io::Result<()> {
    #[cfg(unix)]
    if let Ok(text) = std::env::var("EDGELAG_PARENT_PID")
        && let Ok(id @ 1..) = text.parse()
        && let Some(caller) = rustix::process::Pid::from_raw(id)
    {
        thread::Builder::new().spawn(move || {
            wait_for_exit(caller);
            signal_hook::low_level::raise(signal::SIGTERM)
        })?;
    }
    Ok(())
}

#[cfg(unix)]
fn wait_for_exit(caller: rustix::process::Pid) {
    use rustix::io::Errno;
    use rustix::process::{getppid, test_kill_process};

    // An exited process lingers as a zombie until its parent reaps it.
    let id = caller.as_raw_nonzero();
    let is_zombie = || process_status(id, "State").is_some_and(|state| state.starts_with('Z'));
    let has_exited = || test_kill_process(caller) == Err(Errno::SRCH) || is_zombie();

    // A change in parent PID is a portable sign that the parent exited. Poll `caller` too, since it
    // may have exited before this point or launched this process through a wrapper script.
    let parent = getppid();
    while getppid() == parent && !has_exited() {
        thread::sleep(POLL_INTERVAL);
    }
}

/// Reads `field` from `/proc/<process>/status`. Returns `None` if it's unavailable, as on non-Linux
/// systems.
#[cfg(unix)]
fn process_status(process: impl std::fmt::Display, field: &str) -> Option<String> {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    for line in status.lines() {
        if let Some((name, value)) = line.split_once(':')
            && name == field
        {
            return Some(value.trim().to_owned());
        }
    }
    None
}

/// Installs handlers that record termination signals instead of killing the process. Repeated calls
/// are no-ops.
pub(crate) fn defer() -> io::Result<()> {
    static IS_DEFERRED: Mutex<bool> = Mutex::new(false);

    let mut is_deferred = IS_DEFERRED.lock().unwrap_or_else(PoisonError::into_inner);
    if !*is_deferred {
        install_handlers()?;
        *is_deferred = true;
    }
    Ok(())
}

/// Returns 128 plus the signal number if a deferred signal has arrived.
pub fn signal_exit_code() -> Option<u8> {
    match LAST_SIGNAL.load(Ordering::Relaxed) {
        NO_SIGNAL => None,
        signal => Some(EXIT_CODE_BASE + signal as u8),
    }
}

#[cfg(windows)]
fn install_handlers() -> io::Result<()> {
    ctrlc::set_handler(|| {
        LAST_SIGNAL.store(CTRL_C.into(), Ordering::Relaxed);
        exit_on_repeated_ctrl_c();
    })
    .map_err(io::Error::other)
}

#[cfg(unix)]
fn install_handlers() -> io::Result<()> {
    use signal::{SIGALRM, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGVTALRM, SIGXCPU};

    // Catch the POSIX signals that terminate by default, except for crash, profiling, and I/O error
    // signals.
    let mut signals = vec![SIGINT, SIGQUIT, SIGTERM];
    for signal in [SIGHUP, SIGUSR1, SIGUSR2, SIGALRM, SIGVTALRM, SIGXCPU] {
        if !is_ignored(signal) {
            signals.push(signal);
        }
    }
    for signal in signals {
        flag::register_usize(signal, Arc::clone(&LAST_SIGNAL), signal as usize)?;
    }

    // Ignore a failure to spawn the force-exit thread, since graceful shutdown works without it. A
    // command that needs threads will report its own spawn error.
    let mut interrupts = signal_hook::iterator::Signals::new([SIGINT])?;
    let _ = thread::Builder::new().spawn(move || {
        for _ in &mut interrupts {
            exit_on_repeated_ctrl_c();
        }
    });
    Ok(())
}

/// Returns `true` if this process was started with `signal` ignored, as under `nohup`. Installing a
/// handler would override that disposition.
#[cfg(unix)]
fn is_ignored(signal: std::ffi::c_int) -> bool {
    use std::io::IsTerminal;

    if let Some(digits) = process_status("self", "SigIgn")
        && let Ok(ignored) = u128::from_str_radix(&digits, 16)
    {
        return ignored & (1 << (signal - 1)) != 0;
    }

    // Querying `sigaction` requires unsafe code, so fall back on a heuristic: if stderr isn't a
    // terminal, assume that `nohup` redirected it.
    signal == signal::SIGHUP && !io::stderr().is_terminal()
}

/// Forces an exit if the first Ctrl-C was more than `DEBOUNCE_WINDOW` ago. This is the escape hatch
/// for a stuck command, such as one blocked on a full pipe.
fn exit_on_repeated_ctrl_c() {
    static FIRST: OnceLock<Instant> = OnceLock::new();

    if FIRST.get_or_init(Instant::now).elapsed() > DEBOUNCE_WINDOW {
        std::process::exit((EXIT_CODE_BASE + CTRL_C).into());
    }
}

/// A writer that fails once a deferred signal arrives, so that expendable output doesn't delay
/// shutdown.
pub(crate) struct InterruptibleWriter<W>(pub(crate) W);

impl<W: Write> Write for InterruptibleWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if signal_exit_code().is_some() {
            // Avoid `ErrorKind::Interrupted`, which callers would retry.
            return Err(io::Error::other("interrupted by a signal"));
        }
        self.0.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

/// A cancellation token that trips on a signal or an exceeded memory limit.
#[derive(Clone, Debug)]
pub struct Signals {
    /// Memory limit in bytes. Exceeding it cancels the run just like a signal.
    max_memory: usize,
    /// Latches when the limit is exceeded, and stays set even after canceled trials free their
    /// memory.
    is_out_of_memory: Arc<AtomicBool>,
}

impl Signals {
    /// Starts deferring signals such as SIGTERM. They no longer kill the process, so the caller
    /// must poll [`exit_code`](Self::exit_code).
    ///
    /// # Errors
    /// Fails if the signal handlers can't be installed.
    pub fn listen() -> Result<Signals, CliError> {
        defer().map_err(|error| CliError::io("installing signal handlers", &error))?;
        Ok(Signals {
            max_memory: usize::MAX,
            is_out_of_memory: Arc::default(),
        })
    }

    /// Sets a memory limit that cancels the run when exceeded.
    #[must_use]
    pub fn with_max_memory(self, limit: Bytes) -> Signals {
        Signals {
            max_memory: usize::try_from(limit.as_u64()).unwrap_or(usize::MAX),
            ..self
        }
    }

    /// Runs `work` while a watcher thread polls for cancellation. On a signal or an exceeded memory
    /// limit, the watcher calls `before_exit` and exits the process.
    ///
    /// This way, statistics and rendering loops need no cancellation checks, which are easy to
    /// forget. `work` can be killed at any point, so it must have no external side effects.
    ///
    /// # Errors
    /// Fails if the watcher thread can't be spawned.
    pub fn exit_on_signal_during<R>(
        &self,
        work: impl FnOnce() -> R,
        before_exit: impl FnOnce() + Send,
    ) -> Result<R, CliError> {
        let (done_tx, done_rx) = mpsc::channel();

        // Use a scoped thread so that the watcher can't exit the process after this function
        // returns.
        thread::scope(|scope| {
            thread::Builder::new()
                .spawn_scoped(scope, move || self.watch(&done_rx, before_exit))
                .map_err(|error| CliError::io("starting threads", &error))?;
            let result = work();
            drop(done_tx);
            Ok(result)
        })
    }

    /// Polls for cancellation until `done_rx` disconnects. If canceled, calls `before_exit` and
    /// exits the process.
    fn watch(&self, done_rx: &Receiver<()>, before_exit: impl FnOnce()) {
        loop {
            let is_done = done_rx.recv_timeout(POLL_INTERVAL) != Err(RecvTimeoutError::Timeout);
            if let Some(code) = self.exit_code() {
                before_exit();
                std::process::exit(code.into());
            }
            if is_done {
                return;
            }
        }
    }

    /// Returns an exit code if the command should stop: 128 plus the signal number, or 2 if it
    /// exceeded the memory limit.
    pub fn exit_code(&self) -> Option<u8> {
        if self.is_out_of_memory.load(Ordering::Relaxed) {
            return Some(USER_ERROR);
        }
        if let Some(code) = signal_exit_code() {
            return Some(code);
        }
        if allocated() > self.max_memory {
            self.report_out_of_memory();
            return Some(USER_ERROR);
        }
        None
    }

    /// Sets the out-of-memory flag and prints the error once, even if several threads race here.
    fn report_out_of_memory(&self) {
        let was_reported = self.is_out_of_memory.swap(true, Ordering::Relaxed);
        if !was_reported {
            print_message(&format!(
                "error: the run needs more memory than its limit of {}\n  = help: use fewer \
                 --threads, reduce trials, `sample` or the duration, or raise the limit: [limits] \
                 memory = \"…GiB\"",
                format_memory(self.max_memory as f64)
            ));
        }
    }
}
