//! The summary of YCSB: <https://github.com/brianfrankcooper/YCSB>.

use std::collections::{BTreeMap, BTreeSet};

use crate::distribution::{Distribution, Quantile};
use crate::measured::{Group, Measured, Operation, Purpose, TimeKind, Traffic};
use crate::outcome::{Outcome, OutcomeCounts};
use crate::reading::{Format, Input, Reading};
use crate::text::number::{MICROSECOND, MILLISECOND, amount, duration, rounded};
use crate::text::{Skip, read_lines};

pub(super) const FORMAT: Format = Format {
    name: "YCSB",
    recognizes: |text| text.lines().any(|line| line.starts_with("[OVERALL], ")),
    read: |input| Ok(read(input)),
};

/// `[READ], 99thPercentileLatency(us), 188543`
struct Line<'l> {
    subject: &'l str,
    measure: &'l str,
    unit: &'l str,
    value: &'l str,
}

impl<'l> Line<'l> {
    fn parse(line: &'l str) -> Result<Line<'l>, Skip> {
        let fields: Vec<&str> = line.split(',').map(str::trim).collect();
        let subject = fields[0]
            .strip_prefix('[')
            .and_then(|name| name.strip_suffix(']'));
        let Some(subject) = subject else {
            return Err(Skip::Unneeded("messages"));
        };
        let [_, measure, value] = fields[..] else {
            return Err(Skip::unreadable("the result does not have three fields"));
        };

        let (measure, unit) = measure.split_once('(').unwrap_or((measure, ""));
        Ok(Line {
            subject,
            measure,
            unit: unit.trim_end_matches(')'),
            value,
        })
    }

    fn nanos(&self) -> Result<f64, Skip> {
        match self.unit {
            "us" => duration(self.value, MICROSECOND),
            "ms" => duration(self.value, MILLISECOND),
            unit => Err(Skip::invalid(unit, "a unit of time")),
        }
    }

    /// 0.99 for `99thPercentileLatency`.
    fn percentile(&self) -> Option<f64> {
        let ordinal = self.measure.strip_suffix("PercentileLatency")?;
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
    /// Of all operations, per second.
    throughput: Option<f64>,
    /// By the name of the operation, such as `INSERT`.
    operations: BTreeMap<&'l str, Results>,
    outcomes: BTreeMap<Group, OutcomeCounts>,
    /// The subject and the measure of each result so far.
    seen: BTreeSet<(&'l str, &'l str)>,
}

/// Times are in nanoseconds.
#[derive(Default)]
struct Results {
    count: Option<f64>,
    mean: Option<f64>,
    percentiles: Vec<Quantile>,
}

fn read(input: &Input) -> Reading {
    let mut summary = Summary::default();
    let lines = read_lines(input.text, |line| summary.add(&Line::parse(line)?));

    let mut measured = summary.into_measured(input.purpose);
    if !input.text.contains("-target") {
        measured.note("without `-target`, the rate does not reflect user demand");
    }
    Reading::new(lines, measured)
}

impl<'l> Summary<'l> {
    fn add(&mut self, line: &Line<'l>) -> Result<(), Skip> {
        if line.subject.starts_with("Intended-") {
            return Err(Skip::Unneeded(
                "the load generator's own queue in the times",
            ));
        }
        if !self.seen.insert((line.subject, line.measure)) {
            return Err(Skip::unreadable("a result repeats; give each run a file"));
        }

        match (line.subject, line.measure) {
            ("OVERALL", "RunTime") => self.seconds = Some(line.nanos()? / 1e9),
            ("OVERALL", "Throughput") => self.throughput = Some(amount(line.value)?),
            _ => return self.add_result(line),
        }
        Ok(())
    }

    fn add_result(&mut self, line: &Line<'l>) -> Result<(), Skip> {
        let (name, outcome) = match line.subject.strip_suffix("-FAILED") {
            Some(name) => (name, Outcome::Failed),
            None => (line.subject, Outcome::Answered),
        };
        let operation = Operation::named(name);
        if operation == Operation::Any {
            return Err(Skip::Unneeded("results for other operations"));
        }

        if line.measure == "Operations" {
            let counts = self.outcomes.entry(Group::anywhere(operation));
            counts.or_default().add(outcome, amount(line.value)?);
        }
        if outcome == Outcome::Failed {
            return Ok(());
        }

        let results = self.operations.entry(name).or_default();
        match (line.measure, line.percentile()) {
            ("Operations", _) => results.count = Some(amount(line.value)?),
            ("AverageLatency", _) => results.mean = Some(line.nanos()?),
            (_, Some(share)) => results
                .percentiles
                .push(Quantile::new(share, line.nanos()?)),
            _ => return Err(Skip::Unneeded("other statistics")),
        }
        Ok(())
    }

    fn into_measured(self, purpose: Purpose) -> Measured {
        let mut measured = Measured::default();
        OutcomeCounts::report(&self.outcomes, &mut measured, purpose);
        self.add_traffic(&mut measured);

        for (name, results) in self.operations {
            if results.count == Some(0.0) {
                continue;
            }
            if results.count.is_none() {
                measured.warn(format!(
                    "`{name}` has no `Operations`, so the rate excludes them"
                ));
            }

            let times =
                Distribution::for_percentiles(results.percentiles, results.mean, results.count);
            let group = Group::anywhere(Operation::named(name));
            measured.add_times(TimeKind::Client, group, times);
        }
        measured
    }

    fn add_traffic(&self, measured: &mut Measured) {
        const MAX_DIFFERENCE: f64 = 0.05;

        let Some(seconds) = self.seconds else {
            measured.warn("the file has no `RunTime`, so there is no rate");
            return;
        };
        let mut traffic = Traffic::during(seconds);
        for (group, counts) in &self.outcomes {
            traffic.add(group.clone(), counts.total());
        }

        let rate = traffic.rate_of(traffic.total());
        if let Some(throughput) = self.throughput
            && (rate - throughput).abs() > MAX_DIFFERENCE * throughput
        {
            measured.warn(format!(
                "reads and writes total {}/s, but overall throughput is {}/s",
                rounded(rate),
                rounded(throughput)
            ));
        }
        measured.traffic = Some(traffic);
    }
}
