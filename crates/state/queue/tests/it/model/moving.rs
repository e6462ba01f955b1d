//! The reference model for message move tasks.

use squorum_proto::queue as proto;

use super::ReceiveContext;
use super::partition::{Partition, State};

impl Partition {
    /// Executes a move command. Returns the sequence number of the first message without a route,
    /// if any. `step` starts with the command's destinations, and becomes its outcome.
    pub(super) fn move_out(
        &mut self,
        context: &mut ReceiveContext<'_>,
        fifo: bool,
        command: &proto::MoveMessages,
        step: &mut proto::MoveStep,
    ) -> Option<u64> {
        if command.task > self.progress.map_or(0, |progress| progress.task) {
            self.progress = Some(proto::MoveProgress {
                task: command.task,
                left: self.status().visible,
                ..Default::default()
            });
        }
        let (overtakes, next_seq) = (!command.destinations.is_empty(), self.next_seq());
        let progress = self.progress.as_mut().unwrap();
        if overtakes && progress.task == command.task && progress.end_seq == 0 {
            progress.end_seq = next_seq;
        }
        for moved in 0..command.count {
            let progress = self.progress.unwrap();
            let full = !overtakes && is_outbox_full(context, &command.routes);
            if progress.task != command.task || progress.left == 0 || full {
                return None;
            }
            let chosen = if fifo {
                self.choose_or_dead_letter(context, 1).pop()
            } else {
                self.first_or_dead_letter(context)
            };
            let Some(seq) = chosen else {
                self.progress.as_mut().unwrap().left = 0;
                return None;
            };
            let at = self.position_of(seq).unwrap();
            let (origin, route) = self.route_of(at, command);
            self.progress.as_mut().unwrap().unrouted =
                route.is_none().then_some(proto::Unrouted { origin });
            if let Some(route) = route.filter(|it| take_space(context, step, it)) {
                self.move_one(context, at, command.task, route);
                continue;
            }
            // Mirror the real implementation, which selects the message and then puts it back.
            self.messages[at].state = State::Chosen;
            self.make_visible(at);
            let Some(route) = route else {
                return Some(seq);
            };
            step.blocked_queue = queue_of(route);
            return self.overtake(context, fifo, command, command.count - moved, step);
        }
        None
    }

    /// Looks at every dead letter in turn, and moves up to `count` of those that may overtake.
    fn overtake(
        &mut self,
        context: &mut ReceiveContext<'_>,
        fifo: bool,
        command: &proto::MoveMessages,
        count: u32,
        step: &mut proto::MoveStep,
    ) -> Option<u64> {
        if command.routes.iter().any(|route| route.origin == 0) {
            return None;
        }
        let proto::MoveProgress { left, end_seq, .. } = self.progress.unwrap();
        let (mut count, mut searching) = (left.min(count.into()), Vec::new());
        for (index, it) in step.destinations.iter_mut().enumerate() {
            if it.space > 0 && it.has_skipped && it.next_seq >= end_seq {
                (it.next_seq, it.has_skipped) = (0, false);
            }
            searching.extend((it.space > 0).then_some(index));
        }
        let (mut stop_seq, mut unrouted) = (end_seq, None);
        let dead_letters = self
            .messages
            .iter()
            .filter(|it| it.source.is_some() && it.seq < end_seq);
        for message in Vec::from_iter(dead_letters.cloned()) {
            let (seq, at) = (message.seq, self.position_of(message.seq).unwrap());
            let (origin, route) = self.route_of(at, command);
            let is_visible = message.state == State::Visible;
            let wanted = searching.iter().copied().find(|index| {
                let it = step.destinations[*index];
                it.next_seq <= seq && route.is_none_or(|route| queue_of(route) == it.queue)
            });
            let Some(index) = wanted else { continue };
            let Some(route) = route else {
                (stop_seq, unrouted) = (seq, is_visible.then_some(seq));
                self.progress.as_mut().unwrap().unrouted =
                    unrouted.map(|_| proto::Unrouted { origin });
                break;
            };
            let is_behind = self.messages[..at]
                .iter()
                .any(|it| it.group_id == message.group_id);
            if !is_visible || (fifo && is_behind && step.destinations[index].has_skipped) {
                step.destinations[index].has_skipped = true;
            } else if count == 0 {
                stop_seq = seq;
                break;
            } else if take_space(context, step, route) {
                self.move_one(context, at, command.task, route);
                count -= 1;
            } else {
                step.destinations[index].next_seq = seq;
                searching.retain(|it| *it != index);
            }
        }
        for index in searching {
            let next_seq = &mut step.destinations[index].next_seq;
            *next_seq = stop_seq.max(*next_seq);
        }
        unrouted
    }

    /// Returns the origin of a message, and the route that applies to it.
    fn route_of<'c>(
        &self,
        at: usize,
        command: &'c proto::MoveMessages,
    ) -> (u64, Option<&'c proto::MoveRoute>) {
        let origin = self.messages[at].source.map_or(0, |source| source.queue);
        let mut routes = command.routes.iter();
        (
            origin,
            routes.find(|route| [0, origin].contains(&route.origin)),
        )
    }

    fn move_one(
        &mut self,
        context: &mut ReceiveContext<'_>,
        at: usize,
        task: u64,
        route: &proto::MoveRoute,
    ) {
        let progress = self.progress.as_mut().unwrap();
        progress.left -= 1;
        progress.in_transfer += 1;
        let message = proto::TransferredMessage {
            r#move: Some(proto::Move {
                task,
                origin: self.messages[at].source,
            }),
            cause: (context.feature_level >= 16).then(Default::default),
            ..self.to_transfer(context, at, String::new())
        };
        let target = route.target.as_ref().unwrap();
        context.outbox.push(target, self.messages[at].seq, message);
        self.remove(at);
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

fn queue_of(route: &proto::MoveRoute) -> u64 {
    route.target.as_ref().unwrap().queue
}

fn is_outbox_full<'r>(
    context: &ReceiveContext<'_>,
    routes: impl IntoIterator<Item = &'r proto::MoveRoute>,
) -> bool {
    let targets = routes.into_iter().flat_map(|it| &it.target);
    context
        .outbox
        .is_full(targets, context.feature_level, context.rules.outbox_max)
}

fn take_space(
    context: &ReceiveContext<'_>,
    step: &mut proto::MoveStep,
    route: &proto::MoveRoute,
) -> bool {
    let mut destinations = step.destinations.iter_mut();
    match destinations.find(|it| it.queue == queue_of(route)) {
        Some(it) if it.space == 0 || is_outbox_full(context, [route]) => return false,
        Some(it) => it.space -= 1,
        None => {}
    }
    true
}
