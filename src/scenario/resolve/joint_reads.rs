//! Resolves clients that request several keys at once.

use crate::resolve::traffic::Traffic;
use crate::spec::file::ClientSpec;
use crate::text::Diagnostic;
use edgelag_core::base::Spanned;
use edgelag_core::model::workload::{ArrivalsSpec, OpKind};

/// Allowed number of keys; the maximum is that of Workers KV.
const KEYS: std::ops::RangeInclusive<u16> = 1..=100;

/// The number of keys that each read of a population requests. Adds the further keys to its reads
/// per second.
pub(crate) fn keys_per_read(
    spec: &ClientSpec,
    traffic: &mut Traffic,
    errors: &mut Vec<Diagnostic>,
) -> u16 {
    let Some(keys) = &spec.keys_per_read else {
        return 1;
    };
    let (count, place) = (*keys.get_ref(), keys.span());
    let mut report =
        |problem: String, help: &str| errors.push(Diagnostic::at(problem, place.clone(), help));
    if !KEYS.contains(&count) {
        report(
            format!("`keys_per_read` is {count}; it must be from 1 to 100"),
            "Workers KV allows 100 keys",
        );
        return 1;
    }
    if traffic.mix.share(OpKind::Read) < 1.0 {
        let problem = "clients with `keys_per_read` can only read";
        report(
            problem.to_owned(),
            "put the other operations into another [client.NAME] table",
        );
    }
    let is_closed = matches!(
        spec.arrivals.as_ref().map(Spanned::get_ref),
        Some(ArrivalsSpec::Closed { .. })
    );
    let others = [
        ("trace", spec.trace.is_some()),
        ("sessions", spec.sessions.is_some()),
        ("flash", !spec.flash.is_empty()),
        ("arrivals.closed", is_closed),
    ];
    for (name, _) in others.into_iter().filter(|(_, is_set)| *is_set) {
        let problem = format!("`keys_per_read` cannot be combined with `{name}`");
        report(
            problem,
            &format!("remove one of them, or use `{name}` for other clients"),
        );
    }
    traffic
        .streams
        .iter_mut()
        .for_each(|stream| stream.per_second *= f64::from(count));
    count
}
