//! The meaning of the symbols in a table.

use super::DecidedRun;
use super::sample::omits_time;
use super::table::{Mark, Table};
use crate::text::numbers::{AT_LEAST, BETWEEN, NOT_SIMULATED, UNCERTAIN};

/// The legend, with only the symbols that occur.
pub(super) fn symbols(run: DecidedRun, tables: &[Table], remarks: &[String]) -> Vec<String> {
    let rows = || tables.iter().flat_map(|table| &table.rows);
    let cells = || rows().flat_map(|row| &row.cells);
    let is_in_remarks = |symbol: &str| {
        let after_space = format!(" {symbol}");
        remarks.iter().any(|remark| remark.contains(&after_space))
    };

    let mut symbols = Vec::new();
    for mark in Mark::ALL {
        let is_in_table =
            rows().any(|row| row.mark == Some(mark)) || cells().any(|cell| cell.mark == Some(mark));
        if is_in_table || is_in_remarks(&mark.symbol().to_string()) {
            symbols.push(format!("{} {}", mark.symbol(), mark.meaning()));
        }
    }

    let prefixes = [
        (UNCERTAIN, "uncertain"),
        (AT_LEAST, meaning_of_at_least(run)),
        (NOT_SIMULATED, "not simulated"),
    ];
    for (prefix, meaning) in prefixes {
        if cells().any(|cell| cell.text.starts_with(prefix)) || is_in_remarks(prefix) {
            symbols.push(format!("{prefix} {meaning}"));
        }
    }

    let mut texts = cells().map(|cell| &cell.text).chain(remarks);
    if texts.any(|text| text.contains(BETWEEN)) {
        symbols.push(format!(
            "x{BETWEEN}y longest time seen, and longest possible"
        ));
    }
    symbols
}

/// Says why times of the run have no upper bound, because a longer duration does not help a sample.
fn meaning_of_at_least(run: DecidedRun) -> &'static str {
    let shown = &run.decision.shown;
    let selections = [&shown.required, &shown.optional, &shown.further];

    let mut is_by_run = false;
    let mut is_by_sample = false;
    for (profile, case) in run.decision.profiles.iter().zip(run.cases()) {
        let mut is_cut_short = profile
            .flows
            .iter()
            .flat_map(|advice| &advice.times)
            .any(|time| time.is_at_least);
        for selection in selections.into_iter().flatten() {
            let parts = profile.namespaces.iter().chain([profile]);
            for value in parts.filter_map(|part| part.value(selection)) {
                is_cut_short |= value.outlasts_run();
                is_by_sample |= value.unseen.is_infinite();
            }
        }

        // Such a sample stops watching after each stretch, long before the run ends.
        if omits_time(case) {
            is_by_sample |= is_cut_short;
        } else {
            is_by_run |= is_cut_short;
        }
    }

    match (is_by_run, is_by_sample) {
        (_, false) => "at least (not over when the run ended)",
        (false, true) => "at least (a sample can miss longer times)",
        (true, true) => "at least (not over when the run ended, or a sample can miss longer times)",
    }
}
