//! Checks monthly costs against hand calculations and invariants.

mod machines;
mod systems;

use indoc::indoc;
use rand::RngExt;

use edgelag_base::RngStream;
use edgelag_experiment::{self as experiment, CaseTrials, Summary};
use edgelag_model::case::MetricName;
use edgelag_model::price::{CostItem, ItemPrice, PriceSpec};
use edgelag_model::workload::OpKind;
use edgelag_scenario::Scenario;
use edgelag_sim::Execution;
use edgelag_test_support::fixtures::cost::{LISTED, fixed_rate_workload};
use edgelag_test_support::generator::{GeneratedScenario, Scenarios};
use edgelag_test_support::lab::{FindByName, all_rows, load, load_with};

fn run(scenario: &Scenario, execution: Execution) -> Vec<CaseTrials<'_>> {
    experiment::run(&scenario.cases, 2, execution, &|_| true).expect("it applies")
}

fn summary(scenario: &Scenario, execution: Execution) -> Summary {
    experiment::summarize(&run(scenario, execution))
}

fn cost(summary: &Summary, namespace: &str, item: &str) -> f64 {
    let estimate = summary.find(namespace, item, "cost", "per_month");
    estimate
        .unwrap_or_else(|| panic!("{namespace} has no {item}"))
        .value
}

