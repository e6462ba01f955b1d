//! A signal that asks a request to stop waiting.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};

/// A flag that can be raised once and that one task can wait for. Clones share the flag.
#[derive(Clone, Debug, Default)]
pub struct Interrupt(Arc<Mutex<Flag>>);

#[derive(Debug, Default)]
struct Flag {
    is_raised: bool,
    waiter: Option<Waker>,
}

impl Interrupt {
    fn flag(&self) -> MutexGuard<'_, Flag> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn raise(&self) {
        let mut flag = self.flag();
        flag.is_raised = true;
        let waiter = flag.waiter.take();
        drop(flag);
        if let Some(waiter) = waiter {
            waiter.wake();
        }
    }

    pub fn is_raised(&self) -> bool {
        self.flag().is_raised
    }

    pub async fn raised(&self) {
        let poll = |cx: &mut Context<'_>| {
            let mut flag = self.flag();
            if flag.is_raised {
                return Poll::Ready(());
            }
            flag.waiter = Some(cx.waker().clone());
            Poll::Pending
        };
        std::future::poll_fn(poll).await;
    }
}
