//! Writes the summary's verdict: whether the thresholds pass, which case wins, or what a search
//! found.

use itertools::Itertools;

use edgelag_experiment::{
    Check, InconclusiveReason, MissingReason, SearchAttempt, Solution, Solutions, Status, Storm,
    StormCause, UntestedReason,
};
use edgelag_model::case::{Case, MetricKey, Objective, Resource};
use edgelag_scenario::SearchNumber;
use edgelag_scenario::text::escape;

use super::DecidedRun;
use super::names::{series_name, setting_name, with_space_before_unit};
use super::text::list;
use crate::text::format::capitalized;
use crate::text::numbers::{amount_with_digits, limit, percent, range};

/// The verdict line lists at most this many solutions, best first. The rest appear only in the
/// table.
const MAX_SOLUTIONS: usize = 6;

/// Returns the verdict lines, most important first. Returns no lines if the run has no threshold,
/// objective, or search, and no problem (such as overload) to report.
pub(super) fn lines(run: &DecidedRun) -> Vec<String> {
    let decision = run.decision;
    match (&decision.solutions, decision.objective) {
        (Some(solutions), _) => search_lines(run, solutions),
        _ if run.is_single_case() => single_case_lines(run),
        (None, Some(objective)) if !decision.chosen.is_empty() => objective_lines(run, objective),
        _ if decision.verdict.is_some() => threshold_lines(run),
        (None, Some(objective)) => unranked_line(run, objective)
            .into_iter()
            .chain(obstacle_lines(run))
            .collect(),
        _ => obstacle_lines(run),
    }
}

fn status_label(status: Status) -> &'static str {
    match status {
        Status::Pass => "PASS",
        Status::Inconclusive => "INCONCLUSIVE",
        Status::Fail => "FAIL",
    }
}

fn single_case_lines(run: &DecidedRun) -> Vec<String> {
    let assessment = &run.candidate(0).assessment;
    let tightest = match assessment.tightest() {
        Some(tightest) if !assessment.is_ruled_out() => tightest,
        _ if run.decision.verdict.is_none() => {
            return Vec::from_iter(obstacle(run, 0).map(|text| capitalized(&text)));
        }
        _ => {
            let label = status_label(if assessment.is_ruled_out() {
                Status::Fail
            } else {
                Status::Inconclusive
            });
            return Vec::from_iter(obstacle(run, 0).map(|text| format!("{label}: {text}")));
        }
    };

    let mut checks = vec![tightest];
    let others = assessment.checks.iter().filter(|&check| check != tightest);
    checks.extend(
        others
            .filter(|check| check.status != Status::Pass)
            .sorted_by_key(|check| check.status)
            .rev(),
    );

    let line = |check: &Check| {
        format!(
            "{}: {}",
            status_label(check.status),
            describe_check(run, 0, check)
        )
    };
    checks.into_iter().map(line).unique().collect()
}

fn threshold_lines(run: &DecidedRun) -> Vec<String> {
    let decision = run.decision;
    let outcome = decision.verdict.unwrap_or(Status::Inconclusive);
    let passing = decision.with_status(Status::Pass);
    let total = decision.candidates.len();

    // No case was chosen, so any passing case must have an unknown objective value.
    if let Some(objective) = decision.objective
        && !passing.is_empty()
    {
        let label = run.label(&objective.selector, None);
        let cases = if passing.len() == total {
            "case"
        } else {
            "case that passes"
        };
        return vec![format!("INCONCLUSIVE: {label} unknown in every {cases}")];
    }

    let no_case = match total {
        2 => "neither case".to_owned(),
        _ => format!("none of the {total} cases"),
    };
    let mut lines = vec![match passing.len() {
        0 if decision.with_status(Status::Fail).len() == total => {
            format!("FAIL: {no_case} passes")
        }
        0 => format!("{}: {no_case} is known to pass", status_label(outcome)),
        count if count == total => format!("{}: all {total} cases pass", status_label(outcome)),
        count => {
            let verb = if count == 1 { "passes" } else { "pass" };
            let names = run.names.group(&passing);
            format!(
                "{}: {count} of {total} cases {verb}: {names}",
                status_label(outcome)
            )
        }
    }];

    // Put the status that decided the verdict first.
    let mut statuses = [Status::Inconclusive, Status::Fail];
    statuses.sort_by_key(|&status| status != outcome);
    for status in statuses {
        let cases = decision.with_status(status).into_iter();
        let closest =
            cases.min_by(|&a, &b| threshold_usage(run, a).total_cmp(&threshold_usage(run, b)));
        lines.extend(closest.map(|case| describe_rejection(run, &run.names.name(case), case)));
    }
    lines
}

