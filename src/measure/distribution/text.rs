//! Renders a distribution as a human-readable summary or as scenario TOML.

use itertools::Itertools;

use edgelag_base::Duration;
use edgelag_base::dist::Percentiles;
use edgelag_base::words::{pluralize, quoted};

use super::knots::knots;
use super::{Bucket, Distribution, Source, percentile_name};

/// Quantile levels listed by `describe`.
const DESCRIBED_LEVELS: [f64; 5] = [0.5, 0.9, 0.95, 0.99, 0.999];
const KNOTS_PER_LINE: usize = 3;

/// The unit that a distribution is measured in.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Unit {
    Nanoseconds,
    Bytes,
}

impl Unit {
    /// Formats `value` in scenario syntax, such as `12ms` or `512B`.
    pub(crate) fn format(self, value: f64) -> String {
        match self {
            Unit::Nanoseconds => Duration::from_nanos_f64(value).format_rounded(4),
            Unit::Bytes => format!("{value:.0}B"),
        }
    }
}

impl Distribution {
    /// Summarizes the sample count, common percentiles, and mean on one line, and points out
    /// missing data.
    pub(crate) fn describe(&self, unit: Unit) -> String {
        let mut known_stats = Vec::new();
        let mut missing_percentiles = Vec::new();
        let has_min = match self.source {
            Source::Samples => true,
            Source::Summary => self.min_value() > 0.0,
            Source::Buckets | Source::Percentiles => false,
        };
        if has_min {
            known_stats.push(format!("least {}", unit.format(self.min_value())));
        }
        for q in DESCRIBED_LEVELS {
            match self.describe_quantile(q, unit) {
                Some(text) => known_stats.push(format!("{} {text}", percentile_name(q))),
                None => missing_percentiles.push(percentile_name(q)),
            }
        }
        if let Some(mean) = self.mean {
            known_stats.push(format!("mean {}", unit.format(mean)));
        }

        let count = self
            .count
            .map(|count| pluralize(count.round() as usize, "sample"));
        let values = if known_stats.is_empty() {
            None
        } else {
            Some(known_stats.join(", "))
        };
        let mut parts = vec![count.into_iter().chain(values).join(": ")];

        if let Some(first) = missing_percentiles.first() {
            parts.push(match self.source {
                Source::Samples | Source::Buckets => {
                    format!("too few samples for {first}, so the tail is a guess")
                }
                _ => format!("not in the file: {}", missing_percentiles.join(", ")),
            });
        }
        if self.source == Source::Percentiles
            && self.mean.is_none()
            && let Ok(fitted) = Percentiles::new(self.curve.clone(), None)
        {
            let min_mean = unit.format(fitted.min_mean());
            parts.push(format!(
                "the mean is a guess: any above {min_mean} is possible"
            ));
        }
        parts.iter().filter(|part| !part.is_empty()).join("; ")
    }

    fn describe_quantile(&self, q: f64, unit: Unit) -> Option<String> {
        let bucket = self.bucket(q);
        if let Some(Bucket::Overflow(bound)) = bucket {
            return Some(format!("above {}", unit.format(bound)));
        }

        let value = unit.format(self.quantile(q)?);
        let Some(Bucket::Between { low, high }) = bucket else {
            return Some(value);
        };
        Some(format!(
            "{value} (bucket {} to {})",
            unit.format(low),
            unit.format(high)
        ))
    }

    /// Renders a TOML assignment that sets `key` to this distribution. Returns `None` if there
    /// isn't enough data to define one.
    pub(crate) fn to_toml(&self, key: &str, unit: Unit) -> Option<String> {
        match self.source {
            Source::Summary => self.summary_to_toml(key, unit),
            Source::Percentiles => self.percentiles_to_toml(key, unit),
            Source::Buckets if self.is_in_overflow_bucket(0.5) => None,
            Source::Samples | Source::Buckets => Some(self.knots_to_toml(key, unit)),
        }
    }

    /// Renders a shifted exponential, the maximum-entropy distribution for a given minimum and
    /// mean. Emits a constant if the mean is less than 1 ns (or 1 byte) above the minimum.
    fn summary_to_toml(&self, key: &str, unit: Unit) -> Option<String> {
        let min = unit.format(self.min_value());
        let mean_excess = self.mean? - self.min_value();
        if mean_excess < 1.0 {
            return Some(format!("{key} = \"{min}\""));
        }

        let mean_excess = unit.format(mean_excess);
        Some(format!(
            "{key}.shifted = {{ by = \"{min}\", rest.exponential.mean = \"{mean_excess}\" }}"
        ))
    }

    fn percentiles_to_toml(&self, key: &str, unit: Unit) -> Option<String> {
        if let [point] = self.curve[..] {
            return (point.q == 0.5).then(|| format!("{key} = \"{}\"", unit.format(point.value)));
        }
        let mut points = [&self.curve[..], &self.extremes].concat();
        points.sort_by(|a, b| a.q.total_cmp(&b.q));
        Percentiles::new(points.clone(), None).ok()?;

        let mut entries = Vec::new();
        for point in &points {
            let name = quoted(&percentile_name(point.q));
            entries.push(format!("{name} = \"{}\"", unit.format(point.value)));
        }

        let mut comment = "";
        if let Some(mean) = self.mean {
            if Percentiles::new(points, Some(mean)).is_ok() {
                entries.push(format!("mean = \"{}\"", unit.format(mean)));
            } else {
                comment = "    # without the mean, which does not fit these percentiles";
            }
        }
        Some(format!("{key} = {{ {} }}{comment}", entries.join(", ")))
    }

    fn knots_to_toml(&self, key: &str, unit: Unit) -> String {
        let knots = knots(&self.curve, self.count.unwrap_or(f64::INFINITY));
        let mut values = knots.iter().map(|knot| unit.format(knot.value));
        if let Ok(constant) = values.all_equal_value() {
            return format!("{key} = \"{constant}\"");
        }

        let mut text = format!("{key}.quantiles = [\n");
        for line in knots.chunks(KNOTS_PER_LINE) {
            text += "   ";
            for knot in line {
                let value = unit.format(knot.value);
                text += &format!(" {{ at = {}, value = \"{value}\" }},", knot.q);
            }
            text += "\n";
        }
        text + "]"
    }
}
