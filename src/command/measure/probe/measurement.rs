//! Writes numbered versions to a new key of a real store, and reads the key at the same time.

#![expect(
    clippy::disallowed_methods,
    reason = "the time of reads and writes is the result"
)]

use std::hash::{BuildHasher, RandomState};
use std::io;
use std::process::Stdio;
use std::thread;
use std::time::{Duration, Instant};

use edgelag_core::model::workload::OpKind;

use super::process::{self, Output};
use crate::args::{ProbeArgs, StoreCommand};
use crate::failure::CliError;
use crate::measurement_files::HISTORY_COLUMNS;
use crate::signals::Signals;

/// The greatest number of simultaneous reads at a location.
const READERS: u32 = 8;
/// How soon the probe notices a signal.
const SIGNAL_INTERVAL: Duration = Duration::from_millis(50);

/// A read or a write of the probe. Its times count from the start of the measurement.
pub(super) struct TimedOperation<'a> {
    location: &'a str,
    pub(super) kind: OpKind,
    /// The version that was written or read; `None` for a failed read.
    version: Option<u64>,
    start: Duration,
    /// `None` if the command failed, took too long or printed no value of the probe.
    pub(super) end: Option<Duration>,
}

/// A measurement with the commands of the user.
pub(super) struct Probe<'a> {
    args: &'a ProbeArgs,
    signals: &'a Signals,
    /// A random key, so that no data of the user is overwritten.
    pub(super) key: String,
    /// How long the measurement takes unless a signal ends it.
    pub(super) length: Duration,
    /// The start of the current step: first of the wait for version 0, then of the measurement.
    started: Instant,
}

