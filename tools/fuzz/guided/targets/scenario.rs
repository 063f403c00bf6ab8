//! The text of a scenario. After a zero byte follows the content of the files that it names.

#![no_main]

mod trial;

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    let mut parts = input.splitn(2, |&byte| byte == 0);
    let text = parts.next().unwrap_or_default();
    let file = parts.next().unwrap_or_default();
    trial::check_and_run(text, file);
});
