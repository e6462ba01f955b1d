//! Converts traffic statistics to and from their Protocol Buffers form.

use std::time::Duration;

use squorum_proto::gateway as proto;
use squorum_types::QueueId;

use super::{Client, LastCall, QueueTraffic, RecentCalls};

pub fn to_proto(queue: QueueId, traffic: QueueTraffic) -> proto::QueueTraffic {
    proto::QueueTraffic {
        queue: queue.0,
        sent: Some(calls_message(traffic.sent)),
        received: Some(calls_message(traffic.received)),
        deleted: Some(calls_message(traffic.deleted)),
        dead_letters_last_hour: traffic.dead_letters_last_hour,
    }
}

pub fn from_proto(message: proto::QueueTraffic) -> (QueueId, QueueTraffic) {
    let traffic = QueueTraffic {
        sent: message.sent.map(calls).unwrap_or_default(),
        received: message.received.map(calls).unwrap_or_default(),
        deleted: message.deleted.map(calls).unwrap_or_default(),
        dead_letters_last_hour: message.dead_letters_last_hour,
    };
    (QueueId(message.queue), traffic)
}

fn calls_message(calls: RecentCalls) -> proto::RecentCalls {
    let clients = calls.clients.into_iter().map(|client| proto::Client {
        last: Some(last_call_message(&client.last)),
        messages_last_minute: client.messages_last_minute,
    });
    proto::RecentCalls {
        messages_last_minute: calls.messages_last_minute,
        messages_total: calls.messages_total,
        last: calls.last.as_ref().map(last_call_message),
        clients: clients.collect(),
    }
}

fn calls(message: proto::RecentCalls) -> RecentCalls {
    let clients = message.clients.into_iter().filter_map(|client| {
        Some(Client {
            last: last_call(client.last?)?,
            messages_last_minute: client.messages_last_minute,
        })
    });
    RecentCalls {
        messages_last_minute: message.messages_last_minute,
        messages_total: message.messages_total,
        last: message.last.and_then(last_call),
        clients: clients.collect(),
    }
}

fn last_call_message(last: &LastCall) -> proto::LastCall {
    proto::LastCall {
        ago_ms: u64::try_from(last.ago.as_millis()).unwrap_or(u64::MAX),
        principal: last.principal.to_string(),
        address: last.address.to_string(),
    }
}

fn last_call(message: proto::LastCall) -> Option<LastCall> {
    Some(LastCall {
        ago: Duration::from_millis(message.ago_ms),
        principal: message.principal.into(),
        address: message.address.parse().ok()?,
    })
}
