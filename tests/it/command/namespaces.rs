//! Tests running a multi-namespace workload on presets selected with `--on`.

use edgelag_test_support::fixtures::workloads::SHOP;

use crate::edgelag::TestDir;

/// The summary must explain why D1 costs nothing. At 8 reads/s and 1 write/s, a month has 21
/// million reads and 2.6 million writes, and D1's plan includes 25 billion and 50 million,
/// respectively.
#[test]
fn explains_zero_cost() {
    let dir = TestDir::empty().file("shop.toml", SHOP);
    let command = "run shop.toml --on d1-replicas,dynamodb-mrec";
    let summary = dir.edgelag(command).run().exits(0).stdout();

    assert!(
        summary.contains("within the plan's allowance, fee excluded for D1 replicas"),
        "{summary}"
    );
}

#[test]
fn exceeded_limit_names_namespace() {
    let dir = TestDir::empty().file("shop.toml", SHOP);
    let summary = dir
        .edgelag("run shop.toml --on etcd,vercel-edge-config")
        .run()
        .stdout();
    assert!(
        summary.contains(r#"20 MB of values in "settings""#),
        "{summary}"
    );
}

#[test]
fn single_system_run_keeps_comparison_results() {
    let dir = TestDir::empty().file("shop.toml", SHOP);
    for systems in ["etcd,dynamo-quorum", "etcd"] {
        dir.edgelag(&format!("run shop.toml --on {systems}"))
            .run()
            .exits(0);
    }
    assert_eq!(
        dir.file_names("results"),
        ["shop-on-etcd", "shop-on-systems"]
    );
}
