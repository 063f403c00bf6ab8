//! Loads and validates trace files, caching the result for consecutive cases that replay a trace
//! with the same settings.

use std::fmt::Display;
use std::sync::Arc;

use edgelag_base::limits::COMPACT_TRACE_ROWS;
use edgelag_base::{Duration, InputError, LocationIx, Time};
use edgelag_model::case::{Trace, TraceCounts};
use edgelag_model::workload::{
    BadRow, CompactRows, Mix, ReplayedRow, RowBlock, TraceKeys, TraceReader, TraceRow, TraceRows,
};

use crate::text::{Diagnostic, Files, SourceRange};

/// Maximum number of distinct row errors listed in a diagnostic.
const MAX_LISTED_ERRORS: usize = 10;

/// Common log timestamp resolutions in seconds, coarsest first.
const COMMON_RESOLUTIONS: [u64; 2] = [60, 1];

/// Row counts indexed by `OpKind`.
type OperationCounts = [u64; 4];

/// A validated trace and its operation counts.
#[derive(Clone)]
pub(super) struct CheckedTrace {
    pub(super) trace: Trace,
    /// Whether the trace's rows specify locations.
    pub(super) has_locations: bool,
    /// Row counts indexed by [`LocationIx`], up to the last location with any rows. Rows without a
    /// location count toward index 0.
    operations: Vec<OperationCounts>,
}

impl CheckedTrace {
    /// Returns the operation mix across all locations.
    pub(super) fn mix(&self) -> Mix {
        let totals =
            std::array::from_fn(|kind| self.operations.iter().map(|counts| counts[kind]).sum());
        Mix::from_counts(totals)
    }

    pub(super) fn mix_at(&self, location: LocationIx) -> Mix {
        Mix::from_counts(self.operations_at(location))
    }

    pub(super) fn rows_at(&self, location: LocationIx) -> u64 {
        self.operations_at(location).iter().sum()
    }

    fn operations_at(&self, location: LocationIx) -> OperationCounts {
        self.operations
            .get(location.index())
            .copied()
            .unwrap_or_default()
    }
}

/// Settings for reading a trace. Equal settings produce equal results, so this doubles as the
/// [`TraceCache`] key.
#[derive(Clone, PartialEq)]
pub(super) struct TraceRequest {
    pub(super) reader: TraceReader,
    /// When the trial ends, or `None` if it lasts as long as the trace.
    pub(super) duration: Option<Time>,
    pub(super) skip_bad_rows: bool,
}

/// An error that prevents replaying a trace. Unlike [`InputError`], it holds multiple help lines so
/// that it can list bad rows.
pub(super) struct TraceError {
    message: String,
    help: Vec<String>,
}

impl TraceError {
    pub(super) fn into_diagnostic(self, span: SourceRange) -> Diagnostic {
        let mut diagnostic = Diagnostic::unlabeled(self.message, span);
        diagnostic.help = self.help;
        diagnostic
    }
}

impl From<InputError> for TraceError {
    fn from(error: InputError) -> TraceError {
        TraceError {
            message: error.message,
            help: error.help.into_iter().collect(),
        }
    }
}

/// Caches parsed traces from one case to the next.
///
/// A trace is cached only if it's the sole trace in its namespace. Traces in the same namespace
/// share a key ID space, so each trace's IDs depend on the earlier traces.
#[derive(Default)]
pub(super) struct TraceCache {
    entries: Vec<CachedTrace>,
}

struct CachedTrace {
    request: TraceRequest,
    keys: Arc<TraceKeys>,
    checked: CheckedTrace,
    /// Whether the current case replays this trace.
    is_used: bool,
}

impl TraceCache {
    /// Starts a new case, evicting traces that the previous case didn't use.
    pub(super) fn start_case(&mut self) {
        self.entries.retain(|entry| entry.is_used);
        for entry in &mut self.entries {
            entry.is_used = false;
        }
    }

    /// Returns the trace for `request`, reading and validating the whole file on a cache miss.
    ///
    /// Interns the trace's keys into `keys`, which already holds the keys from the namespace's
    /// earlier traces.
    ///
    /// # Errors
    /// Fails if the trace is unreadable or unsorted, has bad rows without `skip_bad_rows`, or has
    /// no rows to replay.
    pub(super) fn get_or_read(
        &mut self,
        request: TraceRequest,
        files: &Files,
        keys: &mut Arc<TraceKeys>,
    ) -> Result<CheckedTrace, TraceError> {
        let is_first_in_namespace = keys.count() == 0;
        if !is_first_in_namespace {
            // Evict the namespace's first trace. Its cache entry shares the `keys` allocation,
            // which would force `make_mut` to clone.
            self.entries.retain(|entry| !Arc::ptr_eq(&entry.keys, keys));
            return read_trace(&request, files, Arc::make_mut(keys));
        }

        if let Some(entry) = self
            .entries
            .iter_mut()
            .find(|entry| entry.request == request)
        {
            entry.is_used = true;
            *keys = Arc::clone(&entry.keys);
            return Ok(entry.checked.clone());
        }

        let checked = read_trace(&request, files, Arc::make_mut(keys))?;
        self.entries.push(CachedTrace {
            request,
            keys: Arc::clone(keys),
            checked: checked.clone(),
            is_used: true,
        });
        Ok(checked)
    }
}

