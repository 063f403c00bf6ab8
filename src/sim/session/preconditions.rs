//! Decides which operations count toward a session guarantee's violation rate.
//!
//! A read can't violate *read your writes* if its session never wrote the key. Counting such
//! vacuous passes would make any store look good. An operation therefore tests a guarantee only if
//! it starts after a qualifying operation in the same session has completed:
//!
//! | guarantee | a read tests it after | a write tests it after |
//! |---|---|---|
//! | read your writes | a write of the key | |
//! | monotonic reads | a read of the key | |
//! | monotonic writes | a read of any key | a write of the key |
//! | writes follow reads | a read of any key | a read of the key |
//!
//! A read that returned the initial value doesn't qualify, because no later result can be older.
//!
//! A fixed population of users was active long before the trial, so each of them has already made
//! every request that they can make. Going by the trial's history instead would count few reads
//! besides the risky ones right after a write, and the rate would depend on the trial's length.

use std::hash::Hash;

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, NamespaceIx, Time};
use edgelag_model::workload::OpKind;

use crate::oracle::{ClientId, Guarantee};
use crate::session::history::{History, OpStatus, Record};
use crate::trial::Trial;

/// When each session first completed a read or write that session guarantees depend on.
///
/// A table takes an entry for almost every operation, so each is built only when it's needed.
pub(super) struct Preconditions<'a> {
    history: &'a History,
    writes_by_key: Option<FirstResponses<(Session, KeyId)>>,
    reads_by_key: Option<FirstResponses<(Session, KeyId)>>,
    reads: Option<FirstResponses<Session>>,
}

impl Preconditions<'_> {
    pub(super) fn from_history(history: &History) -> Preconditions<'_> {
        Preconditions {
            history,
            writes_by_key: None,
            reads_by_key: None,
            reads: None,
        }
    }

    /// Returns `true` if `record`, at `index` in the history, could have violated `guarantee`.
    pub(super) fn are_met(
        &mut self,
        trial: &Trial,
        guarantee: Guarantee,
        record: &Record,
        index: usize,
    ) -> bool {
        let Some(precondition) = Precondition::new(guarantee, record) else {
            return false;
        };

        if precondition.predates_trial(trial, record) {
            return true;
        }

        let session_key = |record: &Record| (Session::from_record(record), record.key);
        let is_read = |record: &Record| !record.is_write();
        let start = Moment {
            time: record.started_at,
            index,
        };
        match precondition {
            Precondition::KeyWritten => self
                .writes_by_key
                .get_or_insert_with(|| {
                    FirstResponses::new(self.history, Record::is_write, session_key)
                })
                .precedes(&session_key(record), start),
            Precondition::KeyRead => self
                .reads_by_key
                .get_or_insert_with(|| FirstResponses::new(self.history, is_read, session_key))
                .precedes(&session_key(record), start),
            Precondition::AnyRead => self
                .reads
                .get_or_insert_with(|| {
                    FirstResponses::new(self.history, is_read, Session::from_record)
                })
                .precedes(&Session::from_record(record), start),
        }
    }
}

/// What a session must have done before an operation tests a guarantee.
#[derive(Clone, Copy)]
enum Precondition {
    KeyWritten,
    KeyRead,
    AnyRead,
}

impl Precondition {
    /// Returns `None` if `record` can't violate `guarantee`.
    fn new(guarantee: Guarantee, record: &Record) -> Option<Precondition> {
        if record.is_write() {
            return match guarantee {
                Guarantee::ReadYourWrites | Guarantee::MonotonicReads => None,
                Guarantee::MonotonicWrites => Some(Precondition::KeyWritten),
                Guarantee::WritesFollowReads => Some(Precondition::KeyRead),
            };
        }
        Some(match guarantee {
            Guarantee::ReadYourWrites => Precondition::KeyWritten,
            Guarantee::MonotonicReads => Precondition::KeyRead,
            Guarantee::MonotonicWrites | Guarantee::WritesFollowReads => Precondition::AnyRead,
        })
    }

    /// Returns `true` if the user who made `record` met the precondition before the trial began.
    fn predates_trial(self, trial: &Trial, record: &Record) -> bool {
        let group = record.client.client_group;
        let clients = &trial.case.client_groups[group];
        let has_regular_users = clients.step.is_none()
            && clients.trace.is_none()
            && !clients.has_shifting_keys()
            && clients
                .sessions
                .as_ref()
                .is_some_and(|sessions| sessions.users.is_some());
        if !has_regular_users {
            return false;
        }

        let uses_key = |kind| {
            let fraction = || {
                trial.keys[group]
                    .for_kind(kind)
                    .fraction(record.key, record.started_at)
            };
            clients.mix.fraction(kind) > 0.0 && fraction().at(record.location) > 0.0
        };
        let has_writes = || trial.case.write_rate(record.namespace) > 0.0;
        match self {
            Precondition::KeyWritten => [OpKind::Write, OpKind::Update, OpKind::Delete]
                .into_iter()
                .any(uses_key),
            Precondition::KeyRead => {
                [OpKind::Read, OpKind::Update].into_iter().any(uses_key) && has_writes()
            }
            Precondition::AnyRead => has_writes(),
        }
    }
}

/// Identifies one client's operations in one namespace.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Session {
    client: ClientId,
    namespace: NamespaceIx,
}

impl Session {
    fn from_record(record: &Record) -> Session {
        Session {
            client: record.client,
            namespace: record.namespace,
        }
    }
}

/// An operation's start or end time. The history index breaks ties, so a zero-duration operation
/// doesn't precede itself.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Moment {
    time: Time,
    index: usize,
}

/// The earliest response in each group of operations.
struct FirstResponses<Group>(FxHashMap<Group, Moment>);

impl<Group: Eq + Hash> FirstResponses<Group> {
    /// Groups the successful operations that `counts` selects, apart from reads of the initial value.
    fn new(
        history: &History,
        counts: impl Fn(&Record) -> bool,
        group_for: impl Fn(&Record) -> Group,
    ) -> Self {
        let mut responses = FxHashMap::default();
        for (index, record) in history.records.iter().enumerate() {
            if counts(record) && record.status() == OpStatus::Done && record.version().number() > 0
            {
                let response = Moment {
                    time: record.ended_at(),
                    index,
                };
                let first = responses.entry(group_for(record)).or_insert(response);
                *first = response.min(*first);
            }
        }
        FirstResponses(responses)
    }

    /// Returns `true` if any operation in `group` completed before `start`.
    fn precedes(&self, group: &Group, start: Moment) -> bool {
        self.0.get(group).is_some_and(|&response| response < start)
    }
}
