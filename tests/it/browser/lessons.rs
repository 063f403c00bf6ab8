//! Lessons in the playground. The expected events are those of the lessons' texts, which
//! `tests/it/lessons.rs` checks.

use super::DESK;
use super::driver::Browser;
use super::playground::{FINISHED, Served};
use crate::edgelag::Folder;

/// Opens a lesson, answers its question with a number or the first option, and waits for the map.
fn predict(browser: &Browser, served: &Served, lesson: &str, number: &str) {
    browser.open_address("about:blank", DESK);
    browser.open_address(&format!("{}#{lesson}", served.address), DESK);
    browser.wait_for("document.querySelector('#prediction')");
    browser.click("#prediction input");
    browser.press(number);
    // The end of the run must not clear the answer.
    browser.wait_for(FINISHED);
    assert_eq!(
        browser.eval("return document.querySelector('#prediction').checkValidity()"),
        true
    );
    browser.click("#prediction button");
    browser.wait_for("document.querySelector('.world')");
}

fn text(browser: &Browser, selector: &str) -> String {
    browser.wait_for(&format!("document.querySelector({selector:?})"));
    let text = browser.eval(&format!(
        "return document.querySelector({selector:?}).textContent"
    ));
    text.as_str().expect("it is text").to_owned()
}

/// The map shows the event that the lesson describes, and the explanation names the same cities.
#[test]
#[ignore = "needs Chromium"]
fn the_map_shows_the_event_of_the_lesson() {
    let browser = Browser::start();
    let served = Served::start(Folder::empty().edgelag("play --address 127.0.0.1:0"));
    for (lesson, number, event) in [
        (
            "04-strict-quorum",
            "",
            "Berlin reads version 17, but 17.5 ms earlier it read version 18",
        ),
        (
            "09-vanishing-likes",
            "50",
            "had read version 3, so it overwrites version 4",
        ),
        (
            "07-do-tiers-add",
            "60",
            "Marseille reads version 7, although a newer one committed 114 s earlier",
        ),
    ] {
        predict(&browser, &served, lesson, number);
        let caption = text(&browser, ".caption");
        assert!(caption.contains(event), "{lesson}: {caption}");
    }
    assert_eq!(text(&browser, ".bars"), "You60 sSimulation117 s");
    browser.click(".caption .why");
    text(&browser, "#why p");
    let why = text(&browser, "#why");
    assert!(
        why.contains("in Marseille") && !why.contains("MRS"),
        "{why}"
    );
    assert_eq!(browser.console(), Vec::<String>::new());
}

/// Lesson 6 simulates the predicted TTL: 0.26 % for 20 s, by the formula in its notes. No warning
/// solves lesson 11.
#[test]
#[ignore = "needs Chromium"]
fn answers_are_simulated_and_not_given_away() {
    let browser = Browser::start();
    let served = Served::start(Folder::empty().edgelag("play --address 127.0.0.1:0"));
    predict(&browser, &served, "06-which-ttl", "20");
    let formula = text(&browser, ".own .theory");
    assert!(formula.contains("0.26"), "{formula}");
    predict(&browser, &served, "11-partition", "");
    assert_eq!(text(&browser, "#warnings"), "");
}
