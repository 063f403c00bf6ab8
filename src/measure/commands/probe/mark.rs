//! Finds the processes of a command that have left its process group, as `timeout` and `setsid` do.
//!
//! They still inherit its environment, so a variable there marks them. A subreaper could adopt
//! them, but would not know to which of the simultaneous commands they belong.

use std::process::Command;

const VARIABLE: &str = "EDGELAG_PROBE";

/// Identifies the processes of a probe, or those of one of its commands.
pub(super) struct Mark {
    /// Ends with a slash, so that the mark of part 1 is not a prefix of the mark of part 10.
    path: String,
}

impl Mark {
    /// The mark of a probe. No other probe may have the same key.
    pub(super) fn new(key: &str) -> Mark {
        Mark {
            path: format!("{key}/"),
        }
    }

    /// The mark of a numbered part of these processes.
    pub(super) fn part(&self, number: u64) -> Mark {
        Mark {
            path: format!("{}{number}/", self.path),
        }
    }

    pub(super) fn put_on(&self, command: &mut Command) {
        command.env(VARIABLE, &self.path);
    }

    /// Kills all processes with this mark or that of a part. It looks at every process of the
    /// machine, which is too slow to do after each read. Only Linux shows their environments.
    pub(super) fn kill_processes(&self) {
        let entry = format!("{VARIABLE}={}", self.path);
        kill_processes_with(entry.as_bytes());
    }
}

/// Kills the processes that have an entry with this beginning in their environment.
#[cfg(target_os = "linux")]
fn kill_processes_with(beginning: &[u8]) {
    use rustix::process::{Pid, Signal, kill_process};

    // A process can start another one before it is killed, so search until none is new.
    let mut killed = std::collections::BTreeSet::new();
    loop {
        let killed_before = killed.len();
        for id in processes_with(beginning) {
            if killed.insert(id)
                && let Some(process) = Pid::from_raw(id)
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
fn processes_with(beginning: &[u8]) -> Vec<i32> {
    let Ok(folders) = std::fs::read_dir("/proc") else {
        return Vec::new();
    };

    let mut ids = Vec::new();
    for folder in folders.flatten() {
        if let Ok(id) = folder.file_name().to_string_lossy().parse()
            && let Ok(environment) = std::fs::read(folder.path().join("environ"))
        {
            let mut entries = environment.split(|&byte| byte == 0);
            if entries.any(|entry| entry.starts_with(beginning)) {
                ids.push(id);
            }
        }
    }
    ids
}
