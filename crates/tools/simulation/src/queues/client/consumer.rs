//! A simulated consumer. It deletes most of the messages it receives, changes the visibility
//! timeout of some, and abandons others. Occasionally it disconnects during a receive.

use std::slice;
use std::time::Duration;

use tokio::time::sleep;

use super::Client;
use crate::client::Receive;
use crate::client::front_end::poll;
use crate::history::{ChangeOutcome, Received};
use crate::queues::plan::visibility_timeout_seconds;

/// Maximum number of times to try a delete. The same limit applies to receives that can be retried
/// with a `ReceiveRequestAttemptId`.
const ATTEMPTS_MAX: u64 = 4;
const WAIT_SECONDS_MAX: u64 = 3;

pub(super) async fn run(mut client: Client) {
    while !client.is_over() {
        let receive = any_receive(&mut client);
        let mut taken = client.receive(&receive).await;
        for _ in 1..ATTEMPTS_MAX {
            if taken.is_none() && !receive.request.attempt_id.is_empty() {
                taken = client.receive(&receive).await;
            }
        }
        for received in taken.unwrap_or_default() {
            process(&mut client, &received).await;
        }
    }
}

fn any_receive(client: &mut Client) -> Receive {
    let is_healed = client.is_healed();
    let random = &mut client.random;
    let queue = random.below(client.shared.plan.queues.len() as u64) as usize;
    let (messages_max, wait_seconds) = if is_healed {
        (10, random.below(2))
    } else {
        (1 + random.below(10), random.below(WAIT_SECONDS_MAX + 1))
    };
    let hidden_seconds = random
        .once_in(3)
        .then(|| visibility_timeout_seconds(random));
    let request = poll(messages_max as usize, wait_seconds as u32, hidden_seconds);
    let mut receive = client.plan_receive(queue, request);
    if !is_healed && client.random.once_in(20) {
        receive.time_limit = Duration::from_millis(client.random.below(1_500));
    }
    receive.is_disconnected = !is_healed && client.random.once_in(30);
    if client.random.once_in(3) && !receive.is_disconnected && client.is_fifo(queue) {
        receive.request.attempt_id = format!("attempt {}", receive.call.0);
    }
    receive
}

async fn process(client: &mut Client, received: &Received) {
    if client.is_healed() {
        return delete(client, received).await;
    }
    match client.random.below(20) {
        // Abandon the message so that it is redelivered.
        0 | 1 => return,
        // Delete the message only after its visibility timeout has expired.
        2 => {
            let late_ms = received.visibility_timeout_ms + client.random.below(500);
            sleep(Duration::from_millis(late_ms)).await;
        }
        3 | 4 => {
            let seconds = client.random.below(4) as u32;
            client.change_visibility(received, seconds).await;
            if client.random.once_in(2) {
                return;
            }
            client.pause(200).await;
        }
        _ => client.pause(60).await,
    }
    delete(client, received).await;
}

/// Usually retries, because an undeleted message blocks the rest of its group in a FIFO queue.
async fn delete(client: &mut Client, received: &Received) {
    for _ in 0..ATTEMPTS_MAX {
        let outcomes = client.delete(slice::from_ref(received)).await;
        if outcomes != [ChangeOutcome::Unknown] || client.random.once_in(3) {
            return;
        }
    }
}
