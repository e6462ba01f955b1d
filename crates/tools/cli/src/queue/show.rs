//! `squorum queue show`: prints the details of one queue.

use squorum_admin_api::queues::{Activity, QueueSummary};

use super::duration::duration;
use super::{QueueNameArguments, problem};
use crate::client::{AdminClient, RequestError, TIMEOUT};
use crate::output::{Output, count, json_line, render};

pub(super) fn run(
    admin: &AdminClient,
    queue: &QueueNameArguments,
    output: Output,
) -> Result<String, RequestError> {
    let queue: QueueSummary = queue.inspect(admin, |queue| admin.get(&queue.path(""), TIMEOUT))?;
    match output {
        Output::Text => Ok(render(&queue, format)),
        Output::Json => json_line(&queue).map_err(RequestError::other),
    }
}

fn format(queue: &QueueSummary) -> String {
    let problem = queue.problem.map_or("none".to_owned(), |problem| {
        format!("{}. {}", problem.text(), problem::explain(problem))
    });
    let dead_letters = match &queue.dead_letter_queue {
        Some(target) => format!(
            "{} moved to {target} in the last hour",
            queue.dead_letters_last_hour
        ),
        None => "no dead-letter queue is configured".to_owned(),
    };
    let oldest = queue.oldest_age_seconds.filter(|_| queue.has_messages());
    let oldest = oldest.map_or("-".to_owned(), |seconds| {
        format!("sent {} ago", duration(seconds * 1000))
    });
    let fields = [
        ("Queue:", queue.display_name()),
        ("Problem:", problem),
        ("Visible:", queue.visible.to_string()),
        ("In flight:", queue.in_flight.to_string()),
        ("Delayed:", queue.delayed.to_string()),
        ("Oldest message:", oldest),
        ("Sent:", activity(&queue.sent)),
        ("Received:", activity(&queue.received)),
        ("Deleted:", activity(&queue.deleted)),
        ("Dead letters:", dead_letters),
    ];
    fields
        .map(|(label, value)| format!("{label:<17}{value}\n"))
        .concat()
}

fn activity(activity: &Activity) -> String {
    let Some(last) = &activity.last else {
        return "no requests since the nodes started".to_owned();
    };
    // The message count for the last minute is only an estimate, and can be nonzero even if the
    // last request was more than a minute ago. Show zero in that case.
    let messages = match last.seconds_ago < 60 {
        true => activity.messages_last_minute,
        false => 0,
    };
    format!(
        "{} in the last minute; last request {} ago from {} by {}",
        count(messages as usize, "message"),
        duration(last.seconds_ago * 1000),
        last.address,
        last.principal,
    )
}
