use std::cell::Cell;

use tokio::sync::Notify;

/// Limits how far the producers can get ahead of the consumers.
///
/// A message counts toward the backlog from the time its send starts until it is deleted.
#[derive(Debug)]
pub(crate) struct Backlog {
    messages: Cell<u64>,
    /// The backlog limit, or `None` if no consumer is running to reduce the backlog.
    messages_max: Option<u64>,
    shrunk: Notify,
    is_closed: Cell<bool>,
}

impl Backlog {
    pub(crate) fn new(messages_max: Option<u64>) -> Backlog {
        Backlog {
            messages: Cell::new(0),
            messages_max,
            shrunk: Notify::new(),
            is_closed: Cell::new(false),
        }
    }

    /// Waits until there is space in the backlog, and then reserves it for the given number of
    /// messages. Returns `false` if sending has stopped.
    pub(crate) async fn reserve(&self, messages: u64) -> bool {
        while let Some(max) = self.messages_max
            && self.messages.get() + messages > max.max(messages)
            && !self.is_closed.get()
        {
            self.shrunk.notified().await;
        }
        if self.is_closed.get() {
            return false;
        }
        self.messages.set(self.messages.get() + messages);
        // If there is still space, pass the wakeup on to the next waiting producer. This is cheaper
        // than waking every producer on every delete.
        if self
            .messages_max
            .is_some_and(|max| self.messages.get() < max)
        {
            self.shrunk.notify_one();
        }
        true
    }

    pub(crate) fn release(&self, messages: u64) {
        self.messages
            .set(self.messages.get().saturating_sub(messages));
        self.shrunk.notify_one();
    }

    pub(crate) fn close(&self) {
        self.is_closed.set(true);
        self.shrunk.notify_waiters();
    }

    pub(crate) fn messages(&self) -> u64 {
        self.messages.get()
    }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use tokio::task::{LocalSet, spawn_local, yield_now};

    use super::*;

    #[tokio::test]
    async fn producers_wait_until_the_backlog_shrinks() {
        LocalSet::new()
            .run_until(async {
                let backlog = Rc::new(Backlog::new(Some(10)));
                let tasks: Vec<_> = (0..5)
                    .map(|_| {
                        let backlog = backlog.clone();
                        spawn_local(async move { backlog.reserve(4).await })
                    })
                    .collect();
                yield_now().await;
                assert_eq!(backlog.messages(), 8);
                backlog.release(8);
                yield_now().await;
                yield_now().await;
                assert_eq!(
                    backlog.messages(),
                    8,
                    "one release should unblock two producers"
                );
                backlog.close();
                let mut granted = 0;
                for task in tasks {
                    granted += u32::from(task.await.expect("the task should not panic"));
                }
                assert_eq!(granted, 4);
            })
            .await;
    }

    #[tokio::test]
    async fn an_oversized_batch_is_allowed_when_the_backlog_is_empty() {
        let backlog = Backlog::new(Some(5));
        assert!(backlog.reserve(10).await);
        assert_eq!(backlog.messages(), 10);
    }
}
