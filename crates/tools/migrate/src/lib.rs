//! `squorum migrate`, which copies the definitions and moves the messages from one SQS endpoint to
//! another. It uses only the public APIs, so either endpoint can be Squorum, Amazon SQS or an emulator.
//!
//! A message is deleted from the source only after the target has acknowledged it, so the command
//! keeps no state and can be killed and started again at any time. In addition:
//!
//! 1. The deduplication ID of a FIFO message is its message ID at the source (`message`).
//! 2. A batch holds at most one message of each FIFO group (`transfer`).
//! 3. A queue is empty once all three of its counters have stayed at zero for a while (`drain`).
//! 4. A dead-letter queue is drained after the queues that use it (`order`).

mod arguments;
mod definitions;
mod drain;
mod error;
mod message;
mod migration;
mod order;
mod progress;
mod queue;
mod report;
mod same_cluster;
mod transfer;

use std::process::ExitCode;

use squorum_client::block_on;
use squorum_client::output::{Output, report_error, say};

pub use self::arguments::MigrateArguments;
use self::error::MigrateError;

impl MigrateArguments {
    /// Runs the migration and returns the exit code for the process.
    pub fn run(&self) -> ExitCode {
        let report = block_on(Box::pin(migration::run(self)));
        match report.unwrap_or_else(|error| Err(MigrateError::Start(error))) {
            Ok(report) => {
                let is_printed = match self.format.output {
                    Output::Text => say(report.text()),
                    Output::Json => say(format!("{:#}", serde_json::json!(report))),
                };
                ExitCode::from(u8::from(!is_printed || !report.complete))
            }
            Err(error) => {
                report_error(error);
                ExitCode::FAILURE
            }
        }
    }
}
