//! A simulated operator that finishes the upgrade once every machine runs the new version.

use super::{Call, Client, PATIENCE, Seen};

const PAUSE_MS_MAX: u64 = 1_000;

pub(super) struct Operator {
    client: Client,
}

impl Operator {
    pub(super) fn new(client: Client) -> Operator {
        Operator { client }
    }

    pub(super) async fn run(mut self) {
        let programs = self.client.shared.programs.clone();
        while programs.are_updated() {
            self.client.pause(PAUSE_MS_MAX).await;
            if !programs.settle_if_new() {
                continue;
            }
            let make = |answer| Call::FinishUpgrade { answer };
            let (seen, _) = self.client.call(PATIENCE, make).await;
            self.client
                .note(format_args!("finishing the upgrade: {seen:?}"));
            if let Seen::Done(()) = seen {
                programs.finish();
            }
        }
    }
}
