//! The reference model for actions on selected messages.

use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{self as proto, ActionResult, MessageAction, RejectionReason};

use super::{Model, Partition, ReceiveContext, State, key_of};
use crate::outcome::rejected;

impl Model {
    pub(crate) fn has_message_actions(&self) -> bool {
        self.feature_level >= 9
    }

    pub(super) fn act_on_messages(&mut self, command: &proto::ActOnMessages) -> proto::Outcome {
        if !self.has_message_actions() {
            return rejected(RejectionReason::Malformed);
        }
        let (clock_ms, rules, feature_level) = (self.clock_ms(), self.rules, self.feature_level);
        let (partition, queue, outbox) = match self.partition(&command.partition, command.version) {
            Ok(found) => found,
            Err(outcome) => return outcome,
        };
        let mut context = ReceiveContext {
            clock_ms,
            rules,
            feature_level,
            next_number: &mut 0,
            key: key_of(&command.partition),
            dead_letters: None,
            outbox,
        };
        let results = command.messages.iter().map(|message| {
            partition
                .act_on(&mut context, queue.settings.fifo, command, message)
                .into()
        });
        let results = results.collect();
        partition.advance(clock_ms, &queue.settings);
        proto::Outcome {
            kind: Some(Kind::ActionResults(proto::ActionResults { results })),
        }
    }
}

impl Partition {
    fn act_on(
        &mut self,
        context: &mut ReceiveContext<'_>,
        fifo: bool,
        command: &proto::ActOnMessages,
        selected: &proto::SelectedMessage,
    ) -> ActionResult {
        let Some(at) = self.position_of(selected.seq) else {
            return ActionResult::NotFound;
        };
        let message = &self.messages[at];
        let is_in_flight = matches!(message.state, State::InFlight(_));
        let is_behind = fifo
            && self.messages[..at]
                .iter()
                .any(|it| it.group_id == message.group_id);
        match command.action() {
            MessageAction::Release if is_in_flight => self.make_visible_again(at, fifo),
            MessageAction::Release => return ActionResult::NotInFlight,
            _ if is_in_flight && !command.include_in_flight => return ActionResult::InFlight,
            MessageAction::Delete => self.remove(at),
            _ if context.outbox.is_full(
                &selected.target,
                context.feature_level,
                context.rules.outbox_max,
            ) =>
            {
                return ActionResult::Postponed;
            }
            _ if is_behind => return ActionResult::NotFirstInGroup,
            _ => {
                let transfer = proto::TransferredMessage {
                    r#move: Some(proto::Move {
                        task: 0,
                        origin: message.source,
                    }),
                    ..self.to_transfer(context, at, String::new())
                };
                context
                    .outbox
                    .push(&selected.target.clone().unwrap(), selected.seq, transfer);
                self.remove(at);
            }
        }
        ActionResult::Done
    }
}
