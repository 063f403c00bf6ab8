//! The whole story with each kind of input. Expected: the words of the design, and the trial that
//! `truth.rs` checks.

use serde_json::json;

use super::{DESK, Page, Screen};

const PHONE: Screen = Screen {
    width: 390,
    height: 844,
    is_dark: true,
};

// Keys of WebDriver.
const TAB: &str = "\u{E004}";
const ENTER: &str = "\u{E007}";
const END: &str = "\u{E010}";
const HOME: &str = "\u{E011}";
const UP: &str = "\u{E013}";

/// A player with "mouse", "touch" or "keys".
struct Player {
    page: Page,
    input: &'static str,
}

impl Player {
    /// Moves the pointer through points, each an expression for `[x, y]` in the stage.
    fn swipe(&self, points: &[&str]) {
        let top = "byId('stage').getBoundingClientRect().top";
        let points = format!(
            "[{}].map(([x, y]) => [Math.round(x), Math.round(y + {top})])",
            points.join(",")
        );
        let points: Vec<[i32; 2]> = serde_json::from_value(self.page.value(&points)).unwrap();
        self.page.browser.swipe(self.input, &points);
    }

    /// Taps an element, or reaches it with Tab and presses Enter.
    #[track_caller]
    fn choose(&self, id: &str) {
        if self.input != "keys" {
            return self.swipe(&[&along(id, 0.5)]);
        }
        let is_reached = (0..40).any(|_| {
            let is_there = self.page.value("document.activeElement.id") == id;
            self.page.browser.press(if is_there { ENTER } else { TAB });
            is_there
        });
        assert!(is_reached, "Tab does not reach {id}");
    }

    /// Chooses an element and waits for words. Nothing may then be wider than the screen.
    #[track_caller]
    fn step(&self, id: &str, words: &str) {
        self.choose(id);
        self.page.says(words);
        assert_eq!(
            self.page.value("document.documentElement.scrollWidth"),
            self.page.screen.width,
            "{words}"
        );
    }

    /// Draws a straight line from none now to all after a minute. The page continues it.
    fn draw(&self) {
        if self.input == "keys" {
            let sliders = [
                String::new(),
                UP.repeat(7),
                UP.repeat(13),
                END.into(),
                END.into(),
                END.into(),
                END.into(),
            ];
            return self.page.browser.press(&sliders.join(TAB));
        }
        let at =
            |time, share| format!("((chart) => [chart.x({time}), chart.y({share})])(new Chart())");
        self.swipe(&[&at(0, 0.0), &at(30, 0.5), &at(60, 1.0)]);
    }

    /// Moves the slider to its left end. The keyboard expects the focus there.
    fn forget_everything(&self) {
        match self.input {
            "keys" => self.page.browser.press(HOME),
            _ => self.swipe(&[&along("ttl", 0.7), &along("ttl", 0.01)]),
        }
    }

    fn cut_singapore_off(&self) {
        let beside =
            |by: i32| format!("[map.cables.SIN.middle[0] + {by}, map.cables.SIN.middle[1] - {by}]");
        match self.input {
            "keys" => self.page.browser.press(ENTER),
            _ => self.swipe(&[&beside(25), &beside(-25)]),
        }
    }
}

/// A point in the stage, at a part of the width of an element.
fn along(id: &str, part: f64) -> String {
    let point = format!(
        "[it.x + it.width * {part}, it.y + it.height / 2 - \
         byId('stage').getBoundingClientRect().top]"
    );
    format!("((it) => {point})(byId({id:?}).getBoundingClientRect())")
}

fn play_with(input: &'static str, screen: Screen) {
    let page = Page::open("", screen);
    let player = Player { page, input };
    let page = &player.page;
    let pictures = |cities: &str| {
        page.value(&format!(
            "{cities}.map((city) => byId(city).dataset.picture)"
        ))
    };
    player.step("next", "What does Tokyo see?");
    player.step("NRT", "Tokyo still sees the cat!");
    player.step("next", "Draw how many");
    player.draw();
    player.step("next", "a straight line!");
    // The true line begins at 1/61 instead of 0, and the sliders have steps of 5 %.
    let points = page.value("parseInt(byId('say').textContent)");
    assert!(
        points.as_u64().is_some_and(|points| points >= 95),
        "{points}"
    );
    player.step("next", "1 reader in 61 waits");
    player.forget_everything();
    page.says("Everybody waits");
    player.step("next", "Tap any cat.");
    player.step("NRT", "Every copy has another age.");
    player.step("next", "Swipe across a cable.");
    player.cut_singapore_off();
    page.says("Cut!");
    player.step("next", "Singapore cannot reach Paris.");
    player.step("answer", "old picture");
    assert_eq!(pictures("['CDG', 'SIN']"), json!(["dog", "cat"]));
    player.step("refuse", "CAP");
    assert_eq!(pictures("['SIN', 'NRT']"), json!(["none", "cat"]));
    player.step("next", "Some still see the cat.");
    assert_eq!(pictures("['SIN', 'NRT']"), json!(["dog", "cat"]));
    player.step("NRT", "Tokyo trusts its copy.");
    player.step("run", "eventually consistent");
    assert_eq!(pictures("CACHES"), json!(vec!["dog"; 9]));
    player.step("next", "0\u{a0}% of answers are old");
    player.step("send", "You built");

    // The friend starts at the beginning, and the link has kept the drawing.
    let link = page.value("byId('link').value");
    page.load(link.as_str().unwrap().split_once("catch.html").unwrap().1);
    page.says("Your friend drew a curve.");
    assert!(
        page.value("pointsOf(player.friend)")
            .as_u64()
            .is_some_and(|points| points >= 95)
    );
    page.assert_quiet();
}

#[test]
#[ignore = "needs Chromium"]
fn a_mouse_plays_all_scenes() {
    play_with("mouse", DESK);
}

#[test]
#[ignore = "needs Chromium"]
fn a_finger_plays_all_scenes() {
    play_with("touch", PHONE);
}

#[test]
#[ignore = "needs Chromium"]
fn a_keyboard_plays_all_scenes() {
    play_with("keys", DESK);
}

#[test]
#[ignore = "needs Chromium"]
fn each_scene_has_an_address() {
    let page = Page::open("#constructor/damaged", DESK);
    page.says("This is you");
    let scenes = [
        ("ask", "What does Tokyo see?"),
        ("draw", "Draw how many"),
        ("rain", "A straight line!"),
        ("keep", "60 seconds"),
        ("why", "Tap any cat."),
        ("cable", "Swipe"),
        ("mend", "Singapore is cut off."),
        ("class", "your class"),
        ("you", "like Workers KV"),
    ];
    for (scene, words) in scenes {
        page.load(&format!("#{scene}"));
        page.says(words);
    }
    // This file has no playground beside it.
    assert_eq!(page.value("document.querySelectorAll('#more a').length"), 0);
    page.assert_quiet();
}
