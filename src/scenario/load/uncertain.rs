//! Uncertain numbers: `{ low = "200/s", mid = "300/s", high = "500/s" }`. Each trial draws one
//! future, in which each of them has one value.
//!
//! `low`, `mid` and `high` are the 10th, 50th and 90th percentile, as the low, best and high
//! estimates of the Petroleum Resources Management System (SPE, 2018, §2.2.2). No value is drawn
//! beyond them, so that each future is as valid as these three: a tenth of the futures has `low`, a
//! tenth `high`, and the others are uniform on each side of `mid`. The mean is that of Swanson's
//! rule, 0.3 low + 0.4 mid + 0.3 high (Hurst, Brown and Swanson, AAPG Bulletin 84, 2000).

use crate::check::size_limits::check_total_size;
use crate::check::warnings::overload::set_mean_busy;
use crate::load::sweep::axis::number;
use crate::load::sweep::range::Quantity;
use crate::load::{CHOICES, with_help};
use crate::resolve::{Common, resolve};
use crate::text::{Diagnostic, Diagnostics, Document, Node, SourceRange, Table, Value, quoted};
use edgelag_core::base::RngStream;
use edgelag_core::case::{Case, Futures, UncertainInput};

const KEYS: [&str; 3] = ["low", "mid", "high"];

/// An uncertain number of a scenario.
pub(crate) struct Uncertain {
    path: String,
    place: SourceRange,
    /// `low`, `mid` and `high`, in one unit.
    values: [Quantity; 3],
}

/// Replaces all uncertain numbers by their middle values, and returns them.
///
/// # Errors
/// Incomplete or unordered numbers, and keys that cannot be uncertain.
pub(crate) fn take(document: &mut Document) -> Result<Vec<Uncertain>, Diagnostics> {
    let mut found = Vec::new();
    find(String::new(), document.root(), &mut found);
    let uncertain: Vec<Uncertain> = found.into_iter().collect::<Result<_, _>>()?;
    for input in &uncertain {
        document.set_value(&input.path, &input.place, input.value(0.5), CHOICES)?;
    }
    Ok(uncertain)
}

fn find(path: String, node: &Node, found: &mut Vec<Result<Uncertain, Diagnostic>>) {
    let below = |key: &str| {
        if path.is_empty() {
            quoted(key)
        } else {
            format!("{path}.{}", quoted(key))
        }
    };
    match &node.value {
        Value::Table(table) if is_uncertain(table) => found.push(read(path, node, table)),
        Value::Table(table) => table
            .iter()
            .for_each(|entry| find(below(&entry.key), &entry.node, found)),
        Value::Array(items) => {
            items
                .iter()
                .enumerate()
                .for_each(|(at, item)| find(below(&at.to_string()), item, found));
        }
        _ => {}
    }
}

fn is_uncertain(table: &Table) -> bool {
    let is_plain = |node: &Node| node.as_array().is_none() && node.as_table().is_none();
    !table.is_empty()
        && table
            .iter()
            .all(|it| KEYS.contains(&it.key.as_str()) && is_plain(&it.node))
}

fn read(path: String, node: &Node, table: &Table) -> Result<Uncertain, Diagnostic> {
    let error = |problem: String, place: &SourceRange| {
        let problem = Diagnostic::new(problem, place.clone(), "");
        problem.with_help(
            "write an uncertain number as { low = \"200/s\", mid = \"300/s\", high = \"500/s\" }",
        )
    };
    if !path.contains('.') {
        return Err(error(
            format!("`{path}` cannot be uncertain: it is chosen, not forecast"),
            &node.span,
        ));
    }
    let read = |key: &str| {
        let node = table
            .get(key)
            .ok_or_else(|| error(format!("`{path}` has no `{key}`"), &node.span))?;
        let problem = || {
            error(
                format!("`{key}` must be a number, or a quoted number with a unit"),
                &node.span,
            )
        };
        Ok((Quantity::read(node).ok_or_else(problem)?, &node.span))
    };
    let [(low, low_place), (mid, _), (high, high_place)] =
        [read("low")?, read("mid")?, read("high")?];
    let in_unit = |value: &Quantity, place| {
        let problem = || {
            error(
                "`low`, `mid` and `high` have units of different quantities".to_owned(),
                place,
            )
        };
        value.in_unit_of(&mid).ok_or_else(problem)
    };
    let values = [
        in_unit(&low, low_place)?,
        mid.clone(),
        in_unit(&high, high_place)?,
    ];
    if !values.is_sorted_by(|a, b| a.number <= b.number) {
        return Err(error(
            "`low`, `mid` and `high` must be in ascending order".to_owned(),
            &node.span,
        ));
    }
    Ok(Uncertain {
        path,
        place: node.span.clone(),
        values,
    })
}

