//! The results of the engine that the page contains: `stored.json` must be what the engine gives
//! today.

use edgelag_test_support::repository::assert_generated;

use super::engine;

#[test]
#[ignore = "slow"]
fn embedded_data_matches_simulator() {
    let reads = serde_json::to_string(&engine::read_times()).unwrap();
    let json = format!("{{\n\"reads\": {reads}\n}}\n");
    assert_generated("src/teach/pages/game/stored.json", &json);
}
