//! `edgelag history verify`, compared with the naive checker and with a search through all orders
//! and all subsets.

mod by_hand;
mod command;
mod damaged;

use edgelag_measurements::{Finding, History, verify};
use edgelag_report::{HistoryColumns, WriteEnd, write_history};
use rand::rngs::Xoshiro256PlusPlus;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use super::checker::{Op, Reported, broken, is_linearizable, parse};
use super::{NO_DELETES, failure, with_users};
use crate::generator::part::fields;
use crate::generator::policy::{self, Reads};
use crate::generator::{Feature, Sample};
use crate::lab::first_history;

const NEVER: u64 = u64::MAX;

/// Operations such as `A w x 7 0 10 1`: client, `r`, `w` or `d`, key, value (`-`: none), start, end
/// (`?`: no answer) and optionally the version. Semicolons separate them.
fn csv(history: &str) -> String {
    let mut csv = "client,op,key,value,start_ns,end_ns,ok,version\n".to_owned();
    for operation in history.split(';') {
        let cells: Vec<&str> = operation.split_whitespace().chain([""]).collect();
        let [client, op, key, value, start, end, version, ..] = cells[..] else {
            panic!("{operation}")
        };
        let op = ["read", "write", "delete"]
            .into_iter()
            .find(|name| name.starts_with(op))
            .unwrap();
        let (end, ok) = if end == "?" {
            ("", "info")
        } else {
            (end, "ok")
        };
        let value = value.replace('-', "");
        csv += &format!("{client},{op},{key},{value},{start},{end},{ok},{version}\n");
    }

    csv
}

/// The same operations for the naive checker.
fn ops(history: &str) -> Vec<Op> {
    let mut ops = Vec::new();
    for line in csv(history).lines().skip(1) {
        let cells: Vec<&str> = line.split(',').collect();
        let [client, op, key, value, start, end, _, version] = cells[..] else {
            panic!("{line}")
        };
        ops.push(Op {
            client: client.to_owned(),
            writes: op != "read",
            key: key.to_owned(),
            value: value.to_owned(),
            start: start.parse().unwrap(),
            end: end.parse().unwrap_or(NEVER),
            version: version.parse().unwrap_or(0),
            reported: Reported::default(),
        });
    }
    ops
}

fn findings(csv: &str) -> Vec<Finding> {
    verify(&History::read(csv).unwrap())
}

/// The positions of the operations of a witness, from 0.
fn positions(finding: &Finding) -> Vec<usize> {
    let mut positions: Vec<usize> = finding
        .witness
        .iter()
        .map(|it| it.line as usize - 2)
        .collect();
    positions.sort_unstable();
    positions
}

/// The definition of linearizability: tries all orders of the operations on one key, which has this
/// value before them.
fn has_order(rest: &[&Op], value: &str) -> bool {
    if rest.iter().all(|op| op.end == NEVER) {
        return true;
    }

    for (at, op) in rest.iter().enumerate() {
        let may_be_next = rest.iter().all(|other| other.end >= op.start);
        if may_be_next && (op.writes || op.value == value) {
            let others = [&rest[..at], &rest[at + 1..]].concat();
            if has_order(&others, &op.value) {
                return true;
            }
        }
    }
    false
}

/// Whether a read can have returned this write: it has the value, has begun in time, and no write
/// of the same value lies wholly between the two.
fn is_source(all: &[Op], write: &Op, read: &Op) -> bool {
    let writes_the_value = |op: &Op| op.writes && op.key == read.key && op.value == read.value;
    let is_replaced = all
        .iter()
        .any(|op| writes_the_value(op) && write.end < op.start && op.end < read.start);
    !read.writes && writes_the_value(write) && write.start <= read.end && !is_replaced
}

/// Whether some operations prove a violation. For linearizability they must include the writes that
/// their reads can have returned, since any read alone would violate it.
fn proves(all: &[Op], part: &[usize], guarantee: &str) -> bool {
    let ops: Vec<Op> = part.iter().map(|&at| all[at].clone()).collect();
    if guarantee != "linearizability" {
        return broken(&ops).iter().any(|broken| broken.contains(guarantee));
    }

    for (at, write) in all.iter().enumerate() {
        if !part.contains(&at) && ops.iter().any(|read| is_source(all, write, read)) {
            return false;
        }
    }
    ops.iter().any(|op| {
        let of_key: Vec<&Op> = ops.iter().filter(|other| other.key == op.key).collect();
        !has_order(&of_key, "")
    })
}

