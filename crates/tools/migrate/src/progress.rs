//! Shows the progress of a migration on standard error. The bar appears only on a terminal, and an
//! occasional line replaces it elsewhere.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};
use squorum_client::output::{complain, count};
use squorum_types::printable::line;

use crate::queue::Counts;
use crate::report::{QueueReport, State};

const LINE_INTERVAL_SECONDS: u64 = 10;
const TEMPLATE: &str =
    "{spinner} [{bar:30}] {human_pos}/{human_len} messages, {elapsed} {wide_msg}";

pub(crate) struct Progress {
    bar: ProgressBar,
    /// Each queue's share of the bar.
    shares: RefCell<BTreeMap<String, Share>>,
    quiet_period_seconds: u32,
    lines: Cell<u64>,
}

#[derive(Clone, Copy, Default)]
struct Share {
    moved: u64,
    expected: u64,
    remaining: Counts,
}

impl Progress {
    pub(crate) fn start(quiet_period_seconds: u32) -> Progress {
        let style = ProgressStyle::with_template(TEMPLATE);
        let style = style.unwrap_or_else(|_| ProgressStyle::default_bar());
        let bar = ProgressBar::new(0).with_style(style.progress_chars("=> "));
        bar.enable_steady_tick(Duration::from_millis(200));
        Progress {
            bar,
            shares: RefCell::default(),
            quiet_period_seconds,
            lines: Cell::new(0),
        }
    }

    pub(crate) fn update(&self, report: &QueueReport) {
        let mut shares = self.shares.borrow_mut();
        let share = shares.entry(report.name.clone()).or_default();
        let expected = match share.remaining == report.remaining {
            true => share.expected.max(report.moved),
            false => report.moved.saturating_add(report.remaining.total()),
        };
        let others = self
            .bar
            .length()
            .unwrap_or(0)
            .saturating_sub(share.expected);
        self.bar.set_length(others.saturating_add(expected));
        self.bar.inc(report.moved - share.moved);
        *share = Share {
            moved: report.moved,
            expected,
            remaining: report.remaining,
        };
        self.bar
            .set_message(match self.bar.length() == Some(self.bar.position()) {
                true => format!("confirming empty for {} s", self.quiet_period_seconds),
                false => String::new(),
            });
        let due = self.bar.elapsed().as_secs() / LINE_INTERVAL_SECONDS;
        if self.bar.is_hidden() && self.lines.replace(due) < due {
            let (moved, total) = (self.bar.position(), self.bar.length().unwrap_or(0));
            self.note(&format!("moved {moved} of {total} messages"));
        }
    }

    pub(crate) fn waiting(&self, name: &str, counts: Counts) {
        self.note(&format!(
            "{name}: waiting for the source, which has {} visible, {} in-flight and {} delayed messages",
            counts.visible, counts.in_flight, counts.delayed
        ));
    }

    pub(crate) fn finished(&self, report: &QueueReport) {
        let (name, moved) = (&report.name, count(report.moved as usize, "message"));
        match (&report.error, report.state) {
            (Some(error), _) => self.note(&format!("{name}: {error}")),
            (None, State::Empty) => {
                self.note(&format!("{name}: moved {moved}; the source is empty"))
            }
            (None, _) => {}
        }
    }

    pub(crate) fn note(&self, text: &str) {
        self.bar.suspend(|| complain(line(text)));
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}
