//! Quotes words for a command line.

use itertools::Itertools;

use edgelag_scenario::Scenario;

/// Quotes a word if it contains characters that a shell interprets.
///
/// # Panics
/// Only by a bug: shlex fails for NUL alone, which is allowed here.
pub fn shell_quote(word: &str) -> String {
    // shlex also quotes `=`, `,` and `%`, which are harmless in an argument and common in settings.
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./:=,+@%".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        return word.to_owned();
    }

    let quoted = shlex::Quoter::new().allow_nul(true).quote(word);
    quoted.expect("only NUL cannot be quoted").into_owned()
}

/// The options for the seed and the number of trials, where all cases have the same.
pub fn seed_and_trial_flags(scenario: &Scenario) -> Vec<String> {
    let cases = &scenario.cases;

    let mut flags = Vec::new();
    if let Ok(seed) = cases.iter().map(|case| case.seed).all_equal_value() {
        flags.push(format!("--seed {seed}"));
    }
    if let Ok(Some(trials)) = cases
        .iter()
        .map(|case| case.rounds.fixed_trials())
        .all_equal_value()
    {
        flags.push(format!("--trials {trials}"));
    }
    flags
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quoting_keeps_words_literal() {
        assert_eq!(
            shell_quote("namespace.kv.cache.edge.ttl=59s"),
            "namespace.kv.cache.edge.ttl=59s"
        );
        assert_eq!(shell_quote("a={ b = \"$(c)\" }"), "'a={ b = \"$(c)\" }'");
        let hostile = "a.\"$(b)'\"=1";
        assert_eq!(shlex::split(&shell_quote(hostile)).unwrap(), [hostile]);
        assert_eq!(shell_quote(""), "''");
    }
}
