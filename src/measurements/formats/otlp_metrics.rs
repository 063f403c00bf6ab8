//! Histograms in the JSON of OpenTelemetry: <https://opentelemetry.io/docs/specs/otlp/>.

use serde_json::Value;

use super::otlp_spans::{attribute, integer, items, region};
use crate::{Histograms, Input, Measured, nanos, operation};

pub(crate) fn read(input: &Input) -> Option<Measured> {
    let (mut histograms, mut used) = (Histograms::default(), None);
    for batch in input.json("resourceMetrics")? {
        let (mut own, mut is_cumulative) = (Histograms::default(), true);
        for resource in items(&batch, "resourceMetrics") {
            for metric in items(resource, "scopeMetrics").flat_map(|scope| items(scope, "metrics"))
            {
                // Others are sizes or numbers, or times of other things.
                let Some(unit) = nanos(
                    &format!("1{}", metric["unit"].as_str().unwrap_or_default()),
                    1e9,
                ) else {
                    continue;
                };
                let points = || items(&metric["histogram"], "dataPoints");
                if points().next().is_none()
                    || *used.get_or_insert_with(|| metric["name"].clone()) != metric["name"]
                {
                    continue;
                }
                is_cumulative &= metric["histogram"]["aggregationTemporality"] != 1;
                for point in points() {
                    let word = attribute(
                        point,
                        &["http.request.method", "db.operation.name", "rpc.method"],
                    );
                    let histogram = own
                        .0
                        .entry((region(resource).to_owned(), operation(word)))
                        .or_default();
                    histogram.sum += point["sum"].as_f64().unwrap_or_default() * unit;
                    let bounds = items(point, "explicitBounds")
                        .filter_map(Value::as_f64)
                        .chain([f64::INFINITY]);
                    let counts = items(point, "bucketCounts").scan(0.0, |up_to, count| {
                        *up_to += integer(count);
                        Some(*up_to)
                    });
                    bounds
                        .zip(counts)
                        .for_each(|(bound, up_to)| histogram.add(bound * unit, up_to));
                }
            }
        }
        // Cumulative counts replace the earlier ones.
        if is_cumulative {
            histograms.0.extend(own.0);
        } else {
            histograms.merge(own);
        }
    }
    let mut measured = Measured::default();
    measured.note(format!("times are those of {}", used.unwrap_or_default()));
    histograms.add_to(&mut measured, None);
    Some(measured)
}
