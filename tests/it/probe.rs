//! Judged histories of operations, and `edgelag probe`, which measures them at a store.

use edgelag_measurements::{History, visibility};
use edgelag_report::{HistoryColumns, WriteEnd, write_history};
use edgelag_world::record_trial;
use snapbox::str;

use crate::edgelag::{Edgelag, Folder, Ran, SMALL, interrupted};
use crate::histories::checker::{missed, parse};
use crate::lab::load;
use crate::snapshot::{Transcript, assert_text_like, stored};

const COLUMNS: &str = "client,op,key,value,start_ns,end_ns,ok,version\n";

/// Twenty keys, each read every second; a read takes 0.125 s. By hand: version 1 commits at 2.5 s.
/// The read at 4 s is the last one without it, the one at 5 s the first one with it. So it becomes
/// visible between 4 − 2.5 = 1.5 s and 5.125 − 2.5 = 2.625 s after its commit. Stale are the reads
/// at 3 and 4 s, and the one at 8 s, which misses version 2. Nobody reads version 2, but its last
/// read begins only 0.5 s after its commit.
#[test]
fn a_write_becomes_visible_between_two_reads() {
    let mut csv = COLUMNS.to_owned();
    for key in 0..20 {
        csv += &format!(
            "w,write,{key},,2000000000,2500000000,ok,1\nw,write,{key},,7000000000,7500000000,ok,2\n"
        );
        for (start, version) in [
            (1, 0),
            (2, 0),
            (3, 0),
            (4, 0),
            (5, 1),
            (6, 1),
            (7, 1),
            (8, 1),
        ] {
            csv += &format!("SIN,read,{key},,{start}000000000,{start}125000000,ok,{version}\n");
        }
        csv += &format!("SIN,read,{key},,9000000000,,info,\n");
    }
    let sin = &visibility(&History::read(&csv).unwrap()).unwrap()["SIN"];
    let stale = sin.stale().unwrap();
    assert_eq!(
        (stale.value, stale.n, sin.latency(0.99)),
        (3.0 / 8.0, 160, 0.125)
    );
    assert_eq!(sin.delay(0.5), (1.5, 2.625));
}

/// The checker compares each read with all writes.
#[test]
fn stale_reads_of_an_exported_history_are_those_that_a_direct_comparison_finds() {
    let case = load(SMALL).cases.remove(0);
    let (_, history) = record_trial(&case, 0).expect("nothing waits");
    let mut csv = Vec::new();
    write_history(
        &mut csv,
        &case,
        &history,
        WriteEnd::Commit,
        HistoryColumns::Judged,
    )
    .expect("memory can be written");
    let operations = parse(&csv);
    let judged = visibility(&History::read(std::str::from_utf8(&csv).unwrap()).unwrap()).unwrap();
    assert_eq!(judged.len(), 2);
    for (location, judged) in judged {
        let at = format!("users/{location}/");
        let reads = (0..operations.len())
            .filter(|&it| !operations[it].writes && operations[it].client.starts_with(&at));
        let stale = reads
            .clone()
            .filter(|&it| missed(&operations, it).0 > 0)
            .count();
        assert!(stale > 10, "{stale}");
        assert_eq!(
            judged.stale().unwrap().value,
            stale as f64 / reads.count() as f64,
            "{at}"
        );
    }
}

/// Nanoseconds until a write to the store below is visible.
const LAG: i64 = 60_000_000;

/// A store whose reads lag behind: writes append the time and the value to a file. Reads print the
/// last value that is old enough, and its key.
fn lagging_store() -> Folder {
    let put = "echo $(date +%s%N) $2 >> $1";
    let get = format!(
        r#"awk -v now=$(date +%s%N) '$1 + {LAG} <= now {{ v = $2 }} END {{ print "{{\"$1\": \"" v "\"}}" }}' $1"#
    );
    Folder::empty().file("put", put).file("get", get)
}

const STORE: [&str; 4] = [
    "--put",
    "FRA=sh put {key} {value}",
    "--get",
    "SIN=sh get '{key}'",
];

