//! Regression tests for run summaries that misled readers.

mod examples;
mod headlines;
mod properties;
mod rare_writes;

use indoc::{formatdoc, indoc};

use edgelag_report::{RunSummary, SummaryTable, TableCell, TableColumn};
use edgelag_test_support::fixtures::workloads::FEW_KEYS;
use edgelag_test_support::scenario_text::SMALL;

use crate::edgelag::{CommandOutput, TestDir};

/// Loads the summary from `out/run.json`.
pub(crate) fn stored_summary(dir: &TestDir) -> RunSummary {
    let mut manifest = dir.json("out/run.json");
    serde_json::from_value(manifest["summary"].take()).expect("a run has a summary")
}

/// Asserts that the terminal output and the HTML report both match the summary in `run.json`.
#[track_caller]
pub(crate) fn assert_summaries_match(dir: &TestDir, output: &CommandOutput) {
    let summary = stored_summary(dir);
    let terminal = output.stdout();
    assert!(
        terminal.starts_with(&summary.to_text(&[])),
        "{terminal}\n{summary:#?}"
    );

    let mut texts = summary.lines.clone();
    for row in summary.tables.iter().flat_map(|table| &table.rows) {
        texts.push(row.marked_name().trim_start().to_owned());
        texts.extend(row.cells.iter().map(TableCell::marked_text));
    }

    let page = crate::report::page::plain_text(&dir.text("out/report.html"));
    for text in texts {
        assert!(page.contains(&text), "the page lacks this: {text}");
    }
}

/// Runs `scenario`, checks its exit code, and returns its summary.
#[track_caller]
pub(crate) fn run_summary(scenario: &str, options: &str, exit_code: i32) -> RunSummary {
    let dir = TestDir::empty().file("s.toml", scenario);
    let output = dir
        .edgelag(&format!("run s.toml -o out {options}"))
        .run()
        .exits(exit_code);

    assert_summaries_match(&dir, &output);
    stored_summary(&dir)
}

/// Parses the number right after the first occurrence of `prefix` in `sentence`.
#[track_caller]
pub(crate) fn number_after(sentence: &str, prefix: &str) -> f64 {
    let Some((_, rest)) = sentence.split_once(prefix) else {
        panic!("no `{prefix}` in: {sentence}");
    };
    let digits = rest.split(|c: char| !c.is_ascii_digit() && c != '.').next();
    digits.and_then(|line| line.parse().ok()).expect(sentence)
}

/// Returns the text of the cell where two labels meet, whichever of them is the row's. A label matches
/// the start of a column's heading or of a row's name, which a group qualifies as in `Group: Name`.
#[track_caller]
pub(crate) fn cell<'s>(summary: &'s RunSummary, first: &str, second: &str) -> &'s str {
    let find = |table: &'s SummaryTable, row: &str, column: &str| {
        let mut columns = table.columns.iter();
        let column = columns.position(|it| match column {
            "" => it.heading.is_empty() && !it.is_text,
            _ => it.heading.starts_with(column),
        })?;
        let row = table.rows.iter().find(|it| {
            it.name.starts_with(row) || format!("{}: {}", it.group, it.name).starts_with(row)
        })?;
        Some(row.cells[column].text.as_str())
    };

    let mut tables = summary.tables.iter();
    let text = tables.find_map(|it| find(it, first, second).or_else(|| find(it, second, first)));
    text.unwrap_or_else(|| panic!("no `{first}` with `{second}`:\n{}", summary.to_text(&[])))
}

/// Returns the first setup line labeled `label`, or an empty string if there is none.
#[track_caller]
pub(crate) fn setup<'s>(summary: &'s RunSummary, label: &str) -> &'s str {
    let mut facts = summary.setup.iter();
    facts
        .find(|line| line.label == label)
        .map_or("", |line| &line.text)
}

/// The summary must describe the last of four chained namespaces, the only one that clients read. A
/// change reaches it through three 30 s refresh timers, taking 45 s on average and 90 s at most.
/// Each key changes every 600 s, so about 7% of reads are stale.
#[test]
fn summary_focuses_on_namespace_with_reads() {
    let summary = run_summary(include_str!("summaries/registry.toml"), "--trials 5", 0);
    let first = &summary.lines[0];

    assert!((4.0..11.0).contains(&number_after(first, "")), "{first}");
    let max_staleness = number_after(first, " are stale, for up to ");
    assert!(first.ends_with("(cause: change stream lag)"), "{first}");
    assert!((45.0..=90.1).contains(&max_staleness), "{first}");
}

