//! Spans in the JSON of OpenTelemetry: <https://opentelemetry.io/docs/specs/otlp/>.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::{Distribution, Input, Kind, Measured, Operation, Request, Requests, operation};

/// The elements of a list in a JSON object.
pub(crate) fn items<'v>(value: &'v Value, key: &str) -> impl Iterator<Item = &'v Value> {
    value[key].as_array().into_iter().flatten()
}

/// The text of the first attribute with one of the names.
pub(crate) fn attribute<'v>(value: &'v Value, names: &[&str]) -> &'v str {
    let named =
        |name: &&str| items(value, "attributes").find(|attribute| attribute["key"] == **name);
    names
        .iter()
        .find_map(named)
        .and_then(|found| found["value"]["stringValue"].as_str())
        .unwrap_or_default()
}

/// The place of a resource.
pub(crate) fn region(resource: &Value) -> &str {
    attribute(
        &resource["resource"],
        &["cloud.region", "cloud.availability_zone", "host.name"],
    )
}

/// 64-bit integers are text.
pub(crate) fn integer(value: &Value) -> f64 {
    value
        .as_str()
        .and_then(|text| text.parse().ok())
        .or(value.as_f64())
        .unwrap_or_default()
}

pub(crate) fn read(input: &Input) -> Option<Measured> {
    let batches: Vec<Value> = input.json("resourceSpans")?.collect();
    let resources = || {
        batches
            .iter()
            .flat_map(|batch| items(batch, "resourceSpans"))
    };
    let spans = resources().flat_map(|resource| {
        let spans = items(resource, "scopeSpans").flat_map(|scope| items(scope, "spans"));
        spans.map(move |span| {
            (
                span["spanId"].as_str().unwrap_or_default(),
                (region(resource), span),
            )
        })
    });
    let spans: BTreeMap<&str, (&str, &Value)> = spans.collect();
    let parent = |span: &'_ Value| span["parentSpanId"].as_str().unwrap_or_default().to_owned();
    let parents: BTreeSet<String> = spans.values().map(|(_, span)| parent(span)).collect();
    let time =
        |span: &Value| integer(&span["endTimeUnixNano"]) - integer(&span["startTimeUnixNano"]);
    let is_client = |span: &Value| span["kind"] == 3 || span["kind"] == "SPAN_KIND_CLIENT";
    let (mut requests, mut round_trips) = (Requests::default(), BTreeMap::new());
    let mut service: BTreeMap<Operation, Vec<(f64, u64)>> = BTreeMap::new();
    for (id, &(place, span)) in &spans {
        // `GET /item`, `SELECT table`.
        let word = span["name"]
            .as_str()
            .and_then(|name| name.split(' ').next())
            .unwrap_or_default();
        let parent = parent(span);
        if parent.is_empty() {
            let (at, key) = (
                integer(&span["startTimeUnixNano"]) / 1e9,
                attribute(span, &["url.path", "url.full"]),
            );
            requests.add(&Request {
                at,
                place,
                operation: word,
                key,
                ..Request::default()
            });
        } else if !parents.contains(*id) {
            service
                .entry(operation(word))
                .or_default()
                .push((time(span), 1));
        }
        // Clocks of two machines differ, so only durations are compared.
        if let Some((from, parent)) = spans
            .get(&*parent)
            .filter(|(_, parent)| is_client(parent) && !is_client(span))
        {
            let rest = (time(parent) - time(span)).max(0.0);
            let (least, count) = round_trips
                .entry((from.to_string(), place.to_owned()))
                .or_insert((rest, 0.0));
            (*least, *count) = (rest.min(*least), *count + 1.0);
        }
    }
    let mut measured = requests.measured(Kind::Client);
    for (operation, samples) in service {
        measured.add_times(
            Kind::Service,
            operation,
            "",
            Distribution::of_samples(samples),
        );
    }
    for (ends, (least, count)) in round_trips {
        measured.add_round_trips(ends, Some(Distribution::of_summary(least, least, count)));
    }
    measured.note(
        "clocks differ, so a round trip is the least difference of the durations on both sides",
    );
    measured.note("if only a sample of the traces is kept, the rates are too low");
    Some(measured)
}
