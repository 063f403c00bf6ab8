//! `edgelag history verify`, compared with the naive checker and with a search through all orders and all
//! subsets.

mod by_hand;
mod command;
mod damaged;

use std::collections::BTreeSet;

use edgelag_measurements::{Finding, History, verify};
use edgelag_report::{HistoryColumns, WriteEnd, write_history};
use edgelag_world::record_trial;
use rand::rngs::Xoshiro256PlusPlus;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use super::checker::{Op, broken, is_linearizable, parse};
use super::{NO_DELETES, failure, with_users};
use crate::generator::part::fields;
use crate::generator::policy::{self, Reads};
use crate::generator::{Feature, Sample};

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
        csv += &format!(
            "{client},{op},{key},{},{start},{end},{ok},{version}\n",
            value.replace('-', "")
        );
    }

    csv
}

/// The same operations for the naive checker.
fn ops(history: &str) -> Vec<Op> {
    let op = |line: &str| {
        let cells: Vec<&str> = line.split(',').collect();
        Op {
            client: cells[0].to_owned(),
            writes: cells[1] != "read",
            key: cells[2].to_owned(),
            value: cells[3].to_owned(),
            start: cells[4].parse().unwrap(),
            end: cells[5].parse().unwrap_or(NEVER),
            version: cells[7].parse().unwrap_or(0),
            reported: (String::new(), String::new(), BTreeSet::new()),
        }
    };
    csv(history).lines().skip(1).map(op).collect()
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

/// The definition of linearizability: tries all orders of the operations on one key.
fn has_order(rest: &[&Op], value: &str) -> bool {
    rest.iter().all(|op| op.end == NEVER)
        || rest.iter().enumerate().any(|(at, op)| {
            let is_next =
                rest.iter().all(|other| other.end >= op.start) && (op.writes || op.value == value);
            is_next && has_order(&[&rest[..at], &rest[at + 1..]].concat(), &op.value)
        })
}

/// Whether some operations prove a violation. For linearizability they must include the writes that
/// their reads can have returned, since any read alone would violate it.
fn proves(all: &[Op], part: &[usize], guarantee: &str) -> bool {
    let ops: Vec<Op> = part.iter().map(|&at| all[at].clone()).collect();
    if guarantee != "linearizability" {
        return broken(&ops).iter().any(|broken| broken.contains(guarantee));
    }
    let is_source = |write: &Op, read: &Op| {
        let is_equal = |op: &Op| op.writes && op.key == read.key && op.value == read.value;
        let is_replaced = all
            .iter()
            .any(|op| is_equal(op) && write.end < op.start && op.end < read.start);
        !read.writes && is_equal(write) && write.start <= read.end && !is_replaced
    };

    let lacks = |at: usize| !part.contains(&at) && ops.iter().any(|read| is_source(&all[at], read));
    let has_order = |key| {
        has_order(
            &ops.iter().filter(|op| op.key == key).collect::<Vec<_>>(),
            "",
        )
    };
    !(0..all.len()).any(lacks) && !ops.iter().all(|op| has_order(op.key.as_str()))
}

/// The size of the smallest subset of the operations at `among` that proves a violation.
fn smallest(all: &[Op], among: &[usize], guarantee: &str) -> Option<usize> {
    let subset = |bits: u32| {
        (0..among.len())
            .filter(move |at| bits >> at & 1 == 1)
            .map(|at| among[at])
            .collect()
    };
    let mut subsets: Vec<Vec<usize>> = (0..1 << among.len()).map(subset).collect();
    subsets.sort_by_key(Vec::len);
    subsets
        .iter()
        .find(|part| proves(all, part, guarantee))
        .map(Vec::len)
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
            (
                "r",
                *[initial, last, last, any, any].choose(&mut rng).unwrap(),
            )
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
        for (at, finding) in findings(&csv(&history))
            .iter()
            .enumerate()
            .take(if has_versions { 5 } else { 1 })
        {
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

/// The naive checker judges each order of the writes that agrees with their times. A violation must
/// be in all of them, and a guarantee that holds needs one without a violation.
#[test]
fn without_versions_a_verdict_agrees_with_the_possible_orders_of_writes() {
    fn orders(done: &mut Vec<usize>, all: &[Op], found: &mut Vec<Vec<Op>>) {
        let rest: Vec<usize> = (0..all.len())
            .filter(|at| all[*at].writes && !done.contains(at))
            .collect();
        if rest.is_empty() {
            let version = |op: &Op| {
                done.iter()
                    .position(|&at| all[at].value == op.value)
                    .map_or(0, |at| at + 1)
            };
            found.push(
                all.iter()
                    .map(|op| Op {
                        version: version(op) as u32,
                        ..op.clone()
                    })
                    .collect(),
            );
        }

        for &next in rest
            .iter()
            .filter(|&&at| rest.iter().all(|&other| all[other].end >= all[at].start))
        {
            done.push(next);
            orders(done, all, found);
            done.pop();
        }
    }

    let mut verdicts = [0; 3];
    for index in 0..600 {
        let history = random_history(index, false, false);
        let all = ops(&history);
        let mut possible = Vec::new();
        orders(&mut Vec::new(), &all, &mut possible);
        let findings = findings(&csv(&history));
        let judged: Vec<_> = possible.iter().map(|ops| broken(ops)).collect();

        for finding in &findings[1..] {
            let mut violated = judged
                .iter()
                .map(|ops| ops.iter().any(|it| it.contains(finding.name())));
            match (finding.violations, finding.undecided) {
                (0, Some(_)) => verdicts[0] += 1,
                (0, None) => {
                    assert!(
                        violated.any(|it| !it) || touches(&history),
                        "{}: {history}",
                        finding.name()
                    );
                    verdicts[1] += 1;
                }
                _ => {
                    assert!(violated.all(|it| it), "{}: {history}", finding.name());
                    verdicts[2] += 1;
                }
            }
        }
    }

    assert!(verdicts.iter().all(|&count| count > 20), "{verdicts:?}");
}

/// Whether an operation begins when another one of its client ends. Without versions, they may
/// count as overlapping.
fn touches(history: &str) -> bool {
    let all = ops(history);
    let pairs = (0..all.len()).flat_map(|a| (0..all.len()).map(move |b| (a, b)));
    { pairs }.any(|(a, b)| a != b && all[a].client == all[b].client && all[a].end == all[b].start)
}

/// The history of a trial, as CSV with the verdicts of the simulation.
fn history_csv(sample: &Sample) -> String {
    let (_, history) = record_trial(sample.case(), 0).expect("nothing waits");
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
