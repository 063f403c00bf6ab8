//! Tests `why` on thresholds other than staleness, and on races between updates.

use indoc::indoc;

use super::fixes::Fixes;
use crate::edgelag::TestDir;

/// Each of ten edges fetches each key at most once a minute, and one upper cache does so for all of them.
#[test]
#[ignore = "slow"]
fn upper_cache_lowers_origin_load() {
    let text = indoc! {"
        require = ['origin_requests < 1/s', 'staleness.max < 130s']
        locations.edges.top = 10
        namespace.kv = { replicas = ['IAD'], keys = 30, cache.edge.ttl = '60s' }
        client.users = { at = 'edges', reads = '20/s', writes = '1/min' }
    "};
    let fixes = Fixes::with_options(text, "");

    fixes.assert_best("one upper cache");
    assert!(fixes.value("one upper cache", "origin_requests") < 30.0 / 60.0);
    let heading = fixes.json["failed_threshold"]["heading"].as_str().unwrap();
    assert!(heading.starts_with("FAIL: origin requests"), "{heading}");
}

/// The plan belongs to the account, and has a fee.
#[test]
#[ignore = "slow"]
fn paid_plan_lifts_the_limits_of_all_namespaces() {
    let text = indoc! {"
        require = ['write.error_rate < 1%']
        namespace.a = { system = 'workers-kv', keys = 1000, price.list = 'workers-kv-free' }
        namespace.b = { system = 'workers-kv', keys = 1000, price.list = 'workers-kv-free' }
        client.a = { namespace = 'a', at = 'FRA', writes = '3000/d' }
        client.b = { namespace = 'b', at = 'FRA', writes = '3000/d' }
    "};
    let fixes = Fixes::with_options(text, "");

    fixes.assert_best("the paid plan");
    assert_eq!(fixes.value("the paid plan", "cost"), 5.0);
}

/// A slow job that overwrites what an editor saves between the job's get and its put.
const WRITE_RACE: &str = indoc! {"
    namespace.kv = { system = 'workers-kv', keys = 1 }
    client.job = { at = 'DUB', arrivals.every = '4min', mix.update = 1, think = '50s' }
    client.editor = { at = 'DUB', updates = '3/h' }
"};

#[test]
#[ignore = "slow"]
fn write_race_is_not_fixed_by_a_ttl() {
    let fixes = Fixes::with_options(WRITE_RACE, "");

    assert_eq!(fixes.get("TTL")["is_best"], false);
    assert!(fixes.ratio_to_baseline("read again", "lost_updates") < 0.5);
    fixes.assert_best("Durable Objects");
}

#[test]
#[ignore = "slow"]
fn client_selects_its_lost_updates() {
    let text = indoc! {"
        namespace.kv = { replicas = ['IAD'], keys = 1 }
        namespace.other = { replicas = ['IAD'], keys = 1, updates = 'at-owner' }
        client.racing = { namespace = 'kv', at = 'SYD', updates = '1/s' }
        client.safe = { namespace = 'other', at = 'SYD', updates = '1/s' }
    "};
    let dir = TestDir::empty().file("s.toml", text);
    let why = |client: &str| {
        let command = format!("why s.toml --trials 2 --client {client} -o {client}");
        dir.edgelag(&command).run().exits(0).stdout()
    };

    assert!(why("racing").contains("A typical lost update"));
    assert!(why("safe").starts_with("No update of safe was lost"));
}

/// A plan without limits blocks nothing, which is a value and not a missing one.
#[test]
#[ignore = "slow"]
fn paid_plan_passes_a_threshold_on_blocked_time() {
    let text = indoc! {"
        require = ['write.blocked_time < 1h']
        namespace.kv = { system = 'workers-kv', keys = 1000, price.list = 'workers-kv-free' }
        client.users = { at = 'FRA', writes = '3000/d' }
    "};
    Fixes::with_options(text, "").assert_best("the paid plan");
}
