//! Scenarios about sessions, disk space and zones.

use squorum_types::{QueueAttributes, RedrivePolicy};

use super::UNTIL_HEALED_MS;
use crate::client::front_end::arn_of;
use crate::machine::CrashKind;
use crate::oracle::{Rule, Violation};
use crate::queues::scale::control::{Counted, Order};
use crate::queues::scale::operator::{Operator, Step, sleep_ms};
use crate::world::{DiskFaultKind, Fault};

/// Enough restarts to exceed the earlier session limit even if each opens only one session.
const ROLLING_RESTARTS: usize = 6;
/// Free space that lets the log continue, but leaves no room for new messages.
const FREE_BYTES: u64 = 3 << 20;
/// Time in which a report of a full disk reaches every node.
const REPORT_MS: u64 = 1_500;
const TRANSFER_MS: u64 = 1_000;
/// Number of queues that are used while a zone is down. Most of them are on different shards.
const ZONE_PROBES: usize = 4;

/// Every node restarts several times, and opens new sessions on the same shard each time.
pub(super) async fn rolling_restarts(operator: &mut Operator) -> Step {
    let probe = (operator.create_probe("restarts", QueueAttributes::fifo())).await?;
    for machine in operator.shared.gateways.all().repeat(ROLLING_RESTARTS) {
        operator.restart(machine);
        sleep_ms(10).await;
        operator.send(machine, &probe).await?;
        operator.receive(machine, &probe).await?;
    }
    Ok(())
}

/// A message becomes a dead letter while a node that stores only the dead-letter queue has no room.
/// The message must wait on its source shard, and arrive when there is room again.
pub(super) async fn full_dead_letter_disk(operator: &mut Operator) -> Step {
    let [a, b, c, d, e] = operator.choose_machines();
    let dead = (operator.create_probe("full-dead", QueueAttributes::fifo())).await?;
    let mut attributes = QueueAttributes::fifo();
    attributes.redrive_policy = Some(RedrivePolicy {
        text: String::new(),
        target: arn_of(&dead.name),
        receives_max: 1,
    });
    let source = operator.create_probe("full", attributes).await?;
    if source.group == dead.group {
        return Ok(());
    }
    operator.move_group(source.group, &[a, b, c]).await?;
    operator.move_group(dead.group, &[c, d, e]).await?;
    operator.send(a, &source).await?;
    operator.control.order(Order::Inject(Fault::Disk {
        node: e,
        kind: DiskFaultKind::Full {
            usable_bytes: FREE_BYTES,
        },
        for_ms: UNTIL_HEALED_MS,
    }));
    sleep_ms(REPORT_MS).await;
    for _ in 0..3 {
        operator.receive(a, &source).await?;
    }
    sleep_ms(TRANSFER_MS).await;
    if operator.count(a, &dead, |_| true).await? > 0 {
        let name = operator.control.machines()[e].name;
        let text = format!("a dead letter was stored on the full disk of {name}");
        return Err(Violation::new(Rule::Overflow, text));
    }
    operator.control.order(Order::Heal);
    operator.count(a, &dead, |count| *count > 0).await.map(drop)
}

/// A whole zone loses power. If its nodes hold no majority, queues can still be created and used.
pub(super) async fn dead_zone(operator: &mut Operator) -> Step {
    let (layout, membership) = (operator.shared.plan.layout, operator.control.membership());
    let zone = operator.random.below(layout.zones as u64) as usize;
    let machines = operator.shared.gateways.all().into_iter();
    let (dead, alive): (Vec<_>, Vec<_>) = machines.partition(|it| it % layout.zones == zone);
    let nodes = Vec::from_iter(dead.iter().map(|it| operator.node_id(*it)));
    // After drains, the remaining nodes may not allow a placement that keeps the zone rule.
    let mut groups = membership.placement.groups.iter();
    if groups.any(|it| {
        2 * nodes
            .iter()
            .filter(|node| it.replicas.contains(node))
            .count()
            >= it.replicas.len()
    }) {
        return Ok(());
    }
    operator.control.set_degraded(true);
    for &machine in &dead {
        operator.shared.gateways.remove(machine);
        (operator.control).order(Order::PowerOff(machine, CrashKind::PowerCut));
    }
    for (number, machine) in alive.iter().cycle().take(ZONE_PROBES).enumerate() {
        let name = format!("zone-{number}");
        let probe = (operator.create_probe(&name, QueueAttributes::fifo())).await?;
        operator.send(*machine, &probe).await?;
    }
    for machine in dead {
        operator.control.order(Order::PowerOn(machine));
        operator.shared.gateways.add(machine);
    }
    operator.control.set_degraded(false);
    operator.control.count(Counted::DeadZone);
    Ok(())
}
