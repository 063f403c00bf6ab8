//! The trade-off between the latency and the staleness of reads: one point for each case.

use super::Report;
use super::chart::{Axis, PointRole, Scale, Scatter, ScatterPoint, Tint, Unit};
use super::format::seconds;
use super::overview::curve_name;
use super::verdict::READ_LATENCY;
use edgelag_core::base::math::hypot;
use edgelag_core::stats::Estimate;
use edgelag_experiment::{ENOUGH_ANSWERED, EVERYWHERE, Row};

/// The reads of one system.
#[derive(Clone, Debug)]
pub(super) struct CaseReads<'r> {
    /// Its case and its namespace.
    pub(super) system: (&'r str, &'r str),
    name: String,
    /// The 99th percentile of the latency, in seconds: a low median can hide slow reads.
    latency: Estimate,
    /// The share of stale reads.
    stale: Estimate,
    /// The share of answered reads.
    answered: f64,
}

pub(super) const STALE: [&str; 3] = ["read", "stale_rate", "rate"];
pub(super) const ANSWERED: [&str; 3] = ["read", "availability", "rate"];

/// The reads of all systems that have any.
pub(super) fn reads<'r>(report: &'r Report) -> Vec<CaseReads<'r>> {
    let is_overall = |row: &&Row| row.location == EVERYWHERE && row.op == "read";
    let rows: Vec<&Row> = report.summary.rows.iter().filter(is_overall).collect();
    let cases = report.curves.iter().filter_map(|curves| {
        let own = rows.iter().filter(|row| (&row.case, &row.namespace) == (&curves.case, &curves.namespace));
        let own: Vec<&&Row> = own.collect();
        let find = |key: [&str; 3]| own.iter().find(|row| [row.op, row.metric, row.stat] == key);
        Some(CaseReads {
            system: (&curves.case, &curves.namespace),
            name: curve_name(report, curves),
            latency: find(READ_LATENCY[1])?.estimate,
            stale: find(STALE)?.estimate,
            // Without this row, no operation can fail.
            answered: find(ANSWERED).map_or(1.0, |row| row.estimate.value),
        })
    });
    cases.collect()
}

/// The explanation of the marks.
pub(super) const NOTE: &str = "Large dots: unbeaten; no other system is at least as fast and as fresh, and significantly better \
                               in one of them · bars: 95 % intervals unless they cross other dots, at 0 % only the upper \
                               bound";
/// The explanation of rings.
pub(super) const RINGS: &str = " · rings: fewer than 99 % of reads answered, not compared";

/// One point for each case. Unbeaten cases come first.
pub(super) fn scatter(cases: &[CaseReads], tint: impl Fn(&CaseReads) -> Tint) -> Scatter {
    let mut points: Vec<ScatterPoint> = cases.iter().map(|case| point(case, cases, tint(case))).collect();
    points.sort_by_key(|point| point.role != PointRole::Front);
    let axis = |label: String, scale, unit| Axis { label, scale, unit, range: None };
    Scatter {
        x: axis("Read latency, p99 (left is faster)".to_owned(), Scale::Log, Unit::Seconds),
        y: axis("Stale reads (lower is fresher)".to_owned(), stale_scale(cases), Unit::Share),
        points,
        zero_label: "0 % stale".to_owned(),
    }
}

/// The comparable cases that no other one beats.
pub(super) fn unbeaten<'c, 'r>(cases: &'c [CaseReads<'r>]) -> impl Iterator<Item = &'c CaseReads<'r>> {
    cases.iter().filter(|case| is_comparable(case) && !cases.iter().any(|other| beats(other, case)))
}

/// Whether any point is drawn as a ring.
pub(super) fn has_rings(cases: &[CaseReads]) -> bool {
    !cases.iter().all(is_comparable)
}

