//! Exported histories of trials, verified by a checker that uses only the export.

pub(crate) mod checker;
mod command;
mod verify;

use std::collections::BTreeMap;

use edgelag_core::case::Case;
use edgelag_core::observe::Observations;
use edgelag_report::{WriteEnd, write_history};
use edgelag_world::{Execution, record_trial, run_trial};

use crate::lab::load;
use crate::laws::draw::Draw;
use checker::{Op, broken, is_linearizable, missed, parse};

/// Number of random scenarios to check.
const SCENARIOS: u64 = 240;

const MIXES: [&str; 4] = [
    "{ read = 0.7, write = 0.3 }",
    "{ read = 0.6, write = 0.2, update = 0.1, delete = 0.1 }",
    "{ read = 0.8, update = 0.2 }",
    "{ update = 1 }",
];
const NO_DELETES: [&str; 3] = [
    "{ read = 0.7, write = 0.3 }",
    "{ read = 0.6, write = 0.2, update = 0.2 }",
    "{ update = 1 }",
];

#[track_caller]
fn case(text: &str) -> Case {
    load(text).cases.remove(0)
}

/// The history of the first trial, with both definitions of the end of a write.
pub(crate) fn histories(text: &str) -> [Vec<Op>; 2] {
    let case = case(text);
    let (_, history) = record_trial(&case, 0).expect("nothing waits");
    [WriteEnd::Return, WriteEnd::Commit].map(|write_end| {
        let mut csv = Vec::new();
        write_history(&mut csv, &case, &history, write_end, true).expect("memory can be written");
        parse(&csv)
    })
}

/// Up to 480 operations, some by users who move.
fn clients(draw: &mut Draw, mixes: &[&str]) -> String {
    let mut text = String::new();
    for name in ["users", "others"] {
        let (rate, mix) = (draw.from(1, 6), draw.one_of(mixes));
        text += &format!(
            "[client.{name}]\nat = [\"FRA\", \"SIN\", \"IAD\"]\nnamespace = \"kv\"\narrivals.poisson = \"{rate}/s\"\nmix = {mix}\n"
        );
        text += draw.one_of(&["", "access.exponential.mean = \"10ms\"\n"]);
        if name == "users" || draw.from(0, 2) == 0 {
            let (users, change) = (
                draw.one_of(&[1, 2, 5, 20]),
                draw.one_of(&["0", "0.01", "0.3", "1"]),
            );
            let (sticky, back) = (
                draw.one_of(&["true", "false"]),
                draw.one_of(&["GRU", "SIN"]),
            );
            let read_back =
                draw.one_of(&["", "constant = \"700ms\"", "exponential.mean = \"300ms\""]);
            let read_back = match read_back {
                "" => String::new(),
                after => format!(", read_back = {{ at = \"{back}\", after.{after} }}"),
            };
            text += &format!(
                "sessions = {{ users = {users}, route_change = {change}, sticky = {sticky}{read_back} }}\n"
            );
        }
    }
    text
}

fn any_scenario(index: u64) -> String {
    let mut draw = Draw::new("histories", index);
    let (head, n) = (draw.head(), draw.from(1, 5));
    let mut more = draw.any_policy(n);
    if draw.from(0, 2) > 0 {
        more = format!("{more}\n{}", draw.any_cache());
    }
    let namespace = draw.namespace(n, &more);
    let faults = faults(&mut draw, &namespace);
    format!("{head}{namespace}{faults}{}", clients(&mut draw, &MIXES))
}

/// Requests that time out, so that the result of some writes is unknown, and a replica that is down
/// for a while.
fn faults(draw: &mut Draw, namespace: &str) -> String {
    let (_, replicas) = namespace
        .split_once("replicas = [\"")
        .expect("there are replicas");
    let down = format!(
        "outages = [{{ replicas = [\"{}\"], at = \"4s\", for = \"3s\" }}]\n",
        &replicas[..3]
    );
    draw.one_of(&["", "timeout = \"200ms\"\n", &down])
        .to_owned()
}

/// Session guarantees depend on the completion of operations, staleness on commits. The program's
/// verdict on each operation matches the definitions exactly.
#[test]
#[ignore = "slow: 15 s"]
fn before_release_the_program_agrees_with_a_naive_checker_on_every_operation() {
    let (mut stale, mut unknown, mut of_each) = (0, 0, [0; 4]);
    for index in 0..SCENARIOS {
        let text = any_scenario(index);
        let [returns, commits] = histories(&text);
        unknown += returns.iter().filter(|op| op.end == u64::MAX).count();
        for (op, broken) in returns.iter().zip(broken(&returns)) {
            assert_eq!(op.reported.2, broken, "scenario {index}: {op:?}\n{text}");
            let names = [
                "read_your_writes",
                "monotonic_reads",
                "monotonic_writes",
                "writes_follow_reads",
            ];
            for (count, name) in of_each.iter_mut().zip(names) {
                *count += usize::from(broken.contains(name));
            }
        }
        for (at, op) in commits.iter().enumerate().filter(|(_, op)| !op.writes) {
            let (behind, overdue) = missed(&commits, at);
            let reported = (op.reported.0.as_str(), op.reported.1.as_str());
            assert_eq!(
                reported,
                (&*behind.to_string(), &*overdue.to_string()),
                "scenario {index}: {op:?}\n{text}"
            );
            stale += usize::from(behind > 0);
        }
    }
    println!(
        "{stale} stale reads; broken guarantees {of_each:?}; {unknown} writes with an unknown result"
    );
    assert!(
        stale > 5_000 && unknown > 100 && of_each.iter().all(|&count| count > 100),
        "{stale} {of_each:?} are too few"
    );
}

