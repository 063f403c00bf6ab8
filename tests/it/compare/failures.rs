//! Failures forbid verdicts: a system that answers fewer operations is not called better.

use super::{HEADER, cells, with};
use crate::edgelag::Folder;

/// The primary is down for twelve of twenty seconds. Its backups answer all reads, and hardly any
/// is stale, because most writes fail.
const DEAD_PRIMARY: &str = r#"
[fault.iad]
what.site-down.at = ["IAD"]
at = "6s"
for = "12s"
[variant.quorum]
[variant.primary]
"namespace.kv.cache" = {}
"namespace.kv.replication" = { primary-backup = { primary = "IAD" } }
"#;

#[test]
fn a_dead_primary_does_not_win() {
    let folder = Folder::empty().file("s.toml", with(DEAD_PRIMARY));
    let text = folder.edgelag("run s.toml -v").run().exits(0).stdout();
    let rows = cells(&folder.text("results/s/comparison.csv"), HEADER);
    let row = |op: &str, metric: &str| {
        let found = rows
            .iter()
            .find(|row| row[1] == "*" && (&*row[2], &*row[3]) == (op, metric));
        found.unwrap_or_else(|| panic!("no row {op} {metric}"))
    };
    assert_eq!(row("write", "availability")[13], "a better");
    // The primary has the better values, but no verdict.
    for (op, metric, sign) in [("read", "stale_rate", -1.0), ("*", "useful", 1.0)] {
        let (row, difference) = (row(op, metric), row(op, metric)[10].parse::<f64>().unwrap());
        assert!(difference * sign > 0.0, "{row:?}");
        assert!(row[13].starts_with("differ; b answers only "), "{row:?}");
        assert!(row[13].ends_with(" % of the writes"), "{row:?}");
    }
    assert!(!text.contains("primary better"), "{text}");
    let stale = text
        .lines()
        .find(|line| line.starts_with("  stale reads: quorum higher by "));
    assert!(
        stale.is_some_and(|line| line.contains("; primary answers only ")),
        "{text}"
    );
    assert!(
        folder
            .text("results/s/report.html")
            .contains("; primary answers only ")
    );
}

/// The primary fails as above, but its reads come from caches that keep entries longer than the
/// run. Fewer writes make its reads fresher, not staler, so the quorum is better whatever share of
/// writes fails.
#[test]
fn failed_writes_do_not_excuse_stale_reads() {
    let cached = DEAD_PRIMARY.replace(
        "[variant.primary]\n\"namespace.kv.cache\" = {}",
        "\"namespace.kv.cache\" = {}\n[variant.primary]\n\
         \"namespace.kv.cache\" = { edge = { ttl = \"1h\" } }",
    );
    let folder = Folder::empty().file("s.toml", with(&cached));
    folder.edgelag("run s.toml").run().exits(0);
    let rows = cells(&folder.text("results/s/comparison.csv"), HEADER);
    let verdict = |op: &str, metric: &str| {
        let found = rows
            .iter()
            .find(|row| row[1] == "*" && (&*row[2], &*row[3]) == (op, metric));
        found.map(|row| row[13].clone())
    };
    assert_eq!(
        verdict("write", "availability").as_deref(),
        Some("a better")
    );
    assert_eq!(verdict("read", "stale_rate").as_deref(), Some("a better"));
}

/// By hand: the link is down for a third of the time, and so an open loop loses about as many of
/// its reads. A closed loop asks only ten times in each time-out, so it loses hardly any, although
/// its users get no answer either.
#[test]
fn a_closed_loop_does_not_win_an_outage() {
    let scenario = "trials = 3\nhorizon = '30s'\nlocations.own = { app = {}, db = {} }\n\
                    network.rtt.constant = '1ms'\n\
                    namespace.kv = { keys.count = 10, replicas = ['db'], replication.single = \
                    {}, timeout = '2s' }\nclient.app = { at = 'app', namespace = 'kv', \
                    arrivals.poisson = '500/s' }\n\
                    fault.f = { what.link-down = { from = 'app', to = 'db' }, at = '10s', for = \
                    '10s' }\n[variant.open]\n[variant.closed]\n\
                    'client.app.arrivals' = { closed = { clients = 10, think = '19ms' } }\n";
    let text = Folder::empty()
        .file("s.toml", scenario)
        .edgelag("run s.toml -v")
        .run()
        .exits(0)
        .stdout();
    assert!(
        text.starts_with("Not ranked, because closed loops ask less during faults: closed\n"),
        "{text}"
    );
    assert!(
        !text.contains("better by") && !text.contains("are answered by"),
        "{text}"
    );
}

/// The list for Redis has no price for traffic to users (`edgelag list prices elasticache-redis`).
#[test]
fn the_cheapest_system_says_if_its_traffic_has_no_price() {
    for (egress, is_partial) in [("", true), (", egress.each_gb = 0.09", false)] {
        let variants = format!(
            "[variant.a.namespace.kv]\nprice = {{ list = 'elasticache-redis'{egress} }}\n\
             [variant.b.namespace.kv]\nprice.base_per_month = 9000\n"
        );
        let folder = Folder::empty().file("s.toml", with(&variants));
        let text = folder.edgelag("run s.toml").run().exits(0).sentences();
        assert!(text.contains("Cheapest: a, "), "{text}");
        assert_eq!(
            text.contains("traffic to users has no price"),
            is_partial,
            "{text}"
        );
    }
}
