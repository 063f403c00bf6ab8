//! The question of a scenario, from the comment at its top.

/// The paragraph after `# Question:` in the comment at the top, as one line. Without such a
/// paragraph, the first sentence of the comment; without a comment, an empty string.
pub(super) fn question(text: &str) -> String {
    let comment_lines = text.lines().map_while(|line| line.strip_prefix('#'));
    let comment: Vec<&str> = comment_lines
        .filter(|line| !line.starts_with(":schema"))
        .map(str::trim)
        .collect();
    if let Some(at) = comment.iter().position(|line| line.starts_with(LABEL)) {
        let first = comment[at].strip_prefix(LABEL).unwrap_or_default();
        let rest = comment[at + 1..]
            .iter()
            .copied()
            .take_while(|line| !line.is_empty() && !is_label(line));
        join_lines([first].into_iter().chain(rest))
    } else {
        let paragraph = comment.iter().copied().skip_while(|line| line.is_empty());
        let joined = join_lines(paragraph.take_while(|line| !line.is_empty()));
        let end = [". ", "? ", "! "]
            .iter()
            .filter_map(|stop| joined.find(stop))
            .min();
        end.map_or_else(|| joined.clone(), |end| joined[..=end].to_owned())
    }
}

const LABEL: &str = "Question:";

/// Whether a line starts another paragraph, such as `Expectation:`.
fn is_label(line: &str) -> bool {
    let first = line.split_whitespace().next().unwrap_or_default();
    first.starts_with(char::is_uppercase) && first.ends_with(':')
}

fn join_lines<'t>(lines: impl Iterator<Item = &'t str>) -> String {
    lines
        .flat_map(str::split_whitespace)
        .collect::<Vec<_>>()
        .join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_question_is_the_paragraph_after_its_label() {
        let text = "#:schema s.json\n# One workload.\n#\n# Question:    How stale,\n#              how slow?\n\
                    # Expectation: Very.\nseed = 1\n# Question: not this\n";
        assert_eq!(question(text), "How stale, how slow?");
    }

    #[test]
    fn without_a_label_the_question_is_the_first_sentence() {
        assert_eq!(
            question("# My store. It is\n# slow.\nseed = 1\n"),
            "My store."
        );
        assert_eq!(question("# My\n# store\n\nseed = 1\n"), "My store");
        assert_eq!(question("seed = 1 # why not\n"), "");
    }
}
