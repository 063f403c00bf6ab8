//! Which replica answers a read.

use indoc::{formatdoc, indoc};

use edgelag_model::case::FlowFailure;
use edgelag_stats::Estimate;
use edgelag_test_support::generator::{Feature, Sample, Scenarios};
use edgelag_test_support::lab::{self, Finding, TRIALS, agrees_within};

/// Four standard errors decide. This bound only keeps a wide interval from proving anything.
#[track_caller]
fn agrees(what: &str, estimate: Estimate, expected: f64) {
    agrees_within(0.06, what, estimate, expected, 0.0);
}

/// An application without a replica of its own, 1 ms from each of three. Each of 100 keys is
/// written 0.1 times per second.
fn application(replicas: &str, replication: &str) -> String {
    formatdoc! {"
        trials = {TRIALS}
        warmup = '10s'
        duration = '110s'
        network.rtt.constant = '1ms'
        locations.own = {{ primary = {{}}, r1 = {{}}, r2 = {{}}, app = {{}} }}
        [client.app]
        at = 'app'
        namespace = 'db'
        arrivals.poisson = '100/s'
        mix = {{ write = 0.1, read = 0.9 }}
        [namespace.db]
        keys.count = 100
        replicas = {replicas}
        replication.{replication}
    "}
}

const ORDERS: [&str; 2] = ["['primary', 'r1', 'r2']", "['r1', 'r2', 'primary']"];

/// A replica that is 1 s behind is stale if the key was written in the last second. The round trip
/// changes this by 0.05% of its value.
fn stale_at_follower() -> f64 {
    1.0 - (-0.1_f64).exp()
}

fn backups(read_from: &str) -> String {
    format!("primary-backup = {{ primary = 'primary', lag = '1s', read_from = '{read_from}' }}")
}

/// Two of three reads go to a follower: 6.3% are stale, whichever replica is listed first.
#[test]
#[ignore = "slow"]
fn equally_near_replicas_share_the_reads() {
    let consensus = "consensus = { leader = 'primary', reads = 'local', commit_notice = '1s' }";
    for replication in [backups("nearest").as_str(), consensus] {
        for order in ORDERS {
            let found = lab::run(&application(order, replication));
            agrees(
                order,
                found.read("stale_rate", "rate"),
                2.0 / 3.0 * stale_at_follower(),
            );
            agrees(order, found.read("primary_reads", "rate"), 1.0 / 3.0);
        }
    }
}

/// The last write of a key went to another replica than the read in two of three cases. An earlier
/// write does not matter, because the last one has the newest version.
#[test]
fn equally_near_primaries_share_the_writes_too() {
    let found = lab::run(&application(ORDERS[0], "multi-primary.lag = '1s'"));
    agrees(
        "stale",
        found.read("stale_rate", "rate"),
        2.0 / 3.0 * stale_at_follower(),
    );
}

/// The application is at the primary, so the nearest replica is never stale. Random reads ignore
/// the distance: two of three, or all, go to a backup.
#[test]
#[ignore = "slow"]
fn random_reads_ignore_the_distance() {
    for (read_from, at_backups) in [
        ("nearest", 0.0),
        ("random", 2.0 / 3.0),
        ("random-backup", 1.0),
    ] {
        let text =
            application(ORDERS[1], &backups(read_from)).replace("at = 'app'", "at = 'primary'");
        let found = lab::run(&text);
        agrees(
            read_from,
            found.read("stale_rate", "rate"),
            at_backups * stale_at_follower(),
        );
        agrees(
            read_from,
            found.read("primary_reads", "rate"),
            1.0 - at_backups,
        );
    }
}

/// The replicas are known to be down during the whole measured time. The others share the reads.
#[test]
#[ignore = "slow"]
fn random_reads_avoid_replicas_that_are_down() {
    for (read_from, down, at_primary) in [
        ("random", "['r1']", 0.5),
        ("random-backup", "['r1']", 0.0),
        ("random-backup", "['r1', 'r2']", 1.0),
    ] {
        let text = application(ORDERS[0], &backups(read_from))
            + &format!("[fault.outage]\nwhat.replica-down.at = {down}\nstart = '1s'\nfor = '1h'");
        let found = lab::run(&text);
        agrees(down, found.read("primary_reads", "rate"), at_primary);
        agrees(down, found.availability("read"), 1.0);
    }
}

/// A write commits at `primary` and `r2` after 1 ms, and reaches `r1` a second later. All responses
/// to a read arrive at the same instant, so each replica decides a third of the reads.
#[test]
#[ignore = "slow"]
fn no_replica_wins_all_races() {
    let slow_link = "network.link = [{ from = 'app', to = 'r1', legs.write_request = '1s' }]\n";
    for replication in [
        "stores = { ack = 'first', read = 'race' }",
        "stores = { ack = 'first', read = 'nearest' }",
        "quorum = { r = 1, w = 1, coordinator = 'local' }",
        "quorum = { r = 1, w = 1, coordinator = 'local', reads_to = 'nearest' }",
    ] {
        let found = lab::run(&(slow_link.to_owned() + &application(ORDERS[1], replication)));
        agrees(
            replication,
            found.read("stale_rate", "rate"),
            stale_at_follower() / 3.0,
        );
    }
}

/// Users write at `p`, or at `r`, and read their writes back at `r`, which is `lag` behind. So
/// many users and keys hardly ever meet again.
fn read_backs(at: &str, lag: &str, after: &str, more: &str) -> String {
    formatdoc! {"
        trials = {TRIALS}
        warmup = '30s'
        duration = '130s'
        network.rtt.constant = '1ms'
        locations.own = {{ p = {{}}, r = {{}} }}
        [namespace.db]
        keys.count = 100_000
        replicas = ['p', 'r']
        replication.primary-backup = {{ primary = 'p', fan_out = 'log', lag = '{lag}' }}
        [client.web]
        at = '{at}'
        arrivals.poisson = '20/s'
        steps = [{{ write = 'db', session = 'user' }}, {{ read = 'db', at = 'r', session = 'user', after = {after} }}]
        {more}
    "}
}

const WITHIN_TEN_SECONDS: &str = "{ uniform = { min = '0s', max = '10s' } }";

/// Only read-backs enter at `r`. It has each write 3 s and half a round trip after the commit.
#[test]
fn the_location_of_a_read_back_counts_for_visibility() {
    let found = lab::run(&read_backs("p", "3s", "'100ms'", ""));

    lab::agrees_in_resolution("p99", found.read("staleness", "p99"), 3.0005);
    agrees("stale", found.missed_own_writes(), 1.0);
}

/// Read-backs come evenly within 10 s. Those before the end of the window go to the primary, and
/// those between it and the lag of 5 s are stale.
#[test]
fn the_primary_answers_for_a_while_after_a_write() {
    for (window, at_primary, stale) in [("0s", 0.0, 0.5), ("2s", 0.2, 0.3), ("6s", 0.6, 0.0)] {
        let key = format!("primary_after_write = '{window}'");
        let found = lab::run(&read_backs("r", "5s", WITHIN_TEN_SECONDS, &key));

        agrees(window, found.missed_own_writes(), stale);
        agrees(window, found.read("primary_reads", "rate"), at_primary);
    }
}

/// Each of 20 users writes 0.5 times per second. A read, of any key, follows a write of its user
/// within 2 s with the probability 1 − e⁻¹. It then passes the caches, which hold all other reads.
#[test]
#[ignore = "slow"]
fn all_reads_of_a_writer_pass_the_caches() {
    let text = application(ORDERS[0], &backups("random-backup")).replace(
        "[namespace.db]",
        indoc! {"
            sessions.users = 20
            primary_after_write = '2s'
            [namespace.db]
            cache = { local.ttl = '1h', edge.ttl = '1h' }"},
    );
    let found = lab::run(&text);

    let at_primary = found.share(|tally| (tally.all.routing.at_primary.hits, lab::reads(tally)));
    agrees("at the primary", at_primary, 1.0 - (-1.0_f64).exp());
}

/// `r1` replaces the primary before the measured time. One user writes all the time, so all reads
/// go to the new primary, and none fails.
#[test]
fn reads_after_a_write_follow_a_promotion() {
    let replication = "primary-backup = { primary = 'primary', lag = '1s', promote_after = '1s' }";
    let text = application(ORDERS[0], replication).replace(
        "[namespace.db]",
        indoc! {"
            sessions.users = 1
            primary_after_write = '1h'
            [fault.outage]
            what.replica-down.at = 'primary'
            start = '1s'
            for = '1h'
            [namespace.db]"},
    );
    let found = lab::run(&text);

    agrees("at the primary", found.read("primary_reads", "rate"), 1.0);
    agrees("answered", found.availability("read"), 1.0);
}

fn with_token(when_behind: &str) -> Finding {
    let token = format!("[namespace.db.token]\nwhen_behind = '{when_behind}'");
    lab::run(&read_backs("r", "5s", WITHIN_TEN_SECONDS, &token))
}

/// Only the second namespace of the flow has a token. Its read waits for the flow's write to that
/// namespace, which takes 5 s to arrive, and the read of the other namespace misses the write.
#[test]
fn each_namespace_of_a_flow_has_its_own_token() {
    let text = indoc! {"
        duration = '60s'
        network.rtt.constant = '0s'
        locations.own = { p = {}, r = {} }
        [namespace.safe]
        keys.count = 100_000
        replicas = ['p', 'r']
        replication.primary-backup = { primary = 'p', lag = '5s' }
        token.when_behind = 'wait'
        [namespace.plain]
        keys.count = 100_000
        replicas = ['p', 'r']
        replication.primary-backup = { primary = 'p', lag = '20s' }
        [client.web]
        at = 'r'
        arrivals.poisson = '5/s'
        steps = [{ write = 'plain' }, { write = 'safe' }, { read = 'safe' }, { read = 'plain' }]
    "};

    let steps = &lab::trial(text).flows[0].steps;
    let [safe, plain] = [2, 3].map(|step| steps[step].failed[FlowFailure::ReadYourWrites as usize]);
    assert_eq!(safe, 0);
    assert!(plain > 200);
    assert_eq!(lab::run(text).missed_own_writes().value, 1.0);
}

/// The backup has a write 5 s after its user has the response. So half of the read-backs come too
/// early, by 2.5 s on average.
#[test]
fn the_price_of_a_token_is_a_metric() {
    let waiting = with_token("wait");
    agrees("waiting", waiting.read("waiting_reads", "rate"), 0.5);
    agrees("wait", waiting.read("read_wait", "mean"), 2.5);
    agrees("at the primary", waiting.read("primary_reads", "rate"), 0.0);

    let redirected = with_token("primary");
    agrees("waiting", redirected.read("waiting_reads", "rate"), 0.0);
    agrees(
        "at the primary",
        redirected.read("primary_reads", "rate"),
        0.5,
    );
}

/// The leader knows of a commit 1 s before the followers. So the reads that would be stale wait,
/// for the latest write of their key at least.
#[test]
fn follower_reads_wait() {
    let follower = "consensus = { leader = 'primary', reads = 'follower', commit_notice = '1s' }";
    let text = application(ORDERS[0], follower).replace("keys.count = 100", "keys.count = 1");
    let found = lab::run(&text);

    // With 10 writes per second, a follower is hardly ever up to date. The last write is 0.1 s old.
    agrees("waiting", found.read("waiting_reads", "rate"), 2.0 / 3.0);
    agrees_within(0.01, "wait", found.read("read_wait", "mean"), 0.9, 0.002);
}

#[track_caller]
fn assert_primary_after_write_is_refused(replication: &str, clients: &str, reason: &str) {
    let text = application(ORDERS[0], replication).replace(
        "mix = { write = 0.1, read = 0.9 }",
        &format!("{clients}\nprimary_after_write = '2s'"),
    );
    let error = lab::try_load(&text, "").unwrap_err();
    let expected = format!("`primary_after_write` {reason}");
    assert!(error.contains(&expected), "{error}");
}

#[test]
fn the_primary_after_a_write_needs_users_who_write_and_a_primary() {
    let writers = "mix.write = 1\nsessions.users = 1";
    let past = "consensus = { leader = 'primary', reads.past = '5s' }";

    assert_primary_after_write_is_refused(
        &backups("nearest"),
        "mix.write = 1",
        "needs `sessions` or `steps`, but these clients have neither",
    );
    assert_primary_after_write_is_refused(
        &backups("nearest"),
        "sessions.users = 1",
        "has no effect: these clients have no writes",
    );
    assert_primary_after_write_is_refused(
        "multi-primary = {}",
        writers,
        "needs a policy with a primary or a leader",
    );
    assert_primary_after_write_is_refused(past, writers, "does not help with `reads.past`");
}

/// The same scenario with its replicas in the opposite order; `None` if the order has a meaning:
/// with fewer copies than replicas, it defines the ring and the stand-ins of a quorum.
fn reversed(sample: &Sample) -> Option<Sample> {
    const COPIES: &str = "namespace.kv.replication.quorum.n";

    let mut replicas = sample.locations("namespace.kv.replicas");
    if sample.has(COPIES) && sample.number(COPIES) < replicas.len() as u64 {
        return None;
    }
    replicas.reverse();
    Some(sample.with(&format!("namespace.kv.replicas = {replicas:?}")))
}

/// The interval at twice its width. Thousands of metrics are compared, so 95% would not do.
/// `None` for a handful of observations, such as the few operations that beat their timeout.
fn widened(estimate: Estimate) -> Option<(f64, f64)> {
    if estimate.n < 30 {
        return None;
    }

    let (low, high) = estimate.interval?;
    if estimate.value.is_infinite() {
        return Some((low, high));
    }

    let slack = lab::RESOLUTION * estimate.value.abs();
    Some((
        2.0 * low - estimate.value - slack,
        2.0 * high - estimate.value + slack,
    ))
}

#[test]
#[ignore = "slow"]
fn the_order_of_the_replicas_changes_no_metric() {
    let scenarios = Scenarios::any_policy()
        .trials(10..=10)
        .allow(&[
            Feature::Outages,
            Feature::Faults,
            Feature::Failover,
            Feature::Tokens,
        ])
        .allow(&[Feature::Sessions, Feature::PrimaryAfterWrite])
        .sometimes(Feature::PartialQuorums, 30)
        .sometimes(Feature::Caches, 25);

    let mut compared = 0;
    let mut with_faults = 0;
    scenarios.check(45, |sample| {
        let Some(reversed) = reversed(sample) else {
            return;
        };
        let others = reversed.rows();

        for row in sample.rows().iter().filter(|row| row.is_overall()) {
            let other = others.iter().find(|other| other.key == row.key);
            if let Some(other) = other
                && let Some((low, high)) = widened(row.estimate)
                && let Some((other_low, other_high)) = widened(other.estimate)
            {
                assert!(
                    low <= other_high && other_low <= high,
                    "{:?}: {:?}, but reversed {:?}",
                    row.key,
                    row.estimate,
                    other.estimate
                );
                compared += 1;
            }
        }
        with_faults += usize::from(sample.case().namespaces[0].has_faults);
    });

    assert!(compared > 1_000, "only {compared} figures were compared");
    assert!(with_faults > 15, "only {with_faults} scenarios had faults");
}
