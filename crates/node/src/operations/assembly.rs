//! Assembles the gateway from its parts.

use std::sync::Arc;

use squorum_log::Log;
use squorum_meta::Cluster;

use crate::cluster_keys::ClusterKeys;
use crate::disk_admission::DiskAdmission;
use crate::encryption::Encryptor;
use crate::operations::{
    Activity, ClusterContext, Dispatch, Gateway, Limits, LocalGroups, PushState,
};
use crate::options::NodeOptions;
use crate::proposals::{LeaderClient, MetaHandle};
use crate::records::RecordStore;
use crate::replicas::GroupParts;
use crate::shards::{Shards, WorkDriver};

/// The Raft groups of a node that is starting.
pub struct Groups {
    pub meta: MetaHandle,
    pub shards: Shards,
    pub leaders: LeaderClient,
}

pub fn new_gateway(
    options: &NodeOptions,
    parts: &GroupParts,
    log: &Log,
    groups: Groups,
    cluster: &Cluster,
) -> Gateway {
    let records = Arc::new(RecordStore {
        meta: groups.meta.clone(),
        store: parts.store.clone(),
        membership: parts.membership.watch(),
        view: parts.view.clone(),
        entropy: Arc::clone(&parts.entropy),
        master_key_ring: options.master_keys.clone(),
        quotas: Arc::clone(&parts.quotas),
    });
    let kms_cluster_id = parts.fence.last_finished().kms_cluster_id;
    Gateway {
        cluster: ClusterContext {
            id: cluster.id,
            shard_count: cluster.shard_count,
            cores: options.cores,
            membership: parts.membership.watch(),
            view: parts.view.clone(),
            leaders: groups.leaders,
        },
        encryptor: Encryptor::new(
            Arc::clone(&records),
            options.kms.clone(),
            kms_cluster_id.unwrap_or(cluster.id),
        ),
        cluster_keys: Arc::new(ClusterKeys::new(Arc::clone(&records))),
        records,
        disks: Arc::new(DiskAdmission::new(
            parts.store.clone(),
            log.clone(),
            groups.shards.clone(),
            parts.view.clone(),
            parts.membership.watch(),
        )),
        groups: LocalGroups {
            work: WorkDriver::new(groups.meta.clone(), groups.shards.clone()),
            meta: groups.meta,
            shards: groups.shards,
            apply_on: options.apply_on,
            store: parts.store.clone(),
            log: log.clone(),
        },
        damage: Arc::clone(&parts.damage),
        quotas: Arc::clone(&parts.quotas),
        limits: Limits::new(options),
        dispatch: Dispatch::default(),
        activity: Activity {
            metrics: Arc::clone(&parts.metrics),
            traffic: Arc::default(),
            denials: Arc::default(),
            stalled_moves: parking_lot::Mutex::default(),
        },
        push: PushState::new(Arc::clone(&options.push)),
        entropy: Arc::clone(&parts.entropy),
    }
}
