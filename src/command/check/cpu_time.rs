//! The processor time of this process, which other programs on the machine hardly change.

/// The seconds that all threads have worked so far.
#[cfg(unix)]
pub(super) fn cpu_seconds() -> f64 {
    use rustix::time::{ClockId, clock_gettime};

    let time = clock_gettime(ClockId::ProcessCPUTime);
    time.tv_sec as f64 + time.tv_nsec as f64 / 1e9
}

/// The seconds since the first call. Without unsafe code, only Unix gives the processor time.
#[cfg(not(unix))]
#[expect(
    clippy::disallowed_methods,
    reason = "the estimate is shown to the user only"
)]
pub(super) fn cpu_seconds() -> f64 {
    use std::sync::LazyLock;
    use std::time::Instant;

    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    START.elapsed().as_secs_f64()
}
