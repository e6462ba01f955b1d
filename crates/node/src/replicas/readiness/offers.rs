//! Offers messages to the gateways that have no replica of the shard, one gateway per message.
//!
//! Unlike a permit, an offer reserves nothing. It only keeps the same message from waking another
//! gateway until the offer ends.

use std::collections::VecDeque;

use squorum_types::PartitionId;
use tokio::sync::mpsc;

use super::ReadinessIndex;

/// The gateways that are waiting for a message in one partition.
#[derive(Debug, Default)]
pub(super) struct Offers {
    gateways: VecDeque<mpsc::Sender<PartitionId>>,
    /// The number of messages that have been offered and may not have been received yet.
    open: u64,
}

impl Offers {
    pub(super) fn is_idle(&self) -> bool {
        self.gateways.is_empty() && self.open == 0
    }

    /// Makes as many offers as there are deliverable messages that have not been offered.
    pub(super) fn wake(&mut self, partition: PartitionId, deliverable: u64) {
        self.open = self.open.min(deliverable);
        while self.open < deliverable
            && let Some(gateway) = self.gateways.pop_front()
        {
            self.open += u64::from(gateway.try_send(partition).is_ok());
        }
    }
}

impl ReadinessIndex {
    /// Sends `partition` to `gateway` once it has a message that no other gateway has been offered.
    /// The gateway must later call [`end_offer`](Self::end_offer).
    pub(crate) fn request_offer(&self, partition: PartitionId, gateway: mpsc::Sender<PartitionId>) {
        self.change_offers(partition, |offers| offers.gateways.push_back(gateway));
    }

    pub(crate) fn cancel_offer_request(
        &self,
        partition: PartitionId,
        gateway: &mpsc::Sender<PartitionId>,
    ) {
        let is_other = |other: &mpsc::Sender<_>| !other.same_channel(gateway);
        self.change_offers(partition, |offers| offers.gateways.retain(is_other));
    }

    /// Lets the next gateway have the offered message, if it is still there.
    pub(crate) fn end_offer(&self, partition: PartitionId) {
        self.change_offers(partition, |offers| {
            offers.open = offers.open.saturating_sub(1)
        });
    }

    fn change_offers(&self, partition: PartitionId, change: impl FnOnce(&mut Offers)) {
        let mut inner = self.shared.inner.lock();
        let slot = inner.partitions.entry(partition).or_default();
        change(&mut slot.offers);
        slot.offers.wake(partition, slot.status.deliverable);
        inner.remove_if_idle(partition);
    }
}

#[cfg(test)]
mod tests {
    use squorum_queue::PartitionStatus;
    use squorum_types::{QueueId, Timestamp};

    use super::*;

    const PARTITION: PartitionId = PartitionId {
        queue: QueueId(1),
        index: 0,
    };

    fn set_deliverable(index: &ReadinessIndex, deliverable: u64) {
        let status = PartitionStatus {
            deliverable,
            ..PartitionStatus::default()
        };
        index.update(vec![(PARTITION, Some(status))], false);
    }

    fn waiting_gateways(index: &ReadinessIndex) -> [mpsc::Receiver<PartitionId>; 3] {
        std::array::from_fn(|_| {
            let (gateway, offers) = mpsc::channel(1);
            index.request_offer(PARTITION, gateway);
            offers
        })
    }

    fn offered(gateways: &mut [mpsc::Receiver<PartitionId>; 3]) -> [bool; 3] {
        gateways.each_mut().map(|it| it.try_recv().is_ok())
    }

    #[test]
    fn message_is_offered_to_one_gateway_at_a_time() {
        let index = ReadinessIndex::default();
        let mut gateways = waiting_gateways(&index);
        set_deliverable(&index, 1);
        assert_eq!(offered(&mut gateways), [true, false, false]);
        assert!(index.try_acquire(PARTITION, Timestamp(0)).is_some());
        index.end_offer(PARTITION);
        assert_eq!(offered(&mut gateways), [false, true, false]);
    }

    #[test]
    fn new_message_does_not_wait_for_the_offer_of_a_received_one() {
        let index = ReadinessIndex::default();
        let mut gateways = waiting_gateways(&index);
        gateways[0].close();
        for deliverable in [1, 0, 1] {
            set_deliverable(&index, deliverable);
        }
        assert_eq!(offered(&mut gateways), [false, true, true]);
        set_deliverable(&index, 0);
        assert!(index.shared.inner.lock().partitions.is_empty());
    }
}
