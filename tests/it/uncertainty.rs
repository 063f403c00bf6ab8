//! Uncertain numbers: `{ low = …, mid = …, high = … }`.

use edgelag_core::case::MetricName;
use edgelag_experiment as experiment;
use edgelag_scenario::Scenario;
use edgelag_world::Execution;
use snapbox::str;

use crate::edgelag::{Folder, SMALL};
use crate::lab::{self, count_stale, load, load_with, measure, run, try_load};
use crate::scenario_text::{ScenarioText, scenario};
use crate::snapshot::{Transcript, assert_text, stored};

/// Reads through a cache with a TTL of 1 s, and instant fetches.
fn with_writes(rate: &str) -> ScenarioText {
    scenario()
        .seed(4)
        .trials(100)
        .times("0s", "1000s")
        .replicas(
            "origin",
            "quorum = { r = 1, w = 1, coordinator = { at = 'origin' } }",
        )
        .with("cache.edge.ttl = '1s'")
        .clients("readers", "edge", "arrivals.poisson = '20/s'")
        .clients(
            "writers",
            "origin",
            &format!("arrivals.poisson = {rate}, mix.write = 1"),
        )
}

const RATE: &str = "{ low = '0.5/s', mid = '60/min', high = '4/s' }";

/// With writes at rate μ, a share of 20(1 − (1 − exp(−μ))/μ)/21 of the reads is stale
/// (`closed_forms/staleness.rs`). Its mean and standard deviation, integrated numerically over the
/// law of μ, are 0.4366 and 0.1910; at the middle it is 0.350.
#[test]
fn stale_reads_vary_as_the_write_rate_implies() {
    let found = run(&with_writes(RATE).text());
    let shares: Vec<f64> = found
        .each(count_stale)
        .map(|(reads, stale)| stale as f64 / reads as f64)
        .collect();
    let mean = shares.iter().sum::<f64>() / 100.0;
    let variance = shares
        .iter()
        .map(|share| (share - mean).powi(2))
        .sum::<f64>()
        / 99.0;

    assert!((mean / 0.436_634 - 1.0).abs() < 0.01, "{mean}");
    assert!(
        (variance.sqrt() / 0.190_969 - 1.0).abs() < 0.02,
        "{}",
        variance.sqrt()
    );
}

/// With reads at rate λ, a share of λ exp(−1)/(1 + λ) is stale (the same formula with a TTL of 1 s
/// and one write per second). In the middles of 20 equal parts of the law of λ, this is 0.2449 on
/// average, and from 0.0876 to 0.3494 without the two lowest and highest. Over all reads it is
/// 0.332, because most of them are in futures with much traffic.
#[test]
fn futures_count_equally_whatever_their_traffic() {
    let text = with_writes("'1/s'")
        .trials(20)
        .text()
        .replace("1000s", "5000s");
    let scenario = load(&text.replace("'20/s'", "{ low = '0.2/s', mid = '2/s', high = '20/s' }"));
    let outcomes = lab::outcomes(&scenario);
    let summary = experiment::summarise(&outcomes);
    let stale = summary.cases()[0]
        .sensitivities
        .iter()
        .find(|it| it.row.metric() == MetricName::StaleRate)
        .unwrap();

    let (low, high) = stale.range;
    for (found, expected) in [
        (stale.row.estimate.value, 0.2449),
        (low, 0.0876),
        (high, 0.3494),
    ] {
        assert!((found - expected).abs() < 0.015, "{found} for {expected}");
    }
}

/// The start of a fault in ten futures: twice `low`, twice `high`, and six values in between.
#[test]
fn a_fault_with_an_uncertain_start_differs_between_trials() {
    let start = "{ low = '30s', mid = '1m30s', high = '3min' }";
    let fault = format!("what.site-down.at = 'origin', for = '5s', at = {start}");
    let text = with_writes("'1/s'")
        .trials(10)
        .table("fault.down", &fault)
        .text();
    let scenario = load(&text.replace("1000s", "200s"));
    let outcomes = lab::outcomes(&scenario);
    let faults = experiment::Faults::of(&outcomes[0]);
    let found: Vec<f64> = faults[0].intervals.iter().map(|fault| fault.from).collect();
    assert_eq!(found, scenario.cases[0].uncertainty.inputs[0].numbers);
}

