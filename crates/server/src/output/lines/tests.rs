#![allow(clippy::unwrap_used)]

use std::sync::mpsc;

use super::*;

/// A generous timeout that only a failing test reaches.
const PATIENCE: Duration = Duration::from_secs(60);

/// The scripted result of the next write to the pipe.
enum Reader {
    Takes(usize),
    Fails(ErrorKind),
}

/// A pipe that follows a script of results and accepts every write once the script ends.
struct Pipe {
    reader: mpsc::Receiver<Reader>,
    read: Arc<Mutex<Vec<u8>>>,
}

impl Write for Pipe {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let count = match self.reader.recv() {
            Ok(Reader::Takes(count)) => count.min(bytes.len()),
            Ok(Reader::Fails(kind)) => return Err(kind.into()),
            Err(_) => bytes.len(),
        };
        self.read.lock().extend_from_slice(&bytes[..count]);
        Ok(count)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn lines() -> (Lines, mpsc::Sender<Reader>, Arc<Mutex<Vec<u8>>>) {
    let (does, reader) = mpsc::channel();
    let read = Arc::<Mutex<Vec<u8>>>::default();
    let pipe = Pipe {
        reader,
        read: Arc::clone(&read),
    };
    (Lines::new(pipe).unwrap(), does, read)
}

fn text(read: &Mutex<Vec<u8>>) -> String {
    String::from_utf8(read.lock().clone()).unwrap()
}

#[test]
fn what_cannot_be_written_is_lost_and_counted_and_the_next_line_begins_anew() {
    let (lines, reader, read) = lines();
    for does in [
        Reader::Takes(4),
        Reader::Fails(ErrorKind::Interrupted),
        Reader::Fails(ErrorKind::WouldBlock),
        Reader::Fails(ErrorKind::StorageFull),
    ] {
        reader.send(does).unwrap();
    }
    lines.push(b"one\ntwo\n");
    drop(reader);
    lines.finish(PATIENCE);
    lines.push(b"three\n");
    lines.finish(PATIENCE);
    assert_eq!(text(&read), "one\nthree\n");
    assert_eq!(lines.lost(), LostLines { lines: 1, bytes: 4 });

    let (lines, reader, read) = self::lines();
    for does in [
        Reader::Takes(2),
        Reader::Fails(ErrorKind::BrokenPipe),
        Reader::Fails(ErrorKind::BrokenPipe),
        Reader::Fails(ErrorKind::BrokenPipe),
    ] {
        reader.send(does).unwrap();
    }
    for line in ["one\n", "two\n"] {
        lines.push(line.as_bytes());
        lines.finish(PATIENCE);
    }
    drop(reader);
    lines.push(b"three\n");
    lines.finish(PATIENCE);
    assert_eq!(text(&read), "on\nthree\n");
    assert_eq!(lines.lost(), LostLines { lines: 2, bytes: 6 });
}

#[test]
fn a_reader_that_sleeps_holds_up_nobody_and_last_words_find_room() {
    let (lines, reader, read) = lines();
    let line = [b"x".repeat(1023), b"\n".to_vec()].concat();
    let pushed = 3 * WAITING_BYTES_MAX / line.len();
    for _ in 0..pushed {
        lines.push(&line);
    }
    lines.push_in_any_case(b"the end\n");
    lines.finish(Duration::from_millis(10));
    assert_eq!(text(&read), "");
    let lost = lines.lost();
    assert_eq!(lost.bytes, lost.lines * line.len() as u64);
    // The writer thread can hold one full batch in addition to a full queue.
    let kept = pushed as u64 - lost.lines;
    let room = (WAITING_BYTES_MAX / line.len()) as u64;
    assert!((room..=2 * room).contains(&kept), "{kept}");

    drop(reader);
    lines.finish(PATIENCE);
    let text = text(&read);
    assert_eq!(text.lines().count() as u64, kept + 1);
    assert!(text.ends_with("\nthe end\n"));
}

#[test]
fn pieces_end_with_a_line() {
    let short = b"one\ntwo\n";
    assert_eq!(piece_length(short), short.len());
    let long = [b"one\ntwo\n".to_vec(), vec![b'x'; PIECE_BYTES_MAX]].concat();
    assert_eq!(piece_length(&long), short.len());
    assert_eq!(piece_length(&long[short.len() - 1..]), 1);
    let one = [vec![b'x'; 2 * PIECE_BYTES_MAX], b"\ntwo\n".to_vec()].concat();
    assert_eq!(piece_length(&one), 2 * PIECE_BYTES_MAX + 1);
}
