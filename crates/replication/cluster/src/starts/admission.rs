//! How the other members receive this start of this node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use squorum_peer::Incarnation;
use squorum_types::NodeId;
use tokio::sync::watch;
use tokio::time::Instant;

/// Time for members to check who this node is. A member that cannot reach this node never does.
const PATIENCE: Duration = Duration::from_secs(15);
/// Time for members that are there to answer at all. One may hang, and the others need this node.
const SILENCE_MAX: Duration = Duration::from_secs(2);
const PAUSE: Duration = Duration::from_millis(100);

/// What another member says to who calls it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Admission {
    Fine,
    /// It has yet to look who this is.
    Undecided,
    /// It takes the caller for a copy of the member that it claims to be.
    Rejected(String),
    /// It takes connections and does not answer in time.
    Silent,
    /// No member is there.
    Absent,
}

/// What each member said last, and which start of it.
type Said = BTreeMap<NodeId, (Option<Incarnation>, Admission)>;

/// What the others say. A cheap handle.
#[derive(Clone, Debug, Default)]
pub struct Admissions {
    said: Arc<watch::Sender<Said>>,
    takes_part: Arc<AtomicBool>,
}

impl Admissions {
    pub fn hear(&self, member: NodeId, start: Option<Incarnation>, admission: Admission) {
        self.said.send_if_modified(|said| {
            // A refusal holds until the same process takes it back: not when it is away, nor because a copy of
            // it is there.
            let holds = |(by, former): &(Option<Incarnation>, Admission)| {
                matches!(former, Admission::Rejected(_)) && *by != start || *former == admission
            };
            if said.get(&member).is_some_and(holds) {
                return false;
            }
            if let Admission::Rejected(reason) = &admission {
                tracing::warn!(%member, reason, "a member refuses this node");
            }
            said.insert(member, (start, admission));
            true
        });
    }

    /// Whether the member has yet to look who this is.
    pub fn is_undecided(&self, member: NodeId) -> bool {
        let said = self.said.borrow();
        matches!(said.get(&member), Some((_, Admission::Undecided)))
    }

    /// Who refuses this node, and why, if anybody does.
    pub fn rejection(&self) -> Option<String> {
        let said = self.said.borrow();
        said.iter().find_map(rejection)
    }

    /// Whether this node votes, leads and serves, or waits to hear that it may.
    pub fn takes_part(&self) -> bool {
        self.takes_part.load(Ordering::Relaxed)
    }

    /// Returns when this node may take part: nobody who can be asked refuses it. Until then copies of members
    /// would find each other and be a cluster of their own. `progress` says what it waits for.
    pub async fn settle(
        &self,
        others: &BTreeSet<NodeId>,
        progress: &watch::Sender<Option<String>>,
    ) {
        let (began, mut said) = (Instant::now(), self.said.subscribe());
        loop {
            let reason = waits_for(others, &said.borrow_and_update(), began.elapsed());
            progress
                .send_if_modified(|current| std::mem::replace(current, reason.clone()) != reason);
            if reason.is_none() {
                break;
            }
            let _ = tokio::time::timeout(PAUSE, said.changed()).await;
        }
        self.takes_part.store(true, Ordering::Relaxed);
    }
}

/// What a node waits for that has started so long ago; nothing: it may take part.
fn waits_for(others: &BTreeSet<NodeId>, said: &Said, waited: Duration) -> Option<String> {
    let is_open = |member: &&NodeId| match said.get(member).map(|(_, admission)| admission) {
        Some(Admission::Undecided) => waited < PATIENCE,
        None | Some(Admission::Silent) => waited < SILENCE_MAX,
        Some(_) => false,
    };
    said.iter().find_map(rejection).or_else(|| {
        let member = others.iter().find(is_open)?;
        Some(format!(
            "node {member} has yet to look whether this node is the member that it was"
        ))
    })
}

fn rejection(
    (member, (_, admission)): (&NodeId, &(Option<Incarnation>, Admission)),
) -> Option<String> {
    let Admission::Rejected(reason) = admission else {
        return None;
    };
    Some(format!(
        "node {member} refuses this node: {reason}; stop this node, keep its data directory, and run \
         `squorum status` on node {member} for the next step"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_takes_part_once_nobody_refuses_it() {
        let others = BTreeSet::from([NodeId(2), NodeId(3)]);
        let waits = |second, third, waited| {
            let said = [(NodeId(2), second), (NodeId(3), third)];
            let said = said.into_iter();
            let said = said.filter_map(|(node, said)| Some((node, (None, said?))));
            waits_for(&others, &said.collect(), Duration::from_secs(waited)).unwrap_or_default()
        };
        let (fine, absent) = (Some(Admission::Fine), Some(Admission::Absent));
        assert_eq!(waits(fine.clone(), absent.clone(), 0), "");
        assert_eq!(waits(absent.clone(), absent, 0), "");
        let (silent, undecided) = (Some(Admission::Silent), Some(Admission::Undecided));
        for (open, seconds) in [(None, 2), (silent, 2), (undecided, 15)] {
            let looks = waits(fine.clone(), open.clone(), seconds - 1);
            assert!(looks.contains("3 has yet to look"), "{looks}");
            assert_eq!(waits(fine.clone(), open, seconds), "");
        }
        let rejected = Some(Admission::Rejected("a copy".to_owned()));
        assert!(waits(rejected, fine, 3_600).contains("2 refuses this node: a copy"));
    }

    #[test]
    fn who_has_refused_and_is_away_refuses_still() {
        let admissions = Admissions::default();
        let start = |number| Some(Incarnation { count: 1, number });
        let hear = |start, admission| {
            admissions.hear(NodeId(2), start, admission);
            admissions.said.borrow()[&NodeId(2)].1.clone()
        };
        let rejected = Admission::Rejected("a copy".to_owned());
        assert_eq!(hear(start(1), rejected.clone()), rejected);
        assert_eq!(hear(None, Admission::Absent), rejected);
        assert_eq!(hear(start(2), Admission::Fine), rejected);
        assert_eq!(hear(start(1), Admission::Fine), Admission::Fine);
    }
}
