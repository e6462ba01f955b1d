use std::sync::Arc;

use squorum_consensus::ApplyOn;
use squorum_peer::{Incarnation, Peers};
use squorum_types::GroupId;

use super::notes::Notes;
use super::own_log::OwnLog;
use super::{Admissions, Claims, Incarnations, PeerIncarnations};
use crate::histories::{EmptyHistory, Histories};

/// An upper bound on the number of groups in any test.
const GROUPS: u32 = 8;

/// The simulated contents of a node's disk at startup.
#[derive(Clone, Debug, Default)]
pub struct DiskState {
    pub incarnation: Option<Incarnation>,
    pub notes: Notes,
    /// The last log index of every group.
    pub log_end: u64,
    /// Whether the disk is an old backup that is missing acknowledged entries.
    pub is_old: bool,
}

impl Incarnations {
    pub fn after(disk_state: DiskState, peers: &Peers) -> Incarnations {
        if let Some(incarnation) = disk_state.incarnation {
            peers.set_incarnation(incarnation);
        }
        let ends = (0..GROUPS).map(|group| (GroupId(group), disk_state.log_end));
        let ends = ends.collect();
        let holds = Arc::new(move |_, _| !disk_state.is_old);
        let claims = Claims::default();
        Incarnations {
            histories: Histories::new(
                Arc::new(EmptyHistory),
                peers,
                &claims.notified,
                ApplyOn::Caller,
            ),
            peers: peers.clone(),
            members: PeerIncarnations::new(peers.clone(), disk_state.notes),
            own_log: OwnLog::new(holds, ApplyOn::Caller, ends),
            claims,
            admissions: Admissions::default(),
        }
    }
}
