//! Checks single-key recordings against hand calculations and the trial's trace and counters.

use indoc::indoc;

use edgelag_base::{Duration, KeyId, NamespaceIx, Time};
use edgelag_model::case::Case;
use edgelag_sim::inspect::trace_trial;
use edgelag_sim::oracle::Cause;
use edgelag_sim::{StepKind, TraceStep};
use edgelag_teach::recording::{
    MAX_STEPS, Recording, RecordingError, RecordingSelector, StoreKind, record,
};
use edgelag_test_support::generator::part::set;
use edgelag_test_support::generator::{Feature, Scenarios};
use edgelag_test_support::lab::{load, load_with_file};

const KEY: (NamespaceIx, KeyId) = (NamespaceIx(0), KeyId(0));

fn at(millis: u64) -> Time {
    Time::ZERO + Duration::from_millis(millis)
}

fn record_between(case: &Case, from: Time, until: Time) -> Recording {
    let selector = RecordingSelector {
        key: Some(KEY),
        period: Some((from, until)),
        read: None,
    };
    record(case, 0, &selector).unwrap_or_else(|error| panic!("{error}"))
}

/// A scenario small enough to work out by hand. The only replica is at `a`, clients at `b` read
/// through a cache with a 10 s TTL, and a client at `c` writes. Messages take 50 ms one way.
const SINGLE_REPLICA: &str = indoc! {"
    trials = 1
    duration = '400s'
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

fn millis(nanos: i64) -> i64 {
    nanos / 1_000_000
}

fn name(recording: &Recording, location: u16) -> &str {
    &recording.locations[usize::from(location)].name
}

/// Formats each message as one line, with times in milliseconds.
fn format_messages(recording: &Recording) -> Vec<String> {
    let mut lines = Vec::new();
    for message in &recording.messages {
        let from = name(recording, message.from);
        let to = name(recording, message.to);
        let sent = millis(message.sent_ns);
        let arrives = millis(message.arrives_ns.expect("none is lost"));
        let mut line = format!(
            "{:?} from {from} at {sent} to {to} at {arrives}",
            message.kind
        );
        if let Some(version) = message.version {
            line += &format!(" with version {version}");
        }
        lines.push(line);
    }
    lines
}

/// A version and the interval during which a store held it. Times are in milliseconds.
#[derive(Debug, PartialEq)]
struct StoredVersion {
    version: u32,
    from: i64,
    until: i64,
    expires: Option<i64>,
}

/// Returns the versions held after 9 s by the first store of the given `kind`.
fn stored_versions(recording: &Recording, kind: StoreKind) -> Vec<StoredVersion> {
    let store = recording.stores.iter().find(|store| store.kind == kind);
    store
        .expect("it has content")
        .held
        .iter()
        .map(|held| StoredVersion {
            version: held.version,
            from: millis(held.from_ns),
            until: millis(held.until_ns),
            expires: held.expires_ns.map(millis),
        })
        .skip_while(|entry| entry.until <= 9_000)
        .collect()
}

/// The first read caches version 0 from 10.1 s to 20.1 s. The write commits at the replica at 12.05
/// s, so the read at 15 s is a stale hit. The read at 21 s misses and fetches version 1.
#[test]
fn recording_matches_hand_calculation() {
    let trace = indoc! {"
        time,location,op,key
        10,b,get,x
        12,c,set,x
        15,b,get,x
        21,b,get,x
    "};

    let scenario = load_with_file(SINGLE_REPLICA, trace);
    let recording = record_between(&scenario.cases[0], at(9_000), at(25_000));
    let expected = [
        "Request from b at 10000 to a at 10050",
        "Answer from a at 10050 to b at 10100 with version 0",
        "Write from c at 12000 to a at 12050 with version 1",
        "Confirmation from a at 12050 to c at 12100 with version 1",
        "Request from b at 21000 to a at 21050",
        "Answer from a at 21050 to b at 21100 with version 1",
    ];
    assert_eq!(format_messages(&recording), expected);

    let first_entry = StoredVersion {
        version: 0,
        from: 10_100,
        until: 21_100,
        expires: Some(20_100),
    };
    let second_entry = StoredVersion {
        version: 1,
        from: 21_100,
        until: 25_000,
        expires: Some(31_100),
    };
    assert_eq!(
        stored_versions(&recording, StoreKind::Edge),
        [first_entry, second_entry]
    );

    let replica = stored_versions(&recording, StoreKind::Replica);
    assert_eq!(replica[0].version, 0);
    assert_eq!(replica[0].until, 12_050);
    let written = StoredVersion {
        version: 1,
        from: 12_050,
        until: 25_000,
        expires: None,
    };
    assert_eq!(replica[1], written);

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

/// The cache at `b` is down from 12 s to 17 s and loses its entry. The read at 13 s fails over to
/// `c`, the only other active location, which cached the value at 11 s.
#[test]
fn rerouted_read_records_request_and_response() {
    let outage = indoc! {"
        [fault.outage]
        what.site-down = { at = 'b', caches_only = true, clients = 'next-nearest' }
        start = '12s'
        for = '5s'
        detection_time = '0s'
    "};

    let trace = indoc! {"
        time,location,op,key
        10,b,get,x
        11,c,get,x
        13,b,get,x
    "};
    let stored_in_c = SINGLE_REPLICA.replace("['a']", "['c']");
    let scenario = load_with_file(&format!("{stored_in_c}{outage}"), trace);
    let recording = record_between(&scenario.cases[0], at(12_000), at(18_000));
    let expected = [
        "Request from b at 13000 to c at 13050",
        "Answer from c at 13050 to b at 13100 with version 0",
    ];
    assert_eq!(format_messages(&recording), expected);

    let caches: Vec<&str> = recording
        .stores
        .iter()
        .filter(|store| store.kind == StoreKind::Edge)
        .map(|cache| name(&recording, cache.location))
        .collect();
    assert_eq!(caches, ["c"]);

    let faults: Vec<_> = recording
        .faults
        .iter()
        .map(|fault| (fault.label.as_str(), fault.is_outage))
        .collect();
    assert_eq!(faults, [("b down", true)]);
}

/// Returns whether `step` is a message, delivered or lost, between different locations.
fn is_remote_message(step: &TraceStep) -> bool {
    match step.kind {
        StepKind::Sent { from, to, .. } | StepKind::Lost { from, to, .. } => from != to,
        _ => false,
    }
}

/// A full-trial recording must match the trace's message count and the trial's stale read count.
/// Covers random scenarios with outages under every policy.
#[test]
#[ignore = "slow"]
fn recording_matches_trial_counters() {
    let scenarios = Scenarios::any_policy()
        .mixes(&["read = 0.8, write = 0.2"])
        .allow(&[Feature::Outages, Feature::Purges])
        .sometimes(Feature::Caches, 67)
        .replace("namespace.kv.keys", set("count", 1));

    let mut messages = 0;
    let mut stale = 0;
    let mut truncated = 0;
    let cases = scenarios.check(80, |sample| {
        let traced = trace_trial(sample.case(), 0, KEY.0, KEY.1).expect("nothing waits");
        let recording = record_between(sample.case(), Time::MIN, Time::END);
        if recording.is_cut {
            assert!(traced.trace.steps.len() > MAX_STEPS);
            truncated += 1;
            return;
        }

        let sent = traced
            .trace
            .steps
            .iter()
            .filter(|step| is_remote_message(step))
            .count();
        assert_eq!(recording.messages.len(), sent);
        messages += sent;

        let expected_stale = traced.result.namespaces[0].stale_by.count();
        let recorded_stale = recording
            .operations
            .iter()
            .filter(|read| read.behind > 0 && read.is_measured)
            .count();
        assert_eq!(recorded_stale as u64, expected_stale);
        stale += recorded_stale;
    });

    assert!(
        messages > 5_000 && stale > 500 && truncated < cases / 2,
        "{messages} messages, {stale} stale reads, {truncated} cut"
    );
}

/// The default recording should feature a stale read at a different location from the write it
/// missed, with surrounding reads for context.
#[test]
fn default_recording_features_instructive_stale_read() {
    let scenario = load(include_str!("../../../../scenarios/quickstart.toml"));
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

    let is_fresh_later = recording.operations.iter().any(|other| {
        let is_read_there = other.kind == "read" && other.location == read.location;
        is_read_there && other.begun_ns > read.begun_ns && other.behind == 0
    });
    assert!(is_fresh_later, "no later read is fresh");
    assert!((5..200).contains(&recording.operations.len()) && !recording.is_cut);
}

#[test]
fn rejects_namespace_with_unordered_versions() {
    let text = indoc! {"
        duration = '10s'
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

/// The playback script needs a caption for every stale read cause.
#[test]
fn every_cause_is_explained() {
    let script = include_str!("../../pages/playback/moments.js");
    let has_sentence = |cause: &Cause| script.contains(&format!("\n  {}: \"", cause.name()));
    assert_eq!(
        Cause::ALL.into_iter().find(|cause| !has_sentence(cause)),
        None
    );
}
