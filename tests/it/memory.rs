//! The memory and the time that `check` estimates, compared with those that a run uses.

use std::fs;
use std::io::Write;
use std::time::Duration;

use indoc::formatdoc;

use crate::edgelag::{Edgelag, Folder, SMALL};

/// Lower limit of the estimate, relative to the measured peak.
const LEAST: f64 = 0.5;
/// Upper limit of the estimate. Threads that wait for a core use less memory.
const MOST: f64 = 2.0;

/// The most CPU seconds that `check` may take.
const CHECK_SECONDS: u32 = 10;

const BENCH: &str = include_str!("../../scenarios/bench/global-kv.toml");

/// Eight locations with readers and three with writers; caches for 1 million keys grow large.
const LARGE_CACHES: &[&str] = &[
    r#"locations.edges=["FRA", "SIN", "GRU", "IAD", "NRT", "SYD", "JNB", "LHR"]"#,
    "client.readers.arrivals.poisson=20000/s",
    "horizon=3s",
];

/// One location with readers; tests change the other settings.
const ONE_READER: &str = r#"seed = 3
trials = 1
horizon = "20s"
[locations]
edges = ["FRA"]
[namespace.kv]
keys = { count = 100_000 }
replicas = ["IAD", "FRA", "SIN"]
replication.quorum = { r = 1, w = 2 }
cache.edge = { ttl = "60s" }
visibility.writes = 0
[client.users]
at = "edges"
namespace = "kv"
arrivals.poisson = "20000/s"
mix = { read = 0.9, write = 0.1 }
"#;

/// The memory with which a text begins, such as `40 MiB`.
fn bytes(text: &str) -> f64 {
    let mut words = text.split_whitespace();
    let number: f64 = words
        .next()
        .and_then(|word| word.parse().ok())
        .expect("a number");
    let unit = if words.next() == Some("MiB") { 20 } else { 30 };
    number * f64::from(1 << unit)
}

/// The time with which a text begins, such as `18 seconds`.
fn seconds(text: &str) -> f64 {
    let (number, unit) = text.split_once(' ').expect("it has a unit");
    let number: f64 = number.parse().expect("a number");
    if unit.starts_with("second") {
        return number;
    }
    assert!(unit.starts_with("minute"), "{text}");
    60.0 * number
}

/// The CPU time of all threads of a process so far, in seconds.
fn cpu_seconds(process: u32) -> Option<f64> {
    /// The unit of times in `/proc`.
    const TICKS_PER_SECOND: f64 = 100.0;

    let stat = fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    let user_and_system = stat.split_whitespace().skip(13).take(2);
    let ticks: Option<f64> = user_and_system.map(|it| it.parse::<f64>().ok()).sum();
    Some(ticks? / TICKS_PER_SECOND)
}

/// The most memory that a process of edgelag has had so far, with [`PROGRAM`] for its code.
fn peak_bytes(process: u32) -> Option<f64> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    // At first, the process is the shell that starts the program.
    if !status.starts_with("Name:\tedgelag\n") {
        return None;
    }

    let all = bytes_in_status(&status, "VmHWM:")?;
    let files = bytes_in_status(&status, "RssFile:")?;
    Some(all - files + PROGRAM)
}

fn bytes_in_status(status: &str, field: &str) -> Option<f64> {
    let line = status.lines().find_map(|line| line.strip_prefix(field))?;
    let kibibytes: f64 = line.split_whitespace().next()?.parse().ok()?;
    Some(1024.0 * kibibytes)
}

/// What a run needs.
#[derive(Clone, Copy, Debug, Default)]
struct Needs {
    seconds: f64,
    /// The peak of its memory.
    bytes: f64,
}

/// A scenario with settings, an execution and a number of threads.
struct Run<'a> {
    folder: &'a Folder,
    settings: &'a [&'a str],
    execution: &'a str,
    threads: usize,
}

impl Run<'_> {
    fn edgelag(&self, command: &str) -> Edgelag {
        let Run {
            folder,
            settings,
            execution,
            threads,
        } = self;
        let args = format!("{command} --threads {threads} --execution {execution}");
        let mut edgelag = folder.edgelag(&args);
        for setting in *settings {
            edgelag = edgelag.set(setting);
        }
        edgelag
    }

    /// The estimate of `check`, which people wait for.
    fn estimated(&self) -> Needs {
        let check = self.edgelag("check scenario.toml").cpu_limit(CHECK_SECONDS);
        let output = check.run().exits(0).stdout();
        let (_, line) = output
            .split_once("to run it: about ")
            .expect("there is an estimate");
        let (time, memory) = line
            .split_once(" and ")
            .expect("the memory follows the time");
        Needs {
            seconds: seconds(time),
            bytes: bytes(memory),
        }
    }

    /// What a run takes. Linux reports it only while the process exists. To keep the process alive
    /// after the run, its standard output is a full pipe.
    #[allow(
        clippy::zombie_processes,
        reason = "it is waited for until it has ended"
    )]
    fn taken(&self) -> Needs {
        let (reader, writer) = std::io::pipe().expect("there are pipes");
        let mut filler = writer.try_clone().expect("a pipe can be shared");
        let filling = std::thread::spawn(move || while filler.write_all(&[0; 4096]).is_ok() {});
        let out = format!("out-{}-{}", self.execution, self.threads);
        let run = format!("run scenario.toml --force --out {out}");
        let done = self.folder.at(&format!("{out}/run.json"));

        let mut child = self.edgelag(&run).stdout_to(writer).start();
        let mut taken = Needs::default();
        let mut is_done = false;
        while child.try_wait().expect("it was started").is_none() && !is_done {
            is_done = done.exists();
            if let Some(peak) = peak_bytes(child.id()) {
                taken.bytes = taken.bytes.max(peak);
            }
            taken.seconds = cpu_seconds(child.id()).unwrap_or(taken.seconds);
            std::thread::sleep(Duration::from_millis(1));
        }

        drop(reader);
        filling.join().expect("it ends when nobody reads");
        assert!(child.wait().expect("it ends").success());
        taken
    }
}

