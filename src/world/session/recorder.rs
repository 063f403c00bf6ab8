//! Records operations of clients, and tracks the current location and the session tokens of users.

use rand::RngExt;
use rustc_hash::FxHashMap;
use slab::Slab;

use crate::requests::{Arrival, JudgedRead, Phase, first_phase};
use crate::session::history::{History, Outcome, Record};
use crate::trial::streams::Purpose;
use edgelag_core::base::{
    Failure, KeyId, LocationIx, NamespaceIx, PopulationIx, RngStream, Time, Version,
};
use edgelag_core::case::{Case, Population, UserSessions};
use edgelag_core::model::workload::OpKind;
use edgelag_core::truth::{Cause, ClientId, Verdict};

const UNCOMMITTED: Outcome = Outcome::Write {
    committed: Time::NEVER,
};
const UNJUDGED: Outcome = Outcome::Read {
    behind: 0,
    first_missed: Time::NEVER,
};

/// Assigns each operation to a client and records its result.
pub(crate) struct Recorder {
    /// The scope for each population.
    scopes: Vec<RecordingScope>,
    records: Vec<Record>,
    /// Indices of the records that are not complete, by the random stream of the operation.
    open: FxHashMap<u64, u32>,
    /// The current location of each user who has left the home location.
    away: FxHashMap<ClientId, LocationIx>,
    /// Number of clients without a session so far, by population, location, and whether they begin
    /// before time zero. Each has a single operation.
    sessionless: FxHashMap<(PopulationIx, LocationIx, bool), u32>,
    /// Scheduled reads of users' own writes.
    pub(crate) read_backs: Slab<PendingReadBack>,
    /// Whether any population has session tokens.
    keeps_tokens: bool,
    /// The newest version of each key that a client has read or written. Used only for session
    /// tokens.
    seen: FxHashMap<(ClientId, KeyId), Version>,
    /// For each read-back in progress, the write that it follows, by the random stream of the read.
    own_writes: FxHashMap<u64, Version>,
}

/// The operations of a population that are recorded.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum RecordingScope {
    Everything,
    /// Only updates. Users with sessions can observe whether the write of an update follows its
    /// read.
    Updates,
    Nothing,
}

/// A scheduled read of a user's own write.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PendingReadBack {
    pub(crate) client: ClientId,
    pub(crate) location: LocationIx,
    pub(crate) arrival: Arrival,
    pub(crate) written: Version,
}

impl Recorder {
    /// Creates a recorder of the operations that are needed to judge session guarantees; `None` if
    /// no client has a session.
    pub(crate) fn of_sessions(case: &Case) -> Option<Box<Recorder>> {
        case.session_clients().next()?;
        let scope = |clients: &Population| match &clients.sessions {
            Some(_) => RecordingScope::Everything,
            None if case
                .session_clients()
                .any(|other| other.namespace == clients.namespace) =>
            {
                RecordingScope::Updates
            }
            None => RecordingScope::Nothing,
        };
        Some(Recorder::new(
            case,
            case.populations.iter().map(scope).collect(),
        ))
    }

    /// Creates a recorder of all operations.
    pub(crate) fn of_everything(case: &Case) -> Box<Recorder> {
        Recorder::new(
            case,
            vec![RecordingScope::Everything; case.populations.len()],
        )
    }

    /// Creates a recorder of the operations from outside the simulation, and of those whose users
    /// have session tokens.
    pub(crate) fn of_outside(case: &Case) -> Box<Recorder> {
        let scope = |clients: &Population| {
            if clients.is_outside() || clients.token.is_some() {
                RecordingScope::Everything
            } else {
                RecordingScope::Nothing
            }
        };
        Recorder::new(case, case.populations.iter().map(scope).collect())
    }

    fn new(case: &Case, scopes: Vec<RecordingScope>) -> Box<Recorder> {
        Box::new(Recorder {
            scopes,
            records: Vec::new(),
            open: FxHashMap::default(),
            away: FxHashMap::default(),
            sessionless: FxHashMap::default(),
            read_backs: Slab::new(),
            keeps_tokens: case
                .populations
                .iter()
                .any(|clients| clients.token.is_some()),
            seen: FxHashMap::default(),
            own_writes: FxHashMap::default(),
        })
    }

    /// The records so far, in the order of [`History::records`].
    pub(crate) fn records(&self) -> &[Record] {
        &self.records
    }