impl Uncertain {
    /// The value that a share of the futures does not exceed.
    fn value(&self, share: f64) -> Node {
        let [low, mid, high] = &self.values;
        let from_mid = ((share - 0.5) / 0.4).clamp(-1.0, 1.0);
        let value = mid.towards(if from_mid < 0.0 { low } else { high }, from_mid.abs());
        Node {
            span: self.place.clone(),
            value,
        }
    }

    /// The value of each trial: one from the middle of each of `trials` equal parts of the law, in
    /// random order (Latin hypercube sampling: McKay, Beckman and Conover, Technometrics 21, 1979).
    /// They depend on nothing but seed, path and number of trials, so all cases have the same
    /// futures.
    fn draw(&self, seed: u64, trials: u32) -> Vec<Node> {
        let stream = RngStream::of_trial(seed, u32::MAX)
            .named("futures")
            .named(&self.path);
        let mut parts: Vec<u32> = (0..trials).collect();
        parts.sort_by_key(|&part| stream.substream(u64::from(part)).bits());
        parts
            .iter()
            .map(|&part| self.value((f64::from(part) + 0.5) / f64::from(trials)))
            .collect()
    }
}

/// The futures of a case, one for each trial. `document` is that of the case; `cases` are the
/// number of all cases and its limit.
///
/// # Errors
/// Errors in a future, or too many futures.
pub(crate) fn futures(
    uncertain: &[Uncertain],
    document: &mut Document,
    case: &Case,
    cases: (usize, u64),
    common: &mut Common,
) -> Result<Futures, Diagnostics> {
    let Some(first) = uncertain.first() else {
        return Ok(Futures::default());
    };
    check_total_size(
        document,
        cases.0.saturating_mul(case.trials as usize),
        cases.1,
        &first.place,
    )?;
    let drawn: Vec<Vec<Node>> = uncertain
        .iter()
        .map(|it| it.draw(case.seed, case.trials))
        .collect();
    let mut futures = Vec::new();
    for trial in 0..case.trials as usize {
        for (uncertain, values) in uncertain.iter().zip(&drawn) {
            document.set_value(
                &uncertain.path,
                &uncertain.place,
                values[trial].clone(),
                CHOICES,
            )?;
        }
        let future = document
            .deserialize(None)
            .and_then(|file| resolve(&file, document, &case.label, common));
        let mut future = future.map_err(|errors| {
            let values = uncertain
                .iter()
                .zip(&drawn)
                .map(|(it, values)| (&it.path, values[trial].to_inline()));
            let values: Vec<String> = values
                .map(|(path, value)| format!("{path} = {value}"))
                .collect();
            with_help(
                errors,
                &format!("this error is in a future with {}", values.join(", ")),
            )
        })?;
        if !has_same_parts(&future, case) {
            let problem =
                "an uncertain number changes which locations, servers or faults the scenario has";
            return Err(Diagnostic::new(problem, first.place.clone(), "").into());
        }
        set_mean_busy(&mut future);
        futures.push(future);
    }
    let input = |(uncertain, values): (&Uncertain, &Vec<Node>)| UncertainInput {
        path: uncertain.path.clone(),
        numbers: values
            .iter()
            .map(|value| number(value).map_or(0.0, |(number, _)| number))
            .collect(),
        texts: values.iter().map(Node::to_inline).collect(),
    };
    Ok(Futures {
        inputs: uncertain.iter().zip(&drawn).map(input).collect(),
        cases: futures.into(),
    })
}

/// Whether results of both cases can be summarised together.
fn has_same_parts(a: &Case, b: &Case) -> bool {
    let has_site = |case: &Case| -> Vec<bool> { case.sites.iter().map(Option::is_some).collect() };
    (&a.locations, has_site(a), a.faults.len()) == (&b.locations, has_site(b), b.faults.len())
}
