//! Decides the next bootstrap step of a node. The functions in this module perform no I/O.
//!
//! Bootstrap proceeds in rounds. In each round, a node asks every seed for its [`Introduction`],
//! and then chooses its next step from those responses and its own state. The cluster record is
//! never pushed to a node. Instead, each node includes its persisted record in its introduction. A
//! node without a record is called *empty*.
//!
//! 1. Once every seed has responded, is empty and has matching settings, the node with the lowest
//!    ID becomes the bootstrap node. It writes a record that lists the members.
//! 2. An empty member copies the record only from the bootstrap node, and only until the bootstrap
//!    node has confirmed that all members have it. As a result, a member that later loses its disk
//!    is never mistaken for a member that has not received the record yet.
//! 3. The bootstrap node marks the cluster as bootstrapped once every member has the record on
//!    disk. The other members can learn this from any node. No Raft group runs before that point.
//!    Two bootstrap nodes may list the same member, but that member stores only one record, so at
//!    most one of the two clusters ever runs.
//! 4. If a node finds a bootstrapped cluster that does not list it as a member, it asks to join
//!    instead of creating a new cluster, and copies the record once it is admitted. A member that
//!    has moved past the admitted state must have stored the record already. If such a member is
//!    empty, it has lost its data and fails to start.
//! 5. A node that has lost the data it stored as a member never takes part in bootstrapping a new
//!    cluster, because the other members of its old cluster may have lost their data too.

use std::collections::BTreeSet;

use squorum_meta::{ClusterId, Member, MemberState, Placement};
use squorum_types::{FEATURE_LEVEL_MIN, NodeId};

use super::disagreement::disagreement;
use super::introduction::Introduction;
use crate::error::BootstrapError;
use crate::view::majority;
use crate::{ClusterRecord, Stage};

