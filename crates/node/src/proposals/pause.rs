//! Briefly stops a leader from proposing, so that a backup can capture all groups at one moment.

use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

/// The gate that every proposal to one group passes. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct ProposalGate(watch::Sender<State>);

#[derive(Clone, Copy, Debug, Default)]
struct State {
    /// Number of entries that have been proposed but not yet applied.
    in_flight: usize,
    paused_until: Option<Instant>,
}

/// Counts an entry as in flight until it is dropped.
#[derive(Debug)]
pub(crate) struct InFlight(ProposalGate);

/// Keeps the gate closed until it is dropped or its deadline passes.
#[derive(Debug)]
pub struct Pause {
    gate: ProposalGate,
    until: Instant,
}

impl State {
    fn pause_end(&self) -> Option<Instant> {
        self.paused_until.filter(|until| Instant::now() < *until)
    }
}

impl ProposalGate {
    /// Returns `None` while the group is paused.
    pub(crate) fn try_enter(&self) -> Option<InFlight> {
        let mut is_open = false;
        self.0.send_if_modified(|state| {
            is_open = state.pause_end().is_none();
            state.in_flight += usize::from(is_open);
            false
        });
        is_open.then(|| InFlight(self.clone()))
    }

    pub(crate) async fn enter(&self) -> InFlight {
        loop {
            match self.try_enter() {
                Some(in_flight) => return in_flight,
                None => self.pause_ended().await,
            }
        }
    }

    /// Waits until the current pause, if any, has ended.
    pub(crate) async fn pause_ended(&self) {
        let mut states = self.0.subscribe();
        let until = states.borrow().pause_end();
        if let Some(until) = until {
            let resumed = states.wait_for(|state| state.paused_until != Some(until));
            let _ = timeout_at(until, resumed).await;
        }
    }

    /// Pauses the group until the given time at the latest. Returns `None` if it is already paused.
    pub fn pause(&self, until: Instant) -> Option<Pause> {
        let is_new = self.0.send_if_modified(|state| {
            let is_new = state.pause_end().is_none();
            if is_new {
                state.paused_until = Some(until);
            }
            is_new
        });
        let gate = self.clone();
        is_new.then(|| Pause { gate, until })
    }
}

impl Pause {
    /// Waits until no entry is in flight. Returns `false` if the pause ends first.
    pub async fn drained(&self) -> bool {
        let mut states = self.gate.0.subscribe();
        let drained = states.wait_for(|state| state.in_flight == 0);
        timeout_at(self.until, drained).await.is_ok()
    }
}

impl Drop for Pause {
    fn drop(&mut self) {
        self.gate.0.send_if_modified(|state| {
            let own = state.paused_until.take_if(|until| *until == self.until);
            own.is_some()
        });
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        self.0.0.send_if_modified(|state| {
            state.in_flight -= 1;
            state.in_flight == 0 && state.paused_until.is_some()
        });
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::time::Duration;

    use futures::FutureExt;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[tokio::test(start_paused = true)]
    async fn a_pause_waits_for_entries_in_flight_and_blocks_new_ones() {
        let gate = ProposalGate::default();
        let in_flight = gate.try_enter().unwrap();
        let pause = gate.pause(Instant::now() + SECOND).unwrap();
        assert!(gate.try_enter().is_none());
        assert!(gate.pause(Instant::now() + SECOND).is_none());
        {
            let mut drained = std::pin::pin!(pause.drained());
            assert_eq!((&mut drained).now_or_never(), None);
            drop(in_flight);
            assert_eq!(drained.now_or_never(), Some(true));
        }
        drop(pause);
        assert!(gate.try_enter().is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn an_abandoned_pause_ends_by_itself_and_cannot_end_a_later_one() {
        let (gate, started_at) = (ProposalGate::default(), Instant::now());
        let abandoned = gate.pause(started_at + SECOND).unwrap();
        drop(gate.enter().await);
        assert_eq!(started_at.elapsed(), SECOND);
        let _later = gate.pause(Instant::now() + SECOND).unwrap();
        drop(abandoned);
        assert!(gate.try_enter().is_none());
    }
}
