//! An answer names the assumptions of a preset that decide its figures, and no others.
//!
//! Fastly publishes neither how long a write takes to replace the copies of a key, nor their TTL.
//! Its preset assumes a purge after about 1 s, and a TTL of 5 min.

use indoc::formatdoc;

use super::answer_to;
use crate::edgelag::Folder;

/// A user reads a key, replaces it, and reads it again 3 s later.
const READ_BACK: &str = r#"
extends = "cards/fastly-kv.toml"
trials = 2

[client.users]
at = ["IAD"]
reads = "4/s"
writes = "0/s"

[client.editors]
at = ["IAD"]
arrivals.poisson = "1/s"
steps = [{ update = "kv" }, { read = "kv", after = "3s" }]
sessions.users = 10

[namespace.kv]
keys = { count = 10_000, popularity = "uniform" }
"#;

const PURGE_DELAY: &str =
    "staleness depends on the purge delay, which the preset assumes for lack of data.";

/// The warning that begins with a clause such as `cost depends on the prices`.
fn warning(clause: &str) -> String {
    format!("{clause}, which the preset assumes for lack of data.")
}

/// A scenario that only shortens a preset.
fn preset(name: &str) -> String {
    format!("extends = 'cards/{name}.toml'\ntrials = 2\n")
}

/// The warnings that name assumptions behind a subject such as `staleness`.
#[track_caller]
fn assumed(subject: &str, scenario: &str, options: &str) -> Vec<String> {
    let mut warnings = answer_to(scenario, options, 0).warnings;
    warnings.retain(|warning| warning.contains("lack of data") && warning.contains(subject));
    warnings
}

/// The TTL is assumed, too, but purges end it early.
#[test]
fn the_time_that_makes_reads_stale_is_named_first() {
    assert_eq!(answer_to(READ_BACK, "", 0).warnings[0], PURGE_DELAY);
}

#[test]
fn without_purges_the_ttl_decides() {
    let scenario = format!("{READ_BACK}cache.edge.purge = 'off'\n");
    assert_eq!(
        assumed("staleness", &scenario, ""),
        [warning("staleness depends on the TTL (5 min)")]
    );
}

/// Not even if it equals that of the preset.
#[test]
#[ignore = "slow"]
fn a_value_of_the_user_is_no_assumption() {
    let in_file =
        format!("{READ_BACK}cache.edge.purge.delay.lognormal = {{ median = '1s', sigma = 0.5 }}\n");
    assert_eq!(assumed("staleness", &in_file, ""), [""; 0]);

    let without_purges = format!("{READ_BACK}cache.edge.purge = 'off'\n");
    assert_eq!(
        assumed("staleness", &without_purges, "--set ttl=5min"),
        [""; 0]
    );
    assert_eq!(
        assumed("staleness", &without_purges, "--vary ttl=1s,5min"),
        [""; 0]
    );
}

/// Lost purges leave old values for the user's TTL of 60 s, beside which a few seconds are little.
#[test]
fn an_assumption_that_hardly_matters_is_not_named() {
    let scenario = format!("{READ_BACK}cache.edge = {{ ttl = '60s', purge.loss = '50%' }}\n");
    assert_eq!(assumed("staleness", &scenario, ""), [""; 0]);
}

/// An entry that lives for 100 ms expires before its purge arrives.
#[test]
fn a_sweep_names_the_settings_in_which_the_assumption_decides() {
    assert_eq!(
        assumed("staleness", READ_BACK, "--vary ttl=100ms,60s"),
        [format!("with TTL 60 s, {PURGE_DELAY}")]
    );
}

#[test]
fn a_comparison_names_the_system_that_assumes() {
    assert_eq!(
        assumed("staleness", READ_BACK, "--on fastly-kv,etcd"),
        [format!("with Fastly KV, {PURGE_DELAY}")]
    );
}

