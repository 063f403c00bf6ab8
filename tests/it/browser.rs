//! The pages of edgelag in a real browser.

mod catch;
pub(crate) mod driver;
mod lessons;
mod numbers;
mod playback;
mod playground;
mod presentation;
mod report;

use driver::Screen;

const DESK: Screen = Screen {
    width: 1440,
    height: 900,
    is_dark: false,
};
