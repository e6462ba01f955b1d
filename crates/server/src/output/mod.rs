//! What the process says, and to whom.
//!
//! A node must go on whatever becomes of those who read it: a pipe that nobody reads, one whose reader
//! has ended, a file on a full disk. So `squorum serve` hands every line to a thread that writes it;
//! what finds no room, or cannot be written, is lost and counted. Nothing else of it may write to
//! standard output or error: `println!` panics where the reader is gone, and waits where it sleeps.
//!
//! The other commands have nothing better to do than to be read; see [`squorum_cli::say`].

mod directives;
mod fields;
mod former_targets;
mod lines;

use std::fs::File;
use std::io::{self, IsTerminal, Write};
use std::os::fd::AsFd;
use std::sync::OnceLock;
use std::time::Duration;

use squorum_admin::LostLines;
use squorum_cli::{complain, say};
use squorum_types::printable;
use tracing_subscriber::EnvFilter;

use self::fields::EscapedFields;
use self::lines::Lines;

/// For a reader that is behind, when the process ends in order ...
const ENDING_PATIENCE: Duration = Duration::from_secs(1);
/// ... and when it must not go on.
const FATAL_PATIENCE: Duration = Duration::from_millis(200);

/// The two streams of a process that serves.
static STREAMS: OnceLock<Streams> = OnceLock::new();

struct Streams {
    output: Lines,
    errors: Lines,
}

/// From now on the process never waits for whoever reads its output. To be called once, before anything
/// is logged.
pub(crate) fn start() -> io::Result<()> {
    let streams = Streams {
        output: Lines::new(File::from(io::stdout().as_fd().try_clone_to_owned()?))?,
        errors: Lines::new(File::from(io::stderr().as_fd().try_clone_to_owned()?))?,
    };
    let is_first = STREAMS.set(streams).is_ok();
    assert!(is_first, "a process starts to serve once");
    let given = std::env::var("SQUORUM_LOG").unwrap_or_default();
    let filter = EnvFilter::try_new(directives::of(&given));
    tracing_subscriber::fmt()
        .fmt_fields(EscapedFields)
        .with_env_filter(filter.unwrap_or_else(|_| EnvFilter::new(directives::DEFAULT)))
        .with_writer(|| Log)
        .with_ansi(io::stderr().is_terminal())
        // They would go to standard error by `eprintln!`.
        .log_internal_errors(false)
        .init();
    Ok(())
}

/// Says something on standard output.
pub(crate) fn greet(text: &str) {
    match STREAMS.get() {
        Some(streams) => streams.output.push(printable::lines(text).as_bytes()),
        None => _ = say(text.trim_end()),
    }
}

/// Says on standard error what whoever runs the process has to know of its end. There is always room
/// for it.
pub(crate) fn last_words(text: &str) {
    match STREAMS.get() {
        Some(streams) => streams
            .errors
            .push_in_any_case(printable::lines(text).as_bytes()),
        None => complain(text.trim_end()),
    }
}

/// Waits until everything is written, not for long.
pub(crate) fn finish() {
    finish_within(ENDING_PATIENCE);
}

/// The same where the process must not go on.
pub(crate) fn finish_at_once() {
    finish_within(FATAL_PATIENCE);
}

fn finish_within(patience: Duration) {
    if let Some(streams) = STREAMS.get() {
        streams.errors.finish(patience);
        streams.output.finish(patience);
    }
}

/// What was lost so far, on both streams.
pub(crate) fn lost() -> LostLines {
    let streams = STREAMS.get();
    streams.map_or(LostLines::default(), |streams| {
        streams.output.lost() + streams.errors.lost()
    })
}

/// One event of the log is written at once, whole.
struct Log;

impl Write for Log {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        if let Some(streams) = STREAMS.get() {
            streams.errors.push(line);
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
