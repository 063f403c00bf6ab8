//! The page on a phone, and in the dark.

use serde_json::json;

use super::{Playground, RIGHT};
use crate::browser::driver::Screen;

const PHONE: Screen = Screen {
    width: 390,
    height: 844,
    is_dark: true,
};

/// Returns the elements that leave the screen, or whose content is wider than they are.
const CUT_ELEMENTS: &str = "
    const isCut = (element) => {
      const { left, right } = element.getBoundingClientRect();
      const clips = getComputedStyle(element).overflowX !== 'visible';
      return left < -1 || right > 391 || (clips && element.scrollWidth > element.clientWidth + 1);
    };
    return [...document.querySelectorAll('html, body *:not(svg *, .skip)')]
      .filter((element) => element.checkVisibility() && isCut(element))
      .map((element) => element.outerHTML.slice(0, 100));";

impl Playground {
    #[track_caller]
    fn assert_nothing_is_cut(&self) {
        let title = self.text("#title");
        assert_eq!(self.browser.eval(CUT_ELEMENTS), json!([]), "{title}");
    }

    fn is_on_screen(&self, selector: &str) -> bool {
        let frame = self.eval(&format!(
            "document.querySelector({selector:?}).getBoundingClientRect().toJSON()"
        ));
        let edge = |name: &str| frame[name].as_f64().expect("it is a number");
        edge("top") >= 0.0 && edge("bottom") <= f64::from(PHONE.height)
    }
}

#[test]
#[ignore = "needs Chromium"]
fn a_phone_shows_slider_and_answer_together() {
    let page = Playground::open_on(PHONE);
    for name in ["quorum", "replica", "deployment", "failover", "cache"] {
        page.go_to(name);
        assert!(page.is_on_screen("[type=range]"), "{name}");
        assert!(page.is_on_screen("#answer h1"), "{name}");
        page.assert_nothing_is_cut();
    }

    page.browser.click("#controls summary");
    page.eval("scrollTo(0, 0)");
    assert!(page.is_on_screen("#answer h1"));
}

/// Arrow keys lead from tab to tab.
#[test]
#[ignore = "needs Chromium"]
fn no_panel_is_cut_on_a_phone() {
    let page = Playground::open_on(PHONE);
    page.browser.click("#charts-tab");
    for content in ["#values .chart", "#world .map", "#text textarea"] {
        page.browser.press(RIGHT);
        page.browser.until(content, || page.visible(content) > 0);
        page.assert_nothing_is_cut();
    }

    // Its answer has tiles, and its table many columns.
    page.go_to("partition");
    page.eval("document.querySelectorAll('details').forEach((fold) => (fold.open = true))");
    page.assert_nothing_is_cut();

    page.browser.click("#browse");
    page.browser.press("e");
    page.assert_nothing_is_cut();
    page.assert_silent();
}

/// Charts obey the switch of the page, although the system stays light.
#[test]
#[ignore = "needs Chromium"]
fn charts_follow_the_switch_of_themes() {
    let page = Playground::open();
    let ink = "getComputedStyle(document.querySelector('.chart text[fill=\"#1F2328\"]')).fill";
    assert_eq!(page.eval(ink), "rgb(31, 35, 40)");

    page.browser.click("#theme");
    assert_eq!(page.eval(ink), "rgb(232, 234, 237)");
    page.assert_silent();
}
