//! The writes from which a read can have its value.

use edgelag_core::model::workload::OpKind;
use rustc_hash::FxHashMap;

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

/// Of some writes, the write that ends last and the write that ends last but one.
type LastTwo<'h> = [Option<&'h Record>; 2];

/// The writes by key and value: each start, with the last two of all writes that have begun by
/// then.
pub(super) struct Sources<'h>(FxHashMap<(Name, Name), Vec<(i64, LastTwo<'h>)>>);

impl<'h> Sources<'h> {
    /// `operations` are in order of their start.
    pub(super) fn new(operations: &[&'h Record]) -> Sources<'h> {
        let mut sources = Sources(FxHashMap::default());
        for &write in operations.iter().filter(|operation| operation.writes()) {
            let [last, second] = sources.begun_before(write);
            let ends_after =
                |other: Option<&Record>| other.is_none_or(|other| write.end > other.end);
            let two = match (ends_after(last), ends_after(second)) {
                (true, _) => [Some(write), last],
                (_, true) => [last, Some(write)],
                _ => [last, second],
            };
            sources
                .0
                .entry((write.key, write.value))
                .or_default()
                .push((write.start, two));
        }
        sources
    }

    /// The last two of the writes of an operation's value that had begun when it ended.
    pub(super) fn begun_before(&self, operation: &Record) -> LastTwo<'h> {
        let writes = self
            .0
            .get(&(operation.key, operation.value))
            .map_or(&[][..], Vec::as_slice);
        let begun = &writes[..writes.partition_point(|(start, _)| *start <= operation.end)];
        begun.last().map_or(
            [(operation.value == Name::EMPTY).then_some(&INITIAL), None],
            |(_, two)| *two,
        )
    }

    /// The write of a read in every linearization: all other writes of the value are before this
    /// write, which is before the read. `None` if there is no such write.
    pub(super) fn only(&self, read: &Record) -> Option<&'h Record> {
        let [last, second] = self.begun_before(read);
        last.filter(|last| {
            second.is_none_or(|second| second.end < last.start && last.end < read.start)
        })
    }
}

/// The writes of one key that a read can have returned: those of its value that begin before it
/// ends, unless another one is between them and the read.
pub(super) fn possible<'h>(read: &Record, writes: &[&'h Record]) -> Vec<&'h Record> {
    let equal = || {
        writes
            .iter()
            .copied()
            .filter(|write| write.value == read.value && write.start <= read.end)
    };
    let replaced_until = equal()
        .filter(|write| write.end < read.start)
        .map(|write| write.start)
        .max();
    equal()
        .filter(|write| Some(write.end) >= replaced_until)
        .collect()
}
