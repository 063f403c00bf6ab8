//! A brute-force reference checker for cross-checking edgelag's consistency results.
//!
//! The checker sees only the exported CSV columns. It follows the definitions literally and
//! compares operations pairwise, in quadratic time.

use std::collections::{BTreeMap, BTreeSet};

/// One operation in an exported history.
#[derive(Clone, Debug)]
pub struct Op {
    pub client: String,
    pub is_write: bool,
    pub key: String,
    pub value: String,
    pub start: u64,
    pub end: u64,
    pub version: u32,
    pub reported: ReportedCheck,
}

/// The check result that edgelag reported for an operation. The numeric fields are empty for
/// writes.
#[derive(Clone, Debug, Default)]
pub struct ReportedCheck {
    pub missed_versions: String,
    pub stale_by_nanos: String,
    pub violated: BTreeSet<String>,
}

/// Parses a history exported with `--verdicts`, skipping failed operations, which had no effect.
pub fn parse(csv: &[u8]) -> Vec<Op> {
    let text = std::str::from_utf8(csv).expect("it is UTF-8");
    let mut lines = text.lines();
    assert_eq!(
        lines.next(),
        Some("client,op,key,value,start_ns,end_ns,ok,version,behind,stale_by_ns,violations")
    );
    lines.filter_map(parse_op).collect()
}

fn parse_op(line: &str) -> Option<Op> {
    let cells: Vec<&str> = line.split(',').collect();
    let [
        client,
        kind,
        key,
        value,
        start,
        end,
        ok,
        version,
        behind,
        stale_by,
        violated,
    ] = cells[..]
    else {
        panic!("{line}")
    };

    assert!(["read", "write", "delete"].contains(&kind), "{line}");
    match (ok, kind) {
        ("ok", _) | ("info", "write" | "delete") => {}
        ("fail", _) => return None,
        _ => panic!("{line}"),
    }

    let violated = violated
        .split(' ')
        .filter(|name| !name.is_empty())
        .map(str::to_owned)
        .collect();
    Some(Op {
        client: client.to_owned(),
        is_write: kind != "read",
        key: key.to_owned(),
        value: value.to_owned(),
        start: parse_time(start),
        // An `info` write is indeterminate: its completion time is unknown.
        end: if ok == "info" {
            u64::MAX
        } else {
            parse_time(end)
        },
        version: version.parse().expect("a number"),
        reported: ReportedCheck {
            missed_versions: behind.to_owned(),
            stale_by_nanos: stale_by.to_owned(),
            violated,
        },
    })
}

/// Parses a signed timestamp and adds 2^62 to make it positive.
fn parse_time(nanos: &str) -> u64 {
    nanos.parse::<i64>().expect("a time").wrapping_add(1 << 62) as u64
}

/// Returns how many committed versions the read `ops[index]` missed (k') and how stale it was in
/// nanoseconds (t'). Assumes that each write ends when it commits.
///
/// - k'(r) = #{w : v(w) > v(r), commit(w) ≤ start(r)}
/// - t'(r) = start(r) − the earliest such commit
///
/// With zero delays, an update's write can commit at the instant its own read starts. That write
/// doesn't count as missed.
pub fn missed(ops: &[Op], index: usize) -> (u64, u64) {
    let read = &ops[index];
    let mut count = 0;
    let mut stale_by = 0;
    for (position, op) in ops.iter().enumerate() {
        let is_newer = op.is_write && op.key == read.key && op.version > read.version;
        if is_newer && op.end <= read.start && !precedes(ops, index, position) {
            count += 1;
            stale_by = stale_by.max(read.start - op.end);
        }
    }
    (count, stale_by)
}

/// Returns whether `first` precedes `second` in session order: the same client issued both, and
/// `first` had completed when `second` started.
fn precedes(ops: &[Op], first: usize, second: usize) -> bool {
    let order = |position: usize| (ops[position].start, ops[position].end, position);
    ops[first].client == ops[second].client
        && ops[first].end <= ops[second].start
        && order(first) < order(second)
}

/// Returns the session guarantees violated by each operation, in history order.
pub fn violated(ops: &[Op]) -> Vec<BTreeSet<String>> {
    let sessions = Sessions::new(ops);
    (0..ops.len())
        .map(|index| sessions.violations_at(index))
        .collect()
}

/// A history with its operations indexed by client and its writes indexed by key and version.
struct Sessions<'h> {
    ops: &'h [Op],
    by_client: BTreeMap<&'h str, Vec<usize>>,
    writes: BTreeMap<(&'h str, u32), usize>,
}

