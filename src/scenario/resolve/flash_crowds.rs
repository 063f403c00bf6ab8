//! Flash crowds: additional reads of one key for a limited time.

use crate::resolve::traffic::{Traffic, TrafficContext};
use crate::spec::clients::FlashSpec;
use crate::spec::file::ClientSpec;
use crate::text::{Diagnostic, check_name};
use edgelag_core::base::{KeyId, Spanned, Time};
use edgelag_core::case::{FlashCrowd, Stream};
use edgelag_core::model::workload::{ArrivalProcess, ArrivalsSpec, Mix, OpKind, Pulses};

/// The arrival streams of a flash crowd, one for each location.
pub(crate) fn flash_crowd(
    (name, flash): (&Spanned<String>, &Spanned<FlashSpec>),
    spec: &ClientSpec,
    context: &TrafficContext,
    traffic: &Traffic,
    errors: &mut Vec<Diagnostic>,
) -> Vec<Stream> {
    if let Err(problem) = check_name(name.get_ref()) {
        errors.push(Diagnostic::from_problem(problem, name.span()));
    }
    let FlashSpec {
        key,
        at,
        lasting,
        ramp,
        factor,
        extra,
    } = flash.get_ref();
    let mut report =
        |problem: String, help: &str| errors.push(Diagnostic::at(problem, flash.span(), help));
    let count = context.keys.count();
    if *key as usize >= count {
        let help = "keys are numbered from 0, the most popular first";
        report(
            format!("the flash crowd reads key {key}, but the namespace has only {count} keys"),
            help,
        );
    }
    if traffic.mix.share(OpKind::Read) == 0.0 {
        report(
            "a flash crowd reads, but these clients have no reads in their mix".to_owned(),
            "define the crowd for clients that read",
        );
    }
    if Time::ZERO + *at >= context.horizon {
        let problem = format!("the flash crowd at {at} starts after the horizon");
        report(problem, "set an earlier `at`, or a longer horizon");
    }
    let is_closed = spec
        .arrivals
        .as_ref()
        .is_some_and(|arrivals| matches!(arrivals.get_ref(), ArrivalsSpec::Closed { .. }));
    match (factor, extra) {
        (Some(_), Some(_)) | (None, None) => {
            report(
                "a flash crowd needs either `factor` or `extra`".to_owned(),
                "set factor = 20, or extra = \"500/s\"",
            );
        }
        (Some(factor), None) if !(1.0..=1e9).contains(factor) => {
            report(
                format!("`factor` is {factor}; it must be from 1 to 1e9"),
                "1 means no additional reads",
            );
        }
        (Some(_), None) if is_closed => {
            let help = "set extra = \"500/s\"";
            report(
                "`factor` multiplies a rate, but closed-loop clients have no fixed rate".to_owned(),
                help,
            );
        }
        _ => {}
    }
    let pulses = Pulses::new(vec![*at], *lasting, *ramp, None);
    let pulses = pulses
        .map_err(|problem| report(problem.message, "`for` must be long enough for both ramps"));
    let Ok(pulses) = pulses else {
        return Vec::new();
    };
    let crowd_stream = |stream: &Stream| {
        let rate = match (factor, extra) {
            (_, Some(extra)) => extra.as_per_second(),
            (factor, None) => (factor.unwrap_or(1.0) - 1.0) * stream.reads_per_second(),
        };
        let process = ArrivalProcess::Pulses {
            pulses: pulses.clone(),
            rate,
        };
        let crowd = FlashCrowd {
            name: name.get_ref().clone(),
            key: KeyId(*key),
        };
        let crowd = Some(crowd);
        Stream {
            crowd,
            ..Stream::new(stream.location, process, Mix::default(), context.horizon)
        }
    };
    traffic
        .streams
        .iter()
        .filter(|stream| stream.crowd.is_none())
        .map(crowd_stream)
        .collect()
}
