//! Portable parallelism. Native builds use Rayon, and browser builds run everything in order on the
//! calling thread.

use thiserror::Error;

pub use threads::{Pool, join, map};

/// The error returned when the OS fails to spawn a pool's threads.
#[derive(Debug, Error)]
#[error("{0}")]
pub struct ThreadError(String);

#[cfg(not(target_arch = "wasm32"))]
mod threads {
    pub use rayon::join;
    use rayon::prelude::*;

    use super::ThreadError;

    /// A work-stealing thread pool.
    pub struct Pool(rayon::ThreadPool);

    impl Pool {
        /// Spawns a pool with `threads` workers.
        ///
        /// # Errors
        /// Fails if the OS can't spawn the threads.
        pub fn new(threads: usize) -> Result<Pool, ThreadError> {
            match rayon::ThreadPoolBuilder::new().num_threads(threads).build() {
                Ok(pool) => Ok(Pool(pool)),
                Err(error) => Err(ThreadError(error.to_string())),
            }
        }

        /// Runs `work` inside this pool, so that any [`map`] calls it makes use the pool's threads.
        pub fn install<R: Send>(&self, work: impl FnOnce() -> R + Send) -> R {
            self.0.install(work)
        }
    }

    /// Applies `work` to each item in parallel and returns the results in input order.
    pub fn map<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync + Send) -> Vec<R> {
        // Items are expensive and vary in cost, so use one task per item to balance the load.
        items.par_iter().with_max_len(1).map(work).collect()
    }
}

#[cfg(target_arch = "wasm32")]
mod threads {
    use super::ThreadError;

    /// A single-threaded stub for the native thread pool.
    pub struct Pool;

    impl Pool {
        /// Creates the stub without spawning any threads.
        ///
        /// # Errors
        /// Never fails. The `Result` matches the native signature.
        pub fn new(_threads: usize) -> Result<Pool, ThreadError> {
            Ok(Pool)
        }

        /// Runs `work` on the calling thread.
        pub fn install<R: Send>(&self, work: impl FnOnce() -> R + Send) -> R {
            work()
        }
    }

    /// Applies `work` to each item in order and collects the results.
    pub fn map<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync + Send) -> Vec<R> {
        items.iter().map(work).collect()
    }

    /// Runs `first`, then `second`, and returns both results.
    pub fn join<A, B>(first: impl FnOnce() -> A, second: impl FnOnce() -> B) -> (A, B) {
        (first(), second())
    }
}
