//! The conditions that every input must meet.

use std::fmt;
use std::panic::{self, AssertUnwindSafe};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use edgelag_core::base::SourceFile;
use edgelag_core::case::MetricName;
use edgelag_experiment::{Summary, run, summarise};
use edgelag_scenario::{Scenario, Setting, load};
use edgelag_world::Execution;

use crate::corpus::Input;
use crate::process::{cpu_time, peak_memory_kib, reset_peak_memory};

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

impl Finding {
    /// Saves the input that caused it, and adds where.
    pub(crate) fn with_input(self, input: &Input) -> Finding {
        let what = format!("{}\n  input: {}", self.what, input.save());
        Finding { what }
    }
}

/// The outcome of loading an input.
pub(crate) struct Checked {
    /// `None` if the input is refused.
    scenario: Option<Scenario>,
    pub(crate) finding: Option<Finding>,
}

/// The input that is being judged.
struct Current {
    name: String,
    input: Input,
    /// The CPU time at its start.
    begun: Duration,
}

/// The message of the last panic of any thread.
static PANIC: Mutex<String> = Mutex::new(String::new());

/// Checks inputs and records the worst measurements.
#[derive(Default)]
pub(crate) struct Judge {
    checks: u64,
    accepted: u64,
    runs: u64,
    longest_check: Duration,
    most_memory_kib: u64,
    /// Shared with the thread that watches for hangs.
    current: Arc<Mutex<Option<Current>>>,
}

impl Judge {
    /// Takes over the panics of this process, and starts to watch for hangs.
    pub(crate) fn new() -> Judge {
        panic::set_hook(Box::new(|info| {
            if let Ok(mut message) = PANIC.lock() {
                *message = info.to_string().replace('\n', " ");
            }
        }));

        let judge = Judge::default();
        let current = Arc::clone(&judge.current);
        std::thread::spawn(move || exit_on_hang(&current));
        judge
    }

    /// Records the next input so that a hang can be reported.
    pub(crate) fn begins(&self, name: &str, input: &Input) {
        if let Ok(mut current) = self.current.lock() {
            *current = Some(Current {
                name: name.to_owned(),
                input: input.clone(),
                begun: cpu_time(),
            });
        }
    }

    pub(crate) fn runs(&self) -> u64 {
        self.runs
    }

    /// Loads a scenario, and measures the time and the memory that this takes.
    pub(crate) fn check(&mut self, input: &Input) -> Checked {
        reset_peak_memory();
        let memory_before = peak_memory_kib();
        let begun = cpu_time();
        let loaded = caught(|| load_input(input));
        let time = cpu_time().saturating_sub(begun);
        let memory_kib = peak_memory_kib().saturating_sub(memory_before);

        let what = if let Err(panic) = &loaded {
            Some(format!("panic in check: {panic}"))
        } else if time > MOST_TIME {
            Some(format!("check took {:.1} s", time.as_secs_f64()))
        } else if memory_kib > MOST_MEMORY {
            Some(format!("check took {} MiB", memory_kib >> 10))
        } else {
            None
        };
        let scenario = loaded.ok().flatten();

        self.checks += 1;
        self.accepted += u64::from(scenario.is_some());
        self.longest_check = self.longest_check.max(time);
        self.most_memory_kib = self.most_memory_kib.max(memory_kib);
        Checked {
            scenario,
            finding: what.map(|what| Finding { what }),
        }
    }

    /// Loads a scenario, and runs it if it is valid and small.
    pub(crate) fn check_and_run(&mut self, input: &Input) -> Option<Finding> {
        let Checked { scenario, finding } = self.check(input);
        let Some(scenario) = scenario.filter(is_small) else {
            return finding;
        };

        self.runs += 1;
        let finding_of_run = violation_in_run(&scenario).map(|what| Finding { what });
        finding.or(finding_of_run)
    }
}

/// Ends the process as soon as an input takes too long.
fn exit_on_hang(current: &Mutex<Option<Current>>) {
    loop {
        std::thread::sleep(Duration::from_secs(1));
        let Ok(current) = current.lock() else { return };

        if let Some(Current { name, input, begun }) = &*current
            && cpu_time() > *begun + HANGS
        {
            println!("FOUND {name}: hangs\n  input: {}", input.save());
            std::process::exit(1);
        }
    }
}

/// Does what `edgelag check` does, also with warnings and errors.
fn load_input(input: &Input) -> Option<Scenario> {
    let settings: Vec<_> = input.settings.iter().map(Setting::from_set).collect();
    let files = |name: &str| match input.files.get(name) {
        Some(bytes) => Ok(SourceFile::from(bytes.clone())),
        None => Err("there is no such file".to_owned()),
    };

    match load("fuzzed", &input.text, &settings, &files) {
        Ok(scenario) => {
            scenario.warnings();
            Some(scenario)
        }
        Err(failure) => {
            failure.render_for_terminal(None);
            None
        }
    }
}

fn is_small(scenario: &Scenario) -> bool {
    let cases = &scenario.cases;
    let operations: f64 = cases
        .iter()
        .map(|case| case.operations() * f64::from(case.trials))
        .sum();
    let has_few_keys = cases
        .iter()
        .flat_map(|case| &case.namespaces)
        .all(|namespace| namespace.catalogue.count() <= MOST_KEYS);

    operations <= MOST_OPERATIONS && has_few_keys
}

/// Runs a scenario, and describes what went wrong. A run that ends with an error is no violation.
fn violation_in_run(scenario: &Scenario) -> Option<String> {
    let begun = cpu_time();
    let ran = caught(|| {
        let outcomes = run(&scenario.cases, 1, Execution::Direct, &|_| {
            cpu_time().saturating_sub(begun) < TIME_OF_A_RUN
        });
        match outcomes {
            Ok(outcomes) => impossible_estimate(&summarise(&outcomes)),
            Err(error) => {
                // Its message must not panic either.
                error.to_string();
                None
            }
        }
    });
    let time = cpu_time().saturating_sub(begun);

    match ran {
        Err(panic) => Some(format!("panic in run: {panic}")),
        Ok(Some(estimate)) => Some(estimate),
        Ok(None) if time > 2 * TIME_OF_A_RUN => Some(format!(
            "the run stopped only after {:.1} s",
            time.as_secs_f64()
        )),
        Ok(None) => None,
    }
}

/// Describes the first estimate that is outside its interval or not a number.
fn impossible_estimate(summary: &Summary) -> Option<String> {
    for row in summary.rows() {
        let value = row.estimate.value;
        let interval = row.estimate.interval;

        // Times to recovery may be infinite.
        let is_endless_recovery = row.metric() == MetricName::Recovery && value == f64::INFINITY;
        let is_number = value.is_finite() || is_endless_recovery;

        // Allow for rounding.
        let slack = 1e-9 * (1.0 + value.abs());
        let is_within =
            interval.is_none_or(|(low, high)| low <= value + slack && value <= high + slack);

        if !(is_number && is_within) {
            let name = format!("{}{{op={}}}.{}", row.metric(), row.op(), row.stat());
            return Some(format!("{name} is {value} in {interval:?}"));
        }
    }
    None
}

/// Returns the result of a function, or the message of its panic.
fn caught<T>(act: impl FnOnce() -> T) -> Result<T, String> {
    if let Ok(result) = panic::catch_unwind(AssertUnwindSafe(act)) {
        return Ok(result);
    }
    let message = PANIC.lock().unwrap_or_else(PoisonError::into_inner);
    Err(message.clone())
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
            self.most_memory_kib >> 10
        )
    }
}
