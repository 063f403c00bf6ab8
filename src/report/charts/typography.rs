//! Fonts, text measurement, truncation, and word wrapping for charts.

use itertools::Itertools;
use plotters::style::text_anchor::{HPos, Pos, VPos};
use plotters::style::{FontDesc, FontStyle, RGBColor, TextStyle};
use textwrap::core::Word;
use textwrap::wrap_algorithms::wrap_first_fit;

use super::style::PX;

/// A stack of fonts with similar glyph widths. Nearly every system has at least one of them.
pub(super) const FONT_FAMILY: &str = "Arial,Helvetica,Liberation Sans,Arimo,Roboto,sans-serif";
pub(super) const LINE_HEIGHT: i32 = 18 * PX;

const SIZE: i32 = 15 * PX;
const TITLE_SIZE: i32 = 18 * PX;
const ELLIPSIS: char = '…';

#[derive(Clone, Copy, Debug)]
pub(super) struct Font {
    size: i32,
    is_bold: bool,
    color: RGBColor,
}

/// A single line of styled text.
#[derive(Clone, Debug)]
pub(super) struct Label {
    pub(super) text: String,
    pub(super) font: Font,
}

impl Font {
    pub(super) fn regular(color: RGBColor) -> Font {
        Font {
            size: SIZE,
            is_bold: false,
            color,
        }
    }

    pub(super) fn bold(color: RGBColor) -> Font {
        Font {
            is_bold: true,
            ..Font::regular(color)
        }
    }

    pub(super) fn title(color: RGBColor) -> Font {
        Font {
            size: TITLE_SIZE,
            ..Font::bold(color)
        }
    }

    /// Converts the font to a plotters text style, vertically centered on the anchor point.
    pub(super) fn style(self, align: HPos) -> TextStyle<'static> {
        /// plotters backends divide the font size by this factor, so we multiply to compensate.
        const BACKEND_DIVISOR: f64 = 1.24;

        let weight = if self.is_bold {
            FontStyle::Bold
        } else {
            FontStyle::Normal
        };
        let size = f64::from(self.size) * BACKEND_DIVISOR;
        let font = FontDesc::new(FONT_FAMILY.into(), size, weight);
        font.color(&self.color).pos(Pos::new(align, VPos::Center))
    }

    /// Truncates `text` with an ellipsis if it's wider than `max_width`. Drops unprintable
    /// characters.
    pub(super) fn fit(self, text: &str, max_width: i32) -> Label {
        let mut output = String::new();
        let mut width = 0;
        for character in text.chars().filter(|&character| is_printable(character)) {
            output.push(character);
            width += self.advance(character);
            if width <= max_width {
                continue;
            }

            while width + self.advance(ELLIPSIS) > max_width
                && let Some(last) = output.pop()
            {
                width -= self.advance(last);
            }
            output.push(ELLIPSIS);
            break;
        }

        Label {
            text: output,
            font: self,
        }
    }

    /// Word-wraps `text` to `max_width`, truncating whatever doesn't fit in `max_lines` lines.
    pub(super) fn wrap(self, text: &str, max_width: i32, max_lines: usize) -> Vec<Label> {
        // textwrap treats a space as one unit wide, so fold the real space width into each word.
        let space = self.advance(' ');
        let words: Vec<Word> = text
            .split(' ')
            .filter(|word| !word.is_empty())
            .map(|word| Word {
                width: (self.fit(word, i32::MAX).width() + space) as usize,
                ..Word::from(word)
            })
            .collect();

        let mut lines: Vec<String> = wrap_first_fit(&words, &[f64::from(max_width + space)])
            .into_iter()
            .filter(|line| !line.is_empty())
            .map(|line| line.iter().map(|word| word.word).join(" "))
            .collect();
        if lines.len() > max_lines {
            let overflow = lines.split_off(max_lines - 1).join(" ");
            lines.push(overflow);
        }
        lines.iter().map(|line| self.fit(line, max_width)).collect()
    }

    /// Returns a slight overestimate of the character's advance width in Arial. We avoid plotters'
    /// estimate because it either counts bytes or queries the browser.
    fn advance(self, character: char) -> i32 {
        let percent = match character {
            'i' | 'j' | 'l' | '\'' => 24,
            'f' | 't' | 'I' | ' ' | '\u{a0}' | '.' | ',' | ':' | ';' | '/' | '[' | ']' => 29,
            'r' | '-' | '(' | ')' | '"' => 36,
            'c' | 'k' | 's' | 'v' | 'x' | 'y' | 'z' => 51,
            'w' | 'A'..='L' | 'N'..='V' | 'X'..='Z' | '&' => 74,
            'm' | 'M' | '%' => 89,
            'W' | '@' => 102,
            ' '..='~' | 'à'..='ÿ' => 58,
            // Symbols and other scripts use unknown fallback fonts, so assume they're wide.
            '\u{2000}'..='\u{2fff}' | '\u{1f000}'.. => 130,
            _ => 105,
        };
        let percent = if self.is_bold { percent + 6 } else { percent };
        percent * self.size / 100
    }
}

impl Label {
    pub(super) fn width(&self) -> i32 {
        self.text
            .chars()
            .map(|character| self.font.advance(character))
            .sum()
    }
}

/// Returns false for control characters, characters that XML forbids, and bidirectional overrides.
/// plotters escapes markup but lets these through.
pub(super) fn is_printable(character: char) -> bool {
    let is_bidi_control = matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    let is_forbidden = character.is_control() || matches!(character, '\u{fffe}' | '\u{ffff}');
    !is_bidi_control && !is_forbidden
}
