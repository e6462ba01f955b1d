//! Generates actions on selected messages.

use squorum_proto::queue::command::Operation;
use squorum_proto::queue::{self as proto, MessageAction};

use super::Generator;
use super::plan::target;

impl Generator {
    /// Generates an action on messages in any state, some of which no longer exist.
    pub(super) fn act_on_messages(&mut self) -> Operation {
        if !self.model.has_message_actions() && self.random.once_in(2) {
            let level = [9, 10, 11, 12, 12][self.random.below(5) as usize];
            return Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel { level });
        }
        let partition = self.any_partition();
        let version = self.version_of(partition);
        let stored = self
            .model
            .partitions
            .get(&(partition.queue, partition.index));
        let stored = stored.map_or(&[][..], |partition| partition.messages());
        let random = &mut self.random;
        // Favor the front of the partition, where the in-flight messages and group heads are.
        let reach = if random.once_in(2) {
            stored.len().min(6)
        } else {
            stored.len()
        };
        let messages = (0..1 + random.below(5)).map(|_| {
            let message = stored.get(random.below(reach as u64 + 1) as usize);
            proto::SelectedMessage {
                seq: message.map_or_else(|| random.below(50), |message| message.seq),
                target: Some(target(random)),
            }
        });
        let mut messages: Vec<_> = messages.collect();
        if !random.once_in(4) {
            messages.sort_by_key(|message| message.seq);
        }
        let action = match random.below(3) {
            0 => MessageAction::Release,
            1 if self.profile.transfers => MessageAction::Redrive,
            _ => MessageAction::Delete,
        };
        Operation::ActOnMessages(proto::ActOnMessages {
            partition: Some(partition),
            version,
            action: action.into(),
            messages,
            include_in_flight: random.once_in(2),
        })
    }
}
