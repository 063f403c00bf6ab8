//! Results before, during and after faults and peaks; the peak load; the longest time without a
//! response. `thresholds::incidents` checks the metrics that thresholds select from these results.

use indoc::{formatdoc, indoc};

use edgelag_base::Duration;
use edgelag_base::Failure;
use edgelag_experiment::{self as experiment, CaseSummary, Scope};
use edgelag_model::case::{
    IncidentKind, MetricKey, MetricName, Phase, Stage, Stat, Timing, UnknownPhase,
};
use edgelag_model::workload::OpKind::{self, Read, Write};
use edgelag_sim::counters::{Merge, Observations, PhaseOutcomes};
use edgelag_sim::{Execution, run_trial};
use edgelag_stats::Estimate;
use edgelag_test_support::generator::{Feature, Scenarios};
use edgelag_test_support::incidents::{BURST, OUTAGE, TWO_SITES, site_down};
use edgelag_test_support::lab::{self, complement, load, load_with};

/// The leader of five members is killed.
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
    let outcomes = lab::outcomes(&scenario);
    experiment::summarize(&outcomes).cases()[0].clone()
}

#[track_caller]
fn estimate(summary: &CaseSummary, scope: &Scope, measure: MetricKey) -> Estimate {
    let row = summary.get(scope, measure);
    row.unwrap_or_else(|| panic!("no {measure:?} in {scope:?}"))
        .estimate
}

fn kv() -> Scope {
    Scope::for_namespace("kv")
}

fn kv_in(stage: Stage) -> Scope {
    kv().in_phase(Phase::for_all(stage))
}

#[track_caller]
fn longest_outage(summary: &CaseSummary, op: OpKind, stat: Stat) -> Estimate {
    let measure = MetricKey::new(op, MetricName::LongestOutage, stat);
    estimate(summary, &kv(), measure)
}

#[track_caller]
fn assert_near(estimate: Estimate, expected: f64, tolerance: f64) {
    let is_near = (estimate.value - expected).abs() <= tolerance;
    assert!(is_near, "{estimate:?} instead of {expected}");
}

/// The burst offers a load of 400/s × 5 ms = 2, so the server is always busy, and serves 200 of 400
/// reads per second. Before and after it, the load is 0.25.
#[test]
fn a_burst_that_overloads_a_server_is_seen() {
    let summary = summary(BURST, &[]);
    let site = Scope::ALL.at("IAD");

    let peak = estimate(&summary, &site, MetricKey::PEAK_UTILIZATION);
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
    // The 100 reads in the queue at the end began during the burst.
    assert_near(during(MetricName::Throughput), 200.0 + 100.0 / 60.0, 0.2);
    assert_near(during(MetricName::OriginRequests), 400.0, 6.0);
    assert_near(estimate(&summary, &kv(), MetricKey::FAILED_AFTER), 0.0, 0.0);

    // A read waits for the 100 reads in the queue.
    let median = estimate(&summary, &kv_in(Stage::During), MetricKey::READ_P50);
    let usual = estimate(&summary, &kv_in(Stage::Before), MetricKey::READ_P50);
    assert_near(median, usual.value + 0.5, 0.01);
}

/// Three times the 50 reads per second are a load of 0.75.
#[test]
fn a_peak_of_all_traffic_is_an_incident() {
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
    let peak = estimate(&summary, &Scope::ALL.at("IAD"), MetricKey::PEAK_UTILIZATION);
    assert_near(peak, 0.75, 0.03);
}

#[test]
fn check_warns_of_the_load_during_a_peak() {
    assert_eq!(
        load(BURST).warnings(),
        [
            "offered load exceeds capacity: the load on the servers of IAD is 2.00 during the peak \
          `sale`; a full queue rejects requests"
        ]
    );
    assert!(load(&BURST.replace("350/s", "140/s")).warnings().is_empty());
}

