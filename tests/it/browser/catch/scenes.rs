//! The whole story with each kind of input. Expected: the words of the design, and the trial that
//! `truth.rs` and `cut.rs` check.

use super::player::{Input, Player, Skip};
use super::{DESK, Motion, PHONE, Page};

/// The true line begins at 1/61 instead of 0, and the sliders have steps of 5 %.
const POINTS_OF_A_GOOD_DRAWING: u32 = 95;

/// With [`Motion::Endless`], the story ends only if each animation can be skipped.
fn play(page: Page, input: Input, skip: Skip) {
    let player = Player { page, input };
    guess_and_tune(&player, skip);
    rewind_and_cut(&player, skip);
    finish_and_share(&player);
    player.page.assert_quiet();
}

fn guess_and_tune(player: &Player, skip: Skip) {
    let page = &player.page;
    player.step("next", "What does Tokyo see?");
    player.step("NRT", "Tokyo still sees the cat!");
    assert_eq!(page.picture_in("NRT"), "cat");

    player.step("next", "Draw how many");
    player.draw_the_true_line();
    player.step_and_skip("next", skip, "a steady rise for one minute!");
    let points: u32 = page.value("parseInt(byId('say').textContent)");
    assert!(points >= POINTS_OF_A_GOOD_DRAWING, "{points}");

    player.step("next", "1 reader in 61 waits");
    player.forget_everything();
    page.says("Everybody waits");
}

fn rewind_and_cut(player: &Player, skip: Skip) {
    let page = &player.page;
    player.step("next", "Tap any cat.");
    player.step_and_skip("NRT", skip, "Why Tokyo? The copies have different ages.");
    assert_eq!(page.count(".story li"), 3);

    player.step("next", "Swipe across a cable");
    player.cut_the_suggested_cable();
    page.says("Tokyo is cut off!");
    player.step_and_skip("next", skip, "Tokyo cannot reach Paris.");
    player.step_and_skip("answer", skip, "Now try the other.");
    assert_eq!(page.picture_in("NRT"), "cat");
    player.step_and_skip("refuse", skip, "CAP");
    assert_eq!(page.picture_in("NRT"), "none");

    player.step("next", "The cable works again.");
    player.step_and_skip("again", skip, "everyone sees the dog");
    assert_eq!(page.count(".city:not([data-picture=dog]), .flying"), 0);
}

fn finish_and_share(player: &Player) {
    let page = &player.page;
    player.step("next", " 0 % of answers are old");
    player.step("next", "You caught the old value.");
    player.step("send", "You caught the old value.");

    // The friend starts at the beginning, and the link has kept the drawing.
    let link: String = page.value("byId('link').value");
    let (_, ending) = link.split_once("catch.html").unwrap();
    page.load(ending);
    page.says("Your friend drew a curve.");
    let points: u32 = page.value("pointsOf(player.friend)");
    assert!(points >= POINTS_OF_A_GOOD_DRAWING, "{points}");
}

#[test]
#[ignore = "needs Chromium"]
fn a_mouse_plays_all_scenes_and_skips_with_the_button() {
    let page = Page::open_with(Motion::Endless, "", DESK);
    play(page, Input::Mouse, Skip::Button);
}

#[test]
#[ignore = "needs Chromium"]
fn a_finger_plays_all_scenes_and_skips_with_a_tap() {
    let page = Page::open_with(Motion::Endless, "", PHONE);
    play(page, Input::Touch, Skip::TapOnPicture);
}

#[test]
#[ignore = "needs Chromium"]
fn a_keyboard_plays_all_scenes_and_skips_with_escape() {
    let page = Page::open_with(Motion::Endless, "", DESK);
    play(page, Input::Keys, Skip::Escape);
}

#[test]
#[ignore = "needs Chromium"]
fn with_reduced_motion_there_is_nothing_to_skip() {
    play(Page::open("", PHONE), Input::Keys, Skip::Button);
}

#[test]
#[ignore = "needs Chromium"]
fn each_scene_has_an_address() {
    let page = Page::open("#constructor/damaged", DESK);
    page.says("This is your picture");

    let scenes = [
        ("ask", "What does Tokyo see?"),
        ("draw", "Draw how many"),
        ("class", "your class"),
        ("rain", "A steady rise for one minute!"),
        ("keep", "60 seconds"),
        ("why", "Tap any cat."),
        ("cable", "Swipe"),
        ("mend", "Tokyo must ask."),
        ("you", "like Workers KV"),
        ("end", "You caught"),
    ];
    for (scene, words) in scenes {
        page.load(&format!("#{scene}"));
        page.says(words);
        // This file has no playground beside it.
        assert_eq!(page.count("#more a"), 0);
    }
    page.assert_quiet();
}

#[test]
#[ignore = "needs Chromium"]
fn each_slider_shows_its_label_and_a_goal() {
    for screen in [DESK, PHONE] {
        let page = Page::open("", screen);
        for scene in ["#keep", "#you"] {
            page.load(scene);
            page.set_ttl(45);
            page.shows("label[for=ttl]", "Cities remember for 45 seconds");
            page.shows("#goals", "Goal: ");
        }
    }
}
