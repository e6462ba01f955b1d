//! Conversions between protobuf messages and the types used to peek at a partition.

use squorum_proto::gateway as proto;
use squorum_queue::{Peeked, PeekedRow};
use squorum_types::service::{MessageState, PeekPlace};
use squorum_types::{PartitionId, Timestamp};

use super::convert::{message_of, stored_message};

/// The parameters of a peek at one partition.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PeekQuery {
    pub(crate) partition: PartitionId,
    pub(crate) state: MessageState,
    pub(crate) from: Option<PeekPlace>,
    /// Maximum number of messages to return.
    pub(crate) count_max: usize,
}

impl From<PeekQuery> for proto::PeekRequest {
    fn from(query: PeekQuery) -> proto::PeekRequest {
        let state = match query.state {
            MessageState::Visible => proto::MessageState::Visible,
            MessageState::InFlight => proto::MessageState::InFlight,
            MessageState::Delayed => proto::MessageState::Delayed,
        };
        proto::PeekRequest {
            partition: Some(query.partition.into()),
            state: state.into(),
            from: query.from.map(place_message),
            count_max: u32::try_from(query.count_max).unwrap_or(u32::MAX),
        }
    }
}

/// Decodes a peek request. On failure, returns the name of the invalid field.
pub(crate) fn decode_request(request: &proto::PeekRequest) -> Result<PeekQuery, &'static str> {
    let partition = request.partition.as_ref().ok_or("partition")?;
    let state = match request.state() {
        proto::MessageState::Visible => MessageState::Visible,
        proto::MessageState::InFlight => MessageState::InFlight,
        proto::MessageState::Delayed => MessageState::Delayed,
        proto::MessageState::Unspecified => return Err("state"),
    };
    Ok(PeekQuery {
        partition: PartitionId::try_from(partition).map_err(|_| "partition")?,
        state,
        from: request.from.map(place).transpose()?,
        count_max: request.count_max as usize,
    })
}

pub(crate) fn encode_response(peeked: Peeked) -> proto::PeekedMessages {
    let messages = peeked.messages.into_iter().map(|row| proto::PeekedMessage {
        message: Some(message_of(row.message)),
        receive_count: row.receive_count,
        first_received_at_ms: row.first_received_at.map(|at| at.0),
        visible_at_ms: row.visible_at.map(|at| at.0),
        place: Some(place_message(row.place)),
    });
    proto::PeekedMessages {
        messages: messages.collect(),
        next: peeked.next.map(place_message),
        looked_at: u32::try_from(peeked.rows).unwrap_or(u32::MAX),
    }
}

/// Decodes a peek response. Returns `None` if the response is malformed.
pub(crate) fn decode_response(response: proto::PeekedMessages) -> Option<Peeked> {
    let messages = response.messages.into_iter().map(|peeked| {
        Some(PeekedRow {
            place: place(peeked.place?).ok()?,
            message: stored_message(peeked.message?),
            receive_count: peeked.receive_count,
            first_received_at: peeked.first_received_at_ms.map(Timestamp),
            visible_at: peeked.visible_at_ms.map(Timestamp),
        })
    });
    Some(Peeked {
        messages: messages.collect::<Option<_>>()?,
        next: response.next.map(place).transpose().ok()?,
        rows: response.looked_at as usize,
    })
}

fn place_message(place: PeekPlace) -> proto::PeekPlace {
    proto::PeekPlace {
        generation: place.generation,
        priority: place.priority.into(),
        lane: place.lane,
        seq: place.seq,
    }
}

fn place(place: proto::PeekPlace) -> Result<PeekPlace, &'static str> {
    Ok(PeekPlace {
        generation: place.generation,
        priority: u8::try_from(place.priority).map_err(|_| "place")?,
        lane: place.lane,
        seq: place.seq,
    })
}
