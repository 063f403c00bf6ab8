//! Tests graceful shutdown across signals and commands. `tools/interruptions.py` complements these
//! tests by sending signals at random times, including through `timeout`, Python, and npm.

use std::fs;
use std::io::Read;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::Duration;

use super::assert_complete;
use crate::edgelag::{CommandOutput, Edgelag, TestDir, signal, wait_until};

/// A command that runs for many minutes unless interrupted.
const LONG_RUN: &str = "run small.toml -o out --threads 1 --trials 20000 --duration 200s";

fn long_run(dir: &TestDir) -> Edgelag {
    dir.edgelag(LONG_RUN).cpu_limit(60)
}

fn journal_bytes(dir: &TestDir) -> u64 {
    fs::metadata(dir.join("out/trials.edgelag")).map_or(0, |journal| journal.len())
}

/// Blocks until the run appends another trial to its journal.
fn wait_for_next_trial(dir: &TestDir) {
    wait_until("the journal", || journal_bytes(dir) > 0);
    let before = journal_bytes(dir);
    wait_until("a trial", || journal_bytes(dir) > before);
}

#[track_caller]
fn assert_trials_saved(output: &CommandOutput, dir: &TestDir) {
    let message = output.stderr();
    assert!(message.contains("of 20000 trials saved"), "{message}");
    assert_eq!(dir.file_names("out"), ["trials.edgelag"]);
}

/// Suspending the process with SIGSTOP ensures that both signals are pending before it handles
/// either.
#[test]
fn simultaneous_signals_count_as_one() {
    for signals in [["-INT", "-TERM"], ["-HUP", "-TERM"], ["-HUP", "-INT"]] {
        let dir = TestDir::with_small();
        let run = long_run(&dir).spawn();
        wait_for_next_trial(&dir);

        signal(run.id(), "-STOP");
        for name in signals {
            signal(run.id(), name);
        }
        signal(run.id(), "-CONT");

        let output = CommandOutput::new(run);
        assert!(
            [129, 130, 143].contains(&output.code()),
            "{}",
            output.code()
        );
        assert_trials_saved(&output, &dir);
    }
}

#[test]
fn sighup_saves_trials() {
    let dir = TestDir::with_small();
    let run = long_run(&dir).spawn();
    wait_for_next_trial(&dir);

    signal(run.id(), "-HUP");
    assert_trials_saved(&CommandOutput::new(run).exits(129), &dir);
}

#[test]
fn ignores_sighup_under_nohup() {
    let dir = TestDir::with_small();
    let run = Command::new("nohup")
        .arg(env!("CARGO_BIN_EXE_edgelag"))
        .args(LONG_RUN.split(' '))
        .current_dir(dir.join(""))
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    wait_for_next_trial(&dir);

    signal(run.id(), "-HUP");
    for _ in 0..3 {
        wait_for_next_trial(&dir);
    }
    signal(run.id(), "-TERM");
    CommandOutput::new(run).exits(143);
}

/// A run must exit when its Python wrapper is killed, even if edgelag gets no signal. `sleep`
/// stands in for Python.
#[test]
fn run_exits_when_watched_parent_dies() {
    for stays_zombie in [false, true] {
        let dir = TestDir::with_small();
        let mut parent = Command::new("sleep").arg("600").spawn().unwrap();
        let run = long_run(&dir)
            .env("EDGELAG_PARENT_PID", &parent.id().to_string())
            .spawn();
        wait_for_next_trial(&dir);

        parent.kill().unwrap();
        if !stays_zombie {
            parent.wait().unwrap();
        }
        let output = CommandOutput::new(run);
        parent.wait().unwrap();
        assert_trials_saved(&output.exits(143), &dir);
    }
}

/// Spawns a run and waits for it to start printing its summary. The summary is larger than the pipe
/// buffer, so the process blocks until the caller drains stdout.
fn spawn_blocked_on_stdout(dir: &TestDir) -> Child {
    let mut run = dir
        .edgelag("run small.toml -o out --format json --vary seed=1,2,3,4")
        .spawn();
    let stdout = run.stdout.as_mut().unwrap();
    stdout.read_exact(&mut [0]).unwrap();
    run
}

