//! Formats the diagnosis of a queue or a subscription.

use squorum_admin_api::problems::Diagnosis;
use squorum_admin_api::queues::QueueSummary;
use squorum_types::Timestamp;

use super::duration::duration;

/// Returns the title of a queue's most serious problem.
pub(crate) fn title(queue: &QueueSummary) -> Option<&str> {
    queue.problems.first().map(|it| it.title.as_str())
}

/// Returns a paragraph with the problem of `subject`, its start time, its cause and the next step.
pub(crate) fn explain(subject: &str, diagnosis: &Diagnosis) -> String {
    let ago = duration(super::duration::now().0.saturating_sub(diagnosis.since_ms));
    let since = Timestamp(diagnosis.since_ms).iso_8601();
    let Diagnosis {
        title,
        cause,
        next_step,
        command,
        ..
    } = diagnosis;
    let command = command
        .as_ref()
        .map(|command| format!("  Command:   {command}\n"));
    format!(
        "\n{subject}: {title} since {since} ({ago} ago)\n  Cause:     {cause}\n  Next step: {next_step}\n{}",
        command.unwrap_or_default()
    )
}
