//! Parses measured round-trip times from CSV. Providers all format their tables differently, so the
//! parser infers the layout and units from the header.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use csv::StringRecord;

use edgelag_base::csv_line::detect_delimiter;
use edgelag_base::dist::{Dist, PercentileKey, Percentiles, Quantile};
use edgelag_base::{Duration, Quantity, parse_measured_nanos};

/// Round-trip time distributions, keyed by a pair of location names.
#[derive(Clone, Debug, Default)]
pub struct RoundTrips {
    by_pair: BTreeMap<(String, String), Dist<Duration>>,
}

/// The round-trip measurements for one location pair.
#[derive(Clone, PartialEq, Debug)]
pub struct MeasuredPair {
    /// The source location.
    pub from: String,
    /// The destination location.
    pub to: String,
    /// Round-trip percentiles, in nanoseconds. A value without a percentile label is treated as the
    /// median.
    pub percentiles: Vec<Quantile>,
}

/// An error from parsing a round-trip table.
#[derive(Debug, thiserror::Error)]
pub enum MatrixError {
    /// A required column is missing.
    #[error(
        "no column `{0}`; the first line must name the columns `from`, `to` and `rtt_ms`, or the \
         locations of a matrix"
    )]
    Column(&'static str),
    /// A row is invalid.
    #[error("line {line}: {reason}")]
    Row {
        /// The 1-based line number, or 0 if unknown.
        line: u64,
        /// A description of the problem.
        reason: String,
    },
    /// The table contains no measurements.
    #[error("no rows")]
    Empty,
}

impl MatrixError {
    fn at_line(line: u64, reason: String) -> MatrixError {
        MatrixError::Row { line, reason }
    }
}

/// Placeholders that cloud providers use for unmeasured pairs.
const MISSING: [&str; 6] = ["", "-", "–", "n/a", "N/A", "null"];

/// The default unit, in nanoseconds.
const MILLISECOND: f64 = 1e6;

/// The quantile level assigned to values without a percentile label.
const MEDIAN: f64 = 0.5;

impl RoundTrips {
    /// Parses a table in any format that [`parse_measured_pairs`] accepts. A pair listed in only
    /// one direction is treated as symmetric.
    ///
    /// # Errors
    ///
    /// Fails if a column is missing, a row is invalid, the table is empty, or a pair's percentiles
    /// don't form a valid distribution.
    pub fn from_csv(bytes: &[u8]) -> Result<RoundTrips, MatrixError> {
        let mut by_pair = BTreeMap::new();
        for pair in parse_measured_pairs(bytes)? {
            let round_trip = pair.distribution()?;
            by_pair.insert((pair.from, pair.to), round_trip);
        }
        Ok(RoundTrips { by_pair })
    }

    /// Builds a table from `((from, to), distribution)` entries.
    pub fn from_pairs(
        pairs: impl Iterator<Item = ((String, String), Dist<Duration>)>,
    ) -> RoundTrips {
        RoundTrips {
            by_pair: pairs.collect(),
        }
    }

    /// Looks up the round-trip distribution from `from` to `to`, falling back to the reverse
    /// direction.
    pub fn between(&self, from: &str, to: &str) -> Option<&Dist<Duration>> {
        self.get_directed(from, to)
            .or_else(|| self.get_directed(to, from))
    }

    /// Applies `rename` to every location name. If a renamed pair collides with an unchanged pair,
    /// the unchanged pair wins.
    #[must_use]
    pub fn renamed(self, rename: impl Fn(&str) -> &str) -> RoundTrips {
        let mut by_pair = BTreeMap::new();
        for (old, round_trip) in self.by_pair {
            let new = (rename(&old.0).to_owned(), rename(&old.1).to_owned());
            if new == old || !by_pair.contains_key(&new) {
                by_pair.insert(new, round_trip);
            }
        }
        RoundTrips { by_pair }
    }

