//! Parses HdrHistogram interval logs (`.hlog`), which hold one histogram per interval and tag.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use super::encoding::Decoder;
use crate::distribution::{Distribution, Frequency};
use crate::measurements::{Measurements, Operation, ReadPurpose, RequestGroup, TimeKind, Traffic};
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::request_log::warm_up;
use crate::text::number::{MICROSECOND, MILLISECOND, median, parse_amount};
use crate::text::{SkipReason, read_lines, sample_lines};

pub(in crate::formats) const FORMAT: Format = Format {
    name: "HdrHistogram log",
    recognizes: |text| {
        sample_lines(text).any(|line| line.starts_with(HEADER) || line.contains(",HISTF"))
    },
    read: |input| Ok(read(input)),
};

const HEADER: &str = "\"StartTimestamp\"";

/// One log line, such as `Tag=read,0.000,5.000,381.182,HISTFAAAAIN4…`.
struct Interval {
    operation: Operation,
    /// Start time. Both `start` and `length` are in seconds.
    start: f64,
    length: f64,
    max_millis: f64,
    /// Latency counts, sorted by ascending value. The log doesn't specify the unit.
    samples: Vec<Frequency>,
}

impl Interval {
    fn parse(line: &str, decoder: &mut Decoder) -> Result<Interval, SkipReason> {
        let tagged = line.strip_prefix("Tag=");
        let (tag, rest) = tagged
            .and_then(|rest| rest.split_once(','))
            .unwrap_or(("", line));
        let Some((start, length, max, histogram)) = rest.split(',').collect_tuple() else {
            return Err(SkipReason::unreadable(
                "the interval does not have four fields",
            ));
        };

        Ok(Interval {
            operation: Operation::from_name(tag),
            start: parse_amount(start)?,
            length: parse_amount(length)?,
            max_millis: parse_amount(max)?,
            samples: decoder.decode(histogram.trim())?,
        })
    }
}

fn read(input: &Input) -> ParsedFile {
    let mut decoder = Decoder::for_file(input.text.len());
    let mut intervals = Vec::new();
    let mut seen = BTreeSet::new();
    let lines = read_lines(input.text, |line| {
        if line.starts_with('#') || line.starts_with(HEADER) {
            return Ok(());
        }
        // A duplicate interval would add requests without adding time, inflating the rate.
        if seen.contains(line) {
            return Err(SkipReason::Unneeded("copies of earlier intervals"));
        }

        intervals.push(Interval::parse(line, &mut decoder)?);
        seen.insert(line);
        Ok(())
    });
    intervals.sort_by(|a, b| a.start.total_cmp(&b.start));

    let mut measurements = Measurements::default();
    measurements.add_note("the unit is inferred from the interval maximums, which are in ms");
    if input.purpose == ReadPurpose::Calibration {
        remove_warm_up(&mut intervals, &mut measurements);
    }

    let unit = nanos_per_unit(&intervals);
    let mut traffic = Traffic::for_period(recorded_seconds(&intervals, &mut measurements));
    let mut by_operation: BTreeMap<Operation, Vec<Frequency>> = BTreeMap::new();
    for interval in intervals {
        let samples = by_operation.entry(interval.operation).or_default();
        for Frequency { value, count } in interval.samples {
            let value = value * unit;
            samples.push(Frequency { value, count });
        }
    }

    for (operation, samples) in by_operation {
        let group = RequestGroup::without_location(operation);
        traffic.add(
            group.clone(),
            samples.iter().map(|sample| sample.count).sum(),
        );
        measurements.add_latencies(
            TimeKind::Unknown,
            group,
            Distribution::from_frequencies(samples),
        );
    }
    measurements.traffic = Some(traffic);
    ParsedFile::new(lines, measurements)
}

/// Groups consecutive intervals that share a start time, typically one per tag.
fn group_by_start(intervals: &[Interval]) -> impl Iterator<Item = &[Interval]> {
    intervals.chunk_by(|a, b| a.start == b.start)
}

fn remove_warm_up(intervals: &mut Vec<Interval>, measurements: &mut Measurements) {
    let mut starts = Vec::new();
    let mut medians = Vec::new();
    for group in group_by_start(intervals) {
        let samples = group
            .iter()
            .flat_map(|interval| interval.samples.iter().copied());
        let latencies = Distribution::from_frequencies(samples.collect());
        starts.push(group[0].start);
        medians.push(latencies.map(|latencies| latencies.median()));
    }

    let warm_up_len = warm_up::slow_windows(&medians);
    if warm_up_len > 0 {
        measurements.warn(warm_up::warning(starts[warm_up_len] - starts[0]));
        intervals.retain(|interval| interval.start >= starts[warm_up_len]);
    }
}

/// Infers the histograms' time unit by comparing each interval's highest value with its logged
/// maximum, which is in milliseconds. For example, a ratio near 1,000 implies microseconds.
fn nanos_per_unit(intervals: &[Interval]) -> f64 {
    let ratios = intervals.iter().filter_map(|interval| {
        let highest = interval.samples.last()?.value;
        (interval.max_millis > 0.0).then(|| highest / interval.max_millis)
    });

    match median(ratios.collect()) {
        Some(..100.0) => MILLISECOND,
        Some(..1e5) => MICROSECOND,
        _ => 1.0,
    }
}

fn recorded_seconds(intervals: &[Interval], measurements: &mut Measurements) -> f64 {
    const RELATIVE_TOLERANCE: f64 = 0.05;

    let (Some(first), Some(last)) = (intervals.first(), intervals.last()) else {
        return 0.0;
    };
    let span = last.start + last.length - first.start;

    // Measure the union of the intervals, because intervals with different tags overlap and can
    // start a few milliseconds apart.
    let mut seconds = 0.0;
    let mut end = first.start;
    for interval in intervals {
        let interval_end = interval.start + interval.length;
        seconds += (interval_end - end.max(interval.start)).max(0.0);
        end = end.max(interval_end);
    }

    if (span - seconds).abs() > RELATIVE_TOLERANCE * seconds {
        measurements.warn(format!(
            "the rate is based on {seconds:.0} s of intervals, but the log spans \
             {span:.0} s"
        ));
    }
    seconds
}
