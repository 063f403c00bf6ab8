//! Tests the naive checker against handwritten histories.

use std::ops::Range;

use edgelag_test_support::history_checker::{Op, ReportedCheck, is_linearizable, missed};

/// A read or write in a handwritten history.
#[derive(Debug)]
struct Access {
    is_write: bool,
    version: u32,
    during: Range<u64>,
}

fn read(version: u32, during: Range<u64>) -> Access {
    Access {
        is_write: false,
        version,
        during,
    }
}

fn write(version: u32, during: Range<u64>) -> Access {
    Access {
        is_write: true,
        version,
        during,
    }
}

/// Builds a single-key history with a separate client for each operation.
fn build_history(history: &[Access]) -> Vec<Op> {
    let mut ops = Vec::new();
    for access in history {
        let value = match access.version {
            0 => String::new(),
            version => version.to_string(),
        };
        ops.push(Op {
            client: ops.len().to_string(),
            is_write: access.is_write,
            key: "k".to_owned(),
            value,
            start: access.during.start,
            end: access.during.end,
            version: access.version,
            reported: ReportedCheck::default(),
        });
    }
    ops
}

/// Each history has a valid linearization, such as write 1, read 1, write 2, read 2.
#[test]
fn accepts_linearizable_histories() {
    let histories: [&[_]; 5] = [
        &[
            write(1, 0..10),
            read(1, 11..12),
            write(2, 20..30),
            read(2, 31..32),
        ],
        &[read(0, 0..5), write(1, 3..10), read(0, 4..9)],
        &[
            write(1, 0..100),
            read(0, 10..20),
            read(1, 21..30),
            read(1, 90..200),
        ],
        &[
            write(1, 0..100),
            write(2, 0..100),
            read(2, 10..20),
            read(1, 30..40),
        ],
        &[
            write(1, 0..10),
            write(2, 5..15),
            read(1, 6..30),
            read(2, 31..40),
        ],
    ];
    for history in histories {
        assert!(is_linearizable(&build_history(history)), "{history:?}");
    }
}

/// The anomalies, in order:
/// - A read returns an older value than the previous read.
/// - A read returns the initial value after a write completes.
/// - A read returns a value before its write starts.
/// - Reads alternate between two values.
/// - A read returns an overwritten value.
#[test]
fn rejects_non_linearizable_histories() {
    let histories: [&[_]; 5] = [
        &[
            write(1, 0..10),
            write(2, 20..90),
            read(2, 30..40),
            read(1, 50..60),
        ],
        &[write(1, 0..10), read(0, 11..12)],
        &[read(1, 0..5), write(1, 6..10)],
        &[
            write(1, 0..10),
            write(2, 0..10),
            read(1, 11..12),
            read(2, 13..14),
            read(1, 15..16),
        ],
        &[write(1, 0..10), read(1, 30..40), write(2, 12..14)],
    ];
    for history in histories {
        assert!(!is_linearizable(&build_history(history)), "{history:?}");
    }
}

/// The read starts at 30 and returns version 1. It misses version 3 (committed at 20) and version 2
/// (at 30) but not version 4 (at 31), so it is stale by 30 − 20 = 10.
#[test]
fn counts_missed_versions() {
    let ops = build_history(&[
        write(2, 0..30),
        write(3, 5..20),
        write(4, 5..31),
        read(1, 30..40),
    ]);
    assert_eq!(missed(&ops, 3), (2, 10));
}
