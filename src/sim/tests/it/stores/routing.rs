//! Tests how reads are routed to replicas.

use indoc::{formatdoc, indoc};

use edgelag_model::case::FlowFailure;
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::generator::{Feature, GeneratedScenario, Scenarios};
use edgelag_test_support::lab::{self, CaseResult, TRIALS, agrees_within};

/// Asserts that `estimate` is within four standard errors of `expected`. Unless `expected` is below
/// 0.01, the relative error is also capped at 6%, so a noisy estimate can't pass trivially.
#[track_caller]
fn assert_agrees(label: &str, estimate: IntervalEstimate, expected: f64) {
    agrees_within(0.06, label, estimate, expected, 0.0);
}

/// Builds a scenario with a client that is a 1 ms round trip from each of three replicas. Each of
/// the 100 keys is written 0.1 times per second.
fn equidistant_scenario(replicas: &str, replication: &str) -> String {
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

const REPLICA_ORDERS: [&str; 2] = ["['primary', 'r1', 'r2']", "['r1', 'r2', 'primary']"];

/// Returns the stale rate at a follower with 1 s of lag: the probability that a key was written in
/// the last second. Ignoring the round trip causes a 0.05% relative error.
fn follower_stale_rate() -> f64 {
    1.0 - (-0.1_f64).exp()
}

fn primary_backup_policy(read_from: &str) -> String {
    format!("primary-backup = {{ primary = 'primary', lag = '1s', read_from = '{read_from}' }}")
}

/// Followers serve 2/3 of reads, so the stale rate is 6.3% for either replica order.
#[test]
#[ignore = "slow"]
fn equidistant_replicas_split_reads() {
    let consensus = "consensus = { leader = 'primary', reads = 'local', commit_notice = '1s' }";
    for replication in [primary_backup_policy("nearest").as_str(), consensus] {
        for order in REPLICA_ORDERS {
            let result = lab::run(&equidistant_scenario(order, replication));
            assert_agrees(
                order,
                result.read("stale_rate", "rate"),
                2.0 / 3.0 * follower_stale_rate(),
            );
            assert_agrees(order, result.read("primary_reads", "rate"), 1.0 / 3.0);
        }
    }
}

/// The stale rate must be 2/3 of a follower's. A read can be stale only if another replica accepted
/// the key's latest write, which supersedes all earlier ones.
#[test]
fn equidistant_primaries_split_writes() {
    let result = lab::run(&equidistant_scenario(
        REPLICA_ORDERS[0],
        "multi-primary.lag = '1s'",
    ));
    assert_agrees(
        "stale",
        result.read("stale_rate", "rate"),
        2.0 / 3.0 * follower_stale_rate(),
    );
}

/// The client is colocated with the primary, so `nearest` reads are never stale. Backups still
/// serve 2/3 of `random` reads and all `random-backup` reads.
#[test]
#[ignore = "slow"]
fn random_reads_ignore_distance() {
    for (read_from, backup_fraction) in [
        ("nearest", 0.0),
        ("random", 2.0 / 3.0),
        ("random-backup", 1.0),
    ] {
        let text = equidistant_scenario(REPLICA_ORDERS[1], &primary_backup_policy(read_from))
            .replace("at = 'app'", "at = 'primary'");
        let result = lab::run(&text);
        assert_agrees(
            read_from,
            result.read("stale_rate", "rate"),
            backup_fraction * follower_stale_rate(),
        );
        assert_agrees(
            read_from,
            result.read("primary_reads", "rate"),
            1.0 - backup_fraction,
        );
    }
}

/// The outage is detected during warmup, so all measured reads are spread over the surviving
/// replicas.
#[test]
#[ignore = "slow"]
fn random_reads_skip_down_replicas() {
    for (read_from, down, primary_fraction) in [
        ("random", "['r1']", 0.5),
        ("random-backup", "['r1']", 0.0),
        ("random-backup", "['r1', 'r2']", 1.0),
    ] {
        let text = equidistant_scenario(REPLICA_ORDERS[0], &primary_backup_policy(read_from))
            + &format!("[fault.outage]\nwhat.replica-down.at = {down}\nstart = '1s'\nfor = '1h'");
        let result = lab::run(&text);
        assert_agrees(down, result.read("primary_reads", "rate"), primary_fraction);
        assert_agrees(down, result.availability("read"), 1.0);
    }
}

/// Writes commit at `primary` and `r2` after 1 ms but take another second to reach `r1`. Read
/// responses all arrive simultaneously, so fair tie-breaking gives each replica a third of the
/// reads.
#[test]
#[ignore = "slow"]
fn response_ties_are_broken_evenly() {
    let slow_link = "network.link = [{ from = 'app', to = 'r1', legs.write_request = '1s' }]\n";
    for replication in [
        "stores = { ack = 'first', read = 'race' }",
        "stores = { ack = 'first', read = 'nearest' }",
        "quorum = { r = 1, w = 1, coordinator = 'local' }",
        "quorum = { r = 1, w = 1, coordinator = 'local', reads_to = 'nearest' }",
    ] {
        let result = lab::run(
            &(slow_link.to_owned() + &equidistant_scenario(REPLICA_ORDERS[1], replication)),
        );
        assert_agrees(
            replication,
            result.read("stale_rate", "rate"),
            follower_stale_rate() / 3.0,
        );
    }
}

/// Builds a scenario where users write from `write_at` and read back at backup `r`, which trails
/// primary `p` by `lag`. There are enough users and keys that flows rarely collide.
fn read_back_scenario(write_at: &str, lag: &str, after: &str, extra: &str) -> String {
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
        at = '{write_at}'
        arrivals.poisson = '20/s'
        steps = [{{ write = 'db', session = 'user' }}, {{ read = 'db', at = 'r', session = 'user', after = {after} }}]
        {extra}
    "}
}

const WITHIN_TEN_SECONDS: &str = "{ uniform = { min = '0s', max = '10s' } }";

/// The staleness metric must include `r`, even though `r` serves only read-backs. Each write
/// reaches `r` 3 s plus half a round trip after the commit.
#[test]
fn read_back_location_counts_toward_visibility() {
    let result = lab::run(&read_back_scenario("p", "3s", "'100ms'", ""));

    lab::agrees_within_resolution("p99", result.read("staleness", "p99"), 3.0005);
    assert_agrees("stale", result.missed_own_writes(), 1.0);
}

/// Read-back delays are uniform over 10 s. Reads inside the `primary_after_write` window go to the
/// primary. Later ones are stale until the 5 s lag has elapsed.
#[test]
fn reads_stick_to_primary_after_write() {
    for (window, primary_fraction, stale) in [("0s", 0.0, 0.5), ("2s", 0.2, 0.3), ("6s", 0.6, 0.0)]
    {
        let setting = format!("primary_after_write = '{window}'");
        let result = lab::run(&read_back_scenario("r", "5s", WITHIN_TEN_SECONDS, &setting));

        assert_agrees(window, result.missed_own_writes(), stale);
        assert_agrees(
            window,
            result.read("primary_reads", "rate"),
            primary_fraction,
        );
    }
}

/// Each of 20 users writes 0.5 times per second, so a read falls within 2 s of its user's last
/// write with probability 1 − e⁻¹. Those reads bypass the caches and go to the primary, regardless
/// of key. No other read reaches the primary.
#[test]
#[ignore = "slow"]
fn recent_writer_bypasses_caches() {
    let text = equidistant_scenario(REPLICA_ORDERS[0], &primary_backup_policy("random-backup"))
        .replace(
            "[namespace.db]",
            indoc! {"
            sessions.users = 20
            primary_after_write = '2s'
            [namespace.db]
            cache = { local.ttl = '1h', edge.ttl = '1h' }"},
        );
    let result = lab::run(&text);

    let primary_fraction =
        result.fraction(|counters| (counters.all.routing.at_primary.hits, lab::reads(counters)));
    assert_agrees("at the primary", primary_fraction, 1.0 - (-1.0_f64).exp());
}

/// `r1` is promoted during warmup. The only user writes constantly, so every read should go to the
/// new primary and succeed.
#[test]
#[ignore = "slow"]
fn primary_after_write_follows_promotion() {
    let replication = "primary-backup = { primary = 'primary', lag = '1s', promote_after = '1s' }";
    let text = equidistant_scenario(REPLICA_ORDERS[0], replication).replace(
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
    let result = lab::run(&text);

    assert_agrees("at the primary", result.read("primary_reads", "rate"), 1.0);
    assert_agrees("answered", result.availability("read"), 1.0);
}

fn run_with_token(when_behind: &str) -> CaseResult {
    let token = format!("[namespace.db.token]\nwhen_behind = '{when_behind}'");
    lab::run(&read_back_scenario("r", "5s", WITHIN_TEN_SECONDS, &token))
}

/// Only `safe`, the flow's second namespace, uses a token. The `safe` read waits 5 s for its write
/// to replicate, while the `plain` read misses its write.
#[test]
fn flow_tokens_are_per_namespace() {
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

/// A write reaches the backup 5 s after the user gets the ack. Read-back delays are uniform over 10
/// s, so the metrics must show half the reads either waiting (2.5 s on average) or going to the
/// primary.
#[test]
fn metrics_report_token_cost() {
    let waiting = run_with_token("wait");
    assert_agrees("waiting", waiting.read("waiting_reads", "rate"), 0.5);
    assert_agrees("wait", waiting.read("read_wait", "mean"), 2.5);
    assert_agrees("at the primary", waiting.read("primary_reads", "rate"), 0.0);

    let redirected = run_with_token("primary");
    assert_agrees("waiting", redirected.read("waiting_reads", "rate"), 0.0);
    assert_agrees(
        "at the primary",
        redirected.read("primary_reads", "rate"),
        0.5,
    );
}

/// Followers learn about commits 1 s after the leader does. Instead of returning stale data, they
/// block a read at least until they have the key's latest write.
#[test]
fn follower_reads_wait() {
    let follower = "consensus = { leader = 'primary', reads = 'follower', commit_notice = '1s' }";
    let text = equidistant_scenario(REPLICA_ORDERS[0], follower)
        .replace("keys.count = 100", "keys.count = 1");
    let result = lab::run(&text);

    // At 10 writes/s, followers are almost always behind. The latest write is 0.1 s old on average.
    assert_agrees("waiting", result.read("waiting_reads", "rate"), 2.0 / 3.0);
    agrees_within(0.01, "wait", result.read("read_wait", "mean"), 0.9, 0.002);
}

#[track_caller]
fn assert_rejects_primary_after_write(replication: &str, clients: &str, reason: &str) {
    let text = equidistant_scenario(REPLICA_ORDERS[0], replication).replace(
        "mix = { write = 0.1, read = 0.9 }",
        &format!("{clients}\nprimary_after_write = '2s'"),
    );
    let error = lab::try_load(&text, "").unwrap_err();
    let expected = format!("`primary_after_write` {reason}");
    assert!(error.contains(&expected), "{error}");
}

#[test]
fn primary_after_write_requires_writing_users_and_primary() {
    let writers = "mix.write = 1\nsessions.users = 1";
    let past = "consensus = { leader = 'primary', reads.past = '5s' }";

    assert_rejects_primary_after_write(
        &primary_backup_policy("nearest"),
        "mix.write = 1",
        "needs `sessions` or `steps`, but these clients have neither",
    );
    assert_rejects_primary_after_write(
        &primary_backup_policy("nearest"),
        "sessions.users = 1",
        "has no effect: these clients have no writes",
    );
    assert_rejects_primary_after_write(
        "multi-primary = {}",
        writers,
        "needs a policy with a primary or a leader",
    );
    assert_rejects_primary_after_write(past, writers, "does not help with `reads.past`");
}

/// Returns `sample` with its replica list reversed, or `None` if order matters. When a quorum has
/// fewer copies than replicas, the order determines the ring and the fallback replicas.
fn with_reversed_replicas(sample: &GeneratedScenario) -> Option<GeneratedScenario> {
    const COPIES: &str = "namespace.kv.replication.quorum.n";

    let mut replicas = sample.locations("namespace.kv.replicas");
    if sample.has(COPIES) && sample.number(COPIES) < replicas.len() as u64 {
        return None;
    }
    replicas.reverse();
    Some(sample.with(&format!("namespace.kv.replicas = {replicas:?}")))
}

/// Doubles the confidence interval's width, since 95% intervals would produce false positives
/// across thousands of comparisons.
///
/// Returns `None` if there is no interval or there are fewer than 30 observations, as when most
/// operations time out.
fn widened_interval(estimate: IntervalEstimate) -> Option<(f64, f64)> {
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
fn replica_order_does_not_affect_metrics() {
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
        let Some(reversed) = with_reversed_replicas(sample) else {
            return;
        };
        let reversed_rows = reversed.rows();

        for row in sample.rows().iter().filter(|row| row.is_overall()) {
            let other = reversed_rows.iter().find(|other| other.key == row.key);
            if let Some(other) = other
                && let Some((low, high)) = widened_interval(row.estimate)
                && let Some((other_low, other_high)) = widened_interval(other.estimate)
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
