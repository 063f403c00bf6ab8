//! The names in a chart of seventeen systems.

use super::figure::*;
use super::scatter::DrawnAxes;
use super::scene::{Mark, Rect, Scene};
use edgelag_core::base::math::hypot;

/// Median read latency in ms and share of stale reads in per cent of the seventeen systems in
/// `results/policies-side-by-side`. Many have the same latency or no stale reads at all.
const SYSTEMS: [(&str, f64, f64); 17] = [
    ("workers-kv", 4.49, 53.4),
    ("alibaba-esa", 5.04, 14.5),
    ("fb-memcache", 5.05, 0.93),
    ("vercel-edge-config", 4.25, 27.4),
    ("turso-embedded", 4.25, 52.2),
    ("tao", 52.1, 5.58),
    ("cosmos-session", 52.0, 1.37),
    ("cosmos-strong", 43.3, 0.0),
    ("dynamo-quorum", 174.0, 0.0),
    ("dynamodb-mrec", 52.1, 5.34),
    ("corrosion", 4.25, 5.1),
    ("dynamodb-mrsc", 217.0, 0.0),
    ("etcd", 217.0, 0.0),
    ("etcd-serializable", 52.0, 0.52),
    ("spanner", 131.0, 0.0),
    ("cockroachdb", 121.0, 0.0),
    ("cockroachdb-follower", 52.0, 32.9),
];

/// The p99 of their read latency in ms.
const P99: [f64; 17] = [
    291.0, 286.0, 289.0, 9.94, 371.0, 227.0, 197.0, 197.0, 353.0, 133.0, 9.95, 273.0, 310.0, 216.0,
    275.0, 248.0, 222.0,
];

fn axis(label: &str, scale: Scale, unit: Unit) -> Axis {
    Axis {
        label: label.to_owned(),
        scale,
        unit,
        range: None,
    }
}

fn systems(systems: &[(&str, f64, f64)]) -> Scatter {
    let point = |(name, latency, stale): (&str, f64, f64)| ScatterPoint {
        name: name.to_owned(),
        name_in_list: name.to_owned(),
        at: (latency / 1e3, stale / 1e2),
        intervals: [
            Some((0.9 * latency / 1e3, 1.1 * latency / 1e3)),
            Some((0.9 * stale / 1e2, 1.1 * stale / 1e2)),
        ],
        role: if stale == 0.0 {
            PointRole::Front
        } else {
            PointRole::Other
        },
        tint: Tint::Other,
    };
    Scatter {
        x: axis("Latency", Scale::Log, Unit::Seconds),
        y: axis("Stale reads", Scale::Log, Unit::Share),
        points: systems.iter().copied().map(point).collect(),
        zero_label: "0 % stale".to_owned(),
    }
}

/// The points alone, in a picture of this size.
fn drawn(scatter: &Scatter, width: f64, height: f64) -> (Scene, DrawnAxes) {
    let mut scene = Scene::new(width, height);
    let area = Rect {
        left: 6.0,
        top: 6.0,
        right: width - 6.0,
        bottom: height - 6.0,
    };
    let axes = super::scatter::draw(&mut scene, scatter, &area);
    (scene, axes)
}

/// Beside its point, a name is closer to it than to any other; names with a line keep 10 px from
/// all other points.
#[test]
fn no_name_is_beside_the_point_of_another_system() {
    let mut by_p99 = SYSTEMS;
    by_p99
        .iter_mut()
        .zip(P99)
        .for_each(|(system, latency)| system.1 = latency);
    for (systems_drawn, width, height) in [
        (SYSTEMS, 960.0, 440.0),
        (by_p99, 960.0, 440.0),
        (SYSTEMS, 360.0, 330.0),
    ] {
        let (scene, axes) = drawn(&systems(&systems_drawn), width, height);
        let points = systems_drawn.map(|(name, latency, stale)| {
            (name, axes.x.pixel(latency / 1e3), axes.y.pixel(stale / 1e2))
        });
        let mut named = 0;
        for mark in &scene.marks {
            let Mark::Text {
                at,
                anchor,
                face,
                text,
                ..
            } = mark
            else {
                continue;
            };
            // Systems without stale reads share a label.
            let is_own = |at: &usize| points[*at].0 == text && SYSTEMS[*at].2 > 0.0;
            let Some(own) = (0..points.len()).find(is_own).map(|at| &points[at]) else {
                continue;
            };
            let distance = |(_, x, y): &(&str, f64, f64)| {
                let (left, top) = (anchor.left(at.x, face.width(text)), at.y - 0.8 * face.size);
                hypot(
                    x - x.clamp(left, left + face.width(text)),
                    y - y.clamp(top, at.y),
                )
            };
            for other in points
                .iter()
                .filter(|other| hypot(other.1 - own.1, other.2 - own.2) > 9.0)
            {
                let least = distance(own).min(10.0);
                assert!(
                    distance(other) > least,
                    "{text} is {} px from {}",
                    distance(other),
                    other.0
                );
            }
            named += 1;
        }
        assert_eq!(
            named,
            SYSTEMS.iter().filter(|(.., stale)| *stale > 0.0).count()
        );
    }
}
