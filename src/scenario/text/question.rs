//! Extracts the question a scenario investigates from its header comment.

const LABEL: &str = "Question:";

/// Returns the header comment's `# Question:` paragraph as a single line. Falls back to the
/// comment's first sentence if the label is missing.
pub(super) fn question(text: &str) -> Option<String> {
    let comment = header_comment(text);
    let question = question_paragraph(&comment).unwrap_or_else(|| first_sentence(&comment));
    if question.is_empty() {
        return None;
    }
    Some(question)
}

/// Returns the leading comment lines with `#` stripped, skipping the `#:schema` editor directive.
fn header_comment(text: &str) -> Vec<&str> {
    text.lines()
        .map_while(|line| line.strip_prefix('#'))
        .filter(|line| !line.starts_with(":schema"))
        .map(str::trim)
        .collect()
}

/// Returns the text after [`LABEL`], up to the next blank line or label.
fn question_paragraph(comment: &[&str]) -> Option<String> {
    let mut lines = comment.iter();
    let first = lines.find_map(|line| line.strip_prefix(LABEL))?;

    let mut paragraph = vec![first];
    for line in lines {
        if line.is_empty() || starts_with_label(line) {
            break;
        }
        paragraph.push(line);
    }
    Some(join_lines(&paragraph))
}

/// Returns `true` if `line` starts with a paragraph label such as `Expectation:`.
fn starts_with_label(line: &str) -> bool {
    let first_word = line.split_whitespace().next().unwrap_or_default();
    first_word.starts_with(char::is_uppercase) && first_word.ends_with(':')
}

/// Returns the comment's first sentence, stopping early at a paragraph break.
fn first_sentence(comment: &[&str]) -> String {
    let first = comment
        .split(|line| line.is_empty())
        .find(|lines| !lines.is_empty());
    let mut text = join_lines(first.unwrap_or_default());

    let stops = [". ", "? ", "! "];
    if let Some(stop) = stops.iter().filter_map(|stop| text.find(stop)).min() {
        text.truncate(stop + 1);
    }
    text
}

/// Joins `lines` into one string, collapsing whitespace to single spaces.
fn join_lines(lines: &[&str]) -> String {
    let words: Vec<&str> = lines
        .iter()
        .flat_map(|line| line.split_whitespace())
        .collect();
    words.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn extracts_labeled_paragraph() {
        let text = "\
#:schema s.json
# One workload.
#
# Question:    How stale,
#              how slow?
# Expectation: Very.
seed = 1
# Question: not this
";
        assert_eq!(question(text).unwrap(), "How stale, how slow?");
    }

    #[test]
    fn falls_back_to_first_sentence() {
        assert_eq!(
            question("# My store. It is\n# slow.\nseed = 1\n").unwrap(),
            "My store."
        );
        assert_eq!(question("# My\n# store\n\nseed = 1\n").unwrap(), "My store");
        assert_eq!(question("seed = 1 # why not\n"), None);
    }
}
