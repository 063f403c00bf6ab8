//! Error messages for servers, links and client timeouts that are invalid or have no effect.

use super::refused;
use crate::edgelag::SMALL;

/// Expects a single error with this message for the small scenario with additional lines.
#[track_caller]
fn more_says(lines: &str, words: &str) {
    let error = refused(format!("{SMALL}{lines}\n")).stderr();
    let (first, place) = error.split_once('\n').expect("there are several lines");
    assert_eq!(first, format!("error: {words}"), "{lines}");
    assert!(
        place.contains("s.toml:") && place.contains('^'),
        "{lines}: {error}"
    );
    assert_eq!(error.matches("error:").count(), 1, "{lines}: {error}");
}

#[test]
fn invalid_sites() {
    for (lines, words) in [
        (
            "at = \"FRA\"",
            "this site sets no properties of its locations",
        ),
        (
            "at = \"FRE\"\nbandwidth = \"1Gbit/s\"",
            "unknown location `FRE`",
        ),
        (
            "at = \"GRU\"\nbandwidth = \"1Gbit/s\"",
            "`GRU` has no clients, replicas or caches, so this table has no effect",
        ),
        (
            "at = \"FRA\"\nbandwidth = \"0bit/s\"",
            "`bandwidth` must be greater than 0bit/s",
        ),
        (
            "at = \"FRA\"\nservers = 0\nservice.hit = \"1ms\"",
            "`servers` is 0; it must be from 1 to 1000000",
        ),
        (
            "at = \"FRA\"\nqueue = 4\nbandwidth = \"1Gbit/s\"",
            "`queue` has no effect without a service time",
        ),
        (
            "at = \"FRA\"\nservers = 4\nbandwidth = \"1Gbit/s\"",
            "`servers` has no effect without a service time",
        ),
        (
            "at = \"IAD\"\nservice.hit = \"1ms\"",
            "`service.hit` has no effect: these locations have no cache",
        ),
        (
            "at = \"IAD\"\nservice.fill = \"1ms\"\nservice.replica_read = \"1ms\"",
            "`service.fill` has no effect: these locations have no cache",
        ),
    ] {
        more_says(&format!("[site.them]\n{lines}"), words);
    }
}

#[test]
fn invalid_lists() {
    for (of_namespace, of_clients, other) in [
        ("", "sessions.users = 5", "sessions"),
        ("", "token.when_behind = \"wait\"", "token"),
        ("conflicts = \"siblings\"", "", "conflicts"),
        ("quota.requests = \"5/s\"", "", "quota.requests"),
        ("quota.reads = \"5/s\"", "", "quota.reads"),
    ] {
        let text = SMALL
            .replace("cache.edge", &format!("{of_namespace}\ncache.edge"))
            .replace(
                "write = 0.1 }",
                &format!("write = 0.1, list = 0.1 }}\n{of_clients}"),
            );
        let error = refused(text).stderr();
        let problem = format!("error: lists (`mix.list`) cannot be combined with `{other}`\n");
        assert!(error.contains(&problem), "{error}");
    }
}

#[test]
fn invalid_clients() {
    for (lines, words) in [
        (
            "keys.shuffled = true",
            "`shuffled` has no effect: all keys are equally popular",
        ),
        (
            "write_keys.popularity.zipf = 21",
            "the exponent of `zipf` is 21; it must lie between 0 and 20",
        ),
        (
            "think = \"1s\"",
            "`think` has no effect: these clients have no updates",
        ),
        (
            "keys_per_read = 101",
            "`keys_per_read` is 101; it must be from 1 to 100",
        ),
        (
            "keys_per_read = 2",
            "clients with `keys_per_read` can only read",
        ),
        (
            "keys_per_list = 1001",
            "`keys_per_list` is 1001; it must be from 1 to 1000",
        ),
        (
            "keys_per_list = 5",
            "`keys_per_list` has no effect: these clients have no lists",
        ),
        ("timeout = \"0s\"", "`timeout` must be longer than 0s"),
        (
            "retries = { budget = 0 }",
            "a retry budget of 0 allows no retries",
        ),
        (
            "retries = { retries = 0, budget = 0.1 }",
            "`budget` has no effect if `retries` is 0",
        ),
        (
            "hedge = { after = \"1s\", most = 0 }",
            "`most` is 0; it must be from 1 to 10",
        ),
        ("hedge.after = 5", "`5` has no unit"),
        (
            "hedge.after.quantile = 0",
            "`quantile` is 0; it must be greater than 0 and less than 1",
        ),
        (
            "hedge.after.quantile = \"100%\"",
            "`quantile` is 1; it must be greater than 0 and less than 1",
        ),
        (
            "hedge.after.quantile = 1.5",
            "`1.5` is not between 0 and 1 (or 0% and 100%)",
        ),
        (
            "timeout = \"1s\"\nhedge.after = \"1s\"",
            "the client times out (`timeout`) before it would hedge a read (`hedge.after`)",
        ),
    ] {
        more_says(lines, words);
    }
}

/// Times as dashboards show them.
#[test]
fn mistakes_in_percentiles() {
    let error = edgelag_core::dist::Percentiles::new(vec![(0.99, 1.0)], None).unwrap_err();
    assert!(error.contains("add another, such as `p50`"), "{error}");
    for (time, problem) in [
        ("p50 = '1ms'", "one percentile is not enough"),
        (
            "p50 = '3ms', p99 = '2ms'",
            "percentiles must be greater than 0, and a higher one cannot be less",
        ),
        (
            "p50 = '0ms', p99 = '2ms'",
            "percentiles must be greater than 0, and a higher one cannot be less",
        ),
        (
            "p50 = '1ms', p99 = '9ms', mean = '0.1ms'",
            "the mean is less than these percentiles allow",
        ),
        (
            "p50 = '1ms', p99 = '9ms', max = '20ms'",
            "`max` is no percentile",
        ),
        ("p50 = '1ms', p100 = '9ms'", "`p100` is no percentile"),
    ] {
        more_says(
            &format!("[site.a]\nat = 'FRA'\nservice.replica_read = {{ {time} }}"),
            problem,
        );
    }
}
