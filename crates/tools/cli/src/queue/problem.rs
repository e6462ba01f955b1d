//! Explains queue problems to the user.

use squorum_admin_api::queues::QueueProblem;

/// Returns a description of the problem, followed by advice.
pub(super) fn explain(problem: QueueProblem) -> &'static str {
    match problem {
        QueueProblem::NoConsumer => {
            "Messages are waiting, but no client has polled for a minute. Check that the consumers are running."
        }
        QueueProblem::Backlog => {
            "Messages have been waiting for over a minute. Add consumers, or check why they are slow."
        }
        QueueProblem::DeadLetters => {
            "Messages were moved to the dead-letter queue in the last hour. Check the consumers for errors."
        }
        QueueProblem::HoldsDeadLetters => {
            "This dead-letter queue is not empty. Inspect its messages with `squorum queue peek`."
        }
    }
}