/// The sum of two rates, of which one varies twice as much as the other: 4/5 and 1/5 of the
/// variance. A third input has no influence.
#[test]
fn the_variance_is_attributed_to_the_inputs() {
    let text = with_writes("{ low = '1/s', mid = '2/s', high = '3/s' }")
        .clients(
            "most",
            "edge",
            "arrivals.poisson = { low = '100/s', mid = '200/s', high = '300/s' }",
        )
        .clients(
            "some",
            "edge",
            "arrivals.poisson = { low = '50/s', mid = '100/s', high = '150/s' }",
        );

    let scenario = load(&text.text().replace("1000s", "20s"));
    let outcomes = lab::outcomes(&scenario);
    let summary = experiment::summarise(&outcomes);
    let reads = summary.cases()[0]
        .sensitivities
        .iter()
        .find(|it| it.row.measure() == measure("read", "operations", "rate"));
    let [(most, large), (some, small)] = &reads.unwrap().inputs[..] else {
        panic!("{reads:?}")
    };

    assert_eq!(most, "client.most.arrivals.poisson");
    assert_eq!(some, "client.some.arrivals.poisson");
    assert!(
        (large - 0.8).abs() < 0.05 && (small - 0.2).abs() < 0.05,
        "{large} {small}"
    );
}

/// A constant delay varies between `low` and `high`, and three trials have one value from each
/// third of its law. By hand, the middles of the thirds are at 1/6, 1/2 and 5/6: 10 + 10 · (1/6 −
/// 0.1)/0.4 = 11.667 ms, 20 ms, and 28.333 ms.
#[test]
fn values_come_from_equal_parts_of_the_law() {
    let round_trip = "rtt.constant = { low = '10ms', mid = '0.02s', high = '30ms' }";
    let scenario = load(&with_writes("'1/s'").trials(3).network(round_trip).text());

    let mut drawn = scenario.cases[0].uncertainty.inputs[0].numbers.clone();
    drawn.sort_by(f64::total_cmp);
    for (seconds, millis) in drawn.iter().zip([11.667, 20.0, 28.333]) {
        assert!((seconds * 1e3 - millis).abs() < 0.001, "{drawn:?}");
    }
}

fn fingerprints(scenario: &Scenario, execution: Execution, threads: usize) -> Vec<u64> {
    let outcomes = experiment::run(&scenario.cases, threads, execution, &|_| true).unwrap();
    outcomes[0]
        .trials
        .iter()
        .map(|trial| trial.fingerprint)
        .collect()
}

/// Each trial is that of a scenario in which its values are certain, in both executions and for any
/// number of threads.
#[test]
fn a_future_is_a_scenario_with_certain_numbers() {
    let scenario = load(&with_writes(RATE).trials(3).text());
    let [case] = &scenario.cases[..] else {
        panic!("one case")
    };

    let uncertain = fingerprints(&scenario, Execution::Direct, 2);
    assert_eq!(uncertain, fingerprints(&scenario, Execution::General, 1));
    for (trial, fingerprint) in (0..case.trials).zip(uncertain) {
        let certain = scenario
            .single_case(0, trial)
            .load_with(&[], &|_| Err(String::new()))
            .unwrap();
        assert!(certain.uncertainty.inputs.is_empty());
        let observed = edgelag_world::run_trial(&certain, trial, Execution::Direct, 1, &|_| true);
        assert_eq!(observed.unwrap().fingerprint, fingerprint);
    }
}

/// The write rates of ten trials, for each case of a scenario with these settings.
fn drawn_write_rates(settings: &[&str]) -> Vec<Vec<f64>> {
    let settings: Vec<String> = settings.iter().map(|&setting| setting.to_owned()).collect();
    let scenario = load_with(&with_writes(RATE).trials(10).text(), &settings);

    let mut rates = Vec::new();
    for case in &scenario.cases {
        let inputs = &case.uncertainty.inputs;
        let of_writers = inputs.iter().find(|input| input.path.contains("writers"));
        rates.push(of_writers.unwrap().numbers.clone());
    }
    rates
}

