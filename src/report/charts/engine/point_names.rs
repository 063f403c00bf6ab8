//! Names of single points.

use super::figure::PointName;
use super::palette::{CROSS, GREY, INK};
use super::path;
use super::scene::{Anchor, Mark, Point, Rect, Scene, point};
use super::text::{Face, clean, regular};

const FACE: Face = regular(11.0);
/// The longest name, in logical pixels.
const MAX_WIDTH: f64 = 150.0;
/// Thinner lines, such as the grid, may cross a name.
const MIN_STROKE_WIDTH: f64 = 1.2;
/// The least distance between names side by side. Other fonts are a little wider than the measured
/// one.
const GAP: f64 = 5.0;
/// With more names, those that do not fit beside their points are omitted.
const MAX_JOINED: usize = 30;
/// The most attempts to find places for all names.
const MAX_ROUNDS: usize = 6;
/// The least distance between a name and other points than its own.
const CLEARANCE: f64 = 7.0;
/// Other points are farther from a name than its own one by at least this distance, so that no name
/// seems to belong to another point.
const FARTHER: f64 = 3.0;
/// The same for names that are joined to their points by a line.
const CLEARANCE_WITH_LINE: f64 = 10.0;
/// Closer points cover one another, so lines to their names may start at any of them.
const SAME_POINT: f64 = 9.0;
/// The longest line between a point and a name that does not fit beside it.
const MAX_DISTANCE: f64 = 100.0;
/// The steps between places for such names.
const STEP: (f64, f64) = (8.0, 6.0);
/// The length of a line that its own point hides.
const POINT_RADIUS: f64 = 6.0;

/// A place for a name.
struct Place {
    rect: Rect,
    /// The line from the point to the name; empty if the name is beside the point.
    joint: Vec<Point>,
}

/// What names and their lines must not cover.
#[derive(Clone, Default)]
struct Occupied {
    texts: Vec<Rect>,
    /// Centres and radii.
    points: Vec<(Point, f64)>,
    curves: Vec<Rect>,
}

/// Draws each name next to its point; if there is no room, near it with a line between them. Names
/// never touch a text or a point. They cover curves only if there is no other place, and are
/// omitted if there is none at all.
pub(super) fn draw(
    scene: &mut Scene,
    names: &[PointName],
    position_of: impl Fn((f64, f64)) -> Option<Point>,
    frame: &Rect,
) {
    if names.is_empty() {
        return;
    }
    let occupied = Occupied::by(&scene.marks);
    let mut names: Vec<(Point, String)> = names
        .iter()
        .filter(|name| name.is_written)
        .filter_map(|name| {
            Some((
                position_of(name.at)?,
                FACE.fit(&clean(&name.name), MAX_WIDTH),
            ))
        })
        .collect();
    let mut places = find_places(&names, occupied.clone(), frame);
    for _ in 0..MAX_ROUNDS {
        if names.len() > MAX_JOINED || places.iter().all(Option::is_some) {
            break;
        }
        // Names without a place choose first in the next round.
        let (missing, placed): (Vec<_>, Vec<_>) = names
            .into_iter()
            .zip(&places)
            .partition(|(_, place)| place.is_none());
        names = missing
            .into_iter()
            .chain(placed)
            .map(|(name, _)| name)
            .collect();
        places = find_places(&names, occupied.clone(), frame);
    }
    for ((p, name), place) in names.iter().zip(places) {
        let Some(Place { rect, joint }) = place else {
            continue;
        };
        // In a wider font, a name grows away from its point.
        let (anchor, x) = if rect.right < p.x {
            (Anchor::End, rect.right)
        } else {
            (Anchor::Start, rect.left)
        };
        scene.text(
            point(x, rect.bottom - 0.25 * FACE.size),
            anchor,
            FACE,
            INK,
            name,
        );
        if !joint.is_empty() {
            scene.stroke(joint, GREY, 0.8);
        }
    }
}

/// Possible places for a name of this width near a point.
type PlacesNear = fn(Point, f64) -> Vec<Place>;

/// A place for each name, if there is one. Names that fit beside their points come first.
fn find_places(
    names: &[(Point, String)],
    mut occupied: Occupied,
    frame: &Rect,
) -> Vec<Option<Place>> {
    let attempts: [(PlacesNear, bool); 3] = [(beside, false), (around, false), (around, true)];
    let attempts = if names.len() > MAX_JOINED {
        &attempts[..1]
    } else {
        &attempts[..]
    };
    let mut found: Vec<Option<Place>> = names.iter().map(|_| None).collect();
    for (places, may_cover_curves) in attempts {
        for ((p, name), found) in names
            .iter()
            .zip(&mut found)
            .filter(|(_, found)| found.is_none())
        {
            let width = FACE.width(name);
            let near = occupied.within(&square(p, MAX_DISTANCE + CLEARANCE_WITH_LINE + width));
            let mut places = places(*p, width).into_iter();
            *found = places.find(|place| near.leaves(place, *p, frame, *may_cover_curves));
            if let Some(Place { rect, joint }) = found {
                occupied
                    .curves
                    .extend(path::sampled(joint, 3.0).iter().map(|p| square(p, 1.0)));
                occupied.texts.push(Rect {
                    left: rect.left - GAP,
                    right: rect.right + GAP,
                    ..*rect
                });
            }
        }
    }
    found
}

/// Places to the right and left of a point.
fn beside(p: Point, width: f64) -> Vec<Place> {
    let heights = [4.0, -7.0, 18.0, -14.0];
    let corners = heights
        .into_iter()
        .flat_map(|dy| [(8.0, dy), (-8.0 - width, dy)]);
    let rects = corners.map(|(dx, dy)| text_rect(point(p.x + dx, p.y + dy), width));
    rects
        .map(|rect| Place {
            rect,
            joint: Vec::new(),
        })
        .collect()
}

