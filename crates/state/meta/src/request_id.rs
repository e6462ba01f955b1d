use bytes::Bytes;
use squorum_proto::MalformedError;

/// A random ID for one client call. Every retry of the proposal carries the same ID, which lets the
/// state machine detect that the call has already taken effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(pub [u8; 16]);

impl RequestId {
    pub(crate) fn encode(self) -> Bytes {
        Bytes::copy_from_slice(&self.0)
    }

    pub(crate) fn decode(bytes: &Bytes) -> Result<RequestId, MalformedError> {
        let id = bytes.as_ref().try_into();
        id.map(RequestId).map_err(|_| MalformedError("request id"))
    }

    /// Decodes an optional ID. Returns `None` if `bytes` is empty.
    pub(crate) fn decode_optional(bytes: &Bytes) -> Result<Option<RequestId>, MalformedError> {
        let given = !bytes.is_empty();
        given.then(|| RequestId::decode(bytes)).transpose()
    }
}