/// All cases have the same futures, and another uncertain number does not change them. Ten trials
/// have one value from each tenth of the law: the lowest and the highest are `low` and `high`.
#[test]
fn cases_share_their_futures() {
    let alone = drawn_write_rates(&[]).remove(0);
    let twice = vec![alone.clone(); 2];

    let sweep = r#"sweep."namespace.store.cache.edge.ttl"=['1s','2s']"#;
    assert_eq!(drawn_write_rates(&[sweep]), twice);

    let variant = r#"variant.b."namespace.store.cache.edge.ttl"='9s'"#;
    assert_eq!(drawn_write_rates(&["variant.a={}", variant]), twice);

    let uncertain_reads = "client.readers.arrivals.poisson={low='1/s',mid='2/s',high='3/s'}";
    assert_eq!(drawn_write_rates(&[uncertain_reads])[0], alone);

    let mut sorted = alone;
    sorted.sort_by(f64::total_cmp);
    assert_eq!([sorted[0], sorted[9]], [0.5, 4.0]);
    assert!(sorted[4] < 1.0 && sorted[5] > 1.0, "{sorted:?}");
}

/// A table of percentiles is one distribution.
#[test]
fn setting_one_percentile_keeps_the_others() {
    let text = with_writes("'1/s'").trials(3).text();
    let access = "access={p50='2ms', p90={low='5ms', mid='6ms', high='8ms'}, p99='20ms'}";
    let settings = [access, "access.p50='3ms'"].map(|setting| format!("client.readers.{setting}"));
    let scenario = load_with(&text, &settings);
    assert_eq!(
        scenario.cases[0].uncertainty.inputs[0].path,
        "client.readers.access.p90"
    );
}

#[test]
fn invalid_uncertain_numbers_are_errors() {
    let text = with_writes("'RATE'").text();

    let mut messages = Transcript::default();
    for value in [
        "{ low = '1/s', mid = '2/s' }",
        "{ low = '3/s', mid = '2/s', high = '4/s' }",
        "{ low = '1/s', mid = '5/s', high = '4/s' }",
        "{ low = '1/s', mid = '2s', high = '4/s' }",
        "{ low = '1/s', mid = 'much', high = '4/s' }",
        "{ low = '-1/s', mid = '1/s', high = '4/s' }",
    ] {
        let error = try_load(&text.replace("'RATE'", value), "").unwrap_err();
        messages.add(value, error);
    }

    messages.assert_eq(stored("uncertainty/invalid_uncertain_numbers_are_errors"));
}

#[test]
fn the_number_of_trials_cannot_be_uncertain() {
    let text = with_writes("'1/s'").text();
    let uncertain = text.replace("trials = 100", "trials = { low = 1, mid = 2, high = 3 }");
    let error = try_load(&uncertain, "").unwrap_err();
    assert_text(
        &error,
        str![[r#"
error: `trials` cannot be uncertain: it is chosen, not forecast
 --> case.toml:4:10
  |
4 | trials = { low = 1, mid = 2, high = 3 }
  |          ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
  |
  = help: write an uncertain number as { low = "200/s", mid = "300/s", high = "500/s" }

"#]],
    );
}

/// The terminal names the input that matters.
#[test]
fn the_answer_names_the_uncertain_input() {
    let text = SMALL
        .replace(
            "\"20/s\"",
            r#"{ low = "10/s", mid = "20/s", high = "60/s" }"#,
        )
        .replace("trials = 4", "trials = 20");
    let folder = Folder::empty().file("s.toml", text);
    let ran = folder.edgelag("run s.toml").run();
    assert!(
        ran.stdout().contains("client.users.arrivals.poisson"),
        "{}",
        ran.stdout()
    );

    folder
        .edgelag("run s.toml --until 2%")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: --until: cannot add trials to a scenario with uncertain numbers; set --trials

"#]]);
}
