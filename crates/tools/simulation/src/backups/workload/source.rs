//! The workload of the source cluster, which runs while the backups are taken.

use std::cell::Cell;

use futures::future::join_all;

use super::{Client, FIFO_TOPIC};
use crate::backups::queues::{
    DEAD, DELAYED_FIFO, EXPIRING, FAILING, FAILING_FIFO, HELD, HELD_FIFO, JOBS, PASSED, STANDARD,
};
use crate::client::front_end::Topic;
use crate::client::request;
use crate::history::QueueNumber;

const HOLD_SECONDS: u32 = 3_600;
const STANDARD_TOPIC: u128 = 1;

#[derive(Clone, Copy)]
enum Activity {
    /// Sends to these queues, with the given group for FIFO queues.
    Produce(&'static str, &'static [QueueNumber]),
    Consume(QueueNumber),
    Publish,
    PassJob,
    Hold,
    MoveDeadLetters,
}

/// The activity of each client, and its longest pause in milliseconds.
const CLIENTS: [(Activity, u64); 12] = [
    (
        Activity::Produce("first", &[JOBS, JOBS, FAILING, STANDARD, EXPIRING]),
        160,
    ),
    (
        Activity::Produce("second", &[JOBS, FAILING, FAILING_FIFO, DELAYED_FIFO]),
        160,
    ),
    (
        Activity::Produce("third", &[FAILING_FIFO, DELAYED_FIFO]),
        160,
    ),
    (Activity::Consume(FAILING), 400),
    (Activity::Consume(FAILING_FIFO), 400),
    (Activity::Consume(STANDARD), 400),
    (Activity::Consume(DELAYED_FIFO), 400),
    (Activity::Publish, 200),
    (Activity::PassJob, 250),
    (Activity::PassJob, 250),
    (Activity::Hold, 400),
    (Activity::MoveDeadLetters, 1_000),
];

pub(in crate::backups) async fn run(mut client: Client) {
    client.create_queues().await;
    client.wait_for_encryption().await;
    client.shared.is_ready.set(true);
    let is_over = &Cell::new(false);
    let clients = CLIENTS.map(|(activity, pause_ms_max)| {
        let mut client = client.fork();
        Box::pin(async move {
            // A client finishes its request, which the history would otherwise lack.
            while !is_over.get() {
                client.pause(pause_ms_max).await;
                client.act(activity).await;
            }
        })
    });
    let operator = async {
        client.take_backups().await;
        is_over.set(true);
    };
    futures::join!(join_all(clients), operator);
}

impl Client {
    async fn act(&mut self, activity: Activity) {
        match activity {
            Activity::Produce(group, queues) => {
                let queue = self.pick(queues);
                self.produce(queue, group).await;
            }
            Activity::Consume(queue) => self.consume_some(queue).await,
            Activity::Publish if self.random.once_in(2) => {
                let (topic, message) = (Topic::new(STANDARD_TOPIC), self.message(None));
                self.publish(topic, &[STANDARD, FAILING], &message).await;
            }
            Activity::Publish => {
                self.publish_reliably(FIFO_TOPIC, self.message(Some("published")))
                    .await;
            }
            Activity::PassJob => self.pass_job().await,
            Activity::Hold => self.hold().await,
            // The rate is low, so that backups often find the task running.
            Activity::MoveDeadLetters => {
                self.request(request::start_move(self.queue_name(DEAD), Some(2)))
                    .await;
            }
        }
    }

    /// Receives messages too slowly to keep up, and deletes only some of them.
    async fn consume_some(&mut self, queue: QueueNumber) {
        let fails = self.random.once_in(2);
        // Without a visibility timeout, the next receive turns the messages into dead letters.
        let hidden_seconds = if fails { self.pick(&[0, 1]) } else { 1 };
        if let Some(messages) = self.poll(queue, 2, 1, hidden_seconds).await
            && !fails
        {
            self.delete(&messages).await;
        }
    }

    /// Deletes a job after it has sent a successor to another queue.
    async fn pass_job(&mut self) {
        for job in self.poll(JOBS, 1, 1, 1).await.unwrap_or_default() {
            let successor = self.message(None);
            self.record().successors.push((job.tag, successor.tag));
            if self.send_reliably(PASSED, successor).await {
                self.delete(&[job]).await;
            }
        }
    }

    /// Receives a message and keeps it hidden. The visibility timeout is extended in a second call,
    /// so that the client knows a handle of every message that stays hidden.
    async fn hold(&mut self) {
        let queue = self.pick(&[HELD, HELD_FIFO]);
        let group = format!("held-{}", self.history().next_number());
        self.produce(queue, &group).await;
        for held in self.poll(queue, 1, 0, 1).await.unwrap_or_default() {
            self.change_visibility(&held, HOLD_SECONDS).await;
        }
    }
}
