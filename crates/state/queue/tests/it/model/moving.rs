//! The reference model for message move tasks.

use squorum_proto::queue as proto;

use super::ReceiveContext;
use super::partition::{Partition, State};

impl Partition {
    /// Executes a move command. Returns the sequence number of the first message without a route,
    /// if any.
    pub(super) fn move_out(
        &mut self,
        context: &mut ReceiveContext<'_>,
        fifo: bool,
        command: &proto::MoveMessages,
    ) -> Option<u64> {
        if command.task > self.progress.map_or(0, |progress| progress.task) {
            self.progress = Some(proto::MoveProgress {
                task: command.task,
                left: self.status().visible,
                ..Default::default()
            });
        }
        for _ in 0..command.count {
            let progress = self.progress.unwrap();
            let full = context.outbox.is_full(
                command.routes.iter().flat_map(|it| &it.target),
                context.feature_level,
                context.rules.outbox_max,
            );
            if progress.task != command.task || progress.left == 0 || full {
                return None;
            }
            let chosen = if fifo {
                self.choose_or_dead_letter(context, 1).pop()
            } else {
                self.first_or_dead_letter(context)
            };
            let progress = self.progress.as_mut().unwrap();
            let Some(seq) = chosen else {
                progress.left = 0;
                return None;
            };
            let at = self.position_of(seq).unwrap();
            let origin = self.messages[at].source.map_or(0, |source| source.queue);
            let routes = command.routes.iter();
            let mut fitting = routes.filter(|route| [0, origin].contains(&route.origin));
            let progress = self.progress.as_mut().unwrap();
            let Some(route) = fitting.next() else {
                progress.unrouted = Some(proto::Unrouted { origin });
                // Mirror the real implementation, which selects the message and then puts it back.
                self.messages[at].state = State::Chosen;
                self.make_visible(at);
                return Some(seq);
            };
            progress.unrouted = None;
            progress.left -= 1;
            progress.in_transfer += 1;
            let message = self.to_transfer(context, at, String::new());
            let message = proto::TransferredMessage {
                r#move: Some(proto::Move {
                    task: command.task,
                    origin: self.messages[at].source,
                }),
                ..message
            };
            context
                .outbox
                .push(&route.target.clone().unwrap(), seq, message);
            self.remove(at);
        }
        None
    }

    /// Returns the next visible message in a standard queue. Messages that have reached the maximum
    /// receive count are dead-lettered and skipped.
    fn first_or_dead_letter(&mut self, context: &mut ReceiveContext<'_>) -> Option<u64> {
        loop {
            let seq = self.next_fair_message(context.rules)?;
            if !self.dead_letter(context, seq) {
                return Some(seq);
            }
        }
    }
}
