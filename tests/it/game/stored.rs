//! Checks that `stored.json`, the simulation data embedded in the game page, is up to date.

use edgelag_test_support::repository::assert_generated;

use super::engine;

#[test]
#[ignore = "slow"]
fn embedded_data_matches_simulator() {
    let reads = serde_json::to_string(&engine::read_times()).unwrap();
    let json = format!("{{\n\"reads\": {reads}\n}}\n");
    assert_generated("src/teach/pages/game/stored.json", &json);
}
