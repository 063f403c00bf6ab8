//! Writes the summary's verdict: whether the thresholds pass, which case wins, or what a search
//! found.

use itertools::Itertools;

use edgelag_base::words::pluralize;
use edgelag_experiment::{
    Check, InconclusiveReason, MetricValue, MissingReason, SearchAttempt, Solution, Solutions,
    Status, Storm, StormCause, UntestedReason,
};
use edgelag_model::case::{Case, MetricKey, Objective, Resource, TrafficStream};
use edgelag_scenario::SearchNumber;
use edgelag_scenario::text::escape;

use super::DecidedRun;
use super::claims::{Claim, is_plural};
use super::headline::Writer;
use super::matrix::CellId;
use super::names::{baseline_rate, series_name, setting_name, with_space_before_unit};
use super::rows::MetricRole;
use super::setup::format_rate;
use super::text::list;
use crate::text::format::capitalized;
use crate::text::numbers::{is_uncertain, limit};

/// The verdict line lists at most this many solutions, best first. The rest appear only in the
/// table.
const MAX_SOLUTIONS: usize = 6;

impl Writer<'_> {
    /// Returns the verdict lines, most important first. Returns no lines if the run has no threshold,
    /// objective, or search, and no problem (such as overload) to report.
    pub(super) fn verdict(&mut self) -> Vec<String> {
        let decision = self.run.decision;
        match (&decision.solutions, decision.objective) {
            (Some(solutions), _) => self.search_lines(solutions),
            _ if self.run.is_single_case() => self.single_case_lines(),
            (None, Some(objective)) if !decision.chosen.is_empty() => {
                self.objective_lines(objective)
            }
            _ if decision.verdict.is_some() => self.threshold_lines(),
            (None, objective) => {
                let unranked = objective.and_then(|objective| unranked_line(self.run, objective));
                unranked
                    .into_iter()
                    .chain(self.obstacle_line(true))
                    .collect()
            }
        }
    }

    fn single_case_lines(&mut self) -> Vec<String> {
        let run = self.run;
        let assessment = &run.candidate(0).assessment;
        let tightest = assessment.tightest().filter(|_| !assessment.is_ruled_out());

        let Some(tightest) = tightest else {
            let obstacle = match run.decision.verdict {
                Some(status) => self
                    .obstacle(0)
                    .map(|text| format!("{}: {text}", status_label(status))),
                None => self.obstacle_line(true),
            };
            let objective = run.decision.objective.zip(assessment.objective_value());
            let objective = objective.map(|(Objective { selector, .. }, value)| {
                let claim = Claim::new(run, 0, selector, value);
                capitalized(&claim.with_value(&run.number_text(selector.metric, value)))
            });
            return obstacle.into_iter().chain(objective).collect();
        };

        let others = assessment.checks.iter();
        let others = others
            .filter(|&check| check != tightest && check.status != Status::Pass)
            .sorted_by_key(|check| check.status)
            .rev();
        std::iter::once(tightest)
            .chain(others)
            .map(|check| {
                format!(
                    "{}: {}",
                    status_label(check.status),
                    self.describe_check(0, check)
                )
            })
            .unique()
            .collect()
    }

    fn threshold_lines(&mut self) -> Vec<String> {
        let run = self.run;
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
            lines.extend(closest.map(|case| self.describe_rejection(case)));
        }
        lines
    }

    fn objective_lines(&mut self, objective: &Objective) -> Vec<String> {
        let run = self.run;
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

        // The objective is the first row.
        let cells = chosen.iter().map(|&entry| CellId { series: 0, entry });
        let mut lines = vec![format!(
            "{superlative} {}{condition}: {} ({})",
            run.title(selection, None),
            run.names.alternatives(&chosen),
            self.quote_in_words(&cells.collect_vec())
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
        lines.extend(rival.map(|case| self.describe_rejection(case)));
        lines
    }

    /// Reports the first `obstacle` that leaves a case's results in doubt without ruling it out.
    pub(super) fn caveat(&mut self) -> Option<String> {
        self.obstacle_line(false)
    }

    /// Reports the first `obstacle` among the cases that are ruled out, or among the others, and names
    /// the cases that share it.
    fn obstacle_line(&mut self, is_ruled_out: bool) -> Option<String> {
        let run = self.run;
        let mut cases = (0..run.decision.candidates.len())
            .filter(|&case| run.candidate(case).assessment.is_ruled_out() == is_ruled_out);
        let (first, text) = cases.find_map(|case| Some((case, self.obstacle(case)?)))?;
        if run.is_single_case() {
            return Some(capitalized(&text));
        }

        // The details in parentheses differ between cases with the same problem.
        let problem = |text: &str| text.split(" (").next().unwrap_or_default().to_owned();
        let mut scratch = Writer::new(run, self.matrix);
        let alike = cases.filter(|&case| {
            scratch
                .obstacle(case)
                .is_some_and(|other| problem(&other) == problem(&text))
        });
        let cases = std::iter::once(first).chain(alike).collect_vec();

        let text = if cases.len() > 1 {
            problem(&text)
        } else {
            text
        };
        Some(format!("With {}, {text}", run.names.alternatives(&cases)))
    }

    fn search_lines(&mut self, solutions: &Solutions) -> Vec<String> {
        let name = setting_name(&solutions.name);
        let [solution] = &solutions.all[..] else {
            return self.multi_search_lines(solutions);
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
            Some(best) => self.describe_solution(solutions, solution, best),
            None if solution.status == Status::Inconclusive
                && solution.lowest == solution.highest =>
            {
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
            lines.push(self.describe_attempt(&number(&attempt.value), attempt));
        }
        lines
    }

    fn multi_search_lines(&mut self, solutions: &Solutions) -> Vec<String> {
        let run = self.run;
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

        if let Some(status) = run.decision.verdict.filter(|&it| it != Status::Pass) {
            lines[0] = format!(
                "{}: {}",
                status_label(status),
                lines[0][..1].to_lowercase() + &lines[0][1..]
            );
        }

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
                lines.push(self.describe_attempt(&name, attempt));
            }
        }
        lines
    }

    /// States a search's best value in the user's units: machines in total, or requests per second.
    fn describe_solution(
        &mut self,
        solutions: &Solutions,
        solution: &Solution,
        best: &SearchAttempt,
    ) -> String {
        let value = number(&best.value);
        let obstacle = solution.obstacle.as_ref();
        let undecided = obstacle.filter(|attempt| attempt.has_status(Status::Inconclusive));
        let heading = search_heading(solutions, undecided.is_some());
        let Ok(tested) = &best.outcome else {
            return format!("{heading}: {value}");
        };

        let case = self.run.candidate(tested.case).case();
        match solutions.name.as_str() {
            "machines" if solutions.minimize => {}
            "traffic" if case.closed_loop_clients().next().is_none() => {
                let rate = baseline_rate(case, |stream: &TrafficStream| stream.per_second);
                return format!("{heading}: {value}, or {}", format_rate(rate, "request"));
            }
            _ => return format!("{heading}: {value}"),
        }

        let mut machines = pluralize(&value, "machine");
        let mut totals = Vec::new();
        match &case.namespaces[..] {
            [namespace] if namespace.placement.count() == 1 => {}
            [namespace] => {
                let total = best.value.number * f64::from(namespace.placement.count());
                machines += " per replica";
                totals.push(format!("{total} in total"));
            }
            _ => machines += " per replica",
        }
        if let Some(cost) = self.worst_cell(tested.case, MetricKey::MONTHLY_COST) {
            totals.push(format!("{} a month", self.quote(&[cost])));
        }

        let mut text = match undecided {
            Some(_) => format!("You need at most {machines}"),
            None => format!("You need {machines}"),
        };
        if !totals.is_empty() {
            text += &format!(": {}", totals.join(", "));
        }
        text
    }

    fn describe_attempt(&mut self, name: &str, attempt: &SearchAttempt) -> String {
        match &attempt.outcome {
            Ok(tested) => self.describe_rejection(tested.case),
            Err(reason) => format!("{name} is not allowed: {}", escape(reason)),
        }
    }

    /// Explains why `case` doesn't pass, such as `With TTL 30 s, max staleness is 30.1 s (must be < 30 s)`.
    fn describe_rejection(&mut self, case: usize) -> String {
        let name = self.run.names.name(case);
        let assessment = &self.run.candidate(case).assessment;
        let reason = match assessment.tightest() {
            Some(check) if !assessment.is_ruled_out() => self.describe_check(case, check),
            _ => self.obstacle(case).unwrap_or_default(),
        };
        match assessment.status() {
            Status::Fail => format!("With {name}, {reason}"),
            Status::Inconclusive | Status::Pass => format!("Inconclusive with {name}: {reason}"),
        }
    }

    /// Finds the cell with the worst value of `metric` in `case`.
    fn worst_cell(&self, case: usize, metric: MetricKey) -> Option<CellId> {
        let matrix = self.matrix;
        let rows = matrix.series.iter().positions(|series| {
            series.metric() == metric && !matches!(series.role, MetricRole::Derived(_))
        });
        let entries = matrix.entries.iter().positions(|entry| entry.case == case);
        rows.cartesian_product(entries.collect_vec())
            .map(|(series, entry)| CellId { series, entry })
            .filter(|&id| matrix.cell(id).value.is_ok())
            .max_by(|&a, &b| matrix.cell(a).cmp_badness(matrix.cell(b)))
    }

    /// Describes the problem, if any, that invalidates a case's results: an exceeded system limit, an
    /// overload, busy servers whose capacity is only an assumption, or a queue that sampling can't
    /// reproduce.
    pub(super) fn obstacle(&mut self, case: usize) -> Option<String> {
        let candidate = self.run.candidate(case);
        if let Some(limit) = candidate.assessment.exceeded_limits.first() {
            return Some(format!("the system does not allow {}", escape(&limit.text)));
        }
        if let Some(overload) = &candidate.assessment.overloaded {
            let resource = escape(&overload.resource);
            if overload.follows_incident {
                return Some(format!(
                    "{resource} can't catch up after the incident (overloaded)"
                ));
            }

            let mut details = "overloaded".to_owned();
            let utilization = self.worst_cell(case, MetricKey::UTILIZATION);
            if let Some(id) = utilization.filter(|_| overload.demand.is_some()) {
                let cell = self.matrix.cell(id);
                let value = cell.value.as_ref().ok();
                let cause = value.and_then(|value| self.run.cause(case, &cell.selector, value));
                details += &format!(", at {} of capacity", self.quote(&[id]));
                details.extend(cause.map(|cause| format!("; cause: {cause}")));
            }
            return Some(format!("{resource} can't keep up ({details})"));
        }

        if let Some(servers) = candidate.assumed_servers() {
            return Some(format!(
                "{} are busy, but their capacity is assumed; set your own `concurrency` and `service`",
                escape(servers)
            ));
        }

        let queue = candidate.unmodeled_queue()?;
        let mut reason = format!(
            "a sample can't reproduce {} {}",
            escape(&queue.name),
            queue.reason
        );
        if let Some(cause) = candidate.fast_forward_obstacle() {
            reason += &format!(", and time can't be skipped because {}", cause.reason());
        }
        Some(reason + "; raise --effort, and leave `sample` and `trials` unset")
    }

    /// States a threshold check's value, its limit, and its main cause. Adds the confidence interval
    /// if the value is uncertain, and advice if the check is inconclusive.
    pub(super) fn describe_check(&mut self, case: usize, check: &Check) -> String {
        let (run, matrix) = (self.run, self.matrix);
        let selector = &check.threshold.selector;
        let metric = selector.metric;
        let requirement = format!("must be {}", limit(&check.threshold));

        let mut rows = matrix.series.iter();
        let row = rows.position(|series| series.role == MetricRole::Threshold(&check.threshold));
        self.quoted.extend(row.and_then(|series| {
            let mut ids = (0..matrix.entries.len()).map(|entry| CellId { series, entry });
            ids.find(|&id| {
                matrix.entries[id.entry].case == case && matrix.cell(id).value == check.value
            })
        }));

        let value = match &check.value {
            Ok(value) => value,
            Err(MissingReason::Untested(UntestedReason::Queue)) => {
                return self.obstacle(case).unwrap_or_default();
            }
            Err(missing) => {
                return format!(
                    "{} unknown ({requirement}): {}",
                    run.title(selector, None),
                    describe_missing(*missing, metric, run.candidate(case).case())
                );
            }
        };

        let mut remarks = Vec::new();
        if check.status == Status::Inconclusive || is_uncertain(metric, value) {
            let range = run.undecided_range(metric, value);
            remarks.extend(range.map(|range| match range.strip_prefix("≤ ") {
                Some(bound) => format!("up to {bound} possible"),
                None => format!("95% CI {range}"),
            }));
        }
        remarks.push(requirement);
        if check.status == Status::Fail || metric == MetricKey::UTILIZATION {
            let cause = run.cause(case, selector, value);
            remarks.extend(cause.map(|cause| format!("cause: {cause}")));
        }

        let claim = Claim::new(run, case, selector, value);
        let mut text = claim.with_value(&run.number_text(metric, value));
        text += &format!(" ({})", remarks.join("; "));
        text.extend(advice(run, case, check, value).map(|advice| format!("; {advice}")));
        text
    }
}

