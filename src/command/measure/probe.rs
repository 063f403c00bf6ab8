//! `edgelag probe`: measures with commands of the user how stale the reads of a real store are.

#![expect(
    clippy::disallowed_methods,
    reason = "the time of reads and writes is the result"
)]

mod store_command;

use std::fs;
use std::hash::{BuildHasher, RandomState};
use std::process::{ExitCode, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use crate::args::ProbeArgs;
use crate::failure::CliError;
use crate::folder::write_named;
use crate::new::create;
use crate::output::{display_path, print, print_message};
use crate::signals::Signals;
use edgelag_core::case::{MetricUnit, Stat};
use edgelag_core::stats::Estimate;
use edgelag_measurements::{History, Visibility, visibility};
use edgelag_report::with_unit;

pub(crate) use store_command::StoreCommand;

const HEADER: &str = "client,op,key,value,start_ns,end_ns,ok,version\n";
/// The greatest number of simultaneous reads at a location.
const READERS: u32 = 8;
/// How soon the probe notices a signal.
const SIGNAL_INTERVAL: Duration = Duration::from_millis(50);

/// Writes to a key of its own and reads it at the same time.
struct Probe<'a> {
    args: &'a ProbeArgs,
    key: String,
    begin: Instant,
    /// Duration of the measurement.
    length: Duration,
    signals: Signals,
}

/// Measures, writes all operations to a file, and prints a summary.
pub(crate) fn probe(args: &ProbeArgs) -> Result<ExitCode, CliError> {
    // A wrong path is an error now, not after the measurement.
    create(&args.out, "")?;
    let error = |error| CliError::io(format!("writing {}", display_path(&args.out)), &error);
    fs::remove_file(&args.out).map_err(error)?;
    let mut probe = Probe {
        args,
        key: format!("edgelag-probe-{:016x}", random()),
        begin: Instant::now(),
        length: args.write_every * args.writes,
        signals: Signals::listen()?,
    };
    probe.write_first_value()?;
    if let Some(code) = probe.signals.exit_code() {
        return Ok(ExitCode::from(code));
    }
    print_message(&format!(
        "measuring for {:?}; Ctrl-C ends it earlier",
        probe.length
    ));
    probe.begin = Instant::now();
    let operations = probe.operations();
    write_named(&args.out, |out| out.write_all(operations.as_bytes())).map_err(error)?;
    let sent = operations.matches(",write,").count();
    if sent < args.writes as usize && probe.signals.exit_code().is_none() {
        let writes = args.writes;
        print_message(&format!(
            "{sent} of {writes} writes sent: --put takes too long for --write-every"
        ));
    }
    let judged = History::read(&operations)
        .and_then(|it| visibility(&it))
        .map_err(CliError::user)?;
    print(
        &judged
            .iter()
            .map(summary)
            .chain(["Intervals: 95 % confidence\n".to_owned()])
            .collect::<String>(),
    )?;
    let (failed, file) = (
        operations.matches(",info,").count(),
        display_path(&args.out),
    );
    print_message(&format!(
        "created {file}; failed operations: {failed}; {} remains in the store",
        probe.key
    ));
    Ok(probe
        .signals
        .exit_code()
        .map_or(ExitCode::SUCCESS, ExitCode::from))
}

/// The standard library has random numbers only for hash tables.
fn random() -> u64 {
    RandomState::new().hash_one(())
}

