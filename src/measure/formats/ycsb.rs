//! Parses the end-of-run summary printed by YCSB: <https://github.com/brianfrankcooper/YCSB>.

use std::collections::{BTreeMap, BTreeSet};

use crate::distribution::{Distribution, Quantile};
use crate::measurements::{Measurements, Operation, ReadPurpose, RequestGroup, TimeKind, Traffic};
use crate::outcome::{Outcome, OutcomeCounts};
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::text::number::{MICROSECOND, MILLISECOND, duration, parse_amount, rounded};
use crate::text::{SkipReason, read_lines};

pub(super) const FORMAT: Format = Format {
    name: "YCSB",
    recognizes: |text| text.lines().any(|line| line.starts_with("[OVERALL], ")),
    read: |input| Ok(read(input)),
};

/// One result line, such as `[READ], 99thPercentileLatency(us), 188543`.
struct Line<'l> {
    section: &'l str,
    metric: &'l str,
    unit: &'l str,
    value: &'l str,
}

impl<'l> Line<'l> {
    fn parse(line: &'l str) -> Result<Line<'l>, SkipReason> {
        let fields: Vec<&str> = line.split(',').map(str::trim).collect();
        let section = fields[0]
            .strip_prefix('[')
            .and_then(|name| name.strip_suffix(']'));
        let Some(section) = section else {
            return Err(SkipReason::Unneeded("messages"));
        };
        let [_, metric, value] = fields[..] else {
            return Err(SkipReason::unreadable(
                "the result does not have three fields",
            ));
        };

        let (metric, unit) = metric.split_once('(').unwrap_or((metric, ""));
        Ok(Line {
            section,
            metric,
            unit: unit.trim_end_matches(')'),
            value,
        })
    }

    fn nanos(&self) -> Result<f64, SkipReason> {
        match self.unit {
            "us" => duration(self.value, MICROSECOND),
            "ms" => duration(self.value, MILLISECOND),
            unit => Err(SkipReason::invalid(unit, "a unit of time")),
        }
    }

    /// Returns the quantile level for a percentile line, such as 0.99 for `99thPercentileLatency`.
    fn quantile_level(&self) -> Option<f64> {
        let ordinal = self.metric.strip_suffix("PercentileLatency")?;
        let percent: f64 = ordinal.trim_end_matches(char::is_alphabetic).parse().ok()?;
        if percent > 0.0 && percent < 100.0 {
            Some(percent / 100.0)
        } else {
            None
        }
    }
}

#[derive(Default)]
struct Summary<'l> {
    seconds: Option<f64>,
    /// Overall throughput, in operations per second.
    throughput: Option<f64>,
    /// Statistics keyed by operation name, such as `INSERT`.
    operations: BTreeMap<&'l str, OperationStats>,
    outcomes: BTreeMap<RequestGroup, OutcomeCounts>,
    /// The `(section, metric)` pairs seen so far. A duplicate suggests that the file holds several
    /// runs.
    seen: BTreeSet<(&'l str, &'l str)>,
}

/// Statistics for one operation type. Latencies are in nanoseconds.
#[derive(Default)]
struct OperationStats {
    count: Option<f64>,
    mean: Option<f64>,
    min: Option<f64>,
    max: Option<f64>,
    percentiles: Vec<Quantile>,
}

fn read(input: &Input) -> ParsedFile {
    let mut summary = Summary::default();
    let lines = read_lines(input.text, |line| summary.add(&Line::parse(line)?));

    let mut measurements = summary.into_measurements(input.purpose);
    if !input.text.contains("-target") {
        measurements.add_note("without `-target`, the rate does not reflect user demand");
    }
    ParsedFile::new(lines, measurements)
}

impl<'l> Summary<'l> {
    fn add(&mut self, line: &Line<'l>) -> Result<(), SkipReason> {
        if line.section.starts_with("Intended-") {
            return Err(SkipReason::Unneeded(
                "the load generator's own queue in the times",
            ));
        }
        if !self.seen.insert((line.section, line.metric)) {
            return Err(SkipReason::unreadable(
                "a result repeats; give each run a file",
            ));
        }

        match (line.section, line.metric) {
            ("OVERALL", "RunTime") => self.seconds = Some(line.nanos()? / 1e9),
            ("OVERALL", "Throughput") => self.throughput = Some(parse_amount(line.value)?),
            _ => return self.add_result(line),
        }
        Ok(())
    }

    fn add_result(&mut self, line: &Line<'l>) -> Result<(), SkipReason> {
        let (name, outcome) = match line.section.strip_suffix("-FAILED") {
            Some(name) => (name, Outcome::Failed),
            None => (line.section, Outcome::Succeeded),
        };
        let operation = Operation::from_name(name);
        if operation == Operation::Any {
            return Err(SkipReason::Unneeded("results for other operations"));
        }

        if line.metric == "Operations" {
            let counts = self
                .outcomes
                .entry(RequestGroup::without_location(operation));
            counts.or_default().add(outcome, parse_amount(line.value)?);
        }
        if outcome == Outcome::Failed {
            return Ok(());
        }

        let stats = self.operations.entry(name).or_default();
        match (line.metric, line.quantile_level()) {
            ("Operations", _) => stats.count = Some(parse_amount(line.value)?),
            ("AverageLatency", _) => stats.mean = Some(line.nanos()?),
            ("MinLatency", _) => stats.min = Some(line.nanos()?),
            ("MaxLatency", _) => stats.max = Some(line.nanos()?),
            (_, Some(q)) => stats.percentiles.push(Quantile::new(q, line.nanos()?)),
            _ => return Err(SkipReason::Unneeded("other statistics")),
        }
        Ok(())
    }

    fn into_measurements(self, purpose: ReadPurpose) -> Measurements {
        let mut measurements = Measurements::default();
        OutcomeCounts::report(&self.outcomes, &mut measurements, purpose);
        self.add_traffic(&mut measurements);

        for (name, stats) in self.operations {
            if stats.count == Some(0.0) {
                continue;
            }
            if stats.count.is_none() {
                measurements.warn(format!(
                    "`{name}` has no `Operations`, so the rate excludes them"
                ));
            }

            let latencies =
                Distribution::from_percentiles(stats.percentiles, stats.mean, stats.count)
                    .map(|latencies| latencies.with_extremes(stats.min, stats.max));
            let group = RequestGroup::without_location(Operation::from_name(name));
            measurements.add_latencies(TimeKind::Client, group, latencies);
        }
        measurements
    }

    fn add_traffic(&self, measurements: &mut Measurements) {
        const RELATIVE_TOLERANCE: f64 = 0.05;

        let Some(seconds) = self.seconds else {
            measurements.warn("the file has no `RunTime`, so there is no rate");
            return;
        };
        let mut traffic = Traffic::for_period(seconds);
        for (group, counts) in &self.outcomes {
            traffic.add(group.clone(), counts.total());
        }

        let rate = traffic.per_second(traffic.total());
        if let Some(throughput) = self.throughput
            && (rate - throughput).abs() > RELATIVE_TOLERANCE * throughput
        {
            measurements.warn(format!(
                "reads and writes total {}/s, but overall throughput is {}/s",
                rounded(rate),
                rounded(throughput)
            ));
        }
        measurements.traffic = Some(traffic);
    }
}
