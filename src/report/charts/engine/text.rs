//! Fonts and text widths.

use super::font_widths::{BOLD_WIDTHS, LINE_HEIGHT, REGULAR_WIDTHS, position};

/// The font family in SVG files. Texts are measured and painted with the bundled font on every
/// machine.
pub(super) const FAMILY: &str = "Inter, Helvetica, Arial, sans-serif";
/// The fonts themselves, for bitmaps.
#[cfg(feature = "png")]
pub(super) const REGULAR: &[u8] = include_bytes!("../fonts/Inter-Regular.otf");
#[cfg(feature = "png")]
pub(super) const BOLD: &[u8] = include_bytes!("../fonts/Inter-Bold.otf");

/// Browsers without the bundled font use wider ones, by up to this factor.
pub(super) const OTHER_FONTS: f64 = 1.2;

/// Inter's ascent plus descent, in ems. plotters scales bitmap glyphs by this height.
pub(super) const LINE_PER_EM: f64 = 3408.0 / 2816.0;

/// Weight and size (em) in logical pixels.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Face {
    pub size: f64,
    pub bold: bool,
}

pub(super) const fn regular(size: f64) -> Face {
    Face { size, bold: false }
}

pub(super) const fn bold(size: f64) -> Face {
    Face { size, bold: true }
}

impl Face {
    pub(super) fn width(self, text: &str) -> f64 {
        const EM: f64 = 1000.0;
        // In single precision, as plotters measures texts.
        let scale = (EM * LINE_PER_EM) as f32 / LINE_HEIGHT;
        let widths = if self.bold {
            &BOLD_WIDTHS
        } else {
            &REGULAR_WIDTHS
        };
        let mut thousandths = 0.0;
        let mut unsupported = 0;
        for c in text.chars() {
            match position(c) {
                Some(at) => thousandths += scale * f32::from(widths[at]),
                None => unsupported += 1,
            }
        }
        (f64::from(thousandths).trunc() / EM + f64::from(unsupported)) * self.size
    }

    /// The name, shortened in the middle to fit `max_width`.
    pub(super) fn fit(self, name: &str, max_width: f64) -> String {
        self.shortened(name, max_width, 3)
    }

    /// Wraps a text at spaces into at most `max_lines` lines and truncates the last one.
    pub(super) fn wrap(self, text: &str, max_width: f64, max_lines: usize) -> Vec<String> {
        let mut lines: Vec<String> = Vec::new();
        for word in text.split_whitespace() {
            let joined = lines.last().map(|line| format!("{line} {word}"));
            match joined {
                Some(joined) if self.width(&joined) <= max_width || lines.len() == max_lines => {
                    *lines.last_mut().expect("joined to it") = joined;
                }
                _ => lines.push(word.to_owned()),
            }
        }
        lines
            .iter()
            .map(|line| self.shortened(line, max_width, usize::MAX))
            .collect()
    }

    /// Shortens a text. One in `tail` of the kept characters comes from its end.
    fn shortened(self, text: &str, max_width: f64, tail: usize) -> String {
        if self.width(text) <= max_width {
            return text.to_owned();
        }
        let chars: Vec<char> = text.chars().collect();
        let shortened = |kept: usize| {
            let tail = kept / tail;
            let head: String = chars[..kept - tail].iter().collect();
            let tail: String = chars[chars.len() - tail..].iter().collect();
            format!("{}…{}", head.trim_end(), tail.trim_start())
        };
        let (mut fits, mut fails) = (0, chars.len());
        while fails - fits > 1 {
            let middle = usize::midpoint(fits, fails);
            if self.width(&shortened(middle)) <= max_width {
                fits = middle;
            } else {
                fails = middle;
            }
        }
        shortened(fits)
    }
}

/// Replaces line breaks, characters that XML forbids and characters that change the text direction.
pub(super) fn clean(text: &str) -> String {
    let replace_unsafe = |c: char| match c {
        '\t' | '\n' | '\r' => ' ',
        '\u{200e}'
        | '\u{200f}'
        | '\u{202a}'..='\u{202e}'
        | '\u{2066}'..='\u{2069}'
        | '\u{fffe}'
        | '\u{ffff}' => '\u{fffd}',
        c if c.is_control() => '\u{fffd}',
        c => c,
    };
    text.trim().chars().map(replace_unsafe).collect()
}

#[cfg(all(test, feature = "png"))]
mod tests {
    use ab_glyph::{Font, FontRef, ScaleFont};

    use super::*;

    /// The same bits as the sum of the widths and kernings that a font library reads from the
    /// fonts.
    #[test]
    fn widths_are_those_of_the_fonts() {
        let latin = (' '..='~').chain('\u{a0}'..='ÿ').collect::<String>();
        for text in [
            latin.as_str(),
            "–—‘’“”…−≤≥μ→∞Δ",
            "AVAToday, 99.9 % → fjord",
            "",
        ] {
            for (bold, bytes) in [(false, REGULAR), (true, BOLD)] {
                let font = FontRef::try_from_slice(bytes).expect("it is a font");
                let font = font.as_scaled((1000.0 * LINE_PER_EM) as f32);
                let mut expected = 0.0;
                let mut last = None;
                for glyph in text.chars().map(|c| font.glyph_id(c)) {
                    assert_ne!(glyph.0, 0, "the font lacks a character of {text}");
                    expected +=
                        font.h_advance(glyph) + last.map_or(0.0, |last| font.kern(last, glyph));
                    last = Some(glyph);
                }
                assert_eq!(
                    Face { size: 1.0, bold }.width(text),
                    f64::from(expected).trunc() / 1000.0,
                    "{text}"
                );
            }
        }
    }
}
