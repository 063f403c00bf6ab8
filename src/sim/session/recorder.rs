//! Assigns operations to users and builds the history as a trial runs.

use rustc_hash::FxHashMap;

use edgelag_base::{ClientGroupIx, Failure, LocationIx, NamespaceIx, Time, Version};
use edgelag_model::case::{Case, ClientGroup};
use edgelag_model::workload::OpKind;

use crate::event::RequestId;
use crate::oracle::{Cause, ReadCheck};
use crate::request::record::{HistoryIx, RequestRecords};
use crate::request::{CheckedRead, Operation, Phase, first_phase};
use crate::session::history::{History, Record, RecordState, Staleness, WriteProgress};
use crate::session::users::{UserAt, Users};
use crate::trial::Trial;
use crate::trial::arrival::Arrival;

/// The state of an operation that has just been sent.
const SENT: RecordState = RecordState::Pending {
    progress: WriteProgress::Unwritten,
};

/// Accumulates a trial's history and tracks per-user state.
pub(crate) struct Recorder {
    /// Indexed by client group.
    scopes: Vec<RecordingScope>,
    records: Vec<Record>,
    /// How many real reads each thinned read represents, keyed by record index. See
    /// `RequestRecord::thinning`.
    thinnings: FxHashMap<u32, u64>,
    pub(crate) users: Users,
}

/// Selects which of a client group's operations to record.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum RecordingScope {
    Everything,
    /// Records only updates. Even a sessionless client's updates matter, because users with
    /// sessions can observe whether an update's write is ordered after its read.
    Updates,
    Nothing,
}

impl Recorder {
    /// Creates a recorder for the operations that session guarantee checks need. Returns `None` if
    /// no client has a session.
    pub(crate) fn for_sessions(case: &Case) -> Option<Box<Recorder>> {
        if case
            .client_groups
            .iter()
            .all(|client_group| client_group.sessions.is_none())
        {
            return None;
        }

        Some(Recorder::new(case, |client_group| {
            let mut neighbors = case.clients(client_group.namespace);
            if client_group.sessions.is_some() {
                RecordingScope::Everything
            } else if neighbors.any(|other| other.sessions.is_some()) {
                RecordingScope::Updates
            } else {
                RecordingScope::Nothing
            }
        }))
    }

    /// Creates a recorder that logs every operation.
    pub(crate) fn for_all_operations(case: &Case) -> Box<Recorder> {
        Recorder::new(case, |_| RecordingScope::Everything)
    }

    /// Creates a recorder for a live simulation. It logs external clients, plus client groups whose
    /// reads depend on earlier responses.
    pub(crate) fn for_external_clients(case: &Case) -> Box<Recorder> {
        Recorder::new(case, |client_group| {
            if client_group.is_external() || Users::depend_on_responses(client_group) {
                RecordingScope::Everything
            } else {
                RecordingScope::Nothing
            }
        })
    }

    fn new(case: &Case, scope_for: impl Fn(&ClientGroup) -> RecordingScope) -> Box<Recorder> {
        Box::new(Recorder {
            scopes: case.client_groups.iter().map(scope_for).collect(),
            records: Vec::new(),
            thinnings: FxHashMap::default(),
            users: Users::new(case),
        })
    }

    /// Returns the records so far, in [`History::records`] order.
    pub(crate) fn records(&self) -> &[Record] {
        &self.records
    }

    /// Marks the read at `index` as representing `thinning` reads of its key.
    pub(crate) fn record_thinning(&mut self, index: HistoryIx, thinning: u64) {
        self.thinnings.insert(index.0, thinning);
    }

    pub(crate) fn into_history(self, trial: &Trial) -> History {
        let mut weights = Vec::new();
        if trial.sample.is_some() {
            for (index, record) in (0..).zip(&self.records) {
                let thinning = self.thinnings.get(&index).unwrap_or(&1);
                weights
                    .push(thinning * trial.weight(record.namespace, record.key, record.started_at));
            }
        }

        History {
            records: self.records,
            weights,
            ..History::default()
        }
    }

