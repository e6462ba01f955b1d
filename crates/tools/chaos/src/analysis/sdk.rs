//! Derives what an application would have seen through an AWS SDK with its default retries.
//!
//! The producers retry a failed send on a working endpoint, as an SDK behind a load balancer does. They
//! make more attempts than an SDK would, so a send counts as failed once it has used up the SDK's.

use std::collections::BTreeMap;
use std::fmt;

use serde::Serialize;

use crate::history::{Action, Call};
use crate::text::{count, number, seconds};

/// The number of attempts in the standard retry mode of the AWS SDKs.
const ATTEMPTS_MAX: usize = 3;

#[derive(Debug, Default, PartialEq, Serialize)]
pub(crate) struct SdkView {
    pub(crate) sends: usize,
    /// The number of sends that would have returned an error to the application.
    pub(crate) failed_sends: usize,
    /// The longest time from the first attempt at a send to its result.
    pub(crate) longest_wait: f64,
}

impl SdkView {
    /// `calls` must be ordered by the time at which they ended.
    pub(super) fn new(calls: &[Call]) -> SdkView {
        let mut sends: BTreeMap<&str, Vec<&Call>> = BTreeMap::new();
        for call in calls
            .iter()
            .filter(|it| it.action == Action::Send && it.due.is_some())
        {
            if let Some(message) = call.messages.first() {
                sends.entry(&message.tag).or_default().push(call);
            }
        }
        let mut view = SdkView::default();
        for attempts in sends.values() {
            let last = attempts[attempts.len().min(ATTEMPTS_MAX) - 1];
            let is_final = attempts.len() >= ATTEMPTS_MAX;
            view.sends += 1;
            view.failed_sends += usize::from(is_final && !last.succeeded());
            view.longest_wait = view.longest_wait.max(last.ended - attempts[0].started);
        }
        view
    }
}

impl fmt::Display for SdkView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} of {} failed, and the slowest took {}",
            number(self.failed_sends),
            count(self.sends, "send"),
            seconds(self.longest_wait)
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::{Message, Outcome, Queue};

    fn attempt(tag: &str, started: f64, succeeded: bool) -> Call {
        Call {
            action: Action::Send,
            queue: Queue::Standard,
            endpoint: String::new(),
            due: (tag != "probe").then_some(0.0),
            started,
            ended: started + 0.5,
            outcome: if succeeded {
                Outcome::Succeeded
            } else {
                Outcome::Unknown
            },
            error: None,
            messages: vec![Message {
                tag: tag.to_owned(),
                ..Message::default()
            }],
        }
    }

    #[test]
    fn a_send_fails_only_if_three_attempts_fail() {
        let mut calls = vec![attempt("probe", 0.0, false)];
        calls.extend([0.0, 1.0, 2.0].map(|at| attempt("third", at, at == 2.0)));
        calls.extend([3.0, 4.0, 5.0, 9.0].map(|at| attempt("fourth", at, at == 9.0)));
        let expected = SdkView {
            sends: 2,
            failed_sends: 1,
            longest_wait: 2.5,
        };
        assert_eq!(SdkView::new(&calls), expected);
    }
}
