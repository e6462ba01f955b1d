use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use squorum_load::{Client, Credentials, Endpoint};
use tokio_rustls::rustls::ClientConfig;

use crate::arguments::Mode;
use crate::backend::Peek;

/// The parameters of one run, with defaults and derived values filled in.
#[derive(Clone, Debug)]
pub struct Workload {
    pub(crate) mode: Mode,
    pub(crate) endpoints: Vec<Endpoint>,
    /// The TLS configuration, or `None` if no endpoint uses TLS.
    pub(crate) tls: Option<Arc<ClientConfig>>,
    /// The credentials to sign with, or `None` to send unsigned requests.
    pub(crate) credentials: Option<Credentials>,
    /// The name of the queue, or `None` to use a temporary queue.
    pub(crate) queue: Option<String>,
    /// The account that owns the queue, if the user named one.
    pub(crate) queue_account: Option<String>,
    pub(crate) peek: Option<Arc<dyn Peek>>,
    pub(crate) producers: u64,
    pub consumers: u64,
    pub batch: u64,
    pub size: usize,
    /// The target rate in messages per second.
    pub(crate) rate: Option<f64>,
    pub(crate) duration: Duration,
    pub(crate) warm_up: Duration,
    pub(crate) messages: Option<u64>,
    /// Number of message groups, or 0 for a standard queue.
    pub(crate) groups: u64,
    pub(crate) high_throughput: bool,
    /// Number of queues subscribed to the topic, or 0 if the run does not fan out.
    pub(crate) fan_out: u16,
    /// The SNS signature version, or `None` for raw message delivery.
    pub(crate) signature_version: Option<u8>,
    pub(crate) backlog_max: u64,
    pub visibility_timeout: Duration,
    pub(crate) idle: Option<Duration>,
    pub(crate) linger: Duration,
    pub(crate) server_pids: Vec<u32>,
    pub(crate) tolerates_errors: bool,
    pub(crate) shows_progress: bool,
    /// The interval at which message counts are recorded, if a timeline was requested.
    pub(crate) timeline: Option<Duration>,
}

const DRAIN_BACKLOG_DEFAULT: u64 = 100_000;
/// Extra time added to the default idle timeout, because a server may delay requests during a
/// leader election.
const IDLE_MARGIN: Duration = Duration::from_secs(5);
/// Failed receives extend the default idle timeout to at most this many times its length.
const IDLE_TIMEOUTS_MAX: u32 = 4;
const UNKNOWN_BACKLOG_IDLE_TIMEOUT: Duration = Duration::from_secs(3);

impl Workload {
    pub(crate) fn client(&self) -> Rc<Client> {
        Client::new(
            self.endpoints.clone(),
            self.credentials.clone(),
            self.tls.clone(),
        )
    }

    pub(crate) fn is_fifo(&self) -> bool {
        self.groups > 0
    }

    /// Returns `true` if the run uses a temporary queue, which contains only the run's messages and
    /// is deleted afterwards.
    pub(crate) fn uses_temporary_queue(&self) -> bool {
        self.queue.is_none()
    }

    pub(crate) fn queue_name(&self, run_id: u32) -> String {
        let suffix = if self.is_fifo() { ".fifo" } else { "" };
        let own = || format!("squorum-bench-{run_id:08x}{suffix}");
        self.queue.clone().unwrap_or_else(own)
    }

    /// Returns `true` if the run drains messages that are already in the queue given with
    /// `--queue`. Without that flag, a drain first fills a temporary queue.
    pub(crate) fn drains_existing_messages(&self) -> bool {
        self.mode == Mode::Drain && self.queue.is_some()
    }

    /// Returns the number of messages to send, or `None` to send until the time is up.
    pub(crate) fn messages_to_send(&self) -> Option<u64> {
        match self.mode {
            Mode::Drain if self.drains_existing_messages() => Some(0),
            Mode::Drain => Some(self.messages.unwrap_or(DRAIN_BACKLOG_DEFAULT)),
            _ => self.messages,
        }
    }

    /// Returns `true` if producers and consumers run concurrently, which allows the backlog to be
    /// bounded.
    pub(crate) fn is_pipeline(&self) -> bool {
        matches!(self.mode, Mode::Pipeline | Mode::Fifo)
    }

    /// Returns whether the messages that are still missing are considered lost, given the time
    /// since a message was last received and since a receive last failed.
    pub(crate) fn is_idle(&self, since_message: Duration, since_failure: Duration) -> bool {
        let is_unknown = self.drains_existing_messages() && self.messages.is_none();
        match self.idle {
            Some(timeout) => since_message > timeout,
            None if is_unknown => since_message > UNKNOWN_BACKLOG_IDLE_TIMEOUT,
            None => is_overdue(self.visibility_timeout, since_message, since_failure),
        }
    }
}

/// A receive that fails may still have hidden messages for a visibility timeout, so every failure
/// restarts the wait. The total wait is bounded, because the server may never recover.
fn is_overdue(visibility: Duration, since_message: Duration, since_failure: Duration) -> bool {
    let timeout = visibility + IDLE_MARGIN;
    since_message.min(since_failure) > timeout || since_message > timeout * IDLE_TIMEOUTS_MAX
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_receives_extend_the_wait_for_a_bounded_time() {
        let overdue = |message, failure| {
            let [visibility, message, failure] = [30, message, failure].map(Duration::from_secs);
            is_overdue(visibility, message, failure)
        };
        assert!(!overdue(35, 100));
        assert!(overdue(36, 100));
        assert!(!overdue(66, 35));
        assert!(overdue(66, 36));
        assert!(!overdue(140, 0));
        assert!(overdue(141, 0));
    }
}
