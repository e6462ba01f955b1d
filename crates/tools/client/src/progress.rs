//! Reports the progress of a command that does a lot of work.

use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};

use crate::output::complain;

/// The time between lines of progress if standard error is not a terminal.
const LINE_INTERVAL: Duration = Duration::from_secs(10);

/// A bar on a terminal, and an occasional line elsewhere. Both go to standard error.
#[derive(Debug)]
pub struct Progress {
    bar: ProgressBar,
    verb: &'static str,
    noun: &'static str,
    reported_at: Instant,
}

impl Progress {
    /// `verb` precedes the count, as in "Moved 5 of 8 messages".
    pub fn new(verb: &'static str) -> Progress {
        Progress::counting(verb, "messages")
    }

    pub fn counting(verb: &'static str, noun: &'static str) -> Progress {
        let bar = ProgressBar::no_length();
        if let Ok(style) = ProgressStyle::with_template("{msg} {wide_bar}") {
            bar.set_style(style);
        }
        Progress {
            bar,
            verb,
            noun,
            reported_at: Instant::now(),
        }
    }

    pub fn set(&mut self, done: u64, total: Option<u64>) {
        let total = total.map(|total| total.max(done));
        let text = match total {
            Some(total) => format!("{} {done} of {total} {}", self.verb, self.noun),
            None => format!("{} {done} {}", self.verb, self.noun),
        };
        if self.bar.is_hidden() && self.reported_at.elapsed() >= LINE_INTERVAL {
            self.reported_at = Instant::now();
            complain(format!("{text}."));
        }
        if let Some(total) = total {
            self.bar.set_length(total);
        }
        self.bar.set_position(done);
        self.bar.set_message(text);
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}
