//! The workload of the source cluster, which runs while the backups are taken.

use squorum_types::service::{ChangeVisibilityEntry, Messages, MoveTasks, ServiceError, StartMove};
use tokio::task::JoinSet;

use super::Client;
use super::receiving::poll;
use crate::backups::history::Outgoing;
use crate::backups::queues::{
    DEAD, DELAYED_FIFO, EXPIRING, FAILING, FAILING_FIFO, HELD, HELD_FIFO, JOBS, PASSED, STANDARD,
};
use crate::history::QueueNumber;
use crate::queues::call::caller;

const HOLD_SECONDS: u32 = 3_600;
const STANDARD_TOPIC: u128 = 1;
pub(super) const FIFO_TOPIC: u128 = 2;
pub(super) const FIFO_SUBSCRIBERS: [QueueNumber; 3] = [STANDARD, FAILING_FIFO, DELAYED_FIFO];

pub(in crate::backups) async fn run(mut client: Client) {
    let queues = client.history().queues.clone();
    for queue in &queues {
        while !client.create(queue).await {}
    }
    client.wait_for_encryption().await;
    client.cluster.is_ready.set(true);

    // Dropping the set stops these clients in the middle of whatever they are doing.
    let mut clients = JoinSet::new();
    for (name, queues) in [
        ("first", &[JOBS, JOBS, FAILING, STANDARD, EXPIRING][..]),
        ("second", &[JOBS, FAILING, FAILING_FIFO, DELAYED_FIFO]),
        ("third", &[FAILING_FIFO, DELAYED_FIFO]),
    ] {
        clients.spawn_local(produce(client.fork(), name, queues));
    }
    for queue in [FAILING, FAILING_FIFO, STANDARD, DELAYED_FIFO] {
        clients.spawn_local(consume(client.fork(), queue));
    }
    clients.spawn_local(publish(client.fork()));
    clients.spawn_local(pass_jobs(client.fork()));
    clients.spawn_local(pass_jobs(client.fork()));
    clients.spawn_local(hold(client.fork()));
    clients.spawn_local(move_dead_letters(client.fork()));
    client.take_backups().await;
}

async fn produce(mut client: Client, group: &str, queues: &[QueueNumber]) {
    loop {
        client.pause(160).await;
        let queue = client.pick(queues);
        let message = client.message(&[queue], None, group);
        client.produce(&message).await;
    }
}

async fn publish(mut client: Client) {
    loop {
        client.pause(200).await;
        let message = match client.random.once_in(2) {
            true => client.message(&[STANDARD, FAILING], Some(STANDARD_TOPIC), ""),
            false => client.message(&FIFO_SUBSCRIBERS, Some(FIFO_TOPIC), "published"),
        };
        client.produce(&message).await;
    }
}

/// Receives messages too slowly to keep up, and deletes only some of them.
async fn consume(mut client: Client, queue: QueueNumber) {
    loop {
        client.pause(400).await;
        // Without a visibility timeout, the next receive turns the messages into dead letters.
        let (fails, hidden_seconds) = (client.random.once_in(2), client.pick(&[0, 1]));
        let request = poll(2, 1, if fails { hidden_seconds } else { 1 });
        if let Some(messages) = client.receive(queue, request).await
            && !fails
        {
            client.delete(&messages).await;
        }
    }
}

/// Passes jobs from one queue to another. Squorum does not know that the two are related, so only a
/// backup of a single moment has each job in at least one of them.
async fn pass_jobs(mut client: Client) {
    loop {
        client.pause(250).await;
        for job in client
            .receive(JOBS, poll(1, 1, 1))
            .await
            .unwrap_or_default()
        {
            let passed = Outgoing {
                tag: job.tag,
                queues: vec![PASSED],
                topic: None,
                group: None,
            };
            if client.send(&passed).await {
                client.delete(&[job]).await;
            }
        }
    }
}

/// Receives messages and keeps them hidden. The visibility timeout is extended in a second call, so
/// that the client knows a handle of every message that stays hidden.
async fn hold(mut client: Client) {
    for number in 0..=u64::MAX {
        client.pause(400).await;
        let queue = client.pick(&[HELD, HELD_FIFO]);
        let message = client.message(&[queue], None, &format!("held-{number}"));
        client.produce(&message).await;
        for held in client
            .receive(queue, poll(1, 0, 1))
            .await
            .unwrap_or_default()
        {
            let entries = vec![ChangeVisibilityEntry {
                handle: held.message.receipt_handle.clone(),
                visibility_timeout_seconds: HOLD_SECONDS,
                error: None,
            }];
            let changed = client.on_queue(queue, async |gateway, queue| {
                gateway.change_visibility(&caller(), queue, entries).await
            });
            if changed.await == Some(vec![Ok(())]) {
                let at = client.history().tick();
                client.history().holds.push((held, at));
            }
        }
    }
}

async fn move_dead_letters(mut client: Client) {
    loop {
        client.pause(1_000).await;
        // The rate is low, so that backups often find the task running.
        let start = StartMove {
            destination: None,
            messages_per_second_max: Some(2),
            allowed_destinations: None,
        };
        let started = client.on_queue(DEAD, async |gateway, queue| {
            match gateway.start_move(&caller(), queue, start).await {
                Ok(_) | Err(ServiceError::MoveIsRunning) => Ok(()),
                Err(error) => Err(error),
            }
        });
        started.await;
    }
}
