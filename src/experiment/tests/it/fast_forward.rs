//! Checks fast-forwarded trials against full ones, on scenarios that are small enough for both.

use indoc::formatdoc;
use rand::RngExt;

use edgelag_base::RngStream;
use edgelag_experiment::{
    self as experiment, CaseMetrics, CaseTrials, MetricValue, MissingReason, Summary,
    UntestedReason,
};
use edgelag_model::case::{
    Case, Extension, Method, MetricKey, MetricName, MetricSelector, Phase, Rounds, Settling, Stage,
    Stat, TimeFilter,
};
use edgelag_model::workload::OpKind;
use edgelag_plan::{Unsteadiness, fast_forward_obstacle};
use edgelag_sim::Execution;
use edgelag_test_support::generator::seeds;
use edgelag_test_support::lab;

const TRIALS: u32 = 4;

/// Plans a scenario for `method`. Its tiny effort makes every window as short as it can be.
fn plan(text: &str, method: Method) -> Case {
    let scenario = lab::load(&format!("effort = 1e-6\n{text}"));
    let extension = Extension {
        method: Some(method),
        ..Extension::default()
    };
    let replanner = scenario.inputs[0].replanner.as_ref().unwrap();

    let mut case = replanner.extend(&scenario.cases[0], extension).unwrap();
    case.plan.rounds = Rounds::fixed(TRIALS);
    case
}

fn shortened(text: &str) -> Case {
    let case = plan(text, Method::FastForward(Settling::default()));
    assert!(case.plan.fast_forward.is_some(), "{text}");
    case
}

fn run(case: &Case) -> Vec<CaseTrials<'_>> {
    experiment::run(
        std::slice::from_ref(case),
        2,
        Execution::Partitioned,
        &|_| true,
    )
    .unwrap()
}

/// A case's results, by their worst phase.
struct Results {
    case: Case,
    summary: Summary,
}

impl Results {
    fn new(case: Case) -> Results {
        let summary = experiment::summarize(&run(&case));
        Results { case, summary }
    }

    fn get(&self, metric: impl Into<MetricSelector>) -> Result<MetricValue, MissingReason> {
        CaseMetrics::new(&self.case, &self.summary.cases()[0]).get(metric)
    }

    /// Returns the range that the trials allow for the worst phase, if they show all phases.
    fn range(&self, metric: impl Into<MetricSelector>) -> Option<(f64, f64)> {
        self.get(metric).ok()?.confidence_interval()
    }
}

const UNSTEADY: MissingReason = MissingReason::Untested(UntestedReason::Unsteady);
const ERRORS: MetricKey = MetricKey::READ_ERROR_RATE;
const NOT_FOUND: MetricKey = MetricKey::rate(OpKind::Read, MetricName::NotFound);

