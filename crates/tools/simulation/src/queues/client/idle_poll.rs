//! Checks that a send wakes a long poll that is waiting on an otherwise idle queue.
//!
//! The regular workload rarely reveals a missed wakeup, because each new receive also wakes the
//! polls that are already waiting on its queue.

use std::time::Duration;

use squorum_types::QueueAttributes;
use tokio::time::sleep;

use super::Client;
use crate::client::front_end::poll;
use crate::client::{Outcome, Outgoing, TIMEOUT, request};
use crate::history::{QueuePlan, Tag};
use crate::oracle::Rule;

const WAIT_SECONDS: u32 = 3;
/// Time between the start of the poll and the send, which lets the poll start waiting first.
const SEND_DELAY: Duration = Duration::from_millis(300);

/// Runs the check on a new queue. All faults must have been healed.
pub(super) async fn check(mut consumer: Client, mut producer: Client) {
    let queue = QueuePlan::new("idle", QueueAttributes::standard());
    consumer.create_as_planned(&queue).await;
    let receive = request::receive(queue.name.clone(), poll(1, WAIT_SECONDS, None), false);
    let send = async {
        sleep(SEND_DELAY).await;
        let (tag, group) = (Tag(0), None);
        producer
            .send_unrecorded(queue.name.clone(), &[Outgoing { tag, group }])
            .await
    };
    let receive = consumer.attempt(TIMEOUT, receive);
    let ((received, polling), (sent, sending)) = tokio::join!(receive, send);
    let delay_ms = polling.ended_ms.saturating_sub(sending.ended_ms);
    let is_late = delay_ms > consumer.shared.plan.rules().find_ms;
    if sent[0].is_acknowledged() && is_late && matches!(received, Outcome::Done(_)) {
        let text = format!("a long poll was still waiting {delay_ms} ms after a send to its queue");
        consumer.violate(Rule::Client, text);
    }
}
