//! Draws part of a lesson's first trial: one key's writes, what each replica and cache holds, and
//! what the clients get.

use std::ops::Range;

use itertools::Itertools;
use serde::Deserialize;

use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, Time, Version};
use edgelag_experiment::fault_locations;
use edgelag_explain::{KeyTimeline, NodeHistory};
use edgelag_model::case::Case;
use edgelag_model::replication::Message;
use edgelag_model::topology::find_location;
use edgelag_report::{capitalized, exact_time};
use edgelag_sim::oracle::Guarantee;
use edgelag_sim::{
    FailedFlow, History, Payload, Record, StepKind, Tier, TracedKey, TrialError, record_trial,
    trace_key, trace_key_until,
};

use super::counter::Counter;
use super::numbering::Numbering;
use super::{Callout, Diagram, DiagramSpec, Lane, LegendItem, Look, Mark, Span, ticks};
use crate::playground::lessons::system::{describe_fault, location_name};

/// The diagram follows a key of the scenario's first namespace.
const NAMESPACE: NamespaceIx = NamespaceIx(0);

/// The `[diagram.plot.timeline]` table of a lesson.
#[derive(Clone, PartialEq, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(in crate::playground::lessons) struct TimelineSpec {
    anomaly: Anomaly,
    #[serde(default)]
    key: u32,
    /// The start and end of the axis, from the start of the trial.
    period: [Duration; 2],
    /// The locations whose clients and caches get a lane.
    at: Vec<String>,
    /// The marked operation is the one at the first of those locations that starts nearest to this.
    marked: Duration,
    roles: Roles,
    /// The legend's names for an operation without the anomaly, and for one with it.
    outcomes: [String; 2],
}

/// The lanes' names, in the words of the lesson's story.
#[derive(Clone, PartialEq, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Roles {
    /// `None` if the clients' own lanes show the writes.
    writes: Option<String>,
    replica: String,
    clients: String,
}

/// What goes wrong in a lesson, which decides the operations to draw.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Anomaly {
    StaleRead,
    /// A read returns an older version than the same user's previous read.
    OlderRead,
    /// A read starts a flow that fails.
    FailedFlow,
    LostUpdate,
    /// A write of any key fails.
    FailedWrite,
}

/// A client's operation, and how it turned out.
struct Operation {
    record: Record,
    ended_at: Time,
    look: Look,
}

/// One trial under one choice of settings.
struct Scene<'a> {
    spec: &'a TimelineSpec,
    case: &'a Case,
    traced: TracedKey,
    /// The operations on all keys, if the anomaly involves more than one.
    all_keys: History,
    /// The original settings' number for the key's last write before the axis starts.
    last_number: u32,
    numbering: Numbering,
    counter: Option<Counter>,
}

/// Draws `case`, with the version numbers of the lesson's `original` case.
///
/// # Errors
/// Fails if the trial exceeds a limit.
///
/// # Panics
/// Panics if `timeline` names a location without clients. A test draws every lesson.
pub(in crate::playground::lessons) fn draw_timeline(
    spec: &DiagramSpec,
    timeline: &TimelineSpec,
    case: &Case,
    original: &Case,
) -> Result<Diagram, TrialError> {
    let scene = Scene::new(timeline, case, original)?;
    let locations = timeline.at.iter().map(|name| {
        find_location(&case.locations, name).expect("the lesson's scenario has this location")
    });
    let locations: Vec<LocationIx> = locations.collect();

    let mut operations = scene.operations();
    let marked = operations
        .iter()
        .filter(|operation| operation.record.location == locations[0])
        .min_by_key(|operation| {
            let marked = Time::ZERO + timeline.marked;
            let started_at = operation.record.started_at;
            started_at.since(marked).max(marked.since(started_at))
        });
    let &Operation { record, look, .. } = marked.expect("the location has clients");
    if timeline.anomaly == Anomaly::OlderRead {
        operations.retain(|operation| operation.record.client == record.client);
    }

    let mut lanes = Vec::from_iter(scene.write_lane());
    let same_user = operations
        .iter()
        .filter(|operation| operation.record.client == record.client);
    let responses: Vec<(usize, f64)> = same_user
        .flat_map(|operation| scene.responses(&operation.record, lanes.len()))
        .collect();
    lanes.extend(scene.store_lanes(&locations));
    lanes.extend(scene.retention_lanes());
    let callout = Callout {
        lane: lanes.len(),
        at: scene.position(record.started_at),
        look,
        text: match &spec.early {
            Some(text) if look == Look::Ok && scene.misses_unconfirmed_write(&record) => {
                text.clone()
            }
            _ => spec.callout_text(look),
        },
        responses,
    };
    lanes.extend(
        locations
            .iter()
            .map(|&at| scene.client_lane(at, &operations)),
    );

    Ok(Diagram {
        subject: spec.subject.clone(),
        ticks: ticks(timeline.seconds(), exact_time),
        legend: scene.legend(&lanes, &callout),
        lanes,
        callout,
    })
}

