//! Fuzzes chart rendering, which has to handle any data that `run.json` can contain. Rendering must
//! not panic, the SVG must be valid XML of bounded size, and labels must not overlap or leave the
//! canvas.

use rand::rngs::Xoshiro256PlusPlus;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use edgelag_report::Chart;
use edgelag_test_support::generator::seeds;
use edgelag_test_support::pictures;

/// Values that tend to break axis scaling, tick placement, and division.
const EDGE_CASE_NUMBERS: [f64; 12] = [
    0.0,
    -0.0,
    1.0,
    -1.0,
    0.999_999_9,
    1e-4,
    1e-300,
    f64::MIN_POSITIVE,
    1e18,
    1e300,
    f64::MAX,
    f64::MIN,
];

const EDGE_CASE_STRINGS: [&str; 12] = [
    "",
    " ",
    "4.8 ms",
    "<0.01%",
    "Johannesburg",
    "</text><script>alert(1)</script>",
    "\"'&amp;]]><!--",
    "a\u{0}b\u{1b}[31m\n\u{fffe}",
    "\u{202e}gnp.exe",
    "東京とサンパウロの間",
    "WWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWWW",
    "a name of many words that goes on and on, far beyond the width of any chart",
];

/// The SVG size limit. Exceeding it indicates that the output grows with the input.
const MAX_BYTES: usize = 1 << 20;

/// Generates random chart data.
struct Fuzzer {
    rng: Xoshiro256PlusPlus,
    /// The magnitude of ordinary (non-edge-case) numbers.
    scale: f64,
    /// The probability of drawing a number from `EDGE_CASE_NUMBERS`.
    edge_case_probability: f64,
    /// Whether all generated numbers, except edge cases, equal `scale`.
    is_constant: bool,
}

impl Fuzzer {
    fn new(seed: u64) -> Fuzzer {
        let mut rng = Xoshiro256PlusPlus::seed_from_u64(seed);
        Fuzzer {
            scale: 10_f64.powi(rng.random_range(-6..=7)),
            edge_case_probability: *[0.0, 0.1, 1.0].choose(&mut rng).unwrap(),
            is_constant: rng.random_bool(0.2),
            rng,
        }
    }

    fn number(&mut self) -> f64 {
        if self.rng.random_bool(self.edge_case_probability) {
            *EDGE_CASE_NUMBERS.choose(&mut self.rng).unwrap()
        } else if self.is_constant {
            self.scale
        } else {
            self.scale * self.rng.random::<f64>().powi(3)
        }
    }

    fn text(&mut self) -> &'static str {
        EDGE_CASE_STRINGS.choose(&mut self.rng).unwrap()
    }

    fn flag(&mut self) -> bool {
        self.rng.random()
    }

    fn one_of(&mut self, choices: &[&'static str]) -> &'static str {
        choices.choose(&mut self.rng).unwrap()
    }

    fn list(&mut self, item: fn(&mut Fuzzer) -> Value) -> Vec<Value> {
        self.list_with_lengths(&[0, 1, 2, 3, 8, 17, 300], item)
    }

    /// Generates at most nine items, which keeps nested lists small.
    fn short_list(&mut self, item: fn(&mut Fuzzer) -> Value) -> Vec<Value> {
        self.list_with_lengths(&[0, 1, 2, 4, 9], item)
    }

    fn list_with_lengths(
        &mut self,
        lengths: &[usize],
        item: fn(&mut Fuzzer) -> Value,
    ) -> Vec<Value> {
        let length = *lengths.choose(&mut self.rng).unwrap();
        (0..length).map(|_| item(self)).collect()
    }

    /// Generates a list of points. Half of the lists are sorted by `key`, like real edgelag output.
    fn curve(&mut self, key: &str, item: fn(&mut Fuzzer) -> Value) -> Vec<Value> {
        let mut items = self.list(item);
        if self.flag() {
            let sort_key = |item: &Value| item[key].as_f64().unwrap();
            items.sort_by(|a, b| sort_key(a).total_cmp(&sort_key(b)));
        }
        items
    }

    fn maybe(&mut self, item: fn(&mut Fuzzer) -> Value) -> Value {
        if self.rng.random_bool(0.8) {
            item(self)
        } else {
            Value::Null
        }
    }

    fn tone(&mut self) -> &'static str {
        self.one_of(&["old", "new", "failed", "neutral"])
    }

    fn quantity(&mut self) -> &'static str {
        self.one_of(&["share", "seconds", "number"])
    }

    /// Generates a chart value. A null `number` represents infinity.
    fn value(&mut self) -> Value {
        let number = self.maybe(|fuzzer| fuzzer.number().into());
        json!({
            "number": number,
            "is_at_least": self.flag(),
            "text": self.text(),
            "interval": self.text(),
            "bounds": self.maybe(Fuzzer::pair),
        })
    }

    fn pair(&mut self) -> Value {
        json!([self.number(), self.number()])
    }

    fn limit(&mut self) -> Value {
        json!({ "at": self.number(), "is_minimum": self.flag(), "label": self.text() })
    }
}

