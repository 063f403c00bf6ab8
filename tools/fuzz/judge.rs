//! The conditions that every input must meet.

use std::fmt;
use std::panic::{self, AssertUnwindSafe};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use edgelag_core::base::SourceFile;
use edgelag_core::case::{Case, MetricName};
use edgelag_experiment::{run, summarise};
use edgelag_scenario::{Scenario, Setting, load};
use edgelag_world::Execution;

use crate::corpus::Input;

/// CPU time limit of a check.
const MOST_TIME: Duration = Duration::from_secs(5);
/// Memory limit of a check in KiB.
const MOST_MEMORY: u64 = 256 << 10;
/// Scenarios with more operations are not run.
const MOST_OPERATIONS: f64 = 50_000.0;
/// Scenarios with more keys are not run: allocating a hundred million keys takes seconds.
const MOST_KEYS: usize = 5_000_000;
/// A run is cancelled after this CPU time, and must end soon.
const TIME_OF_A_RUN: Duration = Duration::from_secs(10);
/// After this CPU time the input counts as hanging and the process ends.
const HANGS: Duration = Duration::from_mins(2);

/// A violation.
pub(crate) struct Finding {
    pub(crate) what: String,
}

/// The message of the last panic of any thread.
static PANIC: Mutex<String> = Mutex::new(String::new());

/// Checks inputs and records the worst measurements.
pub(crate) struct Judge {
    checks: u64,
    accepted: u64,
    runs: u64,
    longest_check: Duration,
    most_memory: u64,
    /// The current input and the CPU time at its start, for the thread that ends the process if it
    /// hangs.
    now: Arc<Mutex<Option<(Duration, String, Input)>>>,
}

impl Judge {
    pub(crate) fn new() -> Judge {
        panic::set_hook(Box::new(|info| {
            if let Ok(mut told) = PANIC.lock() {
                *told = info.to_string().replace('\n', " ");
            }
        }));
        let now: Arc<Mutex<Option<(Duration, String, Input)>>> = Arc::default();
        let seen = now.clone();
        std::thread::spawn(move || {
            loop {
                std::thread::sleep(Duration::from_secs(1));
                let Ok(now) = seen.lock() else { return };
                if let Some((begun, name, input)) = &*now
                    && cpu_time() > *begun + HANGS
                {
                    println!("FOUND {name}: hangs\n  input: {}", input.save());
                    std::process::exit(1);
                }
            }
        });
        Judge {
            checks: 0,
            accepted: 0,
            runs: 0,
            longest_check: Duration::ZERO,
            most_memory: 0,
            now,
        }
    }

    /// Records the next input so that a hang can be reported.
    pub(crate) fn begins(&self, name: &str, input: &Input) {
        if let Ok(mut now) = self.now.lock() {
            *now = Some((cpu_time(), name.to_owned(), input.clone()));
        }
    }

    pub(crate) fn runs(&self) -> u64 {
        self.runs
    }

    /// Loads a scenario as `edgelag check` does.
    pub(crate) fn check(&mut self, input: &Input) -> (Option<Scenario>, Option<Finding>) {
        let settings: Vec<_> = input.settings.iter().map(Setting::from_set).collect();
        let files = |name: &str| match input.files.get(name) {
            Some(bytes) => Ok(SourceFile::from(bytes.clone())),
            None => Err("there is no such file".to_owned()),
        };
        self.checks += 1;
        let before = start_memory();
        let begun = cpu_time();
        let loaded = caught(|| match load("fuzzed", &input.text, &settings, &files) {
            Ok(scenario) => {
                scenario.warnings();
                Some(scenario)
            }
            Err(failure) => {
                failure.render_for_terminal(None);
                None
            }
        });
        let time = cpu_time().saturating_sub(begun);
        self.longest_check = self.longest_check.max(time);
        let taken = memory("VmHWM:").saturating_sub(before);
        self.most_memory = self.most_memory.max(taken);
        let found = match &loaded {
            Err(panic) => Some(format!("panic in check: {panic}")),
            _ if time > MOST_TIME => Some(format!("check took {:.1} s", time.as_secs_f64())),
            _ if taken > MOST_MEMORY => Some(format!("check took {} MiB", taken >> 10)),
            _ => None,
        };
        let scenario = loaded.ok().flatten();
        self.accepted += u64::from(scenario.is_some());
        (scenario, found.map(|what| Finding { what }))
    }

