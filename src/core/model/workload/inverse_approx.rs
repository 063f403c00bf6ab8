//! Approximates a power of a linear function without logarithms, by series expansion around
//! precomputed points.

use crate::base::math::pow;

/// Approximates x(a) = (1 + (1 - s) a)^(1 / (1 - s)), or e^a if s is 1, for a in an interval.
/// Arguments are relative positions in the interval, 0 to 1.
#[derive(Clone, Debug)]
pub(super) struct InverseApprox {
    points: Vec<Point>,
    /// Coefficients of the second, third and fourth power in the series.
    coefficients: [f64; 3],
}

/// The centre of one of the equal parts of the interval.
#[derive(Clone, Copy, Debug)]
struct Point {
    /// NaN if the series is not accurate enough here.
    x: f64,
    /// The width of a part relative to dx/da. With e, the difference in a divided by x^(1 - s), the
    /// series is 1 + e + s e²/2 + s (2s - 1) e³/6 + …
    part: f64,
}

/// Number of points; they use 8 KiB.
const POINTS: usize = 512;

impl InverseApprox {
    /// Maximum relative difference between [`InverseApprox::x`] and `exact`, which itself loses
    /// several digits if s is close to 1.
    pub(super) const SLACK: f64 = 1e-9;

    /// Precomputes the points; `exact` returns x for a.
    pub(super) fn new(s: f64, from: f64, to: f64, exact: impl Fn(f64) -> f64) -> InverseApprox {
        let width = (to - from) / POINTS as f64;
        let coefficients = [
            s / 2.0,
            s * (2.0 * s - 1.0) / 6.0,
            s * (2.0 * s - 1.0) * (3.0 * s - 2.0) / 24.0,
        ];
        let fifth = coefficients[2] * (4.0 * s - 3.0) / 5.0;
        let point = |index: usize| {
            let a = from + (index as f64 + 0.5) * width;
            let linear = 1.0 + (1.0 - s) * a;
            let part = width / linear;
            // The first omitted term; later ones are smaller.
            let converges =
                part.abs() < 0.1 / s.max(1.0) && (fifth * pow(part / 2.0, 5.0)).abs() < 1e-12;
            // If the linear function is almost 0, the rounding error of a becomes visible in x.
            let is_exact = linear > 1e-5 * a.abs();
            Point {
                x: if converges && is_exact {
                    exact(a)
                } else {
                    f64::NAN
                },
                part,
            }
        };
        InverseApprox {
            points: (0..POINTS).map(point).collect(),
            coefficients,
        }
    }

    /// Approximates x at this relative position; NaN if the series is not accurate enough.
    #[inline]
    pub(super) fn x(&self, position: f64) -> f64 {
        let scaled = position * POINTS as f64;
        let index = (scaled as i64 as usize).min(POINTS - 1);
        let Point { x, part } = self.points[index];
        let e = (scaled - index as f64 - 0.5) * part;
        let [second, third, fourth] = self.coefficients;
        x * (1.0 + e * (1.0 + e * (second + e * (third + e * fourth))))
    }
}
