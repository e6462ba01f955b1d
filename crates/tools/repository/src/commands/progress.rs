//! A progress bar on standard error. If that is not a terminal, an occasional line replaces it.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use squorum_client::output::complain;

use crate::Progress;

const REDRAW_INTERVAL: Duration = Duration::from_millis(200);
const LINE_INTERVAL_SECONDS: u64 = 10;

/// The bar, and the number of intervals for which a line has been printed.
pub(super) struct Bar(ProgressBar, AtomicU64);

impl Bar {
    pub(super) fn of_bytes(action: &str) -> Bar {
        Bar::new(
            action,
            "{binary_bytes}/{binary_total_bytes}, {binary_bytes_per_sec}",
        )
    }

    /// Creates a bar that counts items. `unit` is their name in the plural.
    pub(super) fn of_items(action: &str, unit: &str) -> Bar {
        Bar::new(action, &format!("{{human_pos}}/{{human_len}} {unit}"))
    }

    fn new(action: &str, amounts: &str) -> Bar {
        let bar = ProgressBar::hidden();
        let template = format!("{action} {{wide_bar}} {amounts}, {{eta}} left");
        if let Ok(style) = ProgressStyle::with_template(&template) {
            bar.set_style(style);
        }
        Bar(bar.with_prefix(action.to_owned()), AtomicU64::new(0))
    }
}

impl Progress for Bar {
    fn start(&self, total: u64) {
        self.0.set_length(total);
        self.0.reset();
        self.0.set_draw_target(ProgressDrawTarget::stderr());
        self.0.enable_steady_tick(REDRAW_INTERVAL);
    }

    fn advance(&self, amount: u64) {
        self.0.inc(amount);
        let due = self.0.elapsed().as_secs() / LINE_INTERVAL_SECONDS;
        if self.0.is_hidden() && self.1.fetch_max(due, Ordering::Relaxed) < due {
            let percent = self.0.position() * 100 / self.0.length().unwrap_or(0).max(1);
            complain(format!("{}: {}%", self.0.prefix(), percent.min(100)));
        }
    }

    fn note(&self, message: &str) {
        self.0.suspend(|| complain(message));
    }
}

impl Drop for Bar {
    fn drop(&mut self) {
        self.0.finish_and_clear();
    }
}
