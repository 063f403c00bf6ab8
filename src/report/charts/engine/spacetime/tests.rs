//! Diagrams that are difficult to lay out.

use super::{Arrow, Bar, Event, EventShape, Freshness, LocationLine, SpaceTime, compose};
use crate::charts::engine::space_time_svg;
use crate::charts::engine::tests::assert_no_overlapping_texts;

/// One to eight locations, long names, simultaneous events and pauses of many lengths.
#[test]
fn space_time_diagrams_are_drawn_without_overlapping_texts() {
    for rows in 1..=8 {
        for (index, pause) in [0.0, 1e-4, 0.3, 7.0, 3_000.0].into_iter().enumerate() {
            let diagram = diagram(rows, pause);
            assert_no_overlapping_texts(10 * rows + index, &compose(&diagram));
            assert!(space_time_svg(&diagram).ends_with("</svg>\n"));
        }
    }
}

fn diagram(rows: usize, pause: f64) -> SpaceTime {
    let at = |step: usize| 1_000.0 + 0.05 * step as f64 + pause * (step / 4) as f64;
    let event = |step: usize| Event {
        row: step % rows,
        at: at(step / 2),
        text: "something happens ".repeat(1 + step % 9),
        shape: EventShape::Dot,
    };
    let arrow = |step: usize| Arrow {
        from: step % rows,
        to: (step + 1) % rows,
        sent: at(step),
        arrives: at(step + 1),
        age: [None, Some(Freshness::Old), Some(Freshness::New)][step % 3],
    };
    let bar = |step: usize| Bar {
        row: step % rows,
        lane: step / rows,
        from: at(step),
        to: at(2 * step + 1),
        label: format!("v{step} edge cache until {} s", 1e9),
        age: [Freshness::Old, Freshness::New][step % 2],
    };
    let row = |row: usize| LocationLine {
        name: format!("{row} مرحبا 🚀 {}", "x".repeat(60)),
        role: "reader, writer, coordinator of the write and replica".to_owned(),
    };
    SpaceTime {
        title: "مرحبا 🚀 <script> ".repeat(12),
        subtitle: "x ".repeat(200),
        rows: (0..rows).map(row).collect(),
        bars: (0..12).map(bar).collect(),
        arrows: (0..12).map(arrow).collect(),
        durations: Vec::new(),
        events: (0..14).map(event).collect(),
        values: ["older than ".repeat(20), "newer".to_owned()],
    }
}