/// Generates a curve point with a fraction as its y value and an optional interval.
fn curve_point(fuzzer: &mut Fuzzer) -> Value {
    let fraction = fuzzer.number() / fuzzer.scale.max(1.0);
    json!({ "x": fuzzer.number(), "y": fraction, "interval": fuzzer.maybe(Fuzzer::pair) })
}

fn map(fuzzer: &mut Fuzzer) -> Value {
    json!({ "locations": fuzzer.list(location), "links": fuzzer.list(link) })
}

fn location(fuzzer: &mut Fuzzer) -> Value {
    const COMPONENTS: [&str; 5] = ["clients", "cache", "upper_cache", "replica", "leader"];

    let has_coordinates = fuzzer.rng.random_bool(0.98);
    json!({
        "name": fuzzer.text(),
        "coordinates": has_coordinates.then(|| fuzzer.pair()),
        "components": fuzzer.short_list(|fuzzer| fuzzer.one_of(&COMPONENTS).into()),
        "faults": fuzzer.short_list(|fuzzer| fuzzer.text().into()),
        "is_cut_off": fuzzer.flag(),
        "value": fuzzer.maybe(Fuzzer::value),
    })
}

fn link(fuzzer: &mut Fuzzer) -> Value {
    json!({
        "ends": [fuzzer.rng.random_range(0..12), fuzzer.rng.random_range(0..12)],
        "kind": fuzzer.one_of(&["route", "replication", "faulty"]),
    })
}

fn heatmap(fuzzer: &mut Fuzzer) -> Value {
    json!({
        "tone": fuzzer.tone(),
        "rows": fuzzer.list(|fuzzer| fuzzer.text().into()),
        "columns": fuzzer.list(|fuzzer| fuzzer.text().into()),
        "cells": fuzzer.short_list(|fuzzer| fuzzer.list(cell).into()),
    })
}

fn cell(fuzzer: &mut Fuzzer) -> Value {
    json!({
        "value": fuzzer.maybe(Fuzzer::value),
        "remark": fuzzer.text(),
        "is_never": fuzzer.flag(),
        "is_chosen": fuzzer.flag(),
    })
}

fn bars(fuzzer: &mut Fuzzer) -> Value {
    json!({ "tone": fuzzer.tone(), "bars": fuzzer.list(bar) })
}

fn bar(fuzzer: &mut Fuzzer) -> Value {
    json!({ "name": fuzzer.text(), "value": fuzzer.value() })
}

fn table(fuzzer: &mut Fuzzer) -> Value {
    json!({ "headings": fuzzer.short_list(|fuzzer| json!(fuzzer.text())), "rows": fuzzer.list(table_row) })
}

fn table_row(fuzzer: &mut Fuzzer) -> Value {
    json!({ "name": fuzzer.text(), "is_best": fuzzer.flag(), "cells": fuzzer.short_list(table_cell) })
}

fn table_cell(fuzzer: &mut Fuzzer) -> Value {
    let gauge = json!({ "value": fuzzer.number(), "threshold": fuzzer.number() });
    json!({ "text": fuzzer.text(), "fails": fuzzer.flag(), "gauge": gauge })
}

fn lines(fuzzer: &mut Fuzzer) -> Value {
    json!({
        "x": fuzzer.one_of(&["quantile", "seconds_since_write", "seconds_of_trial"]),
        "y": fuzzer.quantity(),
        "series": fuzzer.short_list(|fuzzer| json!({ "text": fuzzer.text(), "tone": fuzzer.tone() })),
        "facets": fuzzer.short_list(facet),
    })
}

fn facet(fuzzer: &mut Fuzzer) -> Value {
    json!({
        "name": fuzzer.text(),
        "bands": fuzzer.list(band),
        "lines": fuzzer.short_list(line),
    })
}

fn band(fuzzer: &mut Fuzzer) -> Value {
    json!({ "name": fuzzer.text(), "from": fuzzer.number(), "to": fuzzer.number() })
}

fn line(fuzzer: &mut Fuzzer) -> Value {
    json!({ "series": fuzzer.rng.random_range(0..12), "samples": fuzzer.curve("x", curve_point) })
}

fn setting(fuzzer: &mut Fuzzer) -> Value {
    json!({
        "name": fuzzer.text(),
        "quantity": fuzzer.quantity(),
        "tone": fuzzer.tone(),
        "limit": fuzzer.maybe(Fuzzer::limit),
        "points": fuzzer.curve("at", setting_point),
    })
}

