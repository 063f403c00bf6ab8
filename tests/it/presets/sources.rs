//! Each figure of a preset names its source, or is marked as an assumption.

use edgelag_scenario as scenario;

/// In the tables of namespaces and clients, each line with a figure must cite a source from the
/// head of the file or be marked as an assumption, on the line itself or in the comment directly
/// above.
#[test]
fn each_figure_has_a_source() {
    let mut wrong = Vec::new();
    for preset in scenario::presets() {
        let head: String = preset
            .text
            .lines()
            .take_while(|line| line.starts_with('#'))
            .collect();
        for (number, entry) in figures(preset.text) {
            let sources: Vec<&str> = entry
                .match_indices('[')
                .map(|(at, _)| &entry[at..])
                .collect();
            let cited = sources
                .iter()
                .filter_map(|text| text.split_inclusive(']').next());
            let cited: Vec<&str> = cited.filter(|text| is_citation(text)).collect();
            let in_head = cited.iter().all(|source| head.contains(source));
            if !in_head || cited.is_empty() && !entry.contains("ASSUMPTION") {
                wrong.push(format!("{}:{number}: {entry}", preset.name));
            }
        }
    }
    assert!(
        wrong.is_empty(),
        "no source, or one that the head does not list:\n{}",
        wrong.join("\n")
    );
}

/// `[1]` to `[99]`.
fn is_citation(text: &str) -> bool {
    let inner = text
        .strip_prefix('[')
        .and_then(|text| text.strip_suffix(']'));
    inner.is_some_and(|inner| {
        (1..=2).contains(&inner.len()) && inner.bytes().all(|byte| byte.is_ascii_digit())
    })
}

/// The lines with a figure in those tables, with their own comment and the one directly above. A
/// value over several lines without comments counts as one line.
fn figures(text: &str) -> Vec<(usize, String)> {
    let mut found = Vec::new();
    let (mut table, mut above, mut open) = (String::new(), String::new(), 0_i32);
    for (number, line) in (1..).zip(text.lines()) {
        let line = line.trim();
        if line.starts_with('#') {
            above += line;
            continue;
        }
        if open == 0 && line.starts_with('[') {
            line.clone_into(&mut table);
            above.clear();
            continue;
        }
        let (value, comment) = line.split_once('#').unwrap_or((line, ""));
        open += value
            .bytes()
            .map(|byte| i32::from(b"[{".contains(&byte)) - i32::from(b"]}".contains(&byte)))
            .sum::<i32>();
        let asked = table.starts_with("[namespace.") || table.starts_with("[client.");
        // Digits in keys do not count as figures.
        let quantity = value.split_once('=').map_or(value, |(_, value)| value);
        // Limits of systems name their source as data.
        let has_source = quantity.contains("source = \"")
            || line.starts_with("limits.") && text.contains("\nlimits.source = \"");
        let is_figure = !has_source && quantity.bytes().any(|byte| byte.is_ascii_digit());
        // A page of limits does not say what customers can choose, so that needs its own source.
        if asked && (is_figure || value.contains("adjustable")) {
            found.push((number, format!("{above} {comment}")));
        }
        if open == 0 {
            above.clear();
        }
    }
    found
}

/// Finds figures without a source in any position.
#[test]
fn a_figure_without_a_source_is_found() {
    let text = "[namespace.kv]\nttl = \"60s\"\n# [1]\na = 1\nb = 2  # ASSUMPTION\nc = [\n  3,\n\
                ]\n[locations]\nd = 4\n";
    let found = figures(text);
    let entries: Vec<(usize, &str)> = found
        .iter()
        .map(|(number, entry)| (*number, entry.trim()))
        .collect();
    assert_eq!(entries, [(2, ""), (4, "# [1]"), (5, "ASSUMPTION"), (7, "")]);
    assert!(
        is_citation("[1]")
            && is_citation("[12]")
            && !is_citation("[\"IAD\"]")
            && !is_citation("[a]")
    );
}
