//! Uncertain numbers: `{ low = "200/s", mid = "300/s", high = "500/s" }`. Each trial draws one
//! value for every uncertain number. The scenario with the values of one trial is called a
//! *future*, in messages, too.
//!
//! `low`, `mid` and `high` are the 10th, 50th and 90th percentile, like the low, best and high
//! estimates of the Petroleum Resources Management System (SPE, 2018, §2.2.2).
//!
//! No value below `low` or above `high` is drawn, because it might be invalid for its key. Instead,
//! 10 % of the trials get exactly `low`, and 10 % get exactly `high`. Another 40 % are uniform
//! between `low` and `mid`, and 40 % between `mid` and `high`. The resulting mean follows Swanson's
//! rule, 0.3 low + 0.4 mid + 0.3 high (Hurst, Brown and Swanson, AAPG Bulletin 84, 2000).

use edgelag_core::base::RngStream;
use edgelag_core::case::{Case, UncertainInput, Uncertainty};

use super::CaseCount;
use super::choices::CHOICES;
use super::quantity::{BaseQuantity, WrittenQuantity};
use crate::check::size_limits::check_total_size;
use crate::offered_load::set_mean_busy;
use crate::resolve::{CommonInputs, resolve};
use crate::text::{
    Diagnostic, Diagnostics, Document, Node, SourceRange, Table, Value, element_key, quoted,
};

const KEYS: [&str; 3] = ["low", "mid", "high"];
const EXAMPLE: &str =
    "write an uncertain number as { low = \"200/s\", mid = \"300/s\", high = \"500/s\" }";

/// The probability of a value below `mid`.
const MEDIAN: f64 = 0.5;
/// The probability of a value between `low` and `mid`, and also between `mid` and `high`.
const MASS_BESIDE_MEDIAN: f64 = 0.4;

/// An uncertain number of a scenario. Its three values are in the unit of `mid`.
pub(super) struct UncertainNumber {
    path: String,
    place: SourceRange,
    low: WrittenQuantity,
    mid: WrittenQuantity,
    high: WrittenQuantity,
}

/// Replaces each uncertain number in the document by its value `mid`. Returns the uncertain numbers
/// that it found.
///
/// # Errors
/// The first number that is incomplete or unordered, or whose key cannot be uncertain.
pub(super) fn replace_with_medians(
    document: &mut Document,
) -> Result<Vec<UncertainNumber>, Diagnostics> {
    let mut numbers = Vec::new();
    collect_numbers("", document.root(), &mut numbers)?;

    for number in &numbers {
        number.set(document, number.quantile(MEDIAN))?;
    }
    Ok(numbers)
}

/// Adds the uncertain numbers at or below `path`, which is empty for the root.
fn collect_numbers(
    path: &str,
    node: &Node,
    numbers: &mut Vec<UncertainNumber>,
) -> Result<(), Diagnostic> {
    match &node.value {
        Value::Table(table) if is_uncertain(table) => {
            numbers.push(UncertainNumber::read(path, node)?);
        }
        Value::Table(table) => {
            for entry in table {
                collect_numbers(&child_path(path, &entry.key), &entry.node, numbers)?;
            }
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                collect_numbers(&child_path(path, &element_key(index)), item, numbers)?;
            }
        }
        _ => {}
    }
    Ok(())
}

fn child_path(path: &str, key: &str) -> String {
    if path.is_empty() {
        quoted(key)
    } else {
        format!("{path}.{}", quoted(key))
    }
}

/// Whether a table is meant as an uncertain number. It may still lack keys.
fn is_uncertain(table: &Table) -> bool {
    !table.is_empty()
        && table
            .iter()
            .all(|entry| KEYS.contains(&entry.key.as_str()) && entry.node.is_scalar())
}

fn invalid_number_error(message: impl Into<String>, place: &SourceRange) -> Diagnostic {
    Diagnostic::new_with_help(message, place.clone(), EXAMPLE)
}

/// One of `low`, `mid` and `high`, as it is written.
struct WrittenPercentile<'a> {
    quantity: WrittenQuantity,
    place: &'a SourceRange,
}

impl<'a> WrittenPercentile<'a> {
    /// Reads `key` of the uncertain number `table`, which is at `path`.
    fn read(path: &str, table: &'a Node, key: &str) -> Result<Self, Diagnostic> {
        let Some(node) = table.get(key) else {
            let message = format!("`{path}` has no `{key}`");
            return Err(invalid_number_error(message, &table.place));
        };
        let Some(quantity) = WrittenQuantity::read(node) else {
            let message = format!("`{key}` must be a number, or a quoted number with a unit");
            return Err(invalid_number_error(message, &node.place));
        };

        let place = &node.place;
        Ok(WrittenPercentile { quantity, place })
    }

    fn in_unit_of(&self, mid: &WrittenQuantity) -> Result<WrittenQuantity, Diagnostic> {
        let message = "`low`, `mid` and `high` have units of different quantities";
        self.quantity
            .in_unit_of(mid)
            .ok_or_else(|| invalid_number_error(message, self.place))
    }
}

