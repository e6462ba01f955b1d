use squorum_peer::Incarnation;
use squorum_proto::cluster as proto;

/// The part of a gossip message that identifies the sender's process and states whether it is
/// participating in the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Announcement {
    pub incarnation: Incarnation,
    /// Whether the node has started participating. This is `false` while the node waits for the
    /// other members to verify its identity.
    pub is_participating: bool,
}

impl From<proto::Incarnation> for Announcement {
    fn from(incarnation: proto::Incarnation) -> Announcement {
        Announcement {
            incarnation: Incarnation {
                boot_count: incarnation.boot_count,
                nonce: incarnation.nonce,
            },
            is_participating: incarnation.is_participating,
        }
    }
}

impl From<Announcement> for proto::Incarnation {
    fn from(announcement: Announcement) -> proto::Incarnation {
        proto::Incarnation {
            boot_count: announcement.incarnation.boot_count,
            nonce: announcement.incarnation.nonce,
            is_participating: announcement.is_participating,
        }
    }
}
