//! Tests the session guarantee checker against a brute-force reference implementation.

use rand::rngs::Xoshiro256PlusPlus;
use rand::{RngExt, SeedableRng};

use edgelag_base::{ClientGroupIx, Duration, KeyId, LocationIx, Time};
use edgelag_sim::oracle::{
    ClientId, Guarantee, SessionOp, ViolatedGuarantees, find_violations, find_violations_within,
};
use edgelag_test_support::generator::seeds;

/// Parameters for generating a random history. Operations start about 1 ns apart.
#[derive(Clone, Copy, Debug)]
struct HistoryParams {
    operations: u64,
    clients: u32,
    keys: u32,
    write_fraction: f64,
    /// Maximum read lag, measured in operations.
    max_lag: u64,
}

/// Generates a history with tied start times and overlapping operations, even within a client. A
/// few reads return a future write, mimicking clock skew in a real history.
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

/// Returns whether `op`'s client read the value from `write` before starting `op`.
fn was_read_before(history: &[SessionOp], write: &SessionOp, op: &SessionOp) -> bool {
    history
        .iter()
        .filter(|read| !read.is_write && precedes(read, op))
        .any(|read| read.key == write.key && read.rank == write.rank)
}

struct ReferenceCheck {
    violated: ViolatedGuarantees,
    /// Whether any violation involves another client's operations.
    is_cross_client: bool,
}

/// Finds the guarantees that `op` violates by comparing it with every other operation.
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
    for (index, seed) in seeds(300).enumerate() {
        let params = HistoryParams {
            operations: 150,
            clients: [2, 5, 12, 30][index % 4],
            keys: [1, 3, 10][index % 3],
            write_fraction: [0.05, 0.1, 0.2, 0.4, 0.6][index % 5],
            max_lag: 20 + 20 * (seed % 7),
        };
        let history = random_history(params, seed);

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

/// Verifies that the checker's cost per read doesn't grow with the client count, although more
/// clients make stale reads lag by more operations. Each client issues 50 operations, and the
/// average read lags by at most 1/8 of the history, or about 6 of the client's own reads. The test
/// therefore allows 6 comparisons per operation.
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
