//! Tests the warm-up and duration inferred from a trace.

use indoc::indoc;

use edgelag_test_support::lab::load_with_file;

/// Trace replay adds no warm-up traffic, so the trace must be long enough to warm the caches unless
/// `start = 'cold'`.
#[test]
fn trace_must_cover_cache_warmup() {
    let text = indoc! {r#"
        [namespace.kv]
        replicas = ["FRA"]
        cache.edge.ttl = "100s"
        [client.users]
        at = "FRA"
        trace.file = "t.csv"
    "#};
    let trace = "time,key\n0,a\n999.5,a\n";

    let case = &load_with_file(text, trace).cases[0];
    assert_eq!(case.plan.warmup.as_secs_f64(), 100.0);
    assert_eq!(case.plan.duration.as_secs_f64(), 1000.0);

    let long_ttl = text.replace("100s", "10h");
    let error = edgelag_test_support::lab::try_load(&long_ttl, trace).unwrap_err();
    assert!(error.contains("the caches need 10h to fill"), "{error}");
    load_with_file(&format!("start = 'cold'\n{long_ttl}"), trace);
}
