//! Recordings of one key: they show what the trace of the trial has, and judge reads as the trial
//! does.

use edgelag_core::base::{KeyId, NamespaceIx, Span, Time};
use edgelag_core::case::Case;
use edgelag_core::truth::Cause;
use edgelag_experiment::recording::{
    Held, MAX_STEPS, MessageKind, RecordedMessage, Recording, RecordingError, RecordingSelector,
    StoreKind, record,
};
use edgelag_world::inspect::trace_trial;
use edgelag_world::{Step, StepKind};
use indoc::indoc;

use crate::generator::part::set;
use crate::generator::{Feature, Scenarios};
use crate::lab::{load, load_with_file};

const KEY: (NamespaceIx, KeyId) = (NamespaceIx(0), KeyId(0));

fn at(millis: u64) -> Time {
    Time::ZERO + Span::from_nanos(millis * 1_000_000)
}

fn record_between(case: &Case, from: Time, until: Time) -> Recording {
    let selector = RecordingSelector {
        key: Some(KEY),
        period: Some((from, until)),
        read: None,
    };
    record(case, 0, &selector).unwrap_or_else(|error| panic!("{error}"))
}

/// One replica in a. Clients in b read through a cache with a TTL of 10 s, a client in c writes. A
/// round trip takes 100 ms, so a message takes 50 ms.
const BY_HAND: &str = indoc! {"
    trials = 1
    horizon = '400s'
    start = 'cold'
    locations.own = { a = {}, b = {}, c = {} }
    network.rtt.constant = '100ms'
    [namespace.kv]
    keys.count = 1
    replicas = ['a']
    replication.quorum = { r = 1, w = 1 }
    cache.edge.ttl = '10s'
    [client.users]
    at = ['b', 'c']
    namespace = 'kv'
    trace = { file = 't.csv', start = '0' }
"};

/// Purpose, sender, receiver, times of sending and arrival in milliseconds, and version of each
/// message.
type MessageFacts<'r> = (MessageKind, &'r str, &'r str, i64, Option<i64>, Option<u32>);

fn messages(recording: &Recording) -> Vec<MessageFacts<'_>> {
    let name = |location: u16| recording.locations[usize::from(location)].name.as_str();
    let millis = |nanos: i64| nanos / 1_000_000;
    let message = |message: &RecordedMessage| {
        let &RecordedMessage {
            kind,
            from,
            to,
            sent_ns,
            arrives_ns,
            version,
            ..
        } = message;

        (
            kind,
            name(from),
            name(to),
            millis(sent_ns),
            arrives_ns.map(millis),
            version,
        )
    };
    recording.messages.iter().map(message).collect()
}

