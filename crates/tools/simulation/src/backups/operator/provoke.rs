//! Creates the rare situations in which a backup is hard to get right, just before one begins.

use std::time::Duration;

use squorum_management::backup::{PAUSE_DEFAULT, PAUSE_MAX};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::Client;
use crate::backups::queues::{FAILING, FIRST_LATE, STANDARD, queue};
use crate::client::front_end::Topic;
use crate::client::request;
use crate::world::{DiskFaultKind, Fault, LinkFault};

const LATE_QUEUES_MAX: usize = 4;
const LATE_TOPIC: u128 = 100;
/// The time that a request needs to reach the leader of a shard.
const ARRIVAL: Duration = Duration::from_millis(20);

impl Client {
    /// Returns the maximum pause to use for the next backup. Adds unfinished requests to `requests`.
    pub(super) async fn provoke(&mut self, requests: &mut JoinSet<()>) -> Duration {
        if self.depose_leader().await {
            return PAUSE_MAX;
        }
        if self.random.once_in(2) {
            self.start_transfers(requests).await;
        }
        self.pick(&[PAUSE_DEFAULT, PAUSE_MAX])
    }

    /// Sometimes isolates the leader of a shard, and makes it the node that takes the backup.
    ///
    /// That node pauses at once, and is deposed before the other leaders get its request. Only the
    /// second round can reveal that its snapshot is out of date. If the node led every shard, the
    /// elections spread the shards over several nodes for the next attempt.
    async fn depose_leader(&mut self) -> bool {
        let leaders = self.shared.shard_leaders.take();
        let is_spread = leaders.iter().any(|leader| *leader != leaders[0]);
        if leaders.is_empty() || self.random.once_in(if is_spread { 3 } else { 2 }) {
            return false;
        }
        let leader = self.pick(&leaders);
        self.node = self.shared.machine_numbers.borrow()[&leader];
        let for_ms = 600 + self.random.below(600);
        let (node, kind) = (self.node, LinkFault::Hold);
        self.inject(Fault::Isolate { node, kind, for_ms });
        sleep(Duration::from_millis(1)).await;
        true
    }

    /// Starts requests that write to an outbox. Slow syncs keep them in flight until the backup
    /// pauses the shards, so that the backup holds transfers that have not arrived.
    async fn start_transfers(&mut self, requests: &mut JoinSet<()>) {
        // The shards have not heard of this queue. After the restore, they depend on the metadata
        // to accept a message for it.
        let number = self.history().queues.len();
        let queue = queue(&format!("late-{number}"));
        let is_created = number < FIRST_LATE + LATE_QUEUES_MAX
            && self.request(request::create(queue.clone())).await.is_some();
        // The second receive turns these messages into dead letters.
        self.poll(FAILING, 10, 0, 0).await;
        let kind = DiskFaultKind::Slow { sync_ms: 40 };
        self.inject(Fault::AllDisks { kind, for_ms: 100 });
        let mut consumer = self.fork();
        requests.spawn_local(async move { drop(consumer.poll(FAILING, 10, 0, 0).await) });
        if is_created {
            self.history().queues.push(queue);
            let (topic, message) = (Topic::new(LATE_TOPIC + number as u128), self.message(None));
            let mut publisher = self.fork();
            requests.spawn_local(async move {
                publisher
                    .publish(topic, &[STANDARD, number], &message)
                    .await;
            });
        }
        sleep(ARRIVAL).await;
    }
}
