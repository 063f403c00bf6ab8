//! Tests that a warm start reproduces steady-state cache contents, including the correlated ages of
//! keys that are always read together.

use indoc::{formatdoc, indoc};

use edgelag_test_support::lab;

/// Returns the fraction of visits that fail in a trial short enough for the initial cache state to
/// dominate.
fn visit_failure_rate(start: &str, namespaces: &str, first: &str, second: &str, more: &str) -> f64 {
    let text = formatdoc! {"
        duration = '3min'
        start = '{start}'
        {namespaces}
        [client.editors]
        at = 'IAD'
        arrivals.poisson = '1/s'
        steps = [{{ write = {second} }}, {{ write = {first} }}]
        [client.visitors]
        at = 'IAD'
        arrivals.poisson = '100/s'
        steps = [{{ read = {first} }}, {{ read = {second} }}]
        {more}"};

    let outcomes = lab::trial(&text).flows[1].outcomes();
    outcomes.total_failed() as f64 / outcomes.count() as f64
}

fn namespace(name: &str, keys: u32) -> String {
    format!(
        "namespace.{name} = {{ keys.count = {keys}, replicas = ['IAD'], replication.single = {{}}, \
         cache.edge.ttl = '60s' }}\n"
    )
}

/// With zero network delay, a visit caches both keys at the same instant, so it must never see
/// mixed versions. If their cache ages were independent, 30% of visits would fail.
#[test]
#[ignore = "slow"]
fn keys_read_together_never_mix_versions() {
    let two_namespaces = namespace("a", 50) + &namespace("b", 50);
    let one_namespace = namespace("a", 100);

    for start in ["stationary", "cold"] {
        assert!(visit_failure_rate(start, &two_namespaces, "'a'", "'b'", "") <= 0.0);
        assert!(
            visit_failure_rate(
                start,
                &one_namespace,
                "'a', key = 'x'",
                "'a', key = 'y'",
                ""
            ) <= 0.0
        );
    }
}

/// Checks that 1 − 2(m − 1 + e^−m)/m² = 30% of visits see mixed versions, given independent cache
/// entry ages and m = 1.2 changes per TTL. Over 50 keys and three TTLs, the standard error is about
/// 0.03.
#[test]
fn separately_read_keys_have_independent_ages() {
    let two_namespaces = namespace("a", 50) + &namespace("b", 50);
    let single_key_readers = indoc! {"
        [client.alone]
        at = 'IAD'
        namespace = 'a'
        reads = '100/s'"};

    let failure_rate = visit_failure_rate(
        "stationary",
        &two_namespaces,
        "'a'",
        "'b'",
        single_key_readers,
    );
    assert!((failure_rate - 0.304).abs() < 0.1, "{failure_rate}");
}
