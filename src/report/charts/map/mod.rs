//! Draws a system's topology on a map: locations, their components, links, and faults.
//!
//! If any location lacks coordinates, the map falls back to a schematic diagram, with clients on
//! the left and replicas on the right.

mod geometry;
mod symbols;

use std::iter::zip;

use itertools::Itertools;
use plotters::prelude::*;
use serde::{Deserialize, Serialize};

use super::callouts::{Callout, Callouts};
use super::canvas::{Canvas, Draw, DrawResult, Tooltip, at_most, rows};
use super::layout::{Point, Rect, rects_along};
use super::legend::{HALF_SYMBOL, Legend};
use super::style::{GROUND, INK, MUTED, PX, SEA, Tone, WIDTH};
use super::typography::{Font, Label};
use super::values::LabeledValue;
use geometry::{Degrees, Projection};
use symbols::Marker;
pub(crate) use symbols::{Component, LinkKind};

const MAX_LOCATIONS: usize = 2_000;
const MAX_LINKS: usize = 2_000;

/// The map width budgeted for each labeled, full-size marker.
const WIDTH_PER_LABEL: i32 = 36 * PX;
/// Maps with at most this many locations draw every marker at full size, even on a phone.
pub(crate) const ALWAYS_LABELED: usize = (WIDTH / WIDTH_PER_LABEL) as usize;
/// Links are faded if there are more than this many of one kind.
const MAX_DISTINCT_LINKS: usize = 40;
const LEGEND_GAP: i32 = 6 * PX;

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Map {
    /// Sorted by descending importance. Later locations may show their names only in tooltips.
    pub(crate) locations: Vec<MapLocation>,
    pub(crate) links: Vec<Link>,
}

#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct MapLocation {
    pub(crate) name: String,
    /// If this is `None` for any location, the whole map is drawn as a diagram.
    pub(crate) coordinates: Option<Degrees>,
    pub(crate) components: Vec<Component>,
    /// Short descriptions of the faults at this location, such as `down`.
    pub(crate) faults: Vec<String>,
    /// Whether a network partition isolates this location.
    pub(crate) is_cut_off: bool,
    pub(crate) value: Option<LabeledValue>,
    /// The formatted change in `value` since an earlier run.
    #[serde(skip)]
    pub(crate) change: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Link {
    /// Indices into [`Map::locations`].
    pub(crate) ends: [usize; 2],
    pub(crate) kind: LinkKind,
}

impl Draw for Map {
    fn height(&self, width: i32) -> i32 {
        self.frame(width).bottom + LEGEND_GAP + self.legend(width).height()
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> DrawResult<B> {
        let frame = self.frame(canvas.width);
        let markers = self.markers(frame);
        let points = markers.iter().map(|marker| marker.at).collect_vec();

        self.draw_background(canvas, frame, &points)?;
        let mut callouts = Callouts {
            items: Vec::new(),
            bounds: frame.inflate(-3 * PX),
            soft_obstacles: self.draw_links(canvas, &points)?,
            background: SEA,
        };

        let back_to_front = zip(self.locations(), &markers)
            .rev()
            .sorted_by_key(|(_, marker)| !marker.is_dot);
        for (location, marker) in back_to_front {
            let mut radius = marker.radius();
            if !location.faults.is_empty() {
                radius += 4 * PX;
                let halo = Tone::Failed.color().mix(0.35).filled();
                canvas
                    .area
                    .draw(&Circle::new(marker.at, radius + 2 * PX, halo))?;
            }
            marker.draw(canvas)?;

            let area = Rect::around(marker.at, radius);
            canvas.tooltips.push(Tooltip {
                frame: area,
                text: location.description(),
                location: Some(location.name.clone()),
            });
            if marker.is_dot {
                callouts.soft_obstacles.push(area);
            } else {
                let callout = Callout {
                    marker: marker.at,
                    radius,
                    lines: location.label(),
                };
                callouts.items.insert(0, callout);
            }
        }

        callouts.draw(canvas)?;
        self.draw_legend(canvas, frame.bottom + LEGEND_GAP)
    }
}

impl Map {
    fn locations(&self) -> &[MapLocation] {
        at_most(MAX_LOCATIONS, &self.locations)
    }