    /// Returns `true` if this kind of operation is recorded for `client_group`.
    pub(crate) fn is_in_scope(&self, client_group: ClientGroupIx, kind: OpKind) -> bool {
        match self.scopes[client_group] {
            RecordingScope::Everything => true,
            RecordingScope::Updates => kind == OpKind::Update,
            RecordingScope::Nothing => false,
        }
    }

    /// Picks the user for an operation arriving at `home`. Returns `None` for a sessionless
    /// operation that isn't recorded.
    pub(crate) fn choose_user(
        &mut self,
        case: &Case,
        client_group: ClientGroupIx,
        home: LocationIx,
        arrival: &Arrival,
    ) -> Option<UserAt> {
        let clients = &case.client_groups[client_group];
        if let Some(sessions) = &clients.sessions {
            Some(
                self.users
                    .draw(client_group, home, sessions, &clients.at, arrival),
            )
        } else if self.is_in_scope(client_group, arrival.kind) {
            Some(self.users.anonymous(client_group, home, arrival.at))
        } else {
            None
        }
    }

    /// Records an operation's start. Returns the ID of a new request record that holds the user and
    /// history index.
    pub(crate) fn record_start(
        &mut self,
        case: &Case,
        requests: &mut RequestRecords,
        client_group: ClientGroupIx,
        user: UserAt,
        arrival: &Arrival,
    ) -> RequestId {
        let namespace = case.client_groups[client_group].namespace;
        let phase = first_phase(arrival.kind, &case.namespaces[namespace].updates);
        let kind = match (arrival.kind, phase) {
            (OpKind::Update, Phase::Reading) => OpKind::Read,
            (OpKind::Update, Phase::Writing) => OpKind::Write,
            (kind, _) => kind,
        };
        let history = self.push(Record {
            client: user.client,
            namespace,
            location: user.location,
            key: arrival.key,
            kind,
            is_part_of_update: arrival.kind == OpKind::Update && phase == Phase::Reading,
            measured: case.measures(arrival.at),
            started_at: arrival.at,
            overlaps_at_end: false,
            state: SENT,
        });

        let id = requests.create(arrival.rng_stream);
        let request = &mut requests[id];
        request.user = Some(user.client);
        request.current.history = Some(history);
        id
    }

    /// Starts the record for an update's write, copying the details from its read record, `get`.
    pub(crate) fn record_put(&mut self, get: HistoryIx, started_at: Time) -> HistoryIx {
        self.push(Record {
            kind: OpKind::Write,
            started_at,
            overlaps_at_end: false,
            state: SENT,
            ..*self.record(get)
        })
    }

    /// Starts the record for a retry, which inherits the previous attempt's thinning factor.
    pub(crate) fn record_retry(&mut self, previous: HistoryIx, retry: &Operation) -> HistoryIx {
        if let Some(&thinning) = self.thinnings.get(&previous.0) {
            self.thinnings.insert(self.records.len() as u32, thinning);
        }

        let previous = *self.record(previous);
        let kind = match retry.phase {
            Phase::Reading => OpKind::Read,
            Phase::Writing => previous.kind,
        };
        self.push(Record {
            kind,
            started_at: retry.started_at,
            state: SENT,
            ..previous
        })
    }

    /// Records a successful read. `cause` must be `Some` exactly when the read is stale.
    pub(crate) fn record_read(
        &mut self,
        index: HistoryIx,
        read: &CheckedRead,
        check: ReadCheck,
        cause: Option<Cause>,
    ) {
        self.note_overlap(index, read.at);
        let record = &mut self.records[index.0 as usize];
        debug_assert_eq!(record.state, SENT);
        debug_assert_eq!(cause.is_some(), check.is_stale());

        record.state = RecordState::Read {
            at: read.at,
            version: read.read_response.version,
            staleness: cause.map(|cause| Staleness {
                behind: check.behind,
                first_missed: check.first_missed,
                cause,
            }),
        };
        self.users.record_response(record);
    }