/// Operations are sorted by start, and writes come before the reads that return them.
#[test]
fn histories_are_sorted() {
    for index in 0..60 {
        let [returns, commits] = histories(&any_scenario(index));
        for ops in [&returns, &commits] {
            assert!(ops.is_sorted_by_key(|op| op.start));
            assert!(ops.iter().all(|op| op.start <= op.end));
        }
        let ends = returns
            .iter()
            .zip(&commits)
            .all(|(r, c)| r.end >= c.end && (r.writes || r.end == c.end));
        assert!(ends, "a client knows of its write after the commit");
    }
}

/// Recording a trial does not change any of its counts.
#[test]
#[ignore = "slow: 5 s"]
fn recording_does_not_change_a_trial() {
    let measurements = |observations: &Observations| format!("{observations:?}");
    for index in 0..100 {
        let text = any_scenario(index);
        let without = text
            .lines()
            .filter(|line| !line.starts_with("sessions"))
            .collect::<Vec<_>>()
            .join("\n");
        for text in [text, without] {
            let case = case(&text);
            let run = run_trial(&case, 0, Execution::General, 1, &|_| true)
                .expect("nothing is interrupted");
            let (recorded, _) = record_trial(&case, 0).expect("nothing waits");
            assert!(
                measurements(&run) == measurements(&recorded),
                "scenario {index}:\n{text}"
            );
        }
    }
}

/// With one replica and no cache, all clients see the replica's order of operations.
#[test]
fn a_single_replica_is_linearizable() {
    let mut operations = 0;
    for index in 0..100 {
        let mut draw = Draw::new("single replica", index);
        let (head, quorum) = (draw.head(), draw.quorum(1, 1));
        let text = format!(
            "{head}{}{}",
            draw.namespace(1, &quorum),
            clients(&mut draw, &NO_DELETES)
        );
        let [returns, _] = histories(&text);
        assert!(is_linearizable(&returns), "scenario {index}:\n{text}");
        assert!(
            returns.iter().all(|op| op.reported.2.is_empty()),
            "scenario {index}:\n{text}"
        );
        operations += returns.len();
    }
    assert!(operations > 10_000, "{operations}");
}

/// R + W > N: a read sees all committed writes, so no read is stale and session guarantees hold.
/// Without read repair, one read may see a write in progress and the next one may not.
#[test]
#[ignore = "slow: 3 s"]
fn a_strict_quorum_is_never_stale_and_not_linearizable() {
    let (mut not_linearizable, mut went_back) = (0, 0);
    for index in 0..100 {
        let mut draw = Draw::new("strict quorum, recorded", index);
        let n = draw.from(2, 5);
        let w = draw.from(1, n);
        let r = n - w + 1;
        let (head, quorum) = (draw.head(), draw.quorum(r, w));
        let text = format!(
            "{head}{}{}",
            draw.namespace(n, &quorum),
            clients(&mut draw, &NO_DELETES)
        );
        let [returns, commits] = histories(&text);
        let reads = (0..commits.len()).filter(|&at| !commits[at].writes);
        let stale = { reads }.any(|at| missed(&commits, at).0 > 0);
        assert!(!stale, "scenario {index}:\n{text}");
        let broken = |name: &str| {
            returns
                .iter()
                .filter(|op| op.reported.2.contains(name))
                .count()
        };
        assert_eq!(broken("read_your_writes"), 0, "scenario {index}:\n{text}");
        went_back += broken("monotonic_reads");
        not_linearizable += usize::from(!is_linearizable(&returns));
    }
    println!("{not_linearizable} of 100 are not linearizable, {went_back} reads went back");
    assert!(not_linearizable > 0 && went_back > 0);
}

/// With three locations, one in five operations of a user goes to one of the two others. Users who
/// return are found at each other location in one of ten operations. Users who stay there are
/// equally likely at all locations. Each user has the same share of operations.
#[test]
fn users_move_with_the_configured_probability() {
    for sticky in [true, false] {
        let case = case(&format!(
            "trials = 1\nhorizon = \"1000s\"\nnetwork.rtt.constant = \"0s\"\n[namespace.kv]\nkeys.count = 1\n\
             replicas = [\"FRA\"]\nreplication.quorum = {{ r = 1, w = 1 }}\n\
             [client.users]\nat = [\"FRA\", \"SIN\", \"IAD\"]\nnamespace = \"kv\"\narrivals.poisson = \"30/s\"\n\
             sessions = {{ users = 4, route_change = 0.2, sticky = {sticky} }}\n"
        ));
        let (_, history) = record_trial(&case, 0).expect("nothing waits");
        let (mut at, mut of_user, mut moves) = (BTreeMap::new(), BTreeMap::new(), [0u32; 3]);
        for record in &history.records {
            let was = if sticky {
                at.insert(record.client, record.location)
                    .unwrap_or(record.client.home)
            } else {
                record.client.home
            };
            moves[(record.location.index() + 3 - was.index()) % 3] += 1;
            *of_user.entry(record.client).or_insert(0u32) += 1;
        }
        let all = f64::from(moves.iter().sum::<u32>());
        let near = |count: u32, share: f64| {
            let sigma = (all * share * (1.0 - share)).sqrt();
            assert!(
                (f64::from(count) - all * share).abs() < 5.0 * sigma,
                "{count} for {}",
                all * share
            );
        };
        for (count, share) in moves.into_iter().zip([0.8, 0.1, 0.1]) {
            near(count, share);
        }
        assert_eq!(of_user.len(), 12);
        for count in of_user.into_values() {
            near(count, 1.0 / 12.0);
        }
    }
}
