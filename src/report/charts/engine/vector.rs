//! A scene as SVG. plotters rounds to whole units, so one unit is a tenth of a logical pixel.

use super::paint::{Canvas, NO_IO, paint};
use super::scene::{Anchor, Mark, Point, Scene};
use super::text::{FAMILY, Face, clean};
use maud::{PreEscaped, html};
use plotters_backend::text_anchor::{HPos, Pos, VPos};
use plotters_backend::{
    BackendColor, BackendCoord, BackendStyle, BackendTextStyle, DrawingBackend, FontFamily,
    FontStyle,
};
use plotters_svg::SVGBackend;
use std::convert::Infallible;

/// plotters divides font sizes by `SHRINK` and places the baseline `ASCENT` ems below the top.
const SHRINK: f64 = 1.24;
const ASCENT: f64 = 0.76;

/// Renders a scene with a title and a description. plotters writes neither these nor texts for the
/// pointer.
pub(super) fn render(scene: &Scene, title: &str, description: &str) -> String {
    let [width, height] = [scene.width, scene.height].map(SVGBackend::units);
    let mut svg = String::new();
    // The document is complete when the backend is dropped.
    paint(
        &mut SVGBackend::with_string(&mut svg, (width as u32, height as u32)),
        scene,
    );
    let marks = svg
        .split_once('\n')
        .and_then(|(_, rest)| rest.strip_suffix("</svg>\n"));
    let hints = scene.marks.iter().filter_map(|mark| match mark {
        Mark::Hint { at, text } => Some((SVGBackend::place(*at), clean(text))),
        _ => None,
    });
    let document = html! {
        svg xmlns="http://www.w3.org/2000/svg" width=(scene.width) height=(scene.height)
            viewBox={ "0 0 " (width) " " (height) } role="img" aria-label=(clean(title))
            stroke-linejoin="round" stroke-linecap="round" {
            desc { (clean(description)) }
            rect width="100%" height="100%" fill="#fff" {}
            "\n"
            (PreEscaped(marks.expect("the first and the last line are the tags of the document")))
            @for ((x, y), text) in hints {
                circle cx=(x) cy=(y) r=(SVGBackend::units(7.0)) opacity="0" {
                    title { (text) }
                } "\n"
            }
        }
        "\n"
    };
    document.into_string()
}

impl Canvas for SVGBackend<'_> {
    const SCALE: f64 = 10.0;

    fn stroke(&mut self, points: &[Point], colour: BackendColor, width: f64) {
        let style = Line {
            colour,
            width: Self::units(width) as u32,
        };
        self.draw_path(Self::path(points), &style).expect(NO_IO);
    }

    fn write(&mut self, text: &str, at: Point, anchor: Anchor, face: Face, colour: BackendColor) {
        let top = Point {
            y: at.y - ASCENT * face.size,
            ..at
        };
        self.draw_text(
            text,
            &Text {
                anchor,
                face,
                colour,
            },
            Self::place(top),
        )
        .expect(NO_IO);
    }
}

/// The style of a line, for plotters.
struct Line {
    colour: BackendColor,
    width: u32,
}

impl BackendStyle for Line {
    fn color(&self) -> BackendColor {
        self.colour
    }

    fn stroke_width(&self) -> u32 {
        self.width
    }
}

/// The style of a text, for plotters. SVG files contain texts as such, so nothing is measured or
/// painted.
struct Text {
    anchor: Anchor,
    face: Face,
    colour: BackendColor,
}

impl BackendTextStyle for Text {
    type FontError = Infallible;

    fn color(&self) -> BackendColor {
        self.colour
    }

    fn size(&self) -> f64 {
        self.face.size * SVGBackend::SCALE * SHRINK
    }

    fn style(&self) -> FontStyle {
        if self.face.bold {
            FontStyle::Bold
        } else {
            FontStyle::Normal
        }
    }

    fn anchor(&self) -> Pos {
        let side = match self.anchor {
            Anchor::Start => HPos::Left,
            Anchor::Middle => HPos::Center,
            Anchor::End => HPos::Right,
        };
        Pos::new(side, VPos::Top)
    }

    fn family(&self) -> FontFamily<'_> {
        FontFamily::Name(FAMILY)
    }

    fn layout_box(&self, _: &str) -> Result<((i32, i32), (i32, i32)), Infallible> {
        Ok(((0, 0), (0, 0)))
    }

    fn draw<E, DrawFunc: FnMut(i32, i32, BackendColor) -> Result<(), E>>(
        &self,
        _: &str,
        _: BackendCoord,
        _: DrawFunc,
    ) -> Result<Result<(), E>, Infallible> {
        Ok(Ok(()))
    }
}
