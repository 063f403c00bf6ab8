//! Horizontal reference lines behind the curves.

use super::figure::ReferenceLine;
use super::fitted_axis::{FittedAxis, is_drawable};
use super::palette::INK;
use super::scene::{Anchor, Rect, Scene, point};
use super::text::{Face, clean, regular};

const FACE: Face = regular(11.0);
const DASH: [f64; 2] = [5.0, 3.0];
/// The minimum distance between two names; closer ones are omitted.
const PITCH: f64 = 13.0;

/// Draws the lines within the frame, each with its name at the left.
pub(super) fn draw(
    scene: &mut Scene,
    reference_lines: &[ReferenceLine],
    fitted: &FittedAxis,
    frame: &Rect,
) {
    let mut baselines: Vec<f64> = Vec::new();
    for reference_line in reference_lines
        .iter()
        .filter(|reference_line| is_drawable(reference_line.at))
    {
        let y = frame.bottom - fitted.fraction(reference_line.at) * frame.height();
        if y < frame.top - 0.5 || y > frame.bottom + 0.5 {
            continue;
        }
        scene.dashed(
            vec![point(frame.left, y), point(frame.right, y)],
            &DASH,
            INK,
            1.2,
        );
        // At the top edge there is no room above the line.
        let baseline = if y - 4.0 - FACE.size > frame.top {
            y - 4.0
        } else {
            y + FACE.size + 2.0
        };
        let is_free = baselines
            .iter()
            .all(|other| (other - baseline).abs() >= PITCH);
        if is_free && baseline < frame.bottom {
            let name = FACE.fit(&clean(&reference_line.name), frame.width() / 2.0);
            scene.text(
                point(frame.left + 4.0, baseline),
                Anchor::Start,
                FACE,
                INK,
                &name,
            );
            baselines.push(baseline);
        }
    }
}
