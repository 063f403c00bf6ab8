//! Assigns operations to users, and writes the history of a trial while it runs.

use rustc_hash::FxHashMap;

use edgelag_base::{ClientGroupIx, Failure, LocationIx, NamespaceIx, Time, Version};
use edgelag_model::case::{Case, ClientGroup};
use edgelag_model::workload::OpKind;

use crate::event::RequestId;
use crate::oracle::{Cause, ReadCheck};
use crate::request_record::{HistoryIx, RequestRecords};
use crate::requests::{CheckedRead, Operation, Phase, first_phase};
use crate::session::history::{History, Record, RecordState, Staleness, WriteProgress};
use crate::session::users::{UserAt, Users};
use crate::trial::Trial;
use crate::trial::arrival::Arrival;

/// The state of an operation that has just been sent.
const SENT: RecordState = RecordState::Pending {
    progress: WriteProgress::Unwritten,
};

/// The history so far, and the users whose operations it contains.
pub(crate) struct Recorder {
    /// For each population.
    scopes: Vec<RecordingScope>,
    records: Vec<Record>,
    /// The records of reads that stand for several; see `RequestRecord::thinning`.
    thinnings: FxHashMap<u32, u64>,
    pub(crate) users: Users,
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

impl Recorder {
    /// Creates a recorder of the operations that are needed to check session guarantees; `None` if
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

    /// Creates a recorder of all operations.
    pub(crate) fn for_all_operations(case: &Case) -> Box<Recorder> {
        Recorder::new(case, |_| RecordingScope::Everything)
    }

    /// Creates a recorder of the operations from outside the simulation, and of those whose users
    /// act on earlier responses.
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

    /// The records so far, in the order of [`History::records`].
    pub(crate) fn records(&self) -> &[Record] {
        &self.records
    }

    /// Notes that a read stands for this many reads of its key.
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

    /// Whether operations of this kind by this population are recorded.
    pub(crate) fn is_in_scope(&self, client_group: ClientGroupIx, kind: OpKind) -> bool {
        match self.scopes[client_group] {
            RecordingScope::Everything => true,
            RecordingScope::Updates => kind == OpKind::Update,
            RecordingScope::Nothing => false,
        }
    }

    /// The user of an operation that arrives at `home`; `None` if it has no session and is not
    /// recorded.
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

    /// Records the start of an operation. Returns its new request record, which knows the user and
    /// the position in the history.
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
            state: SENT,
        });

        let id = requests.create(arrival.rng_stream);
        let request = &mut requests[id];
        request.user = Some(user.client);
        request.current.history = Some(history);
        id
    }

    /// Adds a record for the put of an update.
    pub(crate) fn record_put(&mut self, get: HistoryIx, started_at: Time) -> HistoryIx {
        self.push(Record {
            kind: OpKind::Write,
            started_at,
            state: SENT,
            ..*self.record(get)
        })
    }

    /// Adds a record for a retry.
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

    /// Records the response to a read. Stale reads have a `cause`.
    pub(crate) fn record_read(
        &mut self,
        index: HistoryIx,
        read: &CheckedRead,
        check: ReadCheck,
        cause: Option<Cause>,
    ) {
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

    /// Records the response to a write.
    pub(crate) fn record_write_ack(&mut self, index: HistoryIx, now: Time, version: Version) {
        let record = &mut self.records[index.0 as usize];
        debug_assert!(record.is_pending());
        record.state = RecordState::Written {
            at: now,
            progress: progress_with_version(record, version),
        };
        self.users.record_response(record);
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

    /// Records the version that the coordinator assigns to a write. The client may never receive
    /// it.
    pub(crate) fn record_version(&mut self, index: HistoryIx, version: Version) {
        let record = &mut self.records[index.0 as usize];
        let new_progress = progress_with_version(record, version);
        if let Some(progress) = progress_mut(record) {
            *progress = new_progress;
        }
    }

    /// Records the commit of a write. The client usually receives the response later. Returns the
    /// record so far; `None` if it was complete before.
    pub(crate) fn record_commit(&mut self, index: HistoryIx, now: Time) -> Option<Record> {
        let record = &mut self.records[index.0 as usize];
        let version = record
            .known_version()
            .expect("a write is issued before it commits");
        *progress_mut(record)? = WriteProgress::Committed { version, at: now };
        Some(*record)
    }

    /// Records a committed write also as one of a namespace that receives it later.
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

/// The progress of a write once it has this version. An earlier commit still counts.
fn progress_with_version(write: &Record, version: Version) -> WriteProgress {
    match write.committed_at() {
        Some(at) => WriteProgress::Committed { version, at },
        None => WriteProgress::Issued(version),
    }
}

/// The progress of a write, unless it is final: its client has a result and it has committed.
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
