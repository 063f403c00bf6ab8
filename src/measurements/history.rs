//! Reads a history of operations, as `edgelag history export` and `edgelag probe` write it.

use csv::StringRecord;
use edgelag_core::model::workload::OpKind;
use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::text::table_with;

/// Limits the memory that a file can claim, to about 5 GB.
const MAX_OPERATIONS: usize = 10_000_000;

/// A client, a key or a value; [`History::name`] has its text.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub struct Name(pub(crate) u32);

impl Name {
    /// The value of a key before its first write and after a delete.
    pub const EMPTY: Name = Name(0);
}

/// A row of a history.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Record {
    /// Its line in the file, from 1.
    pub line: u64,
    /// The client.
    pub client: Name,
    /// A read, a write or a delete.
    pub kind: OpKind,
    /// The key.
    pub key: Name,
    /// The value that it wrote or returned. A read of an expired version has the value of that
    /// version: an expiry is no write.
    pub value: Name,
    /// Position of the value in the key's order of writes, if known; 0 is the initial value.
    pub version: Option<u64>,
    /// Start in nanoseconds.
    pub start: i64,
    /// End in nanoseconds; [`Record::NEVER`] without an answer.
    pub end: i64,
    /// Whether it is a read with an answer, or a write that has not certainly failed.
    pub has_effect: bool,
}

impl Record {
    /// The end of an operation without an answer. Such a write can take effect at any time after
    /// its start, or never.
    pub const NEVER: i64 = i64::MAX;

    /// Whether it is a write or a delete.
    pub fn writes(&self) -> bool {
        self.kind != OpKind::Read
    }
}

/// Operations of clients on keys.
#[derive(Clone, Debug)]
pub struct History {
    /// All operations in order of their start.
    pub operations: Vec<Record>,
    names: IndexSet<String, FxBuildHasher>,
}

impl History {
    /// Reads a table with the columns `client,op,key,value,start_ns,end_ns,ok` and optionally
    /// `version`, in any order.
    ///
    /// # Errors
    /// A column is missing, a row is invalid, a version has two values or two writes, or there are
    /// more than ten million rows.
    pub fn read(text: &str) -> Result<History, String> {
        // The reader counts only these line ends, and its line identifies an operation.
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        let (columns, rows) = table_with(&text, csv::Trim::Headers).ok_or("it has no columns")?;
        let mut positions = [columns.find("version").unwrap_or(usize::MAX); 8];
        for (at, name) in positions
            .iter_mut()
            .zip(["client", "op", "key", "value", "start_ns", "end_ns", "ok"])
        {
            *at = columns
                .find(name)
                .ok_or_else(|| format!("the column `{name}` is missing"))?;
        }
        let mut history = History {
            operations: Vec::new(),
            names: IndexSet::from_iter([String::new()]),
        };
        for row in rows {
            let line = row.position().map_or(0, csv::Position::line);
            history
                .add(line, &row, &positions)
                .map_err(|problem| format!("line {line}: {problem}"))?;
        }
        history.operations.sort_by_key(|operation| operation.start);
        history.apply_versions().map(|()| history)
    }

    /// Checks that each version has one write and one value, and gives this to reads of initial and
    /// expired values.
    fn apply_versions(&mut self) -> Result<(), String> {
        let writes = self.effective().filter(|it| it.writes());
        let reads = self
            .effective()
            .filter(|it| !it.writes() && it.value != Name::EMPTY);
        let mut values = FxHashMap::default();
        for (it, version) in writes.chain(reads).filter_map(|it| Some((it, it.version?))) {
            let (value, line, _) =
                *values
                    .entry((it.key, version))
                    .or_insert((it.value, it.line, it.writes()));
            if value != it.value {
                return Err(format!(
                    "line {}: version {version} has another value in line {line}",
                    it.line
                ));
            }
            if it.writes() && line != it.line {
                return Err(format!(
                    "line {}: line {line} writes version {version} too; keep only one row",
                    it.line
                ));
            }
        }
        for read in self
            .operations
            .iter_mut()
            .filter(|operation| !operation.writes())
        {
            match read
                .version
                .map(|version| (version, values.get(&(read.key, version))))
            {
                // A probe begins with a value.
                Some((0, Some((_, _, false)))) => read.value = Name::EMPTY,
                Some((1.., Some(&(expired, _, true)))) => read.value = expired,
                _ => {}
            }
        }
        Ok(())
    }

    fn add(&mut self, line: u64, row: &StringRecord, positions: &[usize; 8]) -> Result<(), String> {
        if self.operations.len() == MAX_OPERATIONS {
            return Err("more than ten million operations; a part of them is enough".to_owned());
        }
        if row.as_slice().contains('\n') {
            return Err("a quote is not closed in this line".to_owned());
        }
        let [client, op, key, value, start, end, ok, version] =
            positions.map(|at| row.get(at).unwrap_or(""));
        let kind = [OpKind::Read, OpKind::Write, OpKind::Delete]
            .into_iter()
            .find(|kind| kind.name() == op);
        let kind = kind.ok_or("`op` must be read, write or delete")?;
        let time = |text: &str| {
            text.parse()
                .ok()
                .filter(|&time| i64::MIN < time && time < Record::NEVER)
        };
        let start = time(start).ok_or("`start_ns` must be a whole number")?;
        let (end, has_effect) = match ok {
            "ok" => (time(end).filter(|&end| end >= start), true),
            "info" => (Some(Record::NEVER), kind != OpKind::Read),
            "fail" => (Some(Record::NEVER), false),
            _ => return Err("`ok` must be ok, fail or info".to_owned()),
        };
        let end = end.ok_or("`end_ns` must be a whole number, at least `start_ns`")?;
        let version = (!version.is_empty()).then(|| version.parse()).transpose();
        let version = version.map_err(|_| "`version` must be a whole number from 0, or empty")?;
        let [client, key, value] = [client, key, if kind == OpKind::Delete { "" } else { value }]
            .map(|text| {
                let known = self.names.get_index_of(text);
                Name(known.unwrap_or_else(|| self.names.insert_full(text.to_owned()).0) as u32)
            });
        self.operations.push(Record {
            line,
            client,
            kind,
            key,
            value,
            version,
            start,
            end,
            has_effect,
        });
        Ok(())
    }

    /// The operations with [`Record::has_effect`], in order of their start.
    pub fn effective(&self) -> impl Iterator<Item = &Record> {
        self.operations
            .iter()
            .filter(|operation| operation.has_effect)
    }

    /// The text of a client, key or value of this history.
    pub fn name(&self, name: Name) -> &str {
        &self.names[name.0 as usize]
    }

    /// The location of an operation. A simulated client is named population/location/user, that of
    /// a probe by its location.
    pub fn location(&self, operation: &Record) -> &str {
        let client = self.name(operation.client);
        client.split('/').nth(1).unwrap_or(client)
    }
}
