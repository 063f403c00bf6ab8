//! Generates invalid and boundary TOML values for the mutator.

use rand::RngExt;
use toml::Value;

use edgelag_base::Rng;

use crate::random::one_of;

const NUMBERS: [f64; 20] = [
    0.0,
    -1.0,
    1.0,
    2.0,
    3.0,
    0.5,
    0.999,
    1.001,
    1e-300,
    1e-9,
    10.0,
    1e3,
    65_535.0,
    65_536.0,
    1e6,
    4_294_967_296.0,
    1e12,
    9.3e18,
    1e300,
    100.0,
];
const INTEGERS: [i64; 16] = [
    0,
    -1,
    1,
    2,
    3,
    7,
    100,
    1_000,
    1_001,
    65_535,
    65_536,
    1_000_000,
    100_000_000,
    1 << 32,
    i64::MAX,
    i64::MIN,
];
const UNITS: [&str; 22] = [
    "ns", "us", "ms", "s", "min", "h", "d", "y", "/s", "/min", "/h", "/d", "%", "B", "kB", "MiB",
    "GB", "kB/s", "Mbit/s", "", "M", " ms",
];
const WORDS: [&str; 24] = [
    "",
    " ",
    "FRA",
    "SIN",
    "IAD",
    "SYD",
    "edges",
    "all",
    "*",
    "aws:eu-central-1",
    "kv",
    "users",
    "nearest",
    "local",
    "random",
    "arrival",
    "siblings",
    "counter",
    "clock",
    "time",
    "key",
    "preset:workers-kv",
    "é\u{301}",
    "\u{1b}[31m",
];

/// Mutates `value` in place, usually preserving its type.
pub(crate) fn mutate(value: &mut Value, rng: &mut Rng) {
    *value = match value {
        Value::String(text) if rng.random_bool(0.8) => Value::String(mutate_string(text, rng)),
        Value::Integer(number) if rng.random_bool(0.4) => {
            Value::Integer(number.saturating_mul(*one_of(&[-1, 2, 3, 10, 100], rng)))
        }
        Value::Integer(_) if rng.random_bool(0.8) => Value::Integer(*one_of(&INTEGERS, rng)),
        Value::Float(_) if rng.random_bool(0.8) => Value::Float(*one_of(&NUMBERS, rng)),
        Value::Boolean(flag) if rng.random_bool(0.8) => Value::Boolean(!*flag),
        Value::Array(items) if !items.is_empty() && rng.random_bool(0.8) => {
            let index = rng.random_range(0..items.len());
            mutate(&mut items[index], rng);
            Value::Array(items.clone())
        }
        _ => random_value(rng),
    };
}

/// Generates a TOML value of a random type.
fn random_value(rng: &mut Rng) -> Value {
    match rng.random_range(0..8) {
        0 => Value::Integer(*one_of(&INTEGERS, rng)),
        1 => Value::Float(*one_of(&[f64::NAN, f64::INFINITY, 0.5, -0.0], rng)),
        2 => Value::Boolean(rng.random()),
        3 => Value::Array(vec![random_value(rng)]),
        4 => Value::Array(Vec::new()),
        5 => Value::Table(toml::Table::new()),
        6 => Value::String((*one_of(&WORDS, rng)).to_owned()),
        _ => Value::String(random_quantity(rng)),
    }
}

fn random_quantity(rng: &mut Rng) -> String {
    format!("{}{}", one_of(&NUMBERS, rng), one_of(&UNITS, rng))
}

/// Replaces the number or unit in a quantity such as `10ms`, or returns an unrelated string.
fn mutate_string(text: &str, rng: &mut Rng) -> String {
    let end = text
        .find(|c: char| !c.is_ascii_digit() && c != '.')
        .unwrap_or(text.len());
    let (number, unit) = text.split_at(end);

    match rng.random_range(0..6) {
        0..=2 if !number.is_empty() => format!("{}{unit}", one_of(&NUMBERS, rng)),
        3 if !number.is_empty() => format!("{number}{}", one_of(&UNITS, rng)),
        4 => random_quantity(rng),
        _ => (*one_of(&WORDS, rng)).to_owned(),
    }
}
