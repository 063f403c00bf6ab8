//! HdrHistogram: its tables of percentiles, which wrk2 prints, too, and its logs
//! (<https://github.com/HdrHistogram/HdrHistogram>).

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use miniz_oxide::inflate::decompress_to_vec_zlib_with_limit;

use crate::requests::{warm_up, warm_up_note};
use crate::{Distribution, Input, Kind, Measured, Operation, Traffic, operation};

pub(crate) fn percentiles(input: &Input) -> Option<Measured> {
    let mut lines = input
        .text
        .lines()
        .skip_while(|line| !line.contains("Percentile") || !line.contains("TotalCount"));
    lines.next()?;
    let rows = lines
        .take_while(|line| !line.starts_with('#'))
        .filter_map(|line| {
            let numbers: Vec<f64> = line
                .split([' ', ','])
                .filter_map(|field| field.parse().ok())
                .collect();
            (numbers.len() >= 3).then(|| (numbers[0], numbers[2]))
        });
    let mut rows: Vec<(f64, f64)> = rows.collect();
    // A store that always needs more than a second is improbable.
    let (unit, nanos) = if rows.first()?.0 < 1e3 {
        ("ms", 1e6)
    } else {
        ("µs", 1e3)
    };
    for row in &mut rows {
        row.0 *= nanos;
    }
    let footer = input
        .text
        .rsplit_once("#[Mean")
        .map_or("", |(_, footer)| footer);
    let mean = footer
        .split([' ', '=', ','])
        .find_map(|text| text.parse::<f64>().ok());
    let values = Distribution::of_cumulative(&rows, mean.map(|mean| mean * nanos))?;
    let mut measured = Measured::default();
    measured.note(format!("the file has no unit; edgelag assumes {unit}"));
    measured.note(
        "if the load generator waited for each answer, p99 hides stalls; if that is corrected, p90 \
         is too high",
    );
    measured.add_times(Kind::Unknown, Operation::Any, "", Some(values));
    Some(measured)
}

pub(crate) fn log(input: &Input) -> Option<Measured> {
    (input.text.contains("\"StartTimestamp\"") || input.text.starts_with("#[")).then_some(())?;
    // The beginning and the length of each interval in seconds, and its samples.
    let mut by_operation = BTreeMap::<Operation, Vec<_>>::new();
    for line in input
        .text
        .lines()
        .filter(|line| !line.starts_with(['#', '"']))
    {
        let mut fields: Vec<&str> = line.split(',').collect();
        let tag = if line.starts_with("Tag=") {
            fields.remove(0)
        } else {
            ""
        };
        let [start, length, most, histogram] = fields[..] else {
            continue;
        };
        let numbers = [start, length, most].map(|field| field.parse::<f64>().unwrap_or_default());
        let Some(counts) = decoded(histogram).filter(|counts| !counts.is_empty()) else {
            continue;
        };
        // The maximum is in ms. Its ratio to the highest value shows the unit of the values.
        let ratio = counts[counts.len() - 1].0 / numbers[2];
        let unit = [(1e5, 1.0), (100.0, 1e3)]
            .iter()
            .find(|(least, _)| ratio > *least)
            .map_or(1e6, |found| found.1);
        let counts: Vec<(f64, u64)> = counts
            .into_iter()
            .map(|(value, count)| (value * unit, count))
            .collect();
        by_operation
            .entry(operation(tag.trim_start_matches("Tag=")))
            .or_default()
            .push((numbers[0], numbers[1], counts));
    }
    let mut measured = Measured::default();
    let mut traffic = Traffic::default();
    for (operation, intervals) in by_operation {
        let skipped = warm_up(
            intervals
                .iter()
                .map(|interval| interval.2.clone())
                .collect(),
        );
        if skipped > 0 {
            measured.note(warm_up_note(intervals[skipped].0 - intervals[0].0));
        }
        let samples: Vec<(f64, u64)> = intervals[skipped..]
            .iter()
            .flat_map(|interval| interval.2.clone())
            .collect();
        traffic.seconds = intervals[skipped..].iter().map(|interval| interval.1).sum();
        traffic.counts[operation as usize] = samples.iter().map(|sample| sample.1 as f64).sum();
        measured.add_times(
            Kind::Unknown,
            operation,
            "",
            Distribution::of_samples(samples),
        );
    }
    measured.times.first()?;
    measured.traffic.push(traffic);
    measured.notes.dedup();
    measured.note("the unit of the values follows from their ratio to the maxima, which are in ms");
    Some(measured)
}

/// The values and counts of a compressed histogram in encoding V2.
fn decoded(text: &str) -> Option<Vec<(f64, u64)>> {
    const COMPRESSED: u32 = 0x1c84_9314;
    const PLAIN: u32 = 0x1c84_9313;
    let integer =
        |bytes: &[u8], at: usize| Some(u32::from_be_bytes(bytes.get(at..at + 4)?.try_into().ok()?));
    let packed = STANDARD.decode(text.trim()).ok()?;
    (integer(&packed, 0)? == COMPRESSED).then_some(())?;
    let bytes = decompress_to_vec_zlib_with_limit(packed.get(8..)?, 1 << 26).ok()?;
    let (digits, lowest) = (integer(&bytes, 12)?, integer(&bytes, 20)?.max(1));
    (integer(&bytes, 0)? == PLAIN && digits <= 5).then_some(())?;
    // Each bucket has 2^half linear steps, and is twice as wide as the one before.
    let half = (2 * 10u32.pow(digits)).next_power_of_two().ilog2() - 1;
    let unit = lowest.ilog2();
    let (mut index, mut counts) = (0u64, Vec::new());
    let mut payload = bytes.get(40..)?.iter();
    while let Some(number) = variable_length(&mut payload) {
        if number < 0 {
            index = index.saturating_add(number.unsigned_abs());
            continue;
        }
        let bucket = (index >> half).saturating_sub(1);
        let step = index - (bucket << half);
        let width = (1u64 << (bucket + u64::from(unit)).min(62)) as f64;
        counts.push(((step as f64 + 0.5) * width, number as u64));
        index = index.saturating_add(1);
    }
    Some(counts)
}

/// A signed integer in seven-bit groups, the lowest first; the ninth byte has eight bits. Signs
/// alternate (ZigZag).
fn variable_length<'b>(bytes: &mut impl Iterator<Item = &'b u8>) -> Option<i64> {
    let mut number = 0u64;
    for group in 0..9 {
        let byte = u64::from(*bytes.next()?);
        number |= (if group == 8 { byte } else { byte & 127 }) << (7 * group);
        if byte < 128 {
            break;
        }
    }
    Some((number >> 1).cast_signed() ^ -(number & 1).cast_signed())
}
