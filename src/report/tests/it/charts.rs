//! Charts hold for any data that `run.json` can have: they are drawn without a panic, in bounded
//! size, as valid XML, and their texts stay on the picture and apart.

use rand::rngs::Xoshiro256PlusPlus;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use edgelag_report::Chart;
use edgelag_test_support::pictures;

/// Numbers at which scales, ticks and divisions tend to break.
const AWKWARD_NUMBERS: [f64; 12] = [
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

const AWKWARD_TEXTS: [&str; 12] = [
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

/// More than this would mean that the drawing grows with the data.
const MAX_BYTES: usize = 1 << 20;

/// Draws the data of charts.
struct Data {
    rng: Xoshiro256PlusPlus,
    /// The size of ordinary numbers.
    scale: f64,
    /// The share of the numbers that are awkward.
    awkward: f64,
    /// Whether all ordinary numbers are the same.
    is_constant: bool,
}

impl Data {
    fn new(seed: u64) -> Data {
        let mut rng = Xoshiro256PlusPlus::seed_from_u64(seed);
        Data {
            scale: 10_f64.powi(rng.random_range(-6..=7)),
            awkward: *[0.0, 0.1, 1.0].choose(&mut rng).unwrap(),
            is_constant: rng.random_bool(0.2),
            rng,
        }
    }

    fn number(&mut self) -> f64 {
        if self.rng.random_bool(self.awkward) {
            *AWKWARD_NUMBERS.choose(&mut self.rng).unwrap()
        } else if self.is_constant {
            self.scale
        } else {
            self.scale * self.rng.random::<f64>().powi(3)
        }
    }

    fn text(&mut self) -> &'static str {
        AWKWARD_TEXTS.choose(&mut self.rng).unwrap()
    }

    fn flag(&mut self) -> bool {
        self.rng.random()
    }

    fn one_of(&mut self, words: &[&'static str]) -> &'static str {
        words.choose(&mut self.rng).unwrap()
    }

    fn list(&mut self, item: fn(&mut Data) -> Value) -> Vec<Value> {
        self.list_of_one_of(&[0, 1, 2, 3, 8, 17, 300], item)
    }

    /// For lists whose items have lists.
    fn short_list(&mut self, item: fn(&mut Data) -> Value) -> Vec<Value> {
        self.list_of_one_of(&[0, 1, 2, 4, 9], item)
    }

    fn list_of_one_of(&mut self, lengths: &[usize], item: fn(&mut Data) -> Value) -> Vec<Value> {
        let length = *lengths.choose(&mut self.rng).unwrap();
        (0..length).map(|_| item(self)).collect()
    }

    /// Half of the time in the order of a key, as edgelag would write it.
    fn curve(&mut self, key: &str, item: fn(&mut Data) -> Value) -> Vec<Value> {
        let mut items = self.list(item);
        if self.flag() {
            let at = |item: &Value| item[key].as_f64().unwrap();
            items.sort_by(|a, b| at(a).total_cmp(&at(b)));
        }
        items
    }

    fn maybe(&mut self, item: fn(&mut Data) -> Value) -> Value {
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

    /// Without a number, it is infinite.
    fn value(&mut self) -> Value {
        let number = self.maybe(|data| data.number().into());
        json!({
            "number": number,
            "is_at_least": self.flag(),
            "text": self.text(),
            "interval": self.text(),
            "bounds": self.maybe(Data::pair),
        })
    }

    fn pair(&mut self) -> Value {
        json!([self.number(), self.number()])
    }

    fn limit(&mut self) -> Value {
        json!({ "at": self.number(), "is_minimum": self.flag(), "label": self.text() })
    }
}

/// A point of a curve of shares, with its interval.
fn curve_point(data: &mut Data) -> Value {
    let share = data.number() / data.scale.max(1.0);
    json!({ "x": data.number(), "y": share, "interval": data.maybe(Data::pair) })
}

fn map(data: &mut Data) -> Value {
    json!({ "locations": data.list(location), "links": data.list(link) })
}

fn location(data: &mut Data) -> Value {
    const COMPONENTS: [&str; 5] = ["clients", "cache", "upper_cache", "replica", "leader"];

    let has_coordinates = data.rng.random_bool(0.98);
    json!({
        "name": data.text(),
        "coordinates": has_coordinates.then(|| data.pair()),
        "components": data.short_list(|data| data.one_of(&COMPONENTS).into()),
        "faults": data.short_list(|data| data.text().into()),
        "is_cut_off": data.flag(),
        "value": data.maybe(Data::value),
    })
}

fn link(data: &mut Data) -> Value {
    json!({
        "ends": [data.rng.random_range(0..12), data.rng.random_range(0..12)],
        "kind": data.one_of(&["route", "replication", "faulty"]),
    })
}

fn heatmap(data: &mut Data) -> Value {
    json!({
        "tone": data.tone(),
        "rows": data.list(|data| data.text().into()),
        "columns": data.list(|data| data.text().into()),
        "cells": data.short_list(|data| data.list(cell).into()),
    })
}

fn cell(data: &mut Data) -> Value {
    json!({
        "value": data.maybe(Data::value),
        "remark": data.text(),
        "is_never": data.flag(),
        "is_chosen": data.flag(),
    })
}

fn bars(data: &mut Data) -> Value {
    json!({ "tone": data.tone(), "bars": data.list(bar) })
}

fn bar(data: &mut Data) -> Value {
    json!({ "name": data.text(), "value": data.value() })
}

fn table(data: &mut Data) -> Value {
    json!({ "headings": data.short_list(|data| json!(data.text())), "rows": data.list(table_row) })
}

fn table_row(data: &mut Data) -> Value {
    json!({ "name": data.text(), "is_best": data.flag(), "cells": data.short_list(table_cell) })
}

fn table_cell(data: &mut Data) -> Value {
    let gauge = json!({ "value": data.number(), "threshold": data.number() });
    json!({ "text": data.text(), "fails": data.flag(), "gauge": gauge })
}

fn lines(data: &mut Data) -> Value {
    json!({
        "x": data.one_of(&["quantile", "seconds_since_write", "seconds_of_trial"]),
        "y": data.quantity(),
        "series": data.short_list(|data| json!({ "text": data.text(), "tone": data.tone() })),
        "facets": data.short_list(facet),
    })
}

fn facet(data: &mut Data) -> Value {
    json!({
        "name": data.text(),
        "incidents": data.list(Data::pair),
        "lines": data.short_list(line),
    })
}

fn line(data: &mut Data) -> Value {
    json!({ "series": data.rng.random_range(0..12), "samples": data.curve("x", curve_point) })
}

fn setting(data: &mut Data) -> Value {
    json!({
        "name": data.text(),
        "quantity": data.quantity(),
        "tone": data.tone(),
        "limit": data.maybe(Data::limit),
        "points": data.curve("at", setting_point),
    })
}

fn setting_point(data: &mut Data) -> Value {
    json!({
        "at": data.number(),
        "name": data.text(),
        "value": data.value(),
        "misses": data.flag(),
        "is_chosen": data.flag(),
    })
}

fn trade_off(data: &mut Data) -> Value {
    json!({ "x": dimension(data), "y": dimension(data), "cases": data.list(dot) })
}

fn dimension(data: &mut Data) -> Value {
    json!({ "name": data.text(), "quantity": data.quantity(), "limit": data.maybe(Data::limit) })
}

fn dot(data: &mut Data) -> Value {
    json!({
        "name": data.text(),
        "x": data.value(),
        "y": data.value(),
        "is_chosen": data.flag(),
    })
}

fn story(data: &mut Data) -> Value {
    json!({
        "length": data.number(),
        "lanes": data.short_list(lane),
        "steps": data.curve("at", step),
    })
}

fn lane(data: &mut Data) -> Value {
    json!({ "name": data.text(), "periods": data.list(period) })
}

fn period(data: &mut Data) -> Value {
    json!({
        "from": data.number(),
        "to": data.number(),
        "tone": data.tone(),
        "label": data.text(),
        "is_stale": data.flag(),
    })
}

fn step(data: &mut Data) -> Value {
    json!({
        "at": data.number(),
        "time": data.text(),
        "lane": data.rng.random_range(0..12),
        "arrow": { "from": data.rng.random_range(0..12) },
        "tone": data.tone(),
        "text": data.text(),
    })
}

fn fit(data: &mut Data) -> Value {
    json!({ "pairs": data.list(fit_pair), "footnote": data.text() })
}

fn fit_pair(data: &mut Data) -> Value {
    json!({
        "name": data.text(),
        "block": data.rng.random_range(0..3),
        "measured": data.value(),
        "predicted": data.value(),
        "remark": data.text(),
        "tone": data.tone(),
    })
}

#[track_caller]
fn assert_holds_for_any_data(kind: &str, plot: fn(&mut Data) -> Value) {
    /// Those that plotters and the wrapper write. A name that became markup would add another.
    const ELEMENTS: [&str; 10] = [
        "svg", "style", "g", "rect", "circle", "line", "polyline", "polygon", "text", "title",
    ];

    for seed in 0..150 {
        let mut data = Data::new(seed);
        let stored = json!({
            "name": "any",
            "title": data.text(),
            "subtitle": data.text(),
            "plot": { kind: plot(&mut data) },
        });
        let chart: Chart = serde_json::from_value(stored).unwrap();
        let svg = chart.to_svg();

        assert!(svg.len() < MAX_BYTES, "seed {seed}: {} bytes", svg.len());
        let document = roxmltree::Document::parse(&svg);
        let document = document.unwrap_or_else(|error| panic!("seed {seed}: {error}"));
        for element in document.descendants().filter(roxmltree::Node::is_element) {
            let name = element.tag_name().name();
            assert!(ELEMENTS.contains(&name), "seed {seed}: <{name}>");
        }
        pictures::assert_texts_have_room(&format!("seed {seed}"), &svg);
    }
}

#[test]
fn heatmaps() {
    assert_holds_for_any_data("heatmap", heatmap);
}

#[test]
#[ignore = "slow"]
fn maps() {
    assert_holds_for_any_data("map", map);
}

#[test]
fn named_bars() {
    assert_holds_for_any_data("bars", bars);
}

#[test]
fn tables_with_bars() {
    assert_holds_for_any_data("table", table);
}

#[test]
#[ignore = "slow"]
fn line_charts() {
    assert_holds_for_any_data("lines", lines);
}

#[test]
#[ignore = "slow"]
fn a_metric_over_a_setting() {
    assert_holds_for_any_data("setting", setting);
}

#[test]
#[ignore = "slow"]
fn trade_offs() {
    assert_holds_for_any_data("trade_off", trade_off);
}

#[test]
#[ignore = "slow"]
fn stories() {
    assert_holds_for_any_data("story", story);
}

#[test]
#[ignore = "slow"]
fn measured_and_predicted() {
    assert_holds_for_any_data("fit", fit);
}