impl<'a> Probe<'a> {
    pub(super) fn new(args: &'a ProbeArgs, signals: &'a Signals) -> Probe<'a> {
        Probe {
            args,
            signals,
            key: format!("edgelag-probe-{:016x}", random()),
            length: args.write_every * args.writes,
            started: Instant::now(),
        }
    }

    /// Writes version 0 and waits until all readers see it, which shows that the commands work.
    pub(super) fn write_first_value(&self) -> Result<(), CliError> {
        let Some(put_output) = self.try_out(&self.args.put, Stdio::inherit())? else {
            return Err(CliError::user(
                "the command of --put fails or takes too long",
            ));
        };
        for get in &self.args.get {
            self.wait_for_first_value(get, &put_output)?;
        }
        Ok(())
    }

    fn wait_for_first_value(&self, get: &StoreCommand, put_output: &str) -> Result<(), CliError> {
        // Only the first attempt shows its errors; the others would repeat them.
        let mut output = self.try_out(get, Stdio::inherit())?.unwrap_or_default();

        while self.version_in(&output).is_none() && self.signals.exit_code().is_none() {
            if self.started.elapsed() > self.args.limit {
                return Err(CliError::user(format!(
                    "the first value is not visible at {} after {:?}\n  = note: --put printed \
                     {:?}, --get {:?}",
                    get.location,
                    self.args.limit,
                    put_output.trim(),
                    output.trim()
                )));
            }
            thread::sleep(self.args.read_every);
            output = self.try_out(get, Stdio::null())?.unwrap_or_default();
        }
        Ok(())
    }

    /// Runs a command before the measurement, when one that cannot be started is still an error.
    fn try_out(&self, command: &StoreCommand, errors: Stdio) -> Result<Option<String>, CliError> {
        let output = self.run(command, 0, errors).map_err(|error| {
            CliError::user(format!("cannot run `{}`: {error}", command.program()))
        })?;
        Ok(output.map(|output| output.text))
    }

    /// Writes and reads until the time is over. Returns the operations in the order of their start.
    pub(super) fn measure(&mut self) -> Vec<TimedOperation<'a>> {
        self.started = Instant::now();
        let probe = &*self;

        let mut operations = thread::scope(|scope| {
            let mut readers = Vec::new();
            for get in &probe.args.get {
                for reader in 0..READERS {
                    readers.push(scope.spawn(move || probe.read_repeatedly(get, reader)));
                }
            }

            let mut operations = probe.write_at_random_times();
            for reader in readers {
                operations.extend(reader.join().expect("it does not panic"));
            }
            operations
        });
        operations.sort_by_key(|operation| operation.start);
        operations
    }

    /// The times are independent, so that they have no relation to the times of reads and of
    /// expiring caches.
    fn write_at_random_times(&self) -> Vec<TimedOperation<'a>> {
        let mut times = Vec::new();
        for _ in 0..self.args.writes {
            let share = random() as f64 / u64::MAX as f64;
            times.push(self.length.mul_f64(share));
        }
        times.sort();

        let mut writes = Vec::new();
        for (version, time) in (1..).zip(times) {
            if !self.wait_until(time) {
                break;
            }
            writes.push(self.write(version));
        }
        writes
    }

    /// Reads in turn with the other readers of a location. One reader alone would skip reads while
    /// the store is slow, as in a miss of a cache, when answers are fresh (coordinated omission).
    fn read_repeatedly(&self, get: &'a StoreCommand, reader: u32) -> Vec<TimedOperation<'a>> {
        let round = self.args.read_every * READERS;
        let mut next_read = self.args.read_every * reader;

        let mut reads = Vec::new();
        while self.wait_until(next_read) {
            reads.push(self.read(get));
            next_read = (next_read + round).max(self.started.elapsed());
        }
        reads
    }

    /// Waits until a time of the measurement. Returns whether it has not ended by then.
    fn wait_until(&self, time: Duration) -> bool {
        loop {
            let now = self.started.elapsed();
            if now.max(time) >= self.length || self.signals.exit_code().is_some() {
                return false;
            }
            if now >= time {
                return true;
            }
            thread::sleep(time.saturating_sub(now).min(SIGNAL_INTERVAL));
        }
    }

    fn write(&self, version: u64) -> TimedOperation<'a> {
        let put = &self.args.put;
        let mut write = TimedOperation {
            location: &put.location,
            kind: OpKind::Write,
            version: Some(version),
            start: self.started.elapsed(),
            end: None,
        };
        if let Ok(Some(output)) = self.run(put, version, Stdio::null()) {
            write.end = Some(output.ended.duration_since(self.started));
        }
        write
    }

    fn read(&self, get: &'a StoreCommand) -> TimedOperation<'a> {
        let mut read = TimedOperation {
            location: &get.location,
            kind: OpKind::Read,
            version: None,
            start: self.started.elapsed(),
            end: None,
        };
        if let Ok(Some(output)) = self.run(get, 0, Stdio::null())
            && let Some(version) = self.version_in(&output.text)
        {
            read.version = Some(version);
            read.end = Some(output.ended.duration_since(self.started));
        }
        read
    }

    /// Runs a command on the key. If it writes, its value is that of `version`.
    fn run(
        &self,
        command: &StoreCommand,
        version: u64,
        errors: Stdio,
    ) -> io::Result<Option<Output>> {
        let value = format!("{}{version}", self.value_prefix());
        let words = command.words_for(&self.key, &value);
        process::run(&words, self.args.limit, errors)
    }

    /// The version of the value in an output, which may contain other text.
    fn version_in(&self, output: &str) -> Option<u64> {
        let (_, rest) = output.split_once(&self.value_prefix())?;
        let digits = rest.split(|c: char| !c.is_ascii_digit()).next()?;
        digits.parse().ok()
    }

    /// A value is this text, followed by its version.
    fn value_prefix(&self) -> String {
        format!("{}-version-", self.key)
    }

    /// The operations in the format of `edgelag history export`.
    pub(super) fn to_csv(&self, operations: &[TimedOperation]) -> String {
        let mut text = format!("{HISTORY_COLUMNS}\n");
        for operation in operations {
            let version = operation
                .version
                .map_or_else(String::new, |version| version.to_string());
            let (end, status) = match operation.end {
                Some(end) => (end.as_nanos().to_string(), "ok"),
                None => (String::new(), "info"),
            };
            text.push_str(&format!(
                "{},{},{},{version},{},{end},{status},{version}\n",
                operation.location,
                operation.kind.name(),
                self.key,
                operation.start.as_nanos()
            ));
        }
        text
    }
}

/// The standard library has random numbers only for hash tables.
fn random() -> u64 {
    RandomState::new().hash_one(())
}
