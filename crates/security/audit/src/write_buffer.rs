/// Maximum size of an atomic write to a pipe (`PIPE_BUF`). Larger writes can be interleaved with
/// the output of other processes.
const CHUNK_BYTES_MAX: usize = 4096;

/// Holds the batch of lines that the writer thread is writing, and tracks how much of it has been
/// written.
#[derive(Debug, Default)]
pub(crate) struct WriteBuffer {
    lines: Vec<u8>,
    written_bytes: usize,
}

impl WriteBuffer {
    pub(crate) fn is_empty(&self) -> bool {
        self.written_bytes == self.lines.len()
    }

    /// Replaces the contents of the buffer with `lines`, leaving `lines` empty.
    pub(crate) fn take(&mut self, lines: &mut Vec<u8>) {
        self.lines.clear();
        self.written_bytes = 0;
        std::mem::swap(&mut self.lines, lines);
    }

    /// Returns the bytes to write next. The chunk always ends at a line boundary. It contains as
    /// many lines as fit in an atomic write, or a single line if that line is too long to fit.
    pub(crate) fn next_chunk(&self) -> &[u8] {
        let rest = &self.lines[self.written_bytes..];
        let is_end = |byte: &u8| *byte == b'\n';
        if rest.len() <= CHUNK_BYTES_MAX {
            return rest;
        }
        let last = rest[..CHUNK_BYTES_MAX].iter().rposition(is_end);
        let last = last.or_else(|| rest.iter().position(is_end));
        last.map_or(rest, |last| &rest[..=last])
    }

    pub(crate) fn advance(&mut self, bytes: usize) {
        self.written_bytes += bytes;
    }

    /// Rewinds to the start of a partially written line, so that the whole line can be written to a
    /// new file. Returns the number of bytes of that line that had already been written.
    pub(crate) fn rewind_partial_line(&mut self) -> usize {
        let written = &self.lines[..self.written_bytes];
        let line_start = written.iter().rposition(|byte| *byte == b'\n');
        let line_start = line_start.map_or(0, |end| end + 1);
        let partial_bytes = self.written_bytes - line_start;
        self.written_bytes = line_start;
        partial_bytes
    }

    /// Inserts a newline before the unwritten data, to terminate a partial line left by another
    /// process.
    pub(crate) fn terminate_partial_line(&mut self) {
        self.lines.insert(self.written_bytes, b'\n');
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// If other processes write to the same pipe, their output must never end up in the middle of
    /// one of our lines.
    #[test]
    fn chunks_end_at_line_boundaries_and_fit_in_an_atomic_write() {
        let lines = [1000, 3000, 97, 5000, 4000, 10].map(|length| "x".repeat(length - 1) + "\n");
        let mut write_buffer = WriteBuffer::default();
        write_buffer.take(&mut lines.concat().into_bytes());
        let mut chunks = Vec::new();
        while !write_buffer.is_empty() {
            chunks.push(write_buffer.next_chunk().len());
            write_buffer.advance(write_buffer.next_chunk().len());
        }
        assert_eq!(chunks, [4000, 97, 5000, 4010]);
    }
}