    fn get_directed(&self, from: &str, to: &str) -> Option<&Dist<Duration>> {
        self.by_pair.get(&(from.to_owned(), to.to_owned()))
    }
}

impl MeasuredPair {
    /// Builds a distribution that interpolates the percentiles, or a constant if there's only one.
    fn distribution(&self) -> Result<Dist<Duration>, MatrixError> {
        if let [only] = self.percentiles[..] {
            return Ok(Dist::constant(Duration::from_base(only.value)));
        }

        let percentiles = Percentiles::new(self.percentiles.clone(), None).map_err(|reason| {
            MatrixError::at_line(0, format!("{} to {}: {reason}", self.from, self.to))
        })?;
        Ok(Dist::from_percentiles(percentiles))
    }
}

/// Parses a round-trip table into location pairs, in file order. Accepts two layouts:
///
/// - A list with one pair per row: `from`, `to`, and either `rtt_ms` or percentile columns such as
///   `p50_ms`.
/// - A matrix with location names in the first row and column.
///
/// The delimiter can be a comma, semicolon, or tab. The last two allow decimal commas. Values
/// default to milliseconds unless the cell or its header specifies a unit. Unmeasured pairs are
/// skipped.
///
/// # Errors
///
/// Fails if a column is missing, a row is invalid, or the table contains no measurements.
pub fn parse_measured_pairs(bytes: &[u8]) -> Result<Vec<MeasuredPair>, MatrixError> {
    let header = bytes.split(|&byte| byte == b'\n').next();
    let delimiter = detect_delimiter(header.unwrap_or_default());
    let mut reader = csv::ReaderBuilder::new()
        .trim(csv::Trim::All)
        .delimiter(delimiter)
        .flexible(true)
        .from_reader(bytes);

    let headers = reader
        .headers()
        .map_err(|error| MatrixError::at_line(1, error.to_string()))?;
    let mut parser = TableParser {
        layout: TableLayout::detect(headers)?,
        headers: headers.clone(),
        allows_decimal_comma: delimiter != b',',
        pairs: PairList::default(),
    };

    for record in reader.records() {
        let record = record.map_err(|error| {
            MatrixError::at_line(line_number(error.position()), error.to_string())
        })?;
        parser.add_row(&record)?;
    }

    if parser.pairs.list.is_empty() {
        return Err(MatrixError::Empty);
    }
    Ok(parser.pairs.list)
}

fn line_number(position: Option<&csv::Position>) -> u64 {
    position.map_or(0, csv::Position::line)
}

/// Accumulates location pairs from a table, one row at a time.
struct TableParser {
    headers: StringRecord,
    layout: TableLayout,
    allows_decimal_comma: bool,
    pairs: PairList,
}

/// An insertion-ordered collection of location pairs.
#[derive(Default)]
struct PairList {
    list: Vec<MeasuredPair>,
    /// An index over `list`, keyed by `(from, to)`.
    by_name: BTreeMap<(String, String), PairEntry>,
}

#[derive(Clone, Copy)]
struct PairEntry {
    /// An index into `PairList::list`.
    index: usize,
    /// The line where the pair first appeared. Repeating the pair on another line is an error.
    line: u64,
}

impl PairList {
    /// Records one RTT percentile for a location pair. Fails if the pair appeared on a different
    /// line or already has this percentile.
    fn add_percentile(
        &mut self,
        from: &str,
        to: &str,
        percentile: Quantile,
        line: u64,
    ) -> Result<(), MatrixError> {
        let entry = self.find_or_add(from, to, line);
        let percentiles = &mut self.list[entry.index].percentiles;

        let is_duplicate = percentiles.iter().any(|other| other.q == percentile.q);
        if entry.line != line || is_duplicate {
            let reason = format!("duplicate pair: {from} to {to}");
            return Err(MatrixError::at_line(line, reason));
        }

        percentiles.push(percentile);
        Ok(())
    }

