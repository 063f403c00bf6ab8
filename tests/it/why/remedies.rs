//! Stale reads with known remedies: `why` tests them, and they work.

use crate::edgelag::Folder;

/// The outcomes of a tested change for all explained reads, and the sentences about them.
fn explained(text: &str, trace: &str, change: &str) -> (Vec<String>, String) {
    let folder = Folder::empty().file("s.toml", text).file("t.csv", trace);
    let output = folder
        .edgelag("why s.toml --format json")
        .run()
        .exits(0)
        .stdout();
    let found: serde_json::Value = serde_json::from_str(&output).unwrap();
    let reads = found["reads"].as_array().unwrap();
    let tried = reads
        .iter()
        .flat_map(|read| read["counterfactuals"].as_array().unwrap());
    let outcomes = tried.filter(|it| it["what"] == change).map(|it| {
        let trials = it["trials"].as_array().unwrap();
        trials.first().unwrap()["outcome"]
            .as_str()
            .unwrap()
            .to_owned()
    });
    (outcomes.collect(), output)
}

/// One key, read 5 times a second and written every 10 s, without network delays.
fn scenario(more: &str) -> String {
    format!(
        "trials = 1\nwarmup = '5s'\nhorizon = '60s'\n\
         locations.own = {{ app = {{}}, db = {{}} }}\nnetwork.rtt.constant = '0s'\n\
         [namespace.kv]\nkeys.count = 1\nreplicas = ['db']\nreplication.single = {{}}\n{more}\n\
         [client.readers]\nat = ['app']\nnamespace = 'kv'\narrivals.poisson = '5/s'\n"
    )
}

const WRITER: &str =
    "[client.writer]\nat = ['db']\nnamespace = 'kv'\narrivals.every = '10s'\nmix.write = 1\n";

#[test]
fn remedies_of_stale_reads_are_tested() {
    let late = "ttl = '1d', stale_while_revalidate = '1d', purge.soft = true";
    let soft = scenario(&format!("cache.edge = {{ {late} }}")) + WRITER;
    // Refreshes fail at once while the replica is down. 100 keys are read once a second each, and
    // each is written every 50 s.
    let outage = scenario("cache.edge = { ttl = '2s', stale_if_error = '1d' }")
        + WRITER
        + "[fault.outage]\nwhat.store-down.namespaces = ['kv']\nat = '30s'\nfor = '20s'\n\
           noticed_after = '0s'\n";
    let outage = outage
        .replace("count = 1", "count = 100")
        .replace("'5/s'", "'100/s'")
        .replace("'10s'", "'500ms'");
    let fed = |source: &str| {
        let source =
            format!("source = {{ namespace = 'db', {source} }}\n[namespace.db]\nkeys.count = 1\n");
        scenario(&(source + "replicas = ['db']\nreplication.single = {}"))
            + &WRITER.replace("'kv'", "'db'")
    };
    let paused = fed("batch = '0s'")
        + "[fault.consumer]\nwhat.changes-paused.namespaces = ['kv']\nat = '20s'\nfor = '25s'\n";
    for (text, change, sentence) in [
        (&soft, "hard_purge", "that a purge had marked as expired"),
        (
            &outage,
            "no_fault",
            "because the replicas were known to be unavailable",
        ),
        (&paused, "no_fault", "Without the fault `consumer`: fresh"),
        (
            &fed("lag.exponential.mean = '3s'"),
            "no_change_lag",
            "Without the lag of the stream of changes: fresh",
        ),
        (
            &fed("batch = '6s'"),
            "change_batch",
            "batch interval of changes",
        ),
    ] {
        let (outcomes, output) = explained(text, "", change);
        assert!(
            outcomes.contains(&"fresh".to_owned()) && output.contains(sentence),
            "{change}: {output}"
        );
    }
}

/// As in `by_hand`: a replica misses a delete, whose tombstone expires before the repair.
#[test]
fn a_lasting_tombstone_keeps_deleted_values_away() {
    let text = "trials = 1\nhorizon = '400s'\nlocations.own = { a = {}, b = {}, c = {} }\n\
                network.rtt.constant = '10ms'\n[namespace.kv]\nkeys.count = 1\n\
                replicas = ['a', 'b', 'c']\n\
                replication.quorum = { r = 3, w = 1, anti_entropy = { every = '100s', fan_out = \
                2, timing = 'in-step', tombstones = '120s' } }\n\
                outages = [{ replicas = ['c'], at = '50s', for = '60s' }]\n[client.users]\n\
                at = ['a', 'b']\nnamespace = 'kv'\ntrace = { file = 't.csv', start = '0' }\n";
    let trace = "time,location,op,key\n10,a,set,x\n60,a,delete,x\n199,a,get,x\n201,a,get,x\n";
    let (outcomes, output) = explained(text, trace, "lasting_tombstones");
    assert_eq!(outcomes, ["fresh"], "{output}");
    assert!(
        output.contains("The tombstone of the delete had expired, so c sent the old value back to"),
        "{output}"
    );
}