    pub(crate) fn into_history(self) -> History {
        History {
            records: self.records,
            unordered: Vec::new(),
        }
    }

    /// An operation begins. Records it if it is in scope, and returns the location at which it
    /// enters.
    pub(crate) fn begin(
        &mut self,
        case: &Case,
        population: PopulationIx,
        home: LocationIx,
        arrival: &Arrival,
    ) -> LocationIx {
        let clients = &case.populations[population];
        let is_recorded = match self.scopes[population] {
            RecordingScope::Everything => true,
            RecordingScope::Updates => arrival.kind == OpKind::Update,
            RecordingScope::Nothing => false,
        };
        let (client, location) = match &clients.sessions {
            Some(sessions) => {
                let mut rng = Purpose::User.of(arrival.rng_stream).rng();
                let client = ClientId {
                    population,
                    home,
                    number: rng.random_range(0..sessions.users),
                };
                (client, self.route(clients, sessions, client, &mut rng))
            }
            None if is_recorded => {
                // Numbers after time zero must not depend on the length of the period before it.
                let is_early = arrival.at < Time::ZERO;
                let count = self
                    .sessionless
                    .entry((population, home, is_early))
                    .or_default();
                let number = if is_early { u32::MAX - *count } else { *count };
                *count += 1;
                (
                    ClientId {
                        population,
                        home,
                        number,
                    },
                    home,
                )
            }
            None => return home,
        };
        if is_recorded {
            self.open(case, client, location, arrival);
        }
        location
    }

    /// Where a user is now: at home, or where the last change of route led.
    pub(crate) fn location_of(&self, client: ClientId) -> LocationIx {
        self.away.get(&client).copied().unwrap_or(client.home)
    }

    /// Draws the location at which the next operation of a user enters.
    fn route(
        &mut self,
        clients: &Population,
        sessions: &UserSessions,
        client: ClientId,
        rng: &mut edgelag_core::base::Rng,
    ) -> LocationIx {
        let current = self.location_of(client);
        if !sessions.route_change.occurs(rng.random()) {
            return current;
        }
        // Uniform among the other locations: the last one takes the place of the current one.
        let drawn = clients.at[rng.random_range(0..clients.at.len() - 1)];
        let last = clients.at[clients.at.len() - 1];
        let location = if drawn == current { last } else { drawn };
        if sessions.sticky {
            self.away.insert(client, location);
        }
        location
    }

    /// Adds the record of a read-back that begins.
    pub(crate) fn open_read_back(&mut self, case: &Case, read_back: &PendingReadBack) {
        let PendingReadBack {
            client,
            location,
            arrival,
            written,
        } = read_back;
        self.open(case, *client, *location, arrival);
        self.own_writes.insert(arrival.rng_stream.bits(), *written);
    }

    /// Adds the record of an operation that begins.
    fn open(&mut self, case: &Case, client: ClientId, location: LocationIx, arrival: &Arrival) {
        let &Arrival {
            at,
            rng_stream,
            key,
            kind,
            ..
        } = arrival;
        let namespace = case.populations[client.population].namespace;
        let kind = match (kind, first_phase(kind, &case.namespaces[namespace].updates)) {
            (OpKind::Update, Phase::Reading) => OpKind::Read,
            (OpKind::Update, Phase::Writing) => OpKind::Write,
            (kind, _) => kind,
        };
        let outcome = if kind == OpKind::Read {
            UNJUDGED
        } else {
            UNCOMMITTED
        };
        self.add(
            rng_stream,
            Record {
                client,
                namespace,
                location,
                key,
                kind,
                measured: at >= case.warmup,
                begun: at,
                ended: Time::NEVER,
                failure: None,
                version: Version::new(0, true),
                cause: None,
                outcome,
            },
        );
    }

    fn add(&mut self, rng_stream: RngStream, record: Record) {
        self.open
            .insert(rng_stream.bits(), self.records.len() as u32);
        self.records.push(record);
    }

    /// Adds a record for the put of an update, which begins after the answer to its get.
    pub(crate) fn put(&mut self, get: RngStream, put: RngStream, now: Time) {
        let Some(&place) = self.open.get(&get.bits()) else {
            return;
        };
        let record = self.records[place as usize];
        self.add(
            put,
            Record {
                kind: OpKind::Write,
                begun: now,
                cause: None,
                outcome: UNCOMMITTED,
                ..record
            },
        );
    }

