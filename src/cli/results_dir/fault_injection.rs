//! Hooks that let tests inject file system faults. They are no-ops in other builds.

#[cfg(test)]
pub(crate) mod tests;

#[cfg(test)]
pub(super) use tests::FaultInjector;

/// A file system operation that can fail.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Step {
    Open,
    #[cfg(test)]
    Write,
    Sync,
    Rename,
}

/// The no-op injector used outside tests.
#[cfg(not(test))]
#[derive(Clone, Debug)]
pub(super) struct FaultInjector;

#[cfg(not(test))]
#[expect(
    clippy::unused_self,
    clippy::unnecessary_wraps,
    reason = "the signatures are those of the injector of tests"
)]
impl FaultInjector {
    pub(super) fn for_this_thread() -> FaultInjector {
        FaultInjector
    }

    /// Runs before each open, sync, or rename, and always succeeds.
    pub(super) fn step(&self, _: Step) -> std::io::Result<()> {
        Ok(())
    }

    /// Returns how many bytes the next write should attempt. Outside tests, that is all of them.
    pub(super) fn bytes_to_write(&self, bytes: usize) -> std::io::Result<usize> {
        Ok(bytes)
    }
}
