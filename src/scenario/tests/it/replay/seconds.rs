//! Traces whose times are whole seconds.

use indoc::indoc;

use edgelag_test_support::lab::load_with_file;

/// 1,000 reads of two keys at one location: at most two of them miss because the cache starts
/// empty. Where purges renew the entries, the others miss as often as in a long run, however long
/// the TTL is.
#[test]
fn purged_caches_need_no_long_run() {
    let text = indoc! {r#"
        trials = 2
        duration = "1000s"
        [namespace.kv]
        replicas = ["FRA"]
        replication.single = {}
        cache.edge = { ttl = "10h"PURGE }
        [client.users]
        at = "FRA"
        namespace = "kv"
        trace = { file = "t.csv" }
    "#};

    let mut trace = "time,key,op\n".to_owned();
    for second in 0..1000 {
        let key = second % 2;
        let op = if second % 9 == 0 { "set" } else { "get" };
        trace += &format!("{second}.5,{key},{op}\n");
    }

    for (purge, warned) in [("", true), (r#", purge = { delay = "50ms" }"#, false)] {
        let warnings = load_with_file(&text.replace("PURGE", purge), &trace).warnings();
        let is_about_misses =
            |warning: &String| warning.contains("reads miss more often than in a long run");
        assert_eq!(warnings.iter().any(is_about_misses), warned, "{warnings:?}");
    }
}
