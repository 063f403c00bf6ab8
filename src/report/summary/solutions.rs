//! The verdict of a search for a setting, in words.

use edgelag_experiment::{Attempt, Solution, Solutions, Status};
use edgelag_scenario::SearchNumber;
use edgelag_scenario::text::escape;

use super::names::{series_name, setting_name, with_space_before_unit};
use super::wording::{Wording, goal_in_brackets};
use crate::text::format::capitalised;

/// One line for each series. A single series also says what limits it.
pub(super) fn lines(wording: &Wording, solutions: &Solutions) -> Vec<String> {
    let mut lines = Vec::new();
    for solution in &solutions.all {
        let headline = headline(solutions, solution);
        if solution.series.is_empty() {
            lines.push(capitalised(&headline));
            lines.extend(solution.obstacle.iter().map(|it| outcome(wording, it)));
            if let Some(last) = &solution.last_inconclusive {
                lines.push(format!(
                    "The values from there to {} are inconclusive, too.",
                    text(last)
                ));
            }
        } else {
            lines.push(format!("{}: {headline}", series_name(&solution.series)));
            let refusal = solution.obstacle.iter().filter(|it| it.outcome.is_err());
            lines.extend(refusal.map(|it| outcome(wording, it)));
        }
        lines.extend(solution.on_worse_side.iter().map(|it| outcome(wording, it)));
    }
    lines
}

fn headline(solutions: &Solutions, solution: &Solution) -> String {
    let name = setting_name(&solutions.name);
    let Some(best) = &solution.best else {
        let range = format!(
            "from {} to {}",
            text(&solution.lowest),
            text(&solution.highest)
        );
        return match solution.status {
            Status::Undecided => {
                format!("inconclusive: no tested value of {name} {range} is known to pass.")
            }
            _ => format!("no tested value of {name} {range} passes."),
        };
    };

    let value = text(&best.value);
    let is_least_possible = solutions.minimize && best.value.number == 0.0;
    if solution.obstacle.is_none() && !is_least_possible {
        return format!("no limit found: {name} {value} still passes.");
    }

    let is_count = best.value.unit == "1" && name.ends_with('s');
    let superlative = match (best.value.unit, solutions.minimize) {
        ("s", true) => "shortest",
        ("s", false) => "longest",
        (_, true) if is_count => "fewest",
        (_, false) if is_count => "most",
        (_, true) => "lowest",
        (_, false) => "highest",
    };
    let passes = match &solution.obstacle {
        Some(next) if next.has_status(Status::Undecided) => "known to pass",
        _ if is_count => "that pass",
        _ => "that passes",
    };
    format!("{superlative} {name} {passes}: {value}.")
}

/// Why a value is no solution.
fn outcome(wording: &Wording, attempt: &Attempt) -> String {
    let value = text(&attempt.value);
    let case = match &attempt.outcome {
        Ok(tested) => tested.case,
        Err(reason) => return format!("{value} is not allowed: {}.", escape(reason)),
    };

    let profile = &wording.decision.profiles[case];
    match (
        &profile.assessment.overloaded,
        profile.assessment.tightest(),
    ) {
        (Some(servers), _) => format!("{value} fails: {} cannot keep up.", escape(servers)),
        (None, Some(check)) if check.status == Status::Misses => {
            let measured = wording.labelled(&[profile], &check.goal.selection);
            format!(
                "{value} fails: {measured} {}.",
                goal_in_brackets(&check.goal)
            )
        }
        (None, Some(check)) => format!("{value} is inconclusive: {}", wording.doubt(case, check)),
        (None, None) => unreachable!("a search has thresholds"),
    }
}

fn text(value: &SearchNumber) -> String {
    with_space_before_unit(&escape(&value.text))
}
