//! Ends a command in an orderly way after Ctrl-C, SIGTERM or an exceeded limit.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::Duration;

#[cfg(unix)]
use signal_hook::{consts::signal, flag};

use edgelag_core::base::{Bytes, format_memory};
use edgelag_memory::allocated;

#[cfg(unix)]
use crate::failure::IO_ERROR;
use crate::failure::{CliError, USER_ERROR};
use crate::output::print_message;

/// As in shells, the exit code after a signal is this plus the number of the signal.
const EXIT_CODE_BASE: u8 = 128;

/// Stands for no signal.
const NO_SIGNAL: usize = 0;
/// Stands for a signal after too much memory was used.
const OUT_OF_MEMORY: usize = usize::MAX;

/// How often [`Signals::exit_on_signal_during`] looks for a signal.
const WATCH_INTERVAL: Duration = Duration::from_millis(50);

/// Makes exceeded file-size and memory limits end with an error message instead of a silent abort.
///
/// # Errors
/// The system refuses the signal handlers.
pub fn handle_limits() -> std::io::Result<()> {
    // The write then fails with an error, and the incomplete file is removed.
    #[cfg(unix)]
    flag::register(signal::SIGXFSZ, Arc::default())?;
    // After a failed allocation, Rust prints a message and aborts; this sets the exit code.
    #[cfg(unix)]
    flag::register_conditional_shutdown(signal::SIGABRT, IO_ERROR.into(), Arc::new(true.into()))?;
    Ok(())
}

/// The received signal, if any; a second one ends the program immediately.
#[derive(Clone, Debug)]
pub struct Signals {
    /// The number of the signal, [`NO_SIGNAL`] or [`OUT_OF_MEMORY`].
    received: Arc<AtomicUsize>,
    /// A run that uses more memory, in bytes, ends as after a signal.
    max_memory: usize,
}

impl Signals {
    /// Installs the handlers of SIGINT and SIGTERM, once in a process.
    ///
    /// # Errors
    /// If the system refuses them.
    pub fn listen() -> Result<Signals, CliError> {
        let signals = Signals {
            received: Arc::new(AtomicUsize::new(NO_SIGNAL)),
            max_memory: usize::MAX,
        };
        signals
            .install()
            .map_err(|error| CliError::io("installing signal handlers", &error))?;
        Ok(signals)
    }

    /// Ctrl-C counts as SIGINT.
    #[cfg(windows)]
    fn install(&self) -> std::io::Result<()> {
        const SIGINT: u8 = 2;

        let received = Arc::clone(&self.received);
        let handle = move || {
            let earlier = received.swap(SIGINT.into(), Ordering::Relaxed);
            if earlier == usize::from(SIGINT) {
                std::process::exit((EXIT_CODE_BASE + SIGINT).into());
            }
        };
        ctrlc::set_handler(handle).map_err(std::io::Error::other)
    }

    #[cfg(unix)]
    fn install(&self) -> std::io::Result<()> {
        let has_had_signal = Arc::default();
        for signal in [signal::SIGINT, signal::SIGTERM] {
            // Handlers run in this order, so the first signal sets the flag only after the test.
            let exit_code = i32::from(EXIT_CODE_BASE) + signal;
            flag::register_conditional_shutdown(signal, exit_code, Arc::clone(&has_had_signal))?;
            flag::register(signal, Arc::clone(&has_had_signal))?;
            flag::register_usize(signal, Arc::clone(&self.received), signal as usize)?;
        }
        Ok(())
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
    pub(crate) fn exit_on_signal_during<R>(
        &self,
        work: impl FnOnce() -> R,
        before_exit: impl FnOnce() + Send,
    ) -> Result<R, CliError> {
        let (working, watched) = mpsc::channel();

        // The scope waits for the watcher, so the program never ends after this function returns.
        thread::scope(|scope| {
            thread::Builder::new()
                .spawn_scoped(scope, move || self.watch(&watched, before_exit))
                .map_err(|error| CliError::io("starting threads", &error))?;
            let result = work();
            drop(working);
            Ok(result)
        })
    }

    /// Ends the program if a signal arrives before the sender of `watched` is dropped.
    fn watch(&self, watched: &Receiver<()>, before_exit: impl FnOnce()) {
        loop {
            let has_ended = watched.recv_timeout(WATCH_INTERVAL) != Err(RecvTimeoutError::Timeout);
            if let Some(code) = self.exit_code() {
                before_exit();
                std::process::exit(code.into());
            }
            if has_ended {
                return;
            }
        }
    }

    /// The exit code of the received signal: 128 plus its number; 2 if too much memory is used.
    pub fn exit_code(&self) -> Option<u8> {
        if allocated() > self.max_memory {
            self.report_out_of_memory();
        }
        match self.received.load(Ordering::Relaxed) {
            NO_SIGNAL => None,
            OUT_OF_MEMORY => Some(USER_ERROR),
            signal => Some(EXIT_CODE_BASE + signal as u8),
        }
    }

    /// Only the first thread that notices prints the error, and none does after a signal.
    fn report_out_of_memory(&self) {
        let is_first = self
            .received
            .compare_exchange(
                NO_SIGNAL,
                OUT_OF_MEMORY,
                Ordering::Relaxed,
                Ordering::Relaxed,
            )
            .is_ok();
        if is_first {
            print_message(&format!(
                "error: the run needs more memory than its limit of {}\n  = help: use fewer \
                 --threads, reduce trials, `sample` or the horizon, or raise the limit: [limits] \
                 memory = \"…GiB\"",
                format_memory(self.max_memory as f64)
            ));
        }
    }
}
