//! End-to-end tests for presets and their cards, which compare a real system's published numbers
//! with edgelag's results.

mod cards;
mod settings;

use edgelag_test_support::fixtures::workloads::PREFERENCES;

use crate::edgelag::TestDir;

/// The data set exceeds Vercel's size limit, so the ranking must exclude Vercel even though it
/// would otherwise be fastest.
#[test]
fn system_over_limit_is_not_ranked() {
    let dir = TestDir::empty().file("app.toml", PREFERENCES);
    let text = dir
        .edgelag("run app.toml --on vercel-edge-config,etcd,dynamodb-mrec")
        .run()
        .exits(0)
        .stdout();
    let summary = text.split("\n\n").nth(1).unwrap();
    let lines: Vec<&str> = summary.lines().collect();

    let rejection =
        "With Vercel Global Config, the system does not allow 50 MB of values; the limit is 1 MB";
    assert_eq!(lines[0], rejection);
    assert!(
        lines.len() > 1 && !lines[1..].concat().contains("Vercel"),
        "{text}"
    );
}

/// Restricting Workers KV to a jurisdiction relocates only the backing stores, so most reads should
/// still hit a cache (developers.cloudflare.com/kv/reference/data-location). The commands come from
/// the preset's header comment.
#[test]
#[ignore = "slow"]
fn jurisdiction_keeps_caches() {
    for regions in ["FRA,AMS", "IAD,PDX"] {
        let command = format!("run cards/workers-kv.toml --trials 2 --regions {regions} -q -o out");
        let dir = TestDir::empty().with_cards();
        dir.edgelag(&command).run().exits(0);

        let summary = dir.text("out/summary.csv");
        let (_, cells) = summary.split_once(",kv,*,read,hit_ratio,rate,").unwrap();
        let hit_ratio: f64 = cells.split(',').next().unwrap().parse().unwrap();
        assert!(hit_ratio > 0.9, "{regions}: {hit_ratio}");
    }
}

/// Reading a write back through the same cache fails exactly when the write didn't go through it.
#[test]
fn names_the_assumption_that_decides_a_result() {
    let text = indoc::indoc! {"
        trials = 4
        duration = '10min'
        namespace.kv = { system = 'workers-kv', keys = 100_000 }

        [client.user]
        at = 'FRA'
        arrivals.poisson = '2/s'
        steps = [{ read = 'kv' }, { write = 'kv' }, { read = 'kv', after = '1s' }]
    "};
    let names_it = |options: &str| {
        let dir = TestDir::empty().file("s.toml", text);
        let output = dir.edgelag(&format!("run s.toml{options}")).run().exits(0);
        output
            .unwrapped_stdout()
            .contains("assumed write_through = 0.9")
    };

    assert!(names_it(""));
    assert!(
        !names_it(" --set upper.ttl=1h"),
        "the upper tier can keep an old value"
    );
    assert!(!names_it(" --set write_through=0.9"), "the user set it");
    assert!(
        !names_it(" --set edge.sub_caches=4"),
        "there's another cause"
    );
}
