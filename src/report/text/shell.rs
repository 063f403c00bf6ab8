//! Builds command-line arguments that are safe to paste into a shell.

use itertools::Itertools;

use edgelag_scenario::Scenario;

/// Quotes `word` if it's empty or contains shell metacharacters.
///
/// # Panics
/// Never panics in practice: `shlex` only rejects NUL bytes, and that check is disabled.
pub fn shell_quote(word: &str) -> String {
    // `shlex` would quote `=`, `,`, and `%`, but settings often contain them and they're safe in an
    // argument.
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./:=,+@%".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        return word.to_owned();
    }

    let quoted = shlex::Quoter::new().allow_nul(true).quote(word);
    quoted.expect("only NUL cannot be quoted").into_owned()
}

/// Returns the `--seed` and `--trials` flags that reproduce a run. Omits a flag unless all cases
/// share one fixed value for it.
pub fn seed_and_trial_flags(scenario: &Scenario) -> Vec<String> {
    let cases = &scenario.cases;

    let mut flags = Vec::new();
    if let Ok(seed) = cases.iter().map(|case| case.seed).all_equal_value() {
        flags.push(format!("--seed {seed}"));
    }
    if let Ok(Some(trials)) = cases
        .iter()
        .map(|case| case.plan.rounds.fixed_trials())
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
