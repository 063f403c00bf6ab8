//! Measures how much longer the flows that found too old a version would have had to wait.

use super::Observers;
use crate::World;
use crate::flow::judging::Miss;

impl Observers {
    /// Handles a flow that breaks now, because it has found too old a version.
    pub(crate) fn flow_missed(&mut self, _world: &World, miss: Miss) {
        let Miss { flow, step, .. } = { miss };
        self.flow_tallies[flow].steps[step].wait_unknown += 1;
    }
}
