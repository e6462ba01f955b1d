//! Checks that only the receives that reached a client count toward dead-lettering.

use super::{OracleOptions, Rule, Violation};
use crate::history::{History, Message, QueueNumber, Tag};

pub(super) fn check(
    (queue, Tag(tag)): (QueueNumber, Tag),
    message: &Message<'_>,
    history: &History,
    rules: &OracleOptions,
) -> Option<Violation> {
    let receives_max = *history.redrive_sources.get(&queue)?;
    let (receives, moved_ms) = message.receives_before_dead_lettering()?;
    let is_excused =
        rules.counts_unconfirmed_receives || history.may_have_forgotten(message, moved_ms);
    (receives < receives_max && !is_excused).then(|| {
        let text = format!(
            "message {tag} of queue {queue} was a dead letter by {moved_ms} ms, but clients had \
             received it only {receives} of {receives_max} times"
        );
        Violation::new(Rule::Unseen, text)
    })
}
