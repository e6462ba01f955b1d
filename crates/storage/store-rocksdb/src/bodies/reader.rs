//! Reads bodies and verifies their checksums.

use bytes::Bytes;
use squorum_store::StoreError;

use super::files::Files;
use super::format::{FileId, Reference, checksum};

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

    pub(crate) fn read(&mut self, reference: &Reference) -> Result<Bytes, StoreError> {
        let (file, offset, length) = (reference.file, reference.offset, reference.length as usize);
        if self.next.take() != Some((file, offset)) {
            (self.ahead, self.read_ahead_bytes) = (Bytes::new(), 0);
        }
        if self.ahead.len() < length {
            let wanted = length.max(self.read_ahead_bytes);
            self.ahead = self.files.read(file, offset, wanted)?.into();
            self.read_ahead_bytes =
                (2 * self.read_ahead_bytes).clamp(READ_AHEAD_BYTES_MIN, READ_AHEAD_BYTES_MAX);
        }
        if self.ahead.get(..length).map(checksum) != Some(reference.checksum) {
            let problem = format!("has a checksum mismatch at offset {offset}");
            return Err(self.files.corruption(file, &problem));
        }
        self.next = Some((file, offset + length as u64));
        Ok(self.ahead.split_to(length))
    }
}
