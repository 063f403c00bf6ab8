//! A workload with several namespaces, on presets and with options.

use edgelag_test_support::fixtures::workloads::SHOP;

use crate::edgelag::Folder;

/// By hand: 8 reads and 1 write per second are 21 and 2.6 million a month. D1 includes 25,000 and
/// 50 million.
#[test]
fn a_cost_of_zero_is_explained() {
    let folder = Folder::empty().file("shop.toml", SHOP);
    let command = "run shop.toml --on d1-replicas,dynamodb-mrec";
    let summary = folder.edgelag(command).run().exits(0).stdout();

    assert!(
        summary.contains("within the plan's allowance, fee excluded for D1 replicas"),
        "{summary}"
    );
}

#[test]
fn an_exceeded_limit_names_its_namespace() {
    let folder = Folder::empty().file("shop.toml", SHOP);
    let summary = folder
        .edgelag("run shop.toml --on etcd,vercel-edge-config")
        .run()
        .stdout();
    assert!(
        summary.contains(r#"20 MB of values in "settings""#),
        "{summary}"
    );
}

#[test]
fn one_system_does_not_replace_the_results_of_a_comparison() {
    let folder = Folder::empty().file("shop.toml", SHOP);
    for systems in ["etcd,dynamo-quorum", "etcd"] {
        folder
            .edgelag(&format!("run shop.toml --on {systems}"))
            .run()
            .exits(0);
    }
    assert_eq!(folder.names("results"), ["shop-on-etcd", "shop-on-systems"]);
}