    fn find_or_add(&mut self, from: &str, to: &str, line: u64) -> PairEntry {
        match self.by_name.entry((from.to_owned(), to.to_owned())) {
            Entry::Occupied(entry) => *entry.get(),
            Entry::Vacant(entry) => {
                let index = self.list.len();
                self.list.push(MeasuredPair {
                    from: from.to_owned(),
                    to: to.to_owned(),
                    percentiles: Vec::new(),
                });
                *entry.insert(PairEntry { index, line })
            }
        }
    }
}

impl TableParser {
    /// Parses one row and records its values. A list row holds one pair's percentiles. A matrix row
    /// holds one value per destination, named by the column header.
    fn add_row(&mut self, record: &StringRecord) -> Result<(), MatrixError> {
        let line = line_number(record.position());
        if record.len() > self.headers.len() {
            let reason = format!(
                "{} fields, but {} columns",
                record.len(),
                self.headers.len()
            );
            return Err(MatrixError::at_line(line, reason));
        }

        for column in &self.layout.values {
            let text = record.get(column.index).unwrap_or_default();
            if MISSING.contains(&text) {
                continue;
            }
            let Some(nanos) = self.parse_round_trip(text, column) else {
                return Err(invalid_time_error(line, text));
            };

            let from = location_name(record, self.layout.from, "from")?;
            let to = match self.layout.to {
                Some(to) => location_name(record, to, "to")?,
                None => &self.headers[column.index],
            };
            let percentile = Quantile::new(column.q, nanos);
            self.pairs.add_percentile(from, to, percentile, line)?;
        }
        Ok(())
    }

    /// Parses a cell into a round-trip time in nanoseconds. Returns `None` if the value is
    /// malformed or implausibly large.
    fn parse_round_trip(&self, text: &str, column: &ValueColumn) -> Option<f64> {
        /// The largest plausible round-trip time, about 11.6 days.
        const MAX_NANOS: f64 = 1e15;

        if text.contains(',') && !self.allows_decimal_comma {
            return None;
        }

        let mut nanos = parse_measured_nanos(text, column.unit_nanos)?;
        if self.layout.is_one_way {
            nanos *= 2.0;
        }
        (nanos <= MAX_NANOS).then_some(nanos)
    }
}

/// Returns the location name in field `index`. Fails if the row is too short, naming `column` in
/// the error.
fn location_name<'r>(
    record: &'r StringRecord,
    index: usize,
    column: &str,
) -> Result<&'r str, MatrixError> {
    record.get(index).ok_or_else(|| {
        let reason = format!("the row ends before the column `{column}`");
        MatrixError::at_line(line_number(record.position()), reason)
    })
}

fn invalid_time_error(line: u64, text: &str) -> MatrixError {
    const MAX_SHOWN_CHARS: usize = 40;

    let excerpt: String = text.chars().take(MAX_SHOWN_CHARS).collect();
    MatrixError::at_line(
        line,
        format!("`{}` is not a round-trip time", excerpt.escape_debug()),
    )
}

/// The positions of a table's location and value columns.
struct TableLayout {
    from: usize,
    /// The destination column, or `None` for a matrix, where the header names the destinations.
    to: Option<usize>,
    values: Vec<ValueColumn>,
    /// Whether the values are one-way delays, which must be doubled to get round-trip times.
    is_one_way: bool,
}

struct ValueColumn {
    index: usize,
    /// The column's quantile level, such as 0.99 for `p99`.
    q: f64,
    /// The unit for bare numbers, in nanoseconds.
    unit_nanos: f64,
}

