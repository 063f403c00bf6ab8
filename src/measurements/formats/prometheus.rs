//! Answers of Prometheus's query API: <https://prometheus.io/docs/prometheus/latest/querying/api/>.

use serde_json::Value;

use crate::{Histograms, Input, Measured, operation};

pub(crate) fn read(input: &Input) -> Option<Measured> {
    let answer = input.json("resultType")?.next()?;
    let series = answer["data"]["result"].as_array()?;
    let unit = nanos_per_unit(series);
    let is_rate = are_rates(series);
    let (factor, window) = if is_rate {
        (300.0, 300.0)
    } else {
        (1.0, 3600.0)
    };

    let mut measured = Measured::default();
    let mut histograms = Histograms::default();
    let mut seconds = None;
    for one in series {
        let name = label(one, &["__name__"]);
        let method = label(one, &["method", "http_request_method", "operation", "op"]);
        let place = label(
            one,
            &["pop", "region", "location", "zone", "datacenter", "dc"],
        )
        .to_owned();
        let histogram = histograms.0.entry((place, operation(method))).or_default();

        // Native histograms: the kind of each bucket, its bounds and its count.
        let mut up_to = 0.0;
        for bucket in one["histogram"][1]["buckets"]
            .as_array()
            .into_iter()
            .flatten()
        {
            up_to += number(&bucket[3]).unwrap_or_default();
            histogram.add(number(&bucket[2]).unwrap_or_default() * unit, up_to);
        }

        let points = points(one);
        let (Some(&first), Some(&last)) = (points.first(), points.last()) else {
            continue;
        };
        // A function such as `increase` removes the name. Otherwise, these are counters since the
        // start of the server.
        let is_counter = !name.is_empty();
        let increase = if is_counter && points.len() > 1 {
            last.1 - first.1
        } else {
            last.1 * factor
        };
        if let Some(le) = upper_bound(one) {
            histogram.add(le * unit, increase);
            seconds = if is_counter {
                Some(last.0 - first.0).filter(|time| *time > 0.0)
            } else {
                Some(window)
            };
        } else if name.ends_with("_sum") {
            histogram.sum += increase * unit;
        } else if !name.ends_with("_count") {
            let millis =
                points.iter().map(|point| point.1).sum::<f64>() / points.len() as f64 * 1e3;
            measured.note(format!(
                "{method} {millis:.1} ms: `histogram_quantile` interpolates within a bucket and \
                 can be 30 % too high; export the series `…_bucket` instead"
            ));
        }
    }

    histograms.add_to(&mut measured, seconds);
    match seconds {
        _ if measured.times.is_empty() => {}
        None => measured.note(
            "counters at one instant have no duration, so there is no rate; query increase(…[1h])",
        ),
        Some(_) if is_rate => measured.note("these seem to be rates; edgelag assumes rate(…[5m])"),
        Some(3600.0) => {
            measured.note("rates assume increase(…[1h]); the file does not name the window");
        }
        Some(_) => {}
    }
    Some(measured)
}

/// Prometheus writes numbers as strings, because JSON has no infinity.
fn number(value: &Value) -> Option<f64> {
    value.as_str()?.parse().ok()
}

/// The upper bound of the bucket that a series counts.
fn upper_bound(series: &Value) -> Option<f64> {
    number(&series["metric"]["le"])
}

/// The value of the first of these labels that a series has; empty if it has none.
fn label<'v>(series: &'v Value, names: &[&str]) -> &'v str {
    names
        .iter()
        .find_map(|name| series["metric"][*name].as_str())
        .unwrap_or_default()
}

/// The times and values of a series: many for a range query, one for an instant query.
fn points(series: &Value) -> Vec<(f64, f64)> {
    let points = match series["values"].as_array() {
        Some(range) => range.as_slice(),
        None => std::slice::from_ref(&series["value"]),
    };
    points
        .iter()
        .filter_map(|point| Some((point[0].as_f64()?, number(&point[1])?)))
        .collect()
}

/// The name of the metric; empty if a function of the query has removed it.
fn metric_name(series: &[Value]) -> &str {
    series
        .iter()
        .find_map(|one| one["metric"]["__name__"].as_str())
        .unwrap_or_default()
}

/// The unit of the bounds, from the name of the metric.
fn nanos_per_unit(series: &[Value]) -> f64 {
    let highest = series
        .iter()
        .filter_map(upper_bound)
        .filter(|le| le.is_finite())
        .fold(0.0, f64::max);
    let unit = metric_name(series)
        .split('_')
        .find(|word| word.ends_with("seconds") || *word == "ms");

    match unit {
        Some("milliseconds" | "ms") => 1e6,
        Some("microseconds") => 1e3,
        // Without a name, seconds are the convention; no histogram of requests goes up to 1,000 s.
        None if highest >= 1000.0 => 1e6,
        _ => 1e9,
    }
}

/// Whether the query used `rate(…)`. It gives requests in a second, which are few and no whole
/// numbers.
fn are_rates(series: &[Value]) -> bool {
    let values: Vec<f64> = series
        .iter()
        .filter_map(|one| number(&one["value"][1]))
        .collect();
    metric_name(series).is_empty()
        && values.iter().all(|value| *value < 1000.0)
        && values.iter().any(|value| value.fract() > 0.0)
}
