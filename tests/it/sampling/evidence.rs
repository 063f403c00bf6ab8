//! What the results of a sample claim to know, and what the commands say about it.

use serde_json::Value;

use crate::answers::{answer_to, stored_answer};
use crate::edgelag::{Folder, SMALL};
use crate::lab;

/// Each key is read once in 10 s, so no read is thinned, and all have about the same weight.
const UNIFORM: &str = r#"
    horizon = "1h"
    trials = 4
    sample = 10_000
    [namespace.kv]
    keys.count = 1_000_000
    replicas = ["IAD"]
    replication.single = {}
    [client.users]
    namespace = "kv"
    at = "FRA"
    arrivals.poisson = "100000/s"
    mix = { read = 1 }
    timeout = "10s"
    access.exponential.mean = "1ms"
"#;

const CACHED: &str = r#"
    horizon = "24h"
    trials = 4
    sample = 20_000
    [namespace.kv]
    keys = { count = 1_000_000, popularity.zipf = 1.0 }
    replicas = ["IAD"]
    replication.single = {}
    cache.edge.ttl = "5s"
    [client.users]
    namespace = "kv"
    at = ["FRA", "SIN"]
    arrivals.poisson = "5000/s"
    mix = { read = 0.999, write = 0.001 }
"#;

/// If none of n independent reads fails, fewer than −ln 0.05 / n do with 95 % confidence. Here n is
/// the number of simulated reads, some thousands; the weighted count is 1.4 billion. That count
/// varies by 1 / √n, so 10 % are several standard errors.
#[test]
fn a_failure_that_never_occurred_has_the_bound_of_the_simulated_reads() {
    let case = lab::load(UNIFORM).cases.remove(0);
    let seconds = case.sample.as_ref().unwrap().measured_span().as_secs_f64();
    let simulated = 4.0 * case.simulated_keys() as f64 * 0.1 * seconds;

    let answered = lab::run(UNIFORM).read("availability", "rate");
    let (low, _) = answered.interval.unwrap();
    let ratio = (1.0 - low) / (2.996 / simulated);
    assert!((ratio - 1.0).abs() < 0.1, "{answered:?} of {simulated}");
}

/// An interval needs ten values beyond the percentile. At most 40,000 reads have 4 beyond p99.99.
#[test]
fn a_percentile_beyond_the_simulated_reads_has_no_interval() {
    let finding = lab::run(UNIFORM);
    assert!(finding.read("latency", "p99").interval.is_some());
    assert_eq!(finding.read("latency", "p99.99").interval, None);
}

#[test]
fn all_formats_say_what_was_sampled() {
    let folder = Folder::empty().file("s.toml", CACHED);
    let ran = folder
        .edgelag("run s.toml -o out --format json")
        .run()
        .exits(0);
    let answer = stored_answer(&folder);
    let line = answer.sample().unwrap();
    let (sample, error) = line.split_once("; ").unwrap();
    assert!(
        sample.contains(" of the keys, for ") && sample.ends_with(" of 24 h"),
        "{line}"
    );
    assert_eq!(error, "the intervals include its error");

    let document: Value = serde_json::from_str(&ran.stdout()).unwrap();
    assert_eq!(document["sample"], line);
    assert!(answer.to_markdown("", &[]).contains(error));
    assert!(folder.text("out/report.html").contains(error));

    let checked = folder.edgelag("check s.toml").run().exits(0);
    assert!(checked.stdout().contains(sample), "{}", checked.stdout());
}

#[test]
fn one_trial_claims_no_error_and_a_full_run_no_sample() {
    let answer = answer_to(CACHED, "--trials 1", 0);
    assert!(
        answer
            .sample()
            .unwrap()
            .ends_with("; one trial cannot show its error")
    );
    assert_eq!(answer_to(SMALL, "", 0).sample(), None);
}

#[test]
fn why_explains_a_typical_read_and_counts_none() {
    let folder = Folder::empty().file("s.toml", CACHED);
    let ran = folder
        .edgelag("why s.toml -o out --trials 4")
        .run()
        .exits(0);
    let text = ran.stdout();
    assert!(text.contains("1. A typical stale read: "), "{text}");
    assert!(text.contains("A weighted sample: "), "{text}");

    let refused = folder
        .edgelag("why s.toml -o out --key 987654")
        .run()
        .exits(2);
    let message = "the weighted sample of trial 0 has no read of key 987654";
    assert!(refused.stderr().contains(message), "{}", refused.stderr());
}

#[test]
fn a_sample_has_no_history() {
    let folder = Folder::empty().file("s.toml", CACHED);
    let refused = folder.edgelag("history export s.toml").run().exits(2);
    assert!(refused.stderr().contains("a history needs all operations"));

    let advised = "history export s.toml --set sample=off --set horizon=1s";
    folder.edgelag(advised).run().exits(0);
}
