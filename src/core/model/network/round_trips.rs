//! Tables of round-trip times between named locations.

use std::collections::BTreeMap;

use csv::StringRecord;

use crate::base::{Quantity, Span, measured_nanos};
use crate::dist::{Dist, PercentileKey, Percentiles};

/// Round-trip times by the names of both locations.
#[derive(Clone, Debug, Default)]
pub struct RoundTrips {
    by_pair: BTreeMap<(String, String), Dist<Span>>,
}

/// One measured pair of a matrix.
#[derive(Clone, PartialEq, Debug)]
pub struct MeasuredPair {
    /// The location that asks.
    pub from: String,
    /// The location that answers.
    pub to: String,
    /// Percentiles as shares, with the round-trip time in nanoseconds. A single value counts as the
    /// median.
    pub percentiles: Vec<(f64, f64)>,
}

/// Why a table is invalid.
#[derive(Debug, thiserror::Error)]
pub enum MatrixError {
    /// A required column is missing.
    #[error(
        "no column `{0}`; the first line must name the columns `from`, `to` and `rtt_ms`, or the locations of a matrix"
    )]
    Column(&'static str),
    /// A row is invalid.
    #[error("line {line}: {reason}")]
    Row {
        /// Line number in the file, from 1.
        line: u64,
        /// The problem.
        reason: String,
    },
    /// The file has no rows after its header.
    #[error("no rows")]
    Empty,
}

/// What clouds write where a pair was not measured.
const MISSING: [&str; 6] = ["", "-", "–", "n/a", "N/A", "null"];

impl RoundTrips {
    /// Reads a table as [`measured_pairs`] does. If only one direction of a pair is given, its
    /// value applies to both.
    ///
    /// # Errors
    /// A column is missing, or a row is invalid.
    pub fn from_csv(bytes: &[u8]) -> Result<RoundTrips, MatrixError> {
        let mut by_pair = BTreeMap::new();
        for MeasuredPair {
            from,
            to,
            percentiles,
        } in measured_pairs(bytes)?
        {
            let dist = match percentiles[..] {
                [(_, only)] => Dist::constant(Span::from_base(only)),
                _ => Percentiles::new(percentiles, None)
                    .map(Dist::through)
                    .map_err(|reason| row(0, format!("{from} to {to}: {reason}")))?,
            };
            by_pair.insert((from, to), dist);
        }
        Ok(RoundTrips { by_pair })
    }

    /// A table of distributions by the names of both locations.
    pub fn from_pairs(pairs: impl Iterator<Item = ((String, String), Dist<Span>)>) -> RoundTrips {
        RoundTrips {
            by_pair: pairs.collect(),
        }
    }

    /// The round-trip time between two locations, whichever direction the table has.
    pub fn between(&self, from: &str, to: &str) -> Option<&Dist<Span>> {
        let key = |a: &str, b: &str| (a.to_owned(), b.to_owned());
        self.by_pair
            .get(&key(from, to))
            .or_else(|| self.by_pair.get(&key(to, from)))
    }
}

/// Reads a table of round-trip times. It has either a pair in each row, with the columns `from`,
/// `to` and `rtt_ms` or percentiles such as `p50_ms`, or the locations in its first row and column.
/// Fields are separated by commas, semicolons or tabs; with the latter two, numbers may have
/// decimal commas. Values are in milliseconds unless they or their column name another unit. Pairs
/// without a value are left out.
///
/// # Errors
/// A column is missing, or a row is invalid.
pub fn measured_pairs(bytes: &[u8]) -> Result<Vec<MeasuredPair>, MatrixError> {
    let first_line = bytes
        .split(|&byte| byte == b'\n')
        .next()
        .unwrap_or_default();
    let delimiter = [b'\t', b';']
        .into_iter()
        .find(|byte| first_line.contains(byte))
        .unwrap_or(b',');
    let mut reader = csv::ReaderBuilder::new();
    let mut reader = reader
        .trim(csv::Trim::All)
        .delimiter(delimiter)
        .flexible(true)
        .from_reader(bytes);
    let headers = reader.headers().map_err(|e| row(1, e.to_string()))?.clone();
    let columns = Columns::of(&headers)?;
    let mut by_pair = BTreeMap::new();
    let mut pairs = Vec::new();
    for record in reader.records() {
        let record =
            record.map_err(|e| row(e.position().map_or(0, csv::Position::line), e.to_string()))?;
        let line = record.position().map_or(0, csv::Position::line);
        if record.len() > headers.len() {
            return Err(row(
                line,
                format!("{} fields, but {} columns", record.len(), headers.len()),
            ));
        }
        for &(column, share, unit) in &columns.values {
            let text = record.get(column).unwrap_or_default();
            if MISSING.contains(&text) {
                continue;
            }
            let nanos =
                measured_nanos(text, unit).filter(|_| delimiter != b',' || !text.contains(','));
            let Some(nanos) = nanos
                .map(|nanos| nanos * columns.ways)
                .filter(|nanos| *nanos <= 1e15)
            else {
                let shown: String = text.chars().take(40).collect();
                let problem = format!("`{}` is not a round-trip time", shown.escape_debug());
                return Err(row(line, problem));
            };
            let from = &record[columns.from];
            let to = columns
                .to
                .map_or(&headers[column], |to| record.get(to).unwrap_or_default());
            let at = *by_pair
                .entry((from.to_owned(), to.to_owned()))
                .or_insert_with(|| {
                    pairs.push((
                        line,
                        MeasuredPair {
                            from: from.to_owned(),
                            to: to.to_owned(),
                            percentiles: Vec::new(),
                        },
                    ));
                    pairs.len() - 1
                });
            if pairs[at].0 != line || pairs[at].1.percentiles.iter().any(|known| known.0 == share) {
                return Err(row(line, format!("duplicate pair: {from} to {to}")));
            }
            pairs[at].1.percentiles.push((share, nanos));
        }
    }
    if pairs.is_empty() {
        Err(MatrixError::Empty)
    } else {
        Ok(pairs.into_iter().map(|(_, pair)| pair).collect())
    }
}

