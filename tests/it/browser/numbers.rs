//! The playground formats numbers like the command line.

use super::driver::Browser;

const SCRIPT: &str = include_str!("../../../src/classroom/common/format.js");
const SAMPLES: &str = include_str!("../../../src/report/text/samples.csv");

/// The samples of the unit test of `src/report/text/format.rs`, as far as scripts write such values:
/// shares and intervals come worded from the engine.
#[test]
#[ignore = "needs Chromium"]
fn the_script_formats_numbers_like_the_command_line() {
    let browser = Browser::start();

    let mut compared = 0;
    for line in SAMPLES.lines() {
        let cells: Vec<&str> = line.split(',').collect();
        if let [writer @ ("seconds" | "short"), value, "", "", text] = cells[..] {
            let written = browser.eval(&format!("{SCRIPT} return {writer}({value})"));
            assert_eq!(written, text, "{line}");
            compared += 1;
        }
    }
    assert!(compared >= 4);
}
