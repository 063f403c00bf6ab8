//! Hooks for fault injection in tests. In the program they do nothing.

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

/// The real disk.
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

    /// Called before each step.
    pub(super) fn step(&self, _: Step) -> std::io::Result<()> {
        Ok(())
    }

    /// Called before each write; returns how many of the bytes to write.
    pub(super) fn bytes_to_write(&self, bytes: usize) -> std::io::Result<usize> {
        Ok(bytes)
    }
}
