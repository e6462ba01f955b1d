//! Live progress on standard error: one line per event and, on a terminal, a line of counters.

use std::cell::Cell;

use indicatif::{ProgressBar, ProgressStyle};
use squorum_client::output::complain;

use crate::analysis::Impact;
use crate::history::{Action, History};
use crate::text::{count, number, seconds};

#[derive(Clone, Copy, Debug, Default)]
struct Counters {
    calls: usize,
    sent: usize,
    received: usize,
    failed: usize,
}

#[derive(Debug)]
pub(super) struct Progress {
    bar: ProgressBar,
    counters: Cell<Counters>,
}

impl Progress {
    /// The line of counters is hidden if an application shares the terminal.
    pub(super) fn new(shares_terminal: bool) -> Progress {
        let bar = if shares_terminal {
            ProgressBar::hidden()
        } else {
            ProgressBar::new_spinner()
        };
        bar.set_style(ProgressStyle::with_template("{wide_msg}").expect("the template is valid"));
        Progress {
            bar,
            counters: Cell::default(),
        }
    }

    pub(super) fn print(&self, at: f64, text: &str) {
        self.bar.suspend(|| complain(format!("{at:5.0} s  {text}")));
    }

    pub(super) fn print_impact(&self, at: f64, impact: &Impact<'_>) {
        let effect = match impact.evidence.is_empty() {
            true => "the fault left no trace".to_owned(),
            false => format!(
                "longest stall {}; with an SDK's retries, {}",
                seconds(impact.stall),
                impact.sdk
            ),
        };
        self.print(at, &format!("  Recovered: {effect}"));
    }

    pub(super) fn update(&self, at: f64, history: &History) {
        let mut counters = self.counters.get();
        for call in &history.calls[counters.calls..] {
            counters.calls += 1;
            match (call.succeeded(), call.action) {
                (true, Action::Send) => counters.sent += call.messages.len(),
                (true, Action::Receive) => counters.received += call.messages.len(),
                (true, Action::Delete) => {}
                (false, _) => counters.failed += 1,
            }
        }
        self.counters.set(counters);
        let (sent, received, failed) = (
            number(counters.sent),
            number(counters.received),
            count(counters.failed, "failed attempt"),
        );
        self.bar.set_message(format!(
            "{at:5.0} s  {sent} acknowledged, {received} received, {failed}"
        ));
    }
}
