use std::fmt;
use std::ops::{Deref, DerefMut};

use bytes::{BufMut, Bytes, BytesMut};

use crate::codec::entry::NORMAL;
use crate::raft_types::Command;

/// A buffer for encoding a log entry.
///
/// The buffer reserves space at the front for the entry's tag byte. This allows the allocation
/// passed to [`Group::propose`](crate::Group::propose) to be written to the log, sent to followers
/// and applied without being copied.
///
/// It dereferences to the body of the entry, so it can be written to like any [`BytesMut`].
pub struct EntryBuffer {
    tag: BytesMut,
    body: BytesMut,
}

impl EntryBuffer {
    /// Creates a buffer that can hold a body of `body_bytes` bytes without reallocating.
    pub fn with_capacity(body_bytes: usize) -> EntryBuffer {
        let mut tag = BytesMut::with_capacity(1 + body_bytes);
        tag.put_u8(NORMAL);
        let body = tag.split_off(1);
        EntryBuffer { tag, body }
    }

    pub(crate) fn into_command(self) -> Command {
        let EntryBuffer { mut tag, body } = self;
        // The tag and the body are still adjacent in memory unless the body was reallocated, so
        // `unsplit` can normally join them without copying.
        tag.unsplit(body);
        Command(tag.freeze())
    }
}

impl Deref for EntryBuffer {
    type Target = BytesMut;

    fn deref(&self) -> &BytesMut {
        &self.body
    }
}

impl DerefMut for EntryBuffer {
    fn deref_mut(&mut self) -> &mut BytesMut {
        &mut self.body
    }
}

/// Copies an already encoded body into a new buffer.
impl From<Bytes> for EntryBuffer {
    fn from(body: Bytes) -> EntryBuffer {
        let mut buffer = EntryBuffer::with_capacity(body.len());
        buffer.extend_from_slice(&body);
        buffer
    }
}

impl fmt::Debug for EntryBuffer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EntryBuffer")
            .field("body_bytes", &self.body.len())
            .finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_buffer_is_not_copied() {
        let mut buffer = EntryBuffer::with_capacity(64);
        buffer.extend_from_slice(b"hello");
        let body_at = buffer.as_ptr();
        let command = buffer.into_command();
        assert_eq!(&command.0[..], b"\x01hello");
        assert_eq!(command.0[1..].as_ptr(), body_at);
        assert_eq!(
            EntryBuffer::from(Bytes::from_static(b"hello")).into_command(),
            command
        );
        assert_eq!(&EntryBuffer::with_capacity(0).into_command().0[..], b"\x01");
    }

    #[test]
    fn a_body_can_grow_beyond_its_capacity() {
        let mut buffer = EntryBuffer::with_capacity(1);
        buffer.extend_from_slice(&[7; 1000]);
        let command = buffer.into_command();
        assert_eq!(
            (command.0.len(), command.0[0], command.0[1000]),
            (1001, NORMAL, 7)
        );
    }
}
