//! Runs the [rebalancing planner](plan::rebalance) on the leader of the metadata group, and
//! proposes its changes.
//!
//! This only records where each group should be. The leader of the group carries out the move.

mod observe;
pub(super) mod sampler;
pub(super) mod widener;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::tasks::record_error;
use squorum_meta::command::PlacementChange;
use squorum_meta::plan::{self, MoveReason, Observations, RebalancePlan};
use squorum_meta::{Command, Outcome};
use squorum_node::proposals::MetaHandle;
use squorum_types::NodeId;
use tokio::time::{Instant, sleep, timeout};

pub use self::observe::{changed_zones, observe};
use crate::node::Node;

/// Time between plans while the membership does not change.
const INTERVAL: Duration = Duration::from_secs(1);
/// Minimum time between plans, so that moves that finish together are followed by a single plan.
const PAUSE: Duration = Duration::from_millis(50);
/// Time for which this node must have watched a silent member before it acts on the silence.
const CONFIRMATION: Duration = Duration::from_secs(2);

pub(super) async fn run(node: Arc<Node>) {
    let (mut membership, mut down_since) = (node.membership.clone(), BTreeMap::new());
    loop {
        if node.meta.group.can_serve_locally() {
            round(&node, &mut down_since).await;
        } else {
            down_since.clear();
        }
        if timeout(INTERVAL, membership.changed()).await.is_ok() {
            sleep(PAUSE).await;
        }
    }
}

async fn round(node: &Node, down_since: &mut BTreeMap<NodeId, Instant>) {
    let (mut membership, members) = (node.members.membership.get(), node.members.observed());
    if let Some(zones) = changed_zones(&membership, &members) {
        propose(&node.meta, zones).await;
        return;
    }
    let mut observed = observe(&node.members, &members, node.rebalance);
    observed.meta_leader = Some(node.members.node_id());
    confirm_silence(&mut observed, down_since);
    // A move could put both ends of a cut link into one group, or make a slow node necessary for
    // its majority. Only repairs and drains are worth that risk.
    let mut fitnesses = members.iter().filter_map(|member| member.fitness());
    if fitnesses.any(|it| !it.cut_members.is_empty() || it.needs_repair(node.members.view.limits()))
    {
        Arc::make_mut(&mut membership).placement.is_paused = true;
    }
    let plan = plan::rebalance(&membership, &observed);
    let changes = plan.changes();
    if changes.is_empty() {
        return;
    }
    for change in changes {
        if !propose(&node.meta, change).await {
            return;
        }
    }
    log(node, &plan);
}

fn log(node: &Node, plan: &RebalancePlan) {
    let names = node.members.names();
    let list = |nodes: &mut dyn Iterator<Item = &NodeId>| {
        Vec::from_iter(nodes.map(|id| names.label(*id))).join(",")
    };
    for planned in &plan.moves {
        let (group, target) = (planned.change.group, &planned.change.target);
        if planned.reason == MoveReason::Leader {
            let leader = list(&mut planned.change.leader.iter());
            tracing::debug!(%group, %leader, "changed the preferred leader");
            continue;
        }
        let from = list(&mut planned.previous.difference(target));
        let to = list(&mut target.difference(&planned.previous));
        let reason = planned.reason.name();
        tracing::info!(%group, %from, %to, reason, "moving replicas");
    }
    if !plan.new_shards.is_empty() {
        tracing::info!(count = plan.new_shards.len(), "adding shards");
    }
}

/// Returns `true` if the change was applied. Otherwise, the next round plans again.
async fn propose(meta: &MetaHandle, change: PlacementChange) -> bool {
    match meta.propose(&Command::ChangePlacement(change)).await {
        Ok(Outcome::Done) => return true,
        Ok(outcome) => tracing::debug!(?outcome, "a placement change was rejected"),
        Err(error) => {
            tracing::info!(%error, "could not change the placement; will retry");
            record_error(&"could not change the placement", &error);
        }
    }
    false
}

/// Ignores a long silence until it has been observed in several rounds. When this process resumes
/// after a pause, all members appear to have been silent until their next responses arrive.
fn confirm_silence(observed: &mut Observations, down_since: &mut BTreeMap<NodeId, Instant>) {
    down_since.retain(|node, _| observed.nodes.get(node).is_some_and(|it| it.silent_ms > 0));
    for (node, condition) in observed.nodes.iter_mut().filter(|it| it.1.silent_ms > 0) {
        if down_since
            .entry(*node)
            .or_insert_with(Instant::now)
            .elapsed()
            < CONFIRMATION
        {
            condition.silent_ms = 0;
        }
    }
}