impl UncertainNumber {
    fn read(path: &str, table: &Node) -> Result<UncertainNumber, Diagnostic> {
        // Top-level keys, such as `seed` and `horizon`, describe the run and not the world.
        if !path.contains('.') {
            let message = format!("`{path}` cannot be uncertain: it is chosen, not forecast");
            return Err(invalid_number_error(message, &table.place));
        }

        let written_low = WrittenPercentile::read(path, table, "low")?;
        let mid = WrittenPercentile::read(path, table, "mid")?.quantity;
        let written_high = WrittenPercentile::read(path, table, "high")?;
        let low = written_low.in_unit_of(&mid)?;
        let high = written_high.in_unit_of(&mid)?;

        if ![low.number, mid.number, high.number].is_sorted() {
            let message = "`low`, `mid` and `high` must be in ascending order";
            return Err(invalid_number_error(message, &table.place));
        }
        Ok(UncertainNumber {
            path: path.to_owned(),
            place: table.place.clone(),
            low,
            mid,
            high,
        })
    }

    /// Gives the number a value in the document.
    fn set(&self, document: &mut Document, value: Node) -> Result<(), Diagnostics> {
        document.set_value(&self.path, &self.place, value, CHOICES)
    }

    /// The value that is not exceeded with this probability.
    fn quantile(&self, probability: f64) -> Node {
        // -1 is `low`, 0 is `mid`, and 1 is `high`.
        let position = ((probability - MEDIAN) / MASS_BESIDE_MEDIAN).clamp(-1.0, 1.0);
        let end = if position < 0.0 {
            &self.low
        } else {
            &self.high
        };
        Node {
            place: self.place.clone(),
            value: self.mid.interpolate(end, position.abs()),
        }
    }

    /// Draws a value for each trial by Latin hypercube sampling (McKay, Beckman and Conover,
    /// Technometrics 21, 1979).
    ///
    /// The distribution is cut into `trials` equally likely strata. Each trial gets the middle of
    /// one stratum, in random order. That order depends only on the seed, the path and the number
    /// of trials, so all cases of a scenario get the same futures.
    fn sample(&self, seed: u64, trials: u32) -> SampledNumber<'_> {
        // No real trial has this number, so this random stream is independent of the streams of the
        // trials.
        const NO_TRIAL: u32 = u32::MAX;

        let stream = RngStream::of_trial(seed, NO_TRIAL)
            .named("futures")
            .named(&self.path);
        let mut strata: Vec<u32> = (0..trials).collect();
        strata.sort_by_key(|&stratum| stream.substream(u64::from(stratum)).bits());

        let values = strata
            .into_iter()
            .map(|stratum| self.quantile((f64::from(stratum) + 0.5) / f64::from(trials)))
            .collect();
        SampledNumber {
            number: self,
            values,
        }
    }
}

/// An uncertain number with its value in each trial.
struct SampledNumber<'a> {
    number: &'a UncertainNumber,
    values: Vec<Node>,
}

impl SampledNumber<'_> {
    fn to_input(&self) -> UncertainInput {
        let in_base_unit = |value| BaseQuantity::read(value).map_or(0.0, |base| base.number);
        UncertainInput {
            path: self.number.path.clone(),
            numbers: self.values.iter().map(in_base_unit).collect(),
            texts: self.values.iter().map(Node::to_inline).collect(),
        }
    }
}

/// Resolves the case once for each trial, with the values that the uncertain numbers have in that
/// trial.
///
/// `document` is the document from which `case` was resolved. It is modified, and keeps the values
/// of the last trial.
///
/// # Errors
/// Errors in a future, or too many futures in all cases together.
pub(super) fn resolve_trials(
    numbers: &[UncertainNumber],
    document: &mut Document,
    case: &Case,
    count: CaseCount,
    common: &mut CommonInputs,
) -> Result<Uncertainty, Diagnostics> {
    let Some(first) = numbers.first() else {
        return Ok(Uncertainty::default());
    };
    let trials = case.trials as usize;
    let all_futures = count.actual.saturating_mul(trials);
    check_total_size(document, all_futures, count.limit, &first.place)?;

    let samples: Vec<SampledNumber> = numbers
        .iter()
        .map(|number| number.sample(case.seed, case.trials))
        .collect();

    let mut cases = Vec::new();
    for trial in 0..trials {
        for sample in &samples {
            sample.number.set(document, sample.values[trial].clone())?;
        }
        let mut trial_case = document
            .deserialize()
            .and_then(|file| resolve(&file, document, &case.label, common))
            .map_err(|errors| add_trial_help(errors, &samples, trial))?;

        if !has_same_parts(&trial_case, case) {
            let message =
                "an uncertain number changes which locations, servers or faults the scenario has";
            return Err(Diagnostic::unlabelled(message, first.place.clone()).into());
        }

        // Only the case says whether results are those of a sample, and how much they prove.
        if case.sample.is_none() {
            trial_case.sample = None;
        }
        set_mean_busy(&mut trial_case);
        cases.push(trial_case);
    }

    Ok(Uncertainty {
        inputs: samples.iter().map(SampledNumber::to_input).collect(),
        realisations: cases.into(),
    })
}

/// Adds a line to each error with the values that the uncertain numbers have in the trial.
fn add_trial_help(errors: Diagnostics, samples: &[SampledNumber], trial: usize) -> Diagnostics {
    let mut assignments = Vec::new();
    for SampledNumber { number, values } in samples {
        assignments.push(format!("{} = {}", number.path, values[trial].to_inline()));
    }

    let help = format!("this error is in a future with {}", assignments.join(", "));
    errors.with_help(&help)
}

/// Whether two cases have the same locations, sites at the same locations, and equally many faults.
/// Only then can their results be summarised together.
fn has_same_parts(first: &Case, second: &Case) -> bool {
    let first_sites = first.sites.iter().map(Option::is_some);
    let second_sites = second.sites.iter().map(Option::is_some);
    first.locations == second.locations
        && first_sites.eq(second_sites)
        && first.faults.len() == second.faults.len()
}