impl Probe<'_> {
    /// Writes version 0 and waits until all readers see it, which shows that the commands work.
    fn write_first_value(&self) -> Result<(), CliError> {
        let run = |command: &StoreCommand, errors: Stdio| {
            let output = command.run((&self.key, &self.value(0)), self.args.limit, errors);
            let error =
                |error| CliError::user(format!("cannot run `{}`: {error}", command.words[0]));
            output.map(|(_, output)| output).map_err(error)
        };
        let failure = || CliError::user("the command of --put fails or takes too long");
        let printed = run(&self.args.put, Stdio::inherit())?.ok_or_else(failure)?;
        for get in &self.args.get {
            let mut output = run(get, Stdio::inherit())?.unwrap_or_default();
            while self.version(&output).is_none() && self.signals.exit_code().is_none() {
                if self.begin.elapsed() > self.args.limit {
                    let (at, limit, put, get) = (
                        &get.location,
                        self.args.limit,
                        printed.trim(),
                        output.trim(),
                    );
                    return Err(CliError::user(format!(
                        "the first value is not visible at {at} after {limit:?}\n  = note: --put \
                         printed {put:?}, --get {get:?}"
                    )));
                }
                thread::sleep(self.args.read_every);
                output = run(get, Stdio::null())?.unwrap_or_default();
            }
        }
        Ok(())
    }

    /// All reads and writes, in the format of `edgelag history export`.
    fn operations(&self) -> String {
        let mut operations = thread::scope(|scope| {
            let readers = self
                .args
                .get
                .iter()
                .flat_map(|get| (0..READERS).map(move |reader| (get, reader)));
            let readers: Vec<_> = readers
                .map(|(get, reader)| scope.spawn(move || self.read(get, reader)))
                .collect();
            let writes = self.write();
            readers.into_iter().fold(writes, |all, reader| {
                [all, reader.join().expect("it does not panic")].concat()
            })
        });
        operations.sort();
        operations
            .into_iter()
            .fold(HEADER.to_owned(), |text, (_, line)| text + &line)
    }

    /// Writes at independent random times, so that they have no relation to the times of reads and
    /// of expiring caches.
    fn write(&self) -> Vec<(u128, String)> {
        let at = |_| self.length.mul_f64(random() as f64 / u64::MAX as f64);
        let mut times: Vec<Duration> = (0..self.args.writes).map(at).collect();
        times.sort();
        let writes = (1..).zip(times).take_while(|(_, at)| self.wait_until(*at));
        writes
            .map(|(version, _)| self.measure(&self.args.put, Some(version)))
            .collect()
    }

    /// Reads in turn with the other readers of a location. One reader alone would skip reads while
    /// the store is slow, as in a miss of a cache, when answers are fresh (coordinated omission).
    fn read(&self, get: &StoreCommand, reader: u32) -> Vec<(u128, String)> {
        let (mut at, mut reads) = (self.args.read_every * reader, Vec::new());
        while self.wait_until(at) {
            reads.push(self.measure(get, None));
            at = (at + self.args.read_every * READERS).max(self.begin.elapsed());
        }
        reads
    }

    /// Waits until a time of the measurement. Returns whether it has not ended by then.
    fn wait_until(&self, at: Duration) -> bool {
        loop {
            let now = self.begin.elapsed();
            if now.max(at) >= self.length || self.signals.exit_code().is_some() {
                return false;
            }
            if now >= at {
                return true;
            }
            thread::sleep(at.saturating_sub(now).min(SIGNAL_INTERVAL));
        }
    }

    /// Writes a version, or reads. Returns the start in nanoseconds, and the line for the file.
    fn measure(&self, command: &StoreCommand, written: Option<u64>) -> (u128, String) {
        let value = self.value(written.unwrap_or_default());
        let start = self.begin.elapsed().as_nanos();
        let answer = command.run((&self.key, &value), self.args.limit, Stdio::null());
        let answer = answer
            .ok()
            .and_then(|(end, output)| Some((end, written.or(self.version(&output?))?)));
        let (end, ok) = match answer {
            Some((end, _)) => (end.duration_since(self.begin).as_nanos().to_string(), "ok"),
            None => (String::new(), "info"),
        };
        let version = answer.map(|(_, version)| version).or(written);
        let version = version.map_or_else(String::new, |version| version.to_string());
        let (client, op) = (
            &command.location,
            if written.is_some() { "write" } else { "read" },
        );
        (
            start,
            format!(
                "{client},{op},{},{version},{start},{end},{ok},{version}\n",
                self.key
            ),
        )
    }

    fn value(&self, version: u64) -> String {
        format!("{}-version-{version}", self.key)
    }

    /// The version of the value in an output.
    fn version(&self, output: &str) -> Option<u64> {
        let (_, rest) = output.split_once(&format!("{}-version-", self.key))?;
        rest.split(|c: char| !c.is_ascii_digit())
            .next()?
            .parse()
            .ok()
    }
}

/// What the reads at a location show, for people.
fn summary((location, reads): (&String, &Visibility)) -> String {
    let time = |value: f64| {
        with_unit(
            &Estimate {
                value,
                interval: None,
                trials: 1,
                n: 1,
            },
            MetricUnit::Seconds,
            Stat::Mean,
        )
    };
    let [p50, p95, p99] = [0.5, 0.95, 0.99].map(|share| match reads.delay(share) {
        (0.0, f64::INFINITY) => "needs more writes".to_owned(),
        (0.0, high) => format!("< {}", time(high)),
        (low, f64::INFINITY) => format!("> {}", time(low)),
        (low, high) => format!("{} to {}", time(low), time(high)),
    });
    let stale = reads.stale().map_or_else(String::new, |share| {
        with_unit(&share, MetricUnit::Number, Stat::Rate)
    });
    format!(
        "{location}\n  stale reads        {stale}\n  read p50           {}\n  write visible p50  \
         {p50}\n  write visible p95  {p95}\n  write visible p99  {p99}\n",
        time(reads.latency(0.5))
    )
}
