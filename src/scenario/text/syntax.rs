//! Parses TOML into a tree of nodes with source spans.

use toml::Spanned;
use toml::de::{DeFloat, DeInteger, DeString, DeTable, DeValue};

use super::diagnostic::{Diagnostic, Diagnostics, SourceRange, TEXT_START};
use super::source::{check_text, forbidden_character_error, is_forbidden};
use super::syntax_error::{explain_document, explain_value};
use super::tree::{Entry, Node, Table, Value};

/// Parses a complete TOML document. Spans are relative to the start of `text`.
pub(super) fn parse_document(text: &str) -> Result<Node, Diagnostics> {
    check_text(text)?;
    let (parsed, syntax_errors) = DeTable::parse_recoverable(text);
    Diagnostics::check(explain_document(text, &syntax_errors))?;

    let mut builder = TreeBuilder::default();
    let table = builder.convert_table(parsed.into_inner());
    Diagnostics::check(builder.errors)?;
    Ok(Node::table(table, TEXT_START))
}

/// Parses a single TOML value. Spans are relative to the start of `text`.
pub(super) fn parse_value(text: &str) -> Result<Node, Diagnostics> {
    let (parsed, syntax_errors) = DeValue::parse_recoverable(text);
    Diagnostics::check(explain_value(text, &syntax_errors))?;

    let mut builder = TreeBuilder::default();
    let node = builder.convert_node(parsed);
    Diagnostics::check(builder.errors)?;
    Ok(node)
}

/// Converts the `toml` crate's parse tree into [`Node`]s. The builder continues past invalid values
/// and accumulates `errors`, so one pass reports them all.
#[derive(Default)]
struct TreeBuilder {
    errors: Vec<Diagnostic>,
}

impl TreeBuilder {
    fn convert_table(&mut self, parsed: DeTable<'_>) -> Table {
        let mut table = Table::default();
        for (key, value) in parsed {
            let key_span = key.span();
            table.push(Entry {
                key: self.convert_string(key.into_inner(), &key_span),
                key_span,
                node: self.convert_node(value),
            });
        }
        table
    }

    fn convert_node(&mut self, parsed: Spanned<DeValue<'_>>) -> Node {
        let span = parsed.span();
        let value = match parsed.into_inner() {
            DeValue::String(text) => Value::String(self.convert_string(text, &span)),
            DeValue::Integer(number) => Value::Integer(self.convert_integer(&number, &span)),
            DeValue::Float(number) => Value::Float(self.convert_float(&number, &span)),
            DeValue::Boolean(flag) => Value::Boolean(flag),
            DeValue::Datetime(date) => Value::Datetime(date),
            DeValue::Array(items) => Value::Array(
                items
                    .into_iter()
                    .map(|item| self.convert_node(item))
                    .collect(),
            ),
            DeValue::Table(table) => Value::Table(self.convert_table(table)),
        };
        Node { span, value }
    }

    fn convert_string(&mut self, text: DeString<'_>, span: &SourceRange) -> String {
        // Escapes such as `\u0000` can sneak forbidden characters past the check on the raw source.
        if let Some(character) = text.chars().find(|&character| is_forbidden(character)) {
            let error = forbidden_character_error(character, span.clone());
            self.errors.push(error);
        }
        text.into_owned()
    }

    fn convert_integer(&mut self, digits: &DeInteger<'_>, span: &SourceRange) -> i64 {
        if let Ok(number) = i64::from_str_radix(digits.as_str(), digits.radix()) {
            return number;
        }

        let help = format!("integers range from {} to {}", i64::MIN, i64::MAX);
        let error = Diagnostic::new_with_help("the integer is too large", span.clone(), help);
        self.errors.push(error);
        0
    }

    fn convert_float(&mut self, digits: &DeFloat<'_>, span: &SourceRange) -> f64 {
        let number = digits.as_str().parse().unwrap_or(f64::INFINITY);

        let has_overflowed = number.is_infinite() && !digits.as_str().contains("inf");
        if has_overflowed {
            let help = format!("the largest number is {:e}", f64::MAX);
            let error = Diagnostic::new_with_help("the number is too large", span.clone(), help);
            self.errors.push(error);
        }
        number
    }
}