fn setting_point(fuzzer: &mut Fuzzer) -> Value {
    json!({
        "at": fuzzer.number(),
        "name": fuzzer.text(),
        "value": fuzzer.value(),
        "misses": fuzzer.flag(),
        "is_chosen": fuzzer.flag(),
    })
}

fn trade_off(fuzzer: &mut Fuzzer) -> Value {
    json!({ "x": dimension(fuzzer), "y": dimension(fuzzer), "cases": fuzzer.list(dot) })
}

fn dimension(fuzzer: &mut Fuzzer) -> Value {
    json!({ "name": fuzzer.text(), "quantity": fuzzer.quantity(), "limit": fuzzer.maybe(Fuzzer::limit) })
}

fn dot(fuzzer: &mut Fuzzer) -> Value {
    json!({
        "name": fuzzer.text(),
        "x": fuzzer.value(),
        "y": fuzzer.value(),
        "is_chosen": fuzzer.flag(),
    })
}

fn narrative(fuzzer: &mut Fuzzer) -> Value {
    json!({
        "length": fuzzer.number(),
        "lanes": fuzzer.short_list(lane),
        "steps": fuzzer.curve("at", step),
    })
}

fn lane(fuzzer: &mut Fuzzer) -> Value {
    json!({ "name": fuzzer.text(), "periods": fuzzer.list(period) })
}

fn period(fuzzer: &mut Fuzzer) -> Value {
    json!({
        "from": fuzzer.number(),
        "to": fuzzer.number(),
        "tone": fuzzer.tone(),
        "label": fuzzer.text(),
        "is_stale": fuzzer.flag(),
    })
}

fn step(fuzzer: &mut Fuzzer) -> Value {
    json!({
        "at": fuzzer.number(),
        "time": fuzzer.text(),
        "lane": fuzzer.rng.random_range(0..12),
        "arrow": { "from": fuzzer.rng.random_range(0..12) },
        "tone": fuzzer.tone(),
        "text": fuzzer.text(),
    })
}

fn fit(fuzzer: &mut Fuzzer) -> Value {
    json!({ "pairs": fuzzer.list(fit_pair), "footnote": fuzzer.text() })
}

fn fit_pair(fuzzer: &mut Fuzzer) -> Value {
    json!({
        "name": fuzzer.text(),
        "block": fuzzer.rng.random_range(0..3),
        "measured": fuzzer.value(),
        "predicted": fuzzer.value(),
        "remark": fuzzer.text(),
        "tone": fuzzer.tone(),
    })
}

#[track_caller]
fn fuzz_chart(kind: &str, plot: fn(&mut Fuzzer) -> Value) {
    /// The elements that plotters and our wrapper emit. Any other element means that a label wasn't
    /// escaped.
    const ALLOWED_ELEMENTS: [&str; 10] = [
        "svg", "style", "g", "rect", "circle", "line", "polyline", "polygon", "text", "title",
    ];

    for seed in seeds(150) {
        let mut fuzzer = Fuzzer::new(seed);
        let chart_json = json!({
            "name": "any",
            "title": fuzzer.text(),
            "subtitle": fuzzer.text(),
            "plot": { kind: plot(&mut fuzzer) },
        });
        let chart: Chart = serde_json::from_value(chart_json).unwrap();
        let svg = chart.to_svg();

        assert!(svg.len() < MAX_BYTES, "seed {seed}: {} bytes", svg.len());
        let document = roxmltree::Document::parse(&svg);
        let document = document.unwrap_or_else(|error| panic!("seed {seed}: {error}"));
        for element in document.descendants().filter(roxmltree::Node::is_element) {
            let name = element.tag_name().name();
            assert!(ALLOWED_ELEMENTS.contains(&name), "seed {seed}: <{name}>");
        }
        pictures::assert_labels_fit(&format!("seed {seed}"), &svg);
    }
}

#[test]
fn heatmaps() {
    fuzz_chart("heatmap", heatmap);
}

#[test]
#[ignore = "slow"]
fn maps() {
    fuzz_chart("map", map);
}

#[test]
fn named_bars() {
    fuzz_chart("bars", bars);
}

#[test]
fn tables_with_bars() {
    fuzz_chart("table", table);
}

#[test]
#[ignore = "slow"]
fn line_charts() {
    fuzz_chart("lines", lines);
}

#[test]
#[ignore = "slow"]
fn metric_by_setting() {
    fuzz_chart("setting", setting);
}

#[test]
#[ignore = "slow"]
fn trade_offs() {
    fuzz_chart("trade_off", trade_off);
}

#[test]
#[ignore = "slow"]
fn narratives() {
    fuzz_chart("story", narrative);
}

#[test]
#[ignore = "slow"]
fn measured_and_predicted() {
    fuzz_chart("fit", fit);
}
