/// Bytes that a pipe takes in one piece, without mixing them with what others write.
const PIECE_BYTES_MAX: usize = 4096;

/// Lines that are being written.
#[derive(Debug, Default)]
pub(crate) struct Unwritten {
    lines: Vec<u8>,
    written_bytes: usize,
}

impl Unwritten {
    pub(crate) fn is_empty(&self) -> bool {
        self.written_bytes == self.lines.len()
    }

    /// Takes the next lines, and leaves an empty buffer in their place.
    pub(crate) fn take(&mut self, lines: &mut Vec<u8>) {
        self.lines.clear();
        self.written_bytes = 0;
        std::mem::swap(&mut self.lines, lines);
    }

    /// What to write next: the rest of a line that was begun, as many whole lines as go in one piece, or one line
    /// that does not.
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

    /// From now on the lines go elsewhere, and the one that was begun goes there whole. Returns how many bytes of it
    /// were written.
    pub(crate) fn begin_anew(&mut self) -> usize {
        let written = &self.lines[..self.written_bytes];
        let line_start = written.iter().rposition(|byte| *byte == b'\n');
        let line_start = line_start.map_or(0, |end| end + 1);
        let begun = self.written_bytes - line_start;
        self.written_bytes = line_start;
        begun
    }

    /// Ends a line that somebody else has begun.
    pub(crate) fn end_line_first(&mut self) {
        self.lines.insert(self.written_bytes, b'\n');
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whatever others write to the same pipe comes between lines.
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
