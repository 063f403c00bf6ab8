//! All errors are reported at once, and misspelt names get the nearest one.

use super::small;
use crate::edgelag::Folder;

/// A misspelt key, an unknown location, an unknown namespace, a missing unit and an unknown metric.
#[test]
fn errors_of_all_kinds_are_reported_at_once() {
    let text = small(&[
        (
            "cache.edge = { ttl = \"2s\" }",
            "cache.edge = { tlt = \"2s\" }",
        ),
        (
            "replicas = [\"FRA\", \"IAD\", \"SIN\"]",
            "replicas = [\"FRA\", \"IDA\", \"SIN\"]",
        ),
        ("namespace = \"kv\"", "namespace = \"vk\""),
        ("horizon = \"22s\"", "horizon = 22"),
        ("seed = 7", "gates = ['stale_rat < 1%']\nseed = 7"),
    ]);
    let errors = Folder::empty()
        .file("s.toml", text)
        .edgelag("check s.toml")
        .run()
        .exits(2)
        .stderr();
    for expected in [
        "unknown metric `stale_rat`",
        "`22` has no unit",
        "unknown location `IDA`",
        "unknown key `tlt`",
        "unknown namespace `vk`",
    ] {
        assert_eq!(
            errors.matches(expected).count(),
            1,
            "{expected} in\n{errors}"
        );
    }
    assert_eq!(errors.matches("error: ").count(), 5, "{errors}");
}

/// Two choices at once, a choice without its value, and values of the wrong type.
#[test]
fn invalid_choices_are_reported_together() {
    let namespace = |name, fields| format!("[namespace.{name}]\nreplicas = [\"FRA\"]\n{fields}\n");
    let text = small(&[])
        + &namespace(
            "c",
            "replication = { gossip = {}, quorum = { r = 1, w = 1 } }\nkeys.popularity.zipf = \"0.99\"",
        )
        + &namespace("d", "replication = \"quorum\"\nkeys.popularity = 3");
    let errors = Folder::empty()
        .file("s.toml", text)
        .edgelag("check s.toml")
        .run()
        .exits(2)
        .stderr();
    for expected in [
        "error: more than one choice",
        "already chosen for `namespace.c.replication`",
        "error: expected a number, found a string",
        "error: the choice `quorum` needs a value",
        "help: write { quorum = … }",
        "found an integer",
    ] {
        assert_eq!(
            errors.matches(expected).count(),
            1,
            "{expected} in\n{errors}"
        );
    }
}

/// `--set`, a sweep and a variant may all name a namespace or a client that does not exist.
#[test]
fn a_misspelt_namespace_in_a_path() {
    let folder = Folder::with_small();
    let ran = folder
        .edgelag("check small.toml --set namespace.vk.cache.edge.ttl=30s --set client.user.at=FRA")
        .run();
    let expected = r"
error: the scenario has no namespace `vk`
 --> --set:1:11
  |
1 | namespace.vk.cache.edge.ttl=30s
  |           ^^
  |
  = help: did you mean `kv`?
";
    let errors = ran.exits(2).stderr();
    assert!(errors.contains(expected.trim_start()), "{errors}");
    assert!(
        errors.contains("error: the scenario has no client `user`"),
        "{errors}"
    );
    for table in [
        "[sweep]\n\"namespace.vk.keys.count\" = [1, 2]\n",
        "[variant.a]\n\"namespace.vk.keys.count\" = 1\n[variant.b]\n",
    ] {
        let folder = Folder::empty().file("s.toml", small(&[]) + table);
        folder
            .edgelag("check s.toml")
            .run()
            .exits(2)
            .says("the scenario has no namespace `vk`");
    }
    // Several settings may add a complete client.
    let added =
        "--set client.b.at=FRA --set client.b.namespace=kv --set client.b.arrivals.poisson=1/s";
    folder
        .edgelag(&format!("check small.toml {added}"))
        .run()
        .exits(0);
}

/// Errors in several settings are reported together.
#[test]
fn errors_in_several_settings() {
    let ran = Folder::with_small()
        .edgelag("check small.toml --set seed=[1 --set trials=")
        .run()
        .exits(2);
    assert_eq!(
        ran.stderr().matches("error: ").count(),
        2,
        "{}",
        ran.stderr()
    );
}

/// The nearest metric, by letters or by a common part; never the list of all metrics.
#[test]
fn unknown_metrics_get_the_nearest_name() {
    for (metric, help) in [
        ("latnecy", "did you mean `latency`?"),
        ("staleness", "did you mean `stale_rate`?"),
        ("read_latency", "did you mean `latency`?"),
        ("xyz", "`edgelag metrics` lists all metrics"),
    ] {
        let text = format!("gates = ['{metric} < 1s']\n{}", small(&[]));
        let ran = Folder::empty()
            .file("s.toml", text)
            .edgelag("check s.toml")
            .run()
            .exits(2)
            .says(help);
        assert!(ran.stderr().lines().count() < 10, "{}", ran.stderr());
    }
}

/// The error once said that the key needs quotes.
#[test]
fn wildcards_in_keys_are_not_supported() {
    let folder = Folder::with_small();
    let errors = folder
        .edgelag("check small.toml --set namespace.kv.cache.*.ttl=30s")
        .run()
        .exits(2)
        .stderr();
    let expected = r"
error: wildcards are not supported in keys
 --> --set:1:20
  |
1 | namespace.kv.cache.*.ttl=30s
  |                    ^
  |
  = help: write each key; to change several keys together, set them in a variant: [variant.NAME]
";
    assert_eq!(errors, expected.trim_start());
}
