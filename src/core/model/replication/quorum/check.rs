//! Checks that the parameters of a quorum are consistent.

use super::spec::{Coordinator, QuorumSpec, ReadRepair, ReadsTo, Scope, WritesTo};
use crate::model::replication::replicas::{ConfigError, Placement};
use crate::stats::HedgeAfter;

/// N, the number of replicas of each key.
pub(super) fn copies(spec: &QuorumSpec, placement: &Placement) -> Result<u16, ConfigError> {
    let all = placement.count();
    let n = spec.n.unwrap_or(all);
    let problem = match n {
        _ if spec.sloppy && !(1..all).contains(&n) => format!(
            "a sloppy quorum needs more than `n` replicas; the namespace has {all}, so set `n` from 1 to {}",
            all - 1
        ),
        _ if !(1..=all).contains(&n) => format!("`n` is {n}, but the namespace has {all} replicas"),
        _ if n < all && spec.scope != Scope::All => {
            format!("`scope` needs a copy on each replica; the namespace has {all}, so remove `n`")
        }
        _ => return Ok(n),
    };
    Err(ConfigError::new("n", problem))
}

/// Checks for contradictory parameters. `readable` is the smallest number of replicas that a read
/// can ask.
pub(super) fn check(spec: &QuorumSpec, n: u16, all: u16, readable: u16) -> Result<(), ConfigError> {
    let invalid = |field, problem: &str| Err(ConfigError::new(field, problem));
    let repairs = spec.read_repair != ReadRepair::None;
    let uses_bit_sets = repairs || spec.sloppy || spec.hints.is_some() || spec.hedge.is_some();
    if all > 64 && (uses_bit_sets || spec.scope != Scope::All) {
        let problem = "read repair, hints, hedged reads, regions and sloppy quorums support at most 64 replicas";
        return invalid("n", problem);
    }
    if spec.read_repair == ReadRepair::Blocking && spec.r == 1 {
        return invalid(
            "read_repair",
            "blocking read repair has no effect with R = 1; set `r` to 2 or more, or remove `read_repair`",
        );
    }
    if spec.sloppy && spec.hints.is_none() {
        let problem = "a sloppy quorum needs hinted handoff; add `hints = {}`";
        return invalid("sloppy", problem);
    }
    if spec.writes_to == WritesTo::Random && (spec.hints.is_some() || spec.scope != Scope::All) {
        let problem = "`writes_to = \"random\"` cannot be combined with `hints` or `scope`; \
                       remove `writes_to` or the others";
        return invalid("writes_to", problem);
    }
    if spec.scope != Scope::All && (spec.coordinator != Coordinator::Nearest || spec.sloppy) {
        let problem =
            "`scope` needs `coordinator = \"nearest\"` and cannot be combined with `sloppy`";
        return invalid("scope", problem);
    }
    if spec.reads_to == ReadsTo::Random && spec.scope != Scope::All {
        let problem = "`reads_to = \"random\"` cannot be combined with `scope`; remove one of them";
        return invalid("reads_to", problem);
    }
    if spec.regions.is_some() && spec.scope == Scope::All {
        let problem =
            "`regions` needs `scope = \"local\"` or \"each\"; set `scope` or remove `regions`";
        return invalid("regions", problem);
    }
    if spec.hedge.is_some() && (spec.reads_to == ReadsTo::All || spec.r >= readable) {
        let problem = "`hedge` needs another replica to ask: set `reads_to` to \"nearest\" or \"random\", and `r` below \
                       the number of replicas";
        return invalid("hedge", problem);
    }
    if let Some(problem) = spec.hedge.and_then(HedgeAfter::problem) {
        return invalid("hedge", &problem);
    }
    let contacts = spec
        .anti_entropy
        .as_ref()
        .and_then(|contacts| contacts.problem(if spec.sloppy { n } else { all }));
    if let Some(error) = contacts {
        return invalid("anti_entropy", &error.problem);
    }
    match spec.hints.and_then(|hints| hints.problem()) {
        Some(problem) => invalid("hints", problem),
        None => Ok(()),
    }
}
