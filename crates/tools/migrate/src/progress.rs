//! Shows the progress of a migration on standard error.

use std::cell::RefCell;
use std::collections::BTreeMap;

use squorum_client::output::{complain, count};
use squorum_client::progress::Progress as Bar;
use squorum_types::printable::line;

use crate::queue::Counts;
use crate::report::{QueueReport, State};

pub(crate) struct Progress {
    bar: RefCell<Bar>,
    /// Each queue's share of the bar.
    shares: RefCell<BTreeMap<String, Share>>,
}

#[derive(Default)]
struct Share {
    moved: u64,
    expected: u64,
    remaining: Counts,
}

impl Progress {
    pub(crate) fn start(quiet_period_seconds: u32) -> Progress {
        if quiet_period_seconds > 0 {
            complain(format!(
                "each source queue must stay empty for {quiet_period_seconds} s before it is finished"
            ));
        }
        Progress {
            bar: RefCell::new(Bar::new("Moved")),
            shares: RefCell::default(),
        }
    }

    pub(crate) fn update(&self, report: &QueueReport) {
        let mut shares = self.shares.borrow_mut();
        let share = shares.entry(report.name.clone()).or_default();
        if share.remaining != report.remaining {
            share.expected = report.moved.saturating_add(report.remaining.total());
        }
        (share.moved, share.remaining) = (report.moved, report.remaining);
        let sum = |part: fn(&Share) -> u64| shares.values().map(part).fold(0, u64::saturating_add);
        let total = sum(|it| it.expected.max(it.moved));
        self.bar.borrow_mut().set(sum(|it| it.moved), Some(total));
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
        // Dropping the bar erases it. The next update draws the new one below the note.
        self.bar.replace(Bar::new("Moved"));
        complain(line(text));
    }
}
