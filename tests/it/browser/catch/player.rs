//! A player with a mouse, a finger or a keyboard.

use super::{Motion, Page};

// Keys of WebDriver.
const TAB: &str = "\u{E004}";
const ENTER: &str = "\u{E007}";
const ESCAPE: &str = "\u{E00C}";
const END: &str = "\u{E010}";
const HOME: &str = "\u{E011}";
const UP: &str = "\u{E013}";

/// More than any scene has of elements that take the focus.
const MOST_TABS: usize = 50;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Input {
    Mouse,
    Touch,
    Keys,
}

/// How a player skips animations.
#[derive(Clone, Copy, Debug)]
pub(super) enum Skip {
    Button,
    TapOnPicture,
    Escape,
}

pub(super) struct Player {
    pub(super) page: Page,
    pub(super) input: Input,
}

/// Pixels in the viewport.
type Point = [i32; 2];

impl Player {
    fn swipe(&self, points: &[Point]) {
        let pointer = match self.input {
            Input::Touch => "touch",
            Input::Mouse | Input::Keys => "mouse",
        };
        self.page.browser.swipe(pointer, points);
    }

    /// The point at a part of the width of an element, and at half its height.
    fn point_on(&self, id: &str, part: f64) -> Point {
        self.page.result(&format!(
            "const box = byId({id:?}).getBoundingClientRect();
             return [box.x + box.width * {part}, box.y + box.height / 2].map(Math.round);"
        ))
    }

    /// `point` is an expression for `[x, y]` in the stage.
    fn point_in_stage(&self, point: &str) -> Point {
        self.page.result(&format!(
            "const [x, y] = {point};
             return [x, y + byId('stage').getBoundingClientRect().top].map(Math.round);"
        ))
    }

    /// Taps an element, or reaches it with Tab and presses Enter.
    #[track_caller]
    pub(super) fn choose(&self, id: &str) {
        if self.input != Input::Keys {
            self.swipe(&[self.point_on(id, 0.5)]);
            return;
        }

        for _ in 0..MOST_TABS {
            if self.page.value::<String>("document.activeElement.id") == id {
                self.page.browser.press(ENTER);
                return;
            }
            self.page.browser.press(TAB);
        }
        panic!("Tab does not reach {id}");
    }

    /// Chooses an element and expects words. Nothing may then be outside the screen.
    #[track_caller]
    pub(super) fn step(&self, id: &str, words: &str) {
        self.choose(id);
        self.sees(words);
    }

    /// Like [`Player::step`], with an animation before the words.
    #[track_caller]
    pub(super) fn step_and_skip(&self, id: &str, skip: Skip, words: &str) {
        self.choose(id);

        if self.page.motion == Motion::Endless {
            self.page.shows("#skip", "Skip");
            assert!(!self.page.text("header").contains(words), "{words}");
            match skip {
                Skip::Button => self.choose("skip"),
                // On a map, that is a city, which must not react.
                Skip::TapOnPicture => self.choose("LOS"),
                Skip::Escape => self.page.browser.press(ESCAPE),
            }
        }
        self.sees(words);
    }

    #[track_caller]
    fn sees(&self, words: &str) {
        self.page.says(words);
        assert_eq!(self.page.text("#skip"), "", "{words}");

        let screen = self.page.screen;
        let size: [u32; 2] = self
            .page
            .value("[document.documentElement.scrollWidth, document.documentElement.scrollHeight]");
        assert_eq!(size, [screen.width, screen.height], "{words}");
    }

    /// Draws a straight line from none now to all after a minute. The page continues it.
    pub(super) fn draw_the_true_line(&self) {
        if self.input == Input::Keys {
            // The sliders are 20 s apart, and have steps of 5 %.
            let sliders = ["", &UP.repeat(7), &UP.repeat(13), END, END, END, END];
            self.page.browser.press(&sliders.join(TAB));
            return;
        }

        let points = [(0, 0.0), (30, 0.5), (60, 1.0)].map(|(time, share)| {
            self.point_in_stage(&format!("[new Chart().x({time}), new Chart().y({share})]"))
        });
        self.swipe(&points);
    }

    /// Moves the slider to its left end. The keyboard expects the focus there.
    pub(super) fn forget_everything(&self) {
        if self.input == Input::Keys {
            self.page.browser.press(HOME);
        } else {
            self.swipe(&[self.point_on("ttl", 0.7), self.point_on("ttl", 0.01)]);
        }
    }

    /// Swipes along the hint. The keyboard expects the focus on that cable.
    pub(super) fn cut_the_suggested_cable(&self) {
        if self.input == Input::Keys {
            self.page.browser.press(ENTER);
            return;
        }

        let ends = ["0", "Number.MAX_SAFE_INTEGER"].map(|length| {
            let end = format!("byId('slash').getPointAtLength({length})");
            self.point_in_stage(&format!("[{end}.x, {end}.y]"))
        });
        self.swipe(&ends);
    }
}
