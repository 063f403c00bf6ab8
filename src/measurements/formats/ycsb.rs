//! The summary of YCSB: <https://github.com/brianfrankcooper/YCSB>.

use std::collections::BTreeMap;

use crate::{Distribution, Input, Kind, Measured, Operation, Traffic, nanos, operation};

pub(crate) fn read(input: &Input) -> Option<Measured> {
    input.text.contains("[OVERALL], ").then_some(())?;
    // Percentiles and mean.
    let mut by_operation = BTreeMap::<Operation, (Vec<_>, Option<f64>)>::new();
    let (mut measured, mut traffic) = (Measured::default(), Traffic::default());
    for line in input.text.lines() {
        let fields: Vec<&str> = line.split(',').map(str::trim).collect();
        let [name, what, value] = fields[..] else {
            continue;
        };
        let (what, unit) = what
            .trim_end_matches(')')
            .split_once('(')
            .unwrap_or((what, ""));
        let Some(value) = nanos(&format!("{value}{unit}"), 1.0) else {
            continue;
        };
        if what == "RunTime" {
            traffic.seconds = value / 1e9;
        }
        // Others, such as `CLEANUP`, are no operations of users.
        let operation = operation(name.trim_matches(['[', ']']));
        if operation == Operation::Any {
            continue;
        }
        let (percentiles, mean) = by_operation.entry(operation).or_default();
        match what
            .strip_suffix("PercentileLatency")
            .and_then(|percent| percent.trim_end_matches("th").parse::<f64>().ok())
        {
            Some(percent) => percentiles.push((percent / 100.0, value)),
            None if what == "AverageLatency" => *mean = Some(value),
            None if what == "Operations" => traffic.counts[operation as usize] += value,
            None => {}
        }
    }
    for (operation, (percentiles, mean)) in by_operation {
        measured.add_times(
            Kind::Client,
            operation,
            "",
            Distribution::of_percentiles(percentiles, mean),
        );
    }
    measured.traffic.push(traffic);
    if !input.text.contains("-target") {
        measured.note("without `-target`, the rate is a result, not the users' demand");
    }
    if input.text.contains("[Intended-") {
        measured
            .note("the times `Intended-…` contain the load generator's own queue and are left out");
    }
    Some(measured)
}
