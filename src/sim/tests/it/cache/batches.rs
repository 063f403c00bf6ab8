//! Purges that are collected and sent together, and the time at which faults act on a purge.

use edgelag_test_support::caches::{PERIOD, READ_RATE, WRITE_RATE, batched};
use edgelag_test_support::lab::{self, agrees_within};

/// The share of stale reads, with reads at rate λ, writes at rate μ and a period T.
///
/// With probability p = 1 − e^(−μT), a batch has a purge. Otherwise the entry stays, and a read at
/// time t of the period is stale if a write came first: 1 − e^(−μt). After a purge, that write must
/// also follow the first read, which makes 1 − (λe^(−μt) − μe^(−λt)) / (λ − μ). A period without
/// any read (e^(−25)) is neglected.
fn expected_stale_rate() -> f64 {
    let mean_decay = |rate: f64| (1.0 - f64::exp(-rate * PERIOD)) / (rate * PERIOD);
    let purge_probability = 1.0 - f64::exp(-WRITE_RATE * PERIOD);

    let if_kept = 1.0 - mean_decay(WRITE_RATE);
    let if_purged = 1.0
        - (READ_RATE * mean_decay(WRITE_RATE) - WRITE_RATE * mean_decay(READ_RATE))
            / (READ_RATE - WRITE_RATE);
    purge_probability * if_purged + (1.0 - purge_probability) * if_kept
}

/// A naive simulation gives 53.8% and 96.6%; purges with independent delays of up to 10 s give
/// 36.9% and 92.5%. Each batch with a purge causes one miss among λT reads.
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

/// The next batch that arrives with a purge of the key causes one miss. If each purge were lost by
/// itself, 1 − e^(−μT/2) = 63% of the batches would do so, instead of 43%.
#[test]
fn loss_drops_whole_batch() {
    let delivery_probability = 0.5 * (1.0 - f64::exp(-WRITE_RATE * PERIOD));
    let hits = 1.0 - delivery_probability / (READ_RATE * PERIOD);

    let result = lab::run(&batched(1, "loss = 0.5"));
    agrees_within(0.005, "hits", result.read("hit_ratio", "rate"), hits, 0.0);
}

/// A write waits for a time that is uniform up to the period.
#[test]
fn stale_value_lasts_until_next_batch() {
    let result = lab::run(&batched(1, ""));

    let max = result.read("staleness", "max");
    assert!((9.9..=PERIOD).contains(&max.value), "{max:?}");
    assert!(!max.is_lower_bound(), "{max:?}");
}

/// The longest time for which an old value is read. A trace has the only write, at 20 s, and a read
/// in each second. `fault` has the times at which all purges are lost.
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

    // The batch is lost, and its repetition 40 s later is not.
    let both = max_staleness("batch = '10s', repeat_after = '40s'", after_commit);
    assert!((39.0..=50.0).contains(&both), "{both}");
}
