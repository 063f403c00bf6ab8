//! Renders charts as PNG.
//!
//! plotters doesn't anti-alias, so this module supersamples: it draws one pixel per layout unit,
//! then downsamples with a box filter. The output is about three times the chart's nominal size,
//! enough to fill a slide.

use std::sync::Once;

use plotters::prelude::*;
use plotters::style::register_font;

use super::canvas::{Canvas, Draw, DrawResult};
use super::document::{Heading, MARGIN};
use super::style::PX;
use super::typography::FONT_FAMILY;

/// Layout units per output pixel, along each axis.
const SUPERSAMPLING: usize = PX as usize / 3;
/// Bytes per RGB pixel.
const CHANNELS: usize = 3;

/// Renders `plot` below `heading` and returns the encoded PNG.
pub(super) fn png(heading: Heading, plot: &impl Draw, width: i32) -> Vec<u8> {
    register_fonts();
    let height = (heading.height(width) + plot.height(width) + 2 * MARGIN) as usize;
    let width = (width + 2 * MARGIN) as usize;

    let mut supersampled = vec![u8::MAX; width * height * CHANNELS];
    let backend = BitMapBackend::with_buffer(&mut supersampled, (width as u32, height as u32));
    paint(backend, heading, plot).expect("painting with the built-in fonts cannot fail");

    let downsampled = downsample(&supersampled, width);
    let size = (
        (width / SUPERSAMPLING) as u32,
        (height / SUPERSAMPLING) as u32,
    );
    encode(&downsampled, size).expect("the pixels fill the picture")
}

/// Registers the embedded fonts once, so rendering doesn't depend on system fonts.
fn register_fonts() {
    const FONTS: [(FontStyle, &[u8]); 2] = [
        (FontStyle::Normal, include_bytes!("fonts/Inter-Regular.otf")),
        (FontStyle::Bold, include_bytes!("fonts/Inter-Bold.otf")),
    ];
    static REGISTERED: Once = Once::new();

    REGISTERED.call_once(|| {
        for (weight, font) in FONTS {
            let result = register_font(FONT_FAMILY, weight, font);
            assert!(result.is_ok(), "the built-in fonts are valid");
        }
    });
}

fn paint<B: DrawingBackend>(backend: B, heading: Heading, plot: &impl Draw) -> DrawResult<B> {
    let area = backend.into_drawing_area();
    let content = Canvas::new(area.margin(MARGIN, MARGIN, MARGIN, MARGIN));
    let (top, rest) = content.area.split_vertically(heading.height(content.width));

    heading.draw(&mut Canvas::new(top))?;
    plot.draw(&mut Canvas::new(rest))
}

/// Averages each `SUPERSAMPLING` × `SUPERSAMPLING` block into one pixel (a box filter).
fn downsample(supersampled: &[u8], width: usize) -> Vec<u8> {
    let mut downsampled = Vec::new();
    for band in supersampled.chunks_exact(width * CHANNELS * SUPERSAMPLING) {
        let mut sums = vec![0; width / SUPERSAMPLING * CHANNELS];
        for row in band.chunks_exact(width * CHANNELS) {
            for (column, pixel) in
                (0..width / SUPERSAMPLING * SUPERSAMPLING).zip(row.as_chunks::<CHANNELS>().0)
            {
                let offset = column / SUPERSAMPLING * CHANNELS;
                sums[offset] += usize::from(pixel[0]);
                sums[offset + 1] += usize::from(pixel[1]);
                sums[offset + 2] += usize::from(pixel[2]);
            }
        }
        downsampled.extend(
            sums.iter()
                .map(|sum| (sum / (SUPERSAMPLING * SUPERSAMPLING)) as u8),
        );
    }
    downsampled
}

fn encode(pixels: &[u8], (width, height): (u32, u32)) -> Result<Vec<u8>, png::EncodingError> {
    let mut file = Vec::new();
    let mut encoder = png::Encoder::new(&mut file, width, height);
    encoder.set_color(png::ColorType::Rgb);

    let mut writer = encoder.write_header()?;
    writer.write_image_data(pixels)?;
    writer.finish()?;
    Ok(file)
}
