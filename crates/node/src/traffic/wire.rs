//! Converts traffic statistics to and from their Protocol Buffers form.

use std::time::Duration;

use squorum_proto::gateway as proto;
use squorum_types::QueueId;

use super::{LastCall, QueueTraffic, RecentCalls};

pub(crate) fn to_proto(queue: QueueId, traffic: QueueTraffic) -> proto::QueueTraffic {
    proto::QueueTraffic {
        queue: queue.0,
        sent: Some(calls_message(traffic.sent)),
        received: Some(calls_message(traffic.received)),
        deleted: Some(calls_message(traffic.deleted)),
        dead_letters_last_hour: traffic.dead_letters_last_hour,
    }
}

pub(crate) fn from_proto(message: proto::QueueTraffic) -> (QueueId, QueueTraffic) {
    let traffic = QueueTraffic {
        sent: message.sent.map(calls).unwrap_or_default(),
        received: message.received.map(calls).unwrap_or_default(),
        deleted: message.deleted.map(calls).unwrap_or_default(),
        dead_letters_last_hour: message.dead_letters_last_hour,
    };
    (QueueId(message.queue), traffic)
}

fn calls_message(calls: RecentCalls) -> proto::RecentCalls {
    proto::RecentCalls {
        messages_last_minute: calls.messages_last_minute,
        last: calls.last.map(|last| proto::LastCall {
            ago_ms: u64::try_from(last.ago.as_millis()).unwrap_or(u64::MAX),
            principal: last.principal,
            address: last.address.to_string(),
        }),
    }
}

fn calls(message: proto::RecentCalls) -> RecentCalls {
    let last = message.last.and_then(|last| {
        Some(LastCall {
            ago: Duration::from_millis(last.ago_ms),
            principal: last.principal,
            address: last.address.parse().ok()?,
        })
    });
    RecentCalls {
        messages_last_minute: message.messages_last_minute,
        last,
    }
}
