/// Maximum size of an atomic write to a pipe (`PIPE_BUF`). Larger writes can be interleaved with
/// the output of other processes.
const PIECE_BYTES_MAX: usize = 4096;

/// The batch of lines that the writer thread is writing, and its progress through them.
#[derive(Debug, Default)]
pub(crate) struct Unwritten {
    lines: Vec<u8>,
    written_bytes: usize,
}

impl Unwritten {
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
    pub(crate) fn piece(&self) -> &[u8] {
        let rest = &self.lines[self.written_bytes..];
        let is_end = |byte: &u8| *byte == b'\n';
        if rest.len() <= PIECE_BYTES_MAX {
            return rest;
        }
        let last = rest[..PIECE_BYTES_MAX].iter().rposition(is_end);
        let last = last.or_else(|| rest.iter().position(is_end));
        last.map_or(rest, |last| &rest[..=last])
    }

    pub(crate) fn wrote(&mut self, bytes: usize) {
        self.written_bytes += bytes;
    }

    /// Rewinds to the start of a partially written line, so that the whole line can be written to a
    /// new file. Returns the number of bytes of that line that had already been written.
    pub(crate) fn begin_anew(&mut self) -> usize {
        let written = &self.lines[..self.written_bytes];
        let line_start = written.iter().rposition(|byte| *byte == b'\n');
        let line_start = line_start.map_or(0, |end| end + 1);
        let begun = self.written_bytes - line_start;
        self.written_bytes = line_start;
        begun
    }

    /// Inserts a newline before the unwritten data, to terminate a partial line left by another
    /// process.
    pub(crate) fn end_line_first(&mut self) {
        self.lines.insert(self.written_bytes, b'\n');
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks that output from other processes that share the pipe can only appear between lines.
    #[test]
    fn pieces_end_with_lines_and_only_a_long_line_is_longer_than_a_pipe_takes() {
        let lines = [1000, 3000, 97, 5000, 4000, 10].map(|length| "x".repeat(length - 1) + "\n");
        let mut unwritten = Unwritten::default();
        unwritten.take(&mut lines.concat().into_bytes());
        let mut pieces = Vec::new();
        while !unwritten.is_empty() {
            pieces.push(unwritten.piece().len());
            unwritten.wrote(unwritten.piece().len());
        }
        assert_eq!(pieces, [4000, 97, 5000, 4010]);
    }
}