impl TableLayout {
    /// Infers the layout from header keywords, since column names vary by provider.
    fn detect(headers: &StringRecord) -> Result<TableLayout, MatrixError> {
        let titles: Vec<ColumnTitle> = headers.iter().map(ColumnTitle::new).collect();
        let is_one_way = titles.iter().any(ColumnTitle::is_one_way);

        match find_location_columns(&titles) {
            // List layout: one pair per row.
            (Some(from), Some(to)) => Ok(TableLayout {
                from,
                to: Some(to),
                values: list_value_columns(&titles, from, to)?,
                is_one_way,
            }),
            // Matrix layout: the first column holds the sources, regardless of its title.
            (_, None) if is_matrix(&titles) => Ok(TableLayout {
                from: 0,
                to: None,
                values: matrix_value_columns(&titles),
                is_one_way,
            }),
            (Some(_), None) => Err(MatrixError::Column("to")),
            (None, _) => Err(MatrixError::Column("from")),
        }
    }
}

/// Returns the source and destination column indices, with `None` for a column that can't be
/// identified.
fn find_location_columns(titles: &[ColumnTitle]) -> (Option<usize>, Option<usize>) {
    let find = |words: &[&str]| titles.iter().position(|title| title.has_any(words));
    let from = find(&["from", "source", "src", "origin"]);
    let to = find(&["to", "destination", "dest", "dst", "target"]);

    match (from, to) {
        (None, None) if starts_with_pair(titles) => (Some(0), Some(1)),
        // A header that names both ends, like `from/to`, is a matrix's corner cell.
        _ if from == to => (from, None),
        _ => (from, to),
    }
}

/// Returns true if the first two titles share a prefix, like `Region A` and `Region B`, and the
/// third is a latency column or starts with a different word.
fn starts_with_pair(titles: &[ColumnTitle]) -> bool {
    let [first, second, third, ..] = titles else {
        return false;
    };
    let has_same_prefix = |other: &ColumnTitle| other.words.first() == first.words.first();
    first.words.len() > 1
        && has_same_prefix(second)
        && (third.is_latency() || !has_same_prefix(third))
}

/// Returns true if the header looks like a corner cell followed by two or more location names.
fn is_matrix(titles: &[ColumnTitle]) -> bool {
    titles.len() >= 3 && !titles[1..].iter().any(ColumnTitle::is_latency)
}

/// Returns a value column for every matrix column after the first. The corner cell may specify
/// their unit.
fn matrix_value_columns(titles: &[ColumnTitle]) -> Vec<ValueColumn> {
    (1..titles.len())
        .map(|index| titles[0].value_column(index, MEDIAN))
        .collect()
}

/// Selects the value columns for the list layout. Uses all percentile columns if there are any, and
/// otherwise the column most likely to hold typical latency.
fn list_value_columns(
    titles: &[ColumnTitle],
    from: usize,
    to: usize,
) -> Result<Vec<ValueColumn>, MatrixError> {
    let candidates = titles
        .iter()
        .enumerate()
        .filter(|&(index, _)| index != from && index != to);

    let percentiles: Vec<ValueColumn> = candidates
        .clone()
        .filter_map(|(index, title)| Some(title.value_column(index, title.percentile()?)))
        .collect();
    if !percentiles.is_empty() {
        return Ok(percentiles);
    }

    let (index, title) = candidates
        .filter(|(_, title)| title.is_latency() || title.unit_nanos().is_some())
        .min_by_key(|(_, title)| title.statistic_kind())
        .ok_or(MatrixError::Column("rtt_ms"))?;
    Ok(vec![title.value_column(index, MEDIAN)])
}

/// The kind of statistic a column holds, ordered from best to worst as a round-trip estimate.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum StatisticKind {
    Typical,
    Unspecified,
    Extreme,
    Variation,
}

/// A column header split into lowercase words. For example, `RTT p99.9 (ms)` becomes `rtt`,
/// `p99.9`, and `ms`.
struct ColumnTitle {
    words: Vec<String>,
}

impl ColumnTitle {
    fn new(header: &str) -> ColumnTitle {
        let words = header
            .split(|character: char| !character.is_alphanumeric() && character != '.')
            .filter(|word| !word.is_empty())
            .map(str::to_lowercase)
            .collect();
        ColumnTitle { words }
    }

