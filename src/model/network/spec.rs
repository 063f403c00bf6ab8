//! Defines message legs and the network settings that the model reads directly.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::Duration;
use edgelag_base::dist::Dist;

use super::profile::Profile;

/// A message's role in a round trip. Each leg can have its own delay distribution.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Leg {
    /// A location's request to an upstream cache or a coordinator.
    Request,
    /// Response to `Request`.
    Response,
    /// Read request from a coordinator to a replica.
    ReadRequest,
    /// Response to `ReadRequest`.
    ReadResponse,
    /// Write from a coordinator or primary to a replica.
    WriteRequest,
    /// Acknowledgment of `WriteRequest`.
    WriteAck,
}

impl Leg {
    /// Every leg, in [`LegsSpec`] field order.
    pub const ALL: [Leg; 6] = [
        Leg::Request,
        Leg::Response,
        Leg::ReadRequest,
        Leg::ReadResponse,
        Leg::WriteRequest,
        Leg::WriteAck,
    ];

    /// Returns true if this leg travels from the responder back to the initiator.
    pub const fn is_response(self) -> bool {
        matches!(self, Leg::Response | Leg::ReadResponse | Leg::WriteAck)
    }
}

/// Derives network delays from the geographic distance between locations.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GeoSpec {
    /// The kind of network that connects the locations.
    pub profile: Profile,
}

/// Delay distributions for specific message types, sampled once per message. Any type you omit
/// keeps its normal network delay.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LegsSpec {
    /// Request from a location to an upstream cache or a coordinator.
    pub(crate) request: Option<Dist<Duration>>,
    /// Response to `request`.
    pub(crate) response: Option<Dist<Duration>>,
    /// Read request from a coordinator to a replica (R in the WARS model).
    pub(crate) read_request: Option<Dist<Duration>>,
    /// Response to `read_request` (S in the WARS model).
    pub(crate) read_response: Option<Dist<Duration>>,
    /// Write from a coordinator or primary to a replica (W in the WARS model).
    pub(crate) write_request: Option<Dist<Duration>>,
    /// Acknowledgment of `write_request` (A in the WARS model).
    pub(crate) write_ack: Option<Dist<Duration>>,
}

impl LegsSpec {
    /// Converts the spec into an array of delays in [`Leg::ALL`] order.
    pub fn into_legs(self) -> [Option<Dist<Duration>>; Leg::ALL.len()] {
        [
            self.request,
            self.response,
            self.read_request,
            self.read_response,
            self.write_request,
            self.write_ack,
        ]
    }
}
