//! The search for violated session guarantees, against their plain definition.

use rand::rngs::Xoshiro256PlusPlus;
use rand::{RngExt, SeedableRng};

use edgelag_base::{ClientGroupIx, Duration, KeyId, LocationIx, Time};
use edgelag_sim::oracle::{
    ClientId, Guarantee, SessionOp, ViolatedGuarantees, find_violations, find_violations_within,
};

/// The shape of a random history. One operation begins about every nanosecond.
#[derive(Clone, Copy, Debug)]
struct HistoryParams {
    operations: u64,
    clients: u32,
    keys: u32,
    write_fraction: f64,
    /// A read returns what was the newest version up to this many operations earlier.
    max_lag: u64,
}

/// Operations overlap, also those of one client, and some begin at the same instant. A few reads
/// return a write that begins later, as in a measured history with wrong clocks.
fn random_history(params: HistoryParams, seed: u64) -> Vec<SessionOp> {
    let mut rng = Xoshiro256PlusPlus::seed_from_u64(seed);
    let mut writes_by_key = vec![Vec::new(); params.keys as usize];

    let mut history = Vec::new();
    for position in 0..params.operations {
        let key = rng.random_range(0..params.keys);
        let writes = rng.random_bool(params.write_fraction);

        let written_at = &mut writes_by_key[key as usize];
        let rank = if writes {
            written_at.push(position);
            written_at.len()
        } else {
            let as_of = position.saturating_sub(rng.random_range(0..=params.max_lag));
            written_at.partition_point(|&at| at < as_of) + usize::from(rng.random_bool(0.05))
        };

        let started_at = Time::ZERO + Duration::from_nanos(position + rng.random_range(0..4));
        history.push(SessionOp {
            client: ClientId {
                client_group: ClientGroupIx(0),
                home: LocationIx(0),
                number: rng.random_range(0..params.clients),
            },
            is_write: writes,
            key: KeyId(key),
            rank: rank as u32,
            started_at,
            ended_at: started_at + Duration::from_nanos(rng.random_range(1..8)),
        });
    }

    history
}

fn precedes(a: &SessionOp, b: &SessionOp) -> bool {
    a.client == b.client && a.ended_at <= b.started_at
}

/// Whether a read that precedes `op` has returned the value of `write`.
fn was_read_before(history: &[SessionOp], write: &SessionOp, op: &SessionOp) -> bool {
    history
        .iter()
        .filter(|read| !read.is_write && precedes(read, op))
        .any(|read| read.key == write.key && read.rank == write.rank)
}

struct ReferenceCheck {
    violated: ViolatedGuarantees,
    /// Whether a rule with another client applies.
    is_cross_client: bool,
}

/// The guarantees that an operation violates, by comparing it with all others.
fn brute_force_check(history: &[SessionOp], op: &SessionOp) -> ReferenceCheck {
    let observed_writes: Vec<&SessionOp> = history
        .iter()
        .filter(|write| write.is_write && write.client != op.client)
        .filter(|write| was_read_before(history, write, op))
        .collect();

    let mut violated = Vec::new();
    let mut is_cross_client = false;
    for newer in history {
        if newer.key != op.key || newer.rank <= op.rank || newer.ended_at > op.started_at {
            continue;
        }

        let (read_guarantee, order_guarantee) = if newer.is_write {
            (Guarantee::ReadYourWrites, Guarantee::MonotonicWrites)
        } else {
            (Guarantee::MonotonicReads, Guarantee::WritesFollowReads)
        };
        if newer.client == op.client {
            violated.push(if op.is_write {
                order_guarantee
            } else {
                read_guarantee
            });
        } else if !op.is_write && observed_writes.iter().any(|write| precedes(newer, write)) {
            violated.push(order_guarantee);
            is_cross_client = true;
        }
    }

    ReferenceCheck {
        violated: violated.into_iter().collect(),
        is_cross_client,
    }
}

#[test]
fn checker_matches_brute_force() {
    let mut cross_client_count = 0;
    for seed in 0..300 {
        let params = HistoryParams {
            operations: 150,
            clients: [2, 5, 12, 30][seed % 4],
            keys: [1, 3, 10][seed % 3],
            write_fraction: [0.05, 0.1, 0.2, 0.4, 0.6][seed % 5],
            max_lag: 20 + 20 * (seed as u64 % 7),
        };
        let history = random_history(params, seed as u64);

        for (op, actual) in history.iter().zip(find_violations(&history)) {
            let expected = brute_force_check(&history, op);
            assert_eq!(
                actual, expected.violated,
                "{op:?} with seed {seed}, {params:?}"
            );
            cross_client_count += usize::from(expected.is_cross_client);
        }
    }

    assert!(cross_client_count > 1_000, "{cross_client_count}");
}

/// Each client has 50 operations, and reads miss on average at most an eighth of the history. So a
/// client has made about 6 reads since then, and no read can need more comparisons, however many
/// other clients there are. The operations that a read has missed grow with their number.
#[test]
fn comparisons_per_read_do_not_grow_with_clients() {
    for clients in [100, 400, 1_600] {
        let operations = 50 * u64::from(clients);
        let params = HistoryParams {
            operations,
            clients,
            keys: 10,
            write_fraction: 0.05,
            max_lag: operations / 4,
        };

        let history = random_history(params, 1);
        assert!(find_violations_within(&history, 6 * history.len()).is_complete);
    }
}