/// Where a table has its names and values.
struct Columns {
    from: usize,
    /// `None` if the headers are the locations.
    to: Option<usize>,
    /// Columns with the share of samples that their values stand for, and the nanoseconds of a
    /// value without a unit.
    values: Vec<(usize, f64, f64)>,
    /// 2 if a value is the time of one message, which takes half of a round trip.
    ways: f64,
}

impl Columns {
    fn of(headers: &StringRecord) -> Result<Columns, MatrixError> {
        let split = |header: &str| -> Vec<String> {
            let parts = header.split(|c: char| !c.is_alphanumeric() && c != '.');
            parts
                .map(str::to_lowercase)
                .filter(|word| !word.is_empty())
                .collect()
        };
        let words: Vec<Vec<String>> = headers.iter().map(split).collect();
        let has = |column: usize, names: &[&str]| {
            words[column]
                .iter()
                .any(|word| names.contains(&word.as_str()))
        };
        let find = |names: &[&str]| (0..words.len()).find(|&column| has(column, names));
        let from = find(&["from", "source", "src", "origin"]);
        let to =
            find(&["to", "destination", "dest", "dst", "target"]).filter(|to| from != Some(*to));
        let ways = if find(&["owd", "oneway", "way"]).is_some() {
            2.0
        } else {
            1.0
        };
        let unit = |column: usize| measured_nanos(&format!("1{}", words[column].last()?), 1e6);
        let is_time = |column: &usize| has(*column, &["ms", "latency", "median", "rtt"]);
        // Such as `Region A` and `Region B`.
        let is_pair = to.or(from).is_none()
            && words.len() > 2
            && words[0].len() > 1
            && words[0].first() == words[1].first();
        let (from, to) = if is_pair {
            (Some(0), Some(1))
        } else {
            (from, to)
        };
        let Some(to) = to else {
            if words.len() < 3 || (1..words.len()).any(|column| is_time(&column)) {
                return Err(MatrixError::Column(if from.is_some() {
                    "to"
                } else {
                    "from"
                }));
            }
            let unit = unit(0).unwrap_or(1e6);
            return Ok(Columns {
                from: 0,
                to: None,
                values: (1..words.len()).map(|at| (at, 0.5, unit)).collect(),
                ways,
            });
        };
        let from = from.ok_or(MatrixError::Column("from"))?;
        let others = || (0..words.len()).filter(|column| *column != from && *column != to);
        let percentile = |column: usize| {
            let mut keys = words[column]
                .iter()
                .filter_map(|word| PercentileKey::parse(word));
            let share = keys.find_map(|key| {
                if let PercentileKey::At(share) = key {
                    Some(share)
                } else {
                    None
                }
            })?;
            Some((column, share, unit(column).unwrap_or(1e6)))
        };
        let mut values: Vec<_> = others().filter_map(percentile).collect();
        if values.is_empty() {
            let mut times = others().filter(|column| is_time(column) || unit(*column).is_some());
            values.extend(
                times
                    .next()
                    .map(|column| (column, 0.5, unit(column).unwrap_or(1e6))),
            );
        }
        if values.is_empty() {
            Err(MatrixError::Column("rtt_ms"))
        } else {
            Ok(Columns {
                from,
                to: Some(to),
                values,
                ways,
            })
        }
    }
}

fn row(line: u64, reason: String) -> MatrixError {
    MatrixError::Row { line, reason }
}
