use squorum_peer::Incarnation;
use squorum_proto::cluster as proto;

/// The incarnation and participation state that a node reports in gossip.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Told {
    pub start: Incarnation,
    /// Whether the node has started participating. This is `false` while the node waits for the
    /// other members to verify its identity.
    pub takes_part: bool,
}

impl From<proto::Incarnation> for Told {
    fn from(start: proto::Incarnation) -> Told {
        Told {
            start: Incarnation {
                count: start.count,
                number: start.number,
            },
            takes_part: start.takes_part,
        }
    }
}

impl From<Told> for proto::Incarnation {
    fn from(told: Told) -> proto::Incarnation {
        proto::Incarnation {
            count: told.start.count,
            number: told.start.number,
            takes_part: told.takes_part,
        }
    }
}
