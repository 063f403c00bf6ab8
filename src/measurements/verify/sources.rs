//! The writes from which a read can have its value.

use rustc_hash::FxHashMap;

use edgelag_core::model::workload::OpKind;

use crate::history::{Name, Record};

/// Gives each key its initial value before all operations.
pub(super) const INITIAL: Record = Record {
    line: 0,
    client: Name::EMPTY,
    kind: OpKind::Delete,
    key: Name::EMPTY,
    value: Name::EMPTY,
    version: Some(0),
    start: i64::MIN,
    end: i64::MIN,
    has_effect: true,
};

/// Of some writes of one value, the two that end last.
#[derive(Clone, Copy, Debug, Default)]
struct LastToEnd<'h> {
    last: Option<&'h Record>,
    second: Option<&'h Record>,
}

impl<'h> LastToEnd<'h> {
    fn add(&mut self, write: &'h Record) {
        if self.last.is_none_or(|last| write.end > last.end) {
            self.second = self.last.replace(write);
        } else if self.second.is_none_or(|second| write.end > second.end) {
            self.second = Some(write);
        }
    }
}

/// The writes of one key and value that have begun by a time.
#[derive(Clone, Copy, Debug)]
struct BegunWrites<'h> {
    time: i64,
    writes: LastToEnd<'h>,
}

/// Finds the writes of a read's value in logarithmic time.
pub(super) struct Sources<'h> {
    /// An entry for the start of each write, in order of time.
    by_key_and_value: FxHashMap<(Name, Name), Vec<BegunWrites<'h>>>,
}

impl<'h> Sources<'h> {
    /// `operations` are in order of their start.
    pub(super) fn new(operations: &[&'h Record]) -> Sources<'h> {
        let mut sources = Sources {
            by_key_and_value: FxHashMap::default(),
        };

        for &write in operations.iter().filter(|operation| operation.writes()) {
            let mut writes = sources.begun_before_end_of(write);
            writes.add(write);

            let entries = sources.by_key_and_value.entry((write.key, write.value));
            entries.or_default().push(BegunWrites {
                time: write.start,
                writes,
            });
        }
        sources
    }

    /// Whether no write of a read's value had begun when the read ended.
    pub(super) fn is_unwritten(&self, read: &Record) -> bool {
        self.begun_before_end_of(read).last.is_none()
    }

    /// The write of a read's value, if exactly one had begun when the read ended.
    pub(super) fn unique(&self, read: &Record) -> Option<&'h Record> {
        let LastToEnd { last, second } = self.begun_before_end_of(read);
        if second.is_some() { None } else { last }
    }

    /// The write of a read in every linearization: all other writes of the value are before this
    /// write, which is before the read. `None` if there is no such write.
    pub(super) fn certain(&self, read: &Record) -> Option<&'h Record> {
        let LastToEnd { last, second } = self.begun_before_end_of(read);
        let last = last?;
        let Some(second) = second else {
            return Some(last);
        };
        if second.end < last.start && last.end < read.start {
            Some(last)
        } else {
            None
        }
    }

    /// The writes of an operation's key and value that had begun when it ended.
    fn begun_before_end_of(&self, operation: &Record) -> LastToEnd<'h> {
        if let Some(entries) = self.by_key_and_value.get(&(operation.key, operation.value)) {
            let count = entries.partition_point(|entry| entry.time <= operation.end);
            if let Some(entry) = entries[..count].last() {
                return entry.writes;
            }
        }

        LastToEnd {
            last: (operation.value == Name::EMPTY).then_some(&INITIAL),
            second: None,
        }
    }
}

/// The writes of one key that a read can have returned: those of its value that begin before it
/// ends, unless another one is between them and the read.
pub(super) fn possible_sources<'h>(read: &Record, writes: &[&'h Record]) -> Vec<&'h Record> {
    let mut sources = writes.to_vec();
    sources.retain(|write| write.value == read.value && write.start <= read.end);

    let completed = sources.iter().filter(|write| write.end < read.start);
    if let Some(last_start) = completed.map(|write| write.start).max() {
        sources.retain(|write| write.end >= last_start);
    }
    sources
}
