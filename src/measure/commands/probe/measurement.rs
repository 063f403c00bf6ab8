//! Drives the probe workload: writes increasing versions to a fresh key in a real store while
//! concurrent readers poll it.

#![expect(
    clippy::disallowed_methods,
    reason = "the time of reads and writes is the result"
)]

use std::hash::{BuildHasher, RandomState};
use std::process::Stdio;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use std::{io, thread};

use edgelag_cli::failure::CliError;
use edgelag_cli::signals::Signals;
use edgelag_model::workload::OpKind;

use super::operation::{Measurement, TimedOperation, Value};
use super::process::{Output, Process, ProcessError};
use super::process_tag::ProcessTag;
use crate::args::{ProbeArgs, StoreCommand};

/// The maximum number of concurrent reads per `--get` command.
pub(super) const READERS: u32 = 8;
/// How often a sleeping thread checks for signals.
const SIGNAL_POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The maximum number of characters of unexpected command output to quote in a message.
const MAX_QUOTED_CHARACTERS: usize = 200;

/// One run of `edgelag probe`. Dropping it kills any processes that the user's commands left
/// behind.
pub(super) struct Probe<'a> {
    args: &'a ProbeArgs,
    signals: &'a Signals,
    /// The test key, randomized to avoid overwriting user data.
    pub(super) key: String,
    /// The planned run time. A signal can end the run early.
    pub(super) duration: Duration,
    tag: ProcessTag,
    next_command_id: AtomicU64,
}

/// The schedule shared by one `--get` command's reader threads. Read `n` is due `n * read_every`
/// after the start.
struct ReadSchedule<'a> {
    get: &'a StoreCommand,
    /// The index of the next unclaimed read.
    next: AtomicU64,
    /// The number of reads that started before the following read was due.
    on_time_reads: AtomicU64,
}

