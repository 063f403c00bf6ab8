//! Ways to save a line that make code harder to read, and that Clippy has no lint for.

use super::{assert_none, code, product_files};

/// The lines of the program that match, with their positions.
fn lines_that(is_wrong: impl Fn(&str) -> bool) -> Vec<String> {
    let mut wrong = Vec::new();
    for (name, text) in product_files("src") {
        for (number, line) in code(&text) {
            let line = line.trim();
            if is_wrong(line) {
                wrong.push(format!("{name}:{number}: {line}"));
            }
        }
    }
    wrong
}

/// A filter that ignores its value is an `if`.
#[test]
fn no_filter_ignores_its_value() {
    assert_none(lines_that(|line| line.contains(".filter(|_|")));
}
