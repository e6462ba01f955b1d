/// Indicates whether a node is ready to serve requests. If it is not, `reason` explains why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Health {
    pub ready: bool,
    pub reason: Option<String>,
    /// Whether the only problem is that a Raft group has no leader.
    pub lacks_leader: bool,
}

impl Health {
    pub(crate) const READY: Health = Health {
        ready: true,
        reason: None,
        lacks_leader: false,
    };

    pub fn not_ready(reason: String) -> Health {
        Health {
            ready: false,
            reason: Some(reason),
            lacks_leader: false,
        }
    }

    pub(crate) fn no_leader(group: impl std::fmt::Display) -> Health {
        Health {
            lacks_leader: true,
            ..Health::not_ready(format!("{group} has no leader"))
        }
    }
}
