//! A scene as PNG, painted at four times the logical size and averaged down to twice. plotters
//! neither anti-aliases nor rounds strokes, so a stroke consists of one quadrangle per segment and
//! one disc per joint. Its filled rectangles omit their right column and bottom row.

use super::paint::{Canvas, NO_IO, paint};
use super::scene::{Anchor, Point, Scene};
use super::text::{BOLD, FAMILY, Face, LINE_PER_EM, REGULAR};
use edgelag_core::base::math::hypot;
use plotters::backend::{BitMapBackend, DrawingBackend, RGBPixel};
use plotters::style::text_anchor::Pos;
use plotters::style::{FontDesc, FontFamily, FontStyle, TextStyle, register_font};
use plotters_backend::BackendColor;
use std::sync::Once;

/// Painted pixels per output pixel, along one side.
const OVERSAMPLING: usize = 2;

type Bitmap<'a> = BitMapBackend<'a, RGBPixel>;

pub(super) fn image(scene: &Scene) -> Vec<u8> {
    let (width, height) = (pixels(scene.width) as usize, pixels(scene.height) as usize);
    let mut buffer = vec![0xff; width * height * 3];
    let size = (width as u32, height as u32);
    paint(
        &mut Bitmap::with_buffer_and_format(&mut buffer, size).expect("the buffer fits"),
        scene,
    );
    encode_png(
        &downsampled(&buffer, width),
        width / OVERSAMPLING,
        height / OVERSAMPLING,
    )
}

impl Canvas for Bitmap<'_> {
    const SCALE: f64 = 4.0;

    fn stroke(&mut self, points: &[Point], colour: BackendColor, width: f64) {
        let straight = |a: Point, b: Point| a.x == b.x || a.y == b.y;
        for pair in points.windows(2) {
            let (a, b) = (pair[0], pair[1]);
            match hypot(b.x - a.x, b.y - a.y) {
                0.0 => {}
                _ if straight(a, b) => bar(self, a, b, width, colour),
                length => slant(self, a, b, width / 2.0 / length, colour),
            }
        }
        if points.len() > 2 || points.windows(2).any(|pair| !straight(pair[0], pair[1])) {
            for &joint in points {
                self.disc(joint, width / 2.0, colour);
            }
        }
    }

    fn write(&mut self, text: &str, at: Point, anchor: Anchor, face: Face, colour: BackendColor) {
        let size = face.size * Self::SCALE * LINE_PER_EM;
        let left = anchor.left(at.x, face.width(text));
        let style = TextStyle {
            font: font(face, size),
            color: colour,
            pos: Pos::default(),
        };
        let top = (at.y * Self::SCALE - size / 2.0).round() as i32;
        self.draw_text(text, &style, (pixels(left), top))
            .expect("the font is registered");
    }
}

/// The bundled font for plotters, which finds fonts by name.
fn font(face: Face, size: f64) -> FontDesc<'static> {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let is_read = register_font(FAMILY, FontStyle::Normal, REGULAR).is_ok()
            && register_font(FAMILY, FontStyle::Bold, BOLD).is_ok();
        assert!(is_read, "the bundled fonts are readable");
    });
    let style = if face.bold {
        FontStyle::Bold
    } else {
        FontStyle::Normal
    };
    FontDesc::new(FontFamily::Name(FAMILY), size, style)
}

/// A horizontal or vertical segment with its exact width.
fn bar(canvas: &mut Bitmap, a: Point, b: Point, width: f64, colour: BackendColor) {
    let thickness = pixels(width).max(1);
    let (left, right) = (pixels(a.x.min(b.x)), pixels(a.x.max(b.x)));
    let (top, bottom) = (pixels(a.y.min(b.y)), pixels(a.y.max(b.y)));
    let (corner, opposite) = if a.y == b.y {
        (
            (left, top - thickness / 2),
            (right, top - thickness / 2 + thickness),
        )
    } else {
        (
            (left - thickness / 2, top),
            (left - thickness / 2 + thickness, bottom),
        )
    };
    canvas
        .draw_rect(corner, opposite, &colour, true)
        .expect(NO_IO);
}

/// A slanted segment, row by row. `half` is half the width divided by the length.
fn slant(canvas: &mut Bitmap, a: Point, b: Point, half: f64, colour: BackendColor) {
    let (nx, ny) = ((a.y - b.y) * half, (b.x - a.x) * half);
    let corners = [
        (a.x + nx, a.y + ny),
        (b.x + nx, b.y + ny),
        (b.x - nx, b.y - ny),
        (a.x - nx, a.y - ny),
    ]
    .map(|(x, y)| (x * Bitmap::SCALE, y * Bitmap::SCALE));
    let ys = corners.map(|(_, y)| y);
    let top = ys.into_iter().fold(f64::INFINITY, f64::min).round() as i32;
    let bottom = ys.into_iter().fold(f64::NEG_INFINITY, f64::max).round() as i32;
    for row in top..bottom {
        let centre = f64::from(row) + 0.5;
        let sides = (0..4).map(|i| (corners[i], corners[(i + 1) % 4]));
        let (left, right) = sides
            .filter(|((_, from), (_, to))| (*from <= centre) != (*to <= centre))
            .map(|((x, from), (x_to, to))| x + (x_to - x) * (centre - from) / (to - from))
            .fold((f64::INFINITY, f64::NEG_INFINITY), |(l, r), x| {
                (l.min(x), r.max(x))
            });
        let (left, right) = (left.round() as i32, right.round() as i32);
        if left < right {
            canvas
                .draw_rect((left, row), (right, row + 1), &colour, true)
                .expect(NO_IO);
        }
    }
}

fn pixels(length: f64) -> i32 {
    Bitmap::units(length)
}

/// Averages the painted pixels of each output pixel.
fn downsampled(painted: &[u8], width: usize) -> Vec<u8> {
    let row = width * 3;
    let mut output = Vec::with_capacity(painted.len() / (OVERSAMPLING * OVERSAMPLING));
    for rows in painted.chunks_exact(row * OVERSAMPLING) {
        for x in (0..width).step_by(OVERSAMPLING) {
            for channel in 0..3 {
                let cells =
                    (0..OVERSAMPLING).flat_map(|dy| (0..OVERSAMPLING).map(move |dx| (dx, dy)));
                let sum: usize = cells
                    .map(|(dx, dy)| usize::from(rows[dy * row + (x + dx) * 3 + channel]))
                    .sum();
                output.push(
                    ((sum + OVERSAMPLING * OVERSAMPLING / 2) / (OVERSAMPLING * OVERSAMPLING)) as u8,
                );
            }
        }
    }
    output
}

fn encode_png(rgb: &[u8], width: usize, height: usize) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut encoder = png::Encoder::new(&mut bytes, width as u32, height as u32);
    encoder.set_color(png::ColorType::Rgb);
    encoder.set_depth(png::BitDepth::Eight);
    let mut writer = encoder.write_header().expect(NO_IO);
    writer.write_image_data(rgb).expect(NO_IO);
    writer.finish().expect(NO_IO);
    bytes
}
