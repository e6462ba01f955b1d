//! Validation, digests and filtering of user-defined message attributes.

mod deliver_at;
mod digest;
mod filter;
mod number;
mod rules;

use bytes::Bytes;
use squorum_types::message_attributes::encode;
pub(crate) use squorum_types::message_attributes::{Attribute, Value, decode};
pub(crate) use squorum_types::names::DELIVER_AT;

pub(crate) use self::deliver_at::deliver_at_of;
pub(crate) use self::digest::{digest_attributes, digest_body};
pub(crate) use self::filter::Filter;
pub(crate) use self::number::{Number, NumberError};
pub(crate) use self::rules::{
    MessageAttributeError, attributes_size, check_attributes, check_system_attributes,
    stored_trace_header, trace_header_of,
};

/// Encodes validated attributes for storage. The attributes must be sorted by name, and `digest`
/// must be the MD5 digest of the attributes that the client sent.
///
/// Numbers are normalized to plain notation. If this changes any value, we have to recompute the
/// digest, because SDKs check that the digest in a receive response matches the attributes in that
/// response. In that case, the send response and the receive response contain different digests.
pub(crate) fn encode_normalized(attributes: &[Attribute<'_>], digest: [u8; 16]) -> Bytes {
    if !attributes
        .iter()
        .any(|it| number::normalized_value(it).is_some())
    {
        return encode(attributes, digest);
    }
    let numbers: Vec<_> = attributes.iter().map(number::normalized_value).collect();
    let normalized = attributes
        .iter()
        .zip(&numbers)
        .map(|(sent, number)| Attribute {
            value: number.as_deref().map_or(sent.value, Value::Text),
            ..*sent
        });
    let normalized: Vec<_> = normalized.collect();
    let digest = digest_attributes(normalized.iter().copied()).unwrap_or(digest);
    encode(&normalized, digest)
}
