//! Measures the CPU time and memory of this process.

use std::fs;
use std::time::Duration;

/// CPU time of all threads, which excludes other programs; 0 if the system does not report it.
pub(crate) fn cpu_time() -> Duration {
    let stat = fs::read_to_string("/proc/self/stat").unwrap_or_default();
    let after_name = stat.rsplit(')').next().unwrap_or_default();

    // The 12th and the 13th field are hundredths of a second in user and in kernel mode.
    let ticks: u64 = after_name
        .split_whitespace()
        .skip(11)
        .take(2)
        .filter_map(|field| field.parse::<u64>().ok())
        .sum();
    Duration::from_millis(10 * ticks)
}

/// Sets the peak memory to the current memory.
pub(crate) fn reset_peak_memory() {
    // If the reset fails, only new peaks are measured.
    let _ = fs::write("/proc/self/clear_refs", "5");
}

/// The peak memory in KiB; 0 if the system does not report it.
pub fn peak_memory_kib() -> u64 {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let Some(peak) = status.lines().find_map(|line| line.strip_prefix("VmHWM:")) else {
        return 0;
    };
    peak.trim().trim_end_matches(" kB").parse().unwrap_or(0)
}