    fn projection(&self, width: i32) -> Option<Projection> {
        let coordinates: Option<Vec<_>> = self
            .locations()
            .iter()
            .map(|location| location.coordinates)
            .collect();
        Some(Projection::new(&coordinates?, width))
    }

    fn frame(&self, width: i32) -> Rect {
        if let Some(projection) = self.projection(width) {
            return projection.frame;
        }
        let longest = self.columns().iter().map(Vec::len).max().unwrap_or(0);
        Rect::between((0, 0), (width, 130 * PX + rows(longest.min(7), 40 * PX)))
    }

    /// Groups location indices into the diagram's three columns: clients, upper-tier caches, and
    /// replicas.
    fn columns(&self) -> [Vec<usize>; 3] {
        let mut columns = [const { Vec::new() }; 3];
        let locations = self.locations().iter().enumerate();
        for (index, location) in
            locations.sorted_by_key(|(_, location)| (!location.is_cut_off, &location.name))
        {
            let column = if location.components.contains(&Component::Replica) {
                2
            } else {
                usize::from(location.components.contains(&Component::UpperCache))
            };
            columns[column].push(index);
        }
        columns
    }

    /// Positions a marker for each location. If there are too many to label, some shrink to dots. A
    /// top-ranked location keeps its full-size marker if it has a replica or fault. Other locations
    /// keep theirs only if there's room and the label budget isn't used up.
    fn markers(&self, frame: Rect) -> Vec<Marker<'_>> {
        let points = match self.projection(frame.width()) {
            Some(projection) => {
                let coordinates = self
                    .locations()
                    .iter()
                    .filter_map(|location| location.coordinates);
                coordinates
                    .map(|degrees| projection.project(degrees))
                    .collect()
            }
            None => self.diagram_positions(frame),
        };

        let max_labels = (frame.width() / WIDTH_PER_LABEL) as usize;
        let mut areas: Vec<Rect> = Vec::new();
        let mut markers = Vec::new();
        for (rank, (location, at)) in zip(self.locations(), points).enumerate() {
            let area = Rect::around(at, WIDTH_PER_LABEL * 2 / 3);
            let is_important =
                location.components.contains(&Component::Replica) || !location.faults.is_empty();
            let is_labeled = self.locations.len() <= max_labels
                || (is_important && rank < max_labels / 2)
                || (areas.len() < max_labels * 3 / 4
                    && !areas.iter().any(|other| other.overlaps(area)));

            areas.extend(is_labeled.then_some(area));
            markers.push(Marker {
                at,
                components: &location.components,
                is_dot: !is_labeled,
            });
        }

        let (radii, mut points): (Vec<_>, Vec<_>) = markers
            .iter_mut()
            .filter(|marker| !marker.is_dot)
            .map(|marker| (marker.radius(), &mut marker.at))
            .unzip();
        geometry::separate(&mut points, &radii);
        markers
    }

    fn diagram_positions(&self, frame: Rect) -> Vec<Point> {
        let strip = |from_percent: i32, to_percent: i32, margin: i32| Rect {
            left: frame.width() * from_percent / 100,
            right: frame.width() * to_percent / 100,
            ..frame.inflate(-margin * PX)
        };

        let columns = self.columns();
        let [clients, caches, replicas] = columns.each_ref().map(Vec::len);
        let column_points = [
            geometry::stack(clients, strip(16, 36, 12)),
            geometry::stack(caches, strip(40, 48, 30)),
            geometry::ring(replicas, strip(58, 82, 48)),
        ];

        let indexed_points = columns.concat().into_iter().zip(column_points.concat());
        indexed_points.sorted().map(|(_, point)| point).collect()
    }

