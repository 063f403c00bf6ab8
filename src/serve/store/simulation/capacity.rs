//! Enforces the scenario's namespace-wide storage limits, `limits.keys` and `limits.data`.

use std::collections::BTreeMap;

use edgelag_model::case::SystemLimits;

use super::Simulation;
use crate::scenario::EntryPoint;
use crate::store::client::{Action, Operation};
use crate::store::error::StoreError;
use crate::store::values::Usage;

impl Simulation<'_> {
    /// Checks that the puts in `operations` wouldn't push the namespace over its storage limits.
    pub(super) fn check_capacity(
        &self,
        entry_point: &EntryPoint,
        operations: &[Operation],
    ) -> Result<(), StoreError> {
        let Some(limits) = &self.scenario.case.namespaces[entry_point.namespace].limits else {
            return Ok(());
        };

        let mut sizes = BTreeMap::new();
        for operation in operations {
            if let Action::Put(value) = &operation.action {
                sizes.insert(&operation.key, value.bytes.len());
            }
        }
        if sizes.is_empty() {
            return Ok(());
        }

        let mut usage = Usage {
            keys: sizes.len(),
            bytes: sizes.values().sum(),
        };

        // An exact count scans every key, so try a cheap upper bound first.
        let values = &self.values[entry_point.namespace];
        let retained_usage = values.retained_usage();
        let upper_bound = Usage {
            keys: usage.keys + retained_usage.keys,
            bytes: usage.bytes + retained_usage.bytes,
        };
        if check_usage(upper_bound, limits).is_ok() {
            return Ok(());
        }

        for (name, key) in values.list(entry_point, "", None) {
            let version =
                self.live
                    .nearest_version(entry_point.namespace, entry_point.location, key);
            if let Some(content) = values.get(key, version)
                && !sizes.contains_key(name)
            {
                usage.keys += 1;
                usage.bytes += content.bytes.len();
            }
        }
        check_usage(usage, limits)
    }
}

fn check_usage(Usage { keys, bytes }: Usage, limits: &SystemLimits) -> Result<(), StoreError> {
    if let Some(limit) = limits.keys
        && keys as u64 > limit
    {
        return Err(StoreError::KeyLimit { keys, limit });
    }
    if let Some(limit) = limits.data
        && bytes as u64 > limit.as_u64()
    {
        return Err(StoreError::DataLimit {
            bytes,
            limit: limit.as_u64(),
        });
    }
    Ok(())
}