/// Returns how much of its tightest threshold `case` uses up, where 1 is exactly at the limit.
/// Returns 0 if there are no thresholds, and infinity if the case is overloaded or exceeds a system
/// limit.
pub(super) fn threshold_usage(run: &DecidedRun, case: usize) -> f64 {
    let assessment = &run.candidate(case).assessment;
    match assessment.tightest() {
        _ if assessment.is_ruled_out() => f64::INFINITY,
        Some(check) => check.limit_usage,
        None => 0.0,
    }
}

fn objective_lines(run: &DecidedRun, objective: &Objective) -> Vec<String> {
    let decision = run.decision;
    let selection = &objective.selector;
    let is_count = is_plural(&selection.metric.label());
    let superlative = superlative(objective.minimize, is_count);
    let condition = match (decision.verdict, is_count) {
        _ if run.thresholds.is_empty() => "",
        (Some(Status::Pass), false) => " that passes",
        (Some(Status::Pass), true) => " among cases that pass",
        (_, false) => " known to pass",
        (_, true) => " among cases known to pass",
    };

    // Sort best first, because the verdict names only the first case when many are tied.
    let cost = |case: &usize| decision.cost(*case).unwrap_or(f64::INFINITY);
    let mut chosen = decision.chosen.clone();
    chosen.sort_by(|a, b| cost(a).total_cmp(&cost(b)));

    let values = chosen
        .iter()
        .filter_map(|&case| run.candidate(case).assessment.objective_value());
    let mut lines = vec![format!(
        "{superlative} {}{condition}: {} ({})",
        run.title(selection, None),
        run.names.alternatives(&chosen),
        run.range_text(selection.metric, values)
    )];
    lines.extend(unranked_line(run, objective));

    // Explain why a better-scoring case lost. Prefer one that might still pass, then the nearest
    // miss.
    let status = |case: usize| run.candidate(case).assessment.status();
    let rival = decision.rivals().into_iter().min_by(|&a, &b| {
        let by_status = status(a).cmp(&status(b));
        by_status.then(threshold_usage(run, a).total_cmp(&threshold_usage(run, b)))
    });
    // Fall back to an overloaded case. It has no objective value, but it shows where capacity runs
    // out.
    let rival = rival.or_else(|| {
        let mut failed = decision.with_status(Status::Fail).into_iter();
        failed.find(|&case| {
            run.candidate(case).assessment.is_ruled_out() && decision.cost(case).is_none()
        })
    });
    lines.extend(rival.map(|case| describe_rejection(run, &run.names.name(case), case)));
    lines
}

/// Lists the passing cases whose objective value is unknown, since any of them could be the best.
fn unranked_line(run: &DecidedRun, objective: &Objective) -> Option<String> {
    let mut cases = run.decision.with_status(Status::Pass);
    cases.retain(|&case| run.decision.cost(case).is_none());
    if cases.is_empty() {
        return None;
    }

    let label = run.label(&objective.selector, None);
    Some(format!(
        "Not ranked, {label} unknown: {}",
        run.names.group(&cases)
    ))
}

/// Reports the first problem that `obstacle` finds, such as overload, and lists the affected cases.
/// Used for comparisons that have no verdict.
fn obstacle_lines(run: &DecidedRun) -> Vec<String> {
    let cases = 0..run.decision.candidates.len();
    let obstacles: Vec<_> = cases
        .filter_map(|case| Some((case, obstacle(run, case)?)))
        .collect();

    let line = |text: &String| {
        let cases = obstacles
            .iter()
            .filter(|(_, other)| other == text)
            .map(|&(case, _)| case);
        format!("{}: {text}", run.names.group(&cases.collect_vec()))
    };
    obstacles
        .iter()
        .take(1)
        .map(|(_, text)| line(text))
        .collect()
}

