//! Implements message move tasks. A task moves the messages in a dead-letter queue to other queues,
//! where they arrive as new messages.

use bytes::Bytes;
use squorum_proto::queue::{
    Move, MoveMessages, MoveProgress, MoveRoute, TransferTarget, TransferredMessage, Unrouted,
};
use squorum_store::{StoreError, Txn};
use squorum_types::{Feature, Timestamp};

use super::dead_letters::choose_target;
use super::{Candidate, Destinations, Partition, State};
use crate::rows::corrupt;
use crate::step::Step;
use crate::stored_message::MessageHead;

impl Partition {
    /// Starts tracking the command's task if it is newer than the partition's current task. Delayed
    /// commands from an older task have no effect.
    pub(crate) fn begin_move(&mut self, command: &MoveMessages) {
        let known = self.row.move_progress.map_or(0, |progress| progress.task);
        if command.task > known {
            self.row.move_progress = Some(MoveProgress {
                task: command.task,
                left: self.row.visible,
                ..MoveProgress::default()
            });
        }
        if let Some(progress) = &mut self.row.move_progress
            && progress.task == command.task
            && progress.end_seq == 0
            && !command.destinations.is_empty()
        {
            progress.end_seq = self.row.next_seq;
        }
    }

    /// Moves up to `command.count` visible messages to the outbox. The routes in the command
    /// determine the destination of each message.
    ///
    /// If a message matches none of the routes, we stop and return that message to the caller. The
    /// message contains the name of its source queue, which the caller needs in order to find a
    /// route. The source queue's ID would not be enough, because the queue may have been deleted
    /// and recreated with the same name but a different ID.
    ///
    /// If a message's destination cannot take it, the messages for other destinations
    /// [overtake](super::overtaking) it.
    pub(crate) fn move_out<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        command: &MoveMessages,
        destinations: &mut Destinations,
    ) -> Result<(), StoreError> {
        for moved in 0..command.count {
            let progress = self.row.move_progress.filter(|it| it.task == command.task);
            let Some(mut progress) = progress.filter(|progress| progress.left > 0) else {
                return Ok(());
            };
            let targets = command.routes.iter().flat_map(|route| &route.target);
            let is_full = command.destinations.is_empty() && step.is_outbox_full(targets);
            if is_full || !step.has_move_budget() {
                return Ok(());
            }
            let Some(candidate) = self.choose_one(step)? else {
                if !step.has_move_budget() {
                    return Ok(());
                }
                progress.left = 0;
                self.row.move_progress = Some(progress);
                return Ok(());
            };
            let origin = origin_of(&candidate);
            let Some(target) = route_of(origin, &command.routes) else {
                self.report_unrouted(step, &candidate)?;
                return self.put_back(step, &candidate);
            };
            progress.unrouted = None;
            self.row.move_progress = Some(progress);
            if !destinations.take_space(step, target) {
                destinations.blocked_queue = target.queue;
                self.put_back(step, &candidate)?;
                return self.overtake(step, command, command.count - moved, destinations);
            }
            self.move_to_outbox(step, &candidate, target, command.task)?;
            self.count_move();
        }
        Ok(())
    }

    /// Records that a message matches none of the routes, and returns it to the caller.
    pub(super) fn report_unrouted<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        candidate: &Candidate,
    ) -> Result<(), StoreError> {
        if step.wants_bodies {
            let stored = self.read_message(step, candidate.lane, candidate.seq)?;
            step.messages.extend(stored);
        }
        if let Some(progress) = &mut self.row.move_progress {
            let origin = origin_of(candidate);
            progress.unrouted = Some(Unrouted { origin });
        }
        Ok(())
    }

    /// Records that the task has added a message to the outbox.
    pub(super) fn count_move(&mut self) {
        if let Some(progress) = &mut self.row.move_progress {
            progress.left -= 1;
            progress.in_transfer += 1;
        }
    }

    /// Updates the progress of a task after a moved message was accepted or rejected by its
    /// destination.
    pub(crate) fn settle_move(&mut self, task: u64, arrived: bool) {
        if let Some(progress) = &mut self.row.move_progress
            && progress.task == task
        {
            progress.in_transfer = progress.in_transfer.saturating_sub(1);
            progress.moved += u64::from(arrived);
        }
    }

    fn choose_one<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
    ) -> Result<Option<Candidate>, StoreError> {
        if step.settings.fifo {
            Ok(self.choose_fifo(step, 1)?.0.pop())
        } else {
            Ok(self.choose_standard(step, 1)?.pop())
        }
    }

    /// Puts a selected message back into its index. This does nothing in a FIFO queue, because
    /// selecting a message does not remove it from its group.
    fn put_back<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        candidate: &Candidate,
    ) -> Result<(), StoreError> {
        if step.settings.fifo {
            return Ok(());
        }
        let order = candidate
            .delivery
            .as_ref()
            .map_or(candidate.seq, |delivery| delivery.ready_order);
        self.change_state(step, candidate.seq, State::Visible, candidate.ready(order))
    }

    /// Moves a selected message to the outbox.
    fn move_to_outbox<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        candidate: &Candidate,
        target: &TransferTarget,
        task: u64,
    ) -> Result<(), StoreError> {
        let sent_at = self.copy_to_outbox(step, candidate, target, task)?;
        let Candidate {
            seq,
            lane,
            delivery,
            group_id,
            ..
        } = candidate;
        let known = delivery.clone().unwrap_or_default();
        match delivery {
            Some(delivery) if step.settings.fifo => {
                self.remove_received(step, *seq, delivery.clone())?;
            }
            None if step.settings.fifo => {
                let head = MessageHead {
                    sent_at,
                    due: sent_at,
                    group_id: group_id.clone(),
                    tenant: 0,
                };
                self.remove_unreceived(step, *lane, *seq, &head)?;
            }
            _ => self.remove_chosen(step, *lane, *seq, &known)?,
        }
        Ok(())
    }

    /// Adds a message to the outbox and returns its send time. The caller must remove the message
    /// from the partition.
    pub(super) fn copy_to_outbox<T: Txn>(
        &self,
        step: &mut Step<'_, T>,
        candidate: &Candidate,
        target: &TransferTarget,
        task: u64,
    ) -> Result<Timestamp, StoreError> {
        let Candidate {
            seq,
            lane,
            tenant,
            delivery,
            group_id,
            ..
        } = candidate;
        let (partition, shard) = choose_target(target, group_id, *seq);
        let stored = self.read_message(step, *lane, *seq)?;
        let stored = stored.ok_or_else(|| corrupt("a selected message is missing"))?;
        let sent_at = stored.sent_at;
        let known = delivery.clone().unwrap_or_default();
        let message = TransferredMessage {
            envelope: stored.envelope,
            sent_at_ms: step.to_wall_ms(sent_at.0),
            group_id: group_id.clone(),
            receive_count: known.receive_count,
            first_received_at_ms: step.to_wall_ms(known.first_received_at_ms),
            source: Some(self.id.into()),
            dead_letter_source: String::new(),
            r#move: Some(Move {
                task,
                origin: known.source,
            }),
            tenant: *tenant,
            cause: (Feature::Causes.is_enabled_at(step.feature_level)).then(Bytes::new),
        };
        step.push_transfer(shard, partition, message);
        Ok(sent_at)
    }
}

/// Returns the ID of the queue that a message was transferred from, or 0 if the message was sent
/// directly to this queue.
pub(super) fn origin_of(candidate: &Candidate) -> u64 {
    let source = candidate.delivery.as_ref().and_then(|row| row.source);
    source.map_or(0, |source| source.queue)
}

pub(super) fn route_of(origin: u64, routes: &[MoveRoute]) -> Option<&TransferTarget> {
    let fits = |route: &&MoveRoute| route.origin == 0 || route.origin == origin;
    routes.iter().find(fits)?.target.as_ref()
}
