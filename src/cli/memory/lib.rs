//! Tracks heap usage with a counting global allocator. Call `allocated` to read the total.
//!
//! An allocator is compiled in the crate that declares it, so a separate crate lets it be optimized
//! even in debug builds.

use std::alloc::System;

use cap::Cap;

#[global_allocator]
static ALLOCATOR: Cap<System> = Cap::new(System, usize::MAX);

/// Returns the number of heap bytes currently allocated.
pub fn allocated() -> usize {
    ALLOCATOR.allocated()
}