fn search_lines(run: &DecidedRun, solutions: &Solutions) -> Vec<String> {
    let name = setting_name(&solutions.name);
    let [solution] = &solutions.all[..] else {
        return multi_search_lines(run, solutions);
    };

    let mut lines = vec![match &solution.best {
        Some(best) if solution.status == Status::Inconclusive => format!(
            "INCONCLUSIVE: {name} {} passes, but the limit is beyond what can be simulated",
            number(&best.value)
        ),
        Some(best) if has_no_limit(solutions, solution) => {
            let direction = if solutions.minimize { "down" } else { "up" };
            format!(
                "No limit found: {name} passes {direction} to {}",
                number(&best.value)
            )
        }
        Some(best) => {
            let is_open = solution
                .obstacle
                .iter()
                .any(|attempt| attempt.has_status(Status::Inconclusive));
            format!(
                "{}: {}",
                search_heading(solutions, is_open),
                format_solution(run, solutions, best)
            )
        }
        None if solution.status == Status::Inconclusive && solution.lowest == solution.highest => {
            format!(
                "INCONCLUSIVE: the search for {name} stopped at {}",
                number(&solution.lowest)
            )
        }
        None => format!(
            "{}: no tested value of {name} from {} to {} {}",
            status_label(solution.status),
            number(&solution.lowest),
            number(&solution.highest),
            if solution.status == Status::Fail {
                "passes"
            } else {
                "is known to pass"
            }
        ),
    }];

    // If nothing passes, `worse_side_obstacle` is a disallowed value that might have passed. Report
    // it first, because the table already shows the nearest miss.
    let mut attempts = [&solution.obstacle, &solution.worse_side_obstacle];
    if solution.best.is_none() {
        attempts.reverse();
    }
    for attempt in attempts.into_iter().flatten() {
        lines.push(describe_attempt(run, &number(&attempt.value), attempt));
    }
    lines
}

fn multi_search_lines(run: &DecidedRun, solutions: &Solutions) -> Vec<String> {
    let sign = if solutions.minimize { 1.0 } else { -1.0 };
    let cost = |solution: &Solution| {
        solution
            .best
            .as_ref()
            .map_or(f64::INFINITY, |best| sign * best.value.number)
    };
    let sorted = solutions
        .all
        .iter()
        .sorted_by(|a, b| cost(a).total_cmp(&cost(b)));

    let mut parts = Vec::new();
    for solution in sorted.clone().take(MAX_SOLUTIONS) {
        let value = match (&solution.best, solution.status) {
            (_, Status::Inconclusive) => "inconclusive".to_owned(),
            (Some(_), _) if has_no_limit(solutions, solution) => "no limit found".to_owned(),
            (Some(best), _) => number(&best.value),
            (None, _) => "none".to_owned(),
        };
        parts.push(format!(
            "{value} with {}",
            series_name(run.scenario, &solution.series)
        ));
    }
    if solutions.all.len() > parts.len() {
        parts.push(format!("{} more", solutions.all.len() - parts.len()));
    }

    let obstacles = solutions.all.iter().flat_map(|solution| &solution.obstacle);
    let is_open = obstacles
        .clone()
        .any(|attempt| attempt.has_status(Status::Inconclusive));
    let mut lines = vec![format!(
        "{}: {}",
        search_heading(solutions, is_open),
        list(&parts)
    )];

    // Explain rejected values here, because the table has only one row per system or variant.
    for solution in sorted {
        let unsolved = match solution.best {
            Some(_) => None,
            None => solution.obstacle.as_ref(),
        };
        for attempt in unsolved.into_iter().chain(&solution.worse_side_obstacle) {
            let name = format!(
                "{} at {}",
                series_name(run.scenario, &solution.series),
                number(&attempt.value)
            );
            lines.push(describe_attempt(run, &name, attempt));
        }
    }
    lines
}

/// Formats a search's best value. For a machine count, appends the monthly cost if it's known.
fn format_solution(run: &DecidedRun, solutions: &Solutions, best: &SearchAttempt) -> String {
    let mut text = number(&best.value);
    if let Ok(tested) = &best.outcome
        && solutions.name == "machines"
    {
        text += " per replica";
        if let Ok(cost) = run.candidate(tested.case).value(MetricKey::MONTHLY_COST) {
            text += &format!(
                ", for {} a month in total",
                run.number_text(MetricKey::MONTHLY_COST, &cost)
            );
        }
    }
    text
}

fn has_no_limit(solutions: &Solutions, solution: &Solution) -> bool {
    let is_zero = solution.best.iter().any(|best| best.value.number == 0.0);
    solution.obstacle.is_none() && !(solutions.minimize && is_zero)
}