/// Each replica has a load of 10/s × 60 ms = 0.6, and twice as much if it takes over the other's
/// clients.
#[test]
fn check_warns_of_the_load_that_a_fault_moves() {
    let servers = indoc! {"
        [site.all]
        at = ['a', 'b']
        servers = 1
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

/// The maximum over the slices would be 0.25 + 2.3 × 0.012 here. A steady load has its mean as its
/// peak, and the interval must cover that.
#[test]
#[ignore = "slow"]
fn a_steady_load_has_no_peak_by_chance() {
    const RUNS: u32 = 40;
    let steady = BURST.split("[client.sale]").next().unwrap();

    let mut covered = 0;
    let mut sum = 0.0;
    for seed in 0..RUNS {
        let summary = summary(steady, &["duration=180s", &format!("seed={seed}")]);
        let peak = estimate(&summary, &Scope::ALL.at("IAD"), MetricKey::PEAK_UTILIZATION);
        let (low, high) = peak.interval.unwrap();
        covered += u32::from((low..=high).contains(&0.25));
        sum += peak.value;
    }

    assert!(covered >= 34, "{covered} of {RUNS}");
    assert!((sum / f64::from(RUNS) - 0.25).abs() < 0.003, "{sum}");
}

/// The burst offers 50/s + 110/s, a load of 0.8, for a sixth of a slice.
#[test]
fn a_peak_that_is_shorter_than_a_slice_is_not_diluted() {
    let text = BURST.replace(
        r#"for = "60s", rate = "350/s""#,
        r#"for = "5s", rate = "110/s""#,
    );
    let summary = summary(&text, &["duration=30min"]);

    let peak = estimate(&summary, &Scope::ALL.at("IAD"), MetricKey::PEAK_UTILIZATION);
    assert_near(peak, 0.8, 0.06);
}

/// By hand: a peak of 20 s rises for 10 s to three times the usual load of 0.25, and falls again.
/// Its mean is 0.5, and its busiest 3 s have 0.71. A slice is 4 s or 30 s wide.
#[test]
#[ignore = "slow"]
fn the_height_of_a_peak_counts_at_any_duration() {
    let steady = BURST.split("[client.sale]").next().unwrap();
    let text = formatdoc! {"
        {steady}[peak.sale]
        start = '62s'
        for = '20s'
        ramp = '10s'
        factor = 3"};

    for duration in ["duration=240s", "duration=30min"] {
        let summary = summary(&text, &[duration, "trials=10"]);
        let peak = estimate(&summary, &Scope::ALL.at("IAD"), MetricKey::PEAK_UTILIZATION);
        assert_near(peak, 0.71, 0.05);
    }
}

/// The usual load is 20/s × 35 ms = 0.7. The peak offers twice as much, but only for 48 reads of a
/// trial, which is too few to stand out among all slices.
#[test]
fn a_peak_of_few_requests_is_the_peak_load() {
    let steady = BURST.split("[client.sale]").next().unwrap();
    let text = formatdoc! {"
        {steady}[peak.sale]
        start = '60s'
        for = '1.2s'
        factor = 2"};
    let settings = [
        "site.origin.service.read=35ms",
        "client.base.arrivals.poisson=20/s",
    ];
    let summary = summary(&text, &settings);

    let peak = estimate(&summary, &Scope::ALL.at("IAD"), MetricKey::PEAK_UTILIZATION);
    assert_near(peak, 1.0, 0.1);
}

/// By hand. `a` is down from 20 s to 40 s, and `b` from 30 s to 60 s. Both send 10 reads per
/// second.
#[test]
fn each_incident_has_its_phases() {
    let faults = site_down("one", "a", 20, 20) + &site_down("two", "b", 30, 30);
    let text = format!("{TWO_SITES}{faults}");
    let summary = summary(&text, &[]);
    let case = &load(&text).cases[0];
    let availability = |phase| {
        let scope = kv().in_phase(phase);
        complement(estimate(&summary, &scope, MetricKey::READ_ERROR_RATE))
    };
    let named = |stage, name| case.phase(stage, name).unwrap();

    assert_near(availability(Phase::for_all(Stage::Before)), 1.0, 0.0);
    assert_near(
        availability(Phase::for_all(Stage::During)),
        30.0 / 80.0,
        1e-9,
    );
    assert_near(availability(Phase::for_all(Stage::After)), 1.0, 0.0);
    assert_near(availability(named(Stage::During, "one")), 10.0 / 40.0, 1e-9);
    assert_near(
        availability(named(Stage::After, "one")),
        100.0 / 120.0,
        1e-9,
    );
    assert_near(availability(named(Stage::Before, "two")), 30.0 / 40.0, 1e-9);
    assert_near(availability(named(Stage::During, "two")), 20.0 / 60.0, 1e-9);

    // From the first to the last of the 300 reads that fail at `b`.
    assert_near(longest_outage(&summary, Read, Stat::Max), 29.9, 1e-9);
    assert!(matches!(
        case.phase(Stage::During, "three"),
        Err(UnknownPhase::NoSuchIncident { .. })
    ));
}

#[test]
fn a_single_incident_has_the_phases_of_all() {
    let case = &load(BURST).cases[0];
    let [sale] = &case.incidents()[..] else {
        panic!("{:?}", case.incidents());
    };
    assert_eq!(sale.kind, IncidentKind::Bursts);
    let Timing::Fixed(periods) = &sale.timing else {
        panic!("{sale:?}");
    };
    assert_eq!(periods[0].end.as_secs_f64(), 120.0);

    let during = case.phase(Stage::During, "sale");
    assert_eq!(during, Ok(Phase::for_all(Stage::During)));
    assert_eq!(case.phase_groups(), [None]);
}

/// 300 faults of 100 ms each fail one read, half of those that begin during them.
#[test]
fn hundreds_of_incidents_have_phases_only_together() {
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
    assert_eq!(case.phase_groups(), [None]);
    let named = case.phase(Stage::During, "f7");
    assert_eq!(named, Err(UnknownPhase::TooManyIncidents));

    let summary = summary(&text, &[]);
    let during = complement(estimate(
        &summary,
        &kv_in(Stage::During),
        MetricKey::READ_ERROR_RATE,
    ));
    assert_near(during, 0.5, 0.01);
}

/// The burst leaves a queue of a minute. Each later read times out and is sent five times, which is
/// a load of 1.25. So the queue never shrinks, and all reads fail.
#[test]
fn failures_that_outlast_a_peak_are_seen() {
    let storm = [
        "site.origin.queue=off",
        "client.base.timeout=1s",
        "client.base.retries={ retries = 4 }",
    ];
    let summary = summary(BURST, &storm);
    assert_near(estimate(&summary, &kv(), MetricKey::FAILED_AFTER), 1.0, 0.0);
}

/// An election takes one to two times `election_timeout`. Writes wait for it, and none fails.
#[test]
#[ignore = "slow"]
fn the_time_without_a_leader_is_seen_without_failures() {
    for settings in [&[][..], &["duration=10min", "trials=3"]] {
        let summary = summary(ELECTION, settings);
        let errors = MetricKey::rate(Write, MetricName::ErrorRate);
        assert_near(estimate(&summary, &kv(), errors), 0.0, 0.0);

        for stat in [Stat::P50, Stat::Max] {
            assert_near(longest_outage(&summary, Write, stat), 1.5, 0.52);
        }
    }
}

/// Reads arrive every 20 s, and take no time. At most one per location meets the fault.
#[test]
fn pauses_between_rare_arrivals_do_not_count() {
    let text = format!("{TWO_SITES}{}", site_down("short", "a", 30, 15));
    let summary = summary(&text, &["client.users.arrivals.every=20s", "trials=10"]);

    assert!(complement(estimate(&summary, &kv(), MetricKey::READ_ERROR_RATE)).value < 1.0);
    assert_near(longest_outage(&summary, Read, Stat::Max), 0.0, 0.0);
}

#[test]
fn an_outage_until_the_end_lasts_at_least_that_long() {
    let summary = summary(OUTAGE, &["duration=100s", "fault.outage.start=40s"]);

    for stat in [Stat::P50, Stat::Max] {
        let longest = longest_outage(&summary, Read, stat);
        assert_near(longest, 60.0, 0.5);
        assert_eq!(longest.interval, Some((longest.value, f64::INFINITY)));
    }
    assert!(summary.get(&kv(), MetricKey::FAILED_AFTER).is_none());
}

/// The second outage lasts for an hour, of which the trials see less than of the first one.
#[test]
fn an_outage_that_has_hardly_begun_gives_a_lower_bound() {
    let early = site_down("early", "a", 20, 10);
    let late = site_down("late", "a", 95, 3600);
    let summary = summary(&format!("{TWO_SITES}{early}{late}"), &[]);

    for stat in [Stat::P50, Stat::Max] {
        let longest = longest_outage(&summary, Read, stat);
        assert_near(longest, 10.0, 0.2);
        assert!(longest.is_lower_bound(), "{longest:?}");
    }
}

/// Each measured operation, request and nanosecond lies in exactly one phase of each group. Returns
/// the number of operations during incidents.
#[track_caller]
fn assert_phases_add_up(trial: &Observations, measured: Duration) -> u64 {
    let mut during = 0;
    for tally in &trial.namespaces {
        for stages in tally.incidents.iter().flat_map(|tally| &tally.groups) {
            let nanos: u64 = stages.iter().map(|phase| phase.length.as_nanos()).sum();
            assert_eq!(nanos, measured.as_nanos());
            let requests: u64 = stages.iter().map(|phase| phase.origin_requests).sum();
            assert_eq!(requests, tally.all.origin_requests);

            for kind in OpKind::ALL {
                let whole = tally.all.op(kind);
                let mut sum = PhaseOutcomes::default();
                for phase in stages {
                    sum.merge(&phase.outcomes(None, kind));
                }
                let latency: u128 = stages.iter().map(|it| it.latency(kind).sum()).sum();

                assert_eq!(sum.answered, whole.latency.count(), "{kind:?}");
                assert_eq!(latency, whole.latency.sum(), "{kind:?}");
                assert_eq!(sum.failed, whole.failed, "{kind:?}");
                assert_eq!(sum.stale.hits, whole.checked.stale, "{kind:?}");
                assert_eq!(sum.stale.of, whole.checked.reads, "{kind:?}");
                during += stages[Stage::During as usize]
                    .outcomes(None, kind)
                    .started();
            }

            for cause in 0..tally.all.causes.len() {
                let stale: u64 = stages.iter().map(|phase| phase.causes[cause]).sum();
                assert_eq!(stale, tally.all.causes[cause]);
            }
        }
    }

    for site in &trial.stations {
        for stages in &site.phases {
            let busy: u128 = stages.iter().map(|phase| phase.busy).sum();
            assert_eq!(busy, site.busy);
        }
    }
    during
}

/// The general execution counts in order of time, and the direct one in another order and in parts.
#[test]
#[ignore = "slow"]
fn phases_add_up_and_do_not_depend_on_the_execution() {
    let mut during = 0;
    let scenarios = Scenarios::all_settings().sometimes(Feature::Faults, 50);
    scenarios.check(100, |sample| {
        let case = sample.case();
        // Scenarios of nanoseconds may send hints every few nanoseconds, for seconds.
        if case.duration.as_nanos() < 1_000 {
            return;
        }

        let general = run_trial(case, 0, Execution::General, 1, &|_| true).unwrap();
        let mut direct = run_trial(case, 0, Execution::Direct, 3, &|_| true).unwrap();
        direct.events = general.events;
        assert!(general.to_bytes() == direct.to_bytes());

        during += assert_phases_add_up(&direct, case.duration.since(case.warmup));
    });
    assert!(during > 2_000, "only {during} operations met an incident");
}
