//! Protobuf encoding of a client's call ID and attempt number.

use squorum_proto::{MalformedError, meta as proto};
use squorum_types::Attempt;

use super::RequestId;

pub(crate) fn encode(attempt: Attempt) -> proto::Attempt {
    proto::Attempt {
        call: RequestId(attempt.call).encode(),
        number: attempt.number,
    }
}

pub(crate) fn decode(attempt: &proto::Attempt) -> Result<Attempt, MalformedError> {
    let RequestId(call) = RequestId::decode(&attempt.call)?;
    match attempt.number {
        0 => Err(MalformedError("attempt")),
        number => Ok(Attempt { call, number }),
    }
}
