//! Exponential function, logarithm and cosine from operations that IEEE 754 defines to the last
//! bit: `+ - * /` and operations on bits. Compilers neither reorder nor fuse them. There are no
//! branches, so that a loop over many values uses vector instructions where the processor has them.
//!
//! The coefficients approximate each function at Chebyshev nodes, computed with 50 digits.

use super::tables::{LOGARITHMS, POWERS};

/// Adding this number to a much smaller one rounds it to an integer, which is then in the lowest
/// bits.
const ROUNDING: f64 = 1.5 * (1u64 << 52) as f64;
const MANTISSA_BITS: u32 = f64::MANTISSA_DIGITS - 1;

/// e^x, with an error below 0.6 units in the last place. Results below 10⁻³⁰⁷ are 0, and results
/// above 1.6 · 10³⁰⁸ are infinite.
#[inline(always)]
pub const fn exp(x: f64) -> f64 {
    // (ln 2) / 64 in two parts. The first has 36 bits, so its products with k are exact.
    const STEP: [f64; 2] = [0.010830424696223417, 2.572804622327669e-14];
    // x = k (ln 2) / 64 + r
    let shifted = x * 92.332_482_616_893_66 + ROUNDING;
    let k = shifted - ROUNDING;
    let r = (x - k * STEP[0]) - k * STEP[1];
    let [power, rounding] = POWERS[(shifted.to_bits() % 64) as usize];
    let power = f64::from_bits(
        power
            .to_bits()
            .wrapping_add((shifted.to_bits() / 64) << MANTISSA_BITS),
    );
    let square = r * r;
    let third_and_fourth = 0.041_666_707_476_689_775 + r * 0.008_333_339_163_336_04;
    let first_and_second = 0.499_999_999_999_850_1 + r * 0.166_666_666_666_645_26;
    let rest = r + (rounding + square * (first_and_second + square * third_and_fourth));
    let result = power + power * rest;
    if x < -706.8 {
        0.0
    } else if x > 709.7 {
        f64::INFINITY
    } else {
        result
    }
}

/// The natural logarithm, with an error below 1.1 units in the last place. Numbers below 2.3 ·
/// 10⁻³⁰⁸ count as 0.
#[inline(always)]
pub const fn ln(x: f64) -> f64 {
    // ln 2 in two parts. The first has 42 bits, so its products with exponents are exact.
    const LN_2: [f64; 2] = [0.693_147_180_559_890_3, 5.497_923_018_708_371e-14];
    /// The first mantissa, 0.70. With it, 1 is the centre of an interval, where the result must be
    /// exact.
    const FIRST: u64 = 0x3FE6_7000_0000_0000;
    const INTERVAL_BITS: u32 = MANTISSA_BITS - 7;
    const TWO_52: f64 = (1u64 << MANTISSA_BITS) as f64;
    const ONE_EXPONENT: u64 = 1023;
    // x = 2^k m, with m = c (1 + r) near the centre c of its interval.
    let from_first = x.to_bits().wrapping_sub(FIRST);
    let interval = (from_first >> INTERVAL_BITS) % 128;
    let exponent = from_first.wrapping_add(ONE_EXPONENT << MANTISSA_BITS) >> MANTISSA_BITS;
    let k = f64::from_bits(exponent | TWO_52.to_bits()) - (TWO_52 + ONE_EXPONENT as f64);
    let m = f64::from_bits(FIRST + from_first % (1 << MANTISSA_BITS));
    let c = f64::from_bits(FIRST + (interval << INTERVAL_BITS) + (1 << (INTERVAL_BITS - 1)));
    let [inverse, ln_c, ln_c_rest] = LOGARITHMS[interval as usize];
    let r = (m - c) * inverse;
    let square = r * r;
    let second = -0.5 + r * 0.333_333_333_333_333_37;
    let fourth = -0.249_999_999_982_964_07 + r * 0.199_999_999_984_856_93;
    let sixth = -0.166_669_585_237_063_2 + r * 0.142_859_737_142_765_79;
    let rest = square * (second + square * (fourth + square * sixth));
    let result = (k * LN_2[0] + ln_c) + (r + (rest + (k * LN_2[1] + ln_c_rest)));
    if x >= f64::MIN_POSITIVE && x <= f64::MAX {
        result
    } else if x > 1.0 {
        f64::INFINITY
    } else if x >= 0.0 {
        f64::NEG_INFINITY
    } else {
        f64::NAN
    }
}

/// cos(2π t), with an error below 2⁻⁵¹, for |t| below 2⁵¹.
#[inline(always)]
pub const fn cos_of_turns(t: f64) -> f64 {
    let turn = t - (t + ROUNDING - ROUNDING);
    // cos(2π t) = sin(2π (1/4 − |t|))
    let f = 0.25 - turn.abs();
    let z = f * f;
    let square = z * z;
    let first = std::f64::consts::TAU - z * 41.341_702_240_399_755;
    let third = 81.605_249_276_073_62 - z * 76.705_859_752_824_92;
    let fifth = 42.058_693_925_428_685 - z * 15.094_641_676_117_9;
    let seventh = 3.819_928_094_227_164_3 - z * 0.717_733_792_141_334_5;
    let rest = fifth + square * (seventh + square * 0.100_896_955_016_468_12);
    f * (first + square * (third + square * rest))
}