/// The size of the smallest subset of the operations at `among` that proves a violation.
fn smallest(all: &[Op], among: &[usize], guarantee: &str) -> Option<usize> {
    let mut subsets: Vec<Vec<usize>> = vec![Vec::new()];
    for &place in among {
        for mut subset in subsets.clone() {
            subset.push(place);
            subsets.push(subset);
        }
    }

    subsets.sort_by_key(Vec::len);
    let first = subsets.iter().find(|part| proves(all, part, guarantee))?;
    Some(first.len())
}

/// What an operation of a random history writes or reads.
#[derive(Clone, Copy)]
struct Written {
    key: &'static str,
    /// 0 for none.
    value: u16,
    version: u16,
}

/// Up to eight operations of two clients on one or two keys, with coarse times. Reads return any
/// written value.
fn random_history(index: u64, repeats: bool, has_versions: bool) -> String {
    let mut rng = Xoshiro256PlusPlus::seed_from_u64(index);
    let keys = if rng.random_ratio(1, 3) {
        &["x", "y"][..]
    } else {
        &["x"]
    };

    let mut writes = Vec::new();
    let mut operations = Vec::new();
    for at in 0..rng.random_range(3..=8) {
        let client = ["A", "B"].choose(&mut rng).unwrap();
        let key = *keys.choose(&mut rng).unwrap();
        let start: u16 = 2 * at + rng.random_range(0..=3);
        let mut end = (start + [0, 1, 1, 3, 9].choose(&mut rng).unwrap()).to_string();

        let (op, written) = if at == 0 || rng.random_ratio(2, 5) {
            if rng.random_ratio(1, 6) {
                end = String::from("?");
            }
            let value = if repeats {
                rng.random_range(0..=2)
            } else {
                at + 1
            };
            let version = 10 * rng.random_range(1..=3) + at;
            let written = Written {
                key,
                value,
                version,
            };
            writes.push(written);
            ("w", written)
        } else {
            let initial = Written {
                key,
                value: 0,
                version: 0,
            };
            let last = writes[writes.len() - 1];
            let any = *writes.choose(&mut rng).unwrap();
            let returned = *[initial, last, last, any, any].choose(&mut rng).unwrap();
            ("r", returned)
        };

        let value = match written.value {
            0 => "-".to_owned(),
            value => value.to_string(),
        };
        let mut text = format!("{client} {op} {} {value} {start} {end}", written.key);
        if has_versions {
            text += &format!(" {}", written.version);
        }
        operations.push((start, text));
    }

    operations.sort_by_key(|(start, _)| *start);
    let texts: Vec<String> = operations.into_iter().map(|(_, text)| text).collect();
    texts.join(";")
}

/// Witnesses are the smallest of all subsets. If values repeat, they have no smaller one within
/// them.
#[test]
fn verdicts_and_witnesses_are_those_of_a_search_through_all_subsets() {
    let mut violated = [0; 5];
    let mut searched = 0;
    for index in 0..1_500 {
        let repeats = index % 3 > 0;
        let has_versions = index % 3 < 2;
        let history = random_history(index, repeats, has_versions);
        let all = ops(&history);
        let every: Vec<usize> = (0..all.len()).collect();
        let mut findings = findings(&csv(&history));
        if !has_versions {
            // Only linearizability, the first, is always decided without them.
            findings.truncate(1);
        }

        for (at, finding) in findings.iter().enumerate() {
            let name = finding.name();
            let witness = positions(finding);
            assert_eq!(finding.undecided, None, "{name}: {history}");
            assert_eq!(
                finding.violations > 0,
                proves(&all, &every, name),
                "{name}: {history}"
            );

            if finding.violations > 0 {
                let among = if repeats && at == 0 { &witness } else { &every };
                assert!(
                    proves(&all, &witness, name),
                    "{name}: {witness:?} of {history}"
                );
                assert_eq!(
                    smallest(&all, among, name),
                    Some(witness.len()),
                    "{name}: {history}"
                );
                violated[at] += 1;
                searched += usize::from(finding.violator.is_none());
            }
        }
    }

    assert!(
        violated.iter().all(|&count| count > 50) && searched > 10,
        "{violated:?} {searched}"
    );
}

