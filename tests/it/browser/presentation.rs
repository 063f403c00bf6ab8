//! A lesson for a projector, with the keys of a presenter.

use serde_json::{Value, json};

use super::DESK;
use super::driver::Browser;
use super::playground::Served;
use crate::edgelag::Folder;

/// WebDriver, 17.4.2.
const PAGE_UP: &str = "\u{E00E}";
const PAGE_DOWN: &str = "\u{E00F}";
const RIGHT: &str = "\u{E014}";
const ESCAPE: &str = "\u{E00C}";
const ENTER: &str = "\u{E007}";

/// The names of the visible parts of the lesson, and `top` for the header of the page.
fn visible(browser: &Browser) -> Value {
    browser.eval(
        "return [...document.querySelectorAll('#top, [data-part]')]
            .filter((part) => part.checkVisibility())
            .map((part) => part.dataset.part ?? part.id);",
    )
}

/// Each step shows one part. The prediction of the class stands beside the answer.
#[test]
#[ignore = "needs Chromium"]
fn a_lesson_is_presented_step_by_step() {
    let browser = Browser::start();
    let served = Served::start(Folder::empty().edgelag("play --address 127.0.0.1:0"));
    let address = format!("{}#05-what-a-ttl-costs&present", served.address);
    browser.open_address(&address, DESK);
    browser.wait_for("document.querySelector('.presenting .present')");
    assert_eq!(visible(&browser), json!(["story"]));

    browser.press(PAGE_DOWN);
    assert_eq!(visible(&browser), json!(["question"]));
    browser.click("#prediction input");
    browser.press(&format!("20{ENTER}"));
    browser.wait_for("document.querySelector('[data-grade]')");
    assert_eq!(visible(&browser), json!(["result"]));
    let text = browser.eval("return document.querySelector('.present').innerText");
    let text = text.as_str().expect("it is text").replace('\u{a0}', " ");
    assert!(text.starts_with("66 %") && text.contains("20 %"), "{text}");

    browser.press(PAGE_DOWN);
    assert_eq!(visible(&browser), json!(["finding"]));
    browser.press(PAGE_DOWN);
    browser.wait_for("document.querySelector('.world')");
    assert_eq!(visible(&browser), json!(["world"]));
    browser.press(RIGHT);
    assert_eq!(visible(&browser), json!(["task"]));

    // The summary follows, although nobody has solved the task.
    browser.press(RIGHT);
    assert_eq!(visible(&browser), json!(["summary"]));
    browser.press(PAGE_UP);
    browser.wait_for("location.hash === '#05-what-a-ttl-costs&present=6'");

    browser.press(ESCAPE);
    assert_eq!(
        visible(&browser),
        json!([
            "top", "story", "question", "result", "finding", "world", "task"
        ])
    );
    browser.wait_for("location.hash === '#05-what-a-ttl-costs'");
    assert_eq!(browser.console(), Vec::<String>::new());
}
