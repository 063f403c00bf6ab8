//! The results of the engine that the page contains: `stored.json` must be what the engine gives
//! today.

use edgelag_test_support::repository::assert_generated;

use super::engine;

#[test]
#[ignore = "slow"]
fn the_page_contains_what_the_engine_gives() {
    let reads = serde_json::to_string(&engine::read_times()).unwrap();
    let stored = format!("{{\n\"reads\": {reads}\n}}\n");
    assert_generated("src/teach/pages/catch/stored.json", &stored);
}
