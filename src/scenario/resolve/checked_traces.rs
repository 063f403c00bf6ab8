//! Reads and checks traces. What several cases read in the same way is read once.

use std::sync::Arc;

use crate::text::Files;
use edgelag_core::base::limits::COMPACT_TRACE_ROWS;
use edgelag_core::base::{LocationIx, SourceFile, Span, Time};
use edgelag_core::case::{Trace, TraceCounts};
use edgelag_core::model::workload::{
    BadRow, CompactRows, Mix, ReplayedRow, RowBlock, TraceKeys, TraceReader, TraceRow, TraceRows,
};

/// A checked trace with its operation counts.
#[derive(Clone)]
pub(crate) struct CheckedTrace {
    pub(crate) trace: Trace,
    /// Whether its rows name locations.
    pub(crate) names_locations: bool,
    /// Operations of each kind at each location of the scenario; all at the first one if rows name
    /// no locations.
    pub(crate) counts: Vec<[u64; 4]>,
}

/// How a trace is read.
#[derive(Clone, PartialEq)]
pub(crate) struct Reading {
    pub(crate) reader: TraceReader,
    pub(crate) horizon: Time,
    pub(crate) skip_bad_rows: bool,
}

/// The traces that the last case of a scenario has read, for the next one.
#[derive(Default)]
pub(crate) struct KnownTraces(Vec<KnownTrace>);

/// The only trace of a namespace.
struct KnownTrace {
    reading: Reading,
    keys: Arc<TraceKeys>,
    checked: CheckedTrace,
    /// Whether the current case replays it.
    is_used: bool,
}

impl KnownTraces {
    /// Forgets the traces that the last case did not replay.
    pub(crate) fn begin_case(&mut self) {
        self.0
            .retain_mut(|known| std::mem::take(&mut known.is_used));
    }

    /// Reads and checks a whole trace, unless the last case has read it in the same way. Adds its
    /// keys to `keys`, those of earlier traces of the namespace.
    ///
    /// # Errors
    /// The trace cannot be read or has bad rows. The error is a message with help lines for the
    /// user.
    pub(crate) fn check(
        &mut self,
        files: &Files,
        reading: Reading,
        keys: &mut Arc<TraceKeys>,
    ) -> Result<CheckedTrace, String> {
        let is_first = keys.count() == 0;
        if let Some(known) = self
            .0
            .iter_mut()
            .find(|known| is_first && known.reading == reading)
        {
            known.is_used = true;
            *keys = known.keys.clone();
            return Ok(known.checked.clone());
        }
        // Nothing else may hold the keys of the first trace: they would be copied.
        self.0
            .retain(|known| is_first || !Arc::ptr_eq(&known.keys, keys));
        let name = reading.reader.file();
        let file = files(name).map_err(|reason| format!("cannot read `{name}`: {reason}"))?;
        let checked = read(&file, &reading, Arc::make_mut(keys))?;
        if is_first {
            let (keys, checked) = (keys.clone(), checked.clone());
            self.0.push(KnownTrace {
                reading,
                keys,
                checked,
                is_used: true,
            });
        }
        Ok(checked)
    }
}

/// What is known of a trace while it is read.
#[derive(Default)]
struct Progress {
    row_counts: TraceCounts,
    /// See [`CheckedTrace::counts`].
    counts: Vec<[u64; 4]>,
    rows: CompactRows,
    /// Replayed rows that have not been counted yet.
    block: RowBlock,
}

/// Maximum number of bad rows that are listed.
const MAX_LISTED_ROWS: usize = 10;

/// Bad rows, each with the number of others that have the same problem.
#[derive(Default)]
struct BadRows(Vec<(BadRow, u64)>);

impl BadRows {
    fn add(&mut self, row: BadRow) {
        if let Some((_, others)) = self
            .0
            .iter_mut()
            .find(|(known, _)| known.problem == row.problem)
        {
            *others += 1;
        } else if self.0.len() < MAX_LISTED_ROWS {
            self.0.push((row, 0));
        }
    }

    /// One line for each problem: `t.csv:7: it has no key (also 2 other rows)`.
    fn describe(&self, file: &str) -> impl Iterator<Item = String> {
        self.0
            .iter()
            .map(move |(BadRow { line, problem, .. }, others)| {
                let others = match others {
                    0 => String::new(),
                    1 => " (also 1 other row)".to_owned(),
                    _ => format!(" (also {others} other rows)"),
                };
                format!("{file}:{line}: {problem}{others}")
            })
    }

    fn listed(&self) -> u64 {
        self.0.iter().map(|(_, others)| 1 + others).sum()
    }
}

