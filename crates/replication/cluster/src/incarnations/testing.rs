use std::sync::Arc;

use squorum_consensus::ApplyOn;
use squorum_peer::{Incarnation, Peers};
use squorum_types::GroupId;

use super::notes::Notes;
use super::own_log::OwnLog;
use super::{Admissions, Claims, Incarnations, PeerIncarnations};

/// An upper bound on the number of groups in any test.
const GROUPS: u32 = 8;

/// The simulated contents of a node's disk at startup.
#[derive(Clone, Debug, Default)]
pub struct Past {
    pub start: Option<Incarnation>,
    pub notes: Notes,
    /// The last log index of every group.
    pub log_end: u64,
    /// Whether the disk is an old backup that is missing acknowledged entries.
    pub is_old: bool,
}

impl Incarnations {
    pub fn after(past: Past, peers: &Peers) -> Incarnations {
        if let Some(start) = past.start {
            peers.set_start(start);
        }
        let ends = (0..GROUPS).map(|group| (GroupId(group), past.log_end));
        let ends = ends.collect();
        let holds = Arc::new(move |_, _| !past.is_old);
        Incarnations {
            peers: peers.clone(),
            members: PeerIncarnations::new(peers.clone(), past.notes),
            own_log: OwnLog::new(holds, ApplyOn::Caller, ends),
            claims: Claims::default(),
            admissions: Admissions::default(),
        }
    }
}
