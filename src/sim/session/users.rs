//! What users remember between their operations: where they are, and what they have seen.

use rand::RngExt;
use rustc_hash::FxHashMap;

use edgelag_base::{ClientGroupIx, Duration, KeyId, LocationIx, NamespaceIx, Rng, Time, Version};
use edgelag_model::case::{Case, ClientGroup, UserSessions};
use edgelag_model::replication::LogPosition;
use edgelag_model::workload::OpKind;

use crate::oracle::ClientId;
use crate::session::history::Record;
use crate::trial::arrival::Arrival;
use crate::trial::streams::StreamLabel;

/// The user of an operation, and the location at which the operation enters.
#[derive(Clone, Copy, Debug)]
pub(crate) struct UserAt {
    pub(crate) client: ClientId,
    pub(crate) location: LocationIx,
}

/// The state of all users. There can be millions, so only those that differ from a new user are
/// stored.
pub(crate) struct Users {
    /// The current location of each user who has left the home location.
    current_locations: FxHashMap<ClientId, LocationIx>,
    /// Whether any population has session tokens. If not, `seen` stays empty.
    uses_tokens: bool,
    /// The newest version of each key that a user has read or written.
    seen_versions: FxHashMap<(ClientId, NamespaceIx, KeyId), Version>,
    /// For each population: for how long after a write its users read from the primary.
    primary_after_write: Vec<Option<Duration>>,
    /// Until when each user who has written reads from the primary.
    primary_until: FxHashMap<ClientId, Time>,
    /// The latest position in each namespace's log that a user with a token has seen or written.
    positions: FxHashMap<(ClientId, NamespaceIx), LogPosition>,
    /// The number of clients without a session so far. Each has a single operation or flow.
    anonymous_counts: FxHashMap<AnonymousGroup, u32>,
}

/// Clients without a session that are numbered together.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct AnonymousGroup {
    client_group: ClientGroupIx,
    home: LocationIx,
    is_before_zero: bool,
}

impl Users {
    pub(super) fn new(case: &Case) -> Users {
        Users {
            current_locations: FxHashMap::default(),
            uses_tokens: case
                .client_groups
                .iter()
                .any(|client_group| client_group.token.is_some()),
            seen_versions: FxHashMap::default(),
            primary_after_write: case.client_groups.iter().map(primary_after_write).collect(),
            primary_until: FxHashMap::default(),
            positions: FxHashMap::default(),
            anonymous_counts: FxHashMap::default(),
        }
    }

    /// Whether the reads of these clients depend on the responses that their user has received.
    pub(super) fn depend_on_responses(client_group: &ClientGroup) -> bool {
        client_group.token.is_some() || primary_after_write(client_group).is_some()
    }

    /// Draws which user of a population with sessions begins an operation, and where.
    /// `locations` are those of the population.
    pub(super) fn draw(
        &mut self,
        client_group: ClientGroupIx,
        home: LocationIx,
        sessions: &UserSessions,
        locations: &[LocationIx],
        arrival: &Arrival,
    ) -> UserAt {
        let Some(users) = &sessions.users else {
            return self.anonymous(client_group, home, arrival.at);
        };

        let mut rng = StreamLabel::User.stream(arrival.rng_stream).rng();
        let client = ClientId {
            client_group,
            home,
            number: rng.random_range(0..users[&home]),
        };

        let mut location = self.current_location(client);
        if sessions.route_change.occurs(rng.random()) {
            location = draw_other(locations, location, &mut rng);
            if sessions.sticky {
                self.current_locations.insert(client, location);
            }
        }
        UserAt { client, location }
    }

    /// A new client without a session, for an operation or a flow that begins at `at`.
    pub(crate) fn anonymous(
        &mut self,
        client_group: ClientGroupIx,
        home: LocationIx,
        at: Time,
    ) -> UserAt {
        // Numbers after time zero must not depend on the length of the period before it.
        let is_before_zero = at < Time::ZERO;
        let group = AnonymousGroup {
            client_group,
            home,
            is_before_zero,
        };
        let count = self.anonymous_counts.entry(group).or_default();
        let number = if is_before_zero {
            u32::MAX - *count
        } else {
            *count
        };
        *count += 1;

        UserAt {
            client: ClientId {
                client_group,
                home,
                number,
            },
            location: home,
        }
    }

    /// Where a user is now: at home, or where the last change of route led.
    pub(crate) fn current_location(&self, client: ClientId) -> LocationIx {
        self.current_locations
            .get(&client)
            .copied()
            .unwrap_or(client.home)
    }

    /// The newest version of a key that a user with a token has read or written.
    pub(crate) fn seen_version(
        &self,
        client: ClientId,
        namespace: NamespaceIx,
        key: KeyId,
    ) -> Option<Version> {
        self.seen_versions.get(&(client, namespace, key)).copied()
    }

    /// The position in the log that the token of a user names.
    pub(crate) fn position(&self, client: ClientId, namespace: NamespaceIx) -> LogPosition {
        let position = self.positions.get(&(client, namespace));
        position.copied().unwrap_or(LogPosition::START)
    }

    /// Moves the token of a user to a position, unless it is further already.
    pub(crate) fn advance(
        &mut self,
        client: ClientId,
        namespace: NamespaceIx,
        position: LogPosition,
    ) {
        let current = self
            .positions
            .entry((client, namespace))
            .or_insert(position);
        *current = position.max(*current);
    }

    /// Whether a user has written so recently that the primary answers the user's reads.
    pub(crate) fn reads_from_primary(&self, client: ClientId, now: Time) -> bool {
        self.primary_until
            .get(&client)
            .is_some_and(|&until| now < until)
    }

    /// A user receives the response to a read or a write that has succeeded.
    pub(super) fn record_response(&mut self, response: &Record) {
        if response.kind != OpKind::Read
            && let Some(window) = self.primary_after_write[response.client.client_group]
        {
            self.primary_until
                .insert(response.client, response.ended_at() + window);
        }

        if self.uses_tokens {
            let seen =
                self.seen_versions
                    .entry((response.client, response.namespace, response.key));
            let seen = seen.or_insert(response.version());
            *seen = response.version().max(*seen);
        }
    }
}

fn primary_after_write(client_group: &ClientGroup) -> Option<Duration> {
    client_group.sessions.as_ref()?.primary_after_write
}

/// Draws uniformly among the `locations` other than `current`.
fn draw_other(locations: &[LocationIx], current: LocationIx, rng: &mut Rng) -> LocationIx {
    // The last location takes the place of the current one.
    let last = locations.len() - 1;
    let candidate = locations[rng.random_range(0..last)];
    if candidate == current {
        locations[last]
    } else {
        candidate
    }
}
