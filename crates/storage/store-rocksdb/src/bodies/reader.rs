//! Reads bodies and verifies their checksums.

use bytes::Bytes;
use squorum_store::StoreError;

use super::files::Files;
use super::format::{FileId, Reference};

/// Limits on the read size while consecutive bodies are being read. It doubles with each read.
const READ_AHEAD_BYTES_MIN: usize = 12 << 10;
const READ_AHEAD_BYTES_MAX: usize = 256 << 10;

/// Resolves references. The caller must hold a [`Pin`](super::Pin) for the view that they came from.
pub(crate) struct BodyReader<'a> {
    files: &'a Files,
    /// The position that follows the previous body.
    next: Option<(FileId, u64)>,
    /// The bytes at `next` that have already been read.
    ahead: Bytes,
    read_ahead_bytes: usize,
}

impl<'a> BodyReader<'a> {
    pub(super) fn new(files: &'a Files) -> BodyReader<'a> {
        BodyReader {
            files,
            next: None,
            ahead: Bytes::new(),
            read_ahead_bytes: 0,
        }
    }

    /// Returns the row that `value` refers to, or `None` if it is not a reference. If the body is
    /// damaged and the reference has an outline, the row contains a stub.
    pub(crate) fn resolve(
        &mut self,
        key: &[u8],
        value: &[u8],
    ) -> Result<Option<Bytes>, StoreError> {
        let Some(reference) = Reference::decode(key, value)? else {
            return Ok(None);
        };
        let row = self.read(&reference).or_else(|error| {
            let stub = reference.stub(key, value);
            stub.filter(|_| error.is_damage()).ok_or(error)
        });
        row.map(Some)
    }

    pub(crate) fn read(&mut self, reference: &Reference) -> Result<Bytes, StoreError> {
        let (file, offset, length) = (reference.file, reference.offset, reference.length as usize);
        if self.next.take() != Some((file, offset)) {
            (self.ahead, self.read_ahead_bytes) = (Bytes::new(), 0);
        }
        if self.ahead.len() < length {
            let read = |bytes| self.files.read(file, offset, bytes);
            // An unreadable sector further on must not cost this body.
            let ahead = read(length.max(self.read_ahead_bytes)).or_else(|_| read(length));
            self.ahead = ahead?.into();
            self.read_ahead_bytes =
                (2 * self.read_ahead_bytes).clamp(READ_AHEAD_BYTES_MIN, READ_AHEAD_BYTES_MAX);
        }
        self.files.verify(reference, &self.ahead)?;
        self.next = Some((file, offset + length as u64));
        Ok(self.ahead.split_to(length))
    }
}
