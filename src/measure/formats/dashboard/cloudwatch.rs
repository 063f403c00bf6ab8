//! Parses the JSON output of `aws cloudwatch get-metric-statistics`.

use std::collections::BTreeMap;

use serde::Deserialize;

use edgelag_base::dist::PercentileKey;

use super::windows::{DashboardMetric, Weight, Window, Windows};
use crate::error::FormatError;
use crate::measurements::{Measurements, Operation, RequestGroup};
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::text::number::{MICROSECOND, MILLISECOND, SECOND, is_amount};
use crate::text::{SkipReason, json};

pub(in crate::formats) const FORMAT: Format = Format {
    name: "CloudWatch",
    recognizes: |text| json::has_key(text, "Datapoints"),
    read,
};

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Statistics {
    datapoints: Vec<Datapoint>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Datapoint {
    unit: TimeUnit,
    average: Option<f64>,
    minimum: Option<f64>,
    maximum: Option<f64>,
    sum: Option<f64>,
    sample_count: Option<f64>,
    /// Percentile values keyed by name, such as `p99.9`.
    #[serde(default)]
    extended_statistics: BTreeMap<String, f64>,
}

#[derive(Clone, Copy, Deserialize)]
enum TimeUnit {
    Seconds,
    Milliseconds,
    Microseconds,
}

fn read(input: &Input) -> Result<ParsedFile, FormatError> {
    let mut windows = Windows::default();
    let mut has_unused = false;
    let lines = json::read_values(input.text, |statistics: Statistics| {
        for point in &statistics.datapoints {
            windows.add(
                RequestGroup::without_location(Operation::Any),
                point.window()?,
            );
            has_unused |= point.minimum.or(point.maximum).or(point.sum).is_some();
        }
        Ok(())
    })?;

    let mut measurements = Measurements::default();
    if has_unused {
        measurements.record_omission("`Minimum`, `Maximum` and `Sum` are not used".to_owned());
    }
    windows.add_to(&mut measurements, input.purpose)?;
    Ok(ParsedFile::new(lines, measurements))
}

impl Datapoint {
    fn window(&self) -> Result<Window, SkipReason> {
        let unit = match self.unit {
            TimeUnit::Seconds => SECOND,
            TimeUnit::Milliseconds => MILLISECOND,
            TimeUnit::Microseconds => MICROSECOND,
        };

        let mut values = BTreeMap::new();
        values.extend(
            self.average
                .map(|mean| (DashboardMetric::Mean, mean * unit)),
        );
        for (name, value) in &self.extended_statistics {
            let Some(PercentileKey::At(q)) = PercentileKey::parse(name) else {
                return Err(SkipReason::invalid(name, "a percentile below p100"));
            };
            values.insert(DashboardMetric::percentile(q), value * unit);
        }
        if !values
            .values()
            .copied()
            .chain(self.sample_count)
            .all(is_amount)
        {
            return Err(SkipReason::unreadable(
                "a statistic is negative or too large",
            ));
        }

        let weight = self.sample_count.map_or(Weight::Unknown, Weight::Count);
        let window = Window {
            values,
            weight,
            ..Window::default()
        };
        window.validate()?;
        Ok(window)
    }
}
