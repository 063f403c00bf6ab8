//! Draws a random text from a template, line by line. Indented lines belong to the line above them.
//!
//! | notation | meaning |
//! |---|---|
//! | `<a\|b\|c>` | one of the three texts |
//! | `let x = TEXT` | `$x` stands for the text, which is drawn once |
//! | `rule x = TEXT` | `$x` stands for the text, which is drawn at each use |
//! | `30% LINE` | the line and its indented lines, with this probability |
//! | `all`, `one of` | all indented lines, or one of them |
//! | `for x in WORDS` | the indented lines for each word |
//! | `key.` | the indented lines, each after this text |

use std::collections::BTreeMap;

use crate::random::Choices;

/// The lines drawn from a template. `names` are defined from the start.
pub(super) fn draw(template: &str, names: &[(&str, String)], choices: &mut Choices) -> Vec<String> {
    let lines: Vec<&str> = template
        .lines()
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
        .collect();
    let names = names
        .iter()
        .map(|(name, text)| ((*name).to_owned(), text.clone()))
        .collect();
    let mut draw = Draw {
        choices,
        names,
        drawn: Vec::new(),
    };
    draw.all(&lines, "");
    draw.drawn
}

struct Draw<'c> {
    choices: &'c mut Choices,
    names: BTreeMap<String, String>,
    drawn: Vec<String>,
}

/// Splits lines into the least indented ones, each with those that belong to it.
fn blocks<'l>(lines: &'l [&'l str]) -> Vec<&'l [&'l str]> {
    let indent = |line: &str| line.len() - line.trim_start().len();
    lines
        .chunk_by(|_, next| indent(next) > indent(lines[0]))
        .collect()
}

impl Draw<'_> {
    fn all(&mut self, lines: &[&str], prefix: &str) {
        for block in blocks(lines) {
            self.block(block, prefix);
        }
    }

    /// Draws a line with those that belong to it. Returns false if its probability has left it out.
    fn block(&mut self, block: &[&str], prefix: &str) -> bool {
        let (mut line, inner) = (block[0].trim_start(), &block[1..]);
        while let Some((percent, rest)) = line.split_once("% ") {
            if self.choices.between(0, 99)
                >= self.text(percent).parse().expect("it is a percentage")
            {
                return false;
            }
            line = rest;
        }
        match line.splitn(4, ' ').collect::<Vec<_>>()[..] {
            ["let", name, "=", text] => {
                let text = self.text(text);
                self.names.insert(name.to_owned(), text);
            }
            ["rule", name, "=", text] => drop(self.names.insert(name.to_owned(), text.to_owned())),
            ["for", name, "in", words] => {
                for word in self.text(words).split_whitespace() {
                    self.names.insert(name.to_owned(), word.to_owned());
                    self.all(inner, prefix);
                }
            }
            ["one", "of"] => loop {
                let chosen = self.choices.one_of(&blocks(inner));
                if self.block(chosen, prefix) {
                    break;
                }
            },
            ["all"] => self.all(inner, prefix),
            _ => {
                let text = format!("{prefix}{}", self.text(line));
                if text.ends_with('.') {
                    self.all(inner, &text);
                } else {
                    self.drawn.push(text);
                    self.all(inner, prefix);
                }
            }
        }
        true
    }

    /// Replaces alternatives and names.
    fn text(&mut self, text: &str) -> String {
        let Some(at) = text.find(['<', '$']) else {
            return text.to_owned();
        };
        let rest = &text[at + 1..];
        let (chosen, rest) = if text[at..].starts_with('<') {
            let (alternatives, rest) = alternatives(rest);
            (self.choices.one_of(&alternatives).to_owned(), rest)
        } else {
            let end = rest
                .find(|c: char| !c.is_ascii_lowercase() && c != '_')
                .unwrap_or(rest.len());
            (self.names[&rest[..end]].clone(), &rest[end..])
        };
        format!("{}{}{}", &text[..at], self.text(&chosen), self.text(rest))
    }
}

/// The alternatives in a text that follows `<`, and the text after them.
fn alternatives(text: &str) -> (Vec<&str>, &str) {
    let (mut found, mut start, mut depth) = (Vec::new(), 0, 0);
    for (at, sign) in text.char_indices() {
        match (sign, depth) {
            ('|' | '>', 0) => found.push(&text[std::mem::replace(&mut start, at + 1)..at]),
            ('<', _) => depth += 1,
            ('>', _) => depth -= 1,
            _ => {}
        }
        if sign == '>' && start == at + 1 {
            return (found, &text[start..]);
        }
    }
    panic!("`>` is missing in `{text}`")
}
