//! Normalizes locale-dependent numbers. Dashboards export in the user's locale, so `1,200` can mean
//! either 1200 or 1.2.

use crate::text::{SkipReason, excerpt};

/// The decimal separator, either `.` or `,`. The other character separates thousands.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum DecimalMark {
    Point,
    Comma,
}

impl DecimalMark {
    /// Infers the decimal mark from a single cell. Returns `None` unless exactly one mark yields a
    /// valid number.
    pub(super) fn infer(cell: &str) -> Option<DecimalMark> {
        let with_point = DecimalMark::Point.rewrite(cell);
        let with_comma = DecimalMark::Comma.rewrite(cell);
        match (with_point, with_comma) {
            (Some(_), None) => Some(DecimalMark::Point),
            (None, Some(_)) => Some(DecimalMark::Comma),
            _ => None,
        }
    }

    /// Normalizes `cell` to use a decimal point and no thousands separators. Returns `None` if
    /// `cell` isn't valid with `self` as the decimal mark.
    fn rewrite(self, cell: &str) -> Option<String> {
        let (mark, separator) = match self {
            DecimalMark::Point => ('.', ','),
            DecimalMark::Comma => (',', '.'),
        };
        let end = cell.find(|c: char| !c.is_ascii_digit() && !"._,".contains(c));
        let (number, unit) = cell.split_at(end.unwrap_or(cell.len()));
        let (whole, fraction) = number.split_once(mark).unwrap_or((number, ""));
        if fraction.contains(['.', ',']) {
            return None;
        }

        if let Some((first, rest)) = whole.split_once(separator) {
            let is_valid_first_group = (1..=3).contains(&first.len()) && !first.starts_with('0');
            if !is_valid_first_group || rest.split(separator).any(|group| group.len() != 3) {
                return None;
            }
        }
        Some(number.replace([separator, '_'], "").replace(mark, ".") + unit)
    }
}

/// Normalizes `cell` to use a decimal point and no thousands separators.
///
/// An ambiguous cell falls back to `table_mark`. If that is `None`, `1.200` reads as 1.2 and
/// `1,200` is an error.
pub(super) fn normalize_number(
    cell: &str,
    table_mark: Option<DecimalMark>,
) -> Result<String, SkipReason> {
    let mark = DecimalMark::infer(cell).or(table_mark);
    let text = mark.unwrap_or(DecimalMark::Point).rewrite(cell);
    let text = text.ok_or_else(|| SkipReason::invalid(cell, "a number"))?;

    if mark.is_none() && cell.contains(',') && !text.contains(',') {
        return Err(SkipReason::unreadable(format!(
            "the comma in `{}` is ambiguous; write `{}` or `{}`",
            excerpt(cell),
            excerpt(&text),
            excerpt(&cell.replace(',', "."))
        )));
    }
    Ok(text)
}
