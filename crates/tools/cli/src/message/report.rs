//! Prints the outcomes of an action on messages.

use serde_json::json;
use squorum_admin_api::message_actions::MessageOutcome;
use squorum_client::RequestError;
use squorum_client::output::{Output, count, say};
use squorum_types::printable::line;

use super::act::{Action, Outcome, Outcomes};

/// Maximum number of unhandled messages that the text output lists.
const FAILURES_SHOWN_MAX: usize = 20;

/// Returns the report if every message was handled. Otherwise, prints it and returns an error that
/// lists the other messages.
pub(super) fn print(
    action: &Action,
    outcomes: Outcomes,
    output: Output,
) -> Result<String, RequestError> {
    let Outcomes { results, error } = &outcomes;
    let failures = Vec::from_iter(
        results
            .iter()
            .filter(|it| it.outcome != MessageOutcome::Done),
    );
    let done = results.len() - failures.len();
    let document = json!({
        "queue": action.queue.arn(),
        "done": done,
        "failed": failures.len(),
        "results": if output == Output::Json { results.as_slice() } else { &[] },
        "error": error,
    });
    let text = output.choose(&document, || match results.is_empty() {
        true => format!("No messages in {} match.", action.queue),
        false => format!(
            "{} {} {}.",
            action.verb.past(),
            count(done, "message"),
            action.route()
        ),
    })?;
    if failures.is_empty() && error.is_none() {
        return Ok(text);
    }
    say(text.trim_end());
    let mut lines = Vec::from_iter(error.clone());
    let (untried, failures): (Vec<_>, Vec<_>) =
        failures.into_iter().partition(|it| it.is_untouched());
    if !untried.is_empty() {
        lines.push(format!(
            "The command stopped before {}. Run it again to continue.",
            count(untried.len(), "message")
        ));
    }
    if !failures.is_empty() {
        let (verb, messages) = (action.verb.name(), count(failures.len(), "message"));
        lines.push(format!("could not {verb} {messages}:"));
    }
    lines.extend(
        failures
            .iter()
            .take(FAILURES_SHOWN_MAX)
            .map(|it| describe(it)),
    );
    if let more @ 1.. = failures.len().saturating_sub(FAILURES_SHOWN_MAX) {
        lines.push(format!("  and {more} more, which -o json lists"));
    }
    lines.extend(next_steps(&failures));
    Err(RequestError::Other(lines.join("\n")))
}

fn describe(failure: &Outcome) -> String {
    let reason = failure.reason.as_deref().unwrap_or_default();
    format!("  {}: {}", line(&failure.message_id), line(reason))
}

fn next_steps(failures: &[&Outcome]) -> impl Iterator<Item = String> {
    let steps = [
        (
            MessageOutcome::InFlight,
            "To include messages in flight, add --include-in-flight.",
        ),
        (
            MessageOutcome::NotFirstInGroup,
            "Also select the earlier messages of each group.",
        ),
        (
            MessageOutcome::NoDestination,
            "Choose an existing queue with --destination.",
        ),
        (
            MessageOutcome::Retry,
            "Run the command again when the problem is solved.",
        ),
    ];
    let steps = steps.into_iter();
    let steps = steps.filter(|(outcome, _)| failures.iter().any(|it| it.outcome == *outcome));
    steps.map(|(_, step)| step.to_owned())
}