/// CockroachDB is never stale, so it must beat Workers KV, whose max staleness is roughly its 60 s
/// TTL.
#[test]
#[ignore = "slow"]
fn nonzero_max_staleness_does_not_tie_with_best() {
    let summary = run_summary(
        include_str!("summaries/three-systems.toml"),
        "--minimize staleness.max --duration 130s",
        0,
    );
    let lines = summary.lines.clone();
    assert_eq!(lines[0], "Lowest max staleness: CockroachDB (never)");

    let cases = summary.tables[0].columns.iter().skip(1);
    let names: Vec<String> = cases.map(TableColumn::marked_heading).collect();
    assert_eq!(names[0], "▶ CockroachDB");
    assert!(
        names[1..].iter().all(|name| !name.starts_with('▶')),
        "{names:?}"
    );
}

/// Checks that only Workers KV fails, even though its 60 s propagation takes almost the whole run
/// and leaves most writes right-censored. DynamoDB lags by about 1 s.
#[test]
#[ignore = "slow"]
fn slowest_system_fails_threshold_in_short_run() {
    let scenario = format!(
        "require = ['staleness.p99 < 5s']\n{}",
        include_str!("summaries/three-systems.toml")
    );
    let summary = run_summary(&scenario, "", 1);

    let lines = summary.lines.clone();
    assert_eq!(
        lines[0],
        "FAIL: 2 of 3 cases pass: DynamoDB eventual and CockroachDB"
    );
    let last = lines.last().unwrap();
    assert!(last.starts_with("With Workers KV, "), "{lines:#?}");
}

#[test]
fn unexercised_guarantee_does_not_pass() {
    let dir = TestDir::empty().file("s.toml", include_str!("summaries/own-writes.toml"));
    let error = dir
        .edgelag("run s.toml --require flow_failures.read_your_writes==0")
        .run()
        .exits(2)
        .stderr();
    assert!(error.contains("can't check"), "{error}");
}

/// Returns the highest p99 read latency in the first table, in milliseconds.
fn max_read_p99(summary: &RunSummary) -> f64 {
    let mut rows = summary.tables[0].rows.iter();
    let p99 = rows.find(|row| row.name == "Read latency p99").unwrap();
    let texts = p99
        .cells
        .iter()
        .map(|cell| cell.text.trim_start_matches('~'));
    texts.map(|text| number_after(text, "")).fold(0.0, f64::max)
}

/// The summary must flag that replica placement differs, since only Cassandra sends Tokyo reads
/// overseas. With the same `--regions`, both systems serve those reads locally.
#[test]
#[ignore = "slow"]
fn setup_flags_differing_replica_locations() {
    let scenario = include_str!("summaries/regions.toml");
    let summary = run_summary(scenario, "--show read.p99", 0);
    assert!(setup(&summary, "System").contains("replica placement differs"));
    assert!(max_read_p99(&summary) > 100.0, "{summary:#?}");

    let summary = run_summary(scenario, "--show read.p99 --regions IAD,FRA,NRT", 0);
    assert!(max_read_p99(&summary) < 30.0, "{summary:#?}");
}

/// A TTL below Workers KV's 30 s minimum must fail even if it meets the staleness threshold.
#[test]
#[ignore = "slow"]
fn forbidden_setting_never_passes() {
    let summary = run_summary(include_str!("summaries/short-ttl.toml"), "", 1);
    let lines = &summary.lines;

    assert_eq!(lines[0], "FAIL: neither case passes");
    assert!(
        lines[1].starts_with("With TTL 30 s, max staleness is "),
        "{lines:#?}"
    );

    // The 4 s TTL would pass if Workers KV allowed it.
    assert!(number_after(cell(&summary, "TTL 4 s", "Max staleness"), "") < 20.0);
    assert!(summary.tables[0].to_text().contains("not allowed"));
}

/// The summary must name the slowest city. Sydney–Paris and London–Melbourne are both about 17,000
/// km, or a 170 ms RTT in fiber.
#[test]
fn closest_placement_reports_worst_city() {
    let lines = run_summary(include_str!("summaries/worst-city.toml"), "", 1).lines;

    assert_eq!(lines[0], "FAIL: neither case passes");
    assert!(
        number_after(&lines[1], "With Paris, read latency p99 in Sydney is ") > 170.0,
        "{lines:#?}"
    );
}