/// The code of edgelag in memory if everything is optimised. The tested program has more.
const PROGRAM: f64 = 12e6;

#[track_caller]
fn assert_known(scenario: &str, settings: &[&str], execution: &str, threads: usize) {
    let run = Run {
        folder: &Folder::empty().file("scenario.toml", scenario),
        settings,
        execution,
        threads,
    };
    let estimated = run.estimated().bytes / 1_048_576.0;
    let peak = run.taken().bytes / 1_048_576.0;
    let ratio = estimated / peak;

    let figures = format!("{estimated:.0} MiB estimated, {peak:.0} MiB taken, {ratio:.2}");
    println!("{execution} on {threads} threads, {settings:?}: {figures}");
    assert!((LEAST..=MOST).contains(&ratio), "{settings:?}: {figures}");
}

/// Large caches, some trials at once, slow answers, sessions, merging replicas, observers, limited
/// caches and long queues.
#[test]
#[ignore = "slow: 30 s"]
#[cfg_attr(not(target_os = "linux"), ignore = "only Linux reports the peak")]
fn the_estimated_memory_is_within_a_factor_of_two() {
    assert_known(BENCH, LARGE_CACHES, "general", 1);

    let many_trials = [
        r#"locations.edges=["FRA", "SIN"]"#,
        "horizon=5s",
        "trials=8",
    ];
    assert_known(BENCH, &many_trials, "direct", 4);

    let slow_answers = ["client.users.access.constant=1s"];
    assert_known(ONE_READER, &slow_answers, "general", 1);

    let sessions = ["client.users.sessions={ users = 100000 }"];
    assert_known(ONE_READER, &sessions, "general", 1);

    let merging = [
        "namespace.kv.replication={ multi-primary = {} }",
        "namespace.kv.conflicts=siblings",
        "client.users.mix={ read = 0.5, update = 0.5 }",
    ];
    assert_known(ONE_READER, &merging, "general", 1);

    let watched = [
        "namespace.kv.visibility.writes=1",
        "client.users.mix={ read = 0.5, write = 0.5 }",
    ];
    assert_known(ONE_READER, &watched, "direct", 1);

    let limited = [r#"site.edge={ at="edges", cache={ entries=50000, eviction="lfu" } }"#];
    assert_known(ONE_READER, &limited, "general", 1);

    let long_queue = [r#"site.busy={ at="FRA", servers=1, service.hit="1ms" }"#];
    assert_known(ONE_READER, &long_queue, "general", 1);
}

/// Three samples of a day, of which one takes several passes; and a run that holds two million reads.
/// On one thread, the estimated time is CPU time, whatever else runs on the machine.
#[test]
#[ignore = "slow: 25 s"]
#[cfg_attr(not(target_os = "linux"), ignore = "only Linux reports the peak")]
fn the_estimates_of_large_runs_are_within_a_factor_of_three() {
    let large_service = include_str!("../../scenarios/large-service.toml");
    let long = [
        "sample=off",
        "horizon=100s",
        "trials=4",
        "namespace.kv.cache.edge.ttl=1s",
        "client.users.mix={ read = 0.999, write = 0.001 }",
    ];

    for (scenario, settings) in [
        (large_service, &["trials=1", "require=[]"][..]),
        (ONE_READER, &long),
    ] {
        let run = Run {
            folder: &Folder::empty().file("scenario.toml", scenario),
            settings,
            execution: "direct",
            threads: 1,
        };
        let estimated = run.estimated();
        let taken = run.taken();
        println!("{settings:?}: estimated {estimated:?}, taken {taken:?}");

        let tolerated = 1.0 / 3.0..=3.0;
        assert!(tolerated.contains(&(estimated.seconds / taken.seconds)));
        assert!(tolerated.contains(&(estimated.bytes / taken.bytes)));
    }
}

fn estimated_bytes(folder: &Folder, arguments: &str) -> f64 {
    let command = format!("check {arguments} --threads 1");
    let text = folder.edgelag(&command).run().exits(0).stdout();
    let (_, estimates) = text.split_once("to run it").expect("there is an estimate");
    let (_, memory) = estimates.split_once(" and ").expect("it has two parts");
    bytes(memory)
}

/// A run keeps the trials of one case for each thread, and the results of all. So 100 cases of 200
/// trials need far less than one case of 20,000.
#[test]
fn the_trials_of_many_cases_are_not_kept_together() {
    let sweep = formatdoc! {r#"
        {SMALL}
        [sweep]
        "client.users.arrivals.poisson" = {{ from = "1/s", to = "2/s", steps = 100 }}
    "#};
    let folder = Folder::with_small().file("sweep.toml", sweep);

    let one_case = estimated_bytes(&folder, "small.toml --trials 20000");
    let many_cases = estimated_bytes(&folder, "sweep.toml --trials 200");
    assert!(one_case > 10.0 * many_cases, "{one_case} and {many_cases}");
}