/// Draws a store whose queues dominate its latency, a feature of its clients, and an incident.
fn draw_scenario(seed: u64) -> String {
    const STORES: [&str; 11] = [
        "replication.quorum = { r = 1, w = 1 }",
        "replication.primary-backup = {}\ncatch_up = { rate = \"300/s\", serves = false }",
        r#"replication.quorum = { r = 2, w = 2, coordinator = "local" }"#,
        r#"replication.quorum = { r = 1, w = 1, hints = { after = "2s", window = "30s" } }"#,
        r#"replication.primary-backup = { lag = "100ms", promote_after = "5s" }"#,
        r#"replication.primary-backup = { lag = "100ms", promote_after = "2min" }"#,
        r#"replication.primary-backup = { lag = "20ms", mode.semi-synchronous = 1 }"#,
        r#"replication.consensus = { reads = "follower" }"#,
        "replication.consensus = {}\ncatch_up.rate = \"500/s\"",
        "replication.primary-backup.lag = \"50ms\"\nquota.reads = \"66000/min\"",
        "replication.primary-backup = {}\ncache.edge = { ttl = \"2s\", stale_if_error = \"10s\" }",
    ];
    const FEATURES: [&str; 7] = [
        "",
        "deletes = \"30/s\"",
        "updates = \"30/s\"",
        "sessions.users = 1000",
        "retries = { retries = 2, backoff = \"100ms\", budget = \"10%\" }",
        "hedge.after = \"200ms\"",
        "[client.save]\nat = \"EWR\"\narrivals.poisson = \"20/s\"\nsteps = [{ write = \"kv\" }, { read = \"kv\", after = \"50ms\" }]",
    ];
    const FAULTS: [&str; 7] = [
        r#"what.replica-down = { at = "ORD", disk = "lost" }"#,
        r#"what.link-slow = { from = "IAD", to = "ORD", added = "5s" }"#,
        r#"what.replica-down.at = "IAD""#,
        r#"what.replica-down.at = "ORD""#,
        r#"what.site-down = { at = "EWR", clients = "next-nearest" }"#,
        r#"what.site-slow = { at = "EWR", factor = 1.3 }"#,
        r#"what.store-errors = { namespaces = ["kv"], share = 0.1 }"#,
    ];

    let mut rng = RngStream::for_trial(seed, 0).rng();
    let [store, feature, fault, queue] = [&STORES[..], &FEATURES, &FAULTS, &["", "queue = 30"]]
        .map(|options| options[rng.random_range(0..options.len())]);
    let minutes = if store.contains("2min") { 6 } else { 2 };

    // A replica that serves every read is 50% busy, and from 60% to 130% in a peak.
    let incident = if rng.random_bool(0.5) {
        format!("[peak.sale]\nfactor = {}", rng.random_range(1.2..2.6))
    } else {
        format!("[fault.outage]\n{fault}")
    };
    formatdoc! {r#"
        seed = {seed}
        duration = "{duration}min"

        [namespace.kv]
        keys = 20_000
        replicas = ["IAD", "EWR", "ORD"]
        concurrency = 2
        service.exponential.mean = "1.25ms"
        {queue}
        {store}

        [client.app]
        at = {{ IAD = 90, EWR = 5, ORD = 5 }}
        reads = "700/s"
        writes = "100/s"
        timeout = "1500ms"
        {feature}

        {incident}
        start = "30s"
        for = "{minutes}min"
    "#, seed = seed % 1_000_000, duration = minutes + 3}
}

/// Returns how many metrics the fast-forwarded trials of a scenario show, and those that differ.
fn compare(text: &str) -> (u64, Vec<String>) {
    /// The relative difference that is allowed between the two intervals.
    const TOLERANCE: f64 = 0.1;
    /// The resolution of downtime and recovery, in seconds.
    const RESOLUTION: f64 = 0.1;

    let metrics = [
        MetricKey::READ_P99,
        MetricKey::read_latency(Stat::Mean),
        MetricKey::write_latency(Stat::P99),
        ERRORS,
        MetricKey::WRITE_ERROR_RATE,
        MetricKey::THROUGHPUT,
        MetricKey::STALE_RATE,
        NOT_FOUND,
        MetricKey::MAX_STALENESS,
        MetricKey::UTILIZATION,
        MetricKey::FLOW_FAILURES,
        MetricKey::FAILED_REQUESTS,
        MetricKey::DOWNTIME,
        MetricKey::RECOVERY,
    ];
    let short = plan(text, Method::FastForward(Settling::default()));
    if short.plan.fast_forward.is_none() {
        return (0, Vec::new());
    }
    let (short, full) = (Results::new(short), Results::new(plan(text, Method::Full)));

    let (mut shown, mut differences) = (0, Vec::new());
    for metric in metrics {
        let is_timed = matches!(
            metric.name,
            MetricName::LongestOutage | MetricName::Recovery
        );
        let slack = if is_timed { RESOLUTION } else { 0.0 };

        for period in [
            TimeFilter::Worst,
            TimeFilter::Phase(Phase::for_all(Stage::During)),
        ] {
            let selector = MetricSelector {
                period,
                ..MetricSelector::new(metric)
            };
            let (Some(a), Some(b)) = (short.range(selector.clone()), full.range(selector.clone()))
            else {
                continue;
            };

            shown += 1;
            if a.0.max(b.0) > (1.0 + TOLERANCE) * a.1.min(b.1) + slack {
                differences.push(format!(
                    "{metric} {:?}: {a:?} instead of {b:?}",
                    selector.period
                ));
            }
        }
    }
    (shown, differences)
}

fn assert_agreement(count: u64) {
    /// On average, a scenario has to show at least this many values, or agreeing means nothing.
    const MIN_SHOWN: u64 = 4;
    /// A few scenarios can fall short of that by chance, so draw up to this many more.
    const SPARE_SCENARIOS: u64 = 8;

    let (mut all_shown, mut failures) = (0, Vec::new());
    for (compared, seed) in (0..).zip(seeds(count + SPARE_SCENARIOS)) {
        if compared >= count && all_shown >= MIN_SHOWN * compared {
            break;
        }

        let text = draw_scenario(seed);
        let (shown, differences) = compare(&text);
        all_shown += shown;

        // Chance explains a difference unless it repeats.
        let repeats = || {
            !compare(&text.replacen("seed = ", "seed = 1", 1))
                .1
                .is_empty()
        };
        if !differences.is_empty() && repeats() {
            failures.push(format!("{}\n{text}", differences.join("\n")));
        }
    }

    assert!(failures.is_empty(), "{}", failures.join("\n"));
    assert!(all_shown >= MIN_SHOWN * count, "{all_shown}");
}

#[test]
#[ignore = "slow"]
fn agrees_with_full_trials() {
    assert_agreement(3);
}

#[test]
#[ignore = "slow"]
fn agrees_with_full_trials_in_40_scenarios() {
    assert_agreement(40);
}

fn single_replica(store: &str, incident: &str) -> String {
    formatdoc! {r#"
        [namespace.kv]
        keys = 1000
        replicas = ["IAD"]
        {store}

        [client.app]
        at = "IAD"
        reads = "1000/s"

        {incident}
        for = "15min"
    "#}
}

const DOUBLED: &str = "[peak.sale]\nfactor = 2";

/// A tenth of 1,000 reads/s fail for 900 s.
#[test]
fn counts_and_durations_are_the_true_ones() {
    let text = single_replica(
        "",
        "[fault.errors]\nwhat.store-errors = { namespaces = [\"kv\"], share = 0.1 }",
    );
    let results = Results::new(shortened(&text));
    assert!(results.case.simulated_operations() < 20_000.0);

    let (low, high) = results.range(MetricKey::FAILED_REQUESTS).unwrap();
    assert!(
        60_000.0 < low && low < 92_000.0 && 88_000.0 < high && high < 120_000.0,
        "{low} to {high}"
    );
    let downtime = results.get(MetricKey::DOWNTIME).unwrap().value();
    assert!((899.0..901.5).contains(&downtime), "{downtime}");
}

#[test]
fn timeline_has_the_true_rates_at_the_true_times() {
    let case = shortened(&single_replica("", DOUBLED));
    let peak = case.peaks[0].from.as_secs_f64()..case.peaks[0].until.as_secs_f64();
    let trials = run(&case).remove(0).trials;

    let counters = &trials[0].namespaces[0];
    for (slice, reads) in counters.timeline.iter().zip(&counters.all.timeline) {
        let in_peak = (slice.to.min(peak.end) - slice.from.max(peak.start)).max(0.0);
        let expected = 1000.0 * (slice.to - slice.from + in_peak);
        let ratio = reads.stale.of as f64 / expected;
        assert!((0.85..1.15).contains(&ratio), "{ratio} at {} s", slice.from);
    }
}

/// The trials simulate at most 32,000 reads in a phase, which can't show an error rate below 1 in 20,000.
#[test]
fn repeated_counts_are_not_evidence() {
    let store = "concurrency = 40\nservice = \"1ms\"\nqueue = 100";
    let results = Results::new(shortened(&single_replica(store, DOUBLED)));

    let (_, high) = results.range(ERRORS).unwrap();
    assert!((5e-5..2e-3).contains(&high), "{high}");
}

/// With three writes for every delete, a quarter of the keys are absent, in a peak or not. That
/// drifts if the store starts full, or if an incident can hit the deletes and the writes differently.
#[test]
fn deletes_are_steady_if_every_client_has_the_same_mix() {
    const WRITES: &str = "writes = \"150/s\"";
    const DELETES: &str = "deletes = \"50/s\"";
    let scenario = |writers: &str| single_replica("", &format!("{writers}\n{DOUBLED}"));

    let steady = scenario(&format!("{WRITES}\n{DELETES}"));
    let absent = Results::new(shortened(&steady)).get(NOT_FOUND);
    let absent = absent.unwrap().value();
    assert!((0.23..0.27).contains(&absent), "{absent}");

    for text in [
        steady.replace("keys = 1000", "keys = { count = 1000, existing = 1 }"),
        steady.replace("writes = ", "updates = "),
        scenario(&format!(
            "{WRITES}\n[client.janitor]\nat = \"IAD\"\n{DELETES}"
        )),
    ] {
        let case = plan(&text, Method::Full);
        assert_eq!(fast_forward_obstacle(&case), Some(Unsteadiness::Existence));
    }
}

/// The bucket of 100,000 drains at 333/s, so errors start 300 s into the peak.
#[test]
fn draining_quota_is_not_steady() {
    let results = Results::new(shortened(&single_replica(
        r#"quota.reads = "100000/min""#,
        DOUBLED,
    )));
    assert_eq!(results.get(ERRORS), Err(UNSTEADY));
}

/// The peak's 2,000 reads/s empty a second's tokens after 1.2 to 9 s, and from then on the excess
/// fails. Whether that is before, in, or after the window, the trials must not show a lower rate.
#[test]
fn quota_that_empties_in_the_window_is_not_understated() {
    for limit in (1_100..=1_800).step_by(50) {
        let store = format!(r#"quota.reads = "{limit}/s""#);
        let results = Results::new(shortened(&single_replica(&store, DOUBLED)));

        let excess = 1.0 - f64::from(limit) / 2_000.0;
        let high = results.range(ERRORS).map_or(1.0, |(_, high)| high);
        assert!(high > 0.9 * excess, "{limit}/s: {high} for {excess}");
    }
}

/// At 102%, the wait reaches 18 s by the end of the peak, but is about 50 ms in the window.
#[test]
fn slowly_growing_queue_is_not_steady() {
    let store = "concurrency = 2\nservice = \"1.02ms\"";
    let results = Results::new(shortened(&single_replica(store, DOUBLED)));
    assert_eq!(results.get(MetricKey::READ_P99), Err(UNSTEADY));
}

#[test]
fn saturated_link_is_not_steady() {
    let store = "keys.size = \"1kB\"\n[site.origin]\nat = \"IAD\"\nbandwidth = \"15Mbit/s\"";
    let text = single_replica(store, DOUBLED).replace("keys = 1000", "keys.count = 1000");
    let results = Results::new(shortened(&text.replace(r#"at = "IAD""#, r#"at = "EWR""#)));
    assert_eq!(results.get(MetricKey::READ_P99), Err(UNSTEADY));
}

/// The backup misses 90,000 writes, and needs 90 s for them.
#[test]
fn catch_up_is_unknown() {
    let text = r#"
        [namespace.kv]
        keys = 1000
        replicas = ["IAD", "EWR"]
        replication.primary-backup = {}
        catch_up.rate = "1000/s"

        [client.app]
        at = "EWR"
        reads = "100/s"
        writes = "100/s"

        [fault.outage]
        what.replica-down.at = "EWR"
        for = "15min"
    "#;
    let results = Results::new(shortened(text));

    for metric in [
        MetricKey::RECOVERY,
        MetricKey::STALE_RATE,
        MetricKey::MAX_STALENESS,
    ] {
        let missed_writes = MissingReason::Untested(UntestedReason::MissedWrites);
        assert_eq!(results.get(metric), Err(missed_writes), "{metric}");
    }
    assert!(results.get(MetricKey::READ_P99).is_ok());
}

/// The peak takes 55,000 of 72,000 tokens. It would dominate a shortened case's mean rate.
#[test]
fn short_peak_does_not_empty_the_initial_quota() {
    let text = single_replica(r#"quota.reads = "72000/min""#, "[peak.sale]\nfactor = 12");
    let text = format!("duration = \"1h\"\n{}", text.replace("15min", "5s"));

    let case = shortened(&text);
    let trials = run(&case).remove(0).trials;
    let mut slices = trials[0].namespaces[0].timeline.iter();
    assert!(slices.all(|slice| slice.counts.failed() == 0));
}

/// A replica that rejects writes never gets them, so it grows staler for as long as it does.
#[test]
fn staleness_is_unknown_once_a_queue_rejects_writes() {
    let text = r#"
        peak.sale = { factor = 1.6, for = "15min" }
        client.app = { at = "IAD", reads = "100/s", writes = "400/s" }

        [namespace.kv]
        keys = 100_000
        replicas = ["IAD", "EWR", "ORD"]
        replication.quorum = { r = 1, w = 1 }
        concurrency = 1
        service.exponential.mean = "1ms"
        queue = 5
    "#;
    let missed_writes = MissingReason::Untested(UntestedReason::MissedWrites);
    assert_eq!(
        Results::new(shortened(text)).get(MetricKey::STALE_RATE),
        Err(missed_writes)
    );
}

/// A period can't have more or less evidence than the copies of a window that it was given.
#[test]
fn weights_match_the_copies_in_any_period() {
    let case = shortened(&single_replica("", DOUBLED));
    let fast_forward = case.plan.fast_forward.as_ref().unwrap();
    let plateau = &fast_forward.plateaus[1];
    let window = plateau.window_length();

    for copies in [0, 1, 7, plateau.repeats() as u32 - 1] {
        let end = plateau.times.start + window * copies + window.half();
        let period = plateau.times.start.earlier_by(window.half())..end;
        assert_eq!(plateau.copies_in(period.clone()), u64::from(copies));

        let copies = f64::from(copies);
        let expected = (0.5 + copies * copies) / (0.5 + copies);
        let weight = fast_forward.weights([period]).time.typical;
        assert!((weight - expected).abs() < 1e-6, "{weight} for {copies}");
    }
}

/// The delay is a quantile of all reads so far, so it rises with the slow replica's share of the time.
#[test]
#[ignore = "slow"]
fn quantile_hedges_remember_the_skipped_time() {
    let hedgers = [
        ("hedge.quantile = 0.95", ""),
        ("", "hedge.after.quantile = 0.95"),
    ];
    for (coordinator, client) in hedgers {
        for (start, length) in [(30, 600), (600, 30)] {
            let text = formatdoc! {r#"
                duration = "660s"

                [namespace.kv]
                keys = 20_000
                replicas = {{ us-east-1 = 3 }}
                service.exponential.mean = "1ms"

                [namespace.kv.replication.quorum]
                r = 1
                w = 3
                coordinator = "local"
                reads_to = "random"
                {coordinator}

                [client.app]
                at = "us-east-1"
                reads = "1000/s"
                {client}

                [fault.slow]
                what.site-slow = {{ at = "us-east-1.2", added = "100ms" }}
                start = "{start}s"
                for = "{length}s"
            "#};

            let (shown, differences) = compare(&text);
            assert!(
                shown > 0 && differences.is_empty(),
                "{differences:?}\n{text}"
            );
        }
    }
}

/// Each success takes an attempt, and the budget allows 1.1 attempts per read, so 1 − 1.1 × 0.8 = 12% fail
/// once its ten tokens are gone. The rarer the reads, the longer that takes.
#[test]
fn retry_budget_that_outlasts_the_window_is_not_understated() {
    let fault = "[fault.errors]\nwhat.store-errors = { namespaces = [\"kv\"], share = 0.2 }";
    for rate in [5, 10, 20, 40, 100, 1000] {
        let client = format!(
            "reads = \"{rate}/s\"\nretries = {{ retries = 3, backoff = \"10ms\", budget = 0.1 }}"
        );
        let text = single_replica("", fault).replace(r#"reads = "1000/s""#, &client);
        let mut case = shortened(&text);
        case.plan.rounds = Rounds::fixed(40);

        match Results::new(case).range(ERRORS) {
            Some((_, high)) => assert!(high > 0.11, "{rate}/s: {high}"),
            None => assert!(
                rate < 1000,
                "a busy client's budget is empty within a second"
            ),
        }
    }
}