/// The summary must lead with lost writes. The standby is partitioned for 60 s of 200 s, so
/// promoting it loses about 600 of each trial's 2,000 writes (30% ± 1.8 points at 3σ over three
/// trials).
#[test]
fn lost_writes_come_first() {
    let lines = run_summary(include_str!("summaries/promotion.toml"), "--trials 3", 0).lines;
    assert!(
        lines[0].contains(" acknowledged writes are lost on average")
            && (560.0..=640.0).contains(&number_after(&lines[0], "")),
        "{lines:#?}"
    );
}

/// The stale rate rises with the TTL, so the search eliminates the longer TTLs after a few paired
/// trials. Their confidence intervals stay wide, but that isn't a tie.
#[test]
#[ignore = "slow"]
fn eliminated_case_does_not_tie_with_winner() {
    let options = "--vary ttl=5s,6s,7s --minimize stale_rate --trials 16";
    let first = &run_summary(FEW_KEYS, options, 0).lines[0];
    assert!(first.contains(": TTL 5 s ("), "{first}");
}

/// Two cases must tie when the trials are too noisy to distinguish their stale rates.
#[test]
fn indistinguishable_cases_tie() {
    let options = "--vary ttl=1s,2s --minimize stale_rate --trials 2 --duration 10s";
    let summary = run_summary(FEW_KEYS, options, 0);

    let first = &summary.lines[0];
    assert!(first.contains(": TTL 1 s or TTL 2 s ("), "{first}");
}

/// Max staleness is roughly the TTL, so every TTL but 20 s passes. The summary must show them as a
/// range, even though `--vary` is unsorted.
#[test]
fn many_passing_values_are_shown_as_range() {
    let options = "--vary ttl=3s,20s,1s,2s,4s,5s,6s --require staleness.max<10s";
    let lines = run_summary(FEW_KEYS, options, 1).lines;
    assert_eq!(lines[0], "FAIL: 6 of 7 cases pass: TTL 1 s to 6 s");
}

