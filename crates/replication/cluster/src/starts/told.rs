use squorum_peer::Start;
use squorum_proto::cluster as proto;

/// What a node says of its start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Told {
    pub start: Start,
    /// False while it waits to hear that nobody refuses it.
    pub takes_part: bool,
}

impl From<proto::Start> for Told {
    fn from(start: proto::Start) -> Told {
        Told {
            start: Start {
                count: start.count,
                number: start.number,
            },
            takes_part: start.takes_part,
        }
    }
}

impl From<Told> for proto::Start {
    fn from(told: Told) -> proto::Start {
        proto::Start {
            count: told.start.count,
            number: told.start.number,
            takes_part: told.takes_part,
        }
    }
}