impl<'a> Probe<'a> {
    pub(super) fn new(args: &'a ProbeArgs, signals: &'a Signals) -> Probe<'a> {
        let key = format!("edgelag-probe-{:016x}", random());
        Probe {
            args,
            signals,
            tag: ProcessTag::new(&key),
            next_command_id: AtomicU64::new(0),
            key,
            duration: args.write_every * args.writes,
        }
    }

    /// Verifies that the commands work by writing version 0 and waiting for every location to see
    /// it. If a signal arrives, returns early with either `Ok` or `Err`.
    pub(super) fn write_first_value(&self) -> Result<TimedOperation<'a>, CliError> {
        let put = &self.args.put;
        let start = Instant::now();
        let output = self
            .spawn_setup(put, Stdio::inherit())?
            .finish(self.args.limit, self.signals)
            .map_err(|failure| CliError::user(format!("the --put command {failure}")))?;

        for get in &self.args.get {
            self.wait_for_first_value(get, start, &output.text)?;
        }
        Ok(TimedOperation {
            location: &put.location,
            kind: OpKind::Write,
            value: Value::Version(0),
            start,
            end: Ok(output.ended_at),
        })
    }

    fn wait_for_first_value(
        &self,
        get: &StoreCommand,
        write_started_at: Instant,
        put_output: &str,
    ) -> Result<(), CliError> {
        // Show stderr for the first attempt only, since retries would repeat the same errors.
        let mut stderr = Stdio::inherit();

        loop {
            let process = self.spawn_setup(get, stderr)?;
            let result = match process.finish(self.args.limit, self.signals) {
                Ok(output) if self.parse_version(&output.text).is_some() => return Ok(()),
                Ok(output) => format!("printed {:?}", excerpt(&output.text)),
                Err(failure) => failure.to_string(),
            };

            if write_started_at.elapsed() > self.args.limit {
                return Err(CliError::user(format!(
                    "the first value is not visible at {} after {:?}\n  = note: --put printed \
                     {:?}, --get {result}",
                    get.location,
                    self.args.limit,
                    excerpt(put_output),
                )));
            }
            if !self.sleep_until(Instant::now() + self.args.read_every) {
                return Ok(());
            }
            stderr = Stdio::null();
        }
    }

    /// Spawns a command that writes or reads the initial value. A spawn failure is fatal during
    /// this setup phase.
    fn spawn_setup(&self, command: &StoreCommand, stderr: Stdio) -> Result<Process, CliError> {
        self.spawn(command, 0, stderr)
            .map_err(|error| CliError::user(format!("cannot run `{}`: {error}", command.program())))
    }

    /// Runs the workload until the duration elapses or a signal arrives.
    pub(super) fn measure(&self, first_write: TimedOperation<'a>) -> Measurement<'a> {
        let mut schedules = Vec::new();
        for get in &self.args.get {
            schedules.push(ReadSchedule {
                get,
                next: AtomicU64::new(0),
                on_time_reads: AtomicU64::new(0),
            });
        }

        let start = Instant::now();
        let mut operations = thread::scope(|scope| {
            let mut readers = Vec::new();
            for schedule in &schedules {
                for _ in 0..READERS {
                    readers.push(scope.spawn(move || self.run_reader(schedule, start)));
                }
            }

            let mut operations = self.write_at_random_times(start);
            for reader in readers {
                operations.extend(reader.join().expect("it does not panic"));
            }
            operations
        });
        operations.sort_by_key(|operation| operation.start);

        let mut duration = self.duration;
        if self.signals.exit_code().is_some() {
            duration = duration.min(start.elapsed());
        }
        Measurement {
            first_write,
            start,
            operations,
            scheduled_reads: self.intervals_in(duration) * schedules.len() as u64,
            on_time_reads: schedules
                .into_iter()
                .map(|schedule| schedule.on_time_reads.into_inner())
                .sum(),
        }
    }

    /// Issues writes at independent, uniformly random times, so that they can't phase-lock with
    /// reads or cache expiration.
    fn write_at_random_times(&self, start: Instant) -> Vec<TimedOperation<'a>> {
        let mut times = Vec::new();
        for _ in 0..self.args.writes {
            let fraction = random() as f64 / u64::MAX as f64;
            times.push(self.duration.mul_f64(fraction));
        }
        times.sort();

        let mut writes = Vec::new();
        for (version, time) in (1..).zip(times) {
            if start.elapsed() >= self.duration || !self.sleep_until(start + time) {
                break;
            }
            writes.push(self.write(version));
        }
        writes
    }

    /// Runs one reader thread, claiming reads from the location's shared schedule.
    ///
    /// Using several readers avoids coordinated omission. A lone reader would skip reads whenever
    /// the store is slow, such as during a cache miss, which is exactly when responses are fresh.
    fn run_reader(&self, schedule: &ReadSchedule<'a>, start: Instant) -> Vec<TimedOperation<'a>> {
        let interval = self.args.read_every;

        let mut reads = Vec::new();
        loop {
            // Skip missed slots. A catch-up burst would oversample this moment.
            let current = self.intervals_in(start.elapsed());
            schedule.next.fetch_max(current, Ordering::Relaxed);
            let slot = schedule.next.fetch_add(1, Ordering::Relaxed);

            let due = interval.mul_f64(slot as f64);
            if due >= self.duration || !self.sleep_until(start + due) {
                return reads;
            }

            let read_start = Instant::now();
            let process = self.spawn(schedule.get, 0, Stdio::null());
            // Check for lateness after the spawn. On a busy machine, spawning can delay a read more
            // than a late thread wakeup does.
            if start.elapsed() < due + interval {
                schedule.on_time_reads.fetch_add(1, Ordering::Relaxed);
            }
            reads.push(self.finish_read(schedule.get, read_start, process));
        }
    }

    /// Returns the number of whole `--read-every` intervals in `time`.
    fn intervals_in(&self, time: Duration) -> u64 {
        (time.as_nanos() / self.args.read_every.as_nanos()) as u64
    }

    /// Sleeps until `deadline` and returns `true`, or returns `false` early if a signal arrives.
    fn sleep_until(&self, deadline: Instant) -> bool {
        while self.signals.exit_code().is_none() {
            let remaining = deadline.saturating_duration_since(Instant::now());
            if remaining.is_zero() {
                return true;
            }
            thread::sleep(remaining.min(SIGNAL_POLL_INTERVAL));
        }
        false
    }

    fn write(&self, version: u64) -> TimedOperation<'a> {
        let put = &self.args.put;
        let start = Instant::now();
        let process = self.spawn(put, version, Stdio::null());

        TimedOperation {
            location: &put.location,
            kind: OpKind::Write,
            value: Value::Version(version),
            start,
            end: self.finish(process).map(|output| output.ended_at),
        }
    }

    fn finish_read(
        &self,
        get: &'a StoreCommand,
        start: Instant,
        process: io::Result<Process>,
    ) -> TimedOperation<'a> {
        let response = self.finish(process);
        let value = match &response {
            Ok(output) => self.parse_value(&output.text),
            Err(_) => Value::Unknown,
        };

        TimedOperation {
            location: &get.location,
            kind: OpKind::Read,
            value,
            start,
            end: response.map(|output| output.ended_at),
        }
    }

    /// Spawns `command` against the test key. For a write, `version` determines the value.
    fn spawn(&self, command: &StoreCommand, version: u64, stderr: Stdio) -> io::Result<Process> {
        let value = format!("{}{version}", self.value_prefix());
        let argv = command.expand(&self.key, &value);
        let id = self.next_command_id.fetch_add(1, Ordering::Relaxed);
        Process::spawn(&argv, self.tag.child(id), stderr)
    }

    /// Waits for a command's output. A spawn error counts as a failed operation and doesn't abort
    /// the run.
    fn finish(&self, process: io::Result<Process>) -> Result<Output, ProcessError> {
        process?.finish(self.args.limit, self.signals)
    }

    /// Parses the output of a successful read.
    fn parse_value(&self, output: &str) -> Value {
        match self.parse_version(output) {
            Some(version) => Value::Version(version),
            None => Value::Missing {
                output: excerpt(output),
            },
        }
    }

    /// Extracts the highest version from `output`. The output may include unrelated text, as well
    /// as older versions if the store returns siblings or a log.
    fn parse_version(&self, output: &str) -> Option<u64> {
        let prefix = self.value_prefix();
        let after_prefixes = output.split(&prefix).skip(1);
        after_prefixes.filter_map(leading_number).max()
    }

    /// Returns the text that precedes the version number in every written value.
    fn value_prefix(&self) -> String {
        format!("{}-version-", self.key)
    }
}

impl Drop for Probe<'_> {
    fn drop(&mut self) {
        self.tag.kill_processes();
    }
}

fn leading_number(text: &str) -> Option<u64> {
    let digits = text.split(|c: char| !c.is_ascii_digit()).next()?;
    digits.parse().ok()
}

fn excerpt(output: &str) -> String {
    output.trim().chars().take(MAX_QUOTED_CHARACTERS).collect()
}

/// Returns a random number via `RandomState`, the only source of randomness in `std`.
fn random() -> u64 {
    RandomState::new().hash_one(())
}
