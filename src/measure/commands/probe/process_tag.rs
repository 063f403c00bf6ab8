//! Cleans up descendants that escape a command's process group, as they do under `timeout` or
//! `setsid`.
//!
//! These processes still inherit the environment, so we tag each command with an environment
//! variable. A subreaper could adopt them instead, but couldn't tell which concurrent command they
//! came from.

use std::process::Command;

const ENV_VAR: &str = "EDGELAG_PROBE";

/// A hierarchical tag that identifies the processes spawned by a probe or by one of its commands.
pub(super) struct ProcessTag {
    /// Always ends in a slash, so that child 1's tag isn't a prefix of child 10's.
    path: String,
}

impl ProcessTag {
    /// Creates a probe's root tag. `key` must be unique across probes.
    pub(super) fn new(key: &str) -> ProcessTag {
        ProcessTag {
            path: format!("{key}/"),
        }
    }

    /// Creates a tag nested under this one.
    pub(super) fn child(&self, id: u64) -> ProcessTag {
        ProcessTag {
            path: format!("{}{id}/", self.path),
        }
    }

    pub(super) fn apply_to(&self, command: &mut Command) {
        command.env(ENV_VAR, &self.path);
    }

    /// Kills every process with this tag or a nested one.
    ///
    /// This scans all processes on the machine, so it is too slow to call after every read. It
    /// needs Linux's `/proc` and is a no-op elsewhere.
    pub(super) fn kill_processes(&self) {
        let entry = format!("{ENV_VAR}={}", self.path);
        kill_processes_with(entry.as_bytes());
    }
}

/// Kills every process with an environment entry that starts with `prefix`.
#[cfg(target_os = "linux")]
fn kill_processes_with(prefix: &[u8]) {
    use rustix::process::{Pid, Signal, kill_process};

    // A process can fork before we kill it, so rescan until no new PIDs turn up.
    let mut killed = std::collections::BTreeSet::new();
    loop {
        let killed_before = killed.len();
        for pid in find_by_env_prefix(prefix) {
            if killed.insert(pid)
                && let Some(process) = Pid::from_raw(pid)
            {
                // The process may have already exited.
                let _ = kill_process(process, Signal::KILL);
            }
        }
        if killed.len() == killed_before {
            return;
        }
    }
}

#[cfg(not(target_os = "linux"))]
fn kill_processes_with(_beginning: &[u8]) {}

#[cfg(target_os = "linux")]
fn find_by_env_prefix(prefix: &[u8]) -> Vec<i32> {
    let Ok(dirs) = std::fs::read_dir("/proc") else {
        return Vec::new();
    };

    let mut pids = Vec::new();
    for dir in dirs.flatten() {
        if let Ok(pid) = dir.file_name().to_string_lossy().parse()
            && let Ok(environment) = std::fs::read(dir.path().join("environ"))
        {
            let mut entries = environment.split(|&byte| byte == 0);
            if entries.any(|entry| entry.starts_with(prefix)) {
                pids.push(pid);
            }
        }
    }
    pids
}