    /// Records a failed attempt, and adds a record for its retry.
    pub(crate) fn retried(
        &mut self,
        failed: RngStream,
        (now, failure): (Time, Failure),
        next: RngStream,
        (phase, begins): (Phase, Time),
    ) {
        let Some(&place) = self.open.get(&failed.bits()) else {
            return;
        };
        let record = self.records[place as usize];
        if let Some(write) = self.own_writes.remove(&failed.bits()) {
            self.own_writes.insert(next.bits(), write);
        }
        self.failed(failed, now, failure);
        let (kind, outcome) = match phase {
            Phase::Reading => (OpKind::Read, UNJUDGED),
            Phase::Writing => (record.kind, UNCOMMITTED),
        };
        let (version, begun) = (Version::new(0, true), begins);
        self.add(
            next,
            Record {
                kind,
                begun,
                version,
                outcome,
                ..record
            },
        );
    }

    /// The newest version of a key that the user of an operation has read or written.
    pub(crate) fn seen(&self, rng_stream: RngStream, key: KeyId) -> Option<Version> {
        let &place = self.open.get(&rng_stream.bits())?;
        self.seen
            .get(&(self.records[place as usize].client, key))
            .copied()
    }

    /// Adds the version of a record to the session token of its client.
    fn update_token(&mut self, place: u32) {
        if self.keeps_tokens {
            let Record {
                client,
                key,
                version,
                ..
            } = self.records[place as usize];
            let seen = self.seen.entry((client, key)).or_insert(version);
            *seen = (*seen).max(version);
        }
    }

    /// Records the answer to a read. Returns the write that it follows if it is a read-back.
    pub(crate) fn read(
        &mut self,
        rng_stream: RngStream,
        read: &JudgedRead,
        (verdict, cause): (Verdict, Option<Cause>),
    ) -> Option<Version> {
        let place = self.open.remove(&rng_stream.bits())?;
        self.records[place as usize].version = read.snapshot.version;
        self.update_token(place);
        let record = &mut self.records[place as usize];
        record.ended = read.at;
        record.cause = cause;
        record.outcome = Outcome::Read {
            behind: verdict.behind,
            first_missed: verdict.first_missed,
        };
        if self.own_writes.is_empty() {
            None
        } else {
            self.own_writes.remove(&rng_stream.bits())
        }
    }

    /// Records the version that the coordinator assigns to a write. The client may never receive
    /// it.
    pub(crate) fn issued(&mut self, rng_stream: RngStream, version: Version) {
        if let Some(&place) = self.open.get(&rng_stream.bits()) {
            self.records[place as usize].version = version;
        }
    }

    /// Records a failure. The record of an uncommitted write stays open, because the write may
    /// still commit.
    pub(crate) fn failed(&mut self, rng_stream: RngStream, now: Time, failure: Failure) {
        let Some(&place) = self.open.get(&rng_stream.bits()) else {
            return;
        };
        let record = &mut self.records[place as usize];
        (record.ended, record.failure) = (now, Some(failure));
        if record.outcome != UNCOMMITTED {
            self.open.remove(&rng_stream.bits());
        }
    }

    /// Records the answer to a write. Returns the client; `None` if the write is not recorded.
    pub(crate) fn written(
        &mut self,
        rng_stream: RngStream,
        now: Time,
        version: Version,
    ) -> Option<ClientId> {
        let place = *self.open.get(&rng_stream.bits())?;
        let record = &mut self.records[place as usize];
        (record.ended, record.version) = (now, version);
        let (client, outcome) = (record.client, record.outcome);
        self.update_token(place);
        if outcome != UNCOMMITTED {
            self.open.remove(&rng_stream.bits());
        }
        Some(client)
    }

    /// Records the commit of a write. The client usually receives the answer later. Returns the
    /// record so far; `None` if the write is not recorded.
    pub(crate) fn committed(&mut self, rng_stream: RngStream, now: Time) -> Option<Record> {
        let place = *self.open.get(&rng_stream.bits())?;
        let record = &mut self.records[place as usize];
        record.outcome = Outcome::Write { committed: now };
        let record = *record;
        if record.ended != Time::NEVER {
            self.open.remove(&rng_stream.bits());
        }
        Some(record)
    }

    /// Records a committed write also as one of a namespace that receives it later.
    pub(crate) fn announced(&mut self, write: Record, to: NamespaceIx, now: Time) {
        self.records.push(Record {
            namespace: to,
            measured: false,
            ended: now,
            failure: None,
            ..write
        });
    }
}
