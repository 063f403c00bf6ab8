//! The space-time diagram of a read: the versions at each location and the messages that carried
//! them.

use itertools::Itertools;

use super::read_context::{ReadContext, format_duration, format_time, join_with_and};
use crate::charts::engine::{Arrow, Bar, Event, EventShape, Freshness, LocationLine, SpaceTime};
use edgelag_core::base::{LocationIx, ReplicaIx, Time, Version};
use edgelag_core::model::replication::Message;
use edgelag_core::truth::AnswerSource;
use edgelag_experiment::why::{
    CacheEntry, MissedWrite, ReadHistory, RedirectionReason, local_entry,
};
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
    let rows = rows(context);
    let builder = DiagramBuilder { context, rows };
    let facts = context.facts;
    let (event, older) = context.missed_event();
    let arrows = builder.arrows();
    let events = builder.events();
    SpaceTime {
        title: title.to_owned(),
        subtitle: format!(
            "Time runs from left to right, in seconds since the start of the trial. Grey bands: \
             omitted periods. {event} {} before the read began.",
            format_duration(facts.overdue)
        ),
        bars: builder.bars(&events, &arrows),
        rows: builder.rows.iter().map(|&at| builder.row(at)).collect(),
        arrows,
        durations: Vec::new(),
        events,
        values: [older, format!("{} or newer", context.missed_value())],
    }
}

/// The locations from top to bottom: reader, caches and replicas on the value's path, other
/// replicas, writer.
fn rows(context: &ReadContext) -> Vec<LocationIx> {
    let ReadHistory {
        read,
        served,
        value_path,
        missed,
        holders,
        ..
    } = context.facts;
    let upper = value_path.upper.map(|entry| entry.at).or_else(|| {
        let upper = context
            .namespace()
            .upper
            .as_ref()
            .filter(|_| value_path.edge.is_none())?;
        Some(upper.at[usize::from(upper.serving[served.at])])
    });
    let answering_replicas = value_path.answers.iter().map(|answer| answer.at);
    let mut replicas: Vec<_> = holders.iter().collect();
    replicas.sort_by_key(|holder| std::cmp::Reverse(holder.since.unwrap_or(Time::NEVER)));
    let required = [missed.coordinator, missed.record.location];
    let candidates = std::iter::once(read.location)
        .chain(served.detours.iter().map(|detour| detour.to))
        .chain(upper)
        .chain(value_path.replied.map(|(at, _)| at))
        .chain(answering_replicas)
        .chain(replicas.iter().map(|holder| holder.at));
    let others: Vec<_> = candidates
        .filter(|location| !required.contains(location))
        .unique()
        .collect();
    let mut rows: Vec<_> = others
        .into_iter()
        .take(MAX_ROWS - required.len())
        .chain(required)
        .unique()
        .collect();
    // The reader stays at the top even if it is also the writer or the coordinator.
    rows.sort_by_key(|&location| location != read.location);
    rows
}

