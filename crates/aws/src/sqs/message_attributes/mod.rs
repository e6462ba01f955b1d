//! Attributes that users give to messages: their rules, the digest over them, the form in which they
//! travel to the node and back, and the filter of a receive.

mod codec;
mod deliver_at;
mod digest;
mod filter;
mod rules;

pub use self::codec::{CodecError, stored_attributes};
pub(crate) use self::codec::{decode, encode};
pub(crate) use self::deliver_at::{DELIVER_AT, deliver_at_of};
pub(crate) use self::digest::{digest_attributes, digest_body};
pub(crate) use self::filter::Filter;
pub(crate) use self::rules::{
    MessageAttributeError, bytes_of, check_attributes, check_system_attributes, digits_of_number,
    kept_trace_header, trace_header_of,
};

/// A checked attribute. `Number` is a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Attribute<'a> {
    pub name: &'a str,
    /// With its label: `Number.float`.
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
