//! Counts the memory in use. This is a package of its own, because an allocator is compiled where
//! it is declared, and must be optimized.

use std::alloc::System;

use cap::Cap;

#[global_allocator]
static ALLOCATOR: Cap<System> = Cap::new(System, usize::MAX);

/// The memory in use, in bytes.
pub fn allocated() -> usize {
    ALLOCATOR.allocated()
}
