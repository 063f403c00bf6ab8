//! Work on several threads. In browsers, all work runs on the calling thread, in order.

use thiserror::Error;

pub use threads::{Pool, join, map};

/// The operating system refuses to start threads.
#[derive(Debug, Error)]
#[error("{0}")]
pub struct ThreadError(String);

#[cfg(not(target_arch = "wasm32"))]
mod threads {
    pub use rayon::join;
    use rayon::prelude::*;

    use super::ThreadError;

    /// Threads that share work.
    pub struct Pool(rayon::ThreadPool);

    impl Pool {
        /// Starts threads.
        ///
        /// # Errors
        /// The operating system refuses.
        pub fn new(threads: usize) -> Result<Pool, ThreadError> {
            match rayon::ThreadPoolBuilder::new().num_threads(threads).build() {
                Ok(pool) => Ok(Pool(pool)),
                Err(error) => Err(ThreadError(error.to_string())),
            }
        }

        /// Runs work in which [`map`] uses the threads of this pool.
        pub fn install<R: Send>(&self, work: impl FnOnce() -> R + Send) -> R {
            self.0.install(work)
        }
    }

    /// The results for all items, in their order.
    pub fn map<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync + Send) -> Vec<R> {
        // Items take long and unequal times, so each one is a task of its own.
        items.par_iter().with_max_len(1).map(work).collect()
    }
}

#[cfg(target_arch = "wasm32")]
mod threads {
    use super::ThreadError;

    /// Stands in for threads.
    pub struct Pool;

    impl Pool {
        /// Starts no thread.
        ///
        /// # Errors
        /// Never. It returns a `Result` to have the same signature as on other platforms.
        pub fn new(_threads: usize) -> Result<Pool, ThreadError> {
            Ok(Pool)
        }

        /// Runs work on the calling thread.
        pub fn install<R: Send>(&self, work: impl FnOnce() -> R + Send) -> R {
            work()
        }
    }

    /// The results for all items, in their order.
    pub fn map<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync + Send) -> Vec<R> {
        items.iter().map(work).collect()
    }

    /// The results of both functions.
    pub fn join<A, B>(first: impl FnOnce() -> A, second: impl FnOnce() -> B) -> (A, B) {
        (first(), second())
    }
}
