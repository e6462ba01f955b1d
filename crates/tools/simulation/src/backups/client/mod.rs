//! The simulated clients and operators of both clusters.

mod backup;
mod provoke;
mod receiving;
mod requests;
mod restore;
mod resume;
pub(super) mod schedules;
mod sending;
pub(super) mod source;
pub(super) mod target;

use std::cell::RefMut;
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use squorum_management::ManagedNode;
use squorum_types::Random;
use tokio::time::sleep;

use super::cluster::{Call, Cluster};
use super::history::History;
use super::keys::Encryption;
use crate::endpoint::{CallResult, respond};
use crate::environment::elapsed_ms;
use crate::oracle::{Rule, Violation};
use crate::trace::event;
use crate::world::{self, Fault};

/// The timeout for a response, which is the same as that of the command line.
const TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_PAUSE_MS_MAX: u64 = 150;

pub(super) struct Client {
    cluster: Rc<Cluster>,
    random: Random,
    /// The node that gets the next call. After a failure, the client picks a node at random.
    node: usize,
}

impl Client {
    pub(super) fn new(cluster: Rc<Cluster>, seed: u64) -> Client {
        let mut random = Random::new(seed);
        let node = random.below(cluster.endpoints.len() as u64) as usize;
        Client {
            cluster,
            random,
            node,
        }
    }

    /// Creates another client of the same cluster.
    fn fork(&mut self) -> Client {
        Client::new(Rc::clone(&self.cluster), self.random.next_u64())
    }

    fn history(&self) -> RefMut<'_, History> {
        self.cluster.history.borrow_mut()
    }

    fn event(&self, what: fmt::Arguments<'_>) {
        let Cluster { trace, side, .. } = &*self.cluster;
        event!(
            trace,
            elapsed_ms(),
            "{side:?} node{}: {what}",
            self.node + 1
        );
    }

    fn violate(&self, rule: Rule, what: String) {
        self.event(format_args!("{what}"));
        let text = format!(
            "at {} ms in the {:?} cluster, {what}",
            elapsed_ms(),
            self.cluster.side
        );
        self.history().violations.push(Violation::new(rule, text));
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.random.below(choices.len() as u64) as usize]
    }

    async fn pause(&mut self, ms_max: u64) {
        sleep(Duration::from_millis(self.random.below(ms_max + 1))).await;
    }

    /// Pauses after a failure, and picks the node for the next call.
    async fn back_off(&mut self) {
        self.node = self.random.below(self.cluster.endpoints.len() as u64) as usize;
        self.pause(RETRY_PAUSE_MS_MAX).await;
    }

    /// Runs `work` in the process of the client's node. Returns `None` if that node is down or
    /// crashes, in which case the work may or may not have had an effect.
    async fn call<T: 'static>(
        &mut self,
        work: impl AsyncFnOnce(Arc<ManagedNode>) -> T + 'static,
    ) -> Option<T> {
        let make =
            |to| -> Call { Box::new(|node| respond(to, Box::pin(work(node))).boxed_local()) };
        match self.cluster.endpoints[self.node].call(TIMEOUT, make).await {
            CallResult::Response(response) => return Some(response),
            CallResult::TimedOut => self.violate(Rule::Client, "a call timed out".to_owned()),
            CallResult::Rejected | CallResult::Crashed => {}
        }
        self.back_off().await;
        None
    }

    /// Injects a fault now, unless the fault phase is over.
    fn inject(&self, fault: Fault) {
        let fault = self.cluster.adapt(fault);
        let fault = fault.filter(|_| !self.cluster.is_healed.get());
        self.cluster.requested_faults.borrow_mut().extend(fault);
    }

    /// Sometimes injects a fault. The planned faults would rarely hit an operation that is as short
    /// as a backup or a restore.
    fn maybe_inject(&mut self, once_in: u64) {
        if self.random.once_in(once_in) {
            let fault = world::fault(&mut self.random, self.cluster.endpoints.len().max(2));
            self.inject(fault);
        }
    }

    /// Waits until the cluster encrypts new messages, if it has master keys.
    async fn wait_for_encryption(&mut self) {
        while self.cluster.plan.encryption != Encryption::None {
            let overview = self
                .call(async |node| node.administration.key_overview().ok())
                .await;
            if overview.flatten().is_some_and(|it| it.encryption.is_some()) {
                return;
            }
            self.back_off().await;
        }
    }
}
