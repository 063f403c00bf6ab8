//! The naive checker itself, on histories that are written by hand.

use std::ops::Range;

use edgelag_test_support::history_checker::{Op, Reported, is_linearizable, missed};

/// An operation of a history that is written by hand.
#[derive(Debug)]
struct Access {
    writes: bool,
    version: u32,
    during: Range<u64>,
}

fn read_of(version: u32, during: Range<u64>) -> Access {
    Access {
        writes: false,
        version,
        during,
    }
}

fn write_of(version: u32, during: Range<u64>) -> Access {
    Access {
        writes: true,
        version,
        during,
    }
}

/// A history of one key, in which each operation has its own client.
fn by_hand(history: &[Access]) -> Vec<Op> {
    let mut ops = Vec::new();
    for access in history {
        let value = match access.version {
            0 => String::new(),
            version => version.to_string(),
        };
        ops.push(Op {
            client: ops.len().to_string(),
            writes: access.writes,
            key: "k".to_owned(),
            value,
            start: access.during.start,
            end: access.during.end,
            version: access.version,
            reported: Reported::default(),
        });
    }
    ops
}

/// Each of these has a valid order, such as write 1, read 1, write 2, read 2.
#[test]
fn linearizable_histories_are_accepted() {
    let histories: [&[_]; 5] = [
        &[
            write_of(1, 0..10),
            read_of(1, 11..12),
            write_of(2, 20..30),
            read_of(2, 31..32),
        ],
        &[read_of(0, 0..5), write_of(1, 3..10), read_of(0, 4..9)],
        &[
            write_of(1, 0..100),
            read_of(0, 10..20),
            read_of(1, 21..30),
            read_of(1, 90..200),
        ],
        &[
            write_of(1, 0..100),
            write_of(2, 0..100),
            read_of(2, 10..20),
            read_of(1, 30..40),
        ],
        &[
            write_of(1, 0..10),
            write_of(2, 5..15),
            read_of(1, 6..30),
            read_of(2, 31..40),
        ],
    ];
    for history in histories {
        assert!(is_linearizable(&by_hand(history)), "{history:?}");
    }
}

/// An old value after a newer one; the initial value after a completed write; a value before its
/// write; two values that are each read before and after the other.
#[test]
fn other_histories_are_rejected() {
    let histories: [&[_]; 5] = [
        &[
            write_of(1, 0..10),
            write_of(2, 20..90),
            read_of(2, 30..40),
            read_of(1, 50..60),
        ],
        &[write_of(1, 0..10), read_of(0, 11..12)],
        &[read_of(1, 0..5), write_of(1, 6..10)],
        &[
            write_of(1, 0..10),
            write_of(2, 0..10),
            read_of(1, 11..12),
            read_of(2, 13..14),
            read_of(1, 15..16),
        ],
        &[write_of(1, 0..10), read_of(1, 30..40), write_of(2, 12..14)],
    ];
    for history in histories {
        assert!(!is_linearizable(&by_hand(history)), "{history:?}");
    }
}

/// A read of version 1 begins at 30. Version 3 has committed at 20 and version 2 at 30; version 4
/// commits later.
#[test]
fn missed_versions_are_counted() {
    let ops = by_hand(&[
        write_of(2, 0..30),
        write_of(3, 5..20),
        write_of(4, 5..31),
        read_of(1, 30..40),
    ]);
    assert_eq!(missed(&ops, 3), (2, 10));
}
