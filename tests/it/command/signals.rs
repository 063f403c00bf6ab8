//! Requests to stop: in every form, and for every command. `tools/interruptions.py` sends them at
//! random moments, also through `timeout`, Python and npm.

use std::fs;
use std::io::Read;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::Duration;

use super::assert_complete;
use crate::edgelag::{Edgelag, Folder, Ran, signal, until};

/// It takes many minutes.
const LONG_RUN: &str = "run small.toml -o out --threads 1 --trials 20000 --duration 200s";

fn long_run(folder: &Folder) -> Edgelag {
    folder.edgelag(LONG_RUN).cpu_limit(60)
}

fn journal_bytes(folder: &Folder) -> u64 {
    fs::metadata(folder.at("out/trials.edgelag")).map_or(0, |journal| journal.len())
}

/// Waits until the run has saved another trial.
fn until_next_trial(folder: &Folder) {
    until("the journal", || journal_bytes(folder) > 0);
    let before = journal_bytes(folder);
    until("a trial", || journal_bytes(folder) > before);
}

#[track_caller]
fn assert_kept_trials(ran: &Ran, folder: &Folder) {
    let message = ran.stderr();
    assert!(message.contains("of 20000 trials saved"), "{message}");
    assert_eq!(folder.names("out"), ["trials.edgelag"]);
}

/// The run is suspended meanwhile, so both signals arrive before it can react to the first.
#[test]
fn two_signals_are_one_request() {
    for signals in [["-INT", "-TERM"], ["-HUP", "-TERM"], ["-HUP", "-INT"]] {
        let folder = Folder::with_small();
        let run = long_run(&folder).start();
        until_next_trial(&folder);

        signal(run.id(), "-STOP");
        for name in signals {
            signal(run.id(), name);
        }
        signal(run.id(), "-CONT");

        let ran = Ran::new(run);
        assert!([129, 130, 143].contains(&ran.code()), "{}", ran.code());
        assert_kept_trials(&ran, &folder);
    }
}

#[test]
fn a_hangup_keeps_the_trials() {
    let folder = Folder::with_small();
    let run = long_run(&folder).start();
    until_next_trial(&folder);

    signal(run.id(), "-HUP");
    assert_kept_trials(&Ran::new(run).exits(129), &folder);
}

#[test]
fn a_run_under_nohup_ignores_a_hangup() {
    let folder = Folder::with_small();
    let run = Command::new("nohup")
        .arg(env!("CARGO_BIN_EXE_edgelag"))
        .args(LONG_RUN.split(' '))
        .current_dir(folder.at(""))
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    until_next_trial(&folder);

    signal(run.id(), "-HUP");
    for _ in 0..3 {
        until_next_trial(&folder);
    }
    signal(run.id(), "-TERM");
    Ran::new(run).exits(143);
}

/// SIGTERM to Python alone. `sleep` stands for it.
#[test]
fn a_run_ends_with_the_parent_that_asks_for_it() {
    for stays_zombie in [false, true] {
        let folder = Folder::with_small();
        let mut parent = Command::new("sleep").arg("600").spawn().unwrap();
        let run = long_run(&folder)
            .env("EDGELAG_PARENT_PID", &parent.id().to_string())
            .start();
        until_next_trial(&folder);

        parent.kill().unwrap();
        if !stays_zombie {
            parent.wait().unwrap();
        }
        let ran = Ran::new(run);
        parent.wait().unwrap();
        assert_kept_trials(&ran.exits(143), &folder);
    }
}

/// Starts a run, and waits until it prints its summary. That is longer than a pipe holds, so the
/// run cannot end before somebody reads it.
fn blocked_while_printing(folder: &Folder) -> Child {
    let mut run = folder
        .edgelag("run small.toml -o out --format json --vary seed=1,2,3,4")
        .start();
    let output = run.stdout.as_mut().unwrap();
    output.read_exact(&mut [0]).unwrap();
    run
}

/// Such a signal gave the exit code 0.
#[test]
fn a_signal_after_the_results_is_noticed() {
    let folder = Folder::with_small();
    let run = blocked_while_printing(&folder);

    signal(run.id(), "-TERM");
    let message = Ran::new(run).exits(143).stderr();
    assert!(message.contains("16 of 16 trials saved"), "{message}");

    fs::remove_file(folder.at("out/trials.edgelag")).unwrap();
    assert_complete(&folder, "out");
}

#[test]
#[ignore = "slow"]
fn a_later_ctrl_c_ends_a_command_that_cannot_stop() {
    let folder = Folder::with_small();
    let mut run = blocked_while_printing(&folder);

    until("the end", || {
        signal(run.id(), "-INT");
        thread::sleep(Duration::from_millis(250));
        run.try_wait().unwrap().is_some()
    });
    assert_eq!(run.wait().unwrap().code(), Some(130));
}

/// Of all single files, only a history takes long enough to be hit.
#[test]
fn a_signal_stops_an_export_and_leaves_no_half_written_file() {
    let folder = Folder::with_small();
    let export = |out: &str| {
        let export = folder.edgelag(&format!("history export small.toml -o {out}"));
        export.set("duration=2000s")
    };
    export("whole.csv").run().exits(0);
    let whole = folder.bytes("whole.csv");
    let size = |name: &str| fs::metadata(folder.at(name)).map_or(0, |file| file.len());

    let child = export("hit.csv").start();
    until("a third file with content", || {
        let names = folder.names("");
        names.iter().filter(|name| size(name) > 0).count() > 2
    });
    signal(child.id(), "-TERM");
    // The temporary file is hidden, so its name is the first.
    let first = folder.names("").remove(0);
    let was_early = (1..whole.len() as u64 / 2).contains(&size(&first)) && first.starts_with('.');
    let code = Ran::new(child).code();

    // On a busy machine, the signal can come after the last line, or after the end.
    if !was_early && folder.at("hit.csv").exists() {
        assert!(code == 143 || code == 0, "{code}");
        assert_eq!(folder.names(""), ["hit.csv", "small.toml", "whole.csv"]);
        assert!(folder.bytes("hit.csv") == whole);
    } else {
        assert_eq!(code, 143);
        assert_eq!(folder.names(""), ["small.toml", "whole.csv"]);
    }
}

/// The ranking would take many seconds.
#[test]
#[ignore = "slow"]
fn an_interrupted_explanation_leaves_nothing() {
    for (name, code) in [("-HUP", 129), ("-INT", 130), ("-TERM", 143)] {
        let folder = Folder::with_small();
        let why = folder
            .edgelag("why small.toml -o out --trials 20000 --set duration=2000s")
            .start();
        until("the lock", || folder.at("out/.edgelag.lock").exists());

        signal(why.id(), name);
        Ran::new(why).exits(code);
        assert_eq!(folder.names(""), ["small.toml"]);
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_signal_ends_a_server_whose_log_has_no_reader() {
    let folder = Folder::with_small();
    folder.make_pipe("pipe");

    let mut server = folder
        .edgelag("serve small.toml --address 127.0.0.1:0 --log pipe")
        .start();
    until("the port, which is opened before the log", || {
        let descriptors = fs::read_dir(format!("/proc/{}/fd", server.id())).unwrap();
        descriptors
            .flatten()
            .filter_map(|descriptor| fs::read_link(descriptor.path()).ok())
            .any(|file| file.to_string_lossy().starts_with("socket:"))
    });

    signal(server.id(), "-TERM");
    until("the end", || server.try_wait().unwrap().is_some());
    Ran::new(server).exits(143);
}
