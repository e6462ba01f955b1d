//! Spreads one load over several queues.

use std::num::NonZeroU64;

use squorum_bench::{Backend, Error, Workload};

/// As many queues as `PEER_QUEUES` specifies, or one. Each connection uses a single queue.
pub(crate) struct Spread<B>(Vec<B>);

impl<B> Spread<B> {
    /// Returns the queue of connection `number`, and the number that selects its server.
    /// Consecutive connections use different queues, and each queue's connections use the servers
    /// in turn.
    fn assign(&self, number: u64) -> (&B, u64) {
        let count = self.0.len() as u64;
        let queue = number % count;
        (&self.0[queue as usize], queue + number / count)
    }
}

impl<B: Backend> Backend for Spread<B> {
    type Sender = B::Sender;
    type Receiver = B::Receiver;

    async fn open(workload: &Workload, queue: &str) -> Result<Self, Error> {
        let count = std::env::var("PEER_QUEUES").map_or(Ok(NonZeroU64::MIN), |text| text.parse());
        let invalid = |_| Error::Argument("PEER_QUEUES must be a positive integer".to_owned());
        let count = count.map_err(invalid)?.get();
        if (1..count).contains(&workload.consumers) {
            let reason = format!("{count} queues require at least {count} consumers");
            return Err(Error::Argument(reason));
        }
        let mut queues = vec![B::open(workload, queue).await?];
        for number in 1..count {
            queues.push(B::open(workload, &format!("{number}-{queue}")).await?);
        }
        Ok(Spread(queues))
    }

    async fn sender(&self, workload: &Workload, number: u64) -> Result<B::Sender, Error> {
        let (queue, number) = self.assign(number);
        queue.sender(workload, number).await
    }

    async fn receiver(&self, workload: &Workload, number: u64) -> Result<B::Receiver, Error> {
        let (queue, number) = self.assign(number);
        queue.receiver(workload, number).await
    }

    async fn delete_queue(self) -> Result<(), Error> {
        for queue in self.0 {
            queue.delete_queue().await?;
        }
        Ok(())
    }
}
