//! The space-time diagram of a read: the versions at each location and the messages that carried
//! them.

use std::cmp::Reverse;

use itertools::Itertools;

use super::read_context::{ReadContext, format_duration, format_time, join_with_and};
use crate::charts::engine::{Arrow, Bar, Event, EventShape, Freshness, LocationLine, SpaceTime};
use edgelag_core::base::{LocationIx, ReplicaIx, Time, Version};
use edgelag_core::model::replication::Message;
use edgelag_core::truth::AnswerSource;
use edgelag_experiment::why::{CacheEntry, ReadHistory, RedirectionReason, local_entry};
use edgelag_world::{Payload, Step, StepKind, Tier};

/// The most locations in a diagram.
const MAX_ROWS: usize = 8;

/// What the arrow of a message shows.
#[derive(Clone, Copy)]
enum Content {
    /// The message does not help to explain the read, and gets no arrow.
    NotDrawn,
    /// A request, an acknowledgement or a purge.
    NoValue,
    /// A value of this age.
    Value(Freshness),
}

/// Builds the diagram.
pub(super) fn diagram(context: &ReadContext, title: &str) -> SpaceTime {
    let builder = DiagramBuilder {
        context,
        rows: rows(context),
    };
    let arrows = builder.arrows();
    let events = builder.events();

    let missed = &context.facts.missed;
    let number = context.number(missed.record.version);
    let event = if missed.is_expiry {
        format!("The value of version {number} had expired")
    } else {
        format!("Version {number} had committed")
    };
    let old_values = if missed.is_expiry {
        format!("version {number} or older")
    } else {
        format!("older than version {number}")
    };

    SpaceTime {
        title: title.to_owned(),
        subtitle: format!(
            "Time runs from left to right, in seconds since the start of the trial. Grey bands: \
             omitted periods. {event} {} before the read began.",
            format_duration(context.facts.overdue)
        ),
        bars: builder.bars(&events, &arrows),
        rows: builder.rows.iter().map(|&row| builder.row(row)).collect(),
        arrows,
        durations: Vec::new(),
        events,
        values: [old_values, format!("{} or newer", context.missed_value())],
    }
}

/// The locations from top to bottom: reader, caches and replicas on the value's path, other
/// replicas, writer.
fn rows(context: &ReadContext) -> Vec<LocationIx> {
    let facts = context.facts;
    let path = &facts.value_path;

    let mut latest_first = facts.holders.clone();
    latest_first.sort_by_key(|holder| Reverse(holder.since.unwrap_or(Time::NEVER)));

    let mut by_importance = vec![facts.read.location];
    by_importance.extend(facts.served.detours.iter().map(|detour| detour.to));
    by_importance.extend(upper_location(context));
    by_importance.extend(path.replied.map(|reply| reply.at));
    by_importance.extend(path.answers.iter().map(|answer| answer.at));
    by_importance.extend(latest_first.iter().map(|holder| holder.at));

    let required = [facts.missed.coordinator, facts.missed.record.location];
    let mut rows: Vec<LocationIx> = by_importance
        .into_iter()
        .filter(|location| !required.contains(location))
        .unique()
        .take(MAX_ROWS - required.len())
        .chain(required)
        .unique()
        .collect();

    // The reader stays at the top even if it is also the writer or the coordinator.
    rows.sort_by_key(|&location| location != facts.read.location);
    rows
}

/// The location of the upper cache that held the value, or that the read itself passed.
fn upper_location(context: &ReadContext) -> Option<LocationIx> {
    let path = &context.facts.value_path;
    if let Some(entry) = path.upper {
        return Some(entry.at);
    }
    if path.edge.is_some() {
        return None;
    }

    let upper = context.namespace().upper.as_ref()?;
    Some(upper.at[usize::from(upper.serving[context.facts.served.at])])
}

/// A location at an instant.
#[derive(Clone, Copy)]
struct Point {
    location: LocationIx,
    time: Time,
}

impl Point {
    const fn new(location: LocationIx, time: Time) -> Point {
        Point { location, time }
    }

