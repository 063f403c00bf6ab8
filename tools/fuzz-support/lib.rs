//! Mutators and test oracles shared by the fuzz targets and the corrupt-input tests.
//!
//! Start with `Input`, which bundles a scenario with its data files. `read_corpus` loads the seed
//! inputs, `Mutator` derives new ones, and `check_load` and `check_run` assert the invariants. See
//! `tools/fuzz/README.md` for more.

mod corpus;
mod input;
mod mutate;
mod oracles;
mod process;
mod random;
mod tables;
mod thresholds;
mod tree;
mod values;

pub use corpus::read_corpus;
pub use input::Input;
pub use mutate::Mutator;
pub use oracles::{check_load, check_run};
pub use process::peak_memory_kib;
pub use random::{corrupt_binary, corrupt_text, for_each_seed, one_of, seeded_rng};
