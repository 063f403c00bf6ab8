//! Tests the metrics that keep an incident from being averaged away: per-phase results (before,
//! during, and after), peak load, and longest outage. See `thresholds::incidents` for thresholds on
//! these metrics.

use indoc::{formatdoc, indoc};

use edgelag_base::Failure;
use edgelag_experiment::{self as experiment, CaseSummary, Scope};
use edgelag_model::case::{
    IncidentKind, IncidentTiming, MetricKey, MetricName, Phase, SegmentPosition, Stage, Stat,
    TimeGrid, UnknownPhase,
};
use edgelag_model::workload::OpKind::{self, Read, Write};
use edgelag_sim::counters::{TrialResult, WeightSums};
use edgelag_sim::{Execution, run_trial};
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::generator::{Feature, Scenarios};
use edgelag_test_support::incidents::{BURST, OUTAGE, TWO_SITES, site_down};
use edgelag_test_support::lab::{self, complement, load, load_with};

/// A five-node consensus group whose leader crashes at 2 s.
const ELECTION: &str = r#"
trials = 40
warmup = "2s"
duration = "6s"
network.rtt.constant = "1ms"
locations.own = { n1 = {}, n2 = {}, n3 = {}, n4 = {}, n5 = {} }
[namespace.kv]
keys.count = 100
replicas = ["n1", "n2", "n3", "n4", "n5"]
replication.consensus = { leader = "n1", election_timeout = "1s" }
[fault.outage]
what.replica-down.at = "n1"
start = "2s"
for = "4s"
[client.app]
at = "n3"
namespace = "kv"
arrivals.poisson = "100/s"
mix.write = 1
"#;

#[track_caller]
fn summary(text: &str, settings: &[&str]) -> CaseSummary {
    let settings: Vec<String> = settings.iter().map(|&text| text.to_owned()).collect();
    let scenario = load_with(text, &settings);
    let trials = lab::run_cases(&scenario);
    experiment::summarize(&trials).cases()[0].clone()
}

#[track_caller]
fn estimate(summary: &CaseSummary, scope: &Scope, measure: MetricKey) -> IntervalEstimate {
    let row = summary.get(scope, measure);
    row.unwrap_or_else(|| panic!("no {measure:?} in {scope:?}"))
        .estimate
}

fn kv() -> Scope {
    Scope::for_namespace("kv")
}

fn servers_during_peak() -> Scope {
    Scope::ALL.at("IAD").in_phase(Phase::for_all(Stage::During))
}

fn kv_in(stage: Stage) -> Scope {
    kv().in_phase(Phase::for_all(stage))
}

#[track_caller]
fn longest_outage(summary: &CaseSummary, op: OpKind) -> IntervalEstimate {
    let measure = MetricKey::new(op, MetricName::LongestOutage, Stat::PerIncident);
    estimate(summary, &kv(), measure)
}

#[track_caller]
fn assert_near(estimate: IntervalEstimate, expected: f64, tolerance: f64) {
    let is_near = (estimate.value - expected).abs() <= tolerance;
    assert!(is_near, "{estimate:?} instead of {expected}");
}

/// The offered load during the burst is 400/s × 5 ms = 2, so the server saturates and completes
/// only 200 of the 400 reads per second. The baseline load is 0.25.
#[test]
fn phase_metrics_show_burst_overload() {
    let summary = summary(BURST, &[]);
    let site = Scope::ALL.at("IAD");

    let peak = estimate(&summary, &site, MetricKey::UTILIZATION);
    assert!(peak.interval.is_some());
    let before = site.in_phase(Phase::for_all(Stage::Before));
    assert_near(
        estimate(&summary, &before, MetricKey::UTILIZATION),
        0.25,
        0.01,
    );

    let rejected = MetricKey::errors_by(Read, Failure::Overloaded);
    assert_near(
        estimate(&summary, &kv_in(Stage::During), rejected),
        0.5,
        0.015,
    );

    let during = |metric| {
        estimate(
            &summary,
            &kv_in(Stage::During),
            MetricKey::rate(Read, metric),
        )
    };
    // Reads are attributed by start time, so the burst's throughput includes the 100 still queued
    // when it ends.
    assert_near(during(MetricName::Throughput), 200.0 + 100.0 / 60.0, 0.2);
    assert_near(during(MetricName::OriginRequests), 400.0, 6.0);
    assert_near(
        estimate(&summary, &kv_in(Stage::After), MetricKey::READ_ERROR_RATE),
        0.0,
        0.0,
    );

    // Each read queues behind 100 others, which adds 0.5 s.
    let median = estimate(&summary, &kv_in(Stage::During), MetricKey::READ_P50);
    let baseline = estimate(&summary, &kv_in(Stage::Before), MetricKey::READ_P50);
    assert_near(median, baseline.value + 0.5, 0.01);
}

