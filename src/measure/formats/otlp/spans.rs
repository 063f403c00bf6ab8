//! Derives traffic, service times, and round-trip times from OpenTelemetry traces.
//!
//! Root spans represent user requests, and leaf spans represent work in the store. A server span
//! nested in a client span reveals the network delay: 30 ms at the client and 10 ms at the server
//! leave 20 ms for the round trip.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde::Deserialize;

use super::common::{Attributes, EnumValue, Integer, Resource};
use crate::aliases::{Endpoints, UNNAMED_CLIENT, UNNAMED_SERVER};
use crate::distribution::Distribution;
use crate::error::FormatError;
use crate::measurements::{Measurements, Operation, RequestGroup, TimeKind};
use crate::outcome::Outcome;
use crate::parsed_file::{Format, Input, ParsedFile};
use crate::request_log::{LogOrigin, Request, RequestLog};
use crate::text::number::nanos_to_seconds;
use crate::text::{SkipReason, excerpt, json};

pub(in crate::formats) const FORMAT: Format = Format {
    name: "OpenTelemetry traces",
    recognizes: |text| json::has_key(text, "resourceSpans"),
    read,
};

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Batch {
    resource_spans: Vec<ResourceSpans>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ResourceSpans {
    #[serde(default)]
    resource: Resource,
    scope_spans: Vec<ScopeSpans>,
}

#[derive(Deserialize)]
struct ScopeSpans {
    #[serde(default)]
    spans: Vec<RawSpan>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct RawSpan {
    #[serde(default)]
    trace_id: String,
    span_id: String,
    /// Empty for a root span.
    #[serde(default)]
    parent_span_id: String,
    /// The span name, such as `GET /item` or `SELECT table`.
    name: String,
    kind: Option<EnumValue>,
    start_time_unix_nano: Integer,
    end_time_unix_nano: Integer,
    #[serde(default)]
    attributes: Attributes,
    #[serde(default)]
    status: Status,
}

#[derive(Default, Deserialize)]
struct Status {
    code: Option<EnumValue>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct SpanId {
    trace: String,
    span: String,
}

/// A validated span, reduced to the fields that the analysis uses.
struct Span {
    id: SpanId,
    parent: Option<SpanId>,
    location_name: Option<Rc<str>>,
    is_client: bool,
    operation: Operation,
    outcome: Outcome,
    key: Option<String>,
    /// Start time, in seconds since the Unix epoch.
    started_at: f64,
    duration_nanos: f64,
}

type Spans = BTreeMap<SpanId, Span>;

fn read(input: &Input) -> Result<ParsedFile, FormatError> {
    let mut spans = Spans::new();
    let mut duplicates = 0;
    let lines = json::read_values(input.text, |batch: Batch| {
        for span in batch.into_spans()? {
            duplicates += usize::from(spans.insert(span.id.clone(), span).is_some());
        }
        Ok(())
    })?;

    let mut measurements = Measurements::default();
    if duplicates > 0 {
        measurements.warn(format!(
            "{duplicates} spans repeat earlier ones, and count once"
        ));
    }
    add_service_times(&spans, &mut measurements);
    add_round_trips(&spans, &mut measurements);
    measurements.add_note(
        "clocks differ, so a round trip is the smallest difference between client and server \
         durations",
    );
    measurements.add_note("if only a sample of the traces is kept, the rates are too low");

    Ok(ParsedFile::new(lines, measurements).with_requests(requests(&spans)))
}

impl Batch {
    fn into_spans(self) -> Result<Vec<Span>, SkipReason> {
        let mut spans = Vec::new();
        for sender in self.resource_spans {
            let location_name: Option<Rc<str>> = sender
                .resource
                .location_name()
                .map(|name| excerpt(name).into());
            for span in sender.scope_spans.into_iter().flat_map(|scope| scope.spans) {
                spans.push(span.into_span(location_name.clone())?);
            }
        }
        Ok(spans)
    }
}

impl RawSpan {
    fn into_span(self, location_name: Option<Rc<str>>) -> Result<Span, SkipReason> {
        let start = self.start_time_unix_nano.unsigned();
        let end = self.end_time_unix_nano.unsigned();
        let Some((start, end)) = start.zip(end).filter(|(start, end)| start <= end) else {
            return Err(SkipReason::unreadable("a span ends before it starts"));
        };

        let has_failed = self
            .status
            .code
            .is_some_and(|code| code.is(2, "STATUS_CODE_ERROR"));
        let outcome = match self.attributes.status().map(Outcome::from_status) {
            Some(Outcome::ClientError) => Outcome::ClientError,
            _ if has_failed => Outcome::Failed,
            outcome => outcome.unwrap_or(Outcome::Succeeded),
        };
        let parent = if self.parent_span_id.is_empty() {
            None
        } else {
            Some(SpanId {
                trace: self.trace_id.clone(),
                span: self.parent_span_id,
            })
        };
        let key = self.attributes.text(&["url.path", "url.full"]);

        Ok(Span {
            id: SpanId {
                trace: self.trace_id,
                span: self.span_id,
            },
            parent,
            location_name,
            is_client: self.kind.is_some_and(|kind| kind.is(3, "SPAN_KIND_CLIENT")),
            operation: Operation::from_name(self.name.split(' ').next().unwrap_or_default()),
            outcome,
            key: key.map(str::to_owned),
            started_at: nanos_to_seconds(start),
            duration_nanos: (end - start) as f64,
        })
    }
}

fn requests(spans: &Spans) -> RequestLog {
    let mut requests = RequestLog::new(LogOrigin::Client);
    for root in spans.values().filter(|span| span.parent.is_none()) {
        requests.add(Request {
            location_name: root.location_name.as_deref(),
            key: root.key.as_deref(),
            ..Request::new(root.started_at, root.operation, root.outcome)
        });
    }
    requests
}

fn add_service_times(spans: &Spans, measurements: &mut Measurements) {
    let parents: BTreeSet<&SpanId> = spans
        .values()
        .filter_map(|span| span.parent.as_ref())
        .collect();
    let leaves = spans
        .values()
        .filter(|span| span.parent.is_some() && !parents.contains(&span.id));

    let mut by_operation: BTreeMap<Operation, Vec<f64>> = BTreeMap::new();
    let mut errors = 0;
    for leaf in leaves {
        if leaf.outcome == Outcome::Succeeded {
            by_operation
                .entry(leaf.operation)
                .or_default()
                .push(leaf.duration_nanos);
        } else {
            errors += 1;
        }
    }

    if errors > 0 {
        measurements.record_omission(format!(
            "{errors} store spans have errors; their times are excluded"
        ));
    }
    for (operation, times) in by_operation {
        let times = Distribution::from_samples(times);
        measurements.add_latencies(
            TimeKind::Service,
            RequestGroup::without_location(operation),
            times,
        );
    }
}

fn add_round_trips(spans: &Spans, measurements: &mut Measurements) {
    let mut differences: BTreeMap<Endpoints, Vec<f64>> = BTreeMap::new();
    for server in spans.values().filter(|span| !span.is_client) {
        let parent = server.parent.as_ref().and_then(|id| spans.get(id));
        let Some(client) = parent.filter(|parent| parent.is_client) else {
            continue;
        };

        let endpoints = Endpoints {
            from: client
                .location_name
                .as_deref()
                .unwrap_or(UNNAMED_CLIENT)
                .to_owned(),
            to: server
                .location_name
                .as_deref()
                .unwrap_or(UNNAMED_SERVER)
                .to_owned(),
        };
        // Skip calls that the client abandoned, where the server span outlasts the client span.
        if client.duration_nanos >= server.duration_nanos {
            differences
                .entry(endpoints)
                .or_default()
                .push(client.duration_nanos - server.duration_nanos);
        }
    }

    for (endpoints, differences) in differences {
        let min_rtt = differences.iter().copied().fold(f64::INFINITY, f64::min);
        let times = Distribution::from_summary(min_rtt, min_rtt, Some(differences.len() as f64));
        measurements.add_round_trips(endpoints, Some(times));
    }
}
