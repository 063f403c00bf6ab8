//! Histories whose smallest witness is known.

use super::{csv, findings, ops, positions, proves, smallest};

/// Histories in the notation of [`csv`]. Stars mark the witness, found by hand.
const CASES: [(&str, &[&str]); 5] = [
    (
        "linearizability",
        &[
            // A value from nowhere, and one from the future.
            "A w x 1 0 1; B r x 1 2 3; *B r x 9 4 5",
            "*B r x 1 0 1; A w x 1 2 3; B r x 1 4 5",
            // The initial value after a write has ended, and after a write without an answer was
            // seen.
            "B r x - 0 1; *A w x 1 2 3; C r x 1 4 5; *B r x - 6 7",
            "*A w x 1 0 ?; B r x - 1 2; *B r x 1 3 4; *C r x - 5 6",
            // A stale read; another key is correct.
            "*A w x 1 0 1; A w y 1 0 1; B r x 1 2 3; *A w x 2 4 5; B r y 1 6 7; *B r x 1 6 7",
            // New, then old, during a write.
            "*A w x 1 0 1; *A w x 2 2 20; B r x 1 3 4; *B r x 2 5 6; *C r x 1 7 8; C r x 2 21 22",
            // Two concurrent writes end; then readers disagree.
            "*A w x 1 0 3; *B w x 2 0 3; *C r x 1 4 6; *D r x 2 4 6",
            // Reads alternate while both writes are in progress.
            "*A w x 1 0 20; *B w x 2 0 20; *C r x 1 1 2; *C r x 2 3 4; *C r x 1 5 6",
            // Two readers see the writes in opposite orders.
            "*A w x 1 0 20; *B w x 2 0 20; *C r x 1 1 3; *D r x 2 1 3; *C r x 2 4 6; *D r x 1 4 6",
            // A later violation is smaller than the first, on the same key and on another one.
            "A w x 1 0 9; B w x 2 0 9; C r x 1 1 2; C r x 2 3 4; C r x 1 5 6; *C r x 7 10 11",
            "A w x 1 0 1; A w x 2 2 3; B r x 1 4 5; *A w y 1 6 7; *B r y - 8 9",
            // A deleted value returns; a value disappears after a delete and a write.
            "*A w x 1 0 1; *A d x - 2 3; B r x - 4 5; *B r x 1 6 7",
            "A w x 1 0 1; *A d x - 2 3; *A w x 2 4 5; *B r x - 6 7",
            // The value was written twice, but replaced again.
            "A w x 1 0 1; A w x 2 2 3; *A w x 1 4 5; *A w x 3 6 7; *B r x 1 8 9",
            // Either write of the value would explain the read, but both were replaced.
            "*A w x 1 0 2; *B w x 1 1 3; C r x 1 4 5; *A w x 2 6 7; *C r x 1 8 9; A w x 3 10 11",
            // One delete without an answer cannot take effect twice.
            "*A w x 1 0 1; *B d x - 2 ?; *C r x - 3 4; *A w x 2 5 6; *C r x - 7 8",
        ],
    ),
    (
        "read_your_writes",
        &[
            "B r x - 0 1 0; *A w x 1 2 3 1; B r x - 4 5 0; *A r x - 6 7 0",
            "B w x 1 0 1 1; *A d x - 2 3 2; A r y - 4 5 0; *A r x 1 6 7 1",
        ],
    ),
    (
        "monotonic_reads",
        &[
            "A w x 1 0 1 1; A w x 2 2 3 2; B r x 1 4 5 1; *B r x 2 6 7 2; C r x 1 8 9 1; *B r x \
             1 8 9 1",
            "A w x 1 0 ? 1; *B r x 1 1 2 1; B r x - 1 3 0; *B r x - 4 5 0",
        ],
    ),
    (
        "monotonic_writes",
        &[
            "*A w x 1 0 1 1; *A w y 1 2 3 1; C r x - 4 5 0; *B r y 1 4 5 1; *B r x - 6 7 0",
            "A w x 1 0 1 1; A w y 1 2 3 1; B r y 1 4 5 1; B r x - 6 7 0; *C w z 1 8 9 2; *C w z \
             2 10 11 1",
        ],
    ),
    (
        "writes_follow_reads",
        &[
            "A w x 1 0 1 2; *B r x 1 2 3 2; B r y - 4 5 0; *B w x 2 6 7 1",
            "A w x 1 0 1 1; *B r x 1 2 3 1; *B w y 1 4 5 1; *C r y 1 6 7 1; *C r x - 8 9 0",
        ],
    ),
];

#[test]
fn the_witness_is_the_marked_one_and_no_subset_is_smaller() {
    for (name, histories) in CASES {
        for marked in histories {
            let stars = marked
                .split(';')
                .enumerate()
                .filter(|(_, operation)| operation.contains('*'));
            let expected: Vec<usize> = stars.map(|(at, _)| at).collect();
            let history = marked.replace('*', "");
            let finding = findings(&csv(&history))
                .into_iter()
                .find(|it| it.name() == name)
                .unwrap();

            assert_eq!(positions(&finding), expected, "{name}: {marked}");
            let all = ops(&history);
            let every: Vec<usize> = (0..all.len()).collect();
            assert!(proves(&all, &expected, name), "{name}: {marked}");
            assert_eq!(
                smallest(&all, &every, name),
                Some(expected.len()),
                "{name}: {marked}"
            );
        }
    }
}

#[test]
fn what_clients_cannot_distinguish_is_no_violation() {
    for history in [
        // The read has the version of the first delete, but the second one explains it as well.
        "A d x - 0 1 1; A w x 2 2 3 2; A d x - 4 5 3; B r x - 6 7 1",
        // A value expires.
        "A w x 1 0 1 1; B r x 1 2 3 1; B r x - 4 5 1",
        // A probe begins with version 0.
        "B r x 0 0 1 0; A w x 1 2 3 1; B r x 1 4 5 1",
        // A write without an answer takes effect late, and another one never.
        "A w x 1 0 ?; A w x 2 1 ?; A w x 3 2 3; B r x 3 4 5; B r x 1 6 7",
    ] {
        let findings = findings(&csv(history));
        assert!(
            findings
                .iter()
                .all(|it| it.violations == 0 && it.undecided.is_none()),
            "{history}"
        );
    }
}
