//! Scenarios about the creation and deletion of replicas.

use std::cell::Cell;

use squorum_meta::command::PlacementChange;
use squorum_types::{GroupId, QueueAttributes, ShardId};

use crate::oracle::{Rule, Violation};
use crate::queues::scale::admin::AdminRequest;
use crate::queues::scale::operator::{Operator, Step, sleep_ms};
use crate::queues::scale::outages::RECOVERY_MS;

/// Time that is long enough for several elections.
const ELECTIONS_MS: u64 = 3_000;
/// Time after which the members have stored what another member has acknowledged.
const REMEMBERED_MS: u64 = 2_500;

/// A shard moves from A, B and C to A, B and D while B is cut off. C deletes its replica and then
/// gets an empty one that only B can reach. B still believes that B and C are a majority, so C must
/// not vote for it.
pub(super) async fn stale_candidate(operator: &mut Operator) -> Step {
    let [a, b, c, d, e] = operator.choose_machines();
    let probe = (operator.create_probe("stale", QueueAttributes::fifo())).await?;
    let group = probe.group;
    // Every node must still learn of the moves while the links are cut.
    operator.move_group(GroupId::META, &[e, a, d]).await?;
    operator.move_group(group, &[a, b, c]).await?;
    operator.wait_for_leader(GroupId::META, e).await?;
    operator.wait_for_leader(group, a).await?;
    operator.cut(b, &[a, d]);
    operator.send(a, &probe).await?;
    operator.move_group(group, &[a, b, d]).await?;
    operator.wait_for_deletion(group, c).await?;
    operator.cut(c, &[a, d]);
    operator.start_move(group, &[a, c, d]).await?;
    sleep_ms(ELECTIONS_MS).await;
    Ok(())
}

/// A node gives a shard away, restarts, and gets the shard back. The other members must not take it
/// for an outdated copy, and its new replica must not rely on anything that the old one stored.
pub(super) async fn returning_replica(operator: &mut Operator) -> Step {
    let [a, b, c, d] = operator.choose_machines();
    let probe = (operator.create_probe("returning", QueueAttributes::fifo())).await?;
    let group = probe.group;
    operator.move_group(group, &[a, b, c]).await?;
    operator.send(c, &probe).await?;
    sleep_ms(REMEMBERED_MS.max(RECOVERY_MS)).await;
    // The node keeps sending while its replica goes away.
    let (sender, is_deleted) = (operator.fork(), Cell::new(false));
    let send = async {
        while !is_deleted.get() {
            sender.send(c, &probe).await?;
        }
        Step::Ok(())
    };
    let give_away = async {
        operator.move_group(group, &[a, b, d]).await?;
        operator.wait_for_deletion(group, c).await?;
        is_deleted.set(true);
        Ok(())
    };
    futures::try_join!(send, give_away)?;
    operator.pause(REMEMBERED_MS).await;
    operator.restart(c);
    operator.send(c, &probe).await?;
    operator.move_group(group, &[c, a, b]).await?;
    operator
        .count(c, &probe, |count| *count >= 2)
        .await
        .map(drop)
}

/// A new shard is moved while its initial voters cannot reach each other. The nodes that it moves to must
/// wait for the initial voters instead of initializing the shard again, so it cannot have a leader yet.
pub(super) async fn moved_new_shard(operator: &mut Operator) -> Step {
    let [a, b, c, d, e] = operator.choose_machines();
    operator.move_group(GroupId::META, &[d, e, c]).await?;
    operator.wait_for_leader(GroupId::META, d).await?;
    operator.cut(a, &[b, c]);
    operator.cut(b, &[c]);
    let initial_voters = [a, b, c].map(|machine| operator.node_id(machine));
    let shard_count = |operator: &Operator| {
        let membership = operator.control.membership();
        membership.placement.shard_count()
    };
    let first = ShardId(shard_count(operator));
    let (group, initial_voters) = (GroupId::for_shard(first), vec![initial_voters.into()]);
    let add = AdminRequest::Change(PlacementChange::AddShards {
        first,
        initial_voters,
    });
    // The request fails if the planner has just added shards of its own.
    if operator.attempt(add).await.is_err() {
        return Ok(());
    }
    operator.start_move(group, &[d, e, c]).await?;
    sleep_ms(ELECTIONS_MS).await;
    match operator.control.leader(group) {
        None => Ok(()),
        Some(leader) => {
            let text = format!("{leader} leads {group} without a majority of its initial voters");
            Err(Violation::new(Rule::Leaders, text))
        }
    }
}
