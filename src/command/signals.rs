//! Signal handlers.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

#[cfg(unix)]
use signal_hook::{consts::signal, flag};

use super::allocated;
use super::failure::CliError;
use super::output::print_message;
use edgelag_core::base::{Bytes, format_memory};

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
    flag::register_conditional_shutdown(signal::SIGABRT, 4, Arc::new(true.into()))?;
    Ok(())
}

/// The received signal, if any; a second one ends the program immediately.
#[derive(Clone, Debug)]
pub struct Signals {
    received: Arc<AtomicUsize>,
    /// A run that uses more memory, in bytes, ends as after a signal.
    max_memory: usize,
}

/// Stands for a signal after too much memory was used.
const MEMORY: usize = usize::MAX;

/// How often [`Signals::exit_on_signal_during`] looks for a signal.
const WATCH_INTERVAL: Duration = Duration::from_millis(50);

impl Signals {
    /// Installs the handlers of SIGINT and SIGTERM, once in a process.
    ///
    /// # Errors
    /// If the system refuses them.
    pub fn listen() -> Result<Signals, CliError> {
        let signals = Signals {
            received: Arc::default(),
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
        let received = Arc::clone(&self.received);
        let handle = move || {
            if received.swap(2, Ordering::Relaxed) == 2 {
                std::process::exit(130);
            }
        };
        ctrlc::set_handler(handle).map_err(std::io::Error::other)
    }

    #[cfg(unix)]
    fn install(&self) -> std::io::Result<()> {
        let second = Arc::default();
        for signal in [signal::SIGINT, signal::SIGTERM] {
            flag::register_conditional_shutdown(signal, 128 + signal, Arc::clone(&second))?;
            flag::register(signal, Arc::clone(&second))?;
            flag::register_usize(signal, Arc::clone(&self.received), signal as usize)?;
        }
        Ok(())
    }

    /// The same, with a limit of memory.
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
        let (working, watched) = mpsc::channel::<()>();
        let watch = move || {
            loop {
                let has_ended =
                    watched.recv_timeout(WATCH_INTERVAL) != Err(RecvTimeoutError::Timeout);
                if let Some(code) = self.exit_code() {
                    before_exit();
                    std::process::exit(code.into());
                }
                if has_ended {
                    return;
                }
            }
        };

        // The scope waits for the watcher, so the program never ends after this function returns.
        thread::scope(|scope| {
            thread::Builder::new()
                .spawn_scoped(scope, watch)
                .map_err(|error| CliError::io("starting threads", &error))?;
            let result = work();
            drop(working);
            Ok(result)
        })
    }

    /// The exit code of the received signal: 128 plus its number; 2 if too much memory is used.
    pub fn exit_code(&self) -> Option<u8> {
        if allocated() > self.max_memory {
            let first =
                self.received
                    .compare_exchange(0, MEMORY, Ordering::Relaxed, Ordering::Relaxed);
            if first.is_ok() {
                print_message(&format!(
                    "error: the run needs more memory than its limit of {}\n  = help: use fewer \
                     --threads, reduce trials, keys or the horizon, or raise the limit: [limits] \
                     memory = \"…GiB\"",
                    format_memory(self.max_memory as f64)
                ));
            }
        }
        match self.received.load(Ordering::Relaxed) {
            0 => None,
            MEMORY => Some(2),
            signal => Some(128 + signal as u8),
        }
    }
}