impl<'h> Sessions<'h> {
    fn new(ops: &'h [Op]) -> Sessions<'h> {
        let mut by_client: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
        let mut writes = BTreeMap::new();
        for (position, op) in ops.iter().enumerate() {
            by_client.entry(&op.client).or_default().push(position);
            if op.is_write {
                writes.insert((op.key.as_str(), op.version), position);
            }
        }
        Sessions {
            ops,
            by_client,
            writes,
        }
    }

    /// Returns the operations that the same client had completed when `ops[index]` started.
    fn predecessors(&self, index: usize) -> impl Iterator<Item = &Op> {
        self.by_client[self.ops[index].client.as_str()]
            .iter()
            .filter(move |&&position| precedes(self.ops, position, index))
            .map(|&position| &self.ops[position])
    }

    /// Returns the earlier operations in `ops[index]`'s session that have a newer version of
    /// `target`'s key.
    fn newer_predecessors(&self, index: usize, target: &Op) -> impl Iterator<Item = &Op> {
        self.predecessors(index)
            .filter(move |op| op.key == target.key && op.version > target.version)
    }

    fn violations_at(&self, index: usize) -> BTreeSet<String> {
        let op = &self.ops[index];
        let mut violated = BTreeSet::new();
        for newer in self.newer_predecessors(index, op) {
            let guarantee = match (newer.is_write, op.is_write) {
                (true, true) => "monotonic_writes",
                (false, true) => "writes_follow_reads",
                (true, false) => "read_your_writes",
                (false, false) => "monotonic_reads",
            };
            violated.insert(guarantee.to_owned());
        }
        if op.is_write {
            return violated;
        }

        // Once a client observes another client's write, it must also observe everything that
        // preceded the write in the writer's session.
        for read in self.predecessors(index).filter(|earlier| !earlier.is_write) {
            let Some(&observed_write) = self.writes.get(&(read.key.as_str(), read.version)) else {
                continue;
            };
            if self.ops[observed_write].client == op.client {
                continue;
            }
            for newer in self.newer_predecessors(observed_write, op) {
                let guarantee = if newer.is_write {
                    "monotonic_writes"
                } else {
                    "writes_follow_reads"
                };
                violated.insert(guarantee.to_owned());
            }
        }
        violated
    }
}

/// A value's Gibbons-Korach zone: the interval between the earliest end and the latest start among
/// the operations that wrote or read the value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Zone {
    end: i128,
    start: i128,
}

impl Zone {
    fn is_forward(&self) -> bool {
        self.end < self.start
    }

    /// Returns whether two forward zones overlap or a forward zone contains a backward zone.
    fn conflicts_with(&self, other: &Zone) -> bool {
        (self.is_forward() || other.is_forward())
            && self.end < other.start
            && other.end < self.start
    }
}

/// Returns whether the history is linearizable: each key's operations can be ordered, each within
/// its own time interval, so that every read returns the latest write. Requires unique values and
/// no deletes.
///
/// Uses the zone test from P. Gibbons and E. Korach, "Testing Shared Memories," SIAM J. Computing
/// 26(4), 1997. A value's zone spans the earliest end and the latest start among its write and
/// reads. The zone is *forward* if that end comes first, and *backward* otherwise. The history
/// passes if:
///
/// - No read ends before its write starts.
/// - No two forward zones overlap.
/// - No forward zone contains a backward zone.
pub fn is_linearizable(ops: &[Op]) -> bool {
    let keys: BTreeSet<&str> = ops.iter().map(|op| op.key.as_str()).collect();
    keys.into_iter()
        .all(|key| is_key_linearizable(&ops.iter().filter(|op| op.key == key).collect::<Vec<_>>()))
}

fn is_key_linearizable(ops: &[&Op]) -> bool {
    const INITIAL: Zone = Zone { end: -1, start: -1 };
    let mut zones: BTreeMap<&str, Zone> = BTreeMap::from([("", INITIAL)]);
    let mut write_starts: BTreeMap<&str, u64> = BTreeMap::from([("", 0)]);
    for write in ops.iter().filter(|op| op.is_write) {
        let zone = Zone {
            end: i128::from(write.end),
            start: i128::from(write.start),
        };
        let earlier = zones.insert(&write.value, zone);
        assert!(earlier.is_none(), "values differ: {write:?}");
        write_starts.insert(&write.value, write.start);
    }

    for read in ops.iter().filter(|op| !op.is_write) {
        let Some(zone) = zones.get_mut(read.value.as_str()) else {
            return false;
        };
        if read.end < write_starts[read.value.as_str()] {
            return false;
        }
        zone.end = zone.end.min(i128::from(read.end));
        zone.start = zone.start.max(i128::from(read.start));
    }

    let zones: Vec<Zone> = zones.into_values().collect();
    for (position, zone) in zones.iter().enumerate() {
        if zones[..position]
            .iter()
            .any(|other| zone.conflicts_with(other))
        {
            return false;
        }
    }
    true
}
