//! `edgelag check`: validates a scenario and previews the run without simulating it.

use std::cmp::Ordering;

use edgelag_model::case::{Case, ClientGroup, Rounds};
use edgelag_report::{describe_sample, exact_time, with_separators};
use edgelag_scenario::text::escape;

use crate::args::CheckArgs;
use crate::failure::CliError;
use crate::output::{pluralize, print, print_scenario};
use crate::source::{LoadRequest, LoadedScenario};

/// Loads the cases that `run` would simulate and prints a summary of the work involved. With
/// `--resolved`, prints the resolved scenario instead.
pub(super) fn check(args: &CheckArgs) -> Result<(), CliError> {
    let request = LoadRequest::new(&args.cases)?;
    if args.resolved {
        // Print the resolved values before validating, since they help diagnose any error.
        print_scenario(&request.annotated_toml()?)?;
        return request.load().map(drop);
    }

    let LoadedScenario { name, scenario, .. } = request.load()?.with_remaining_warnings();

    let mut lines = vec![format!("{name}: valid")];
    if !scenario.title.is_empty() {
        lines.push(scenario.title.clone());
    }
    lines.push(describe_run(&scenario.cases));
    lines.push(describe_work(&scenario.cases));
    lines.extend(describe_sampling(&scenario.cases));
    if let Some(search) = &scenario.search {
        let setting = escape(&search.setting);
        lines.push(format!(
            "this is the first of about ten steps of the search for `{setting}`"
        ));
    }

    if let Some(placements) = &scenario.placements {
        let count = with_separators(placements.count as f64);
        lines.push(format!(
            "a search among {count} placements starts from this one"
        ));
    }

    for case in scenario.cases.iter().filter(|case| !case.label.is_empty()) {
        lines.push(format!("  {}", case.label));
    }
    print(&format!("{}\n", lines.join("\n")))
}

fn describe_run(cases: &[Case]) -> String {
    format!(
        "seed {} · {} · {} · {} operations/s in total",
        format_range(cases.iter().map(|case| case.seed), |seed| seed.to_string()),
        pluralize(cases.len(), "case"),
        format_location_count(cases),
        format_range(cases.iter().map(operations_per_second), with_separators),
    )
}

/// Describes the trials per case and the total operations to simulate. Both can be ranges, since
/// trials run in rounds and a case may stop as early as the first (pilot) round.
fn describe_work(cases: &[Case]) -> String {
    let rounds = || {
        cases
            .iter()
            .flat_map(|case| [case.plan.rounds.pilot(), case.plan.rounds.last()])
    };
    let operations = |trials: fn(Rounds) -> u32| {
        let case_operations = |case: &Case| {
            let per_trial = case.simulated_operations() + case.simulated().closed_loop_operations();
            per_trial * f64::from(trials(case.plan.rounds))
        };
        round_to_four_digits(cases.iter().map(case_operations).sum()).ceil()
    };
    let totals = [operations(Rounds::pilot), operations(Rounds::last)];
    let durations = cases.iter().map(|case| case.plan.duration.as_secs_f64());

    format!(
        "{} {} of {} · about {} operations to simulate",
        format_range(rounds().map(f64::from), with_separators),
        if rounds().all(|trials| trials == 1) {
            "trial"
        } else {
            "trials"
        },
        format_range(durations, exact_time),
        format_range(totals.into_iter(), with_separators),
    )
}

fn describe_sampling(cases: &[Case]) -> Option<String> {
    let sample = describe_sample(&Vec::from_iter(cases))?;
    Some(format!("each trial simulates a weighted sample: {sample}"))
}

/// Returns the total operation rate across all client groups and locations, rounded to four
/// significant digits.
fn operations_per_second(case: &Case) -> f64 {
    let rate: f64 = case
        .client_groups
        .iter()
        .map(ClientGroup::operations_per_second)
        .sum();
    round_to_four_digits(rate)
}

fn round_to_four_digits(value: f64) -> f64 {
    format!("{value:.3e}").parse().unwrap_or(value)
}

/// Formats `values` as a range (`3 to 8`), or as one value (`5`) if they're all equal.
fn format_range<T: PartialOrd + Copy>(
    values: impl Iterator<Item = T>,
    format: fn(T) -> String,
) -> String {
    let mut values: Vec<T> = values.collect();
    values.sort_by(|a, b| a.partial_cmp(b).unwrap_or(Ordering::Equal));
    values.dedup();
    match values[..] {
        [] => String::new(),
        [value] => format(value),
        [min, .., max] => format!("{} to {}", format(min), format(max)),
    }
}

/// Formats the per-case location count, such as `5 locations` or `3 to 8 locations`.
fn format_location_count(cases: &[Case]) -> String {
    let count = format_range(
        cases.iter().map(|case| case.locations.len() as f64),
        with_separators,
    );
    let noun = if count == "1" {
        "location"
    } else {
        "locations"
    };
    format!("{count} {noun}")
}
