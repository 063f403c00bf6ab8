//! Answers of Prometheus's query API: <https://prometheus.io/docs/prometheus/latest/querying/api/>.

use serde_json::Value;

use crate::{Histograms, Input, Measured, operation};

pub(crate) fn read(input: &Input) -> Option<Measured> {
    let answer = input.json("resultType")?.next()?;
    let series = answer["data"]["result"].as_array()?;
    let bound = |one: &Value| one["metric"]["le"].as_str()?.parse::<f64>().ok();
    let highest = series
        .iter()
        .filter_map(bound)
        .filter(|le| le.is_finite())
        .fold(0.0, f64::max);
    let name = series
        .iter()
        .find_map(|one| one["metric"]["__name__"].as_str())
        .unwrap_or_default();
    let unit = match name
        .split('_')
        .find(|word| word.ends_with("seconds") || *word == "ms")
    {
        Some("milliseconds" | "ms") => 1e6,
        Some("microseconds") => 1e3,
        // Without a name, seconds are the convention; no histogram of requests goes up to 1,000 s.
        None if highest >= 1000.0 => 1e6,
        _ => 1e9,
    };
    // `rate(…)` gives requests in a second, which are few and no whole numbers.
    let values = || {
        series
            .iter()
            .filter_map(|one| one["value"][1].as_str()?.parse::<f64>().ok())
    };
    let is_rate = name.is_empty()
        && values().all(|value| value < 1000.0)
        && values().any(|value| value.fract() > 0.0);
    let (factor, window) = if is_rate {
        (300.0, 300.0)
    } else {
        (1.0, 3600.0)
    };
    let (mut measured, mut histograms, mut seconds) =
        (Measured::default(), Histograms::default(), None);
    for one in series {
        let label = |names: &[&str]| {
            names
                .iter()
                .find_map(|name| one["metric"][*name].as_str())
                .unwrap_or_default()
        };
        let (name, method) = (
            label(&["__name__"]),
            label(&["method", "http_request_method", "operation", "op"]),
        );
        let place = label(&["pop", "region", "location", "zone", "datacenter", "dc"]).to_owned();
        let histogram = histograms.0.entry((place, operation(method))).or_default();
        // Native histograms: the kind of each bucket, its bounds and its count.
        let mut up_to = 0.0;
        for bucket in one["histogram"][1]["buckets"]
            .as_array()
            .into_iter()
            .flatten()
        {
            let number = |at: usize| {
                bucket[at]
                    .as_str()
                    .and_then(|text| text.parse::<f64>().ok())
                    .unwrap_or_default()
            };
            up_to += number(3);
            histogram.add(number(2) * unit, up_to);
        }
        let point =
            |value: &Value| Some((value[0].as_f64()?, value[1].as_str()?.parse::<f64>().ok()?));
        let points = one["values"]
            .as_array()
            .map_or(std::slice::from_ref(&one["value"]), Vec::as_slice);
        let points: Vec<(f64, f64)> = points.iter().filter_map(point).collect();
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
        if let Some(le) = bound(one) {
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
                "{method} {millis:.1} ms: `histogram_quantile` interpolates within a bucket and can be 30 % too high; export \
                 the series `…_bucket` instead"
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
