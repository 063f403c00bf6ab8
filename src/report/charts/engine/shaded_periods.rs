//! Shaded periods behind the curves.

use super::figure::{Shade, ShadedPeriod};
use super::fitted_axis::FittedAxis;
use super::palette::{AXIS, GREY, INK};
use super::scene::{Anchor, Rect, Scene, point};
use super::text::{Face, clean, regular};

const FACE: Face = regular(11.0);
const PAD: f64 = 4.0;

/// Draws the visible part of each period. If `named`, adds the names at the top; a name that would
/// overlap the one before is omitted.
pub(super) fn draw(
    scene: &mut Scene,
    shaded_periods: &[ShadedPeriod],
    x: &FittedAxis,
    frame: &Rect,
    named: bool,
) {
    let mut free_from = frame.left;
    for period in shaded_periods {
        let x_of =
            |at: f64| (frame.left + x.fraction(at) * frame.width()).clamp(frame.left, frame.right);
        let (left, right) = (x_of(period.from), x_of(period.to));
        if right - left < 0.5 {
            continue;
        }
        let (colour, opacity) = match period.shade {
            Shade::WarmUp => (AXIS, 0.11),
            Shade::Fault(depth) => (INK, 0.13 * depth),
        };
        scene.area(
            Rect {
                left,
                right,
                ..*frame
            }
            .corners(),
            colour,
            opacity,
        );
        let name = clean(&period.name);
        let end = left + PAD + FACE.width(&name);
        if named && !name.is_empty() && left >= free_from && end <= frame.right {
            scene.text(
                point(left + PAD, frame.top + 12.0),
                Anchor::Start,
                FACE,
                GREY,
                &name,
            );
            free_from = end + PAD;
        }
    }
}
