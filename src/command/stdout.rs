//! Formats the results of a run for standard output.

use std::path::Path;

use super::args::OutputArgs;
use super::output::{count_locations, display_path, format_range, pluralize};
use super::terminal::results_width;
use edgelag_core::base::Time;
use edgelag_core::case::Case;
use edgelag_experiment::CaseRun;
use edgelag_report::{
    Bundle, PAGE, details, every_difference, every_estimate, overview, reasons, sentences,
};

/// The results as text: the answer, a table, its reasons, and on request the details.
pub(super) fn to_text(args: &OutputArgs, bundle: &Bundle, out: &Path, files: usize) -> String {
    let (report, width) = (&bundle.report(), results_width());
    let table = if report.summary.is_empty() {
        String::new()
    } else {
        overview(report, width)
    };
    let mut further = reasons(report);
    let mut parts = vec![sentences(report).join("\n"), table];
    further.extend(args.verbose.then(|| details(report)).into_iter().flatten());
    parts.extend(further.iter().map(|part| part.to_text(width)));
    if args.verbose {
        parts.push(every_estimate(report, width));
        parts.extend(
            report
                .comparison
                .map(|comparison| every_difference(comparison, width)),
        );
    }
    parts.extend(
        bundle
            .results
            .case_runs
            .first()
            .map(|first| run_description(bundle, first)),
    );
    parts.retain(|part| !part.is_empty());
    let (folder, page) = (display_path(out), display_path(&out.join(PAGE)));
    format!(
        "{}\n{files} files written to {folder}\nReport: {page}\n",
        parts.join("\n\n")
    )
}

/// The title of the scenario, and what has been run.
fn run_description(bundle: &Bundle, first: &CaseRun) -> String {
    let (scenario, case_runs) = (bundle.scenario, &bundle.results.case_runs);
    let title = if scenario.title.is_empty() {
        String::new()
    } else {
        format!("{}\n", scenario.title)
    };
    let cases = || case_runs.iter().map(|run| run.case(&scenario.cases));
    let seconds = |time: fn(&Case) -> Time| {
        format_range(cases().map(|case| time(case).as_nanos() as f64 / 1e9))
    };
    let count = |trials: u32| pluralize(trials as usize, "trial");
    let trials = match bundle.comparison {
        None => count(case_runs.iter().map(|run| run.trials).sum()),
        Some(_) => format!(
            "{} × {}",
            pluralize(case_runs.len(), "variant"),
            count(first.trials)
        ),
    };
    let is_replay = cases()
        .flat_map(|case| &case.populations)
        .all(|clients| clients.trace.is_some());
    let replay = if is_replay && first.trials > 1 {
        "\nAll trials replay the same trace, so ± does not cover variation of the traffic."
    } else {
        ""
    };
    format!(
        "{title}seed {} · {trials} of {} s, including {} s warm-up · {}{replay}",
        format_range(cases().map(|case| case.seed)),
        seconds(|case| case.horizon),
        seconds(|case| case.warmup),
        count_locations(cases()),
    )
}
