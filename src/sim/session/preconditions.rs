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

use std::hash::Hash;

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, NamespaceIx, Time};

use crate::oracle::{ClientId, Guarantee};
use crate::session::history::{History, OpStatus, Record};

/// When each session first completed a read or write that session guarantees depend on.
#[derive(Default)]
pub(super) struct Preconditions {
    writes_by_key: FirstResponses<(Session, KeyId)>,
    reads_by_key: FirstResponses<(Session, KeyId)>,
    reads: FirstResponses<Session>,
}

impl Preconditions {
    pub(super) fn from_history(history: &History) -> Preconditions {
        let mut preconditions = Preconditions::default();
        for (index, record) in history.records.iter().enumerate() {
            if record.status() != OpStatus::Done || record.version().number() == 0 {
                continue;
            }

            let session = Session::from_record(record);
            let response = Moment {
                time: record.ended_at(),
                index,
            };
            if record.is_write() {
                preconditions
                    .writes_by_key
                    .add((session, record.key), response);
            } else {
                preconditions
                    .reads_by_key
                    .add((session, record.key), response);
                preconditions.reads.add(session, response);
            }
        }
        preconditions
    }

    /// Returns `true` if `record`, at `index` in the history, could have violated `guarantee`.
    pub(super) fn are_met(&self, guarantee: Guarantee, record: &Record, index: usize) -> bool {
        let session = Session::from_record(record);
        let session_key = (session, record.key);
        let start = Moment {
            time: record.started_at,
            index,
        };

        if record.is_write() {
            match guarantee {
                Guarantee::ReadYourWrites | Guarantee::MonotonicReads => false,
                Guarantee::MonotonicWrites => self.writes_by_key.precedes(&session_key, start),
                Guarantee::WritesFollowReads => self.reads_by_key.precedes(&session_key, start),
            }
        } else {
            match guarantee {
                Guarantee::ReadYourWrites => self.writes_by_key.precedes(&session_key, start),
                Guarantee::MonotonicReads => self.reads_by_key.precedes(&session_key, start),
                Guarantee::MonotonicWrites | Guarantee::WritesFollowReads => {
                    self.reads.precedes(&session, start)
                }
            }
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

impl<Group> Default for FirstResponses<Group> {
    fn default() -> Self {
        FirstResponses(FxHashMap::default())
    }
}

impl<Group: Eq + Hash> FirstResponses<Group> {
    fn add(&mut self, group: Group, response: Moment) {
        let first = self.0.entry(group).or_insert(response);
        *first = response.min(*first);
    }

    /// Returns `true` if any operation in `group` completed before `start`.
    fn precedes(&self, group: &Group, start: Moment) -> bool {
        self.0.get(group).is_some_and(|&response| response < start)
    }
}
