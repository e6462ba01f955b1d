//! Conversions between protobuf messages and the types used to peek at a partition.

use squorum_proto::gateway as proto;
use squorum_queue::{Peeked, PeekedRow};
use squorum_types::service::{MessageState, PeekFilter, PeekPlace};
use squorum_types::{MessageId, PartitionId, Timestamp};

use super::convert::{message_of, stored_message};

/// The parameters of a peek at one partition.
#[derive(Clone, Debug)]
pub struct PeekQuery {
    pub partition: PartitionId,
    pub filter: PeekFilter,
    pub from: Option<PeekPlace>,
    /// Maximum number of messages to return.
    pub count_max: usize,
}

impl From<&PeekQuery> for proto::PeekRequest {
    fn from(query: &PeekQuery) -> proto::PeekRequest {
        let PeekFilter {
            state,
            id,
            body,
            search,
            id_start,
        } = &query.filter;
        proto::PeekRequest {
            partition: Some(query.partition.into()),
            state: state_message(state.unwrap_or(MessageState::Visible)).into(),
            from: query.from.map(place_message),
            count_max: u32::try_from(query.count_max).unwrap_or(u32::MAX),
            any_state: state.is_none(),
            message_id: id.map(|id| id.0.to_vec().into()).unwrap_or_default(),
            body: body.clone(),
            search: search.clone(),
            id_start: id_start.clone(),
        }
    }
}

/// Decodes a peek request. On failure, returns the name of the invalid field.
pub fn decode_request(request: &proto::PeekRequest) -> Result<PeekQuery, &'static str> {
    let partition = request.partition.as_ref().ok_or("partition")?;
    let id = match &request.message_id[..] {
        [] => None,
        id => Some(MessageId(id.try_into().map_err(|_| "message ID")?)),
    };
    let state = state(request.state()).ok_or("state")?;
    Ok(PeekQuery {
        partition: PartitionId::try_from(partition).map_err(|_| "partition")?,
        filter: PeekFilter {
            state: (!request.any_state).then_some(state),
            id,
            body: request.body.clone(),
            search: request.search.clone(),
            id_start: request.id_start.clone(),
        },
        from: request.from.map(place).transpose()?,
        count_max: request.count_max as usize,
    })
}

pub fn encode_response(peeked: Peeked, query: &PeekQuery) -> proto::PeekedMessages {
    let messages = peeked.messages.into_iter().map(|row| proto::PeekedMessage {
        message: Some(message_of(row.message)),
        receive_count: row.receive_count,
        first_received_at_ms: row.first_received_at.map(|at| at.0),
        visible_at_ms: row.visible_at.map(|at| at.0),
        place: Some(place_message(row.place)),
        state: state_message(row.state).into(),
    });
    proto::PeekedMessages {
        messages: messages.collect(),
        next: peeked.next.map(place_message),
        looked_at: u32::try_from(peeked.rows).unwrap_or(u32::MAX),
        any_state: query.filter.state.is_none(),
    }
}

/// Decodes a peek response. Returns `None` if the response is malformed.
pub(crate) fn decode_response(response: proto::PeekedMessages) -> Option<Peeked> {
    let messages = response.messages.into_iter().map(|peeked| {
        Some(PeekedRow {
            state: state(peeked.state())?,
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

fn state_message(state: MessageState) -> proto::MessageState {
    match state {
        MessageState::Visible => proto::MessageState::Visible,
        MessageState::InFlight => proto::MessageState::InFlight,
        MessageState::Delayed => proto::MessageState::Delayed,
    }
}

fn state(state: proto::MessageState) -> Option<MessageState> {
    match state {
        proto::MessageState::Visible => Some(MessageState::Visible),
        proto::MessageState::InFlight => Some(MessageState::InFlight),
        proto::MessageState::Delayed => Some(MessageState::Delayed),
        proto::MessageState::Unspecified => None,
    }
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
