//! Tracks each user's location and observed versions across operations.

use rand::RngExt;
use rustc_hash::FxHashMap;

use edgelag_base::{ClientGroupIx, Duration, KeyId, LocationIx, NamespaceIx, Rng, Time, Version};
use edgelag_model::case::{Case, ClientGroup, UserSessions};
use edgelag_model::replication::LogPosition;
use edgelag_model::workload::OpKind;

use crate::event::GroupId;
use crate::oracle::ClientId;
use crate::session::history::Record;
use crate::trial::arrival::Arrival;
use crate::trial::streams::StreamLabel;

/// The user who issues an operation and the location where it enters the system.
#[derive(Clone, Copy, Debug)]
pub(crate) struct UserAt {
    pub(crate) client: ClientId,
    pub(crate) location: LocationIx,
}

/// Per-user state. A trial can have millions of users, so the maps are sparse and omit users who
/// are still in their initial state.
pub(crate) struct Users {
    /// The current location of each user who has been moved by a sticky route change (one that
    /// persists across operations).
    current_locations: FxHashMap<ClientId, LocationIx>,
    /// The arrivals per second at each location of the client groups with sessions.
    rates: FxHashMap<(ClientGroupIx, LocationIx), f64>,
    /// Whether any client group uses session tokens. If none does, `seen_versions` stays empty.
    uses_tokens: bool,
    /// The newest version of each key that a user has read or written.
    seen_versions: FxHashMap<(ClientId, NamespaceIx, KeyId), Version>,
    /// How long a write pins a user's reads to the primary, indexed by client group.
    primary_after_write: Vec<Option<Duration>>,
    /// When each user's pin to the primary expires.
    primary_until: FxHashMap<ClientId, Time>,
    /// The highest log position that each token holder has read or written, per replica group.
    positions: FxHashMap<(ClientId, GroupId), LogPosition>,
    /// The number of sessionless clients created so far. Each runs a single operation or flow.
    anonymous_counts: FxHashMap<AnonymousGroup, u32>,
}

/// A set of sessionless clients that share an ID sequence.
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
            rates: session_rates(case),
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

    /// Returns `true` if reads in this client group depend on the user's earlier responses.
    pub(super) fn depend_on_responses(client_group: &ClientGroup) -> bool {
        client_group.token.is_some() || primary_after_write(client_group).is_some()
    }

    /// Draws the user and entry location for an operation from a client group with sessions.
    /// `locations` lists the group's locations.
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
            let other = draw_other(locations, location, &mut rng);
            if !sessions.sticky {
                location = other;
            } else if self.accepts_move(client_group, location, other, &mut rng) {
                location = other;
                self.current_locations.insert(client, location);
            }
        }
        UserAt { client, location }
    }

    /// Declines enough moves to quieter locations that each keeps its share of the traffic. Otherwise,
    /// users would slowly spread evenly (Metropolis et al., J. Chem. Phys. 21, 1953).
    fn accepts_move(
        &self,
        client_group: ClientGroupIx,
        from: LocationIx,
        to: LocationIx,
        rng: &mut Rng,
    ) -> bool {
        let [from, to] = [from, to].map(|at| self.rates.get(&(client_group, at)).unwrap_or(&0.0));
        to >= from || rng.random::<f64>() < to / from
    }

    /// Allocates a sessionless client for an operation or flow that starts at `at`.
    pub(crate) fn anonymous(
        &mut self,
        client_group: ClientGroupIx,
        home: LocationIx,
        at: Time,
    ) -> UserAt {
        // Before time zero, IDs count down from `u32::MAX`, so later IDs don't depend on how early
        // the trial started.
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

    /// Returns the user's home location, or the destination of their last sticky route change.
    pub(crate) fn current_location(&self, client: ClientId) -> LocationIx {
        self.current_locations
            .get(&client)
            .copied()
            .unwrap_or(client.home)
    }

    /// Returns the newest version of `key` that a token holder has read or written.
    pub(crate) fn seen_version(
        &self,
        client: ClientId,
        namespace: NamespaceIx,
        key: KeyId,
    ) -> Option<Version> {
        self.seen_versions.get(&(client, namespace, key)).copied()
    }

    /// Returns the log position in the user's session token.
    pub(crate) fn position(&self, client: ClientId, group: GroupId) -> LogPosition {
        let position = self.positions.get(&(client, group));
        position.copied().unwrap_or(LogPosition::START)
    }

    /// Advances the user's session token to `position`. A token never moves backward.
    pub(crate) fn advance(&mut self, client: ClientId, group: GroupId, position: LogPosition) {
        let current = self.positions.entry((client, group)).or_insert(position);
        *current = position.max(*current);
    }

    /// Returns `true` if a recent write still pins the user's reads to the primary.
    pub(crate) fn reads_from_primary(&self, client: ClientId, now: Time) -> bool {
        self.primary_until
            .get(&client)
            .is_some_and(|&until| now < until)
    }

    /// Updates the user's primary pin and seen versions after a successful read or write.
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

fn session_rates(case: &Case) -> FxHashMap<(ClientGroupIx, LocationIx), f64> {
    let mut rates = FxHashMap::default();
    for (position, clients) in case.client_groups.iter().enumerate() {
        if clients.sessions.is_some() {
            let group = ClientGroupIx::from_position(position);
            for stream in &case.arrival_source(clients).streams {
                *rates.entry((group, stream.location)).or_default() += stream.per_second;
            }
        }
    }
    rates
}

/// Draws uniformly from `locations`, excluding `current`.
fn draw_other(locations: &[LocationIx], current: LocationIx, rng: &mut Rng) -> LocationIx {
    // Draw from all but the last location, and substitute the last if the draw hits `current`.
    let last = locations.len() - 1;
    let candidate = locations[rng.random_range(0..last)];
    if candidate == current {
        locations[last]
    } else {
        candidate
    }
}
