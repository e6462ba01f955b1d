//! A simulated operator that finishes the upgrade once every machine runs the new version.

use super::{Call, CallOutcome, Client, TIMEOUT};

const PAUSE_MS_MAX: u64 = 1_000;

pub(super) struct Operator {
    client: Client,
}

impl Operator {
    pub(super) fn new(client: Client) -> Operator {
        Operator { client }
    }

    pub(super) async fn run(mut self) {
        let versions = self.client.shared.versions.clone();
        while versions.is_upgrading() {
            self.client.pause(PAUSE_MS_MAX).await;
            if !versions.settle_if_new() {
                continue;
            }
            let make = |respond| Call::FinishUpgrade { respond };
            let (call_outcome, _) = self.client.call(TIMEOUT, make).await;
            self.client
                .record_event(format_args!("finishing the upgrade: {call_outcome:?}"));
            if let CallOutcome::Done(()) = call_outcome {
                versions.finish();
            }
        }
    }
}
