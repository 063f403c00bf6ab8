//! The last chart against the published results and the presets, and the way on from there.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::engine::{self, Cost};
use super::stored::TTLS;
use super::{DESK, PHONE, Page};

const CACHE_LESSONS: [&str; 4] = [
    "05-what-a-ttl-costs",
    "06-which-ttl",
    "07-do-tiers-add",
    "10-ttl-purge-or-both",
];

/// The chart as a reader sees it: the values of all points, taken from the labels of the ticks.
const READ_THE_CHART: &str = "
    function valueOn(axis, coordinate, position) {
      const ticks = [...byId(axis).querySelectorAll('.tick')].map((tick) => ({
        at: Number(tick.querySelector('line').getAttribute(coordinate)),
        value: parseFloat(tick.textContent),
      }));
      ticks.sort((a, b) => Math.abs(a.at - position) - Math.abs(b.at - position));
      const [near, next] = ticks;
      return interpolate(near.value, next.value, (position - near.at) / (next.at - near.at));
    }

    const points = {};
    for (const mark of document.querySelectorAll('.system, #yours')) {
      const { cx, cy } = mark.querySelector('circle');
      points[mark.id] = {
        ms: valueOn('ms-axis', 'x1', cx.baseVal.value),
        stale: valueOn('stale-axis', 'y1', cy.baseVal.value) / 100,
      };
    }
    return points;";

/// The boxes of all visible words of the chart.
const TEXT_BOXES: &str = "
    const texts = [...document.querySelectorAll('#field text')];
    return texts.filter((text) => text.checkVisibility()).map((text) => {
      const { x, y, width, height } = text.getBBox();
      return { words: text.textContent, x, y, width, height };
    });";

#[derive(Debug, Deserialize)]
struct TextBox {
    words: String,
    x: f64,
    y: f64,
    width: f64,
    height: f64,
}

impl TextBox {
    fn overlaps(&self, other: &TextBox) -> bool {
        let across = self.x < other.x + other.width && other.x < self.x + self.width;
        let down = self.y < other.y + other.height && other.y < self.y + self.height;
        across && down
    }
}

#[track_caller]
fn assert_same_point(read: Cost, expected: Cost) {
    let is_same =
        (read.ms - expected.ms).abs() < 0.01 && (read.stale - expected.stale).abs() < 1e-4;
    assert!(is_same, "{read:?} instead of {expected:?}");
}

/// The header gives both figures, rounded to whole numbers.
#[track_caller]
fn assert_says_cost(page: &Page, cost: Cost) {
    let old = (100.0 * cost.stale).round();
    let wait = cost.ms.round();
    page.says(&format!(
        "{old} % of answers are old, and readers wait {wait} ms on average."
    ));
}

/// Expected: the published results.
#[test]
#[ignore = "needs Chromium"]
fn the_scales_give_the_published_figures_of_each_system() {
    let published = engine::published_costs();

    for (screen, systems) in [(DESK, 15), (PHONE, 7)] {
        let page = Page::open("#you", screen);
        assert!(page.count("#ms-axis .tick") >= 4 && page.count("#stale-axis .tick") >= 4);

        let mut points: BTreeMap<String, Cost> = page.result(READ_THE_CHART);
        points.remove("yours");
        assert_eq!(points.len(), systems);
        for (preset, point) in points {
            assert_same_point(point, published[&preset]);
            page.activate(&preset);
            assert_says_cost(&page, published[&preset]);
        }
        page.assert_quiet();
    }
}

/// Expected: the presets. Of the compared systems, only `workers-kv` is a cache without purges,
/// and its TTL is 60 s. A system that is like the player's must also have nearly the same figures.
#[test]
#[ignore = "needs Chromium"]
fn only_a_system_with_the_same_cache_is_like_yours() {
    let page = Page::open("#you", DESK);

    for (index, ttl) in TTLS.into_iter().enumerate() {
        page.set_ttl(ttl);
        let yours: Cost = page.value(&format!("STORED.yours[{index}]"));
        let points: BTreeMap<String, Cost> = page.result(READ_THE_CHART);
        assert_same_point(points["yours"], yours);
        assert_says_cost(&page, yours);

        if ttl != 60 {
            page.says(match ttl {
                0 => "Near etcd, but built differently.",
                _ => "Your store among real systems",
            });
            page.shows("#goals", "Goal: work like a real system");
            assert_eq!(page.count(".system.like"), 0);
            continue;
        }

        page.says("You built something like Workers KV.");
        page.shows("#goals", "Done: work like a real system");
        assert_eq!(page.count("#workers-kv.like"), 1);
        let real = points["workers-kv"];
        let is_near = (real.ms / yours.ms - 1.0).abs() < 0.15
            && (real.stale / yours.stale - 1.0).abs() < 0.15;
        assert!(is_near, "{real:?} and {yours:?}");
    }
}

#[test]
#[ignore = "needs Chromium"]
fn words_of_the_chart_are_on_the_screen_and_apart() {
    for screen in [DESK, PHONE] {
        let page = Page::open("#you", screen);
        for ttl in TTLS {
            page.set_ttl(ttl);
            let boxes: Vec<TextBox> = page.result(TEXT_BOXES);
            if screen.width == PHONE.width {
                assert_eq!(page.count(".system .crowded"), 0, "no name at {ttl} s");
            }

            for (index, text) in boxes.iter().enumerate() {
                let context = format!("{} at {ttl} s on {screen:?}", text.words);
                let is_inside = text.x >= 0.0 && text.x + text.width <= f64::from(screen.width);
                assert!(is_inside, "{context}");

                let covered = boxes[..index].iter().find(|other| text.overlaps(other));
                assert!(covered.is_none(), "{context} covers {covered:?}");
            }
        }
    }
}

#[test]
#[ignore = "needs Chromium"]
fn the_ending_names_edgelag_and_leads_to_the_lessons_about_caches() {
    let page = Page::open("#end", PHONE);
    page.shows("#ending", "part of edgelag");
    page.shows("#ending", "For the lessons, run edgelag play.");
    assert_eq!(page.count("#next-lessons a"), 0);

    let _served = page.serve("#end");
    assert_eq!(page.text("#without-playground"), "");
    assert_eq!(page.count("#first-lesson[href$='#01-how-eventual']"), 1);
    let links: Vec<String> =
        page.value("[...document.querySelectorAll('#next-lessons a')].map((link) => link.hash)");
    assert_eq!(links, CACHE_LESSONS.map(|name| format!("#{name}")));

    page.browser.click("#next-lessons a");
    let first = CACHE_LESSONS[0];
    let lessons = edgelag_playground::lessons();
    let lesson = lessons.iter().find(|lesson| lesson.name == first).unwrap();
    page.browser.wait_for(&format!(
        "location.pathname === '/playground' && document.body.innerText.includes({:?})",
        lesson.title
    ));
}
