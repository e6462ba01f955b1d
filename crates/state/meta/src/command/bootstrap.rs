use bytes::Bytes;
use squorum_proto::{MalformedError, meta as proto};
use squorum_store::View;
use squorum_types::{Feature, NodeId, ReceiptHandleKey};

use super::ChangeRecords;
use super::context::Context;
use crate::{
    Cluster, ClusterId, ClusterMembership, ClusterSettings, FEATURE_LEVEL, FeatureLevel, Member,
    MetaError, Placement, ReplicationFactor, cluster, keys, rows,
};

/// Initializes the cluster. It is safe to repeat this command, because a cluster is only
/// initialized once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bootstrap {
    pub cluster_id: ClusterId,
    /// Number of shards, which must be at least 1.
    pub shard_count: u16,
    pub receipt_handle_key: ReceiptHandleKey,
    /// The node that bootstraps the cluster.
    pub node: NodeId,
    pub settings: ClusterSettings,
    pub feature_level: FeatureLevel,
    /// The initial members, sorted by node ID.
    pub members: Vec<Member>,
    /// Records to create together with the cluster, such as the root access keys. This allows
    /// authentication to be enforced from the very first request. If `None`, the cluster starts
    /// with authentication disabled.
    pub records: Option<Box<ChangeRecords>>,
    /// If this is set, the cluster stores a placement in which all initial members store every
    /// group. The planner then removes the surplus replicas.
    pub replication_factor: Option<ReplicationFactor>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BootstrapOutcome {
    /// The cluster has been bootstrapped. If it was already bootstrapped by an earlier command with
    /// the same cluster ID, the existing configuration is returned.
    Bootstrapped(Box<Cluster>),
    /// A cluster with a different ID already exists, so nothing was changed.
    OtherCluster(ClusterId),
}

impl From<&Bootstrap> for proto::Bootstrap {
    fn from(bootstrap: &Bootstrap) -> Self {
        proto::Bootstrap {
            cluster_id: Bytes::copy_from_slice(&bootstrap.cluster_id.0),
            shard_count: bootstrap.shard_count.into(),
            receipt_handle_key: Bytes::copy_from_slice(&bootstrap.receipt_handle_key.0),
            node_id: bootstrap.node.0,
            settings: Some(bootstrap.settings.into()),
            feature_level: Some(bootstrap.feature_level.into()),
            members: bootstrap.members.iter().map(Into::into).collect(),
            records: bootstrap.records.as_deref().map(Into::into),
            replication_factor: ReplicationFactor::encode(bootstrap.replication_factor),
        }
    }
}

impl Bootstrap {
    pub(super) fn decode(bootstrap: &proto::Bootstrap) -> Result<Bootstrap, MalformedError> {
        let members = bootstrap.members.iter().map(Member::try_from);
        let records = bootstrap.records.as_ref().map(ChangeRecords::decode);
        Ok(Bootstrap {
            cluster_id: cluster::decode_cluster_id(&bootstrap.cluster_id)?,
            shard_count: cluster::decode_shard_count(bootstrap.shard_count)?,
            receipt_handle_key: cluster::decode_receipt_handle_key(&bootstrap.receipt_handle_key)?,
            node: NodeId(bootstrap.node_id),
            settings: bootstrap.settings.unwrap_or_default().into(),
            feature_level: cluster::decode_feature_level(bootstrap.feature_level)?,
            members: members.collect::<Result<_, _>>()?,
            records: records.transpose()?.map(Box::new),
            replication_factor: ReplicationFactor::decode(bootstrap.replication_factor)?,
        })
    }

    pub(crate) fn apply<V: View>(
        self,
        context: &mut Context<'_, V>,
    ) -> Result<BootstrapOutcome, MetaError> {
        if let Some(cluster) = &context.cluster {
            if cluster.id != self.cluster_id {
                return Ok(BootstrapOutcome::OtherCluster(cluster.id));
            }
            let bootstrapped = BootstrapOutcome::Bootstrapped(Box::new(cluster.clone()));
            // Early versions did not store the membership at bootstrap, so add it now if it is
            // missing.
            if context.membership()?.members.is_empty() {
                put_initial_members(context, self.members, Placement::default());
            }
            return Ok(bootstrapped);
        }
        self.feature_level.check(FEATURE_LEVEL)?;
        let cluster = Cluster {
            id: self.cluster_id,
            shard_count: self.shard_count,
            added_shard_count: 0,
            receipt_handle_key: self.receipt_handle_key,
            bootstrap_node: self.node,
            bootstrapped_at: context.state.wall(),
            settings: self.settings,
            feature_level: self.feature_level,
        };
        put_cluster(context, cluster.clone());
        let nodes = self.members.iter().map(|member| member.node).collect();
        let factor = self
            .replication_factor
            .filter(|_| self.feature_level.has(Feature::Placement));
        let placement = Placement::everywhere(factor, &nodes, self.shard_count);
        put_initial_members(context, self.members, placement);
        if let Some(records) = self.records {
            records.apply(context, &cluster)?;
        }
        Ok(BootstrapOutcome::Bootstrapped(Box::new(cluster)))
    }
}

fn put_initial_members<V: View>(
    context: &mut Context<'_, V>,
    members: Vec<Member>,
    placement: Placement,
) {
    if !members.is_empty() {
        context.put_membership(ClusterMembership {
            members,
            placement,
            ..ClusterMembership::default()
        });
    }
}

pub(crate) fn put_cluster<V: View>(context: &mut Context<'_, V>, cluster: Cluster) {
    let row = proto::ClusterRow::from(&cluster);
    rows::put(&mut context.txn, keys::cluster(), &row);
    context.cluster = Some(cluster);
    context.applied.cluster_changed = true;
}
