//! Creates the rare situations in which a backup is hard to get right, just before one begins.

use std::time::Duration;

use squorum_management::backup::{PAUSE_DEFAULT, PAUSE_MAX};
use tokio::task::spawn_local;
use tokio::time::sleep;

use super::Client;
use super::receiving::poll;
use crate::backups::queues::{FAILING, FIRST_LATE, Queue, STANDARD};
use crate::world::{DiskFaultKind, Fault, LinkFault};

const LATE_QUEUES_MAX: usize = 4;
const LATE_TOPIC: u128 = 100;
/// The time that a request needs to reach the leader of a shard.
const ARRIVAL: Duration = Duration::from_millis(20);

impl Client {
    /// Returns the maximum pause to use for the next backup.
    pub(super) async fn provoke(&mut self) -> Duration {
        if self.depose_leader().await {
            return PAUSE_MAX;
        }
        if self.random.once_in(2) {
            self.start_transfers().await;
        }
        self.pick(&[PAUSE_DEFAULT, PAUSE_MAX])
    }

    /// Sometimes isolates the leader of a shard, and makes it the node that takes the backup.
    ///
    /// That node pauses at once, and is deposed before the other leaders get its request. Only the
    /// second round can reveal that its snapshot is out of date. If the node led every shard, the
    /// elections spread the shards over several nodes for the next attempt.
    async fn depose_leader(&mut self) -> bool {
        let leaders = self.cluster.shard_leaders.take();
        let is_spread = leaders.iter().any(|leader| *leader != leaders[0]);
        if leaders.is_empty() || self.random.once_in(if is_spread { 3 } else { 2 }) {
            return false;
        }
        let leader = self.pick(&leaders);
        self.node = self.cluster.machine_numbers.borrow()[&leader];
        let for_ms = 600 + self.random.below(600);
        let (node, kind) = (self.node, LinkFault::Hold);
        self.inject(Fault::Isolate { node, kind, for_ms });
        sleep(Duration::from_millis(1)).await;
        true
    }

    /// Starts requests that write to an outbox. Slow syncs keep them in flight until the backup
    /// pauses the shards, so that the backup holds transfers that have not arrived.
    async fn start_transfers(&mut self) {
        // The shards have not heard of this queue. After the restore, they depend on the metadata
        // to accept a message for it.
        let number = self.history().queues.len();
        let queue = Queue::new(&format!("late-{number}"));
        let is_created = number < FIRST_LATE + LATE_QUEUES_MAX && self.create(&queue).await;
        // The second receive turns these messages into dead letters.
        self.receive(FAILING, poll(10, 0, 0)).await;
        let kind = DiskFaultKind::Slow { sync_ms: 40 };
        self.inject(Fault::AllDisks { kind, for_ms: 100 });
        let mut consumer = self.fork();
        spawn_local(async move { consumer.receive(FAILING, poll(10, 0, 0)).await });
        if is_created {
            self.history().queues.push(queue);
            let topic = LATE_TOPIC + number as u128;
            let message = self.message(&[STANDARD, number], Some(topic), "");
            let mut publisher = self.fork();
            spawn_local(async move { publisher.send(&message).await });
        }
        sleep(ARRIVAL).await;
    }
}
