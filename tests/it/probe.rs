//! Tests for `edgelag probe`, which records an operation history from a live store, and for the
//! analysis of such histories.

use snapbox::str;

use edgelag_measure::{MeasuredHistory, visibility};
use edgelag_report::{HistoryColumns, WriteEnd, write_history};
use edgelag_test_support::history_checker::{Op, is_linearizable, missed, parse};
use edgelag_test_support::lab::{first_history, load};
use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, assert_text_like, stored};

use crate::edgelag::{CommandOutput, Edgelag, TestDir, run_and_interrupt, signal, wait_until};

const COLUMNS: &str = "client,op,key,value,start_ns,end_ns,ok,version\n";

/// Each of 20 keys is read once per second, and a read takes 0.125 s. Version 1 commits at 2.5 s.
/// The read at 4 s misses it and the read at 5 s sees it, so the time to visibility is between 4 −
/// 2.5 = 1.5 s and 5.125 − 2.5 = 2.625 s.
///
/// The reads at 3 s, 4 s, and 8 s are stale. Version 2 commits at 7.5 s, and the last successful
/// read (at 8 s) misses it, so its time to visibility is right-censored at 0.5 s.
#[test]
fn consecutive_reads_bracket_time_to_visibility() {
    let mut csv = COLUMNS.to_owned();
    for key in 0..20 {
        csv += &format!("w,write,{key},,2000000000,2500000000,ok,1\n");
        csv += &format!("w,write,{key},,7000000000,7500000000,ok,2\n");
        for start in 1..=8 {
            let version = u8::from(start >= 5);
            csv += &format!("SIN,read,{key},,{start}000000000,{start}125000000,ok,{version}\n");
        }
        csv += &format!("SIN,read,{key},,9000000000,,info,\n");
    }

    let sin = &visibility(&MeasuredHistory::read(&csv).unwrap()).unwrap()["SIN"];
    let stale = sin.stale_rate().unwrap();
    assert_eq!(stale.value, 3.0 / 8.0);
    assert_eq!(stale.n, 160);
    assert_eq!(sin.latency(0.99), 0.125);
    assert_eq!(sin.time_to_visibility(0.5), (1.5, 2.625));
}

/// Checks the stale rate against a brute-force comparison of every read with every write.
#[test]
fn exported_history_stale_rate_matches_brute_force() {
    let case = load(SMALL).cases.remove(0);
    let history = first_history(&case);
    let mut csv = Vec::new();
    write_history(
        &mut csv,
        &case,
        &history,
        WriteEnd::Commit,
        HistoryColumns::Checked,
    )
    .expect("memory can be written");

    let operations = parse(&csv);
    let by_location =
        visibility(&MeasuredHistory::read(std::str::from_utf8(&csv).unwrap()).unwrap()).unwrap();
    assert_eq!(by_location.len(), 2);

    for (location, stats) in by_location {
        let client_prefix = format!("users/{location}/");
        let mut reads = 0;
        let mut stale = 0;
        for (position, op) in operations.iter().enumerate() {
            if !op.is_write && op.client.starts_with(&client_prefix) {
                let (behind, _) = missed(&operations, position);
                reads += 1;
                stale += u32::from(behind > 0);
            }
        }

        assert!(stale > 10, "{stale}");
        let expected = f64::from(stale) / f64::from(reads);
        assert_eq!(stats.stale_rate().unwrap().value, expected, "{location}");
    }
}

/// Time to visibility in `lagging_store`, in nanoseconds.
const LAG: i64 = 60_000_000;

/// Creates a fake store with a fixed lag. `put` appends a timestamped value to a file, and `get`
/// prints the key and the latest value that is at least `LAG` old.
fn lagging_store() -> TestDir {
    let put = "echo $(date +%s%N) $2 >> $1";
    let get = format!(
        r#"awk -v now=$(date +%s%N) '$1 + {LAG} <= now {{ v = $2 }} END {{ print "{{\"$1\": \"" v "\"}}" }}' $1"#
    );
    TestDir::empty().file("put", put).file("get", get)
}

