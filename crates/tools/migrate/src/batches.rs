//! Divides received messages into the batches that are sent to the target.

use std::collections::BTreeSet;

use crate::message::Message;

/// The smallest limit on the size of a batch among SQS implementations. A larger message is sent
/// alone.
const BATCH_BYTES_MAX: usize = 256 * 1024;

/// Removes the next batch from `pending`, which is in the order of receipt.
///
/// The entries of a batch succeed or fail separately, so an entry that fails would be overtaken by
/// the next one. A FIFO batch therefore holds only the first pending message of each group.
pub(crate) fn take_batch(pending: &mut Vec<Message>, is_fifo: bool) -> Vec<Message> {
    let (mut batch, mut bytes, mut groups) = (Vec::new(), 0, BTreeSet::new());
    for message in std::mem::take(pending) {
        let is_next = !is_fifo || groups.insert(message.group().map(str::to_owned));
        if is_next && (batch.is_empty() || bytes + message.bytes() <= BATCH_BYTES_MAX) {
            bytes += message.bytes();
            batch.push(message);
        } else {
            pending.push(message);
        }
    }
    batch
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each message is given as an ID, whose first letter is its group, and a size in KiB.
    fn batches(messages: &[(&str, usize)], is_fifo: bool) -> Vec<String> {
        let mut pending = Vec::from_iter(messages.iter().map(|(id, kib)| Message {
            message_id: (*id).to_owned(),
            body: "x".repeat(kib * 1024),
            attributes: Some([("MessageGroupId".to_owned(), id[..1].into())].into()),
            ..Message::default()
        }));
        let mut batches = Vec::new();
        while !pending.is_empty() {
            let batch = take_batch(&mut pending, is_fifo).into_iter();
            batches.push(Vec::from_iter(batch.map(|it| it.message_id)).join(" "));
        }
        batches
    }

    #[test]
    fn a_fifo_batch_has_one_message_of_each_group() {
        let messages = [("a1", 1), ("a2", 1), ("b1", 1), ("a3", 1), ("b2", 1)];
        assert_eq!(batches(&messages, true), ["a1 b1", "a2 b2", "a3"]);
        assert_eq!(batches(&messages, false), ["a1 a2 b1 a3 b2"]);
    }

    #[test]
    fn a_small_message_does_not_overtake_a_large_one_of_its_group() {
        let messages = [("a1", 200), ("b1", 1024), ("b2", 1), ("c1", 1)];
        assert_eq!(batches(&messages, true), ["a1 c1", "b1", "b2"]);
    }
}