/// The first read stores the initial value at 10.1 s until 20.1 s. The write reaches the replica at
/// 12.05 s and commits there. So the read at 15 s is stale, and the one at 21 s fetches the new
/// version.
#[test]
fn a_recording_matches_the_calculation_by_hand() {
    let trace = indoc! {"
        time,location,op,key
        10,b,get,x
        12,c,set,x
        15,b,get,x
        21,b,get,x
    "};

    let scenario = load_with_file(BY_HAND, trace);
    let recording = record_between(&scenario.cases[0], at(9_000), at(25_000));
    let [a, b, c] = ["a", "b", "c"];
    let expected = [
        (MessageKind::Request, b, a, 10_000, Some(10_050), None),
        (MessageKind::Answer, a, b, 10_050, Some(10_100), Some(0)),
        (MessageKind::Write, c, a, 12_000, Some(12_050), Some(1)),
        (
            MessageKind::Confirmation,
            a,
            c,
            12_050,
            Some(12_100),
            Some(1),
        ),
        (MessageKind::Request, b, a, 21_000, Some(21_050), None),
        (MessageKind::Answer, a, b, 21_050, Some(21_100), Some(1)),
    ];

    assert_eq!(messages(&recording), expected);
    let held = |kind| {
        let store = recording
            .stores
            .iter()
            .find(|store| store.kind == kind)
            .expect("it has content");
        let millis = |held: &Held| {
            let times = [Some(held.from_ns), Some(held.until_ns), held.expires_ns];
            (
                held.version,
                times.map(|time| time.map(|nanos| nanos / 1_000_000)),
            )
        };

        store
            .held
            .iter()
            .map(millis)
            .skip_while(|(_, [_, until, _])| *until <= Some(9_000))
            .collect::<Vec<_>>()
    };

    assert_eq!(
        held(StoreKind::Edge),
        [
            (0, [Some(10_100), Some(21_100), Some(20_100)]),
            (1, [Some(21_100), Some(25_000), Some(31_100)])
        ]
    );

    let replica = held(StoreKind::Replica);
    assert_eq!(
        (replica[0].0, replica[0].1[1], replica[1]),
        (0, Some(12_050), (1, [Some(12_050), Some(25_000), None]))
    );

    let reads = recording
        .operations
        .iter()
        .filter(|operation| operation.kind == "read");
    let reads: Vec<_> = reads
        .map(|read| (read.version, read.behind, read.cause, read.missed_ns))
        .collect();
    let stale = (
        Some(0),
        1,
        Some(Cause::EdgeCache.name()),
        Some(12_050_000_000),
    );

    assert_eq!(
        reads,
        [(Some(0), 0, None, None), stale, (Some(1), 0, None, None)]
    );
    assert_eq!(recording.commits, [(1, 12_050_000_000)]);
}

/// The caches in b are down from 12 s to 17 s. So a read at 13 s goes from b to c, the only other
/// location with clients, whose cache has stored the value at 11.1 s. The cache in b has lost its
/// entry.
#[test]
fn a_read_at_another_location_has_messages_there_and_back() {
    let outage = indoc! {"
        [fault.outage]
        what.site-down = { at = 'b', caches_only = true, clients = 'next-nearest' }
        at = '12s'
        for = '5s'
        noticed_after = '0s'
    "};

    let trace = indoc! {"
        time,location,op,key
        10,b,get,x
        11,c,get,x
        13,b,get,x
    "};
    let scenario = load_with_file(&format!("{BY_HAND}{outage}"), trace);
    let recording = record_between(&scenario.cases[0], at(12_000), at(18_000));
    let expected = [
        (MessageKind::Request, "b", "c", 13_000, Some(13_050), None),
        (MessageKind::Answer, "c", "b", 13_050, Some(13_100), Some(0)),
    ];

    assert_eq!(messages(&recording), expected);
    let caches = recording
        .stores
        .iter()
        .filter(|store| store.kind == StoreKind::Edge);
    let caches: Vec<&str> = caches
        .map(|cache| {
            recording.locations[usize::from(cache.location)]
                .name
                .as_str()
        })
        .collect();

    assert_eq!(caches, ["c"]);
    let faults: Vec<_> = recording
        .faults
        .iter()
        .map(|fault| (fault.label.as_str(), fault.is_outage))
        .collect();
    assert_eq!(faults, [("b down", true)]);
}

/// Whether a step is a message between two locations.
fn is_message(step: &Step) -> bool {
    match step.what {
        StepKind::Sent { from, to, .. } | StepKind::Lost { from, to, .. } => from != to,
        _ => false,
    }
}

/// The recording of a whole trial has each message of the trace, and the stale reads that the trial
/// counts. Over random scenarios of all policies with outages.
#[test]
fn a_recording_shows_what_the_trial_counts() {
    let scenarios = Scenarios::any_policy()
        .mixes(&["read = 0.8, write = 0.2"])
        .allow(&[Feature::Outages, Feature::Purges])
        .sometimes(Feature::Caches, 67)
        .replace("namespace.kv.keys", set("count", 1));

    let mut messages = 0;
    let mut stale = 0;
    let mut cut = 0;
    let cases = scenarios.check(80, |sample| {
        let traced = trace_trial(sample.case(), 0, KEY.0, KEY.1).expect("nothing waits");
        let recording = record_between(sample.case(), Time::MIN, Time::END);
        if recording.is_cut {
            assert!(traced.trace.steps.len() > MAX_STEPS);
            cut += 1;
            return;
        }

        let sent = traced
            .trace
            .steps
            .iter()
            .filter(|step| is_message(step))
            .count();
        assert_eq!(recording.messages.len(), sent);
        messages += sent;

        let counted = traced.observations.namespaces[0].overdue.count();
        let shown = recording
            .operations
            .iter()
            .filter(|read| read.behind > 0 && read.is_measured)
            .count();
        assert_eq!(shown as u64, counted);
        stale += shown;
    });

    assert!(
        messages > 5_000 && stale > 500 && cut < cases / 2,
        "{messages} messages, {stale} stale reads, {cut} cut"
    );
}

/// By default, a recording encloses a stale read at another location than the write, and reads
/// before and after it.
#[test]
fn the_default_recording_has_an_instructive_stale_read() {
    let scenario = load(include_str!("../../scenarios/quickstart.toml"));
    let recording =
        record(&scenario.cases[0], 0, &RecordingSelector::default()).expect("it has writes");
    let read = &recording.operations[recording.featured.expect("a read is stale")];
    assert!(read.behind > 0 && read.cause == Some(Cause::EdgeCache.name()));

    let write = recording
        .operations
        .iter()
        .find(|write| write.committed_ns == read.missed_ns);
    assert_ne!(
        write.expect("the recording has the missed write").location,
        read.location
    );

    let fresh = |operation: &&_| {
        let operation: &edgelag_experiment::recording::RecordedOperation = operation;
        operation.kind == "read" && operation.location == read.location && operation.behind == 0
    };
    let fresh: Vec<_> = recording
        .operations
        .iter()
        .filter(fresh)
        .map(|operation| operation.begun_ns)
        .collect();

    assert!(
        fresh.iter().any(|&begun| begun > read.begun_ns),
        "no later read is fresh"
    );
    assert!((5..200).contains(&recording.operations.len()) && !recording.is_cut);
}

#[test]
fn merging_replicas_have_no_newest_version() {
    let text = indoc! {"
        horizon = '10s'
        [namespace.kv]
        keys.count = 1
        replicas = ['FRA', 'IAD']
        conflicts = 'siblings'
        replication.multi-primary = {}
        [client.users]
        at = 'FRA'
        namespace = 'kv'
        arrivals.poisson = '1/s'
        mix = { read = 0.9, write = 0.1 }
    "};

    let error = record(&load(text).cases[0], 0, &RecordingSelector::default());
    assert_eq!(
        error.err(),
        Some(RecordingError::Unordered("kv".to_owned()))
    );
}

/// Each cause of stale reads has a sentence in the moving world.
#[test]
fn every_cause_is_explained() {
    let script = edgelag_report::world_script();
    let has_sentence = |cause: &Cause| script.contains(&format!("\n  {}: \"", cause.name()));
    assert_eq!(
        Cause::ALL.into_iter().find(|cause| !has_sentence(cause)),
        None
    );
}
