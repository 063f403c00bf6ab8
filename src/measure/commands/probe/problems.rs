//! Sanity checks that flag unreliable or unusable probe results.

use itertools::Itertools;

use edgelag_cli::failure::CliError;
use edgelag_cli::output::print_message;

use super::measurement::READERS;
use super::operation::{Measurement, TimedOperation, Value};
use super::process::ProcessError;
use crate::args::ProbeArgs;

/// Warn if more than this fraction of reads start late. Every machine has a few late reads, and
/// they barely affect the results.
const MAX_LATE_FRACTION: f64 = 0.1;

/// Warns about failed operations and missing values. Each warning includes a count and the first
/// occurrence.
pub(super) fn warn_bad_responses(measurement: &Measurement, args: &ProbeArgs) {
    warn_failures(&measurement.writes(), "writes");

    for location in args.get.iter().map(|get| &get.location).unique() {
        let reads = measurement.reads_at(location);
        warn_failures(&reads, &format!("reads at {location}"));
        warn_missing_values(&reads, location);
    }
}

fn warn_failures(operations: &[&TimedOperation], name: &str) {
    let mut failures = Vec::new();
    for operation in operations {
        match &operation.end {
            // An interrupt isn't a store failure.
            Ok(_) | Err(ProcessError::Interrupted) => {}
            Err(failure) => failures.push(failure),
        }
    }

    if let Some(first) = failures.first() {
        print_message(&format!(
            "warning: {} of {} {name} failed; the first {first}",
            failures.len(),
            operations.len()
        ));
    }
}

fn warn_missing_values(reads: &[&TimedOperation], location: &str) {
    let mut outputs = Vec::new();
    for read in reads {
        if let Value::Missing { output } = &read.value {
            outputs.push(output);
        }
    }

    if let Some(first) = outputs.first() {
        print_message(&format!(
            "warning: {} of {} reads at {location} found no value; the first printed {first:?}\n  \
             = note: the store has lost the key, or --get reports errors with exit code 0",
            outputs.len(),
            reads.len()
        ));
    }
}

/// Warns if too many reads started late or were skipped. When a busy machine or earlier reads hold
/// up the schedule, the probe undersamples the store's slow periods.
pub(super) fn warn_late_reads(measurement: &Measurement) {
    let due = measurement.scheduled_reads;
    let late = due.saturating_sub(measurement.on_time_reads);

    // Always allow one late read, which scheduling jitter or a signal can cause on any machine.
    if late > 1 && late as f64 > due as f64 * MAX_LATE_FRACTION {
        print_message(&format!(
            "warning: {late} of {due} reads were late or not sent, so the results may be wrong\n  \
             = note: this machine is too busy, or --get takes more than {READERS} times \
             --read-every\n  = help: raise --read-every, or use an idle machine"
        ));
    }
}

/// Warns if the run ended before all planned writes were sent. Writes are sequential, so slow ones
/// can push the rest past the deadline.
pub(super) fn warn_unsent_writes(measurement: &Measurement, planned: u32) {
    let sent = measurement.writes().len();
    if sent < planned as usize {
        print_message(&format!(
            "warning: {sent} of {planned} writes sent: --put takes too long for --write-every"
        ));
    }
}

/// Fails if no write succeeded after setup. Without a newer version, no read could be stale,
/// regardless of how the store behaves.
pub(super) fn check_writes(measurement: &Measurement) -> Result<(), CliError> {
    if any_succeeded(&measurement.writes()) {
        return Ok(());
    }
    Err(CliError::user(
        "nothing was measured: no write succeeded after the first value",
    ))
}

/// Fails unless every location had at least one successful read.
pub(super) fn check_reads(measurement: &Measurement, args: &ProbeArgs) -> Result<(), CliError> {
    for get in &args.get {
        if !any_succeeded(&measurement.reads_at(&get.location)) {
            return Err(CliError::user(format!(
                "nothing was measured at {}: no read succeeded",
                get.location
            )));
        }
    }
    Ok(())
}

fn any_succeeded(operations: &[&TimedOperation]) -> bool {
    operations.iter().any(|operation| operation.end.is_ok())
}