/// Places around a point, the nearest first.
fn around(p: Point, width: f64) -> Vec<Place> {
    let steps =
        |from: f64, to: f64, step: f64| ((from / step) as i32..=(to / step) as i32).map(f64::from);
    let mut places: Vec<(f64, Place)> = Vec::new();
    for across in steps(-MAX_DISTANCE - width, MAX_DISTANCE, STEP.0) {
        for down in steps(-MAX_DISTANCE, MAX_DISTANCE, STEP.1) {
            let rect = text_rect(point(p.x + across * STEP.0, p.y + down * STEP.1), width);
            let nearest = point(
                p.x.clamp(rect.left, rect.right),
                p.y.clamp(rect.top, rect.bottom),
            );
            let (dx, dy) = (nearest.x - p.x, nearest.y - p.y);
            let distance = (dx * dx + dy * dy).sqrt();
            if (POINT_RADIUS + 3.0..MAX_DISTANCE).contains(&distance) {
                let along =
                    |length: f64| point(p.x + dx * length / distance, p.y + dy * length / distance);
                let joint = vec![along(POINT_RADIUS), along(distance - 1.0)];
                places.push((distance, Place { rect, joint }));
            }
        }
    }
    places.sort_by(|a, b| a.0.total_cmp(&b.0));
    places.into_iter().map(|(_, place)| place).collect()
}

impl Occupied {
    fn by(marks: &[Mark]) -> Occupied {
        let mut occupied = Occupied::default();
        for mark in marks {
            match mark {
                Mark::Text {
                    at,
                    anchor,
                    face,
                    text,
                    ..
                } => {
                    let width = face.width(text);
                    let (top, bottom) = (at.y - 0.8 * face.size, at.y + 0.25 * face.size);
                    let left = anchor.left(at.x, width);
                    occupied.texts.push(Rect {
                        left,
                        top,
                        right: left + width,
                        bottom,
                    });
                }
                Mark::Disc { centre, radius, .. } => occupied.points.push((*centre, *radius)),
                // Symbols have few corners. Names may cover coasts.
                Mark::Area {
                    points, opacity, ..
                } if *opacity == 1.0 && points.len() <= CROSS.len() => {
                    occupied.points.extend(points.iter().map(|p| (*p, 1.0)));
                }
                Mark::Stroke { points, width, .. } if *width >= MIN_STROKE_WIDTH => {
                    occupied
                        .curves
                        .extend(path::sampled(points, 3.0).iter().map(|p| square(p, 1.5)));
                }
                Mark::Stroke { .. } | Mark::Area { .. } | Mark::Hint { .. } => {}
            }
        }
        occupied
    }

    /// What lies within an area, without the rest that could not matter there.
    fn within(&self, area: &Rect) -> Occupied {
        let in_area = |rects: &[Rect]| {
            rects
                .iter()
                .filter(|rect| rect.overlaps(area))
                .copied()
                .collect()
        };
        let points = self
            .points
            .iter()
            .filter(|(centre, _)| area.contains(*centre));
        Occupied {
            texts: in_area(&self.texts),
            points: points.copied().collect(),
            curves: in_area(&self.curves),
        }
    }

    /// Whether the place of a name of the point `own` lies in the frame and is free.
    fn leaves(&self, place: &Place, own: Point, frame: &Rect, may_cover_curves: bool) -> bool {
        let Place { rect, joint } = place;
        let is_own = |p: &Point| p.squared_distance(own) < SAME_POINT * SAME_POINT;
        let covers_point = |(centre, radius): &(Point, f64)| {
            let clearance = match joint.is_empty() {
                _ if is_own(centre) => 0.0,
                true => CLEARANCE.max(distance(rect, &own) + FARTHER - radius),
                false => CLEARANCE_WITH_LINE,
            };
            square(centre, radius + clearance).overlaps(rect)
        };
        let is_crossed = |p: &Point| {
            let others = self.points.iter().filter(|(centre, _)| !is_own(centre));
            let crosses_curve = || {
                !is_own(p)
                    && self
                        .curves
                        .iter()
                        .any(|curve| curve.overlaps(&square(p, 0.5)))
            };
            self.texts.iter().any(|text| text.overlaps(&square(p, 0.5)))
                || (!may_cover_curves && crosses_curve())
                || others
                    .map(|(centre, radius)| square(centre, *radius))
                    .any(|other| other.contains(*p))
        };
        frame.encloses(rect)
            && !self.texts.iter().any(|text| text.overlaps(rect))
            && !self.points.iter().any(covers_point)
            && (may_cover_curves || !self.curves.iter().any(|curve| curve.overlaps(rect)))
            && !path::sampled(joint, 3.0).iter().any(is_crossed)
    }
}

/// The distance between a rectangle and a point outside it.
fn distance(rect: &Rect, p: &Point) -> f64 {
    p.squared_distance(point(
        p.x.clamp(rect.left, rect.right),
        p.y.clamp(rect.top, rect.bottom),
    ))
    .sqrt()
}

fn square(centre: &Point, radius: f64) -> Rect {
    Rect {
        left: centre.x - radius,
        top: centre.y - radius,
        right: centre.x + radius,
        bottom: centre.y + radius,
    }
}

/// The area of a name with this start of its baseline.
fn text_rect(at: Point, width: f64) -> Rect {
    Rect {
        left: at.x,
        top: at.y - 0.8 * FACE.size,
        right: at.x + width,
        bottom: at.y + 0.25 * FACE.size,
    }
}