/// The offered load is 200,000 reads/s × 1 ms = 200 servers, so utilization is 95% with 210 servers
/// and 83% with 240.
#[test]
#[ignore = "slow"]
fn lists_passing_concurrency_values() {
    let scenario = indoc! {"
        duration = '1min'
        trials = 3
        sample = 50_000
        [namespace.kv]
        keys.count = 1_000_000
        replicas = ['IAD']
        replication.single = {}
        [site.store]
        at = 'IAD'
        concurrency = 1
        service.read = '1ms'
        [client.users]
        namespace = 'kv'
        at = 'ORD'
        reads = '200000/s'
        writes = '0/s'"};

    let options = "--vary concurrency=210,240,300 --require utilization<90%";
    assert_eq!(
        run_summary(scenario, options, 1).lines[0],
        "FAIL: 2 of 3 cases pass: concurrency 240 and concurrency 300"
    );
}

#[test]
fn diurnal_rate_is_not_shown_as_constant() {
    let traffic_line = |scenario: &str| setup(&run_summary(scenario, "", 0), "Traffic").to_owned();
    let day = "day.sine = { peak = '20h', night = 0.2 }\narrivals.poisson";

    let line = traffic_line(&SMALL.replace("arrivals.poisson", day));
    assert!(line.contains("follows the time of day"), "{line}");
    assert!(!traffic_line(SMALL).contains("day"));
}

/// Cache entries never expire, so the run yields only a lower bound on max staleness.
#[test]
#[ignore = "slow"]
fn censored_objective_is_reported_as_unknown() {
    let options = "--set ttl=never --vary keys=5,6 --minimize staleness.max";
    let lines = run_summary(FEW_KEYS, options, 0).lines;
    assert_eq!(
        lines[0],
        "Not ranked, max staleness unknown: keys 5 and keys 6"
    );
}

/// Workers KV is disqualified by a TTL below its 30 s minimum. The summary must not report one
/// result for both cases, since Workers KV serves stale reads and etcd doesn't.
#[test]
#[ignore = "slow"]
fn forbidden_case_does_not_tie_with_others() {
    let scenario = indoc! {"
        duration = '2min'
        namespace.kv.keys = 50
        client.users = { at = 'Europe', reads = '50/s', writes = '0.5/s' }
        variant.workers-kv = { system = 'workers-kv', ttl = '15s' }
        variant.etcd.system = 'etcd'
    "};
    let summary = run_summary(scenario, "--trials 3", 0);
    let lines = &summary.lines;
    assert!(
        lines[0].starts_with("With Workers KV, the system does not allow "),
        "{lines:#?}"
    );
    assert!(!lines.concat().contains("In both cases"), "{lines:#?}");
}

/// Throughput must reveal a fault that coordinated omission hides from the error rate: a
/// closed-loop client fails only once per timeout.
#[test]
fn closed_loop_throughput_reveals_fault() {
    let closed = SMALL.replace(
        r#"arrivals.poisson = "40/s""#,
        r#"arrivals.closed = { clients = 4, think = "100ms" }"#,
    );
    let fault = indoc! {"
        [fault.down]
        what.site-down = { at = 'FRA' }
        start = '5s'
        for = '10s'"};
    let summary = run_summary(&format!("{closed}{fault}"), "", 0);
    let throughput = |phase| {
        number_after(
            cell(&summary, "Throughput", phase).trim_start_matches('~'),
            "",
        )
    };
    assert!(throughput("During") < 0.8 * throughput("Normal"));
}

#[test]
#[ignore = "slow"]
fn commands_without_summary_print_warnings_instead() {
    let dir = TestDir::with_small().file(
        "s.toml",
        formatdoc! {"
            {SMALL}[site.slow]
            at = 'IAD'
            concurrency = 1
            service.write = '1s'"},
    );
    let warnings = |command: &str| -> Vec<String> {
        let messages = dir.edgelag(command).run().stderr();
        let lines = messages.lines().filter(|line| line.starts_with("warning:"));
        lines.map(str::to_owned).collect()
    };

    assert!(warnings("run s.toml").len() < warnings("check s.toml").len());
    assert_eq!(warnings("why s.toml"), warnings("check s.toml"));
}

/// Each of the 50 processes refreshes every 110.5 s, for a total of 0.45 origin requests/s. A
/// shared cache cuts that about 28-fold, to one request every 62 s.
#[test]
fn reports_origin_offload_from_shared_cache() {
    let lines = run_summary(
        include_str!("summaries/examples/fifty-processes.toml"),
        "",
        0,
    )
    .lines;
    let line = lines.iter().find(|line| line.contains("origin requests"));
    let line = line.unwrap_or_else(|| panic!("{lines:#?}"));
    assert!(
        line.starts_with("With alone, origin requests are 0.45/s; "),
        "{line}"
    );
    let factor = 0.45 / number_after(line, "; ");
    assert!((25.0..=31.0).contains(&factor), "{lines:#?}");
}

/// The value is written every 10 minutes and expires after 5, so half of all reads find nothing.
#[test]
fn reports_not_found_reads_by_default() {
    let scenario = include_str!("summaries/examples/periodic-job.toml");
    let lines = run_summary(scenario, "--vary expires=1h,5min", 0).lines;
    let percent = number_after(&lines[0], "With expires 5 min, ");
    assert!((48.0..=52.0).contains(&percent), "{lines:#?}");
}

/// A read needs two replicas. The second-closest available replica is normally 0.5 ms away, but 35
/// ms away during the fault.
#[test]
fn reports_latency_during_fault() {
    let scenario = include_str!("summaries/examples/three-copies.toml");
    let lines = run_summary(scenario, "", 0).lines;
    assert!(
        lines[0].ends_with(" is 35 ms during the fault, up from 0.5 ms"),
        "{lines:#?}"
    );

    let lines = run_summary(scenario, "--require read.p99<50ms", 0).lines;
    assert_eq!(
        lines[0],
        "PASS: read latency p99 is 35 ms during the fault (must be < 50 ms)"
    );
}

/// The summary must show read errors only on the Tokyo side, since Europe still has a quorum.
#[test]
fn reports_each_partition_side() {
    let scenario = indoc! {"
        trials = 3
        namespace.kv = { keys = 100, replicas = ['FRA', 'AMS', 'NRT'], replication = 'quorum' }
        client.users = { at = { FRA = 99.5, NRT = 0.5 }, reads = '200/s', writes = '1/s' }
        fault.split = { what.partition.at = ['NRT'], for = '20s' }"};
    let summary = run_summary(scenario, "", 0);

    assert_eq!(
        cell(&summary, "On the Tokyo side: Read errors", "During"),
        "100%"
    );
    assert_eq!(
        cell(&summary, "On the Frankfurt side: Read errors", "During"),
        "0"
    );
    run_summary(scenario, "--require read.error_rate<2%", 0);
    run_summary(scenario, "--require read.error_rate{location=NRT}<2%", 1);
}

/// The summary must name the partition side where writes fail: Tokyo under quorum, or Frankfurt
/// with a Tokyo primary.
#[test]
fn compares_policies_by_worse_partition_side() {
    let scenario = indoc! {"
        trials = 3
        show = ['write.error_rate']
        namespace.kv = { keys = 100, replicas = ['NRT', 'FRA', 'AMS'], replication = 'quorum' }
        client.users = { at = ['FRA', 'NRT'], writes = '10/s' }
        fault.split = { what.partition.at = ['NRT'], for = '100s' }"};
    let summary = run_summary(scenario, "--vary replication=quorum,primary-backup", 0);

    let errors = |side: &str, policy: &str| {
        let row = format!("On the {side} side: Write errors");
        number_after(cell(&summary, &row, &format!("replication {policy}")), "")
    };
    assert!(errors("Tokyo", "quorum") > 95.0 && errors("Frankfurt", "primary") > 95.0);
    assert!(summary.lines[0].contains("of writes on the Tokyo side fail"));
}

/// The cache causes most stale reads over the whole run, but replication lag dominates during the
/// partition. The summary must report the partition's cause, with or without a `during` label.
#[test]
fn stale_read_cause_matches_phase() {
    let scenario = indoc! {"
        trials = 3
        duration = '10min'
        [namespace.kv]
        keys = 10
        replicas = ['IAD', 'FRA']
        replication.primary-backup = { read_from = 'nearest', lag = '100ms' }
        cache.edge.ttl = '2s'
        [client.users]
        at = 'FRA'
        reads = '100/s'
        writes = '2/s'
        [fault.slow]
        what.partition.at = ['IAD']
        start = '5min'
        for = '20s'
        [client.writers]
        at = 'IAD'
        reads = '0/s'
        writes = '2/s'"};
    let cause = |label: &str| {
        let options = format!("--require stale_rate{label}<1%");
        let first = run_summary(scenario, &options, 1).lines.remove(0);
        let (_, cause) = first.split_once("cause: ").expect(&first);
        cause.trim_end_matches(')').to_owned()
    };
    assert_eq!(cause(""), "replication lag");
    assert_eq!(cause("{during=slow}"), "replication lag");
}

/// After the restart, the cache refetches 1,000 keys that each get 0.1 reads/s. The extra origin
/// load decays exponentially and takes 10 s × ln(100 / 1.7) = 41 s to drop below the 1.7/s
/// baseline.
#[test]
fn recovery_includes_cache_refill() {
    let scenario = indoc! {"
        trials = 3
        duration = '20min'
        namespace.kv = { keys = 1000, replicas = ['IAD'], cache.edge.ttl = '10min' }
        client.users = { at = 'FRA', reads = '100/s', writes = '0/s' }
        fault.restart = { what.site-down = { at = 'FRA', caches_only = true }, start = '5min', for = '10s' }"};
    let summary = run_summary(scenario, "", 0);

    let seconds = number_after(cell(&summary, "Recovery time", "During"), "");
    assert!((20.0..=60.0).contains(&seconds), "{seconds}");
}

#[test]
fn setup_points_to_preset_assumptions() {
    let on_preset = "namespace.kv = { keys = 10, system = 'workers-kv' }\n\
                     client.users = { at = 'FRA', reads = '5/s', writes = '1/min' }";
    let summary = run_summary(on_preset, "--trials 2", 0);
    assert!(setup(&summary, "System").starts_with("Workers KV · "));
    assert!(setup(&summary, "Assumed").contains("`edgelag list presets workers-kv`"));
}

/// Metrics listed in `show`, even uncommon ones, must appear in the summary under their display
/// labels.
#[test]
fn any_metric_can_be_shown() {
    let summary = run_summary(FEW_KEYS, "--show behind,read.p90 --trials 2", 0);
    assert!(
        summary.lines[0].starts_with("Versions behind "),
        "{summary:#?}"
    );
    assert!(cell(&summary, "Read latency p90", "").ends_with(" ms"));
}

/// Random lag on an ordered log delivers writes in bursts. The summary must list that as an
/// assumption and still report average utilization: 8,680 requests/s × 0.4 ms over four servers, or
/// 87%.
#[test]
#[ignore = "slow"]
fn lag_bursts_are_reported_as_assumption_not_peak() {
    let scenario = indoc! {"
        show = ['utilization']
        client.app = { at = 'AMS', reads = '5780/s', writes = '2900/s' }
        [namespace.kv]
        keys = 100_000
        replicas = ['FRA', 'AMS']
        replication.primary-backup = { fan_out = 'log', lag.uniform = { min = '10ms', max = '100ms' } }
        concurrency = 4
        service = '0.4ms'"};

    for (options, has_bursts) in [
        ("", true),
        ("--set lag=50ms", false),
        ("--set fan_out=per-key", false),
    ] {
        let summary = run_summary(scenario, options, 0);
        assert_eq!(setup(&summary, "Assumed").contains("stalls"), has_bursts);

        let utilization = number_after(&summary.lines[0], " is ");
        assert!((85.0..=89.0).contains(&utilization), "{utilization}");
    }
}

/// Jobs read from the lagging backup and miss their own writes, except while that backup is down.
/// The summary must still report the failed flows.
#[test]
fn reports_failures_masked_by_fault() {
    let scenario = indoc! {"
        trials = 3
        namespace.db = { keys = 1000, replicas = ['IAD', 'FRA'], replication.primary-backup.lag = '2s' }
        client.jobs = { at = 'FRA', arrivals.poisson = '5/s', steps = [{ write = 'db' }, { read = 'db' }] }
        fault.backup = { what.replica-down.at = 'FRA', for = '300s' }"};

    for options in [
        "--require write.p50<1s",
        "--vary lag=1s,2s",
        "--minimize read.p50",
    ] {
        let summary = run_summary(scenario, options, 0);
        let mut rows = summary.tables[0].rows.iter();
        let failed = rows.find(|row| row.name == "Failed flows").unwrap();
        let mut rates = failed
            .cells
            .iter()
            .map(|cell| cell.text.trim_matches(['%', '>']));
        assert!(
            rates.any(|rate| rate.parse().is_ok_and(|rate: f64| rate > 99.0)),
            "{summary:#?}"
        );
    }
}

#[test]
fn single_case_reports_objective() {
    let summary = run_summary(SMALL, "--minimize read.p99", 0);
    assert!(
        summary.lines[0].starts_with("Read latency p99 is "),
        "{summary:#?}"
    );
}

#[test]
fn unknown_objective_is_junit_error() {
    let scenario = indoc! {"
        trials = 2
        namespace.kv = { keys = 1, replicas = ['IAD'] }
        client.users = { at = 'SIN', reads = '1/s', timeout = '1ms' }"};
    let dir = TestDir::empty().file("s.toml", scenario);
    let command = "run s.toml --vary reads=1/s,2/s --minimize read.p99 \
                   --require error_rate>1% --format junit";
    let text = dir.edgelag(command).run().exits(3).stdout();
    assert!(text.contains(r#"errors="1""#), "{text}");
}

/// The p99 must show no clear difference: the fault hits an unused replica and spans too few reads
/// for a reliable estimate.
#[test]
fn small_sample_percentile_shows_no_difference() {
    let scenario = indoc! {"
        trials = 2
        show = ['read.p99']
        namespace.kv = { keys = 1, replicas = ['IAD', 'SYD'], replication = 'multi-primary' }
        client.users = { at = 'IAD', reads = '1/s', access.exponential.mean = '50ms' }
        fault.far = { what.replica-down.at = 'SYD', for = '5s' }"};

    for seed in 1..=5 {
        let line = &run_summary(scenario, &format!("--seed {seed}"), 0).lines[0];
        assert!(line.ends_with("no phase is clearly worse"), "{line}");
    }
}

/// A zero stale rate (instant purges) must beat a steady 0.03% (24 daily writes, each hidden for
/// half a TTL on average).
#[test]
#[ignore = "slow"]
fn zero_stale_rate_beats_small_consistent_rate() {
    let scenario = indoc! {"
        trials = 20
        minimize = 'stale_rate'
        network.rtt.constant = '0s'
        namespace.kv = { keys = 1, replicas = ['IAD'], cache.edge.ttl = '2s' }
        client.users = { at = 'FRA', reads = '10/s', writes = '24/day' }
        variant = { plain = {}, purged = { 'cache.edge.purge.by' = 'key' } }"};

    let line = &run_summary(scenario, "", 0).lines[0];
    assert_eq!(line, "Fewest stale reads: purged (none seen)");
}