fn point(case: &CaseReads, cases: &[CaseReads], tint: Tint) -> ScatterPoint {
    let role = match is_comparable(case) {
        false => PointRole::Incomparable,
        true if cases.iter().any(|other| beats(other, case)) => PointRole::Other,
        true => PointRole::Front,
    };
    ScatterPoint {
        name: case.name.clone(),
        name_in_list: format!("{} {}", case.name, seconds(case.latency.value)),
        at: (case.latency.value, case.stale.value),
        intervals: [case.latency.interval, case.stale.interval],
        role,
        tint,
    }
}

fn is_comparable(case: &CaseReads) -> bool {
    case.answered >= ENOUGH_ANSWERED
}

/// Whether `one` is at least as fast and as fresh as `other`, and significantly better in one of them. Cases that answer
/// too few reads beat none.
fn beats(one: &CaseReads, other: &CaseReads) -> bool {
    let figures = [(&one.latency, &other.latency), (&one.stale, &other.stale)];
    is_comparable(one)
        && figures.iter().all(|(one, other)| one.value <= other.value)
        && figures.iter().any(|(one, other)| is_significantly_lower(one, other))
}

/// Whether a difference is larger than the interval of the difference of two independent estimates. Without intervals,
/// any difference counts.
fn is_significantly_lower(one: &Estimate, other: &Estimate) -> bool {
    let above = one.interval.map_or(0.0, |(_, high)| high - one.value);
    let below = other.interval.map_or(0.0, |(low, _)| other.value - low);
    other.value - one.value > hypot(above, below)
}

/// Logarithmic if the shares span more than a decade.
fn stale_scale(cases: &[CaseReads]) -> Scale {
    let positive = || cases.iter().map(|case| case.stale.value).filter(|share| *share > 0.0);
    let (least, most) = (positive().fold(1.0, f64::min), positive().fold(0.0, f64::max));
    if most > 10.0 * least { Scale::Log } else { Scale::Linear }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn case(name: &str, latency: f64, stale: f64, answered: f64) -> CaseReads<'_> {
        let estimate = |value| Estimate { value, interval: None, trials: 5, n: 1_000 };
        CaseReads {
            system: (name, ""),
            name: name.to_owned(),
            latency: estimate(latency),
            stale: estimate(stale),
            answered,
        }
    }

    /// By hand: `cache` and `as fast` differ by less than their intervals, so neither beats the other. `strong` is never
    /// stale, `middle` between them. `slow` is slower than `middle` at the same staleness. `twin` equals `strong`. `down`
    /// would be best in both, but answers half of the reads, so it beats none.
    #[test]
    fn the_front_has_the_cases_that_no_other_one_beats() {
        let cases = [
            case("cache", 0.004, 0.5, 1.0),
            case("slow", 0.060, 0.01, 1.0),
            case("as fast", 0.003_999, 0.9, 1.0),
            case("slow and stale", 0.1, 0.9, 1.0),
            case("middle", 0.050, 0.01, 0.999),
            case("strong", 0.200, 0.0, 1.0),
            case("twin", 0.200, 0.0, 1.0),
            case("down", 0.001, 0.0, 0.5),
        ];
        let scatter = scatter(&cases, |_| Tint::Other);
        let with = |role| {
            let points = scatter.points.iter().filter(|point| point.role == role);
            points.map(|point| point.name.as_str()).collect::<Vec<_>>()
        };
        assert_eq!(with(PointRole::Front), ["cache", "as fast", "middle", "strong", "twin"]);
        assert_eq!(with(PointRole::Other), ["slow", "slow and stale"]);
        assert_eq!(with(PointRole::Incomparable), ["down"]);
    }

    /// By hand: half-widths of 3 and 4 make 5 for the difference of independent estimates.
    #[test]
    fn a_difference_is_significant_beyond_the_interval_of_both() {
        let estimate = |value: f64, half: f64| Estimate {
            value,
            interval: Some((value - half, value + half)),
            trials: 5,
            n: 5,
        };
        assert!(!is_significantly_lower(&estimate(10.0, 3.0), &estimate(14.9, 4.0)));
        assert!(is_significantly_lower(&estimate(10.0, 3.0), &estimate(15.1, 4.0)));
        assert!(!is_significantly_lower(&estimate(15.1, 4.0), &estimate(10.0, 3.0)));
    }
}
