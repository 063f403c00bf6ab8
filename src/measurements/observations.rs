//! Measured values that a simulation can predict.

use serde::Serialize;

use edgelag_core::stats::{Estimate, SampledEstimate};

use crate::fragment::Places;
use crate::text::Input;
use crate::{History, Kind, Measured, Operation, Times, visibility};

/// A measured value of a metric.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Observation {
    /// The location; empty for all together.
    pub location: String,
    /// `read` or `write`.
    pub operation: &'static str,
    /// The metric, as in `edgelag list metrics`.
    pub metric: &'static str,
    /// The statistic: `p50`, `mean`, `rate`, …
    pub stat: String,
    /// The value in the unit of the metric. It has no interval if the number of samples is unknown.
    pub estimate: Estimate,
}

/// What clients measured, and notes about the rest. The files have names. Locations are named as in
/// the files.
pub fn observations(
    files: &[(String, Measured)],
    places: &Places,
) -> (Vec<Observation>, Vec<String>) {
    let (mut found, mut notes) = (Vec::new(), Vec::new());
    for (name, measured) in files {
        let mut note = |text: &str| notes.push(format!("{name}: {text}"));
        let before = found.len();
        for Times {
            kind,
            operation,
            from,
            values,
            ..
        } in &measured.times
        {
            match kind {
                Kind::Service | Kind::RoundTrip => continue,
                Kind::Unknown => note("edgelag assumes that clients measured these times"),
                Kind::Client => {}
            }
            if *operation == Operation::Any {
                note("edgelag assumes that all requests are reads");
            }
            found.extend(values.statistics().into_iter().map(|(stat, nanos)| {
                Observation {
                    location: from.clone(),
                    operation: if *operation == Operation::Write {
                        "write"
                    } else {
                        "read"
                    },
                    metric: "latency",
                    stat,
                    estimate: SampledEstimate::without_variation(nanos)
                        .in_unit(1e9)
                        .estimate,
                }
            }));
        }
        found.extend(measured.others.iter().cloned());
        if found.len() == before {
            note(&format!("nothing to compare (format: {})", measured.format));
            measured.notes.iter().for_each(|text| note(text));
        }
        // Files for single locations have these in their names, or the user gives them one.
        let (place, _) = Input { text: "", name }.ends("");
        let place = if places.contains_key(name) {
            name.clone()
        } else {
            place
        };
        let without_place = found[before..]
            .iter_mut()
            .filter(|found| found.location.is_empty());
        without_place
            .filter(|_| place != "client")
            .for_each(|found| found.location.clone_from(&place));
    }
    notes.dedup();
    (found, notes)
}

/// What the reads at each location of a history saw of its writes.
///
/// # Errors
/// An operation has no version; see [`visibility`].
pub fn judged(history: &History) -> Result<Vec<Observation>, String> {
    let mut found = Vec::new();
    for (location, reads) in visibility(history)? {
        let mut add = |metric, stat: &str, estimate| {
            let (location, stat) = (location.clone(), stat.to_owned());
            found.push(Observation {
                location,
                operation: "read",
                metric,
                stat,
                estimate,
            });
        };
        reads
            .stale()
            .into_iter()
            .for_each(|stale| add("stale_rate", "rate", stale));
        for (stat, share) in [("p50", 0.5), ("p90", 0.9)] {
            let (low, high) = reads.delay(share);
            if (low, high) == (0.0, f64::INFINITY) {
                continue;
            }
            let value = if high.is_finite() {
                f64::midpoint(low, high)
            } else {
                low
            };
            add(
                "t_visibility",
                stat,
                Estimate {
                    value,
                    interval: Some((low, high)),
                    trials: 1,
                    n: 0,
                },
            );
        }
    }
    Ok(found)
}

impl Observation {
    /// Whether both have the same metric, location and operation.
    pub fn is_alike(&self, other: &Observation) -> bool {
        let key = |it: &Observation| (it.metric, it.operation);
        key(self) == key(other) && self.location == other.location
    }

    /// A share of `count` reads with the interval of Wilson (JASA 22, 1927), which also holds near
    /// 0 and 1; or a rate, which has none.
    pub(crate) fn share(
        metric: &'static str,
        location: &str,
        value: f64,
        count: f64,
    ) -> Observation {
        let z = 1.96 * 1.96 / count;
        let middle = (value + z / 2.0) / (1.0 + z);
        let half = (z * (value * (1.0 - value) + z / 4.0)).sqrt() / (1.0 + z);
        let interval = ((middle - half).min(value), (middle + half).max(value));
        let interval =
            Some(interval).filter(|_| count > 0.0 && metric != "origin_requests" && value <= 1.0);
        let estimate = Estimate {
            value,
            interval,
            trials: 1,
            n: count as u64,
        };
        let (location, stat) = (location.to_owned(), "rate".to_owned());
        Observation {
            location,
            operation: "read",
            metric,
            stat,
            estimate,
        }
    }
}
