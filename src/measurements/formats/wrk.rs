//! `wrk --latency`: <https://github.com/wg/wrk>.

use crate::{Input, Measured};

pub(crate) fn read(input: &Input) -> Option<Measured> {
    (input.text.starts_with("Running ") && input.text.contains("Thread Stats")).then_some(())?;
    let quantile = |share: &str| {
        let line = input
            .text
            .lines()
            .find(|line| line.trim_start().starts_with(share));
        line.and_then(|line| line.split_whitespace().nth(1))
            .unwrap_or("unknown")
    };
    let mut measured = Measured::default();
    measured.note(format!(
        "wrk adds invented samples for each time above twice the mean, so its p99 ({}) is not a \
         measured one, and its p50 ({}) is an upper bound. Its times are left out; use those of \
         the server, of wrk2 or of k6",
        quantile("99%"),
        quantile("50%")
    ));
    Some(measured)
}