/// Builds an `edgelag probe` command that uses the `put` and `get` scripts in `dir`.
fn probe_command(dir: &TestDir, options: &str) -> Edgelag {
    dir.edgelag(&format!("probe {options}"))
        .arg("--put")
        .arg("FRA=sh put {key} {value}")
        .arg("--get")
        .arg("SIN=sh get '{key}'")
}

/// A successful probe operation, with timestamps in nanoseconds.
struct ProbeOp {
    start: i64,
    end: i64,
    version: i64,
}

fn successful_ops(dir: &TestDir, op: &str) -> Vec<ProbeOp> {
    dir.table("probe.csv")
        .iter()
        .filter(|row| row["op"] == op && row["ok"] == "ok")
        .map(|row| ProbeOp {
            start: row["start_ns"].parse().unwrap(),
            end: row["end_ns"].parse().unwrap(),
            version: row["version"].parse().unwrap(),
        })
        .collect()
}

/// A read must see writes that ended at least `LAG` before it started, and must miss writes that
/// started less than `LAG` before it ended. This holds under any machine load.
#[test]
fn measures_known_lag() {
    let dir = lagging_store();
    let probe = probe_command(&dir, "--writes 12 --write-every 60ms --read-every 5ms");
    let output = probe.run().exits(0);

    let csv = dir.text("probe.csv");
    let reads = successful_ops(&dir, "read");
    let writes = successful_ops(&dir, "write");
    assert!(reads.len() > 3 && writes.len() > 3, "{csv}");

    for read in &reads {
        let mut min_version = 0;
        let mut max_version = 0;
        for write in &writes {
            if write.end + LAG <= read.start {
                min_version = min_version.max(write.version);
            }
            if write.start + LAG <= read.end {
                max_version = max_version.max(write.version);
            }
        }
        let version = read.version;
        assert!(
            (min_version..=max_version).contains(&version),
            "{version} is not in {min_version}..={max_version}:\n{csv}"
        );
    }

    let max_write_latency = writes
        .iter()
        .map(|write| write.end - write.start)
        .max()
        .unwrap();
    let (low, high) =
        visibility(&MeasuredHistory::read(&csv).unwrap()).unwrap()["SIN"].time_to_visibility(0.5);
    assert!(
        low <= LAG as f64 / 1e9 && high >= (LAG - max_write_latency) as f64 / 1e9,
        "{low} to {high}"
    );
    assert!(
        csv.contains("\nFRA,write,") && output.stdout().starts_with("SIN\n  stale reads"),
        "{}",
        output.stdout()
    );
}

/// Reads are scheduled every 50 ms but take at least 300 ms, so the probe has to overlap them.
#[test]
#[ignore = "slow"]
fn slow_reads_run_concurrently() {
    let dir = lagging_store().file("slow", "sleep 0.3; sh get $1");
    let probe = dir
        .edgelag("probe --writes 2 --write-every 500ms --put")
        .arg("sh put {key} {value}");
    probe.arg("--get").arg("sh slow {key}").run().exits(0);
    let reads = dir.text("probe.csv").matches(",read,").count();
    assert!(
        reads > 4,
        "one read after another gives at most 4, not {reads}"
    );
}

fn probe_with_slow_puts(dir: &TestDir, out: &str) -> CommandOutput {
    let probe = dir.edgelag(&format!(
        "probe --writes 30 --write-every 10ms --read-every 1s -o {out} --put"
    ));
    probe
        .arg("sh slow {key} {value}")
        .arg("--get")
        .arg("sh get {key}")
        .run()
}