/// Reads and validates an entire trace, interning its keys into `keys`.
fn read_trace(
    request: &TraceRequest,
    files: &Files,
    keys: &mut TraceKeys,
) -> Result<CheckedTrace, TraceError> {
    let TraceRequest {
        reader, duration, ..
    } = request;
    let file = reader.file();
    let source = files(file).map_err(|reason| cannot_read(file, reason))?;
    let mut rows = TraceRows::open(&source, reader).map_err(|error| InputError {
        message: format!("`{file}`: {}", error.message),
        help: error.help,
    })?;

    let mut collector = RowCollector::default();
    while let Some(row) = rows.read().map_err(|error| cannot_read(file, error))? {
        match row {
            Ok(row) => collector.add_row(&row, duration.unwrap_or(Time::NEVER), keys),
            Err(bad_row) => collector.add_bad_row(bad_row),
        }
    }
    collector.flush_pending(keys);
    collector.counts.other_methods = rows.other_methods();
    source.record_sha256(rows.sha256());

    check_rows(&rows, &collector, request)?;

    let end = duration.unwrap_or(collector.counts.replay_end());
    let coarse_seconds = if rows.has_decimals() {
        None
    } else {
        spread_rounded_times(&mut collector.replayed, request, end)
    };
    let kept_rows = finish_rows(
        collector.replayed,
        collector.counts.rows,
        rows.sha256(),
        request,
        end,
    )?;
    let trace = Trace {
        file: file.to_owned(),
        // These two fields are placeholders. `CaseTraces::finish` sets `keys` after reading all
        // traces, and `TrafficContext::resolve_trace` derives `location_fractions` from the
        // location weights.
        keys: Arc::default(),
        location_fractions: Vec::new(),
        counts: collector.counts,
        coarse_seconds,
        rows: kept_rows,
        ignored_columns: rows.unused_columns().to_vec(),
        source,
        reader: reader.clone(),
        start: rows.start().unwrap_or_default(),
        first_row_error: collector.bad_rows.first().map(|group| group.describe(file)),
        read_error: Arc::default(),
    };
    Ok(CheckedTrace {
        trace,
        has_locations: rows.has_locations(),
        operations: collector.operations,
    })
}

fn cannot_read(file: &str, reason: impl Display) -> InputError {
    InputError::new(format!("cannot read `{file}`: {reason}"))
}

/// Accumulates rows and their counts during a pass over a trace.
#[derive(Default)]
struct RowCollector {
    counts: TraceCounts,
    /// See [`CheckedTrace::operations`].
    operations: Vec<OperationCounts>,
    replayed: CompactRows,
    /// Rows waiting to be counted, buffered because batched key lookups are faster.
    pending: RowBlock,
    /// Bad rows grouped by error, for the first [`MAX_LISTED_ERRORS`] distinct errors.
    bad_rows: Vec<BadRowGroup>,
}

impl RowCollector {
    fn add_row(&mut self, row: &TraceRow, duration: Time, keys: &mut TraceKeys) {
        match row.at {
            None => self.counts.before_start += 1,
            Some(at) if at >= duration => {
                self.counts.after_end += 1;
                self.counts.end = at;
            }
            Some(_) => {
                let is_full = self.pending.push(row);
                if is_full {
                    self.flush_pending(keys);
                }
            }
        }
    }

    /// Assigns key IDs to the buffered rows, counts the rows, and moves them to `replayed`.
    fn flush_pending(&mut self, keys: &mut TraceKeys) {
        self.pending.assign_key_ids(keys, |row, key| {
            let TraceRow {
                at,
                location,
                kind,
                ttl,
                expires,
                ..
            } = *row;
            let at = at.expect("rows before the start of a trial are never pending");

            self.counts.record_replayed_row(at, location, key.0, row);
            self.replayed.push(ReplayedRow {
                at,
                location,
                kind,
                key,
                ttl,
                expires,
            });

            let position = location.map_or(0, LocationIx::index);
            if self.operations.len() <= position {
                self.operations
                    .resize(position + 1, OperationCounts::default());
            }
            self.operations[position][kind as usize] += 1;
        });
    }

    fn add_bad_row(&mut self, row: BadRow) {
        self.counts.invalid += 1;

        let matching_group = self
            .bad_rows
            .iter_mut()
            .find(|group| group.first.problem == row.problem);
        if let Some(group) = matching_group {
            group.count += 1;
        } else if self.bad_rows.len() < MAX_LISTED_ERRORS {
            self.bad_rows.push(BadRowGroup {
                first: row,
                count: 1,
            });
        }
    }
}

