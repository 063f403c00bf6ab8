//! Traces whose times are whole seconds.

use indoc::indoc;

use crate::edgelag::Folder;
use crate::lab::{first_history, load_with_file};

/// By hand: each second has a write and nine reads in Singapore. A write in Singapore commits after
/// 10 ms and reaches the backup there after 270 ms. In whole seconds, no read begins in this
/// period; if they are spread, those after 100 and 200 ms do. A write in Frankfurt commits at once
/// and reaches the backup after 260 ms. In whole seconds, all reads begin in this period.
#[test]
fn rows_of_a_second_are_spread() {
    let text = indoc! {r#"
        trials = 2
        horizon = "200s"
        network.rtt.constant = "20ms"
        [namespace.kv]
        replicas = ["FRA", "SIN"]
        replication.primary-backup = { primary = "FRA", lag = "250ms" }
        [client.users]
        at = ["SIN", "FRA"]
        namespace = "kv"
        trace = { file = "t.csv", start = "0"MORE }
    "#};

    let spread = r#", resolution = "1s""#;
    let exact = r#", resolution = "0s""#;
    for (writer, more, stale) in [
        ("SIN", exact, 0),
        ("SIN", spread, 2 * 200),
        ("SIN", "", 2 * 200),
        ("FRA", exact, 9 * 200),
        ("FRA", spread, 2 * 200),
        ("FRA", "", 2 * 200),
    ] {
        let mut trace = "time,key,op,location\n".to_owned();
        for second in 0..200 {
            trace += &format!("{second},a,set,{writer}\n");
            for _ in 0..9 {
                trace += &format!("{second},a,get,SIN\n");
            }
        }

        let folder = Folder::empty()
            .file("case.toml", text.replace("MORE", more))
            .file("t.csv", trace.clone());
        let warned = folder.edgelag("check case.toml").run().exits(0).stderr();
        assert_eq!(
            warned.contains("are multiples of 1 s"),
            more.is_empty(),
            "{warned}"
        );
        assert!(!warned.contains("ends after"), "{warned}");

        let longer = folder
            .edgelag("check case.toml")
            .set("horizon=500s")
            .run()
            .exits(0)
            .stderr();
        assert!(
            longer.contains("`t.csv` ends after 200 s, but the horizon is 500 s"),
            "{longer}"
        );

        let scenario = load_with_file(&text.replace("MORE", more), &trace);
        let history = first_history(&scenario.cases[0]);
        assert_eq!(super::stale_reads(&history), stale, "{writer} {more}");
    }
}

/// 1,000 reads of two keys at one location: at most two of them miss because the cache starts
/// empty. Where purges renew the entries, the others miss as often as in a long run, however long
/// the TTL is.
#[test]
fn purged_caches_need_no_long_run() {
    let text = indoc! {r#"
        trials = 2
        horizon = "1000s"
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