/// Builds a heading such as `Longest TTL that passes`. If a better value is inconclusive
/// (`is_open`), the heading says `known to pass` instead.
fn search_heading(solutions: &Solutions, is_open: bool) -> String {
    let name = setting_name(&solutions.name);
    let unit = solutions
        .all
        .first()
        .map_or("1", |solution| solution.lowest.unit);
    let is_count = unit == "1" && is_plural(&name);

    let superlative = match (unit, solutions.minimize) {
        ("s", true) => "Shortest",
        ("s", false) => "Longest",
        _ => superlative(solutions.minimize, is_count),
    };
    let condition = match (is_open, is_count) {
        (true, _) => "known to pass",
        (false, true) => "that pass",
        (false, false) => "that passes",
    };
    format!("{superlative} {name} {condition}")
}

fn superlative(minimize: bool, is_count: bool) -> &'static str {
    match (minimize, is_count) {
        (true, true) => "Fewest",
        (false, true) => "Most",
        (true, false) => "Lowest",
        (false, false) => "Highest",
    }
}

/// Returns true for names such as `machines` and `stale reads`, but not `staleness`.
fn is_plural(name: &str) -> bool {
    name.ends_with('s') && !name.ends_with("ss")
}

fn number(value: &SearchNumber) -> String {
    with_space_before_unit(&escape(&value.text))
}

fn describe_attempt(run: &DecidedRun, name: &str, attempt: &SearchAttempt) -> String {
    match &attempt.outcome {
        Ok(tested) => describe_rejection(run, name, tested.case),
        Err(reason) => format!("{name} is not allowed: {}", escape(reason)),
    }
}

/// Explains why `case` doesn't pass, such as `30 s fails: max staleness 30.1 s (must be < 30 s)`.
fn describe_rejection(run: &DecidedRun, name: &str, case: usize) -> String {
    let assessment = &run.candidate(case).assessment;
    let verb = match assessment.status() {
        Status::Fail => "fails",
        Status::Inconclusive | Status::Pass => "is inconclusive",
    };
    let reason = match assessment.tightest() {
        Some(check) if !assessment.is_ruled_out() => Some(describe_check(run, case, check)),
        _ => obstacle(run, case),
    };
    format!("{name} {verb}: {}", reason.unwrap_or_default())
}

/// Describes the problem, if any, that invalidates a case's results: an exceeded system limit, an
/// overload, busy servers whose capacity is only an assumption, or a queue that sampling can't
/// reproduce.
pub(super) fn obstacle(run: &DecidedRun, case: usize) -> Option<String> {
    let candidate = run.candidate(case);
    if let Some(limit) = candidate.assessment.exceeded_limits.first() {
        return Some(format!("the system does not allow {}", escape(&limit.text)));
    }
    if let Some(overload) = &candidate.assessment.overloaded {
        let outlook = match overload.demand {
            _ if overload.follows_incident => "never catch up after the incident".to_owned(),
            Some(demand) => format!("can't keep up ({} of capacity)", percent(demand)),
            None => "can't keep up".to_owned(),
        };
        return Some(format!(
            "overload, {} {outlook}",
            escape(&overload.resource)
        ));
    }

    if let Some(servers) = candidate.assumed_servers() {
        return Some(format!(
            "{} are busy, but their capacity is assumed; set your own `concurrency` and `service`",
            escape(servers)
        ));
    }

    let queue = candidate.unmodeled_queue()?;
    Some(format!(
        "a sample can't reproduce {} {}; raise --effort, and leave `sample` and `trials` unset",
        escape(&queue.name),
        queue.reason
    ))
}