/// Rows rejected with the same error.
struct BadRowGroup {
    first: BadRow,
    count: u64,
}

impl BadRowGroup {
    /// Formats the group as a help line, such as `t.csv:7: it has no key (and 2 other rows)`.
    fn describe(&self, file: &str) -> String {
        let others = match self.count - 1 {
            0 => String::new(),
            1 => " (and 1 other row)".to_owned(),
            others => format!(" (and {others} other rows)"),
        };
        format!("{file}:{}: {}{others}", self.first.line, self.first.problem)
    }
}

/// Rejects a trace that is unsorted, has bad rows that can't be skipped, or has nothing to replay.
/// `rows` must be fully consumed.
fn check_rows(
    rows: &TraceRows,
    collector: &RowCollector,
    request: &TraceRequest,
) -> Result<(), TraceError> {
    let file = request.reader.file();
    let counts = &collector.counts;

    if let Some(line) = rows.first_unsorted() {
        let message =
            format!("`{file}` is not sorted by time: line {line} is earlier than the one before");
        let help = if rows.is_http_log() {
            "sort its lines by time; edgelag sorts only about a million at once".to_owned()
        } else {
            format!("sort it, for example: sort -t, -k1,1 -n {file}")
        };
        return Err(InputError::new(message).help(help).into());
    }

    if counts.invalid > 0 {
        if counts.rows + counts.before_start + counts.after_end == 0 {
            let message = match counts.invalid {
                1 => format!("the only row of `{file}` cannot be replayed"),
                bad => format!("all {bad} rows of `{file}` cannot be replayed"),
            };
            return Err(TraceError {
                message,
                help: list_bad_rows(collector, file),
            });
        }

        if !request.skip_bad_rows {
            let message = match counts.invalid {
                1 => format!("`{file}` has 1 row that cannot be replayed"),
                bad => format!("`{file}` has {bad} rows that cannot be replayed"),
            };
            let advice = "fix them, or skip them with --skip-bad-rows (skip_bad_rows = true)";
            let mut help = list_bad_rows(collector, file);
            help.push(advice.to_owned());
            return Err(TraceError { message, help });
        }
    }

    if counts.rows == 0 {
        let message = format!("`{file}` has no rows between the start and the end of a trial");
        let help = "check the duration and the trace's `start` and `unit`";
        return Err(InputError::new(message).help(help).into());
    }
    Ok(())
}

/// Formats one help line per bad row group, followed by a count of any unlisted rows.
fn list_bad_rows(collector: &RowCollector, file: &str) -> Vec<String> {
    let mut lines: Vec<String> = collector
        .bad_rows
        .iter()
        .map(|group| group.describe(file))
        .collect();

    let listed_count: u64 = collector.bad_rows.iter().map(|group| group.count).sum();
    if collector.counts.invalid > listed_count {
        lines.push(format!(
            "and {} more",
            collector.counts.invalid - listed_count
        ));
    }
    lines
}

/// Finalizes the `count` rows to replay, spreading tied timestamps over the trace's `resolution` if
/// one is set. `sha256` is the file's hash, and `end` is when the trial ends.
///
/// Returns `None` if the rows exceed the in-memory limit, in which case every trial rereads the
/// file. With a nonzero `resolution`, exceeding the limit is an error.
fn finish_rows(
    mut replayed: CompactRows,
    count: u64,
    sha256: [u8; 32],
    request: &TraceRequest,
    end: Time,
) -> Result<Option<Arc<CompactRows>>, InputError> {
    let resolution = request.reader.resolution().unwrap_or(Duration::ZERO);
    if resolution == Duration::ZERO {
        return Ok(replayed.finish(count, sha256));
    }

    replayed.spread(resolution, end);
    let Some(rows) = replayed.finish(count, sha256) else {
        let millions = COMPACT_TRACE_ROWS as f64 / 1e6;
        let message = format!(
            "`resolution` supports at most {millions:.1} million rows before the end of the trial"
        );
        return Err(InputError::new(message).help("set a shorter duration"));
    };
    Ok(Some(rows))
}

/// Detects timestamps rounded to whole minutes or seconds, and spreads rows that share a timestamp
/// across that minute or second. Returns the detected resolution in seconds. Does nothing if the
/// trace sets `resolution`.
///
/// Rounding makes reads start at the same instant as writes. That overstates staleness when writes
/// commit instantly and understates it when they don't.
fn spread_rounded_times(rows: &mut CompactRows, request: &TraceRequest, end: Time) -> Option<u64> {
    if request.reader.resolution().is_some() {
        return None;
    }

    for seconds in COMMON_RESOLUTIONS {
        let period = Duration::from_secs(seconds);
        if rows.looks_rounded_to(period) {
            rows.spread(period, end);
            return Some(seconds);
        }
    }
    None
}
