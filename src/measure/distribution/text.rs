//! A distribution in words, and as the value of a key in a scenario.

use itertools::Itertools;

use edgelag_base::Duration;
use edgelag_base::dist::Percentiles;
use edgelag_base::words::{pluralize, quoted};

use super::knots::knots;
use super::{Bucket, Distribution, Source, percentile_name};

/// What a description names.
const DESCRIBED_SHARES: [f64; 5] = [0.5, 0.9, 0.95, 0.99, 0.999];
const KNOTS_PER_LINE: usize = 3;

/// The unit of the values of a distribution.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Unit {
    Nanoseconds,
    Bytes,
}

impl Unit {
    /// The value as scenarios write it.
    pub(crate) fn format(self, value: f64) -> String {
        match self {
            Unit::Nanoseconds => Duration::from_nanos_f64(value).format_rounded(4),
            Unit::Bytes => format!("{value:.0}B"),
        }
    }
}

impl Distribution {
    /// The number of samples, the usual quantiles and the mean, and what the file does not show.
    pub(crate) fn describe(&self, unit: Unit) -> String {
        let mut known = Vec::new();
        let mut unknown = Vec::new();
        let has_least = match self.source {
            Source::Samples => true,
            Source::Summary => self.least() > 0.0,
            Source::Buckets | Source::Percentiles => false,
        };
        if has_least {
            known.push(format!("least {}", unit.format(self.least())));
        }
        for share in DESCRIBED_SHARES {
            match self.describe_quantile(share, unit) {
                Some(text) => known.push(format!("{} {text}", percentile_name(share))),
                None => unknown.push(percentile_name(share)),
            }
        }
        if let Some(mean) = self.mean {
            known.push(format!("mean {}", unit.format(mean)));
        }

        let count = self
            .count
            .map(|count| pluralize(count.round() as usize, "sample"));
        let values = if known.is_empty() {
            None
        } else {
            Some(known.join(", "))
        };
        let mut parts = vec![count.into_iter().chain(values).join(": ")];

        if let Some(first) = unknown.first() {
            parts.push(match self.source {
                Source::Samples | Source::Buckets => {
                    format!("too few samples for {first}, so the tail is a guess")
                }
                _ => format!("not in the file: {}", unknown.join(", ")),
            });
        }
        if self.source == Source::Percentiles
            && self.mean.is_none()
            && let Ok(fitted) = Percentiles::new(self.curve.clone(), None)
        {
            let least_mean = unit.format(fitted.least_mean());
            parts.push(format!(
                "the mean is a guess: any above {least_mean} is possible"
            ));
        }
        parts.iter().filter(|part| !part.is_empty()).join("; ")
    }

    fn describe_quantile(&self, share: f64, unit: Unit) -> Option<String> {
        let bucket = self.bucket(share);
        if let Some(Bucket::Above(bound)) = bucket {
            return Some(format!("above {}", unit.format(bound)));
        }

        let value = unit.format(self.quantile(share)?);
        let Some(Bucket::Between { low, high }) = bucket else {
            return Some(value);
        };
        Some(format!(
            "{value} (bucket {} to {})",
            unit.format(low),
            unit.format(high)
        ))
    }

    /// TOML that gives this distribution to `key`; `None` if the file says too little.
    pub(crate) fn assignment(&self, key: &str, unit: Unit) -> Option<String> {
        match self.source {
            Source::Summary => self.assign_summary(key, unit),
            Source::Percentiles => self.assign_percentiles(key, unit),
            Source::Buckets if self.is_above_all_buckets(0.5) => None,
            Source::Samples | Source::Buckets => Some(self.assign_knots(key, unit)),
        }
    }

    /// Of all distributions with a minimum and a mean, the exponential one assumes least.
    fn assign_summary(&self, key: &str, unit: Unit) -> Option<String> {
        let least = unit.format(self.least());
        let rest = self.mean? - self.least();
        if rest < 1.0 {
            return Some(format!("{key} = \"{least}\""));
        }

        let rest = unit.format(rest);
        Some(format!(
            "{key}.shifted = {{ by = \"{least}\", rest.exponential.mean = \"{rest}\" }}"
        ))
    }

    fn assign_percentiles(&self, key: &str, unit: Unit) -> Option<String> {
        if let [only] = self.curve[..] {
            return (only.share == 0.5).then(|| format!("{key} = \"{}\"", unit.format(only.value)));
        }
        Percentiles::new(self.curve.clone(), None).ok()?;

        let mut entries = Vec::new();
        for point in &self.curve {
            let name = quoted(&percentile_name(point.share));
            entries.push(format!("{name} = \"{}\"", unit.format(point.value)));
        }

        let mut remark = "";
        if let Some(mean) = self.mean {
            if Percentiles::new(self.curve.clone(), Some(mean)).is_ok() {
                entries.push(format!("mean = \"{}\"", unit.format(mean)));
            } else {
                remark = "    # without the mean, which does not fit these percentiles";
            }
        }
        Some(format!("{key} = {{ {} }}{remark}", entries.join(", ")))
    }

    fn assign_knots(&self, key: &str, unit: Unit) -> String {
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
                text += &format!(" {{ at = {}, value = \"{value}\" }},", knot.share);
            }
            text += "\n";
        }
        text + "]"
    }
}
