//! Repeats requests during a failover or a restart.

use std::time::{Duration, Instant};

use squorum_client::RequestError;

const RETRY_FOR: Duration = Duration::from_secs(30);
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(2);

pub(crate) struct Backoff {
    deadline: Instant,
    pause: Duration,
}

impl Backoff {
    pub(crate) fn new() -> Backoff {
        Backoff {
            deadline: Instant::now() + RETRY_FOR,
            pause: PAUSE_MIN,
        }
    }

    /// Sleeps before the next attempt, or returns `false` if it is time to give up.
    pub(crate) fn wait(&mut self) -> bool {
        if Instant::now() + self.pause > self.deadline {
            return false;
        }
        std::thread::sleep(self.pause);
        self.pause = PAUSE_MAX.min(self.pause * 2);
        true
    }
}

/// Repeats a request that changes nothing, for as long as its error is transient.
pub(crate) fn retry<T>(request: impl Fn() -> Result<T, RequestError>) -> Result<T, RequestError> {
    let mut backoff = Backoff::new();
    loop {
        match request() {
            Err(error) if error.is_transient() && backoff.wait() => {}
            result => return result,
        }
    }
}
