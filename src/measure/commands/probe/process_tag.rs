//! Finds the processes of a command that have left its process group, as `timeout` and `setsid` do.
//!
//! They still inherit its environment, so a variable there marks them. A subreaper could adopt
//! them, but would not know to which of the simultaneous commands they belong.

use std::process::Command;

const ENV_VAR: &str = "EDGELAG_PROBE";

/// Identifies the processes of a probe, or those of one of its commands.
pub(super) struct ProcessTag {
    /// Ends with a slash, so that the mark of part 1 is not a prefix of the mark of part 10.
    path: String,
}

impl ProcessTag {
    /// The mark of a probe. No other probe may have the same key.
    pub(super) fn new(key: &str) -> ProcessTag {
        ProcessTag {
            path: format!("{key}/"),
        }
    }

    /// The mark of a numbered part of these processes.
    pub(super) fn child(&self, id: u64) -> ProcessTag {
        ProcessTag {
            path: format!("{}{id}/", self.path),
        }
    }

    pub(super) fn apply_to(&self, command: &mut Command) {
        command.env(ENV_VAR, &self.path);
    }

    /// Kills all processes with this mark or that of a part. It looks at every process of the
    /// machine, which is too slow to do after each read. Only Linux shows their environments.
    pub(super) fn kill_processes(&self) {
        let entry = format!("{ENV_VAR}={}", self.path);
        kill_processes_with(entry.as_bytes());
    }
}

/// Kills the processes that have an entry with this beginning in their environment.
#[cfg(target_os = "linux")]
fn kill_processes_with(prefix: &[u8]) {
    use rustix::process::{Pid, Signal, kill_process};

    // A process can start another one before it is killed, so search until none is new.
    let mut killed = std::collections::BTreeSet::new();
    loop {
        let killed_before = killed.len();
        for pid in find_by_env_prefix(prefix) {
            if killed.insert(pid)
                && let Some(process) = Pid::from_raw(pid)
            {
                // It may have ended by itself.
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
