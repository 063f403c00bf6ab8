//! Percentiles from dashboards: exported panels, statistics of CloudWatch, and tables made by hand.

use std::collections::BTreeMap;

use csv::StringRecord;

use crate::text::Columns;
use crate::{
    Distribution, Input, Kind, Measured, Observation, Operation, Traffic, operation, table,
};

/// Sums over windows, of values times requests and of requests, by metric. Percentiles also have
/// the bits of their share.
#[derive(Default)]
struct Windows {
    sums: BTreeMap<(&'static str, u64), (f64, f64)>,
    /// Number of requests, if known.
    count: f64,
}

const PERCENTILE: &str = "percentile";
const MEAN: &str = "mean";
/// Words in names of columns with other metrics.
const METRICS: [(&str, &str); 4] = [
    ("stale", "stale_rate"),
    ("hit", "hit_ratio"),
    ("hits", "hit_ratio"),
    ("origin", "origin_requests"),
];

impl Windows {
    fn add(&mut self, metrics: impl Iterator<Item = ((&'static str, u64), f64)>, requests: f64) {
        for (key, value) in metrics {
            let (sum, weights) = self.sums.entry(key).or_default();
            (*sum, *weights) = (*sum + value * requests, *weights + requests);
        }
    }

    /// Adds the averages of the windows at a place.
    fn add_to(self, measured: &mut Measured, place: &str, operation: Operation) {
        let (mut given, mut mean) = (Vec::new(), None);
        for ((metric, at), (sum, weights)) in self.sums {
            match (metric, sum / weights) {
                (_, value) if !value.is_finite() => {}
                (PERCENTILE, value) => given.push((f64::from_bits(at), value)),
                (MEAN, value) => mean = Some(value),
                (_, value) => measured
                    .others
                    .push(Observation::share(metric, place, value, self.count)),
            }
        }
        let mut values = Distribution::of_percentiles(given, mean);
        if let Some(values) = &mut values {
            values.count = Some(self.count).filter(|count| *count > 0.0);
        }
        measured.add_times(Kind::Unknown, operation, place, values);
    }
}

/// The whole of which a column has shares: 1, or 100 for percentages. `None` if it has numbers of
/// requests.
fn whole<'c>(name: &str, cells: impl Iterator<Item = &'c str> + Clone) -> Option<f64> {
    let name = name.to_lowercase();
    let has = |words: &[&str]| words.iter().any(|word| name.contains(word));
    if has(&["%", "pct", "percent"]) || cells.clone().any(|cell| cell.ends_with('%')) {
        return Some(100.0);
    }
    let is_above_one = cells.clone().filter_map(number).any(|value| value > 1.0);
    let has_fractions = cells.filter_map(number).any(|value| value.fract() != 0.0);
    let is_share = has(&["rat", "share", "fraction"])
        || has_fractions && !(is_above_one && has(&["hits", "reads"]));
    is_share.then_some(if is_above_one { 100.0 } else { 1.0 })
}

pub(crate) fn read(input: &Input) -> Option<Measured> {
    let (columns, rows) = table(input.text)?;
    let operations = columns.with_word(&["operation", "op", "method", "command", "verb"]);
    let places = columns.with_word(&["location", "region", "place", "site", "pop", "city", "zone"]);
    // `hit rate` and `stale reads` are not the number of requests.
    let is_metric = |name: &&str| {
        METRICS
            .iter()
            .any(|(word, _)| name.to_lowercase().contains(word))
    };
    let others = columns
        .0
        .iter()
        .map(|name| if is_metric(&name) { "" } else { name });
    let requests = Columns(others.collect()).with_word(&[
        "requests", "reqs", "req", "reads", "count", "samples", "n", "rps", "qps", "rate",
    ]);
    let is_rate = requests.is_some_and(|at| {
        ["rate", "rps", "qps", "/s"]
            .iter()
            .any(|word| columns.0[at].to_lowercase().contains(word))
            || input.text.contains("req/s")
    });
    let rows: Vec<StringRecord> = rows.collect();
    let others = METRICS.iter().filter_map(|&(word, metric)| {
        let column = columns.with_word(&[word])?;
        let cells = rows.iter().filter_map(|row| row.get(column));
        let whole = if metric == "origin_requests" {
            Some(1.0)
        } else {
            whole(&columns.0[column], cells)
        };
        Some((column, metric, whole))
    });
    let others: Vec<(usize, &str, Option<f64>)> = others.collect();
    let mut by_group: BTreeMap<(String, Operation), Windows> = BTreeMap::new();
    let mut rates = Vec::new();
    for row in &rows {
        let cell = |column: Option<usize>| {
            column
                .and_then(|column| row.get(column))
                .unwrap_or_default()
        };
        let count = number(cell(requests));
        let others = others.iter().filter_map(|&(column, metric, whole)| {
            Some(((metric, 0), number(row.get(column)?)? / whole.or(count)?))
        });
        let mut others = Some(others);
        for of in [Operation::Any, Operation::Read, Operation::Write] {
            let (given, mean) = columns.percentiles(row, of);
            let given = given
                .into_iter()
                .map(|(share, value)| ((PERCENTILE, share.to_bits()), value));
            let all: Vec<_> = given
                .chain(mean.map(|mean| ((MEAN, 0), mean)))
                .chain(others.take().into_iter().flatten())
                .collect();
            if all.is_empty() {
                continue;
            }
            let operation = if of == Operation::Any {
                operation(cell(operations))
            } else {
                of
            };
            let windows = by_group
                .entry((cell(places).to_owned(), operation))
                .or_default();
            windows.add(all.into_iter(), count.unwrap_or(1.0));
            windows.count += count.filter(|_| !is_rate).unwrap_or_default();
        }
        rates.extend(count.filter(|_| is_rate));
    }
    let mut measured = Measured::default();
    if input.text.lines().count() > by_group.len() + 1 {
        measured.note(
            "percentiles of several windows are averaged by requests, which is an approximation",
        );
    }
    if !rates.is_empty() {
        let count = rates.iter().sum::<f64>() / rates.len() as f64 * 3600.0;
        measured.traffic.push(Traffic {
            counts: [0.0, 0.0, count],
            seconds: 3600.0,
            ..Traffic::default()
        });
    }
    for ((place, operation), windows) in by_group {
        windows.add_to(&mut measured, &place, operation);
    }
    (!measured.times.is_empty() || !measured.others.is_empty()).then_some(measured)
}

/// A number of requests, such as `8 req/s`, `1.2K req/s` or `40_000`.
fn number(text: &str) -> Option<f64> {
    // A comma before three digits separates thousands.
    let is_decimal = text.split_once(',').is_some_and(|(_, rest)| {
        rest.find(|c: char| !c.is_ascii_digit()) != Some(3) && rest.len() != 3
    });
    let text = text
        .replace('_', "")
        .replace(',', if is_decimal { "." } else { "" });
    let end = text
        .find(|c: char| !c.is_ascii_digit() && c != '.')
        .unwrap_or(text.len());
    let factor = match text[end..].trim_start().chars().next() {
        Some('k' | 'K') => 1e3,
        Some('M') => 1e6,
        _ => 1.0,
    };
    text[..end]
        .parse::<f64>()
        .ok()
        .map(|number| number * factor)
}

/// Statistics of CloudWatch, which are the same table in JSON.
pub(crate) fn cloudwatch(input: &Input) -> Option<Measured> {
    let statistics = input.json("Datapoints")?.next()?;
    let points = statistics["Datapoints"].as_array()?;
    let names: Vec<&String> = points.first()?["ExtendedStatistics"]
        .as_object()?
        .keys()
        .collect();
    let mut text = names
        .iter()
        .fold("avg,count".to_owned(), |text, name| text + "," + name);
    for point in points {
        let unit = match point["Unit"].as_str()? {
            "Seconds" => "s",
            "Milliseconds" => "ms",
            _ => "us",
        };
        let values = names.iter().map(|name| &point["ExtendedStatistics"][*name]);
        text += &format!("\n{}{unit},{}", point["Average"], point["SampleCount"]);
        values.for_each(|value| text += &format!(",{value}{unit}"));
    }
    read(&Input {
        text: &text,
        ..*input
    })
}
