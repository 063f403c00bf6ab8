//! Structure-aware scenario mutation.
//!
//! Random byte edits tend to break TOML syntax, so the mutator mostly edits the parsed tree and
//! splices in values from other scenarios. It only occasionally corrupts raw bytes.

use rand::RngExt;
use toml::{Table, Value};

use edgelag_base::Rng;

use crate::input::Input;
use crate::random::{corrupt_text, one_of};
use crate::tree::{self, Path};
use crate::{tables, thresholds, values};

/// A corpus input and its parsed TOML tree.
struct ParsedInput<'c> {
    input: &'c Input,
    tree: Table,
}

/// A structure-aware mutator that derives new fuzz inputs from a seed corpus.
pub struct Mutator<'c> {
    scenarios: Vec<ParsedInput<'c>>,
    /// The contents of every data file in the corpus.
    files: Vec<&'c Vec<u8>>,
}

impl<'c> Mutator<'c> {
    pub fn new(corpus: &'c [Input]) -> Mutator<'c> {
        let mut scenarios = Vec::new();
        let mut files = Vec::new();
        for input in corpus {
            if let Some(tree) = input.parse_toml() {
                scenarios.push(ParsedInput { input, tree });
            }
            files.extend(input.files.values());
        }
        Mutator { scenarios, files }
    }

    /// Returns a mutated copy of a random corpus input.
    pub fn generate(&self, rng: &mut Rng) -> Input {
        let base = one_of(&self.scenarios, rng);
        self.mutate_tree(base.input, base.tree.clone(), rng)
    }

    /// Returns a mutated copy of `input`, or `None` if its scenario isn't valid TOML.
    pub fn mutate(&self, input: &Input, rng: &mut Rng) -> Option<Input> {
        Some(self.mutate_tree(input, input.parse_toml()?, rng))
    }

    fn mutate_tree(&self, base: &Input, mut tree: Table, rng: &mut Rng) -> Input {
        // `check_run` skips expensive scenarios, so cut the duration and trial count for most
        // inputs.
        if rng.random_bool(0.7) {
            shorten(&mut tree, rng);
        }
        for _ in 0..*one_of(&[1, 1, 1, 2, 3, 4], rng) {
            self.mutate_once(&mut tree, rng);
        }
        let mut input = Input {
            text: toml::to_string(&tree).unwrap_or_default().into_bytes(),
            files: base.files.clone(),
        };

        for setting in base.settings() {
            input.add_setting(&setting);
        }
        if rng.random_bool(0.1) {
            input.add_setting(&self.random_override(rng));
        }
        if rng.random_bool(0.3) {
            for file in input.files.values_mut() {
                tables::mutate(file, &self.files, rng);
            }
        }
        if rng.random_bool(0.05) {
            corrupt_text(&mut input.text, rng);
        }
        input
    }

    /// Applies one random mutation: edits, splices, removes, or duplicates a value, or adds a
    /// threshold.
    fn mutate_once(&self, scenario: &mut Table, rng: &mut Rng) {
        let path = random_path(scenario, rng);
        match rng.random_range(0..10) {
            0..=3 => {
                if let Some(value) = tree::get_mut(scenario, &path) {
                    values::mutate(value, rng);
                }
            }
            4..=6 => self.crossover(scenario, path, rng),
            7 => tree::remove(scenario, &path),
            8 => tree::duplicate(scenario, &path, *one_of(&[1, 1, 1, 2, 30, 1_200], rng)),
            _ => add_threshold(scenario, rng),
        }
    }

    /// Splices in the value at `path` from a random corpus scenario (the donor). If the donor lacks
    /// `path`, picks a random path from the donor instead.
    fn crossover(&self, scenario: &mut Table, mut path: Path, rng: &mut Rng) {
        let donor = &one_of(&self.scenarios, rng).tree;
        if tree::get(donor, &path).is_none() {
            path = random_path(donor, rng);
        }
        if let Some(value) = tree::get(donor, &path) {
            tree::put(scenario, &path, value.clone());
        }
    }

    /// Generates a `--set` override by mutating a random corpus value.
    fn random_override(&self, rng: &mut Rng) -> String {
        let donor = &one_of(&self.scenarios, rng).tree;
        let path = random_path(donor, rng);
        let mut value = tree::get(donor, &path)
            .cloned()
            .unwrap_or(Value::Integer(0));
        values::mutate(&mut value, rng);

        let mut text = format!("{}={value}", path.join("."));
        if rng.random_bool(0.1) {
            text.pop();
        }
        text
    }
}

/// Sets a short duration and a low trial count so the scenario is cheap enough to run.
fn shorten(tree: &mut Table, rng: &mut Rng) {
    let duration = *one_of(&["50ms", "1s", "5s", "20s", "2min"], rng);
    tree.insert("duration".to_owned(), Value::String(duration.to_owned()));
    tree.insert("trials".to_owned(), Value::Integer(rng.random_range(1..=3)));
    if tree.contains_key("warmup") {
        tree.insert("warmup".to_owned(), Value::String("10ms".to_owned()));
    }
}

/// Prepends a random threshold to the scenario's `require` list.
fn add_threshold(scenario: &mut Table, rng: &mut Rng) {
    let mut thresholds = vec![Value::String(thresholds::random_threshold(rng))];
    if let Some(Value::Array(existing)) = scenario.get("require") {
        thresholds.extend_from_slice(existing);
    }
    scenario.insert("require".to_owned(), Value::Array(thresholds));
}

/// Picks a path in `scenario` uniformly at random, regardless of nesting depth.
fn random_path(scenario: &Table, rng: &mut Rng) -> Path {
    let paths = tree::paths(scenario);
    if paths.is_empty() {
        return vec!["duration".to_owned()];
    }
    one_of(&paths, rng).clone()
}