    const fn dot(self, text: String) -> LocatedEvent {
        self.event(EventShape::Dot, text)
    }

    const fn event(self, shape: EventShape, text: String) -> LocatedEvent {
        LocatedEvent {
            point: self,
            shape,
            text,
        }
    }
}

/// An event before it has a row.
struct LocatedEvent {
    point: Point,
    shape: EventShape,
    text: String,
}

/// The time for which a cache held the stale value.
struct CachedPeriod {
    /// The kind of cache, in words.
    cache: &'static str,
    stored: Point,
    end: Time,
}

struct DiagramBuilder<'a> {
    context: &'a ReadContext<'a>,
    rows: Vec<LocationIx>,
}

impl DiagramBuilder<'_> {
    fn facts(&self) -> &ReadHistory {
        self.context.facts
    }

    fn row_index(&self, location: LocationIx) -> Option<usize> {
        self.rows.iter().position(|&row| row == location)
    }

    fn age(&self, version: Version) -> Freshness {
        if version < self.facts().missed.record.version {
            Freshness::Old
        } else {
            Freshness::New
        }
    }

    fn name(&self, location: LocationIx) -> &str {
        self.context.location_name(location)
    }

    fn has_replica(&self, location: LocationIx) -> bool {
        let holders = &self.facts().holders;
        holders.iter().any(|holder| holder.at == location)
    }

    fn row(&self, location: LocationIx) -> LocationLine {
        let facts = self.facts();
        let is_reader = facts.read.location == location;
        let upper = facts.value_path.upper.map(|entry| entry.at);

        let roles: Vec<String> = [
            ("reader", is_reader),
            ("serves the read", facts.served.at == location && !is_reader),
            ("writer", facts.missed.record.location == location),
            ("upper tier", upper == Some(location)),
            ("write coordinator", facts.missed.coordinator == location),
            ("replica", self.has_replica(location)),
        ]
        .into_iter()
        .filter(|&(_, applies)| applies)
        .map(|(role, _)| role.to_owned())
        .collect();

        LocationLine {
            name: self.name(location).to_owned(),
            role: join_with_and(&roles),
        }
    }

    /// The events at the drawn locations, in order of time.
    fn events(&self) -> Vec<Event> {
        let mut located = self.write_events();
        located.extend(self.cache_events());
        located.extend(self.read_events());
        located.sort_by_key(|event| event.point.time);

        let mut events = Vec::new();
        for LocatedEvent { point, shape, text } in located {
            if let Some(row) = self.row_index(point.location) {
                events.push(Event {
                    row,
                    at: point.time.as_secs_f64(),
                    text,
                    shape,
                });
            }
        }
        events
    }

    fn write_events(&self) -> Vec<LocatedEvent> {
        let facts = self.facts();
        let missed = &facts.missed;
        let write = &missed.record;
        let number = self.context.number(write.version);

        let begins = format!(
            "{} starts to write version {number}",
            self.name(write.location)
        );
        let commits = if missed.is_expiry {
            format!("the value of version {number} expires")
        } else {
            let coordinator = self.name(missed.coordinator);
            format!("version {number} commits at the coordinator in {coordinator}")
        };
        let mut events = vec![
            Point::new(write.location, write.begun).dot(begins),
            Point::new(missed.coordinator, missed.committed).event(EventShape::Diamond, commits),
        ];

        for holder in &facts.holders {
            if let Some(since) = holder.since
                && since > facts.snapshot.read_at
                && since <= self.end()
                && self.has_answered(holder.at)
            {
                let replica = self.name(holder.at);
                let text = format!("version {number} reaches the replica in {replica}");
                events.push(Point::new(holder.at, since).dot(text));
            }
        }

        for &(location, arrives) in &missed.purges {
            if let Some(arrives) = arrives
                && arrives <= self.end()
            {
                let text = format!("the purge reaches {}", self.name(location));
                events.push(Point::new(location, arrives).dot(text));
            }
        }
        events
    }

    /// Whether the replica at a location was read for the stale value.
    fn has_answered(&self, location: LocationIx) -> bool {
        let path = &self.facts().value_path;
        if path.answers.is_empty() {
            return path.replied.is_some_and(|reply| reply.at == location);
        }
        path.answers.iter().any(|answer| answer.at == location)
    }

    /// The value's path from the replica through the caches.
    fn cache_events(&self) -> Vec<LocatedEvent> {
        let facts = self.facts();
        let path = &facts.value_path;
        let returned = self.context.format_version(facts.read.version);
        let mut events = Vec::new();

        let mut answers = path.answers.iter();
        let source = match answers.find(|answer| answer.version == facts.snapshot.version) {
            Some(answer) => Some(Point::new(answer.at, answer.read_at)),
            None => path.replied.map(|reply| Point::new(reply.at, reply.sent)),
        };
        if let Some(source) = source {
            let replica = self.name(source.location);
            events.push(source.dot(format!("the replica in {replica} returns {returned}")));
        }

        for (tier, entry) in [("upper", path.upper), ("edge", path.edge)] {
            if let Some(entry) = entry {
                let text = format!(
                    "the {tier} cache in {} stores {returned}",
                    self.name(entry.at)
                );
                events.push(Point::new(entry.at, entry.since).dot(text));
            }
        }
        events
    }

    fn read_events(&self) -> Vec<LocatedEvent> {
        let facts = self.facts();
        let read = &facts.read;
        let client = self.context.client_location();
        let returned = self.context.format_version(read.version);

        let begins = format!("the stale read in {client} begins (returns {returned})");
        let start = Point::new(read.location, read.begun);
        let mut events = vec![start.event(EventShape::Ring(Freshness::Old), begins)];

        for detour in &facts.served.detours {
            let request = match detour.why {
                RedirectionReason::Hedged { .. } => "hedged read",
                RedirectionReason::Down { .. } => "read",
            };
            let text = format!("the {request} reaches {}", self.name(detour.to));
            events.push(Point::new(detour.to, detour.arrived).dot(text));
        }

        if read.ended > read.begun {
            let text = format!("the answer reaches {client}");
            events.push(Point::new(read.location, read.ended).dot(text));
        }

        if let Some(later) = facts.later_read {
            let missed = self.context.missed_value();
            let text =
                format!("the first later read in {client} that returns {missed} or newer begins");
            let start = Point::new(read.location, later.begun);
            events.push(start.event(EventShape::Ring(Freshness::New), text));
        }
        events
    }

    /// The last instant in the diagram.
    fn end(&self) -> Time {
        let ReadHistory {
            read, later_read, ..
        } = self.facts();
        later_read.map_or(read.ended, |later_read| later_read.begun.max(read.ended))
    }

    /// The messages of the write to the replicas and of the value to the read.
    fn arrows(&self) -> Vec<Arrow> {
        let ReadHistory {
            served,
            value_path,
            missed,
            steps,
            ..
        } = self.facts();
        let value_traces = [
            Some(served.trace_id),
            value_path.joined,
            value_path.origin,
            value_path.edge.and_then(|entry| entry.by),
            value_path.upper.and_then(|entry| entry.by),
        ];

        let mut arrows = self.detours();
        for step in steps {
            let StepKind::Sent {
                trace_id,
                from,
                to,
                arrives: Some(arrives),
                payload,
            } = step.what
            else {
                continue;
            };
            if arrives > self.end() {
                continue;
            }

            let content = if trace_id == missed.trace_id {
                self.write_message_content(payload, to, arrives)
            } else if value_traces.contains(&Some(trace_id)) {
                self.value_message_content(payload)
            } else {
                self.first_delivery(payload, to, arrives)
            };
            let age = match content {
                Content::NotDrawn => continue,
                Content::NoValue => None,
                Content::Value(age) => Some(age),
            };
            arrows.extend(self.arrow(Point::new(from, step.at), Point::new(to, arrives), age));
        }
        arrows
    }

    /// The messages of a read that was served at another location.
    fn detours(&self) -> Vec<Arrow> {
        let ReadHistory { read, served, .. } = self.facts();

        let mut arrows = Vec::new();
        for detour in &served.detours {
            let from = Point::new(detour.from, detour.sent);
            let to = Point::new(detour.to, detour.arrived);
            arrows.extend(self.arrow(from, to, None));
        }

        let from = Point::new(served.at, served.left);
        let to = Point::new(read.location, read.ended);
        arrows.extend(self.arrow(from, to, Some(self.age(read.version))));
        arrows
    }

    /// The arrow of a message, if it goes from one drawn location to another.
    fn arrow(&self, from: Point, to: Point, age: Option<Freshness>) -> Option<Arrow> {
        if from.location == to.location {
            return None;
        }
        Some(Arrow {
            from: self.row_index(from.location)?,
            to: self.row_index(to.location)?,
            sent: from.time.as_secs_f64(),
            arrives: to.time.as_secs_f64(),
            age,
        })
    }

    /// The content of a message of the missed write.
    fn write_message_content(&self, payload: Payload, to: LocationIx, arrives: Time) -> Content {
        let ReadHistory { missed, .. } = self.facts();
        match payload {
            Payload::ToCoordinator | Payload::Member(Message::Relay) => {
                Content::Value(Freshness::New)
            }
            Payload::FromCoordinator(_) => Content::NoValue,
            Payload::Member(Message::Stored { .. }) if arrives <= missed.committed => {
                Content::NoValue
            }
            Payload::Purge(_) if missed.purges.contains(&(to, Some(arrives))) => Content::NoValue,
            Payload::Member(Message::Store)
                if missed.acknowledged.contains(&to) && arrives <= missed.committed =>
            {
                Content::Value(Freshness::New)
            }
            _ => self.first_delivery(payload, to, arrives),
        }
    }

    /// Draws a message only if it brings the missed write or a newer one to a replica for the first
    /// time.
    fn first_delivery(&self, payload: Payload, to: LocationIx, arrives: Time) -> Content {
        let spreads = matches!(
            payload,
            Payload::Member(Message::Store | Message::Spread | Message::Apply)
        );
        let is_first = self
            .facts()
            .holders
            .iter()
            .any(|holder| holder.at == to && holder.since == Some(arrives));
        if spreads && is_first {
            Content::Value(Freshness::New)
        } else {
            Content::NotDrawn
        }
    }

    /// The content of a message on the path to the read.
    fn value_message_content(&self, payload: Payload) -> Content {
        match payload {
            Payload::FromUpper(version)
            | Payload::FromCoordinator(version)
            | Payload::Member(Message::ReadReply { version, .. }) => {
                Content::Value(self.age(version))
            }
            Payload::ToUpper
            | Payload::ToCoordinator
            | Payload::Member(
                Message::Read
                | Message::ReadIndex
                | Message::ReadIndexReply(_)
                | Message::ConfirmLeader
                | Message::LeaderConfirmed,
            ) => Content::NoValue,
            Payload::Member(_) | Payload::Purge(_) => Content::NotDrawn,
        }
    }

    /// The versions at the replicas during the drawn period, and the cache entries on the value's
    /// path.
    fn bars(&self, events: &[Event], arrows: &[Arrow]) -> Vec<Bar> {
        let mut times: Vec<f64> = events.iter().map(|event| event.at).collect();
        times.extend(arrows.iter().flat_map(|arrow| [arrow.sent, arrow.arrives]));
        let first = times.iter().copied().fold(f64::MAX, f64::min);
        let last = times.iter().copied().fold(f64::MIN, f64::max);

        let mut bars = self.replica_bars(first, last);
        for period in self.cached_periods() {
            bars.extend(self.cache_bar(&period, &bars, last));
        }
        bars
    }

    /// The old and the new version at each replica, between the times `first` and `last`.
    fn replica_bars(&self, first: f64, last: f64) -> Vec<Bar> {
        let facts = self.facts();
        let missed = &facts.missed;
        let new_label = if missed.is_expiry {
            "expired replica".to_owned()
        } else {
            format!("v{}+ replica", self.context.number(missed.record.version))
        };

        let mut bars = Vec::new();
        for holder in &facts.holders {
            let Some(row) = self.row_index(holder.at) else {
                continue;
            };
            let changed = if missed.is_expiry {
                Some(missed.committed)
            } else {
                holder.since
            };
            let since = changed.map_or(last, Time::as_secs_f64).clamp(first, last);
            let old = held_before(&facts.steps, holder.replica, changed.unwrap_or(Time::NEVER));

            bars.push(Bar {
                row,
                lane: 0,
                from: first,
                to: since,
                label: format!("v{} replica", self.context.number(old)),
                age: Freshness::Old,
            });
            bars.push(Bar {
                row,
                lane: 0,
                from: since,
                to: last,
                label: new_label.clone(),
                age: Freshness::New,
            });
        }

        bars.retain(|bar| bar.to > bar.from);
        bars
    }

    /// The cache entries on the value's path, from the upper tier down.
    fn cached_periods(&self) -> Vec<CachedPeriod> {
        let facts = self.facts();
        let shared = [
            ("upper cache", Tier::Upper, facts.value_path.upper),
            ("edge cache", Tier::Edge, facts.value_path.edge),
        ];

        let mut periods = Vec::new();
        for (cache, tier, entry) in shared {
            if let Some(entry) = entry {
                periods.push(CachedPeriod {
                    cache,
                    stored: Point::new(entry.at, entry.since),
                    end: self.entry_end(&entry, tier),
                });
            }
        }
        if let Some(entry) = local_entry(facts.served.trace_id, &facts.steps) {
            periods.push(CachedPeriod {
                cache: "local cache",
                stored: Point::new(entry.at, entry.since),
                end: entry.expires,
            });
        }
        periods
    }

    /// The bar of a cache entry until the time `last`, in a lane that the other bars leave free.
    fn cache_bar(&self, period: &CachedPeriod, others: &[Bar], last: f64) -> Option<Bar> {
        let row = self.row_index(period.stored.location)?;
        let first_lane = usize::from(self.has_replica(period.stored.location));
        let taken = others
            .iter()
            .filter(|bar| bar.row == row && bar.lane >= first_lane)
            .count();

        let version = self.facts().read.version;
        let mut label = format!("v{} {}", self.context.number(version), period.cache);
        if period.end.as_secs_f64() > last {
            label += &format!(" until {}", format_time(period.end));
        }

        Some(Bar {
            row,
            lane: first_lane + taken,
            from: period.stored.time.as_secs_f64(),
            to: period.end.as_secs_f64().min(last),
            label,
            age: self.age(version),
        })
    }

    /// When an entry was replaced, purged, evicted or expired, but not before it served the read.
    fn entry_end(&self, entry: &CacheEntry, cache_tier: Tier) -> Time {
        let ReadHistory {
            served,
            steps,
            source,
            ..
        } = self.facts();
        let replaced = steps
            .iter()
            .filter(|step| step.at > entry.since)
            .find(|step| match step.what {
                StepKind::Filled {
                    tier,
                    at,
                    sub,
                    expires: Some(_),
                    ..
                } => (tier, at, sub) == (cache_tier, entry.at, entry.sub),
                StepKind::Evicted { tier, at, sub } => {
                    (tier, at, sub) == (cache_tier, entry.at, entry.sub)
                }
                StepKind::Dropped { tier, at } => (tier, at) == (cache_tier, entry.at),
                StepKind::Emptied { at } => at == entry.at,
                _ => false,
            });
        let end = replaced.map_or(entry.expires, |step| step.at.min(entry.expires));

        let served_the_read = cache_tier == Tier::Edge && !matches!(source, AnswerSource::Local(_));
        let served_at = if served_the_read {
            served.arrived
        } else {
            entry.since
        };
        end.max(served_at)
    }
}

/// The version that a replica held just before an instant.
fn held_before(steps: &[Step], replica_index: ReplicaIx, before: Time) -> Version {
    let held = steps
        .iter()
        .take_while(|step| step.at < before)
        .filter_map(|step| match step.what {
            StepKind::Applied { replica, held } if replica == replica_index => Some(held),
            _ => None,
        });
    held.last().unwrap_or(Version::new(0, false))
}
