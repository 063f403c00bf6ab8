//! The layout of a figure: heading, panels from top to bottom, footnote.

use super::figure::{Figure, Lines, Panel, Scatter, Tint, WorldMap};
use super::legend::{self, LegendEntry};
use super::palette::{self, GREY, INK};
use super::scene::{Anchor, Rect, Scene, point};
use super::text::{Face, OTHER_FONTS, bold, clean, regular};
use super::{axes, dots, heat, lines, scatter, world};
use edgelag_core::base::words::pluralize;

const WIDTH: f64 = 960.0;
/// The width of a figure with a table.
const TABLE_WIDTH: f64 = 1100.0;
/// The height of a figure with a single panel of curves.
const HEIGHT: f64 = 540.0;
const MARGIN: f64 = 30.0;
const TITLE: Face = bold(20.0);
const SUBTITLE: Face = regular(14.0);
const NOTE: Face = regular(11.0);
/// The distance between panels.
const GAP: f64 = 24.0;
/// The height of each of several panels of curves, without axis labels.
const STACKED: f64 = 190.0;
/// The height of a panel of named points.
const SCATTER: f64 = 360.0;

enum PanelLayout<'a> {
    Lines(lines::LinesLayout<'a>),
    Dots(dots::DotsLayout<'a>),
    Scatter(&'a Scatter),
    Heat(heat::HeatLayout<'a>),
    World(&'a WorldMap),
}

pub(super) fn compose(figure: &Figure) -> Scene {
    let has_table = figure
        .panels
        .iter()
        .any(|panel| matches!(panel, Panel::Heat(_)));
    let mut scene = Scene::new(if has_table { TABLE_WIDTH } else { WIDTH }, HEIGHT);
    let full_width = scene.width - 2.0 * MARGIN;
    let layouts = layouts(figure, full_width);
    let text_width = full_width / OTHER_FONTS;
    let note = NOTE.wrap(&note(figure, &layouts), text_width, 3);
    let mut y = 14.0;
    for line in TITLE.wrap(&clean(&figure.title), text_width, 2) {
        y += 28.0;
        scene.text(point(MARGIN, y), Anchor::Start, TITLE, INK, &line);
    }
    for (index, line) in SUBTITLE
        .wrap(&clean(&figure.subtitle), text_width, 2)
        .iter()
        .enumerate()
    {
        y += if index == 0 { 23.0 } else { 18.0 };
        scene.text(point(MARGIN, y), Anchor::Start, SUBTITLE, GREY, line);
    }
    let footer = 24.0 + 15.0 * note.len() as f64;
    let legend = legend(figure);
    if legend.len() > 1 {
        y += 8.0 + legend::draw(&mut scene, &legend, MARGIN, MARGIN + text_width, y + 12.0);
    }
    let bottom = panels(&mut scene, &layouts, y + 26.0, footer);
    scene.height = (bottom + footer).max(160.0).ceil();
    for (index, line) in note.iter().rev().enumerate() {
        let y = scene.height - 18.0 - 15.0 * index as f64;
        scene.text(point(MARGIN, y), Anchor::Start, NOTE, GREY, line);
    }
    scene
}

/// The legend of all panels. Systems without a colour of their own share an entry.
fn legend(figure: &Figure) -> Vec<LegendEntry> {
    let mut entries: Vec<LegendEntry> = Vec::new();
    for panel in &figure.panels {
        let of_panel: Vec<LegendEntry> = match panel {
            Panel::Lines(lines) => lines::legend(lines).collect(),
            Panel::Dots(dots) => dots::legend(dots).collect(),
            Panel::Scatter(_) | Panel::Heat(_) | Panel::World(_) => Vec::new(),
        };
        let new = of_panel
            .into_iter()
            .filter(|entry| !entry.name.is_empty() && !entries.contains(entry))
            .collect::<Vec<_>>();
        entries.extend(new);
    }
    let grey = palette::colour(Tint::Other);
    let (others, mut own): (Vec<LegendEntry>, Vec<LegendEntry>) =
        entries.into_iter().partition(|entry| entry.colour == grey);
    let count = others.len();
    own.extend(others.into_iter().next().map(|other| LegendEntry {
        name: pluralize(count, "other"),
        ..other
    }));
    own
}

/// Draws the panels from `top` down and returns the lower edge of the last one.
fn panels(scene: &mut Scene, layouts: &[PanelLayout], top: f64, footer: f64) -> f64 {
    let is_single = layouts.len() == 1;
    let height = if is_single {
        HEIGHT - footer - top
    } else {
        STACKED
    };
    let y_label_width = layouts.iter().map(|layout| match layout {
        PanelLayout::Lines(layout) => layout.y_label_width(height - 70.0),
        _ => 0.0,
    });
    let y_label_width = y_label_width.fold(0.0, f64::max);
    let label_width = layouts.iter().map(|layout| match layout {
        PanelLayout::Dots(layout) => layout.label_width(),
        _ => 0.0,
    });
    let label_width = label_width.fold(0.0, f64::max);
    let mut area = Rect {
        left: MARGIN,
        top,
        right: scene.width - MARGIN,
        bottom: top,
    };
    for (index, layout) in layouts.iter().enumerate() {
        if index > 0 {
            area.top = area.bottom + GAP;
        }
        area.bottom = match layout {
            PanelLayout::Dots(layout) => layout.draw(scene, &area, label_width),
            PanelLayout::Heat(layout) => layout.draw(scene, &area),
            PanelLayout::World(map) => world::draw(scene, map, &area),
            PanelLayout::Scatter(points) => {
                area.bottom = area.top + SCATTER;
                scatter::draw(scene, points, &area);
                area.bottom
            }
            PanelLayout::Lines(layout) => {
                let x_label_height = if layout.has_x_labels && !is_single {
                    axes::LABEL_HEIGHT + axes::X_TITLE_HEIGHT
                } else {
                    0.0
                };
                area.bottom = area.top + height + x_label_height;
                layout.draw(scene, &area, y_label_width);
                area.bottom
            }
        };
    }
    area.bottom
}

fn layouts(figure: &Figure, width: f64) -> Vec<PanelLayout<'_>> {
    let mut layouts: Vec<PanelLayout> = Vec::new();
    for group in figure.panels.chunk_by(shares_x) {
        let sharing: Vec<&Lines> = group.iter().filter_map(as_lines).collect();
        for (index, panel) in group.iter().enumerate() {
            let layout = match panel {
                Panel::Lines(panel) => {
                    let mut layout = lines::LinesLayout::new(panel, &sharing);
                    layout.names_periods = index == 0;
                    layout.has_x_labels = index + 1 == sharing.len();
                    PanelLayout::Lines(layout)
                }
                Panel::Dots(panel) => PanelLayout::Dots(dots::DotsLayout::new(panel)),
                Panel::Scatter(panel) => PanelLayout::Scatter(panel),
                Panel::Heat(panel) => PanelLayout::Heat(heat::HeatLayout::new(panel, width)),
                Panel::World(map) => PanelLayout::World(map),
            };
            layouts.push(layout);
        }
    }
    layouts
}

fn as_lines(panel: &Panel) -> Option<&Lines> {
    match panel {
        Panel::Lines(lines) => Some(lines),
        _ => None,
    }
}

fn shares_x(a: &Panel, b: &Panel) -> bool {
    matches!((a, b), (Panel::Lines(a), Panel::Lines(b)) if a.x == b.x)
}

/// The footnote, with the numbers of omitted rows and columns.
fn note(figure: &Figure, layouts: &[PanelLayout]) -> String {
    let most = |omitted: fn(&PanelLayout) -> usize| layouts.iter().map(omitted).max().unwrap_or(0);
    let omitted_rows = most(|layout| match layout {
        PanelLayout::Dots(layout) => layout.omitted_rows,
        _ => 0,
    });
    let omitted_columns = most(|layout| match layout {
        PanelLayout::Heat(layout) => layout.omitted_columns,
        _ => 0,
    });
    let mut note = clean(&figure.note);
    for (omitted, kind) in [(omitted_rows, "more row"), (omitted_columns, "more column")] {
        if omitted > 0 {
            let full_stop = if note.is_empty() || note.ends_with('.') {
                ""
            } else {
                "."
            };
            note = format!("{note}{full_stop} {} left out.", pluralize(omitted, kind));
        }
    }
    note
}
