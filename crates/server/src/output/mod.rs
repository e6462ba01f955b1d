//! Logging and other output of `squorum serve`.
//!
//! A node must keep running even if its output goes to a full pipe, a closed pipe or a file on a
//! full disk. Every line is therefore queued for a separate writer thread. If the queue is full or
//! the write fails, the line is dropped and a counter is incremented.
//!
//! Server code must write all of its output through this module, because `println!` panics if the
//! pipe is closed and blocks if it is full. Commands other than `serve` can afford to block, so
//! they use [`squorum_client::output::say`] instead.

mod directives;
mod fields;
mod json;
mod lines;

use std::fs::File;
use std::io::{self, IsTerminal, Write};
use std::os::fd::AsFd;
use std::sync::OnceLock;
use std::time::Duration;

use squorum_admin::LostLines;
use squorum_client::output::{complain, say};
use squorum_types::{Claimant, printable};
use tracing::{Level, Metadata};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::fmt::MakeWriter;

use self::fields::EscapedFields;
use self::json::JsonFormat;
use self::lines::Lines;
use crate::configuration::LogFormat;

/// Maximum time to wait for queued output during a normal shutdown.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum time to wait for queued output after a fatal error.
const FATAL_TIMEOUT: Duration = Duration::from_millis(200);

/// The writers for standard output and standard error. Only `squorum serve` initializes them.
static STREAMS: OnceLock<Streams> = OnceLock::new();

struct Streams {
    output: Lines,
    errors: Lines,
    format: LogFormat,
}

impl Streams {
    /// Formats output that does not pass through the logger, and therefore ignores its filter.
    fn render(&self, level: Level, text: &str) -> String {
        match self.format {
            LogFormat::Text => printable::lines(text).into_owned(),
            LogFormat::Json => json::message(level, text.trim_end()),
        }
    }
}

/// Starts the writer threads and installs the logger. Output never blocks after this call.
///
/// This must be called exactly once, before anything is logged.
pub(crate) fn start(format: LogFormat) -> io::Result<()> {
    let streams = Streams {
        output: Lines::new(File::from(io::stdout().as_fd().try_clone_to_owned()?))?,
        errors: Lines::new(File::from(io::stderr().as_fd().try_clone_to_owned()?))?,
        format,
    };
    let is_first = STREAMS.set(streams).is_ok();
    assert!(is_first, "output must be started only once");
    let given = std::env::var("SQUORUM_LOG").unwrap_or_default();
    let filter = EnvFilter::try_new(directives::expand(&given));
    let logger = tracing_subscriber::fmt()
        .fmt_fields(EscapedFields)
        .with_env_filter(filter.unwrap_or_else(|_| EnvFilter::new(directives::DEFAULT)))
        .with_writer(Log::default())
        .with_ansi(format == LogFormat::Text && io::stderr().is_terminal())
        // Don't let `tracing` report its own errors. It would print them with `eprintln!`, which
        // can block or panic.
        .log_internal_errors(false);
    match format {
        LogFormat::Text => logger.init(),
        LogFormat::Json => logger.event_format(JsonFormat).init(),
    }
    Ok(())
}

/// Writes `text` to standard output.
pub(crate) fn print(text: &str) {
    match STREAMS.get() {
        Some(streams) => streams.output.push(
            Claimant::default(),
            streams.render(Level::INFO, text).as_bytes(),
        ),
        None => _ = say(text.trim_end()),
    }
}

/// Writes a final error message to standard error. The message is queued even if the queue is full.
pub(crate) fn print_error(text: &str) {
    match STREAMS.get() {
        Some(streams) => streams
            .errors
            .force_push(streams.render(Level::ERROR, text).as_bytes()),
        None => complain(text.trim_end()),
    }
}

/// Waits briefly for queued output to be written.
pub(crate) fn finish() {
    finish_within(SHUTDOWN_TIMEOUT);
}

/// Like [`finish`], but with a shorter timeout for use after a fatal error.
pub(crate) fn finish_after_fatal_error() {
    finish_within(FATAL_TIMEOUT);
}

fn finish_within(timeout: Duration) {
    if let Some(streams) = STREAMS.get() {
        streams.errors.finish(timeout);
        streams.output.finish(timeout);
    }
}

/// Returns the total amount of output that has been dropped from both streams.
pub(crate) fn lost() -> LostLines {
    let streams = STREAMS.get();
    streams.map_or(LostLines::default(), |streams| {
        streams.output.lost() + streams.errors.lost()
    })
}

/// The destination of log events. Each call to `write` receives one complete event.
///
/// Each statement in the code has its own share of the queue, so that a warning that clients cause in
/// large numbers cannot displace the others.
#[derive(Clone, Copy, Default)]
struct Log(Claimant);

impl MakeWriter<'_> for Log {
    type Writer = Log;

    fn make_writer(&self) -> Log {
        *self
    }

    fn make_writer_for(&self, metadata: &Metadata<'_>) -> Log {
        Log(Claimant::unidentified(metadata.callsite()))
    }
}

impl Write for Log {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        if let Some(streams) = STREAMS.get() {
            streams.errors.push(self.0, line);
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
