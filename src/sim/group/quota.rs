//! Enforces a namespace's request quota.

use edgelag_model::quota::{Quota, QuotaRequest};

use crate::context::Context;
use crate::counters::Transient;
use crate::request::Request;

/// Charges a request against `quota`. Returns `false` if the request is throttled.
pub(crate) fn try_charge(
    quota: &mut Quota,
    context: &mut Context,
    request: Request,
    charge: QuotaRequest,
) -> bool {
    let now = context.now();

    // Apply only per-key limits when sampling. Shared limits either never trigger or can't be
    // evaluated from a sample.
    if context.trial.sample.is_some() {
        return quota.try_charge_key(request.key, charge, now);
    }

    if !context.trial.plateaus.is_empty() {
        for limit in quota
            .last_at_limit(request.key, charge, now)
            .into_iter()
            .flatten()
        {
            let transient = if limit.was_empty {
                Transient::RefillingQuota
            } else {
                Transient::DrainingQuota
            };
            context.note_transient(transient, limit.at..now);
        }
    }
    quota.try_charge(request.key, charge, now)
}
