//! Tables of round-trip times between named locations.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use csv::StringRecord;

use edgelag_base::csv_line::detect_delimiter;
use edgelag_base::dist::{Dist, PercentileKey, Percentiles, Quantile};
use edgelag_base::{Duration, Quantity, parse_measured_nanos};

/// Round-trip times by the names of both locations.
#[derive(Clone, Debug, Default)]
pub struct RoundTrips {
    by_pair: BTreeMap<(String, String), Dist<Duration>>,
}

/// One measured pair of a matrix.
#[derive(Clone, PartialEq, Debug)]
pub struct MeasuredPair {
    /// The location that asks.
    pub from: String,
    /// The location that answers.
    pub to: String,
    /// Round-trip times in nanoseconds. If the table gives a single value, it counts as the median.
    pub percentiles: Vec<Quantile>,
}

/// Why a table is invalid.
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
        /// Line number in the file, from 1; 0 if it is not known.
        line: u64,
        /// What is wrong with the row.
        reason: String,
    },
    /// The file has no rows after its header.
    #[error("no rows")]
    Empty,
}

impl MatrixError {
    fn at_line(line: u64, reason: String) -> MatrixError {
        MatrixError::Row { line, reason }
    }
}

/// What clouds write where a pair was not measured.
const MISSING: [&str; 6] = ["", "-", "–", "n/a", "N/A", "null"];

/// The default unit of values, in nanoseconds.
const MILLISECOND: f64 = 1e6;

/// The quantile that is assumed if a pair has only one value.
const MEDIAN: f64 = 0.5;

impl RoundTrips {
    /// Reads a table as [`parse_measured_pairs`] does. If only one direction of a pair is given,
    /// its value applies to both.
    ///
    /// # Errors
    ///
    /// A column is missing, a row is invalid, or the percentiles of a pair form no distribution.
    pub fn from_csv(bytes: &[u8]) -> Result<RoundTrips, MatrixError> {
        let mut by_pair = BTreeMap::new();
        for pair in parse_measured_pairs(bytes)? {
            let round_trip = pair.distribution()?;
            by_pair.insert((pair.from, pair.to), round_trip);
        }
        Ok(RoundTrips { by_pair })
    }

    /// A table of distributions by the names of both locations.
    pub fn from_pairs(
        pairs: impl Iterator<Item = ((String, String), Dist<Duration>)>,
    ) -> RoundTrips {
        RoundTrips {
            by_pair: pairs.collect(),
        }
    }

    /// The round-trip time between two locations, whichever direction the table has.
    pub fn between(&self, from: &str, to: &str) -> Option<&Dist<Duration>> {
        self.get_directed(from, to)
            .or_else(|| self.get_directed(to, from))
    }

    /// Replaces the names of the locations. If two pairs then have the same names, one that already
    /// had them takes precedence.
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
    /// A constant for a single value, else a distribution through the percentiles.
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

/// Reads a table of round-trip times, and returns its pairs in the order of the file.
///
/// The table has either a pair in each row, with the columns `from`, `to` and `rtt_ms` or
/// percentiles such as `p50_ms`, or the locations in its first row and column. Fields are separated
/// by commas, semicolons or tabs; with the latter two, numbers may have decimal commas. Values are
/// in milliseconds unless they or their column name another unit. Pairs without a value are left
/// out.
///
/// # Errors
///
/// A column is missing, a row is invalid, or no pair has a value.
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

/// A table while its rows are read.
struct TableParser {
    headers: StringRecord,
    layout: TableLayout,
    allows_decimal_comma: bool,
    pairs: PairList,
}

/// The pairs of locations in the order in which they first appear.
#[derive(Default)]
struct PairList {
    list: Vec<MeasuredPair>,
    /// By the names of both locations.
    by_name: BTreeMap<(String, String), PairEntry>,
}

#[derive(Clone, Copy)]
struct PairEntry {
    /// The index in the list of pairs.
    index: usize,
    /// The line on which the pair first appeared. All its values must be on this line.
    line: u64,
}

impl PairList {
    /// Adds a share and its round-trip time to a pair. A pair may come up again only on the same
    /// line, and with another share.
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
    /// Adds the values of a row. In a list, they are the percentiles of one pair. In a matrix, each
    /// belongs to a different pair, whose destination is the header of its column.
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

