//! `edgelag probe`: measures staleness in a real store by running user-supplied read and write
//! commands.

mod measurement;
mod operation;
mod problems;
mod process;
mod process_tag;

use std::process::ExitCode;

use edgelag_cli::failure::CliError;
use edgelag_cli::output::{display_path, print, print_message};
use edgelag_cli::signals::Signals;
use edgelag_model::case::Unit;
use edgelag_report::format_estimate;
use edgelag_stats::IntervalEstimate;

use crate::args::ProbeArgs;
use crate::history::MeasuredHistory;
use crate::visibility::{Visibility, visibility};
use measurement::Probe;

/// Runs the probe, saves its history to a file, and prints a summary.
pub(crate) fn probe(args: &ProbeArgs) -> Result<ExitCode, CliError> {
    let out = args.force.claim(&args.out)?;

    let signals = Signals::listen()?;
    let probe = Probe::new(args, &signals);
    let first_write = probe.write_first_value();
    if let Some(code) = signals.exit_code() {
        print_message(&format!(
            "interrupted before the measurement; {} may remain in the store",
            probe.key
        ));
        return Ok(ExitCode::from(code));
    }
    let first_write = first_write?;

    print_message(&format!(
        "measuring for {:?}; press Ctrl-C to stop early",
        probe.duration
    ));
    let measurement = probe.measure(first_write);
    let csv = measurement.to_csv(&probe.key);
    out.write(&csv)?;
    print_message(&format!(
        "created {}; {} remains in the store",
        display_path(&args.out),
        probe.key
    ));

    problems::warn_bad_responses(&measurement, args);
    problems::warn_late_reads(&measurement);
    if let Some(code) = signals.exit_code() {
        if problems::check_writes(&measurement).is_ok() {
            // Printing can fail after SIGHUP because the terminal is gone. The results are already
            // saved.
            let _ = print_summary(&csv);
        }
        return Ok(ExitCode::from(code));
    }

    problems::warn_unsent_writes(&measurement, args.writes);
    problems::check_writes(&measurement)?;
    print_summary(&csv)?;
    problems::check_reads(&measurement, args)?;
    Ok(ExitCode::SUCCESS)
}

/// Prints a summary for each location. Works from the serialized CSV so that the numbers match what
/// `edgelag validate` later computes from the file.
fn print_summary(csv: &str) -> Result<(), CliError> {
    let history = MeasuredHistory::read(csv).map_err(CliError::user)?;
    let locations = visibility(&history).map_err(CliError::user)?;

    if locations.is_empty() {
        return Ok(());
    }

    let mut text = String::new();
    for (location, reads) in &locations {
        text.push_str(&format_summary(location, reads));
    }
    text.push_str("Intervals: 95% confidence\n");
    print(&text)
}

/// Formats one location's stale-read rate, median read latency, and time to visibility.
fn format_summary(location: &str, reads: &Visibility) -> String {
    let stale = match reads.stale_rate() {
        Some(rate) => format_estimate(&rate, Unit::Fraction),
        None => String::new(),
    };
    let latency = format_seconds(reads.latency(0.5));

    let mut text = format!("{location}\n");
    text.push_str(&format!("  stale reads        {stale}\n"));
    text.push_str(&format!("  read p50           {latency}\n"));
    for (percentile, q) in [("p50", 0.5), ("p95", 0.95), ("p99", 0.99)] {
        let delay = format_delay(reads, q);
        text.push_str(&format!("  write visible {percentile}  {delay}\n"));
    }
    text
}

/// Formats the bounds on time to visibility at quantile `q`.
fn format_delay(reads: &Visibility, q: f64) -> String {
    match reads.time_to_visibility(q) {
        (0.0, f64::INFINITY) => "needs more writes".to_owned(),
        (0.0, high) => format!("< {}", format_seconds(high)),
        (low, f64::INFINITY) => format!("> {}", format_seconds(low)),
        (low, high) => format!("{} to {}", format_seconds(low), format_seconds(high)),
    }
}

fn format_seconds(value: f64) -> String {
    let exact = IntervalEstimate {
        value,
        interval: None,
        trials: 1,
        n: 1,
    };
    format_estimate(&exact, Unit::Seconds)
}