    /// Loads a scenario, and runs it if it is valid and small.
    pub(crate) fn check_and_run(&mut self, input: &Input) -> Option<Finding> {
        let (scenario, found) = self.check(input);
        let small = |scenario: &Scenario| {
            let operations = |case: &Case| case.operations() * f64::from(case.trials);
            let mut keys = scenario.cases.iter().flat_map(|case| &case.namespaces);
            scenario.cases.iter().map(operations).sum::<f64>() <= MOST_OPERATIONS
                && keys.all(|namespace| namespace.catalogue.count() <= MOST_KEYS)
        };
        let Some(scenario) = scenario.filter(small) else {
            return found;
        };
        self.runs += 1;
        let begun = cpu_time();
        let ran = caught(|| {
            let outcomes = run(&scenario.cases, 1, Execution::Direct, &|_| {
                cpu_time().saturating_sub(begun) < TIME_OF_A_RUN
            })
            .map_err(|error| error.to_string());
            outcomes.map_or(None, |outcomes| outside(&summarise(&outcomes)))
        });
        let time = cpu_time().saturating_sub(begun);
        let what = match ran {
            Err(panic) => Some(format!("panic in run: {panic}")),
            Ok(Some(row)) => Some(row),
            Ok(None) if time > 2 * TIME_OF_A_RUN => Some(format!(
                "the run stopped only after {:.1} s",
                time.as_secs_f64()
            )),
            Ok(None) => None,
        };
        found.or(what.map(|what| Finding { what }))
    }
}

/// Finds an estimate that is outside its interval or not a number.
fn outside(summary: &edgelag_experiment::Summary) -> Option<String> {
    let wrong = summary.rows().find(|row| {
        let within = row.estimate.interval.is_none_or(|(low, high)| {
            // Allow for rounding.
            let slack = 1e-9 * (1.0 + row.estimate.value.abs());
            low <= row.estimate.value + slack && row.estimate.value <= high + slack
        });
        // Times to recovery may be infinite.
        let may_be_endless =
            row.metric() == MetricName::Recovery && row.estimate.value == f64::INFINITY;
        !(row.estimate.value.is_finite() || may_be_endless) || !within
    })?;
    Some(format!(
        "{}{{op={}}}.{} is {} in {:?}",
        wrong.metric(),
        wrong.op(),
        wrong.stat(),
        wrong.estimate.value,
        wrong.estimate.interval
    ))
}

/// Returns the result of a function, or the message of its panic.
fn caught<T>(act: impl FnOnce() -> T) -> Result<T, String> {
    panic::catch_unwind(AssertUnwindSafe(act)).map_err(|_| {
        PANIC
            .lock()
            .map_or_else(|_| String::new(), |told| told.clone())
    })
}

/// CPU time of all threads of this process, which excludes other programs; 0 if the system does not
/// report it.
fn cpu_time() -> Duration {
    let stat = std::fs::read_to_string("/proc/self/stat").unwrap_or_default();
    // Hundredths of a second in user and in kernel mode, the 12th and 13th field after the name of
    // the program.
    let fields = stat
        .rsplit(')')
        .next()
        .unwrap_or_default()
        .split_whitespace();
    let ticks: u64 = fields
        .skip(11)
        .take(2)
        .filter_map(|field| field.parse::<u64>().ok())
        .sum();
    Duration::from_millis(10 * ticks)
}

/// Resets the peak memory of this process and returns its current memory.
fn start_memory() -> u64 {
    // If the reset fails, only new peaks are measured.
    let _ = std::fs::write("/proc/self/clear_refs", "5");
    memory("VmHWM:")
}

/// A memory statistic of this process in KiB; 0 if the system does not report it.
fn memory(name: &str) -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let peak = status.lines().find_map(|line| line.strip_prefix(name));
    peak.and_then(|peak| peak.trim().strip_suffix(" kB")?.parse().ok())
        .unwrap_or(0)
}

impl fmt::Display for Judge {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        write!(
            formatter,
            "{} checked, {} accepted, {} run; the longest check took {:.2} s, the largest {} MiB",
            self.checks,
            self.accepted,
            self.runs,
            self.longest_check.as_secs_f64(),
            self.most_memory >> 10
        )
    }
}
