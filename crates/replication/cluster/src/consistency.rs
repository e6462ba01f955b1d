//! Checks at startup that the cluster record, the write-ahead log and the state store are all
//! present and consistent with each other.

use squorum_consensus::applied_in;
use squorum_log::Log;
use squorum_store::{Store, StoreError};
use squorum_types::{GroupId, NodeId};

use super::error::BootstrapError;
use super::stored_groups::read_stored_groups;
use super::{ClusterRecord, Stage, read_record};

/// Loads the node's cluster record and checks that it is consistent with the write-ahead log.
/// `known_groups` lists the groups in that log. Returns `None` if the node is not in a cluster.
pub fn load_verified_record<S: Store>(
    store: &S,
    node: NodeId,
    known_groups: &[GroupId],
) -> Result<Option<ClusterRecord>, BootstrapError> {
    let record = read_record(store)?;
    let stored_groups = read_stored_groups(store)?;
    check(record.as_ref(), node, known_groups, stored_groups)?;
    Ok(record)
}

/// Fails if the log proves that the state store has lost rows that it had flushed.
///
/// RocksDB opens a store with a truncated manifest at an earlier state, without an error.
pub fn check_store_covers_log<S: Store>(store: &S, log: &Log) -> Result<(), StoreError> {
    let lost = |what: &str| Err(StoreError::Corruption(format!("it has lost {what}")));
    if !log.groups().is_empty() && read_record(store)?.is_none() {
        return lost("the record of the cluster");
    }
    for group in log.live_groups() {
        let applied = applied_in(store, group)?.map(|id| id.index);
        if applied < log.state(group).purged.map(|id| id.index) {
            return lost(&format!(
                "entries of {group} that the log has already purged"
            ));
        }
    }
    Ok(())
}

fn check(
    record: Option<&ClusterRecord>,
    node: NodeId,
    known_groups: &[GroupId],
    stored_groups: Vec<GroupId>,
) -> Result<(), BootstrapError> {
    let Some(record) = record else {
        return match known_groups.first() {
            Some(group) => Err(BootstrapError::RecordLost { group: *group }),
            None => Ok(()),
        };
    };
    let cluster = record.cluster_id;
    if record.member(node).is_none() {
        return Err(BootstrapError::OtherNode { cluster, node });
    }
    if record.stage < Stage::Started {
        return Ok(());
    }
    let mut expected = record.placement.initial_groups().chain(stored_groups);
    match expected.find(|group| !known_groups.contains(group)) {
        Some(group) => Err(BootstrapError::LogLost { cluster, group }),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use squorum_meta::{ClusterId, Member};
    use squorum_store::memory::MemoryStore;

    use super::*;
    use crate::write_record;

    const GROUPS: [GroupId; 3] = [GroupId(0), GroupId(1), GroupId(2)];

    fn store_with(stage: Stage) -> MemoryStore {
        let member = |node| Member::active(NodeId(node), format!("{node}:9326"));
        let record = ClusterRecord {
            limits: Default::default(),
            cluster_id: ClusterId([1; 16]),
            members: vec![member(1), member(2)],
            shard_count: 2,
            bootstrap_node: NodeId(2),
            stage,
            membership_version: 0,
            feature_level: 1,
            placement: crate::testing::derived(1..=2, 2),
        };
        let store = MemoryStore::new();
        write_record(&store, &record).unwrap();
        store
    }

    #[test]
    fn record_and_log_must_belong_together() {
        let load = |store: &MemoryStore, groups: &[GroupId]| {
            load_verified_record(store, NodeId(1), groups).map(|record| record.is_some())
        };
        assert_eq!(load(&MemoryStore::new(), &[]), Ok(false));
        assert_eq!(
            load(&MemoryStore::new(), &GROUPS[1..]),
            Err(BootstrapError::RecordLost { group: GroupId(1) })
        );
        let started = store_with(Stage::Started);
        assert_eq!(load(&started, &GROUPS), Ok(true));
        for (groups, lost) in [(&GROUPS[..0], 0), (&GROUPS[..2], 2)] {
            let error = BootstrapError::LogLost {
                cluster: ClusterId([1; 16]),
                group: GroupId(lost),
            };
            assert_eq!(load(&started, groups), Err(error));
        }
        // Groups may be missing from the log if the node crashed before it finished initializing
        // them.
        for stage in [Stage::Bootstrapping, Stage::Bootstrapped] {
            assert_eq!(load(&store_with(stage), &[]), Ok(true));
            assert_eq!(load(&store_with(stage), &GROUPS[..1]), Ok(true));
        }
    }

    #[test]
    fn the_log_must_contain_the_groups_that_it_has_had() {
        let store = store_with(Stage::Started);
        let record = read_record(&store).unwrap().unwrap();
        let membership = crate::testing::placed(2, &[&[1, 2], &[1, 2], &[1, 2]]);
        write_record(&store, &record.with_membership(&membership)).unwrap();
        let lost = |groups: &[GroupId]| match load_verified_record(&store, NodeId(1), groups) {
            Err(BootstrapError::LogLost { group, .. }) => Some(group.0),
            result => result.map(|_| None).unwrap(),
        };
        assert_eq!((lost(&[]), lost(&GROUPS[..1])), (Some(0), None));
        crate::stored_groups::write_stored_groups(&store.handle(), &[GROUPS[0], GROUPS[2]])
            .unwrap();
        assert_eq!((lost(&GROUPS[..2]), lost(&GROUPS)), (Some(2), None));
    }

    #[test]
    fn a_record_of_another_node_is_rejected() {
        let error = BootstrapError::OtherNode {
            cluster: ClusterId([1; 16]),
            node: NodeId(3),
        };
        let result = load_verified_record(&store_with(Stage::Started), NodeId(3), &GROUPS);
        assert_eq!(result, Err(error));
    }
}
