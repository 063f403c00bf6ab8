//! The mutators and oracles that the fuzz targets share with the tests of damaged input. See
//! `tools/fuzz/README.md`.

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
