//! The playground formats numbers like the command line.

use serde_json::Value;

use super::driver::Browser;

/// The same samples as in the unit test of `src/report/text/format.rs`.
#[test]
#[ignore = "needs Chromium"]
fn the_script_formats_numbers_like_the_command_line() {
    let browser = Browser::start();
    let samples: Vec<Vec<&str>> = include_str!("../../../src/report/text/samples.csv")
        .lines()
        .skip(1)
        .map(|line| line.split(',').collect())
        .collect();
    let written = browser.eval(&format!(
        "{} const number = (text) => (text === '' ? null : Number(text));
         return {}.map(([writer, value, lo, hi]) =>
             withInterval(number(value), number(lo), number(hi), {{ percent, seconds, short }}[writer]))",
        include_str!("../../../src/report/page/format.js"),
        Value::from(samples.clone()),
    ));
    let listed: Vec<&str> = samples.iter().map(|sample| sample[4]).collect();
    assert_eq!(written, Value::from(listed));
}
