//! Ends a command in an orderly way after Ctrl-C, another signal or an exceeded limit.
//!
//! A signal ends the program at once until it has something to lose. From the first call of
//! `defer` on, a signal is only a request to stop, which the command reads from [`Signals`].
//!
//! One request often arrives twice: through the process group, and from a parent such as `timeout`,
//! npm or Python. So further signals change nothing, except for a Ctrl-C that comes much later.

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

/// As in shells, the exit code after a signal is this plus the number of the signal.
const EXIT_CODE_BASE: u8 = 128;
/// The number of SIGINT. Ctrl-C on Windows counts as this signal, too.
const CTRL_C: u8 = 2;

/// Stands for no signal.
const NO_SIGNAL: usize = 0;
/// The number of the last deferred signal, or [`NO_SIGNAL`].
static LAST_SIGNAL: LazyLock<Arc<AtomicUsize>> = LazyLock::new(Arc::default);

/// A Ctrl-C this long after the first one is not its copy: the user does not want to wait.
const DEBOUNCE_WINDOW: Duration = Duration::from_secs(2);
/// How often a waiting thread looks for a signal, or for the end of the parent process.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Makes exceeded file-size and memory limits end with an error message instead of a silent abort.
///
/// # Errors
/// The signal handlers cannot be installed.
pub fn handle_limits() -> io::Result<()> {
    // The write then fails with an error, and the incomplete file is removed.
    #[cfg(unix)]
    flag::register(signal::SIGXFSZ, Arc::default())?;
    // After a failed allocation, Rust prints a message and aborts; this sets the exit code.
    #[cfg(unix)]
    flag::register_conditional_shutdown(signal::SIGABRT, IO_ERROR.into(), Arc::new(true.into()))?;
    Ok(())
}

/// Sends SIGTERM to this process when the process that `EDGELAG_PARENT_PID` names has ended.
///
/// The Python module sets the variable. A library must not take over the signals of its
/// application, and nobody can handle SIGKILL. Without the variable, the program may outlive its
/// parent, as under `nohup`.
///
/// # Errors
/// The OS fails to start a thread.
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

    // A process that has ended is a zombie until its own parent waits for it.
    let id = caller.as_raw_nonzero();
    let is_zombie = || process_status(id, "State").is_some_and(|state| state.starts_with('Z'));
    let has_exited = || test_kill_process(caller) == Err(Errno::SRCH) || is_zombie();

    // A new parent shows the end on all systems, but only if it comes after this line. The parent
    // need not be the caller, which may have started this program through a script.
    let parent = getppid();
    while getppid() == parent && !has_exited() {
        thread::sleep(POLL_INTERVAL);
    }
}

/// A field of the status of a process; `None` on other systems than Linux.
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

/// Makes all later signals requests to stop. Further calls do nothing.
pub(crate) fn defer() -> io::Result<()> {
    static IS_DEFERRED: Mutex<bool> = Mutex::new(false);

    let mut is_deferred = IS_DEFERRED.lock().unwrap_or_else(PoisonError::into_inner);
    if !*is_deferred {
        install_handlers()?;
        *is_deferred = true;
    }
    Ok(())
}

/// The exit code after a deferred signal: 128 plus its number. `None` if none has arrived.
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

    // All signals of POSIX that end a program, except those of crashes, profilers and failed I/O.
    let mut signals = vec![SIGINT, SIGQUIT, SIGTERM];
    for signal in [SIGHUP, SIGUSR1, SIGUSR2, SIGALRM, SIGVTALRM, SIGXCPU] {
        if !is_ignored(signal) {
            signals.push(signal);
        }
    }
    for signal in signals {
        flag::register_usize(signal, Arc::clone(&LAST_SIGNAL), signal as usize)?;
    }

    // Without this thread, a command still stops at the first request. If threads are unavailable,
    // a command that needs them reports the error itself.
    let mut interrupts = signal_hook::iterator::Signals::new([SIGINT])?;
    let _ = thread::Builder::new().spawn(move || {
        for _ in &mut interrupts {
            exit_on_repeated_ctrl_c();
        }
    });
    Ok(())
}

/// Whether the caller wants the program to survive a signal, as `nohup` does. A handler would undo
/// that.
#[cfg(unix)]
fn is_ignored(signal: std::ffi::c_int) -> bool {
    use std::io::IsTerminal;

    if let Some(digits) = process_status("self", "SigIgn")
        && let Ok(ignored) = u128::from_str_radix(&digits, 16)
    {
        return ignored & (1 << (signal - 1)) != 0;
    }

    // `sigaction` needs unsafe code. But `nohup` also takes the output away from the terminal.
    signal == signal::SIGHUP && !io::stderr().is_terminal()
}

/// The way out of a command that cannot stop, for example because nobody reads its output.
fn exit_on_repeated_ctrl_c() {
    static FIRST: OnceLock<Instant> = OnceLock::new();

    if FIRST.get_or_init(Instant::now).elapsed() > DEBOUNCE_WINDOW {
        std::process::exit((EXIT_CODE_BASE + CTRL_C).into());
    }
}

/// A writer that fails after a deferred signal, for output that is not worth waiting for.
pub(crate) struct InterruptibleWriter<W>(pub(crate) W);

impl<W: Write> Write for InterruptibleWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if signal_exit_code().is_some() {
            // After `ErrorKind::Interrupted`, callers would try again.
            return Err(io::Error::other("interrupted by a signal"));
        }
        self.0.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

/// Says whether a command has to stop.
#[derive(Clone, Debug)]
pub struct Signals {
    /// A run that uses more memory, in bytes, ends as after a signal.
    max_memory: usize,
    /// It stays set when the abandoned trials free their memory.
    is_out_of_memory: Arc<AtomicBool>,
}

impl Signals {
    /// From now on, signals such as SIGTERM do not end the program: the caller has to look at
    /// [`exit_code`](Self::exit_code).
    ///
    /// # Errors
    /// The signal handlers cannot be installed.
    pub fn listen() -> Result<Signals, CliError> {
        defer().map_err(|error| CliError::io("installing signal handlers", &error))?;
        Ok(Signals {
            max_memory: usize::MAX,
            is_out_of_memory: Arc::default(),
        })
    }

    /// Also ends the run as soon as it uses more memory than `limit`.
    #[must_use]
    pub fn with_max_memory(self, limit: Bytes) -> Signals {
        Signals {
            max_memory: usize::try_from(limit.as_u64()).unwrap_or(usize::MAX),
            ..self
        }
    }

    /// Does work that changes nothing outside the process, and therefore can be abandoned anywhere.
    /// If a signal arrives meanwhile, `before_exit` is called and the program ends. So no loop in
    /// statistics, charts or pages has to look for signals, and none can forget to.
    ///
    /// # Errors
    /// The thread that watches for signals cannot be started.
    pub fn exit_on_signal_during<R>(
        &self,
        work: impl FnOnce() -> R,
        before_exit: impl FnOnce() + Send,
    ) -> Result<R, CliError> {
        let (done_tx, done_rx) = mpsc::channel();

        // The scope waits for the watcher, so the program never ends after this function returns.
        thread::scope(|scope| {
            thread::Builder::new()
                .spawn_scoped(scope, move || self.watch(&done_rx, before_exit))
                .map_err(|error| CliError::io("starting threads", &error))?;
            let result = work();
            drop(done_tx);
            Ok(result)
        })
    }

    /// Ends the program if a signal arrives before the sender of `watched` is dropped.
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

    /// The exit code of the received signal: 128 plus its number; 2 if too much memory is used.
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

    /// Only the first thread that notices prints the error.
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
