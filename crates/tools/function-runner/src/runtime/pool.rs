//! Hands events to the processes that are waiting for one.

use std::time::Duration;

use bytes::Bytes;
use squorum_push::{Function, Invocation, Outcome};
use tokio::sync::{oneshot, watch};
use tokio::time::timeout;

/// Time for which an invocation waits if its process has stopped waiting since it was reserved.
const READY_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) struct Call {
    pub(super) event: Bytes,
    /// Dropping this sender reports that the event was not processed.
    pub(super) outcome: oneshot::Sender<Outcome>,
}

#[derive(Default)]
struct SeatState {
    /// Present while the process is waiting for an event.
    offer: Option<oneshot::Sender<Call>>,
    is_reserved: bool,
}

/// The runtime processes of a function.
#[derive(Clone)]
pub(crate) struct Pool(watch::Sender<Vec<SeatState>>);

/// A supervisor's place in the pool.
pub(crate) struct Seat {
    pool: Pool,
    index: usize,
}

/// The exclusive right to invoke the process of one seat.
pub(crate) struct Slot(Seat);

impl Pool {
    pub(crate) fn new(size: usize) -> (Pool, Vec<Seat>) {
        let pool = Pool(watch::Sender::new(
            (0..size).map(|_| SeatState::default()).collect(),
        ));
        let seats = (0..size).map(|index| pool.seat(index)).collect();
        (pool, seats)
    }

    fn seat(&self, index: usize) -> Seat {
        Seat {
            pool: self.clone(),
            index,
        }
    }

    /// Calls `take` whenever the seats change, until it returns a value.
    async fn take<T>(&self, take: impl Fn(&mut [SeatState]) -> Option<T>) -> T {
        let mut changes = self.0.subscribe();
        loop {
            let mut taken = None;
            // Taking something never unblocks another task, so no task is notified.
            self.0.send_if_modified(|seats| {
                taken = take(seats);
                false
            });
            match taken {
                Some(taken) => return taken,
                None => drop(changes.changed().await),
            }
        }
    }
}

impl Seat {
    /// Announces that the process is waiting for an event.
    pub(super) fn offer(&self) -> oneshot::Receiver<Call> {
        let (offer, call) = oneshot::channel();
        self.update(|seat| seat.offer = Some(offer));
        call
    }

    pub(super) fn withdraw(&self) {
        self.update(|seat| seat.offer = None);
    }

    fn update(&self, update: impl FnOnce(&mut SeatState)) {
        self.pool
            .0
            .send_modify(|seats| update(&mut seats[self.index]));
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.0.update(|seat| seat.is_reserved = false);
    }
}

impl Function for Pool {
    type Slot = Slot;

    async fn reserve(&self) -> Slot {
        let reserve = |seats: &mut [SeatState]| {
            let index = seats
                .iter()
                .position(|it| it.offer.is_some() && !it.is_reserved)?;
            seats[index].is_reserved = true;
            Some(index)
        };
        Slot(self.seat(self.take(reserve).await))
    }

    async fn invoke(&self, Slot(seat): &mut Slot, invocation: Invocation) -> Outcome {
        // The reserved process may have exited during a long poll. A free one can take its place.
        let take_offer = |seats: &mut [SeatState]| {
            let own = seats[seat.index].offer.take();
            own.or_else(|| {
                seats
                    .iter_mut()
                    .filter(|it| !it.is_reserved)
                    .find_map(|it| it.offer.take())
            })
        };
        let (outcome, result) = oneshot::channel();
        let call = Call {
            event: invocation.payload,
            outcome,
        };
        match timeout(READY_TIMEOUT, self.take(take_offer)).await {
            Ok(offer) => drop(offer.send(call)),
            Err(_) => drop(call),
        }
        result.await.unwrap_or_else(|_| Outcome::Unavailable {
            reason: "the runtime process has stopped".to_owned(),
            retry_after: None,
            status: None,
        })
    }
}