    fn draw_background<B: DrawingBackend>(
        &self,
        canvas: &Canvas<B>,
        frame: Rect,
        points: &[Point],
    ) -> DrawResult<B> {
        canvas.fill(frame, SEA)?;
        for land in self
            .projection(frame.width())
            .iter()
            .flat_map(Projection::land)
        {
            canvas.area.draw(&Polygon::new(land, GROUND))?;
        }

        let points_where = |is_cut_off: bool| {
            let members = zip(self.locations(), points)
                .filter(|(location, _)| location.is_cut_off == is_cut_off);
            members.map(|(_, &at)| at).collect_vec()
        };
        if let Some(side) =
            geometry::partition_side(&points_where(true), &points_where(false), frame)
        {
            canvas.fill(side, Tone::Failed.color().mix(0.1))?;
        }
        Ok(())
    }

    /// Draws the links and returns the rectangles that labels should avoid.
    fn draw_links<B: DrawingBackend>(
        &self,
        canvas: &Canvas<B>,
        points: &[Point],
    ) -> DrawResult<B, Vec<Rect>> {
        let links = at_most(MAX_LINKS, &self.links);

        let projection = self.projection(canvas.width);
        let mut obstacles = Vec::new();
        for kind in self.link_kinds() {
            let links = links.iter().filter(|link| link.kind == kind).collect_vec();
            let is_crowded = links.len() > MAX_DISTINCT_LINKS;
            for link in links {
                let [Some(&from), Some(&to)] = link.ends.map(|end| points.get(end)) else {
                    continue;
                };
                let lines = match projection
                    .as_ref()
                    .and_then(|projection| projection.split_at_antimeridian(from, to))
                {
                    Some(halves) => halves.to_vec(),
                    None if is_crowded => vec![vec![from, to]],
                    None => vec![geometry::arc(from, to)],
                };

                for line in lines {
                    if !is_crowded {
                        obstacles
                            .extend(line.array_windows().flat_map(|&[a, b]| rects_along(a, b)));
                    }
                    kind.draw(canvas, line, is_crowded)?;
                }
            }
        }
        Ok(obstacles)
    }

    /// Returns the distinct components on the map, in the order that a request passes through them.
    fn components(&self) -> impl Iterator<Item = Component> {
        let components = self
            .locations()
            .iter()
            .flat_map(|location| &location.components);
        components.copied().unique().sorted()
    }

    fn link_kinds(&self) -> impl Iterator<Item = LinkKind> {
        self.links.iter().map(|link| link.kind).unique().sorted()
    }

    fn legend(&self, width: i32) -> Legend {
        let links = self.link_kinds().map(LinkKind::label);
        Legend::new(self.components().map(Component::label).chain(links), width)
    }

    fn draw_legend<B: DrawingBackend>(&self, canvas: &mut Canvas<B>, top: i32) -> DrawResult<B> {
        let mut centers = self.legend(canvas.width).draw(canvas, top)?.into_iter();
        for (component, at) in self.components().zip(&mut centers) {
            let marker = Marker {
                at,
                components: &[component],
                is_dot: false,
            };
            marker.draw(canvas)?;
        }
        for (kind, (x, y)) in self.link_kinds().zip(centers) {
            kind.draw(
                canvas,
                vec![(x - HALF_SYMBOL, y), (x + HALF_SYMBOL, y)],
                false,
            )?;
        }
        Ok(())
    }
}

impl MapLocation {
    fn label(&self) -> Vec<Label> {
        const MAX_WIDTH: i32 = WIDTH * 2 / 5;

        let ink = if self.components.is_empty() {
            MUTED
        } else {
            INK
        };
        let mut lines = Font::regular(ink).wrap(&self.name, MAX_WIDTH, 2);
        lines.extend(
            self.value
                .iter()
                .map(|value| Font::bold(INK).fit(&value.text, MAX_WIDTH)),
        );
        lines.extend(
            self.change
                .iter()
                .map(|change| Font::regular(Tone::New.ink()).fit(change, MAX_WIDTH)),
        );
        lines.extend(Font::bold(Tone::Failed.ink()).wrap(&self.faults.join(", "), MAX_WIDTH, 2));
        lines
    }

    fn description(&self) -> String {
        let components = self
            .components
            .iter()
            .map(|component| component.label().to_owned());
        let mut parts = components
            .chain(self.faults.clone())
            .chain(self.value.iter().map(LabeledValue::with_interval));
        format!("{}: {}", self.name, parts.join(", "))
    }
}
