//! Bounds how far the oldest message of a queue is overtaken when all consumers use one node.

use super::{Rule, Violation};
use crate::history::Tag;

/// Describes how far one message was overtaken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Overtaking {
    pub(crate) tag: Tag,
    /// Number of receives that did not return the message while it was the oldest one.
    pub(crate) receives: usize,
    pub(crate) was_received: bool,
}

/// Returns the message that was overtaken furthest.
///
/// `messages` lists messages in the order in which they were sent. `receives` lists the result of
/// every receive, in the order in which the receives began.
pub(crate) fn furthest(messages: &[Tag], receives: &[Vec<Tag>]) -> Option<Overtaking> {
    let mut oldest_since = 0;
    let overtakings = messages.iter().map(|tag| {
        let position = receives.iter().position(|it| it.contains(tag));
        let end = position.unwrap_or(receives.len());
        let receives = end.saturating_sub(oldest_since);
        oldest_since = oldest_since.max(end + 1);
        Overtaking {
            tag: *tag,
            receives,
            was_received: position.is_some(),
        }
    });
    overtakings.max_by_key(|it| it.receives)
}

/// Checks that one of the first `bound` receives returned the message.
pub(crate) fn check(overtaking: Overtaking, bound: usize) -> Result<(), Violation> {
    if overtaking.receives < bound {
        return Ok(());
    }
    let ending = match overtaking.was_received {
        true => "",
        false => " and was never received",
    };
    let text = format!(
        "message {} was due within {bound} receives of becoming the oldest, but it was overtaken \
         by {}{ending}",
        overtaking.tag.0, overtaking.receives
    );
    Err(Violation::new(Rule::Overtaken, text))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn overtaking(receives: &[u64]) -> Overtaking {
        let receives = Vec::from_iter(receives.iter().map(|it| vec![Tag(*it)]));
        furthest(&[Tag(1), Tag(2)], &receives).expect("there are messages")
    }

    #[test]
    fn receives_count_only_while_a_message_is_the_oldest() {
        let found = overtaking(&[7, 1, 8, 9, 2]);
        assert_eq!((found.tag, found.receives), (Tag(2), 2));
        assert!(check(found, 3).is_ok());
        assert!(check(found, 2).is_err());
    }

    #[test]
    fn a_message_that_is_never_received_is_overtaken_by_every_receive() {
        let found = overtaking(&[2, 7, 8, 9]);
        assert_eq!((found.tag, found.receives), (Tag(1), 4));
        assert!(!found.was_received);
    }
}
