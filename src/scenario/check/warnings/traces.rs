//! Warns about traces that are only partially replayed or probably misinterpreted.

use edgelag_base::Time;
use edgelag_model::case::{Trace, TraceCounts};
use edgelag_model::workload::MANY_ROWS;

use crate::text::escape;

/// Maximum number of ignored columns to list in a warning.
const MAX_LISTED_COLUMNS: usize = 20;

/// Column names in a warning are truncated to this many characters.
const MAX_COLUMN_LENGTH: usize = 40;

/// Returns the warnings for a trace replayed by the client group named `clients`.
pub(crate) fn trace_warnings(clients: &str, trace: &Trace, duration: Time) -> Vec<String> {
    let file = escape(&trace.file);
    let mut warnings = Vec::new();

    warnings.extend(omitted_rows_warning(clients, trace, &file));

    let probable_unit = trace.reader.suggest_unit(trace.start);
    if let Some(unit) = probable_unit {
        warnings.push(format!(
            "the times in `{file}` look like Unix timestamps in {unit}; set unit = \"{unit}\" in \
             `trace`"
        ));
    }

    if let Some(seconds) = trace.coarse_seconds {
        let consequence = if trace.rows.is_some() {
            "so rows with the same time are spread evenly; if the times are exact, set \
             resolution = \"0s\" in `trace`"
        } else {
            "which distorts short staleness; set a shorter duration, so that the rows fit into \
             memory and can be spread"
        };
        warnings.push(format!(
            "all times in `{file}` are multiples of {seconds} s, {consequence}"
        ));
    }

    // Skip short traces. They are usually handwritten, so per-row TTLs and an early end are likely
    // deliberate.
    if trace.counts.rows >= MANY_ROWS as u64 {
        warnings.extend(row_ttls_warning(&trace.counts, &file));
        // Skip this warning if a wrong time unit could explain why the trace ends early.
        if probable_unit.is_none() {
            warnings.extend(early_end_warning(&trace.counts, duration, &file));
        }
    }

    warnings.extend(ignored_columns_warning(&trace.ignored_columns, &file));
    warnings
}

fn omitted_rows_warning(clients: &str, trace: &Trace, file: &str) -> Option<String> {
    let TraceCounts {
        rows,
        after_end: beyond,
        before_start: before,
        invalid: bad,
        other_methods,
        end,
        ..
    } = trace.counts;

    let mut reasons = Vec::new();
    if bad > 0 {
        reasons.push(format!(
            "{bad} cannot be replayed and {} skipped",
            is_or_are(bad)
        ));
    }
    if other_methods > 0 {
        reasons.push(format!(
            "{other_methods} {} for other methods than reads and writes, such as OPTIONS",
            is_or_are(other_methods)
        ));
    }
    if before > 0 {
        reasons.push(format!(
            "{before} {} before the start of a trial",
            is_or_are(before)
        ));
    }
    if beyond > 0 {
        reasons.push(format!(
            "{beyond} {} after the end of the trial",
            is_or_are(beyond)
        ));
    }
    if reasons.is_empty() {
        return None;
    }

    let total_rows = rows + beyond + before + bad + other_methods;
    let mut warning = format!(
        "clients `{clients}` replay {rows} of the {total_rows} rows of `{file}`: {}",
        reasons.join(", ")
    );
    if let Some(first_bad) = &trace.first_row_error {
        warning.push_str(&format!("; the first: {}", escape(first_bad)));
    }
    // A duration that cuts off most of the trace was probably inherited from a preset.
    if beyond > rows {
        let seconds = seconds_to_cover(end);
        warning.push_str(&format!(
            "; to replay all rows, set duration = \"{seconds}s\""
        ));
    }
    Some(warning)
}

fn is_or_are(count: u64) -> &'static str {
    if count == 1 { "is" } else { "are" }
}

/// Warns if more than 1% of rows override the cache TTL.
fn row_ttls_warning(counts: &TraceCounts, file: &str) -> Option<String> {
    let TraceCounts { rows, with_ttl, .. } = *counts;
    if with_ttl * 100 <= rows {
        return None;
    }
    Some(format!(
        "{with_ttl} of the {rows} rows of `{file}` set a TTL, which overrides the cache TTL; to \
         compare cache TTLs, remove or rename the column"
    ))
}

/// Warns if the trace ends before the trial's halfway point.
fn early_end_warning(counts: &TraceCounts, duration: Time, file: &str) -> Option<String> {
    let end = seconds_to_cover(counts.last_replayed_at);
    let duration = whole_seconds(duration);
    if end >= duration / 2 {
        return None;
    }
    Some(format!(
        "`{file}` ends after {end} s, but the duration is {duration} s: rates and costs are \
         averages over this period; set duration = \"{end}s\""
    ))
}

/// Returns the shortest trial duration, in whole seconds, that includes a row at `time`.
fn seconds_to_cover(time: Time) -> u64 {
    whole_seconds(time) + 1
}

fn whole_seconds(time: Time) -> u64 {
    time.as_nanos() / 1_000_000_000
}

fn ignored_columns_warning(columns: &[String], file: &str) -> Option<String> {
    if columns.is_empty() {
        return None;
    }

    let mut names = Vec::new();
    for column in columns.iter().take(MAX_LISTED_COLUMNS) {
        let shortened: String = column.chars().take(MAX_COLUMN_LENGTH).collect();
        names.push(format!("`{}`", escape(&shortened)));
    }
    let mut list = names.join(", ");
    if columns.len() > MAX_LISTED_COLUMNS {
        list.push_str(&format!(" and {} more", columns.len() - MAX_LISTED_COLUMNS));
    }

    let mut warning = if columns.len() == 1 {
        format!("the column {list} of `{file}` is ignored")
    } else {
        format!("the columns {list} of `{file}` are ignored")
    };
    if columns.iter().any(|column| column == "ttl") {
        warning.push_str(": the namespace has no edge cache");
    }
    Some(warning)
}