/// A traffic peak must get its own phase. This peak triples the baseline of 50 reads/s, which
/// raises utilization to 0.75.
#[test]
fn traffic_peak_counts_as_incident() {
    let steady = BURST.split("[client.sale]").next().unwrap();
    let text = formatdoc! {"
        {steady}[peak.sale]
        start = '60s'
        for = '60s'
        factor = 3
    "};
    assert_eq!(load(&text).cases[0].incidents()[0].kind, IncidentKind::Peak);

    let summary = summary(&text, &[]);
    let reads = MetricKey::rate(Read, MetricName::Throughput);
    assert_near(estimate(&summary, &kv_in(Stage::During), reads), 150.0, 4.0);
    let peak = estimate(&summary, &servers_during_peak(), MetricKey::UTILIZATION);
    assert_near(peak, 0.75, 0.03);
}

#[test]
fn warns_about_overload_during_peak() {
    assert_eq!(
        load(BURST).warnings(),
        [
            "offered load exceeds capacity: the load on the servers of Washington is 2.00 during the peak \
          `sale`; a full queue rejects requests"
        ]
    );
    assert!(load(&BURST.replace("350/s", "140/s")).warnings().is_empty());
}

/// Each replica runs at a load of 10/s × 60 ms = 0.6. Failover doubles the survivor's load to 1.2,
/// which must trigger an overload warning.
#[test]
fn warns_about_overload_after_failover() {
    let servers = indoc! {"
        [site.all]
        at = ['a', 'b']
        concurrency = 1
        service.read = '60ms'
    "};
    let overloads = |fault: &str| {
        let mut warnings = load(&format!("{TWO_SITES}{servers}{fault}")).warnings();
        warnings.retain(|warning| warning.starts_with("offered load"));
        warnings
    };

    let clients_fail = site_down("west", "a", 20, 30);
    assert!(overloads(&clients_fail).is_empty());
    assert_eq!(
        overloads(&format!(
            "{clients_fail}what.site-down.clients = 'next-nearest'\n"
        )),
        [
            "offered load exceeds capacity: the load on the servers of b is 1.20 during \
          `fault.west`; the queue grows as long as this load lasts"
        ]
    );
}

/// Guards against selection bias. Under a steady load, the true peak equals the mean of 0.25, and
/// the confidence interval must cover it in most runs. Simply taking the busiest time slice would
/// overestimate the peak by about 2.3 standard deviations (0.012 each).
#[test]
#[ignore = "slow"]
fn steady_load_has_no_spurious_peak() {
    const RUNS: u32 = 40;
    let steady = BURST.split("[client.sale]").next().unwrap();

    let mut covered = 0;
    let mut sum = 0.0;
    for seed in 0..RUNS {
        let summary = summary(steady, &["duration=180s", &format!("seed={seed}")]);
        let peak = estimate(&summary, &Scope::ALL.at("IAD"), MetricKey::UTILIZATION);
        let (low, high) = peak.interval.unwrap();
        covered += u32::from((low..=high).contains(&0.25));
        sum += peak.value;
    }

    assert!(covered >= 34, "{covered} of {RUNS}");
    assert!((sum / f64::from(RUNS) - 0.25).abs() < 0.003, "{sum}");
}

/// The reported peak must match the burst's load of (50/s + 110/s) × 5 ms = 0.8, even though the
/// burst lasts only a sixth of a time slice.
#[test]
fn sub_slice_peak_is_not_diluted() {
    let text = BURST.replace(
        r#"for = "60s", rate = "350/s""#,
        r#"for = "5s", rate = "110/s""#,
    );
    let summary = summary(&text, &["duration=30min"]);

    let peak = estimate(&summary, &servers_during_peak(), MetricKey::UTILIZATION);
    assert_near(peak, 0.8, 0.06);
}

/// The load ramps from 0.25 to 0.75 in 10 s, then back down in another 10 s. Peaks shorter than a
/// minute report their mean load, here 0.5, whether time slices are 4 s or 30 s wide.
#[test]
#[ignore = "slow"]
fn short_peak_reports_mean_load_at_any_duration() {
    let steady = BURST.split("[client.sale]").next().unwrap();
    let text = formatdoc! {"
        {steady}[peak.sale]
        start = '62s'
        for = '20s'
        ramp = '10s'
        factor = 3"};

    for duration in ["duration=240s", "duration=30min"] {
        let summary = summary(&text, &[duration, "trials=10"]);
        let peak = estimate(&summary, &servers_during_peak(), MetricKey::UTILIZATION);
        assert_near(peak, 0.5, 0.05);
    }
}

/// The reported peak load must be twice the baseline of 20/s × 35 ms = 0.7. The peak spans only 48
/// reads per trial, so a search for the busiest time slice couldn't distinguish it from noise.
#[test]
fn measures_peak_load_from_few_requests() {
    let steady = BURST.split("[client.sale]").next().unwrap();
    let text = formatdoc! {"
        {steady}[peak.sale]
        start = '60s'
        for = '1.2s'
        factor = 2"};
    let settings = [
        "trials=20",
        "site.origin.service.read=35ms",
        "client.base.arrivals.poisson=20/s",
    ];
    let summary = summary(&text, &settings);

    let peak = estimate(&summary, &servers_during_peak(), MetricKey::UTILIZATION);
    lab::agrees_within(1.0, "demand", peak, 1.4, 0.0);
}

/// Locations `a` and `b` each send 10 reads/s. `a` is down from 20 s to 40 s, and `b` from 30 s to
/// 60 s. The expected availability is their combined uptime in a phase, divided by twice the phase
/// length.
#[test]
fn each_incident_has_separate_phases() {
    let faults = site_down("one", "a", 20, 20) + &site_down("two", "b", 30, 30);
    let text = format!("{TWO_SITES}{faults}");
    let summary = summary(&text, &[]);
    let case = &load(&text).cases[0];
    let availability = |phase| {
        let scope = kv().in_phase(phase);
        complement(estimate(&summary, &scope, MetricKey::READ_ERROR_RATE))
    };
    let incident_phase = |stage, name| case.phase(stage, name).unwrap();

    assert_near(availability(Phase::for_all(Stage::Before)), 1.0, 0.0);
    assert_near(
        availability(Phase::for_all(Stage::During)),
        30.0 / 80.0,
        1e-9,
    );
    assert_near(availability(Phase::for_all(Stage::After)), 1.0, 0.0);
    assert_near(
        availability(incident_phase(Stage::During, "one")),
        10.0 / 40.0,
        1e-9,
    );
    assert_near(
        availability(incident_phase(Stage::During, "two")),
        20.0 / 60.0,
        1e-9,
    );

    // `b` has the longer outage. The measurement is accurate to one interarrival time.
    assert_near(longest_outage(&summary, Read), 30.0, 0.1);
    assert!(matches!(
        case.phase(Stage::During, "three"),
        Err(UnknownPhase::NoSuchIncident { .. })
    ));
}

#[test]
fn single_incident_uses_combined_phases() {
    let case = &load(BURST).cases[0];
    let [sale] = &case.incidents()[..] else {
        panic!("{:?}", case.incidents());
    };
    assert_eq!(sale.kind, IncidentKind::Bursts);
    let IncidentTiming::Fixed(periods) = &sale.timing else {
        panic!("{sale:?}");
    };
    assert_eq!(periods[0].end.as_secs_f64(), 120.0);

    let during = case.phase(Stage::During, "sale");
    assert_eq!(during, Ok(Phase::for_all(Stage::During)));
    assert!(case.separate_incidents().is_empty());
}

/// With 300 faults, there are too many to report separately, so their phases are pooled. Two reads
/// start during each 100 ms fault and one fails, for 50% availability.
#[test]
fn many_incidents_have_only_combined_phases() {
    let faults: Vec<String> = (0..300)
        .map(|index| {
            let from = 20_000 + 200 * index;
            formatdoc! {"
                [fault.f{index}]
                what.site-down.at = 'a'
                start = '{from}ms'
                for = '100ms'
            "}
        })
        .collect();
    let text = format!("{TWO_SITES}{}", faults.concat());

    let case = &load(&text).cases[0];
    assert!(case.separate_incidents().is_empty());
    let phase = case.phase(Stage::During, "f7");
    assert_eq!(phase, Err(UnknownPhase::TooManyIncidents));

    let summary = summary(&text, &[]);
    let during = complement(estimate(
        &summary,
        &kv_in(Stage::During),
        MetricKey::READ_ERROR_RATE,
    ));
    assert_near(during, 0.5, 0.01);
}

/// Reproduces a metastable failure. The burst leaves a one-minute backlog, so every later read
/// times out and makes five attempts. This retry storm holds the load at 1.25, the queue never
/// drains, and all reads fail.
#[test]
fn recovery_phase_shows_retry_storm() {
    let storm = [
        "site.origin.queue=off",
        "client.base.timeout=1s",
        "client.base.retries={ retries = 4 }",
    ];
    let summary = summary(BURST, &storm);
    assert_near(
        estimate(
            &summary,
            &kv_in(Stage::Recovery),
            MetricKey::READ_ERROR_RATE,
        ),
        1.0,
        0.0,
    );
}

/// Writes must stall, not fail, during an election, which takes one to two election timeouts. Only
/// the mean outage must fall in that range, since the fastest elections stay under the 1 s downtime
/// cutoff.
#[test]
#[ignore = "slow"]
fn election_counts_as_outage_without_errors() {
    for settings in [&[][..], &["duration=10min", "trials=12"]] {
        let summary = summary(ELECTION, settings);
        let errors = MetricKey::rate(Write, MetricName::ErrorRate);
        assert_near(estimate(&summary, &kv(), errors), 0.0, 0.0);

        assert_near(longest_outage(&summary, Write), 1.5, 0.52);
    }
}

/// With one read every 20 s, a trial samples the 15 s outage at most once, so the estimate must
/// pool trials.
#[test]
fn measures_outage_from_sparse_arrivals_across_trials() {
    let text = format!("{TWO_SITES}{}", site_down("short", "a", 30, 15));
    let summary = summary(&text, &["client.users.arrivals.every=20s", "trials=100"]);
    assert_near(longest_outage(&summary, Read), 15.0, 0.5);
}

#[test]
fn censored_outage_gives_lower_bound() {
    let summary = summary(OUTAGE, &["duration=100s", "fault.outage.start=40s"]);

    let longest = longest_outage(&summary, Read);
    assert_near(longest, 60.0, 0.5);
    assert_eq!(longest.interval, Some((longest.value, f64::INFINITY)));
    assert!(summary.get(&kv(), MetricKey::RECOVERY).is_none());
}

/// The trial ends shortly into an hour-long outage, so an earlier 10 s outage is the longest
/// observed. That 10 s must be reported as a lower bound, because the later outage is
/// right-censored.
#[test]
fn short_censored_outage_still_gives_lower_bound() {
    let early = site_down("early", "a", 20, 10);
    let late = site_down("late", "a", 95, 3600);
    let summary = summary(&format!("{TWO_SITES}{early}{late}"), &[]);

    let longest = longest_outage(&summary, Read);
    assert_near(longest, 10.0, 0.2);
    assert!(longest.is_lower_bound(), "{longest:?}");
}

/// Asserts that the counters for `grid`'s time segments sum to the trial's totals. Returns how many
/// requests started during incidents.
#[track_caller]
fn assert_phases_add_up(trial: &TrialResult, grid: &TimeGrid) -> u64 {
    let mut segments: Vec<usize> = (0..grid.segments().len()).collect();
    if segments.is_empty() {
        return 0;
    }

    let sum = trial.restricted_to(&segments);
    assert_eq!(sum.exposure.total, trial.exposure.total);
    for (sum, whole) in sum.namespaces.iter().zip(&trial.namespaces) {
        assert_eq!(sum.all.origin_requests, whole.all.origin_requests);
        assert_eq!(sum.all.causes, whole.all.causes);
        assert_eq!(sum.all.first, whole.all.first);
        assert_eq!((sum.commits, sum.polls), (whole.commits, whole.polls));
        for kind in OpKind::ALL {
            let (sum, whole) = (sum.all.op(kind), whole.all.op(kind));
            assert_eq!(sum.latency.count(), whole.latency.count(), "{kind:?}");
            assert_eq!(sum.latency.sum(), whole.latency.sum(), "{kind:?}");
            assert_eq!(
                (sum.failed, sum.checked),
                (whole.failed, whole.checked),
                "{kind:?}"
            );
        }
    }
    for (sum, whole) in sum.stations.iter().zip(&trial.stations) {
        assert_eq!(sum.waits.sum(), whole.waits.sum());
    }

    segments.retain(|&index| grid.segments()[index].position == SegmentPosition::Active);
    let during = trial.restricted_to(&segments).namespaces;
    during
        .iter()
        .flat_map(|counters| OpKind::ALL.map(|kind| counters.all.op(kind).started()))
        .sum()
}

/// Sequential execution records operations chronologically, while partitioned execution records
/// them out of order and per partition. Both must produce the same counters.
#[test]
#[ignore = "slow"]
fn phases_add_up_in_both_execution_modes() {
    let mut incident_ops = 0;
    let scenarios = Scenarios::all_settings().sometimes(Feature::Faults, 50);
    scenarios.check(100, |sample| {
        let case = sample.case();
        // Skip nanosecond-scale scenarios, which can spend seconds resending hints every few
        // nanoseconds.
        if case.plan.duration.as_nanos() < 1_000 {
            return;
        }

        let sequential = run_trial(case, 0, Execution::Sequential, 1, &|_| true).unwrap();
        let mut partitioned = run_trial(case, 0, Execution::Partitioned, 3, &|_| true).unwrap();
        partitioned.events = sequential.events;
        assert!(sequential.to_bytes() == partitioned.to_bytes());

        incident_ops += assert_phases_add_up(&partitioned, &TimeGrid::new(case));
    });
    assert!(
        incident_ops > 2_000,
        "only {incident_ops} operations met an incident"
    );
}

/// The backup gets none of a hot key's 2,000 writes until the link returns, so their staleness is
/// uniform over the fault's 100 s. Tracking them all would take quadratic time.
#[test]
#[ignore = "slow"]
fn backlog_of_a_hot_key_is_tracked_in_part_without_bias() {
    let scenario = load(indoc! {r#"
        duration = "120s"
        trials = 200
        namespace.kv = { keys = 1, replicas = ["IAD", "EWR"], replication = "primary-backup" }
        client.writer = { at = "IAD", writes = "20/s" }
        client.reader = { at = "EWR", reads = "1/s" }
        fault.cut = { what.link-down = { from = "IAD", to = "EWR" }, start = "10s", for = "100s" }
    "#});
    let cases = lab::run_cases(&scenario);

    let trials = cases[0].trials.iter();
    let weight = WeightSums::typical(trials.map(|trial| trial.namespaces[0].tracked_weights));
    assert!(weight > 4.0, "{weight}");

    let summary = experiment::summarize(&cases);
    let during = kv_in(Stage::During);
    for (stat, seconds) in [(Stat::Mean, 50.0), (Stat::P50, 50.0), (Stat::P90, 90.0)] {
        let metric = MetricKey {
            stat,
            ..MetricKey::MAX_STALENESS
        };
        let staleness = estimate(&summary.cases()[0], &during, metric);
        assert_near(staleness, seconds, 1.0);
    }
}
