//! The operator, who takes and restores backups and injects faults while they run.

mod backup;
mod provoke;
mod restore;

use std::cell::RefMut;
use std::sync::Arc;

use squorum_management::ManagedNode;

use super::Client;
use super::keys::Encryption;
use super::record::Record;
use crate::client::request::Request;
use crate::world::{self, Fault};

impl Client {
    pub(crate) fn record(&self) -> RefMut<'_, Record> {
        self.shared.record.borrow_mut()
    }

    /// Makes a request as the admin API would. See [`Client::call`].
    async fn administer<T: Send + 'static>(
        &mut self,
        work: impl AsyncFnOnce(Arc<ManagedNode>) -> T + Send + 'static,
    ) -> Option<T> {
        self.call(Request::new(work)).await
    }

    /// Injects a fault now, unless the fault phase is over.
    fn inject(&self, fault: Fault) {
        let fault = self.shared.adapt(fault);
        let fault = fault.filter(|_| !self.shared.is_healed.get());
        self.shared.requested_faults.borrow_mut().extend(fault);
    }

    /// Sometimes injects a fault. The planned faults would rarely hit an operation that is as short
    /// as a backup or a restore.
    fn maybe_inject(&mut self, once_in: u64) {
        if self.random.once_in(once_in) {
            let fault = world::fault(&mut self.random, self.cluster.endpoints.len().max(2));
            self.inject(fault);
        }
    }

    /// Creates the queues of the history.
    pub(crate) async fn create_queues(&mut self) {
        let queues = self.history().queues.clone();
        for queue in &queues {
            self.create(queue).await;
        }
    }

    /// Waits until the cluster encrypts new messages, if it has master keys.
    pub(crate) async fn wait_for_encryption(&mut self) {
        while self.shared.plan.encryption != Encryption::None {
            let overview = self.administer(async |node| node.administration.key_overview().ok());
            if overview
                .await
                .flatten()
                .is_some_and(|it| it.encryption.is_some())
            {
                return;
            }
            self.back_off().await;
        }
    }
}
