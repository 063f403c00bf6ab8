//! The page opens with little, and the rest is a click away.

use super::{ENTER, FINISHED, Playground, TAB};

#[test]
#[ignore = "needs Chromium"]
fn the_page_opens_with_a_few_scenarios_and_one_slider() {
    let page = Playground::open();
    assert!((4..=6).contains(&page.visible("[data-name]")));
    assert_eq!(page.visible("input"), 1);
    assert_eq!(page.visible("select, textarea, .world"), 0);
    assert_eq!(page.text("[aria-current=true]"), page.text("#title"));
}

/// Only with the keyboard.
#[test]
#[ignore = "needs Chromium"]
fn a_search_finds_a_system() {
    let page = Playground::open();
    let has_focus = |id: &str| page.eval("document.activeElement.id") == id;
    for _ in 0..10 {
        if !has_focus("browse") {
            page.browser.press(TAB);
        }
    }
    assert!(has_focus("browse"));

    page.browser.press(ENTER);
    assert!(has_focus("search"));
    assert!(page.visible("#groups summary") >= 4);
    assert_eq!(page.visible("#groups button"), 0);

    page.browser.press("failover postgres");
    assert_eq!(page.text("#found"), "1 scenario found");
    page.browser.press(ENTER);
    page.browser.wait_for(&format!(
        "location.hash === '#postgres-failover' && {FINISHED}"
    ));
    assert!(has_focus("browse"));
    assert_eq!(page.visible("dialog"), 0);
    page.assert_silent();
}
