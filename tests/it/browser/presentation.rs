//! A lesson for a projector, with the keys of a presenter.

use serde_json::{Value, json};

use super::DESK;
use super::driver::Browser;
use super::playground::{FINISHED, Served};
use crate::edgelag::Folder;

/// WebDriver, 17.4.2.
const PAGE_UP: &str = "\u{E00E}";
const PAGE_DOWN: &str = "\u{E00F}";
const RIGHT: &str = "\u{E014}";
const ESCAPE: &str = "\u{E00C}";

/// The visible parts of the page, by their selectors.
fn visible(browser: &Browser) -> Value {
    browser.eval(
        "const parts = ['#top', '#title', '#prediction', '.found li', '.world', '#controls', '#solved'];
         return parts.filter((part) => document.querySelector(part)?.getClientRects().length > 0);",
    )
}

/// Each step shows its parts. The prediction of the class stands beside the result and the formula.
#[test]
#[ignore = "needs Chromium"]
fn a_lesson_is_presented_step_by_step() {
    let browser = Browser::start();
    let served = Served::start(Folder::empty().edgelag("play --address 127.0.0.1:0"));
    browser.open_address(
        &format!("{}#05-what-a-ttl-costs&present", served.address),
        DESK,
    );
    browser.wait_for(FINISHED);
    assert_eq!(visible(&browser), json!(["#title"]));
    browser.press(PAGE_DOWN);
    assert_eq!(visible(&browser), json!(["#prediction"]));
    browser.click("#prediction input");
    browser.press("20\u{E007}");
    browser.wait_for("document.querySelector('.found b')");
    assert_eq!(visible(&browser), json!([".found li"]));
    let text = browser.eval("return document.querySelector('[data-part=result]').innerText");
    let text = text.as_str().expect("it is text");
    // The right answer of the lesson is 66 %, by simulation and by formula.
    assert!(
        text.contains("20 %") && text.matches("66.").count() == 2,
        "{text}"
    );
    browser.press(&PAGE_DOWN.repeat(2));
    browser.wait_for("document.querySelector('.world')");
    assert_eq!(visible(&browser), json!([".world"]));
    browser.press(RIGHT);
    assert_eq!(visible(&browser), json!(["#controls"]));
    browser.press(RIGHT);
    assert_eq!(visible(&browser), json!(["#solved"]));
    browser.press(PAGE_UP);
    assert_eq!(
        browser.eval("return location.hash"),
        "#05-what-a-ttl-costs&present=6"
    );
    browser.press(ESCAPE);
    assert_eq!(
        visible(&browser),
        json!(["#top", "#title", ".found li", ".world", "#controls"])
    );
    assert_eq!(browser.eval("return location.hash"), "#05-what-a-ttl-costs");
    assert_eq!(browser.console(), Vec::<String>::new());
}
