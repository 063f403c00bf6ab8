//! Marker and link symbols, shared by the map and its legend.

use plotters::element::DashedPathElement;
use plotters::prelude::*;
use serde::{Deserialize, Serialize};

use crate::charts::canvas::{Canvas, DrawResult};
use crate::charts::layout::Point;
use crate::charts::shape::Shape;
use crate::charts::style::{INK, PAPER, PX, Tone, stroke};

/// A part of the system hosted at a location.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Component {
    Clients,
    /// An edge cache or a local cache.
    Cache,
    UpperCache,
    Replica,
    /// The primary or initial leader.
    Leader,
}

/// The role of a link on the map. Variants are in drawing order, back to front.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum LinkKind {
    /// The path from clients to their upper-tier cache or nearest replica.
    Route,
    Replication,
    /// A route or replication link affected by a fault.
    Faulty,
}

impl Component {
    pub(super) fn label(self) -> &'static str {
        match self {
            Component::Leader => "primary or leader",
            Component::Clients => "clients",
            Component::Replica => "replica",
            Component::Cache => "cache",
            Component::UpperCache => "upper cache",
        }
    }
}

/// A composite symbol showing every component at one location.
pub(super) struct Marker<'a> {
    pub(super) components: &'a [Component],
    pub(super) at: Point,
    /// Whether the marker is collapsed to a small dot or square.
    pub(super) is_dot: bool,
}

impl Marker<'_> {
    fn has(&self, component: Component) -> bool {
        self.components.contains(&component)
    }

    fn is_square(&self) -> bool {
        self.has(Component::Replica) && !self.has(Component::Leader)
    }

    /// Returns the marker's radius, excluding the cache rings.
    fn core_radius(&self) -> i32 {
        let pixels = match self.components.iter().max() {
            Some(Component::Leader) => 11,
            Some(Component::Replica) => 8,
            _ => 5,
        };
        pixels * PX
    }

    pub(super) fn radius(&self) -> i32 {
        if self.is_dot {
            return 3 * PX;
        }
        let rings =
            [Component::Cache, Component::UpperCache].map(|cache| i32::from(self.has(cache)));
        self.core_radius() + 3 * PX * (rings[0] + rings[1])
    }

    pub(super) fn draw<B: DrawingBackend>(&self, canvas: &Canvas<B>) -> DrawResult<B> {
        let at = self.at;
        let area = &canvas.area;
        let disc =
            |radius: i32, color: RGBColor| area.draw(&Circle::new(at, radius, color.filled()));
        let body = |radius: i32, color: RGBColor| {
            if self.is_square() {
                area.draw(&Shape::Square.at(at, radius, color))
            } else {
                disc(radius, color)
            }
        };

        if self.is_dot || self.components.is_empty() {
            let color = if self.has(Component::Cache) {
                Tone::Old
            } else {
                Tone::Neutral
            };
            return body(
                self.radius(),
                if self.is_square() { INK } else { color.color() },
            );
        }

        if self.has(Component::UpperCache) {
            area.draw(&Shape::Diamond.at(at, self.radius(), Tone::Old.color().mix(0.5)))?;
        }
        if self.has(Component::Cache) {
            body(self.core_radius() + 3 * PX, Tone::Old.color())?;
            body(self.core_radius() + PX, PAPER)?;
        }
        if self.has(Component::Leader) {
            area.draw(&Shape::Star.at(at, 8 * PX, INK))?;
        } else if self.is_square() || self.has(Component::Clients) {
            body(self.core_radius(), INK)?;
        }
        if self.has(Component::Clients) {
            disc(3 * PX, PAPER)?;
        }
        Ok(())
    }
}

impl LinkKind {
    pub(super) fn label(self) -> &'static str {
        match self {
            LinkKind::Route => "route to the store",
            LinkKind::Replication => "replication",
            LinkKind::Faulty => "link with a fault",
        }
    }

    /// Draws a link through `points`. Crowded maps get fainter lines and longer dashes.
    pub(super) fn draw<B: DrawingBackend>(
        self,
        canvas: &Canvas<B>,
        points: Vec<Point>,
        is_crowded: bool,
    ) -> DrawResult<B> {
        let (opacity, dash) = if is_crowded {
            (0.35, 30 * PX)
        } else {
            (1.0, 5 * PX)
        };
        let style = match self {
            LinkKind::Route => stroke(Tone::New.color().mix(opacity), 0.9),
            LinkKind::Replication => stroke(INK.mix(opacity), 2.2),
            LinkKind::Faulty => {
                let style = stroke(Tone::Failed.color().mix(opacity), 2.0);
                return canvas
                    .area
                    .draw(&DashedPathElement::new(points, dash, 4 * PX, style));
            }
        };
        canvas.area.draw(&PathElement::new(points, style))
    }
}
