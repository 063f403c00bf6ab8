//! Reads this process's CPU time and memory usage from `/proc`.

use std::fs;
use std::time::Duration;

/// Returns the CPU time used by all threads in this process, or zero if unavailable. Unlike
/// wall-clock time, CPU time excludes time spent running other processes.
pub(crate) fn cpu_time() -> Duration {
    let stat = fs::read_to_string("/proc/self/stat").unwrap_or_default();
    let after_name = stat.rsplit(')').next().unwrap_or_default();

    // `utime` and `stime` are the 12th and 13th fields after the process name, in 10 ms ticks.
    let ticks: u64 = after_name
        .split_whitespace()
        .skip(11)
        .take(2)
        .filter_map(|field| field.parse::<u64>().ok())
        .sum();
    Duration::from_millis(10 * ticks)
}

/// Resets the peak resident set size (RSS) to the current RSS.
pub(crate) fn reset_peak_memory() {
    // The reset is best effort. If it fails, callers can't detect memory growth until usage exceeds
    // the previous peak.
    let _ = fs::write("/proc/self/clear_refs", "5");
}

/// Returns the peak resident set size in KiB, or 0 if unavailable.
pub fn peak_memory_kib() -> u64 {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let Some(peak) = status.lines().find_map(|line| line.strip_prefix("VmHWM:")) else {
        return 0;
    };
    peak.trim().trim_end_matches(" kB").parse().unwrap_or(0)
}