    fn has_any(&self, keywords: &[&str]) -> bool {
        self.words
            .iter()
            .any(|word| keywords.contains(&word.as_str()))
    }

    /// Returns true if the title contains a form of `one-way` or `owd` (one-way delay).
    fn is_one_way(&self) -> bool {
        let has_one_way = self
            .words
            .windows(2)
            .any(|pair| pair == ["one", "way"] || pair == ["1", "way"]);
        has_one_way || self.has_any(&["owd", "oneway"])
    }

    fn is_latency(&self) -> bool {
        self.has_any(&["ms", "latency", "median", "rtt"])
    }

    fn statistic_kind(&self) -> StatisticKind {
        if self.has_any(&["stddev", "stdev", "std", "mdev", "jitter"]) {
            StatisticKind::Variation
        } else if self.has_any(&["min", "minimum", "best", "max", "maximum", "worst"]) {
            StatisticKind::Extreme
        } else if self.has_any(&["median", "mean", "avg", "average", "rtt", "latency"]) {
            StatisticKind::Typical
        } else {
            StatisticKind::Unspecified
        }
    }

    /// Parses the title's unit suffix into nanoseconds, such as 1e6 for `rtt_ms`. Returns `None` if
    /// the last word isn't a unit.
    fn unit_nanos(&self) -> Option<f64> {
        // Minutes are left out on purpose: in a latency table, `min` means minimum and `m` is
        // ambiguous.
        const UNITS: [&str; 8] = ["ns", "us", "µs", "μs", "ms", "s", "sec", "seconds"];

        let unit = self.words.last()?;
        if !UNITS.contains(&unit.as_str()) {
            return None;
        }

        // Parse a string like `1ms` to get the scale factor.
        parse_measured_nanos(&format!("1{unit}"), MILLISECOND)
    }

    /// Returns the quantile level of the title's first percentile label, such as 0.99 for `p99`.
    fn percentile(&self) -> Option<f64> {
        for word in &self.words {
            if let Some(PercentileKey::At(q)) = PercentileKey::parse(word) {
                return Some(q);
            }
        }
        None
    }

    /// Creates a value column with this title's unit, defaulting to milliseconds.
    fn value_column(&self, index: usize, q: f64) -> ValueColumn {
        ValueColumn {
            index,
            q,
            unit_nanos: self.unit_nanos().unwrap_or(MILLISECOND),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejects_row_with_missing_location() {
        let message = |table: &str| {
            parse_measured_pairs(table.as_bytes())
                .unwrap_err()
                .to_string()
        };

        assert_eq!(
            message("rtt_ms,from,to\n5\n"),
            "line 2: the row ends before the column `from`"
        );
        assert_eq!(
            message("rtt_ms,from,to\n5,FRA,SIN\n7,FRA\n"),
            "line 3: the row ends before the column `to`"
        );
    }

    #[test]
    fn matrix_corner_may_share_prefix_with_locations() {
        let table = "AWS region,aws:us-east-1,aws:eu-west-1\naws:us-east-1,,68\n";
        assert_eq!(parse_measured_pairs(table.as_bytes()).unwrap().len(), 1);
    }

    /// Checks that extra words in a column title don't change the parsed value. Every input must
    /// parse as an 80 ms round trip.
    #[test]
    fn unrelated_title_words_do_not_scale_values() {
        for (title, value) in [
            ("rtt", "80"),
            ("rtt_s", "0.08"),
            ("one-way latency", "40"),
            ("two-way latency", "80"),
            ("rtt_min", "80"),
            ("RTT 2024", "80"),
        ] {
            let table = format!("from,to,{title}\nFRA,IAD,{value}\n");
            let pairs = parse_measured_pairs(table.as_bytes()).unwrap();
            assert_eq!(
                pairs[0].percentiles,
                [Quantile::new(MEDIAN, 80e6)],
                "{title}"
            );
        }
    }
}
