//! Tests session boundaries and lost updates between the steps of a flow.

use edgelag_model::case::Stat;
use edgelag_plan::guarantees::rules_out_failures;
use edgelag_test_support::lab;

use super::counts::{started_count, total_failures};

const TOKEN: &str = "namespace.kv.token.when_behind = 'primary'";
const PIN: &str = "client.users.primary_after_write = '2s'";

#[derive(Clone, Copy, PartialEq, Debug)]
enum Failures {
    RuledOut,
    NoneSeen,
    Sometimes,
    Always,
}

/// Runs a flow from FRA and classifies how often it fails. The FRA and SIN replicas both lag the
/// primary by 10 s.
fn classify_failures(steps: &str, settings: &str) -> Failures {
    let text = format!(
        "duration = '30s'
        namespace.kv.keys = 10_000_000
        namespace.kv.replicas = ['IAD', 'FRA', 'SIN']
        namespace.kv.replication.primary-backup = {{ primary = 'IAD', lag = '10s' }}
        client.users.at = 'FRA'
        client.users.arrivals.poisson = '2/s'
        client.users.steps = [{steps}]
        {settings}"
    );
    let trial = lab::trial(&text);
    let case = &lab::load(&text).cases[0];

    match (
        total_failures(&trial),
        rules_out_failures(case, &case.flows[0], Stat::Rate),
    ) {
        (0, true) => Failures::RuledOut,
        (0, false) => Failures::NoneSeen,
        (failed, true) => panic!("{failed} flows failed although that is ruled out: {text}"),
        (failed, false) if failed < started_count(&trial) => Failures::Sometimes,
        (_, false) => Failures::Always,
    }
}

#[test]
fn tokens_and_pins_are_session_scoped() {
    let cases = [
        ("", "", Failures::RuledOut),
        ("", ", at = 'FRA'", Failures::RuledOut),
        ("", ", at = 'SIN'", Failures::Always),
        ("", ", at = ['FRA', 'SIN']", Failures::Sometimes),
        ("", ", session = 'tablet'", Failures::Always),
        (
            ", session = 'phone'",
            ", session = 'tablet'",
            Failures::Always,
        ),
        (
            ", session = 'job'",
            ", session = 'job', at = 'SIN'",
            Failures::RuledOut,
        ),
    ];
    for (first, second, expected) in cases {
        for kind in ["read", "update"] {
            let steps = format!("{{ write = 'kv'{first} }}, {{ {kind} = 'kv'{second} }}");
            for protection in [TOKEN, PIN] {
                assert_eq!(
                    classify_failures(&steps, protection),
                    expected,
                    "{steps} {protection}"
                );
            }
        }
    }
}

#[test]
fn session_can_start_mid_flow() {
    let steps = "{ read = 'kv' }, { write = 'kv', at = 'SIN' }, { read = 'kv', at = 'SIN' }";
    for protection in [TOKEN, PIN] {
        assert_eq!(classify_failures(steps, protection), Failures::RuledOut);
        assert_eq!(
            classify_failures(&format!("{steps}, {{ read = 'kv' }}"), protection),
            Failures::Always
        );
    }
}

#[test]
fn pin_protects_reads_until_expiry() {
    for (after, access, expected) in [
        ("'1.9s'", "0s", Failures::RuledOut),
        ("'2s'", "0s", Failures::Always),
        ("'1.9s'", "0.2s", Failures::Always),
        ("{ exponential.mean = '10ms' }", "0s", Failures::NoneSeen),
    ] {
        let steps = format!("{{ write = 'kv' }}, {{ read = 'kv', after = {after} }}");
        let settings = format!("{PIN}\nclient.users.access = '{access}'");
        assert_eq!(
            classify_failures(&steps, &settings),
            expected,
            "{after} {access}"
        );
    }
}

#[test]
fn overwriting_earlier_step_fails_flow() {
    for (second, updates, expected) in [
        ("after = '1s'", "'read-then-write'", Failures::Always),
        (
            "retries.backoff = '3s'",
            "'read-then-write'",
            Failures::Always,
        ),
        ("after = '11s'", "'read-then-write'", Failures::NoneSeen),
        (
            "requires = 'nothing'",
            "'read-then-write'",
            Failures::RuledOut,
        ),
        ("after = '1s'", "'at-owner'", Failures::RuledOut),
        (
            "after = '1s'",
            "{ compare-and-set = { backoff = '4s', jitter = false } }",
            Failures::NoneSeen,
        ),
    ] {
        let steps = format!("{{ update = 'kv' }}, {{ update = 'kv', at = 'SIN', {second} }}");
        let settings = format!("namespace.kv.updates = {updates}");
        assert_eq!(
            classify_failures(&steps, &settings),
            expected,
            "{second} {updates}"
        );
    }
}

/// Checks that a lost update fails the flow even if the client retries. The last step's write makes
/// a round trip to IAD, so it often takes effect but times out, triggering a retry.
#[test]
fn retry_does_not_mask_overwrite() {
    let steps = "{ read = 'kv' }, { update = 'kv', at = 'IAD' }, { update = 'kv' }";
    let settings = "client.users.timeout = '300ms'
        client.users.retries = { retries = 9, backoff = '11s', jitter = false }
        network.jitter.exponential.mean = '100ms'";
    assert_eq!(classify_failures(steps, settings), Failures::Always);
}