    /// Records that the client received a write acknowledgment.
    pub(crate) fn record_write_ack(&mut self, index: HistoryIx, now: Time, version: Version) {
        self.note_overlap(index, now);
        let record = &mut self.records[index.0 as usize];
        debug_assert!(record.is_pending());
        record.state = RecordState::Written {
            at: now,
            progress: progress_with_version(record, version),
        };
        self.users.record_response(record);
    }

    /// Sets [`Record::overlaps_at_end`] for an operation that succeeds `now`.
    fn note_overlap(&mut self, index: HistoryIx, now: Time) {
        let Record {
            client, started_at, ..
        } = *self.record(index);

        // An update's put is recorded before the response to its get, but does follow it.
        let newest_first = self.records.iter().rev();
        let mut recent = newest_first.take_while(|other| other.started_at >= now);
        let overlaps = started_at < now
            && recent.any(|other| {
                (other.client, other.started_at) == (client, now)
                    && !(other.is_part_of_update && other.is_write())
            });
        self.records[index.0 as usize].overlaps_at_end = overlaps;
    }

    /// Records a failure. A write may still commit afterward.
    pub(crate) fn record_failure(&mut self, index: HistoryIx, now: Time, failure: Failure) {
        let record = &mut self.records[index.0 as usize];
        debug_assert!(record.is_pending());
        record.state = RecordState::Failed {
            at: now,
            failure,
            progress: record.progress(),
        };
    }

    /// Records the version that the coordinator assigned to a write, even though the client may
    /// never learn it.
    pub(crate) fn record_version(&mut self, index: HistoryIx, version: Version) {
        let record = &mut self.records[index.0 as usize];
        let new_progress = progress_with_version(record, version);
        if let Some(progress) = progress_mut(record) {
            *progress = new_progress;
        }
    }

    /// Records a write's commit, which usually precedes the client's response. Returns the updated
    /// record, or `None` if the record was already final.
    pub(crate) fn record_commit(&mut self, index: HistoryIx, now: Time) -> Option<Record> {
        let record = &mut self.records[index.0 as usize];
        let version = record
            .known_version()
            .expect("a write is issued before it commits");
        *progress_mut(record)? = WriteProgress::Committed { version, at: now };
        Some(*record)
    }

    /// Copies a committed write's record into the downstream namespace `to`, which receives the
    /// write later. The copy isn't measured.
    pub(crate) fn record_downstream_write(&mut self, write: Record, to: NamespaceIx, now: Time) {
        self.push(Record {
            namespace: to,
            measured: false,
            state: RecordState::Written {
                at: now,
                progress: write.progress(),
            },
            ..write
        });
    }

    fn record(&self, index: HistoryIx) -> &Record {
        &self.records[index.0 as usize]
    }

    fn push(&mut self, record: Record) -> HistoryIx {
        let index = HistoryIx(self.records.len() as u32);
        self.records.push(record);
        index
    }
}

/// Returns the write's progress with its version set to `version`, preserving any commit time.
fn progress_with_version(write: &Record, version: Version) -> WriteProgress {
    match write.committed_at() {
        Some(at) => WriteProgress::Committed { version, at },
        None => WriteProgress::Issued(version),
    }
}

/// Returns a mutable reference to the write's progress, or `None` if the progress is final: the
/// write has committed and the client has a result.
fn progress_mut(write: &mut Record) -> Option<&mut WriteProgress> {
    let is_uncommitted = write.committed_at().is_none();
    match &mut write.state {
        RecordState::Pending { progress } => Some(progress),
        RecordState::Failed { progress, .. } | RecordState::Written { progress, .. } => {
            is_uncommitted.then_some(progress)
        }
        RecordState::Read { .. } => None,
    }
}