const CUSTOM_PRICED: &str = indoc! {"
    [namespace.own]
    keys = { count = 3_000, size.constant = '1MB', existing = 1 }
    replicas = ['here', 'there', 'yonder']
    replication.quorum = { r = 1, w = 2 }
    visibility = { delays = [], writes = 0 }
    [namespace.own.price]
    base_per_month = 5
    reads = { each_million = 0.40, included = 5_000_000 }
    writes = { each_million = 0.50, each_region = true }
    origin_requests = { each_million = 1, unit = '300kB' }
    origin_bytes = { each_gb = 0.01 }
    egress = { each_gb = 0.09, included = '920GB' }
    storage = { each_gb = 0.02, each_region = true }
"};

/// Checks line items and totals for two namespaces. A month is 2,592 times the 1,000 s measurement
/// period, which gives 25.92 million reads, 2.592 million writes, and 259,200 deletes.
///
/// - `listed` gets 10 million reads, 1 million writes, 1 million deletes, and 1 of its 3 GB free.
///   Overage costs 0.50 per million reads, 5.00 per million writes, and 0.50 per GB.
/// - `own` pays 0.40 per million reads after the first 5 million. It has no cache, so each 1 MB
///   read counts as four 300 kB origin requests, and origin traffic and egress are 25,920 GB each.
///   The three replicas store 9 GB and are billed for 7.776 million writes.
#[test]
fn costs_match_hand_calculation() {
    let scenario = load(&fixed_rate_workload(&format!("{LISTED}{CUSTOM_PRICED}")));
    for execution in [Execution::Sequential, Execution::Partitioned] {
        let summary = summary(&scenario, execution);
        for (namespace, item, expected) in [
            ("listed", "reads", 7.96),
            ("listed", "writes", 7.96),
            ("listed", "deletes", 0.0),
            ("listed", "storage", 1.0),
            ("listed", "egress", 0.0),
            ("listed", "*", 16.92),
            ("own", "reads", 8.368),
            ("own", "writes", 3.888),
            ("own", "origin_requests", 103.68),
            ("own", "origin_bytes", 259.20),
            ("own", "egress", 2_250.0),
            ("own", "storage", 0.18),
            ("own", "base", 5.0),
            ("own", "*", 2_630.316),
            ("*", "reads", 16.328),
            ("*", "*", 2_647.236),
        ] {
            let actual = cost(&summary, namespace, item);
            assert!(
                (actual - expected).abs() < 1e-9 * expected.max(1.0),
                "{namespace} {item}: {actual}"
            );
        }

        let total = summary
            .find("*", "*", "cost", "per_month")
            .expect("it is there");
        assert_eq!(total.interval, Some((total.value, total.value)));
        assert_eq!(total.trials, 3);
    }
}

/// Runs a scenario with a 1 MB cache and the given value size setting.
fn run_with_value_size(size: &str) -> Summary {
    let namespace = CUSTOM_PRICED
        .replace("size.constant = '1MB'", size)
        .replace("visibility =", "cache.edge.ttl = '10s'\nvisibility =");
    let site = indoc! {"
        [site.all]
        at = 'here'
        concurrency = 1
        service.read = '1ms'
        capacity.bytes = '1MB'
    "};
    let scenario = load(&fixed_rate_workload(&format!("{namespace}{site}")));
    summary(&scenario, Execution::Sequential)
}

/// Checks that costs stay correct when byte totals exceed `u64::MAX`. A 10^9 GB value never fits in
/// the cache, so a trial's 10,000 reads fetch 10^13 GB (× 2,592 per month). Each of the three
/// replicas stores 3,000 values. With Pareto sizes, 1 value in 42 saturates at the maximum of 1.8 ·
/// 10^10 GB.
#[test]
fn huge_byte_totals_do_not_overflow() {
    let constant = run_with_value_size("size.constant = '1000000000GB'");
    for (item, expected) in [
        ("origin_bytes", 2_592e13 * 0.01),
        ("egress", 2_592e13 * 0.09),
        ("storage", 9e12 * 0.02),
    ] {
        let actual = cost(&constant, "own", item);
        assert!((actual / expected - 1.0).abs() < 1e-3, "{item}: {actual}");
    }

    let pareto = run_with_value_size("size.pareto = { shape = 0.1, min = '1kB' }");
    let actual = cost(&pareto, "own", "storage");
    assert!(actual > 10.0 * 1.8e10 * 3.0 * 0.02, "{actual}");
}

/// Checks that each read is billed for egress once, whether or not it hits the cache. Eleven 1 MB
/// reads per second add up to 11 GB in 1,000 s, and a month is 2,592 times as long.
#[test]
fn hits_count_as_egress_once() {
    let cached = LISTED.replace("count = 3_000", "count = 1").replace(
        "price.list = 'workers-kv-paid'",
        "cache.edge.ttl = '10h'\nprice.egress = { each_gb = 1 }",
    );
    let scenario = load_with(
        &fixed_rate_workload(&cached.replace("listed", "own")),
        &["client.own-writers.mix={ read = 1 }".to_owned()],
    );

    for execution in [Execution::Sequential, Execution::Partitioned] {
        let actual = cost(&summary(&scenario, execution), "own", "egress");
        assert!((actual - 11.0 * 2_592.0).abs() < 1e-6, "{actual}");
    }
}

/// Checks that only successful writes are billed. Writes arrive every 400 ms against a quota of one
/// per second, so every third write succeeds. That's 1,000 writes in 1,200 s, and a month is 2,160
/// times as long.
#[test]
fn rejected_writes_cost_nothing() {
    let rate_limited = LISTED
        .replace(
            "price.list = 'workers-kv-paid'",
            "price.writes = { each_million = 1_000_000 }",
        )
        .replace("count = 3_000", "count = 1")
        + "quota.writes_per_key = '1/s'\n";

    let settings = [
        "duration='1210s'",
        "client.own-writers.arrivals.every='400ms'",
    ]
    .map(str::to_owned);
    let scenario = load_with(
        &fixed_rate_workload(&rate_limited.replace("listed", "own")),
        &settings,
    );
    let actual = cost(&summary(&scenario, Execution::Sequential), "own", "writes");
    assert!((actual - 1_000.0 * 2_160.0).abs() < 1e-6, "{actual}");
}

/// Arrivals are evenly spaced, so every duration extrapolates to exactly the same monthly cost.
#[test]
fn monthly_cost_is_independent_of_duration() {
    let text = fixed_rate_workload(LISTED);
    for duration in ["510s", "1010s", "2010s"] {
        let scenario = load_with(&text, &[format!("duration='{duration}'")]);
        let actual = cost(&summary(&scenario, Execution::Partitioned), "listed", "*");
        assert!((actual - 16.92).abs() < 1e-9, "{duration}: {actual}");
    }
}

/// Checks the cost's confidence interval against a Student's t interval computed from the five
/// trials' read counts. Standard tables give t(4, 0.975) = 2.776445.
#[test]
fn cost_interval_matches_per_trial_costs() {
    let text = fixed_rate_workload(LISTED);
    let settings = [
        "trials=5",
        "client.listed-readers.arrivals={ poisson = '40/s' }",
    ]
    .map(str::to_owned);
    let scenario = load_with(&text, &settings);
    let trials = run(&scenario, Execution::Partitioned);

    let mut costs = Vec::new();
    for trial in &trials[0].trials {
        let reads = trial.namespaces[0].all.op(OpKind::Read).checked.reads;
        let monthly_reads = reads as f64 * 2_592.0;
        costs.push((monthly_reads - 10e6) * 0.5e-6);
    }
    let mean = costs.iter().sum::<f64>() / 5.0;
    let std_dev = (costs.iter().map(|cost| (cost - mean).powi(2)).sum::<f64>() / 4.0).sqrt();
    let half_width = 2.776_445 * std_dev / 5f64.sqrt();

    let summary = experiment::summarize(&trials);
    let estimate = summary
        .find("listed", "reads", "cost", "per_month")
        .expect("it is there");
    let (lo, hi) = estimate.interval.expect("five trials have one");

    assert!(
        (estimate.value - mean).abs() < 1e-9,
        "{} for {mean}",
        estimate.value
    );
    assert!(
        (lo - (mean - half_width)).abs() < 1e-5 && (hi - (mean + half_width)).abs() < 1e-5,
        "{lo} to {hi} for ± {half_width}"
    );
}

/// Cost must be continuous, nondecreasing in usage, and zero within the free allowance.
#[test]
fn cost_increases_with_usage() {
    let mut rng = RngStream::for_trial(6, 0).named("tariffs").rng();
    for index in 0..300 {
        let included: u64 = rng.random_range(0..5_000_000);
        let unit_price: f64 = rng.random_range(0.0..9.0);
        let text = format!("reads = {{ each_million = {unit_price}, included = {included} }}");
        let price = toml::from_str::<PriceSpec>(&text)
            .unwrap_or_else(|error| panic!("{text}: {error}"))
            .with_defaults_from(None);
        let (item, ItemPrice { tariff, .. }) = &price.items[0];
        assert_eq!(*item, CostItem::Reads);
        assert_eq!(tariff.cost(included as f64), 0.0, "{index}: {text}");

        let mut used = 0.0;
        for _ in 0..40 {
            let extra_usage = rng.random_range(0.0..1_000_000.0);
            let increase = tariff.cost(used + extra_usage) - tariff.cost(used);
            let max_increase = extra_usage / 1e6 * 9.0;
            assert!(
                (0.0..=max_increase + 1e-9).contains(&increase),
                "{index}: {text}: {increase} for {extra_usage} after {used}"
            );
            used += extra_usage;
        }
        assert_eq!(tariff.cost(0.0), 0.0, "{index}: {text}");
    }
}

/// Sequential and partitioned execution must agree on cost even when response sizes vary. If there
/// is no cache and every key has a value, response bytes must also equal origin bytes.
#[test]
#[ignore = "slow"]
fn execution_modes_agree_on_cost() {
    let mut nonzero_count = 0;
    let mut compared_count = 0;
    Scenarios::simultaneous_events().check(240, |sample| {
        let priced = with_sizes_and_prices(sample);
        let text = priced.text();
        let has_all_values = !text.contains("existing = 0") && !text.contains("mix.delete");

        let mut bills = Vec::new();
        for execution in [Execution::Sequential, Execution::Partitioned] {
            let trials = run(priced.scenario(), execution);
            let namespace_counters = &trials[0].trials[0].namespaces;
            for (namespace, counters) in priced.case().namespaces.iter().zip(namespace_counters) {
                nonzero_count += u32::from(counters.served_bytes > 0);
                if namespace.edge.is_none() && has_all_values {
                    assert_eq!(counters.served_bytes, counters.all.origin_bytes);
                    compared_count += u32::from(counters.served_bytes > 0);
                }
            }

            let mut bill = all_rows(&trials);
            bill.retain(|row| row.metric() == MetricName::Cost);
            bills.push(bill);
        }

        assert_eq!(bills[0], bills[1]);
    });

    assert!(
        nonzero_count > 100 && compared_count > 5,
        "{nonzero_count} and {compared_count} have something to weigh"
    );
}

/// Returns a copy of `sample` with random value sizes and prices for operations, traffic, and
/// storage.
fn with_sizes_and_prices(sample: &GeneratedScenario) -> GeneratedScenario {
    let settings = "keys.size.uniform = { min = '10B', max = '9kB' }, \
                    price = { reads.each_million = 1, writes.each_million = 2, \
                    deletes.each_million = 3, origin_requests.each_million = 4, \
                    origin_bytes.each_gb = 5, egress.each_gb = 6, storage.each_gb = 7 }";
    let namespaces = sample.case().namespaces.iter();
    let tables: Vec<String> = namespaces
        .map(|namespace| format!("namespace.{} = {{ {settings} }}", namespace.name))
        .collect();
    sample.with(&tables.join(", "))
}
