//! Summarizes a run as a single hash. Two runs that differ in any observable way have different
//! hashes.

use std::fmt;
use std::io::{self, Write};
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_store::chain_digest;

/// A running hash of all events. Clones refer to the same trace.
#[derive(Clone, Default)]
pub struct Trace {
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    hash: u64,
    events: u64,
    is_printed: bool,
}

impl Trace {
    pub fn new(is_printed: bool) -> Trace {
        let trace = Trace::default();
        trace.state.lock().is_printed = is_printed;
        trace
    }

    /// Records an event at the given simulated time.
    pub fn event(&self, at_ms: u64, text: fmt::Arguments<'_>) {
        let text = format!("{at_ms:>7} {text}");
        let mut state = self.state.lock();
        state.events += 1;
        state.hash = text.as_bytes().chunks(8).fold(state.hash, |hash, chunk| {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            chain_digest(hash, u64::from_le_bytes(word))
        });
        if state.is_printed {
            // The reader may have closed the pipe, and a panic here would hang the simulation.
            state.is_printed = writeln!(io::stdout(), "{text}").is_ok();
        }
    }

    /// Adds a value, such as a replica's digest, to the hash without printing it.
    pub fn absorb(&self, number: u64) {
        let mut state = self.state.lock();
        state.hash = chain_digest(state.hash, number);
    }

    pub fn hash(&self) -> u64 {
        self.state.lock().hash
    }

    pub fn events(&self) -> u64 {
        self.state.lock().events
    }
}

impl fmt::Debug for Trace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = self.state.lock();
        write!(f, "Trace({:016x}, {} events)", state.hash, state.events)
    }
}

/// Records an event in a [`Trace`].
macro_rules! event {
    ($trace:expr, $at_ms:expr, $($text:tt)*) => {
        $trace.event($at_ms, format_args!($($text)*))
    };
}
pub(crate) use event;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hash_depends_on_order_time_and_text() {
        let hash = |events: &[(u64, &str)]| {
            let trace = Trace::default();
            for (at_ms, text) in events {
                event!(trace, *at_ms, "{text}");
            }
            trace.hash()
        };
        let base = hash(&[(1, "a"), (2, "b")]);
        assert_eq!(base, hash(&[(1, "a"), (2, "b")]));
        assert_ne!(base, hash(&[(2, "b"), (1, "a")]));
        assert_ne!(base, hash(&[(1, "a"), (3, "b")]));
        assert_ne!(base, hash(&[(1, "a")]));
    }
}
