//! Checks the conversion of a cluster that has an old feature level and no replication factor.
//!
//! Each machine starts with the cluster record of an earlier release, so the nodes bootstrap such a
//! cluster and convert it at once. One member is cut off as soon as it begins to convert, and another
//! may crash. The first returns after an operator has changed the replication factor.

use std::collections::BTreeSet;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_cluster::{ClusterRecord, Stage, write_record};
use squorum_management::ManagedNode;
use squorum_meta::ReplicationFactor::{self, Five, Three};
use squorum_meta::{ClusterId, ClusterMembership, Member, Placement, read};
use squorum_node::Gateway;
use squorum_queue::{Limits, Shard};
use squorum_types::service::Messages;
use squorum_types::{FEATURE_LEVEL_MIN, GroupId, QueueAttributes, Random, ShardId, TimeLimits};
use tokio::time::sleep;

use super::SHARDS;
use crate::Trace;
use crate::client::front_end::{self, caller, entry, queue_name};
use crate::history::Tag;
use crate::machine::{CrashKind, Machine};
use crate::node::{self, start_unready};
use crate::oracle::{Rule, Violation};
use crate::replicas::Replicas;
use crate::report::Report;
use crate::trace::event;
use crate::world::{Fault, LinkFault, SimDialer, World, address_of, node_names};

const LEVELS: [u32; 4] = [1, FEATURE_LEVEL_MIN, 7, 11];
/// The number of members, the factor that the conversion must store, and the operator's factor.
const SIZES: [(usize, ReplicationFactor, ReplicationFactor); 3] =
    [(3, Three, Five), (5, Five, Three), (4, Five, Three)];
const WAIT_MS_MAX: u64 = 15_000;
/// Time in which a step that must not happen would have happened.
const WATCH_MS: u64 = 1_000;
const RETRY_PAUSE: Duration = Duration::from_millis(50);

type Step = Result<(), Violation>;

/// The state that the driver shares with the clients on all nodes.
#[derive(Default)]
struct Shared {
    started: BTreeSet<usize>,
    /// The nodes that have acknowledged a send.
    serving: BTreeSet<usize>,
    /// The shards of the sends that were acknowledged in this millisecond.
    acknowledged: Vec<ShardId>,
    /// The factor that the operator still has to set.
    wanted: Option<ReplicationFactor>,
}

struct Driver {
    world: World,
    replicas: Replicas,
    shared: Arc<Mutex<Shared>>,
    /// The initial feature level.
    level: u32,
    is_converged: bool,
}

/// Runs the simulation for one seed, whose remainders select the level and the size.
pub fn run(seed: u64, trace: Trace) -> Report {
    let mut random = Random::new(seed);
    let level = LEVELS[seed as usize % LEVELS.len()];
    let (nodes, converted, wanted) = SIZES[seed as usize % SIZES.len()];
    event!(trace, 0, "{nodes} nodes at level {level}");
    let shared = Arc::<Mutex<Shared>>::default();
    let software = {
        let shared = Arc::clone(&shared);
        move |machine| run_node(machine, nodes, Arc::clone(&shared))
    };
    let names = node_names(nodes);
    let world = World::new(names, &mut random, trace.clone(), software, pending());
    write_old_records(world.machines(), level);
    let mut driver = Driver {
        world,
        replicas: Replicas::new((0..=u32::from(SHARDS)).map(GroupId)),
        shared,
        level,
        is_converged: false,
    };
    let violations = Vec::from_iter(driver.drive(converted, wanted, &mut random).err());
    driver.replicas.absorb_into(&trace, driver.world.machines());
    let stats = vec![("nodes", nodes as u64)];
    Report::new(seed, &trace, driver.world.now_ms(), violations, stats)
}

fn write_old_records(machines: &[Machine], feature_level: u32) {
    let member = |it: &Machine| Member::active(it.node_id(), address_of(it.name));
    let mut members = Vec::from_iter(machines.iter().map(member));
    members.sort_by_key(|member| member.node);
    let record = ClusterRecord {
        cluster_id: ClusterId(*b"converted groups"),
        membership_version: 0,
        placement: Placement::default().or_derived(&members, SHARDS),
        shard_count: SHARDS,
        bootstrap_node: members[0].node,
        members,
        stage: Stage::Bootstrapped,
        feature_level,
        limits: TimeLimits::DEFAULT,
    };
    for machine in machines {
        write_record(&machine.store(), &record).expect("the store has no faults");
    }
}

impl Driver {
    fn drive(
        &mut self,
        converted: ReplicationFactor,
        wanted: ReplicationFactor,
        random: &mut Random,
    ) -> Step {
        let nodes = self.world.machines().len();
        let node = random.below(nodes as u64) as usize;
        let others = BTreeSet::from_iter((0..nodes).filter(|it| *it != node));
        self.wait("a member begins to convert", |it| {
            metadata_level(&it.world.machines()[node]) > 0
        })?;
        let (kind, for_ms) = (LinkFault::Hold, 4 * WAIT_MS_MAX);
        self.world.inject(Fault::Isolate { node, kind, for_ms });
        if random.once_in(2) {
            self.run_for(random.below(60))?;
            self.world.inject(Fault::Restart {
                node: (node + 1) % nodes,
                crash_kind: [CrashKind::Kill, CrashKind::PowerCut][random.below(2) as usize],
                down_ms: random.below(300),
            });
        }
        self.wait("the other members have started", |it| {
            it.shared.lock().started.is_superset(&others) && it.membership().placement.is_stored()
        })?;
        self.check_factor(converted)?;
        self.shared.lock().wanted = Some(wanted);
        self.wait("the operator has set the factor", |it| {
            it.shared.lock().wanted.is_none()
        })?;
        match self.level {
            // The shards of the first release wait for every member.
            1 => self.run_for(WATCH_MS)?,
            _ => self.wait("the other members serve", |it| {
                it.shared.lock().serving.is_superset(&others)
            })?,
        }
        self.world.heal();
        self.wait("all members serve", |it| {
            it.shared.lock().serving.len() == nodes
        })?;
        self.run_for(WATCH_MS)?;
        self.wait("the replicas have the level and are identical", |it| {
            it.is_converged && shards().all(|shard| it.level_of(shard) >= FEATURE_LEVEL_MIN)
        })?;
        self.check_factor(wanted)
    }

