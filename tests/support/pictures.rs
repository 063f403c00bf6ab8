//! Detects truncated, out-of-bounds, and overlapping labels in SVG charts.

/// Helvetica and Arial glyph widths for printable ASCII, in thousandths of an em (from Adobe's font
/// metrics).
const WIDTHS: [u16; 95] = [
    278, 278, 355, 556, 556, 889, 667, 191, 333, 333, 389, 584, 278, 333, 278, 278, 556, 556, 556,
    556, 556, 556, 556, 556, 556, 556, 278, 278, 584, 584, 584, 556, 1015, 667, 667, 722, 722, 667,
    611, 778, 722, 278, 500, 667, 556, 833, 722, 778, 667, 778, 722, 667, 611, 722, 667, 944, 667,
    667, 611, 278, 278, 278, 469, 556, 333, 556, 556, 500, 556, 556, 278, 556, 556, 222, 222, 500,
    222, 833, 556, 556, 556, 556, 333, 500, 278, 556, 500, 722, 500, 500, 500, 334, 260, 334, 584,
];
/// Characters outside printable ASCII are assumed to be as wide as a digit.
const FALLBACK_WIDTH: u16 = 556;
/// Approximate width ratio of bold to regular text.
const BOLD_FACTOR: f64 = 1.08;

/// A `<text>` element and its bounding box, in the enclosing `<svg>`'s coordinates.
struct Text {
    content: String,
    left: f64,
    top: f64,
    right: f64,
    bottom: f64,
}

impl Text {
    /// Parses an element, starting just after its opening `<text`.
    fn parse(element: &str) -> Text {
        let (attributes, rest) = element.split_once('>').expect("a tag ends");
        let (content, _) = rest.split_once("</text>").expect("a text ends");
        let content = content
            .trim()
            .replace('\u{a0}', " ")
            .replace("&lt;", "<")
            .replace("&gt;", ">")
            .replace("&quot;", "\"")
            .replace("&apos;", "'")
            .replace("&amp;", "&");

        let size = number(attributes, "font-size");
        let mut width = size * content.chars().map(char_width).sum::<f64>();
        if attribute(attributes, "font-weight") == Some("bold") {
            width *= BOLD_FACTOR;
        }

        let x = number(attributes, "x");
        let left = match attribute(attributes, "text-anchor") {
            Some("middle") => x - width / 2.0,
            Some("end") => x - width,
            _ => x,
        };

        // X-axis labels hang below their anchor point. All other text is vertically centered on it.
        let y = number(attributes, "y");
        let middle = match attribute(attributes, "dy") {
            Some("0.76em") => y + 0.45 * size,
            _ => y,
        };
        Text {
            content,
            left,
            top: middle - 0.45 * size,
            right: left + width,
            bottom: middle + 0.45 * size,
        }
    }

    fn overlaps(&self, other: &Text) -> bool {
        self.left < other.right
            && other.left < self.right
            && self.top < other.bottom
            && other.top < self.bottom
    }
}

/// Returns the character's width in ems.
fn char_width(character: char) -> f64 {
    let position = (character as usize).wrapping_sub(' ' as usize);
    f64::from(*WIDTHS.get(position).unwrap_or(&FALLBACK_WIDTH)) / 1000.0
}

fn attribute<'t>(attributes: &'t str, name: &str) -> Option<&'t str> {
    let (_, rest) = attributes.split_once(&format!(" {name}=\""))?;
    rest.split('"').next()
}

fn number(attributes: &str, name: &str) -> f64 {
    let text = attribute(attributes, name).expect("plotters writes this attribute");
    text.parse().expect("it is a number")
}

fn parse_texts(svg: &str) -> Vec<Text> {
    svg.split("<text").skip(1).map(Text::parse).collect()
}

/// Joins all text in `svg` into one line, so tests can match a sentence regardless of line
/// wrapping.
pub fn words(svg: &str) -> String {
    let lines: Vec<String> = parse_texts(svg)
        .into_iter()
        .map(|text| text.content)
        .collect();
    lines.join(" ")
}

/// Describes each out-of-bounds or overlapping label. The heading and the plot are separate nested
/// `<svg>` elements, so each is checked on its own.
fn defects(svg: &str) -> Vec<String> {
    let drawings: Vec<&str> = svg.split("<svg").skip(2).collect();
    assert!(!drawings.is_empty(), "this is no chart");

    let mut defects = Vec::new();
    for drawing in drawings {
        let width = number(drawing, "width");
        let height = number(drawing, "height");
        let texts = parse_texts(drawing);

        for (position, text) in texts.iter().enumerate() {
            let name = &text.content;
            if text.left < 0.0 || text.top < 0.0 || text.right > width || text.bottom > height {
                defects.push(format!("{name:?} leaves the picture"));
            }
            for other in texts[..position]
                .iter()
                .filter(|other| other.overlaps(text))
            {
                defects.push(format!("{name:?} touches {:?}", other.content));
            }
        }
    }

    defects
}

/// Asserts that every label in `svg` is in bounds and overlaps no other label.
#[track_caller]
pub fn assert_labels_fit(name: &str, svg: &str) {
    let defects = defects(svg);
    assert!(defects.is_empty(), "{name}:\n{}", defects.join("\n"));
}

/// Asserts that no label in `svg` is out of bounds, overlapping, or truncated with an ellipsis.
#[track_caller]
pub fn assert_labels_legible(name: &str, svg: &str) {
    assert_labels_fit(name, svg);
    for text in parse_texts(svg) {
        assert!(
            !text.content.contains('…'),
            "{name}: {:?} is cut",
            text.content
        );
    }
}
