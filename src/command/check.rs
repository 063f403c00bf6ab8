//! `edgelag check`.

use std::fmt::Write;
use std::time::Duration;

use indicatif::HumanDuration;

use super::args::CheckArgs;
use super::execution;
use super::failure::CliError;
use super::output::{
    count_locations, format_range, pluralize, print, print_message, print_scenario,
};
use super::pilot::{Forecast, estimate};
use super::source::{Loaded, Request};
use edgelag_core::base::format_memory;
use edgelag_core::case::{Case, Population};

pub(super) fn check(args: &CheckArgs) -> Result<(), CliError> {
    let request = Request::of(&args.cases)?;
    if args.resolved {
        return print_scenario(&request.resolved()?);
    }

    let Loaded {
        name,
        scenario,
        warnings,
        ..
    } = request.load()?;
    // Loading has printed only the warnings that the answer of a run would not repeat.
    for warning in scenario.warnings() {
        if !warnings.contains(&warning) {
            print_message(&format!("warning: {warning}"));
        }
    }

    let mut text = format!("{name}: valid\n");
    if !scenario.title.is_empty() {
        let _ = writeln!(text, "{}", scenario.title);
    }
    let trials: u32 = scenario.cases.iter().map(|case| case.trials).sum();
    let _ = writeln!(
        text,
        "seed {} · {} · {} · {} · {} operations/s in total",
        format_range(scenario.cases.iter().map(|case| case.seed)),
        pluralize(scenario.cases.len(), "case"),
        pluralize(trials as usize, "trial"),
        count_locations(scenario.cases.iter()),
        format_range(scenario.cases.iter().map(operations_per_second)),
    );
    let threads = execution::threads(&args.execution_args);
    let Forecast { seconds, bytes } =
        estimate(&execution::plan(&args.execution_args, &scenario), threads);
    let _ = writeln!(
        text,
        "to run it: about {} and {} of memory on {}",
        HumanDuration(Duration::from_secs_f64(seconds.clamp(1.0, 1e9))),
        format_memory(bytes),
        pluralize(threads, "thread")
    );
    for case in scenario.cases.iter().filter(|case| !case.label.is_empty()) {
        let _ = writeln!(text, "  {}", case.label);
    }
    print(&text)
}

/// The rate of all clients at all locations, rounded to three digits.
fn operations_per_second(case: &Case) -> f64 {
    let rate: f64 = case
        .populations
        .iter()
        .map(Population::operations_per_second)
        .sum();
    format!("{rate:.2e}").parse().unwrap_or(rate)
}