/// Formats a threshold check's value, confidence interval, and limit. Appends the main cause of a
/// failure, or advice for resolving an inconclusive check.
pub(super) fn describe_check(run: &DecidedRun, case: usize, check: &Check) -> String {
    let selection = &check.threshold.selector;
    let metric = selection.metric;
    let title = run.title(selection, check.value.as_ref().ok());
    let requirement = format!("must be {}", limit(&check.threshold));

    let value = match &check.value {
        Ok(value) => value,
        Err(MissingReason::Untested(UntestedReason::Queue)) => {
            return obstacle(run, case).unwrap_or_default();
        }
        Err(missing) => {
            return format!(
                "{title} unknown ({requirement}): {}",
                describe_missing(*missing, metric, run.candidate(case).case())
            );
        }
    };

    let format_precise = |number| amount_with_digits(metric, number, 1);
    let bounds = match (value.estimate.interval, check.status) {
        (Some((_, high)), Status::Inconclusive) if metric.is_maximum() && high.is_finite() => {
            format!("up to {} possible; ", format_precise(high))
        }
        _ if value.is_guaranteed => "guaranteed; ".to_owned(),
        _ if metric.is_maximum() || value.is_lower_bound || value.is_unbounded() => String::new(),
        (Some((low, high)), Status::Inconclusive) => {
            format!(
                "95% CI {}; ",
                range(&format_precise(low), &format_precise(high))
            )
        }
        _ => match run.interval_text(metric, value).as_str() {
            "" => String::new(),
            interval => format!("95% CI {interval}; "),
        },
    };

    let remark = match (check.status, check.inconclusive_reason) {
        (Status::Fail, _) => run
            .cause(case, selection)
            .map(|cause| format!("; cause: {cause}")),
        (_, Some(InconclusiveReason::NotGuaranteed)) if metric.is_maximum() => {
            Some("; no run can prove a maximum, so limit a percentile".to_owned())
        }
        (_, Some(InconclusiveReason::NotGuaranteed)) => {
            Some("; nothing rules it out, so set a limit above zero".to_owned())
        }
        (_, Some(_)) if value.is_unbounded() => {
            Some("; the trials are too short, so set a longer `duration`".to_owned())
        }
        // Don't suggest a higher `--effort`, because a case stops running trials once any threshold
        // fails.
        _ if run.candidate(case).assessment.status() == Status::Fail => None,
        (_, Some(_)) => Some(match run.candidate(case).case().plan.rounds.effort() {
            Some(effort) => match check.effort_to_decide() {
                Some(factor) => format!("; try --effort {}", factor * effort),
                None => "; more effort is unlikely to decide it".to_owned(),
            },
            None => "; raise or remove `trials`".to_owned(),
        }),
        (_, None) => None,
    };
    let text = run.number_text(metric, value);
    format!(
        "{title} {text} ({bounds}{requirement}){}",
        remark.unwrap_or_default()
    )
}

fn describe_storm(storm: Storm, case: &Case) -> String {
    let (requests, remedies) = match storm.cause {
        StormCause::Retries => ("retries", "a short `queue`, or a longer `timeout`"),
        StormCause::Hedges => ("hedged reads", "or hedge later"),
    };
    format!(
        "a random spike can start a storm of {requests} on {}; add capacity, {remedies}",
        escape(&case.resource_name(Resource::Servers(storm.station)))
    )
}

fn describe_missing(missing: MissingReason, metric: MetricKey, case: &Case) -> String {
    let text = match missing {
        MissingReason::NotSimulated => "the scenario does not simulate it",
        MissingReason::Overloaded => "a queue grows without bound",
        MissingReason::NoPrice => "no price is known",
        MissingReason::NoResponses if metric.is_flow_metric() => "every flow failed",
        MissingReason::NoResponses => "every request failed",
        MissingReason::Untested(reason) => match reason {
            UntestedReason::Writes => "nothing is written",
            UntestedReason::Reads => "nothing is read, so the caches stay empty",
            UntestedReason::Changes => "nothing that the flows read changes after the warm-up",
            UntestedReason::NotExercised => "nothing in the scenario puts it to the test",
            UntestedReason::Incident => "no such operation was measured during a fault or peak",
            UntestedReason::Samples => "some clients are too rare to appear in these trials",
            UntestedReason::Stalls => {
                "these trials are too few to show the rare, long service times"
            }
            UntestedReason::Storm(storm) => return describe_storm(storm, case),
            UntestedReason::Unsteady => {
                "the system is still changing where these trials skip ahead; try a higher --effort"
            }
            UntestedReason::MissedWrites => {
                "it depends on all the writes that a replica misses, which takes a higher --effort"
            }
            UntestedReason::ExistingKeys => {
                "it depends on which keys exist, and that keeps changing; to ask about a period, \
                 set `duration` and `keys.existing`"
            }
            UntestedReason::SteadyState => "incidents take up the whole trial",
            UntestedReason::Queue => "it depends on a queue that the sample can't reproduce",
        },
    };
    text.to_owned()
}
