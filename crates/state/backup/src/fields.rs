//! Counts the fields of a protobuf message without decoding it.
//!
//! An empty element of a repeated field has two bytes, but takes 64 or more when it is decoded.

use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};

/// Returns the number of top-level fields, plus the fields of each message with the tag `nested`.
/// Counting stops above `count_max`, and at malformed data, where decoding also does.
pub(crate) fn count(mut message: &[u8], nested: Option<u32>, count_max: usize) -> usize {
    let mut fields = 0;
    while fields <= count_max
        && let Ok((tag, wire_type)) = decode_key(&mut message)
    {
        let mut field = message;
        if skip_field(wire_type, tag, &mut message, DecodeContext::default()).is_err() {
            break;
        }
        fields += 1;
        if Some(tag) == nested
            && wire_type == WireType::LengthDelimited
            && decode_varint(&mut field).is_ok()
        {
            fields += count(&field[..field.len() - message.len()], None, count_max);
        }
    }
    fields
}
