//! `squorum queue history`: draws the last hour of message counts and rates.

use clap::Args;
use squorum_admin_api::history::History;
use squorum_client::admin::AdminClient;
use squorum_client::output::Output;
use squorum_client::reference::Kind;
use squorum_client::transport::TIMEOUT;
use squorum_client::{RequestError, table};

use super::duration::duration;
use crate::quorum;
use crate::reference::ScopeArguments;

const COLUMNS_MAX: usize = 60;
const BARS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

#[derive(Debug, Args)]
#[command(mut_group("ScopeArguments", |group| group.requires("queue")))]
#[command(after_help = "Examples:\n  squorum queue history jobs\n  squorum queue history -o json")]
pub(super) struct HistoryArguments {
    /// Name, URL or ARN of the queue, or ACCOUNT/REGION/NAME [default: all queues together]
    queue: Option<String>,

    #[command(flatten)]
    scope: ScopeArguments,
}

pub(super) fn run(
    admin: &AdminClient,
    arguments: &HistoryArguments,
    output: Output,
) -> Result<String, RequestError> {
    let history = match &arguments.queue {
        None => admin.get("/history", TIMEOUT),
        Some(name) => (arguments.scope)
            .inspect(admin, Kind::Queue, name, |it| {
                admin.get(&it.path("/history"), TIMEOUT)
            })
            .and_then(|found| found.map_err(|queue| queue.missing(Some(admin)))),
    };
    let history: History = history?;
    quorum::warn_if_stale(history.stale.as_deref());
    output.choose(&history, || format(&history))
}

fn format(history: &History) -> String {
    if history.visible.iter().all(Option::is_none) {
        return "The node has not recorded any history yet.".to_owned();
    }
    let step = history.step_seconds.max(1);
    let span = duration(
        (history.visible.len() as u64)
            .saturating_mul(step)
            .saturating_mul(1000),
    );
    let mut table = table::plain(&["", "NOW", "PEAK", &format!("LAST {span}")]);
    let mut add = |label: &str, samples: &[Option<u32>], show: &dyn Fn(u64) -> String| {
        let known = || samples.iter().flatten();
        let text = |value: Option<&u32>| value.map_or("-".to_owned(), |it| show((*it).into()));
        let (last, peak) = (text(known().next_back()), text(known().max()));
        table.add_row([label, &last, &peak, &sparkline(samples)]);
    };
    let (number, rate) = (
        |it: u64| it.to_string(),
        |it: u64| (it * 60 / step).to_string(),
    );
    add("Visible", &history.visible, &number);
    add("In flight", &history.in_flight, &number);
    add("Delayed", &history.delayed, &number);
    add("Oldest", &history.oldest_age_seconds, &|it| {
        duration(it * 1000)
    });
    add("Sent/min", &history.sent, &rate);
    add("Received/min", &history.received, &rate);
    add("Deleted/min", &history.deleted, &rate);
    table::text(&table)
}

/// Draws the peak of each run of samples. The lowest bar means zero, and a space means no data.
fn sparkline(samples: &[Option<u32>]) -> String {
    let peak = samples
        .iter()
        .flatten()
        .max()
        .map_or(1, |it| u64::from(*it).max(1));
    let columns = samples.chunks(samples.len().div_ceil(COLUMNS_MAX).max(1));
    let bar = |value: &u32| BARS[(u64::from(*value) * 7).div_ceil(peak) as usize];
    columns
        .map(|it| it.iter().flatten().max().map_or(' ', bar))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sparkline_distinguishes_gaps_zeros_and_small_values() {
        assert_eq!(sparkline(&[Some(0), None, Some(1), Some(u32::MAX)]), "▁ ▂█");
        assert_eq!(sparkline(&[Some(0); 360]), "▁".repeat(60));
        assert_eq!(sparkline(&[]), "");
    }
}