/// The result of requesting an introduction from one address.
#[derive(Clone, Debug)]
pub(super) struct SeedReply {
    pub address: String,
    /// The introduction, or the reason that the request failed.
    pub introduction: Result<Introduction, String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum BootstrapStep {
    /// This node's own cluster record shows that bootstrap is complete.
    Done(ClusterRecord),
    /// Write this record to disk before reporting it to any other node.
    Write(ClusterRecord),
    /// Wait, and then poll the seeds again. The string describes what the node is waiting for.
    Wait(String),
    /// Send a join request to the members of an existing cluster at these addresses.
    Apply {
        addresses: Vec<String>,
        reason: String,
    },
}

/// Returns the next bootstrap step for the node described by `own`.
///
/// `replies` must contain the result of polling each address in [`addresses_to_poll`], in the same
/// order. `new_id` is used as the cluster ID if this node creates the cluster.
pub(super) fn decide(
    own: &Introduction,
    replies: &[SeedReply],
    new_id: ClusterId,
) -> Result<BootstrapStep, BootstrapError> {
    match &own.record {
        Some(record) if record.stage >= Stage::Bootstrapped => {
            Ok(BootstrapStep::Done(record.clone()))
        }
        Some(record) => decide_with_record(own, record, replies),
        None => {
            if let Some(decision) = join(own, replies)? {
                return Ok(decision);
            }
            if let Some(reason) = data_loss_reason(own, replies) {
                return Ok(BootstrapStep::Wait(reason));
            }
            Ok(create_cluster(own, replies, new_id))
        }
    }
}

/// Returns the addresses of the seeds and of all members in the node's record.
pub(super) fn addresses_to_poll(own: &Introduction) -> Vec<String> {
    let members = own.record.iter().flat_map(|record| &record.members);
    let members = members.map(|member| member.address.clone());
    let addresses_to_poll: BTreeSet<String> = own
        .seeds
        .addresses()
        .iter()
        .cloned()
        .chain(members)
        .collect();
    addresses_to_poll.into_iter().collect()
}

fn responses(replies: &[SeedReply]) -> impl Iterator<Item = (&str, &Introduction)> {
    replies.iter().filter_map(|reply| {
        let introduction = reply.introduction.as_ref().ok()?;
        Some((reply.address.as_str(), introduction))
    })
}

/// Decides the next step when this node has stored the cluster record, but other members may not
/// have stored it yet.
fn decide_with_record(
    own: &Introduction,
    record: &ClusterRecord,
    replies: &[SeedReply],
) -> Result<BootstrapStep, BootstrapError> {
    for (address, other) in responses(replies) {
        let Some(others) = &other.record else {
            continue;
        };
        if others.cluster_id != record.cluster_id {
            return Err(BootstrapError::OtherCluster {
                own: record.cluster_id,
                address: address.to_owned(),
                other: others.cluster_id,
            });
        }
        if others.stage >= Stage::Bootstrapped {
            return Ok(BootstrapStep::Write(record.at(Stage::Bootstrapped)));
        }
    }
    if record.bootstrap_node != own.node {
        let reason = missing_record_reason(record, record.bootstrap_node, replies)
            .unwrap_or_else(|| "some members have not stored the cluster record yet".to_owned());
        let bootstrap_node = record.bootstrap_node;
        return Ok(BootstrapStep::Wait(format!(
            "node {bootstrap_node} is bootstrapping the cluster: {reason}"
        )));
    }
    let missing_record_reason = record
        .nodes()
        .filter(|node| *node != own.node)
        .find_map(|node| missing_record_reason(record, node, replies));
    Ok(match missing_record_reason {
        Some(reason) => {
            BootstrapStep::Wait(format!("this node is bootstrapping the cluster: {reason}"))
        }
        None => BootstrapStep::Write(record.at(Stage::Bootstrapped)),
    })
}

/// Checks whether the member `node` has confirmed that it has stored the cluster record. If not,
/// returns a message that explains what we are waiting for.
fn missing_record_reason(
    record: &ClusterRecord,
    node: NodeId,
    replies: &[SeedReply],
) -> Option<String> {
    const START_OVER: &str = "restart the original node with its data directory; if that is not possible, stop all \
         seeds, empty their data directories and start them again";
    let member = record.member(node)?;
    if let Some((address, introduction)) = responses(replies).find(|(_, other)| other.node == node)
    {
        return match &introduction.record {
            Some(_) => None,
            None if node == record.bootstrap_node => Some(format!(
                "the node at {address} has lost the cluster record; {START_OVER}"
            )),
            None => Some(format!("{address} has not stored the cluster record yet")),
        };
    }
    let address = &member.address;
    let reply = replies.iter().find(|reply| reply.address == *address)?;
    Some(match &reply.introduction {
        Err(reason) => waiting_for(address, reason),
        Ok(other) => format!(
            "the node at {address} has ID {}, but {} was expected; {START_OVER}",
            other.node, node
        ),
    })
}

/// Decides the next step when this node has no cluster record but at least one seed does. Returns
/// `None` if none of the seeds that responded has a record.
fn join(
    own: &Introduction,
    replies: &[SeedReply],
) -> Result<Option<BootstrapStep>, BootstrapError> {
    let others = responses(replies).filter(|(_, other)| other.node != own.node);
    let records =
        others.filter_map(|(address, other)| Some((address, other, other.record.as_ref()?)));
    let records: Vec<_> = records.collect();
    let bootstrapped = records
        .iter()
        .filter(|(_, _, r)| r.stage >= Stage::Bootstrapped);
    if let Some((address, seed, record)) = bootstrapped.max_by_key(|it| it.2.membership_version) {
        // The seed cannot convert its cluster, and a join would keep others from converting it.
        if seed.feature_level < FEATURE_LEVEL_MIN {
            return Err(BootstrapError::OlderCluster((*address).to_owned()));
        } else if seed.feature_level == FEATURE_LEVEL_MIN && !record.placement.is_stored() {
            return Err(BootstrapError::JoinBeforeUpgrade((*address).to_owned()));
        }
        return join_bootstrapped(own, address, record, replies).map(Some);
    }
    let mut wait_reason = None;
    for (address, other, record) in records {
        let bootstrap_node = record.bootstrap_node;
        if record.member(own.node).is_none() {
            wait_reason = Some(format!(
                "seed {address} is bootstrapping a cluster without this node; stop all \
                 seeds, empty their data directories and start them again"
            ));
        } else if let Some(reason) = data_loss_reason(own, &[]) {
            wait_reason = Some(reason);
        } else if other.node == record.bootstrap_node {
            return Ok(Some(BootstrapStep::Write(record.clone())));
        } else {
            let text =
                format!("waiting for node {bootstrap_node}, which is bootstrapping the cluster");
            wait_reason.get_or_insert(text);
        }
    }
    Ok(wait_reason.map(BootstrapStep::Wait))
}

/// Checks whether this node or any seed used to be a member of a cluster and has lost its data. If
/// so, returns a message that explains why a new cluster must not be bootstrapped.
fn data_loss_reason(own: &Introduction, replies: &[SeedReply]) -> Option<String> {
    let others = responses(replies).map(|(_, other)| other);
    let data_loss_reason = others
        .chain([own])
        .find_map(|one| Some((one.node, one.replaces?)));
    let (node, member) = data_loss_reason?;
    Some(format!(
        "node {node} has lost the data that it stored as member {member}, and cannot find \
         a running cluster to rejoin; start the other members, or restore the quarantined \
         data from the `lost` subdirectory of the node's data directory; if you would \
         rather discard the data and start over, delete the file `replaces` from the data \
         directory"
    ))
}

/// Decides the next step when this node has no cluster record and has found an existing cluster.
/// `record` is the newest record that any seed returned, and `address` is the address of that seed.
fn join_bootstrapped(
    own: &Introduction,
    address: &str,
    record: &ClusterRecord,
    replies: &[SeedReply],
) -> Result<BootstrapStep, BootstrapError> {
    let (node, cluster) = (own.node, record.cluster_id);
    match record.member(node) {
        None => {
            // A stored address can be out of date, and a node that started alone has none.
            let members = record.members.iter().map(|member| member.address.as_str());
            let seeds = responses(replies).filter_map(|(address, seed)| {
                (seed.record.as_ref()?.cluster_id == cluster).then_some(address)
            });
            let addresses = members.chain(seeds).filter(|it| !it.is_empty());
            let addresses = BTreeSet::from_iter(addresses.map(str::to_owned));
            Ok(BootstrapStep::Apply {
                addresses: addresses.into_iter().collect(),
                reason: format!(
                    "seed {address} belongs to cluster {cluster}, but this node ({node}) \
                     is not a member of that cluster; {}",
                    joining_advice(node, record, replies)
                ),
            })
        }
        Some(member) if member.state == MemberState::Admitted => {
            Ok(BootstrapStep::Write(record.at(Stage::Bootstrapped)))
        }
        Some(_) => Err(BootstrapError::DataLost {
            address: address.to_owned(),
            cluster,
            node,
        }),
    }
}

/// Returns instructions that tell the operator how to add `node` to the cluster described by
/// `record`.
fn joining_advice(node: NodeId, record: &ClusterRecord, replies: &[SeedReply]) -> String {
    let other_cluster = responses(replies).find_map(|(address, seed)| {
        let other = seed.record.as_ref()?.cluster_id;
        (other != record.cluster_id).then_some((address, other))
    });
    if let Some((address, other)) = other_cluster {
        return format!(
            "seed {address} belongs to another cluster ({other}); run `squorum status` on \
             that seed"
        );
    }
    // Only count a member as missing if we polled its address. We don't poll members that are not
    // among our seeds, so we can't tell whether they are running.
    let is_missing = |member: &&Member| {
        replies.iter().any(|reply| reply.address == member.address)
            && !responses(replies).any(|(_, seed)| seed.node == member.node)
    };
    let members = record.members.iter();
    let voters = members.filter(|member| member.state == MemberState::Active);
    let (all, missing) = (voters.clone().count(), voters.filter(is_missing).count());
    if all - missing < majority(all) {
        return format!(
            "{missing} of the {all} members are not responding, and a node cannot join \
             until a majority is running; start the missing members with their data \
             directories"
        );
    }
    format!(
        "to add this node, run `squorum node add {node}` on any member; to replace a lost \
         member instead, run `squorum node replace OLD-ID`"
    )
}

/// Decides whether this node creates a new cluster. Called when no responding seed has a cluster
/// record.
fn create_cluster(own: &Introduction, replies: &[SeedReply], new_id: ClusterId) -> BootstrapStep {
    let mut members = Vec::new();
    for reply in replies {
        let address = &reply.address;
        match &reply.introduction {
            Ok(seed) => {
                let address = seed.address.as_ref().unwrap_or(address);
                members.push(initial_member(seed, address.clone()));
            }
            Err(reason) => return BootstrapStep::Wait(waiting_for(address, reason)),
        }
    }
    if let Some(reason) = disagreement(own, replies) {
        return BootstrapStep::Wait(reason);
    }
    if replies.is_empty() {
        let address = own.address.clone().unwrap_or_default();
        members.push(initial_member(own, address));
    }
    members.sort_by_key(|member| member.node);
    let bootstrap_node = members[0].node;
    if bootstrap_node != own.node {
        return BootstrapStep::Wait(format!(
            "waiting for node {} to bootstrap the cluster",
            bootstrap_node
        ));
    }
    let stage = match members.len() {
        1 => Stage::Bootstrapped,
        _ => Stage::Bootstrapping,
    };
    let nodes = members.iter().map(|member| member.node).collect();
    let placement = Placement::everywhere(own.replication_factor, &nodes, own.shard_count);
    BootstrapStep::Write(ClusterRecord {
        cluster_id: new_id,
        members,
        shard_count: own.shard_count,
        bootstrap_node,
        stage,
        membership_version: 0,
        // We can use our own feature level, because `disagreement` has already checked that every
        // seed has the same one.
        feature_level: own.feature_level,
        limits: own.limits,
        placement,
    })
}

/// Returns the member that `seed` becomes. Its zone is stored from the start, so that the first
/// moves already spread the replicas over the zones.
fn initial_member(seed: &Introduction, address: String) -> Member {
    Member {
        zone: seed.zone.clone(),
        ..Member::active(seed.node, address)
    }
}

fn waiting_for(address: &str, reason: &str) -> String {
    format!("waiting for seed {address}: {reason}")
}