/// Whatever the load of the machine: a read that begins later than the lag after a write has it,
/// and a read that ends earlier does not.
#[test]
fn a_known_lag_is_measured() {
    let folder = lagging_store();
    let probe = folder.edgelag("probe --writes 12 --write-every 60ms --read-every 5ms");
    let ran = STORE.into_iter().fold(probe, Edgelag::arg).run().exits(0);
    let csv = folder.text("probe.csv");
    let rows: Vec<Vec<&str>> = csv
        .lines()
        .skip(1)
        .map(|line| line.split(',').collect())
        .collect();
    let operations = |op: &'static str| {
        let rows = rows
            .iter()
            .filter(move |row| row[1] == op && row[6] == "ok");
        rows.map(|row| [row[4], row[5], row[7]].map(|cell| cell.parse::<i64>().unwrap()))
    };
    assert!(
        operations("read").count() > 3 && operations("write").count() > 3,
        "{csv}"
    );
    for [start, end, version] in operations("read") {
        let newest = |is_there: &dyn Fn(&[i64; 3]) -> bool| {
            operations("write")
                .filter(is_there)
                .map(|write| write[2])
                .max()
                .unwrap_or(0)
        };
        let least = newest(&|write| write[1] + LAG <= start);
        let most = newest(&|write| write[0] + LAG <= end);
        assert!(
            (least..=most).contains(&version),
            "{version} is not in {least}..={most}:\n{csv}"
        );
    }
    let slowest = operations("write")
        .map(|[start, end, _]| end - start)
        .max()
        .unwrap();
    let (low, high) = visibility(&History::read(&csv).unwrap()).unwrap()["SIN"].delay(0.5);
    assert!(
        low <= LAG as f64 / 1e9 && high >= (LAG - slowest) as f64 / 1e9,
        "{low} to {high}"
    );
    assert!(
        csv.contains("\nFRA,write,") && ran.stdout().starts_with("SIN\n  stale reads"),
        "{}",
        ran.stdout()
    );
}

/// Each read takes 0.3 s or more, and one is due every 0.05 s. So the second begins before the
/// first has ended.
#[test]
fn slow_reads_do_not_delay_the_next_ones() {
    let folder = lagging_store().file("slow", "sleep 0.3; sh get $1");
    let probe = folder
        .edgelag("probe --writes 2 --write-every 500ms --put")
        .arg("sh put {key} {value}");
    probe.arg("--get").arg("sh slow {key}").run().exits(0);
    let reads = folder.text("probe.csv").matches(",read,").count();
    assert!(
        reads > 4,
        "one read after another gives at most 4, not {reads}"
    );
}

#[test]
fn an_existing_file_is_kept_and_missing_writes_are_reported() {
    let folder = lagging_store()
        .file("slow", "sh put $1 $2; sleep 0.3")
        .file("a.toml", "precious");
    let probe = |out: &str| {
        let probe = folder.edgelag(&format!(
            "probe --writes 30 --write-every 10ms -o {out} --put"
        ));
        probe
            .arg("sh slow {key} {value}")
            .arg("--get")
            .arg("sh get {key}")
            .run()
    };
    probe("a.toml").exits(2).stderr_eq(str![[r#"
error: a.toml already exists
  = help: write to another place, move the file, or replace it with --force

"#]]);
    assert_eq!(folder.text("a.toml"), "precious");
    assert_text_like(
        probe("b.csv").exits(0).stderr(),
        str![[r#"
measuring for 300ms; Ctrl-C ends it earlier
[..] of 30 writes sent: --put takes too long for --write-every
created b.csv; failed operations: [..]; edgelag-probe-[..] remains in the store

"#]],
    );
}

#[test]
fn an_interrupted_measurement_is_kept() {
    let folder = lagging_store();
    let probe = || {
        STORE
            .into_iter()
            .fold(folder.edgelag("probe --writes 1000"), Edgelag::arg)
    };
    interrupted(probe, "-INT", "created probe.csv").exits(130);
    assert!(folder.text("probe.csv").contains("SIN,read,"));
}

#[test]
fn commands_that_cannot_work_are_reported() {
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
    let started = cases.map(|(put, get)| {
        // A folder for each, because they run at the same time.
        let folder = lagging_store();
        let probe = folder
            .edgelag("probe --limit 1s --put")
            .arg(put)
            .arg("--get")
            .arg(get)
            .start();
        (folder, probe, format!("--put '{put}' --get '{get}'"))
    });

    let mut messages = Transcript::default();
    for (folder, probe, options) in started {
        Ran::of(probe)
            .exits(2)
            .add_stderr_to(&mut messages, options)
            .prints_nothing();
        assert!(!folder.at("probe.csv").exists());
    }
    messages.assert_like(stored("probe/commands_that_cannot_work_are_reported"));
}