    fn check_factor(&self, expected: ReplicationFactor) -> Step {
        let factor = self.membership().placement.factor();
        if factor == expected {
            return Ok(());
        }
        let text = format!("the replication factor is {factor:?} instead of {expected:?}");
        Err(Violation::new(Rule::Placement, text))
    }

    fn step(&mut self) -> Step {
        self.world.step()?;
        let (machines, now_ms) = (self.world.machines(), self.world.now_ms());
        let violation = |text| Violation::new(Rule::Level, format!("at {now_ms} ms, {text}"));
        for shard in self.shared.lock().acknowledged.drain(..) {
            if self.level_of(shard) < FEATURE_LEVEL_MIN {
                return Err(violation(format!("{shard:?} accepted a send too early")));
            }
        }
        self.is_converged = false;
        if !Replicas::is_due(now_ms) {
            return Ok(());
        }
        if self.level == 1
            && let Some(old) = machines
                .iter()
                .find(|it| metadata_level(it) < FEATURE_LEVEL_MIN)
            && let Some(shard) = shards().find(|it| self.level_of(*it) > 1)
        {
            return Err(violation(format!(
                "{shard:?} was raised before {}",
                old.name
            )));
        }
        let membership = self.membership();
        let holds = |machine: &Machine, group| membership.holds(machine.node_id(), group);
        self.is_converged = self.replicas.compare(machines, now_ms, holds)?;
        Ok(())
    }

    fn run_for(&mut self, ms: u64) -> Step {
        (0..ms).try_for_each(|_| self.step())
    }

    fn wait(&mut self, what: &str, condition: impl Fn(&Driver) -> bool) -> Step {
        for _ in 0..WAIT_MS_MAX {
            if condition(self) {
                return Ok(());
            }
            self.step()?;
        }
        let now_ms = self.world.now_ms();
        let text = format!("timed out at {now_ms} ms while waiting until {what}");
        Err(Violation::new(Rule::Liveness, text))
    }

    /// Returns the newest membership that any machine stores.
    fn membership(&self) -> ClusterMembership {
        let machines = self.world.machines().iter();
        let stored = machines.filter_map(|it| read::membership(&it.store()).ok());
        stored.max_by_key(|it| it.version).unwrap_or_default()
    }

    /// Returns the highest feature level among the replicas of `shard`.
    fn level_of(&self, shard: ShardId) -> u32 {
        let open = |it: &Machine| Shard::open(&it.store(), shard, Limits::default()).ok();
        let replicas = self.world.machines().iter().filter_map(open);
        replicas.map(|it| it.feature_level()).max().unwrap_or(0)
    }
}

fn shards() -> impl Iterator<Item = ShardId> {
    (0..SHARDS).map(ShardId)
}

/// Returns the feature level of a machine's metadata, or zero before the bootstrap.
fn metadata_level(machine: &Machine) -> u32 {
    let cluster = read::cluster(&machine.store()).ok().flatten();
    cluster.map_or(0, |it| it.feature_level.minimum)
}

/// Runs a node whose clients, like its workers and its peers, do not wait for its shards.
async fn run_node(machine: Machine, nodes: usize, shared: Arc<Mutex<Shared>>) -> turmoil::Result {
    let mut options = node::options(&machine, nodes, SHARDS);
    options.rebalance.replicas_per_node = Some(1);
    let process = machine.boot()?;
    let node = start_unready(&machine, process, options, SimDialer::default()).await?;
    shared.lock().started.insert(machine.number());
    let send_once = async {
        loop {
            if let Some(shard) = send(node.gateway(), machine.name).await {
                let mut shared = shared.lock();
                shared.serving.insert(machine.number());
                return shared.acknowledged.push(shard);
            }
            sleep(RETRY_PAUSE).await;
        }
    };
    futures::join!(send_once, operate(&node, &shared));
    Ok(())
}

/// Sends a message to a queue with one partition. Returns its shard if the send is acknowledged.
async fn send(gateway: &Gateway, name: &str) -> Option<ShardId> {
    let fifo = queue_name(&format!("{name}.fifo"));
    let queue = front_end::create(gateway, fifo, QueueAttributes::fifo())
        .await
        .ok()?;
    let results = Messages::send(gateway, &caller(), &queue, vec![entry(Tag(0), Some(name))]).await;
    results.ok()?.pop()?.ok()?;
    queue.partition(0, SHARDS).map(|it| it.shard)
}

async fn operate(node: &ManagedNode, shared: &Mutex<Shared>) {
    loop {
        sleep(RETRY_PAUSE).await;
        let wanted = shared.lock().wanted;
        if let Some(factor) = wanted
            && (node.administration.set_replication_factor(factor).await).is_ok()
        {
            shared.lock().wanted = None;
        }
    }
}