/// Regression test: a run used to exit with 0 if the signal arrived after it had written its
/// results.
#[test]
fn late_signal_sets_exit_code() {
    let dir = TestDir::with_small();
    let run = spawn_blocked_on_stdout(&dir);

    signal(run.id(), "-TERM");
    let message = CommandOutput::new(run).exits(143).stderr();
    assert!(message.contains("16 of 16 trials saved"), "{message}");

    fs::remove_file(dir.join("out/trials.edgelag")).unwrap();
    assert_complete(&dir, "out");
}

#[test]
#[ignore = "slow"]
fn repeated_ctrl_c_kills_blocked_command() {
    let dir = TestDir::with_small();
    let mut run = spawn_blocked_on_stdout(&dir);

    wait_until("the end", || {
        signal(run.id(), "-INT");
        thread::sleep(Duration::from_millis(250));
        run.try_wait().unwrap().is_some()
    });
    assert_eq!(run.wait().unwrap().code(), Some(130));
}

/// Uses `history export`, the only single-file output that is slow enough to interrupt mid-write.
#[test]
fn interrupted_export_leaves_no_partial_file() {
    let dir = TestDir::with_small();
    let export = |out: &str| {
        let export = dir.edgelag(&format!("history export small.toml -o {out}"));
        export.set("duration=2000s")
    };
    export("whole.csv").run().exits(0);
    let whole = dir.bytes("whole.csv");
    let size = |name: &str| fs::metadata(dir.join(name)).map_or(0, |file| file.len());

    let child = export("hit.csv").spawn();
    wait_until("a third file with content", || {
        let names = dir.file_names("");
        names.iter().filter(|name| size(name) > 0).count() > 2
    });
    signal(child.id(), "-TERM");
    // The temporary file is a dotfile, so it sorts first.
    let first = dir.file_names("").remove(0);
    let was_early = (1..whole.len() as u64 / 2).contains(&size(&first)) && first.starts_with('.');
    let code = CommandOutput::new(child).code();

    // On a loaded machine, the export may write its last line or even exit before the signal
    // arrives.
    if !was_early && dir.join("hit.csv").exists() {
        assert!(code == 143 || code == 0, "{code}");
        assert_eq!(dir.file_names(""), ["hit.csv", "small.toml", "whole.csv"]);
        assert!(dir.bytes("hit.csv") == whole);
    } else {
        assert_eq!(code, 143);
        assert_eq!(dir.file_names(""), ["small.toml", "whole.csv"]);
    }
}

/// An interrupted `why` must leave no files. Running 20,000 trials leaves time to send the signal.
#[test]
#[ignore = "slow"]
fn interrupted_why_leaves_no_files() {
    for (name, code) in [("-HUP", 129), ("-INT", 130), ("-TERM", 143)] {
        let dir = TestDir::with_small();
        let why = dir
            .edgelag("why small.toml -o out --trials 20000 --set duration=2000s")
            .spawn();
        wait_until("the lock", || dir.join("out/.edgelag.lock").exists());

        signal(why.id(), name);
        CommandOutput::new(why).exits(code);
        assert_eq!(dir.file_names(""), ["small.toml"]);
    }
}

#[cfg(target_os = "linux")]
#[test]
fn signal_stops_server_blocked_on_log_fifo() {
    let dir = TestDir::with_small();
    dir.make_pipe("pipe");

    let mut server = dir
        .edgelag("serve small.toml --address 127.0.0.1:0 --log pipe")
        .spawn();
    wait_until("the port, which is opened before the log", || {
        let descriptors = fs::read_dir(format!("/proc/{}/fd", server.id())).unwrap();
        descriptors
            .flatten()
            .filter_map(|descriptor| fs::read_link(descriptor.path()).ok())
            .any(|file| file.to_string_lossy().starts_with("socket:"))
    });

    signal(server.id(), "-TERM");
    wait_until("the end", || server.try_wait().unwrap().is_some());
    CommandOutput::new(server).exits(143);
}
