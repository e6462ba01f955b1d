//! Validation, digests, storage encoding and filtering of user-defined message attributes.

mod codec;
mod deliver_at;
mod digest;
mod filter;
mod number;
mod rules;

use bytes::Bytes;

pub(crate) use self::codec::decode;
pub use self::codec::{CodecError, stored_attributes};
pub(crate) use self::deliver_at::{DELIVER_AT, deliver_at_of};
pub(crate) use self::digest::{digest_attributes, digest_body};
pub(crate) use self::filter::Filter;
pub(crate) use self::number::{Number, NumberError};
pub(crate) use self::rules::{
    MessageAttributeError, attributes_size, check_attributes, check_system_attributes,
    stored_trace_header, trace_header_of,
};

/// A validated message attribute. `Number` values are represented as text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Attribute<'a> {
    pub name: &'a str,
    /// The data type, including any custom label, such as `Number.float`.
    pub data_type: &'a str,
    pub value: Value<'a>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Value<'a> {
    Text(&'a str),
    Binary(&'a [u8]),
}

impl<'a> Value<'a> {
    pub(crate) fn bytes(self) -> &'a [u8] {
        match self {
            Value::Text(text) => text.as_bytes(),
            Value::Binary(bytes) => bytes,
        }
    }
}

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
        return codec::encode(attributes, digest);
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
    codec::encode(&normalized, digest)
}
