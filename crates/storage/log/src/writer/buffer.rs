//! Collects the records for one write without copying large payloads.

use std::io::IoSlice;

use bytes::Bytes;

/// Smaller payloads are copied, which keeps the number of slices in a write low.
const SHARED_BYTES_MIN: usize = 16 << 10;

#[derive(Debug, Default)]
pub(crate) struct Buffer {
    /// Headers and small payloads.
    copied: Vec<u8>,
    /// Large payloads, each with the offset in `copied` at which it belongs.
    shared: Vec<(usize, Bytes)>,
    shared_bytes: usize,
}

impl Buffer {
    pub(super) fn len(&self) -> usize {
        self.copied.len() + self.shared_bytes
    }

    pub(super) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the vector to which the next header must be appended.
    pub(super) fn headers(&mut self) -> &mut Vec<u8> {
        &mut self.copied
    }

    pub(super) fn push_payload(&mut self, payload: &Bytes) {
        if payload.len() < SHARED_BYTES_MIN {
            self.copied.extend_from_slice(payload);
        } else {
            self.shared.push((self.copied.len(), payload.clone()));
            self.shared_bytes += payload.len();
        }
    }

    /// Returns the contents in the order in which they were added.
    pub(super) fn slices(&self) -> Vec<IoSlice<'_>> {
        let (mut slices, mut start) = (Vec::with_capacity(2 * self.shared.len() + 1), 0);
        for (end, payload) in &self.shared {
            slices.extend([&self.copied[start..*end], payload].map(IoSlice::new));
            start = *end;
        }
        slices.push(IoSlice::new(&self.copied[start..]));
        slices
    }

    /// Empties the buffer, and releases any memory beyond `capacity_bytes`.
    pub(super) fn clear(&mut self, capacity_bytes: usize) {
        self.copied.clear();
        self.copied.shrink_to(capacity_bytes);
        self.shared.clear();
        self.shared_bytes = 0;
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use crate::fs::{FileSystem, RealFileSystem};

    /// The buffer has more slices than one system call accepts, so the first write is partial.
    #[test]
    fn copied_and_shared_payloads_reach_the_file_in_order() {
        let (mut buffer, mut expected) = (Buffer::default(), vec![0; 3]);
        let lengths = [0, SHARED_BYTES_MIN, 5, SHARED_BYTES_MIN + 1];
        for (number, length) in lengths.repeat(300).into_iter().enumerate() {
            let payload = Bytes::from(vec![number as u8; length]);
            buffer.headers().extend(number.to_le_bytes());
            buffer.push_payload(&payload);
            assert!(length < SHARED_BYTES_MIN || !payload.is_unique());
            expected.extend(number.to_le_bytes());
            expected.extend_from_slice(&payload);
        }
        assert_eq!(3 + buffer.len(), expected.len());

        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("segment");
        let file = RealFileSystem.create(&path).unwrap();
        file.write_all_vectored_at(&mut buffer.slices(), 3).unwrap();
        assert!(std::fs::read(path).unwrap() == expected);

        buffer.clear(0);
        assert!(buffer.is_empty());
        assert!(buffer.slices().iter().all(|slice| slice.is_empty()));
    }
}
