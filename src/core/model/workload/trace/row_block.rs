//! Numbers the keys of many rows together, so that the processor loads the data of many keys at
//! once.

use super::keys::{TraceKeys, hash};
use super::rows::TraceRow;
use crate::base::KeyId;

/// The next rows of a trace.
#[derive(Debug, Default)]
pub struct RowBlock {
    /// Each row without its key.
    rows: Vec<(TraceRow<'static>, KeyName)>,
    names: Vec<u8>,
}

/// The name of a key.
#[derive(Clone, Copy, Debug)]
struct KeyName {
    /// Where it ends in [`RowBlock::names`].
    end: usize,
    hash: u32,
}

/// Number of rows in a full block.
const ROWS: usize = 64;

impl RowBlock {
    /// Adds a row. Returns whether the block is full.
    pub fn push(&mut self, row: &TraceRow) -> bool {
        self.names.extend_from_slice(row.key);
        let name = KeyName {
            end: self.names.len(),
            hash: hash(row.key),
        };
        self.rows.push((TraceRow { key: &[], ..*row }, name));
        self.rows.len() >= ROWS
    }

    /// Removes all rows, numbers their keys, and calls `each` for each row and the number of its
    /// key.
    pub fn number(&mut self, keys: &mut TraceKeys, mut each: impl FnMut(&TraceRow, KeyId)) {
        keys.prefetch(self.rows.iter().map(|(_, name)| name.hash));
        let mut start = 0;
        for &(ref row, KeyName { end, hash }) in &self.rows {
            each(row, keys.number(&self.names[start..end], hash, row.size));
            start = end;
        }
        self.rows.clear();
        self.names.clear();
    }
}
