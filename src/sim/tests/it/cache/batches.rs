//! Tests purge batching, and how faults affect delayed purges.

use edgelag_test_support::caches::{PERIOD, READ_RATE, WRITE_RATE, batched};
use edgelag_test_support::lab::{self, agrees_within};

/// Computes the expected stale rate for read rate λ, write rate μ, and batch period T.
///
/// A batch purges the key with probability p = 1 − e^(−μT). If the entry survives, a read at offset
/// t into the period is stale whenever a write precedes it, with probability 1 − e^(−μt). If the
/// entry is purged, the write must also come after the read that refills it, giving 1 − (λe^(−μt) −
/// μe^(−λt)) / (λ − μ). The formula ignores periods with no reads (probability e^(−25)).
fn expected_stale_rate() -> f64 {
    let mean_decay = |rate: f64| (1.0 - f64::exp(-rate * PERIOD)) / (rate * PERIOD);
    let purge_probability = 1.0 - f64::exp(-WRITE_RATE * PERIOD);

    let if_kept = 1.0 - mean_decay(WRITE_RATE);
    let if_purged = 1.0
        - (READ_RATE * mean_decay(WRITE_RATE) - WRITE_RATE * mean_decay(READ_RATE))
            / (READ_RATE - WRITE_RATE);
    purge_probability * if_purged + (1.0 - purge_probability) * if_kept
}

/// Checks the stale rate and hit ratio against their closed forms. Each batch that purges the key
/// causes one miss among that period's λT reads. For reference, a naive simulation gives 53.8%
/// stale reads and 96.6% hits, whereas delaying each purge independently by up to 10 s gives 36.9%
/// and 92.5%.
#[test]
fn stale_rate_and_hit_ratio_match_closed_form() {
    let hits = 1.0 - (1.0 - f64::exp(-WRITE_RATE * PERIOD)) / (READ_RATE * PERIOD);
    assert!((expected_stale_rate() - 0.538).abs() < 0.002);

    for keys in [1, 4] {
        let result = lab::run(&batched(keys, ""));

        let stale = result.read("stale_rate", "rate");
        agrees_within(0.03, "stale", stale, expected_stale_rate(), 0.0);
        agrees_within(0.005, "hits", result.read("hit_ratio", "rate"), hits, 0.0);
    }
}

/// Checks that purges are lost as whole batches. At 50% loss, 43% of batches purge the key, each
/// causing one miss. Independent losses would give 1 − e^(−μT/2) = 63%.
#[test]
fn loss_drops_whole_batch() {
    let delivery_probability = 0.5 * (1.0 - f64::exp(-WRITE_RATE * PERIOD));
    let hits = 1.0 - delivery_probability / (READ_RATE * PERIOD);

    let result = lab::run(&batched(1, "loss = 0.5"));
    agrees_within(0.005, "hits", result.read("hit_ratio", "rate"), hits, 0.0);
}

/// Maximum staleness should approach the batch period, because the delay from a write to the next
/// batch is uniform over that period.
#[test]
fn stale_value_lasts_until_next_batch() {
    let result = lab::run(&batched(1, ""));

    let max = result.read("staleness", "max");
    assert!((9.9..=PERIOD).contains(&max.value), "{max:?}");
    assert!(!max.is_lower_bound(), "{max:?}");
}

/// Returns the maximum staleness in seconds for a trace with one read per second and a single write
/// at 20 s. Purges sent during `fault_window` are dropped.
fn max_staleness(purge: &str, fault_window: &str) -> f64 {
    let mut trace = String::from("time,op,key\n");
    for second in 0..100 {
        if second == 20 {
            trace.push_str("20,write,0\n");
        }
        trace.push_str(&format!("{second}.5,read,0\n"));
    }

    let text = format!(
        r#"
        trials = 5
        duration = "100s"
        start = "cold"
        network.rtt.constant = "0s"

        [namespace.kv]
        replicas = ["FRA"]
        replication.single = {{}}
        timeout = "100ms"  # too short to retransmit a lost purge
        cache.edge = {{ ttl = "1d", purge = {{ {purge} }} }}

        [client.users]
        at = "IAD"
        namespace = "kv"
        trace.file = "trace.csv"

        [fault.loss]
        what.link-down = {{ from = "FRA", to = "IAD", one_way = true }}
        {fault_window}
        "#
    );
    let result = lab::run_all(&lab::load_with_file(&text, &trace)).remove(0);
    result.read("staleness", "max").value
}

#[test]
fn faults_apply_at_purge_send_time() {
    let at_commit = "start = '19s'\nfor = '1000001us'";
    let after_commit = "start = '20000001us'\nfor = '30s'";

    assert!(max_staleness("batch = '10s'", at_commit) <= 10.0);
    assert!(max_staleness("batch = '10s'", after_commit) > 70.0);

    let repeated = max_staleness("repeat_after = '5s'", at_commit);
    assert!((4.5..=5.0).contains(&repeated), "{repeated}");

    // The fault drops the batched purge, but the second purge 40 s later gets through.
    let both = max_staleness("batch = '10s', repeat_after = '40s'", after_commit);
    assert!((39.0..=50.0).contains(&both), "{both}");
}
