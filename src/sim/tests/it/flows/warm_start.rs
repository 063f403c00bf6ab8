//! Caches start as a long run would have left them, also for keys that are only read together.

use indoc::{formatdoc, indoc};

use edgelag_test_support::lab;

/// The share of failed visits over short trials, in which the start decides.
fn failed_share(start: &str, namespaces: &str, first: &str, second: &str, more: &str) -> f64 {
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
    outcomes.all_failed() as f64 / outcomes.count() as f64
}

fn namespace(name: &str, keys: u32) -> String {
    format!(
        "namespace.{name} = {{ keys.count = {keys}, replicas = ['IAD'], replication.single = {{}}, \
         cache.edge.ttl = '60s' }}\n"
    )
}

/// All messages take no time, so the visitor who fills one entry fills the other in the same
/// instant, and no change can come between. With independent ages, 30% would fail.
#[test]
#[ignore = "slow"]
fn keys_that_are_only_read_together_never_mix() {
    let two = namespace("a", 50) + &namespace("b", 50);
    let one = namespace("a", 100);

    for start in ["stationary", "cold"] {
        assert!(failed_share(start, &two, "'a'", "'b'", "") <= 0.0);
        assert!(failed_share(start, &one, "'a', key = 'x'", "'a', key = 'y'", "") <= 0.0);
    }
}

/// Independent ages mix 1 − 2(m − 1 + e^−m)/m² = 30% of the pages, at m = 1.2 changes in a TTL.
/// 50 keys with three TTLs each give a standard error of about 0.03.
#[test]
fn keys_that_are_also_read_alone_have_independent_ages() {
    let two = namespace("a", 50) + &namespace("b", 50);
    let alone = indoc! {"
        [client.alone]
        at = 'IAD'
        namespace = 'a'
        reads = '100/s'"};

    let share = failed_share("stationary", &two, "'a'", "'b'", alone);
    assert!((share - 0.304).abs() < 0.1, "{share}");
}