#[test]
fn a_variant_that_replaces_the_value_assumes_nothing() {
    let variants = formatdoc! {"
        {READ_BACK}[variant.as-it-is]
        [variant.known]
        namespace.kv.cache.edge.purge.delay.constant = '10ms'
    "};
    assert_eq!(
        assumed("staleness", &variants, ""),
        [format!(r#"with "as-it-is", {PURGE_DELAY}"#)]
    );
}

/// A write in Washington takes the assumed service time there. From Singapore, the way there takes
/// ten times as long.
#[test]
#[ignore = "slow"]
fn a_goal_on_latency_names_what_takes_most_of_the_time() {
    let options = "--require write.p50<1s";
    let near = READ_BACK.replace("{ update =", "{ write =");
    assert_eq!(
        assumed("write latency", &near, options),
        [warning("write latency depends on the service times")]
    );

    let far = near.replace("IAD", "SIN");
    assert_eq!(
        assumed("write latency", &far, options),
        [warning("write latency depends on the replica locations")]
    );

    // An update in Washington takes two service times, and no distance.
    let of_updates = assumed("write latency", READ_BACK, options);
    assert!(!of_updates.concat().contains("locations"), "{of_updates:?}");
}

/// Cloudflare publishes how long reads take, but no time for a put.
#[test]
#[ignore = "slow"]
fn a_plain_run_says_that_the_time_of_writes_is_assumed() {
    let puts = "client.users.mix = { read = 0.999, write = 0.001 }\n\
                namespace.kv.keys.count = 10_000";
    assert_eq!(
        assumed("write latency", &(preset("workers-kv") + puts), ""),
        [warning("write latency depends on the service times")]
    );
}

fn why_in_one_line(folder: &Folder, arguments: &str) -> String {
    let text = folder
        .edgelag(&format!("why {arguments}"))
        .run()
        .exits(0)
        .stdout();
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// The text that a results folder stores has no comments, and no longer names the preset.
#[test]
#[ignore = "slow"]
fn why_names_the_assumptions_and_advises_no_change_of_the_service() {
    let folder = Folder::empty().file("s.toml", READ_BACK);
    folder.edgelag("run s.toml -q -o out").run().exits(0);
    for source in ["s.toml -o other --namespace kv", "out --namespace kv"] {
        let text = why_in_one_line(&folder, source);
        let sentence = PURGE_DELAY.replace("staleness", "Staleness");
        assert!(text.contains(&sentence), "{text}");
        assert!(!text.contains("--set"), "{text}");
    }

    let delay = "--set namespace.kv.cache.edge.purge.delay";
    let text = why_in_one_line(
        &folder,
        &format!("out --namespace kv -o part {delay}.lognormal.sigma=0.6"),
    );
    assert!(text.contains("the preset assumes"), "{text}");
    let text = why_in_one_line(
        &folder,
        &format!("out --namespace kv -o whole {delay}.constant=4s"),
    );
    assert!(!text.contains("assume"), "{text}");
}

#[test]
fn the_rest_of_a_distribution_stays_assumed() {
    let options = "--set replay_lag.lognormal.sigma=1";
    assert_eq!(
        assumed("staleness", &preset("mysql-replicas"), options),
        [warning("staleness depends on the replication lag")]
    );
}

/// Without the assumed time to replay, reads are stale for at most 119 ms. Its p99 is only 100 ms,
/// but the longest of thousands is several times that, and grows with the number of trials.
#[test]
#[ignore = "slow"]
fn a_maximum_is_held_against_the_longest_of_as_many_lags() {
    for (name, trials) in [
        ("postgres-async", 5),
        ("postgres-sync", 2),
        ("postgres-sync", 5),
    ] {
        assert_eq!(
            assumed("staleness", &preset(name), &format!("--trials {trials}")),
            [warning("staleness depends on the replication lag")],
            "{name}, {trials} trials"
        );
    }
}

/// The assumed lag has a median of 5 s, and a p99 of 4 min.
#[test]
fn a_median_is_held_against_a_usual_lag() {
    let options = "--require staleness.p50<1min";
    assert_eq!(
        assumed("staleness", &preset("s3-replication"), options),
        [warning("staleness depends on the replication lag")]
    );
}

/// Purges end all entries within about a second, so the assumed TTL of an hour has no effect.
#[test]
#[ignore = "slow"]
fn a_purge_that_is_on_its_way_at_the_end_does_not_blame_the_ttl() {
    let answer = answer_to("extends = 'cards/fb-memcache.toml'", "", 0);
    assert_eq!(answer.warnings, [PURGE_DELAY]);
}

#[test]
#[ignore = "slow"]
fn a_shape_below_a_published_bound_is_assumed() {
    for name in ["vercel-edge-config", "gcore-fastedge", "deno-kv"] {
        assert_eq!(
            assumed("staleness", &preset(name), ""),
            [warning("staleness depends on the replication lag")],
            "{name}"
        );
    }
}

/// Alibaba does not say how many purges are lost. Their entries stay for up to 300 s.
#[test]
#[ignore = "slow"]
fn lost_purges_are_named_if_entries_outlast_the_others() {
    let scenario = formatdoc! {"
        {}duration = '20min'
        [client.users]
        arrivals.poisson = '5/s'
        mix = {{ read = 0.9, write = 0.1 }}
        [namespace.kv]
        keys = {{ count = 300, popularity = 'uniform' }}
        cache.edge.purge.delay.constant = '1s'
    ",
    preset("alibaba-esa")};
    let warnings = assumed("staleness", &scenario, "").concat();
    assert!(warnings.contains("share of lost purges"), "{warnings}");

    let warnings = assumed("staleness", &scenario, "--set purge.loss=0.05").concat();
    assert!(!warnings.contains("lost purges"), "{warnings}");
}

/// A few writes follow one another more closely than the clocks of their clients agree.
#[test]
#[ignore = "slow"]
fn lost_writes_name_the_skew_of_clocks() {
    let scenario = "extends = 'cards/cassandra-local-quorum.toml'";
    let warnings = assumed("lost writes", scenario, "").concat();
    assert!(warnings.contains("depend on the clock skew"), "{warnings}");
}

/// Nearly all of the bill is for the assumed eight servers of each node.
#[test]
#[ignore = "slow"]
fn a_bill_for_servers_names_their_number() {
    let scenario = preset("cassandra-local-quorum");
    let goal = "--require cost<2000USD";
    assert_eq!(
        assumed("cost", &scenario, goal),
        [warning(
            "cost depends on the server capacity and price list"
        )]
    );
    assert_eq!(
        assumed("cost", &scenario, &format!("{goal} --set servers=4")),
        [warning("cost depends on the price list")]
    );
}

/// Only the price of storage is assumed. The first 12.5 GB are free; 1 TB costs 500 USD.
#[test]
#[ignore = "slow"]
fn a_price_is_named_only_if_its_item_is_large() {
    let scenario = preset("dynamodb-gsi");
    assert_eq!(assumed("cost", &scenario, "--require cost<200USD"), [""; 0]);

    let large = formatdoc! {"
        {scenario}duration = '20s'
        client.users.arrivals.poisson = '1/s'
        namespace.kv.keys = {{ count = 10_000_000, size.constant = '100kB' }}
    "};
    assert_eq!(
        assumed("cost", &large, "--require cost<2000USD"),
        [warning("cost depends on the prices")]
    );
}

/// The assumed 16 servers take 100 ms for a read, so 112 reads a second use 70 % of them.
#[test]
fn a_high_load_names_the_servers_before_they_are_saturated() {
    let scenario = formatdoc! {"
        {}namespace.kv.service.read = '100ms'
        [client.users]
        at = ['IAD']
        arrivals.poisson = '224/s'
        mix = {{ read = 1, write = 0 }}
    ",
    preset("mysql-replicas")};
    let of_load = |options| assumed("server load", &scenario, options);
    let expected = warning("server load depends on the server capacity");

    assert_eq!(of_load(""), [expected.as_str()]);
    assert_eq!(of_load("--set poisson=20/s"), [""; 0]);
    assert!(
        of_load("--vary poisson=20/s,224/s --trials 6")
            .concat()
            .ends_with(&expected)
    );
}
