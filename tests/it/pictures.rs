//! The published pictures. Each text is complete, lies on the picture, touches no other one, and
//! names one thing in its panel. Widths are those of the font that edgelag measures with.

#[allow(dead_code, reason = "only the widths matter here")]
#[path = "../../src/report/charts/engine/font_widths.rs"]
mod font_widths;

use font_widths::{BOLD_WIDTHS, REGULAR_WIDTHS, position};

/// The units of the font in an em.
const EM: f64 = 2816.0;

/// A text with its area in logical pixels.
struct Text {
    content: String,
    is_centred: bool,
    is_panel_title: bool,
    left: f64,
    top: f64,
    right: f64,
    bottom: f64,
}

impl Text {
    /// Reads an element, from its attributes to its end. `scale`: logical pixels in a unit.
    fn read(element: &str, scale: f64) -> Text {
        let (attributes, text) = element.split_once('>').expect("a tag ends");
        let text = text
            .split("</text>")
            .next()
            .expect("split gives one part")
            .trim();
        let text = text
            .replace("&lt;", "<")
            .replace("&gt;", ">")
            .replace("&apos;", "'")
            .replace("&amp;", "&");
        let number =
            |name: &str| attribute(attributes, name).and_then(|text| text.parse::<f64>().ok());
        let size = scale * number("font-size").unwrap_or(13.0);
        let is_bold = attributes.contains("\"bold\"");
        let widths = if is_bold {
            &BOLD_WIDTHS
        } else {
            &REGULAR_WIDTHS
        };
        let units: f64 = text
            .chars()
            .map(|c| position(c).map_or(EM, |at| f64::from(widths[at])))
            .sum();
        let width = units / EM * size;
        let anchor = attribute(attributes, "text-anchor").unwrap_or("start");
        let left = scale * number("x").expect("a text has a place")
            - match anchor {
                "middle" => width / 2.0,
                "end" => width,
                _ => 0.0,
            };
        let ascent = attribute(attributes, "dy").map_or(0.0, |_| 0.76 * size);
        let baseline = scale * number("y").expect("a text has a place") + ascent;
        Text {
            is_centred: anchor == "middle",
            is_panel_title: is_bold && size == 12.5 && anchor == "start",
            left,
            top: baseline - 0.72 * size,
            right: left + width,
            bottom: baseline + 0.1 * size,
            content: text,
        }
    }

    fn touches(&self, other: &Text) -> bool {
        self.left < other.right
            && other.left < self.right
            && self.top < other.bottom
            && other.top < self.bottom
    }
}

fn attribute<'t>(attributes: &'t str, name: &str) -> Option<&'t str> {
    attributes
        .split_once(&format!(" {name}=\""))?
        .1
        .split('"')
        .next()
}

/// What is wrong with a picture.
fn defects(svg: &str) -> Vec<String> {
    let (head, _) = svg.split_once('>').expect("a tag ends");
    let numbers = attribute(head, "viewBox")
        .expect("a picture has a size")
        .split(' ');
    let [_, _, width, height] = numbers
        .map(|number| number.parse::<f64>().unwrap())
        .collect::<Vec<_>>()[..]
    else {
        panic!("{head}")
    };
    let scale =
        attribute(head, "width").map_or(1.0, |logical| logical.parse::<f64>().unwrap() / width);
    let texts: Vec<Text> = svg
        .split("<text")
        .skip(1)
        .map(|element| Text::read(element, scale))
        .collect();
    let mut defects = Vec::new();
    // The names since the last title of a panel. Space-time diagrams have none, and repeat the
    // states of replicas.
    let mut panel: Option<Vec<&Text>> = None;
    for (at, text) in texts.iter().enumerate() {
        let Text {
            content: name,
            left,
            top,
            right,
            bottom,
            ..
        } = text;
        if *left < 0.0 || *top < 0.0 || *right > scale * width || *bottom > scale * height {
            defects.push(format!("{name:?} leaves the picture"));
        }
        if name.contains('…') {
            defects.push(format!("{name:?} is cut"));
        }
        let decimals = name
            .split('.')
            .skip(1)
            .map(|rest| rest.chars().take_while(char::is_ascii_digit).count());
        if text.is_centred && decimals.max() > Some(7) {
            defects.push(format!("{name:?} is not rounded"));
        }
        let touched = texts[..at].iter().filter(|other| other.touches(text));
        defects.extend(touched.map(|other| format!("{name:?} touches {:?}", other.content)));
        if text.is_panel_title {
            panel = Some(Vec::new());
        }
        // Ticks are numbers, and the cells of tables are centred.
        let is_name = !text.is_centred && name.starts_with(char::is_alphabetic);
        if let Some(panel) = panel.as_mut().filter(|_| is_name) {
            if panel.iter().any(|other| other.content == *name) {
                defects.push(format!("{name:?} is repeated in its panel"));
            }
            panel.push(text);
        }
    }
    defects
}

/// Asserts that the texts of a picture have no [`defects`].
#[track_caller]
pub(crate) fn assert_clear_texts(name: &str, svg: &str) {
    let defects = defects(svg);
    assert!(defects.is_empty(), "{name}:\n{}", defects.join("\n"));
}