/// Adds the history with the versions of each order of its writes that begins with those at `done`
/// and agrees with their times.
fn add_orders(all: &[Op], done: &[usize], orders: &mut Vec<Vec<Op>>) {
    let rest: Vec<usize> = (0..all.len())
        .filter(|at| all[*at].writes && !done.contains(at))
        .collect();
    if rest.is_empty() {
        let mut numbered = all.to_vec();
        for op in &mut numbered {
            let place = done.iter().position(|&at| all[at].value == op.value);
            op.version = place.map_or(0, |place| place as u32 + 1);
        }
        orders.push(numbered);
    }

    for &next in &rest {
        if rest.iter().all(|&other| all[other].end >= all[next].start) {
            add_orders(all, &[done, &[next]].concat(), orders);
        }
    }
}

/// The naive checker judges each order of the writes that agrees with their times. A violation must
/// be in all of them, and a guarantee that holds needs one without a violation.
#[test]
fn without_versions_a_verdict_agrees_with_the_possible_orders_of_writes() {
    let mut undecided = 0;
    let mut held = 0;
    let mut violated = 0;
    for index in 0..600 {
        let history = random_history(index, false, false);
        let all = ops(&history);
        let mut orders = Vec::new();
        add_orders(&all, &[], &mut orders);
        let judged: Vec<_> = orders.iter().map(|ops| broken(ops)).collect();

        for finding in &findings(&csv(&history))[1..] {
            let name = finding.name();
            let is_always_violated = judged
                .iter()
                .all(|order| order.iter().any(|broken| broken.contains(name)));

            if finding.violations > 0 {
                assert!(is_always_violated, "{name}: {history}");
                violated += 1;
            } else if finding.undecided.is_none() {
                assert!(!is_always_violated || touches(&all), "{name}: {history}");
                held += 1;
            } else {
                undecided += 1;
            }
        }
    }

    assert!(
        undecided > 20 && held > 20 && violated > 20,
        "{undecided} undecided, {held} held, {violated} violated"
    );
}

/// Whether an operation begins when another one of its client ends. Without versions, they may
/// count as overlapping.
fn touches(all: &[Op]) -> bool {
    for (place, op) in all.iter().enumerate() {
        for (other_place, other) in all.iter().enumerate() {
            if place != other_place && op.client == other.client && op.end == other.start {
                return true;
            }
        }
    }
    false
}

/// The history of a trial, as CSV with the verdicts of the simulation.
fn history_csv(sample: &Sample) -> String {
    let history = first_history(sample.case());
    let mut csv = Vec::new();
    write_history(
        &mut csv,
        sample.case(),
        &history,
        WriteEnd::Return,
        HistoryColumns::Judged,
    )
    .unwrap();
    String::from_utf8(csv).unwrap()
}

#[test]
fn trials_of_all_policies_with_faults_get_the_verdicts_of_the_naive_checker() {
    assert_naive_verdicts(112);
}

#[test]
#[ignore = "slow: 18 s"]
fn five_hundred_trials_get_the_verdicts_of_the_naive_checker() {
    assert_naive_verdicts(560);
}

fn assert_naive_verdicts(cases: usize) {
    let scenarios = with_users()
        .replicas(3..=3)
        .policies(&[
            policy::single,
            policy::multi_primary,
            policy::stores,
            policy::quorum,
            policy::primary_backup,
            policy::gossip,
            |context| policy::consensus_with(context, &[Reads::Lease, Reads::Local]),
        ])
        .mixes(NO_DELETES)
        .sometimes(Feature::Failover, 80)
        .sometimes(Feature::Caches, 25)
        .with_in_context(failure)
        .with_in_context(|context| {
            let edge = context.edges[0];
            fields(&format!(
                "fault.cut = {{ what.cut-off.at = '{edge}', at = '8s', for = '2s' }}"
            ))
        });

    let mut violated = [0; 5];
    let cases = scenarios.check(cases, |sample| {
        let csv = history_csv(sample);
        let all = parse(csv.as_bytes());
        let findings = findings(&csv);
        assert_eq!(findings[0].violations == 0, is_linearizable(&all));

        let broken = broken(&all);
        for finding in &findings[1..] {
            let name = finding.name();
            let expected = broken.iter().filter(|broken| broken.contains(name)).count();
            assert_eq!(finding.violations, expected, "{name}");
        }

        for (count, finding) in violated.iter_mut().zip(findings) {
            assert_eq!(finding.undecided, None);
            assert_eq!(finding.witness.is_empty(), finding.violations == 0);
            *count += usize::from(finding.violations > 0);
        }
    });

    // Each guarantee is violated in some trials, and holds in others.
    let usual = cases * 5 / 112..cases * 100 / 112;
    assert!(
        violated.iter().all(|count| usual.contains(count)),
        "{violated:?} of {cases}"
    );
}
