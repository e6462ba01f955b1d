//! The reference model for receiving from a standard queue.

use squorum_proto::queue as proto;
use squorum_proto::queue::RejectionReason;

use super::ReceiveContext;
use super::partition::{Partition, State};
use crate::outcome::{received, rejected};

impl Partition {
    pub(super) fn receive_standard(
        &mut self,
        context: &mut ReceiveContext<'_>,
        receive: &proto::Receive,
    ) -> proto::Outcome {
        let take_max = self.take_max(context.rules.in_flight_max, receive);
        if take_max == 0 && !receive.replay_only {
            return rejected(RejectionReason::OverLimit);
        }
        if receive.replay_only {
            return received(Vec::new(), receive);
        }
        let mut chosen = Vec::new();
        while chosen.len() < take_max
            && let Some(seq) = self.next_fair_message(context.rules)
        {
            if !self.dead_letter(context, seq) {
                let at = self.position_of(seq).unwrap();
                self.messages[at].state = State::Chosen;
                chosen.push(seq);
            }
        }
        let mut deliveries = Vec::new();
        for seq in chosen {
            let at = self.position_of(seq).unwrap();
            let timeout_ms = receive.visibility_timeout_ms;
            deliveries.push(self.deliver(at, context, timeout_ms));
            if timeout_ms == 0 {
                self.make_visible_again(at, false);
            }
        }
        received(deliveries, receive)
    }
}