    /// Parses a field as a round-trip time in nanoseconds. `None` if the text is not a time, or the
    /// time is implausibly long.
    fn parse_round_trip(&self, text: &str, column: &ValueColumn) -> Option<f64> {
        /// More than eleven days.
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

/// The field of a row in one of the two columns of locations. Rows may be shorter than the header.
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

/// Which columns of a table have the names and the values.
struct TableLayout {
    from: usize,
    /// `None` for a matrix, whose headers are the locations.
    to: Option<usize>,
    values: Vec<ValueColumn>,
    /// Whether a value is the time of one message, which takes half of a round trip.
    is_one_way: bool,
}

struct ValueColumn {
    index: usize,
    /// The percentile that its values stand for, as a share.
    q: f64,
    /// The unit, in nanoseconds, of values that are written without a unit.
    unit_nanos: f64,
}

impl TableLayout {
    /// Guesses the layout from the words in the headers, which differ from provider to provider.
    fn detect(headers: &StringRecord) -> Result<TableLayout, MatrixError> {
        let titles: Vec<ColumnTitle> = headers.iter().map(ColumnTitle::new).collect();
        let is_one_way = titles.iter().any(ColumnTitle::is_one_way);

        match find_location_columns(&titles) {
            // A list, with one pair in each row.
            (Some(from), Some(to)) => Ok(TableLayout {
                from,
                to: Some(to),
                values: list_value_columns(&titles, from, to)?,
                is_one_way,
            }),
            // A matrix. Its origins are in the first column, whatever the title of that column.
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

/// The columns of the origin and of the destination, as far as the titles name them.
fn find_location_columns(titles: &[ColumnTitle]) -> (Option<usize>, Option<usize>) {
    let find = |words: &[&str]| titles.iter().position(|title| title.has_any(words));
    let from = find(&["from", "source", "src", "origin"]);
    let to = find(&["to", "destination", "dest", "dst", "target"]);

    match (from, to) {
        (None, None) if starts_with_pair(titles) => (Some(0), Some(1)),
        // A title such as `from/to` is the corner of a matrix.
        _ if from == to => (from, None),
        _ => (from, to),
    }
}

/// Whether the first two titles are like `Region A` and `Region B`, and more columns follow.
fn starts_with_pair(titles: &[ColumnTitle]) -> bool {
    let [first, second, third, ..] = titles else {
        return false;
    };
    let has_same_prefix = |other: &ColumnTitle| other.words.first() == first.words.first();
    first.words.len() > 1
        && has_same_prefix(second)
        && (third.is_latency() || !has_same_prefix(third))
}

/// Whether the titles after the first one can be the names of at least two locations.
fn is_matrix(titles: &[ColumnTitle]) -> bool {
    titles.len() >= 3 && !titles[1..].iter().any(ColumnTitle::is_latency)
}

/// In a matrix, all columns but the first contain values. The title of the first column may name
/// their unit.
fn matrix_value_columns(titles: &[ColumnTitle]) -> Vec<ValueColumn> {
    (1..titles.len())
        .map(|index| titles[0].value_column(index, MEDIAN))
        .collect()
}

/// The columns of percentiles, or else the column of times that is most likely the typical one.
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

/// What a title says about its times. The first kind is the best one to take for the round trip.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum StatisticKind {
    Typical,
    Unspecified,
    Extreme,
    Variation,
}

/// The header of one column, as words in lower case: `RTT p99.9 (ms)` has three.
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

    /// Whether the title says `one-way`, or `owd` for "one-way delay".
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

    /// The unit that the last word names, in nanoseconds: 1e6 for `rtt_ms`. `None` if the last word
    /// is not a unit.
    fn unit_nanos(&self) -> Option<f64> {
        // No round trip is measured in minutes: `min` is the minimum, and `m` may be anything.
        const UNITS: [&str; 8] = ["ns", "us", "µs", "μs", "ms", "s", "sec", "seconds"];

        let unit = self.words.last()?;
        if !UNITS.contains(&unit.as_str()) {
            return None;
        }

        // The length of a unit is the time "one of it", such as `1ms`.
        parse_measured_nanos(&format!("1{unit}"), MILLISECOND)
    }

    /// The share of the first percentile that the title names, such as 0.99 for `p99`.
    fn percentile(&self) -> Option<f64> {
        for word in &self.words {
            if let Some(PercentileKey::At(q)) = PercentileKey::parse(word) {
                return Some(q);
            }
        }
        None
    }

    /// A column of values in the unit of this title.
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

    /// Each table says that the round trip takes 80 ms.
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
