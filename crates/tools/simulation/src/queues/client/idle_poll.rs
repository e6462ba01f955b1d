//! Checks that a send wakes a long poll that is waiting on an otherwise idle queue.
//!
//! The regular workload rarely reveals a missed wakeup, because each new receive also wakes the
//! polls that are already waiting on its queue.

use std::time::Duration;

use squorum_types::service::ReceiveRequest;
use squorum_types::{QueueAttributes, QueueName};
use tokio::time::sleep;

use super::producer::standard_entry;
use super::{Call, CallOutcome, Client, TIMEOUT};
use crate::history::Tag;
use crate::queues::plan::QueuePlan;

const WAIT_SECONDS: u32 = 3;
/// Time between the start of the poll and the send, which lets the poll start waiting first.
const SEND_DELAY: Duration = Duration::from_millis(300);

/// Runs the check on a new queue. All faults must have been healed.
pub(super) async fn check(mut consumer: Client, mut producer: Client) {
    let queue = QueuePlan {
        name: QueueName::parse("idle").expect("the queue name should be valid"),
        attributes: QueueAttributes::standard(),
        source: None,
    };
    consumer.create(&queue).await;
    let poll = consumer.call(TIMEOUT, |respond| Call::Receive {
        queue: queue.name.clone(),
        request: ReceiveRequest {
            messages_max: 1,
            visibility_timeout_seconds: None,
            wait_time_seconds: Some(WAIT_SECONDS),
            attempt_id: String::new(),
            interrupt: squorum_types::Interrupt::default(),
        },
        is_disconnected: false,
        respond,
    });
    let send = async {
        sleep(SEND_DELAY).await;
        let make = |respond| Call::Send {
            queue: queue.name.clone(),
            entries: vec![standard_entry(Tag(0))],
            respond,
        };
        producer.call(TIMEOUT, make).await
    };
    let ((received, polling), (sent, sending)) = tokio::join!(poll, send);
    let is_sent = matches!(sent, CallOutcome::Done(results) if results.iter().all(Result::is_ok));
    let delay_ms = polling.ended_ms.saturating_sub(sending.ended_ms);
    let is_late = delay_ms > consumer.shared.plan.rules().find_ms;
    if is_sent && is_late && matches!(received, CallOutcome::Done(_)) {
        consumer.fault(format!(
            "a long poll was still waiting {delay_ms} ms after a message was sent to its queue"
        ));
    }
}