/// Reads and checks a whole trace.
fn read(
    source: &SourceFile,
    reading: &Reading,
    keys: &mut TraceKeys,
) -> Result<CheckedTrace, String> {
    let Reading {
        reader,
        horizon,
        skip_bad_rows,
    } = reading;
    let file = reader.file();
    let mut rows =
        TraceRows::open(source, reader).map_err(|reason| format!("`{file}`: {reason}"))?;
    let (mut progress, mut bad) = (Progress::default(), BadRows::default());
    loop {
        match rows
            .read()
            .map_err(|error| format!("cannot read `{file}`: {error}"))?
        {
            None => break progress.count_block(keys),
            Some(Ok(row)) => progress.count(&row, *horizon, keys),
            Some(Err(row)) => {
                progress.row_counts.bad += 1;
                bad.add(row);
            }
        }
    }
    source.record_read(rows.sha256());
    let Progress {
        row_counts,
        counts,
        rows: compact,
        ..
    } = progress;
    let valid = row_counts.rows + row_counts.before + row_counts.beyond;
    if let Some(line) = rows.first_unsorted() {
        return Err(format!(
            "`{file}` is not sorted by time: line {line} is earlier than the one before\n\
             help: sort it, for example: sort -t, -k1,1 -n {file}"
        ));
    }
    let all_bad = row_counts.bad > 0 && valid == 0;
    if row_counts.bad > 0 && (all_bad || !*skip_bad_rows) {
        return Err(describe_bad_rows(file, row_counts.bad, all_bad, &bad));
    }
    if row_counts.rows == 0 {
        return Err(format!(
            "`{file}` has no rows between the start of a trial and the horizon\n\
             help: check the horizon and the trace's `start`, `unit` and `time_scale`"
        ));
    }
    let (compact, coarse_seconds) =
        finish_rows(compact, reader, *horizon, (row_counts.rows, rows.sha256()))?;
    let trace = Trace {
        file: file.to_owned(),
        keys: Arc::default(),
        counts: row_counts,
        location_shares: Vec::new(),
        rows: compact,
        coarse_seconds,
        ignored_columns: rows.unread().to_vec(),
        source: source.clone(),
        reader: reader.clone(),
        start: rows.start().unwrap_or_default(),
        first_bad: bad.describe(file).next(),
        broken: Arc::default(),
    };
    Ok(CheckedTrace {
        trace,
        names_locations: rows.has_locations(),
        counts,
    })
}

impl Progress {
    fn count(&mut self, row: &TraceRow, horizon: Time, keys: &mut TraceKeys) {
        match row.at {
            None => self.row_counts.before += 1,
            Some(at) if at >= horizon => {
                self.row_counts.beyond += 1;
                self.row_counts.end = at;
            }
            Some(_) => {
                if self.block.push(row) {
                    self.count_block(keys);
                }
            }
        }
    }

    /// Counts the replayed rows of a block.
    fn count_block(&mut self, keys: &mut TraceKeys) {
        let Progress {
            row_counts,
            counts,
            rows,
            block,
        } = self;
        block.number(keys, |row, key| {
            let &TraceRow {
                at: Some(at),
                location,
                kind,
                ttl,
                expires,
                ..
            } = row
            else {
                return;
            };
            row_counts.replayed(at, location, key.0, row);
            rows.push(ReplayedRow {
                at,
                location,
                kind,
                key,
                ttl,
                expires,
            });
            let place = location.map_or(0, LocationIx::index);
            if counts.len() <= place {
                counts.resize(place + 1, [0; 4]);
            }
            counts[place][kind as usize] += 1;
        });
    }
}
/// The replayed rows, spread if their times are coarse; `None` if they are too many to keep them in
/// memory. Also returns the resolution in seconds that the trace should have set, if any. `read`:
/// the number of rows, and the SHA-256 of the file.
fn finish_rows(
    mut compact: CompactRows,
    reading: &TraceReader,
    horizon: Time,
    read: (u64, [u8; 32]),
) -> Result<(Option<Arc<CompactRows>>, Option<u64>), String> {
    let resolution = reading.resolution();
    resolution.inspect(|&period| compact.spread(period, horizon));
    let Some(rows) = compact.finish(read.0, read.1) else {
        let limit = COMPACT_TRACE_ROWS as f64 / 1e6;
        return match resolution {
            None => Ok((None, None)),
            Some(_) => Err(format!(
                "`resolution` needs at most {limit:.1} million rows before the horizon\nhelp: set a shorter horizon"
            )),
        };
    };
    let coincide = |&seconds: &u64| {
        rows.coincide(reading.simulated(Span::from_nanos(seconds * 1_000_000_000)))
    };
    let coarse_seconds = [60, 1]
        .into_iter()
        .find(coincide)
        .filter(|_| resolution.is_none());
    Ok((Some(rows), coarse_seconds))
}

/// The error for bad rows. `count`: their number.
fn describe_bad_rows(file: &str, count: u64, all_bad: bool, rows: &BadRows) -> String {
    let problem = match (count, all_bad) {
        (1, true) => format!("the only row of `{file}` cannot be replayed"),
        (count, true) => format!("all {count} rows of `{file}` cannot be replayed"),
        (1, false) => format!("`{file}` has 1 row that cannot be replayed"),
        (count, false) => format!("`{file}` has {count} rows that cannot be replayed"),
    };
    let more = count - rows.listed();
    let more = (more > 0).then(|| format!("and {more} more"));
    let skip = "correct them, or skip them with --skip-bad-rows (skip_bad_rows = true)".to_owned();
    let skip = (!all_bad).then_some(skip);
    std::iter::once(problem)
        .chain(rows.describe(file))
        .chain(more)
        .chain(skip)
        .collect::<Vec<_>>()
        .join("\nhelp: ")
}

impl CheckedTrace {
    /// The mix of operations over all rows.
    pub(crate) fn mix(&self) -> Mix {
        Mix::of_counts(self.counts.iter().fold([0; 4], |sum, each| {
            std::array::from_fn(|kind| sum[kind] + each[kind])
        }))
    }

    /// The mix of operations at one location, and the number of rows.
    pub(crate) fn at(&self, location: LocationIx) -> (Mix, u64) {
        let counts = self
            .counts
            .get(location.index())
            .copied()
            .unwrap_or_default();
        (Mix::of_counts(counts), counts.iter().sum())
    }
}
