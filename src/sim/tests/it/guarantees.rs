//! The search for violated session guarantees, against their plain definition.

use rand::rngs::Xoshiro256PlusPlus;
use rand::{RngExt, SeedableRng};

use edgelag_base::{Duration, KeyId, LocationIx, PopulationIx, Time};
use edgelag_sim::oracle::{
    ClientId, Guarantee, SessionOp, ViolatedGuarantees, find_violations, find_violations_within,
};

/// The shape of a random history. One operation begins about every nanosecond.
#[derive(Clone, Copy, Debug)]
struct Shape {
    operations: u64,
    clients: u32,
    keys: u32,
    write_share: f64,
    /// A read returns what was the newest version up to this many operations earlier.
    staleness: u64,
}

/// Operations overlap, also those of one client, and some begin at the same instant. A few reads
/// return a write that begins later, as in a measured history with wrong clocks.
fn random_history(shape: Shape, seed: u64) -> Vec<SessionOp> {
    let mut rng = Xoshiro256PlusPlus::seed_from_u64(seed);
    let mut writes_of_key = vec![Vec::new(); shape.keys as usize];

    let mut history = Vec::new();
    for position in 0..shape.operations {
        let key = rng.random_range(0..shape.keys);
        let writes = rng.random_bool(shape.write_share);

        let written_at = &mut writes_of_key[key as usize];
        let rank = if writes {
            written_at.push(position);
            written_at.len()
        } else {
            let as_of = position.saturating_sub(rng.random_range(0..=shape.staleness));
            written_at.partition_point(|&at| at < as_of) + usize::from(rng.random_bool(0.05))
        };

        let begun = Time::ZERO + Duration::from_nanos(position + rng.random_range(0..4));
        history.push(SessionOp {
            client: ClientId {
                population: PopulationIx(0),
                home: LocationIx(0),
                number: rng.random_range(0..shape.clients),
            },
            writes,
            key: KeyId(key),
            rank: rank as u32,
            begun,
            ended: begun + Duration::from_nanos(rng.random_range(1..8)),
        });
    }

    history
}

fn precedes(a: &SessionOp, b: &SessionOp) -> bool {
    a.client == b.client && a.ended <= b.begun
}

/// Whether a read that precedes `op` has returned the value of `write`.
fn was_read_before(history: &[SessionOp], write: &SessionOp, op: &SessionOp) -> bool {
    history
        .iter()
        .filter(|read| !read.writes && precedes(read, op))
        .any(|read| read.key == write.key && read.rank == write.rank)
}

struct Verdict {
    violated: ViolatedGuarantees,
    /// Whether a rule with another client applies.
    has_other_client: bool,
}

/// The guarantees that an operation violates, by comparing it with all others.
fn by_definition(history: &[SessionOp], op: &SessionOp) -> Verdict {
    let seen: Vec<&SessionOp> = history
        .iter()
        .filter(|write| write.writes && write.client != op.client)
        .filter(|write| was_read_before(history, write, op))
        .collect();

    let mut violated = Vec::new();
    let mut has_other_client = false;
    for newer in history {
        if newer.key != op.key || newer.rank <= op.rank || newer.ended > op.begun {
            continue;
        }

        let (of_own_reads, of_order) = if newer.writes {
            (Guarantee::ReadYourWrites, Guarantee::MonotonicWrites)
        } else {
            (Guarantee::MonotonicReads, Guarantee::WritesFollowReads)
        };
        if newer.client == op.client {
            violated.push(if op.writes { of_order } else { of_own_reads });
        } else if !op.writes && seen.iter().any(|write| precedes(newer, write)) {
            violated.push(of_order);
            has_other_client = true;
        }
    }

    Verdict {
        violated: violated.into_iter().collect(),
        has_other_client,
    }
}

#[test]
fn the_search_finds_what_the_definition_says() {
    let mut with_other_client = 0;
    for seed in 0..300 {
        let shape = Shape {
            operations: 150,
            clients: [2, 5, 12, 30][seed % 4],
            keys: [1, 3, 10][seed % 3],
            write_share: [0.05, 0.1, 0.2, 0.4, 0.6][seed % 5],
            staleness: 20 + 20 * (seed as u64 % 7),
        };
        let history = random_history(shape, seed as u64);

        for (op, found) in history.iter().zip(find_violations(&history)) {
            let expected = by_definition(&history, op);
            assert_eq!(
                found, expected.violated,
                "{op:?} with seed {seed}, {shape:?}"
            );
            with_other_client += usize::from(expected.has_other_client);
        }
    }

    assert!(with_other_client > 1_000, "{with_other_client}");
}

/// Each client has 50 operations, and reads miss on average at most an eighth of the history. So a
/// client has made about 6 reads since then, and no read can need more comparisons, however many
/// other clients there are. The operations that a read has missed grow with their number.
#[test]
fn more_users_need_no_more_comparisons_for_each_read() {
    for clients in [100, 400, 1_600] {
        let operations = 50 * u64::from(clients);
        let shape = Shape {
            operations,
            clients,
            keys: 10,
            write_share: 0.05,
            staleness: operations / 4,
        };

        let history = random_history(shape, 1);
        assert!(find_violations_within(&history, 6 * history.len()).is_complete);
    }
}
