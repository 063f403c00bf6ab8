//! Colours, dash patterns and shapes.
//!
//! The first four colours are from Okabe and Ito. All have a contrast of at least 3:1 on white.

use super::figure::Tint;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Colour(pub u8, pub u8, pub u8);

pub(super) const INK: Colour = Colour(0x1f, 0x23, 0x28);
pub(super) const GREY: Colour = Colour(0x5b, 0x63, 0x6b);
pub(super) const AXIS: Colour = Colour(0x8a, 0x91, 0x99);
pub(super) const GRID: Colour = Colour(0xdf, 0xe3, 0xe7);
pub(super) const FAINT: Colour = Colour(0xf1, 0xf3, 0xf5);
pub(super) const WHITE: Colour = Colour(0xff, 0xff, 0xff);

const SYSTEMS: [Colour; Tint::SYSTEMS] = [
    Colour(0x00, 0x72, 0xb2),
    Colour(0xd5, 0x5e, 0x00),
    Colour(0x00, 0x9e, 0x73),
    Colour(0xcc, 0x79, 0xa7),
    Colour(0x8b, 0x45, 0x13),
    Colour(0x7b, 0x61, 0xff),
    INK,
];

/// The lengths of dashes and gaps of a line.
pub(super) type Dash = &'static [f64];

/// The dashes of the lines of each system. The first line is solid. Round line ends shorten the
/// gaps.
const DASHES: [Dash; Tint::SYSTEMS] = [
    &[],
    &[14.0, 5.0],
    &[3.0, 4.0],
    &[10.0, 4.0, 3.0, 4.0],
    &[7.0, 5.0],
    &[1.5, 5.0],
    &[10.0, 4.0, 3.0, 4.0, 3.0, 4.0],
];

/// The corners of a dot, in multiples of its radius; empty for a disc.
pub(super) type Corners = &'static [(f64, f64)];

/// The shapes of dots: disc, square, triangle, diamond.
pub(super) const SHAPES: [Corners; 4] = [
    &[],
    &[(-0.9, -0.9), (0.9, -0.9), (0.9, 0.9), (-0.9, 0.9)],
    &[(0.0, -1.25), (1.15, 0.85), (-1.15, 0.85)],
    &[(0.0, -1.3), (1.3, 0.0), (0.0, 1.3), (-1.3, 0.0)],
];

/// The corners of a cross.
pub(super) const CROSS: Corners = &[
    (0.0, -0.4),
    (0.9, -1.3),
    (1.3, -0.9),
    (0.4, 0.0),
    (1.3, 0.9),
    (0.9, 1.3),
    (0.0, 0.4),
    (-0.9, 1.3),
    (-1.3, 0.9),
    (-0.4, 0.0),
    (-1.3, -0.9),
    (-0.9, -1.3),
];

/// The colour of a system.
pub(super) fn system(index: usize) -> Colour {
    SYSTEMS[index % SYSTEMS.len()]
}

pub(super) fn colour(tint: Tint) -> Colour {
    match tint {
        Tint::System(index) => system(index),
        Tint::Other => AXIS,
        Tint::Neutral => GREY,
    }
}

pub(super) fn dash(tint: Tint) -> Dash {
    if let Tint::System(index) = tint {
        DASHES[index % DASHES.len()]
    } else {
        &[]
    }
}

/// The shape of the dots of a group.
pub(super) fn shape(index: usize) -> Corners {
    SHAPES[index % SHAPES.len()]
}

impl Colour {
    /// Mixes in a `share` of another colour.
    pub(super) fn mix(self, other: Colour, share: f64) -> Colour {
        let mix =
            |a: u8, b: u8| (f64::from(a) + (f64::from(b) - f64::from(a)) * share).round() as u8;
        Colour(
            mix(self.0, other.0),
            mix(self.1, other.1),
            mix(self.2, other.2),
        )
    }

    pub(super) fn lighter(self) -> Colour {
        self.mix(WHITE, 0.55)
    }

    /// A darker shade for small text.
    pub(super) fn for_text(self) -> Colour {
        self.mix(Colour(0, 0, 0), 0.22)
    }
}

/// The contrast ratio of the Web Content Accessibility Guidelines 2.2.
#[cfg(test)]
pub(super) fn contrast(a: Colour, b: Colour) -> f64 {
    let luminance = |Colour(r, g, b): Colour| {
        let linear = |part: u8| match f64::from(part) / 255.0 {
            part if part <= 0.040_45 => part / 12.92,
            part => edgelag_core::base::math::pow((part + 0.055) / 1.055, 2.4),
        };
        0.2126 * linear(r) + 0.7152 * linear(g) + 0.0722 * linear(b)
    };
    let (a, b) = (luminance(a) + 0.05, luminance(b) + 0.05);
    a.max(b) / a.min(b)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn systems_are_visible_on_white() {
        for (index, colour) in SYSTEMS.into_iter().chain([AXIS]).enumerate() {
            assert!(
                contrast(colour, WHITE) >= 3.0,
                "colour {index}: {}",
                contrast(colour, WHITE)
            );
        }
    }
}