#[test]
#[ignore = "slow"]
fn keeps_existing_file_and_reports_unsent_writes() {
    let dir = lagging_store()
        .file("slow", "sh put $1 $2; sleep 0.3")
        .file("a.toml", "precious");

    probe_with_slow_puts(&dir, "a.toml")
        .exits(2)
        .stderr_eq(str![[r#"
error: a.toml already exists
  = help: write to another path, move the file, or replace it with --force

"#]]);
    assert_eq!(dir.text("a.toml"), "precious");
    assert_text_like(
        probe_with_slow_puts(&dir, "b.csv").exits(0).stderr(),
        str![[r#"
measuring for 300ms; press Ctrl-C to stop early
created b.csv; edgelag-probe-[..] remains in the store
warning: [..] of 30 writes sent: --put takes too long for --write-every

"#]],
    );
}

#[test]
fn interrupted_probe_saves_history() {
    let dir = lagging_store();
    let probe = || probe_command(&dir, "--writes 1000");
    run_and_interrupt(probe, "-INT", "created probe.csv").exits(130);
    assert!(dir.text("probe.csv").contains("SIN,read,"));
}

/// Creates a fake store from custom `put` and `get` scripts. By convention, they keep their data in
/// a file named `value`.
fn store_with(put: &str, get: &str) -> TestDir {
    TestDir::empty().file("put", put).file("get", get)
}

const PUT: &str = "echo $2 > new; mv new value";
const GET: &str = "cat value";

/// Options for a two-second probe that runs a few dozen commands.
const SHORT_PROBE: &str = "--writes 10 --write-every 200ms --read-every 100ms";

/// Parses `probe.csv`, skipping reads that got no response. The parser expects three columns that
/// the probe doesn't write, so each row is padded with empty cells.
fn probe_history(dir: &TestDir) -> Vec<Op> {
    let probe_csv = dir.text("probe.csv");
    let mut rows = probe_csv.lines();
    let mut csv = format!("{},behind,stale_by_ns,violations\n", rows.next().unwrap());
    for row in rows.filter(|row| !row.ends_with(",info,")) {
        csv += &format!("{row},,,\n");
    }
    parse(csv.as_bytes())
}

/// A lost key must show up as an empty read and a linearizability violation. One fake store loses
/// the key once measured writes start. The other loses it for one read, almost always before those
/// writes.
#[test]
#[ignore = "slow"]
fn lost_value_reads_as_empty_and_violates_linearizability() {
    for get in [
        "grep version-0 value || echo nil",
        "if test -e seen && mkdir lost; then echo nil; else touch seen; cat value; fi",
    ] {
        let dir = store_with(PUT, get);
        let message = probe_command(&dir, SHORT_PROBE).run().exits(0).stderr();
        assert!(
            message.contains(r#"reads at SIN found no value; the first printed "nil""#),
            "{message}"
        );
        assert!(!message.contains("failed"), "{message}");

        let history = probe_history(&dir);
        assert!(history.iter().any(|read| read.value.is_empty()));
        assert!(!is_linearizable(&history));
    }
}

/// A single-file store is linearizable, and a failed read must not make it look otherwise.
#[test]
#[ignore = "slow"]
fn failed_read_counts_as_failure_not_empty() {
    let get = "if test -e seen && mkdir failed; then exit 7; fi; touch seen; cat value";
    let dir = store_with(PUT, get);
    let message = probe_command(&dir, SHORT_PROBE).run().exits(0).stderr();
    assert!(message.contains("warning: 1 of "), "{message}");
    assert!(
        message.contains("reads at SIN failed; the first ended with exit status: 7"),
        "{message}"
    );
    assert!(!message.contains("no value"), "{message}");

    assert!(is_linearizable(&probe_history(&dir)));
}

/// `get` prints every version, in ascending or descending order. Neither order should look stale.
#[test]
#[ignore = "slow"]
fn uses_newest_version_in_output() {
    for get in [GET, "sort -r value"] {
        let dir = store_with("echo $2 >> value", get);
        probe_command(&dir, SHORT_PROBE).run().exits(0);

        let history = MeasuredHistory::read(dir.text("probe.csv")).unwrap();
        let stale = visibility(&history).unwrap()["SIN"].stale_rate().unwrap();
        assert_eq!(stale.value, 0.0, "{get}");
    }
}

/// The probe must exit with an error if `put` or `get` works for the initial value but fails from
/// then on.
#[test]
#[ignore = "slow"]
fn probe_without_measurements_fails() {
    for (put, get, error) in [
        (
            "test ! -e value && echo $2 > value",
            GET,
            "error: nothing was measured: no write succeeded after the first value",
        ),
        (
            PUT,
            "mkdir seen && cat value",
            "error: nothing was measured at SIN: no read succeeded",
        ),
    ] {
        let dir = store_with(put, get);
        let output = probe_command(&dir, SHORT_PROBE).run().exits(2).no_stdout();
        assert!(output.stderr().contains(error), "{}", output.stderr());
    }
}

/// A shell snippet that starts a background `sleep` and records its PID. The process inherits
/// stdout.
const START_SLEEPER: &str = "sleep 600 2>/dev/null & echo $! >> sleepers";

/// Waits for every [`START_SLEEPER`] process to exit. They sleep longer than the `wait_until`
/// timeout, so this panics unless something kills them.
#[track_caller]
fn assert_sleepers_killed(dir: &TestDir) {
    let pids = dir.text("sleepers");
    assert!(!pids.is_empty());

    for pid in pids.lines() {
        wait_until("the end of all processes", || {
            let status = std::fs::read_to_string(format!("/proc/{pid}/status"));
            !status.is_ok_and(|status| status.contains("sleep") && !status.contains("zombie"))
        });
    }
}

/// The probe must kill any process that `get` spawns, whether `get` waits on it until `--limit`
/// expires or exits and orphans it.
#[test]
#[ignore = "slow"]
fn kills_child_processes() {
    let hanging_get = format!("if test -e seen; then {START_SLEEPER}; wait; fi; touch seen; {GET}");
    let orphaning_get = format!("{START_SLEEPER}; {GET}");

    for (get, code) in [(hanging_get, 2), (orphaning_get, 0)] {
        let dir = store_with(PUT, &get);
        let probe = probe_command(&dir, &format!("{SHORT_PROBE} --limit 3s"));
        probe.run().exits(code);
        assert_sleepers_killed(&dir);
    }
}

/// The probe must kill a `sleep` child even if it moves to its own process group. The `get` script
/// either waits on the child until `--limit` expires, orphans it with stdout still open, or
/// daemonizes it.
#[cfg(target_os = "linux")]
#[test]
#[ignore = "slow"]
fn kills_children_outside_process_group() {
    for wrapper in ["timeout 600", "setsid"] {
        let start = format!("{wrapper} sh sleeper 2>/dev/null");
        let wait_for_sleeper = "until test -s sleepers; do sleep 0.1; done";

        for (get, code) in [
            (format!("test -e seen && {start}; touch seen; {GET}"), 2),
            (format!("{start} & {wait_for_sleeper}; {GET}"), 0),
            (format!("{start} >/dev/null & {wait_for_sleeper}; {GET}"), 0),
        ] {
            let sleeper = "echo $$ >> sleepers; exec sleep 600";
            let dir = store_with(PUT, &get).file("sleeper", sleeper);
            let probe = probe_command(&dir, &format!("{SHORT_PROBE} --limit 3s"));
            probe.run().exits(code);
            assert_sleepers_killed(&dir);
        }
    }
}

/// `--limit` exceeds the test timeout, so only the signal can stop the hung command.
#[test]
#[ignore = "slow"]
fn signal_kills_hung_commands_and_saves_history() {
    for (name, code) in [
        ("-HUP", 129),
        ("-INT", 130),
        ("-QUIT", 131),
        ("-ALRM", 142),
        ("-TERM", 143),
        ("-XCPU", 152),
        ("-VTALRM", 154),
        ("-USR1", if cfg!(target_os = "linux") { 138 } else { 158 }),
        ("-USR2", if cfg!(target_os = "linux") { 140 } else { 159 }),
    ] {
        let get = format!("test -e value-3 && {{ {START_SLEEPER}; wait; }}; {GET}");
        let dir = store_with(&format!("{PUT}; touch value-${{2##*-}}"), &get);
        let probe = probe_command(&dir, "--writes 9999 --write-every 100ms --limit 1h").spawn();
        wait_until("a read that hangs", || dir.join("sleepers").exists());

        signal(probe.id(), name);
        let message = CommandOutput::new(probe).exits(code).stderr();
        assert!(!message.contains("failed"), "{message}");
        assert!(dir.text("probe.csv").contains(",ok,2\n"));
        assert_sleepers_killed(&dir);
    }
}

#[test]
fn signal_interrupts_wait_for_initial_value() {
    let hang = format!("{START_SLEEPER}; wait");
    for (put, get) in [(&hang[..], GET), (PUT, &hang), (PUT, START_SLEEPER)] {
        let dir = store_with(put, get);
        let probe = probe_command(&dir, "--limit 1h --read-every 1h").spawn();
        wait_until("the command", || {
            std::fs::metadata(dir.join("sleepers")).is_ok_and(|file| file.len() > 0)
        });

        signal(probe.id(), "-TERM");
        CommandOutput::new(probe).exits(143);
        assert!(!dir.join("probe.csv").exists());
        assert_sleepers_killed(&dir);
    }
}

const LATE_READS: &str = "reads were late or not sent";

/// The probe must warn about late reads after being suspended for at least half of its 4 s run.
#[test]
#[ignore = "slow"]
fn warns_when_cpu_starvation_delays_reads() {
    let dir = store_with(&format!("{PUT}; touch value-${{2##*-}}"), GET);
    let probe = probe_command(&dir, "--writes 40 --write-every 100ms").spawn();
    wait_until("a measured write", || dir.join("value-1").exists());

    signal(probe.id(), "-STOP");
    std::thread::sleep(std::time::Duration::from_secs(2));
    signal(probe.id(), "-CONT");

    let message = CommandOutput::new(probe).exits(0).stderr();
    assert!(message.contains(LATE_READS), "{message}");
}

/// At 1 s per read, the probe's eight readers can't sustain 50 reads/s.
#[test]
#[ignore = "slow"]
fn warns_when_slow_reads_miss_schedule() {
    let dir = store_with(PUT, &format!("sleep 1; {GET}"));
    let probe = probe_command(&dir, "--writes 10 --write-every 100ms --read-every 20ms");
    let message = probe.run().exits(0).stderr();
    assert!(message.contains(LATE_READS), "{message}");
}

#[test]
#[ignore = "slow"]
fn reports_broken_commands() {
    let cases = [
        ("sh put {key}", "sh get {key}"),
        ("sh put {key} {value}", "sh get key"),
        ("sh put '{key} {value}", "sh get {key}"),
        ("./missing {key} {value}", "sh get {key}"),
        ("false {key} {value}", "sh get {key}"),
        ("echo {key} {value}", "FRA=echo {key}"),
        (
            "sh -c 'exec >&-; exec sleep 1000' {key} {value}",
            "sh get {key}",
        ),
        ("=sh put {key} {value}", "sh get {key}"),
        ("true {key} {value}", "sh -c 'exec sleep 1000' {key}"),
    ];

    let probes = cases.map(|(put, get)| {
        // The probes run concurrently, so each needs its own directory.
        let dir = lagging_store();
        let probe = dir
            .edgelag("probe --limit 1s --put")
            .arg(put)
            .arg("--get")
            .arg(get)
            .spawn();
        (dir, probe, format!("--put '{put}' --get '{get}'"))
    });

    let mut messages = Transcript::default();
    for (dir, probe, options) in probes {
        CommandOutput::new(probe)
            .exits(2)
            .add_stderr_to(&mut messages, options)
            .no_stdout();
        assert!(!dir.join("probe.csv").exists());
    }
    messages.assert_like(stored("probe/commands_that_cannot_work_are_reported"));
}
