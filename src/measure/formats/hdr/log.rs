//! Logs with one histogram for each interval and tag (`.hlog`).

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use super::encoding::Decoder;
use crate::distribution::{Distribution, Frequency};
use crate::measured::{Group, Measured, Operation, Purpose, TimeKind, Traffic};
use crate::reading::{Format, Input, Reading};
use crate::request_log::warm_up;
use crate::text::number::{MICROSECOND, MILLISECOND, amount, median};
use crate::text::{Skip, read_lines, sample_of_lines};

pub(in crate::formats) const FORMAT: Format = Format {
    name: "HdrHistogram log",
    recognizes: |text| {
        sample_of_lines(text).any(|line| line.starts_with(HEADER) || line.contains(",HISTF"))
    },
    read: |input| Ok(read(input)),
};

const HEADER: &str = "\"StartTimestamp\"";

/// `Tag=read,0.000,5.000,381.182,HISTFAAAAIN4…`
struct Interval {
    operation: Operation,
    /// In seconds, like `length`.
    start: f64,
    length: f64,
    greatest_millis: f64,
    /// Ascending, in a unit that the file does not name.
    samples: Vec<Frequency>,
}

impl Interval {
    fn parse(line: &str, decoder: &mut Decoder) -> Result<Interval, Skip> {
        let tagged = line.strip_prefix("Tag=");
        let (tag, rest) = tagged
            .and_then(|rest| rest.split_once(','))
            .unwrap_or(("", line));
        let Some((start, length, greatest, histogram)) = rest.split(',').collect_tuple() else {
            return Err(Skip::unreadable("the interval does not have four fields"));
        };

        Ok(Interval {
            operation: Operation::named(tag),
            start: amount(start)?,
            length: amount(length)?,
            greatest_millis: amount(greatest)?,
            samples: decoder.decode(histogram.trim())?,
        })
    }
}

fn read(input: &Input) -> Reading {
    let mut decoder = Decoder::for_file(input.text.len());
    let mut intervals = Vec::new();
    let mut seen = BTreeSet::new();
    let lines = read_lines(input.text, |line| {
        if line.starts_with('#') || line.starts_with(HEADER) {
            return Ok(());
        }
        // The time of an interval counts once, so its requests must, too.
        if seen.contains(line) {
            return Err(Skip::Unneeded("copies of earlier intervals"));
        }

        intervals.push(Interval::parse(line, &mut decoder)?);
        seen.insert(line);
        Ok(())
    });
    intervals.sort_by(|a, b| a.start.total_cmp(&b.start));

    let mut measured = Measured::default();
    measured.note("the unit is inferred from the interval maximums, which are in ms");
    if input.purpose == Purpose::Calibration {
        remove_warm_up(&mut intervals, &mut measured);
    }

    let unit = nanos_per_unit(&intervals);
    let mut traffic = Traffic::during(recorded_seconds(&intervals, &mut measured));
    let mut by_operation: BTreeMap<Operation, Vec<Frequency>> = BTreeMap::new();
    for interval in intervals {
        let samples = by_operation.entry(interval.operation).or_default();
        for Frequency { value, count } in interval.samples {
            let value = value * unit;
            samples.push(Frequency { value, count });
        }
    }

    for (operation, samples) in by_operation {
        let group = Group::anywhere(operation);
        traffic.add(group.clone(), samples.iter().map(|one| one.count).sum());
        measured.add_times(
            TimeKind::Unknown,
            group,
            Distribution::for_frequencies(samples),
        );
    }
    measured.traffic = Some(traffic);
    Reading::new(lines, measured)
}

/// The intervals with the same start: one for each tag.
fn by_start(intervals: &[Interval]) -> impl Iterator<Item = &[Interval]> {
    intervals.chunk_by(|a, b| a.start == b.start)
}

fn remove_warm_up(intervals: &mut Vec<Interval>, measured: &mut Measured) {
    let mut starts = Vec::new();
    let mut medians = Vec::new();
    for together in by_start(intervals) {
        let samples = together.iter().flat_map(|one| one.samples.iter().copied());
        let times = Distribution::for_frequencies(samples.collect());
        starts.push(together[0].start);
        medians.push(times.map(|times| times.median()));
    }

    let slow = warm_up::slow_windows(&medians);
    if slow > 0 {
        measured.warn(warm_up::warning(starts[slow] - starts[0]));
        intervals.retain(|interval| interval.start >= starts[slow]);
    }
}

/// The maximum of an interval is in milliseconds, so its ratio to the highest value shows the unit.
fn nanos_per_unit(intervals: &[Interval]) -> f64 {
    let ratios = intervals.iter().filter_map(|interval| {
        let highest = interval.samples.last()?.value;
        (interval.greatest_millis > 0.0).then(|| highest / interval.greatest_millis)
    });

    match median(ratios.collect()) {
        Some(..100.0) => MILLISECOND,
        Some(..1e5) => MICROSECOND,
        _ => 1.0,
    }
}

fn recorded_seconds(intervals: &[Interval], measured: &mut Measured) -> f64 {
    const MAX_DIFFERENCE: f64 = 0.05;

    let (Some(first), Some(last)) = (intervals.first(), intervals.last()) else {
        return 0.0;
    };
    let span = last.start + last.length - first.start;

    // Tags can start a few milliseconds apart, so what overlaps counts once.
    let mut seconds = 0.0;
    let mut end = first.start;
    for interval in intervals {
        let own_end = interval.start + interval.length;
        seconds += (own_end - end.max(interval.start)).max(0.0);
        end = end.max(own_end);
    }

    if (span - seconds).abs() > MAX_DIFFERENCE * seconds {
        measured.warn(format!(
            "the rate is based on {seconds:.0} s of intervals, but the log spans \
             {span:.0} s"
        ));
    }
    seconds
}