/// An event with its location and time, before it has a row.
type LocatedEvent = (LocationIx, Time, EventShape, String);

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

    fn row(&self, location: LocationIx) -> LocationLine {
        let ReadHistory {
            read,
            served,
            value_path,
            missed,
            holders,
            ..
        } = self.facts();
        let mut roles = Vec::new();
        let mut add_role =
            |has_role: bool, role: &str| roles.extend(has_role.then(|| role.to_owned()));
        add_role(read.location == location, "reader");
        add_role(
            served.at == location && served.at != read.location,
            "serves the read",
        );
        add_role(missed.record.location == location, "writer");
        add_role(
            value_path.upper.is_some_and(|entry| entry.at == location),
            "upper tier",
        );
        add_role(missed.coordinator == location, "write coordinator");
        add_role(
            holders.iter().any(|holder| holder.at == location),
            "replica",
        );
        LocationLine {
            name: self.context.location_name(location).to_owned(),
            role: join_with_and(&roles),
        }
    }

    /// The events at the drawn locations, in order of time.
    fn events(&self) -> Vec<Event> {
        let mut events = [self.write_events(), self.cache_events(), self.read_events()].concat();
        events.sort_by_key(|&(_, at, ..)| at);
        let drawn = events
            .into_iter()
            .filter_map(|(location, at, shape, text)| {
                Some(Event {
                    row: self.row_index(location)?,
                    at: at.as_secs_f64(),
                    text,
                    shape,
                })
            });
        drawn.collect()
    }

    fn write_events(&self) -> Vec<LocatedEvent> {
        let ReadHistory {
            value_path,
            snapshot,
            missed,
            holders,
            ..
        } = self.facts();
        let name = |location| self.context.location_name(location);
        let MissedWrite {
            record,
            coordinator,
            committed,
            is_expiry,
            ..
        } = missed;
        let number = self.context.number(record.version);
        let begins = format!("{} starts to write version {number}", name(record.location));
        let commits = match is_expiry {
            true => format!("the value of version {number} expires"),
            false => format!(
                "version {number} commits at the coordinator in {}",
                name(*coordinator)
            ),
        };
        let mut events = vec![
            (record.location, record.begun, EventShape::Dot, begins),
            (*coordinator, *committed, EventShape::Diamond, commits),
        ];
        let late = holders.iter().filter(|holder| {
            let read_too_early = value_path
                .answers
                .iter()
                .any(|answer| answer.at == holder.at)
                || value_path
                    .replied
                    .is_some_and(|(at, _)| value_path.answers.is_empty() && at == holder.at);
            read_too_early
                && holder
                    .since
                    .is_some_and(|since| since > snapshot.read_at && since <= self.end())
        });
        events.extend(late.map(|holder| {
            let text = format!(
                "version {number} reaches the replica in {}",
                name(holder.at)
            );
            (
                holder.at,
                holder.since.unwrap_or_default(),
                EventShape::Dot,
                text,
            )
        }));
        events.extend(missed.purges.iter().filter_map(|&(location, arrives)| {
            let arrives = arrives.filter(|&arrives| arrives <= self.end())?;
            Some((
                location,
                arrives,
                EventShape::Dot,
                format!("the purge reaches {}", name(location)),
            ))
        }));
        events
    }

    /// The value's path from the replica through the caches.
    fn cache_events(&self) -> Vec<LocatedEvent> {
        let ReadHistory {
            read,
            value_path,
            snapshot,
            ..
        } = self.facts();
        let name = |location| self.context.location_name(location);
        let returned = self.context.format_version(read.version);
        let answer = value_path
            .answers
            .iter()
            .find(|answer| answer.version == snapshot.version);
        let replied = answer
            .map(|answer| (answer.at, answer.read_at))
            .or(value_path.replied);
        let mut events = Vec::from_iter(replied.map(|(location, at)| {
            (
                location,
                at,
                EventShape::Dot,
                format!("the replica in {} returns {returned}", name(location)),
            )
        }));
        let store_event = |entry: &CacheEntry, tier: &str| {
            let text = format!("the {tier} cache in {} stores {returned}", name(entry.at));
            (entry.at, entry.since, EventShape::Dot, text)
        };
        events.extend(
            value_path
                .upper
                .iter()
                .map(|entry| store_event(entry, "upper")),
        );
        events.extend(
            value_path
                .edge
                .iter()
                .map(|entry| store_event(entry, "edge")),
        );
        events
    }

    fn read_events(&self) -> Vec<LocatedEvent> {
        let ReadHistory {
            read,
            served,
            later_read,
            ..
        } = self.facts();
        let client_location = self.context.client_location();
        let returned = self.context.format_version(read.version);
        let begins = format!("the stale read in {client_location} begins (returns {returned})");
        let mut events = vec![(
            read.location,
            read.begun,
            EventShape::Ring(Freshness::Old),
            begins,
        )];
        events.extend(served.detours.iter().map(|detour| {
            let kind = if matches!(detour.why, RedirectionReason::Hedged { .. }) {
                "hedged "
            } else {
                ""
            };
            let text = format!(
                "the {kind}read reaches {}",
                self.context.location_name(detour.to)
            );
            (detour.to, detour.arrived, EventShape::Dot, text)
        }));
        if read.ended > read.begun {
            let text = format!("the answer reaches {client_location}");
            events.push((read.location, read.ended, EventShape::Dot, text));
        }
        if let Some(later_read) = later_read {
            let missed = self.context.missed_value();
            let text = format!(
                "the first later read in {client_location} that returns {missed} or newer begins"
            );
            events.push((
                read.location,
                later_read.begun,
                EventShape::Ring(Freshness::New),
                text,
            ));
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
        let [edge, upper] = [value_path.edge, value_path.upper].map(|entry| entry?.by);
        let value_traces = [
            Some(served.trace_id),
            value_path.joined,
            value_path.origin,
            edge,
            upper,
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
            arrows.extend(self.arrow((from, step.at), (to, arrives), age));
        }
        arrows
    }

    /// The messages of a read that was served at another location.
    fn detours(&self) -> Vec<Arrow> {
        let ReadHistory { read, served, .. } = self.facts();
        let outbound = served
            .detours
            .iter()
            .map(|it| self.arrow((it.from, it.sent), (it.to, it.arrived), None));
        let age = Some(self.age(read.version));
        let answer = self.arrow((served.at, served.left), (read.location, read.ended), age);
        outbound.chain([answer]).flatten().collect()
    }

    /// The arrow of a message, if it goes from one drawn location to another.
    fn arrow(
        &self,
        from: (LocationIx, Time),
        to: (LocationIx, Time),
        age: Option<Freshness>,
    ) -> Option<Arrow> {
        let (sent, arrives) = (from.1.as_secs_f64(), to.1.as_secs_f64());
        let (from, to) = (self.row_index(from.0)?, self.row_index(to.0)?);
        (from != to).then_some(Arrow {
            from,
            to,
            sent,
            arrives,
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
                if self.is_acknowledged(to) && arrives <= missed.committed =>
            {
                Content::Value(Freshness::New)
            }
            _ => self.first_delivery(payload, to, arrives),
        }
    }

    /// Whether the commit waited for an acknowledgement from this location.
    fn is_acknowledged(&self, location: LocationIx) -> bool {
        self.facts()
            .missed
            .acknowledged
            .iter()
            .any(|&(from, _)| from == location)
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
        let times = events
            .iter()
            .map(|event| event.at)
            .chain(arrows.iter().flat_map(|it| [it.sent, it.arrives]));
        let (first, last) = times.fold((f64::MAX, f64::MIN), |(low, high), at| {
            (low.min(at), high.max(at))
        });

        let mut bars = self.replica_bars(first, last);
        self.add_cache_bars(&mut bars, last);
        bars
    }

    /// The old and the new version at each replica, between the times `first` and `last`.
    fn replica_bars(&self, first: f64, last: f64) -> Vec<Bar> {
        let ReadHistory {
            holders,
            steps,
            missed,
            ..
        } = self.facts();

        let mut bars = Vec::new();
        for holder in holders {
            let Some(row) = self.row_index(holder.at) else {
                continue;
            };
            let changed = if missed.is_expiry {
                Some(missed.committed)
            } else {
                holder.since
            };
            let since = changed.map_or(last, Time::as_secs_f64).clamp(first, last);
            let old_version = held_before(steps, holder.replica, changed.unwrap_or(Time::NEVER));
            let mut add = |from, to, label: String, age| {
                if to > from {
                    bars.push(Bar {
                        row,
                        lane: 0,
                        from,
                        to,
                        label,
                        age,
                    });
                }
            };
            add(
                first,
                since,
                format!("v{} replica", self.context.number(old_version)),
                Freshness::Old,
            );
            let number = self.context.number(missed.record.version);
            let new = if missed.is_expiry {
                "expired".to_owned()
            } else {
                format!("v{number}+")
            };
            add(since, last, format!("{new} replica"), Freshness::New);
        }
        bars
    }

    /// Adds the cache entries on the value's path, until the time `last`. Each takes a lane that
    /// the bars of its row leave free.
    fn add_cache_bars(&self, bars: &mut Vec<Bar>, last: f64) {
        let ReadHistory {
            value_path,
            holders,
            steps,
            served,
            read,
            ..
        } = self.facts();

        let of_tier =
            |entry: CacheEntry, tier| (entry.at, entry.since, self.entry_end(&entry, tier));
        let entries = [
            (
                "upper cache",
                value_path.upper.map(|entry| of_tier(entry, Tier::Upper)),
            ),
            (
                "edge cache",
                value_path.edge.map(|entry| of_tier(entry, Tier::Edge)),
            ),
            (
                "local cache",
                local_entry(served.trace_id, steps).map(|it| (it.at, it.since, it.expires)),
            ),
        ];
        for (name, (at, since, end)) in entries
            .into_iter()
            .filter_map(|(name, entry)| Some((name, entry?)))
        {
            let Some(row) = self.row_index(at) else {
                continue;
            };
            let mut lane = usize::from(holders.iter().any(|holder| holder.at == at));
            lane += bars
                .iter()
                .filter(|bar| bar.row == row && bar.lane >= lane)
                .count();
            let until = if end.as_secs_f64() > last {
                format!(" until {}", format_time(end))
            } else {
                String::new()
            };
            let label = format!("v{} {name}{until}", self.context.number(read.version));
            let (from, to, age) = (
                since.as_secs_f64(),
                end.as_secs_f64().min(last),
                self.age(read.version),
            );
            bars.push(Bar {
                row,
                lane,
                from,
                to,
                label,
                age,
            });
        }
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
