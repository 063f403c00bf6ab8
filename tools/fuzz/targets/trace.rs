//! Fuzzes trace parsing and replay for all formats. The first input byte selects the parser
//! settings.

#![no_main]

mod trial;

use edgelag_fuzz_support::Input;

const SETTINGS: [&str; 4] = [
    "",
    ", resolution = '1s'",
    ", unit = 'ms'",
    ", header = false, columns = { time = 1, key = 2, size = 4, operation = 6, ttl = 7 }",
];

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    let Some((&selector, trace)) = input.split_first() else {
        return;
    };

    let settings = SETTINGS[usize::from(selector) % SETTINGS.len()];
    let scenario = format!(
        "duration = '1h'\n\
         skip_bad_rows = true\n\
         [namespace.kv]\n\
         replicas = ['IAD', 'FRA']\n\
         replication.quorum = {{ r = 1, w = 1 }}\n\
         cache.edge.ttl = '60s'\n\
         [client.users]\n\
         at = ['FRA', 'IAD', 'LAX', 'SEA', 'SJC']\n\
         namespace = 'kv'\n\
         trace = {{ file = 'trace'{settings} }}"
    );
    trial::check_and_run(&Input {
        text: scenario.into_bytes(),
        files: [("trace".to_owned(), trace.to_vec())].into(),
    });
});
