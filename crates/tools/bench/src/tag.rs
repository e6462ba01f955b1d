use std::str;

use crate::padding;

/// Length of an encoded tag. Every field has a fixed width so that a tag can be overwritten in
/// place.
pub(crate) const TAG_BYTES: usize = 8 + 1 + 8 + 1 + 16 + 1 + 16 + 1;
/// Maximum number of message groups. The limit exists because a group number must fit in eight
/// digits, and because we keep some state in memory for every group.
pub(crate) const GROUPS_MAX: u64 = 1_000_000;

/// The header that identifies a benchmark message.
///
/// It is written at the start of the body as `{run:08x} {group:08} {number:016} {due_us:016} `.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tag {
    /// The ID of the run that sent the message.
    pub(crate) run: u32,
    pub(crate) group: u64,
    /// The message number. It is unique within the run and increases within each message group.
    ///
    /// The message number modulo the number of producers is the index of the producer that sent the
    /// message.
    pub(crate) number: u64,
    /// The scheduled time of the send, in microseconds since the start of the run.
    pub(crate) due_us: u64,
}

impl Tag {
    /// Returns a message body of `size` bytes that starts with this tag.
    pub fn body(&self, size: usize) -> Vec<u8> {
        let mut body = Vec::with_capacity(size);
        append_untagged_body(&mut body, size);
        self.write(&mut body);
        body
    }

    pub(crate) fn write(&self, target: &mut [u8]) {
        write_hex(self.run, &mut target[0..8]);
        target[8] = b' ';
        write_decimal(self.group, &mut target[9..17]);
        target[17] = b' ';
        write_decimal(self.number, &mut target[18..34]);
        target[34] = b' ';
        write_decimal(self.due_us, &mut target[35..51]);
        target[51] = b' ';
    }

    /// Parses the tag at the start of `body`. Returns `None` if the message was not sent by the
    /// benchmark.
    pub(crate) fn parse(body: &[u8]) -> Option<Tag> {
        let text = str::from_utf8(body.get(..TAG_BYTES)?).ok()?;
        [8, 17, 34, 51]
            .iter()
            .all(|at| body[*at] == b' ')
            .then_some(())?;
        Some(Tag {
            run: u32::from_str_radix(text.get(0..8)?, 16).ok()?,
            group: text.get(9..17)?.parse().ok()?,
            number: text.get(18..34)?.parse().ok()?,
            due_us: text.get(35..51)?.parse().ok()?,
        })
    }
}

/// Appends a message body of `size` bytes, which starts with room for a tag.
pub(crate) fn append_untagged_body(target: &mut Vec<u8>, size: usize) {
    target.extend_from_slice(&[b' '; TAG_BYTES]);
    padding::append(target, size.saturating_sub(TAG_BYTES));
}

/// Writes `value` in decimal, padded with leading zeros to fill `target`.
pub(crate) fn write_decimal(mut value: u64, target: &mut [u8]) {
    for digit in target.iter_mut().rev() {
        *digit = b'0' + (value % 10) as u8;
        value /= 10;
    }
}

pub(crate) fn write_hex(mut value: u32, target: &mut [u8]) {
    for digit in target.iter_mut().rev() {
        *digit = b"0123456789abcdef"[(value % 16) as usize];
        value /= 16;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tag_survives_the_round_trip() {
        let tag = Tag {
            run: 0x00ab_cdef,
            group: 99_999,
            number: 12_345_678_901,
            due_us: 3_600_000_001,
        };
        let body = tag.body(TAG_BYTES + 5);
        assert_eq!(Tag::parse(&body), Some(tag));
    }

    #[test]
    fn foreign_bodies_have_no_tag() {
        assert_eq!(Tag::parse(b"hello"), None);
        assert_eq!(Tag::parse(&[0xff; 64]), None);
        assert_eq!(Tag::parse(&[b'1'; 64]), None);
        assert_eq!(Tag::parse("ä".repeat(40).as_bytes()), None);
    }
}