fn status_label(status: Status) -> &'static str {
    match status {
        Status::Pass => "PASS",
        Status::Inconclusive => "INCONCLUSIVE",
        Status::Fail => "FAIL",
    }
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

/// Says how to resolve `check`, if it is inconclusive.
fn advice(run: &DecidedRun, case: usize, check: &Check, value: &MetricValue) -> Option<String> {
    let candidate = run.candidate(case);
    let text = match check.inconclusive_reason? {
        InconclusiveReason::NotGuaranteed if check.threshold.selector.metric.is_maximum() => {
            "no run can prove a maximum, so limit a percentile"
        }
        InconclusiveReason::NotGuaranteed => "nothing rules it out, so set a limit above zero",
        _ if value.is_unbounded() => "the trials are too short, so set a longer `duration`",
        // A case stops running trials once any threshold fails, so more effort would change nothing.
        _ if candidate.assessment.status() == Status::Fail => return None,
        _ => match (
            candidate.case().plan.rounds.effort(),
            check.effort_to_decide(),
        ) {
            (Some(effort), Some(factor)) => {
                return Some(format!("try --effort {}", factor * effort));
            }
            (Some(_), None) => "more effort is unlikely to decide it",
            (None, _) => "raise or remove `trials`",
        },
    };
    Some(text.to_owned())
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

fn number(value: &SearchNumber) -> String {
    with_space_before_unit(&escape(&value.text))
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