impl TimelineSpec {
    fn times(&self) -> Range<Time> {
        let [start, end] = self.period;
        Time::ZERO + start..Time::ZERO + end
    }

    fn seconds(&self) -> f64 {
        let Range { start, end } = self.times();
        end.since(start).as_secs_f64()
    }
}

impl<'a> Scene<'a> {
    fn new(
        spec: &'a TimelineSpec,
        case: &'a Case,
        original: &Case,
    ) -> Result<Scene<'a>, TrialError> {
        let (key, times) = (KeyId(spec.key), spec.times());
        let traced = trace_key(case, 0, NAMESPACE, key)?;
        let all_keys = match spec.anomaly {
            Anomaly::FailedFlow | Anomaly::FailedWrite => record_trial(case, 0)?.1,
            Anomaly::StaleRead | Anomaly::OlderRead | Anomaly::LostUpdate => History::default(),
        };

        let original = trace_key_until(original, 0, NAMESPACE, key, times.end).history;
        let earlier = writes(&original, NAMESPACE)
            .into_iter()
            .filter(|write| write.started_at < times.start);
        let last_number = earlier.map(|write| write.version().number()).max();
        let last_number = last_number.unwrap_or(0);

        Ok(Scene {
            numbering: Numbering::new(
                &writes(&traced.history, NAMESPACE),
                times.start,
                last_number,
            ),
            counter: (spec.anomaly == Anomaly::LostUpdate).then(|| Counter::new(&traced)),
            spec,
            case,
            traced,
            all_keys,
            last_number,
        })
    }

    /// Returns the operations that can show the anomaly and start on the axis.
    fn operations(&self) -> Vec<Operation> {
        let history = &self.traced.history;
        let mut operations = match self.spec.anomaly {
            Anomaly::StaleRead => reads(history, |_, read| read.staleness().is_some()),
            Anomaly::OlderRead => {
                let violations = history.violations();
                reads(history, |index, _| {
                    violations[index].contains(Guarantee::MonotonicReads)
                })
            }
            Anomaly::FailedFlow => reads(history, |_, read| {
                let mut starts = self.all_keys.failed_flows.iter().map(FailedFlow::first);
                starts.any(|start| start.client == read.client)
            }),
            Anomaly::LostUpdate => self.updates(),
            Anomaly::FailedWrite => writes(&self.all_keys, NAMESPACE)
                .into_iter()
                .map(|write| Operation::new(write, Look::new(write.failure().is_some())))
                .collect(),
        };
        operations.retain(|operation| self.spec.times().contains(&operation.record.started_at));
        operations
    }

    /// Returns each update from its first read to its last write.
    fn updates(&self) -> Vec<Operation> {
        let records = &self.traced.history.records;
        let by_client = records.iter().into_group_map_by(|record| record.client);

        let firsts = records.iter().unique_by(|record| record.client);
        let updates = firsts.filter_map(|first| {
            let last = by_client[&first.client].last()?;
            let look = match last.failure() {
                Some(_) => Look::Error,
                None => Look::new(!self.counter.as_ref()?.keeps(last.version())),
            };
            Some(Operation {
                ended_at: last.ended_at(),
                ..Operation::new(first, look)
            })
        });
        updates.collect()
    }

    fn misses_unconfirmed_write(&self, read: &Record) -> bool {
        let writes = writes(&self.traced.history, NAMESPACE);
        writes
            .iter()
            .any(|write| write.started_at < read.started_at && write.version() > read.version())
    }

    fn write_lane(&self) -> Option<Lane> {
        let mut marks = Vec::new();
        for write in writes(&self.traced.history, NAMESPACE) {
            let (at, look, label) = match write.committed_at() {
                Some(at) => (at, Look::Write, self.label(write.version())),
                None => (write.started_at, Look::Error, String::new()),
            };
            if self.spec.times().contains(&at) {
                marks.push(Mark {
                    at: self.position(at),
                    from: self.position(write.started_at),
                    to: self.position(at),
                    look,
                    label,
                });
            }
        }

        Some(Lane {
            role: self.spec.roles.writes.clone()?,
            marks,
            ..Lane::default()
        })
    }

    /// Returns a lane for each replica, in placement order, and then for each cache on the way to
    /// the clients at `locations`.
    fn store_lanes(&self, locations: &[LocationIx]) -> Vec<Lane> {
        let namespace = &self.case.namespaces[NAMESPACE];
        let replicas = namespace.placement.at.iter().map(|&at| (None, at));
        let upper = namespace.upper.iter().flat_map(|upper| &upper.at);
        let edges = locations.iter().filter(|_| namespace.edge.is_some());
        let stores = replicas
            .chain(upper.map(|&at| (Some(Tier::Upper), at)))
            .chain(edges.map(|&at| (Some(Tier::Edge), at)));

        let timeline = KeyTimeline::new(namespace, &self.traced.trace.steps);
        let lanes = stores.map(|(tier, at)| {
            let role = tier.map_or(self.spec.roles.replica.as_str(), |_| "Cache");
            let mut lane = self.lane(role, at);
            for (id, node) in &timeline.nodes {
                if (id.tier, id.location) == (tier, at) {
                    lane.spans.extend(self.held_spans(node));
                }
            }
            lane
        });
        lanes.collect()
    }

    fn held_spans(&self, node: &NodeHistory) -> Vec<Span> {
        if self.spec.anomaly == Anomaly::FailedWrite {
            let up = self.span(self.spec.times(), Look::Current, String::new());
            return Vec::from_iter(up);
        }

        let mut spans = Vec::new();
        for held in &node.versions {
            let outages = node.outages.iter().filter(|outage| outage.end > held.since);
            let until = outages.fold(held.until.min(held.expires), |until, outage| {
                until.min(outage.start)
            });

            let outdated = self.outdated_at(held.version).max(held.since).min(until);
            let label = self.label(held.version);
            spans.extend(self.span(held.since..outdated, Look::Current, label.clone()));
            spans.extend(self.span(outdated..until, Look::Outdated, label));
        }
        spans
    }

    /// Returns when a newer version than `version` first commits. A counter's have no such order.
    fn outdated_at(&self, version: Version) -> Time {
        let newer = writes(&self.traced.history, NAMESPACE)
            .into_iter()
            .filter(|write| self.counter.is_none() && write.version() > version);
        let commits = newer.filter_map(Record::committed_at);
        commits.min().unwrap_or(Time::NEVER)
    }

    /// Returns a lane for each version that a flow's later step may ask for, showing how long the
    /// store keeps it.
    fn retention_lanes(&self) -> Vec<Lane> {
        let mut steps = self.case.flows.iter().flat_map(|flow| &flow.steps);
        let retention = steps.find_map(|step| Some((step.namespace, step.requirement?.keep?)));
        let Some((namespace, keep)) = retention else {
            return Vec::new();
        };

        let times = self.spec.times();
        let writes = writes(&self.all_keys, namespace);
        let numbering = Numbering::new(&writes, times.start, self.last_number);
        let name = capitalized(&self.case.namespaces[namespace].name);

        let lifetimes = writes.iter().tuple_windows().filter_map(|(write, next)| {
            let (from, replaced_at) = write.committed_at().zip(next.committed_at())?;
            let label = numbering.label(write.version());
            let spans = [
                self.span(from..replaced_at, Look::Current, label.clone()),
                self.span(
                    replaced_at..replaced_at + keep,
                    Look::Outdated,
                    "kept".to_owned(),
                ),
            ];
            let deleted = replaced_at + keep..Time::NEVER;
            let deleted = self.span(deleted, Look::Fault, "deleted".to_owned());
            spans.iter().any(Option::is_some).then(|| Lane {
                role: format!("{name} {label}"),
                spans: spans.into_iter().flatten().chain(deleted).collect(),
                ..Lane::default()
            })
        });
        lifetimes.collect()
    }

    fn client_lane(&self, at: LocationIx, operations: &[Operation]) -> Lane {
        let mut lane = self.lane(&self.spec.roles.clients, at);
        for operation in operations {
            let record = &operation.record;
            if record.location != at {
                continue;
            }

            let read = record.known_version();
            let read = read.filter(|_| !record.is_write() && !record.is_part_of_update);
            lane.marks.push(Mark {
                at: self.position(record.started_at),
                from: self.position(record.started_at),
                to: self.position(operation.ended_at),
                look: operation.look,
                label: read.map_or_default(|version| self.label(version)),
            });
        }
        lane
    }

    /// Creates a lane that shows only the faults at its location.
    fn lane(&self, role: &str, at: LocationIx) -> Lane {
        let namespace = &self.case.namespaces[NAMESPACE];
        let faults = self.case.faults.iter();
        let spans = faults
            .filter(|fault| fault_locations(self.case, fault, namespace).contains(&at))
            .filter_map(|fault| {
                let label = describe_fault(self.case, fault, namespace);
                self.span(fault.schedule.fixed_period()?, Look::Fault, label)
            });

        Lane {
            role: role.to_owned(),
            location: location_name(self.case, at),
            spans: spans.collect(),
            marks: Vec::new(),
        }
    }

    /// Finds the replicas whose responses reached `read` in time, and when they sent them.
    fn responses(&self, read: &Record, first_replica_lane: usize) -> Vec<(usize, f64)> {
        let steps = &self.traced.trace.steps;
        let request = steps.iter().find_map(|step| match step.kind {
            StepKind::ReadCompleted {
                trace_id,
                location,
                started_at,
                ..
            } if (location, started_at) == (read.location, read.started_at) => Some(trace_id),
            _ => None,
        });

        let responses = steps.iter().filter_map(|step| match step.kind {
            StepKind::Sent {
                trace_id,
                arrives: Some(arrives),
                payload: Payload::Member(Message::ReadReply { by, .. }),
                ..
            } if Some(trace_id) == request && arrives <= read.ended_at() => {
                Some((first_replica_lane + by.index(), self.position(step.at)))
            }
            _ => None,
        });
        responses.collect()
    }

    fn legend(&self, lanes: &[Lane], callout: &Callout) -> Vec<LegendItem> {
        let marks = || lanes.iter().flat_map(|lane| &lane.marks);
        let spans = || lanes.iter().flat_map(|lane| &lane.spans);
        let count = |look| marks().filter(|mark| mark.look == look).count();
        let counted = |look, name: &str| LegendItem {
            look,
            label: format!("{name}: {}", count(look)),
        };
        let named = |look, name: &str| LegendItem {
            look,
            label: name.to_owned(),
        };

        let [ok, anomaly] = &self.spec.outcomes;
        let mut legend = vec![counted(Look::Anomaly, anomaly), counted(Look::Ok, ok)];
        if count(Look::Error) > 0 {
            legend.push(counted(Look::Error, "failed requests"));
        }
        if self.spec.roles.writes.is_some() {
            legend.push(named(Look::Current, "up to date"));
            legend.push(named(Look::Outdated, "out of date"));
        }
        for lane in lanes.iter().filter(|_| self.counter.is_some()) {
            let ends = |span: &Span| format!("{} has reached {}", lane.location, span.label);
            legend.extend(
                lane.spans
                    .last()
                    .map(|span| named(Look::Current, &ends(span))),
            );
        }
        if !callout.responses.is_empty() {
            legend.push(named(Look::Response, "responds to the read"));
        }
        let faults = spans().filter(|span| span.look == Look::Fault);
        let faults = faults.map(|span| &span.label).unique();
        legend.extend(faults.map(|label| named(Look::Fault, label)));
        legend
    }

    /// Returns `None` if no part of `times` is on the axis.
    fn span(&self, times: Range<Time>, look: Look, label: String) -> Option<Span> {
        let axis = self.spec.times();
        let (from, to) = (times.start.max(axis.start), times.end.min(axis.end));
        (from < to).then(|| Span {
            from: self.position(from),
            to: self.position(to),
            look,
            label,
        })
    }

    /// Converts `time` to a fraction of the axis, from 0 to 1.
    fn position(&self, time: Time) -> f64 {
        let elapsed = time.since(self.spec.times().start).as_secs_f64();
        (elapsed / self.spec.seconds()).min(1.0)
    }

    fn label(&self, version: Version) -> String {
        match &self.counter {
            Some(counter) => counter.count(version).to_string(),
            None => self.numbering.label(version),
        }
    }
}

impl Operation {
    fn new(record: &Record, look: Look) -> Operation {
        Operation {
            record: *record,
            ended_at: record.ended_at(),
            look,
        }
    }
}

impl Look {
    fn new(is_anomaly: bool) -> Look {
        if is_anomaly { Look::Anomaly } else { Look::Ok }
    }
}

/// Returns the reads in `history`. `is_anomaly` takes a successful one and its index there.
fn reads(history: &History, is_anomaly: impl Fn(usize, &Record) -> bool) -> Vec<Operation> {
    let records = history.records.iter().enumerate();
    records
        .filter(|(_, record)| !record.is_write())
        .map(|(index, read)| match read.failure() {
            Some(_) => Operation::new(read, Look::Error),
            None => Operation::new(read, Look::new(is_anomaly(index, read))),
        })
        .collect()
}

fn writes(history: &History, namespace: NamespaceIx) -> Vec<&Record> {
    let records = history.records.iter();
    records
        .filter(|record| record.is_write() && record.namespace == namespace)
        .collect()
}
